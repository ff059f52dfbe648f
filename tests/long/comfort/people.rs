//! `init` at a terminal asks which members are people. Without a terminal it asks nothing.

use std::fs::File;
use std::process::Stdio;

use serde_json::Value;
use testutils::fixtures::comfort::finished;
use testutils::world::{Seat, World, script_args};

use super::PROGRAM;

/// Founds a ledger of alice, bob and a robot at a terminal, where somebody types this. Returns what
/// the terminal shows.
fn found(seat: &Seat, typed: &str, flags: &str) -> String {
    let input = seat.world.path("typed");
    std::fs::write(&input, typed).unwrap();
    let key = |member| seat.world.key(member).display().to_string();
    let line = format!(
        "{PROGRAM} init --local --protect main --as alice --key {} --member alice={}.pub \
         --member bob={}.pub --member robot={}.pub,kind=ci {flags}",
        key("alice"),
        key("alice"),
        key("bob"),
        key("robot"),
    );
    let mut command = seat.world.command("script", &seat.dir);
    command
        .env("GIT_QUORUM_STATE", &seat.state)
        .env("TERM", "xterm")
        .stdin(Stdio::from(File::open(input).unwrap()));
    finished(command.args(script_args(&line)))
}

/// The kinds of the members, by name.
fn kinds(seat: &Seat) -> Vec<String> {
    let shown = seat.ok(&["charter", "show"]);
    let members = shown["charter"]["members"].as_array().unwrap().iter();
    let kind = |member: &Value| member["kind"].as_str().unwrap().to_owned();
    members.map(kind).collect()
}

#[test]
fn a_terminal_is_asked_who_is_a_person_and_nothing_else_is() {
    for (typed, flags, expected, asks) in [
        ("eve\nalice\n", "", ["human", "agent", "ci"], true),
        ("all\n", "", ["human", "human", "ci"], true),
        ("", "--kind human", ["human", "human", "ci"], false),
        ("", "--json", ["agent", "agent", "ci"], false),
        ("", "</dev/null", ["agent", "agent", "ci"], false),
    ] {
        let world = World::new();
        let server = world.server("server.git");
        let seat = world.seat("alice", server.to_str().unwrap());
        seat.commit("readme", "readme");
        let shown = found(&seat, typed, flags);
        assert_eq!(shown.contains("Which members are people"), asks, "{shown}");
        assert_eq!(kinds(&seat), expected, "{flags}: {shown}");
    }
}
