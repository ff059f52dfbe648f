//! What must hold in every run. The forge asserts the promises about repeated writes (`api.rs`).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::walk::ReceiptCode;
use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{ForgeStatement, Receipt};
use git_quorum_forge::CheckState;

use super::panel::BUG;
use super::world::{VOTERS, World};
use crate::service::forge::requests::reconciler::{Action, History as _};
use crate::service::forge::requests::view::ForgeView;
use crate::service::panel::planner::{ReviewKind, Work};
use crate::simulator::forge::branch::Branch;
use crate::simulator::forge::site::{BRANCH, Merge};
use crate::simulator::panel::{Ending, Ledger, minutes, name};

/// Returns the heads for which a quorum has signed tips for a proposal.
fn cleared_heads(tally: &Tally, id: EntryId) -> BTreeSet<Oid> {
    let mut by_head: BTreeMap<Oid, Vec<_>> = BTreeMap::new();
    for tip in tally.tips_for(id) {
        let head = tip.statement.head.as_ref().unwrap();
        by_head.entry(head.commit).or_default().push(tip);
    }
    by_head.retain(|_, tips| tally.are_from_quorum(tips.clone()));
    by_head.into_keys().collect()
}

/// Returns whether a proposal of a request allows a green status on this head.
fn may_be_green(
    world: &World,
    ledger: &Ledger,
    period: &Period,
    number: u64,
    head: Oid,
    value: Oid,
) -> bool {
    let tally = &ledger.tally;
    let git = &world.site.git;
    let base = git.merge_base(head, value).unwrap();
    let mut runs = world.site.runs.get(&head).into_iter().flatten();
    let has_passed =
        runs.any(|it| it.state == CheckState::Success) || world.needs_no_run.contains(&head);
    let mut proposals = tally.proposals_of_request(period, number);
    if *period == world.period {
        proposals.extend(world.proposals(number));
    }
    proposals.retain(|id| tally.is_decided(*id) && cleared_heads(tally, *id).contains(&head));
    let is_cleared = proposals.into_iter().any(|id| {
        git.merge(ledger.commits_of(id), base).as_ref() == Some(git.files(head))
            && tally.is_reviewed(id)
            && !tally.is_withdrawn(id)
            && !tally.are_from_more_than_f(tally.revocations(id))
            && tally.proposal(id).unwrap().charter == tally.charter_in_force()
            && (has_passed || world.waived.contains(&id) || world.excused.contains(&number))
    });
    is_cleared
        && !world.rejected.contains(&number)
        && (!git.adds((base, head), BUG) || world.excused.contains(&number))
}

/// A visit posts a green status, or merges, only for a cleared head.
pub(crate) fn check_actions(world: &World, ledger: &Ledger, view: &ForgeView, actions: &[Action]) {
    for action in actions {
        let head = match action {
            Action::SetStatus(head, status) | Action::LinkStatus(head, status)
                if status.state == CheckState::Success =>
            {
                *head
            }
            Action::Merge { head, .. } => *head,
            _ => continue,
        };
        let mut is_cleared = false;
        for (branch, value) in &view.values {
            let period = ledger.tally.period(branch).unwrap();
            is_cleared |= view.requests.iter().any(|(number, it)| {
                it.is_open()
                    && it.head == head
                    && it.request.target == branch.short()
                    && may_be_green(world, ledger, &period, *number, head, *value)
            });
        }
        assert!(is_cleared, "nothing allows {action:?}");
    }
}

/// The statuses of a proposal are no longer green when the panel revokes it, unless the branch has
/// the head or the forge has failed. Reads the statements about the branch from number `first` on.
pub(crate) fn check_revocations(
    world: &mut World,
    panel: usize,
    first: usize,
    has_forge_failed: bool,
) {
    let tally = &world.panels[panel].machine.disk.ledger.tally;
    for signed in tally.forge_statements_from(first) {
        let ForgeStatement::Revoke(revoke) = signed.statement else {
            continue;
        };
        let id = revoke.proposal;
        // Only the machines that have signed a tip change the status.
        if world.panels.len() > 1 && !tally.are_from_least_quorum(tally.revocations(id)) {
            continue;
        }
        for head in cleared_heads(tally, id) {
            let mut others = tally.unfinished().filter(|it| it.id != id);
            let has_other = others.any(|it| cleared_heads(tally, it.id).contains(&head));
            if world.site.is_green(head) && !has_other && !world.site.is_in_branch(head) {
                let is_excused = has_forge_failed || world.left_green.contains(&head);
                assert!(is_excused, "{head} is green at {revoke:?}");
                world.left_green.insert(head);
            }
        }
    }
}

impl World {
    /// Checks all promises about the end of a run.
    pub(crate) fn check(&mut self) {
        self.run_for(minutes(2));
        self.check_rest();
        self.check_record();
        self.check_readings();
        for number in self.site.pulls.keys().copied() {
            let head = self.site.head(number);
            let request = self.site.request(number);
            // The label can be missing on a second request with a cleared head.
            let is_taken = request.target == BRANCH && !self.proposals(number).is_empty();
            if self.site.is_open(number) && is_taken && self.site.is_green(head) {
                let is_cleared = may_be_green(
                    self,
                    self.ledger(),
                    &self.period,
                    number,
                    head,
                    self.site.main,
                );
                assert!(
                    is_cleared || self.site.is_in_branch(head),
                    "#{number} stays green"
                );
            }
        }
    }

    /// The panel plans nothing, and a new process signs and posts nothing.
    fn check_rest(&mut self) {
        let plan = self.panel().tasks().driver.requests().unwrap().plan();
        let is_empty = plan.proposals.is_empty()
            && plan.statements.values().all(Vec::is_empty)
            && plan.actions.is_empty()
            && plan.intents.is_empty();
        assert!(is_empty, "the panel still plans {plan:#?}");
        let before = (self.ledger().len(), self.site.writes.len());
        self.restart();
        self.run_for(minutes(2));
        let after = (self.ledger().len(), self.site.writes.len());
        assert_eq!(before, after, "a second run signs or posts");
    }

    /// Each merge under a green status has its receipt, and no clearance can back another one.
    pub(crate) fn check_record(&self) {
        let tally = self.tally();
        assert!(tally.faults().is_empty(), "a member is convicted");
        let branch = self.branch();
        for merge in &self.site.merges {
            let mut proposals = tally.proposals_of_request(&self.period, merge.number);
            proposals.retain(|id| tally.are_from_quorum(tally.tips_for(*id)));
            if merge.was_green {
                self.check_receipt(&branch, merge, &proposals);
            }
            let after = branch.position(merge.after);
            for id in proposals {
                let mut in_time = tally.revocations(id);
                in_time.retain(|it| branch.position(it.statement.commit) <= after);
                let is_spent = tally.are_from_least_quorum(in_time);
                assert!(is_spent, "{id} can back a merge after {merge:?}");
            }
        }
        let backing = BTreeSet::from_iter(branch.chosen.iter().map(|it| it.proposal));
        assert_eq!(backing.len(), branch.chosen.len(), "{:?}", branch.chosen);
    }

    fn check_receipt(&self, branch: &Branch<'_>, merge: &Merge, proposals: &[EntryId]) {
        let mut codes = Vec::new();
        for proposal in proposals.iter().copied() {
            codes.extend(branch.codes.get(&Receipt {
                after: merge.after,
                before: merge.before,
                proposal,
            }));
        }
        // The spec allows a gap if an objection came while the status could not change.
        let mut vetoes = self.tally().vetoes(&self.period).into_iter();
        let is_excused = self.left_green.contains(&merge.head)
            || vetoes.any(|veto| {
                let request = self.tally().request_of(veto.statement.proposal);
                request.is_some_and(|it| it.number == merge.number)
                    && branch.position(veto.statement.commit) < branch.position(merge.after)
            });
        // Another tree is explained by a follow-up, which needs CI.
        let mut runs = self.site.runs.get(&merge.after).into_iter().flatten();
        let has_failed = runs.any(|it| it.state == CheckState::Failure);
        assert!(
            codes.contains(&ReceiptCode::Fits)
                || (has_failed && codes.contains(&ReceiptCode::TreeDiffers))
                || (is_excused && codes.contains(&ReceiptCode::Revoked)),
            "the receipts of {merge:?} get {codes:?}"
        );
    }

    /// A reviewer reads each version of a request at most once, however often it is updated.
    fn check_readings(&self) {
        for (number, pull) in &self.site.pulls {
            let mut proposals = self.proposals(*number);
            proposals.retain(|id| !self.tally().is_follow_up(*id));
            for voter in VOTERS.map(name) {
                let runs = self.panel().machine.runs.iter();
                let ended = runs.filter(|run| matches!(run.end, Some((_, Ending::Result))));
                let own = ended.filter(|run| match &run.work {
                    Work::Review {
                        id,
                        change,
                        kind: ReviewKind::Own,
                        ..
                    } => id.reviewer == voter && proposals.contains(change),
                    _ => false,
                });
                assert!(own.count() <= pull.versions, "{voter} read #{number} again");
            }
        }
    }
}
