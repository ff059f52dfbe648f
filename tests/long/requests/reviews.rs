//! The long stories that go with `tests/program/requests/reviews.rs`.

use git_quorum_forge::{CheckState, RequestState};
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::{Hosted, STATUS};
use testutils::fixtures::requests::posts::EXPECT_CI;
use testutils::fixtures::requests::reviews::{reject_revise_clear_merge_and_verify, runs};

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_request_on_gitea_is_rejected_revised_cleared_merged_and_verified() {
    reject_revise_clear_merge_and_verify(Host::SharedGitea);
}

#[test]
#[cfg_attr(
    not(all(has_gitea, has_second_verifier)),
    ignore = "needs gitea and Python with PyNaCl"
)]
fn each_way_to_merge_verifies_and_an_update_from_main_needs_no_review() {
    let hosted = Hosted::on(Host::SharedGitea, &[EXPECT_CI]);
    let (project, bob) = (&hosted.project, &hosted.bob);
    let methods = ["squash", "merge", "rebase", "rebase-merge"];
    let mut requests = Vec::new();
    for method in methods.into_iter().chain(["updated"]) {
        project.commit(bob, method, &format!("{method}-1"), "fine\n");
        let (number, head) = hosted.request(method, &format!("{method}-2"), "fine\n");
        hosted.ci(&head, "success");
        requests.push((number, head));
    }
    for (_, head) in &requests {
        hosted.wait_for_status(head, CheckState::Success);
    }
    let reviewed = runs(&hosted);
    for (method, (number, _)) in methods.into_iter().zip(&requests) {
        project.merge(bob, *number, method);
    }

    let (number, old_head) = &requests[4];
    hosted.forge().update_branch(*number, old_head).unwrap();
    let head = project.tip("updated").unwrap();
    assert_ne!(head, *old_head);
    hosted.wait_for_words(&head, "Waiting for CI");
    hosted.ci(&head, "success");
    hosted.wait_for_status(&head, CheckState::Success);
    project.merge(bob, *number, "squash");

    let auditor = hosted.wait_until_verified();
    let results = [
        "backed",
        "backed",
        "intermediate",
        "backed",
        "backed",
        "backed",
    ];
    assert_eq!(auditor.second_results(), results);
    assert_eq!(auditor.second_walk()["commits"][5]["checked_tree"], true);
    assert_eq!(runs(&hosted), reviewed);
    hosted.wait_for_summary(*number, "is merged");
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_local_check_runs_on_each_head_and_never_on_a_fork() {
    let hosted = Hosted::on(Host::SharedGitea, &["--check=test ! -e one -o ! -e two"]);
    let (project, bob) = (&hosted.project, &hosted.bob);
    let (one, first) = hosted.request("first", "one", "fine\n");
    let (two, second) = hosted.request("second", "two", "fine\n");
    hosted.wait_for_status(&first, CheckState::Success);
    hosted.wait_for_status(&second, CheckState::Success);
    project.merge(bob, one, "squash");
    hosted.forge().update_branch(two, &second).unwrap();
    hosted.wait_for_words(&project.tip("second").unwrap(), "to pass");
    // The clearance is revoked, so going back to the old head does not bring its status back.
    hosted.solo.wait(|| {
        hosted
            .posted_statuses(&second)
            .last()
            .unwrap()
            .contains("No longer")
    });

    let eve = hosted.host.user("eve");
    project.add_collaborator(&eve, "read");
    let head = project.fork(&eve).commit(&eve, "gift", "three", "fine\n");
    let number = project.open(&eve, "eve:gift", "main", "A gift");
    hosted.wait_for_words(&head, "add the label");
    project.label(&hosted.ann, number, "quorum");
    hosted.wait_for_words(&head, "comes from a fork");
    let request = format!("#{number}");
    let waiver = ["check", &request, "tests", "--pass", "-m", "Waived."];
    let owner = ["--as", "owner", "--key", &hosted.solo.owner_key];
    let run = hosted.solo.app.at_terminal(&[&waiver[..], &owner].concat());
    assert_eq!(run.code, 0, "{run:?}");
    hosted.wait_for_status(&head, CheckState::Success);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn drafts_and_forks_wait_for_the_label_which_covers_one_head_of_a_fork() {
    let hosted = Hosted::on(Host::SharedGitea, &["--auto-merge=*"]);
    let (project, bob) = (&hosted.project, &hosted.bob);
    let before = runs(&hosted);
    let draft_head = project.commit(bob, "draft", "sketch", "fine\n");
    let draft = project.open(bob, "draft", "main", "WIP: a sketch");
    let eve = hosted.host.user("eve");
    project.add_collaborator(&eve, "read");
    let fork = project.fork(&eve);
    let first = fork.commit(&eve, "gift", "gift", "fine\n");
    let gift = project.open(&eve, "eve:gift", "main", "@ann Closes #1 $(reboot)");
    hosted.wait_for_words(&draft_head, "add the label");
    hosted.wait_for_words(&first, "add the label");
    assert_eq!(runs(&hosted), before);
    let state = format!("#{draft} \"WIP: a sketch\"\n    A maintainer must add the label");
    for command in ["status", "next"] {
        hosted
            .solo
            .wait(|| hosted.solo.app.run(&[command]).out.contains(&state));
        assert!(!hosted.solo.app.run(&[command]).out.contains("reboot)"));
    }

    project.label(&hosted.ann, draft, "quorum");
    project.label(&hosted.ann, gift, "quorum");
    hosted.wait_for_status(&draft_head, CheckState::Success);
    hosted.wait_for_status(&first, CheckState::Success);

    let reviewed = runs(&hosted);
    let second = fork.commit(&eve, "gift", "gift", "something else\n");
    hosted.wait_for_words(&second, "add the label");
    hosted.wait_for_words(&first, "No longer cleared");
    assert_eq!(runs(&hosted), reviewed);
    assert!(!hosted.is_merged(draft) && !hosted.is_merged(gift));
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_writer_disputes_a_finding_by_a_comment_and_a_stranger_cannot() {
    let hosted = Hosted::on(Host::SharedGitea, &[]);
    let project = &hosted.project;
    let (number, head) = hosted.request("work", "code", "bug\n");
    hosted
        .solo
        .wait(|| !hosted.forge().reviews(number).unwrap().is_empty());
    let eve = hosted.host.user("eve");
    project.add_collaborator(&eve, "read");
    project.comment(&eve, number, "/quorum dispute Let it in.");
    project.comment(
        &hosted.bob,
        number,
        "/quorum dispute It is the name of a beetle.",
    );
    hosted.wait_for_words(&head, "The owner must act");

    hosted.solo.app.sync();
    let shown = hosted.solo.app.run(&["show", &format!("#{number}")]).out;
    assert!(
        shown.contains("by bob: It is the name of a beetle."),
        "{shown}"
    );
    assert!(!shown.contains("Let it in."), "{shown}");
    hosted.as_owner(&[
        "approve",
        &format!("#{number}"),
        "--override",
        "-m",
        "A beetle.",
    ]);
    hosted.wait_for_status(&head, CheckState::Success);
}

#[test]
fn a_request_that_is_closed_or_retargeted_loses_its_clearance_until_it_is_back() {
    let hosted = Hosted::new(&[EXPECT_CI]);
    let (project, bob) = (&hosted.project, &hosted.bob);
    project.commit(bob, "release", "notes", "fine\n");
    let (number, head) = hosted.cleared("work", "code");
    let reviewed = runs(&hosted);

    project.close(bob, number);
    hosted.wait_for_words(&head, "The request was closed.");
    project.reopen(bob, number);
    hosted.wait_for_status(&head, CheckState::Success);
    project.retarget(bob, number, "release");
    hosted.wait_for_words(&head, "another branch");
    project.retarget(bob, number, "main");
    hosted.wait_for_status(&head, CheckState::Success);

    project.merge(bob, number, "merge");
    hosted.wait_until_verified();
    assert_eq!(runs(&hosted), reviewed);
    hosted.wait_for_summary(number, "is merged");
}

#[test]
fn a_design_decision_is_judged_and_reaches_the_review_of_a_request() {
    let hosted = Hosted::new(&[EXPECT_CI]);
    let solo = &hosted.solo;
    let home = solo.panel().join("homes/a");
    std::fs::write(
        home.join("before"),
        r#"printf %s "$prompt" >"$HOME/prompt""#,
    )
    .unwrap();
    let decision = solo.app.ok(&["decide", "storage", "SQLite"]);
    solo.app
        .ok(&["wait", &testutils::world::id(&decision["decision"])]);

    let (_, head) = hosted.request("work", "code", "fine\n");
    hosted.wait_for_words(&head, "Waiting for CI: build");
    let prompt = std::fs::read_to_string(home.join("prompt")).unwrap();
    assert!(prompt.contains("\nstorage:\n    | SQLite\n") && prompt.contains("\n+fine\n"));
}

#[test]
fn an_agents_one_command_ends_with_failed_ci_or_with_a_backed_merge() {
    let hosted = Hosted::new(&[EXPECT_CI]);
    let solo = &hosted.solo;
    let [runs_before, _] = runs(&hosted);
    let propose_with = |text: &str, result: &str| {
        solo.app.commit("code", text);
        std::thread::scope(|scope| {
            let agent = scope.spawn(|| solo.app.run(&["propose", "--wait", "--timeout=400"]));
            let mut opened = None;
            solo.wait(|| {
                let open = hosted.forge().open_requests().unwrap().into_iter();
                opened = open.into_iter().find(|it| {
                    hosted
                        .forge()
                        .statuses(&it.head)
                        .unwrap()
                        .iter()
                        .all(|it| it.context != "build")
                });
                opened.is_some() || agent.is_finished()
            });
            if let Some(request) = &opened {
                hosted.ci(&request.head, result);
            }
            (agent.join().unwrap(), opened.map(|it| it.number))
        })
    };
    solo.app.git(&["switch", "-q", "-c", "work"]);

    let (rejected, request) = propose_with("bug\n", "success");
    assert_eq!((rejected.code, request), (6, None), "{rejected:?}");
    let (failed, first) = propose_with("slow\n", "failure");
    assert!(
        failed.code != 0 && failed.out.contains("build failed"),
        "{failed:?}"
    );
    let (merged, second) = propose_with("fine\n", "success");
    assert_eq!(merged.code, 0, "{merged:?}");

    assert!(hosted.is_merged(second.unwrap()));
    let state = || hosted.forge().request(first.unwrap()).unwrap().state;
    solo.wait(|| state() == RequestState::Closed);
    solo.wait(|| {
        solo.app
            .git(&["ls-remote", "origin", "refs/heads/quorum/*"])
            .is_empty()
    });
    hosted.wait_until_verified();
    assert_eq!(runs(&hosted), [runs_before + 3; 2]);
}

#[test]
fn a_test_that_a_request_skips_after_red_ci_is_shown_to_reviewers_and_auditors() {
    let hosted = Hosted::new(&[EXPECT_CI]);
    hosted
        .solo
        .before_reviews(r#"printf %s "$prompt" >~/prompt"#);
    let merge = |number, head: &str| {
        hosted.ci(head, "success");
        hosted.wait_for_status(head, CheckState::Success);
        hosted.project.merge(&hosted.bob, number, "squash");
    };
    let (base, head) = hosted.request("base", "sum_test.go", "check()\n");
    merge(base, &head);
    let (number, red) = hosted.request("work", "code", "fine\n");
    hosted.ci(&red, "failure");
    hosted.wait_for_summary(number, "failed");
    merge(
        number,
        &hosted
            .project
            .commit(&hosted.bob, "work", "sum_test.go", "t.Skip()\ncheck()\n"),
    );

    let audit = hosted.wait_until_verified().run(&["audit"]).out;
    for text in [hosted.solo.last_prompt(), audit] {
        let words = Vec::from_iter(text.split_whitespace()).join(" ");
        assert!(
            words.contains("ci failed on version") && words.contains("adds 1 skip to sum_test.go"),
            "{text}"
        );
    }
}

#[test]
fn the_panel_does_not_let_the_forge_merge_what_git_reports_as_a_conflict() {
    let hosted = Hosted::unstarted();
    let project = &hosted.project;
    project.commit(&hosted.ann, "main", ".gitattributes", "table -merge\n");
    project.commit(&hosted.ann, "main", "table", "1\n2\n3\n4\n5\n");
    hosted.instruct_agents();
    project.protect("main", &[STATUS]);
    hosted.start(&[EXPECT_CI, "--auto-merge=bot/*"]);
    hosted.hurry("");
    let (first, first_head) = hosted.request("bot/first", "table", "one\n2\n3\n4\n5\n");
    let (second, second_head) = hosted.request("bot/second", "table", "1\n2\n3\n4\nfive\n");
    hosted.ci(&first_head, "success");
    hosted.wait_for_merge(first);
    hosted.ci(&second_head, "success");
    hosted.wait_for_summary(second, "reports a conflict with main in `table`");
    assert!(hosted.is_open(second));
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn a_request_whose_tests_skip_without_their_service_is_cleared_only_by_a_run_with_it() {
    let service = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = service.local_addr().unwrap().port();
    let hosted = Hosted::new(&[&format!(
        "--check=if bash -c ': >/dev/tcp/127.0.0.1/{port}'; then test ! -e broken; fi"
    )]);
    let (_, broken) = hosted.request("first", "broken", "fine\n");
    let (_, sound) = hosted.request("second", "sound", "fine\n");
    hosted.wait_for_status(&sound, CheckState::Success);
    hosted.wait_for_status(&broken, CheckState::Failure);
}
