//! The part of a [`Status`] that differs for a forge proposal.
//!
//! A forge proposal is never renewed, batched or landed by a member. Its decision is not final
//! either: an objection or a failed check still stops it until the forge has merged it.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Need, Proposal, ProposalReport, State, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::store::{MergedOnto, charter_in_force, merged_onto};

use super::status::{Duty, ProposalState, Status, missing_members};
use crate::changes::checks::failures::failed_version;
use crate::changes::checks::no_result::could_not_check;
use crate::changes::forge::request::{RequestStage, RequestView, is_web_address};
use crate::changes::hazards::guards::needs_merge_by_author;
use crate::changes::messages::relayed::Relayed;
use crate::changes::versions::blocker::Blocker;
use crate::changes::versions::clearance::{
    forge_state, has_tips, objecting_owners, present_head, present_report,
};
use crate::changes::versions::notices::{could_not_review, needs_person};
use crate::changes::versions::replacements::successor;
use crate::changes::workspace::same_work::repetition;
use crate::session::Session;

impl Status {
    /// Returns what the ledger says about a forge proposal.
    pub fn of_forge_proposal(tally: &Tally, proposal: &Proposal) -> Self {
        let id = proposal.id;
        let mut status = Self::of(forge_state(tally, proposal));
        status.is_for_forge = true;
        status.relayed = Relayed::with_overrulings_on(tally, id);
        if let Some(report) = present_report(tally, id) {
            let overriders = tally.overriders(report.charter, id).into_keys();
            status.overridden_by = overriders.cloned().collect();
            match status.state {
                ProposalState::Landed => {}
                ProposalState::Withdrawn => status.replaced_by = successor(tally, id),
                ProposalState::Stale => {
                    status.add_stop(tally, proposal, &report);
                    if status.blocker.is_none() {
                        status.blocker = Some(Blocker::Outdated);
                        status.ask(local_author(tally, proposal), &Duty::ProposeAgain);
                    }
                }
                _ => {
                    status.add_stop(tally, proposal, &report);
                    let blocker = status.add_forge_steps(tally, &report);
                    status.blocker.get_or_insert(blocker);
                    status.add_forge_notices(tally, id);
                }
            }
        }
        status.request = RequestView::of(tally, id, &status);
        status
    }

    /// Asks the author for a revision if a member rejects the change, or if a check fails.
    fn add_stop(&mut self, tally: &Tally, proposal: &Proposal, report: &ProposalReport) {
        let id = proposal.id;
        let has_objection = self.record_objections(tally, report);
        let mut owners = objecting_owners(tally, id).into_iter();
        let is_rejected = (has_objection && report.state != State::Approved)
            || report.state == State::Rejected
            || owners.any(|owner| tally.opinion(&owner, id) == Some(Verdict::Reject));
        self.blocker = if failed_version(tally, id).is_some() {
            Some(Blocker::FailedCheck)
        } else if is_rejected {
            Some(Blocker::Objection)
        } else {
            return;
        };
        // The author of a request is a member only if the charter lists the account.
        let author = local_author(tally, proposal).or_else(|| account_holder(tally, id));
        self.ask(author, &Duty::Revise);
    }

    /// Adds the reviews and checks that are due, and returns what the proposal waits for.
    ///
    /// Votes and tips are nobody's turn: only a tool that asks the forge signs them.
    fn add_forge_steps(&mut self, tally: &Tally, report: &ProposalReport) -> Blocker {
        let id = report.id;
        let mut owners = objecting_owners(tally, id);
        owners.retain(|owner| tally.opinion(owner, id) != Some(Verdict::Reject));
        let mut reviewers = owners.clone();
        if report.state == State::Open {
            reviewers.extend(tally.due_reviewers(report));
        }
        self.ask(reviewers, &Duty::Review);

        let has_request = tally.request_of(id).is_some();
        let mut has_due_check = false;
        for mut check in tally.due_checks(report) {
            // The forge's CI has no command, and runs only on a request.
            if report.state != State::Open || !(check.has_command || has_request) {
                continue;
            }
            // An owner holds that check only to waive it.
            if !check.holders.iter().all(|it| is_owner(tally, it)) {
                check.holders.retain(|it| !is_owner(tally, it));
            }
            let duty = Duty::Check {
                name: check.name,
                has_command: check.has_command,
            };
            self.ask(check.holders, &duty);
            has_due_check = true;
        }
        self.no_result = could_not_check(tally, id, report);

        if report.needs == Need::Approvals || report.state == State::Rejected {
            self.lacks = (report.needs, report.missing.clone());
            Blocker::Reviews
        } else if report.state == State::Approved && !owners.is_empty() {
            self.lacks = (Need::Approvals, owners);
            Blocker::Reviews
        } else if !has_request && !has_due_check {
            Blocker::Request
        } else if report.state == State::Open {
            self.lacks = (report.needs, missing_members(tally, report));
            Blocker::Checks
        } else if !tally.is_decided(id) {
            self.lacks = (report.needs, report.missing.clone());
            Blocker::Votes
        } else if has_tips(tally, id) {
            Blocker::Merge
        } else {
            Blocker::Votes
        }
    }

    /// Adds what a panel has said. It can need the owner at any step, also after the decision.
    fn add_forge_notices(&mut self, tally: &Tally, id: EntryId) {
        self.needs_person = needs_person(tally, id);
        if self.needs_person.is_some() {
            self.blocker = Some(Blocker::Person);
        } else if self.blocker == Some(Blocker::Reviews) && self.no_result.is_none() {
            self.no_result = could_not_review(tally, id);
        }
    }
}

impl Session {
    /// Returns the status of a forge proposal.
    pub(in crate::changes) fn forge_status(&self, proposal: &Proposal) -> Status {
        let tally = &self.loaded.tally;
        let mut status = Status::of_forge_proposal(tally, proposal);
        if local_author(tally, proposal).is_none() {
            return status;
        }
        if status.state == ProposalState::Stale
            && let Some(new) = repetition(self, proposal)
        {
            status.replaced_by = Some(new);
            status.blocker = None;
            status.turns.clear();
        }
        let is_fixed_first = matches!(
            status.blocker,
            Some(Blocker::Objection | Blocker::FailedCheck)
        );
        let is_live = status.state.is_open() || status.state == ProposalState::Decided;
        if is_live && !is_fixed_first && conflicts_with_branch(self, proposal.id) {
            status.blocker = Some(Blocker::Conflict);
            status.needs_person = None;
            status.lacks = (Need::Nothing, BTreeSet::new());
            status.turns.clear();
            status.ask([proposal.author.clone()], &Duty::ProposeAgain);
        }
        status.request = RequestView::of(tally, proposal.id, &status);
        status
    }
}

/// Returns whether a change does not merge onto its branch. Commits that are not here count as
/// free of conflicts.
fn conflicts_with_branch(session: &Session, id: EntryId) -> bool {
    let tally = &session.loaded.tally;
    let Some(change) = tally.ref_change(id) else {
        return false;
    };
    let Ok(Some(value)) = session.ref_value(change.name.as_str()) else {
        return false;
    };
    let objects = session.loaded.objects();
    // Once the branch has the change, later commits may edit its lines.
    change.from != Some(value)
        && !tally.are_from_more_than_f(tally.receipts_for(id))
        && (matches!(
            merged_onto(objects, change, value),
            Ok(MergedOnto::Conflict(_))
        ) || matches!(needs_merge_by_author(objects, change, value), Ok(true)))
}

impl RequestStage {
    fn of(status: &Status) -> Self {
        match (status.state, status.blocker) {
            (ProposalState::Landed, _) => Self::Merged,
            _ if status.replaced_by.is_some() => Self::Replaced,
            (ProposalState::Withdrawn, _) => Self::Closed,
            (_, Some(Blocker::Reviews)) => Self::Reviews,
            (_, Some(Blocker::Checks)) => Self::Checks,
            (_, Some(Blocker::Objection)) => Self::Objection,
            (_, Some(Blocker::FailedCheck)) => Self::FailedCheck,
            (_, Some(Blocker::Conflict)) => Self::Conflict,
            (_, Some(Blocker::Person)) => Self::NeedsPerson,
            (_, Some(Blocker::Votes)) => Self::Votes,
            (_, Some(Blocker::Merge)) => Self::Cleared,
            _ => Self::Outdated,
        }
    }
}

impl RequestView {
    /// Returns `None` for a local change that has no request yet.
    fn of(tally: &Tally, id: EntryId, status: &Status) -> Option<Self> {
        let request = tally.request_of(id)?;
        Some(Self {
            number: request.number,
            author: request.login.clone(),
            url: is_web_address(&request.url).then(|| request.url.clone()),
            stage: RequestStage::of(status),
            head: present_head(tally, id),
            is_local: tally.named_request(id).is_none(),
        })
    }
}

/// Returns the author of a local change. Returns `None` for a proposal that names a request.
fn local_author(tally: &Tally, proposal: &Proposal) -> Option<MemberName> {
    match tally.named_request(proposal.id) {
        Some(_) => None,
        None => Some(proposal.author.clone()),
    }
}

fn account_holder(tally: &Tally, id: EntryId) -> Option<MemberName> {
    let account = &tally.named_request(id)?.account;
    let holder = charter_in_force(tally)?.forge().member_with(account);
    holder.cloned()
}

fn is_owner(tally: &Tally, member: &MemberName) -> bool {
    charter_in_force(tally).is_some_and(|it| it.is_owner(member))
}
