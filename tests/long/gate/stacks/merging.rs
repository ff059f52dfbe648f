//! Which renewals and batches of stacked changes match their objects.

use git_quorum_core::lines::FILE_BYTES;
use git_quorum_repository::store::fitting_parts;

use super::*;

#[test]
fn three_changes_of_one_line_land_from_the_bottom_up_while_others_land() {
    for history in HISTORIES {
        let mut stage = Stage::new(history);
        let low = stage.propose("a1cdefg");
        let middle = stage.stack(low, "a2cdefg");
        let top = stage.stack(middle, "a3cdefg");
        stage.push(&[low, middle, top]);
        stage.land("abcdeXg");
        assert_eq!(stage.fit(middle), Fit::Conflicts, "nothing brings the base");
        stage.land_carrying(&[(low, "a1cdeXg")]);
        stage.land("a1cdeYg");
        assert_eq!(stage.fit(middle), Fit::Clean);
        stage.land_carrying(&[(middle, "a2cdeYg")]);
        stage.push(&[]);
        assert_eq!(stage.holds([top]), [true]);

        assert!(!stage.permits(top, "a3cdefg"), "it takes back Y");
        assert!(!stage.permits(top, "a3cdeYg more=1"));
        stage.land_carrying(&[(top, "a3cdeYg")]);
        stage.push(&[]);
        assert_eq!(stage.site.at(MAIN), Some(stage.main));
    }
}

#[test]
fn a_change_lands_on_a_lower_one_that_was_decided_itself_or_known_to_be_decided() {
    for history in HISTORIES {
        let mut stage = Stage::new(history);
        let low = stage.propose("a1cdefg");
        let middle = stage.stack(low, "a2cdefg");
        stage.decide(low);
        stage.land_carrying(&[(middle, "a2cdefg")]);
        // Its ground starts at the renewal.
        let top = stage.stack(middle, "a3cdefg");
        assert!(stage.permits(top, "a3cdefg"));
        stage.land("a4cdefg");
        stage.land("a2cdefg");
        assert!(!stage.permits(top, "a3cdefg"));
    }
}

#[test]
fn what_others_do_before_the_lower_change_lands_can_be_a_conflict() {
    // The lower change turns `b` into `1`. Each row has the upper change, the decisions before the
    // lower one, and whether the upper one can follow.
    for (upper, others, can_land) in [
        ("a1cdeXg", ["abcYefg", "abcdefg"], true),
        ("a1cdeXg", ["abcdeXg", "abcdefg"], false),
        ("a1cdeXg", ["abcdeYg", "abcdefg"], false),
        ("a2cdefg", ["abcdeYg", "abcdefg"], true),
        ("a2cdefg", ["a2cdefg", "abcdefg"], false),
        ("a1cdefg new=1", ["abcdefg new=1", "abcdefg"], false),
        ("a1cdefg new=1", ["abcdefg nEw=2", "abcdefg"], false),
        ("a1cdefg new=1", ["abcdefg other=1", "abcdefg"], true),
    ] {
        let mut stage = Stage::new("linear");
        let low = stage.propose("a1cdefg");
        let top = stage.stack(low, upper);
        for text in others {
            stage.land(text);
        }
        // The lower change may conflict itself. What matters is that a quorum has decided it.
        let renewal = stage.carry(&[(low, "a1cdefg")]);
        stage.decide(renewal);
        assert_eq!(stage.permits(top, upper), can_land, "{upper} {others:?}");
        assert_eq!(stage.fit(top) == Fit::Clean, can_land);
    }
}

#[test]
fn the_comparisons_with_edits_of_others_count_towards_the_limit_of_the_merge() {
    // The limit is sixteen of the largest files. The merge costs three, and each comparison four.
    for (others, can_land) in [("VWX", true), ("UVWX", false)] {
        let tail = "x".repeat(FILE_BYTES - 2 * "abcdefg".len());
        let mut stage = Stage::with_tail("linear", tail);
        let low = stage.propose("a1cdefg");
        let top = stage.stack(low, "a2cdefg");
        for line in others.chars() {
            stage.land(&format!("abcde{line}g"));
        }
        stage.land_carrying(&[(low, "a1cdeXg")]);
        assert_eq!(stage.permits(top, "a2cdeXg"), can_land, "{others}");
    }
}

#[test]
fn each_commit_of_a_batch_is_compared_alone_and_those_of_the_stack_are_left_out() {
    for (upper, result, can_land) in [
        ("a2cdefg", "a2cdeXg", true),
        ("a2cdeXg", "a2cdeXg", true),
        ("a2cdeYg", "a2cdeYg", false),
    ] {
        let mut stage = Stage::new("merges");
        let low = stage.propose("a1cdefg");
        let other = stage.propose("abcdeXg");
        let top = stage.stack(low, upper);
        stage.land("abcdefg other=1");
        let both = "a1cdeXg other=1";
        stage.land_carrying(&if low < other {
            [(low, "a1cdefg other=1"), (other, both)]
        } else {
            [(other, "abcdeXg other=1"), (low, both)]
        });
        let result = format!("{result} other=1");
        assert_eq!(stage.permits(top, &result), can_land, "{upper}");
    }
}

#[test]
fn a_batch_carries_two_changes_that_are_stacked_on_one() {
    for history in HISTORIES {
        let mut stage = Stage::new(history);
        let low = stage.propose("a1cde1g");
        let left = stage.stack(low, "a2cde1g");
        let right = stage.stack(low, "a1cde2g");
        stage.land("abcXefg");
        stage.land_carrying(&[(low, "a1cXe1g")]);
        stage.land_carrying(&if left < right {
            [(left, "a2cXe1g"), (right, "a2cXe2g")]
        } else {
            [(right, "a1cXe2g"), (left, "a2cXe2g")]
        });
        stage.push(&[low, left, right]);
    }
}

#[test]
fn a_stacked_change_does_not_bring_back_a_lower_one_that_was_reverted() {
    for history in HISTORIES {
        let mut stage = Stage::new(history);
        let low = stage.propose("a1cdefg");
        let same_line = stage.stack(low, "a2cdefg");
        let other_line = stage.stack(low, "a1cdeXg");
        stage.decide(low);
        stage.land("abcdefg");
        assert!(!stage.permits(same_line, "a2cdefg"));
        assert!(!stage.permits(other_line, "a1cdeXg"));
        assert!(stage.permits(other_line, "abcdeXg"));
    }
}

#[test]
fn a_move_around_the_gate_stops_a_stacked_change_unless_it_came_before_the_first_decision() {
    for (position, can_land) in [(0, true), (1, false), (2, false)] {
        let mut stage = Stage::new("linear");
        let low = stage.propose("a1cdefg");
        let top = stage.stack(low, "a2cdefg");
        let land = |stage: &mut Stage, step: usize, lines: &str| {
            if step == position {
                stage.main = stage.commit(stage.main, &format!("{lines} x=around"));
            }
            stage.land(&format!("{lines} x={step}"));
        };
        land(&mut stage, 0, "abcdefg");
        land(&mut stage, 1, "abcdefg");
        let renewal = stage.carry(&[(low, "a1cdefg x=1")]);
        stage.decide(renewal);
        land(&mut stage, 2, "a1cdefg");
        assert_eq!(stage.permits(top, "a2cdefg x=2"), can_land, "{position}");
    }
}

#[test]
fn a_merge_needs_the_commit_of_the_lower_change_in_the_history() {
    let mut stage = Stage::new("linear");
    let low = stage.propose("a1cdefg");
    let picked = stage.stack(low, "a2cdefg");
    // Two commits are no cherry-pick.
    let from = stage.change(low).to.unwrap();
    let to = stage.commit(stage.commit(from, "a3cdefg"), "a2cdefg");
    let merged = stage.sign(stage.statement(low, from, to));
    stage.land("abcdeXg");
    stage.land_carrying(&[(low, "a1cdeXg")]);
    assert!(stage.permits(picked, "a2cdeXg"));
    stage.is_linear = false;
    assert!(!stage.permits(merged, "a2cdeXg"));
}

#[test]
fn a_stacked_proposal_that_lies_about_its_change_is_admitted_and_never_lands() {
    for history in HISTORIES {
        let mut stage = Stage::new(history);
        let low = stage.propose("a1cdefg");
        let liar = stage.sign(RefProposal {
            change: stage.draft(low, "a2cdefg").change,
            ..stage.draft(low, "a2cdefg backdoor=1")
        });
        stage.push(&[low, liar]);
        stage.decide(low);
        stage.push(&[]);
        assert!(!stage.permits(liar, "a2cdefg"));
        let renewal = stage.carry(&[(liar, "a2cdefg backdoor=1")]);
        stage.decide(renewal);
        stage.is_refused(&[renewal]);
    }
}

#[test]
fn a_batch_cannot_carry_a_part_that_hides_a_requirement() {
    for is_stacked in [false, true] {
        let mut stage = Stage::new("merges");
        let ground = stage.base;
        let low = stage.propose("a1cdefg");
        let honest = stage.propose("abcdeXg");
        let (base, lines) = match is_stacked {
            true => (low, "a1cdefg"),
            false => (ground, "abcdefg"),
        };
        let truth = stage.draft(base, &format!("{lines} guarded=1"));
        assert_eq!(json!(truth.touches), json!(["design", "tests"]));
        let liar = stage.sign(RefProposal {
            touches: truth.touches[1..].to_vec(),
            ..truth
        });
        stage.decide(low);
        stage.push(&[honest, liar]);

        let objects = stage.site.desk_repo().objects().unwrap();
        let carrier = Carrier::new(&stage.site.lab.tally, &objects, &stage.charter, low);
        assert_eq!(fitting_parts(carrier, &[liar, honest]).unwrap(), [honest]);
        assert!(!stage.permits(liar, "a1cdefg guarded=1"));
        let both = "a1cdeXg guarded=1";
        let batch = stage.carry(&if liar < honest {
            [(liar, "a1cdefg guarded=1"), (honest, both)]
        } else {
            [(honest, "a1cdeXg"), (liar, both)]
        });
        stage.decide(batch);
        stage.is_refused(&[batch]);
    }
}
