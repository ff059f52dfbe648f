//! Random ledgers about acceptance in format version 2: cited answers, checks on batches, earlier
//! authors, and charters that change meanwhile.
//!
//! Members a, b and c decide, and e has no vote. Member d prevotes proposals on branches that
//! nobody builds on. So the verdict on each of its prevotes shows whether a proposal is accepted.

use git_quorum_core::charter::{Charter, ProposedCharter};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{CharterProposal, RefProposal, Statement};
use serde_json::json;

use crate::lab::*;
use crate::rng::Rng;

const QUORUM: [&str; 3] = ["a", "b", "c"];
const AUTHORS: [&str; 4] = ["a", "b", "c", "e"];

struct Team {
    rng: Rng,
    lab: Lab,
    /// The decided answer, if there is one.
    answers: Vec<EntryId>,
    /// The valid proposals of main that are not decided.
    open: Vec<EntryId>,
}

/// Returns the random ledger of a seed.
pub fn ledger(seed: u64) -> Lab {
    let mut rng = Rng::new(seed);
    let lab = Lab::found("a", first_charter(&mut rng));
    let mut team = Team {
        rng,
        lab,
        answers: vec![],
        open: vec![],
    };
    if team.rng.chance(30) {
        let question = team.say("a", vec![ask(0)]);
        team.answers = vec![team.decide(answer(question, question, 0))];
    }
    for _ in 0..3 {
        team.propose();
    }
    team.review();
    let base = team.decide(propose(team.lab.ledger, 9));
    let firsts = team.open.clone();
    let mut steps = [0, 1, 2];
    team.rng.shuffle(&mut steps);
    for step in steps {
        match step {
            0 => team.change_charter(),
            _ => team.carry(base, &firsts),
        }
        team.review();
    }
    team.lab
}

fn first_charter(rng: &mut Rng) -> Charter {
    let five = charter_with_steps(&["a", "b", "c", "d", "e"]);
    let four = edited(&five, "/members/4/vote", json!(false));
    let mut charter = edited(&four, "/rules/quorum", json!(3));
    if rng.chance(60) {
        charter = charter.upgraded();
    }
    for _ in 0..rng.below(3) {
        charter = varied(rng, &charter);
    }
    charter
}

/// Returns a charter of the same version with one random setting.
fn varied(rng: &mut Rng, charter: &Charter) -> Charter {
    let settings = if charter.version().has_workflow { 7 } else { 4 };
    match rng.below(settings) {
        0 => edited(charter, "/members/4/domain", json!(rng.pick(&AUTHORS))),
        1 => edited(charter, "/rules/requirements/0/not_author", json!(false)),
        2 => edited(charter, "/rules/requirements/0/count", json!(1)),
        3 => edited(charter, "/rules/checks/0/paths", json!(["**"])),
        4 => edited(charter, "/workflow/lines", json!(["/src/"])),
        _ => asking_for_answer(charter),
    }
}

impl Team {
    /// Adds an entry that builds on everything but the prevotes of d.
    fn say(&mut self, member: &str, said: Vec<Statement>) -> EntryId {
        let mut parents = vec![if member == "d" {
            self.lab.ledger
        } else {
            self.lab.tip(member)
        }];
        for tip in AUTHORS.map(|author| self.lab.tip(author)) {
            if tip != self.lab.ledger && !parents.contains(&tip) {
                parents.push(tip);
            }
        }
        let charter = self.lab.tally.charter_in_force();
        self.lab.entry(member, charter, &parents, said)
    }

    fn charter(&self) -> Charter {
        let tally = &self.lab.tally;
        tally
            .dag()
            .charter(tally.charter_in_force())
            .unwrap()
            .charter
            .clone()
    }

    fn decide(&mut self, proposal: Statement) -> EntryId {
        let id = self.say("a", vec![proposal]);
        for said in [approve(id), prevote(id, 0)] {
            for member in QUORUM {
                self.say(member, vec![said.clone()]);
            }
        }
        let charter = self.lab.tally.charter_in_force();
        for member in QUORUM {
            self.say(member, vec![self.lab.precommit(member, charter, id, 0)]);
        }
        assert!(self.lab.tally.is_decided(id));
        id
    }

    fn keep_if_valid(&mut self, proposal: EntryId) {
        if self.lab.tally.proposal(proposal).is_some() {
            self.open.push(proposal);
        }
    }

    /// Proposes one of a few changes, sometimes without knowing what others have proposed.
    fn propose(&mut self) {
        let (member, genesis) = (self.rng.pick(&AUTHORS), self.lab.ledger);
        let mut touches = vec!["design", "tests"];
        touches.retain(|_| self.rng.chance(70));
        let Statement::Propose(mut change) = propose_touching(genesis, 1, &touches) else {
            panic!()
        };
        change.change = Digest::of(self.rng.pick(&["", "x", "x", "x", "y"]).as_bytes());
        change.rewrite = self.rng.chance(5);
        if self.rng.chance(80) {
            change.because.clone_from(&self.answers);
        }
        let said = vec![Statement::Propose(change)];
        let id = if self.rng.chance(30) {
            self.lab
                .entry(member, genesis, &[self.lab.tip(member)], said)
        } else {
            self.say(member, said)
        };
        self.keep_if_valid(id);
    }

    /// Renews one of the first versions on the decision `base`, or makes a batch of two.
    fn carry(&mut self, base: EntryId, firsts: &[EntryId]) {
        if firsts.is_empty() {
            return;
        }
        let (one, other) = (self.rng.pick(firsts), self.rng.pick(firsts));
        let tally = &self.lab.tally;
        let mut member = tally.proposal(one).unwrap().proposer.to_string();
        let mut change = RefProposal {
            base,
            from: tally.ref_change(base).unwrap().to,
            to: Some(Oid::new([0xee; 20])),
            ..tally.ref_change(one).unwrap().clone()
        };
        if one == other {
            change.renews = Some(one);
        } else {
            change.carries = vec![one.min(other), one.max(other)];
            change.title = RefProposal::batch_title(2);
            change.because.clear();
            member = self.rng.pick(&AUTHORS).into();
        }
        let id = self.say(&member, vec![Statement::Propose(change)]);
        self.keep_if_valid(id);
    }

    /// Decides the upgrade or another setting. Then e approves under the old charter.
    fn change_charter(&mut self) {
        let (base, before) = (self.lab.tally.charter_in_force(), self.charter());
        let next = if before.version().has_workflow {
            varied(&mut self.rng, &before)
        } else {
            before.upgraded()
        };
        self.decide(Statement::ProposeCharter(CharterProposal {
            base,
            charter: ProposedCharter::Known(Box::new(next)),
            text: String::new(),
            title: "charter".to_owned(),
        }));
        let late = self
            .open
            .last()
            .map(|id| approve(*id))
            .into_iter()
            .collect();
        let parents = self.lab.above("e", &[self.lab.tip("a")]);
        self.lab.entry("e", base, &parents, late);
    }

    /// Members approve, check and comment at random. Then d prevotes the latest proposals.
    fn review(&mut self) {
        let (open, version) = (self.open.clone(), self.charter().version());
        for member in AUTHORS {
            let mut said = Vec::new();
            for id in &open {
                if self.rng.chance(if member == "e" { 20 } else { 85 }) {
                    said.push(approve(*id));
                }
                if self.rng.chance(45) {
                    said.push(pass_tests(*id));
                }
                if version.has_comments && self.rng.chance(5) {
                    said.push(comment_on(*id));
                }
            }
            self.say(member, said);
        }
        for id in open.iter().rev().take(3) {
            self.say("d", vec![prevote(*id, 0)]);
        }
    }
}
