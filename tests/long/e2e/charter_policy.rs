//! The policy in options and in edits of the charter: history, lists, objections and override.

use serde_json::{Value, json};
use testutils::world::{Seat, Team, World, id};

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn charter(seat: &Seat) -> Value {
    seat.ok(&["charter", "show"])["charter"].take()
}

/// Runs a command that must fail for its arguments. Returns its hint.
fn hint(seat: &Seat, code: &str, line: &str) -> String {
    seat.no(2, code, &words(line))["hint"].to_string()
}

/// A clone whose remote has one commit, and no ledger.
fn app() -> Seat {
    let world = World::new();
    let app = world.seat("app", world.server("server.git").to_str().unwrap());
    app.commit("readme", "readme");
    app.git(&["push", "-q", "origin", "HEAD:main"]);
    app
}

#[test]
fn init_refuses_a_policy_that_cannot_work_and_recommends_one_otherwise() {
    let app = app();
    let key = app.world.key("alice");
    let founder = format!("init --as alice --key {}", key.display());
    let init = format!(
        "{founder} --protect main --member alice={}.pub",
        key.display()
    );
    for (options, code, remedy) in [
        (
            "--format 2 --objections",
            "BAD_CHARTER",
            "leave out --format",
        ),
        (
            "--format 1 --history linear",
            "BAD_CHARTER",
            "leave out --format",
        ),
        ("--lists NEWS", "BAD_CHARTER", "--check COMMAND"),
        ("--lists NEWS --check true", "BAD_CHARTER", "add a member"),
        ("--override bob", "BAD_CHARTER", "to a member"),
        ("--override kind=robot", "USAGE", "role=ROLE"),
    ] {
        let found = hint(&app, code, &format!("{init} {options}"));
        assert!(found.contains(remedy), "{options}: {found}");
    }
    let with_file = format!("{founder} --charter first.toml --objections");
    assert!(hint(&app, "USAGE", &with_file).contains("[rules]"));

    let (_, notes) = app.noted(&words(&format!("{init} --history merges")));
    assert!(notes.contains("Consider --history linear"), "{notes}");
    assert_eq!(charter(&app)["v"], 2);
    let (_, notes) = app.noted(&words("charter set --patience 3"));
    assert!(notes.contains("Consider --history linear"), "{notes}");
    assert_eq!(charter(&app)["v"], 2);
    assert!(hint(&app, "BAD_CHARTER", "charter set --objections").contains("upgrade --format 3"));
}

#[test]
fn a_new_team_has_its_policy_and_its_lists_are_merged() {
    let app = app();
    let (team, notes) = app.noted(&words(
        "team new alice bob --check true --lines /docs/ --lists NEWS --lists /docs/all --lists NEWS \
         --lines-except /docs/keys --history linear --objections --override role=tester",
    ));
    assert!(notes.contains("`lines` now has \"NEWS\" too"), "{notes}");
    assert!(
        notes.contains("does not call alice, bob a person"),
        "{notes}"
    );
    assert!(!notes.contains("Consider"), "{notes}");
    let found = charter(&app);
    assert_eq!(found["workflow"]["lines"], json!(["/docs/", "NEWS"]));
    let policy = json!({
        "history": "linear",
        "lines_except": ["/docs/keys"],
        "lists": ["/docs/all", "NEWS"],
        "objections": true,
        "override": {"role": "tester"},
    });
    assert_eq!(found["policy"], policy);
    for command in ["charter show", "charter history"] {
        let text = app.run(&words(command)).out;
        assert!(
            text.contains("override: each of role tester (alice, bob)"),
            "{text}"
        );
    }
    let alice = app.at(team["members"][0]["folder"].as_str().unwrap().into());
    assert!(alice.run(&["prime"]).out.contains("--overrule MEMBER"));
    assert!(
        alice
            .run(&["flow"])
            .out
            .contains("or one override, by alice, bob")
    );
    assert!(
        alice
            .run(&["incentives"])
            .err
            .contains("leaves out objections")
    );
    let (_, notes) = alice.noted(&words("charter set --lines /docs/ --dry-run"));
    assert!(notes.contains("may have no effect: \"NEWS\""), "{notes}");
    let off = alice.ok(&words(
        "charter set --history merges --lines-except --lists --objections false --no-override --dry-run",
    ));
    let changes = json!([
        "TAKES OVERRIDE from alice",
        "TAKES OVERRIDE from bob",
        "DROPS OBJECTIONS: a change can land over a rejection",
        "NO LONGER: the history is linear: a change lands as one commit",
        "NO LONGER: lines of \"/docs/keys\" are never merged",
        "NO LONGER: \"/docs/all\" is a list: two insertions at one place both stay",
        "NO LONGER: \"NEWS\" is a list: two insertions at one place both stay",
    ]);
    assert_eq!(off["changes"], changes);
}

#[test]
fn edits_keep_the_policy_and_one_holder_of_override_can_guard_the_charter() {
    let team = Team::with_options(&["alice"], &["--format", "3"]);
    let alice = &team.seats[0];
    let key = |name| format!("{}.pub", team.world.key(name).display());
    let edit = |line: &str| alice.noted(&words(&format!("charter {line}")));
    assert!(!alice.run(&["prime"]).out.contains("--overrule"));
    assert!(hint(alice, "BAD_CHARTER", "charter set --lists NEWS").contains("require-check"));
    edit(&format!(
        "add-member sola {} --kind human --no-vote",
        key("sola")
    ));
    edit("set --objections --history linear --override kind=human");
    let sola = team.world.seat("sola", team.server.to_str().unwrap());
    sola.join("sola");

    // A kind or role gives override to a new member, although the policy stays.
    let (added, _) = edit(&format!(
        "add-member tom {} --kind human --no-vote --dry-run",
        key("tom")
    ));
    assert!(
        added["changes"][1]
            .as_str()
            .unwrap()
            .starts_with("GIVES OVERRIDE to tom"),
        "{added}"
    );
    assert!(hint(alice, "BAD_CHARTER", "charter remove-member sola").contains("--no-override"));
    let (taken, _) = edit("set --override alice");
    let told = format!(
        "decided charter {:.12} TAKES override away from you",
        id(&taken)
    );
    assert!(sola.noted(&["sync"]).1.contains(&told));

    let policy = charter(alice)["policy"].take();
    let (_, notes) = edit("require docs --member alice --path /docs/");
    assert!(notes.contains("--charter --member alice"), "{notes}");
    edit("require guard --charter --member alice");
    edit("remove-member sola");
    assert!(hint(alice, "BAD_CHARTER", "charter set --no-override").contains("unrequire guard"));
    let toml = alice.run(&words("charter show --toml")).out;
    std::fs::write(
        alice.dir.join("next.toml"),
        toml.replace("patience_seconds = 10", "patience_seconds = 9"),
    )
    .unwrap();
    edit("propose --file next.toml -m Hurry");
    assert_eq!(charter(alice)["policy"], policy);
    edit(&format!("rotate alice {}", key("new")));
    assert_eq!(
        charter(alice)["policy"]["override"],
        json!({"member": "alice-2"})
    );
}

#[test]
fn a_successor_keeps_the_policy_without_a_lost_holder_of_override() {
    let team = Team::with_options(&["alice", "bob"], &words("--objections --override bob"));
    let alice = &team.seats[0];
    let key = team.world.key("alice").display().to_string();
    let line = format!(
        "init --succeeds Lost --as alice --key {key} --protect main --member alice={key}.pub"
    );
    let founded = alice.ok(&words(&line));
    let switched = alice.ok(&[
        "switch-ledger",
        founded["ledger"].as_str().unwrap(),
        "--accept",
    ]);
    let changes = switched["changes"].to_string();
    assert!(changes.contains("TAKES OVERRIDE from bob"), "{changes}");
    assert_eq!(charter(alice)["policy"]["objections"], true);
}
