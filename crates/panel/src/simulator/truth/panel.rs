//! A panel of four reviewers in direct mode, with crashes and an owner who steps in.

use git_quorum_core::id::EntryId;
use git_quorum_team::changes::messages::notice_format::{Claim, Notice};

use super::{Contents, Log, Trial, audit, bypass, in_turn, judge, ledger_at};
use crate::service::panel::planner::Work;
use crate::simulator::panel::{Dice, Ending, Habit, Quality, Setup, World, minutes};

const REVIEWERS: [&str; 4] = ["r1", "r2", "r3", "r4"];

#[derive(Debug, Clone, Copy)]
enum Story {
    /// Three good changes compete with one whose tests fail.
    Queue,
    Rejected,
    Revised,
    Overridden,
    Waived,
    /// One reviewer crashes. It stays away, so nothing follows this story.
    Absent,
}

const STORIES: [Story; 6] = [
    Story::Queue,
    Story::Rejected,
    Story::Revised,
    Story::Overridden,
    Story::Waived,
    Story::Absent,
];

struct Script {
    world: World,
    dice: Dice,
    log: Log,
}

impl Script {
    fn tell(&mut self, story: Story) {
        if self.dice.chance(40) {
            self.world
                .machine
                .power
                .fail_after(Some(self.dice.below(20) as usize));
        }
        match story {
            Story::Queue => {
                self.world.propose("bob", Quality::FailsTests);
                for _ in 0..3 {
                    let (_, title) = self.propose(story, Quality::Good);
                    self.note_landing(&title, &REVIEWERS, "passed");
                }
            }
            Story::Waived => {
                let (id, title) = self.propose(story, Quality::BreaksSetup);
                self.world.waive(id);
                self.note_landing(&title, &REVIEWERS, "waived");
                self.log.note(&title, "waiver (attention) by owner");
            }
            Story::Absent => {
                self.world.set_habit("r4", Habit::Crashes);
                let (_, title) = self.propose(story, Quality::Good);
                self.note_landing(&title, &REVIEWERS[..3], "passed");
                self.log.note(&title, "absent-reviewer (fact)");
            }
            Story::Rejected | Story::Revised | Story::Overridden => self.tell_of_bug(story),
        }
        self.world.run_for(minutes(30));
    }

    /// Two or more reviewers find the same bug, and the others would approve.
    fn tell_of_bug(&mut self, story: Story) {
        let (critics, others) = REVIEWERS.split_at(2 + self.dice.below(3) as usize);
        self.world.machine.programs.habits.clear();
        for other in others {
            self.world.set_habit(other, Habit::ApprovesAll);
        }
        let (id, title) = self.propose(story, Quality::Buggy);
        self.world.run_for(minutes(5));
        if matches!(story, Story::Revised) {
            let revision = self.world.revise(id, Quality::Good);
            self.name_branch(revision);
            return self.note_landing(&title, &REVIEWERS, "passed");
        }
        // After a crash, a rejected change gets no further review.
        let mut critics = critics.to_vec();
        critics.retain(|it| self.end_of_review(it, id).is_some());
        critics.sort_by_key(|it| self.end_of_review(it, id));
        // Two rejections close the change, so a third one may stay unsigned.
        for slow in critics.split_off(critics.len().min(2)) {
            self.log
                .optional
                .push(format!("{title}: rejection by {slow}"));
            self.log
                .optional
                .push(format!("{title}: finding of {slow} accepted by owner"));
        }
        assert!(!critics.is_empty());
        self.log.note_each(&title, "rejection by", &critics);
        self.log
            .optional
            .extend(others.iter().map(|it| format!("{title}: approval by {it}")));
        if matches!(story, Story::Rejected) {
            self.log.optional.push(format!("{title}: tests passed"));
            return self.log.note(&title, "is rejected");
        }
        self.world.approve_with_override(id);
        self.note_landing(&title, &["owner"], "passed");
        self.log.note(&title, "override (attention) by owner");
        self.log.note(&title, "defects: 1");
        for critic in critics {
            self.log
                .note(&title, format!("finding of {critic} accepted by owner"));
        }
    }

    fn propose(&mut self, story: Story, quality: Quality) -> (EntryId, String) {
        let author = self.dice.pick(&["ann", "bob"]);
        let title = format!("{story:?} {}", self.world.changes.len());
        let draft = self.world.draft(&title, &title, quality);
        let id = self.world.submit(author, draft, None);
        self.name_branch(id);
        self.log.note(&title, format!("written by {author}"));
        self.log.note(&title, format!("on {author}/topic"));
        self.log.note(&title, "needs 3");
        (id, title)
    }

    /// Returns when a reviewer's program gave its result on a change. `None` if it gave none.
    fn end_of_review(&self, reviewer: &str, wanted: EntryId) -> Option<i64> {
        self.world
            .machine
            .runs
            .iter()
            .find_map(|run| match (&run.work, run.end) {
                (Work::Review { id, change, .. }, Some((time, Ending::Result)))
                    if id.reviewer.as_str() == reviewer && *change == wanted =>
                {
                    Some(time)
                }
                _ => None,
            })
    }

    fn name_branch(&mut self, id: EntryId) {
        let author = self.world.tally().proposal(id).unwrap().author.to_string();
        let notice = Notice::FromBranch(Claim::of_branch(&format!("{author}/topic"))).on(id);
        self.world.say(&author, vec![notice]).unwrap();
    }

    fn note_landing(&mut self, title: &str, approvers: &[&str], tests: &str) {
        self.log.note(title, "is landed");
        self.log.note(title, format!("tests {tests}"));
        let keys = "keys on one machine: 4";
        // An override can leave a single review, whose word about its panel is not enough.
        if approvers.len() > 1 {
            self.log.note(title, keys);
        } else {
            self.log.optional.push(format!("{title}: {keys}"));
        }
        self.log.note_each(title, "approval by", approvers);
    }
}

fn play(seed: u64) -> Trial {
    let setup = Setup {
        reviewers: REVIEWERS.len(),
        ..Setup::default()
    };
    let mut script = Script {
        world: World::new(setup, seed),
        dice: Dice::new(seed),
        log: Log::default(),
    };
    script.world.authors_wait = script.dice.chance(50);
    for story in [script.dice.pick(&STORIES[..5]), in_turn(&STORIES, seed)] {
        script.tell(story);
    }
    let tally = script.world.tally();
    let value = script
        .dice
        .pick(&[bypass(), script.world.machine.disk.main().commit]);
    Trial {
        audit: audit(&[ledger_at(tally, value)], Vec::new(), &Contents::of(tally)),
        log: script.log,
    }
}

#[test]
fn the_records_of_a_panel_are_true() {
    judge(STORIES.len() as u64, play);
}
