//! The table of cases in `ledger-spec/duties.md`, "The plan of a branch".

use super::Action::{Keep, New, Revise};
use super::*;

fn id(number: u8) -> EntryId {
    EntryId::new([number; 32])
}

/// Returns a stack of one-commit changes, numbered from 1, and a branch without a trace of them.
fn stack(changes: u8, commits: usize) -> Situation {
    let change = |number| Change {
        id: id(number),
        role: if number == changes {
            Role::Current
        } else {
            Role::Below
        },
        lower: (number > 1).then(|| id(number - 1)),
        is_on_other_branch: false,
        title: Title::NotGiven,
        traces: Traces::default(),
        health: Health::default(),
    };
    Situation {
        is_merge: vec![false; commits],
        changes: (1..=changes).map(change).collect(),
        ..Situation::default()
    }
}

impl Situation {
    fn with(mut self, number: usize, edit: impl FnOnce(&mut Change)) -> Self {
        edit(&mut self.changes[number - 1]);
        self
    }

    fn like(self, number: usize, position: usize, likeness: Likeness) -> Self {
        self.with(number, |it| {
            it.traces.alike.push(vec![(position, likeness)])
        })
    }

    fn exact(self, number: usize, position: usize) -> Self {
        self.like(number, position, Likeness::Identical)
            .with(number, |it| it.traces.end = Some(position))
    }

    fn rewritten(self, number: usize, position: usize) -> Self {
        self.like(number, position, Likeness::Certain)
    }

    fn held(self, number: usize, positions: &[usize]) -> Self {
        self.with(number, |it| it.traces.holders = positions.to_vec())
    }

    fn stuck(self, number: usize) -> Self {
        self.with(number, |it| it.health.cannot_land = true)
    }

    fn asking(self, top: Top) -> Self {
        Self { top, ..self }
    }

    fn levels(&self) -> Vec<(usize, Action)> {
        let levels = plan(self).unwrap().levels.into_iter();
        levels.map(|it| (it.last, it.action)).collect()
    }
}

#[test]
fn a_rewritten_change_is_revised_with_all_above_it() {
    let amended = stack(3, 3).exact(1, 0).rewritten(2, 1).rewritten(3, 2);
    let expected = [(0, Keep(id(1))), (1, Revise(id(2))), (2, Revise(id(3)))];
    assert_eq!(amended.levels(), expected);
    assert_eq!(amended.asking(Top::Replaces(id(2))).levels(), expected);
}

#[test]
fn reordered_changes_keep_their_identities() {
    let swapped = stack(2, 2).rewritten(1, 1).rewritten(2, 0);
    assert_eq!(swapped.levels(), [(0, Revise(id(2))), (1, Revise(id(1)))]);
}

#[test]
fn unmatched_commits_belong_to_the_change_above_them_unless_they_complete_a_split() {
    let inserted = stack(2, 3).rewritten(1, 0).rewritten(2, 2);
    assert_eq!(inserted.levels(), [(0, Revise(id(1))), (2, Revise(id(2)))]);
    let split = inserted.held(1, &[1, 2]);
    assert_eq!(split.levels(), [(1, Revise(id(1))), (2, Revise(id(2)))]);
}

#[test]
fn new_commits_revise_the_top_change_only_for_its_own_state_or_with_wait() {
    let on_top = || stack(2, 3).exact(1, 0).exact(2, 1);
    let stacked = [(0, Keep(id(1))), (1, Keep(id(2))), (2, New)];
    let revised = [(0, Keep(id(1))), (2, Revise(id(2)))];
    assert_eq!(on_top().levels(), stacked);
    assert_eq!(on_top().stuck(1).levels(), stacked);
    assert_eq!(on_top().stuck(2).levels(), revised);
    assert_eq!(on_top().stuck(2).asking(Top::New).levels(), stacked);
    assert_eq!(
        on_top()
            .stuck(2)
            .with(2, |it| it.title = Title::New)
            .levels(),
        stacked
    );
    assert_eq!(on_top().asking(Top::Revises).levels(), revised);
}

#[test]
fn a_merge_is_no_level() {
    let mut merged = stack(1, 2).exact(1, 0);
    merged.is_merge = vec![false, true];
    assert_eq!(merged.levels(), [(1, Revise(id(1)))]);
}

#[test]
fn a_folded_change_is_replaced_and_a_missing_one_is_dropped() {
    let lacking = || stack(3, 2).exact(1, 0).rewritten(2, 1);
    let folded = plan(&lacking().held(3, &[1])).unwrap();
    assert_eq!(folded.levels[1].folded, [id(3)]);
    assert_eq!(folded.left, []);
    assert_eq!(plan(&lacking()).unwrap().dropped, [id(3)]);
}

#[test]
fn a_change_that_only_undoes_a_dropped_one_is_not_taken_for_folded() {
    let both_dropped = stack(3, 1).rewritten(1, 0).held(3, &[0]);
    let situation = both_dropped.with(3, |it| it.traces.is_held_by_base = true);
    assert_eq!(plan(&situation).unwrap().dropped, [id(2), id(3)]);
}

#[test]
fn without_a_header_only_its_edits_or_its_state_make_commits_a_revision() {
    let reset = || stack(1, 1).with(1, |it| it.traces.has_common_file = true);
    let other_work = plan(&reset().asking(Top::Revises)).unwrap();
    assert_eq!(other_work.levels[0].action, New);
    assert_eq!((other_work.left, other_work.dropped), (vec![id(1)], vec![]));
    assert_eq!(reset().held(1, &[0]).levels(), [(0, Revise(id(1)))]);
    assert_eq!(reset().stuck(1).levels(), [(0, Revise(id(1)))]);
    assert_eq!(plan(&stack(1, 1).stuck(1)), Err(Stop::Doubt(id(1))));
}

#[test]
fn a_copy_of_a_foreign_or_replaced_commit_stops_the_plan_unless_she_insists() {
    for role in [Role::Foreign, Role::Gone { revision: None }] {
        let copy = stack(2, 2).like(1, 0, Likeness::Unchanged).rewritten(2, 1);
        let mut situation = copy.with(1, |it| it.role = role);
        let stop = Stop::Borrowed {
            change: id(1),
            commits: 0..=0,
        };
        assert_eq!(plan(&situation), Err(stop));
        situation.insists = true;
        assert_eq!(situation.levels(), [(1, Revise(id(2)))]);
    }
}

#[test]
fn a_namesake_or_a_part_revises_a_change_and_an_overlap_needs_an_answer() {
    let with = |kinship| stack(1, 1).with(1, |it| it.traces.kin = vec![(0, kinship)]);
    for kinship in [Kinship::Namesake, Kinship::Part] {
        let level = &plan(&with(kinship)).unwrap().levels[0];
        assert_eq!(level.action, Revise(id(1)));
        assert_eq!(level.is_part, kinship == Kinship::Part);
    }
    assert_eq!(plan(&with(Kinship::Overlap)), Err(Stop::Doubt(id(1))));
    for kinship in [Kinship::Namesake, Kinship::Overlap] {
        assert_eq!(with(kinship).asking(Top::New).levels(), [(0, New)]);
    }
}

/// Returns a branch of two commits, and a landed change whose commits have these partners.
fn beside_landed(is_in_stack: bool, partners: &[Option<(usize, Likeness)>]) -> Situation {
    let traces = Traces {
        alike: partners.iter().map(|it| Vec::from_iter(*it)).collect(),
        ..Traces::default()
    };
    let landed = Landed {
        id: id(9),
        is_in_stack,
        traces,
        is_held_by_tip: false,
    };
    Situation {
        landed: vec![landed],
        ..stack(0, 2)
    }
}

#[test]
fn an_edited_version_of_a_landed_change_stops_the_plan_unless_it_only_adds_or_she_merges() {
    let edited = || beside_landed(false, &[Some((0, Likeness::Certain)), None]);
    let stop = Stop::Edited {
        change: id(9),
        versions: vec![id(9)],
        last: 0,
    };
    assert_eq!(plan(&edited()), Err(stop));
    let mut added = edited();
    added.landed[0].is_held_by_tip = true;
    assert_eq!(added.levels(), [(1, New)]);
    let mut merged = edited();
    merged.merges = true;
    assert_eq!(merged.levels(), [(1, New)]);
}

#[test]
fn a_part_of_a_landed_change_is_its_version_only_in_the_stack_of_the_branch() {
    let part = [Some((0, Likeness::Unchanged)), None];
    assert_eq!(beside_landed(false, &part).levels(), [(1, New)]);
    assert!(plan(&beside_landed(true, &part)).is_err());
    let dropped = plan(&beside_landed(true, &[None])).unwrap();
    assert_eq!(dropped.landed_anyway, [id(9)]);
}
