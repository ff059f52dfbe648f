//! A forge that refuses some of the panel's pushes.

use git_quorum_forge::CheckState;
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::Hosted;
use testutils::fixtures::requests::mock_forge::MockForge;
use testutils::world::write_program;

/// Refuses the panel's copy of a commit with the file `restricted`, and leaves a mark.
const RULE: &str = r#"#!/bin/sh
case $1 in refs/quorum/*)
    if git log --format= --name-only "$3" --not --all | grep -qx restricted; then
        echo "GH013: a rule restricts this path"
        : >"$0.refused"
        exit 1
    fi
esac
"#;

#[test]
fn a_commit_that_the_forge_refuses_does_not_hide_the_proof_of_later_merges() {
    let forge = MockForge::start();
    let hook = forge.hook("update");
    write_program(&hook, RULE);
    let hosted = Hosted::on(Host::Mock(forge), &[]);
    let merge = |name: &str| {
        let (number, head) = hosted.request(name, name, "fine\n");
        hosted.wait_for_status(&head, CheckState::Success);
        hosted.project.merge(&hosted.bob, number, "squash")
    };
    merge("restricted");
    hosted.solo.wait(|| hook.with_extension("refused").exists());
    let later = merge("later");

    let is_gap = |line: &str| line.contains("OPEN GAP") && line.contains(&later[..7]);
    hosted.auditor().wait_for(|run| {
        let has_proof = run.out.contains("1 of 2 changes") || run.out.contains("all 2 changes");
        has_proof && !run.out.lines().any(is_gap)
    });
}
