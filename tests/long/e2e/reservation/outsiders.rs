//! An outsider's request on a server that has no API.

use testutils::fixtures::confinement::by_default;
use testutils::fixtures::team::{app, soon};
use testutils::world::id;

use super::Laptop;

#[test]
fn the_code_of_an_outsider_runs_only_after_her_approval() {
    let laptop = Laptop::new(app(), "unused");
    let her = &laptop.0;
    by_default(&her.world);
    laptop.new_team("");
    laptop.await_file("AGENTS.md");
    her.no(3, "NOT_FOUND", &["propose", "--request", "7"]);
    her.works(
        "git worktree add -q --detach ../fork main && git worktree add -q -b own ../own main",
    );
    let fork = her.at(her.world.path("fork"));
    fork.commit("broken", "Break it");
    fork.git(&[
        "push",
        "--no-verify",
        "origin",
        "HEAD:refs/merge-requests/7/head",
    ]);
    let outside = id(&her.ok(&["propose", "--request", "7"]));
    let agent = her.at(her.world.path("own"));
    agent.commit("broken", "Break it too");
    let own = id(&agent.ok(&["propose"]));

    let shown = |change: &str| her.works(&format!("git quorum show {change}"));
    let has_failed = |change: &str| shown(change).contains("tests failed");
    let message = shown(&outside);
    assert!(
        message.contains("request !7") && !message.contains("Closes"),
        "{message}"
    );
    // The box tests the older change first, if it may.
    soon(|| has_failed(&own), || shown(&own));
    assert!(!has_failed(&outside), "{}", shown(&outside));
    her.ok(&["approve", &outside, "--as", "ann"]);
    soon(|| has_failed(&outside), || shown(&outside));
}
