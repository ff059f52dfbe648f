//! Tests that the gate and `verify` compute merged files themselves. No entry binds them.

use git_quorum_core::ledger::Statement;
use git_quorum_core::lines::{FILE_BYTES, TOTAL_BYTES};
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

/// The bytes of a file before its tail.
const FIVE_LINES: usize = 10;

#[test]
fn only_the_computed_merge_lands_whatever_a_quorum_voted_for() {
    let mut shared = Shared::new(&["abcdE"], &["Abcde"]);
    for lie in ["AbXdE", "abcdE", "Abcde"] {
        shared.refuses(&[shared.commit(lie)], DIFFERS);
    }
    let beside = shared
        .site
        .commit_of(&[], &[("file", "A\nb\nc\nd\nE\n"), ("other", "unseen")]);
    shared.refuses(&[beside], DIFFERS);
    let empty = shared.site.git(&shared.site.desk(), &["mktree"], b"");
    let padded = shared.relisted(shared.commit("AbcdE"), |listing| {
        format!("{listing}040000 tree {empty}\tempty\n")
    });
    shared.refuses(&[padded], DIFFERS);
    shared.accepts(&[shared.commit("AbcdE")]);
}

#[test]
fn each_merge_of_a_batch_is_computed() {
    let mut shared = Shared::new(&["abCde", "abcdE"], &["Abcde"]);
    let (middle, without_it) = if shared.edits.is_sorted() {
        ("AbCde", "AbcdE")
    } else {
        ("AbcdE", "AbCde")
    };
    for lie in [[middle, without_it], ["AXcde", "AbCdE"]] {
        shared.refuses(&lie.map(|lines| shared.commit(lines)), DIFFERS);
    }
    shared.accepts(&[middle, "AbCdE"].map(|lines| shared.commit(lines)));
}

#[test]
fn reverted_lines_do_not_return_on_old_approvals() {
    let mut twin = Shared::new(&["abcdE"], &["abcdE", "Abcde"]);
    twin.refuses(&[twin.commit("AbcdE")], DIFFERS);
    let mut elsewhere = Shared::new(&["abcdE"], &["Abcde", "abcde"]);
    elsewhere.accepts(&[elsewhere.commit("abcdE")]);
}

#[test]
fn unlisted_binary_and_large_files_are_not_merged() {
    let large = "x".repeat(FILE_BYTES + 1 - FIVE_LINES);
    for (path, tail) in [("/other", ""), ("/file", "\0"), ("/file", &large)] {
        let mut shared = Shared::with(path, tail, &["abCde"], &["Abcde"]);
        shared.refuses(&[shared.commit("AbCde")], DIFFERS);
    }
}

#[test]
fn a_merge_has_the_mode_of_the_one_side_that_changed_it() {
    for (edit, decided) in [("+abcdE", "Abcde"), ("abcdE", "+Abcde")] {
        let mut shared = Shared::new(&[edit], &[decided]);
        shared.refuses(&[shared.commit("AbcdE")], DIFFERS);
        shared.accepts(&[shared.commit("+AbcdE")]);
    }
    let mut taken_back = Shared::new(&["+abcdE"], &["+abcde", "Abcde"]);
    taken_back.refuses(&[taken_back.commit("+AbcdE")], DIFFERS);
}

#[test]
fn the_largest_file_merges_unless_its_versions_exceed_the_total() {
    let tail = "x".repeat(FILE_BYTES - FIVE_LINES);
    let mut few = Shared::with("/file", &tail, &["abCde"], &["Abcde"]);
    few.accepts(&[few.commit("AbCde")]);
    let mut many = Shared::with("/file", &tail, &["abCde"], &[]);
    // With the two versions of the edit and the latest one, this is one too many.
    for line in ('f'..).take(TOTAL_BYTES / FILE_BYTES - 2) {
        many.land(&format!("{line}bcde"));
    }
    many.land("Abcde");
    many.refuses(&[many.commit("AbCde")], DIFFERS);
}
