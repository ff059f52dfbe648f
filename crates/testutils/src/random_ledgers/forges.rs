//! Random ledgers about format version 4: forge proposals, the five statements about them, and
//! charters that change modes, accounts and owners meanwhile.
//!
//! Members a, b and c decide. Members e and f have no vote. Member d votes at random, so the verdicts
//! on its prevotes and tips show what is accepted.

use git_quorum_core::charter::{Charter, ProposedCharter};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{CharterProposal, RefProposal, Statement, Tip, Verdict};
use serde_json::json;

use crate::lab::forge::*;
use crate::lab::*;
use crate::rng::Rng;

const QUORUM: [&str; 3] = ["a", "b", "c"];
const MEMBERS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
const ACCOUNTS: [&str; 3] = ["1", "2", "3"];
const OTHER_BRANCH: &str = "refs/heads/x";

struct Team {
    rng: Rng,
    lab: Lab,
    /// The charters that were in force, the first one first.
    charters: Vec<EntryId>,
    /// An entry that knows the decision of each charter.
    settled: EntryId,
    /// The proposals for refs, valid or not.
    proposals: Vec<EntryId>,
}

/// Returns the random ledger of a seed.
pub fn ledger(seed: u64) -> Lab {
    let mut rng = Rng::new(seed);
    let lab = Lab::found("a", first_charter(&mut rng));
    let mut team = Team {
        rng,
        charters: vec![lab.ledger],
        settled: lab.ledger,
        lab,
        proposals: vec![],
    };
    team.propose();
    if !team.charter().version().has_forge {
        team.change_to(in_version_4(team.charter()));
        team.change_to(on_forge(team.charter(), START));
    }
    for step in 0..30 {
        match team.rng.below(100) {
            _ if step == 14 || step == 24 => team.change_charter(),
            0..20 => team.propose(),
            20..35 => team.approve_together(),
            35..42 => team.revoke_together(),
            42..60 => team.speak_as_owner(),
            _ => {
                let member = team.rng.pick(&MEMBERS);
                let said = (0..3).map(|_| team.statement()).collect();
                team.say_somehow(member, said);
            }
        }
    }
    team.lab
}

fn first_charter(rng: &mut Rng) -> Charter {
    let mut charter = in_version_3(&charter_with_steps(&MEMBERS));
    for (pointer, value) in [
        ("/members/4/vote", json!(false)),
        ("/members/5/vote", json!(false)),
        ("/rules/quorum", json!(3)),
        ("/rules/own_approval_counts", json!(rng.chance(60))),
        ("/protect", json!(["refs/heads/*"])),
        ("/policy/objections", json!(true)),
        ("/policy/override", json!({"member": "e"})),
    ] {
        charter = edited(&charter, pointer, value);
    }
    if rng.chance(15) {
        return charter;
    }
    with_random_accounts(rng, &on_forge(&charter, START))
}

fn with_random_accounts(rng: &mut Rng, charter: &Charter) -> Charter {
    let listed = ["1", "2"].map(|it| json!({"account": it, "member": rng.pick(&MEMBERS[..5])}));
    edited(charter, "/forge/accounts", json!(listed))
}

impl Team {
    fn charter(&self) -> &Charter {
        let tally = &self.lab.tally;
        &tally
            .dag()
            .charter(tally.charter_in_force())
            .unwrap()
            .charter
    }

    /// Adds an entry that may lack the latest entries of others, or have an earlier charter. If
    /// that entry is refused, the member signs an ordinary one.
    fn say_somehow(&mut self, member: &str, said: Vec<Statement>) -> EntryId {
        let mut charter = self.lab.tally.charter_in_force();
        let mut parents = self.lab.above_all(member);
        let earlier = self.rng.pick(&self.charters);
        let may_go_back = earlier != charter && self.lab.tally.dag().version(earlier).has_forge;
        if may_go_back && self.rng.chance(35) {
            // The charter of a lane never goes back, so the member starts a fork.
            charter = earlier;
            let others = MEMBERS.iter().filter(|other| **other != member);
            parents = others.map(|other| self.lab.tip(other)).collect();
            parents.retain(|parent| *parent != self.lab.ledger);
            parents.insert(0, self.lab.ledger);
        }
        if self.rng.chance(15) {
            parents.truncate(1);
            if charter != self.lab.ledger {
                parents.push(self.settled);
            }
        }
        let payload = self.lab.payload(member, charter, &parents, said.clone());
        let made = self.lab.make(&payload);
        match self.lab.take(made) {
            Ok(id) => id,
            Err(_) => self.lab.say(member, said),
        }
    }

    /// Members a, b and c vote for a proposal. Some precommits may be left out.
    fn vote(&mut self, id: EntryId, precommits: usize) {
        for member in QUORUM {
            self.lab.say(member, vec![prevote(id, 0)]);
        }
        let charter = self.lab.tally.charter_in_force();
        for member in &QUORUM[..precommits] {
            let vote = self.lab.precommit(member, charter, id, 0);
            self.lab.say(member, vec![vote]);
        }
    }

    fn change_to(&mut self, next: Charter) {
        let said = CharterProposal {
            base: self.lab.tally.charter_in_force(),
            charter: ProposedCharter::Known(Box::new(next)),
            text: String::new(),
            title: "charter".to_owned(),
        };
        let id = self.lab.say("f", vec![said.into()]);
        self.lab.approvals(&QUORUM, id);
        self.vote(id, QUORUM.len());
        assert!(self.lab.tally.is_decided(id));
        self.charters.push(id);
        self.settled = self.lab.made.last().unwrap().id;
    }

    fn change_charter(&mut self) {
        let before = self.charter().clone();
        let both =
            ["refs/heads/main", OTHER_BRANCH].map(|it| json!({"ref": it, "start": commit(START)}));
        let owner = self.rng.pick(&["a", "e", "f"]);
        let next = match self.rng.below(100) {
            0..12 => in_direct_mode(&before),
            12..30 => on_forge(&before, self.rng.pick(&[START, 0xab])),
            30..45 => edited(&before, "/forge/branches", json!(both)),
            45..55 => with_random_accounts(&mut self.rng, &before),
            _ => edited(&before, "/policy/override", json!({"member": owner})),
        };
        self.change_to(next);
    }

    /// Returns mostly one of the latest proposals.
    fn recent(&mut self) -> EntryId {
        let among = if self.rng.chance(70) { 2 } else { 8 };
        let first = self.proposals.len().saturating_sub(among);
        self.rng.pick(&self.proposals[first..])
    }

    /// Returns one of a few commits.
    fn commit(&mut self) -> u8 {
        self.rng.pick(&[START, 0xab])
    }

    fn change(&mut self) -> RefProposal {
        let mut touches = vec!["design", "tests"];
        touches.retain(|_| self.rng.chance(30));
        let number = self.proposals.len() as u8 + 1;
        let Statement::Propose(mut change) = propose_touching(self.lab.ledger, number, &touches)
        else {
            panic!()
        };
        change.change = Digest::of(self.rng.pick(&["", "x", "x", "y", "z"]).as_bytes());
        if self.rng.chance(15) {
            change.name = OTHER_BRANCH.parse().unwrap();
        }
        let next = self.lab.tally.next_slot(&Subject::Ref(change.name.clone()));
        change.base = next.unwrap().base;
        if self.proposals.is_empty() {
            return change;
        }
        let mut earlier = vec![self.recent(), self.recent()];
        earlier.sort();
        match self.rng.below(100) {
            0..5 => change.base = earlier[0],
            5..8 => change.rewrite = true,
            8..11 => change.from = None,
            11..16 => change.renews = Some(earlier[0]),
            16..26 if earlier[0] != earlier[1] => {
                change.carries = earlier;
                change.title = RefProposal::batch_title(2);
            }
            _ => {}
        }
        change
    }

    /// Proposes a request, a follow-up or a local change.
    fn propose(&mut self) {
        let member = self.rng.pick(&["a", "a", "e", "f", "f"]);
        let mut said = vec![self.change().into()];
        if !self.charter().version().has_forge {
            self.proposals.push(self.lab.say(member, said));
            return;
        }
        let number = self.rng.pick(&[1, 2]);
        let account = self.rng.pick(&ACCOUNTS);
        let is_local = self.rng.chance(25);
        if !is_local {
            said.push(request(number, account));
        }
        if !self.proposals.is_empty() && self.rng.chance(40) {
            let old = self.recent();
            said.push(self.rng.pick(&[withdraw(old), receipt(old, START, 0xab)]));
        }
        let id = self.say_somehow(member, said);
        self.proposals.push(id);
        if is_local && self.rng.chance(60) {
            self.say_somehow("b", vec![late_request(id, number, account)]);
        }
    }

    fn approve_together(&mut self) {
        let id = self.recent();
        for member in ["a", "b", "c", "d"] {
            if self.rng.chance(90) {
                let said = vec![approve(id), pass_tests(id), tip_for(id, self.commit())];
                self.lab.say(member, said);
            }
        }
        if self.rng.chance(60) {
            let precommits = self.rng.pick(&[1, 3, 3]);
            self.vote(id, precommits);
        }
    }

    fn revoke_together(&mut self) {
        let id = self.recent();
        for member in QUORUM {
            let said = vec![tip(self.commit()), revoke(id, self.commit())];
            self.say_somehow(member, said);
        }
    }

    /// A member that is an owner under some charter vetoes, reviews or acknowledges.
    fn speak_as_owner(&mut self) {
        let member = self.rng.pick(&["e", "e", "e", "e", "a", "f"]);
        let id = self.recent();
        let paths = [self.rng.pick(&["NEWS", "NEWS", "keys"])];
        let mut said = vec![
            review(id, Verdict::Reject),
            veto(id, self.commit()),
            approve(id),
            acknowledge(Some(self.commit()), None, &paths),
            acknowledge(Some(START), Some(0xac), &paths),
            acknowledge(None, Some(0xac), &[]),
        ];
        said.retain(|_| self.rng.chance(45));
        self.say_somehow(member, said);
    }

    fn statement(&mut self) -> Statement {
        let id = self.recent();
        let value = self.commit();
        let of_other_branch = Tip {
            name: OTHER_BRANCH.parse().unwrap(),
            ..tip_of_main(self.rng.pick(&[None, Some(id)]), value)
        };
        self.rng.pick(&[
            tip(value),
            tip_for(id, value),
            of_other_branch.into(),
            revoke(id, value),
            receipt(id, value, 0xac),
            review(id, Verdict::Reject),
            approve(id),
            pass_tests(id),
            withdraw(id),
            prevote(id, 0),
        ])
    }
}
