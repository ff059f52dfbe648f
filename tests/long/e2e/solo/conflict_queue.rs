//! Authors take turns to resolve their conflicts, with the real service.

use testutils::fixtures::dashboard::client::{Dashboard, text};
use testutils::fixtures::solo::Solo;
use testutils::world::id;

use super::habits::{assert_has, command_in, started_after};

/// Returns the exit status and all output of a command in an author's worktree.
fn run(solo: &Solo, author: &str, command: &str) -> String {
    solo.works(&format!(
        "cd ../{author} && git quorum {command} 2>&1; echo status $?"
    ))
}

/// Waits for an author's turn, and returns the merge that she is told to run.
fn await_turn(solo: &Solo, author: &str) -> String {
    let told = run(solo, author, "propose --wait");
    assert_has(&told, "status 4");
    let advice = command_in(&told, "git merge");
    advice.split(';').next().unwrap().to_owned()
}

fn resolve_and_land(solo: &Solo, author: &str, merge: &str) {
    solo.works(&format!("cd ../{author} && {merge} -X ours --no-edit"));
    assert_has(&run(solo, author, "propose --wait"), "status 0");
}

#[test]
fn two_turns_run_in_one_file_while_a_third_author_is_told_to_wait() {
    let solo = Solo::new();
    solo.write("code", "1\n2\n3\n4\n5\n6\n7\n8\n9\n");
    solo.works("git quorum propose --wait");
    for (author, lines) in [("both", "[28]"), ("top", "2"), ("end", "8"), ("late", "2")] {
        solo.works(&format!(
            "git worktree add -qb {author} ../{author} && cd ../{author} && \
             sed -i.old 's/{lines}/& {author}/' code && rm code.old && git commit -qam {author}"
        ));
    }
    assert_has(&run(&solo, "both", "propose --wait"), "status 0");
    let reviews = solo.runs("a");
    let merges = ["top", "end"].map(|author| await_turn(&solo, author));

    let poll = "propose --wait --timeout 0";
    solo.wait(|| run(&solo, "late", poll).contains("waits in the conflict queue for"));
    assert_has(&run(&solo, "late", poll), "status 8");
    let queue = solo.app.ok(&["queue"]);
    let conflicts = queue["waiting_for_authors"]["shown"].as_array().unwrap();
    let states = Vec::from_iter(
        conflicts
            .iter()
            .map(|it| it["line"]["state"].as_str().unwrap()),
    );
    assert_eq!(states, ["turn", "turn", "behind"]);
    assert_eq!(conflicts[2]["line"]["waits_for"], conflicts[0]["change_id"]);
    let late = conflicts[2]["change_id"].as_str().unwrap();
    let show = format!("show {late}");
    let wait = format!("wait {late} --timeout 0");
    for command in [
        poll,
        "status",
        "next",
        "queue",
        "sync",
        show.as_str(),
        wait.as_str(),
    ] {
        let shown = run(&solo, "late", command);
        assert_has(&shown, "in the conflict queue");
        assert!(!shown.contains("git merge"), "{command}: {shown}");
    }

    assert!(!run(&solo, "late", "decide").contains("git merge"));
    let site = Dashboard::at(solo.app.ok(&["dashboard"])["url"].as_str().unwrap());
    let board = text(&site.until(&site.ledger(), "(1 change ahead)"));
    let rows = ["branch top", "branch end", "branch late"].map(|it| board.find(it).expect(&board));
    assert!(rows.is_sorted(), "{board}");

    // This worktree has never asked for the conflict queue.
    assert!(!run(&solo, "both", &show).contains("git merge"));

    // A change that merges cleanly waits too, and a landing costs it no renewal.
    solo.works(
        "cd ../both && sed -i.old 's/2 both/2/' code && rm code.old && git commit -qam Clean && \
         git quorum propose -m Clean",
    );
    resolve_and_land(&solo, "end", &merges[1]);
    let synced = solo.app.ok(&["sync"]);
    let clean = &synced["proposals"]["shown"][0];
    assert_eq!(clean["line"]["waits_for"], conflicts[0]["change_id"]);
    assert_eq!(clean["id"], clean["change_id"]);

    resolve_and_land(&solo, "top", &merges[0]);
    resolve_and_land(&solo, "late", &await_turn(&solo, "late"));
    let landed = solo.works(&format!("git show {}:code", solo.main()));
    assert_eq!(landed, "1\n2 late\n3\n4\n5\n6\n7\n8 end\n9\n");
    assert_eq!(solo.runs("a"), reviews + 3);
    solo.assert_sound();
}

#[test]
fn the_upper_change_of_a_stack_joins_the_queue_when_the_lower_one_has_landed() {
    let solo = started_after("true");
    for author in ["first", "holder", "stack"] {
        solo.works(&format!("git worktree add -qb {author} ../{author}"));
    }
    for author in ["first", "holder"] {
        solo.works(&format!(
            "cd ../{author} && echo {author} >readme && git commit -qam {author}"
        ));
    }
    assert_has(&run(&solo, "first", "propose --wait"), "status 0");
    let merge = await_turn(&solo, "holder");

    let pause = solo.panel().join("homes/a/before");
    std::fs::write(&pause, "while [ -e \"$HOME/before\" ]; do sleep 0.1; done").unwrap();
    solo.works(
        "cd ../stack && echo low >low && git add low && git commit -qm Lower && \
         git quorum propose -m Lower && \
         git switch -qc upper && echo upper >readme && git commit -qam Upper",
    );
    let poll = || run(&solo, "stack", "propose --wait --timeout 0");
    assert_has(&poll(), "is built on");
    std::fs::remove_file(pause).unwrap();
    solo.wait(|| solo.has("low"));
    solo.wait(|| {
        let told = poll();
        assert_has(&told, "status 8");
        told.contains("\"holder\", which changes the same lines (1 change ahead)")
    });

    // An author whose copy of the conflict queue cannot be written would never hear of her turn.
    let copy = ".git/worktrees/stack/quorum/line";
    solo.works(&format!("rm {copy} && mkdir {copy}"));
    assert_has(&poll(), "quorum/line");
    assert_has(&run(&solo, "stack", "queue"), "status 0");
    solo.works(&format!("rmdir {copy}"));

    resolve_and_land(&solo, "holder", &merge);
    let told = run(&solo, "stack", "propose --wait");
    assert_has(&told, "status 4");
    assert_has(&told, "in readme with main, since \"first\" landed");
    let rebase = command_in(&told, "git rebase").split(';').next().unwrap();
    solo.works(&format!("cd ../stack && {rebase} -X theirs"));
    assert_has(&run(&solo, "stack", "propose --wait"), "status 0");
    let landed = solo.works(&format!("git log -4 --format=%s {}", solo.main()));
    assert_eq!(landed, "Upper\nholder\nLower\nfirst\n");
    let last = solo.works(&format!("git show {}", solo.main()));
    assert!(!last.contains("Lower"), "{last}");
    let queue = solo.app.ok(&["queue"]);
    assert_eq!(queue["waiting_for_authors"]["shown"], serde_json::json!([]));
}

#[test]
fn the_advice_of_next_does_not_bring_back_a_file_of_a_squashed_change() {
    let solo = Solo::new();
    solo.write("draft", "draft\n");
    solo.app.commit("code", "one\n");
    solo.works(
        "git worktree add -qb upper ../upper && git quorum propose --wait && \
         echo rival >code && git commit -qam Rival && git quorum propose --wait && \
         cd ../upper && git rm -q draft && echo upper >code && git commit -qam Upper",
    );
    assert_has(&run(&solo, "upper", "propose --wait"), "status 4");
    let told = run(&solo, "upper", "next");
    let advice = command_in(&told, "git rebase --onto");
    let rebase = advice.split(" && ").next().unwrap();
    solo.works(&format!(
        "cd ../upper && {rebase} -X theirs && git quorum propose --wait"
    ));
    assert!(!solo.has("draft"));
}

#[test]
fn a_branch_with_a_commit_that_a_rewrite_has_removed_joins_no_queue() {
    let solo = started_after("echo secret >readme && git commit -qam Secret && git push -q");
    solo.works(
        "git switch -qc mine && echo more >>readme && git commit -qam More && \
         git switch -qc clean main~ && echo clean >readme && git commit -qam Clean",
    );
    let rewrite = id(&solo.app.ok(&["propose", "--rewrite", "-m", "Clean"]));
    solo.works(&format!(
        "git quorum approve {rewrite} --as owner --key '{}' --override -m Leak && \
         git quorum wait {rewrite} && git switch -q mine",
        solo.owner_key
    ));
    solo.app.no(4, "NOT_DESCENDANT", &["propose", "--wait"]);
    solo.app
        .no(4, "MERGE_CONFLICT", &["propose", "--wait", "--revive"]);
    let queue = solo.app.ok(&["queue"]);
    assert_eq!(queue["waiting_for_authors"]["shown"], serde_json::json!([]));
}

#[test]
fn a_change_without_a_worktree_is_taken_over_without_the_draft_of_the_reader() {
    let solo = started_after("true");
    for (author, file) in [
        ("first", "readme"),
        ("holder", "readme"),
        ("gone", "readme"),
        ("other", "draft"),
    ] {
        solo.works(&format!(
            "git worktree add -qb {author} ../{author} && cd ../{author} && \
             echo {author} >{file} && git add -A && git commit -qm {author}"
        ));
    }
    assert_has(&run(&solo, "first", "propose --wait"), "status 0");
    let merge = await_turn(&solo, "holder");
    solo.wait(|| {
        run(&solo, "gone", "propose --wait --timeout 0").contains("waits in the conflict queue for")
    });
    solo.works("git worktree lock ../gone && rm -r ../gone");
    assert!(!run(&solo, "other", "next").contains("git switch"));
    solo.works("git worktree unlock gone");
    assert_has(
        &run(&solo, "other", "next"),
        "--ignore-other-worktrees gone",
    );
    solo.works("git worktree prune");
    assert_has(&run(&solo, "other", "next"), "git switch gone");
    solo.works("git branch -D gone");
    assert_has(&run(&solo, "other", "status"), "git switch -c change-");

    let told = run(&solo, "other", "next");
    assert_has(&told, "git quorum withdraw");
    let taken = solo.sh(&format!(
        "cd ../other && {} --timeout 0",
        command_in(&told, "git switch")
    ));
    assert_eq!(taken.code, 8, "{taken:?}");
    assert!(!run(&solo, "first", "next").contains("gone"));
    resolve_and_land(&solo, "holder", &merge);
    resolve_and_land(&solo, "other", &await_turn(&solo, "other"));
    assert_eq!(solo.works("git show quorum/main:readme"), "gone\n");
    assert!(!solo.has("draft"));
}

#[test]
fn the_advice_about_a_rejected_change_leads_to_its_branch_first() {
    let solo = started_after("true");
    solo.write("code", "bug\n");
    solo.write("draft", "half\n");
    let rejected = solo
        .app
        .no(6, "OBJECTED", &["propose", "--wait", "work-code"]);
    assert_eq!(rejected["next"], "git switch work-code");
    for command in ["next", "status", "sync"] {
        let told = solo.works(&format!("git quorum {command}"));
        let after_switch = told.matches("git switch work-code && git quorum propose");
        assert_eq!(
            told.matches("quorum propose").count(),
            after_switch.count(),
            "{told}"
        );
        assert_has(&told, "git switch work-code");
    }

    solo.works("git worktree add -q ../moved work-code");
    assert!(!solo.works("git quorum next").contains("code"));
    assert_has(
        &solo.works("git quorum status $(git rev-parse work-code)"),
        "moved quorum next",
    );
    let told = solo.works("rm -r ../moved && git quorum next");
    assert_eq!(solo.sh(command_in(&told, "git switch")).code, 6);

    let told = solo.works("git reset -q --hard work-draft && git quorum next");
    solo.works(command_in(&told, "git quorum withdraw"));
    assert!(!solo.works("git quorum next").contains("code"));
}
