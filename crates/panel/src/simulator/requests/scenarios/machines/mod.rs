//! Four panels on four machines (`ledger-spec/machines.md`), of which one may be down or lie.

mod absences;
mod forgeries;
mod health;
mod lies;
mod objections;
mod recovery;
mod schedules;
mod together;
mod truth;

use std::time::Duration;

use git_quorum_core::charter::{Charter, Member, MemberKind};
use git_quorum_core::id::EntryId;
use git_quorum_forge::CheckState;
use git_quorum_team::changes::forge::attendance::Attendance;
use git_quorum_team::charter::forge::{ForgeEdit, with_forge_edits};
use git_quorum_team::session::machines::MACHINE_ROLE;

use super::super::panel::Panel;
use super::super::world::{MAINTAINERS, Setup, World};
use super::world_with;
use crate::simulator::forge::page::offered_in;
use crate::simulator::forge::site::account;
use crate::simulator::panel::{Habit, member, minutes, name};

/// The voters, after which the machines are named. The first one belongs to the original panel.
const MACHINES: [&str; 4] = ["r1", "m2", "m3", "m4"];
const WITNESSES: [&str; 4] = ["forge", "forge-m2", "forge-m3", "forge-m4"];

/// The setting `wait_for_reviewer`.
const WAIT: Duration = Duration::from_secs(240);

fn one_machine() -> World {
    world_with(Setup {
        has_objections: true,
        has_maintainers: true,
        ..Setup::default()
    })
}

pub(super) fn four_machines() -> World {
    let mut world = one_machine();
    world.admit_machines();
    world
}

/// The same, but only the reviewer of one machine finds bugs.
fn with_one_critic(critic: usize) -> World {
    let mut world = four_machines();
    for index in (0..4).filter(|it| *it != critic) {
        world.set_habit_of(index, Habit::ApprovesAll);
    }
    world
}

impl World {
    fn admit_machines(&mut self) {
        self.set_reviewers(&MACHINES[..1]);
        self.adopt_charter(self.charter_of_machines());
        self.run_for(Duration::from_secs(1));

        self.panels[0].settings.members = vec![name(WITNESSES[0]), name(MACHINES[0])];
        for (voter, witness) in MACHINES.into_iter().zip(WITNESSES).skip(1) {
            let mut panel = Panel::new(witness, self.setup.roster(&[voter]), self.ledger().clone());
            panel.machine.now = self.now;
            panel.set_maintainers(&MAINTAINERS);
            self.panels.push(panel);
        }
        self.set_wait(WAIT);
        self.run_for(minutes(1));
    }

    fn charter_of_machines(&self) -> Charter {
        let mut members = self.setup.members();
        members.retain(|it| ![MACHINES[0], WITNESSES[0]].contains(&it.name.as_str()));
        for former in &mut members {
            former.vote = false;
        }
        let mut accounts = Vec::new();
        for (voter, witness) in MACHINES.into_iter().zip(WITNESSES) {
            members.push(member(voter, MemberKind::Agent, true, false));
            members.push(Member {
                domain: name(voter),
                roles: vec![name(MACHINE_ROLE), name("tester")],
                ..member(witness, MemberKind::Ci, false, true)
            });
            accounts.push(ForgeEdit::SetAccounts {
                member: name(witness),
                accounts: vec![account(witness).id.parse().unwrap()],
            });
        }
        with_forge_edits(self.setup.charter(members, self.period.start), &accounts).unwrap()
    }

    fn set_wait(&mut self, wait: Duration) {
        for panel in &mut self.panels {
            panel.settings.requests.as_mut().unwrap().wait_for_reviewer = wait;
            panel.restart();
        }
    }

    fn set_habit_of(&mut self, index: usize, habit: Habit) {
        let programs = &mut self.panels[index].machine.programs;
        programs.habits.insert(name(MACHINES[index]), habit);
    }

    /// Returns the term that the third machine sees.
    fn term(&self) -> u32 {
        let ledger = &self.panels[2].machine.disk.ledger;
        Attendance::of(&ledger.tally, ledger.charter()).term()
    }

    /// Returns the proposals of all machines for a request, as the third machine sees them.
    fn all_proposals(&self, number: u64) -> Vec<EntryId> {
        let tally = &self.panels[2].machine.disk.ledger.tally;
        tally.proposals_of_request(&self.period, number)
    }

    fn is_green(&self, number: u64) -> bool {
        self.site.is_green(self.site.head(number))
    }

    fn was_ever_green(&self, number: u64) -> bool {
        let mut statuses = self
            .site
            .statuses
            .get(&self.site.head(number))
            .into_iter()
            .flatten();
        statuses.any(|it| it.state == CheckState::Success)
    }

    /// Opens a good request, and returns the time until it is green.
    #[track_caller]
    fn time_to_clear(&mut self, line: &str) -> Duration {
        let number = self.site.open(line, "good");
        self.time_until(|it| it.is_green(number))
    }

    /// Returns the summary to which the status links. It is empty if there is none.
    fn linked_summary(&self, number: u64) -> &str {
        let url = self
            .site
            .status(self.site.head(number))
            .and_then(|it| it.url.as_ref());
        let post = self
            .page(number)
            .posts
            .iter()
            .find(|it| Some(&it.url) == url);
        post.map_or("", |it| &it.body)
    }

    /// A maintainer copies a command from that summary. Returns the id of her comment, if it has
    /// one.
    fn give_command(&mut self, number: u64, verb: &str) -> Option<u64> {
        let command = offered_in(self.linked_summary(number), verb)?;
        self.excused.insert(number);
        Some(self.site.comment(number, MAINTAINERS[0], &command).id)
    }

    /// Starts the machines that are down, and checks the record and that all come to rest.
    fn check_machines(&mut self) {
        for panel in self.panels.iter_mut().filter(|it| it.running.is_none()) {
            panel.restart();
        }
        self.run_for(minutes(3));
        self.check_record();
        let before = (self.ledger().len(), self.site.writes.len());
        self.run_for(WAIT + minutes(1));
        assert_eq!(
            before,
            (self.ledger().len(), self.site.writes.len()),
            "a machine still signs or posts"
        );
    }
}
