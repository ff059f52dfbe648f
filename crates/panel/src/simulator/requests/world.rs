//! Panels with their forge, their owner and an author, and what can happen to them.

use std::collections::BTreeSet;
use std::time::Duration;

use git_quorum_core::charter::{
    Charter, Condition, Holders, Member, MemberKind, Policy, ProposedCharter, Version, Workflow,
};
use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{
    Acknowledge, CharterProposal, CheckReport, Override, RefProposal, Revoke, Statement, Verdict,
};
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::file::{RulesInput, assemble_in};
use git_quorum_team::charter::forge::{ForgeEdit, with_forge_edits};
use git_quorum_team::charter::workflow::parse_paths;
use git_quorum_team::runtime::events::EventKind;

use super::panel::Panel;
use super::promises;
use crate::service::forge::requests::view::OWN_BRANCH;
use crate::service::forge::requests::{CI_CHECK, MAINTAINER_REQUIREMENT};
use crate::service::forge::task::Task;
use crate::service::panel::planner::Roster;
use crate::simulator::forge::branch::Branch;
use crate::simulator::forge::site::Site;
use crate::simulator::panel::Setup as PanelSetup;
use crate::simulator::panel::{
    EPOCH, Ledger, MAIN, OWNER, Power, TESTS, condition, member, millis, minutes, name, review,
};

/// The voters of the first panel.
pub(crate) const VOTERS: [&str; 3] = ["r1", "r2", "r3"];
pub(crate) const PROPOSER: &str = "forge";
/// The members of the second panel.
const OTHER_VOTERS: [&str; 2] = ["r4", "r5"];
const OTHER_PROPOSER: &str = "forge2";
/// A fourth voter, whose key the panel does not have.
pub(crate) const LIAR: &str = "liar";
/// The member that makes local changes.
pub(crate) const AUTHOR: &str = "ann";

pub(crate) const MAINTAINERS: [&str; 2] = ["bea", "carl"];

/// How many steps a panel may take at one moment.
const STEPS_AT_ONCE: usize = 100;

/// What the charter has.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Setup {
    pub has_liar: bool,
    pub has_objections: bool,
    /// Whether there is a check with a command beside the forge's CI.
    pub has_tests: bool,
    /// Whether the check for the forge's CI is missing, as 0.4.0 allowed.
    pub lacks_ci_check: bool,
    /// Whether a quorum needs the voters of another panel, which shares only the forge.
    pub has_second_panel: bool,
    /// Whether the settings list [`MAINTAINERS`], who can approve a change below `.claude/`.
    pub has_maintainers: bool,
}

pub(crate) struct World {
    pub setup: Setup,

    pub period: Period,
    /// The owner, the author and the liar push to the gate of the first one.
    pub panels: Vec<Panel>,
    pub site: Site,
    /// Milliseconds since 1970.
    pub now: i64,
    /// The requests whose last review by the owner is a rejection.
    pub rejected: BTreeSet<u64>,
    pub waived: BTreeSet<EntryId>,
    /// The requests that a person may have let in with a bug or without CI.
    pub excused: BTreeSet<u64>,
    /// The heads that a story allows to be green without a successful workflow run.
    pub needs_no_run: BTreeSet<Oid>,
    /// The heads that stayed green past a revocation, because the forge took no status.
    pub left_green: BTreeSet<Oid>,
    /// The vetoes that wait for a red status: the request, the proposal, and the end of the wait.
    vetoes: Vec<(u64, EntryId, i64)>,
}

impl Setup {
    pub(crate) fn roster(self, reviewers: &[&str]) -> Roster {
        let setup = PanelSetup {
            reviewers: 0,
            has_check: self.has_tests,
            reviews_per_day: u32::MAX,
            ..PanelSetup::default()
        };
        Roster {
            reads_first: false,
            reviewers: reviewers.iter().copied().map(name).collect(),
            main_tester: None,
            ..setup.roster()
        }
    }

    pub(crate) fn members(self) -> Vec<Member> {
        let mut members = vec![
            member(OWNER, MemberKind::Human, false, true),
            member(PROPOSER, MemberKind::Ci, false, true),
            member(TESTS, MemberKind::Ci, false, false),
            member(AUTHOR, MemberKind::Agent, false, false),
        ];
        let voters = VOTERS.into_iter().chain(self.has_liar.then_some(LIAR));
        members.extend(voters.map(|it| member(it, MemberKind::Agent, true, false)));
        // As after `start`, the owner holds the local check too, so that she can waive it.
        for holder in members
            .iter_mut()
            .filter(|it| [OWNER, TESTS].contains(&it.name.as_str()))
        {
            holder.roles.extend(self.has_tests.then(|| name(TESTS)));
        }
        if self.has_second_panel {
            members.push(member(OTHER_PROPOSER, MemberKind::Ci, false, true));
            members.extend(OTHER_VOTERS.map(|it| member(it, MemberKind::Agent, true, false)));
        }
        members
    }

    pub(crate) fn charter(self, members: Vec<Member>, start: Oid) -> Charter {
        let owner = Holders::Member(name(OWNER));
        let on_paths = Condition {
            paths: parse_paths(&["/.github/".to_owned(), "/.quorum/".to_owned()]).unwrap(),
            ..condition(OWNER, owner.clone())
        };
        let mut rules = RulesInput {
            requirements: vec![
                Condition {
                    paths: parse_paths(&["/.claude/".to_owned()]).unwrap(),
                    ..condition(MAINTAINER_REQUIREMENT, Holders::Role(name("tester")))
                },
                on_paths,
            ],
            checks: vec![condition(CI_CHECK, Holders::Role(name("tester")))],
            ..RulesInput::default()
        };
        if self.lacks_ci_check {
            rules.checks.clear();
        }
        let mut policy = Policy::default();
        policy.objections = self.has_objections;
        policy.overriders = Some(owner);
        let parts = (members, vec![MAIN.parse().unwrap()], Vec::new());
        let rules = (rules, Workflow::default(), policy);
        let mut charter = assemble_in(Version::THREE, parts, rules).unwrap();
        if self.has_tests {
            let check = CharterEdit::Check(condition(TESTS, Holders::Role(name(TESTS))));
            let run = CharterEdit::Run(name(TESTS), "make test".to_owned());
            let edit = CharterEdit::Several(vec![check, run]);
            charter = edit.apply(&charter, None, |_| Vec::new()).unwrap();
        }
        let name = MAIN.parse().unwrap();
        with_forge_edits(charter, &[ForgeEdit::ListBranch { name, start }]).unwrap()
    }
}

impl World {
    pub(crate) fn new(setup: Setup) -> Self {
        let site = Site::new();
        let ledger = Ledger::new(&name(OWNER), setup.charter(setup.members(), site.main));
        let mut panels = vec![Panel::new(PROPOSER, setup.roster(&VOTERS), ledger.clone())];
        if setup.has_second_panel {
            panels.push(Panel::new(
                OTHER_PROPOSER,
                setup.roster(&OTHER_VOTERS),
                ledger.clone(),
            ));
        }
        if setup.has_maintainers {
            panels[0].set_maintainers(&MAINTAINERS);
        }
        Self {
            setup,
            period: ledger.tally.periods().remove(0),
            panels,
            site,
            now: EPOCH,
            rejected: BTreeSet::new(),
            waived: BTreeSet::new(),
            excused: BTreeSet::new(),
            needs_no_run: BTreeSet::new(),
            left_green: BTreeSet::new(),
            vetoes: Vec::new(),
        }
    }

    /// Returns the first panel. The methods below are about it too.
    pub(crate) fn panel(&self) -> &Panel {
        &self.panels[0]
    }

    pub(crate) fn ledger(&self) -> &Ledger {
        &self.panel().machine.disk.ledger
    }

    pub(crate) fn tally(&self) -> &Tally {
        &self.ledger().tally
    }

    pub(crate) fn power(&self) -> &Power {
        &self.panel().machine.power
    }

    pub(crate) fn branch(&self) -> Branch<'_> {
        let fetched = &self.panel().files.fetched;
        Branch::walk(
            &self.site,
            self.ledger(),
            fetched,
            &self.period,
            self.site.main,
        )
    }

    pub(crate) fn stop(&mut self) {
        self.panels[0].stop();
    }

    pub(crate) fn restart(&mut self) {
        self.panels[0].restart();
    }

    /// Lets time pass.
    pub(crate) fn run_for(&mut self, time: Duration) {
        let end = self.now + millis(time);
        let mut steps = 0;
        loop {
            self.sign_vetoes();
            let wakes = Vec::from_iter(self.panels.iter().map(Panel::next_wake));
            let times = wakes
                .iter()
                .flatten()
                .copied()
                .chain(self.vetoes.iter().map(|it| it.2));
            let Some(next) = times.min().filter(|it| *it <= end) else {
                break;
            };
            steps = if next > self.now { 0 } else { steps + 1 };
            assert!(steps < STEPS_AT_ONCE, "the panel never rests");
            self.set_time(self.now.max(next));
            if let Some(index) = wakes.iter().position(|it| *it == Some(next)) {
                self.step(index);
            }
        }
        self.set_time(end);
    }

    fn set_time(&mut self, now: i64) {
        self.now = now;
        for panel in &mut self.panels {
            panel.machine.now = now;
        }
    }

    /// Lets a panel take a step: first its driver, and then its planner and its members.
    fn step(&mut self, index: usize) {
        let next_post = self.site.changes;
        let panel = &mut self.panels[index];
        let mut running = panel.running.take().unwrap();
        let reading = running.process.reading(&panel.machine);
        let (signing, task) = running.tasks.step(
            &mut panel.machine,
            &mut panel.files,
            &mut self.site,
            reading,
        );
        self.check_calls(index, next_post);
        if let Some(Task::Requests(visit)) = task {
            let ledger = &self.panels[index].machine.disk.ledger;
            promises::check_actions(self, ledger, &visit.reader.view, &visit.actions);
        }

        let panel = &mut self.panels[index];
        let live = running.tasks.driver.requests().unwrap().live().clone();
        panel.brief_programs(&self.site.git, &live);
        let tally = &panel.machine.disk.ledger.tally;
        let known = tally.forge_statement_count();
        running.process.assign(signing, live, tally);
        let has_crashed = running.process.step(&mut panel.machine).is_err();
        for event in panel.machine.events.drain(..) {
            assert_ne!(event.kind, EventKind::Failed, "{event:?}");
        }
        let has_forge_failed = running.tasks.has_visit_failed;
        panel.running = Some(running);
        if has_crashed {
            panel.restart();
        }
        promises::check_revocations(self, index, known, has_forge_failed);
    }

    /// Signs an entry, whose push wakes the panel. Returns `None` if a statement would not count.
    pub(crate) fn say(&mut self, member: &str, statements: Vec<Statement>) -> Option<EntryId> {
        self.say_on(0, member, statements)
    }

    /// The same on the machine of any panel.
    pub(crate) fn say_on(
        &mut self,
        panel: usize,
        member: &str,
        statements: Vec<Statement>,
    ) -> Option<EntryId> {
        let panel = &mut self.panels[panel];
        let mut writer = panel.machine.writer(&name(member), Power::default());
        let id = writer.append(statements, None).ok()?;
        panel.machine.disk.ledger = writer.into_parts().0.ledger;
        if let Some(running) = &mut panel.running {
            running.process.wake_at(self.now);
        }
        id
    }

    /// Returns the proposal of the change from a commit to a tree.
    pub(crate) fn proposal(&mut self, content: (Oid, Oid), title: &str) -> RefProposal {
        let rules = (self.panels[0].machine.disk.ledger.charter(), &self.period);
        self.site.git.proposal(rules, content, title)
    }

    /// Returns the local change of a request and the panel's proposals for it, the oldest first.
    pub(crate) fn proposals(&self, number: u64) -> Vec<EntryId> {
        let tally = self.tally();
        let mut own = tally.proposals_of_request(&self.period, number);
        own.retain(|id| tally.proposal(*id).unwrap().proposer == name(PROPOSER));
        own.sort_by_key(|id| tally.dag().find(*id));
        let local = self.site.request(number).branch.strip_prefix(OWN_BRANCH);
        let local = local.map(|id| id.parse().unwrap());
        local.into_iter().chain(own).collect()
    }

    /// The author proposes a change of one line from her clone.
    pub(crate) fn propose_locally(&mut self, line: &str, text: &str) -> EntryId {
        let from = self.site.main;
        let commit = self.site.git.edit(from, line, text);
        let proposal = self.proposal((from, self.site.git.tree(commit)), "Tell @somebody");
        self.say(AUTHOR, vec![proposal.into()]).unwrap()
    }

    /// The owner reviews the last proposal of a request, if it has one.
    pub(crate) fn owner_reviews(&mut self, number: u64, verdict: Verdict) {
        let Some(id) = self.proposals(number).pop() else {
            return;
        };
        self.say(OWNER, vec![review(id, verdict)]).unwrap();
        if verdict == Verdict::Reject {
            self.rejected.insert(number);
            self.vetoes
                .push((number, id, self.now + millis(minutes(5))));
        } else {
            self.rejected.remove(&number);
        }
    }

    /// The owner's tool signs each veto whose status is no longer green, or whose wait has ended.
    fn sign_vetoes(&mut self) {
        for (number, proposal, end) in std::mem::take(&mut self.vetoes) {
            if self.now < end && self.site.is_green(self.site.head(number)) {
                self.vetoes.push((number, proposal, end));
                continue;
            }
            let veto = Revoke {
                commit: self.site.main,
                proposal,
                text: String::new(),
                veto: true,
            };
            self.say(OWNER, vec![veto.into()]).unwrap();
        }
    }

    /// The owner waives the forge's CI.
    pub(crate) fn waive(&mut self, proposal: EntryId) {
        self.waive_check(proposal, CI_CHECK);
    }

    pub(crate) fn waive_check(&mut self, proposal: EntryId, check: &str) {
        let report = CheckReport {
            evidence: Vec::new(),
            log: None,
            name: name(check),
            passed: true,
            proposal,
            text: String::new(),
        };
        self.waived.insert(proposal);
        self.say(OWNER, vec![Statement::Check(report)]).unwrap();
    }

    /// The owner accepts all gaps.
    pub(crate) fn acknowledge(&mut self) {
        let range = Acknowledge {
            from: Some(self.period.start),
            paths: Vec::new(),
            name: self.period.name.clone(),
            text: String::new(),
            to: Some(self.site.main),
        };
        self.say(OWNER, vec![range.into()]).unwrap();
    }

    /// The owner proposes and approves a charter with one more member.
    pub(crate) fn change_charter(&mut self) {
        let newcomer = format!("author{}", self.ledger().len());
        self.add_member(&newcomer, false);
    }

    pub(crate) fn add_member(&mut self, newcomer: &str, votes: bool) {
        let edit = CharterEdit::AddMember(member(newcomer, MemberKind::Agent, votes, false));
        let charter = edit.apply(self.ledger().charter(), None, |_| Vec::new());
        self.adopt_charter(charter.unwrap());
    }

    pub(crate) fn adopt_charter(&mut self, charter: Charter) {
        let proposal = CharterProposal {
            base: self.tally().charter_in_force(),
            charter: ProposedCharter::Known(Box::new(charter)),
            text: String::new(),
            title: "Change the members".to_owned(),
        };
        let statements = vec![Statement::ProposeCharter(proposal)];
        let proposal = self.say(OWNER, statements).unwrap();
        self.owner_overrides(proposal);
    }

    /// The owner approves in the place of a quorum.
    pub(crate) fn owner_overrides(&mut self, proposal: EntryId) {
        let approval = review(proposal, Verdict::Approve);
        let statements = vec![approval, Statement::Override(Override { proposal })];
        self.say(OWNER, statements).unwrap();
    }
}
