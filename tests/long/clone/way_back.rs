//! A refusal in a clone names one next step, and following it loses nothing.

use testutils::fixtures::clone::desk::{Git, MAIN};
use testutils::fixtures::hints::{typed, works};
use testutils::world::{Seat, Team};

testutils::with_each_git!(
    a_refused_merge_is_undone_and_uncommitted_work_stays,
    a_refused_commit_is_kept_on_a_branch_and_proposed,
);

/// A team whose first clone has the hooks and four branches. `proposed` has an open proposal.
fn team(git: &Git) -> Team {
    let team = git.team_of_four();
    let seat = &team.seats[0];
    seat.ok(&["install"]);
    for name in ["topic", "side", "other", "proposed"] {
        seat.git(&["switch", "-qc", name, "main"]);
        seat.commit(&format!("{name}.txt"), name);
    }
    seat.ok(&["propose", "-m", "Proposed"]);
    seat.git(&["switch", "-q", "main"]);
    team
}

/// Types a line that must be refused, and then the only next step. Returns the refusal.
fn follow_refusal(seat: &Seat, line: &str) -> String {
    let main = seat.value(MAIN);
    let (succeeded, text) = typed(seat, line);
    let steps = Vec::from_iter(text.lines().filter_map(|it| it.strip_prefix("next: ")));
    assert!(!succeeded && steps.len() == 1, "{line}: {text}");
    works(seat, &steps[0].replace("NAME", "kept"));
    assert_eq!(seat.value(MAIN), main, "{line}");
    text
}

fn a_refused_merge_is_undone_and_uncommitted_work_stays(git: &Git) {
    let team = team(git);
    let seat = &team.seats[0];
    let state = "git status && git diff && git diff --cached && git stash list && git branch -v";
    let undo = |command: &str| {
        let before = works(seat, state);
        let refusal = follow_refusal(seat, &format!("git {command}"));
        assert_eq!(works(seat, state), before, "{command}: {refusal}");
        refusal
    };
    undo("reset --hard proposed");
    undo("cherry-pick --ff proposed");
    works(seat, "echo edit >>readme && touch untracked");
    undo("reset proposed");
    undo("reset --soft proposed");
    undo("reset --keep proposed");
    undo("merge --no-ff --no-verify --no-edit topic");
    undo("merge --no-ff --autostash topic");
    undo("merge --autostash topic");
    undo("pull --rebase --autostash . topic");
    undo("pull --no-rebase --no-ff . topic");
    undo("rebase --autostash proposed");
    let true_merge = undo("merge --no-ff side");
    works(seat, "echo staged >new && git add new && echo later >new");
    undo("merge proposed");
    undo("pull . topic");
    let fast_forward = undo("merge topic");

    for refusal in [true_merge, fast_forward] {
        let propose = &refusal[refusal.find("git quorum propose").unwrap()..];
        works(seat, propose.lines().next().unwrap());
    }
}

fn a_refused_commit_is_kept_on_a_branch_and_proposed(git: &Git) {
    let team = team(git);
    let seat = &team.seats[0];
    works(seat, "echo edit >>readme && touch untracked");
    let edits = "git status --short && git diff && git stash list";
    let before = works(seat, edits);
    for (line, files) in [
        ("touch new && git add new && git commit -m New", "new"),
        ("git cherry-pick -x topic", "topic.txt"),
        ("git cherry-pick -x side topic", "side.txt\ntopic.txt"),
        (
            "git merge --squash side && git commit -m Squash",
            "side.txt",
        ),
        (
            "git merge --no-ff --no-commit other && git commit -m Merge",
            "other.txt",
        ),
        ("git rebase --autostash topic", "topic.txt"),
    ] {
        follow_refusal(seat, line);
        assert_eq!(
            seat.git(&["diff", "--name-only", "main", "kept"]),
            files,
            "{line}"
        );
        assert_eq!(works(seat, edits), before, "{line}");
        assert!(
            seat.ok(&["status"])
                .to_string()
                .contains(&seat.value("kept")),
            "{line}"
        );
        works(seat, "git switch -q main && git branch -D kept");
    }
}
