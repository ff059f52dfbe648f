//! Under linear history no branch reaches the commit that was reviewed. Refs of the ledger keep it,
//! on every kind of server.

use std::path::Path;

use testutils::world::{Seat, Team, id};

const LINEAR: [&str; 2] = ["--history", "linear"];

/// The options of `install` for the whole gate, and for the gate in `pre-receive` alone.
const GATE: &[&str] = &["install", "--server"];
const SINGLE_HOOK: &[&str] = &["install", "--server", "--forge", "gitea"];

fn team_behind(members: &[&str], install: &[&str]) -> Team {
    let team = Team::with_options(members, &LINEAR);
    team.patience("50ms");
    if install == SINGLE_HOOK {
        let hooks = team.server.join("hooks");
        std::fs::create_dir_all(hooks.join("pre-receive.d")).unwrap();
        let dispatch = "exec ./hooks/pre-receive.d/git-quorum";
        team.world.script(hooks.join("pre-receive"), dispatch);
    }
    if !install.is_empty() {
        team.seats[0].at(team.server.clone()).ok(install);
    }
    team
}

/// Proposes a new file without approving it. Returns the proposal and its commit.
fn draft(seat: &Seat, file: &str, options: &[&str]) -> (String, String) {
    seat.git(&["fetch", "-q", "origin"]);
    seat.git(&["checkout", "-q", "--detach", "origin/main"]);
    let commit = seat.commit(file, file);
    let args = [&["propose", "-m", file, "--no-approve"], options].concat();
    (id(&seat.ok(&args)), commit)
}

/// Lets the only member decide and land a change.
fn land_alone(alice: &Seat, file: &str) {
    alice.propose(file);
    alice.ok(&["land"]);
}

/// Lets the only member land a cherry-pick. Returns the first version and its commit.
fn pick(alice: &Seat, file: &str) -> (String, String) {
    let (first, commit) = draft(alice, file, &[]);
    land_alone(alice, &format!("before-{file}"));
    alice.sync();
    alice.approve(&first);
    alice.ok(&["land"]);
    assert_eq!(alice.state(&first), "landed");
    (first, commit)
}

/// Lets a member do what is due. That includes landing, and deleting the refs of proposals.
fn tick(seat: &Seat) {
    let run = seat.run(&["watch", "--once", "--land"]);
    assert_eq!(run.code, 0, "{run:?}");
}

fn refs_below(team: &Team, git_dir: &Path, directory: &str) -> String {
    let args = ["for-each-ref", "--format=%(refname)"];
    let directory = team.ledger_ref(directory);
    team.world
        .git(git_dir, &[&args[..], &[&directory]].concat())
}

fn prune(team: &Team, dir: &Path) {
    team.world
        .git(dir, &["reflog", "expire", "--expire=now", "--all"]);
    team.world.git(dir, &["gc", "-q", "--prune=now"]);
    team.world.git(dir, &["fsck", "--strict", "--no-dangling"]);
}

/// Returns a clone that has only what refs of the server reach.
fn fresh_clone(team: &Team, server: &Path, name: &str) -> Seat {
    prune(team, server);
    let seat = team.seats[0].elsewhere(name, server, false);
    seat.ok(&["join"]);
    prune(team, &seat.dir);
    seat
}

/// Checks that a fresh clone has these commits although main lacks them, and verifies.
fn assert_kept(team: &Team, server: &Path, name: &str, commits: &[&str]) -> Seat {
    let seat = fresh_clone(team, server, name);
    let on_main = seat.git(&["rev-list", "origin/main"]);
    for commit in commits {
        assert!(!on_main.contains(commit));
        seat.git(&["cat-file", "-e", commit]);
    }
    seat.verify();
    seat
}

fn assert_refused(seat: &Seat, refspec: &str, words: &str) {
    let mut git = seat.world.command("git", &seat.dir);
    let output = git.args(["push", "origin", refspec]).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && said.contains(words), "{said}");
}

fn a_cherry_pick_verifies_after_pruning(install: &[&str]) {
    let team = team_behind(&["alice"], install);
    let alice = &team.seats[0];
    let (_, commit) = pick(alice, "one");
    tick(alice);
    assert_eq!(refs_below(&team, &team.server, "proposal"), "");
    assert_kept(&team, &team.server, "fresh", &[&commit]);
}

#[test]
fn behind_the_gate_a_cherry_pick_verifies_after_pruning() {
    a_cherry_pick_verifies_after_pruning(GATE);
}

#[test]
fn on_other_servers_a_cherry_pick_verifies_after_pruning() {
    a_cherry_pick_verifies_after_pruning(SINGLE_HOOK);
    a_cherry_pick_verifies_after_pruning(&[]);
}

#[test]
fn a_first_version_stays_fetchable_until_it_is_withdrawn() {
    let team = team_behind(&["alice"], GATE);
    let alice = &team.seats[0];
    let (first, commit) = draft(alice, "waits", &[]);
    land_alone(alice, "lands");
    fresh_clone(&team, &team.server, "fresh").git(&["cat-file", "-e", &commit]);
    alice.ok(&["withdraw", &first]);
    assert!(!refs_below(&team, &team.server, "proposal").contains(&first));
    assert_eq!(refs_below(&team, &team.server, "kept"), "");
}

#[test]
fn no_tool_restores_the_ref_of_a_rejected_commit() {
    let team = team_behind(&["alice"], GATE);
    let alice = &team.seats[0];
    let (leak, _) = draft(alice, "password", &[]);
    alice.ok(&["reject", &leak, "-m", "It has a password."]);
    land_alone(alice, "lands");
    assert!(refs_below(&team, &team.server, "proposal").contains(&leak));
    let name = team.ledger_ref(&format!("proposal/{leak}"));
    team.world.git(&team.server, &["update-ref", "-d", &name]);
    alice.sync();
    assert!(!refs_below(&team, &team.server, "proposal").contains(&leak));
}

#[test]
fn a_clone_takes_no_second_link_for_one_decision() {
    let team = team_behind(&["alice"], &[]);
    let alice = &team.seats[0];
    pick(alice, "one");
    let kept = team.ledger_ref("kept/alice");
    let tip = alice.git(&["rev-parse", &kept]);
    let time: u64 = alice
        .git(&["log", "-1", "--format=%ct", &tip])
        .parse()
        .unwrap();
    let again = alice
        .git(&["cat-file", "commit", &tip])
        .replacen("parent ", &format!("parent {tip}\nparent "), 1)
        .replace(&format!("> {time} "), &format!("> {} ", time + 1));
    let repeated = team
        .world
        .store(&team.server, "commit", (again + "\n").as_bytes());
    team.world
        .git(&team.server, &["update-ref", &kept, &repeated]);
    assert!(alice.noted(&["sync"]).1.contains("kept already"));
    assert_eq!(alice.git(&["rev-parse", &kept]), tip);
}

#[test]
fn the_gate_accepts_only_the_links_that_the_rules_determine() {
    for install in [GATE, SINGLE_HOOK] {
        let team = team_behind(&["alice"], install);
        let alice = &team.seats[0];
        pick(alice, "one");
        let (first, commit) = pick(alice, "two");
        let kept = team.ledger_ref("kept/alice");
        let (tip, before) = (
            alice.git(&["rev-parse", &kept]),
            alice.git(&["rev-parse", &format!("{kept}~")]),
        );
        let last = alice.git(&["cat-file", "commit", &tip]) + "\n";
        let store = |raw: &str| team.world.store(&alice.dir, "commit", raw.as_bytes());
        let time: u64 = alice
            .git(&["show", "-s", "--format=%ct", &tip])
            .parse()
            .unwrap();
        let again = last
            .replace(&before, &tip)
            .replace(&format!(" {time} "), &format!(" {} ", time + 1));
        assert_refused(alice, &format!("{}:{kept}", store(&again)), "kept already");
        assert_refused(alice, &format!("+{before}:{kept}"), "does not build on");
        assert_refused(alice, &format!(":{kept}"), "[IMMUTABLE]");
        let of_another = team.ledger_ref("kept/bob");
        assert_refused(alice, &format!("{tip}:{of_another}"), "[BAD_KEPT]");

        // The server is as it was before the last link came.
        let its_ref = team.ledger_ref(&format!("proposal/{first}"));
        team.world
            .git(&team.server, &["update-ref", &kept, &before]);
        team.world
            .git(&team.server, &["update-ref", &its_ref, &commit]);
        assert_refused(alice, &format!(":{its_ref}"), "[IMMUTABLE]");
        let junk = alice.commit("junk", "junk");
        for wrong in [last.replace(&commit, &junk), format!("{last}\n")] {
            assert_refused(alice, &format!("{}:{kept}", store(&wrong)), "[BAD_KEPT]");
        }
        alice.sync();
        assert_eq!(team.world.git(&team.server, &["rev-parse", &kept]), tip);
    }
}

#[test]
fn a_wrong_kept_ref_blocks_nothing_and_a_clone_restores_it() {
    let team = team_behind(&["alice"], &[]);
    let alice = &team.seats[0];
    let (_, one) = pick(alice, "one");
    tick(alice);
    let kept = team.ledger_ref("kept/alice");
    team.world.git(&team.server, &["update-ref", &kept, "main"]);
    let (_, two) = pick(alice, "two");
    tick(alice);
    fresh_clone(&team, &team.server, "early").git(&["cat-file", "-e", &two]);
    assert!(alice.noted(&["sync"]).1.contains("cannot move"));

    // Another machine of the member lacks the first link, so it begins another chain.
    team.world.git(&team.server, &["update-ref", "-d", &kept]);
    let laptop = alice.elsewhere("laptop", &team.server, false);
    laptop.join("alice");
    laptop.sync();
    let begun = team.world.git(&team.server, &["rev-parse", &kept]);
    alice.sync();
    assert_eq!(
        team.world
            .git(&team.server, &["rev-parse", &format!("{kept}~")]),
        begun
    );
    assert_kept(&team, &team.server, "late", &[&one, &two]);
}

#[test]
fn changes_of_an_absent_author_verify_on_a_second_server_and_in_an_export() {
    let team = team_behind(&["alice", "bob", "carol", "dave"], GATE);
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    let start = team.world.git(&team.server, &["rev-parse", "main"]);
    let mut changes = vec![draft(bob, "a", &[]), draft(bob, "b", &[])];
    // This one reaches the server after its slot is decided.
    changes.push(draft(bob, "c", &["--local"]));
    let voters = [alice, carol, dave];
    let decide = |proposals: &[&str]| {
        for seat in voters {
            proposals.iter().for_each(|id| drop(seat.approve(id)));
        }
        let mut rounds = 0..100;
        while !proposals.iter().all(|id| alice.state(id) == "landed") {
            assert!(rounds.next().is_some(), "{}", alice.ok(&["status"]));
            voters.into_iter().for_each(tick);
        }
    };
    decide(&[&alice.propose("first")]);
    decide(&[&changes[0].0, &changes[1].0]);
    let tally = team.world.load(&team.server).tally;
    assert!(
        tally
            .deciding_batch(changes[0].0.parse().unwrap())
            .is_some()
    );
    bob.ok(&["comment", &changes[2].0, "-m", "Goodbye"]);
    decide(&[&changes[2].0]);
    assert_eq!(alice.git(&["rev-list", "--merges", "origin/main"]), "");
    assert_eq!(refs_below(&team, &team.server, "proposal"), "");
    let commits: Vec<_> = changes.iter().map(|(_, commit)| commit.as_str()).collect();
    let mover = assert_kept(&team, &team.server, "mover", &commits);

    let second = team.world.server("second.git");
    let url = second.to_str().unwrap();
    mover.git(&["push", "-q", url, &format!("{start}:refs/heads/main")]);
    let ledger = alice.git(&["config", "quorum.ledger"]);
    alice
        .at(second.clone())
        .ok(&["install", "--server", "--genesis", &ledger]);
    mover.join("carol");
    mover.git(&["remote", "set-url", "origin", url]);
    mover.ok(&["land"]);
    let reader = assert_kept(&team, &second, "reader", &commits);

    reader.ok(&["export", "../evidence"]);
    let unpacked = team.world.server("unpacked.git");
    let bundle = team.world.path("evidence/ledger.bundle");
    team.world.git(
        &unpacked,
        &["fetch", "-q", bundle.to_str().unwrap(), "refs/*:refs/*"],
    );
    assert_kept(&team, &unpacked, "auditor", &commits);
}

#[test]
fn a_commit_that_the_host_refuses_does_not_block_the_lane_of_an_overrider() {
    let team = Team::with_options(&["alice", "bob"], &["--override", "alice"]);
    let alice = &team.seats[0];
    alice.at(team.server.clone()).ok(GATE);
    let (proposal, _) = draft(alice, "secret", &["--local"]);
    alice.ok(&[
        "approve",
        &proposal,
        "--override",
        "-m",
        "Urgent",
        "--local",
    ]);
    let lane = team.ledger_ref("lane/alice");
    assert_refused(alice, &lane, "[PROPOSAL_MISSING]");
    alice.ok(&["withdraw", &proposal]);
    assert_eq!(refs_below(&team, &team.server, "proposal"), "");
}

#[test]
fn a_dropped_commit_is_reported_without_a_hint_to_sync() {
    let team = team_behind(&["alice"], GATE);
    let alice = &team.seats[0];
    let (leak, _) = draft(alice, "password", &[]);
    alice.ok(&["reject", &leak, "-m", "It has a password."]);
    let name = team.ledger_ref(&format!("proposal/{leak}"));
    team.world.git(&team.server, &["update-ref", "-d", &name]);
    let auditor = fresh_clone(&team, &team.server, "fresh");
    for command in ["diff", "checkout"] {
        let refusal = auditor.no(4, "INCOMPLETE", &[command, &leak]);
        assert_eq!(refusal["retry"], "never");
        let message = refusal["message"].as_str().unwrap();
        assert!(message.contains("dropped the commit"), "{refusal}");
        let hint = refusal["hint"].as_str().unwrap();
        assert!(hint.contains("quorum show"), "{refusal}");
    }
}
