//! Tests stacked proposals, which members review while the changes below them are open
//! (`ledger-spec/stacks.md`, section 6).

use serde_json::{Value, json};
use testutils::fixtures::running::watch;
use testutils::fixtures::team::soon;
use testutils::world::{Seat, Team, id};

const HISTORIES: [&str; 2] = ["--history=merges", "--history=linear"];

const WAIT: [&str; 4] = ["propose", "--wait", "--timeout", "0"];

/// Two members, so that each change needs the other one's approval. Alice is on a branch.
fn pair(history: &str) -> (Team, Seat, Seat) {
    let team = Team::with_options(&["alice", "bob"], &["--format=5", history]);
    let [alice, bob] = [0, 1].map(|it| team.seats[it].clone());
    alice.works("git switch -q --no-track -c work origin/main");
    (team, alice, bob)
}

/// Commits a file on what is checked out, and proposes that.
fn go_on(seat: &Seat, file: &str) -> String {
    seat.commit(file, file);
    id(&seat.ok(&["propose", "-m", file]))
}

fn tasks(seat: &Seat, kind: &str) -> Vec<Value> {
    seat.sync();
    let all = seat.ok(&["next", "--all"])["tasks"]["shown"].take();
    let mut tasks = all.as_array().unwrap().clone();
    tasks.retain(|it| it["kind"] == kind);
    tasks
}

fn to_review(seat: &Seat) -> Vec<String> {
    let tasks = tasks(seat, "review");
    Vec::from_iter(
        tasks
            .iter()
            .map(|it| it["change_id"].as_str().unwrap().into()),
    )
}

/// Runs the command of the member's only task to propose again. Returns the reason of the task.
fn propose_again(seat: &Seat) -> String {
    let tasks = tasks(seat, "propose-again");
    assert_eq!(tasks.len(), 1, "{tasks:?}");
    seat.works(tasks[0]["command"].as_str().unwrap());
    tasks[0]["reason"].as_str().unwrap().to_owned()
}

fn files_of(seat: &Seat, change: &str) -> Value {
    seat.sync();
    seat.ok(&["diff", change])["files"]["shown"].take()
}

/// Lets all that is approved land, and returns the files of `main`.
fn landed(team: &Team) -> String {
    for _ in 0..8 {
        team.sync(1);
        let open = team.seats[0].ok(&["status"])["proposals"]["shown"].take();
        let is_due = |it: &Value| it["state"] != "open" && it["state"] != "decided";
        if !open.as_array().unwrap().iter().any(is_due) {
            break;
        }
    }
    team.seats[0].run(&["land"]);
    let names = ["ls-tree", "--name-only", "main"];
    team.world.git(&team.server, &names).replace('\n', " ")
}

/// Bob lands a file of his own.
fn land_beside(team: &Team, file: &str) {
    team.seats[0].approve(&team.seats[1].propose(file));
    assert!(landed(team).contains(file));
}

#[test]
fn three_changes_of_one_line_need_one_round_of_review_and_land_from_the_bottom() {
    for history in HISTORIES {
        let (team, alice, bob) = pair(history);
        let ids = ["a", "b", "c"].map(|file| {
            alice.commit("readme", file);
            go_on(&alice, file)
        });
        assert_eq!(to_review(&bob), ids);
        let status = bob.ok(&["status"]);
        assert_eq!(id(&status["proposals"]["shown"][0]), ids[0]);
        for (level, view) in status["stacked"].as_array().unwrap().iter().enumerate() {
            assert_eq!(id(view), ids[level + 1]);
            assert_eq!(view["state"], "stacked");
            assert_eq!(view["blocker"], "stack");
            assert_eq!(
                view["stack"],
                json!({"public": true, "waits_for": ids[level]})
            );
        }
        assert_eq!(files_of(&bob, &ids[2]), json!(["c", "readme"]));
        let view = bob.works(&format!("git quorum show {}", ids[2]));
        assert!(
            view.contains(&format!("built on {}", &ids[1][..12])),
            "{view}"
        );
        for word in ["contains", "conflicts", "decided first"] {
            assert!(!view.contains(word), "{view}");
        }

        bob.approve(&ids[2]);
        bob.approve(&ids[1]);
        assert_eq!(landed(&team), "readme");
        alice.no(6, "TIMEOUT", &["wait", &ids[2], "--timeout", "0"]);
        let pending = alice.no(8, "PENDING", &WAIT);
        assert_eq!(id(&pending["data"]["built_on"]), ids[0]);

        land_beside(&team, "other");
        bob.approve(&ids[0]);
        assert_eq!(landed(&team), "a b c other readme", "{history}");
        assert_eq!(team.world.git(&team.server, &["show", "main:readme"]), "c");
        assert_eq!(alice.ok(&WAIT)["id"], ids[2]);
        team.assert_honest();
    }
}

#[test]
fn propose_says_that_the_commit_is_public_names_one_step_and_repeats_nothing() {
    for history in HISTORIES {
        let (_team, alice, bob) = pair(history);
        let lower = go_on(&alice, "a");
        let other = bob.propose("other");
        alice.commit("b", "b");
        let run = alice.run(&["propose", "-m", "b"]);
        assert!(run.out.starts_with("stacked\n"), "{run:?}");
        assert!(run.err.contains("It is public now"), "{run:?}");
        let all = format!("{}{}", run.out, run.err);
        assert_eq!(all.matches("git quorum ").count(), 1, "{all}");
        assert!(run.out.contains("next: git quorum next --wait"), "{all}");

        let again = alice.ok(&["propose", "-m", "b"]);
        assert_eq!(again["entries"], json!([]));
        let upper = id(&again);
        let status = alice.works("git quorum status");
        let [lower, upper, other] =
            [&lower, &upper, &other].map(|it| status.find(&format!("\n{}", &it[..12])).unwrap());
        assert!(
            lower < upper && !(lower..upper).contains(&other),
            "{status}"
        );
    }
}

#[test]
fn a_change_on_a_withdrawn_one_never_lands_and_returns_to_its_author() {
    for history in HISTORIES {
        let (team, alice, bob) = pair(history);
        let lower = bob.propose("lower");
        alice.sync();
        alice.works(&format!(
            "git quorum checkout {lower} && git switch -qc top"
        ));
        let upper = go_on(&alice, "upper");
        bob.sync();
        for command in [&["checkout", &upper][..], &["try", &upper, "--", "true"]] {
            let (_, notes) = bob.noted(command);
            assert!(
                notes.contains(&format!("{} by bob", &lower[..12])),
                "{notes}"
            );
        }
        bob.ok(&["withdraw", &lower]);
        assert_eq!(to_review(&bob), [""; 0]);
        bob.no(6, "SUPERSEDED", &["approve", &upper]);
        assert_eq!(landed(&team), "readme");
        alice.no(6, "NOT_DECIDED", &["wait", &upper, "--timeout", "600"]);
        // No way to repeat the command proposes the withdrawn commit.
        assert_eq!(alice.ok(&["propose"])["entries"], json!([]));
        for options in [&["-m", "New"][..], &["--replaces", &upper], &WAIT[1..]] {
            alice.no(4, "NOT_DESCENDANT", &[&["propose"], options].concat());
        }

        assert_eq!(
            propose_again(&alice),
            format!("{} was withdrawn", &lower[..12])
        );
        let [revision] = &*to_review(&bob) else {
            panic!("{history}");
        };
        bob.approve(revision);
        assert_eq!(landed(&team), "readme upper");
    }
}

#[test]
fn one_command_rebases_a_whole_stack_and_one_proposes_it_again() {
    for history in HISTORIES {
        for revise in ["git commit -qa --amend --no-edit", "git commit -qam Fix"] {
            let (team, alice, bob) = pair(history);
            let lower = go_on(&alice, "a");
            alice.works("git branch first");
            alice.commit("b0", "b0");
            let old = ["b", "c"].map(|file| go_on(&alice, file));
            bob.approve(&old[0]);
            alice.works(&format!("git switch -q first && echo 2 >a && {revise}"));
            // `propose` does not carry along a branch that is checked out.
            alice.works("git worktree add -q ../held work");
            let revision = id(&alice.ok(&["propose", "--replaces", &lower]));
            alice.works("git worktree remove ../held");
            assert_eq!(to_review(&bob), [&*revision]);

            let reason = propose_again(&alice);
            assert!(reason.ends_with(&format!("replaced by {}", &revision[..12])));
            assert_eq!(alice.git(&["branch", "--show-current"]), "work");
            assert_eq!(tasks(&alice, "propose-again"), [Value::Null; 0]);
            let reviews = to_review(&bob);
            let files = Vec::from_iter(reviews.iter().map(|it| files_of(&bob, it)));
            assert_eq!(
                json!(files),
                json!([["a"], ["b", "b0"], ["c"]]),
                "{history}"
            );
            for (old, new) in old.iter().zip(&reviews[1..]) {
                assert_eq!(bob.ok(&["status", old])["proposal"]["replaced_by"], **new);
            }
            for change in &reviews {
                bob.approve(change);
            }
            assert_eq!(landed(&team), "a b b0 c readme");
        }
    }
}

#[test]
fn a_stack_leaves_out_a_withdrawn_middle_and_stays_on_the_change_below_that() {
    for history in HISTORIES {
        let (_team, alice, bob) = pair(history);
        let [lowest, middle, _] = ["a", "b", "c"].map(|file| go_on(&alice, file));
        alice.ok(&["withdraw", &middle]);
        propose_again(&alice);
        let top = &alice.ok(&["status"])["stacked"][0];
        assert_eq!(top["stack"]["waits_for"], lowest);
        assert_eq!(files_of(&bob, &id(top)), json!(["c"]));
    }
}

#[test]
fn reviews_rest_on_a_rejected_change_and_an_amendment_below_the_top_revises_each_level() {
    for history in HISTORIES {
        let (_team, alice, bob) = pair(history);
        let [lower, upper] = ["a", "b"].map(|file| go_on(&alice, file));
        bob.ok(&["reject", &lower, "-m", "No."]);
        assert_eq!(to_review(&bob), [""; 0]);
        assert_eq!(tasks(&alice, "propose-again"), [Value::Null; 0]);
        let stopped = alice.no(6, "OBJECTED", &WAIT);
        assert_eq!(stopped["data"]["id"], upper);
        assert_eq!(id(&stopped["data"]["built_on"]), lower);
        assert_eq!(id(&alice.ok(&["propose", "-m", "b"])), upper);

        alice.works(
            "top=$(git rev-parse HEAD) && git reset -q --hard HEAD~ && echo 2 >a && \
             git commit -qa --amend --no-edit && git cherry-pick $top && git quorum propose",
        );
        let files = Vec::from_iter(to_review(&bob).iter().map(|it| files_of(&bob, it)));
        assert_eq!(json!(files), json!([["a"], ["b"]]));
    }
}

#[test]
fn a_stacked_change_has_only_its_own_edits_whatever_its_author_has_merged() {
    for history in HISTORIES {
        let (team, alice, bob) = pair(history);
        land_beside(&team, "first");
        // The lower change becomes a squash or a merge, which her branch lacks.
        alice.commit("a0", "a0");
        let lower = go_on(&alice, "a");
        let middle = go_on(&alice, "b");
        land_beside(&team, "second");
        alice.works("git pull -q --no-rebase --no-edit origin main");
        let top = go_on(&alice, "c");
        assert_eq!(files_of(&bob, &middle), json!(["b"]));
        assert_eq!(files_of(&bob, &top), json!(["c"]));
        for change in [&top, &middle, &lower] {
            bob.approve(change);
        }
        assert_eq!(landed(&team), "a a0 b c first readme second", "{history}");

        // Git does not know that her commits have landed, so a plain merge would keep the file.
        alice.works("git rm -q c && git commit -qm Tidy");
        bob.approve(&id(&alice.ok(&["propose", "-m", "Tidy"])));
        assert_eq!(landed(&team), "a a0 b first readme second", "{history}");
    }
}

#[test]
fn catching_up_keeps_every_change_of_a_stack() {
    for history in HISTORIES {
        for how in ["--rebase", "--no-rebase --no-edit"] {
            let (team, alice, _bob) = pair(history);
            let [_, upper] = ["a", "b"].map(|file| go_on(&alice, file));
            land_beside(&team, "other");
            alice.works(&format!("git pull -q {how} origin main"));
            let again = alice.ok(&["propose"]);
            assert_eq!(id(&again), upper, "{history} {how}");
            assert_eq!(again["entries"], json!([]));
        }
    }
}

#[test]
fn edits_that_do_not_apply_to_the_lower_change_are_not_signed() {
    for history in HISTORIES {
        let (team, alice, bob) = pair(history);
        let lower = go_on(&alice, "a");
        land_beside(&team, "other");
        alice.works("git pull -q --no-rebase --no-edit origin main");
        alice.commit("other", "edited");
        let refusal = alice.no(4, "MERGE_CONFLICT", &["propose", "-m", "Edit"]);
        assert_eq!(refusal["next"], format!("git quorum wait {}", &lower[..12]));
        assert_eq!(to_review(&bob), [&*lower]);

        bob.approve(&lower);
        landed(&team);
        let upper = id(&alice.ok(&["propose", "-m", "Edit"]));
        assert_eq!(files_of(&bob, &upper), json!(["other"]));
    }
}

#[test]
fn a_stacked_change_that_conflicts_with_a_later_one_names_that_one_and_gets_a_way_on() {
    for history in HISTORIES {
        let (team, alice, bob) = pair(history);
        let lower = go_on(&alice, "a");
        alice.commit("a", "edited");
        alice.commit("same", "hers");
        let upper = id(&alice.ok(&["propose", "-m", "Upper"]));
        land_beside(&team, "other");
        bob.approve(&lower);
        landed(&team);
        bob.ok(&["try", &upper, "--", "test", "-e", "other"]);
        land_beside(&team, "same");
        let task = &tasks(&alice, "propose-again")[0];
        let reason = task["reason"].as_str().unwrap();
        assert!(reason.contains("\"same\" by bob"), "{task}");
        alice.sh(task["command"].as_str().unwrap());
        assert_eq!(
            alice.git(&["diff", "--name-only", "--diff-filter=U"]),
            "same"
        );
    }
}

#[test]
fn a_change_that_only_undoes_its_lower_change_is_not_taken_for_landed() {
    let (_team, alice, _bob) = pair(HISTORIES[0]);
    go_on(&alice, "a");
    alice.works("git rm -q a && git commit -qm Undo");
    let upper = id(&alice.ok(&["propose", "-m", "Undo"]));
    assert_eq!(alice.state(&upper), "stacked");
}

#[test]
fn a_fix_that_was_stacked_by_mistake_becomes_the_revision_of_its_lower_change() {
    let (_team, alice, bob) = pair(HISTORIES[0]);
    let [lower, upper] = ["a", "fix"].map(|file| go_on(&alice, file));
    let revision = id(&alice.ok(&["propose", "--replaces", &lower]));
    assert_eq!(alice.state(&upper), "withdrawn");
    assert_eq!(to_review(&bob), [revision]);
}

#[test]
fn a_copy_from_a_withdrawn_stacked_change_gets_no_approval_unread() {
    let (_team, alice, bob) = pair(HISTORIES[0]);
    bob.propose("lower");
    let upper = go_on(&bob, "upper");
    let commit = bob.git(&["rev-parse", "HEAD"]);
    alice.sync();
    bob.ok(&["withdraw", &upper]);
    alice.git(&["cherry-pick", &commit]);
    assert_eq!(alice.ok(&["propose"])["proposal"]["approvals"], json!([]));
}

#[test]
fn a_private_stacked_change_lands_after_its_ledger_is_upgraded() {
    for history in HISTORIES {
        let team = Team::with_options(&["alice", "bob"], &["--format=3", history]);
        let [alice, bob] = [&team.seats[0], &team.seats[1]];
        alice.works("git switch -q --no-track -c work origin/main");
        let [lower, private] = ["a", "b"].map(|file| go_on(alice, file));
        for format in ["4", "5"] {
            let upgrade = id(&alice.ok(&["charter", "upgrade", "--format", format, "--yes"]));
            bob.approve(&upgrade);
            team.settle(&upgrade);
        }
        // No proposal can name a change that only one clone knows.
        let top = go_on(alice, "c");
        let stack = &alice.ok(&["status", &top])["proposal"]["stack"];
        assert_eq!(*stack, json!({"waits_for": private}));

        bob.approve(&lower);
        for _ in 0..2 {
            landed(&team);
            bob.approve(&to_review(bob)[0]);
        }
        assert_eq!(landed(&team), "a b c readme");
    }
}

#[test]
fn a_member_that_decides_alone_lands_a_whole_stack_with_one_sync() {
    let team = Team::with_options(&["alice"], &["--format=5"]);
    let alice = &team.seats[0];
    alice.commit("a", "a");
    let lower = id(&alice.ok(&["propose", "-m", "a", "--no-approve"]));
    let [_, top] = ["b", "c"].map(|file| go_on(alice, file));
    alice.approve(&lower);
    alice.sync();
    assert_eq!(alice.state(&top), "decided");
}

/// A pair whose reviews come after a test, which fails on a file `bad`.
fn pair_that_tests_first() -> (Team, Seat, Seat) {
    let options = ["--format=5", "--check", "test ! -e bad"];
    let team = Team::with_options(&["alice", "bob"], &options);
    team.patience("1ms");
    let [alice, bob] = [0, 1].map(|it| team.seats[it].clone());
    let order = id(&alice.ok(&["charter", "set", "--review-after", "tests"]));
    bob.approve(&order);
    team.settle(&order);
    (team, alice, bob)
}

fn has_passed(seat: &Seat, change: &str) -> bool {
    seat.ok(&["status", change])["proposal"]["conditions"][0]["satisfied"] == true
}

#[test]
fn where_tests_come_first_each_change_of_a_stack_is_tested_on_its_own_start() {
    let (_team, alice, bob) = pair_that_tests_first();
    let mut ids = Vec::from(["a", "b", "c", "d"].map(|file| go_on(&alice, file)));
    let bad = go_on(&alice, "bad");
    assert_eq!(to_review(&bob), [""; 0]);
    bob.git(&["config", "quorum.runner", "env"]);
    soon(
        || {
            watch(&bob);
            bob.ok(&["status", &bad])["proposal"]["failures"].is_array()
        },
        || bob.works("git quorum status"),
    );
    assert!(ids.iter().all(|it| has_passed(&bob, it)));
    assert_eq!(to_review(&bob), ids);
    ids.push(bad);
    assert!(ids[1..].iter().all(|it| bob.state(it) == "stacked"));
}

#[test]
fn a_test_gets_the_secrets_only_if_all_changes_below_it_are_approved_too() {
    let options = [
        "--format=5",
        "--check",
        r#"test -z "$TOKEN" || test ! -e b"#,
    ];
    let team = Team::with_options(&["alice", "bob"], &options);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    bob.works("git quorum watch --checks --once --env TOKEN=secret");
    let [lower, upper] = ["a", "b"].map(|file| go_on(alice, file));
    bob.approve(&upper);
    bob.ok(&["check", &upper, "tests"]);
    bob.approve(&lower);
    bob.no(6, "CHECK_FAILED", &["check", &upper, "tests"]);
}
