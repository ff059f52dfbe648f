//! A commit's ancestors prove nothing: not whose work it is, which change it stands for, or that it
//! has their edits.

use serde_json::{Value, json};
use testutils::fixtures::team::app;
use testutils::world::{Seat, Team, id};

use super::{FOUR, assert_in_order};

const ON_MAIN: &str = "git fetch -q && git checkout -q --detach origin/main";

fn add(file: &str) -> String {
    format!("echo {file} >{file} && git add -A && git commit -qm {file}")
}

fn head(seat: &Seat) -> String {
    seat.git(&["rev-parse", "HEAD"])
}

fn first_task(seat: &Seat, proposer: &str) -> Value {
    let agenda = seat.ok(&["next", "--all"]);
    let mut tasks = agenda["tasks"]["shown"].as_array().unwrap().iter();
    tasks.find(|it| it["proposer"] == proposer).unwrap().clone()
}

/// Proposes a merge of a commit into `main` that has the staged files.
fn propose_merge(seat: &Seat, commit: &str) -> String {
    let tree = seat.git(&["write-tree"]);
    let parents = format!("-p origin/main -p {commit}");
    let merge = seat.works(&format!("git commit-tree {parents} -m Merge {tree}"));
    let options = ["--keep-commits", "--revive", "-m", "Typo"];
    id(&seat.ok(&[&["propose", merge.trim()], &options[..]].concat()))
}

#[test]
fn an_author_approves_anothers_commits_or_copies_of_them_only_after_a_review() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    bob.works(&format!("{} && {}", add("first"), add("second")));
    let lower = id(&bob.ok(&["propose", "-m", "Lower"]));
    let commit = head(bob);
    alice.sync();
    let build = |file: &str, take: &str| {
        alice.works(&format!("{ON_MAIN} && {} && git {take}", add(file)));
        alice.noted(&["propose", "--keep-commits", "-m", file])
    };
    for (file, take) in [
        ("whole", format!("merge --no-edit {commit}")),
        ("part", format!("merge --no-edit {commit}^")),
        ("copy", format!("cherry-pick {commit}")),
    ] {
        let (proposed, told) = build(file, &take);
        assert_eq!(proposed["proposal"]["approvals"], json!([]), "{file}");
        assert_in_order(&told, &["not signed", &lower[..7], "bob", "quorum show"]);
        let task = first_task(alice, "alice");
        assert_eq!(task["kind"], "review");
        let view = alice.works(task["command"].as_str().unwrap());
        assert_in_order(&view, &[&format!("| +{file}"), "quorum approve"]);
        alice.ok(&["withdraw", &id(&proposed)]);
    }

    alice.approve(&lower);
    let (proposed, _) = build("known", &format!("merge --no-edit {commit}"));
    assert_eq!(proposed["proposal"]["approvals"], json!(["alice"]));
}

#[test]
fn an_approver_who_waits_or_overrides_is_sent_to_the_view_at_once() {
    let app = app();
    app.works("git quorum team new a b --approver erin --override erin --no-passphrase");
    let [a, erin] = ["a", "erin"].map(|it| app.at(app.world.path(&format!("app-{it}"))));
    let lower = a.propose("lower");
    erin.sync();
    erin.works(&format!(
        "git switch -qc mine {} && {}",
        head(&a),
        add("mine")
    ));

    let wait = ["propose", "--keep-commits", "--wait"];
    let stopped = erin.no(9, "NEEDS_PERSON", &wait);
    let change = id(&stopped["data"]);
    assert_in_order(
        stopped["message"].as_str().unwrap(),
        &["needs your review", &lower[..7]],
    );
    let overridden = erin.ok(&["propose", "--keep-commits", "--override"]);
    assert_eq!(overridden["proposal"]["overridden_by"], Value::Null);
    let view = erin.works(stopped["next"].as_str().unwrap());
    assert_in_order(&view, &["| +lower", "| +mine"]);

    erin.approve(&change);
    erin.no(8, "PENDING", &[&wait[..], &["--timeout", "0"]].concat());
}

#[test]
fn a_stacked_change_is_not_signed_because_another_change_has_the_edits_below_it() {
    let team = Team::new(&FOUR[..2]);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    bob.works(&format!(
        "{} && git rm -q leak && {}",
        add("leak"),
        add("lib")
    ));
    let lower = id(&bob.ok(&["propose", "-m", "Lib"]));
    alice.sync();
    alice.works(&format!(
        "git switch -qc mine {} && {}",
        head(bob),
        add("mine")
    ));
    let stacked = id(&alice.ok(&["propose"]));

    bob.works(&format!("{ON_MAIN} && {}", add("lib")));
    let same = id(&bob.ok(&["propose", "-m", "The same without the leak"]));
    alice.approve(&same);
    team.settle(&same);
    alice.ok(&["land", &same]);
    alice.sync();
    assert_eq!(alice.state(&lower), "contained");
    assert_eq!(alice.state(&stacked), "stacked");

    alice.works(first_task(alice, "alice")["command"].as_str().unwrap());
    bob.sync();
    let view = bob.works(first_task(bob, "alice")["command"].as_str().unwrap());
    assert!(view.contains("| +mine") && !view.contains("leak"), "{view}");
}

#[test]
fn a_commit_names_only_its_clean_merge_and_only_the_one_that_was_shown() {
    let team = Team::new(&FOUR[..2]);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    let commit = bob.commit("typo", "typo\n");
    let shown = propose_merge(bob, &commit);
    alice.sync();
    assert_eq!(id(&alice.ok(&["status", &commit])["proposal"]), shown);
    alice.ok(&["show", &shown]);
    bob.ok(&["withdraw", &shown]);
    team.decide("other");

    bob.works(&format!("{ON_MAIN} && git merge -q --squash {commit}"));
    bob.works("echo backdoor >backdoor && git add -A");
    propose_merge(bob, &commit);
    alice.no(3, "NOT_FOUND", &["approve", &commit]);

    bob.works("git rm -qf backdoor");
    let clean = propose_merge(bob, &commit);
    let refused = alice.no(2, "AMBIGUOUS", &["approve", &commit[..7]]);
    alice.works(refused["next"].as_str().unwrap());
    assert_eq!(id(&alice.ok(&["approve", &commit])), clean);
}

#[test]
fn a_commit_names_its_squash_in_the_clone_that_made_it() {
    let team = Team::with_options(&FOUR[..2], &["--history", "linear"]);
    let alice = &team.seats[0];
    alice.works(&format!("{} && {}", add("one"), add("two")));
    let change = id(&alice.ok(&["propose"]));
    assert_eq!(id(&alice.ok(&["status", &head(alice)])["proposal"]), change);
}

#[test]
fn swallowed_edits_are_shown_to_members_and_programs_also_for_a_part_of_a_change() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    alice.works(&format!(
        "git rm -q readme && {} && {}",
        add("fix"),
        add("later")
    ));
    let fix = id(&alice.ok(&["propose", "-m", "Fix"]));
    bob.sync();
    let notes = add("notes");
    bob.works(&format!(
        "{notes} && git merge -s ours --no-edit {}^",
        head(alice)
    ));
    let (proposed, told) = bob.noted(&["propose", "--keep-commits", "-m", "Notes"]);
    assert_in_order(&told, &["undoes edits of open changes", &fix[..7]]);

    let change = id(&proposed);
    alice.sync();
    for command in [
        &["show", &change][..],
        &["review", &change, "--with", "a=true", "--dry-run"],
    ] {
        let view = alice.run(command).out;
        let parts = ["edits readme", "fix lacks: fix", "readme keeps: readme"];
        assert_in_order(&view, &parts);
        assert!(!view.contains("edits later"), "{view}");
    }
}

#[test]
fn the_patch_of_a_new_ref_starts_at_the_latest_decision_that_it_has() {
    let protected = ["--protect", "refs/tags/v*", "--protect", "release/*"];
    let team = Team::with_options(&FOUR[..2], &protected);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    let mut decided = Vec::new();
    for file in ["old", "fix"] {
        alice.works(&format!("{ON_MAIN} && {}", add(file)));
        let change = id(&alice.ok(&["propose", "--onto", "main"]));
        bob.approve(&change);
        team.settle(&change);
        alice.ok(&["land", &change]);
        decided.push(head(alice));
    }
    // The first parent is the older decision, and so are the files.
    alice.works(&format!(
        "git checkout -q {} && {} && git merge -s ours --no-edit origin/main && \
         git tag -a -m Release annotated",
        decided[0],
        add("version")
    ));
    for (value, onto) in [("annotated", "refs/tags/v1"), ("HEAD", "release/1")] {
        let change = id(&alice.ok(&["propose", value, "--onto", onto, "-m", "Release"]));
        bob.sync();
        let view = bob.ok(&["show", &change]);
        assert_eq!(view["builds_on"]["commit"], decided[1]);
        assert_eq!(view["files"]["shown"], json!(["fix", "version"]));
        assert_eq!(view["commits"]["shown"].as_array().unwrap().len(), 2);
        for command in [
            &["show", &change][..],
            &["diff", &change],
            &["review", &change, "--with", "a=true", "--dry-run"],
        ] {
            let text = bob.run(command).out;
            assert_in_order(&text, &["decided for refs/heads/main", "-fix", "+version"]);
            assert!(!text.contains("+old"), "{text}");
        }
    }
}
