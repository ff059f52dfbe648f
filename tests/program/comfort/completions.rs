//! Completions in the real shells: for `git-quorum` and for `git quorum`.

use testutils::fixtures::comfort::finished;
use testutils::world::World;

use super::PROGRAM;

#[test]
fn commands_for_hooks_are_not_completed() {
    let world = World::new();
    for shell in ["bash", "zsh", "fish"] {
        let mut program = world.command(PROGRAM, &world.path(""));
        let script = finished(program.args(["completions", shell]));
        assert!(
            !script.contains(" hook ") && !script.contains("Called by Git"),
            "{shell}"
        );
    }
}
