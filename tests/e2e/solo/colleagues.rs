//! Further clones, members and owners of a project in direct mode, each with a home of its own.

use std::fs;
use std::sync::Arc;

use serde_json::{Value, json};

use super::{PANEL, Solo};
use crate::world::{Seat, Team, World, id};

const LEDGER_FILE: &str = ".quorum/ledger";

/// Returns a clone whose user has a home of her own, and so another service.
pub fn machine(world: &Arc<World>, name: &str, url: &str) -> Seat {
    let home = world.path(&format!("home-{name}"));
    fs::create_dir_all(&home).unwrap();
    world.seat(name, url).with("HOME", home.to_str().unwrap())
}

/// Returns the option that makes somebody an owner.
pub fn owner_option(world: &World, name: &str) -> String {
    format!("--owner={name}={}.pub", world.key(name).display())
}

/// Returns what needs the owner of a clone.
pub fn needs(seat: &Seat) -> Vec<Value> {
    let next = seat.ok(&["next"]);
    next["for_owner"]["shown"].as_array().unwrap().clone()
}

fn laptop(solo: &Solo, name: &str) -> Seat {
    solo.wait_for_forge();
    machine(&solo.world, name, solo.forge.to_str().unwrap())
}

fn ledger(solo: &Solo) -> String {
    solo.app.git(&["config", "quorum.ledger"])
}

fn names_its_ledger(solo: &Solo) -> bool {
    let file = solo.app.git(&["show", &format!("main:{LEDGER_FILE}")]);
    file.ends_with(&ledger(solo))
}

/// Returns the full name of a ref of the ledger.
fn ledger_ref(solo: &Solo, rest: &str) -> String {
    format!("refs/quorum/{:.16}/{rest}", ledger(solo))
}

fn on_forge(solo: &Solo, rest: &str) -> String {
    let list = ["for-each-ref", "--format=%(objectname)"];
    let name = ledger_ref(solo, rest);
    solo.world.git(&solo.forge, &[&list[..], &[&name]].concat())
}

/// Returns a panel that polls each second, and the laptop of its second owner.
fn with_bea() -> (Solo, Seat) {
    let solo = Solo::unstarted();
    solo.start(&[&PANEL[..], &[&owner_option(&solo.world, "bea")]].concat());
    let file = solo.panel().join("panel.toml");
    let quick = "[mirror]\npoll_interval = 1\npush_interval = 1\n";
    let settings = fs::read_to_string(&file).unwrap();
    fs::write(file, settings.replace("[mirror]\n", quick)).unwrap();
    solo.start(&[]);
    solo.wait(|| !on_forge(&solo, "genesis").is_empty());
    let bea = laptop(&solo, "bea");
    bea.join("bea");
    (solo, bea)
}

/// Lets the panel's author propose a change of the owner's paths, which bea approves.
fn bea_approves(solo: &Solo, bea: &Seat, file: &str) {
    solo.write(file, "Be careful.\n");
    let change = id(&solo.app.ok(&["propose", "-m", file]));
    solo.wait(|| {
        needs(bea).iter().any(|it| it["change_id"] == change)
            && bea.run(&["diff", &change]).code == 0
    });
    bea.ok(&["approve", &change]);
    solo.wait(|| solo.has(file));
}

#[test]
#[ignore = "takes long"]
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
        assert!(!clone.git(&["config", "--list"]).contains("quorum."));
    }

    // The same user's second clone gets the panel that exists.
    let second = solo.app.elsewhere("second", &solo.forge, true);
    assert_eq!(second.ok(&solo.start_args(&[]))["ledger"], ledger(&solo));
}

#[test]
#[ignore = "takes long"]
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
#[ignore = "takes long"]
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
#[ignore = "takes long"]
fn a_team_that_uses_the_names_of_a_panel_has_no_panel_elsewhere() {
    let team = Team::new(&["owner", "forge"]);
    let (_, notes) = team.seats[0].noted(&["status"]);
    assert!(!notes.contains("panel"), "{notes}");
}

#[test]
#[ignore = "takes long"]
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

#[test]
#[ignore = "takes long"]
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
#[ignore = "takes long"]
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
