//! Random ledgers. Members mostly follow the rules, with liars, forks and charter changes among
//! them. A seed determines the bytes of a ledger.

mod colluding;
mod forges;
mod policies;
mod workflows;

use std::collections::BTreeSet;

use git_quorum_core::charter::{
    ApprovalRule, Charter, CharterRules, Condition, Holders, MemberKind, MemberName,
    ProposedCharter, Removal,
};
use git_quorum_core::consensus::{Draft, DueVote, Patience, Slot, Subject};
use git_quorum_core::id::{EntryId, ObjectFormat};
use git_quorum_core::ledger::{
    CharterProposal, CheckReport, Prevote, RefProposal, Statement, Verdict, Withdraw,
};

use self::colluding::Theme;
use crate::lab::*;
use crate::rng::Rng;

const NAMES: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];

/// The format versions of a ledger.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Versions {
    One,
    Two,
    Upgraded,
    Three,
    UpgradedToThree,
    Five,
}

struct Gen {
    versions: Versions,
    rng: Rng,
    lab: Lab,
    members: usize,
    proposals: Vec<EntryId>,
    questions: Vec<EntryId>,
    /// How often a member builds on less than it could, or on an older entry of its own.
    disorder: usize,
}

/// Returns the random ledger of version 1 of a seed.
pub fn ledger(seed: u64) -> Lab {
    ledger_in(Versions::One, seed)
}

/// Returns a random ledger that begins with version 2, or in which members vote for an upgrade.
pub fn ledger_of_version_2(seed: u64) -> Lab {
    match seed % 6 {
        0 => ledger_in(Versions::Two, seed),
        1 => ledger_in(Versions::Upgraded, seed),
        _ => workflows::ledger(seed),
    }
}

/// Returns a random ledger that begins with version 3, or in which members vote for an upgrade to it.
pub fn ledger_of_version_3(seed: u64) -> Lab {
    match seed % 8 {
        0 => ledger_in(Versions::Three, seed),
        1 => ledger_in(Versions::UpgradedToThree, seed),
        _ => policies::ledger(seed),
    }
}

/// Returns a random ledger that begins with version 4, or is upgraded to it.
pub fn ledger_of_version_4(seed: u64) -> Lab {
    forges::ledger(seed)
}

/// Returns a random ledger that begins with version 5, or in which members vote for upgrades to it.
pub fn ledger_of_version_5(seed: u64) -> Lab {
    match seed % 8 {
        0 => ledger_in(Versions::Five, seed),
        1..5 => colluding::ledger(Theme::Rules, seed),
        _ => colluding::ledger(Theme::Stacks, seed),
    }
}

/// Returns the charter in version 5, where one or two voters must approve, or members with a role.
fn with_rules(rng: &mut Rng, charter: &Charter) -> Charter {
    let five = forge::in_version_4(&with_policy(charter)).next_upgrade();
    let [changes, of_charters] = [rng.chance(50), false].map(|not_author| {
        let by = rng.pick(&[None, Some(Holders::Role(name("lead")))]);
        ApprovalRule::new(by, 1 + rng.below(2), not_author)
    });
    let approval = serde_json::json!({"changes": changes, "charter": of_charters});
    edited(&five.unwrap(), "/approval", approval)
}

/// Returns the charter in version 3, with objections and a holder of `override`.
fn with_policy(charter: &Charter) -> Charter {
    let holders = serde_json::json!({"member": charter.members()[0].name});
    let led = edited(&in_version_3(charter), "/policy/override", holders);
    edited(&led, "/policy/objections", true.into())
}

fn ledger_in(versions: Versions, seed: u64) -> Lab {
    let mut rng = Rng::new(seed);
    let members = 3 + rng.below(5);
    let first = random_charter(&mut rng, &NAMES[..members], &[], None);
    let lab = match versions {
        Versions::Two | Versions::UpgradedToThree => Lab::found("a", first.upgraded()),
        Versions::Three => Lab::found("a", with_policy(&first)),
        Versions::Five => Lab::found("a", with_rules(&mut rng, &first)),
        _ => Lab::found("a", first),
    };
    let disorder = rng.pick(&[0, 10, 30, 60]);
    let mut made = Gen {
        versions,
        rng,
        lab,
        members,
        proposals: vec![],
        questions: vec![],
        disorder,
    };
    let length = 20 + made.rng.below(40);
    made.proposal();
    made.proposal();
    let both = made.proposals.clone();
    for member in &NAMES[..members] {
        let said = both
            .iter()
            .filter(|_| made.rng.chance(85))
            .map(|p| approve(*p))
            .collect();
        made.entry(member, said);
    }
    made.pass(NAMES[members - 1], &both);
    match made.rng.below(3) {
        _ if matches!(versions, Versions::Upgraded | Versions::UpgradedToThree) => {
            made.hand_over(&both)
        }
        0 => made.hand_over(&both),
        1 => made.rivalry(&both),
        _ => {}
    }
    while made.lab.made.len() < length {
        made.step();
    }
    made.lab
}

/// Returns a charter of these members. It mostly keeps the requirements and checks of the one
/// before.
fn random_charter(
    rng: &mut Rng,
    members: &[&str],
    removed: &[Removal],
    before: Option<&Charter>,
) -> Charter {
    let plain = charter(members);
    let mut list = plain.members().to_vec();
    let observer = list.len() > 3 && rng.chance(15);
    let last = list.len() - 1;
    list[last].vote = !observer;
    let voters = list.iter().filter(|m| m.vote).count();
    let mut rules = plain.rules().clone();
    rules.quorum = git_quorum_core::charter::Threshold::of(voters).q;
    if rng.chance(15) {
        rules.quorum = voters.min(rules.quorum + 1);
    }
    rules.own_approval_counts = rng.chance(80);
    rules.carry_over = rng.chance(85);
    for member in &mut list {
        member.roles = vec![name("lead")];
    }
    list[last].kind = MemberKind::Ci;
    match before {
        Some(before) if rng.chance(85) => {
            rules.requirements = before.rules().requirements.clone();
            rules.checks = before.rules().checks.clone();
        }
        _ if rng.chance(25) => add_conditions(rng, &mut rules),
        _ => {}
    }
    let refs: &[&str] = rng.pick(&[
        &["refs/heads/main"][..],
        &["refs/heads/main", "refs/heads/x"],
        &["refs/heads/x"],
    ]);
    let refs = if removed.is_empty() && rng.chance(70) {
        &["refs/heads/main"][..]
    } else {
        refs
    };
    let protect = refs.iter().map(|p| p.parse().unwrap()).collect();
    Charter::new(list, protect, removed.to_vec(), rules).unwrap()
}

fn report(check: &str, passed: bool, proposal: EntryId) -> CheckReport {
    CheckReport {
        evidence: vec![],
        log: None,
        name: name(check),
        passed,
        proposal,
        text: String::new(),
    }
}

/// Adds a requirement, one for the charter, and a check.
fn add_conditions(rng: &mut Rng, rules: &mut CharterRules) {
    let of = |named: &str, by, charter, not_author| Condition {
        by,
        charter,
        count: 1,
        name: name(named),
        not_author,
        paths: vec![],
        refs: vec![],
    };
    let lead = || Holders::Role(name("lead"));
    rules.requirements = vec![of("lead", lead(), false, rng.chance(50))];
    if rng.chance(50) {
        rules
            .requirements
            .insert(0, of("charter", lead(), true, false));
    }
    rules.checks = vec![of("unit", Holders::Kind(MemberKind::Ci), false, false)];
}

impl Gen {
    /// The member reports that these proposals have passed the check, if there is one.
    fn pass(&mut self, member: &str, proposals: &[EntryId]) {
        let charter = self.lab.tally.charter_in_force();
        let node = self.lab.tally.dag().charter(charter);
        if node.is_some_and(|node| !node.charter.rules().checks.is_empty()) {
            let pass = |p: &EntryId| Statement::Check(report("unit", true, *p));
            let said = proposals.iter().map(pass).collect();
            let parents = self.lab.above_all(member);
            self.add(member, charter, &parents, said);
        }
    }

    /// Returns mostly what a change of main touches, and sometimes something else.
    fn touched(&mut self) -> Vec<MemberName> {
        let charter = self.lab.tally.charter_in_force();
        let node = self.lab.tally.dag().charter(charter);
        let main = "refs/heads/main".parse().unwrap();
        let conditions = node.map(|node| node.charter.conditions_for(&main));
        let mut names: Vec<_> = conditions
            .into_iter()
            .flatten()
            .map(|c| c.name.clone())
            .collect();
        names.sort();
        if self.rng.chance(90) {
            names
        } else {
            vec![name("lead")]
        }
    }

    fn step(&mut self) {
        let member = NAMES[self.rng.below(self.members)];
        match self.rng.below(100) {
            0..4 => self.proposal(),
            4..6 => self.charter_proposal(),
            6..11 => self.renewal(),
            11..13 => self.batch(),
            13..16 => self.question(),
            16..32 => {
                for member in NAMES {
                    self.honest(member);
                }
            }
            32..60 => self.honest(member),
            _ => {
                let said = (0..=self.rng.below(3))
                    .map(|_| self.statement(member))
                    .collect();
                self.entry(member, said);
            }
        }
    }

    fn some_charter(&mut self) -> EntryId {
        let known = |id: &EntryId| self.lab.tally.dag().charter(*id).is_some();
        let mut charters: Vec<_> = self.proposals.iter().copied().filter(known).collect();
        charters.push(self.lab.ledger);
        let in_force = self.lab.tally.charter_in_force();
        if self.rng.chance(85) && known(&in_force) {
            in_force
        } else {
            self.rng.pick(&charters)
        }
    }

    /// Returns parents: mostly everything there is, sometimes less, and sometimes an older entry of
    /// the member itself.
    fn parents(&mut self, member: &str) -> Vec<EntryId> {
        let dag = self.lab.tally.dag();
        let own = |id: &EntryId| {
            *id != self.lab.ledger && dag.entry(dag.find(*id).unwrap()).member == name(member)
        };
        let all: Vec<_> = self.lab.made.iter().map(|m| m.id).collect();
        if !self.rng.chance(self.disorder) {
            return self.lab.above_all(member);
        }
        let mut lane: Vec<_> = all.iter().copied().filter(own).collect();
        lane.push(self.lab.ledger);
        let first = if self.rng.chance(50) {
            self.lab.tip(member)
        } else {
            self.rng.pick(&lane)
        };
        let count = self.rng.below(4);
        let mut parents = vec![first];
        for _ in 0..count {
            let other = self.rng.pick(&all);
            if !parents.contains(&other) && (own(&first) || !own(&other)) {
                parents.push(other);
            }
        }
        parents
    }

    fn entry(&mut self, member: &str, mut said: Vec<Statement>) {
        let (charter, parents) = (self.some_charter(), self.parents(member));
        let may_amend =
            self.lab.tally.dag().version(charter).has_policy && !self.proposals.is_empty();
        if may_amend && self.rng.chance(30) {
            let (proposal, objector) = (self.recent_proposal(), self.rng.pick(&NAMES));
            said.extend(self.rng.chance(80).then(|| approve(proposal)));
            said.push(
                self.rng
                    .pick(&[override_of(proposal), overrule(objector, proposal)]),
            );
        }
        self.add(member, charter, &parents, said);
    }

    /// Adds an entry if it is valid in its place.
    fn add(&mut self, member: &str, charter: EntryId, parents: &[EntryId], said: Vec<Statement>) {
        let asks = matches!(said.first(), Some(Statement::Ask(_)));
        let proposes = said.first().is_some_and(Statement::proposes);
        let payload = self.lab.payload(member, charter, parents, said);
        let made = self.lab.make(&payload);
        let id = made.id;
        if self.lab.take(made).is_ok() {
            self.proposals.extend(proposes.then_some(id));
            self.questions.extend(asks.then_some(id));
        }
    }

    fn proposal(&mut self) {
        let mut bases = self.proposals.clone();
        bases.extend([self.lab.ledger; 2]);
        let decided = self
            .proposals
            .iter()
            .copied()
            .filter(|p| self.lab.tally.is_decided(*p));
        bases.extend(decided.flat_map(|p| [p; 3]).collect::<Vec<_>>());
        let (base, number) = (self.rng.pick(&bases), self.proposals.len() as u8 + 1);
        let Statement::Propose(mut p) = propose(base, number) else {
            return;
        };
        if self.versions == Versions::Five
            && let Some(lower) = self.lab.tally.ref_change(base)
        {
            p.from = lower.to;
        }
        p.touches = self.touched();
        p.because = self.cited();
        if self.rng.chance(15) {
            p.name = "refs/heads/x".parse().unwrap();
        }
        let member = NAMES[self.rng.below(self.members)];
        self.entry(member, vec![Statement::Propose(p)]);
    }

    /// Asks a question, or proposes an answer that all members approve.
    fn question(&mut self) {
        let member = NAMES[self.rng.below(self.members)];
        if self.questions.is_empty() || self.rng.chance(15) {
            self.entry(member, vec![ask(self.questions.len())]);
        }
        if self.questions.is_empty() {
            return;
        }
        let question = self.rng.pick(&self.questions);
        let subject = Subject::Question(question);
        let next = self.lab.tally.next_slot(&subject);
        let base = match self.rng.below(100) {
            0..70 => next.map_or(question, |slot| slot.base),
            70..85 => question,
            _ => self.rng.pick(&self.proposals),
        };
        let question = if self.rng.chance(10) {
            self.rng.pick(&self.proposals)
        } else {
            question
        };
        let count = self.proposals.len();
        self.entry(member, vec![answer(question, base, count)]);
        if let Some(answer) = self.proposals.get(count).copied() {
            let charter = self.lab.tally.charter_in_force();
            for member in NAMES {
                let parents = self.lab.above_all(member);
                self.add(member, charter, &parents, vec![approve(answer)]);
            }
            if self.rng.chance(30) {
                self.proposal();
            }
            for member in [NAMES, NAMES].concat() {
                self.honest(member);
            }
            if self.rng.chance(50) {
                self.proposal();
            }
        }
    }

    /// Returns answers that a proposal rests on: mostly none, and sometimes some that are not
    /// decided.
    fn cited(&mut self) -> Vec<EntryId> {
        let tally = &self.lab.tally;
        let is_answer = |id: &EntryId| {
            let content = tally.content_of(*id);
            content.is_some_and(|content| content.as_answer().is_some())
        };
        let answers: Vec<_> = self.proposals.iter().copied().filter(is_answer).collect();
        let decided = answers.iter().copied().filter(|id| tally.is_decided(*id));
        let decided: Vec<_> = decided.collect();
        let choice = if decided.is_empty() || self.rng.chance(40) {
            answers
        } else {
            decided
        };
        if choice.is_empty() || self.rng.chance(30) {
            return vec![];
        }
        vec![self.rng.pick(&choice)]
    }

    /// Proposes a change again on some decision, mostly as a tool would renew it.
    fn renewal(&mut self) {
        let tally = &self.lab.tally;
        let changes = self.proposals.iter().copied();
        let changes: Vec<_> = changes.filter(|p| tally.ref_change(*p).is_some()).collect();
        let decided = changes.iter().copied().filter(|p| tally.is_decided(*p));
        let decided: Vec<_> = decided.collect();
        if decided.is_empty() {
            return;
        }
        let (some, base) = (self.rng.pick(&changes), self.rng.pick(&decided));
        let tally = &self.lab.tally;
        let (first, last) = (tally.first_version(some), *decided.last().unwrap());
        let (renews, base) = match self.rng.below(100) {
            0..80 => (first, last),
            80..90 => (first, base),
            _ => (some, base),
        };
        let tally = &self.lab.tally;
        let (old, from) = (
            tally.ref_change(some).unwrap(),
            tally.ref_change(base).unwrap().to,
        );
        let mut p = old.clone();
        (p.base, p.from, p.renews) = (base, from, Some(renews));
        p.to = Some(oid_in(ObjectFormat::Sha1, self.proposals.len() as u8 + 1));
        let author = tally.proposal(some).map(|p| p.proposer.to_string());
        if self.rng.chance(5) {
            p.title.push('!');
        }
        let is_anybody = matches!(
            self.versions,
            Versions::Three | Versions::UpgradedToThree | Versions::Five
        );
        let author = author.filter(|_| self.rng.chance(if is_anybody { 40 } else { 95 }));
        let author = author.unwrap_or_else(|| NAMES[0].to_owned());
        self.entry(&author, vec![Statement::Propose(p)]);
        if self.rng.chance(60) {
            for member in NAMES {
                self.honest(member);
            }
        }
    }

    /// Proposes several changes at once on the last decision, mostly as a tool would carry them.
    fn batch(&mut self) {
        let tally = &self.lab.tally;
        let changes = self.proposals.iter().copied();
        let changes: Vec<_> = changes.filter(|p| tally.ref_change(*p).is_some()).collect();
        let Some(last) = changes.iter().rfind(|p| tally.is_decided(**p)) else {
            return;
        };
        let slot = Slot {
            base: *last,
            ..tally.proposal(*last).unwrap().slot.clone()
        };
        let mut parts = tally.candidates_for_batch(&slot);
        if parts.len() < 2 || self.rng.chance(20) {
            parts = changes.clone();
        }
        parts.retain(|_| self.rng.chance(70));
        parts.sort();
        parts.dedup();
        if parts.len() < 2 {
            return;
        }
        let base = self.lab.tally.ref_change(*last).unwrap();
        let batch = RefProposal {
            base: *last,
            because: vec![],
            from: base.to,
            renews: None,
            text: String::new(),
            title: format!("{} changes", parts.len()),
            carries: parts,
            to: Some(oid_in(ObjectFormat::Sha1, self.proposals.len() as u8 + 1)),
            ..base.clone()
        };
        let member = NAMES[self.rng.below(self.members)];
        self.entry(member, vec![Statement::Propose(batch)]);
        if self.rng.chance(70) {
            for member in NAMES {
                self.honest(member);
            }
        }
    }

    /// Proposes a charter under which everything that was proposed can still be decided.
    fn change_patience(&mut self) {
        let first = self.lab.tally.dag().charter(self.lab.ledger).unwrap();
        let first = first.charter.clone();
        let mut rules = first.rules().clone();
        rules.patience_seconds += 1;
        let (members, refs) = (first.members().to_vec(), first.protected().to_vec());
        let patient = Charter::new(members, refs, vec![], rules).unwrap();
        let next = match self.versions {
            Versions::One => patient,
            Versions::Two => patient.upgraded(),
            Versions::Upgraded => first.upgraded(),
            Versions::Three => with_policy(&patient),
            Versions::UpgradedToThree => in_version_3(&first),
            Versions::Five => with_rules(&mut self.rng, &patient),
        };
        let said = CharterProposal {
            base: self.lab.ledger,
            charter: ProposedCharter::Known(Box::new(next)),
            text: String::new(),
            title: "patience".into(),
        };
        let parents = self.lab.above_all("a");
        self.add(
            "a",
            self.lab.ledger,
            &parents,
            vec![Statement::ProposeCharter(said)],
        );
    }

    fn charter_proposal(&mut self) {
        let (base, member) = (self.some_charter(), NAMES[self.rng.below(self.members)]);
        let before = self.lab.tally.dag().charter(base).unwrap().charter.clone();
        let mut members: BTreeSet<&str> =
            before.members().iter().map(|m| m.name.as_str()).collect();
        let mut removed = before.removed().to_vec();
        let gone: BTreeSet<_> = removed.iter().map(|r| r.name.to_string()).collect();
        let joining = NAMES[self.rng.below(8)];
        if !gone.contains(joining) {
            members.insert(joining);
        }
        let leaving = NAMES[self.rng.below(8)];
        if members.len() > 3 && self.rng.chance(50) && members.remove(leaving) {
            let forgotten = self.rng.chance(20);
            let known = before.member(&name(leaving)).is_some();
            let removal = Removal {
                key: public_key(leaving),
                last: None,
                name: name(leaving),
            };
            removed.extend((known && !forgotten).then_some(removal));
            removed.sort_by(|a, b| a.name.cmp(&b.name));
        }
        let members: Vec<_> = members.into_iter().collect();
        let next = random_charter(&mut self.rng, &members, &removed, Some(&before));
        let version = before.version().number + 1;
        let charter = match self.rng.chance(3) {
            true => ProposedCharter::Newer {
                version,
                value: serde_json::json!({"v": version}),
            },
            false if before.version().has_approval => {
                ProposedCharter::Known(Box::new(with_rules(&mut self.rng, &next)))
            }
            false if before.version().has_policy && self.rng.chance(80) => {
                ProposedCharter::Known(Box::new(with_policy(&next)))
            }
            false if self.versions != Versions::One && self.rng.chance(80) => {
                ProposedCharter::Known(Box::new(next.upgraded()))
            }
            false => ProposedCharter::Known(Box::new(next)),
        };
        let said = CharterProposal {
            base,
            charter,
            text: String::new(),
            title: "charter".into(),
        };
        let parents = self.parents(member);
        self.add(
            member,
            base,
            &parents,
            vec![Statement::ProposeCharter(said)],
        );
        let Some(proposal) = self
            .proposals
            .last()
            .copied()
            .filter(|_| self.rng.chance(70))
        else {
            return;
        };
        for member in &NAMES[..self.members] {
            let parents = self.lab.above_all(member);
            self.add(member, base, &parents, vec![approve(proposal)]);
        }
    }

    /// Adds some rounds where all members prevote one of two rivals and some members precommit,
    /// with incomplete knowledge.
    fn rivalry(&mut self, both: &[EntryId]) {
        let charter = self.lab.ledger;
        for round in 0..2 + self.rng.below(2) as u32 {
            let favourite = self.rng.pick(both);
            for member in &NAMES[..self.members] {
                let choice = if self.rng.chance(70) {
                    favourite
                } else {
                    self.rng.pick(both)
                };
                self.entry(member, vec![prevote(choice, round)]);
            }
            for member in &NAMES[..self.rng.below(self.members)] {
                let vote = self.lab.precommit(member, charter, favourite, round);
                let vote = self.sometimes_unsigned(vote);
                self.entry(member, vec![vote]);
            }
        }
    }

    /// Adds prevotes, sometimes a decision, then a charter change, then approvals of the same
    /// proposals under the new charter.
    fn hand_over(&mut self, both: &[EntryId]) {
        let (old, everyone) = (self.lab.ledger, &NAMES[..self.members]);
        let favourite = self.rng.pick(both);
        for member in everyone {
            let choice = if self.rng.chance(85) {
                favourite
            } else {
                self.rng.pick(both)
            };
            let parents = self.lab.above_all(member);
            self.add(member, old, &parents, vec![prevote(choice, 0)]);
        }
        for member in &everyone[..self.rng.below(3) * everyone.len() / 2] {
            let (vote, parents) = (
                self.lab.precommit(member, old, favourite, 0),
                self.lab.above_all(member),
            );
            self.add(member, old, &parents, vec![vote]);
        }
        if self.rng.chance(70) {
            self.change_patience();
        } else {
            self.charter_proposal();
        }
        let change = *self.proposals.last().unwrap();
        for step in 0..3 {
            for member in everyone {
                let said = match step {
                    0 => approve(change),
                    1 => prevote(change, 0),
                    _ => self.lab.precommit(member, old, change, 0),
                };
                let parents = self.lab.above_all(member);
                self.add(member, old, &parents, vec![said]);
            }
        }
        let new = self.lab.tally.charter_in_force();
        for member in NAMES {
            let parents = self.lab.above_all(member);
            let said = both.iter().map(|p| approve(*p)).collect();
            self.add(member, new, &parents, said);
        }
        for member in NAMES {
            let parents = self.lab.above_all(member);
            let said = vec![prevote(self.rng.pick(both), 0)];
            self.add(member, new, &parents, said);
        }
    }

    /// Adds what the member's program would add without any patience. It approves something now and
    /// then.
    fn honest(&mut self, member: &str) {
        let (charter, parents) = (self.some_charter(), self.parents(member));
        let dag = self.lab.tally.dag();
        let indices: Vec<_> = parents.iter().map(|p| dag.find(*p).unwrap()).collect();
        let mut draft = Draft::new(&self.lab.tally, &name(member), charter, &indices);
        if self.rng.chance(40) {
            let proposal = self.recent_proposal();
            if draft.add(approve(proposal)).is_err() {
                return;
            }
        }
        for _ in 0..1 + self.rng.below(3) {
            let statement = match draft.due(&Patience::default()).vote {
                Some(DueVote::Prevote(proposal, round)) => {
                    Statement::Prevote(Prevote { proposal, round })
                }
                Some(DueVote::Precommit(proposal, round)) => {
                    self.lab.precommit(member, charter, proposal, round)
                }
                None => break,
            };
            draft
                .add(statement)
                .unwrap_or_else(|d| panic!("a vote that is due counts: {d:?}"));
        }
        let said = draft.statements().to_vec();
        if !said.is_empty() {
            self.add(member, charter, &parents, said);
        }
    }

    /// Takes the signature from one precommit in ten.
    fn sometimes_unsigned(&mut self, vote: Statement) -> Statement {
        match vote {
            Statement::Precommit(mut vote) if self.rng.chance(10) => {
                vote.signature = [0; 64];
                Statement::Precommit(vote)
            }
            vote => vote,
        }
    }

    /// Returns mostly one of the last two valid proposals.
    fn recent_proposal(&mut self) -> EntryId {
        let valid = |id: &EntryId| self.lab.tally.proposal(*id).is_some();
        let mut among: Vec<_> = self.proposals.iter().copied().filter(valid).collect();
        if among.is_empty() || self.rng.chance(7) {
            among = self.proposals.clone();
        }
        let last = among.len().min(if self.rng.chance(75) { 2 } else { 6 });
        self.rng.pick(&among[among.len() - last..])
    }

    fn statement(&mut self, member: &str) -> Statement {
        let proposal = self.recent_proposal();
        let round = self.rng.pick(&[0, 0, 0, 1, 1, 1, 2, 2, 3, u32::MAX]);
        match self.rng.below(100) {
            0..20 => approve(proposal),
            20..24 => review(
                proposal,
                self.rng.pick(&[Verdict::Reject, Verdict::Abstain]),
            ),
            24..32 => {
                let check = self.rng.pick(&["unit", "unit", "lint"]);
                Statement::Check(report(check, self.rng.chance(80), proposal))
            }
            32..34 => Statement::Withdraw(Withdraw { proposal }),
            34..70 => prevote(proposal, round),
            _ => {
                let charter = self.lab.tally.charter_in_force();
                let vote = self.lab.precommit(member, charter, proposal, round);
                self.sometimes_unsigned(vote)
            }
        }
    }
}
