//! A panel with its owner and its authors, and what can happen to them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::READS_FIRST;
use git_quorum_core::charter::{
    Approval, ApprovalRule, Charter, Condition, History, Holders, Member, MemberKind, MemberName,
    Policy, ProposedCharter, Version, Workflow,
};
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{
    CharterProposal, CheckReport, Comment, Override, RefProposal, Review, Statement, Verdict,
    Withdraw,
};
use git_quorum_team::changes::landing::renew::vote_and_renew;
use git_quorum_team::changes::messages::notice_format::Notice;
use git_quorum_team::changes::signing::draft::append_proposal;
use git_quorum_team::changes::versions::notices::needs_person;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::file::{RulesInput, assemble_in};
use git_quorum_team::charter::workflow::parse_paths;

use super::ledger::{Ledger, Power, SimWriter, commit, keys_of, name};
use super::process::{Disk, MAIN, Machine, Process, millis};
use super::programs::{Dice, Habit, Programs, Quality, Suite};
use crate::service::panel::members::Keys as _;
use crate::service::panel::planner::{Roster, TestEnvironment, Tester};

/// The start of every run, in milliseconds since 1970.
pub(crate) const EPOCH: i64 = 1_700_006_400_000;

pub(crate) const AUTHORS: [&str; 2] = ["ann", "bob"];
pub(crate) const OWNER: &str = "owner";
pub(crate) const BOX: &str = "box";
pub(crate) const TESTS: &str = "tests";

/// How many steps a panel may take at one moment.
const STEPS_AT_ONCE: usize = 200;

pub(crate) fn minutes(count: u64) -> Duration {
    Duration::from_secs(60 * count)
}

/// The settings of a panel, and the charter that `start` would write for them.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Setup {
    /// They are called `r1`, `r2` and so on.
    pub reviewers: usize,
    pub has_check: bool,
    /// Whether the tests are confined, and so run before the reviews.
    pub is_confined: bool,
    /// Whether the tester has secrets, and so runs only approved code.
    pub has_secrets: bool,
    /// Whether the reviewers hold the check too, as in the charter of a team.
    pub reviewers_test: bool,
    /// How many directories the check has. 0 stands for a new one for each job.
    pub parallel: u8,
    pub jobs: usize,
    pub reviews_per_day: u32,
    pub hears_disputes: bool,
    /// Whether `r1` has an honest stand-in.
    pub has_stand_in: bool,
    /// The author that the panel takes for its mirror.
    pub mirror: Option<&'static str>,
    /// Whether the reviewers are the models of a team. The owner then approves, and a box votes.
    pub is_team: bool,
}

impl Default for Setup {
    fn default() -> Self {
        Self {
            reviewers: 3,
            has_check: true,
            is_confined: true,
            has_secrets: false,
            reviewers_test: false,
            parallel: 0,
            jobs: 8,
            reviews_per_day: 300,
            hears_disputes: false,
            has_stand_in: false,
            mirror: None,
            is_team: false,
        }
    }
}

/// What has become of a change, according to the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Fate {
    Landed,
    Withdrawn,
    /// A notice leaves it to the owner, for this reason.
    Owner(String),
    /// A reviewer objects.
    Rejected,
    FailedCheck,
    /// A notice says that its check has no result.
    Unchecked,
    /// Nothing names who must act.
    Open,
}

pub(crate) struct World {
    pub setup: Setup,
    pub machine: Machine,
    pub process: Process,
    /// The ledger in the clone of the authors, as of their last command.
    pub clone: Ledger,
    /// Whether the authors renew their changes, as those of a team and older clients do.
    pub authors_wait: bool,
    pub changes: Vec<EntryId>,
    /// When the planner forgot something for a good reason: it was restarted, or a reviewer paused.
    pub restarts: Vec<i64>,
}

pub(crate) fn member(text: &str, kind: MemberKind, vote: bool, holds_check: bool) -> Member {
    Member {
        domain: name(text),
        key: keys_of(&name(text)).1,
        kind,
        name: name(text),
        roles: Vec::from_iter(holds_check.then(|| name("tester"))),
        vote,
    }
}

pub(crate) fn condition(text: &str, by: Holders) -> Condition {
    Condition {
        by,
        charter: false,
        count: 1,
        name: name(text),
        not_author: false,
        paths: Vec::new(),
        refs: Vec::new(),
    }
}

/// Returns the edit that adds a check with a command.
fn requiring(check: &str) -> CharterEdit {
    let holders = Condition {
        not_author: true,
        ..condition(check, Holders::Role(name("tester")))
    };
    let run = CharterEdit::Run(name(check), format!("make {check}"));
    CharterEdit::Several(vec![CharterEdit::Check(holders), run])
}

pub(crate) fn review(proposal: EntryId, verdict: Verdict) -> Statement {
    Statement::Review(Review {
        evidence: Vec::new(),
        proposal,
        text: "by hand".to_owned(),
        verdict,
    })
}

impl Setup {
    pub(crate) fn reviewer_names(&self) -> Vec<MemberName> {
        Vec::from_iter((1..=self.reviewers).map(|n| name(&format!("r{n}"))))
    }

    fn charter_of_team(&self) -> Charter {
        let mut members = vec![member(OWNER, MemberKind::Human, false, false)];
        members.push(member(BOX, MemberKind::Agent, true, false));
        members.extend(AUTHORS.map(|author| member(author, MemberKind::Agent, false, false)));
        for model in self.reviewer_names() {
            members.push(Member {
                roles: vec![name(READS_FIRST)],
                ..member(model.as_str(), MemberKind::Agent, false, false)
            });
        }
        let hers = Some(ApprovalRule::new(
            Some(Holders::Member(name(OWNER))),
            1,
            false,
        ));
        let mut policy = Policy::default();
        policy.history = History::Linear;
        policy.objections = true;
        policy.approval = Approval::new(hers.clone(), hers);
        let parts = (members, vec![MAIN.parse().unwrap()], Vec::new());
        let rules = (RulesInput::default(), Workflow::default(), policy);
        assemble_in(Version::FIVE, parts, rules).unwrap()
    }

    fn charter(&self) -> Charter {
        if self.is_team {
            return self.charter_of_team();
        }
        let mut members = vec![member(OWNER, MemberKind::Human, false, true)];
        members.push(member(TESTS, MemberKind::Ci, false, true));
        members.extend(AUTHORS.map(|it| member(it, MemberKind::Agent, false, false)));
        for it in self.reviewer_names() {
            members.push(member(
                it.as_str(),
                MemberKind::Agent,
                true,
                self.reviewers_test,
            ));
        }
        let by = Holders::Member(name(OWNER));
        let on_charter = Condition {
            charter: true,
            ..condition("charter", by.clone())
        };
        let on_paths = Condition {
            paths: parse_paths(&["/.github/".to_owned()]).unwrap(),
            ..condition(OWNER, by.clone())
        };
        let rules = RulesInput {
            requirements: vec![on_charter, on_paths],
            ..RulesInput::default()
        };
        let mut policy = Policy::default();
        (policy.history, policy.objections) = (History::Linear, true);
        policy.overriders = Some(by);
        let parts = (members, vec![MAIN.parse().unwrap()], Vec::new());
        let rules = (rules, Workflow::default(), policy);
        let charter = assemble_in(Version::THREE, parts, rules).unwrap();
        if !self.has_check {
            return charter;
        }
        requiring(TESTS)
            .apply(&charter, None, |_| Vec::new())
            .unwrap()
    }

    pub(crate) fn roster(&self) -> Roster {
        let mut testers = BTreeMap::new();
        if self.has_check {
            for member in self.reviewer_names().into_iter().chain([name(TESTS)]) {
                let is_reviewer = member.as_str() != TESTS;
                let environment = TestEnvironment {
                    is_confined: self.is_confined,
                    blocks_sockets: true,
                    has_secrets: self.has_secrets && !is_reviewer,
                    has_fixed_directories: self.parallel > 0,
                    parallel: self.parallel.try_into().ok(),
                };
                testers.insert(member, Tester::new(environment, is_reviewer));
            }
        }
        Roster {
            reads_first: self.is_team,
            reviewers: self.reviewer_names().into_iter().collect(),
            with_stand_in: self.has_stand_in.then(|| name("r1")).into_iter().collect(),
            hears_disputes: self.hears_disputes,
            testers,
            main_tester: self.has_check.then(|| name(TESTS)),
            mirror: self.mirror.map(name),
            reviews_per_day: self.reviews_per_day,
            wait_for_reviewer: minutes(10),
        }
    }
}

impl Machine {
    /// Returns a machine with honest programs, at the start of a run.
    pub(crate) fn new(ledger: Ledger, seed: u64) -> Self {
        Self {
            disk: Disk {
                ledger,
                verdicts: BTreeMap::new(),
                rejections: Vec::new(),
                runs: BTreeMap::new(),
                timers: BTreeMap::new(),
                forced_main: None,
                with_bug: BTreeSet::new(),
            },
            power: Power::default(),
            programs: Programs {
                dice: Dice::new(!seed),
                habits: BTreeMap::new(),
                stand_in: Habit::Honest,
                suite: Suite::Sound,
                slowness: Duration::ZERO,
                qualities: BTreeMap::new(),
                broken_heads: BTreeSet::new(),
                remark: "",
                findings: BTreeMap::new(),
                run_time: None,
                command_runs: 0,
                has_failed_wrongly: false,
                passes: None,
            },
            new_keys: Vec::new(),
            is_connected: true,
            syncs: 0,
            is_full: false,
            unsaved: BTreeMap::new(),
            now: EPOCH,
            runs: Vec::new(),
            events: Vec::new(),
        }
    }
}

impl World {
    pub(crate) fn new(setup: Setup, seed: u64) -> Self {
        let ledger = Ledger::new(&name(OWNER), setup.charter());
        let mut machine = Machine::new(ledger.clone(), seed);
        machine.programs.passes = (setup.parallel > 0).then(BTreeMap::new);
        Self {
            setup,
            machine,
            process: Process::new(setup.roster(), setup.jobs, EPOCH),
            clone: ledger,
            authors_wait: true,
            changes: Vec::new(),
            restarts: Vec::new(),
        }
    }

    pub(crate) fn tally(&self) -> &Tally {
        self.machine.tally()
    }

    pub(crate) fn set_habit(&mut self, reviewer: &str, habit: Habit) {
        self.machine.programs.habits.insert(name(reviewer), habit);
    }

    /// Lets time pass.
    pub(crate) fn run_for(&mut self, time: Duration) {
        let (end, mut steps) = (self.machine.now + millis(time), 0);
        while let Some(wake) = self.process.next_wake().filter(|it| *it <= end) {
            steps = if wake > self.machine.now {
                0
            } else {
                steps + 1
            };
            assert!(steps < STEPS_AT_ONCE, "the panel never rests");
            self.machine.now = wake.max(self.machine.now);
            self.wake();
        }
        self.machine.now = end;
    }

    fn wake(&mut self) {
        if self.process.step(&mut self.machine).is_err() {
            self.restart();
        }
        if self.authors_wait && self.clone.len() != self.machine.disk.ledger.len() {
            self.sync_authors();
        }
    }

    /// Each author fetches, and renews her changes. The box of a team votes too.
    pub(crate) fn sync_authors(&mut self) {
        for member in AUTHORS.into_iter().chain(self.setup.is_team.then_some(BOX)) {
            self.act(member, |writer| drop(vote_and_renew(writer).unwrap()));
        }
    }

    /// Returns the milliseconds since the start.
    pub(crate) fn elapsed(&self) -> i64 {
        self.machine.now - EPOCH
    }

    pub(crate) fn has_open_charter(&self) -> bool {
        let mut unsettled = self.tally().unsettled();
        unsettled.any(|it| it.slot.subject.is_charter())
    }

    /// Returns what the ledger says about each version of a change.
    pub(crate) fn describe(&self, id: EntryId) -> String {
        let reports = self.tally().versions(id).map(|it| self.tally().report(it));
        format!("{:?}", Vec::from_iter(reports))
    }

    /// Ends the process, and starts another one.
    pub(crate) fn restart(&mut self) {
        let new = Process::new(self.setup.roster(), self.setup.jobs, self.machine.now);
        std::mem::replace(&mut self.process, new).kill(&mut self.machine);
        self.machine.power.fail_after(None);
        self.restarts.push(self.machine.now);
    }

    /// Puts an older copy of the panel's files back. Before the panel signs, it takes in the clone.
    pub(crate) fn restore(&mut self, backup: Disk) {
        self.machine.disk = backup;
        self.machine.disk.ledger.take_in(&self.clone);
        self.restart();
    }

    /// Runs a command of a person or an author. It fetches, and its push wakes the panel.
    fn act<T>(&mut self, member: &str, command: impl FnOnce(&mut SimWriter) -> T) -> T {
        let before = self.machine.disk.ledger.len();
        let mut writer = self.machine.writer(&name(member), Power::default());
        let result = command(&mut writer);
        self.machine.close(writer, false);
        self.clone = self.machine.disk.ledger.clone();
        if self.clone.len() != before {
            self.process.wake_at(self.machine.now);
        }
        result
    }

    /// Signs statements. Returns `None` if they would not count.
    pub(crate) fn say(&mut self, member: &str, statements: Vec<Statement>) -> Option<EntryId> {
        self.act(member, |writer| writer.append(statements, None).ok()?)
    }

    pub(crate) fn comment(&mut self, member: &str, proposal: EntryId, text: &str) {
        let text = text.to_owned();
        self.say(member, vec![Statement::Comment(Comment { proposal, text })]);
    }

    pub(crate) fn ask_for_retry(&mut self, member: &str, change: EntryId) {
        self.say(member, vec![Notice::Retry.on(change)]);
    }

    /// Returns a new change of the file `path`.
    pub(crate) fn draft(&mut self, title: &str, path: &str, quality: Quality) -> RefProposal {
        let digest = Digest::of(&self.machine.programs.qualities.len().to_le_bytes());
        self.machine.programs.qualities.insert(digest, quality);
        let main = self.machine.disk.main();
        let slot = self.tally().next_slot(&Subject::Ref(main.name.clone()));
        let mut touches = Vec::from_iter((quality == Quality::ForOwner).then(|| name(OWNER)));
        touches.extend(self.setup.has_check.then(|| name(TESTS)));
        RefProposal {
            base: slot.unwrap().base,
            because: Vec::new(),
            carries: Vec::new(),
            change: digest,
            from: Some(main.commit),
            name: main.name,
            renews: None,
            rewrite: false,
            state: digest,
            text: path.to_owned(),
            title: title.to_owned(),
            to: Some(commit(digest.bytes())),
            touches,
        }
    }

    /// Signs a proposal, which may replace another one.
    pub(crate) fn submit(
        &mut self,
        author: &str,
        change: RefProposal,
        old: Option<EntryId>,
    ) -> EntryId {
        let withdrawal = old.map(|proposal| Statement::Withdraw(Withdraw { proposal }));
        let id = self.act(author, |writer| {
            append_proposal(writer, change, withdrawal).unwrap()
        });
        self.changes.push(id);
        id
    }

    /// Proposes a change with a title and a file of its own.
    pub(crate) fn propose(&mut self, author: &str, quality: Quality) -> EntryId {
        let title = format!("change {}", self.changes.len());
        let change = self.draft(&title, &title, quality);
        self.submit(author, change, None)
    }

    pub(crate) fn revise(&mut self, old: EntryId, quality: Quality) -> EntryId {
        let author = self.tally().proposal(old).unwrap().author.clone();
        let RefProposal { title, text, .. } = self.tally().ref_change(old).unwrap().clone();
        let change = self.draft(&title, &text, quality);
        self.submit(author.as_str(), change, Some(old))
    }

    /// Proposes a charter with one more author.
    pub(crate) fn propose_charter(&mut self, proposer: &str) -> EntryId {
        let newcomer = format!("author{}", self.machine.disk.ledger.len());
        let edit = CharterEdit::AddMember(member(&newcomer, MemberKind::Agent, false, false));
        self.propose_edit(proposer, edit)
    }

    fn propose_edit(&mut self, proposer: &str, edit: CharterEdit) -> EntryId {
        let charter = edit.apply(self.machine.disk.ledger.charter(), None, |_| Vec::new());
        let proposal = CharterProposal {
            base: self.tally().charter_in_force(),
            charter: ProposedCharter::Known(Box::new(charter.unwrap())),
            text: String::new(),
            title: "Change the panel".to_owned(),
        };
        let statements = vec![Statement::ProposeCharter(proposal)];
        self.say(proposer, statements).unwrap()
    }

    /// The owner approves in the place of a quorum.
    pub(crate) fn approve_with_override(&mut self, proposal: EntryId) {
        let approval = review(proposal, Verdict::Approve);
        self.say(
            OWNER,
            vec![approval, Statement::Override(Override { proposal })],
        );
    }

    /// The owner reports a pass without a run.
    pub(crate) fn waive(&mut self, proposal: EntryId) {
        self.report_pass(OWNER, TESTS, proposal);
    }

    pub(crate) fn report_pass(&mut self, member: &str, check: &str, proposal: EntryId) {
        let report = CheckReport {
            evidence: Vec::new(),
            log: None,
            name: name(check),
            passed: true,
            proposal,
            text: String::new(),
        };
        self.say(member, vec![Statement::Check(report)]);
    }

    /// Changes the charter as `start --author` does.
    pub(crate) fn add_author(&mut self) {
        let charter = self.propose_charter(OWNER);
        self.approve_with_override(charter);
    }

    pub(crate) fn add_check(&mut self, check: &str) {
        self.edit_charter(requiring(check));
    }

    /// The owner changes the charter, and the panel decides that.
    pub(crate) fn edit_charter(&mut self, edit: CharterEdit) {
        let charter = self.propose_edit(OWNER, edit);
        self.approve_with_override(charter);
        self.run_for(Duration::from_secs(1));
        assert_eq!(self.fate(charter), Fate::Landed);
    }

    pub(crate) fn fate(&self, id: EntryId) -> Fate {
        let tally = self.tally();
        let version = tally.current_version(id);
        let mut comments = tally.versions(id).flat_map(|it| tally.comments(it));
        if tally.is_decided(version) || tally.deciding_batch(id).is_some() {
            Fate::Landed
        } else if tally.is_withdrawn(id) {
            Fate::Withdrawn
        } else if tally.version_that_cannot_pass(id).is_some() {
            Fate::FailedCheck
        } else if let Some(why) = needs_person(tally, id) {
            Fate::Owner(why)
        } else if tally
            .objections(version)
            .iter()
            .any(|it| it.is_about_this_change)
        {
            Fate::Rejected
        } else if comments
            .any(|(_, it)| matches!(Notice::parse(&it.text), Some(Notice::CouldNotCheck { .. })))
        {
            Fate::Unchecked
        } else {
            Fate::Open
        }
    }
}
