//! The state of the ledger here, and of one proposal.

use git_quorum_audit::account::notices::is_for_accounts;
use git_quorum_audit::second_person::is_consent;
use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::{Evidence, Opinion, RoundReport, Subject, own_tips};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::wording::{discount_detail, discount_reason};
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
use crate::change_step::ChangeStep;
use crate::changes::agenda::next::own_name;
use crate::changes::discussion::former_members::present_name;
use crate::changes::messages::pause::is_pause;
use crate::changes::planning::proposal_step::{for_own_branch, next_step, should_land};
use crate::changes::refs::bypass::named_refs;
use crate::changes::refs::ref_standing::progress_of;
use crate::changes::standing::dormant::Dormant;
use crate::changes::standing::lists::{lost_changes, lost_here, open_below_stacks};
use crate::changes::standing::lost::{LostProposal, explain_lost, notes_on_setback};
use crate::changes::standing::origins::Origins;
use crate::changes::standing::pending::note_on_stopped_watchers;
use crate::changes::standing::private_stack::stacks;
use crate::changes::standing::proposal::{ProposalState, ProposalView};
use crate::changes::versions::inherited::is_inheritance;
use crate::changes::versions::model_reviews::is_approval_of_model;
use crate::charter::warnings::charter_warnings;
use crate::error::Result;
use crate::evidence::fault_view::{FaultView, evidence_of, first_faults};
use crate::list::Bounded;
use crate::note::{CharterWarning, Note};
use crate::session::Session;
use crate::{SHOWN, hints};

/// The state of the ledger here.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Overview {
    /// The ledger.
    pub ledger: EntryId,
    /// Whether this clone pins the ledger id.
    pub pinned: bool,
    /// The charter in force.
    pub charter: EntryId,
    /// How many members vote.
    pub n: usize,
    /// How many of them may be faulty.
    pub f: usize,
    /// How many make a quorum.
    pub q: usize,
    /// How many entries the ledger has.
    pub entries: usize,
    /// Protected refs that exist or have decisions.
    pub subjects: Bounded<SubjectView>,
    /// Proposals that are not settled, or that have not landed.
    pub proposals: Bounded<ProposalView>,
    /// Changes of this clone that wait for the change that they are built on. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stacked: Vec<ProposalView>,
    /// How many questions have no answer yet.
    pub questions: usize,
    /// This member's rejected, stale and superseded proposals, until the member replaces or
    /// withdraws them.
    pub lost: Bounded<LostProposal>,
    /// Rejected, stale and superseded proposals of other members. They wait for their authors.
    pub waiting_for_authors: Bounded<ProposalView>,
    /// What members did against the rules.
    pub faults: Bounded<FaultView>,
    /// The pairs of votes that convict members.
    pub evidence: Bounded<Evidence>,
    /// Lanes that have several ends.
    pub forks: Vec<ForkView>,
    /// What everyone should know about the charter in force.
    pub warnings: Vec<CharterWarning>,
    /// The member that this clone writes as.
    pub member: Option<String>,
    /// The fault domains and their votes.
    pub domains: Vec<DomainView>,
    /// The latest statements that do not count.
    pub discounted: Bounded<DiscountView>,
}

/// A protected ref.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SubjectView {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// Its value. `None` if the ref is absent.
    pub value: Option<Oid>,
    /// The latest decisions about it, in order.
    pub decided: Bounded<EntryId>,
    /// How many of all decisions the ref holds.
    pub landed: usize,
    /// How many changes these have brought. A batch is one decision for several changes.
    pub landed_changes: usize,
    /// Decisions for one slot, of which there must be one only. Empty unless agreement is broken.
    pub rivals: Vec<EntryId>,
}

/// A lane with several ends.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ForkView {
    /// Whose lane it is.
    pub member: MemberName,
    /// How many ends it has.
    pub tips: usize,
}

/// A fault domain.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct DomainView {
    /// The domain.
    pub domain: MemberName,
    /// The number of voting members in it.
    pub votes: usize,
}

/// A statement that does not count.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct DiscountView {
    /// The entry that holds it.
    pub entry: EntryId,
    /// The number of the statement in the entry, from 0.
    pub statement: usize,
    /// Its author.
    pub member: MemberName,
    /// The stable reason code.
    pub code: &'static str,
    /// The reason in words.
    pub reason: &'static str,
    /// What was found. Empty if the reason says everything.
    pub detail: String,
}

/// How far one proposal is.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ProposalStatus {
    /// The id.
    pub id: EntryId,
    /// The id of its first version. Renewals keep it.
    pub change_id: EntryId,
    /// How far it is.
    pub state: ProposalState,
    /// The proposal.
    pub proposal: ProposalView,
    /// The charter under which votes are counted.
    pub charter: EntryId,
    /// The latest rounds of votes for its slot.
    pub rounds: Bounded<RoundReport>,
    /// The last review of every member.
    pub opinions: Vec<Opinion>,
    /// The latest statements about it that do not count.
    pub discounted: Bounded<DiscountView>,
}

/// Reads the state of the ledger. `limit` bounds every list. `mine` leaves out open proposals of
/// others; then the clone must be set up for a member.
///
/// Changes that their authors have left for hundreds of decisions are listed only if `limit` is
/// `usize::MAX`.
pub fn overview(session: &Session, limit: usize, mine: bool) -> Result<Answer<Overview>> {
    let tally = &session.loaded.tally;
    let (charter, electorate) = session.charter()?;
    let threshold = electorate.threshold();
    let faults = tally.faults();
    let origins = Origins::of(session)?;
    let mut proposals = if mine {
        let own = own_name(session)?;
        let mut all = open_below_stacks(session, usize::MAX)?.shown;
        all.retain(|proposal| {
            proposal.proposer == own && !origins.is_elsewhere(proposal.change_id)
        });
        Bounded::first(all, limit)
    } else {
        open_below_stacks(session, limit)?
    };
    let member = session.member()?.map(|it| it.to_string());
    let author = member.as_ref().and_then(|name| name.parse().ok());
    let dormant = match limit {
        usize::MAX => Dormant::Listed,
        _ => Dormant::Hidden,
    };
    let lost = match &author {
        Some(author) => explain_lost(
            session,
            lost_here(session, &origins, author, limit, dormant)?,
        ),
        None => Bounded::default(),
    };
    let mut waiting_for_authors = Bounded::default();
    if !mine {
        waiting_for_authors = lost_changes(session, limit, dormant, |it| {
            present_name(tally, &it.author) != author.as_ref()
                || origins.is_elsewhere(session.change_id(it.id))
        })?;
    }
    let only = if mine { author.as_ref() } else { None };
    let stacks = stacks(session, only, author.as_ref(), limit)?;
    proposals.more += stacks.more;
    let mut stacked = stacks.shown;
    stacked.retain(|it| !mine || !origins.is_elsewhere(it.id));
    let next = if proposals.shown.iter().any(should_land) {
        Some(ChangeStep::Land(None))
    } else {
        let own = stacked
            .iter()
            .filter(|it| Some(&it.proposer) == author.as_ref() && !origins.is_elsewhere(it.id));
        let mut stacks = own.filter_map(|it| it.status.stack.as_ref());
        let stuck = stacks.find(|it| it.obstacle.is_some() || it.step == ChangeStep::Sync);
        match lost.shown.first() {
            Some(first) => {
                let view = session.view(first.change_id)?;
                Some(match view.status.standing.needs_person() {
                    Some(_) => ChangeStep::Other(hints::ask_owner(view.change_id)),
                    None => for_own_branch(session, first.next(), &view, author.as_ref()),
                })
            }
            None => stuck.map(|it| it.step.clone()),
        }
    };
    let stopped_watchers =
        note_on_stopped_watchers(session, proposals.shown.iter().chain(&stacked));
    let warnings = charter_warnings(electorate);
    let domains = electorate.domains().into_iter();
    let view = Overview {
        ledger: session.ledger(),
        pinned: session.pinned,
        charter,
        n: threshold.n,
        f: threshold.f,
        q: threshold.q,
        entries: tally.dag().entries().len(),
        subjects: subjects(session, limit)?,
        proposals: proposals.map(|it| origins.label(it)),
        stacked: stacked.into_iter().map(|it| origins.label(it)).collect(),
        questions: session.unanswered_questions(),
        lost,
        waiting_for_authors: waiting_for_authors.map(|it| origins.label(it)),
        faults: first_faults(&faults, limit),
        evidence: evidence_of(&faults, limit),
        forks: forks(session),
        warnings: warnings.clone(),
        member,
        domains: domains
            .map(|load| DomainView {
                domain: load.domain,
                votes: load.votes,
            })
            .collect(),
        discounted: discounted(session, None, limit),
    };
    let answer = session
        .daily_answer(view, next.map(|it| it.hint()))
        .notes(session.notes_on_watchers())
        .notes(stopped_watchers);
    Ok(answer.notes(warnings.into_iter().map(Note::Charter)))
}

/// Reads how far one proposal is. `limit` bounds every list.
pub(crate) fn proposal_status(
    session: &Session,
    id: EntryId,
    limit: usize,
) -> Result<Answer<ProposalStatus>> {
    let proposal = Origins::of(session)?.label(session.view(id)?);
    let report = session.report(id)?;
    let next = next_step(session, &proposal, session.member()?.as_ref());
    let notes = notes_on_setback(session, &proposal)?;
    let stopped_watchers = note_on_stopped_watchers(session, [&proposal]);
    let view = ProposalStatus {
        id,
        change_id: proposal.change_id,
        state: proposal.state,
        proposal,
        charter: report.charter,
        rounds: Bounded::last(report.rounds, limit),
        opinions: report.opinions,
        discounted: discounted(session, Some(id), limit),
    };
    let answer = session
        .daily_answer(view, next.map(|it| it.hint()))
        .notes(notes);
    Ok(answer
        .notes(session.notes_on_watchers())
        .notes(stopped_watchers))
}

/// Reads how far the change with these digits is. It may be stacked.
pub fn change_status(session: &Session, typed: &str) -> Result<Answer<ProposalStatus>> {
    let Some(stacked) = session.stacked(typed)? else {
        return proposal_status(session, session.change(typed)?, SHOWN);
    };
    let proposal = Origins::of(session)?.label(stacked);
    let next = next_step(session, &proposal, session.member()?.as_ref());
    let view = ProposalStatus {
        id: proposal.id,
        change_id: proposal.change_id,
        state: proposal.state,
        proposal,
        charter: session.charter()?.0,
        rounds: Bounded::default(),
        opinions: Vec::new(),
        discounted: Bounded::default(),
    };
    Ok(session.daily_answer(view, next.map(|it| it.hint())))
}

/// The latest statements that do not count; about one proposal, or all.
fn discounted(session: &Session, about: Option<EntryId>, limit: usize) -> Bounded<DiscountView> {
    let tally = &session.loaded.tally;
    let dag = tally.dag();
    let mut all: Vec<_> = tally.discounted().iter().collect();
    all.retain(|found| {
        let entry = dag.entry(found.place.entry);
        let Some(statement) = entry.statements.get(found.place.statement) else {
            return false;
        };
        match about {
            _ if is_consent(tally, &entry.member, statement) => false,
            _ if is_approval_of_model(tally, entry.charter, &entry.member, statement) => false,
            Some(id) => statement.proposal_in(entry.id) == Some(id),
            // These notices have their effect before the first proposal, when no rule counts them.
            None => {
                !is_pause(statement) && !is_inheritance(statement) && !is_for_accounts(statement)
            }
        }
    });
    // The result must not depend on the order in which entries arrived.
    all.sort_by_cached_key(|found| {
        let entry = dag.entry(found.place.entry);
        (entry.time, entry.id, found.place.statement)
    });
    let Bounded { shown, more } = Bounded::last(all, limit);
    let mut views = Vec::new();
    for found in shown {
        let entry = dag.entry(found.place.entry);
        views.push(DiscountView {
            entry: entry.id,
            statement: found.place.statement,
            member: entry.member.clone(),
            code: found.discount.reason().code(),
            reason: discount_reason(found.discount.reason()),
            detail: discount_detail(&found.discount),
        });
    }
    Bounded { shown: views, more }
}

fn forks(session: &Session) -> Vec<ForkView> {
    let tally = &session.loaded.tally;
    let lanes = tally.dag().authors().map(|member| ForkView {
        member: member.clone(),
        tips: own_tips(tally, member).len(),
    });
    lanes.filter(|lane| lane.tips > 1).collect()
}

/// Each protected ref that exists or has decisions, with its value and what is decided.
fn subjects(session: &Session, limit: usize) -> Result<Bounded<SubjectView>> {
    let mut views = Vec::new();
    for (name, value) in named_refs(session)? {
        views.extend(subject_view(session, &name, value, limit));
    }
    Ok(Bounded::first(views, limit))
}

fn subject_view(
    session: &Session,
    name: &RefName,
    value: Option<Oid>,
    limit: usize,
) -> Option<SubjectView> {
    let tally = &session.loaded.tally;
    let progress = progress_of(session, name, value)?;
    let subject = Subject::Ref(name.clone());
    let newest_first = tally.decisions_back(&subject)?.take(limit.max(SHOWN));
    let mut latest: Vec<_> = newest_first.map(|proposal| proposal.id).collect();
    latest.reverse();
    let decisions = progress.landed + progress.ahead.len();
    Some(SubjectView {
        name: name.clone(),
        value,
        decided: Bounded {
            more: decisions.saturating_sub(latest.len()),
            shown: latest,
        },
        landed: progress.landed,
        landed_changes: progress.last_landed.map_or(0, |id| tally.changes_up_to(id)),
        rivals: progress.rivals,
    })
}
