//! A person reads a patch in Git's colours, and in Git's pager.

use testutils::fixtures::comfort::finished;
use testutils::world::{Team, id, script_args};

use super::assert_in_order;

/// The only line of a patch on a terminal, with its number.
const NUMBERED: &str = "\u{1b}[2m     1\u{1b}[0m | \u{1b}[32m+one";

#[test]
fn a_patch_has_the_colours_of_git_and_its_content_chooses_none() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    team.decide("old");
    alice.commit("old", "++ b/header\n@@ -1 +1 @@\n\u{1b}[31m\n");
    let change = id(&alice.ok(&["propose", "-m", "New"]));
    bob.sync();
    for command in ["show", "diff"] {
        let mut program = bob.world.command(testutils::program(), &bob.dir);
        assert_in_order(
            &finished(program.args([command, &change, "--color=always"])),
            &[
                "| \u{1b}[1m+++ b/old",
                "| \u{1b}[36m@@ ",
                "| \u{1b}[31m-old",
                "| \u{1b}[32m+++ b/header",
                "| \u{1b}[32m+@@ ",
                "| \u{1b}[32m+\\u{1b}[31m",
            ],
        );
    }
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_terminal_gets_the_pager_that_git_would_start() {
    let team = Team::new(&["alice", "bob"]);
    let bob = &team.seats[1];
    let change = team.seats[0].propose("one");
    bob.sync();
    let at_terminal = |git_options: &str, command: &str| {
        let mut script = bob.world.command("script", &bob.dir);
        script
            .env("TERM", "xterm")
            .env("PATH", bob.world.path_with_program());
        script.env_remove("GIT_PAGER").env_remove("NO_COLOR");
        let line = format!("git {git_options} quorum {command} {change}");
        finished(script.args(script_args(&line)))
    };
    bob.git(&["config", "core.pager", "sed \"s/^/$LESS>/\""]);
    for command in ["show", "diff"] {
        let paged = at_terminal("", command);
        assert_in_order(&paged, &[&format!("FRX>{NUMBERED}"), "FRX>\u{1b}", "next:"]);
    }
    assert_in_order(
        &at_terminal("--paginate", "show"),
        &[&format!("\nFRX>{NUMBERED}")],
    );
    assert_in_order(
        &at_terminal("-c color.pager=false", "show"),
        &["FRX>     1 | +one"],
    );
    let interrupted = "-c core.pager='read first; kill -INT $PPID; sleep 0.3; cat'";
    assert_in_order(&at_terminal(interrupted, "show"), &["+one", "next:"]);
    for options in [
        "--no-pager",
        "-c pager.quorum=false",
        "-c core.pager=no-such-pager",
    ] {
        assert_in_order(&at_terminal(options, "show"), &[&format!("\n{NUMBERED}")]);
    }
    assert!(
        !bob.run(&["show", &change]).out.contains('>'),
        "a pipe gets no pager"
    );
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_terminal_gets_all_that_a_pipe_gets_cut_and_a_command_for_its_own_tool() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let long = |end: &str, lines| "a line that is long enough\n".repeat(lines) + end;
    let commit = alice.commit("large", &long("end of the file", 1000));
    let description = team.world.path("description");
    std::fs::write(&description, long("end of the description", 200)).unwrap();
    let change = id(&alice.ok(&[
        "propose",
        "-m",
        "Large",
        "-F",
        description.to_str().unwrap(),
    ]));
    alice.ok(&["comment", &change, "-m", &long("end of the comment", 200)]);
    bob.sync();
    let at_terminal = |command: &str| {
        let mut script = bob.world.command("script", &bob.dir);
        script.env("PATH", bob.world.path_with_program());
        let line = format!("git --no-pager quorum {command} {change}");
        finished(script.args(script_args(&line)))
    };
    let ends = [
        "end of the description",
        "end of the comment",
        "end of the file",
    ];
    let shown = at_terminal("show");
    assert_in_order(&shown, &ends);
    assert_in_order(&shown, &["git difftool ", &commit]);
    assert!(!shown.contains("--full"), "{shown}");
    assert!(at_terminal("diff").contains("end of the file"));
    let mut script = bob.world.command("script", &bob.dir);
    script.env("PATH", bob.world.path_with_program());
    script.env("GIT_PAGER", "sed s/^//");
    let line = format!("git --paginate quorum --color=never show {change}");
    assert_in_order(
        &finished(script.args(script_args(&line))),
        &["end of the comment", "  1001 | +end of the file"],
    );

    let piped = bob.run(&["show", &change]).out;
    assert!(ends.iter().all(|end| !piped.contains(end)), "{piped}");
    assert!(!at_terminal("show --json").contains("end of the file"));
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn next_uses_the_width_of_a_terminal_and_lists_a_failed_change_last() {
    let team = Team::with_options(&["alice", "bob"], &["--check", "true"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let failed = alice.propose("failed");
    bob.ok(&["check", &failed, "--name", "tests", "--fail", "-m", "No."]);
    let title = "A title that is much longer than thirty characters";
    let waiting = alice.propose(title);
    bob.sync();
    let listed = bob.ok(&["next", "--all"]);
    let mut reviews = listed["tasks"]["shown"].as_array().unwrap().clone();
    reviews.retain(|it| it["kind"] == "review");
    assert_eq!(reviews[0]["change_id"], waiting.as_str());
    assert!(!bob.run(&["next"]).out.contains(title));

    let mut script = bob.world.command("script", &bob.dir);
    script.env("PATH", bob.world.path_with_program());
    let wide = finished(script.args(script_args("stty cols 160 rows 40; git quorum next")));
    assert!(wide.contains(title), "{wide}");
}
