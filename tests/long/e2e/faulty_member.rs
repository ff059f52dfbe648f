//! What the commands do about a member that floods, rejects or proposes harmful tests. The costs of
//! each misbehaviour are in the simulator, and in `bench/teams/faulty/`.

use serde_json::Value;
use testutils::fixtures::checks::pass_by_hand;
use testutils::fixtures::running::{FOUR, team, watch};
use testutils::fixtures::team::Watcher;
use testutils::world::{Seat, Team, id};

fn tasks(seat: &Seat) -> Vec<Value> {
    seat.sync();
    seat.ok(&["next", "--all"])["tasks"]["shown"]
        .as_array()
        .unwrap()
        .clone()
}

#[test]
fn reviewers_take_authors_in_turn_and_a_removal_ends_all_tasks_about_the_member() {
    let team = Team::new(&FOUR);
    let [alice, bob, carol, dave] = &team.seats[..] else {
        unreachable!()
    };
    dave.git(&["config", "quorum.maxUnreviewed", "10"]);
    let junk = Vec::from_iter((0..10).map(|number| dave.propose(&format!("junk{number}"))));
    dave.git(&["checkout", "-q", "--detach", "origin/main"]);
    dave.commit("more", "x");
    for command in [
        &["propose", "-m", "more"][..],
        &["charter", "remove-member", "bob"],
    ] {
        let refusal = dave.no(2, "BAD_INPUT", command).to_string();
        assert!(refusal.contains("quorum.maxUnreviewed"), "{refusal}");
    }
    dave.ok(&["propose", "--replaces", &junk[0]]);

    let good = alice.propose("good");
    let status = alice.works("git quorum status");
    assert!(
        status.contains("dave stands out, with 10 open proposals"),
        "{status}"
    );
    assert!(tasks(bob)[..2].iter().any(|it| it["proposal"] == good));
    bob.ok(&["reject", &junk[1], "-m", "Junk."]);
    assert_eq!(tasks(bob)[0]["proposal"], good);

    dave.ok(&["reject", &good, "-m", "No."]);
    dave.ok(&["comment", &good, "-m", "Never."]);
    dave.ok(&["ask", "why", "-m", "Why?"]);
    dave.ok(&["ask", "how", "-m", "How?"]);
    dave.ok(&["answer", "how", "Somehow.", "-m", "Because."]);
    let removal = id(&alice.ok(&["charter", "remove-member", "dave"]));
    bob.approve(&removal);
    carol.approve(&removal);
    for seat in [alice, bob, carol].repeat(2) {
        seat.sync();
    }
    for seat in [alice, bob, carol] {
        for task in tasks(seat) {
            assert!(
                task["kind"] == "review" && task["proposal"] == good,
                "{task}"
            );
        }
    }
}

#[test]
fn a_rejection_that_others_can_outvote_leaves_the_author_a_choice() {
    let team = team(4, "true");
    let [alice, bob, carol, dave] = &team.seats[..] else {
        unreachable!()
    };
    let change = alice.propose("a");
    bob.approve(&change);
    dave.ok(&["reject", &change, "-m", "Not today."]);
    for command in [
        &["propose", "--wait", "--timeout", "0"][..],
        &["wait", &change, "--timeout", "0"],
        &["next"],
        &["next", "--wait", "--timeout", "0"],
        &["show", &change],
    ] {
        let run = alice.run(command);
        let said = run.out + &run.err;
        assert!(
            said.contains("Not today.") && said.contains("carol can still approve"),
            "{command:?}: {said}"
        );
        assert!(
            !said.contains("--replaces") && !said.contains("disputed"),
            "{command:?}: {said}"
        );
    }
    assert_eq!(tasks(alice)[0]["outvotable"]["can_approve"][0], "carol");
    carol.approve(&change);
    assert!(tasks(alice).is_empty());
    carol.ok(&["reject", &change, "-m", "Dave is right."]);
    alice.sync();
    assert!(alice.works("git quorum next").contains("--replaces"));
}

#[test]
fn a_rejection_by_a_required_reviewer_ends_the_wait_of_the_author() {
    let team = Team::new(&FOUR);
    let [alice, bob, carol, dave] = &team.seats[..] else {
        unreachable!()
    };
    let rule = alice.ok(&["charter", "require", "lead", "--member", "dave"]);
    let rule = testutils::world::id(&rule);
    bob.approve(&rule);
    carol.approve(&rule);
    team.settle(&rule);
    let change = alice.propose("a");
    bob.approve(&change);
    carol.approve(&change);
    dave.ok(&["reject", &change, "-m", "Keep it."]);
    alice.no(6, "NOT_DECIDED", &["wait", &change, "--timeout", "0"]);
    let run = alice.run(&["propose", "--wait", "--timeout", "0"]);
    let said = run.out + &run.err;
    assert!(said.contains("git commit --amend"), "{said}");
    assert!(
        said.contains("dave objects") && said.contains("Keep it."),
        "{said}"
    );
}

#[test]
fn no_text_of_a_member_brings_a_token_into_the_ledger() {
    let team = Team::with_options(&FOUR[..2], &["--history", "linear"]);
    let alice = &team.seats[0];
    let token = ["ghp", "_0123456789abcdefghijABCDEFGHIJ012345"].concat();
    let link = "https://docs.example.org/d/1Qx7Lm2Vb9Rt4Kp8Zs3Yn6Hc1Jd5Wf0Ga";
    let text = &format!("It fails with {token} at db://a:sesame@h, see {link}");
    let other = team.seats[1].propose("b");
    let own = alice.propose("a");
    alice.git(&["switch", "-qc", "topic", "origin/main"]);
    alice.commit("c", "x");
    alice.git(&["commit", "-q", "--amend", "-m", "Add c", "-m", text]);
    // A single commit would be uploaded with its own message, which `propose` refuses.
    alice.commit("d", "x");
    let ledger = || {
        team.world
            .git(&team.server, &["log", "--glob=refs/quorum/*/lane/*"])
    };
    for command in [
        &["propose"][..],
        &["propose", "-m", text, "--description", &token.repeat(2)],
        &["comment", &other, "-m", text],
        &["reject", &other, "-m", text],
        &["withdraw", &own, "-m", text],
        &["ask", "why", "-m", text, "--option", text],
        &["answer", "why", text, "-m", text],
        &["charter", "protect", "refs/tags/*", "-m", text],
    ] {
        let (_, notes) = alice.noted(command);
        assert!(
            notes.contains("looks like a credential"),
            "{command:?}: {notes}"
        );
        let once = ledger();
        assert!(!once.contains(&token), "{command:?}");
        assert!(!once.contains("sesame"), "{command:?}");
        let kept = once.matches(&format!("db://a:***@h, see {link}")).count();
        assert!(kept > 0 && kept == once.matches("db://").count(), "{once}");
        alice.ok(command);
        assert_eq!(ledger(), once, "{command:?} signs again");
    }
}

#[test]
fn a_change_that_has_stayed_behind_is_renewed_for_whoever_checks_it() {
    let team = Team::with_options(&FOUR[..2], &["--history", "linear", "--check", "true"]);
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let behind = alice.propose("behind");
    for number in 0..5 {
        alice.propose(&format!("other{number}"));
    }
    bob.approve(&alice.propose("first"));
    watch(bob);
    team.sync(2);
    let versions = || {
        team.world
            .load(&team.server)
            .tally
            .versions(behind.parse().unwrap())
            .count()
    };
    assert_eq!(versions(), 1);
    bob.ok(&["check", &behind, "tests"]);
    assert_eq!(versions(), 2);
    bob.approve(&behind);
    team.sync(2);
    assert_eq!(alice.state(&behind), "decided");
}

#[test]
fn only_the_waiver_of_an_owner_leaves_a_change_behind() {
    let team = Team::with_options(&FOUR[..1], &["--history", "linear", "--check", "true"]);
    let alice = &team.seats[0];
    let key = team.world.key("owner");
    for command in [
        &format!(
            "add-member owner {}.pub --kind human --no-vote --role tester",
            key.display()
        ),
        "set --override owner",
        // A change that needs a check without a command would not stay behind.
        "require-check docs --member owner --path /docs/",
    ] {
        alice.works(&format!("git quorum charter {command}"));
    }
    let behind = Vec::from_iter((0..6).map(|number| {
        alice.git(&["checkout", "-q", "--detach", "origin/main"]);
        alice.commit(&format!("behind{number}"), "x");
        id(&alice.ok(&["propose", "--no-approve"]))
    }));
    alice.propose("first");
    watch(alice);
    let owner = team.world.seat("owner", team.server.to_str().unwrap());
    owner.join("owner");
    // Returns how many reports each version of a change has.
    let reports = |change: &str| {
        let tally = team.world.load(&team.server).tally;
        let versions = tally.versions(change.parse().unwrap());
        Vec::from_iter(versions.map(|it| tally.check_results(it).len()))
    };

    pass_by_hand(&owner, &behind[0]);
    assert_eq!(reports(&behind[0]), [1]);

    // Without a command there is nothing to waive, so her pass is like that of any member.
    owner.no(6, "SUPERSEDED", &["check", &behind[1], "docs", "--pass"]);
    assert_eq!(reports(&behind[1]), [0, 0]);
}

#[test]
fn abandoned_conflicts_do_not_make_another_change_stay_behind() {
    let team = Team::with_options(&FOUR[..2], &["--history", "linear"]);
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let wanted = alice.propose("wanted");
    for number in 0..5 {
        alice.git(&["checkout", "-q", "--detach", "origin/main"]);
        alice.commit("first", &number.to_string());
        alice.ok(&["propose", "-m", &format!("Rival {number}")]);
    }
    alice.approve_rival(&bob.propose("first"));
    team.sync(2);
    let tally = team.world.load(&team.server).tally;
    assert_eq!(tally.versions(wanted.parse().unwrap()).count(), 2);
}

#[test]
fn a_test_that_hangs_gives_way_and_its_author_hears_of_it() {
    let team = team(1, "test ! -e hangs || sleep 600");
    let alice = &team.seats[0];
    team.patience("100ms");
    alice.propose("first");
    alice.works("git quorum team watch --once");
    let hanging = alice.propose("hangs");
    alice.git(&["switch", "-qc", "topic", "origin/main"]);
    alice.commit("good", "x");
    let watcher = Watcher::start(alice, &[]);
    watcher.wait_for(&format!("checking {}", &hanging[..12]));
    alice.ok(&["propose"]);
    watcher.wait_for_landing(alice, "good");
    let shown = alice.works(&format!("git quorum show {hanging}"));
    assert!(
        shown.contains("could not check tests: run 1 gave way"),
        "{shown}"
    );
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "needs user namespaces"]
fn a_test_that_fills_the_disk_is_ended_and_loses_its_cache() {
    let fill = r#"head -c 9M /dev/zero >"$XDG_CACHE_HOME/big"; sleep 600"#;
    let team = team(1, &format!("test ! -e fills || {{ {fill}; }}"));
    let alice = &team.seats[0];
    alice.propose("fills");
    let said = alice.works(
        "mkdir ../small && XDG_CACHE_HOME=$PWD/../small unshare -rm sh -ec '
         mount -t tmpfs -o size=8m none ../small
         git quorum watch --checks --once --check-timeout 60
         head -c 4M /dev/zero >../small/room'",
    );
    assert!(
        said.contains("tests FAILED. The disk became full"),
        "{said}"
    );
}

#[test]
#[cfg(target_os = "linux")]
fn a_test_is_the_first_process_to_end_if_memory_runs_out() {
    let team = team(
        1,
        "until grep -qx 1000 /proc/self/oom_score_adj; do sleep 0.1; done",
    );
    let change = team.seats[0].propose("a");
    team.seats[0].ok(&["check", &change, "tests", "--timeout", "20"]);
}

#[test]
fn a_flaky_test_runs_twice_and_once_more_if_the_author_asks() {
    // Each member has a cache of its own, and its first two runs on the change fail.
    let flaky =
        r#"test ! -e a || { cd "$XDG_CACHE_HOME"; echo >>runs; test $(wc -l <runs) -gt 2; }"#;
    let team = team(4, flaky);
    let [alice, bob, carol, _] = &team.seats[..] else {
        unreachable!()
    };
    let change = alice.propose("a");
    bob.approve(&change);
    carol.approve(&change);
    for seat in [bob, carol] {
        // A confined run would not keep the count.
        seat.git(&["config", "quorum.unconfined", "true"]);
        seat.run(&["check", &change, "tests"]);
    }
    let wait = |more: &[&str]| {
        alice
            .run(&[&["propose", "--wait", "--timeout", "0"], more].concat())
            .out
    };
    let failed = wait(&[]);
    assert!(failed.contains("--retry"), "{failed}");
    assert!(!watch(bob).contains("checking"));
    assert!(wait(&["--retry"]).contains("waits for its retry"));
    for seat in [bob, carol] {
        assert!(watch(seat).contains("tests passed"));
    }
    team.sync(2);
    let landed = wait(&[]);
    assert!(landed.contains("tests passed after a retry"), "{landed}");
    let shown = alice.works(&format!("git quorum show {change} --full"));
    assert!(
        shown.contains("The second run succeeded.") && shown.contains("retried by the author"),
        "{shown}"
    );
}

#[test]
fn revisions_make_nobody_stand_out_and_withdrawals_do() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    let mut change = alice.propose("work");
    for version in 0..10 {
        alice.commit("work", &version.to_string());
        change = id(&alice.ok(&["propose", "--replaces", &change]));
    }
    let status = || alice.works("git quorum status");
    assert!(!status().contains("stands out"), "{}", status());
    for number in 0..10 {
        alice.ok(&["withdraw", &alice.propose(&format!("other{number}"))]);
    }
    let told = status();
    assert!(told.contains("with 10 recent withdrawals"), "{told}");
}
