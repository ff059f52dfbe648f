//! Whether protected refs hold what was decided. Checks every signature again and trusts no cache.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

use schemars::JsonSchema;
use serde::Serialize;

use super::earlier::{EarlierLedger, earlier_ledgers};
use super::early_commits::{EarlyCommits, early_commits};
use super::fault::{FaultView, evidence_of, first_faults};
use super::freshness::Freshness;
use super::merges::branch::{BranchView, walk_afresh};
use super::records::reader::read_records;
use super::records::record::{ChangeRecord, ChangeState};
use super::unexplained::{UnexplainedMove, unexplained_moves};
pub(crate) use super::violation::require_evidence;
pub use super::violation::{ViolationKind, ViolationView};
use super::violation::{
    differs, last_decided, note_on_published_copy, verify_with_progress, view_violation,
};
use crate::audit::cherry_picks::missing_first_version;
use crate::audit::grounds::grounds;
use crate::audit::{
    Backing, DecisionAudit, Holder, Location, ObjectCheck, ProtectedValue, RefAudit, Strictness,
    Verification, Violation, audit_ref, known_values, set_back_from, values_of,
};
use crate::charter::{MemberName, RefName};
use crate::client::answer::Answer;
use crate::client::changes::merged::{MergeFact, merges};
use crate::client::changes::status::renewer;
use crate::client::error::{Error, Result};
use crate::client::list::Bounded;
use crate::client::session::ref_choice::choose_ref;
use crate::client::session::{Session, pinned_ledger, usual_remote};
use crate::client::{Code, Context, NextStep, Note};
use crate::consensus::landing::furthest;
use crate::consensus::{Evidence, Subject, Tally};
use crate::id::{EntryId, Oid};
use crate::ledger::Round;
use crate::repo::{Objects, Repo};
use crate::store::{KeptRemotes, LaneProblem};

/// What helps if only evidence is missing.
const FIND_EVIDENCE: &str = "missing evidence is no proof of misconduct; ask a member to sync, or \
                             the panel's owner to update git-quorum, and verify again";

/// What to verify.
#[derive(Debug, Clone)]
pub struct Verify {
    /// Protected refs, as full names or as branches. `origin/main` means the value that this remote
    /// has. Empty means every known value of all of them.
    pub refs: Vec<String>,
    /// Verify this commit as the value of the one ref that is named.
    pub at: Option<String>,
    /// Whether a decision must back every value.
    pub all_backed: bool,
    /// The ledger id, or its first digits.
    pub genesis: Option<String>,
    /// How many items of each list the view has.
    pub limit: usize,
}

/// What a verification found.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Verified {
    /// The ledger.
    pub ledger: EntryId,
    /// Whether this clone, or the request, names the whole ledger id.
    pub pinned: bool,
    /// The values of protected refs.
    pub refs: Bounded<RefAudit>,
    /// The latest decisions. All were checked.
    pub decisions: Bounded<AuditedDecision>,
    /// The pairs of votes that convict members.
    pub evidence: Bounded<Evidence>,
    /// What members did against the rules. Faults alone are no violation.
    pub faults: Bounded<FaultView>,
    /// Why the repository does not hold what was decided. Empty if it does.
    pub violations: Bounded<ViolationView>,
    /// The latest moves that no decision made, and that a later one ratified or undid. They are no
    /// violations.
    pub unexplained: Bounded<UnexplainedMove>,
    /// How many entries the ledger has.
    pub entries: usize,
    /// The charter in force.
    pub charter: EntryId,
    /// Refs of the ledger in this clone that do not lead to entries of their owners.
    pub lane_problems: Bounded<LaneProblemView>,
}

/// What a verification found, with the record of each change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct VerifiedWithRecords {
    /// The result. Its `refs` and `decisions` leave out the branches that a forge merges.
    #[serde(flatten)]
    pub verified: Verified,
    /// The branches in pull-request mode. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) forge_branches: Vec<BranchView>,
    /// The ledgers that this one continues, the latest first. They do not change the result. Absent
    /// if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) earlier_ledgers: Vec<EarlierLedger>,
    /// Every change that the verified values have, whatever the limit. The JSON of `audit` has them.
    #[serde(skip)]
    pub records: Vec<ChangeRecord>,
    #[serde(skip)]
    pub(crate) freshness: Freshness,
    #[serde(skip)]
    pub(crate) early_commits: EarlyCommits,
}

/// A decision, compared with the commits that it is about.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AuditedDecision {
    /// The proposal.
    pub proposal: EntryId,
    /// What the decision is about.
    pub subject: Subject,
    /// The proposal's title.
    pub title: String,
    /// Who proposed its first version.
    pub proposer: MemberName,
    /// The member that made this renewal. Absent unless it is another one than the author.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renewed_by: Option<MemberName>,
    /// The charter under which the proposal was decided.
    pub charter: EntryId,
    /// The round in which the proposal was decided.
    pub round: Round,
    /// The entries with the precommits that decided it, by member.
    pub precommits: BTreeMap<MemberName, EntryId>,
    /// Members whose approvals counted.
    pub approvals: Vec<MemberName>,
    /// Members whose override replaced the approvals of a quorum, for a batch in any part. Absent
    /// if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overridden_by: Vec<MemberName>,
    /// What a tool merged line by line. Absent if it merged nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub merges: Vec<MergeFact>,
    /// The ref's value before the decision.
    pub from: Option<Oid>,
    /// The ref's value after the decision.
    pub to: Option<Oid>,
    /// How the commits differ from what was decided. `None` if they agree or could not be read.
    pub problem: Option<String>,
    /// Why the commits could not be read. After a rewrite or a deletion, old commits may be gone.
    pub unchecked: Option<String>,
}

impl AuditedDecision {
    /// Returns `None` if the proposal is not decided.
    fn of(tally: &Tally, objects: &Objects, audit: &DecisionAudit) -> Option<Self> {
        let id = audit.proposal;
        let (proposal, decision) = (tally.proposal(id)?, tally.decision(id)?);
        let content = tally.content(proposal);
        let change = content.as_ref_change();
        let grounds = grounds(tally, decision.charter, id);
        let (problem, unchecked) = problem_of(tally, objects, audit);
        Some(Self {
            proposal: id,
            subject: proposal.slot.subject.clone(),
            title: content.title().to_owned(),
            proposer: proposal.author.clone(),
            renewed_by: renewer(proposal),
            charter: decision.charter,
            round: decision.round,
            precommits: decision.precommits,
            approvals: Vec::from_iter(grounds.approvers),
            overridden_by: Vec::from_iter(grounds.overriders),
            merges: match audit.objects {
                ObjectCheck::Same => merges(tally, objects, id),
                ObjectCheck::Differs(_) | ObjectCheck::Unreadable(_) => Vec::new(),
            },
            from: change.and_then(|change| change.from),
            to: change.and_then(|change| change.to),
            problem,
            unchecked,
        })
    }
}

/// Returns how the commits of a decision differ from what was decided, and why they could not be read.
pub(crate) fn problem_of(
    tally: &Tally,
    objects: &Objects,
    audit: &DecisionAudit,
) -> (Option<String>, Option<String>) {
    if let Some(change) = missing_first_version(tally, objects, audit) {
        let why = format!(
            "the commit that was proposed as {} is not here, only its cherry-pick",
            change.short()
        );
        return (None, Some(why));
    }
    match &audit.objects {
        ObjectCheck::Same => (None, None),
        ObjectCheck::Differs(field) => (Some(differs(*field)), None),
        ObjectCheck::Unreadable(why) => (None, Some(why.to_string())),
    }
}

/// A ref of the ledger that does not lead to an entry of its owner.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LaneProblemView {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: String,
    /// The stable reason code.
    pub code: &'static str,
    /// What is wrong.
    pub message: String,
    /// The last well-formed entry of the lane.
    pub last_good: Option<EntryId>,
}

impl From<&LaneProblem> for LaneProblemView {
    fn from(problem: &LaneProblem) -> Self {
        Self {
            name: problem.name.clone(),
            code: problem.reject.reason.code(),
            message: problem.reject.to_string(),
            last_good: problem.last_good,
        }
    }
}

/// Verifies protected refs. The result is negative if there is a violation, or if nothing says that
/// this is the right ledger.
///
/// A branch that a forge merges is not among `refs`. Its open gaps are a violation of the kind
/// [`ViolationKind::NotBacked`], or [`ViolationKind::DecisionUnreadable`] if missing commits explain
/// them all. A rewrite is a violation of the kind [`ViolationKind::SetBack`].
pub fn verify(repo: Repo, context: &Context, request: &Verify) -> Result<Answer<Verified>> {
    Ok(verify_with_records(repo, context, request)?.map(|view| view.verified))
}

/// The same as [`verify`], with the record of each change.
pub fn verify_with_records(
    repo: Repo,
    context: &Context,
    request: &Verify,
) -> Result<Answer<VerifiedWithRecords>> {
    let session = Session::open_named(repo, context, request.genesis.as_deref())?;
    session.check_complete()?;
    let ledger = session.ledger();
    let kept = session.kept_remotes(&session.loaded.tips)?;
    let refs = audited_values(&session, &request.refs, request.at.as_deref(), &kept)?;
    let policy = Strictness {
        refs_named: !request.refs.is_empty(),
        all_backed: request.all_backed,
    };
    let loaded = &session.loaded;
    let found = verify_with_progress(&session, refs, policy);
    let mut forge_branches = verify_forge_branches(&session, request)?;
    let records = verified_records(&session, &found.refs, &forge_branches, policy)?;
    let freshness = Freshness::of(&session, &found.refs, &forge_branches, &records)?;
    for branch in &mut forge_branches {
        shorten(branch, request.limit);
    }
    let failing = forge_branches.iter().find(|branch| !branch.passes);
    let next = match (found.violations.as_slice(), failing) {
        ([], None) => old_branch(&found, policy)
            .map(|(name, value)| follow(&session, &name, value))
            .transpose()?,
        ([], Some(branch)) => Some(branch.next_after_verification()),
        _ => Some(next_after(&session, &found)),
    };
    let code = match found.violations.as_slice() {
        _ if failing.is_some() => Some(Code::VerificationFailed),
        [] => None,
        all if all.iter().all(is_behind) => Some(Code::NotLanded),
        _ => Some(Code::VerificationFailed),
    };
    let lacking = found
        .decisions
        .iter()
        .filter(|it| missing_first_version(&loaded.tally, loaded.objects(), it).is_some())
        .count();
    let not_compared = (lacking > 0).then_some(Note::FirstVersionsMissing(lacking));
    let pinned = session.pinned;
    let view = VerifiedWithRecords {
        early_commits: early_commits(&session, &found.refs)?,
        verified: view(&session, found, &forge_branches, pinned, request)?,
        forge_branches,
        earlier_ledgers: earlier_ledgers(&session)?,
        records,
        freshness,
    };
    let answer = if let Some(code) = code {
        Answer::no(code, view).next(next)
    } else if pinned {
        Answer::yes(view).next(next)
    } else {
        Answer::no(Code::Unpinned, view).next(NextStep::VerifyGenesis(ledger))
    };
    let former = session.former_remotes(&kept)?;
    let mut bypasses = session.bypasses()?;
    let violations = &answer.view.verified.violations.shown;
    bypasses.retain(|bypass| {
        let mut of_ref = violations
            .iter()
            .filter(|it| it.name.as_ref() == Some(&bypass.name));
        of_ref.any(|it| it.value == bypass.found)
    });
    let mut caveat = None;
    if request.genesis.is_some() && pinned_ledger(&session.repo)?.is_none() {
        caveat = note_on_published_copy(violations, &answer.view.verified.refs.shown);
    }
    let ways_out = bypasses.into_iter().map(Note::Bypassed);
    Ok(answer
        .notes(session.notes_on_forge()?)
        .notes(session.notes)
        .notes(former)
        .notes(caveat)
        .notes(ways_out)
        .notes(not_compared))
}

/// Returns the records of what was checked. The audit has more, such as periods that have ended.
fn verified_records(
    session: &Session,
    values: &[RefAudit],
    branches: &[BranchView],
    policy: Strictness,
) -> Result<Vec<ChangeRecord>> {
    let mut names = BTreeSet::from_iter(values.iter().map(|it| &it.name));
    let mut walked = BTreeSet::new();
    for branch in branches {
        names.insert(&branch.name);
        let gaps = branch
            .open_gaps
            .shown
            .iter()
            .chain(&branch.acknowledged_gaps.shown);
        walked.extend(gaps.map(|it| it.commit));
        walked.extend(branch.merges.shown.iter().map(|it| it.commit));
    }
    let mut records = read_records(session, values, branches)?.records;
    records.retain(|record| match record.forge {
        Some(_) => record.commit.is_some_and(|it| walked.contains(&it)),
        None => {
            record.state == ChangeState::Landed
                && (!policy.refs_named || names.contains(&record.name))
        }
    });
    Ok(records)
}

/// Cuts the complete lists of a branch.
fn shorten(branch: &mut BranchView, limit: usize) {
    branch.merges = Bounded::last(take(&mut branch.merges.shown), limit);
    for gaps in [&mut branch.open_gaps, &mut branch.acknowledged_gaps] {
        *gaps = Bounded::last(take(&mut gaps.shown), limit);
    }
    let excused = branch.starting_points.iter_mut().map(|it| &mut it.lost);
    for lost in excused.chain(branch.rewrite.as_mut().map(|it| &mut it.lost)) {
        *lost = Bounded::first(take(&mut lost.shown), limit);
    }
}

/// Walks the forge branches that the request names, or all of them.
fn verify_forge_branches(session: &Session, request: &Verify) -> Result<Vec<BranchView>> {
    let tally = &session.loaded.tally;
    let mut asked = Vec::new();
    for typed in &request.refs {
        asked.push(match ref_of_remote(session, typed)? {
            Some((remote, name)) => (Some(remote), name),
            None => (None, choose_ref(session, Some(typed))?),
        });
    }
    if asked.is_empty() {
        asked.extend(tally.periods().into_iter().map(|it| (None, it.name)));
    }
    let at = request.at.as_deref();
    let at = at.map(|commit| resolve(session, commit)).transpose()?;
    let mut branches = Vec::new();
    for (remote, name) in asked {
        let Some(period) = tally.period(&name) else {
            continue;
        };
        let found = match remote {
            Some(remote) => session.value_at_remote(&remote, &name)?.ok_or_else(|| {
                let message = format!("This clone has not fetched {name} from {remote}.");
                Error::new(Code::NotFetched, message).next(NextStep::SyncAndFetch)
            })?,
            None => session.forge_value(&name)?,
        };
        let walk = walk_afresh(session, &period, found.value)?;
        branches.push(BranchView::of(session, &walk, &found, at, usize::MAX)?);
    }
    Ok(branches)
}

fn resolve(session: &Session, commit: &str) -> Result<Oid> {
    session.repo.resolve(commit)?.ok_or_else(|| {
        let message = format!("{commit:?} does not name a commit here.");
        Error::new(Code::NotFound, message)
    })
}

/// The values to check, with the decisions that they were moved back from. `names` and `at` are as
/// in [`Verify`]. Leaves out forge branches, which have no chain of decisions.
pub(super) fn audited_values(
    session: &Session,
    names: &[String],
    at: Option<&str>,
    kept: &KeptRemotes,
) -> Result<Vec<RefAudit>> {
    let mut refs = match at {
        Some(commit) => Vec::from_iter(audit_commit(session, names, commit)?),
        None => audit_refs(session, names, kept)?,
    };
    refs.retain(|audit| session.loaded.tally.period(&audit.name).is_none());
    mark_older(session, &mut refs)?;
    let holder = holder(&session.repo)?;
    for audit in &mut refs {
        audit.set_back_from = set_back_from(&session.loaded, holder, audit)?;
    }
    Ok(refs)
}

/// Marks branches of this clone that are older than all decisions, if a decision backs the remote's
/// value. Nobody needs to update a branch that they do not use.
fn mark_older(session: &Session, refs: &mut [RefAudit]) -> Result<()> {
    let mut backed = Vec::new();
    for audit in refs.iter() {
        if let Some(value) = audit.value
            && audit.place != Location::Here
            && audit.backing == Backing::Backed
        {
            backed.push((audit.name.clone(), value));
        }
    }
    let objects = session.loaded.objects();
    for audit in refs {
        let Some(value) = audit.value else {
            continue;
        };
        if audit.place != Location::Here || audit.backing != Backing::NotBacked {
            continue;
        }
        for (name, later) in &backed {
            if *name == audit.name && objects.is_ancestor(value, *later)? {
                audit.backing = Backing::Older;
            }
        }
    }
    Ok(())
}

/// Whether the gate of this repository moves its refs.
fn holder(repo: &Repo) -> Result<Holder> {
    let is_gated = repo.is_bare() && repo.config("receive.procReceiveRefs")?.is_some();
    Ok(if is_gated {
        Holder::Server
    } else {
        Holder::Clone
    })
}

/// A commit as the value of the one ref that is named.
fn audit_commit(session: &Session, names: &[String], commit: &str) -> Result<Option<RefAudit>> {
    let [name] = names else {
        let message = "A commit can be verified as the value of one ref only.";
        return Err(Error::new(Code::Usage, message));
    };
    let name = choose_ref(session, Some(name))?;
    let value = resolve(session, commit)?;
    let place = Location::Named(commit.to_owned());
    Ok(audit_ref(&session.loaded.tally, &name, place, Some(value)))
}

/// The values to check: of the named refs, or of all protected refs that are known.
fn audit_refs(session: &Session, names: &[String], kept: &KeptRemotes) -> Result<Vec<RefAudit>> {
    let tally = &session.loaded.tally;
    let remote = usual_remote(&session.repo)?;
    let known = known_values(&session.loaded, kept, remote.as_deref())?;
    let mut values = Vec::new();
    for asked in names {
        values.extend(match ref_of_remote(session, asked)? {
            Some((remote, name)) => values_at(session, &known, &remote, &name)?,
            None => values_of(&known, &choose_ref(session, Some(asked))?),
        });
    }
    if names.is_empty() {
        values = known;
    }
    let audits = values
        .into_iter()
        .filter_map(|found| audit_ref(tally, &found.name, found.place, found.value));
    Ok(audits.collect())
}

/// Reads `REMOTE/BRANCH`, as Git writes it. Returns `None` for any other name, and if the charter
/// protects a branch of this very name.
fn ref_of_remote(session: &Session, asked: &str) -> Result<Option<(String, RefName)>> {
    if choose_ref(session, Some(asked)).is_ok() {
        return Ok(None);
    }
    let below_refs = asked.strip_prefix("refs/").unwrap_or(asked);
    let short = below_refs.strip_prefix("remotes/").unwrap_or(below_refs);
    for remote in session.repo.remotes()? {
        if let Some(rest) = short.strip_prefix(&remote)
            && let Some(branch) = rest.strip_prefix('/')
        {
            let name = choose_ref(session, Some(branch))?;
            return Ok(Some((remote, name)));
        }
    }
    Ok(None)
}

/// Returns the known values that a ref has at one remote: as the last sync showed it, and as Git
/// fetched it since.
fn values_at(
    session: &Session,
    known: &[ProtectedValue],
    remote: &str,
    name: &RefName,
) -> Result<Vec<ProtectedValue>> {
    let mut tracking = Vec::new();
    for found in session.repo.tracking_refs(remote, name.as_str())? {
        tracking.push(found.name);
    }
    let mut values = Vec::new();
    for found in known {
        let is_there = match &found.place {
            Location::Remote(other) => other == remote,
            Location::Tracking(full_name) => tracking.contains(full_name),
            Location::Here | Location::Named(_) => false,
        };
        if is_there && found.name == *name {
            values.push(found.clone());
        }
    }
    if !values.is_empty() {
        return Ok(values);
    }
    // No lanes came from this remote, but Git may have fetched its branches.
    for full_name in tracking {
        if let Some(value) = session.repo.read(&full_name)? {
            let place = Location::Tracking(full_name);
            values.push(ProtectedValue::new(name.clone(), place, Some(value)));
        }
    }
    if values.is_empty() {
        let place = Location::Remote(remote.to_owned());
        values.push(ProtectedValue::new(name.clone(), place, None));
    }
    Ok(values)
}

fn view(
    session: &Session,
    mut found: Verification,
    forge_branches: &[BranchView],
    pinned: bool,
    request: &Verify,
) -> Result<Verified> {
    let limit = request.limit;
    let tally = &session.loaded.tally;
    let problems = session.loaded.problems.iter().map(LaneProblemView::from);
    let violations = found
        .violations
        .iter()
        .map(|it| view_violation(session, it))
        .chain(forge_branches.iter().flat_map(BranchView::violations));
    let mut unexplained = unexplained_moves(session)?;
    if !request.refs.is_empty() {
        unexplained.retain(|moved| {
            found.refs.iter().any(|audit| audit.name == moved.name)
                || forge_branches.iter().any(|it| it.name == moved.name)
        });
    }
    found
        .decisions
        .retain(|it| !tally.is_for_forge(it.proposal));
    let last = Bounded::last(found.decisions, limit);
    let decisions = last
        .shown
        .iter()
        .filter_map(|audit| AuditedDecision::of(tally, session.loaded.objects(), audit));
    Ok(Verified {
        ledger: session.ledger(),
        pinned,
        evidence: evidence_of(&found.faults, limit),
        faults: first_faults(&found.faults, limit),
        violations: Bounded::first(violations.collect(), limit),
        refs: Bounded::first(found.refs, limit),
        decisions: Bounded {
            shown: decisions.collect(),
            more: last.more,
        },
        entries: tally.dag().entries().len(),
        charter: tally.charter_in_force(),
        lane_problems: Bounded::first(problems.collect(), limit),
        unexplained: Bounded::last(unexplained, limit),
    })
}

/// Whether a violation is only that no decision has landed at a place.
fn is_behind(violation: &Violation) -> bool {
    matches!(
        violation,
        Violation::NotBacked {
            backing: Backing::NothingLanded,
            ..
        }
    )
}

/// Returns the first named branch of this clone that has not followed its remote, and the value that
/// the remote has.
fn old_branch(found: &Verification, policy: Strictness) -> Option<(RefName, Option<Oid>)> {
    if !policy.refs_named {
        return None;
    }
    let old = found.refs.iter().find(|audit| {
        audit.place == Location::Here
            && matches!(audit.backing, Backing::NothingLanded | Backing::Older)
    })?;
    let later = found.refs.iter().find(|audit| {
        audit.name == old.name && audit.place != Location::Here && audit.backing == Backing::Backed
    })?;
    Some((old.name.clone(), later.value))
}

/// What to do about the violations.
fn next_after(session: &Session, found: &Verification) -> NextStep {
    let mut violations = found.violations.iter();
    if violations.all(|it| matches!(it, Violation::DecisionUnreadable { .. })) {
        return NextStep::Do(FIND_EVIDENCE.to_owned());
    }
    let may_be_old = found.refs.iter().any(|audit| {
        matches!(audit.place, Location::Tracking(_)) && audit.backing == Backing::NotBacked
    });
    if may_be_old {
        return NextStep::FetchAndVerify;
    }
    if let Some(audit) = found.refs.iter().find(|it| it.set_back_from.is_some()) {
        // No decision starts at a value from before a ratified move.
        let progress = session.loaded.tally.ref_progress(&audit.name, audit.value);
        return match progress.and_then(|it| furthest(&it.moves, audit.value)) {
            Some(_) => NextStep::Land(None),
            None => NextStep::FindWhoMovedIt,
        };
    }
    let convicted = crate::client::evidence::fault::convicted(&found.faults);
    if !convicted.is_empty() {
        return NextStep::Convicted(convicted.into_iter().collect());
    }
    let Some(Violation::NotBacked {
        name,
        place,
        backing,
        ..
    }) = found.violations.first()
    else {
        return NextStep::FindWhoMovedIt;
    };
    let elsewhere = found
        .refs
        .iter()
        .find(|audit| audit.name == *name && audit.place != Location::Here);
    let is_here = *place == Location::Here;
    match (backing, elsewhere) {
        (Backing::NothingDecided, _) => NextStep::Sync,
        (Backing::NothingLanded, _) => NextStep::Land(None),
        // No gate guards a branch of a clone, so the commits on it are work of this clone.
        (Backing::NotBacked, Some(_)) if is_here => NextStep::ProposeOwnWork(name.clone()),
        // Members give the ref of the remote its decided value again, unless a deletion was decided.
        (Backing::NotBacked, _) if !is_here => match last_decided(session, name) {
            Some(to) => NextStep::ProposeDecidedValue {
                name: name.clone(),
                to,
            },
            None => NextStep::FindWhoMovedIt,
        },
        _ => NextStep::FindWhoMovedIt,
    }
}

/// How a branch of this clone gets the value that the remote shows.
fn follow(session: &Session, name: &RefName, value: Option<Oid>) -> Result<NextStep> {
    let is_checked_out = session.repo.head()?.as_deref() == Some(name.as_str());
    Ok(match value {
        Some(to) if !is_checked_out => match session.repo.checked_out()?.remove(name.as_str()) {
            Some(worktree) => NextStep::FastForwardIn(worktree, Some(to)),
            None => NextStep::MoveBranch {
                branch: name.clone(),
                to,
            },
        },
        to => NextStep::FastForward(to),
    })
}
