//! The first part of the story: a change gets into `main`, and nothing competes with it.

use git_quorum_core::id::EntryId;
use serde_json::json;

use super::backstage::{HONEST, MAIN, MEMBERS, branch, commit, sync_until_decided};
use super::cue::Cue;
use super::play::Play;
use crate::cli::Failure;

/// The title of the change.
const TITLE: &str = "Say hello";

/// Plays this part. Returns the id of the ledger.
pub(crate) fn play(play: &mut Play) -> Result<EntryId, Failure> {
    let ledger = found(play)?;
    push_directly(play)?;
    let proposal = propose(play)?;
    approve(play, proposal)?;
    decide(play, proposal)?;
    play.step(
        "first-landing",
        "The gate lets a decided change through, so main moves.",
    )?;
    land(play, proposal)?;
    Ok(ledger)
}

fn found(play: &mut Play) -> Result<EntryId, Failure> {
    play.step(
        "gate",
        "alice names the four members. From then on a hook on the server, the gate, guards main.",
    )?;
    let args = [
        "init",
        "--charter",
        "../charter.toml",
        "--as",
        "alice",
        "--key",
        "../keys/alice",
    ];
    play.show(
        &Cue::quorum("alice", &args)
            .prints(&["4 voting members: up to 1 may be faulty, 3 make a quorum"]),
    )?;
    play.show(&Cue::quorum("server", &["install", "--server"]).prints(&["The gate is in place"]))?;
    let status = &play.ask("alice", &["status"], "")?;
    let ledger = play.id(&status["ledger"])?;
    let text = ledger.to_string();
    for member in MEMBERS.iter().skip(1) {
        let key = format!("../keys/{member}");
        play.run(&Cue::quorum(
            member,
            &["join", "--as", member, "--key", &key, "--genesis", &text],
        ))?;
    }
    play.check("n_f_q", ["n", "f", "q"].map(|it| &status[it]), [4, 1, 3])?;
    Ok(ledger)
}

fn push_directly(play: &mut Play) -> Result<(), Failure> {
    branch(play, "alice", "hello")?;
    commit(play, "alice", "hello.txt", "hello\n", TITLE)?;
    play.step(
        "direct-push",
        "alice pushes a change straight to main. The gate refuses it, because nobody has agreed to it.",
    )?;
    let cue = Cue::git("alice", &["push", "origin", "HEAD:main"]).fails(1);
    play.show_refused(&cue.prints(&["remote: refs/heads/main:…[NO_PROPOSAL]"]))
}

fn propose(play: &mut Play) -> Result<EntryId, Failure> {
    play.step(
        "proposal",
        "So alice proposes the change. Three members must approve it, and she is the first.",
    )?;
    let title = format!("…open…{MAIN}…{TITLE}");
    let propose = Cue::quorum("alice", &["propose", "-m", TITLE]);
    play.show(&propose.prints(&[&title, "1 of 3 approvals"]))?;
    let proposal = play.ask("alice", &["status"], "/proposals/shown/0/id")?;
    play.fact("proposal", proposal.clone(), true)?;
    play.id(&proposal)
}

fn approve(play: &mut Play, proposal: EntryId) -> Result<(), Failure> {
    play.step(
        "approvals",
        "bob and carol read the change and approve it. dave is away, and nobody waits for him.",
    )?;
    let short = proposal.short();
    let approve = ["approve", &short, "-m", "Tests pass"];
    play.show(&Cue::quorum("bob", &approve).prints(&["2 of 3 approvals"]))?;
    play.show(&Cue::quorum("carol", &approve).prints(&["3 of 3 approvals"]))?;
    let approvals = play.ask("carol", &["status", &short], "/proposal/approvals")?;
    play.check("approvals", approvals, HONEST)
}

fn decide(play: &mut Play, proposal: EntryId) -> Result<(), Failure> {
    play.step(
        "first-decision",
        "Now git-quorum votes for them, with a prevote and then a precommit. `git quorum sync` casts the votes that are due. After three precommits the change is decided, and that is final.",
    )?;
    for member in ["alice", "bob", "carol", "alice"] {
        play.show(&Cue::quorum(member, &["sync"]))?;
    }
    // On a slow machine, another exchange can be necessary.
    sync_until_decided(play, proposal)?;
    let short = proposal.short();
    let decided = format!("…decided…{MAIN}…{TITLE}");
    play.show(&Cue::quorum("alice", &["status", &short]).prints(&[&decided]))?;
    play.fact("decided", json!(proposal), true)
}

/// Lands a decision, and checks that the server has it.
pub(crate) fn land(play: &mut Play, proposal: EntryId) -> Result<(), Failure> {
    let landed = format!("{MAIN} is now");
    play.show(&Cue::quorum("alice", &["land"]).prints(&[&landed]))?;
    let to = play.ask("alice", &["show", &proposal.to_string()], "/proposal/to")?;
    let main = play.server_refs()?.get(MAIN).cloned().unwrap_or_default();
    play.check("main", main, to)
}
