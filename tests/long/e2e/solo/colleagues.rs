//! Further clones, members and owners of a project in direct mode, each with a home of its own.

use std::fs;

use serde_json::json;
use testutils::fixtures::solo::colleagues::{
    bea_approves, laptop, ledger, ledger_ref, machine, needs, on_forge, owner_option, with_bea,
};
use testutils::fixtures::solo::{PANEL, Solo};
use testutils::world::Team;

const LEDGER_FILE: &str = ".quorum/ledger";

fn names_its_ledger(solo: &Solo) -> bool {
    let file = solo.app.git(&["show", &format!("main:{LEDGER_FILE}")]);
    file.ends_with(&ledger(solo))
}

#[test]
fn no_other_clone_starts_a_second_panel_and_each_is_told_what_to_do() {
    let solo = Solo::unstarted();
    let older = machine(&solo.world, "older", solo.forge.to_str().unwrap());
    let before = older.no(3, "NO_LEDGER", &["status"]);
    assert!(before["hint"].to_string().contains("git quorum start"));
    solo.start(&PANEL);
    assert!(names_its_ledger(&solo));

    let newer = laptop(&solo, "newer");
    for command in [
        &["status"][..],
        &["next"],
        &["propose", "--wait"],
        &["join"],
    ] {
        let refusal = newer.no(3, "NO_LEDGER", command);
        let hint = refusal["hint"].to_string();
        assert!(hint.contains("on the panel's machine"), "{refusal}");
    }
    for clone in [&older, &newer] {
        let run = clone.run(&solo.start_args(&PANEL));
        assert!(run.err.contains("Another panel already"), "{run:?}");
        assert!(
            !clone
                .git(&["config", "--local", "--list"])
                .contains("quorum.")
        );
    }

    // The same user's second clone gets the panel that exists.
    let second = solo.app.elsewhere("second", &solo.forge, true);
    assert_eq!(second.ok(&solo.start_args(&[]))["ledger"], ledger(&solo));
}

#[test]
fn no_damage_to_the_ledger_file_allows_a_second_panel() {
    let solo = Solo::unstarted();
    for damage in [
        r"printf '\357\273\277%064d\r\n' 7 >ledger",
        "echo 12ab >ledger",
        "seq 5000 >ledger",
        "ln -s ../readme ledger",
        "mkdir ledger && touch ledger/id",
    ] {
        solo.works(&format!(
            "rm -rf .quorum && mkdir .quorum && cd .quorum && {damage} && \
             git add -A && git commit -qm Damage && git push -q"
        ));
        let run = solo.app.run(&solo.start_args(&PANEL));
        assert!(run.err.contains("LEDGER_EXISTS"), "{damage}: {run:?}");
        assert!(run.err.contains(LEDGER_FILE), "{damage}: {run:?}");
    }
}

#[test]
fn a_project_can_start_anew_after_its_panel_was_removed() {
    let solo = Solo::new();
    let forgotten = laptop(&solo, "forgotten");
    let remove = ["stop", "--remove", "--owner-key", &solo.owner_key];
    solo.app.ok(&remove);
    let (_, notes) = solo.app.noted(&["status"]);
    assert!(notes.contains("has disconnected this clone"), "{notes}");

    // Nobody has committed the removal of the file.
    let again = [&PANEL[..1], &["--again", "--no-mirror"]].concat();
    let started = forgotten.ok(&solo.start_args(&again));
    let file = fs::read_to_string(forgotten.dir.join(LEDGER_FILE)).unwrap();
    assert!(file.contains(started["ledger"].as_str().unwrap()));
    forgotten.ok(&["stop"]);

    solo.app.git(&["commit", "-qam", "Leave"]);
    solo.app.git(&["push", "-q"]);
    let fresh = machine(&solo.world, "fresh", solo.forge.to_str().unwrap());
    assert_eq!(fresh.ok(&solo.start_args(&PANEL[..1]))["created"], true);
    fresh.ok(&["stop"]);
}

#[test]
fn a_team_that_uses_the_names_of_a_panel_has_no_panel_elsewhere() {
    let team = Team::new(&["owner", "forge"]);
    let (_, notes) = team.seats[0].noted(&["status"]);
    assert!(!notes.contains("panel"), "{notes}");
}

#[test]
fn the_owners_next_start_names_the_ledger_and_so_does_a_successor() {
    let solo = Solo::new();
    solo.app.git(&["switch", "-qc", "unnamed"]);
    solo.app.git(&["rm", "-q", LEDGER_FILE]);
    solo.app.git(&["commit", "-qm", "As in an earlier release"]);
    solo.app.ok(&["propose", "--wait", "--override"]);
    solo.app.ok(&["start"]);
    assert!(!solo.has(LEDGER_FILE), "an agent's run changes nothing");

    let runs = solo.runs("a");
    solo.start(&[]);
    assert!(names_its_ledger(&solo));
    assert_eq!(solo.runs("a"), runs, "no review is paid for");
    let named = solo.main();
    solo.start(&[]);
    assert_eq!(solo.main(), named);

    solo.start(&["--again"]);
    assert!(names_its_ledger(&solo));
    solo.assert_sound();
}

#[test]
fn an_owner_can_be_added_later_and_bad_names_change_nothing() {
    let solo = Solo::new();
    let key = format!("{}.pub", solo.world.key("bea").display());
    for bad in ["a", "tests", "owner"] {
        let option = format!("--owner={bad}={key}");
        solo.app.no(2, "USAGE", &solo.start_args(&[&option]));
    }
    solo.app.no(2, "USAGE", &solo.start_args(&["--owner=bea"]));
    let option = owner_option(&solo.world, "bea");
    assert_eq!(solo.start(&[&option])["owners"], json!(["bea"]));
    assert_eq!(solo.start(&[&option])["changes"], json!([]));

    // With the usual pauses between polls.
    let bea = laptop(&solo, "bea");
    let key = solo.world.key("bea");
    let join = ["join", "--as=bea", "--key", key.to_str().unwrap()];
    solo.wait(|| bea.run(&join).code == 0);
    bea_approves(&solo, &bea, ".github/rules");
}

#[test]
fn rubbish_on_the_forge_neither_counts_nor_stops_anybody() {
    let (solo, bea) = with_bea();
    solo.lands("first");
    solo.wait(|| !on_forge(&solo, "lane/a").is_empty());
    let writer = laptop(&solo, "writer");
    let commit = writer.commit("rubbish", "rubbish\n");
    let blob = writer.git(&["rev-parse", "HEAD:rubbish"]);
    let entry_of_a = on_forge(&solo, "lane/a");
    let unknown = format!("proposal/{}", "7".repeat(64));
    writer.git(&["fetch", "-q", "origin", &ledger_ref(&solo, "lane/a")]);
    for (value, rest) in [
        (&commit, "lane/a"),
        (&blob, "lane/bea"),
        (&entry_of_a, "lane/b"),
        (&entry_of_a, "lane4/a"),
        (&commit, "lane/stranger"),
        (&commit, "kept/a"),
        (&commit, "genesis"),
        (&commit, &unknown),
        (&commit, "other/name"),
    ] {
        let refspec = format!("+{value}:{}", ledger_ref(&solo, rest));
        writer.git(&["push", "-q", "origin", &refspec]);
    }
    solo.lands("second");
    solo.wait_for_forge();
    solo.wait(|| on_forge(&solo, "lane/bea").is_empty() && on_forge(&solo, "genesis") != commit);
    bea_approves(&solo, &bea, ".github/rules");

    let gated = solo.panel().join("repo.git");
    let values = solo.world.git(&gated, &["for-each-ref"]);
    assert!(!values.contains(&commit) && !values.contains(&blob));
    assert!(!values.contains("lane4/"), "{values}");
    solo.wait(|| solo.app.ok(&["status"])["panel"]["mirror"]["state"] == "current");
    solo.wait(|| needs(&solo.app).is_empty());
    solo.assert_sound();
}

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
