//! A team of two approvers whose rules ask every change for a second person and for tests.

use git_quorum_core::charter::Charter;
use git_quorum_core::id::{EntryId, ObjectFormat, Oid};
use git_quorum_core::ledger::{GenesisPayload, RefProposal, Succession};
use serde_json::{Value, json};
use testutils::lab::{self, Lab, NONCE, approve};

use super::borderline::with_tests;
use super::crew::{Crew, Mode, Name, first_charter};
use super::ledger::MAIN;
use super::project::Project;

pub const COMMAND: &str = "make test";

pub fn set_command(charter: &mut Value, command: &str) {
    charter["workflow"]["steps"][0]["run"] = json!(command);
}

impl Crew {
    /// Erin and Frank approve, and Erin may override.
    pub fn office() -> Self {
        let project = Project::with_rules(|plain| {
            let tested = with_tests(plain, 1, Some(COMMAND));
            let mut charter = json!(first_charter(&tested, Mode::Table, &["erin", "frank"]));
            charter["policy"]["objections"] = json!(true);
            charter["policy"]["override"] = json!({"member": "erin"});
            serde_json::from_value(charter).unwrap()
        });
        Self {
            project,
            mode: Mode::Table,
        }
    }

    /// Returns the agent that writes changes. It casts no vote that a decision needs.
    pub fn coder(&self) -> Name {
        self.project.ledger.voters[3]
    }

    pub fn test(&mut self, id: EntryId, has_run: bool) {
        let tester = self.project.ledger.voters[1];
        self.project.pass(tester, id, has_run);
    }

    pub fn land_tested(&mut self, id: EntryId, people: &[Name]) {
        self.test(id, true);
        self.land_proposal(id, people);
    }

    pub fn commit_of(&self, id: EntryId) -> Oid {
        self.project.ledger.change(id).to.unwrap()
    }

    /// Lets the agent propose one more commit on top of another proposal's.
    pub fn propose_on_top(&mut self, lower: EntryId) -> EntryId {
        let below = self.commit_of(lower);
        let commit = self.project.ledger.commit(Some(below), false);
        self.project.propose(self.coder(), MAIN, commit)
    }

    /// Lands proposals that have lost their slot as one batch, each with its approver.
    pub fn land_batch(&mut self, mut parts: Vec<(EntryId, Name)>) -> EntryId {
        parts.sort();
        for (id, approver) in &parts {
            self.say(approver, approve(*id));
        }
        let main = self.project.refs[MAIN];
        let ledger = &mut self.project.ledger;
        let ids = Vec::from_iter(parts.iter().map(|(id, _)| *id));
        let to = ids.iter().fold(main, |onto, id| ledger.merge(*id, onto));
        let proposal = RefProposal {
            title: RefProposal::batch_title(ids.len()),
            carries: ids,
            ..ledger.proposal(MAIN, Some(main), to)
        };
        let batch = ledger.propose(proposal);
        self.land_tested(batch, &[]);
        batch
    }

    /// Goes on in a new ledger with new voters, which this member creates.
    pub fn recover(&mut self, founder: Name, edit: impl FnOnce(&mut Value)) {
        let ledger = &mut self.project.ledger;
        let mut charter = json!(ledger.charter());
        ledger.voters = vec!["wim", "xia", "yan", "zoe"];
        let members = charter["members"].as_array_mut().unwrap();
        members.retain(|it| it["vote"] == false);
        members.extend(ledger.voters.iter().map(|it| json!(lab::voter(it))));
        edit(&mut charter);
        charter["removed"] = json!([]);
        let genesis = GenesisPayload {
            charter: serde_json::from_value::<Charter>(charter).unwrap(),
            member: lab::name(founder),
            nonce: NONCE,
            succeeds: Some(Succession {
                decided: ledger.lab.tally.last_decisions(),
                ledger: ledger.lab.ledger,
                text: "The voters are lost.".to_owned(),
            }),
            v: 5,
        };
        let successor = Lab::with_genesis(ObjectFormat::Sha1, &genesis);
        ledger.earlier = Some(std::mem::replace(&mut ledger.lab, successor));
        ledger.tick();
    }
}
