//! How the wait of an agent ends.

use testutils::fixtures::team::{Watcher, has_landed, watch_until};

use super::{Laptop, WAIT};

#[test]
fn the_remarks_of_an_approval_end_no_wait_and_arrive_with_their_verdict() {
    let laptop = Laptop::new();
    let change = laptop.offer("a", "origin/main");
    let remark = "--remark=a:1: Find a better name.";
    laptop.ann.ok(&["approve", &change, remark]);
    let _watcher = Watcher::start(&laptop.app, &[]);
    let waited = laptop.coder.run(&["propose", "--wait"]);
    assert_eq!(waited.code, 0, "{waited:?}");
    for words in ["landed as", "ann approves, and comments on", "better name"] {
        assert!(waited.out.contains(words), "{waited:?}");
    }
}

#[test]
fn a_landing_is_no_success_while_a_level_above_needs_its_author() {
    let laptop = Laptop::new();
    let Laptop { app, ann, coder } = &laptop;
    let lower = laptop.offer("lower", "origin/main");
    let upper = laptop.offer("upper", "lower");
    let apart = laptop.offer("apart", "origin/main");
    ann.ok(&["reject", &apart, "-m", "Not this."]);
    ann.approve(&lower);
    watch_until(app, || has_landed(app, "lower"));
    coder.git(&["switch", "-q", "lower"]);
    let waited = coder.run(&WAIT);
    assert_eq!(waited.code, 0, "{waited:?}");
    let note = format!("your stack is still open: {}", &upper[..12]);
    assert!(waited.err.contains(&note), "{waited:?}");

    ann.ok(&["reject", &upper, "-m", "Not like this."]);
    let waited = coder.run(&WAIT);
    assert_eq!(waited.code, 6, "{waited:?}");
    for words in [
        "landed as",
        &upper[..12],
        "Not like this.",
        "git switch upper",
    ] {
        assert!(waited.out.contains(words), "{waited:?}");
    }
}
