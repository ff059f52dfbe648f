//! Tests what the author of a proposal learns when the proposal can no longer be decided, and that
//! the work is not lost.

use serde_json::{Value, json};
use testutils::world::{Seat, Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Runs the command that an answer names as the next step. Returns its data.
fn run_next(seat: &Seat, envelope: &Value) -> Value {
    let next = envelope["next"].as_str().unwrap();
    let words = next.strip_prefix("git quorum ").unwrap();
    let mut shell = seat.world.command("sh", &seat.dir);
    let script = format!("\"$0\" {words} --json");
    shell.env("GIT_QUORUM_STATE", &seat.state);
    let output = shell.args(["-c", &script, env!("CARGO_BIN_EXE_git-quorum")]);
    let output = output.output().unwrap();
    let answer: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(answer["ok"], true, "{next}: {answer}");
    answer["data"].clone()
}

fn envelope(seat: &Seat, args: &[&str]) -> Value {
    let run = seat.run(&[args, &["--json"]].concat());
    assert_eq!(run.code, 0, "{run:?}");
    serde_json::from_str(&run.out).unwrap()
}

/// The ids of the member's proposals that lost.
fn lost(seat: &Seat) -> Vec<String> {
    let status = seat.ok(&["status"]);
    let shown = status["lost"]["shown"].as_array().unwrap().iter();
    shown.map(id).collect()
}

/// Lets all members approve this proposal, and lands it.
fn decide(team: &Team, proposal: &str) {
    for seat in &team.seats {
        seat.approve_rival(proposal);
    }
    team.settle(proposal);
    team.seats[0].ok(&["land"]);
    team.sync(1);
}

#[test]
fn the_author_of_a_lost_proposal_is_reminded_until_it_is_proposed_again() {
    let team = Team::without_carry_over(&FOUR);
    team.patience("50ms");
    let [alice, bob, carol, _] = team.seats.as_slice() else {
        panic!()
    };
    let one = alice.propose("one");
    let two = bob.propose("it's two");
    decide(&team, &one);

    let told = bob.run(&["sync"]).out;
    let line = told.lines().find(|line| line.starts_with("your proposal"));
    let line = line.unwrap();
    let (winner, loser) = (&one[..12], &two[..12]);
    assert!(
        line.contains(&format!(
            "{loser} \"it's two\" must be proposed again, because {winner} \"one\" by alice went first: "
        )),
        "{line}"
    );
    assert!(
        line.ends_with(&format!(", or git quorum withdraw {loser}")),
        "{line}"
    );
    assert!(
        bob.run(&["status"]).out.contains(line),
        "as long as it is so"
    );
    for other in [alice, carol] {
        assert!(!other.run(&["status"]).out.contains("your proposal"));
        assert_eq!(lost(other), [""; 0]);
    }
    assert_eq!(lost(bob).join(" "), two);

    alice.no(6, "ALREADY_DECIDED", &["propose", "--replaces", &one]);
    let again = run_next(bob, &envelope(bob, &["sync"]));
    assert_eq!(again["proposal"]["title"], "it's two");
    assert_eq!(lost(bob), [""; 0]);
    let again = id(&again);
    alice.sync();
    decide(&team, &again);
    let files = team
        .world
        .git(&team.server, &["ls-tree", "--name-only", "main"]);
    assert_eq!(files, "it's two\none\nreadme");
}

#[test]
fn each_lost_proposal_is_reported_until_its_author_gives_it_up() {
    let team = Team::without_carry_over(&FOUR);
    team.patience("50ms");
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let one = alice.propose("one");
    let titles = ["two", "three", "four", "five"];
    let [two, three, four, five] = titles.map(|title| bob.propose(title));
    bob.git(&["checkout", "-q", "--detach", "origin/main"]);
    bob.commit("four", "four, revised");
    let revised = id(&bob.ok(&["propose", "-m", "four"]));
    decide(&team, &one);
    assert_eq!(
        lost(bob),
        [two.clone(), three.clone(), five.clone(), revised.clone()],
        "not {four}"
    );
    // A new proposal replaces the lost one that asks for the same work, and no other one.
    bob.propose("three");
    assert_eq!(lost(bob), [two.clone(), five.clone(), revised.clone()]);
    // With `--replaces`, a new proposal replaces only the one that it names.
    bob.ok(&["propose", "--replaces", &five]);
    assert_eq!(lost(bob), [two.clone(), revised.clone()]);
    bob.propose("other work");
    assert_eq!(lost(bob), [two.clone(), revised.clone()]);
    bob.ok(&["withdraw", &two]);
    assert_eq!(lost(bob).join(" "), revised);
    bob.ok(&["withdraw", &revised]);
    assert_eq!(lost(bob), [""; 0]);
    assert_eq!(
        bob.ok(&["withdraw", &revised])["entries"],
        json!([]),
        "once"
    );
}

#[test]
fn the_author_learns_who_rejected_a_proposal() {
    let team = Team::without_carry_over(&FOUR);
    let bob = &team.seats[1];
    let two = bob.propose("two");
    for seat in &team.seats[2..] {
        seat.ok(&["review", &two, "--reject", "-m", "no"]);
    }
    let told = bob.run(&["sync"]).out;
    assert!(
        told.contains("\"two\" was rejected by carol, dave (\"dave: no\"): "),
        "{told}"
    );
    bob.propose("something else");
    assert_eq!(lost(bob), [two]);
}

#[test]
fn the_commit_of_a_proposal_that_lost_stays_in_the_clones_of_its_author() {
    let team = Team::without_carry_over(&FOUR);
    team.patience("50ms");
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let host = alice.at(team.server.clone());
    host.ok(&["install", "--server"]);
    let one = alice.propose("one");
    let two = bob.propose("two");
    let commit = bob.git(&["rev-parse", "HEAD"]);
    // A clone that got the proposal from the server.
    let other = bob.elsewhere("other", &team.server, true);
    other.join("bob");
    other.sync();
    decide(&team, &one);
    other.sync();
    let its_ref = team.ledger_ref(&format!("proposal/{two}"));
    for clone in [bob, &other] {
        clone.git(&["checkout", "-q", "--detach", "origin/main"]);
        clone.git(&["reflog", "expire", "--expire=all", "--all"]);
        clone.git(&["gc", "-q", "--prune=now"]);
        assert_eq!(clone.git(&["rev-parse", &its_ref]), commit);
        assert_eq!(clone.git(&["cat-file", "-t", &commit]), "commit");
    }
    bob.ok(&["withdraw", &two]);
    for clone in [bob, &other] {
        clone.sync();
        assert_eq!(clone.git(&["for-each-ref", &its_ref]), "");
    }
}

#[test]
fn a_ref_that_is_fetched_before_its_votes_makes_nobody_propose_again() {
    let team = Team::new(&FOUR);
    let (alice, others) = (&team.seats[0], &team.seats[1..]);
    let [decided, waiting] = ["one", "two"].map(|title| alice.propose(title));
    for other in others {
        other.approve(&decided);
    }
    let mut rounds = 0..100;
    while others[0].state(&decided) != "landed" {
        assert!(rounds.next().is_some(), "{}", others[0].ok(&["status"]));
        others.iter().for_each(|other| drop(other.sync()));
        others[0].ok(&["land"]);
    }
    // A sync fetches everything at once. Then it checks the lanes, and this command runs
    // meanwhile.
    let incoming = team.ledger_ref("incoming/");
    let refs = ["for-each-ref", "--format=%(refname)", &incoming];
    let refs = alice.git(&refs);
    let main = refs.lines().find(|name| name.ends_with("heads/main"));
    let fetched = format!("refs/heads/main:{}", main.unwrap());
    alice.git(&["fetch", "-q", "origin", &fetched]);
    for proposal in [&decided, &waiting] {
        assert_ne!(alice.state(proposal), "stale");
    }
    assert_eq!(lost(alice), [""; 0]);
    alice.sync();
    assert_eq!(alice.state(&decided), "landed");
}

/// Bob's change was renewed. Its old id still names it, and proposing it again must not withdraw it.
#[test]
fn a_renewed_change_is_found_by_its_old_id_and_is_not_withdrawn_for_itself() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let [alice, bob, carol, _] = team.seats.as_slice() else {
        panic!()
    };
    let one = alice.propose("one");
    let two = bob.propose("two");
    let commit = bob.git(&["rev-parse", "HEAD"]);
    carol.approve(&two);
    decide(&team, &one);
    let open = bob.ok(&["status"])["proposals"]["shown"][0].clone();
    let renewal = id(&open);
    assert_eq!(open["renews"], json!(two));
    let short = &two[..12];
    assert_eq!(id(&bob.ok(&["status", short])), renewal);
    assert_eq!(bob.state(short), "open");
    assert_eq!(bob.ok(&["show", short])["proposal"]["id"], json!(renewal));
    assert!(bob.run(&["why", short]).out.starts_with(short));

    for id in [short, &renewal] {
        let again = bob.ok(&["propose", &commit, "--merge", "--replaces", id]);
        assert_eq!(again["existing"], true, "{again}");
        assert_eq!(again["proposal"]["approvals"], json!(["bob", "carol"]));
        assert_eq!(again["replaces"], Value::Null);
    }
    let still_open = bob.ok(&["status"])["proposals"]["shown"].clone();
    assert_eq!(still_open.as_array().unwrap().len(), 1);
    decide(&team, &renewal);
    for id in [short, &renewal] {
        assert_eq!(bob.state(id), "landed");
        bob.no(6, "ALREADY_DECIDED", &["propose", "--replaces", id]);
        let file = bob.dir.join(format!("{id}.cert"));
        bob.ok(&["certificate", id, "-o", file.to_str().unwrap()]);
    }
}

#[test]
fn a_change_that_came_in_with_another_one_is_contained_and_not_lost() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let [alice, bob, ..] = team.seats.as_slice() else {
        panic!()
    };
    let commit = alice.commit("one", "one");
    let one = id(&alice.ok(&["propose", "-m", "one"]));
    alice.commit("two", "two");
    let two = id(&alice.ok(&["propose", "-m", "two", "--keep-commits"]));
    // The same file with the same text, in a commit of its own.
    bob.commit("two", "two");
    let same = id(&bob.ok(&["propose", "-m", "the same as two"]));
    decide(&team, &two);
    for (seat, proposal) in [(alice, &one), (bob, &same)] {
        assert_eq!(seat.state(proposal), "contained");
        assert_eq!(lost(seat), [""; 0]);
        assert_eq!(seat.ok(&["next"])["tasks"]["shown"], json!([]));
        assert_eq!(seat.run(&["wait", proposal, "--timeout", "0"]).code, 0);
        let again = ["propose", "--merge", "--replaces", proposal];
        seat.no(6, "NOTHING_TO_PROPOSE", &[&again[..], &[&commit]].concat());
        assert_eq!(seat.state(proposal), "contained", "and not withdrawn");
    }
}

#[test]
fn the_author_hears_of_a_rejection_before_the_same_commit_is_proposed_again() {
    let team = Team::without_carry_over(&FOUR);
    team.patience("50ms");
    let [alice, bob, carol, _] = team.seats.as_slice() else {
        panic!()
    };
    let one = alice.propose("one");
    let two = bob.propose("two");
    carol.ok(&["reject", &two, "-m", "It panics."]);
    let task = |seat: &Seat| {
        seat.sync();
        let tasks = seat.ok(&["next"])["tasks"]["shown"].clone();
        let mut tasks = tasks.as_array().unwrap().iter();
        let task = tasks.find(|task| task["proposal"] == two).unwrap();
        ["kind", "reason", "command"].map(|field| task[field].as_str().unwrap().to_owned())
    };
    let revise = format!("git quorum propose --replaces {}", &two[..12]);
    let told = ["revise", "carol: It panics.", &revise];
    assert_eq!(task(bob), told, "while others may still approve it");
    decide(&team, &one);
    assert_eq!(task(bob), told, "after another decision");
    let line = "\"two\" was rejected by carol (\"carol: It panics.\"): ";
    assert!(bob.run(&["status"]).out.contains(line));
}

#[test]
fn a_lost_proposal_that_conflicts_is_merged_by_hand_as_the_next_step_says() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    alice.commit("shared", "by alice");
    let one = id(&alice.ok(&["propose", "-m", "one"]));
    bob.commit("shared", "by bob");
    let two = id(&bob.ok(&["propose", "-m", "two"]));
    decide(&team, &one);

    let task = bob.ok(&["next"])["tasks"]["shown"][0].clone();
    let other = format!("{} \"one\" by alice", &one[..12]);
    let reason = format!("conflicts with {other}, which has landed, in shared");
    assert_eq!(task["reason"], reason, "{task}");
    let text = bob.run(&["next"]).out;
    let propose = format!("&& git quorum propose --replaces {}\n", &two[..12]);
    assert!(text.ends_with(&propose), "{text}");
    let merge = task["command"].as_str().unwrap();
    let mut shell = bob.world.command("sh", &bob.dir);
    let output = shell.args(["-c", merge]).output().unwrap();
    assert!(!output.status.success(), "git stops at the conflict");
    std::fs::write(bob.dir.join("shared"), "by both").unwrap();
    bob.git(&["commit", "-q", "-a", "-m", "Merge by hand"]);
    let merged = bob.ok(&["propose", "--replaces", &two]);
    assert_eq!(merged["files"]["shown"], json!(["shared"]));
    assert_eq!(lost(bob), [""; 0]);
}

#[test]
fn a_renewed_change_keeps_its_name_and_an_approval_is_about_the_renewal() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    let one = alice.propose("one");
    let two = bob.propose("two");
    for seat in [alice, carol, dave] {
        seat.approve(&one);
    }
    team.settle(&one);
    for seat in [alice, carol] {
        seat.approve(&two);
    }
    bob.sync();
    let (answer, notes) = dave.noted(&["approve", &two, "-m", "fine"]);
    let renewal = id(&answer);
    assert_ne!(renewal, two);
    let words = format!("{} was renewed on top of {}", &two[..12], &one[..12]);
    assert!(notes.contains(&words), "{notes}");
    assert_eq!(answer["proposal"]["change_id"], json!(two));
    for command in [
        &["status"][..],
        &["status", &renewal],
        &["queue"],
        &["sync"],
    ] {
        let text = dave.run(command).out;
        assert!(
            text.contains(&two[..12]) && !text.contains(&renewal[..12]),
            "{text}"
        );
    }
}
