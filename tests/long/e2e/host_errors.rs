//! A host that fails is not taken for one that has a rule.

use std::fs;

use serde_json::Value;
use testutils::world::{Seat, Team};

/// A `pre-receive` hook that takes one letter from the file `plan` for each push. For an `x`, it fails
/// with the text of the file `words`.
const FLAKY: &str = r#"cat >/dev/null
plan=$(cat plan); echo "${plan#?}" >plan
case $plan in x*) cat words; exit 1 ;; esac"#;

fn flaky_team(members: &[&str], has_gate: bool) -> Team {
    let team = Team::with_seats(members, 1);
    team.world
        .script(team.server.join("hooks/pre-receive"), FLAKY);
    plan(&team, "", "");
    if has_gate {
        let server = team.seats[0].at(team.server.clone());
        server.ok(&["install", "--server"]);
    }
    team
}

fn plan(team: &Team, pushes: &str, words: &str) {
    fs::write(team.server.join("plan"), pushes).unwrap();
    fs::write(team.server.join("words"), format!("{words}\n")).unwrap();
}

fn envelope(seat: &Seat, args: &[&str]) -> Value {
    let run = seat.in_haste().run(&[args, &["--json"]].concat());
    serde_json::from_str(&run.out).unwrap()
}

/// Proposes while the host fails by a plan, and checks that the proposal is open afterwards. Returns
/// what `propose` printed.
fn propose_during(team: &Team, pushes: &str, words: &str) -> Value {
    let alice = &team.seats[0];
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    let commit = alice.commit(&format!("{pushes}{}", words.len()), words);
    plan(team, pushes, words);
    let printed = envelope(alice, &["propose"]);
    plan(team, "", "");
    alice.sync();
    assert_eq!(alice.state(&commit), "open", "{pushes} {words}: {printed}");
    team.world.git(&team.server, &["cat-file", "-e", &commit]);
    printed
}

#[test]
fn a_refusal_that_does_not_come_again_is_not_reported() {
    for has_gate in [false, true] {
        let team = flaky_team(&["alice", "bob"], has_gate);
        for words in ["Internal Server Error", "try again later"] {
            assert_eq!(propose_during(&team, "x.x.x.", words)["ok"], true);
        }
    }
}

#[test]
fn an_outage_withdraws_nothing_whenever_it_ends() {
    for has_gate in [false, true] {
        let team = flaky_team(&["alice", "bob"], has_gate);
        for length in 2..=5 {
            propose_during(&team, &"x".repeat(length), "closed for a backup");
        }
    }
}

#[test]
fn an_error_of_the_server_is_no_rule_however_often_it_comes() {
    let team = flaky_team(&["alice", "bob"], false);
    for words in [
        "Internal Server Error",
        "error: Internal Server Error (try again)",
        "fatal error in commit_refs",
        "Unable to determine if workflow can be created or updated due to timeout",
        "GitLab: 500 Internal Server Error",
        "GitLab: Internal API error (502)",
        "GitLab: Internal API unreachable",
    ] {
        let failure = propose_during(&team, "xx.xx.xx", words);
        assert_eq!(failure["retry"], "later", "{failure}");
        assert!(failure["message"].as_str().unwrap().contains(words));
    }
}

#[test]
fn a_rule_that_quotes_such_an_error_is_still_a_rule() {
    let team = flaky_team(&["alice", "bob"], false);
    plan(&team, "xx.xx", "secret in app.log: Internal Server Error");
    team.seats[0].commit("app.log", "");
    let failure = envelope(&team.seats[0], &["propose"]);
    assert_eq!(failure["data"]["withdrawn"], true, "{failure}");
}

#[test]
fn a_landing_that_meets_an_error_of_the_server_is_not_left_to_a_landing_account() {
    let team = flaky_team(&["alice"], false);
    let member = &team.seats[0];
    member.propose("one");
    let observer = team.world.seat("observer", team.server.to_str().unwrap());
    observer.ok(&["join"]);
    for seat in [member, &observer] {
        plan(&team, "xxxx", "Internal Server Error");
        let failure = envelope(seat, &["land"]);
        assert_eq!(failure["retry"], "later", "{failure}");
        assert!(
            !failure.to_string().contains("landing account"),
            "{failure}"
        );
    }
    plan(&team, "x", "busy");
    assert_eq!(envelope(&observer, &["land"])["ok"], true);
}

/// Serves the listing of refs, but only as many bytes of it as the file `length` says.
const DYING: &str = r#"git upload-pack --advertise-refs "$1" | head -c "$(cat ../length)"
exec >&-; cat >/dev/null"#;

#[test]
fn a_server_that_dies_anywhere_in_its_listing_is_tried_again_later() {
    let team = Team::with_seats(&["alice", "bob"], 1);
    let alice = &team.seats[0];
    team.world.script("dying", DYING);
    alice.git(&["config", "remote.origin.uploadpack", "exec ../dying"]);
    for version in ["0", "2"] {
        alice.git(&["config", "protocol.version", version]);
        let whole = alice.works(&format!(
            "GIT_PROTOCOL=version={version} git upload-pack --advertise-refs ../server.git"
        ));
        let ends_of_lines = whole.match_indices('\n').map(|(index, _)| index + 1);
        for length in ends_of_lines.chain([0, 2, 20, whole.len()]) {
            if version == "0" && length == whole.len() {
                continue;
            }
            fs::write(team.world.path("length"), length.to_string()).unwrap();
            let failure = envelope(alice, &["sync"]);
            assert_eq!(failure["retry"], "later", "{version}, {length}: {failure}");
        }
    }
}
