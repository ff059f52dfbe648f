//! The story: the commands of the agents, the liar and a reader, step by step, with the expected
//! result of each step. Its first part, a change without rivals, is in `first_change`.

use std::collections::BTreeSet;

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Statement;
use git_quorum_repository::repo::list_directory;
use git_quorum_team::changes::signing::draft::approval;
use serde_json::{Value, json};

use super::backstage::{self, FAULTY, HONEST, MAIN, branch, commit, sync_until_decided};
use super::cue::Cue;
use super::first_change;
use super::liar::{Liar, prevote};
use super::play::Play;
use crate::cli::Failure;

/// The reader, who verifies at the end.
const READER: &str = "reader";

/// The titles of the two rivals.
const ALICES: &str = "Retry three times";
const BOBS: &str = "Retry with growing pauses";

/// The introduction, printed before the first step.
const INTRODUCTION: &str = "Four agents share a Git server: alice, bob, carol and dave. What goes into main is decided by three of them. \
     So one of the four may be away, make mistakes, or lie.";

/// Printed before the second part of the story.
const SECOND_PART: &str = "That was the plain case. Now two changes compete, dave stays silent, and a liar has a copy of dave's key.";

/// The result of the story.
pub(crate) struct Ending {
    /// The ledger id.
    pub ledger: EntryId,
    /// The proposal that was decided.
    pub decided: EntryId,
    /// The proposal that lost.
    pub rival: EntryId,
    /// The round in which the proposal was decided.
    pub round: u64,
}

/// One of the two proposals.
struct Rival {
    id: EntryId,
    by: &'static str,
    title: &'static str,
}

/// The rivals, and the liar among them.
struct Cast {
    liar: Liar,
    ledger: EntryId,
    /// The rival with the lower id. Of two that a quorum approves, members prevote this one.
    winner: Rival,
    loser: Rival,
}

/// Plays the whole story.
pub(crate) fn play(play: &mut Play) -> Result<Ending, Failure> {
    play.narrate(INTRODUCTION)?;
    backstage::prepare(play)?;
    let ledger = first_change::play(play)?;
    play.print("", "", "")?;
    play.narrate(SECOND_PART)?;
    let (winner, loser) = propose_rivals(play)?;
    let liar = Liar::with_key(play, &format!("keys/{FAULTY}"), ledger)?;
    let cast = Cast {
        liar,
        ledger,
        winner,
        loser,
    };
    split(play, &cast)?;
    wait_for_the_silent(play, &cast)?;
    forge(play, &cast)?;
    replay(play, &cast)?;
    vote_both_ways(play, &cast)?;
    let round = decide(play, &cast)?;
    convict(play)?;
    play.step("landing", "The decided rival goes into main.")?;
    first_change::land(play, cast.winner.id)?;
    push_rival(play, &cast)?;
    verify(play, &cast)?;
    Ok(Ending {
        ledger,
        decided: cast.winner.id,
        rival: cast.loser.id,
        round,
    })
}

/// Returns the rivals, the one with the lower id first.
fn propose_rivals(play: &mut Play) -> Result<(Rival, Rival), Failure> {
    branch(play, "alice", "retry")?;
    commit(play, "alice", "fetch.txt", "retries = 3\n", ALICES)?;
    branch(play, "bob", "retry")?;
    commit(play, "bob", "fetch.txt", "retries = growing\n", BOBS)?;
    play.step(
        "rivals",
        "bob and alice change the same line, and neither has seen the other's proposal. Only one of these rivals can be the next value of main.",
    )?;
    play.show(
        &Cue::quorum("bob", &["propose", "-m", BOBS, "--local"])
            .prints(&[&format!("…{MAIN}…{BOBS}")]),
    )?;
    play.show(
        &Cue::quorum("alice", &["propose", "-m", ALICES]).prints(&[&format!("…{MAIN}…{ALICES}")]),
    )?;
    play.run(&Cue::quorum("bob", &["sync"]))?;
    play.run(&Cue::quorum("alice", &["sync"]))?;
    let status = play.ask("alice", &["status"], "")?;
    let alices = titled(play, &status, "alice", ALICES)?;
    let bobs = titled(play, &status, "bob", BOBS)?;
    let (winner, loser) = if alices.id < bobs.id {
        (alices, bobs)
    } else {
        (bobs, alices)
    };
    let rivals = play.ask(
        "alice",
        &["status", &loser.id.to_string()],
        "/proposal/rivals/shown",
    )?;
    play.check("rivals", rivals, [winner.id])?;
    Ok((winner, loser))
}

fn split(play: &mut Play, cast: &Cast) -> Result<(), Failure> {
    play.step(
        "split",
        "All three like both rivals, and approve both. But each tool votes for one of them only. carol's tool votes as soon as one rival has three approvals. The tools of alice and bob see two approved rivals, and take the one with the lower id. That is 2 votes to 1, and 3 are needed.",
    )?;
    let (winner, loser) = (cast.winner.id.short(), cast.loser.id.short());
    for (member, proposal, text) in [
        (cast.winner.by, &loser, "As good as mine"),
        ("carol", &loser, "Tests pass"),
        ("carol", &winner, "Tests pass, too"),
        (cast.loser.by, &winner, "As good as mine"),
    ] {
        let review = ["review", proposal, "--approve", "-m", text];
        play.show(&Cue::quorum(member, &review))?;
    }
    play.run(&Cue::quorum(cast.winner.by, &["sync"]))?;
    play.run(&Cue::quorum("carol", &["sync"]))?;
    play.show(&Cue::quorum("carol", &["status", &winner]).prints(&["round 0: prevotes"]))?;
    let round = &play.ask("carol", &["status", &winner], "/rounds/shown/0")?;
    let expected = json!({
        cast.loser.id.to_string(): ["carol"],
        cast.winner.id.to_string(): ["alice", "bob"],
    });
    play.check("prevotes", &round["prevotes"], expected)?;
    play.check("precommits", &round["precommits"], json!({}))
}

/// Shows that the members wait for the silent one. It could be slow, so they wait until the
/// patience ends.
fn wait_for_the_silent(play: &mut Play, cast: &Cast) -> Result<(), Failure> {
    play.step(
        "silence",
        "dave's vote could still make it 3, and nobody can tell a silent agent from a slow one. So the tools wait, here for 100 ms. Then they start another round of votes. In it, all follow one member, the leader.",
    )?;
    std::thread::sleep(std::time::Duration::from_millis(100));
    play.show(&Cue::quorum("carol", &["sync"]).may_print(&["waits up to…round 1"]))?;
    for member in HONEST {
        play.until("every honest member has left round 0", |play| {
            has_left_round_0(play, member, cast)
        })?;
    }
    play.fact("left_round_0", json!(HONEST), true)?;
    let missing = play.ask(
        "carol",
        &["status", &cast.winner.id.to_string()],
        "/proposal/missing",
    )?;
    let is_faulty_missing = items(&missing).any(|name| name == FAULTY);
    play.fact("missing", missing, is_faulty_missing)
}

fn has_left_round_0(play: &Play, agent: &'static str, cast: &Cast) -> Result<bool, Failure> {
    let waiting = play.ask(agent, &["sync"], "/waiting")?;
    let winner = cast.winner.id.to_string();
    let rounds = play.ask(agent, &["status", &winner], "/rounds/shown")?;
    let mut votes = items(&rounds)
        .filter(|round| is_after_round_0(round))
        .flat_map(|r| [&r["prevotes"], &r["precommits"]]);
    Ok(items(&waiting).any(is_after_round_0) || votes.any(|v| has_voted(v, agent)))
}

fn is_after_round_0(found: &Value) -> bool {
    round_of(found) > 0
}

fn round_of(found: &Value) -> u64 {
    found["round"].as_u64().unwrap_or(0)
}

/// Returns the shown part of a bounded list in a JSON object. Returns null if there is none.
fn shown<'a>(object: &'a Value, name: &str) -> &'a Value {
    object[name].get("shown").unwrap_or(&Value::Null)
}

/// Returns the items of a JSON list. Returns nothing for any other value.
fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Returns whether a map from proposals to members has this member.
fn has_voted(votes: &Value, member: &str) -> bool {
    let lists = votes.as_object().into_iter().flat_map(|map| map.values());
    lists.flat_map(items).any(|voter| voter == member)
}

fn forge(play: &mut Play, cast: &Cast) -> Result<(), Failure> {
    play.step(
        "forgery",
        "The liar forges the vote of carol that would make it 3. But it has dave's key and not hers, so the gate refuses the vote.",
    )?;
    let hers = cast.liar.look_at_lane(play, "carol")?;
    let forged = cast
        .liar
        .sign(play, "carol", &[&hers], vec![prevote(cast.winner.id)])?;
    let lines = ["remote: …lane/carol:…[BAD_ENTRY]", "remote:…BAD_SIGNATURE"];
    play.show_refused(&cast.liar.push(&forged, "carol")?.fails(1).prints(&lines))
}

fn replay(play: &mut Play, cast: &Cast) -> Result<(), Failure> {
    play.step(
        "replay",
        "Then the liar sends real signatures again: an entry of bob's as one of dave's, and an old entry of alice's as her next one. Signed bytes name their own place, so they fit nowhere else.",
    )?;
    let bobs = cast.liar.look_at_lane(play, "bob")?;
    let lines = ["remote: …lane/dave:…[BAD_ENTRY]", "remote:…BAD_LANE"];
    play.show_refused(&cast.liar.push(&bobs, FAULTY)?.fails(1).prints(&lines))?;
    let alices = cast.liar.look_at_lane(play, "alice")?;
    let again = cast.liar.transplant(play, &alices, alices.oid)?;
    let lines = [
        "remote: …lane/alice:…[BAD_ENTRY]",
        "remote:…PARENT_MISMATCH",
    ];
    play.show_refused(&cast.liar.push(&again, "alice")?.fails(1).prints(&lines))
}

fn vote_both_ways(play: &mut Play, cast: &Cast) -> Result<(), Failure> {
    play.step(
        "both-ways",
        "With dave's key the liar can vote as dave, so it votes for both rivals. Both votes count. Still only one rival can win, because honest members vote for one rival in each round.",
    )?;
    let genesis = cast.liar.look(play, &cast.liar.refs.genesis())?;
    let [a, b, c] = ["alice", "bob", "carol"].map(|member| cast.liar.look_at_lane(play, member));
    let (a, b, c) = (a?, b?, c?);
    let known = [&genesis, &a, &b, &c];
    let one = cast
        .liar
        .sign(play, FAULTY, &known, support(cast.loser.id))?;
    let other = cast
        .liar
        .sign(play, FAULTY, &known, support(cast.winner.id))?;
    let both = cast.liar.sign(play, FAULTY, &[&one, &other], Vec::new())?;
    play.show(&cast.liar.push(&both, FAULTY)?)?;
    play.run(&Cue::quorum("bob", &["sync"]))?;
    let status = ["status", &cast.winner.id.short()];
    play.show(&Cue::quorum("bob", &status).prints(&["round 0: prevotes"]))?;
    let prevotes = play.ask("bob", &status, "/rounds/shown/0/prevotes")?;
    let expected = json!({
        cast.loser.id.to_string(): ["carol", FAULTY],
        cast.winner.id.to_string(): ["alice", "bob", FAULTY],
    });
    play.check("prevotes", prevotes, expected)?;
    play.fact("entries", json!([one.id, other.id, both.id]), true)
}

fn support(proposal: EntryId) -> Vec<Statement> {
    vec![approval(proposal, "").into(), prevote(proposal)]
}

fn decide(play: &mut Play, cast: &Cast) -> Result<u64, Failure> {
    play.step(
        "decision",
        "The other three go on, each with `git quorum sync`. They left round 0 before any precommit, so it decides nothing. In the next round all vote for the same rival, and it is decided.",
    )?;
    let winner = cast.winner.id.to_string();
    sync_until_decided(play, cast.winner.id)?;
    let found = &play.ask("alice", &["show", &winner], "/decision")?;
    let round = round_of(found);
    let title = format!("…decided…{}", cast.winner.title);
    let votes = format!("round {round}: pre");
    let status = ["status", &cast.winner.id.short()];
    play.show(&Cue::quorum("alice", &status).prints(&[&title, &votes]))?;
    play.fact("decided", json!(cast.winner.id), true)?;
    play.fact("round", json!(round), round > 0)?;
    let precommits = found["precommits"].as_object().into_iter().flatten();
    let by: BTreeSet<_> = precommits.map(|(member, _)| member).collect();
    play.check("precommits", by, HONEST)?;
    let loser = cast.loser.id.to_string();
    let rival = play.ask("alice", &["status", &loser], "/state")?;
    play.check("rival", rival, "superseded")?;
    Ok(round)
}

fn convict(play: &mut Play) -> Result<(), Failure> {
    play.step(
        "evidence",
        "The liar's two votes contradict each other, and dave's key has signed both. Everybody sees that, and can prove it.",
    )?;
    play.run(&Cue::quorum("carol", &["sync"]))?;
    play.show(&Cue::quorum("carol", &["status"]).prints(&["equivocation (rule 7 (i))"]))?;
    let evidence = play.ask("carol", &["status"], "/evidence/shown")?;
    play.check("convicted", texts_of(&evidence, "member"), [FAULTY])?;
    play.check("rules", texts_of(&evidence, "rule"), ["equivocation"])?;
    let signed = list_directory(&play.stage.state(FAULTY))?.len();
    play.check("ledgers_in_which_daves_own_agent_signed", signed, 0)
}

fn texts_of<'a>(list: &'a Value, field: &str) -> BTreeSet<&'a str> {
    let values = items(list).filter_map(|item| item.get(field));
    values.filter_map(Value::as_str).collect()
}

fn push_rival(play: &mut Play, cast: &Cast) -> Result<(), Failure> {
    play.step(
        "rival-refused",
        "The other rival stays out, even with a forced push.",
    )?;
    let push = ["push", "--force", "origin", "retry:main"];
    let cue = Cue::git(cast.loser.by, &push).fails(1);
    let (winner, loser) = (cast.winner.id.short(), cast.loser.id.short());
    let rivals = format!("remote:…{loser}…{winner}");
    play.show_refused(&cue.prints(&["remote: refs/heads/main:…[SUPERSEDED]", &rivals]))
}

fn verify(play: &mut Play, cast: &Cast) -> Result<(), Failure> {
    play.step(
        "verify",
        "Anyone can check all of this later, in a fresh clone and offline. Only the id of the ledger must come from somebody they trust.",
    )?;
    let (server, ledger) = (play.server_path(), cast.ledger.to_string());
    play.show(&Cue::git("", &["clone", "--quiet", &server, READER]))?;
    play.show(&Cue::quorum(READER, &["join", "--genesis", &ledger]))?;
    let lines = ["Verified…a quorum approved"];
    play.show(&Cue::quorum(READER, &["verify"]).prints(&lines))?;
    let found = &play.ask(READER, &["verify"], "")?;
    play.check("pinned", &found["pinned"], true)?;
    play.check("violations", shown(found, "violations"), json!([]))?;
    let backed = items(shown(found, "refs")).all(|r| r["backing"] == "backed");
    play.check("backed", backed, true)?;
    let convicted = texts_of(shown(found, "evidence"), "member");
    play.check("convicted", convicted, [FAULTY])?;
    let verdict = "So both changes are approved. The exception is that dave's key voted twice, which did no harm.";
    play.print("    ", "    ", verdict)
}

/// Returns the proposal with this title in a status. `by` is its proposer.
fn titled(
    play: &Play,
    status: &Value,
    by: &'static str,
    title: &'static str,
) -> Result<Rival, Failure> {
    let found = items(shown(status, "proposals")).find(|p| p["title"] == title);
    let id = play.id(found.map_or(&Value::Null, |p| &p["id"]))?;
    Ok(Rival { id, by, title })
}
