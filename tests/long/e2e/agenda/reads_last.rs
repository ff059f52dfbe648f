//! An approver is asked only after the tests.

use testutils::fixtures::team::{Watcher, soon};

use super::{Laptop, agenda};

/// Returns a clone whose box runs, and whose runs take until [`let_runs_end`]. With a runner, the box
/// may test unapproved code on any machine.
fn laptop() -> (Laptop, Watcher) {
    let laptop = Laptop::new();
    let world = &laptop.app.world;
    let go = world.path("go");
    let script = format!(
        "until [ -e {} ]; do sleep 0.1; done; exec \"$@\"",
        go.display()
    );
    world.script("runner", &script);
    let runner = world.path("runner");
    laptop
        .app
        .git(&["config", "quorum.runner", runner.to_str().unwrap()]);
    let watcher = Watcher::start(&laptop.app, &["--accept-settings"]);
    let mark = laptop.app.dir.join(".git/quorum/checking-box");
    soon(|| mark.exists(), || watcher.output());
    (laptop, watcher)
}

fn let_runs_end(laptop: &Laptop) {
    std::fs::write(laptop.app.world.path("go"), "").unwrap();
}

#[test]
fn she_gets_a_change_when_its_tests_have_passed_or_its_author_disputes_their_failure() {
    let (laptop, watcher) = laptop();
    let Laptop { ann, coder, .. } = &laptop;
    let broken = laptop.offer("broken", "origin/main");
    laptop.offer("good", "origin/main");
    assert!(agenda(ann).is_empty());
    let waited = ann.ok(&["next", "--wait", "--timeout", "0"]);
    assert_eq!(waited["waiting"], 2, "{waited}");
    assert!(ann.run(&["status"]).out.contains("good"));

    let_runs_end(&laptop);
    soon(|| agenda(coder) == ["revise broken"], || watcher.output());
    soon(|| agenda(ann) == ["review good"], || watcher.output());
    coder.ok(&["comment", &broken, "-m", "The test is wrong."]);
    assert_eq!(agenda(ann), ["review broken", "review good"]);
}

#[test]
fn each_level_of_a_stack_and_each_change_of_many_is_tested_first() {
    let (laptop, watcher) = laptop();
    for file in ["a", "b", "c", "d"] {
        laptop.offer(file, "origin/main");
    }
    laptop.offer("upper", "d");
    laptop.offer("broken", "upper");
    assert!(agenda(&laptop.ann).is_empty());
    let_runs_end(&laptop);
    let passed = ["a", "b", "c", "d", "upper"].map(|it| format!("review {it}"));
    soon(
        || agenda(&laptop.coder) == ["revise broken"],
        || watcher.output(),
    );
    soon(|| agenda(&laptop.ann) == passed, || watcher.output());
}

#[test]
fn only_a_living_tester_holds_a_change_back() {
    let (laptop, watcher) = laptop();
    laptop.offer("good", "origin/main");
    assert!(agenda(&laptop.ann).is_empty());
    let told = laptop.ann.works("git quorum status");
    assert!(
        told.contains("to run its checks, and then for ann"),
        "{told}"
    );
    drop(watcher);
    assert_eq!(agenda(&laptop.ann), ["review good", "unblock good"]);
}

#[test]
fn she_is_asked_at_once_if_the_tests_wait_for_her_approval() {
    let laptop = Laptop::new();
    laptop.work();
    laptop.offer("good", "origin/main");
    assert_eq!(agenda(&laptop.ann), ["review good"]);
}
