//! Further clones, members and owners of a project in direct mode, each with a home of its own.

use crate::fixtures::solo::colleagues::{bea_approves, on_forge, with_bea};

#[test]
fn a_second_owner_approves_proposes_and_changes_the_panel() {
    let (solo, bea) = with_bea();
    let (_, notes) = bea.noted(&["status"]);
    assert!(
        notes.contains("cannot know whether it is running"),
        "{notes}"
    );
    bea_approves(&solo, &bea, ".github/rules");

    bea.git(&["switch", "-qc", "mine"]);
    bea.commit("mine", "bug\n");
    bea.no(6, "OBJECTED", &["propose", "--wait", "-m", "Mine"]);
    bea.commit("mine", "fine\n");
    bea.ok(&["propose", "--wait"]);
    assert!(solo.has("mine"));
    solo.wait(|| on_forge(&solo, "proposal/").lines().count() <= 1);

    let key = solo.world.key("bea");
    let remove = ["stop", "--remove", "--owner-key", key.to_str().unwrap()];
    bea.no(2, "USAGE", &remove);
    let hers = [
        "start",
        "--check=true",
        "--owner-key",
        key.to_str().unwrap(),
    ];
    assert_eq!(solo.app.ok(&hers)["check"], "true");
    assert_eq!(solo.start(&["--check=:"])["check"], ":");
    solo.assert_sound();
}
