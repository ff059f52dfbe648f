//! What happens to changes, as events: the difference between two statuses.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;

use super::jobs::{CheckNews, CheckStage};
use super::lane_ends::LaneEnds;
use crate::audit::walk::WalkCache;
use crate::charter::MemberName;
use crate::client::changes::forge::branches::ForgeBranchView;
use crate::client::changes::forge::request::Requests;
use crate::client::changes::messages::notice_format::{Notice, NoticeKind};
use crate::client::changes::messages::notices::may_ask_for_person;
use crate::client::changes::state::proposal::ProposalView;
use crate::client::changes::state::status::{Blocker, ProposalState};
use crate::client::design::is_topic;
use crate::client::error::Result;
use crate::client::session::Session;
use crate::client::session::machines::Machine;
use crate::consensus::Tally;
use crate::id::EntryId;
use crate::ledger::{Entry, Statement};
use crate::quote;
use crate::store::Trust;

/// How many parts of a batch an event names.
const PARTS_NAMED: usize = 8;

/// Something that happened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Event {
    /// What happened.
    #[serde(rename = "event")]
    pub kind: EventKind,
    /// The proposal or question. `None` if the event is about the remote.
    pub proposal: Option<EntryId>,
    /// The id of its first version. Renewals keep it.
    pub change_id: Option<EntryId>,
    /// The title of the proposal, or those of its parts if it is a batch. Empty if there is none.
    pub title: String,
    /// Who proposed, judged, commented or asked. `None` for other events.
    pub member: Option<MemberName>,
    /// Why it happened. Empty if the kind says everything.
    pub reason: String,
    /// What stops the member's own lost proposal, such as the lines that conflict.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<String>,
}

/// A kind of event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum EventKind {
    /// A member made a proposal.
    Proposed,
    /// A member approved a proposal.
    Approved,
    /// A member rejected a proposal.
    Rejected,
    /// The watching member started a check.
    Checking,
    /// The watching member reported a check.
    Checked,
    /// A check had no result, so nothing was reported.
    Unchecked,
    /// A proposal was decided.
    Decided,
    /// The ref holds a decision.
    Landed,
    /// The ref has everything that an undecided proposal would bring.
    Contained,
    /// The watching member's own proposal can no longer be decided.
    Lost,
    /// Entries could not be synced, or a decision could not land. It is tried again.
    Failed,
    /// What failed before works again.
    Recovered,
    /// A check cannot pass on the watching member's own proposal. The reason says who reports that.
    Failing,
    /// A member asked a question.
    Asked,
    /// A member commented on a proposal. The reason is the start of the comment.
    Commented,
    /// A panel has started. The reason says what confines its jobs.
    Started,
    /// A panel has ended after a failure.
    Stopped,
    /// A reviewer program has started.
    Reviewing,
    /// A reviewer program has answered. The reason is its verdict, which may not be signed yet.
    Reviewed,
    /// A reviewer program had no result.
    Unreviewed,
    /// No program takes a change further. The reason says why. Without a proposal, a branch that a
    /// forge merges has a new gap, or was rewritten.
    #[serde(rename = "needs-person")]
    NeedsPerson,
    /// A check fails on the main branch. The reason names the log.
    Red,
    /// That check passes again.
    Green,
    /// The forge of a panel has what has landed.
    Mirrored,
    /// The forge has commits that nobody decided, and the proposal merges them.
    Diverged,
    /// The forge does not get what has landed. The reason says why.
    Unmirrored,
    /// `start --again` is about to replace the ledger and all keys. The reason says what changes.
    Replacing,
    /// `stop --remove` is about to remove the panel.
    Removing,
}

impl Event {
    /// An event about the sync with the remote.
    #[doc(hidden)]
    pub fn of_remote(kind: EventKind, reason: String) -> Self {
        Self {
            kind,
            proposal: None,
            change_id: None,
            title: String::new(),
            member: None,
            obstacle: None,
            reason,
        }
    }

    #[doc(hidden)]
    pub fn of_proposal(session: &Session, id: EntryId, kind: EventKind, reason: String) -> Self {
        Self::of_proposal_in(&session.loaded.tally, id, kind, reason)
    }

    #[doc(hidden)]
    pub fn of_proposal_in(tally: &Tally, id: EntryId, kind: EventKind, reason: String) -> Self {
        // The title of a batch only counts its parts.
        let parts = tally.parts_or_itself(id);
        let contents = parts.iter().filter_map(|it| tally.content_of(*it));
        Self {
            proposal: Some(id),
            change_id: Some(tally.first_version(id)),
            title: quote::first_few(contents.map(|it| it.title().to_owned()), PARTS_NAMED),
            ..Self::of_remote(kind, reason)
        }
    }

    pub(crate) fn of_check(session: &Session, news: CheckNews) -> Self {
        let kind = match news.stage {
            CheckStage::Started => EventKind::Checking,
            CheckStage::Reported => EventKind::Checked,
            CheckStage::GivenUp => EventKind::Unchecked,
        };
        Self::of_proposal(session, news.proposal, kind, news.text)
    }

    #[doc(hidden)]
    pub fn by(self, member: Option<&MemberName>) -> Self {
        let member = member.cloned();
        Self { member, ..self }
    }
}

/// The changes at one moment.
pub struct Moment {
    lanes: LaneEnds,
    /// The proposals that are not settled, or that have not landed, by change id and without rivals.
    pub open: BTreeMap<EntryId, ProposalView>,
    /// The pull requests of the changes that the last [`Moment::advance`] has looked at.
    pub requests: Requests,
    /// The branches that a forge merges.
    branches: Vec<ForgeBranchView>,
    walks: WalkCache,
}

impl Moment {
    pub fn of(session: &Session) -> Result<Self> {
        Self::with_walks(session, WalkCache::new(Trust::Cache))
    }

    fn with_walks(session: &Session, mut walks: WalkCache) -> Result<Self> {
        let open = session.open_without_rivals()?.into_iter();
        Ok(Self {
            lanes: LaneEnds::of(session.loaded.tally.dag()),
            requests: Requests::new(),
            branches: session.forge_branches_with(&mut walks)?,
            walks,
            open: open.map(|view| (view.change_id, view)).collect(),
        })
    }

    /// Moves on to the moment that `session` shows, and returns what has happened since. `member`
    /// is who watches. After a failure it has not moved, so no event is lost.
    pub fn advance(
        &mut self,
        session: &Session,
        member: Option<&MemberName>,
    ) -> Result<Vec<Event>> {
        let walks = std::mem::replace(&mut self.walks, WalkCache::new(Trust::Cache));
        let mut now = Self::with_walks(session, walks)?;
        let events = now.since(self, session, member)?;
        *self = now;
        Ok(events)
    }

    fn since(
        &mut self,
        before: &Self,
        session: &Session,
        member: Option<&MemberName>,
    ) -> Result<Vec<Event>> {
        let tally = &session.loaded.tally;
        let added = before.lanes.added(tally.dag());
        let new = added.keys().filter(|id| tally.proposal(**id).is_some());
        let ids = new
            .chain(before.open.keys())
            .map(|id| session.change_id(*id));
        let mut events = Vec::new();
        for id in ids.collect::<BTreeSet<_>>() {
            let view = match self.open.get(&id) {
                Some(open) => open,
                None => &session.view_without_rivals(session.latest_version(id))?,
            };
            if let Some(request) = &view.status.request {
                self.requests.insert(id, request.clone());
            }
            let old = before.open.get(&id);
            events.extend(progress(session, old, view));
            if member == Some(&view.proposer) {
                events.extend(setback(session, old, view));
            }
        }
        events.extend(remarks(session, &added).into_values());
        for branch in &mut self.branches {
            let earlier = before.branches.iter().find(|it| it.name == branch.name);
            if let Some(earlier) = earlier
                && branch.rewritten
                && may_be_behind(session, earlier, branch)?
            {
                branch.rewritten = earlier.rewritten;
            }
            if let (Some(earlier), Some(_)) = (earlier, &branch.error) {
                // Otherwise the old gaps would be news once the missing commits have arrived.
                branch.clone_from(earlier);
            } else if branch.is_worse_than(earlier) {
                events.extend(gap_event(branch));
            }
        }
        Ok(events)
    }
}

/// Returns whether a branch may only look rewritten, because other machines have signed a newer
/// value. A real rewrite takes a value away that a quorum of them has had.
fn may_be_behind(
    session: &Session,
    earlier: &ForgeBranchView,
    now: &ForgeBranchView,
) -> Result<bool> {
    let (Some(old), Some(new)) = (earlier.value, now.value) else {
        return Ok(false);
    };
    let has_machines = !Machine::all_in(session.charter()?.1).is_empty();
    Ok(has_machines && (old == new || session.loaded.objects().is_ancestor(old, new)?))
}

fn gap_event(branch: &ForgeBranchView) -> Option<Event> {
    let reason = format!("{} {}", branch.short_name(), branch.trouble()?);
    Some(Event::of_remote(EventKind::NeedsPerson, reason))
}

/// Returns an event for each question and comment in these entries, by entry.
fn remarks(session: &Session, entries: &BTreeMap<EntryId, &Entry>) -> BTreeMap<EntryId, Event> {
    let tally = &session.loaded.tally;
    let mut events = BTreeMap::new();
    let mut commented = BTreeSet::new();
    for (&id, entry) in entries {
        if let Some(asked) = tally.question(id)
            && !is_topic(asked)
        {
            let event = Event {
                title: asked.title.clone(),
                ..Event::of_proposal(session, id, EventKind::Asked, String::new())
            };
            events.insert(id, event.by(session.asker(id)));
        }
        for statement in &entry.statements {
            if let Statement::Comment(comment) = statement {
                commented.insert(comment.proposal);
            }
        }
    }
    for proposal in commented.into_iter().filter_map(|id| tally.proposal(id)) {
        let latest = session.latest_version(proposal.id);
        for comment in session.comments_on(proposal.id) {
            if !entries.contains_key(&comment.entry.id) {
                continue;
            }
            // The merge has an event of its own.
            if NoticeKind::of(&comment.start) == Some(NoticeKind::SawMerge) {
                continue;
            }
            let event = match Notice::parse(&comment.start) {
                Some(Notice::NeedsPerson(why))
                    if may_ask_for_person(tally, proposal.id, &comment.entry.member) =>
                {
                    Event::of_proposal(session, latest, EventKind::NeedsPerson, why.to_string())
                }
                _ => Event::of_proposal(session, latest, EventKind::Commented, comment.start),
            };
            events.insert(comment.entry.id, event.by(Some(&comment.entry.member)));
        }
    }
    events
}

/// What everybody learns of a change. `old` is its earlier view, or `None` if it is new.
fn progress(session: &Session, old: Option<&ProposalView>, new: &ProposalView) -> Vec<Event> {
    let mut events = Vec::new();
    let mut add = |kind, member, reason: &str| {
        events.push(Event::of_proposal(session, new.id, kind, reason.to_owned()).by(member));
    };
    match old {
        None => add(EventKind::Proposed, Some(&new.proposer), ""),
        Some(old) if old.id != new.id && new.renews.is_some() => {
            let renewer = new.status.renewed_by.as_ref().unwrap_or(&new.proposer);
            add(EventKind::Proposed, Some(renewer), "renewed");
        }
        Some(old) if old.status.request.is_none() && new.status.request.is_some() => {
            add(EventKind::Proposed, None, "opened");
        }
        Some(_) => {}
    }
    for member in new.approvals.iter().filter(|it| **it != new.proposer) {
        if !old.is_some_and(|old| old.approvals.contains(member)) {
            add(EventKind::Approved, Some(member), "");
        }
    }
    for member in new.rejections.iter().filter(|it| **it != new.proposer) {
        if !old.is_some_and(|old| old.rejections.contains(member)) {
            let reason = session.review_reason(new.id, member).unwrap_or_default();
            add(EventKind::Rejected, Some(member), &reason);
        }
    }
    if new.state.is_decided() && !old.is_some_and(|old| old.state.is_decided()) {
        add(EventKind::Decided, None, "");
    }
    match new.state {
        ProposalState::Landed => add(EventKind::Landed, None, ""),
        ProposalState::Contained if new.status.replaced_by.is_none() => {
            add(EventKind::Contained, None, "")
        }
        _ => {}
    }
    events
}

/// What only the author learns: her change has begun to wait for her.
fn setback(session: &Session, old: Option<&ProposalView>, new: &ProposalView) -> Option<Event> {
    let blocker = new.status.blocker;
    let is_known = old.is_some_and(|old| old.status.blocker == blocker);
    if !new.status.waits_for_author() {
        None
    } else if new.state.is_lost() || (blocker == Some(Blocker::Conflict) && !is_known) {
        Some(Event {
            obstacle: session.lost_proposal(new, true).obstacle_in(new),
            ..Event::of_proposal(session, new.id, EventKind::Lost, new.state.to_string())
        })
    } else if is_known || blocker != Some(Blocker::FailedCheck) {
        None
    } else {
        let reason = session.objection(new.id);
        Some(Event::of_proposal(
            session,
            new.id,
            EventKind::Failing,
            reason,
        ))
    }
}
