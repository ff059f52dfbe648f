//! What would break other clones does not land: lock files that were merged by lines, links that
//! leave the repository, and commits of submodules that were never pushed.

use testutils::fixtures::solo::{PANEL, Solo};
use testutils::world::id;

use super::habits::{assert_has, started_after};

/// Commits on a new branch of `start` what a line of the shell has changed.
fn commit(solo: &Solo, (branch, start): (&str, &str), line: &str) {
    solo.works(&format!(
        "git switch -q --no-track -c {branch} {start} && {line} && git add -A && git commit -qm {branch}"
    ));
}

/// Runs `propose --wait`, which must end with a status and print a text.
fn assert_stops(solo: &Solo, options: &str, (status, text): (i32, &str)) {
    let run = solo.sh(&format!("git quorum propose --wait {options}"));
    assert_eq!(run.code, status, "{run:?}");
    assert_has(&(run.out + &run.err), text);
}

/// Proposes two branches while the reviewer is held, so that one of them needs a merge by the
/// panel. Returns when one has landed, on the branch of the other.
fn race(solo: &Solo, first: &str, second: &str) {
    let home = solo.panel().join("homes/a");
    let hold = "until [ -e \"$HOME/go\" ]; do sleep 0.1; done";
    std::fs::write(home.join("before"), hold).unwrap();
    commit(solo, ("first", "main"), &format!("touch first && {first}"));
    solo.app.ok(&["propose", "-m", "first"]);
    commit(
        solo,
        ("second", "main"),
        &format!("touch second && {second}"),
    );
    solo.app.ok(&["propose", "-m", "second"]);
    std::fs::write(home.join("go"), "").unwrap();
    solo.wait(|| solo.has("first") || solo.has("second"));
    if solo.has("second") {
        solo.works("git switch -q first");
    }
}

#[test]
fn a_lock_file_that_two_changes_edit_goes_back_with_its_recipe() {
    let solo = Solo::unstarted();
    solo.works("seq 20 >Cargo.lock && git add -A && git commit -qm Lock");
    solo.start(&[PANEL[0], PANEL[2]]);
    race(&solo, "seq 0 20 >Cargo.lock", "seq 21 >Cargo.lock");
    let recipe = "`cargo update --workspace` for Cargo.lock";
    assert_stops(&solo, "", (4, recipe));
    assert!(!(solo.has("first") && solo.has("second")));

    solo.works(&format!("git merge --no-edit --ff {}", solo.main()));
    solo.app.ok(&["propose", "--wait"]);
    assert!(solo.has("first") && solo.has("second"));
    solo.assert_sound();
}

#[test]
fn two_links_that_leave_only_together_do_not_both_land() {
    let solo = started_after("true");
    race(&solo, "mkdir d && ln -s .. d/top", "ln -s d/top/.. up");
    assert_stops(&solo, "", (2, "the link up leads out of the repository"));
    assert!(!(solo.has("first") && solo.has("second")));
}

#[test]
fn a_link_that_leaves_lands_only_if_the_owner_allows_it() {
    let solo = started_after("true");
    commit(&solo, ("link", "main"), "ln -s ../shared data");
    let hazard = "the link data leads out of the repository";
    assert_stops(&solo, "", (2, hazard));
    assert_stops(&solo, "--ask-owner", (9, hazard));
    assert!(!solo.has("data"));

    let change = id(&solo.app.ok(&["propose", "--ask-owner", "-m", "link"]));
    let owner = ["--as", "owner", "--key", &solo.owner_key, "-m", "Meant"];
    solo.app.ok(&[&["approve", &change], &owner[..]].concat());
    solo.wait(|| solo.has("data"));
    // What she has allowed does not stop other links.
    solo.works("git quorum propose --wait");
    commit(&solo, ("inside", "main"), "ln -s readme other");
    solo.app.ok(&["propose", "--wait"]);
}

#[test]
fn the_commit_of_a_submodule_lands_once_it_is_pushed_to_an_address_that_has_landed() {
    let solo = started_after(
        "git config --global protocol.file.allow always && git clone -q --bare . ../lib.git && \
         git submodule -q add ../lib.git lib && git commit -qm Submodule",
    );
    commit(
        &solo,
        ("pointer", "main"),
        "git -C lib commit -q --allow-empty -m New",
    );
    let hazard = "the commit of the submodule lib was never pushed";
    assert_stops(&solo, "", (2, hazard));
    // The panel believes no remote-tracking branch.
    solo.works("git -C lib update-ref refs/remotes/origin/stale HEAD");
    assert_stops(&solo, "", (9, hazard));

    let before = solo.main();
    solo.works("git -C lib push -q origin HEAD:refs/heads/new");
    solo.wait(|| solo.main() != before);
    solo.works("git quorum propose --wait");

    // The new address has the commit, so a panel that asked it would land the change.
    let readdress = "git clone -q --bare ../lib.git ../fork.git && \
                     git config -f .gitmodules submodule.lib.url ../fork.git";
    commit(&solo, ("fork", "main"), readdress);
    assert_stops(&solo, "", (9, "the submodule lib has a new address"));
}

#[test]
fn a_file_that_git_must_not_merge_goes_back_until_it_is_generated_again() {
    let solo = Solo::unstarted();
    solo.works("seq 20 >index && echo 'index -merge' >.gitattributes && git add -A && git commit -qm Index");
    solo.start(&[PANEL[0], PANEL[2]]);
    race(&solo, "seq 0 20 >index", "seq 21 >index");
    assert_stops(&solo, "", (4, ".gitattributes forbids merging index"));
    solo.works(&format!(
        "! git merge {} && seq 0 21 >index && git commit -qam Merge",
        solo.main()
    ));
    solo.app.ok(&["propose", "--wait"]);
    solo.assert_sound();
}

#[test]
fn conflict_markers_land_only_if_the_owner_allows_them() {
    let solo = started_after("true");
    commit(&solo, ("page", "main"), "echo '<<<<<<< HEAD' >>readme");
    let hazard = "readme:2 has a conflict marker";
    assert_stops(&solo, "", (2, hazard));
    assert_stops(&solo, "--ask-owner", (9, hazard));

    let change = id(&solo.app.ok(&["propose", "--ask-owner", "-m", "page"]));
    solo.app.ok(&[
        "approve",
        &change,
        "--as=owner",
        "--key",
        &solo.owner_key,
        "-m",
        "Meant",
    ]);
    solo.wait(|| solo.sh("git quorum propose --wait").code == 0);
    commit(&solo, ("more", "main"), "echo more >>readme");
    solo.app.ok(&["propose", "--wait"]);
}
