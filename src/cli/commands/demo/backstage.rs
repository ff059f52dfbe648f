//! What happens behind the scenes: the members, their clones and keys, and commands that are not
//! shown.

use std::fs;
use std::path::Path;

use git_quorum_core::id::EntryId;

use super::cue::Cue;
use super::liar::LIAR;
use super::play::Play;
use super::stage::{SERVER, failed};
use crate::cli::Failure;

/// The members. Each is an agent with a clone and a key.
pub(crate) const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// The members that follow the rules.
pub(crate) const HONEST: [&str; 3] = ["alice", "bob", "carol"];

/// The member that breaks the rules: its agent is silent, and a liar has its key.
pub(crate) const FAULTY: &str = "dave";

/// The patience in round 0.
const PATIENCE: &str = "100ms";

/// The protected ref.
pub(crate) const MAIN: &str = "refs/heads/main";

/// Creates the server with one commit, the clones and the keys.
pub(crate) fn prepare(play: &Play) -> Result<(), Failure> {
    play.run(&Cue::git("", &["init", "--quiet", "--bare", SERVER]))?;
    for agent in MEMBERS.iter().chain([&LIAR]) {
        clone(play, agent)?;
    }
    for member in MEMBERS {
        play.run(&Cue::quorum("", &["keygen", member, "--dir", "keys"]))?;
    }
    let charter = format!(
        "protect = [\"main\"]\n{}",
        MEMBERS.map(member_toml).concat()
    );
    write(&play.stage.directory.join("charter.toml"), &charter)?;
    commit(play, "alice", "fetch.txt", "retries = 0\n", "Fetch")?;
    play.run(&Cue::git(
        "alice",
        &["push", "--quiet", "origin", "HEAD:main"],
    ))?;
    for agent in MEMBERS.iter().chain([&LIAR]).skip(1) {
        play.run(&Cue::git(agent, &["pull", "--quiet", "origin", "main"]))?;
    }
    Ok(())
}

fn member_toml(name: &str) -> String {
    format!("[[members]]\nname = \"{name}\"\nkey_file = \"keys/{name}.pub\"\n")
}

fn clone(play: &Play, who: &'static str) -> Result<(), Failure> {
    let settings = [
        format!("user.name={who}"),
        format!("user.email={who}@example.org"),
        format!("quorum.patience={PATIENCE}"),
        "commit.gpgsign=false".to_owned(),
    ];
    let server = play.server_path();
    let mut args = vec!["clone", "--quiet"];
    args.extend(settings.iter().flat_map(|setting| ["-c", setting.as_str()]));
    args.extend([server.as_str(), who]);
    play.run(&Cue::git("", &args)).map(drop)
}

/// Commits a file in the clone of this agent.
pub(crate) fn commit(
    play: &Play,
    who: &'static str,
    file: &str,
    text: &str,
    title: &str,
) -> Result<(), Failure> {
    write(&play.stage.directory.join(who).join(file), text)?;
    play.run(&Cue::git(who, &["add", file]))?;
    play.run(&Cue::git(who, &["commit", "--quiet", "-m", title]))
        .map(drop)
}

/// Writes a file.
pub(crate) fn write(path: &Path, text: &str) -> Result<(), Failure> {
    fs::write(path, text).map_err(|e| failed(format!("cannot write {}: {e}", path.display())))
}

/// Puts an agent on a new branch at the server's `main`.
pub(crate) fn branch(play: &Play, who: &'static str, name: &str) -> Result<(), Failure> {
    play.run(&Cue::git(who, &["fetch", "--quiet"]))?;
    let switch = ["switch", "--quiet", "--no-track", "-c", name, "origin/main"];
    play.run(&Cue::git(who, &switch)).map(drop)
}

/// Lets the honest members sync until the proposal is decided.
pub(crate) fn sync_until_decided(play: &Play, proposal: EntryId) -> Result<(), Failure> {
    let proposal = proposal.to_string();
    play.until("a decision", |play| {
        for member in HONEST {
            play.run(&Cue::quorum(member, &["sync"]))?;
        }
        Ok(play.ask("alice", &["status", &proposal], "/state")? == "decided")
    })
}
