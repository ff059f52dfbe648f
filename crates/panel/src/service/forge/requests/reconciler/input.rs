//! What the reconciler knows: the ledger, the forge, and the commits of the branch.

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{CheckReport, Head, Receipt};
use git_quorum_forge::Request;
use git_quorum_forge_ci::workflows::{Expectation, Versions};
use git_quorum_team::Result;
use git_quorum_team::changes::forge::attendance::Attendance;

use crate::service::forge::requests::settings::RequestSettings;
use crate::service::forge::requests::view::{ForgeView, SeenRequest};
use crate::service::forge::requests::waits::Waits;

/// The ledger, the forge and one branch at one moment.
pub(crate) struct Input<'a> {
    pub tally: &'a Tally,
    /// The charter in force.
    pub charter: &'a Charter,
    pub period: &'a Period,
    pub settings: &'a RequestSettings,
    /// The member that proposes requests and reports on the forge's CI.
    pub proposer: &'a MemberName,
    /// The voters whose keys the panel has.
    pub voters: &'a [MemberName],
    pub attendance: &'a Attendance<'a>,
    pub waits: &'a Waits,
    /// Whether the tally has what the other machines have published lately.
    pub has_lanes: bool,
    pub view: &'a ForgeView,
    /// The value of the branch in that view.
    pub value: Oid,
    pub history: &'a dyn History,
    /// The proposals that a reviewer is reading.
    pub reading: &'a BTreeSet<EntryId>,
    /// Milliseconds since 1970.
    pub now: i64,
}

/// Facts about Git objects, and about the walk from the present value of the branch.
pub(crate) trait History {
    /// Returns the position of a commit on the branch. `start` has position 0.
    fn position(&self, commit: Oid) -> Option<usize>;

    /// Returns whether the walk chooses a range that ends at this commit.
    fn ends_range(&self, commit: Oid) -> bool;

    /// Returns the position at which the last range ends that the walk chooses for a proposal.
    fn merged_at(&self, proposal: EntryId) -> Option<usize>;

    /// Returns whether a receipt ends at an open gap, and fails only because the tree differs.
    fn needs_follow_up(&self, receipt: &Receipt) -> bool;

    /// Returns at most `count` open gaps, the newest first.
    fn newest_gaps(&self, count: usize) -> Vec<Oid>;

    /// Returns whether the branch is rewritten, or an open gap touches an owner's requirement.
    fn pauses_merges(&self) -> Result<bool>;

    /// Returns how a head relates to the branch. `None` if its objects have not arrived.
    fn head(&self, commit: Oid) -> Result<Option<HeadFacts>>;

    fn tree_of(&self, commit: Oid) -> Result<Oid>;

    /// Returns which CI applies to a request.
    fn expected_ci(
        &self,
        settings: &RequestSettings,
        request: &Request,
        commits: Versions<Oid>,
    ) -> Result<Expectation>;

    /// Returns whether a proposal matches its objects.
    fn matches(&self, proposal: EntryId) -> Result<bool>;

    /// Returns the tree of a proposal merged onto a commit. `None` if there is a conflict.
    fn merged_onto(&self, proposal: EntryId, commit: Oid) -> Result<Option<Oid>>;

    /// Returns the value that the branch had before the merge that left it at `after`.
    fn before_merge(&self, proposal: EntryId, after: Oid) -> Result<Option<Oid>>;

    /// Returns the paths that a proposal changes.
    fn paths_of(&self, proposal: EntryId) -> Result<Vec<String>>;

    /// Returns whether a proposal adds packages to a lock file.
    fn adds_packages(&self, proposal: EntryId) -> Result<bool>;

    /// Returns the paths that only the author may merge, such as a lock file that both a head and
    /// the branch have changed since their merge base.
    fn unsafe_merges(&self, base: Oid, head: Oid) -> Result<Vec<String>>;

    /// Returns the text of a report, and the part of its log that explains a failure.
    fn text_with_log(&self, report: &CheckReport) -> String {
        report.text.clone()
    }
}

/// How the head of a request relates to the branch.
#[derive(Debug, Clone)]
pub(crate) struct HeadFacts {
    /// What a tip says about the head.
    pub head: Head,
    /// `None` unless there is exactly one.
    pub merge_base: Option<Oid>,
    /// Whether the head has a merge commit that the branch lacks.
    pub brings_merge: bool,
}

impl Input<'_> {
    /// Returns the proposals for the branch that tools still look at.
    pub(super) fn unfinished(&self) -> impl Iterator<Item = EntryId> {
        let all = self.tally.unfinished();
        all.filter(|it| it.slot.subject.ref_name() == Some(&self.period.name))
            .map(|it| it.id)
    }

    pub(super) fn is_for_branch(&self, seen: &SeenRequest) -> bool {
        seen.request.target == self.period.name.short()
    }

    /// Returns whether the branch with this short name is in pull-request mode.
    pub(super) fn protects(&self, branch: &str) -> bool {
        self.charter
            .forge()
            .branches
            .iter()
            .any(|it| it.name.short() == branch)
    }

    /// An update of such a request would be a push to a protected branch.
    pub(super) fn is_from_protected(&self, seen: &SeenRequest) -> bool {
        !seen.request.is_fork && self.protects(&seen.request.branch)
    }

    /// Returns whether the settings let the panel update and merge a request.
    pub(super) fn merges(&self, seen: &SeenRequest) -> bool {
        self.settings.merges(&seen.request) && !self.is_from_protected(seen)
    }

    /// Returns whether a proposal is a change for this branch whose entry names no request.
    pub(super) fn is_local_change(&self, id: EntryId) -> bool {
        self.tally.period_of(id).as_ref() == Some(self.period)
            && self.tally.named_request(id).is_none()
            && !self.tally.is_follow_up(id)
    }

    /// Returns the proposals that belong to a request, in the order of their lanes.
    pub(super) fn proposals_of(&self, seen: &SeenRequest) -> Vec<EntryId> {
        let tally = self.tally;
        let mut ids = tally.proposals_of_request(self.period, seen.request.number);
        // Anybody can bind a local change to a request, so only the name of the branch counts.
        ids.retain(|id| tally.named_request(*id).is_some());
        ids.extend(self.local_change_of(seen));
        ids.sort_by_cached_key(|id| {
            let place = tally.proposal(*id).map(|it| it.place);
            (place.map(|it| tally.dag().entry(it.entry).seq), *id)
        });
        ids
    }

    /// Returns the local change of a request, and then the proposals of panels without follow-ups.
    /// One by another machine can have any content, so an honest voter must have reviewed it.
    pub(super) fn handled_proposals(&self, seen: &SeenRequest) -> Vec<EntryId> {
        let mut ids = self.proposals_of(seen);
        ids.retain(|id| !self.tally.is_follow_up(*id) && !self.is_local_change(*id));
        ids.retain(|id| self.is_own(*id) || (self.is_by_peer(*id) && self.has_honest_review(*id)));
        ids.sort_by_key(|id| self.tally.dag().find(*id));
        self.local_change_of(seen).into_iter().chain(ids).collect()
    }

    fn has_honest_review(&self, id: EntryId) -> bool {
        let mut voters = self.voters.iter();
        self.is_taken_up(id) || voters.any(|it| self.tally.opinion(it, id).is_some())
    }

    /// Returns whether the page and the maintainers deal with a live proposal.
    pub(super) fn is_handled(&self, id: EntryId) -> bool {
        self.is_own(id) || self.is_local_change(id) || self.is_by_peer(id)
    }

    /// Returns the local change that belongs to a request. Only the first request from its branch
    /// has one.
    pub(super) fn local_change_of(&self, seen: &SeenRequest) -> Option<EntryId> {
        let id = seen.local_change()?;
        let first = self.request_of_local_change(id)?;
        (self.is_local_change(id) && first == seen.request.number).then_some(id)
    }

    /// Returns the number of the first request from the branch of a local change.
    pub(super) fn request_of_local_change(&self, id: EntryId) -> Option<u64> {
        let mut requests = self.view.requests.values();
        self.bound_request(id).or_else(|| {
            let first = requests.find(|it| it.local_change() == Some(id))?;
            Some(first.request.number)
        })
    }

    /// Returns the request that the panel itself has signed for a proposal.
    pub(super) fn bound_request(&self, id: EntryId) -> Option<u64> {
        let mut signed = self.tally.requests_for(id).into_iter();
        let own = signed.find(|it| it.member == self.proposer)?;
        Some(own.statement.number)
    }

    /// Returns the request that the panel must read for a proposal even if it is closed. The word
    /// of one other member is not enough, because each number costs a call of the API.
    pub(super) fn needed_request(&self, id: EntryId) -> Option<u64> {
        let tally = self.tally;
        match tally.named_request(id) {
            Some(named) if tally.are_from_more_than_f(tally.tips_for(id)) => Some(named.number),
            _ => self.bound_request(id),
        }
    }

    pub(super) fn has_own_tip(&self, id: EntryId) -> bool {
        self.tally
            .tips_for(id)
            .iter()
            .any(|it| self.voters.contains(it.member))
    }

    pub(super) fn proposer_of(&self, id: EntryId) -> Option<&MemberName> {
        Some(&self.tally.proposal(id)?.proposer)
    }

    pub(super) fn is_own(&self, id: EntryId) -> bool {
        self.proposer_of(id) == Some(self.proposer)
    }

    /// Returns whether the branch is known to contain a head. If that cannot be read, it is not.
    pub(super) fn is_in_branch(&self, head: Oid) -> bool {
        matches!(self.history.head(head), Ok(Some(facts)) if facts.merge_base == Some(head))
    }

    /// Returns the position of a commit that the branch is known to have had as its value.
    pub(super) fn known_position(&self, commit: Oid) -> Option<usize> {
        let position = self.history.position(commit)?;
        let is_known = position == 0
            || self.tally.is_seen(self.period, commit)
            || self.history.ends_range(commit);
        is_known.then_some(position)
    }
}
