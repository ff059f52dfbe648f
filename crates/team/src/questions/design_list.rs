//! Design decisions as people and agents read them.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::time::rfc3339;
use schemars::JsonSchema;
use serde::Serialize;

use super::seen_design::SeenDesign;
use crate::changes::discussion::findings::Finding;
use crate::changes::proposing::parallel_work::{ParallelWork, short_name};
use crate::changes::versions::notices::needs_person;
use crate::design::{Design, DesignDecision, DesignState, reason_of_repeal};
use crate::excerpt::clipped;
use crate::{Answer, Bounded, Code, Error, Result, Session};

/// How many bytes of an excerpt go to titles, and how many more to whole texts. With the open
/// changes, a listing stays below 8 kB.
const TITLES_BYTES: usize = 2_800;
const TEXTS_BYTES: usize = 3_400;

/// The bytes of a listed design decision beside its topic, its author and its words.
const LINE_BYTES: usize = 30;

/// The longest reason for a rejection.
const REASON_BYTES: usize = 600;

/// A design decision, or the decided answer to a question.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct DesignDecisionView {
    /// Its proposal.
    pub id: EntryId,
    /// What it is about.
    pub topic: MemberName,
    /// The choice and its details.
    pub text: String,
    /// Whether `text` is only the beginning. `git quorum decide TOPIC` shows all of it.
    pub is_cut: bool,
    /// How far it is.
    pub state: DesignState,
    /// The member that signed it.
    pub member: MemberName,
    /// The branch of the agent that made it, as that agent claims. `None` outside a panel's clones.
    pub branch: Option<String>,
    /// When it was made, as the member claims.
    pub time: String,
    /// The decided one whose place it takes.
    pub replaces: Option<EntryId>,
    /// The one that has taken its place.
    pub replaced_by: Option<EntryId>,
    /// Who rejects it and why, why it waits for the owner, or why it was withdrawn.
    pub reason: Option<String>,
}

/// What other agents have decided, and what they work on.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct DesignList {
    /// The design decisions, the earliest first. The earliest ones are left out first.
    pub decisions: Bounded<DesignDecisionView>,
    #[serde(flatten)]
    pub work: ParallelWork,
}

/// Which design decisions to list.
pub enum DesignScope {
    /// The latest of those that are in force or pending.
    Latest,
    /// All that are in force or pending, in full.
    All,
    /// All that were ever made on this topic, in full.
    Topic(MemberName),
}

/// Lists design decisions, and marks them as shown to this working tree.
pub fn list_design(session: &Session, scope: &DesignScope) -> Result<Answer<DesignList>> {
    let design = Design::of(&session.loaded.tally);
    let mut listed = design.all().to_vec();
    match scope {
        DesignScope::Topic(name) => listed.retain(|it| it.topic() == name),
        DesignScope::Latest | DesignScope::All => listed.retain(|it| it.state.is_current()),
    }
    let decisions = match scope {
        DesignScope::Topic(name) if listed.is_empty() => {
            let message = format!("Nobody has decided anything on the topic {name}.");
            let next = format!(
                "`git quorum decide` lists the topics. To decide this one: git quorum decide {name} \
                 CHOICE"
            );
            return Err(Error::new(Code::NotFound, message).hint(next));
        }
        DesignScope::Latest => session.design_excerpt(&listed),
        _ => Bounded::first(listed.clone(), usize::MAX).map(|it| session.design_view(&it)),
    };
    let work = match scope {
        DesignScope::Topic(_) => ParallelWork::default(),
        DesignScope::Latest => ParallelWork::latest(session)?,
        DesignScope::All => ParallelWork::all(session)?,
    };
    listed.retain(|it| it.state.is_current());
    if !listed.is_empty() {
        SeenDesign::read(&session.repo)?.mark(&listed)?;
    }
    Ok(session.daily_answer(DesignList { decisions, work }, None))
}

impl Session {
    pub fn design_view(&self, decision: &DesignDecision<'_>) -> DesignDecisionView {
        let tally = &self.loaded.tally;
        let reason = match decision.state {
            DesignState::Rejected => self.first_objection(decision.id()),
            DesignState::Pending => needs_person(tally, decision.id()),
            DesignState::Withdrawn => decision
                .replaced_by
                .and_then(|repeal| reason_of_repeal(tally, repeal))
                .map(str::to_owned),
            DesignState::InForce | DesignState::Replaced => None,
        };
        let branch = decision.design_text().and_then(|it| it.branch);
        DesignDecisionView {
            id: decision.id(),
            topic: decision.topic().clone(),
            text: decision.text(),
            is_cut: false,
            state: decision.state,
            member: decision.proposal.proposer.clone(),
            branch: branch.map(short_name),
            time: rfc3339(tally.dag().entry(decision.proposal.place.entry).time),
            replaces: decision.replaces,
            replaced_by: decision.replaced_by,
            reason: reason.map(|it| clipped(it, REASON_BYTES)),
        }
    }

    /// Returns as much of these design decisions as an agent should read at once. The latest ones
    /// are whole, earlier ones have only their titles, and the earliest are left out.
    pub(crate) fn design_excerpt(&self, all: &[DesignDecision<'_>]) -> Bounded<DesignDecisionView> {
        let mut shown = Vec::new();
        let mut titles_bytes = 0;
        let mut texts_bytes = 0;
        for decision in all.iter().rev() {
            let mut view = self.design_view(decision);
            let title = &decision.answer.title;
            let author = view.branch.as_deref().unwrap_or(view.member.as_str());
            let reason = view.reason.as_deref().unwrap_or_default();
            let line = [view.topic.as_str(), author, title.as_str(), reason].concat();
            titles_bytes += LINE_BYTES + quote::line(&line).len();
            if titles_bytes > TITLES_BYTES && !shown.is_empty() {
                break;
            }
            let bytes = Untrusted(&view.text).barred().len();
            if texts_bytes + bytes <= TEXTS_BYTES {
                texts_bytes += bytes;
            } else if view.text != *title {
                view.text.clone_from(title);
                view.is_cut = true;
            }
            shown.push(view);
        }
        shown.reverse();
        let more = all.len() - shown.len();
        Bounded { shown, more }
    }

    /// Returns the decided design decisions that the proposal of a change knew, without those whose
    /// replacements it knew too. Returns `None` if there are none, and for other proposals.
    pub(crate) fn design_before(&self, id: EntryId) -> Option<Bounded<DesignDecisionView>> {
        let tally = &self.loaded.tally;
        let first = tally.first_version(id);
        let cited = &tally.ref_change(first)?.because;
        let mut known = Design::of(tally).all().to_vec();
        known.retain(|it| {
            tally.is_decided(it.id())
                && self.knows(first, it.id())
                && !it.replaced_by.is_some_and(|new| self.knows(first, new))
        });
        // An excerpt prefers the last ones.
        known.sort_by_key(|it| cited.contains(&it.id()));
        (!known.is_empty()).then(|| self.design_excerpt(&known))
    }

    /// Returns whether the entry `earlier` is among the ancestors of `entry`.
    fn knows(&self, entry: EntryId, earlier: EntryId) -> bool {
        let dag = self.loaded.tally.dag();
        let both = dag.find(earlier).zip(dag.find(entry));
        both.is_some_and(|(earlier, entry)| dag.reaches(earlier, entry))
    }

    /// Returns who rejects a proposal, with the first blocking finding or else the whole review.
    fn first_objection(&self, id: EntryId) -> Option<String> {
        let mut reviews = self.latest_reviews(id).into_iter();
        let (member, review) = reviews.find(|(_, it)| it.verdict == Verdict::Reject)?;
        let mut findings = review.text.lines().filter_map(Finding::parse);
        Some(match findings.find(|it| it.blocking) {
            Some(finding) => format!("{member}: {}", finding.what),
            None => format!("{member}: {}", review.text),
        })
    }
}
