//! Random stacks beside reverts and bypasses. Faulty members repeat the edits of others, and try to
//! land any change at any time.

use std::collections::BTreeMap;

use git_quorum_core::charter::History;
use git_quorum_core::id::EntryId;
use testutils::needs::has_time;
use testutils::rng::{Rng, cases};

use super::files::{Edit, Files};
use super::project::Project;
use super::{history_of, promises, seeds};

struct Story {
    rng: Rng,
    project: Project,
    /// The changes of the present stack and its rivals, the oldest first.
    proposed: Vec<(EntryId, Vec<Edit>)>,
    lines: usize,
    seen: BTreeMap<&'static str, usize>,
}

impl Story {
    fn of(seed: u64) -> Story {
        let mut story = Story {
            rng: Rng::new(seed),
            project: Project::new(history_of(seed)),
            proposed: vec![],
            lines: 0,
            seen: BTreeMap::new(),
        };
        story.land_another();
        for _ in 0..4 {
            story.play_stack();
        }
        story
    }

    /// Proposes a stack, and tries to land its changes one after the other.
    fn play_stack(&mut self) {
        self.proposed.clear();
        let mut top = self.propose(None);
        for _ in 0..=self.rng.below(2) {
            top = self.propose(Some(top));
        }
        for (id, edits) in self.proposed.clone() {
            for _ in 0..self.rng.below(3) {
                self.interfere();
            }
            if self.rng.chance(35) {
                self.land_in_batch(id);
            }
            self.land(id, &edits);
        }
        self.land_any();
    }

    fn interfere(&mut self) {
        match self.rng.below(100) {
            0..45 => self.repeat_edit(),
            45..60 => self.revert(),
            60..70 => self.land_another(),
            70..78 => self.bypass(),
            78..83 => self.hide_lower_change(),
            83..90 => self.branch_off(),
            _ => self.land_any(),
        }
    }

    fn saw(&mut self, what: &'static str) {
        *self.seen.entry(what).or_default() += 1;
    }

    fn main(&self) -> Files {
        self.project.files(self.project.main)
    }

    /// Returns one or two edits, and the files after them.
    fn edit(&mut self, before: &Files) -> (Vec<Edit>, Files) {
        let mut edits = vec![];
        let mut files = before.clone();
        while files == *before || (edits.len() == 1 && self.rng.chance(40)) {
            self.lines += 1;
            edits.push(files.random_edit(&mut self.rng, format!("line {}", self.lines)));
            files = before.with(&edits).unwrap();
        }
        (edits, files)
    }

    /// Returns mostly a change that has not landed, and rather an upper one.
    fn some_change(&mut self) -> (EntryId, Vec<Edit>) {
        let mut open = self.proposed[1..].to_vec();
        open.retain(|(id, _)| !self.project.has_landed(*id));
        if open.is_empty() || self.rng.chance(20) {
            return self.rng.pick(&self.proposed);
        }
        self.rng.pick(&open)
    }

    fn propose(&mut self, lower: Option<EntryId>) -> EntryId {
        let from = self.project.start_on(lower);
        let before = self.project.files(from);
        let (edits, files) = self.edit(&before);
        // Two commits land as a merge, also under linear history.
        let parent = if self.rng.chance(10) {
            self.project.commit(Some(from), &before)
        } else {
            from
        };
        let to = self.project.commit(Some(parent), &files);
        let id = self.project.propose(lower, from, to);
        self.proposed.push((id, edits));
        id
    }

    fn branch_off(&mut self) {
        let (lower, _) = self.some_change();
        self.propose(Some(lower));
    }

    /// Proposes a commit on top of another change, and does not name that one as its base.
    fn hide_lower_change(&mut self) {
        let (lower, _) = self.some_change();
        let from = self.project.start_on(Some(lower));
        let (edits, files) = self.edit(&self.project.files(from));
        let to = self.project.commit(Some(from), &files);
        let id = self.project.propose(None, from, to);
        self.land(id, &edits);
        self.proposed.push((id, edits));
    }

    fn land_at_once(&mut self, files: &Files) {
        let id = self.project.propose_files(None, files);
        assert!(self.project.land(id));
    }

    fn land_another(&mut self) {
        let (_, files) = self.edit(&self.main());
        self.land_at_once(&files);
    }

    /// Lands an edit of a waiting change as a change of its own. Often a revert follows.
    fn repeat_edit(&mut self) {
        let (_, edits) = self.some_change();
        let main = self.main();
        if let Some(files) = main.with(&[self.rng.pick(&edits)])
            && files != main
        {
            self.land_at_once(&files);
            if self.rng.chance(50) {
                self.land_at_once(&main);
                self.saw("an edit of a waiting change is reverted");
            }
        }
    }

    /// Returns the files of main without one of its last steps, if that step still can be reverted.
    fn reverted(&mut self) -> Option<Files> {
        let steps = &self.project.steps;
        let step = &steps[steps.len() - 1 - self.rng.below(steps.len().min(3))];
        let [before, after] = [step.before, step.after].map(|it| self.project.files(it));
        let main = self.main();
        main.with(&before.revert_of(&after))
            .filter(|it| *it != main)
    }

    fn revert(&mut self) {
        if let Some(files) = self.reverted() {
            self.land_at_once(&files);
        }
    }

    /// Reverts a step around the gate, or sets main back.
    fn bypass(&mut self) {
        let to = match self.reverted() {
            Some(files) if self.rng.chance(70) => {
                self.project.commit(Some(self.project.main), &files)
            }
            _ => self.project.steps.last().unwrap().before,
        };
        self.project.bypass(to);
        self.saw("a bypass");
        if self.rng.chance(50) {
            self.propose(None);
        }
        self.land_another();
    }

    fn is_stacked(&self, id: EntryId) -> bool {
        self.project.lab.tally.proposal(id).unwrap().is_stacked()
    }

    fn land_any(&mut self) {
        let (id, edits) = self.some_change();
        self.land(id, &edits);
    }

    /// Tries to land a change, whether or not it has landed. If the tools refuse, a member forges it.
    fn land(&mut self, id: EntryId, edits: &[Edit]) {
        if self.project.land(id) {
            if self.is_stacked(id) {
                self.saw("a renewal brings a stacked change");
            }
            return;
        }
        let own = self.project.files(self.project.changes[&id].to);
        for files in [self.main().with(edits), Some(own)].into_iter().flatten() {
            let has_landed = self.project.forge_renewal(id, &files);
            assert!(!has_landed, "a verifier accepts what no tool would make");
            self.saw("a forged renewal");
        }
    }

    /// Tries to land a change together with an unrelated one, and with any other of its stack.
    fn land_in_batch(&mut self, id: EntryId) {
        let (_, files) = self.edit(&self.main());
        let unrelated = self.project.propose_files(None, &files);
        // The parts of a batch must have lost their slot.
        self.land_another();
        let mut candidates = vec![id, unrelated, self.some_change().0];
        candidates.sort();
        candidates.dedup();
        let had_landed = self.project.has_landed(id);
        self.project.land_together(&candidates);
        if self.is_stacked(id) && !had_landed && self.project.has_landed(id) {
            self.saw("a batch brings a stacked change");
        }
    }
}

#[test]
fn main_gets_only_what_was_approved_once_and_no_reverted_edit() {
    let mut seen: BTreeMap<_, usize> = BTreeMap::new();
    for seed in seeds(cases("STACK_CASES", if has_time() { 40 } else { 10 })) {
        let story = Story::of(seed);
        if let Err(why) = promises::check(&story.project) {
            panic!("seed {seed}, {why}\n{}", story.project.history());
        }
        for (what, count) in story.seen {
            *seen
                .entry((history_of(seed) == History::Linear, what))
                .or_default() += count;
        }
    }
    println!("by whether the history is linear: {seen:?}");
    assert!(seen.len() == 10 || !has_time(), "too tame: {seen:#?}");
}

#[cfg(debug_assertions)]
#[test]
fn a_reverted_edit_returns_without_the_rule_on_the_edits_of_others() {
    let _active = git_quorum_core::mutation::LaterMutation::EditsOfOthers.activate();
    let mut results = (0..100).map(|seed| (seed, promises::check(&Story::of(seed).project)));
    let found = results.find(|(_, result)| result.is_err());
    println!("{found:?}");
    assert!(found.is_some_and(|(_, result)| result.unwrap_err().ends_with("returns")));
}
