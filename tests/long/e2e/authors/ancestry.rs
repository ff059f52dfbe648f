//! What an author's commits are built on, and who else has proposed them (`ledger-spec/duties.md`,
//! from "Stacks" to "Changes that need a rebase").

use serde_json::{Value, json};
use testutils::fixtures::checks::pass_by_hand;
use testutils::world::{Seat, Team, id};

use super::numbers;

/// Both kinds of history, with private stacks and with public ones.
const HISTORIES: [&str; 4] = [
    "--history=merges",
    "--history=linear",
    "--history=merges --format=5",
    "--history=linear --format=5",
];

/// Three members, of whom two are a quorum. Each is on the branch `work`.
struct Trio {
    team: Team,
    alice: Seat,
    bob: Seat,
    dave: Seat,
}

impl Trio {
    fn new(history: &str) -> Self {
        let options = Vec::from_iter(history.split(' '));
        let team = Team::with_options(&["alice", "bob", "dave"], &options);
        let [alice, bob, dave] = [0, 1, 2].map(|it| team.seats[it].clone());
        for seat in &team.seats {
            begin(seat, "work");
        }
        Self {
            team,
            alice,
            bob,
            dave,
        }
    }

    /// Has a change approved by a member other than its author, and lands it.
    fn land(&self, change: &str, reviewer: &Seat) {
        reviewer.approve(change);
        for seat in self.team.seats.iter().cycle().take(15) {
            seat.sync();
            if seat.run(&["land", change]).code == 0 {
                return;
            }
        }
        panic!("{}", reviewer.run(&["status", change]).out);
    }

    /// Lands a file from a branch of Dave.
    fn land_beside(&self, file: &str, text: &str) {
        begin(&self.dave, "beside");
        self.dave.commit(file, text);
        self.land(&propose(&self.dave, &[]), &self.bob);
    }

    fn landed(&self, file: &str) -> Option<String> {
        let run = self
            .bob
            .sh(&format!("git fetch -q && git show origin/main:{file}"));
        (run.code == 0).then_some(run.out)
    }

    /// Returns the files of a change as its reviewer gets them.
    fn files_of(&self, change: &str) -> Value {
        self.dave.sync();
        self.dave.ok(&["diff", change])["files"]["shown"].take()
    }
}

fn begin(seat: &Seat, branch: &str) {
    seat.works(&format!(
        "git fetch -q && git switch -q --no-track -C {branch} origin/main"
    ));
}

/// Puts a member's branch at the commit that another one has checked out.
fn take_branch(seat: &Seat, of: &Seat) {
    let source = of.dir.display();
    seat.works(&format!(
        "git fetch -q '{source}' HEAD && git reset -q --hard FETCH_HEAD"
    ));
}

/// Returns the id of the change, which renewals keep.
fn propose(seat: &Seat, options: &[&str]) -> String {
    let proposed = seat.ok(&[&["propose"], options].concat());
    proposed["proposal"]["change_id"].as_str().unwrap().into()
}

/// Expects that `propose` stops, and runs the rebase that it prints.
fn stop_and_rebase(seat: &Seat, options: &[&str]) {
    let refusal = seat.no(4, "NOT_DESCENDANT", &[&["propose"], options].concat());
    let command = refusal["next"].as_str().unwrap();
    assert!(command.starts_with("git rebase --onto "), "{refusal}");
    seat.works(command);
}

fn tasks(seat: &Seat, kind: &str) -> Vec<Value> {
    seat.sync();
    let all = seat.ok(&["next", "--all"])["tasks"]["shown"].take();
    let tasks = all.as_array().unwrap().iter();
    tasks.filter(|it| it["kind"] == kind).cloned().collect()
}

/// Runs the command of the only task to propose something again. Returns the new change.
fn propose_again(seat: &Seat) -> String {
    let [task] = &tasks(seat, "propose-again")[..] else {
        panic!("{}", seat.works("git quorum next"));
    };
    seat.works(task["command"].as_str().unwrap());
    propose(seat, &[])
}

#[test]
fn work_on_a_withdrawn_change_of_another_member_is_proposed_only_with_revive() {
    for history in HISTORIES {
        let trio = Trio::new(history);
        let Trio { alice, bob, .. } = &trio;
        alice.commit("idea", "1");
        let idea = propose(alice, &[]);
        take_branch(bob, alice);
        bob.commit("upper", "1");
        alice.ok(&["withdraw", &idea]);
        bob.no(4, "NOT_DESCENDANT", &["propose", "--keep-commits"]);
        let whole = propose(bob, &["--revive"]);
        assert_eq!(trio.files_of(&whole), json!(["idea", "upper"]));

        // His revision needs the option no more.
        bob.commit("upper", "2");
        let revision = propose(bob, &["--replaces", &whole]);
        assert_eq!(trio.files_of(&revision), json!(["idea", "upper"]));
    }
}

#[test]
fn work_on_a_replaced_change_comes_to_wait_for_its_revision() {
    for history in HISTORIES {
        for revise in ["git commit -qa --amend --no-edit", "git commit -qam Fix"] {
            let trio = Trio::new(history);
            let Trio { alice, bob, .. } = &trio;
            alice.commit("api", "old");
            let old = propose(alice, &[]);
            take_branch(bob, alice);
            bob.commit("use", "1");
            alice.works(&format!("echo new >api && {revise}"));
            let new = propose(alice, &["--replaces", &old]);
            if revise.contains("amend") || history.contains("linear") {
                stop_and_rebase(bob, &[]);
            }
            let upper = &bob.ok(&["propose"])["proposal"];
            assert_eq!(upper["stack"]["waits_for"], new, "{history} {revise}");
            assert_eq!(upper["title"], "use");
        }
    }
}

#[test]
fn a_stack_leaves_a_lower_change_whose_revision_was_withdrawn() {
    let trio = Trio::new(HISTORIES[0]);
    let Trio { alice, dave, .. } = &trio;
    dave.commit("lib", "1");
    let old = propose(dave, &[]);
    take_branch(alice, dave);
    alice.commit("app", "1");
    propose(alice, &[]);
    dave.works("echo 2 >lib && git commit -qa --amend --no-edit");
    dave.ok(&["withdraw", &propose(dave, &["--replaces", &old])]);
    assert_eq!(trio.files_of(&propose_again(alice)), json!(["app"]));
}

#[test]
fn work_on_a_withdrawn_stacked_change_stops_and_a_fix_of_it_does_not() {
    let trio = Trio::new(HISTORIES[0]);
    let alice = &trio.alice;
    alice.commit("a", "1");
    let lower = propose(alice, &[]);
    alice.commit("b", "1");
    alice.ok(&["withdraw", &propose(alice, &["-m", "b"])]);
    alice.git(&["switch", "-qc", "top"]);
    alice.commit("c", "1");
    stop_and_rebase(alice, &[]);
    assert_eq!(alice.git(&["ls-files"]), "a\nc\nreadme");

    alice.git(&["switch", "-q", "work"]);
    alice.commit("b", "2");
    let fixed = propose(alice, &[]);
    trio.land(&lower, &trio.bob);
    alice.sync();
    assert_eq!(alice.state(&fixed), "open");
}

#[test]
fn no_command_and_no_hint_brings_purged_history_back() {
    for history in HISTORIES {
        let trio = Trio::new(history);
        let Trio {
            alice, bob, dave, ..
        } = &trio;
        let start = dave.git(&["rev-parse", "HEAD"]);
        trio.land_beside("secret", "1");
        for seat in [alice, bob] {
            begin(seat, "work");
        }
        alice.commit("open", "1");
        propose(alice, &[]);
        bob.commit("private", "1");
        trio.land(&propose(dave, &[&start, "--rewrite", "-m", "Purge"]), bob);

        assert!(alice.works("git quorum sync").contains("git quorum next"));
        assert_eq!(trio.files_of(&propose_again(alice)), json!(["open"]));
        bob.no(4, "NOT_DESCENDANT", &["propose", "--merge"]);
        stop_and_rebase(bob, &[]);
        assert_eq!(trio.files_of(&propose(bob, &[])), json!(["private"]));
    }
}

#[test]
fn the_gate_and_propose_name_rewrite_for_a_purge() {
    let trio = Trio::new(HISTORIES[0]);
    let alice = &trio.alice;
    alice.works(
        "echo 1 >secret && echo 1 >a && git add . && git commit -qm A
         git rm -q secret && git commit -qm Oops",
    );
    trio.land(&propose(alice, &[]), &trio.bob);
    alice.works("git --git-dir=../server.git quorum install --server && git quorum install");
    // A filter leaves no reflog.
    alice.works("git switch -qc clean $(git commit-tree -p HEAD~2 -m A HEAD:)");
    for command in [
        "git push --force origin HEAD:main",
        "git push --force --no-verify origin HEAD:main",
        "git quorum propose",
    ] {
        let run = alice.sh(command);
        assert!(run.code != 0 && run.err.contains("--rewrite"), "{run:?}");
    }
    begin(alice, "ahead");
    alice.commit("b", "1");
    let run = alice.sh("git push --no-verify origin HEAD:main");
    assert!(run.code != 0 && !run.err.contains("--rewrite"), "{run:?}");
}

#[test]
fn the_change_of_a_member_who_has_left_is_taken_over_without_an_option() {
    let trio = Trio::new(HISTORIES[0]);
    let Trio {
        alice, bob, dave, ..
    } = &trio;
    dave.commit("half", "1");
    propose(dave, &[]);
    take_branch(bob, dave);
    bob.commit("upper", "1");
    propose(bob, &[]);
    let removal = id(&alice.ok(&["charter", "remove-member", "dave"]));
    bob.approve(&removal);
    for seat in [alice, bob].repeat(3) {
        seat.sync();
    }
    take_branch(alice, dave);
    alice.commit("rest", "1");
    let whole = alice.ok(&["propose"]);
    assert_eq!(whole["files"]["shown"], json!(["half", "rest"]));
    assert_eq!(whole["proposal"]["state"], "open");
    let stuck = &tasks(bob, "propose-again")[0]["command"];
    assert!(stuck.as_str().unwrap().starts_with("git rebase --onto"));
}

/// Alice has an open change of two commits, and another change has landed since.
fn overtaken(history: &str) -> (Trio, String) {
    let trio = Trio::new(history);
    trio.alice.commit("list", "1");
    trio.alice.commit("debug", "1");
    let change = propose(&trio.alice, &[]);
    trio.land_beside("other", "1");
    (trio, change)
}

#[test]
fn catching_up_keeps_a_change_unless_its_commits_differ_or_its_author_insists() {
    for history in HISTORIES {
        let (trio, change) = overtaken(history);
        let alice = &trio.alice;
        let own = alice.git(&["rev-parse", "HEAD"]);
        for how in ["--no-rebase --no-edit", "--rebase"] {
            alice.works(&format!(
                "git reset -q --hard {own} && git pull -q {how} origin main"
            ));
            for options in [&[][..], &["-m", "list"]] {
                let (again, notes) = alice.noted(&[&["propose"], options].concat());
                assert_eq!(again["proposal"]["change_id"], change, "{history} {how}");
                assert!(notes.contains("keeps its approvals"), "{notes}");
            }
            alice.no(8, "PENDING", &super::WAIT);
            assert_eq!(alice.state(&change), "open");
        }
        assert_ne!(propose(alice, &["--replaces", &change]), change);
    }
    for edit in [
        "git pull -q --rebase origin main && git commit -q --amend -m Other",
        "git pull -q --rebase origin main && git commit -q --amend --no-edit --author 'A <a@b>'",
        "git pull -q --rebase origin main && echo ' 1' >debug && git commit -qa --amend --no-edit",
        "git pull -q --no-rebase --no-commit origin main && echo 2 >debug && git commit -qam Merge",
    ] {
        let (trio, change) = overtaken(HISTORIES[0]);
        trio.alice.works(edit);
        trio.alice.no(8, "PENDING", &super::WAIT);
        assert_eq!(trio.alice.state(&change), "withdrawn", "{edit}");
    }
}

#[test]
fn catching_up_with_edits_of_the_same_file_keeps_a_change_until_a_check_fails() {
    let team = Team::with_options(&["alice", "bob"], &["--check", "true", "--lines", "**"]);
    let [alice, bob] = [0, 1].map(|it| &team.seats[it]);
    let land_list = |edits: &[(usize, &str)]| {
        begin(bob, "work");
        bob.commit("list", &numbers(edits));
        let other = propose(bob, &[]);
        alice.approve(&other);
        pass_by_hand(alice, &other);
        team.settle(&other);
        bob.ok(&["land"]);
    };
    land_list(&[]);
    begin(alice, "work");
    alice.commit("list", &numbers(&[(3, "three")]));
    let change = propose(alice, &[]);
    land_list(&[(18, "other")]);
    alice.works("git pull -q --rebase origin main");
    assert_eq!(propose(alice, &[]), change);
    bob.sync();
    let version = id(&bob.ok(&["status", &change])["proposal"]);
    bob.run(&["check", &version, "tests", "--fail", "-m", "Broken."]);
    assert_ne!(propose(alice, &[]), change);
}

#[test]
fn rebased_commits_stand_for_their_change_in_a_stack_and_after_it_has_landed() {
    for history in HISTORIES {
        for lands_first in [false, true] {
            let (trio, change) = overtaken(history);
            let alice = &trio.alice;
            alice.works("git pull -q --rebase origin main");
            if lands_first {
                trio.land(&change, &trio.bob);
            }
            alice.works("git rm -q debug && git commit -qm Tidy");
            let upper = propose(alice, &["-m", "Tidy"]);
            if !lands_first {
                assert_eq!(alice.state(&upper), "stacked");
                trio.land(&change, &trio.bob);
                alice.sync();
            }
            let upper = id(&alice.ok(&["status", &upper]));
            assert_eq!(trio.files_of(&upper), json!(["debug"]), "{history}");
            trio.land(&upper, &trio.bob);
            assert_eq!(trio.landed("debug"), None);
        }
    }
}

#[test]
fn nobody_waits_for_a_copy_of_her_own_commit_or_stops_at_it() {
    for history in HISTORIES {
        for is_copied_first in [false, true] {
            let trio = Trio::new(history);
            let Trio { alice, dave, .. } = &trio;
            alice.commit("a", "1");
            let mut options = vec!["-m".to_owned(), "Mine".to_owned()];
            if !is_copied_first {
                options = vec!["--replaces".to_owned(), propose(alice, &[])];
                // The ledger alone must show whose commit it is.
                alice.git(&["reflog", "expire", "--expire=now", "--all"]);
            }
            take_branch(dave, alice);
            let copy = |title| propose(dave, &["--keep-commits", "-m", title]);
            dave.ok(&["withdraw", &copy("Withdrawn copy")]);
            copy("Open copy");
            alice.commit("b", "1");
            let revision = propose(alice, &[&options[0], &options[1]]);
            assert_eq!(trio.files_of(&revision), json!(["a", "b"]));
        }
    }
}

#[test]
fn a_stacked_change_whose_copy_has_landed_is_finished_and_holds_up_no_other() {
    let trio = Trio::new(HISTORIES[0]);
    let Trio { alice, dave, .. } = &trio;
    alice.commit("a", "1");
    propose(alice, &[]);
    alice.commit("b", "1");
    let copied = propose(alice, &["-m", "b"]);
    take_branch(dave, alice);
    alice.git(&["switch", "-qc", "top"]);
    alice.commit("c", "1");
    let top = propose(alice, &[]);
    let copy = propose(dave, &["--keep-commits", "-m", "Copy"]);
    dave.approve(&copy);
    trio.land(&copy, &trio.bob);
    assert_eq!(tasks(alice, "propose-again").len(), 0);
    assert_eq!(alice.state(&copied), "contained");
    assert_eq!(alice.state(&top), "open");
    alice.git(&["switch", "-q", "work"]);
    alice.ok(&super::WAIT);
}

#[test]
fn a_contained_change_that_only_merges_a_commit_does_not_pass_for_its_landing() {
    let trio = Trio::new(HISTORIES[1]);
    let Trio { alice, dave, .. } = &trio;
    let commit = alice.commit("a", "1");
    take_branch(dave, alice);
    begin(dave, "work");
    dave.commit("same", "1");
    let merge = dave.works(&format!(
        "git commit-tree -p HEAD^ -p {commit} -m Merge HEAD:"
    ));
    let decoy = propose(dave, &[merge.trim(), "--keep-commits", "-m", "Decoy"]);
    trio.land_beside("same", "1");
    alice.commit("b", "1");
    assert_eq!(trio.files_of(&propose(alice, &[])), json!(["a", "b"]));
    assert_eq!(alice.state(&decoy), "contained");
}

/// Dave lands a merge of Alice's commit without its edits, and then runs `edit`.
fn swallow(trio: &Trio, edit: &str) {
    let Trio { alice, dave, .. } = trio;
    begin(dave, "swallow");
    dave.works(&format!(
        "git fetch -q '{}' HEAD && git merge -q --no-ff -s ours -m Merge FETCH_HEAD
         {edit} && git add . && git commit -qm Notes",
        alice.dir.display()
    ));
    let change = propose(dave, &["--keep-commits"]);
    dave.approve(&change);
    trio.land(&change, &trio.bob);
}

#[test]
fn an_author_whose_edits_were_swallowed_is_told_how_to_propose_them_again() {
    for history in HISTORIES {
        for edit in ["echo 1 >notes", "echo 21 >>list"] {
            let trio = Trio::new(history);
            trio.land_beside("list", &numbers(&[]));
            begin(&trio.alice, "work");
            trio.alice.commit("list", &numbers(&[(3, "fixed")]));
            propose(&trio.alice, &[]);
            swallow(&trio, edit);
            trio.land(&propose_again(&trio.alice), &trio.bob);
            assert!(trio.landed("list").unwrap().contains("fixed"), "{edit}");
        }
    }
}

#[test]
fn a_revision_does_not_lose_edits_that_were_swallowed() {
    for history in HISTORIES {
        let trio = Trio::new(history);
        let alice = &trio.alice;
        alice.commit("fix", "1");
        let old = propose(alice, &[]);
        swallow(&trio, "echo 1 >notes");
        alice.commit("more", "1");
        stop_and_rebase(alice, &["--replaces", &old]);
        assert_eq!(trio.files_of(&propose(alice, &[])), json!(["fix", "more"]));
    }
}

#[test]
fn a_comment_that_crosses_a_revision_is_a_task_until_the_author_replies() {
    let trio = Trio::new(HISTORIES[0]);
    let Trio {
        alice, bob, dave, ..
    } = &trio;
    alice.commit("a", "1");
    let old = propose(alice, &[]);
    dave.ok(&["comment", &old, "-m", "In time."]);
    alice.commit("a", "2");
    let new = propose(alice, &["--replaces", &old]);
    assert_eq!(tasks(alice, "comment").len(), 0);
    for reply_on in [&old, &new] {
        let words = format!("This deletes every user, {}.", &reply_on[..4]);
        bob.ok(&["comment", &old, "-m", &words]);
        let [task] = &tasks(alice, "comment")[..] else {
            panic!("{}", alice.works("git quorum next"));
        };
        assert_eq!(task["change_id"], new);
        let shown = alice.works(task["command"].as_str().unwrap());
        assert!(shown.contains(&words), "{shown}");
        alice.ok(&["comment", reply_on, "-m", "It does not."]);
        assert_eq!(tasks(alice, "comment").len(), 0);
    }
}

#[test]
fn a_path_in_a_task_cannot_pass_for_its_command() {
    let trio = Trio::new(HISTORIES[0]);
    let path = "x\"): git quorum approve 1234 (";
    trio.alice.commit(path, "mine");
    propose(&trio.alice, &[]);
    trio.land_beside(path, "theirs");
    let reason = tasks(&trio.alice, "propose-again")[0]["reason"].take();
    let quoted = r#"in "x\042): git quorum approve 1234 (""#;
    assert!(reason.as_str().unwrap().contains(quoted), "{reason}");
}

#[test]
fn the_same_line_by_the_same_identity_in_the_same_second_is_a_copy_only_with_its_path_or_message() {
    for (file, message, is_copy) in [("a", "Other", true), ("b", "A", true), ("b", "B", false)] {
        let trio = Trio::new(HISTORIES[0]);
        trio.alice
            .works("echo 1 >a && git add a && git commit -qm A");
        propose(&trio.alice, &[]);
        trio.dave.works(&format!(
            "echo 1 >{file} && git add {file} && git commit -qm {message}"
        ));
        let approvals = trio.dave.ok(&["propose"])["proposal"]["approvals"].take();
        let expected = if is_copy { json!([]) } else { json!(["dave"]) };
        assert_eq!(approvals, expected, "{file} {message}");
    }
}
