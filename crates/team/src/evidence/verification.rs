//! One pass of `verify`: examines the values that a caller names, and finds the result and the next step.

use std::time::Duration;

use git_quorum_audit::cherry_picks::missing_first_version;
use git_quorum_audit::doubts::DoubtKind;
use git_quorum_audit::{Backing, Location, Strictness, Verification, Violation};
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::landing::furthest;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::LaneProblem;
use git_quorum_repository::wording::with_commas;

use super::audited_decision::AuditedDecision;
use super::derivation::{Detail, Material, derive};
use super::examination::{AuditVerdict, Examination};
use super::findings::kind::FindingKind;
use super::findings::model::Basis;
use super::incidents::{Nature, Outcome, WayOut};
use super::merges::branch::{BranchView, walk_afresh};
use super::merges::report::ForgeReport;
use super::selection::Selection;
use super::values::{audited_values, back_by_earlier_decisions, ref_of_remote, resolve};
use super::violation::{ViolationKind, last_decided, note_on_published_copy, verify_with_progress};
use super::wording::doubts;
use super::wording::incidents::way_out;
use crate::changes::refs::bypass::doubt_on_the_way;
use crate::session::ref_choice::choose_ref;
use crate::session::refresh::{Refresh, after_failed_fetch};
use crate::session::{Session, pinned_ledger};
use crate::{Answer, Bounded, Code, Context, Error, Note, Result, SHOWN, hints};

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
    /// Whether exceptions and unknowns fail too.
    pub is_strict: bool,
    /// The date or the entry before which exceptions do not count.
    pub from: Option<String>,
    /// How long to try again while the fetch fails, or a branch that a forge merges does not pass.
    /// `None` verifies once.
    pub wait: Option<Duration>,
    /// Whether to judge what this clone has, without a fetch.
    pub is_offline: bool,
    /// How much the result says about commits.
    pub detail: Detail,
}

impl Default for Verify {
    /// Verifies every known value of all protected refs, as `git quorum verify --json` does.
    fn default() -> Self {
        Self {
            refs: Vec::new(),
            at: None,
            all_backed: false,
            genesis: None,
            limit: SHOWN,
            is_strict: false,
            from: None,
            wait: None,
            is_offline: false,
            detail: Detail::Counts,
        }
    }
}

/// An examination, with the details of the ledger that `verify` lists.
pub(super) struct Checked {
    pub examination: Examination,
    /// The latest decisions.
    pub decisions: Bounded<AuditedDecision>,
    pub charter: EntryId,
    pub lane_problems: Vec<LaneProblem>,
}

pub(super) fn check(
    repo: Repo,
    context: &Context,
    request: &Verify,
    fetched: &Refresh,
) -> Result<Answer<Checked>> {
    let open = |repo| Session::open_named(repo, context, request.genesis.as_deref());
    let session = open(repo)?;
    let answer = check_session(&session, request, fetched)?;
    // Refs are read after the ledger, so a landing in between looks like a move that nobody decided.
    if answer.outcome != crate::Outcome::Yes && session.has_moved()? {
        return check_session(&open(session.repo.clone())?, request, fetched);
    }
    Ok(answer)
}

fn check_session(
    session: &Session,
    request: &Verify,
    fetched: &Refresh,
) -> Result<Answer<Checked>> {
    session.check_complete()?;
    let request = &with_head_as_commit(session, request)?;
    let tally = &session.loaded.tally;
    let kept = session.kept_remotes(&session.loaded.tips)?;
    let mut values = audited_values(session, &request.refs, request.at.as_deref(), &kept)?;
    if request.at.is_some() || request.all_backed {
        back_by_earlier_decisions(session, &mut values)?;
    }
    let present = verify_forge_branches(session, request)?;
    let policy = Strictness {
        refs_named: !request.refs.is_empty(),
        all_backed: request.all_backed,
    };
    let mut selection = Selection::new(session, [].into(), request.from.as_deref(), None)?;
    if policy.refs_named {
        selection
            .names
            .extend(values.iter().map(|it| it.name.clone()));
        selection
            .names
            .extend(present.iter().map(|it| it.name.clone()));
    }
    // A ref in direct mode can inherit from any branch.
    let forge = ForgeReport::around(session, present, |it| {
        selection.has_ref(it) || !values.is_empty()
    })?;
    let found = verify_with_progress(session, values, policy);
    let material = Material {
        verification: &found,
        values: session.protected_values()?,
        fetched,
        is_at_commit: request.at.is_some(),
        is_earlier: false,
        detail: request.detail,
    };
    let examination = derive(&selection, &material, forge.forge_branches)?;

    let (code, next) = outcome(session, &examination, &found, policy, request, fetched)?;
    let mut notes = session.notes_on_forge()?;
    notes.extend_from_slice(&session.notes);
    notes.extend(session.former_remotes(&kept)?);
    notes.extend(advice(session, request, &examination, &found)?);
    notes.extend_from_slice(&fetched.notes);
    let mut decisions = found.decisions;
    decisions.retain(|it| !tally.is_for_forge(it.proposal));
    let Bounded { shown, more } = Bounded::last(decisions, request.limit);
    let views = shown
        .iter()
        .filter_map(|it| AuditedDecision::of(tally, session.loaded.objects(), it));
    let checked = Checked {
        examination,
        decisions: Bounded {
            shown: views.collect(),
            more,
        },
        charter: tally.charter_in_force(),
        lane_problems: session.loaded.problems.clone(),
    };
    let answer = match code {
        Some(code) => Answer::no(code, checked),
        None => Answer::yes(checked),
    };
    Ok(answer.next(next).notes(notes))
}

/// Reads a lone `HEAD` as the value of the protected branch that is checked out, or else of the only
/// protected ref.
fn with_head_as_commit(session: &Session, request: &Verify) -> Result<Verify> {
    if request.refs != ["HEAD"] || request.at.is_some() {
        return Ok(request.clone());
    }
    let (_, charter) = session.charter()?;
    let name = match session.repo.head()?.map(|it| it.parse::<RefName>()) {
        Some(Ok(name)) if charter.protects(&name) => name,
        _ => choose_ref(session, None).map_err(|error| {
            error.hint("name the branch whose value HEAD is: git quorum verify BRANCH --at HEAD")
        })?,
    };
    Ok(Verify {
        refs: vec![name.to_string()],
        at: Some("HEAD".to_owned()),
        ..request.clone()
    })
}

/// Returns why the result is negative, if it is, and what to do next.
fn outcome(
    session: &Session,
    examination: &Examination,
    found: &Verification,
    policy: Strictness,
    request: &Verify,
    fetched: &Refresh,
) -> Result<(Option<Code>, Option<Hint>)> {
    if examination.failed_fetch().is_some() && examination.verdict() != AuditVerdict::Failed {
        return Ok((Some(Code::ExchangeIncomplete), Some(after_failed_fetch())));
    }
    let findings = &examination.findings;
    let branch = examination.failing_branch();
    if examination.fails() {
        let mut failures = examination.failures();
        let code = if failures.all(|(_, it)| it.kind == ViolationKind::NothingLanded) {
            Code::NotLanded
        } else {
            Code::VerificationFailed
        };
        let next = match branch {
            _ if examination.has(FindingKind::InsideChange) => Hint::words(
                "verify and release the commit at which that decision ends, or a later one",
            ),
            Some(branch) if found.violations.is_empty() => {
                fetched.sync_first(&session.repo, branch.next_after_verification())?
            }
            _ if request.at.is_some() && examination.has(FindingKind::NotSynced) => hints::sync(),
            _ => match first_way_out(examination) {
                Some(way_out) => Hint::words(way_out),
                None => next_after(session, found, fetched),
            },
        };
        return Ok((Some(code), Some(next)));
    }
    if !session.pinned {
        return Ok((
            Some(Code::Unpinned),
            Some(hints::verify_genesis(session.ledger())),
        ));
    }
    if request.is_strict && findings.iter().any(|it| it.fails_strictly()) {
        let next = "examine the findings with `git quorum audit`; to leave settled ones behind, add --from DATE";
        return Ok((Some(Code::VerificationFailed), Some(Hint::words(next))));
    }
    let next = old_branch(found, policy).map(|(name, value)| follow(session, &name, value));
    Ok((None, next.transpose()?))
}

/// Returns notes on how to deal with the findings.
fn advice(
    session: &Session,
    request: &Verify,
    examination: &Examination,
    found: &Verification,
) -> Result<Vec<Note>> {
    let mut notes = Vec::new();
    if request.genesis.is_some()
        && pinned_ledger(&session.repo)?.is_none()
        && !examination.has(FindingKind::InsideChange)
    {
        notes.extend(note_on_published_copy(
            &examination.failure_kinds(),
            examination.lacks_decisions(),
        ));
    }
    for bypass in session.bypasses()? {
        if examination.failures().any(|(it, failure)| {
            it.name.as_ref() == Some(&bypass.name) && failure.value == bypass.found
        }) {
            notes.push(Note::Bypassed(bypass));
        }
    }
    let loaded = &session.loaded;
    let lacking = found
        .decisions
        .iter()
        .filter_map(|it| missing_first_version(&loaded.tally, loaded.objects(), it))
        .count();
    if lacking > 0 {
        notes.push(Note::FirstVersionsMissing(lacking));
    }
    Ok(notes)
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
                Error::new(Code::NotFetched, message).hint(hints::sync_and_fetch())
            })?,
            None => session.forge_value(&name)?,
        };
        let walk = walk_afresh(session, &period, found.value)?;
        branches.push(BranchView::of(session, &walk, &found, at, usize::MAX)?);
    }
    Ok(branches)
}

/// Says how to end a mismatch, or else the first incident that only starts or a handover prove.
fn first_way_out(examination: &Examination) -> Option<String> {
    if let Some((finding, _)) = examination.failures().next()
        && let Basis::Doubt(facts) = &finding.basis
        && facts.doubt.kind() == DoubtKind::Mismatch
    {
        return Some(doubts::way_out(&facts.doubt));
    }
    let is_undecided = examination.failure_kinds() == [ViolationKind::NothingDecided];
    examination
        .incidents()
        .find_map(|(key, incident)| match incident.outcome {
            Outcome::Proven(way) => Some(way_out(key, way)),
            Outcome::Open if is_undecided && key.next.is_none() && key.nature == Nature::Bypass => {
                Some(format!(
                    "ask a member whether entries are missing. If none are, {}",
                    way_out(key, WayOut::Acknowledge)
                ))
            }
            _ => None,
        })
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
fn next_after(session: &Session, found: &Verification, fetched: &Refresh) -> Hint {
    let mut violations = found.violations.iter();
    if violations.all(|it| matches!(it, Violation::DecisionUnreadable { .. })) {
        return Hint::words(FIND_EVIDENCE);
    }
    let may_be_old = found.refs.iter().any(|audit| {
        matches!(audit.place, Location::Tracking(_)) && audit.backing == Backing::NotBacked
    });
    if may_be_old && !fetched.has_fetched {
        return Hint::both(
            "the decision may have come since: fetch, run `git quorum sync`, and verify again",
            "git fetch; git quorum sync; git quorum verify",
        );
    }
    if let Some(audit) = found.refs.iter().find(|it| it.set_back_from.is_some()) {
        // No decision starts at a value from before a ratified move.
        let progress = session.loaded.tally.ref_progress(&audit.name, audit.value);
        return match progress.and_then(|it| furthest(&it.moves, audit.value)) {
            Some(_) => hints::land(None),
            None => hints::find_who_moved_it(),
        };
    }
    let convicted = crate::evidence::fault_view::convicted(&found.faults);
    if !convicted.is_empty() {
        return Hint::both(
            format!("convicted by their own votes: {}", with_commas(&convicted)),
            "git quorum faults",
        );
    }
    let Some(Violation::NotBacked {
        name,
        place,
        backing,
        value,
    }) = found.violations.first()
    else {
        return hints::find_who_moved_it();
    };
    let elsewhere = found
        .refs
        .iter()
        .find(|audit| audit.name == *name && audit.place != Location::Here);
    let is_here = *place == Location::Here;
    match (backing, elsewhere) {
        (Backing::NothingDecided, _) => hints::sync(),
        (Backing::NothingLanded, _) => hints::land(None),
        // No gate guards a branch of a clone, so the commits on it are work of this clone.
        (Backing::NotBacked, Some(_)) if is_here => propose_own_work(name),
        // Members give the ref of the remote its decided value again, unless a deletion was decided.
        (Backing::NotBacked, _) if !is_here => match last_decided(session, name) {
            Some(to) if doubt_on_the_way(session, name, *value, to).is_none() => {
                propose_decided_value(name, to)
            }
            _ => hints::find_who_moved_it(),
        },
        _ => hints::find_who_moved_it(),
    }
}

/// How a branch of this clone gets the value that the remote shows.
fn follow(session: &Session, name: &RefName, value: Option<Oid>) -> Result<Hint> {
    let is_checked_out = session.repo.head()?.as_deref() == Some(name.as_str());
    Ok(match value {
        Some(to) if !is_checked_out => match session.repo.checked_out()?.remove(name.as_str()) {
            Some(worktree) => hints::fast_forward_in(&worktree, Some(to)),
            None => move_branch(name, to),
        },
        to => hints::fast_forward(to),
    })
}

fn move_branch(branch: &RefName, to: Oid) -> Hint {
    let refspec = format!("{to}:{}", shell_word(branch.as_str()));
    if branch.as_str().starts_with("refs/tags/") {
        let words = "your local tag is not the approved one; replace it";
        return Hint::both(words, format!("git fetch . +{refspec}"));
    }
    // Git takes only whole ids here. It refuses a value that is no descendant.
    Hint::command(format!("git fetch . {refspec}"))
}

fn propose_decided_value(name: &RefName, to: Oid) -> Hint {
    Hint::last_resort(
        "find out who moved the ref past the gate; to give it the decided value again",
        "DROPS the other commits",
        format!(
            "git quorum propose {} --onto {} --rewrite -m TITLE",
            to.short(),
            shell_word(name.as_str())
        ),
    )
}

fn propose_own_work(branch: &RefName) -> Hint {
    let branch = shell_word(branch.as_str());
    Hint::both(
        "this clone's branch holds commits that are not decided yet; propose them",
        format!("git quorum propose {branch} --onto {branch} -m TITLE"),
    )
}
