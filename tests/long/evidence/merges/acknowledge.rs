//! The long stories that go with `tests/program/evidence/merges/acknowledge.rs`.

use serde_json::{Value, json};
use testutils::fixtures::evidence::merges::scene::{Scene, column, failing, passing};
use testutils::world::Seat;

/// Runs the command without a reason. Returns its data, and the arguments that its hint suggests.
fn preview(seat: &Seat, args: &[&str]) -> (Value, Vec<String>) {
    let mut envelope = seat.no(2, "NOT_CONFIRMED", &[&["acknowledge"], args].concat());
    let hint = envelope["hint"].as_str().unwrap();
    let (_, command) = hint.split_once("git quorum ").unwrap();
    let words = command.split(' ').map(str::to_owned).collect();
    (envelope["data"].take(), words)
}

fn follow(seat: &Seat, words: &[String]) -> Value {
    seat.ok(&Vec::from_iter(words.iter().map(String::as_str)))
}

#[test]
fn the_owner_signs_exactly_the_gaps_that_she_was_shown() {
    let mut scene = Scene::new();
    let first = scene.push("a");
    let second = scene.push("b");
    scene.merge("merged");
    let third = scene.push("c");
    let owner = scene.owner();
    let (shown, command) = preview(&owner, &["--all"]);
    assert_eq!(column(&shown["gaps"], "commit"), [&first, &second, &third]);
    assert_eq!(shown["ranges"].as_array().unwrap().len(), 2);
    assert_eq!(failing(&owner, &[])["counts"]["open_gaps"], 3);

    let later = scene.push("d");
    scene.publish();
    assert_eq!(follow(&owner, &command)["still_open"], 1);
    assert_eq!(follow(&owner, &command)["entries"], json!([]));
    let auditor = scene.auditor();
    assert_eq!(
        column(&failing(&auditor, &[])["open_gaps"], "commit"),
        [&later]
    );

    owner.ok(&[
        "acknowledge",
        &later,
        "-m",
        "Hotfix for https://ann:sesame@db.invalid",
    ]);
    scene.fetch(&auditor);
    assert_eq!(passing(&auditor, &[])["counts"]["backed"], 1);
    let gaps = &auditor.ok(&["audit"])["forge_branches"][0]["acknowledged_gaps"];
    assert_eq!(column(gaps, "commit"), [&first, &second, &third, &later]);
    assert_eq!(
        gaps["shown"][3]["acknowledged"]["text"],
        "Hotfix for https://***@db.invalid"
    );
}

#[test]
fn only_an_owner_acknowledges_and_only_commits_of_the_branch() {
    let mut scene = Scene::new();
    let gap = scene.push("a");
    let voter = scene.member("dave");
    voter.no(6, "WOULD_NOT_COUNT", &["acknowledge", &gap, "-m", "Fine."]);
    let owner = scene.owner();
    let local = owner.commit("local", "1");
    for (args, exit, code) in [
        (&[local.as_str()][..], 3, "NOT_FOUND"),
        (&["origin/main..origin/main~1"], 2, "USAGE"),
        (&["--starting-point"], 2, "USAGE"),
        (&["--end", "--path", "a"], 3, "NOT_FOUND"),
    ] {
        owner.no(
            exit,
            code,
            &[&["acknowledge", "-m", "Fine."], args].concat(),
        );
    }
    failing(&owner, &[]);
}

#[test]
fn a_standing_rule_covers_its_paths_until_it_is_ended() {
    let mut scene = Scene::new();
    let earlier = scene.push("notes/1");
    let owner = scene.owner();
    let rule = ["acknowledge", "--path", "/notes/", "-m", "The bot."];
    assert_eq!(owner.ok(&rule)["still_open"], 1);
    assert_eq!(owner.ok(&rule)["entries"], json!([]));

    let covered = scene.push("notes/2");
    let outside = scene.push("code");
    scene.publish();
    let branch = failing(&owner, &["--wait", "0"]);
    assert_eq!(column(&branch["open_gaps"], "commit"), [&earlier, &outside]);
    assert_eq!(branch["standing_rules"][0]["paths"], json!(["/notes/"]));

    let (_, command) = preview(&owner, &["--end", "--path", "/notes/"]);
    follow(&owner, &command);
    scene.push("notes/3");
    scene.publish();
    let branch = failing(&owner, &["--wait", "0"]);
    assert_eq!(column(&branch["acknowledged_gaps"], "commit"), [&covered]);
    assert_eq!(branch["standing_rules"], json!([]));
}

#[test]
fn a_starting_point_accepts_a_force_push_only_at_the_present_value() {
    let mut scene = Scene::new();
    let kept = scene.merge("first").after;
    let lost = scene.merge("secret").after;
    let owner = scene.owner();
    scene.forge.main = kept;
    scene.publish();
    let branch = failing(&owner, &["--wait", "0"]);
    assert_eq!(branch["rewrite"]["lost"]["shown"], json!([lost]));

    let (shown, command) = preview(&owner, &["--starting-point"]);
    assert_eq!(shown["lost"]["shown"], json!([lost]));
    scene.merge("later");
    scene.publish();
    let stale = Vec::from_iter(command.iter().map(String::as_str));
    owner.no(4, "REF_MOVED", &stale);
    let sign = ["acknowledge", "--starting-point", "-m", "A leak."];
    owner.no(2, "USAGE", &[&sign[..], &["--local"]].concat());
    owner.ok(&sign);

    let auditor = scene.auditor();
    passing(&auditor, &[]);
    let point = &auditor.ok(&["audit"])["forge_branches"][0]["starting_points"][0];
    assert_eq!(point["to"], json!(scene.forge.main));
    assert_eq!(point["lost"]["shown"], json!([lost]));
}

#[test]
fn the_exit_status_follows_the_verdict_in_each_period_around_an_acknowledgement() {
    let mut scene = Scene::new();
    scene.merge("first");
    let gap = scene.push("hotfix");
    let owner = scene.owner();
    owner.ok(&["acknowledge", &gap, "-m", "Outage."]);
    owner.ok(&["acknowledge", "--path", "/notes/", "-m", "The bot."]);
    let auditor = scene.auditor();
    for (from, status, verdict) in [
        ("1999-01-01", 7, "Verified, with exceptions: "),
        ("2999-01-01", 0, "Nothing verified: "),
    ] {
        let run = auditor.run(&["verify", "--strict", "--from", from]);
        assert_eq!(run.code, status, "{run:?}");
        assert!(run.out.starts_with(verdict), "{run:?}");
        assert_eq!(run.out.contains("Needs attention"), status == 7, "{run:?}");
        assert!(run.out.contains("Acknowledged gap"), "{run:?}");
    }
}
