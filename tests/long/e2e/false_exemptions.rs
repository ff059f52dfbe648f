//! A box lies about trusted paths. The gate refuses that, and both verifiers report it.

use git_quorum_core::id::{EntryId, Oid};
use testutils::fixtures::box_team::BoxTeam;

/// Returns a team that trusts `docs/`, and whose server has no gate.
fn trusting_docs() -> BoxTeam {
    let team = BoxTeam::new("linear");
    team.tester.works("git config quorum.runner env");
    team.coder.works("mkdir docs");
    team.approved("docs/first");
    team.work();
    team.ann.works("git quorum sync && git fetch -q");
    team.ann.ok(&["charter", "trust", "docs", "--yes"]);
    team.work();
    team
}

fn with_file(team: &BoxTeam, path: &str, parents: &[Oid]) -> Oid {
    team.commit(&team.with_file(&team.tree_of(team.main()), path), parents)
}

/// The box says that a commit needs no approval, and lands it.
fn land_as_exempt(team: &BoxTeam, commit: Oid) -> EntryId {
    let id = team.propose(team.move_of(team.main(), commit));
    team.decide_and_land(id);
    id
}

#[test]
fn both_verifiers_tell_a_true_exemption_from_each_false_one() {
    let team = trusting_docs();
    let trusted = land_as_exempt(&team, with_file(&team, "docs/true", &[team.main()]));
    team.ann
        .works("git quorum sync && git fetch -q && git quorum verify --backed");

    let mut lies = Vec::new();
    for path in ["code", "Docs/case", "docs/AGENTS.md"] {
        lies.push(land_as_exempt(
            &team,
            with_file(&team, path, &[team.main()]),
        ));
    }
    let hidden = with_file(&team, "secret", &[team.main()]);
    lies.push(land_as_exempt(
        &team,
        with_file(&team, "docs/two", &[hidden]),
    ));
    let empty = team.commit(&team.tree_of(team.main()), &[team.main()]);
    lies.push(land_as_exempt(&team, empty));

    team.ann.works("git quorum sync; git fetch -q");
    let first = team.ann.run(&["verify", "--json"]);
    assert_ne!(first.code, 0);
    let data: serde_json::Value = serde_json::from_str(&first.out).unwrap();
    let violations = data["data"]["violations"].to_string();
    let second = team.second_verdict();
    for id in lies.iter().chain([&trusted]).map(ToString::to_string) {
        let is_true = id == trusted.to_string();
        assert_eq!(violations.contains(&id), !is_true, "{violations}");
        assert_eq!(
            second["comparisons"][&id],
            if is_true { "matches" } else { "mismatch" },
            "{second}"
        );
    }
}

#[test]
fn a_directory_without_files_brings_a_change_to_the_approvers() {
    let team = trusting_docs();
    let tree = team.with_file(&team.tree_of(team.main()), "docs/new");
    let with_empty = team.server.works(&format!(
        "export GIT_DIR=. && {{ git ls-tree {tree}; printf '040000 tree %s\\tsrc\\n' $(git mktree </dev/null); }} | git mktree"
    ));
    let change =
        team.propose(team.move_of(team.main(), team.commit(with_empty.trim(), &[team.main()])));
    team.work();
    let doubt = team.tally().doubt_about(change).unwrap().to_string();
    assert_eq!(doubt, "box says that it adds a directory without files");
}

#[test]
fn an_honest_box_hands_a_false_exemption_to_the_approvers_and_a_gate_does_not_land_one() {
    let team = trusting_docs();
    let commit = with_file(&team, "code", &[team.main()]);
    let lie = team.propose(team.move_of(team.main(), commit));
    team.work();
    assert!(!team.tally().is_decided(lie));
    team.ann.ok(&["sync"]);
    let status = team.ann.ok(&["status", &lie.to_string()]).to_string();
    assert!(
        status.contains("it is not what its commit says"),
        "{status}"
    );

    team.decide(lie);
    team.server.works("GIT_DIR=. git quorum install --server");
    let push = team.ann.sh(&format!(
        "git push --no-verify origin {commit}:refs/heads/main"
    ));
    assert!(push.err.contains("[PROPOSAL_DIFFERS]"), "{}", push.err);
    assert!(!team.has_landed("code"));
}
