//! Acts out a seeded history, and logs what happens to each commit as it happens. No fact here is
//! computed from the ledger.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement, Verdict};
use testutils::lab::{review, withdraw};
use testutils::rng::Rng;

use super::classes::{Fails, Protection, Step, Witnesses};
use super::ledger::{Ledger, MAIN, Refs};

const OTHER_REFS: [&str; 3] = ["refs/heads/release/1", "refs/tags/v1", "refs/tags/v2"];

/// An old tag that names a blob, as projects publish their signing keys.
const BLOB_TAG: &str = "refs/tags/v-key";

const ALL_REFS: [&str; 5] = [
    MAIN,
    "refs/tags/v0",
    OTHER_REFS[0],
    OTHER_REFS[1],
    OTHER_REFS[2],
];

pub type Statuses = BTreeSet<&'static str>;

/// What happened to one ref.
#[derive(Default)]
pub struct RefLog {
    /// How each commit came in last. It has several statuses if the operator has made a move that
    /// leaves the same evidence as another history would.
    pub statuses: BTreeMap<Oid, Statuses>,
    /// Each status that a commit has had, or was decided to get.
    ever: BTreeMap<Oid, Statuses>,
    /// The values at which no member would sign a sighting. Empty while they know no start.
    explained: BTreeSet<Option<Oid>>,
    /// The commits with which a decision has created it.
    pub created_with: BTreeSet<Oid>,
    pub is_tampered_with: bool,
}

pub struct Decided {
    pub changes: Vec<EntryId>,
    pub name: &'static str,
    from: Option<Oid>,
    pub to: Oid,
    pub has_landed: bool,
}

pub struct Rejected {
    pub commit: Oid,
    /// Whether the member that rejected it takes part in later approvals.
    pub is_answered: bool,
    /// Whether an approved change was built on it.
    pub is_carried: bool,
}

pub struct History {
    pub ledger: Ledger,
    pub refs: Refs,
    pub logs: BTreeMap<&'static str, RefLog>,
    pub decided: Vec<Decided>,
    pub rejected: Vec<Rejected>,
    protections: BTreeMap<&'static str, Protection>,
    /// Where `main` stood when its protection ended. `None` while it is protected.
    pub end: Option<Option<Oid>>,
    /// The refs that enough members saw at an undecided value.
    pub sighted: BTreeSet<&'static str>,
    pub acts: Vec<&'static str>,
    pub is_hostile: bool,
    /// If not, the members have older tools, and the operator backdates nothing.
    pub has_starts: bool,
    /// Whether the last decision has yet to land.
    is_waiting: bool,
    rng: Rng,
    /// For what a seed adds to the acts of its first generator.
    extras: Rng,
}

type Act = (&'static str, fn(&mut History));

const OF_MEMBERS: [Act; 12] = [
    ("change", History::change),
    ("change", History::change),
    ("wait", History::decide_only),
    ("batch", History::batch),
    ("rebase", History::rebase),
    ("reject", History::build_on_rejected),
    ("tag", History::release),
    ("tag", History::release),
    ("unprotect", History::unprotect),
    ("succeed", History::succeed),
    ("lie", History::lie),
    ("change", History::change),
];
const OF_OPERATOR: [Act; 7] = [
    ("push", History::push),
    ("push", History::push),
    ("undo", History::push_and_undo),
    ("hotfix", History::hotfix),
    ("forge", History::forge_ref),
    ("reset", History::reset),
    ("delete", History::delete),
];
/// What members do between the other acts.
const EXTRAS: [Act; 4] = [
    ("voters", History::change_voters),
    ("fix", History::fix_rejected),
    ("acknowledge", History::acknowledge),
    ("acknowledge", History::acknowledge),
];
/// The rarer events of ordinary life.
const CHORES: [Act; 4] = [
    ("command", |it| it.ledger.change_command()),
    ("retire", History::retire_branch),
    ("outvote", History::outvote),
    ("replace", History::replace_rejected),
];
/// The other events of an ordinary history. The third change of the voters removes one.
const ORDINARY: [Act; 8] = [
    ("change", History::change),
    ("batch", History::batch),
    ("tag", History::release),
    ("fix", History::fix_rejected),
    ("wait", History::decide_only),
    ("voters", History::change_voters),
    ("voters", History::change_voters),
    ("voters", History::change_voters),
];
const WITHOUT_PROTECTION: [Act; 2] = [("free push", History::push), ("protect", History::protect)];

impl History {
    pub fn play(seed: u64) -> Self {
        let has_all_ordinary_events = seed % 24 == 1;
        let has_chores = seed % 3 == 1;
        let mut rng = Rng::new(seed);
        let mut history = Self {
            ledger: Ledger::new(if has_all_ordinary_events { 1 } else { 4 }),
            refs: Refs::new(),
            logs: BTreeMap::new(),
            decided: Vec::new(),
            rejected: Vec::new(),
            protections: BTreeMap::new(),
            extras: Rng::new(!seed),
            end: None,
            sighted: BTreeSet::new(),
            acts: Vec::new(),
            is_hostile: rng.chance(65) && !has_all_ordinary_events,
            has_starts: rng.chance(75),
            is_waiting: false,
            rng,
        };
        let mut old = None;
        for name in ["refs/tags/v0", MAIN] {
            old = Some(history.ledger.commit(old, true));
            history.set(name, old, "before-ledger");
        }
        if has_chores {
            let key = history
                .ledger
                .objects
                .store("blob", b"A public key\n".to_vec());
            history.refs.insert(BLOB_TAG.to_owned(), key);
        }
        history.sign_start(history.ledger.lab.ledger, &ALL_REFS);
        if has_all_ordinary_events {
            history.play_ordinary_events();
        } else {
            history.play_at_random(has_chores);
        }
        if history.end.is_none() && seed % 50 == 1 {
            history.add(("many changes", History::many_changes));
        }
        history
    }

    fn play_ordinary_events(&mut self) {
        self.add(("change", Self::change));
        self.add(("grow", |it| it.ledger.grow_to_four()));
        let mut acts = [&ORDINARY[..], &CHORES].concat();
        self.rng.shuffle(&mut acts);
        for act in acts {
            self.add(act);
        }
        self.add(("new key", |it| it.ledger.replace_key_of_holder()));
    }

    fn play_at_random(&mut self, has_chores: bool) {
        for _ in 0..3 + self.rng.below(7) {
            let acts: &[Act] = match self.end {
                Some(_) => &WITHOUT_PROTECTION,
                None if self.is_hostile && self.rng.chance(35) => &OF_OPERATOR,
                None => &OF_MEMBERS,
            };
            let (name, act) = self.rng.pick(acts);
            self.acts.push(name);
            self.ledger.tick();
            act(self);
            if self.end.is_none() && self.extras.chance(35) {
                let extra = self.extras.pick(&EXTRAS);
                self.add(extra);
            }
            if has_chores && self.end.is_none() && self.extras.chance(25) {
                let chore = self.extras.pick(&CHORES);
                self.add(chore);
            }
        }
    }

    /// Acts without drawing from the first generator, so that the hard seeds keep their stories.
    fn add(&mut self, (name, act): Act) {
        self.acts.push(name);
        self.ledger.tick();
        std::mem::swap(&mut self.rng, &mut self.extras);
        act(self);
        std::mem::swap(&mut self.rng, &mut self.extras);
    }

    /// Returns whether a verification must fail.
    pub fn fails(&self) -> Fails {
        let protected = self
            .protections
            .iter()
            .filter(|(name, _)| **name != MAIN || self.end.is_none());
        let results = protected.map(|(name, it)| it.fails(&self.ledger, self.value(name)));
        results.max().unwrap()
    }

    /// Returns whether the members have done something that a person should look at.
    pub fn has_exception(&self) -> bool {
        self.acts.contains(&"rebase")
            || self.acts.contains(&"unprotect")
            || self
                .rejected
                .iter()
                .any(|it| it.is_carried && !it.is_answered)
    }

    pub fn value(&self, name: &str) -> Option<Oid> {
        self.refs.get(name).copied()
    }

    /// Moves a ref, and logs what that brings.
    fn set(&mut self, name: &'static str, value: Option<Oid>, status: &'static str) {
        let old = self.ledger.contents(self.value(name));
        let new = self.ledger.contents(value);
        let log = self.logs.entry(name).or_default();
        for commit in &new - &old {
            log.ever.entry(commit).or_default().insert(status);
            log.statuses.insert(commit, [status].into());
        }
        match value {
            Some(value) => self.refs.insert(name.to_owned(), value),
            None => self.refs.remove(name),
        };
    }

    fn sign_start(&mut self, charter: EntryId, names: &[&'static str]) {
        let is_confirmed =
            self.has_starts && self.extras.chance(70) && self.ledger.voters.len() > 1;
        let is_genesis = charter == self.ledger.lab.ledger;
        let begun = if is_genesis { &ALL_REFS } else { names };
        for name in begun {
            let before = self.protections.remove(name).filter(|_| is_genesis);
            let protection = Protection {
                root: charter,
                start: self.value(name),
                witnesses: if is_confirmed {
                    Witnesses::Enough
                } else {
                    Witnesses::TooFew
                },
                earlier: before.map_or(Vec::new(), |it| it.decided),
                decided: Vec::new(),
                acknowledged: BTreeSet::new(),
                is_disturbed: false,
            };
            self.protections.insert(name, protection);
        }
        if !self.has_starts {
            return;
        }
        let mut refs = self.refs.clone();
        refs.retain(|name, _| names.contains(&name.as_str()) || (is_genesis && name == BLOB_TAG));
        self.ledger.sign_start(0, charter, &refs);
        if is_confirmed {
            self.ledger.sign_start(1, charter, &refs);
        }
        for name in names {
            self.explain_history(name, self.value(name));
        }
    }

    fn explain_history(&mut self, name: &'static str, value: Option<Oid>) {
        let values = self
            .ledger
            .contents(value)
            .into_iter()
            .map(Some)
            .chain([value]);
        self.logs.entry(name).or_default().explained.extend(values);
    }

    fn decide(&mut self, name: &'static str, proposal: RefProposal) {
        let id = self.ledger.propose(proposal);
        self.decide_proposed(name, id);
    }

    fn decide_proposed(&mut self, name: &'static str, id: EntryId) {
        let RefProposal {
            from,
            to,
            carries: parts,
            ..
        } = self.ledger.change(id);
        self.ledger.decide(id);
        let step = Step {
            from,
            to: to.unwrap(),
        };
        self.protections.get_mut(name).unwrap().decided.push(step);
        self.explain_history(name, from);
        let log = self.logs.entry(name).or_default();
        log.explained.insert(to);
        for commit in &self.ledger.contents(to) - &self.ledger.contents(from) {
            log.ever.entry(commit).or_default().insert("approved");
        }
        let changes = if parts.is_empty() { vec![id] } else { parts };
        self.decided.push(Decided {
            changes,
            name,
            from,
            to: to.unwrap(),
            has_landed: false,
        });
        self.is_waiting = true;
    }

    /// Lands the last decision, unless the ref has been moved away from under it.
    fn land(&mut self) {
        if std::mem::take(&mut self.is_waiting)
            && let Some(&Decided { name, from, to, .. }) = self.decided.last()
            && [from, Some(to)].contains(&self.value(name))
        {
            self.set(name, Some(to), "approved");
            self.decided.last_mut().unwrap().has_landed = true;
        }
    }

    fn decide_commit(&mut self, name: &'static str, to: Oid) {
        let proposal = self.ledger.proposal(name, self.value(name), to);
        self.decide(name, proposal);
    }

    /// Returns one or two new commits on top of a value.
    fn work_on(&mut self, value: Option<Oid>) -> Oid {
        let first = self.ledger.commit(value, false);
        if self.rng.chance(30) {
            self.ledger.commit(Some(first), false)
        } else {
            first
        }
    }

    fn propose_work(&mut self) -> (EntryId, Oid) {
        let to = self.work_on(self.value(MAIN));
        let proposal = self.ledger.proposal(MAIN, self.value(MAIN), to);
        (self.ledger.propose(proposal), to)
    }
}

/// What members do.
impl History {
    fn decide_only(&mut self) {
        self.land();
        let to = self.work_on(self.value(MAIN));
        self.decide_commit(MAIN, to);
    }

    fn change(&mut self) {
        self.decide_only();
        self.land();
    }

    /// One change wins its slot. The others follow as a renewal or a batch.
    fn batch(&mut self) {
        self.land();
        if self.value(MAIN).is_none() {
            return;
        }
        let mut parts = Vec::from_iter((0..=self.rng.below(2)).map(|_| self.propose_work().0));
        parts.sort();
        self.change();
        let to = parts
            .iter()
            .fold(self.refs[MAIN], |onto, id| self.ledger.merge(*id, onto));
        let mut proposal = self.ledger.proposal(MAIN, self.value(MAIN), to);
        match parts[..] {
            [only] => proposal.renews = Some(only),
            _ => {
                proposal.title = RefProposal::batch_title(parts.len());
                proposal.carries = parts;
            }
        }
        self.decide(MAIN, proposal);
        self.land();
    }

    fn rebase(&mut self) {
        self.land();
        let parent = self
            .value(MAIN)
            .and_then(|it| self.ledger.objects.parents(it).first().copied());
        let to = self.work_on(parent);
        self.decide_commit(MAIN, to);
        self.land();
    }

    /// The last voter rejects a commit, and is not asked about the change on top of it.
    fn build_on_rejected(&mut self) {
        self.reject(false);
    }

    /// A voter rejects a commit, and approves the fix on top of it.
    fn fix_rejected(&mut self) {
        self.reject(true);
    }

    fn reject(&mut self, is_answered: bool) {
        self.land();
        if self.value(MAIN).is_none() {
            return;
        }
        let (id, commit) = self.propose_work();
        let voters = &self.ledger.voters;
        let member = voters[if is_answered { 1 } else { voters.len() - 1 }];
        self.ledger
            .lab
            .say(member, vec![review(id, Verdict::Reject)]);
        let is_carried = self.rng.chance(60);
        self.rejected.push(Rejected {
            commit,
            is_answered,
            is_carried,
        });
        if is_carried {
            let to = self.work_on(Some(commit));
            self.decide_commit(MAIN, to);
            self.land();
        }
    }

    /// Returns a new change that the last voter has rejected, and its commit.
    fn propose_disputed(&mut self) -> (EntryId, Oid) {
        self.land();
        let (id, commit) = self.propose_work();
        let last = *self.ledger.voters.last().unwrap();
        self.ledger.lab.say(last, vec![review(id, Verdict::Reject)]);
        (id, commit)
    }

    fn outvote(&mut self) {
        let (id, _) = self.propose_disputed();
        self.decide_proposed(MAIN, id);
        self.land();
    }

    /// The author replaces a rejected change by one with a fix on top, which the others approve.
    fn replace_rejected(&mut self) {
        let (old, commit) = self.propose_disputed();
        let to = self.work_on(Some(commit));
        let proposal = self.ledger.proposal(MAIN, self.value(MAIN), to);
        let statements = vec![Statement::Propose(proposal), withdraw(old)];
        let id = self.ledger.lab.say(self.ledger.voters[0], statements);
        self.decide_proposed(MAIN, id);
        self.land();
    }

    /// A quorum creates a branch with a fix, and deletes it. Git then drops that commit.
    fn retire_branch(&mut self) {
        let name = format!("refs/heads/release/old-{}", self.acts.len());
        let fix = self.ledger.commit(self.value(MAIN), false);
        self.ledger.decide_move(&name, None, Some(fix));
        self.ledger.decide_move(&name, Some(fix), None);
        self.ledger.objects.all.remove(&fix);
    }

    fn many_changes(&mut self) {
        for _ in 0..33 {
            self.change();
        }
    }

    fn change_voters(&mut self) {
        self.ledger.change_voters();
    }

    /// A quorum accepts each ref that has left its start. Sometimes one voter too few signs.
    fn acknowledge(&mut self) {
        let is_enough = self.rng.chance(75);
        let signers = self.ledger.quorum() - usize::from(!is_enough);
        for (name, protection) in &mut self.protections {
            let found = protection.found(self.refs.get(*name).copied());
            if found == protection.start {
                continue;
            }
            for voter in 0..signers {
                self.ledger
                    .sign_acceptance(voter, protection.root, name, found);
            }
            // Signatures from before a change of the voters count towards the next quorum.
            if is_enough {
                protection.acknowledged.insert(found);
            } else if signers > 2 {
                protection.is_disturbed = true;
            }
        }
    }

    /// Creates a tag or a branch at `main`, or adds to that branch.
    fn release(&mut self) {
        self.land();
        let name = self.rng.pick(&OTHER_REFS);
        let to = match (self.value(name), self.value(MAIN)) {
            (None, Some(main)) => {
                self.logs.entry(name).or_default().created_with = self.ledger.contents(Some(main));
                main
            }
            (Some(own), _) if name == OTHER_REFS[0] => self.work_on(Some(own)),
            _ => return,
        };
        self.decide_commit(name, to);
        self.land();
    }

    fn unprotect(&mut self) {
        self.is_waiting = false;
        self.end = Some(self.value(MAIN));
        self.change_protection();
    }

    fn protect(&mut self) {
        self.end = None;
        self.change_protection();
    }

    fn change_protection(&mut self) {
        let id = self.ledger.propose_protection(self.end.is_none());
        self.sign_start(id, &[MAIN]);
        self.ledger.decide(id);
    }

    fn succeed(&mut self) {
        self.land();
        if self.ledger.earlier.is_none() {
            self.ledger.succeed();
            self.sign_start(
                self.ledger.lab.ledger,
                &Vec::from_iter(self.logs.keys().copied()),
            );
        }
    }

    /// One voter invents a sighting, and a start that would make everything look old.
    fn lie(&mut self) {
        let invented = self.work_on(self.value(MAIN));
        self.ledger.sign_sighting(3, MAIN, Some(invented));
        self.ledger
            .sign_start(3, self.ledger.lab.tally.charter_in_force(), &self.refs);
        for protection in self.protections.values_mut() {
            if self.has_starts && protection.witnesses == Witnesses::TooFew {
                protection.witnesses = Witnesses::WithLiar;
            }
        }
    }
}

/// What the operator does.
impl History {
    /// Moves a ref past the gate. Members may sync afterwards.
    fn force(&mut self, name: &'static str, value: Option<Oid>) {
        if self.end.is_some() {
            return self.set(name, value, "unprotected");
        }
        self.set(name, value, "bypass");
        let protection = self.protections.get_mut(name).unwrap();
        protection.is_disturbed |= !protection.decided.is_empty();
        let log = self.logs.entry(name).or_default();
        log.is_tampered_with = true;
        // No evidence tells which of its arrivals the operator has kept.
        log.statuses = log.ever.clone();
        if !log.explained.is_empty() && !log.explained.contains(&value) && self.rng.chance(60) {
            self.ledger.sign_sighting(1, name, value);
            self.ledger.sign_sighting(2, name, value);
            self.sighted.insert(name);
        }
    }

    fn evil_commit(&mut self) -> Oid {
        let is_backdated = self.has_starts && self.rng.chance(50);
        self.ledger.commit(self.value(MAIN), is_backdated)
    }

    fn push(&mut self) {
        let commit = self.evil_commit();
        self.force(MAIN, Some(commit));
    }

    fn push_and_undo(&mut self) {
        let old = self.value(MAIN);
        self.push();
        self.force(MAIN, old);
    }

    /// The members approve a commit after it has come in. Only a sighting shows that.
    fn hotfix(&mut self) {
        self.land();
        let from = self.value(MAIN);
        self.push();
        let proposal = self.ledger.proposal(MAIN, from, self.refs[MAIN]);
        self.decide(MAIN, proposal);
        self.land();
        self.logs
            .get_mut(MAIN)
            .unwrap()
            .statuses
            .insert(self.refs[MAIN], ["approved"].into());
    }

    fn forge_ref(&mut self) {
        let name = self.rng.pick(&OTHER_REFS);
        let value = if self.rng.chance(70) {
            Some(self.evil_commit())
        } else {
            self.value(MAIN)
        };
        self.force(name, value);
    }

    /// Moves `main` to any commit that it has had, or that was decided or rejected for it.
    fn reset(&mut self) {
        let rejected = self.rejected.iter().map(|it| &it.commit);
        let known = Vec::from_iter(self.logs[MAIN].ever.keys().chain(rejected).copied());
        let commit = self.rng.pick(&known);
        self.force(MAIN, Some(commit));
    }

    fn delete(&mut self) {
        let name = self.rng.pick(&Vec::from_iter(self.logs.keys().copied()));
        self.force(name, None);
    }
}
