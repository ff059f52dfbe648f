//! Turns what is due on a change into the turns of parties that can act now (`ledger-spec/duties.md`,
//! "Turns"). Pure, like all rules of a standing.

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::{Need, Proposal, Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::store::{charter_in_force, is_ledger_of_start};

use super::facts::{ChangeFacts, MachineFacts, Watcher};
use super::models_first::FirstReading;
use super::status::Status;
use super::tests_first::awaits_tests;
use super::turn::{Actor, Due, Duty, Impediment, Turn};
use super::value::Standing;
use super::waiver::waiver;
use crate::approver::{approvers, is_approver, is_model};
use crate::changes::checks::no_result::last_notice;
use crate::changes::discussion::former_members::is_removed;
use crate::changes::versions::outsiders::has_unapproved_outside_code;
use crate::changes::versions::stacks::is_approved;
use crate::changes::workspace::attendance::AgentState;
use crate::session::test_settings::has_approvals_of_quorum;

/// Gives the turns of a change to their holders. A batched or stacked change may be left without one,
/// because its turns are those of another change.
pub(super) fn add_turns(
    status: &mut Status,
    tally: &Tally,
    proposal: &Proposal,
    facts: &ChangeFacts,
    machine: &MachineFacts,
) {
    let Some(charter) = charter_in_force(tally) else {
        return;
    };
    if status.standing.has_ended() {
        return;
    }
    let first_reading = FirstReading::of(tally, proposal.id, status, machine);
    let mut change = Change {
        tally,
        charter,
        proposal,
        status,
        facts,
        machine,
        first_reading,
        turns: Vec::new(),
        held_reviews: Vec::new(),
    };
    for due in &change.status.dues {
        change.add_due(due);
    }
    change.add_landing();
    change.add_owners();
    change.add_last_resort();
    change.add_people();
    let due_models = change.due_models();
    let Change {
        turns,
        held_reviews,
        ..
    } = change;
    status.turns = turns;
    status.held_reviews = held_reviews;
    status.due_models = due_models;
    if let AgentState::Reached(reached) = facts.agent {
        status.agent = Some(reached);
    }
}

/// A change whose turns are being handed out.
struct Change<'a> {
    tally: &'a Tally,
    charter: &'a Charter,
    proposal: &'a Proposal,
    status: &'a Status,
    facts: &'a ChangeFacts,
    machine: &'a MachineFacts,
    first_reading: FirstReading,
    turns: Vec<Turn>,
    held_reviews: Vec<MemberName>,
}

impl Change<'_> {
    fn give(&mut self, member: &MemberName, duty: Duty, actor: Actor) {
        let is_known = |turn: &Turn| turn.member == *member && turn.duty == duty;
        if !self.turns.iter().any(is_known) {
            self.turns.push(Turn::new(member, duty, actor));
        }
    }

    fn add_due(&mut self, Due { member, duty }: &Due) {
        let watcher = self.machine.watchers.get(member);
        let needs_revision = self.status.needs_revision_now();
        let actor = match duty {
            // No tool carries on what its author must replace.
            Duty::Renew if needs_revision => return,
            // Nor does a panel spend a review or a run on that.
            Duty::Review | Duty::Check { .. } if needs_revision && self.is_of_panel(member) => {
                return;
            }
            // A run on one version has failed for good, so no tester takes up its renewal.
            Duty::Check { .. }
                if self.status.standing == (Standing::FailedCheck { is_retried: false }) =>
            {
                return;
            }
            Duty::Review => return self.add_review(member),
            Duty::Check {
                name,
                has_command: true,
            } => match self.tester(watcher, name) {
                Some(actor) => actor,
                None => return,
            },
            Duty::Vote | Duty::Renew => match watcher {
                Some(watcher) if watcher.syncs => Actor::Watcher,
                _ => by_hand(watcher),
            },
            // The rebase would be in vain while the author of a lower change has yet to act.
            Duty::ProposeAgain if self.status.waits_for_lower_change() => return,
            _ => Actor::Member,
        };
        self.give(member, duty.clone(), actor);
    }

    /// Returns whether a member is a reviewer program or a tester that a panel runs.
    fn is_of_panel(&self, member: &MemberName) -> bool {
        is_ledger_of_start(self.tally) && !self.charter.may_override(member)
    }

    fn add_review(&mut self, member: &MemberName) {
        let author = &self.proposal.author;
        let is_answer = matches!(self.proposal.slot.subject, Subject::Question(_));
        if is_answer && is_removed(self.tally, author) {
            return;
        }
        if self.facts.is_unreadable {
            return self.give(author, Duty::Renew, Actor::Other);
        }
        // A requirement can ask for a model, but its turn comes only as a step before the others.
        if is_model(self.charter, member) {
            return;
        }
        let Some(earlier) = self.steps_before_review(member) else {
            return self.give(member, Duty::Review, Actor::Member);
        };
        self.held_reviews.push(member.clone());
        // The rules need not ask for these steps, as for the run on a level of a stack.
        for step in earlier {
            self.give(&step.member, step.duty, Actor::Watcher);
        }
    }

    /// Returns what watchers do before a member's review: first the tests, and then the models. That is
    /// empty if either has sent the change back to its author. `None` if the review waits for nothing.
    fn steps_before_review(&self, member: &MemberName) -> Option<Vec<Due>> {
        let models = &self.first_reading.awaited;
        if (is_approver(self.charter, member) || !models.is_empty())
            && let Some(runs) = self.awaited_runs()
        {
            return Some(runs);
        }
        if models.is_empty() && !self.first_reading.is_sent_back {
            return None;
        }
        let reviews = models.iter().map(|model| Due {
            member: model.clone(),
            duty: Duty::Review,
        });
        Some(reviews.collect())
    }

    fn awaited_runs(&self) -> Option<Vec<Due>> {
        awaits_tests(
            self.tally,
            self.proposal.id,
            self.status,
            self.facts,
            self.machine,
        )
    }

    /// Returns the models that should read the change now. A change that fails is not worth their quota.
    fn due_models(&self) -> Vec<MemberName> {
        let unread = &self.first_reading.unread;
        if unread.is_empty() || self.facts.is_unreadable || self.awaited_runs().is_some() {
            return Vec::new();
        }
        unread.clone()
    }

    /// Returns who runs the command of a check. `None` while the member's tools would refuse to.
    fn tester(&self, watcher: Option<&Watcher>, check: &MemberName) -> Option<Actor> {
        let id = self.proposal.id;
        let is_approved = is_approved(self.tally, id);
        let is_refused = match watcher {
            _ if has_unapproved_outside_code(self.tally, id) => true,
            // A forge's CI gets only approved code.
            _ if self.charter.ci_of(check).is_some() => !is_approved,
            Some(watcher) if self.has_code() && is_approved => {
                watcher.refuses_without_quorum && !has_approvals_of_quorum(self.tally, id)
            }
            Some(watcher) if self.has_code() => watcher.refuses_unapproved,
            _ => false,
        };
        if is_refused {
            return None;
        }
        let Some(watcher) = watcher else {
            return Some(Actor::Member);
        };
        // A watcher that takes no unapproved code would wait for reviews that wait for this check.
        let blocks_reviews = !self.status.is_due(&Duty::Review) && !self.tally.is_reviewed(id);
        let will_run = watcher.tests
            && (watcher.takes_unapproved || !blocks_reviews)
            && !watcher
                .given_up
                .without_result
                .contains(&(id, check.clone()));
        Some(if will_run {
            Actor::Watcher
        } else if watcher.is_stopped && (is_approved || watcher.takes_unapproved) {
            Actor::StoppedWatcher
        } else {
            Actor::Member
        })
    }

    fn has_code(&self) -> bool {
        let change = self.tally.ref_change(self.proposal.id);
        change.is_some_and(|change| change.to.is_some())
    }

    fn add_landing(&mut self) {
        if !matches!(self.status.standing, Standing::Landing { .. }) || !self.facts.may_land {
            return;
        }
        let watchers = &self.machine.watchers;
        if let Some((member, _)) = watchers.iter().find(|(_, watcher)| watcher.lands) {
            return self.give(member, Duty::Land, Actor::Watcher);
        }
        // Anybody can land, but an approver would be called for each decision.
        for member in self.charter.members() {
            let name = &member.name;
            if (member.vote || *name == self.proposal.author) && !is_approver(self.charter, name) {
                self.give(name, Duty::Land, by_hand(watchers.get(name)));
            }
        }
    }

    /// Adds what only a holder of `override` can settle.
    fn add_owners(&mut self) {
        let charter = self.charter;
        let names = charter.members().iter().map(|member| &member.name);
        for owner in names.filter(|name| charter.may_override(name)) {
            // Her rejection is her answer.
            if self.tally.opinion(owner, self.proposal.id) == Some(Verdict::Reject) {
                continue;
            }
            if let Some(waiver) = waiver(self.tally, self.proposal, self.status, owner) {
                self.give(owner, Duty::Waive(waiver), Actor::Member);
            } else if self.status.standing.needs_person().is_some() {
                self.give(owner, Duty::Review, Actor::Member);
            }
        }
    }

    /// Names whom a change waits for if no command takes it further. For example, a panel merges its
    /// pull request, or all reviewers have abstained.
    fn add_last_resort(&mut self) {
        let duty = match (&self.status.standing, self.status.lacks.0) {
            _ if !self.turns.is_empty() => return,
            (Standing::Batched | Standing::Stacked { .. } | Standing::CannotLand, _) => return,
            // The author of a pull request need not be a member, so its witness stands for her.
            (Standing::Rejected(_) | Standing::FailedCheck { .. }, _) => {
                return self.give(&self.proposal.author, Duty::Revise, Actor::Other);
            }
            (Standing::Outdated, _) => {
                return self.give(&self.proposal.author, Duty::ProposeAgain, Actor::Other);
            }
            (Standing::Landing { .. } | Standing::Request | Standing::Merge, _) => Duty::Land,
            (_, Need::Approvals) => Duty::Review,
            (_, Need::Checks) => {
                for due in &self.status.dues {
                    self.give(&due.member, due.duty.clone(), Actor::Other);
                }
                return;
            }
            _ => Duty::Vote,
        };
        let mut members = Vec::from_iter(self.status.awaited_members());
        if members.is_empty() {
            members.extend(self.charter.voters().map(|voter| &voter.name));
        }
        for member in members {
            self.give(member, duty.clone(), Actor::Other);
        }
    }

    /// Gives a turn to people too, wherever its holder cannot act.
    fn add_people(&mut self) {
        for impediment in self.impediments_here() {
            for person in &self.machine.people {
                self.give(person, Duty::Unblock(impediment.clone()), Actor::Member);
            }
        }
        // The ledger shows these two, so they reach people in any clone.
        let mut people = approvers(self.charter);
        let impediment = if self.status.standing == Standing::CannotLand {
            if people.is_empty() {
                people.extend(self.charter.voters().map(|voter| &voter.name));
            }
            let name = self.proposal.slot.subject.ref_name();
            name.cloned().map(Impediment::RefMoved)
        } else {
            self.lasting_lack_of_result().map(Impediment::NoResult)
        };
        if let Some(impediment) = impediment {
            for person in people {
                self.give(person, Duty::Unblock(impediment.clone()), Actor::Member);
            }
        }
    }

    fn impediments_here(&self) -> Vec<Impediment> {
        let mut found = Vec::new();
        for turn in &self.turns {
            match (&turn.duty, turn.actor) {
                (_, Actor::StoppedWatcher) => {
                    found.push(Impediment::WatcherStopped(turn.member.clone()));
                }
                (Duty::Revise | Duty::ProposeAgain, Actor::Member)
                    if let AgentState::Gone(absence) = self.facts.agent =>
                {
                    found.push(Impediment::AgentGone(absence));
                }
                _ => {}
            }
        }
        if let Standing::Landing { .. } = self.status.standing {
            let name = self.proposal.slot.subject.ref_name();
            let mut blocked = self.machine.blocked_landings.iter();
            let own = blocked.find(|blocked| Some(&blocked.name) == name);
            found.extend(own.cloned().map(Impediment::WorkingTree));
        }
        found
    }

    /// Returns the notice of a tester that has no result although the change has its approvals, as on a
    /// red branch. An earlier notice may only say that the tests wait for those approvals.
    fn lasting_lack_of_result(&self) -> Option<String> {
        let notice = self.status.no_result.clone()?;
        let id = self.proposal.id;
        if !matches!(self.status.standing, Standing::Checks | Standing::Batched) {
            return None;
        }
        let tested = self.status.open_batch.unwrap_or(id);
        let (entry, _) = last_notice(self.tally, id, &self.tally.report(tested)?)?;
        let is_lasting = match self.machine.watchers.get(&entry.member) {
            Some(watcher) if watcher.tests => {
                let mut runs = watcher.given_up.without_result.iter();
                runs.any(|(version, _)| *version == tested)
            }
            _ => knows_reviews(self.tally, entry.id, id),
        };
        (is_lasting && self.tally.is_reviewed(id)).then_some(notice)
    }
}

/// Returns who syncs or lands for a member whose watcher does not. Any sync casts votes, so a member
/// who never had a watcher needs none.
fn by_hand(watcher: Option<&Watcher>) -> Actor {
    match watcher {
        Some(watcher) if watcher.is_stopped && watcher.has_run => Actor::StoppedWatcher,
        _ => Actor::Member,
    }
}

/// Returns whether an entry builds on the last review of each member.
fn knows_reviews(tally: &Tally, entry: EntryId, change: EntryId) -> bool {
    let dag = tally.dag();
    let Some(later) = dag.find(entry) else {
        return false;
    };
    tally.opinions(change).iter().all(|opinion| {
        dag.find(opinion.entry)
            .is_some_and(|review| dag.reaches(review, later))
    })
}
