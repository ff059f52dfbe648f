//! An approver is asked only after the tests.

use std::time::{SystemTime, UNIX_EPOCH};

use super::{Laptop, agenda};

/// With a runner, the box may test unapproved code on any machine.
fn laptop() -> Laptop {
    let laptop = Laptop::new();
    laptop.app.git(&["config", "quorum.runner", "env"]);
    laptop.work();
    laptop
}

#[test]
fn she_gets_a_change_when_its_tests_have_passed_or_its_author_disputes_their_failure() {
    let laptop = laptop();
    let Laptop { ann, coder, .. } = &laptop;
    let broken = laptop.offer("broken", "origin/main");
    laptop.offer("good", "origin/main");
    assert!(agenda(ann).is_empty());
    let waited = ann.ok(&["next", "--wait", "--timeout", "0"]);
    assert_eq!(waited["waiting"], 2, "{waited}");
    assert!(ann.run(&["status"]).out.contains("good"));

    laptop.work();
    assert_eq!(agenda(ann), ["review good"]);
    coder.ok(&["comment", &broken, "-m", "The test is wrong."]);
    assert_eq!(agenda(ann), ["review broken", "review good"]);
}

#[test]
fn each_level_of_a_stack_and_each_change_of_many_is_tested_first() {
    let laptop = laptop();
    for file in ["a", "b", "c", "d"] {
        laptop.offer(file, "origin/main");
    }
    laptop.offer("upper", "d");
    laptop.offer("broken", "upper");
    assert!(agenda(&laptop.ann).is_empty());
    laptop.work();
    let passed = ["a", "b", "c", "d", "upper"].map(|it| format!("review {it}"));
    assert_eq!(agenda(&laptop.ann), passed);
    assert_eq!(agenda(&laptop.coder), ["revise broken"]);
}

#[test]
fn no_claimed_time_hides_a_change_for_more_than_some_minutes() {
    let laptop = laptop();
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    let [earlier, later] = [now.as_secs() - 3600, now.as_secs() + 3600];
    let at = |time: u64| laptop.ann.with("GIT_QUORUM_TIME", &time.to_string());
    laptop.offer("good", "origin/main");
    assert!(agenda(&laptop.ann).is_empty());
    assert_eq!(agenda(&at(later)), ["review good"]);
    assert_eq!(agenda(&at(earlier)), ["review good"]);
}

#[test]
fn she_is_asked_at_once_if_the_tests_wait_for_her_approval() {
    let laptop = Laptop::new();
    laptop.work();
    laptop.offer("good", "origin/main");
    assert_eq!(agenda(&laptop.ann), ["review good"]);
}
