//! Progress appears only at a terminal and only after a while. It disappears at the end.

use testutils::fixtures::comfort::finished;
use testutils::world::{Seat, Team, script_args};

use super::PROGRAM;

/// Runs a command at a terminal, and returns its standard error. `delay` is the value of Git's
/// variable that says how soon progress appears.
fn at_terminal(seat: &Seat, delay: &str, args: &str) -> String {
    let mut command = seat.world.command("script", &seat.dir);
    command
        .env("GIT_QUORUM_STATE", &seat.state)
        .env("GIT_PROGRESS_DELAY", delay)
        .env("TERM", "xterm");
    finished(command.args(script_args(&format!("{PROGRAM} {args} 2>&1 >/dev/null"))))
}

/// The text that remains on the last line of a terminal.
fn left(shown: &str) -> String {
    let mut line: Vec<char> = Vec::new();
    let mut at = 0;
    for c in shown.rsplit('\n').next().unwrap().chars() {
        if c == '\r' {
            at = 0;
            continue;
        }
        line.resize(line.len().max(at + 1), ' ');
        line[at] = c;
        at += 1;
    }
    line.into_iter().collect::<String>().trim_end().to_owned()
}

#[test]
fn progress_is_shown_on_a_terminal_and_then_erased() {
    let team = Team::new(&["alice", "bob"]);
    team.decide("one");
    let fresh = team.seats[0].elsewhere("fresh", &team.server, false);
    let shown = at_terminal(&fresh, "0", "join");
    assert!(shown.contains("Reading entries"), "{shown:?}");
    assert_eq!(left(&shown), "", "{shown:?}");
    for args in ["verify", "verify --json"] {
        let shown = at_terminal(&team.seats[0], "0", args);
        assert!(
            shown.contains("\rReading entries: ") && left(&shown).is_empty(),
            "{args}: {shown:?}"
        );
        assert!(!shown.contains('\u{1b}'), "{args}: {shown:?}");
    }
    assert_eq!(
        at_terminal(&team.seats[0], "3600", "verify"),
        "",
        "progress must not appear before the delay is over"
    );
}

#[test]
fn a_transfer_shows_the_progress_that_git_reports() {
    let team = Team::new(&["alice", "bob"]);
    team.decide("one");
    // A clone by path would already have all objects of the server.
    let fresh = team
        .world
        .seat("fresh", &format!("file://{}", team.server.display()));
    let shown = at_terminal(&fresh, "0", "join");
    assert!(shown.contains("objects"), "{shown:?}");
    assert_eq!(left(&shown), "", "{shown:?}");
}

#[test]
fn progress_is_never_written_to_a_pipe() {
    let team = Team::new(&["alice", "bob"]);
    team.decide("one");
    let seat = team.seats[0].with("GIT_PROGRESS_DELAY", "0");
    for args in [
        &["verify"][..],
        &["status"],
        &["sync"],
        &["verify", "--json"],
    ] {
        assert_eq!(
            seat.run(args).err.replace("note: with 2 voting", ""),
            seat.with("GIT_PROGRESS_DELAY", "3600")
                .run(args)
                .err
                .replace("note: with 2 voting", "")
        );
        assert!(!seat.run(args).err.contains("entries"), "{args:?}");
    }
}

#[test]
#[cfg_attr(not(has_script), ignore = "script is not installed")]
fn hooks_show_no_progress_even_on_a_terminal() {
    let team = Team::with_seats(&["alice", "bob"], 1);
    let hook = at_terminal_failing(&team.seats[0], "hook no-such-hook");
    assert!(
        hook.contains("UNKNOWN_HOOK") && !hook.contains("\r\r") && !hook.contains("entries"),
        "{hook:?}"
    );
}

/// The same for a command that fails.
fn at_terminal_failing(seat: &Seat, args: &str) -> String {
    at_terminal(seat, "0", &format!("{args} || true; true"))
}

#[test]
#[cfg_attr(not(has_script), ignore = "script is not installed")]
fn a_waiting_command_names_the_members_it_waits_for() {
    let team = Team::new(&["alice", "bob"]);
    let id = team.seats[0].propose("a change");
    let shown = at_terminal_failing(&team.seats[0], &format!("wait {id} --timeout 1 2>&1"));
    assert!(
        shown.contains(&format!(
            "Waiting for {}: it needs 1 more approval, from bob",
            &id[..12]
        )),
        "{shown:?}"
    );
    assert!(shown.contains("TIMEOUT"), "{shown:?}");
}
