//! An entry or a proposal with everything that is known about it.

use std::collections::BTreeMap;

use git_quorum_audit::judgements::{causal_rank, said_about};
use git_quorum_audit::second_person::MissingConsent;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Opinion, RoundReport, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Round, Statement};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::store::BindingError;
use git_quorum_repository::time::rfc3339;
use schemars::JsonSchema;
use serde::Serialize;

use super::background::Background;
use super::cited_answers::{CitedAnswer, cited_answer};
use super::merged::shown_paths;
use super::shown_commits::record_shown;
use crate::answer::Answer;
use crate::change_step::ChangeStep;
use crate::changes::discussion::charter_difference::charter_difference;
use crate::changes::forge::lookup::proposal_of_request;
use crate::changes::messages::repeated::Repeatable;
use crate::changes::planning::alerts::note_on_absences;
use crate::changes::planning::proposal_step::next_step;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::outvotable::note_on_choice;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::versions::notices::{is_bookkeeping, standing_comments};
use crate::changes::versions::request_versions::{equal_proposals, rejections_of_version};
use crate::changes::versions::second_person::own_commit_in;
use crate::changes::workspace::lookup::proposal_of_stacked;
use crate::changes::workspace::proposed_commit::proposal_of_commit;
use crate::entry::EntryView;
use crate::error::Result;
use crate::list::Bounded;
use crate::logs::{FailureLog, LogName, fetch_logs};
use crate::note::Note;
use crate::session::{Session, find_id};
use crate::{SHOWN, hints};

/// An entry, and what became of its proposal if it holds one.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Shown {
    /// The entry.
    #[serde(flatten)]
    pub entry: EntryView,
    /// What became of the proposal. Absent if the entry proposes nothing.
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    pub about: Option<AboutProposal>,
}

/// What became of a proposal.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AboutProposal {
    /// Whether it or its first version is known not to match its objects. A note says so.
    #[serde(skip)]
    pub is_false: bool,
    /// The proposal.
    pub proposal: ProposalView,
    /// The latest rounds of votes for its slot.
    pub rounds: Bounded<RoundReport>,
    /// The last review of every member.
    pub opinions: Vec<Opinion>,
    /// Reviews, reports on checks and withdrawals, in the order of their times. Those of one member
    /// are in the order of its lane.
    pub judgements: Bounded<JudgementView>,
    /// The answers that it rests on.
    pub because: Vec<CitedAnswer>,
    /// The proposals that it carries, if it is a batch.
    pub parts: Vec<PartView>,
    /// The paths that it adds, removes or changes. Empty if its commits are not here.
    pub files: Bounded<String>,
    /// What it changes in the charter, in words. Empty for a change of a ref.
    pub charter_changes: Vec<String>,
    /// How it was decided. `None` if it is not.
    pub decision: Option<DecisionView>,
    /// What its patch does not show.
    #[serde(flatten)]
    pub background: Background,
}

/// A part of a batch.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct PartView {
    /// The proposal.
    pub id: EntryId,
    /// The title.
    pub title: String,
    /// Who made it.
    pub proposer: MemberName,
}

/// A review, a report on a check, or a withdrawal.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct JudgementView {
    /// The entry that says it.
    pub entry: EntryId,
    /// Who says it.
    pub member: MemberName,
    /// The time that its author claims.
    pub time: String,
    /// What it says, as the ledger holds it.
    #[schemars(with = "serde_json::Map<String, serde_json::Value>")]
    pub statement: Statement,
    /// Whether the member's last word on the same matter is another one.
    #[serde(rename = "taken_back")]
    pub is_taken_back: bool,
    /// The log of the failed run that it names. Absent if it names none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log: Option<FailureLog>,
}

impl Repeatable for JudgementView {
    fn signer(&self) -> &MemberName {
        &self.member
    }

    fn says_the_same(&self, other: &Self) -> bool {
        self.statement == other.statement && self.is_taken_back == other.is_taken_back
    }
}

/// How a proposal was decided.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct DecisionView {
    /// The charter under which it was decided.
    pub charter: EntryId,
    /// The round in which it was decided.
    pub round: Round,
    /// The entries with the precommits that decided it, by member.
    pub precommits: BTreeMap<MemberName, EntryId>,
}

/// Does what [`show`] does, with the next step of this member, and without the warnings.
pub(super) fn show_to(
    session: &Session,
    typed: &str,
    member: Option<&MemberName>,
) -> Result<Answer<Shown>> {
    let tally = &session.loaded.tally;
    let ids = tally.dag().ids_beginning_with(typed).into_iter();
    let id = match proposal_of_request(session, typed)? {
        Some(id) => id,
        None => find_id(typed, "entry", ids)
            .or_else(|error| proposal_of_stacked(session, typed, error))
            .or_else(|error| proposal_of_commit(session, typed, error))?,
    };
    // The entry is the one that was asked for, and its change may have later versions.
    let mut about = match tally.proposal(id) {
        Some(_) => Some(about(session, session.latest_version(id))?),
        None => None,
    };
    let usual_step = match &about {
        Some(about) => next_step(session, &about.proposal, member),
        None => None,
    };
    let mut next = match usual_step {
        Some(ChangeStep::Review(proposal)) => Some(next_to_judge(tally, proposal)),
        other => other.map(|it| it.hint()),
    };
    let mut notes = session.daily_notes(None);
    if let Some(about) = &about {
        notes.extend(note_on_choice(session, &about.proposal, member));
        if let Some(member) = member {
            record_shown(session, member, about.proposal.id)?;
            if !about.proposal.state.is_decided() {
                notes.extend(own_commit_in(session, about.proposal.id, member)?.map(Note::ToDo));
            }
            if MissingConsent::of(tally, id).is_some_and(|it| it.asks(tally, member)) {
                next = Some(next_to_judge(tally, id));
            }
        }
    }
    if let Some(node) = tally.dag().charter(id) {
        notes.extend(note_on_absences(session, &node.charter));
    }
    if let Some(about) = &mut about
        && let Err(BindingError::Differs(field)) = session.compare_versions(about.proposal.id)
    {
        let proposal = about.proposal.id;
        about.is_false = true;
        about.files = Bounded::default();
        notes.push(Note::FalseProposal(proposal));
        if member.is_some() && about.proposal.state.is_open() {
            next = Some(hints::reject_false(proposal, field));
        }
    }
    let view = Shown {
        entry: session.entry(id)?,
        about,
    };
    Ok(Answer::yes(view).next(next).notes(notes))
}

/// What a member does next that was just shown a proposal, and whose word is missing.
fn next_to_judge(tally: &Tally, proposal: EntryId) -> Hint {
    if let Some(node) = tally.dag().charter(proposal) {
        return hints::approve_charter(proposal, node.digest);
    }
    match tally.ref_change(proposal) {
        Some(change) if change.to.is_some() => hints::read_patch(proposal),
        // An answer or a deletion has no more than what was shown.
        _ => Hint::after(
            "if you agree with it",
            format!("git quorum approve {} -m TEXT", proposal.short()),
        ),
    }
}

/// Everything that members said about a proposal in any version, votes aside. The earliest comes
/// first. Of equal proposals, this has the rejections and comments that still apply.
fn judgements(tally: &Tally, id: EntryId) -> Vec<JudgementView> {
    let rejections = rejections_of_version(tally, id);
    let comments = standing_comments(tally, id);
    let earlier = equal_proposals(tally, id)
        .into_iter()
        .filter(|it| *it != id);
    let mut all = Vec::from_iter(earlier.flat_map(|it| said_about(tally, it)));
    all.retain(|said| match said.statement {
        Statement::Review(_) => rejections.iter().any(|it| it.entry.id == said.entry.id),
        Statement::Comment(_) => comments.iter().any(|(entry, _)| entry.id == said.entry.id),
        _ => false,
    });
    all.extend(said_about(tally, id));
    // Times have whole seconds, and within one an answer must still follow its question.
    for same_second in all.chunk_by_mut(|a, b| a.entry.time == b.entry.time) {
        same_second.sort_by_key(|it| causal_rank(tally, it.entry.id));
    }
    let mut views = Vec::new();
    for said in all {
        if matches!(said.statement, Statement::Comment(it) if is_bookkeeping(tally, said.entry, it))
        {
            continue;
        }
        views.push(JudgementView {
            entry: said.entry.id,
            member: said.entry.member.clone(),
            time: rfc3339(said.entry.time),
            statement: said.statement.clone(),
            is_taken_back: said.is_taken_back,
            log: None,
        });
    }
    views
}

/// Returns the last judgements of a proposal, with their logs.
fn last_judgements(session: &Session, id: EntryId) -> Bounded<JudgementView> {
    let mut last = of_last_entries(judgements(&session.loaded.tally, id), |it| it.entry);
    let statements = last.shown.iter().map(|it| &it.statement);
    fetch_logs(&session.repo, statements.filter_map(LogName::in_statement));
    for judgement in &mut last.shown {
        if let Some(name) = LogName::in_statement(&judgement.statement) {
            judgement.log = Some(FailureLog::read(&session.repo, name));
        }
    }
    last
}

/// Keeps what the last [`SHOWN`] entries say. One review can have more remarks than that.
pub(super) fn of_last_entries<T>(texts: Vec<T>, entry: impl Fn(&T) -> EntryId) -> Bounded<T> {
    let entries = texts.chunk_by(|a, b| entry(a) == entry(b));
    let count = entries.rev().take(SHOWN).map(<[T]>::len).sum();
    Bounded::last(texts, count)
}

fn parts(tally: &Tally, batch: EntryId) -> Vec<PartView> {
    tally
        .parts(batch)
        .iter()
        .filter_map(|part| tally.proposal(*part))
        .map(|part| PartView {
            id: part.id,
            title: tally.content(part).title().to_owned(),
            proposer: part.proposer.clone(),
        })
        .collect()
}

/// The changed paths. Empty if the commits are not here: a proposal can be shown without them.
pub(crate) fn paths(session: &Session, from: Option<Oid>, to: Option<Oid>) -> Bounded<String> {
    let objects = session.loaded.objects();
    shown_paths(&objects.changed_paths(from, to).unwrap_or_default())
}

fn about(session: &Session, id: EntryId) -> Result<AboutProposal> {
    let report = session.report(id)?;
    let tally = &session.loaded.tally;
    let decision = tally.decision(id);
    let proposal = Origins::of(session)?.label(session.view(id)?);
    let background = Background::of(session, &proposal)?;
    let files = paths(session, background.patch_start(&proposal), proposal.to);
    let cited = tally.ref_change(id).into_iter().flat_map(|it| &it.because);
    Ok(AboutProposal {
        is_false: false,
        background,
        proposal,
        rounds: Bounded::last(report.rounds, SHOWN),
        opinions: report.opinions,
        judgements: last_judgements(session, id),
        because: cited.filter_map(|id| cited_answer(session, *id)).collect(),
        parts: parts(tally, id),
        files,
        charter_changes: charter_difference(tally, id),
        decision: decision.map(|decision| DecisionView {
            charter: decision.charter,
            round: decision.round,
            precommits: decision.precommits,
        }),
    })
}
