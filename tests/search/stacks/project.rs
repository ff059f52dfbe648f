//! A ledger with real commits. One approval accepts a change, and one voter decides whatever the
//! tally and the objects permit.

use std::collections::BTreeMap;
use std::sync::Arc;

use git_quorum_core::charter::{Charter, History};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement};
use git_quorum_repository::repo::Objects;
use git_quorum_repository::store::{
    Carrier, ProposedMove, check_binding, compute_binding, merge_parts,
};
use serde_json::json;
use testutils::forgery::merge_like;
use testutils::formats::Formats;
use testutils::lab::forge::{in_version_4, main_branch};
use testutils::lab::{self, Lab, approve, pass_tests, prevote};
use testutils::world::World;

use super::files::{Files, PATHS};

/// A first version.
pub struct Change {
    pub from: Oid,
    pub to: Oid,
    /// The change on which its author has built it.
    pub lower: Option<EntryId>,
    /// How many steps main had made when the change got its approval.
    pub approved_at: usize,
}

/// A move of main. A batch makes one for each part.
pub struct Step {
    pub before: Oid,
    pub after: Oid,
    /// `None` for a push around the gate.
    pub brings: Option<EntryId>,
}

pub struct Project {
    _world: Arc<World>,
    repository: git2::Repository,
    objects: Objects,
    charter: Charter,
    pub lab: Lab,
    pub main: Oid,
    pub changes: BTreeMap<EntryId, Change>,
    pub steps: Vec<Step>,
    commits: usize,
}

fn charter(history: History) -> Charter {
    let four = in_version_4(&lab::charter(&["ann", "ben", "box"]));
    let mut whole = json!(four.next_upgrade().unwrap());
    for member in [0, 1] {
        whole["members"][member]["vote"] = json!(false);
    }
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
    whole["approval"]["changes"] =
        json!({"by": {"member": "ben"}, "count": 1, "not_author": false});
    whole["workflow"]["lines"] = json!(["**"]);
    whole["workflow"]["steps"] =
        json!([{"after": [], "answer": false, "name": "tests", "run": "make test"}]);
    whole["policy"]["lines_except"] = json!(["keys"]);
    whole["policy"]["lists"] = json!(["NEWS"]);
    whole["policy"]["history"] = json!(history);
    serde_json::from_value(whole).unwrap()
}

impl Project {
    pub fn new(history: History) -> Project {
        let world = World::in_formats(Formats::SHA1_FILES);
        let directory = world.path("project");
        let charter = charter(history);
        let mut project = Project {
            repository: git2::Repository::init_bare(&directory).unwrap(),
            objects: world.open(&directory).objects().unwrap(),
            _world: world,
            lab: Lab::found("box", charter.clone()),
            charter,
            main: Oid::new([0; 20]),
            changes: BTreeMap::new(),
            steps: vec![],
            commits: 0,
        };
        project.main = project.commit(None, &Files::first());
        project
    }

    pub fn commit(&mut self, parent: Option<Oid>, files: &Files) -> Oid {
        let mut builder = self.repository.treebuilder(None).unwrap();
        for (path, lines) in &files.0 {
            let content = lines.join("\n") + "\n";
            let blob = self.repository.blob(content.as_bytes()).unwrap();
            builder.insert(path, blob, 0o100_644).unwrap();
        }
        let tree = builder.write().unwrap();
        self.commits += 1;
        let who = format!(
            "ann <ann@example.org> {} +0000",
            1_700_000_000 + self.commits
        );
        let parent = parent.map_or(String::new(), |it| format!("parent {it}\n"));
        let raw = format!("tree {tree}\n{parent}author {who}\ncommitter {who}\n\nEdit\n");
        self.objects.write_commit(raw.as_bytes()).unwrap()
    }

    pub fn files(&self, commit: Oid) -> Files {
        let read = |path| {
            let object = self.repository.revparse_single(&format!("{commit}:{path}"));
            let blob = object.unwrap().peel_to_blob().unwrap();
            let text = std::str::from_utf8(blob.content()).unwrap();
            (path, text.lines().map(str::to_owned).collect())
        };
        Files(PATHS.map(read).into())
    }

    /// Returns the commits that `to` has and `from` lacks.
    pub fn commits_between(&self, from: Oid, to: Oid) -> Vec<Oid> {
        let mut walk = self.repository.revwalk().unwrap();
        walk.push_range(&format!("{from}..{to}")).unwrap();
        walk.map(|it| Oid::read_bytes(it.unwrap().as_bytes()).unwrap())
            .collect()
    }

    /// Returns the last decision about main, or the root of its chain.
    fn base(&self) -> EntryId {
        let main = Subject::Ref(main_branch());
        self.lab.tally.next_slot(&main).unwrap().base
    }

    /// Returns a proposal whose digests match its objects.
    fn bound(&self, base: EntryId, from: Oid, to: Oid) -> RefProposal {
        let proposed = ProposedMove {
            charter: &self.charter,
            base,
            name: &main_branch(),
            from: Some(from),
            to: Some(to),
            brings: &[],
        };
        let binding = compute_binding(&self.lab.tally, &self.objects, proposed).unwrap();
        RefProposal {
            base,
            because: vec![],
            carries: vec![],
            change: binding.change,
            from: proposed.from,
            name: main_branch(),
            renews: None,
            rewrite: binding.rewrite,
            state: binding.state,
            text: String::new(),
            title: "Edit".to_owned(),
            to: proposed.to,
            touches: binding.touches,
        }
    }

    /// Proposes a commit on a lower change, or else in the open slot. It gets its only review at once.
    pub fn propose(&mut self, lower: Option<EntryId>, from: Oid, to: Oid) -> EntryId {
        let proposal = self.bound(lower.unwrap_or(self.base()), from, to);
        let id = self.lab.say("ann", vec![Statement::Propose(proposal)]);
        assert_eq!(self.lab.verdicts(id), [None]);
        self.lab.say("ben", vec![approve(id)]);
        let change = Change {
            from,
            to,
            lower,
            approved_at: self.steps.len(),
        };
        self.changes.insert(id, change);
        id
    }

    /// Proposes these files in one commit on a lower change, or else on main.
    pub fn propose_files(&mut self, lower: Option<EntryId>, files: &Files) -> EntryId {
        let from = self.start_on(lower);
        let to = self.commit(Some(from), files);
        self.propose(lower, from, to)
    }

    /// Returns the commit of a lower change, or else main.
    pub fn start_on(&self, lower: Option<EntryId>) -> Oid {
        lower.map_or(self.main, |it| self.changes[&it].to)
    }

    pub fn has_landed(&self, id: EntryId) -> bool {
        self.steps.iter().any(|it| it.brings == Some(id))
    }

    /// Describes each step, with the files of its change.
    pub fn history(&self) -> String {
        let mut text = String::new();
        for (index, step) in self.steps.iter().enumerate() {
            text += &format!("step {index}: {}\n", self.describe(step.before, step.after));
            if let Some(id) = step.brings {
                let change = &self.changes[&id];
                text += &format!(
                    "  brings {} on {:?}, approved before step {}: {}\n",
                    id.short(),
                    change.lower.map(|it| it.short()),
                    change.approved_at,
                    self.describe(change.from, change.to),
                );
            }
        }
        text
    }

    fn describe(&self, from: Oid, to: Oid) -> String {
        let [before, after] = [from, to].map(|it| self.files(it).0);
        let changed = PATHS.into_iter().filter(|it| before[it] != after[it]);
        let texts = changed.map(|it| format!("{:?} becomes {:?}", before[it], after[it]));
        Vec::from_iter(texts).join(", ")
    }

    /// Moves main without a decision.
    pub fn bypass(&mut self, to: Oid) {
        self.step(to, None);
    }

    fn step(&mut self, after: Oid, brings: Option<EntryId>) {
        let before = std::mem::replace(&mut self.main, after);
        self.steps.push(Step {
            before,
            after,
            brings,
        });
    }

    /// Tries to land a change as it is, or else by a renewal. Returns whether it has landed.
    pub fn land(&mut self, id: EntryId) -> bool {
        let Change { from, to, .. } = self.changes[&id];
        let is_in_slot = self.lab.tally.ref_change(id).unwrap().base == self.base();
        if is_in_slot && from == self.main && self.vote(id) {
            self.step(to, Some(id));
            return true;
        }
        let renewed = self.carrier().store(id, self.main).unwrap();
        renewed.is_some_and(|to| self.carry(&[id], to))
    }

    /// Tries to land two or more of these changes with one decision. Returns whether that worked.
    pub fn land_together(&mut self, candidates: &[EntryId]) -> bool {
        let mut sorted = candidates.to_vec();
        sorted.sort();
        let batch = merge_parts(self.carrier(), self.main, &sorted).unwrap();
        batch.is_some_and(|it| self.carry(&it.parts, it.to))
    }

    /// A faulty member renews a change with files of its own choice. The renewal lands if the tally
    /// and the objects do not refute it. Returns whether it has landed.
    pub fn forge_renewal(&mut self, id: EntryId, files: &Files) -> bool {
        let tree = self.commit(None, files);
        let first = self.lab.tally.ref_change(id).unwrap();
        let forged = merge_like(&self.objects, id, first, self.main, tree);
        let mut trial = self.lab.clone();
        let renewal = trial.say("box", vec![self.carrying(&[id], forged)]);
        check_binding(&trial.tally, &self.objects, renewal).is_ok() && self.carry(&[id], forged)
    }

    fn carrier(&self) -> Carrier<'_> {
        Carrier::new(&self.lab.tally, &self.objects, &self.charter, self.base())
    }

    /// Returns the renewal of one change, or the batch of several.
    fn carrying(&self, parts: &[EntryId], to: Oid) -> Statement {
        let mut proposal = self.bound(self.base(), self.main, to);
        if let [first] = *parts {
            proposal.renews = Some(first);
            proposal.change = self.lab.tally.ref_change(first).unwrap().change;
        } else {
            proposal.carries = parts.to_vec();
            proposal.title = RefProposal::batch_title(parts.len());
        }
        Statement::Propose(proposal)
    }

    /// Proposes a renewal or batch, and decides it if it is valid.
    fn carry(&mut self, parts: &[EntryId], to: Oid) -> bool {
        let id = self.lab.say("box", vec![self.carrying(parts, to)]);
        if self.lab.verdicts(id) != [None] {
            return false;
        }
        // Gates and auditors must accept what tools make.
        check_binding(&self.lab.tally, &self.objects, id).unwrap();
        assert!(self.vote(id), "a valid renewal or batch is not accepted");
        let mut commits = vec![to];
        while commits.len() < parts.len() {
            commits.insert(0, self.objects.parents(commits[0]).unwrap()[0]);
        }
        for (part, commit) in parts.iter().zip(commits) {
            self.step(commit, Some(*part));
        }
        true
    }

    /// Returns whether the votes have decided the proposal.
    fn vote(&mut self, id: EntryId) -> bool {
        let precommit = self.lab.precommit("box", self.lab.ledger, id, 0);
        let said = vec![pass_tests(id), prevote(id, 0), precommit];
        self.lab.say("box", said);
        self.lab.tally.is_decided(id)
    }
}
