//! A panel with its forge, its owner and an author, and what can happen to them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::json;

use super::process::Process;
use super::site::{Site, WORKFLOW};
use crate::charter::{
    Charter, Condition, Holders, MemberKind, MemberName, Policy, ProposedCharter, Version, Workflow,
};
use crate::client::Timers;
use crate::client::charter::edit::CharterEdit;
use crate::client::charter::file::{RulesInput, assemble_in};
use crate::client::charter::forge::{ForgeEdit, with_forge_edits};
use crate::client::charter::workflow::parse_paths;
use crate::consensus::{Period, Tally};
use crate::id::{Digest, EntryId, Oid};
use crate::ledger::{
    Acknowledge, CharterProposal, CheckReport, Override, RefProposal, Revoke, Statement, Verdict,
};
use crate::service::forge::requests::view::OWN_BRANCH;
use crate::service::forge::requests::{CI_CHECK, RequestSettings};
use crate::service::simulator::panel::{
    EPOCH, Ledger, MAIN, OWNER, Power, TESTS, condition, member, millis, minutes, name, review,
};

/// The voters of the panel.
pub const VOTERS: [&str; 3] = ["r1", "r2", "r3"];
pub const PROPOSER: &str = "forge";
/// A fourth voter, whose key the panel does not have.
pub const LIAR: &str = "liar";
/// The member that makes local changes.
pub const AUTHOR: &str = "ann";

/// How many steps a panel may take at one moment.
const STEPS_AT_ONCE: usize = 100;

/// What the charter has.
#[derive(Debug, Clone, Copy, Default)]
pub struct Setup {
    pub has_liar: bool,
    pub has_objections: bool,
    /// Whether there is a check with a command beside the forge's CI.
    pub has_tests: bool,
}

pub struct World {
    pub setup: Setup,
    pub settings: RequestSettings,
    pub period: Period,
    pub ledger: Ledger,
    pub site: Site,
    /// Milliseconds since 1970.
    pub now: i64,
    /// `None` while the panel is off.
    pub process: Option<Process>,
    pub power: Power,
    /// The heads that the panel's clone has.
    pub fetched: BTreeSet<Oid>,
    /// The changes that each reviewer has read and remembers, each with the proposal that it read.
    pub readings: BTreeMap<(Digest, MemberName), EntryId>,
    /// The voters that sign tips, receipts and revocations.
    pub voters: Vec<MemberName>,
    /// The reviewers whose programs do not run.
    pub absent: BTreeSet<MemberName>,
    /// The requests whose last review by the owner is a rejection.
    pub rejected: BTreeSet<u64>,
    pub waived: BTreeSet<EntryId>,
    /// The heads that stayed green past a revocation, because the forge took no status.
    pub left_green: BTreeSet<Oid>,
    /// The vetoes that wait for a red status: the request, the proposal, and the end of the wait.
    vetoes: Vec<(u64, EntryId, i64)>,
}

impl Setup {
    fn charter(self, start: Oid) -> Charter {
        let mut members = vec![
            member(OWNER, MemberKind::Human, false, true),
            member(PROPOSER, MemberKind::Ci, false, true),
            member(TESTS, MemberKind::Ci, false, false),
            member(AUTHOR, MemberKind::Agent, false, false),
        ];
        let voters = VOTERS.into_iter().chain(self.has_liar.then_some(LIAR));
        members.extend(voters.map(|it| member(it, MemberKind::Agent, true, false)));
        let owner = Holders::Member(name(OWNER));
        let on_paths = Condition {
            paths: parse_paths(&["/.github/".to_owned()]).unwrap(),
            ..condition(OWNER, owner.clone())
        };
        let rules = RulesInput {
            requirements: vec![on_paths],
            checks: vec![condition(CI_CHECK, Holders::Role(name("tester")))],
            ..RulesInput::default()
        };
        let mut policy = Policy::default();
        policy.objections = self.has_objections;
        policy.overriders = Some(owner);
        let parts = (members, vec![MAIN.parse().unwrap()], Vec::new());
        let rules = (rules, Workflow::default(), policy);
        let mut charter = assemble_in(Version::THREE, parts, rules).unwrap();
        if self.has_tests {
            let check = CharterEdit::Check(condition(TESTS, Holders::Member(name(TESTS))));
            let run = CharterEdit::Run(name(TESTS), "make test".to_owned());
            let edit = CharterEdit::Several(vec![check, run]);
            charter = edit.apply(&charter, None, |_| Vec::new()).unwrap();
        }
        let name = MAIN.parse().unwrap();
        with_forge_edits(charter, &[ForgeEdit::ListBranch { name, start }]).unwrap()
    }
}

impl World {
    pub fn new(setup: Setup) -> Self {
        let site = Site::new();
        let ledger = Ledger::new(&name(OWNER), setup.charter(site.main));
        let settings = json!({
            "forge": {"kind": "github", "api": "", "owner": "team", "repository": "app"},
            "token_file": "",
            "expect": [WORKFLOW],
            "auto_merge": ["bot/*"],
            "mention": "@agent",
        });
        let mut world = Self {
            setup,
            settings: serde_json::from_value(settings).unwrap(),
            period: ledger.tally.periods().remove(0),
            ledger,
            site,
            now: EPOCH,
            process: None,
            power: Power::default(),
            fetched: BTreeSet::new(),
            readings: BTreeMap::new(),
            voters: VOTERS.map(name).into(),
            absent: BTreeSet::new(),
            rejected: BTreeSet::new(),
            waived: BTreeSet::new(),
            left_green: BTreeSet::new(),
            vetoes: Vec::new(),
        };
        world.restart();
        world
    }

    pub fn tally(&self) -> &Tally {
        &self.ledger.tally
    }

    /// Starts a process that knows nothing of the last one.
    pub fn restart(&mut self) {
        self.power.fail_after(None);
        self.process = Some(Process::new(self));
    }

    /// Lets time pass.
    pub fn run_for(&mut self, time: Duration) {
        let end = self.now + millis(time);
        let mut steps = 0;
        loop {
            self.sign_vetoes();
            let wake = self.process.as_ref().map(|it| it.next_wake(self));
            let times = wake.into_iter().chain(self.vetoes.iter().map(|it| it.2));
            let Some(next) = times.min().filter(|it| *it <= end) else {
                break;
            };
            steps = if next > self.now { 0 } else { steps + 1 };
            assert!(steps < STEPS_AT_ONCE, "the panel never rests");
            self.now = self.now.max(next);
            if let Some(mut process) = self.process.take() {
                process.step(self);
                self.process = Some(process);
            }
            if self.power.is_off() {
                self.restart();
            }
        }
        self.now = end;
    }

    /// Signs an entry. Returns `None` if a statement would not count.
    pub fn say(&mut self, member: &str, statements: Vec<Statement>) -> Option<EntryId> {
        let timers = Timers::new(None, BTreeMap::new());
        let ledger = &self.ledger;
        let mut writer = ledger.writer(&name(member), self.now, timers, Power::default());
        let id = writer.append(statements, None).ok()?;
        self.ledger = writer.into_parts().0.ledger;
        id
    }

    /// Returns the proposal of the change from a commit to a tree.
    pub fn proposal(&mut self, content: (Oid, Oid), title: &str) -> RefProposal {
        let rules = (self.ledger.charter(), &self.period);
        self.site.git.proposal(rules, content, title)
    }

    /// Returns the `from` and the `to` of a proposal.
    pub fn commits_of(&self, id: EntryId) -> (Oid, Oid) {
        let change = self.tally().ref_change(id).unwrap();
        (change.from.unwrap(), change.to.unwrap())
    }

    /// Returns the local change of a request and the panel's proposals for it, the oldest first.
    pub fn proposals(&self, number: u64) -> Vec<EntryId> {
        let tally = self.tally();
        let mut own = tally.proposals_of_request(&self.period, number);
        own.retain(|id| tally.proposal(*id).unwrap().proposer == name(PROPOSER));
        own.sort_by_key(|id| tally.dag().find(*id));
        let local = self.site.request(number).branch.strip_prefix(OWN_BRANCH);
        let local = local.map(|id| id.parse().unwrap());
        local.into_iter().chain(own).collect()
    }

    /// The author proposes a change of one line from her clone.
    pub fn propose_locally(&mut self, line: &str, text: &str) -> EntryId {
        let from = self.site.main;
        let commit = self.site.git.edit(from, line, text);
        let proposal = self.proposal((from, self.site.git.tree(commit)), "Tell @somebody");
        self.say(AUTHOR, vec![proposal.into()]).unwrap()
    }

    /// The owner reviews the last proposal of a request, if it has one.
    pub fn owner_reviews(&mut self, number: u64, verdict: Verdict) {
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
    pub fn waive(&mut self, proposal: EntryId) {
        let report = CheckReport {
            evidence: Vec::new(),
            log: None,
            name: name(CI_CHECK),
            passed: true,
            proposal,
            text: String::new(),
        };
        self.waived.insert(proposal);
        self.say(OWNER, vec![Statement::Check(report)]).unwrap();
    }

    /// The owner accepts all gaps.
    pub fn acknowledge(&mut self) {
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
    pub fn change_charter(&mut self) {
        let newcomer = format!("author{}", self.ledger.len());
        let edit = CharterEdit::AddMember(member(&newcomer, MemberKind::Agent, false, false));
        let charter = edit.apply(self.ledger.charter(), None, |_| Vec::new());
        let proposal = CharterProposal {
            base: self.tally().charter_in_force(),
            charter: ProposedCharter::Known(Box::new(charter.unwrap())),
            text: String::new(),
            title: "Add a member".to_owned(),
        };
        let statements = vec![Statement::ProposeCharter(proposal)];
        let proposal = self.say(OWNER, statements).unwrap();
        let approval = review(proposal, Verdict::Approve);
        let statements = vec![approval, Statement::Override(Override { proposal })];
        self.say(OWNER, statements).unwrap();
    }
}
