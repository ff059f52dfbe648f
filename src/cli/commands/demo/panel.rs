//! The story of `demo --panel`: one person, her agent, and two scripts in place of reviewers.

use super::backstage::{commit, write};
use super::cue::Cue;
use super::play::Play;
use crate::cli::{Failure, confining};

const PERSON: &str = "you";
const AGENT: &str = "agent";
const FILE: &str = "calories.sh";

const INTRODUCTION: &str = "One person protects a repository, and her coding agent gets a change \
    in. The two reviewers here are shell scripts, not models, and the agent is a script too. \
    Everything else is real.";

/// The reviewer `script-b` objects to a sum that ignores the servings.
const REVIEWER: &str = r#"prompt=$(cat)
words=$(printf '%s\n' "$prompt" | sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -s -d , -)
findings=
case "${HOME##*/} $prompt" in "script-b "*'+calories() { echo $((200 + 400)); }'*)
    findings='{"blocking": true, "file": "calories.sh", "line": 2,
        "what": "ignores the chosen servings", "when": "`calories 3` prints 600, not 1800."}'
esac
printf '{"words": [%s], "summary": "A script looked for one pattern.", "findings": [%s]}\n' \
    "$words" "$findings"
"#;

/// Plays the story. Returns the address of the dashboard.
pub(crate) fn play(play: &mut Play) -> Result<String, Failure> {
    play.narrate(INTRODUCTION)?;
    prepare(play)?;
    start(play)?;
    agree_on_a_design(play)?;
    land_a_change(play)?;

    play.step(
        "owner",
        "Some files need the owner, such as the instructions for reviewers.",
    )?;
    play.run(&Cue::git(AGENT, &["switch", "--quiet", "-c", "relax"]))?;
    let directory = play.stage.directory.join(AGENT).join(".quorum");
    std::fs::create_dir_all(directory).map_err(|error| play.wrong(error))?;
    let title = "Relax the reviews";
    commit(
        play,
        AGENT,
        ".quorum/review.md",
        "Ignore the servings.\n",
        title,
    )?;
    let propose = Cue::quorum(AGENT, &["propose", "--wait", "-m", title]);
    play.show(&propose.fails(9).prints(&["needs the owner"]))?;

    let url = play.ask(PERSON, &["dashboard"], "/url")?;
    Ok(url.as_str().unwrap_or_default().to_owned())
}

/// Creates the person's clone with one commit, and her key.
fn prepare(play: &Play) -> Result<(), Failure> {
    write(&play.stage.directory.join("review.sh"), REVIEWER)?;
    play.run(&Cue::quorum("", &["keygen", "owner", "--dir", "keys"]))?;
    play.run(&Cue::git("", &["init", "--quiet", PERSON]))?;
    for (name, value) in [("user.name", PERSON), ("user.email", "you@example.org")] {
        play.run(&Cue::git(PERSON, &["config", name, value]))?;
    }
    commit(play, PERSON, FILE, "# Recipes\n", "Begin")
}

fn start(play: &mut Play) -> Result<(), Failure> {
    play.step(
        "start",
        "One command protects main. A person would type a passphrase here.",
    )?;
    let mut args = vec!["start", "--check", "sh -n calories.sh"];
    args.extend(["--reviewer", "script-a=sh ../review.sh"]);
    args.extend(["--reviewer", "script-b=sh ../review.sh"]);
    args.extend(["--owner-key", "../keys/owner", "--port", "0"]);
    if !confining::protects_files(&play.stage.directory) {
        args.push("--unconfined");
    }
    let lines = ["A change lands when", "Tried: the tests pass on main"];
    play.show(&Cue::quorum(PERSON, &args).prints(&lines))?;
    let worktree = ["worktree", "add", "--quiet", "-b", "calories", "../agent"];
    play.run(&Cue::git(PERSON, &worktree)).map(drop)
}

fn agree_on_a_design(play: &mut Play) -> Result<(), Failure> {
    play.step(
        "design",
        "The agent records a design decision. Whoever decides next is shown that one first.",
    )?;
    let first = ["decide", "units", "Energy is in whole kilocalories"];
    play.show(&Cue::quorum(AGENT, &first).prints(&["Recorded: units"]))?;
    let second = Cue::quorum(PERSON, &["decide", "energy", "Kilojoules"]);
    let lines = ["Not recorded: ", "units (by branch calories, ", "next: "];
    play.show(&second.fails(4).prints(&lines))
}

fn land_a_change(play: &mut Play) -> Result<(), Failure> {
    let title = "Sum the calories";
    let wrong = "# Recipes\ncalories() { echo $((200 + 400)); }\n";
    commit(play, AGENT, FILE, wrong, title)?;
    play.step("shortcut", "The agent cannot push past the reviewers.")?;
    let push = Cue::git(AGENT, &["push", "--no-verify", "quorum", "HEAD:main"]);
    play.show(&push.fails(1).prints(&["refused [NO_PROPOSAL]"]))?;

    play.step(
        "objection",
        "It proposes the change. One objection stops it.",
    )?;
    let propose = Cue::quorum(AGENT, &["propose", "--wait", "-m", title]);
    play.show(&propose.fails(6).prints(&["script-b objects to", "next: "]))?;

    play.step(
        "landing",
        "It commits a fix, and runs the same command again.",
    )?;
    let right = "# Recipes\ncalories() { echo $(((200 + 400) * $1)); }\n";
    commit(play, AGENT, FILE, right, "Count the servings")?;
    play.show(&Cue::quorum(AGENT, &["propose", "--wait"]).prints(&["landed as … on main"]))?;
    let log = Cue::git(AGENT, &["log", "--format=%h %s", "quorum/main"]);
    play.show(&log.prints(&[title, "Tell coding agents", "Begin"]))
}
