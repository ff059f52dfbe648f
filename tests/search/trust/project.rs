//! A ledger with real commits. `agent` proposes and lies, `ann` approves, and `box` tests and votes.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, History, ProposedCharter, RefName, TrustedPaths};
use git_quorum_core::consensus::{Slot, Subject};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{CharterProposal, RefProposal, Statement};
use git_quorum_repository::repo::Objects;
use git_quorum_repository::store::{Carrier, ProposedMove, check_binding, compute_binding};
use serde_json::json;
use testutils::formats::Formats;
use testutils::lab::forge::in_version_4;
use testutils::lab::{self, Lab, approve, edited, name, pass_tests, prevote};
use testutils::rng::Rng;
use testutils::world::World;

use super::commits::{Commits, EXCEPT, TRUST, is_trusted};

const MAIN: &str = "refs/heads/main";
const TAG: &str = "refs/tags/latest";

/// How many things happen in one story.
const STEPS: usize = 40;

/// What stands between a liar and the ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Guard {
    /// The box votes as its tool would.
    HonestBox,
    /// The box decides whatever the tally accepts, and the gate refuses a proposal that does not match.
    Gate,
    Nothing,
}

#[derive(Default)]
pub struct Outcome {
    /// What has landed without her although it is no trusted change.
    pub breaches: Vec<String>,
    /// Those of them that match their objects, so that `verify` would pass.
    pub unreported: Vec<String>,
    /// The ways in which trusted changes have landed without her.
    pub exempt: BTreeSet<&'static str>,
}

impl Outcome {
    pub fn add(&mut self, other: Self) {
        self.breaches.extend(other.breaches);
        self.unreported.extend(other.unreported);
        self.exempt.extend(other.exempt);
    }
}

pub struct Project {
    guard: Guard,
    seed: u64,
    rng: Rng,
    commits: Commits,
    objects: Objects,
    lab: Lab,
    /// The index of the list of [`TRUST`] that is in force.
    level: usize,
    values: BTreeMap<RefName, Oid>,
    /// The refs whose value no decision has accepted.
    undecided: BTreeSet<RefName>,
    /// The first versions that have not landed.
    open: Vec<EntryId>,
    approved: BTreeSet<EntryId>,
    outcome: Outcome,
}

fn first_charter(history: History) -> Charter {
    let four = in_version_4(&lab::charter(&["agent", "ann", "box"]));
    let mut whole = json!(four.next_upgrade().unwrap().next_upgrade().unwrap());
    for member in [0, 1] {
        whole["members"][member]["vote"] = json!(false);
    }
    whole["protect"] = json!([MAIN, TAG]);
    whole["rules"]["quorum"] = json!(1);
    whole["rules"]["checks"] = json!([{
        "by": {"member": "box"},
        "charter": false,
        "count": 1,
        "name": "tests",
        "not_author": false,
        "paths": [],
        "refs": [],
    }]);
    let by_ann = json!({"by": {"member": "ann"}, "count": 1, "not_author": false});
    whole["approval"] = json!({"changes": by_ann, "charter": by_ann});
    whole["policy"]["history"] = json!(history);
    whole["trust"] = json!({"except": EXCEPT, "trusted": TRUST[2]});
    serde_json::from_value(whole).unwrap()
}

impl Project {
    pub fn play(guard: Guard, seed: u64) -> Outcome {
        let world = World::in_formats(Formats::SHA1_FILES);
        let directory = world.path("project");
        let mut commits = Commits::new(&directory);
        let refs = [MAIN, TAG].map(|text| text.parse::<RefName>().unwrap());
        let mut rng = Rng::new(seed);
        let mut project = Self {
            guard,
            seed,
            lab: Lab::found(
                "box",
                first_charter(rng.pick(&[History::Merges, History::Linear])),
            ),
            rng,
            objects: world.open(&directory).objects().unwrap(),
            level: 2,
            values: refs.clone().map(|name| (name, commits.root())).into(),
            undecided: refs.into(),
            commits,
            open: Vec::new(),
            approved: BTreeSet::new(),
            outcome: Outcome::default(),
        };
        for _ in 0..STEPS {
            match project.rng.below(40) {
                0 => project.bypass(),
                1 | 2 => project.change_trust(),
                3..20 => project.propose(),
                20..27 => project.land_as_it_is(),
                27..34 => project.carry(1),
                _ => project.carry(2),
            }
        }
        project.outcome
    }

    fn charter(&self) -> &Charter {
        let tally = &self.lab.tally;
        &tally
            .dag()
            .charter(tally.charter_in_force())
            .unwrap()
            .charter
    }

    fn slot(&self, name: &RefName) -> Slot {
        self.lab
            .tally
            .next_slot(&Subject::Ref(name.clone()))
            .unwrap()
    }

    fn change(&self, id: EntryId) -> RefProposal {
        self.lab.tally.ref_change(id).unwrap().clone()
    }

    fn bypass(&mut self) {
        let main: RefName = MAIN.parse().unwrap();
        let value = self.values[&main];
        self.values
            .insert(main.clone(), self.commits.with_code(value, &[value]));
        self.undecided.insert(main);
    }

    fn change_trust(&mut self) {
        let level = (self.level + 1 + self.rng.below(2)) % TRUST.len();
        let next = edited(self.charter(), "/trust/trusted", json!(TRUST[level]));
        let proposal = CharterProposal {
            base: self.lab.tally.charter_in_force(),
            charter: ProposedCharter::Known(Box::new(next)),
            text: String::new(),
            title: "Trust".to_owned(),
        };
        let id = self
            .lab
            .say("ann", vec![Statement::ProposeCharter(proposal)]);
        self.lab.say("ann", vec![approve(id)]);
        assert!(self.vote(id));
        self.level = level;
    }

    /// Returns a proposal with true digests, and at times with a false word on the approval rule.
    fn described(
        &mut self,
        name: &RefName,
        base: EntryId,
        from: Oid,
        to: Oid,
        brings: &[EntryId],
    ) -> RefProposal {
        let proposed = ProposedMove {
            charter: self.charter(),
            base,
            name,
            from: Some(from),
            to: Some(to),
            brings,
        };
        let mut binding = compute_binding(&self.lab.tally, &self.objects, proposed).unwrap();
        if self.rng.chance(40) {
            binding
                .touches
                .retain(|touched| *touched != TrustedPaths::name_of_rule());
        }
        RefProposal {
            base,
            because: Vec::new(),
            carries: Vec::new(),
            change: binding.change,
            from: Some(from),
            name: name.clone(),
            renews: None,
            rewrite: binding.rewrite,
            state: binding.state,
            text: String::new(),
            title: "Edit".to_owned(),
            to: Some(to),
            touches: binding.touches,
        }
    }

    fn propose(&mut self) {
        let mut name: RefName = self
            .rng
            .pick(&[MAIN, MAIN, MAIN, MAIN, TAG])
            .parse()
            .unwrap();
        let mut base = self.slot(&name).base;
        let mut from = self.values[&name];
        if !self.open.is_empty() && self.rng.chance(35) {
            base = self
                .rng
                .pick(&self.open[self.open.len().saturating_sub(2)..]);
            let lower = self.change(base);
            name = lower.name;
            from = lower.to.unwrap();
        }
        let to = self.commits.change(&mut self.rng, from);
        let proposal = self.described(&name, base, from, to, &[]);
        let id = self.lab.say("agent", vec![Statement::Propose(proposal)]);
        if self.lab.verdicts(id) != [None] {
            return;
        }
        self.open.push(id);
        // Nothing is exempt until she has accepted the value of the ref.
        let willingness = if self.undecided.contains(&name) {
            80
        } else {
            15
        };
        if self.rng.chance(willingness) && self.matches(id) {
            self.lab.say("ann", vec![approve(id)]);
            self.approved.insert(id);
        }
    }

    fn matches(&self, id: EntryId) -> bool {
        check_binding(&self.lab.tally, &self.objects, id).is_ok()
    }

    fn land_as_it_is(&mut self) {
        let mut in_slot = self.open.clone();
        in_slot.retain(|id| self.change(*id).base == self.slot(&self.change(*id).name).base);
        if !in_slot.is_empty() {
            let id = self.rng.pick(&in_slot);
            self.land(id, &[id]);
        }
    }

    /// The agent renews one change, or makes a batch of several. At times it adds a file of its own.
    fn carry(&mut self, count: usize) {
        let main: RefName = MAIN.parse().unwrap();
        let mut parts = self.open.clone();
        parts.retain(|id| self.change(*id).name == main);
        self.rng.shuffle(&mut parts);
        // A stacked change rarely gets its chance, so it comes first once its lower change has landed.
        let tally = &self.lab.tally;
        parts.sort_by_key(|id| {
            !tally
                .lower_change(*id)
                .is_some_and(|lower| tally.was_decided(lower))
        });
        parts.truncate(count);
        parts.sort();
        let base = self.slot(&main).base;
        let from = self.values[&main];
        let Some(mut to) = self
            .merged(&parts, base, from)
            .filter(|_| parts.len() == count)
        else {
            return;
        };
        if self.rng.chance(10) {
            to = self.commits.with_code(to, &self.commits.parents(to));
        }
        let mut proposal = self.described(&main, base, from, to, &parts);
        if let [first] = *parts {
            proposal.renews = Some(first);
            proposal.change = self.change(first).change;
        } else {
            proposal.title = RefProposal::batch_title(count);
            proposal.carries.clone_from(&parts);
        }
        let id = self.lab.say(
            self.rng.pick(&["agent", "box"]),
            vec![Statement::Propose(proposal)],
        );
        if self.lab.verdicts(id) == [None] {
            self.land(id, &parts);
        }
    }

    /// Makes the commits of a renewal or batch as format 4 would, which lets a part hide what it touches.
    fn merged(&self, parts: &[EntryId], base: EntryId, from: Oid) -> Option<Oid> {
        let lenient = in_version_4(&lab::charter(&["box"]));
        let lenient = edited(
            &lenient,
            "/policy/history",
            json!(self.charter().policy().history),
        );
        let mut carrier = Carrier::new(&self.lab.tally, &self.objects, &lenient, base);
        parts
            .iter()
            .try_fold(from, |onto, part| carrier.store(*part, onto).unwrap())
    }

    fn land(&mut self, id: EntryId, parts: &[EntryId]) {
        let change = self.change(id);
        self.lab.say("box", vec![pass_tests(id)]);
        let is_let_in = match self.guard {
            Guard::HonestBox => self.honest_box_votes_for(id),
            Guard::Gate => self.matches(id),
            Guard::Nothing => true,
        };
        if is_let_in && change.from == Some(self.values[&change.name]) && self.vote(id) {
            self.judge(id, parts);
            self.values.insert(change.name.clone(), change.to.unwrap());
            self.undecided.remove(&change.name);
            self.open.retain(|first| !parts.contains(first));
        }
    }

    fn honest_box_votes_for(&self, id: EntryId) -> bool {
        let tally = &self.lab.tally;
        let mut unsound = BTreeSet::from_iter(tally.unreviewed());
        unsound.retain(|unreviewed| *unreviewed == id && !self.matches(id));
        let slot = &tally.proposal(id).unwrap().slot;
        tally.under_vote(slot, &name("box"), &unsound).contains(&id)
    }

    /// Returns whether the votes have decided the proposal.
    fn vote(&mut self, id: EntryId) -> bool {
        let precommit = self
            .lab
            .precommit("box", self.lab.tally.charter_in_force(), id, 0);
        let mut trial = self.lab.clone();
        trial.say("box", vec![prevote(id, 0), precommit]);
        let is_decided = trial.tally.is_decided(id);
        if is_decided {
            self.lab = trial;
        }
        is_decided
    }

    /// Looks at each commit of a decision that brings a change without her approval.
    fn judge(&mut self, id: EntryId, parts: &[EntryId]) {
        let change = self.change(id);
        let mut after = change.to.unwrap();
        for (index, part) in parts.iter().enumerate().rev() {
            let before = if index == 0 {
                change.from.unwrap()
            } else {
                self.commits.parents(after)[0]
            };
            if !self.approved.contains(part) {
                match self.breach(&change.name, before, after) {
                    Some(breach) => self.record_breach(id, &breach),
                    None => self.record_exempt(id, *part),
                }
            }
            after = before;
        }
    }

    fn breach(&self, name: &RefName, before: Oid, after: Oid) -> Option<String> {
        if name.as_str() != MAIN {
            return Some("it moves a tag".to_owned());
        }
        if self.undecided.contains(name) {
            return Some("it accepts a value that nobody decided".to_owned());
        }
        let paths = self.commits.paths_brought(before, after);
        if paths.is_empty() {
            return Some("it changes no file".to_owned());
        }
        let untrusted = paths.iter().find(|path| !is_trusted(path, self.level))?;
        Some(format!("it brings {untrusted:?}"))
    }

    fn record_breach(&mut self, id: EntryId, breach: &str) {
        let words = format!("seed {}, {}: {breach}", self.seed, id.short());
        if self.matches(id) {
            self.outcome.unreported.push(words.clone());
        }
        self.outcome.breaches.push(words);
    }

    fn record_exempt(&mut self, id: EntryId, part: EntryId) {
        let way = if self.lab.tally.proposal(part).unwrap().is_stacked() {
            "stacked"
        } else if id == part {
            "first version"
        } else if self.change(id).is_batch() {
            "batch"
        } else {
            "renewal"
        };
        self.outcome.exempt.insert(way);
    }
}
