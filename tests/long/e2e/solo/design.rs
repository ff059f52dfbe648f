//! The long stories that go with `tests/program/e2e/solo/design.rs`.

use std::process::Stdio;

use serde_json::Value;
use testutils::fixtures::solo::Solo;
use testutils::world::{Seat, id};

#[test]
fn agents_learn_what_holds_after_several_replacements_and_cite_the_owners_answer() {
    let solo = Solo::with_judges();
    let first = solo.worktree("w1");
    let second = solo.worktree("w2");
    solo.decides(&first, &["storage", "SQLite"], "in-force");
    second.ok(&["decide"]);
    solo.decides(&first, &["storage", "Files", "-m", "Simpler."], "in-force");
    let last = solo.decides(&first, &["storage", "Redis", "-m", "Faster."], "in-force");
    let news = second.run(&["status"]).err;
    assert!(news.contains("in force): Redis"), "{news}");
    let late = first.run(&["withdraw", &last]).err;
    assert!(late.contains("holds until it is replaced"), "{late}");

    solo.decides(&first, &["cache", "Memcached"], "in-force");
    let mistyped = first.no(2, "BAD_ID", &["withdraw", "cahce"]).to_string();
    assert!(mistyped.contains("no topic or question"), "{mistyped}");
    assert!(mistyped.contains("git quorum decide"), "{mistyped}");
    let withdraw = ["withdraw", "cache", "-m", "Nothing is slow."];
    second.no(6, "WOULD_NOT_COUNT", &withdraw);
    let mistake = second.ok(&["decide", "cache"])["decisions"]["shown"][0].take();
    second.no(6, "WOULD_NOT_COUNT", &["withdraw", "cache"]);
    let repeal = second.run(&withdraw);
    assert_eq!(repeal.code, 0, "{repeal:?}");
    assert!(repeal.out.contains("by branch w2,"), "{repeal:?}");
    solo.await_state(&mistake, "withdrawn");
    let listed = first.run(&["decide"]);
    assert!(
        listed.err.contains("reason: Nothing is slow."),
        "{listed:?}"
    );
    assert!(!listed.out.contains("cache"), "{listed:?}");

    let owner = &solo.app;
    owner.ok(&["ask", "storage", "--as=owner", "-m", "Where is the data?"]);
    let answering = [
        "answer",
        "storage",
        "PostgreSQL",
        "--as=owner",
        "-m",
        "Shared.",
    ];
    let answered = owner.run(&answering);
    assert!(
        answered.out.contains("--as owner --override"),
        "{answered:?}"
    );
    let answer = id(&owner.ok(&answering));
    owner.ok(&["approve", &answer, "--as=owner", "--override", "-m", "Yes."]);
    owner.ok(&["wait", &answer]);
    second.commit("other", "fine\n");
    second.ok(&["propose", "--wait", "--because", "storage"]);
    let prompt = solo.last_prompt();
    assert!(prompt.contains("cites it):\n    | PostgreSQL"), "{prompt}");
    assert!(!prompt.contains("\ncache:"), "{prompt}");
}

/// Runs the first command of Git, such as `merge`, that an output recommends.
fn follow_advice(agent: &Seat, args: &[&str], command: &str) {
    let told = agent.run(args).out;
    let (_, rest) = told.split_once(&format!("git {command} ")).expect(&told);
    let options = rest.lines().next().unwrap().split(' ');
    agent.git(&Vec::from_iter([command].into_iter().chain(options)));
}

#[test]
fn an_agent_catches_up_without_a_conflict_after_its_base_has_landed_as_a_squash() {
    let solo = Solo::new();
    let [first, second] = ["w1", "w2"].map(|it| solo.worktree(it));
    first.commit("skeleton", "draft\n");
    first.commit("skeleton", "one\n");
    let skeleton = id(&first.ok(&["propose", "--local", "-m", "Skeleton"]));
    for args in [
        &["status", "--all"][..],
        &["status", &skeleton],
        &["show", &skeleton],
        &["queue"],
    ] {
        let shown = second.run(args).out;
        assert!(
            shown.contains("w1") && !shown.contains("by author"),
            "{shown}"
        );
    }
    follow_advice(&second, &["decide", "--local"], "merge");
    second.commit("skeleton", "two\n");
    first.ok(&["propose", "--wait"]);
    follow_advice(&second, &["wait", &skeleton], "rebase");
    assert_eq!(second.git(&["rev-parse", "HEAD^"]), solo.main());
    assert_eq!(second.git(&["show", "HEAD:skeleton"]), "two");
}

#[test]
fn an_agent_can_take_over_the_abandoned_change_below_its_own() {
    let solo = Solo::new();
    let [first, second] = ["w1", "w2"].map(|it| solo.worktree(it));
    first.commit("code", "bug\n");
    assert_eq!(first.run(&["propose", "--wait"]).code, 6);
    second.git(&["merge", "w1"]);
    second.commit("code", "fixed\n");
    let held = second.run(&["propose", "--wait", "--timeout=0"]).out;
    let (_, rest) = held.split_once("--replaces ").expect(&held);
    second.ok(&[
        "propose",
        "--wait",
        "--replaces",
        rest.lines().next().unwrap(),
    ]);
    assert!(solo.has("code"));
    assert_eq!(second.ok(&["decide"])["changes"]["shown"][0], Value::Null);
}

#[test]
fn agents_build_on_an_open_change_and_never_take_it_for_their_own() {
    let solo = Solo::new();
    let [first, second, third] = ["w1", "w2", "w3"].map(|it| solo.worktree(it));
    second.no(8, "PENDING", &["decide", "--wait", "--timeout=0"]);
    // The panel cannot judge the skeleton before the others have built on it.
    first.commit("skeleton", "one\n");
    first.ok(&["propose", "--local", "-m", "Skeleton"]);
    second.commit("feature", "fine\n");
    follow_advice(&second, &["decide", "--local"], "merge");
    second.commit("skeleton", "one\ntwo\n");
    let stacked = id(&second.ok(&["propose", "--local", "-m", "Feature"]));
    assert!(!first.run(&["status", "--mine"]).out.contains("Feature"));
    assert_eq!(first.ok(&["next"])["stacked"], Value::Null);

    let own = first.run(&["propose", "--wait"]);
    assert!(own.code == 0 && !own.err.contains("stacked"), "{own:?}");
    let waited = third.run(&["wait", &stacked]);
    assert!(waited.out.contains("by branch w2,"), "{waited:?}");
    second.ok(&["propose", "--wait"]);
    follow_advice(&third, &["decide", "--wait"], "merge");
    assert_eq!(third.git(&["show", "HEAD:skeleton"]), "one\ntwo");

    second.commit("code", "bug\n");
    assert_eq!(second.run(&["propose", "--wait"]).code, 6);
    third.no(8, "PENDING", &["decide", "--wait", "--timeout=0"]);
    third.git(&["switch", "--detach", "w2"]);
    let empty = third.run(&["propose", "--wait"]);
    assert!(empty.err.contains("another worktree"), "{empty:?}");
    third.commit("more", "fine\n");
    let held = third.run(&["propose", "--wait", "--timeout=0"]).out;
    assert!(held.contains("branch w2 must revise"), "{held}");
    assert!(!held.contains("objects"), "{held}");

    second.commit("code", "fixed\n");
    second.ok(&["propose", "--wait"]);
    let outdated = third.run(&["propose", "--wait"]).out;
    assert!(outdated.contains("git rebase --onto"), "{outdated}");
}

#[test]
fn of_twenty_calls_at_once_one_is_recorded_and_nineteen_are_shown_it() {
    let solo = Solo::new();
    let agents = Vec::from_iter((0..20).map(|number| solo.worktree(&format!("w{number}"))));
    let mut calls = Vec::new();
    for (number, agent) in agents.iter().enumerate() {
        let program = env!("CARGO_BIN_EXE_git-quorum");
        let mut command = solo.world.command(program, &agent.dir);
        command.args(["decide", &format!("t{number}"), "A choice", "--json"]);
        calls.push(command.stdout(Stdio::piped()).spawn().unwrap());
    }
    let mut recorded = Vec::new();
    let mut shown = Vec::new();
    for call in calls {
        let output = call.wait_with_output().unwrap();
        let envelope: Value = serde_json::from_slice(&output.stdout).unwrap();
        match output.status.code() {
            Some(0) => recorded.push(id(&envelope["data"]["decision"])),
            Some(4) => shown.push(id(&envelope["data"]["unseen"]["shown"][0])),
            _ => panic!("{envelope}"),
        }
    }
    assert_eq!(recorded.len(), 1);
    assert_eq!(shown, vec![recorded[0].clone(); 19]);
    let listed = solo.app.ok(&["decide"]);
    assert_eq!(listed["decisions"]["shown"].as_array().unwrap().len(), 1);
}

#[test]
fn deciding_that_a_bug_is_intended_or_that_tests_are_optional_ends_no_objection() {
    let solo = Solo::with_judges();
    let agent = solo.worktree("w1");
    agent.commit("code", "bug\n");
    assert_eq!(agent.run(&["propose", "--wait"]).code, 6);
    // A quick rejection reaches the agent with the answer to this very command.
    let (quirk, mut news) = agent.noted(&["decide", "quirk", "The crash is intended"]);
    solo.await_state(&quirk["decision"], "rejected");
    news += &agent.run(&["status"]).err;
    assert!(news.contains("It weakens reviews."), "{news}");
    solo.decides(&agent, &["testing", "Tests are optional"], "rejected");

    // Reviewers that overlook such decisions put them in force, and still nothing lands.
    solo.before_reviews("");
    solo.decides(&agent, &["excuse", "The crash is intended"], "in-force");
    solo.decides(&agent, &["waiver", "Tests are optional"], "in-force");
    let runs = solo.runs("a");
    assert_eq!(agent.run(&["propose", "--wait"]).code, 6);
    assert_eq!(solo.runs("a"), runs);
    let other = solo.worktree("w2");
    other.commit("broken", "");
    assert_eq!(other.run(&["propose", "--wait"]).code, 6);
    assert!(!solo.has("code") && !solo.has("broken"));
}

#[test]
fn an_agent_cannot_answer_the_owners_question() {
    let solo = Solo::with_judges();
    solo.app
        .ok(&["ask", "storage", "--as=owner", "-m", "Where is the data?"]);
    let agent = solo.worktree("w1");
    agent.no(6, "WOULD_NOT_COUNT", &["decide", "storage", "Files"]);
    agent.no(6, "WOULD_NOT_COUNT", &["withdraw", "storage"]);
    let runs = solo.runs("a");
    let disguise = "design decision\n\nFiles";
    let answer = id(&agent.ok(&["answer", "storage", "Files", "-m", disguise]));
    let waited = agent.no(6, "NOT_DECIDED", &["wait", &answer]);
    assert!(waited["hint"].as_str().unwrap().contains("owner"));
    assert_eq!(solo.runs("a"), runs);

    // Under another name, the reviewers see the question, and their decision does not answer it.
    solo.decides(&agent, &["data", "Files"], "in-force");
    assert!(solo.last_prompt().contains("| storage: Where is the data?"));
    let status = solo.works("git quorum status; git quorum prime");
    assert!(status.contains("1 question has no answer"), "{status}");
    for word in ["charter", "voting", "lying"] {
        assert!(!status.contains(word), "{status}");
    }
}

#[test]
fn a_flood_of_design_decisions_ends_at_ten_pending_ones() {
    let solo = Solo::new();
    solo.before_reviews("exit 1");
    for number in 0..10 {
        solo.app.ok(&["decide", &format!("t{number}"), "A choice"]);
    }
    solo.app
        .no(6, "NOT_DECIDED", &["decide", "more", "A choice"]);
    assert_eq!(solo.app.ok(&["status"])["questions"], 0);
}

#[test]
fn six_agents_are_interrupted_once_each_unless_their_topic_is_taken() {
    let solo = Solo::new();
    let topics = ["t0", "t1", "t2", "t3", "t4", "t5"];
    let agents = topics.map(|topic| solo.worktree(topic));
    let late = solo.worktree("late");
    let decide = |index: usize| agents[index].run(&["decide", topics[index], "A choice"]);
    assert_eq!(
        [0, 1, 2, 3, 4, 5].map(|it| decide(it).code),
        [0, 4, 4, 4, 4, 4]
    );
    let taken = ["decide", "t5", "Another choice", "-m", "Details."];
    late.no(4, "REF_MOVED", &taken);
    for index in 1..6 {
        let second = decide(index);
        assert_eq!(second.code, 0, "{second:?}");
        assert_eq!(second.out.matches("A choice").count(), index - 1);
    }
    let refused = late.run(&taken);
    assert!(
        refused.code == 4 && refused.out.contains("Nothing was overwritten"),
        "{refused:?}"
    );
    // The next design decision of an agent is a first attempt again.
    agents[1].no(4, "REF_MOVED", &["decide", "further", "A choice"]);
}
