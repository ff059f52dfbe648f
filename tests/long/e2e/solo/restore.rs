//! A panel that is restored from a backup signs nothing twice.

use std::fs;

use testutils::fixtures::solo::{PANEL, Solo};

/// Returns a repository whose panel was restored from before the file `lost` landed.
fn restored() -> Solo {
    let solo = Solo::unstarted();
    solo.start(&PANEL[..2]);
    solo.app.ok(&["stop"]);
    let copy = |from: &str, to: &str| {
        let mut cp = solo.world.command("cp", &solo.home());
        assert!(cp.args(["-a", from, to]).status().unwrap().success());
    };
    copy("panels", "backup");
    solo.app.ok(&["start"]);
    solo.lands("lost");
    solo.wait(|| forge_is_current(&solo));
    solo.app.ok(&["stop"]);
    fs::remove_dir_all(solo.home().join("panels")).unwrap();
    copy("backup", "panels");
    solo
}

fn forge_is_current(solo: &Solo) -> bool {
    solo.world.git(&solo.forge, &["rev-parse", "main"]) == solo.main()
}

fn assert_goes_on(solo: &Solo) {
    solo.wait(|| solo.has("lost"));
    solo.lands("later");
    solo.wait(|| forge_is_current(solo));
    solo.assert_sound();
}

/// Asserts that a run of `start` is refused with this advice.
fn assert_refused(solo: &Solo, options: &[&str], advice: &str) {
    let run = solo.app.run(&solo.start_args(options));
    let said = format!("{}{}", run.out, run.err);
    assert!(said.contains("signs nothing"), "{said}");
    assert!(said.contains(advice), "{said}");
}

/// Moves the clone away, and continues in a new clone of the forge.
fn lose_the_clone(solo: &mut Solo) {
    fs::rename(&solo.app.dir, solo.world.path("moved")).unwrap();
    solo.app = solo.world.seat("second", solo.forge.to_str().unwrap());
}

#[test]
fn the_service_takes_the_lost_entries_from_a_clone_that_it_knows() {
    let solo = restored();
    // As after a reboot: no `start` runs in this clone.
    Solo::beside(solo.world.clone(), "other").start(&PANEL[..1]);
    solo.wait(|| solo.has("lost"));
    solo.app.ok(&["start"]);
    assert_goes_on(&solo);
}

#[test]
fn a_panel_that_knows_no_clone_takes_them_from_the_clone_of_start() {
    let solo = restored();
    fs::remove_file(solo.panel().join("clones.json")).unwrap();
    // The new charter needs votes before the service runs.
    solo.start(&["--author=helper"]);
    assert_goes_on(&solo);
}

#[test]
fn a_successor_begins_after_the_lost_landing() {
    let solo = restored();
    solo.start(&["--again"]);
    assert!(solo.has("lost"));
    assert_goes_on(&solo);
}

#[test]
fn an_unknown_landing_on_the_forge_stops_the_panel_until_its_clone_returns() {
    let mut solo = restored();
    let first = solo.app.at(solo.world.path("moved"));
    lose_the_clone(&mut solo);
    assert_refused(&solo, &[], "the clone that has seen them land");
    solo.app = first;
    solo.app.ok(&["start"]);
    assert_goes_on(&solo);
}

#[test]
fn without_that_clone_a_successor_continues() {
    let mut solo = restored();
    lose_the_clone(&mut solo);
    assert_refused(&solo, &[], "start --again");
    solo.start(&["--again"]);
    assert_goes_on(&solo);
}

#[test]
fn an_entry_of_the_author_shows_the_loss_and_a_sync_repairs_it() {
    let solo = restored();
    // Only the author's own lane is left, and it builds on the votes.
    solo.app.ok(&["ask", "why", "--local", "-m", "Why?"]);
    let format = "--format=delete %(refname)";
    let shown = [
        "refs/quorum/*/remote/**",
        "refs/quorum/*/incoming/**/lane/*",
    ];
    let deletions = solo.app.git(&["for-each-ref", format, shown[0], shown[1]]) + "\n";
    let update = ["update-ref", "--stdin"];
    solo.world
        .git_with(&solo.app.dir, &update, deletions.as_bytes());
    assert_refused(&solo, &[], "git quorum sync");
    solo.app.sync();
    solo.app.ok(&["start"]);
    assert_goes_on(&solo);
}

#[test]
fn a_panel_that_has_signed_twice_unawares_stops_and_a_new_clone_continues() {
    let mut solo = restored();
    let first = solo.app.at(solo.world.path("moved"));
    // Neither a clone nor the forge shows the loss.
    let reset = ["update-ref", "refs/heads/main", "main~"];
    solo.world.git(&solo.forge, &reset);
    lose_the_clone(&mut solo);
    solo.start(&[]);
    solo.lands("other");

    let second = std::mem::replace(&mut solo.app, first);
    assert_refused(&solo, &[], "stop using that clone");
    assert_refused(&solo, &["--again"], "stop using that clone");
    solo.app = second;
    solo.start(&["--again"]);
    solo.lands("later");
    assert!(solo.has("other"));
    solo.assert_sound();
}
