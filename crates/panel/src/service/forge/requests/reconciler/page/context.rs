//! What all posts on one request are made from.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_forge::RequestState;
use git_quorum_team::changes::discussion::finding_state::{TrackedFinding, findings_of};
use git_quorum_team::changes::discussion::findings::Finding;

use super::layout;
use super::problems::{self, Fate, Problem};
use crate::service::forge::requests::conversation::Conversation;
use crate::service::forge::requests::marker::{Marker, Purpose};
use crate::service::forge::requests::reconciler::input::Input;
use crate::service::forge::requests::reconciler::maintainers::Maintainers;
use crate::service::forge::requests::reconciler::plan::{LiveVersion, Planning};
use crate::service::forge::requests::view::SeenRequest;
use crate::service::state::request::{HeadState, OpenRequest};

pub(super) struct Page<'a> {
    pub input: &'a Input<'a>,
    pub seen: &'a SeenRequest,
    pub conversation: &'a Conversation,
    /// `None` if the request is merged, closed, or for another branch.
    pub open: Option<&'a OpenRequest>,
    pub live: Option<&'a LiveVersion<'a>>,
    /// The live proposal, or the last one of a request that is over.
    pub proposal: Option<EntryId>,
    /// The head to which the lines of its findings refer. `None` if that is no longer known.
    pub reviewed: Option<Oid>,
    /// The other request that keeps the status of this cleared head from being green.
    pub held_by: Option<u64>,
    pub problems: Vec<Problem>,
    pub notes: Vec<TrackedFinding>,
}

impl<'a> Page<'a> {
    pub(crate) fn new(
        planning: &Planning<'a>,
        seen: &'a SeenRequest,
        conversation: &'a Conversation,
        open: Option<&'a OpenRequest>,
        live: Option<&'a LiveVersion<'a>>,
    ) -> Self {
        let input = planning.input;
        let is_cleared = open.is_some_and(|it| it.state.is_green());
        let holder = planning
            .heads
            .get(&seen.head)
            .filter(|it| is_cleared && !it.state.is_green());
        let mut proposals = input.handled_proposals(seen);
        if let Some(id) = live.map(|it| it.report.id) {
            // Another machine may have made a later one.
            proposals.retain(|it| *it != id);
            proposals.push(id);
        }
        let proposal = match open {
            Some(_) => live.map(|it| it.report.id),
            None => proposals.last().copied(),
        };
        let mut notes =
            proposal.map_or_else(Vec::new, |id| findings_of(input.tally, input.charter, id));
        notes.retain(TrackedFinding::is_open_note);
        Self {
            input,
            seen,
            conversation,
            open,
            live,
            proposal,
            reviewed: proposal.and_then(|id| reviewed_head(input, seen, conversation, id)),
            held_by: holder.map(|it| it.number),
            problems: problems::of_request(input, &proposals, proposal),
            notes,
        }
    }

    pub(crate) fn state(&self) -> Option<&'a HeadState> {
        Some(&self.open?.state)
    }

    pub(crate) fn maintainers(&self) -> Option<&'a Maintainers<'a>> {
        self.live?.maintainers.as_ref()
    }

    /// Returns the present logins of all maintainers, also of those who cannot decide here.
    pub(crate) fn all_maintainers(&self) -> Vec<&'a str> {
        self.input.view.logins_of(&self.input.settings.maintainers)
    }

    /// Returns the commit for links and threads.
    pub(crate) fn commit(&self) -> String {
        self.reviewed.unwrap_or(self.seen.head).to_string()
    }

    /// Returns the marker of the last summary. `None` unless the request is over.
    pub(crate) fn end(&self) -> Option<Marker> {
        let how = match self.seen.request.state {
            _ if self.open.is_some() => return None,
            RequestState::Merged { .. } => "merged",
            RequestState::Closed => "closed",
            RequestState::Open => "retargeted",
        };
        Some(Purpose::End.marker(how))
    }

    /// Returns whether the summary names the proposal. It could also be about another branch.
    pub(crate) fn has_own_summary(&self) -> bool {
        let both = self.conversation.summary.as_ref().zip(self.proposal);
        both.is_some_and(|(summary, id)| summary.body.contains(&id.short()))
    }

    pub(crate) fn is_being_read(&self) -> bool {
        self.live
            .is_some_and(|it| it.awaits_verdicts || self.input.reading.contains(&it.report.id))
    }

    /// Returns whether the live proposal has a result. People are notified only of new posts, so
    /// those wait for it.
    pub(crate) fn has_result(&self) -> bool {
        self.live.is_some() && !self.is_being_read() && self.state() != Some(&HeadState::Deciding)
    }

    pub(crate) fn problems_with(&self, fate: Fate) -> Vec<&Problem> {
        self.problems.iter().filter(|it| it.fate == fate).collect()
    }

    /// Returns the file and the line of a finding in the reviewed head, as a link.
    pub(crate) fn link(&self, finding: &Finding) -> String {
        let kind = self.input.settings.forge.kind;
        layout::link(kind, &self.seen.request, &self.commit(), finding)
    }
}

/// Returns a head with the files that the reviewers have read: the one that the summary names, or
/// the present one. An update from the branch moves lines, and nobody reads the request again.
fn reviewed_head(
    input: &Input<'_>,
    seen: &SeenRequest,
    conversation: &Conversation,
    id: EntryId,
) -> Option<Oid> {
    let named = conversation
        .markers
        .iter()
        .filter(|it| it.purpose == Purpose::Summary);
    let mut heads = named
        .filter_map(|it| it.key.parse().ok())
        .chain([seen.head]);
    // Any of these commits may be gone.
    let tree_of = |commit| input.history.tree_of(commit).ok();
    let tree = tree_of(input.tally.ref_change(id)?.to?)?;
    heads.find(|it| tree_of(*it) == Some(tree))
}
