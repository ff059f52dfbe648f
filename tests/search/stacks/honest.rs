//! An honest stack of three changes that edit the same line, while other changes land.

use git_quorum_core::id::EntryId;
use testutils::needs::has_time;
use testutils::rng::{Rng, cases};

use super::files::{Edit, Files, heading};
use super::project::Project;
use super::{history_of, promises, seeds};

/// Returns the files with another first line in a section, and with an entry in the list.
fn edited(files: &Files, path: &str, section: usize, title: &str) -> Files {
    let lines = &files.0[path];
    let index = lines.iter().position(|it| *it == heading(path, section));
    let edits = [
        Edit::Replace {
            old: lines[index.unwrap() + 1].clone(),
            new: format!("code of {title}"),
        },
        Edit::Insert {
            line: format!("news of {title}"),
            after: heading("NEWS", 0),
        },
    ];
    files.with(&edits).unwrap()
}

struct Story {
    rng: Rng,
    project: Project,
    stack: Vec<EntryId>,
}

impl Story {
    fn propose_level(&mut self) {
        let lower = self.stack.last().copied();
        let before = self.project.files(self.project.start_on(lower));
        let files = edited(&before, "code", 1, &format!("level {}", self.stack.len()));
        self.stack.push(self.project.propose_files(lower, &files));
    }

    /// Proposes a change of a section that the stack leaves alone.
    fn propose_other(&mut self, path: &str) -> EntryId {
        let main = self.project.files(self.project.main);
        let title = format!("change {}", self.project.changes.len());
        let files = edited(&main, path, self.rng.pick(&[0, 2]), &title);
        self.project.propose_files(None, &files)
    }

    /// Lands a level after some other changes, alone or in a batch. Returns `false` if it conflicts.
    fn land_level(&mut self, id: EntryId) -> bool {
        let companion = self.propose_other("docs");
        let others = self.rng.below(3);
        for _ in 0..others {
            let other = self.propose_other("code");
            assert!(self.project.land(other));
        }
        if others > 0 && self.rng.chance(50) {
            self.project.land_together(&[id, companion])
        } else {
            self.project.land(id)
        }
    }
}

/// Returns whether all three levels land. The author may add a level after those below have landed.
fn lands_without_conflict(seed: u64) -> bool {
    let mut story = Story {
        rng: Rng::new(seed),
        project: Project::new(history_of(seed)),
        stack: vec![],
    };
    for level in 0..3 {
        while story.stack.len() <= level || (story.stack.len() < 3 && story.rng.chance(80)) {
            story.propose_level();
        }
        if !story.land_level(story.stack[level]) {
            return false;
        }
    }
    let project = story.project;
    assert_eq!(promises::check(&project), Ok(()), "seed {seed}");
    let main = project.files(project.main);
    let mut own = Vec::from_iter(main.lines().filter(|it| it.contains("level")));
    own.sort();
    let expected = [
        "code of level 2",
        "news of level 0",
        "news of level 1",
        "news of level 2",
    ];
    assert_eq!(own, expected, "seed {seed}");
    true
}

#[test]
fn a_stack_that_edits_the_same_lines_lands_on_one_review_for_each_change() {
    let count = cases("STACK_CASES", if has_time() { 40 } else { 8 });
    let conflicting = Vec::from_iter(seeds(count).filter(|it| !lands_without_conflict(*it)));
    println!("{} of {count} stacks conflict", conflicting.len());
    assert!(conflicting.is_empty(), "seeds {conflicting:?}");
}
