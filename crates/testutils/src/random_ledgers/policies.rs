//! Random ledgers about format version 3: renewals by anybody, overrides, objections, and policies
//! that change meanwhile.
//!
//! Members a, b and c decide what f proposes. Members e and f have no vote. Member d prevotes on
//! branches that nobody builds on, so the verdicts on its prevotes show what is accepted.

use git_quorum_core::charter::{Charter, ProposedCharter};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{CharterProposal, RefProposal, Statement, Verdict};
use serde_json::json;

use crate::lab::*;
use crate::rng::Rng;

const QUORUM: [&str; 3] = ["a", "b", "c"];

struct Team {
    rng: Rng,
    lab: Lab,
    /// The members that propose and review at random.
    authors: Vec<&'static str>,
    /// The decision on main that renewals and batches build on.
    base: EntryId,
    /// An entry that knows every decision.
    settled: EntryId,
    /// The valid proposals of main that are not decided.
    open: Vec<EntryId>,
}

/// Returns the random ledger of a seed.
pub fn ledger(seed: u64) -> Lab {
    let mut rng = Rng::new(seed);
    let lab = Lab::found("a", first_charter(&mut rng));
    let mut team = Team {
        rng,
        authors: vec!["a", "b", "c", "e"],
        base: lab.ledger,
        settled: lab.ledger,
        lab,
        open: vec![],
    };
    team.base = team.decide(propose(team.lab.ledger, 9));
    team.propose_as("e");
    for step in 0..22 {
        match team.rng.below(100) {
            _ if step == 10 => team.change_charter(),
            0..3 => team.change_charter(),
            3..18 => {
                let member = team.rng.pick(&team.authors);
                team.propose_as(member);
            }
            18..34 => team.carry(),
            34..42 => team.approve_together(),
            42..54 => team.overrule_together(),
            _ => team.review(),
        }
        if step % 7 == 0 {
            team.probe();
        }
    }
    team.lab
}

fn first_charter(rng: &mut Rng) -> Charter {
    let mut charter = charter_with_steps(&["a", "b", "c", "d", "e", "f"]).upgraded();
    for (pointer, value) in [
        ("/members/4/vote", json!(false)),
        ("/members/5/vote", json!(false)),
        ("/rules/quorum", json!(3)),
    ] {
        charter = edited(&charter, pointer, value);
    }
    if rng.chance(15) {
        return charter;
    }
    charter = edited(&in_version_3(&charter), "/policy/objections", json!(true));
    let holder = rng.pick(&["a", "b", "e"]);
    charter = edited(&charter, "/policy/override", json!({"member": holder}));
    for _ in 0..rng.below(3) {
        charter = varied(rng, &charter);
    }
    charter
}

/// Returns a charter of version 3 with one random setting.
fn varied(rng: &mut Rng, charter: &Charter) -> Charter {
    let voter = rng.pick(&QUORUM);
    let (pointer, value) = rng.pick(&[
        ("/members/1/domain", json!("a")),
        ("/members/2/domain", json!("e")),
        ("/rules/requirements/0/count", json!(1)),
        ("/rules/own_approval_counts", json!(false)),
        ("/rules/carry_over", json!(!charter.rules().carry_over)),
        ("/policy/history", json!("linear")),
        ("/policy/lists", json!(["NEWS"])),
        ("/policy/lines_except", json!(["keys"])),
        ("/policy/objections", json!(!charter.policy().objections)),
        ("/policy/override", json!({"member": voter})),
        ("/policy/override", json!({"member": voter})),
        ("/policy/override", json!({"kind": "agent"})),
        ("/policy/override", json!(null)),
    ]);
    edited(charter, pointer, value)
}

impl Team {
    /// Adds an entry that builds on these entries. Member d starts a new branch each time.
    fn say_after(&mut self, member: &str, known: &[EntryId], said: Vec<Statement>) -> EntryId {
        let genesis = self.lab.ledger;
        let own = if member == "d" {
            genesis
        } else {
            self.lab.tip(member)
        };
        let mut parents = vec![own];
        for entry in known {
            if *entry != genesis && !parents.contains(entry) {
                parents.push(*entry);
            }
        }
        let charter = self.lab.tally.charter_in_force();
        self.lab.entry(member, charter, &parents, said)
    }

    /// Adds an entry that builds on everything but the prevotes of d.
    fn say(&mut self, member: &str, said: Vec<Statement>) -> EntryId {
        let tips = ["a", "b", "c", "e", "f"].map(|other| self.lab.tip(other));
        self.say_after(member, &tips, said)
    }

    /// Adds an entry about a proposal. Sometimes it does not know what others have said since.
    fn say_about(&mut self, member: &str, proposal: EntryId, mut said: Vec<Statement>) {
        if !self.charter().version().has_policy {
            said.retain(|s| !matches!(s, Statement::Override(_) | Statement::Overrule(_)));
        }
        if self.rng.chance(20) {
            self.say_after(member, &[self.settled, proposal], said);
        } else {
            self.say(member, said);
        }
    }

    fn charter(&self) -> &Charter {
        let tally = &self.lab.tally;
        &tally
            .dag()
            .charter(tally.charter_in_force())
            .unwrap()
            .charter
    }

    fn decide(&mut self, proposal: Statement) -> EntryId {
        let (id, charter) = (
            self.say("f", vec![proposal]),
            self.lab.tally.charter_in_force(),
        );
        let precommit = |member| self.lab.precommit(member, charter, id, 0);
        for (member, said) in [
            ("a", vec![approve(id)]),
            ("b", vec![approve(id)]),
            ("c", vec![approve(id), prevote(id, 0)]),
            ("a", vec![prevote(id, 0)]),
            ("b", vec![prevote(id, 0), precommit("b")]),
            ("c", vec![precommit("c")]),
            ("a", vec![precommit("a")]),
        ] {
            self.settled = self.say(member, said);
        }
        assert!(self.lab.tally.is_decided(id));
        id
    }

    fn keep_if_valid(&mut self, proposal: EntryId) {
        if self.lab.tally.proposal(proposal).is_some() {
            self.open.push(proposal);
        }
    }

    /// Returns mostly one of the latest proposals.
    fn recent(&mut self) -> EntryId {
        let among = if self.rng.chance(70) { 2 } else { 8 };
        self.rng
            .pick(&self.open[self.open.len().saturating_sub(among)..])
    }

    /// Proposes one of a few changes. Often the entry also withdraws an earlier proposal.
    fn propose_as(&mut self, member: &str) {
        let mut member = member.to_owned();
        let mut touches = vec!["design", "tests"];
        touches.retain(|_| self.rng.chance(35));
        let base = self
            .rng
            .pick(&[self.lab.ledger, self.lab.ledger, self.base]);
        let Statement::Propose(mut change) = propose_touching(base, 1, &touches) else {
            panic!()
        };
        change.change = Digest::of(self.rng.pick(&["", "x", "x", "y", "z"]).as_bytes());
        let mut said = vec![Statement::Propose(change)];
        if !self.open.is_empty() && member != "f" && self.rng.chance(65) {
            let old = self.recent();
            let tally = &self.lab.tally;
            let version = self.rng.pick(&[old, tally.first_version(old)]);
            let proposer = tally.proposal(version).unwrap().proposer.as_str();
            if self.authors.contains(&proposer) {
                member = proposer.to_owned();
            }
            said.push(withdraw(old));
        }
        let id = self.say(&member, said);
        self.keep_if_valid(id);
    }

    /// Any member renews a proposal, or makes a batch of two.
    fn carry(&mut self) {
        let (mut one, other) = (self.recent(), self.recent());
        if self.rng.chance(20) {
            one = self.open[0];
        }
        let tally = &self.lab.tally;
        let [one, other] = [one, other].map(|id| tally.first_version(id));
        let mut change = RefProposal {
            base: self.base,
            from: tally.ref_change(self.base).unwrap().to,
            to: Some(Oid::new([0xee; 20])),
            ..tally.ref_change(one).unwrap().clone()
        };
        if !change.carries.is_empty() {
            return;
        }
        if one == other || self.rng.chance(50) {
            change.renews = Some(one);
        } else {
            change.carries = vec![one.min(other), one.max(other)];
            change.title = RefProposal::batch_title(2);
        }
        let member = self.rng.pick(&self.authors);
        let id = self.say(member, vec![Statement::Propose(change)]);
        self.keep_if_valid(id);
    }

    /// Decides the upgrade, the removal of e, or another setting.
    fn change_charter(&mut self) {
        let (base, before) = (self.lab.tally.charter_in_force(), self.charter().clone());
        let next = if !before.version().has_policy {
            in_version_3(&before)
        } else if self.authors.contains(&"e") && self.rng.chance(20) {
            self.authors.pop();
            without_member(
                &edited(&before, "/policy/override", json!({"member": "a"})),
                "e",
            )
        } else {
            varied(&mut self.rng, &before)
        };
        self.decide(Statement::ProposeCharter(CharterProposal {
            base,
            charter: ProposedCharter::Known(Box::new(next)),
            text: String::new(),
            title: "charter".to_owned(),
        }));
    }

    fn approve_together(&mut self) {
        let id = self.recent();
        for member in self.authors.clone() {
            if self.rng.chance(90) {
                self.say_about(member, id, vec![approve(id), pass_tests(id)]);
            }
        }
    }

    /// One member rejects, and most members overrule it. Sometimes it rejects once more.
    fn overrule_together(&mut self) {
        // Only a change by a member without a vote leaves enough voters to overrule a voter.
        if self.rng.chance(60) {
            self.propose_as("f");
        }
        let (id, objector) = (*self.open.last().unwrap(), self.rng.pick(&self.authors));
        let reject = vec![review(id, Verdict::Reject)];
        self.say_about(objector, id, reject.clone());
        for member in self.authors.clone() {
            if self.rng.chance(if member == objector { 10 } else { 85 }) {
                self.say_about(member, id, vec![approve(id), overrule(objector, id)]);
            }
        }
        if self.rng.chance(40) {
            self.say_about(objector, id, reject);
        }
    }

    fn review(&mut self) {
        let (id, other) = (self.recent(), self.recent());
        let (mut member, objector) = (self.rng.pick(&self.authors), self.rng.pick(&self.authors));
        let [reject, abstain] = [Verdict::Reject, Verdict::Abstain].map(|word| review(id, word));
        let said = match self.rng.below(100) {
            0..12 => vec![approve(id), pass_tests(id)],
            12..32 => vec![reject],
            32..37 => vec![abstain],
            37..40 => [vec![abstain; 14 + self.rng.below(3)], vec![approve(id)]].concat(),
            40..45 => vec![
                reject.clone(),
                reject.clone(),
                reject.clone(),
                reject,
                abstain,
            ],
            45..62 => vec![withdraw(id)],
            62..68 => vec![approve(other), override_of(id), overrule(objector, id)],
            _ => {
                let charter = self.charter();
                let mut holders = self.authors.clone();
                holders.retain(|m| charter.may_override(&name(m)));
                if !holders.is_empty() {
                    member = self.rng.pick(&holders);
                }
                vec![approve(id), override_of(id)]
            }
        };
        self.say_about(member, id, said);
    }

    /// Member d prevotes the latest proposals.
    fn probe(&mut self) {
        for id in self.open.clone().into_iter().rev().take(3) {
            self.say("d", vec![prevote(id, 0)]);
        }
    }
}
