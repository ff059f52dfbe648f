//! Tests that the gate and `verify` compute merged files themselves. No entry binds them.

use git_quorum::ledger::Statement;
use testutils::fixtures::gate::merged_lines::{DIFFERS, Shared};
use testutils::server::*;

#[test]
fn verify_finds_a_forged_merge_that_met_no_gate() {
    let mut shared = Shared::new(&["abcdE"], &["Abcde"]);
    let specs = shared.carry(&[shared.commit("AbXdE")]);
    let site = &mut shared.site;
    site.write_entries();
    for spec in specs.iter().chain([&site.genesis()]) {
        let (value, name) = spec.split_once(':').unwrap();
        site.git(&site.desk(), &["update-ref", name, value], b"");
    }
    let output = site.quorum(
        &site.desk(),
        &["verify", "--genesis", &site.lab.ledger.to_string()],
    );
    let said = text(&output);
    assert_eq!(output.status.code(), Some(7), "{said}");
    assert!(
        said.contains("claim to renew") && !said.contains("a tool merged"),
        "{said}"
    );
}

#[test]
fn merged_bytes_count_towards_the_limit_of_a_push() {
    let mut shared = Shared::with("/file", &"x".repeat(50_000), &["abCde"], &["Abcde"]);
    let merged = shared.commit("AbCde");
    shared.site.set("quorum.maxPush", "150000");
    shared.refuses(&[merged], "TOO_MUCH");
    shared.site.set("quorum.maxPush", "200000");
    shared.accepts(&[merged]);
}

#[test]
fn harmless_commits_with_the_digest_of_another_change_are_not_renewed() {
    let mut shared = Shared::new(&[], &[]);
    let [harmless, later, evil] = ["abcde", "Abcde", "AbXde"].map(|lines| shared.commit(lines));
    let Statement::Propose(mut first) =
        shared
            .site
            .proposal(shared.base, MAIN, Some(shared.from), Some(harmless))
    else {
        panic!()
    };
    let objects = shared.site.desk_repo().objects().unwrap();
    first.change = objects.change_digest(Some(later), Some(evil)).unwrap();
    shared.land("Abcde");
    let id = shared.site.lab.say("a", vec![Statement::Propose(first)]);
    shared.site.lab.approvals(&FOUR[..3], id);
    shared.edits.push(id);
    shared.refuses(&[evil], DIFFERS);
}
