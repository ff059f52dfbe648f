//! The long stories that go with `tests/program/e2e/queue.rs`.

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{RefProposal, Statement};
use git_quorum_repository::store::RenewalCommit;
use serde_json::json;
use testutils::world::{Seat, Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// The reviews of all entries that a clone knows.
fn reviews(seat: &Seat) -> usize {
    let log = seat.ok(&["log", "-n", "1000"]);
    log.to_string().matches("\"kind\":\"review\"").count()
}

pub fn files_on_main(team: &Team) -> String {
    team.world
        .git(&team.server, &["ls-tree", "--name-only", "main"])
}

#[test]
fn proposals_on_different_files_all_land_and_are_reviewed_once() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    alice
        .at(team.server.clone())
        .ok(&["install", "--server", "--auto-land"]);
    let titles = ["one", "two", "three", "four"];
    let proposals: Vec<_> = team
        .seats
        .iter()
        .zip(titles)
        .map(|(seat, title)| seat.propose(title))
        .collect();
    for (seat, own) in team.seats.iter().zip(&proposals) {
        for other in proposals.iter().filter(|other| *other != own) {
            // A decision that comes in between changes nothing for the reviewer.
            seat.approve(other);
        }
    }
    alice.sync();
    let before = reviews(alice);
    for _ in 0..60 {
        team.sync(1);
        if files_on_main(&team) == "four\none\nreadme\nthree\ntwo" {
            break;
        }
    }
    assert_eq!(files_on_main(&team), "four\none\nreadme\nthree\ntwo");
    alice.sync();
    assert_eq!(reviews(alice), before, "nobody reviewed anything again");
    for (seat, proposal) in team.seats.iter().zip(&proposals) {
        seat.sync();
        let waited = seat.ok(&["wait", proposal, "--timeout", "0"]);
        assert_eq!(waited["proposal"]["state"], "landed", "{waited}");
    }
    carol.verify();
    dave.ok(&["verify"]);
    let lost = bob.ok(&["status"])["lost"]["shown"].clone();
    assert_eq!(lost, json!([]));
    team.assert_honest();
}

/// Alice's proposal is decided and has landed. Bob's is approved by all and waits for a renewal.
fn queued(team: &Team, [ours, theirs]: [&str; 2]) -> [String; 2] {
    let one = team.seats[0].propose(ours);
    let two = team.seats[1].propose(theirs);
    for seat in &team.seats {
        seat.approve(&one);
    }
    team.seats[2].approve(&two);
    for _ in 0..30 {
        for seat in [&team.seats[0], &team.seats[2], &team.seats[3]] {
            seat.sync();
        }
        if team.seats[0].state(&one) == "decided" {
            break;
        }
    }
    team.seats[0].ok(&["land"]);
    // An approval of the old version counts, because it says the same of the next one.
    team.seats[3].approve(&two);
    [one, two]
}

/// GitLab, CVE-2024-0410: a merge conflict got a change past the owners of its code.
#[test]
fn a_change_of_the_same_file_goes_back_to_its_author() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let [_, two] = queued(&team, ["Same", "same"]);
    let bob = &team.seats[1];
    let told = bob.ok(&["sync"]);
    assert_eq!(told["renewed"], json!([]), "some file systems confuse them");
    assert_eq!(told["lost"]["shown"][0]["id"], json!(two));
    assert_eq!(bob.state(&two), "superseded");
}

#[test]
fn a_withdrawn_proposal_is_not_renewed() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let [_, two] = queued(&team, ["one", "two"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    alice.sync();
    let shown = &alice.ok(&["status", &two])["proposal"];
    assert_eq!(
        (&shown["state"], &shown["needs"], &shown["missing"]),
        (&json!("queued"), &json!("renewal"), &json!(["bob"]))
    );
    bob.ok(&["withdraw", &two]);
    assert_eq!(bob.sync()["renewed"], json!([]));
}

/// A renewal whose commit brings more than the change, or says more, is refused by the gate and by
/// every tool.
///
/// GitHub Enterprise Server, CVE-2026-131647: the resolution of a conflict brought in more than was
/// reviewed.
#[test]
fn a_renewal_with_additional_content_is_refused() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let [one, two] = queued(&team, ["one", "two"]);
    let (world, bob, carol) = (&team.world, &team.seats[1], &team.seats[2]);
    let (one, two) = (one.parse().unwrap(), two.parse().unwrap());
    let loaded = world.load(&bob.dir.join(".git"));
    let change = |id| loaded.tally.ref_change(id).unwrap().clone();
    let (first, base): (RefProposal, RefProposal) = (change(two), change(one));
    let (objects, from) = (loaded.objects(), base.to.unwrap());
    let commit = RenewalCommit::new(objects, two, &first, from).unwrap();
    let honest = commit.unwrap().store(objects).unwrap().unwrap();
    let to = honest.to_string();
    let parents = bob.git(&["log", "-1", "--format=%P", &to]);
    let smuggled = bob.git(&["commit-tree", &format!("{to}^{{tree}}"), "-m", "unseen"]);
    let mut args = vec!["commit-tree".to_owned(), format!("{to}^{{tree}}")];
    args.extend(["-m", "Merge"].map(str::to_owned));
    for parent in parents.split(' ').chain([smuggled.as_str()]) {
        args.extend(["-p".to_owned(), parent.to_owned()]);
    }
    let args: Vec<_> = args.iter().map(String::as_str).collect();
    let false_commit: Oid = bob.git(&args).parse().unwrap();
    bob.git(&[
        "push",
        "-q",
        team.server.to_str().unwrap(),
        &format!("{false_commit}:refs/heads/aside"),
    ]);
    let loaded = world.load(&team.server);
    let state = loaded
        .objects()
        .state_digest(base.state, first.change, Some(false_commit));
    let lie = RefProposal {
        base: one,
        from: base.to,
        renews: Some(two),
        state: state.unwrap(),
        to: Some(false_commit),
        ..first
    };
    let parents = ["bob", "alice", "carol", "dave"].map(|member| world.tip(&team.server, member));
    let (lie, oid) = world.forge(&team.server, "bob", &parents, vec![Statement::Propose(lie)]);
    team.place("bob", oid);
    carol.git(&["fetch", "-q", "origin", "aside"]);
    let refused = carol.no(
        7,
        "FALSE_PROPOSAL",
        &["review", &lie.to_string(), "--approve"],
    );
    let message = refused["message"].as_str().unwrap();
    assert!(message.contains("renew"), "{message}");
}

#[test]
fn the_queue_names_eight_conflicts_of_a_change_and_counts_the_others() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    for number in 0..12 {
        alice.git(&["checkout", "-q", "--detach", "origin/main"]);
        let title = format!("version {number}");
        alice.commit("shared", &title);
        alice.ok(&["propose", "--local", "-m", &title]);
    }
    let queue = alice.ok(&["queue", "--all"]);
    let changes = queue["refs"][0]["changes"].as_array().unwrap();
    assert_eq!(changes.len(), 12);
    for (place, change) in changes.iter().enumerate() {
        let conflicts = change["conflicts"].as_array().unwrap();
        let named: Vec<_> = conflicts.iter().map(|found| &found["with"]).collect();
        let first = changes[..place.min(8)].iter();
        assert_eq!(named, Vec::from_iter(first.map(|it| &it["proposal"]["id"])));
        assert_eq!(change["more_conflicts"], place.saturating_sub(8));
    }
    let text = alice.run(&["queue", "--all"]).out;
    assert!(text.contains("… and with 3 more"), "{text}");
}

/// Git's merge stops where one side renames a directory and the other one adds a file to it. Both
/// changes were approved, and they share no path.
#[test]
fn a_new_file_conflicts_with_the_move_of_its_directory() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    std::fs::create_dir(alice.dir.join("old")).unwrap();
    for name in ["old/1", "old/2", "old/3"] {
        alice.commit(name, &format!("{name}\nand more\n"));
    }
    let directory = id(&alice.ok(&["propose", "-m", "a folder"]));
    team.seats[1..]
        .iter()
        .for_each(|seat| drop(seat.approve(&directory)));
    team.settle(&directory);
    alice.ok(&["land"]);

    for seat in [alice, bob] {
        seat.git(&["fetch", "-q"]);
        seat.git(&["checkout", "-q", "--detach", "origin/main"]);
    }
    alice.git(&["mv", "old", "new"]);
    alice.git(&["commit", "-q", "-m", "rename"]);
    let renamed = id(&alice.ok(&["propose", "-m", "rename"]));
    bob.commit("old/4", "old/4\n");
    let added = id(&bob.ok(&["propose", "-m", "add"]));
    for proposal in [&renamed, &added] {
        for seat in [alice, carol, dave] {
            seat.approve(proposal);
        }
        team.settle(&renamed);
    }
    for _ in 0..40 {
        team.sync(1);
        alice.ok(&["land"]);
        if bob.state(&added) == "superseded" && bob.state(&renamed) == "landed" {
            break;
        }
    }
    let files = ["ls-tree", "-r", "--name-only", "main"];
    let files = team.world.git(&team.server, &files);
    assert_eq!(files, "new/1\nnew/2\nnew/3\nreadme");
    assert_eq!(bob.sync()["lost"]["shown"][0]["conflicts"][0], "new/4");
    carol.verify();
}

#[test]
fn only_open_changes_of_the_same_files_are_rivals() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let change = |seat: &Seat, file: &str, text: &str, options: &[&str]| {
        seat.git(&["checkout", "-q", "--detach", "origin/main"]);
        seat.commit(file, text);
        id(&seat.ok(&[&["propose", "-m", text], options].concat()))
    };
    change(alice, "a", "elsewhere", &[]);
    let replaced = change(alice, "b", "first", &[]);
    let revised = change(alice, "b", "second", &["--replaces", &replaced]);
    bob.sync();
    let other = change(bob, "b", "third", &[]);
    let rivals = |proposal: &str| bob.ok(&["status", proposal])["proposal"]["rivals"].clone();
    assert_eq!(rivals(&other), json!({"shown": [revised], "more": 0}));
    assert_eq!(rivals(&revised), json!({"shown": [other], "more": 0}));
}
