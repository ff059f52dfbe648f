//! `audit`: examines the whole ledger, and lists the decisions and charters of a period beside that.

pub(crate) mod charters;
pub mod model;
pub mod panels;
pub(crate) mod questions;
pub(crate) mod repository;
mod rows;
pub mod table;

use std::collections::{BTreeSet, HashMap};

use git_quorum_audit::Strictness;
use git_quorum_audit::review_records::review_records;
use git_quorum_audit::sample::draw;
use git_quorum_core::consensus::{Proposal, Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::analysis::flow::Flow;
use git_quorum_repository::analysis::reviewers::reviewers;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::time::rfc3339;

use super::books::values_after;
use super::derivation::{Detail, Material, derive};
use super::earlier::Predecessor;
use super::examination::Examination;
use super::findings::kind::FindingKind;
use super::findings::model::{AuditFinding, Basis};
use super::merges::report::ForgeReport;
use super::selection::Selection;
use super::values::audited_values;
use super::violation::{note_on_published_copy, verify_with_progress};
use crate::answer::Answer;
use crate::changes::refs::ref_standing::ref_standing;
use crate::changes::refs::renewable::next_move;
use crate::changes::standing::proposal::ProposalState;
use crate::error::Result;
use crate::session::ref_choice::choose_audited_ref;
use crate::session::refresh::{Refresh, after_failed_fetch};
use crate::session::{Session, pinned_ledger};
use crate::{Code, Context, hints};

pub(crate) use charters::charter_periods;

use charters::Authority;
use model::{Counts, LaneEnd, ListedDecision, Register, Sample, SubjectCount, Undecided, changes};
use questions::{delays, exceptions};
use repository::Repository;
use rows::{RowMaker, carrying_batch, decided};
use table::MergeTable;

/// What to report.
#[derive(Debug, Clone, Default)]
pub struct Audit {
    /// The start of the period: a date, a time, or the first digits of an entry's id.
    pub from: Option<String>,
    /// The end of the period, inclusive.
    pub to: Option<String>,
    /// Only this protected ref, as a full name or as a branch. `None` means all, and the charter.
    pub name: Option<String>,
    /// How many decisions to sample, and the seed.
    pub sample: Option<(usize, String)>,
    /// Whether to add the certificate of each decision.
    pub certificates: bool,
    /// The ledger id, or its first digits.
    pub genesis: Option<String>,
    /// The first digits of a ledger that this one continues. The report is then about that ledger.
    pub earlier: Option<String>,
    /// Whether to measure the reviewers.
    pub reviewers: bool,
    /// Whether to list every commit.
    pub commits: bool,
    /// Whether to report on what this clone has, without a fetch.
    pub is_offline: bool,
}

/// An examination, with the tables that only the audit has.
#[derive(Debug, Clone)]
pub struct Audited {
    pub examination: Examination,
    pub register: Register,
    pub forge: ForgeReport,
    pub table: MergeTable,
    pub repository: Repository,
    pub authority: Authority,
}

/// Fetches, and makes the report. Checks every signature again and trusts no cache. A violation is a
/// part of the report. The result is negative only if the fetch has failed.
pub fn audit(repo: Repo, context: &Context, request: &Audit) -> Result<Answer<Audited>> {
    let asked = request.genesis.as_deref();
    let fetched = Refresh::before_audit(&repo, context, asked, request.is_offline)?;
    let latest = Session::open_named(repo, context, asked)?;
    let earlier = match &request.earlier {
        Some(typed) => Some(Predecessor::find(&latest, typed)?),
        None => None,
    };
    let session = earlier.as_ref().map_or(&latest, |it| &it.session);
    let name = request
        .name
        .as_deref()
        .map(|it| choose_audited_ref(session, it))
        .transpose()?;
    let selection = Selection::new(
        session,
        BTreeSet::from_iter(name),
        request.from.as_deref(),
        request.to.as_deref(),
    )?;
    let mut view = report_on(&latest, earlier.as_ref(), &selection, request, &fetched)?;
    if request.reviewers {
        add_reviewers(&selection, &mut view.register);
    }
    let violations = &view.examination.failure_kinds();
    let mut notes = Vec::from_iter(session.note_on_earlier_ledger()?);
    notes.extend(latest.notes_on_forge()?);
    let mut verify = hints::verify();
    if request.genesis.is_some() && pinned_ledger(&latest.repo)?.is_none() {
        notes.extend(note_on_published_copy(
            violations,
            view.examination.lacks_decisions(),
        ));
        verify = hints::verify_genesis(latest.ledger());
    }
    let findings = &view.examination.findings;
    let may_be_old = findings
        .iter()
        .any(|it| it.fails() && it.kind == FindingKind::NotSynced);
    let next = match view.forge.next_step() {
        Some(next) => Some(fetched.sync_first(&latest.repo, next)?),
        None if may_be_old => Some(hints::sync()),
        None => (!violations.is_empty()).then_some(verify),
    };
    let answer = match fetched.failure() {
        Some(_) => Answer::no(Code::ExchangeIncomplete, view).next(after_failed_fetch()),
        None => Answer::yes(view).next(next),
    };
    Ok(answer
        .notes(latest.notes.clone())
        .notes(notes)
        .notes(fetched.notes))
}

fn add_reviewers(selection: &Selection<'_>, register: &mut Register) {
    let records = review_records(&selection.session.loaded, |change, name| {
        selection.has_ref(name) && selection.has_proposal(change)
    });
    register.reviewers = Some(reviewers(&records));
}

/// Makes the report on all refs, for the whole time of a ledger.
pub(crate) fn report_of(session: &Session) -> Result<Audited> {
    let selection = Selection::new(session, BTreeSet::new(), None, None)?;
    report_on(
        session,
        None,
        &selection,
        &Audit::default(),
        &Refresh::default(),
    )
}

/// Makes the report of the `latest` ledger, or of an `earlier` one up to its handover. Only the
/// latest ledger can walk a branch that a forge merges, and its walk covers the earlier ones.
fn report_on(
    latest: &Session,
    earlier: Option<&Predecessor>,
    selection: &Selection<'_>,
    request: &Audit,
    fetched: &Refresh,
) -> Result<Audited> {
    let session = selection.session;
    session.check_complete()?;
    let name = selection.names.first().cloned();
    let tally = &session.loaded.tally;

    // The whole ledger and all known values, as `verify` checks them without arguments.
    let kept = session.kept_remotes(&session.loaded.tips)?;
    let refs = match earlier {
        Some(earlier) => earlier.values(),
        None => audited_values(session, &[], None, &kept)?,
    };
    let verified = verify_with_progress(session, refs, Strictness::default());

    // A ref in direct mode can inherit from any branch.
    let walked = ForgeReport::of(
        latest,
        name.as_ref().filter(|it| tally.period(it).is_some()),
    )?;
    // No fetch can add to what an earlier ledger had at its handover.
    let fetched = Refresh {
        has_fetched: fetched.has_fetched || earlier.is_some(),
        ..fetched.clone()
    };
    let material = Material {
        verification: &verified,
        values: match earlier {
            Some(earlier) => values_after(latest, &earlier.session)?,
            None => session.protected_values()?,
        },
        fetched: &fetched,
        is_at_commit: false,
        is_earlier: earlier.is_some(),
        detail: if request.commits {
            Detail::Commits
        } else {
            Detail::Counts
        },
    };
    let mut examination = derive(selection, &material, walked.forge_branches)?;

    let all = decided(tally, &selection.moments, &verified.decisions);
    let maker = RowMaker::new(
        session,
        &verified,
        &examination.changes,
        &examination.settled_moves(),
        request.certificates,
    );
    let is_asked = |subject: &Subject| name.is_none() || subject.ref_name() == name.as_ref();
    let mut rows = Vec::new();
    let (mut other_refs, mut outside_period) = (0, 0);
    for (place, found) in all.iter().enumerate() {
        let proposal = tally.proposal(found.proposal);
        if !proposal.is_some_and(|proposal| is_asked(&proposal.slot.subject)) {
            other_refs += 1;
        } else if !selection.has_entry(found.proposal) {
            outside_period += 1;
        } else if let Some(row) = maker.row(place.saturating_add(1), found) {
            rows.push(row);
        }
    }

    let mut forge = ForgeReport {
        forge_branches: examination.branches.clone(),
        clearances: Vec::new(),
    };
    mark_merged(&mut rows, &forge);
    let listed: Vec<_> = rows.iter().map(|row| row.facts.proposal).collect();
    forge.keep_decisions(session, &listed, |merge| selection.has_merge(merge));
    table::sort_records(&mut examination.changes.records, &rows);
    let table = MergeTable::of(session, &rows, &examination.changes)?;
    table::excuse_unmerged(tally, &examination.changes, &mut rows);

    let undecided = undecided(session, |id, subject| {
        is_asked(subject) && selection.has_proposal(id)
    })?;
    let changes: Vec<_> = changes(&rows).map(|row| row.facts.proposal).collect();
    let sample = request.sample.as_ref().map(|(size, seed)| Sample {
        seed: seed.clone(),
        of: changes.len(),
        drawn: draw(&changes, *size, seed),
    });
    let counts = count(tally, &rows, outside_period, other_refs);
    if !counts.is_complete {
        examination.add_findings([AuditFinding::new(FindingKind::Missing, Basis::Miscount)]);
    }
    let (_, charter) = session.charter()?;
    let exceptions = exceptions(&rows, charter.version().has_policy);
    let register = Register {
        from: request.from.clone(),
        to: request.to.clone(),
        counts,
        exceptions,
        undecided,
        delays: delays(&rows),
        reviewers: None,
        charters: charter_periods(tally),
        flow: Flow::of(charter).steps().to_vec(),
        sample,
        decisions: rows,
        name,
    };
    Ok(Audited {
        examination,
        register,
        forge,
        table,
        repository: Repository::of(session)?,
        authority: Authority::of(selection),
    })
}

/// Marks the clearances that back a merge as landed. The others have not failed to land: their
/// requests were revised, closed, or are still open.
fn mark_merged(rows: &mut [ListedDecision], forge: &ForgeReport) {
    let merges = forge.merges_by_clearance();
    for row in rows {
        if let Some(merge) = merges.get(&row.facts.proposal) {
            row.landed = Some(true);
            row.commits = merge.intermediate.len() + 1;
        }
    }
}

/// Counts what the ledger has, apart from the list of rows.
fn count(
    tally: &Tally,
    rows: &[ListedDecision],
    outside_period: usize,
    other_refs: usize,
) -> Counts {
    let mut decided: HashMap<&Subject, usize> = HashMap::new();
    for proposal in tally.proposals() {
        if tally.is_decided(proposal.id) || carrying_batch(tally, proposal.id).is_some() {
            *decided.entry(&proposal.slot.subject).or_default() += 1;
        }
    }
    let mut listed: HashMap<&Subject, usize> = HashMap::new();
    for row in rows {
        *listed.entry(&row.facts.subject).or_default() += 1;
    }
    let subjects = tally.subjects().map(|subject| SubjectCount {
        subject: subject.clone(),
        decided: decided.get(subject).copied().unwrap_or_default(),
        listed: listed.get(subject).copied().unwrap_or_default(),
    });
    let dag = tally.dag();
    let ends = dag.authors().flat_map(|member| dag.tips(member));
    let lanes = ends.map(|tip| {
        let entry = dag.entry(tip);
        LaneEnd {
            member: entry.member.clone(),
            seq: entry.seq,
            entry: entry.id,
        }
    });
    let total = decided.values().sum();
    let by_subject: usize = tally.subjects().filter_map(|it| decided.get(it)).sum();
    Counts {
        decided: total,
        listed: rows.len(),
        outside_period,
        other_refs,
        is_complete: rows.len() + outside_period + other_refs == total && by_subject == total,
        lanes: lanes.collect(),
        subjects: subjects.collect(),
    }
}

/// Lists proposals that were not decided, the earliest first. Leaves out those whose change was
/// decided by a renewal or a batch, and the renewals of a change that is listed itself.
fn undecided(
    session: &Session,
    is_wanted: impl Fn(EntryId, &Subject) -> bool,
) -> Result<Vec<Undecided>> {
    let tally = &session.loaded.tally;
    let mut all = Vec::new();
    for proposal in tally.proposals() {
        if let Some(state) = tally.state(proposal.id)
            && !tally.was_decided(proposal.id)
            && is_wanted(proposal.id, &proposal.slot.subject)
        {
            all.push((proposal, state));
        }
    }
    let listed = BTreeSet::from_iter(all.iter().map(|(proposal, _)| proposal.id));
    all.retain(|(proposal, _)| {
        let first = tally.first_version(proposal.id);
        first == proposal.id || !listed.contains(&first)
    });
    let standing = ref_standing(session, all.iter().map(|(proposal, _)| proposal.id))?;
    let mut found = Vec::new();
    for (proposal, state) in all {
        let state = if tally.is_withdrawn(proposal.id) {
            ProposalState::Withdrawn
        } else {
            remember_branch(session, proposal, standing.value(proposal));
            session.proposal_state(proposal.id, state, &standing)
        };
        found.push(Undecided {
            proposal: proposal.id,
            subject: proposal.slot.subject.clone(),
            title: tally.content(proposal).title().to_owned(),
            proposer: proposal.author.clone(),
            proposed: rfc3339(tally.dag().entry(proposal.place.entry).time),
            state,
        });
    }
    found.sort_by(|a, b| (&a.proposed, a.proposal).cmp(&(&b.proposed, b.proposal)));
    Ok(found)
}

/// Reads the history of a proposal's branch, once for all its proposals. The state of each depends on
/// whether the branch has its commit, and a walk for each would grow with the square of the ledger.
fn remember_branch(session: &Session, proposal: &Proposal, value: Option<Oid>) {
    if let Some(name) = proposal.slot.subject.ref_name()
        && name.as_str().starts_with("refs/heads/")
        && let Some(tip) = next_move(&session.loaded.tally, name, value).map_or(value, |it| it.from)
    {
        // If this fails, each proposal takes a walk of its own.
        let _ = session.loaded.objects().remember_history(tip);
    }
}
