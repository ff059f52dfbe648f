//! Lanes that come with `git fetch`, and changes to the remotes of a clone.

use testutils::fixtures::install::bench::{Bench, assert_same};

/// The names of the ledger's refs in this clone that start with this prefix, without the
/// prefix.
fn ledger_refs(bench: &Bench, below: &str) -> Vec<String> {
    let prefix = bench.team.ledger_ref(below);
    bench
        .git(&["for-each-ref", "--format=%(refname)", &prefix])
        .lines()
        .map(|name| name.replace(&prefix, ""))
        .collect()
}

/// Another member makes a proposal.
fn propose_elsewhere(bench: &Bench) -> String {
    let server = bench.team.server.to_str().unwrap().to_owned();
    let other = bench.team.world.seat("other", &server);
    other.join("b");
    other.propose("other")
}

#[test]
fn a_fetch_brings_lanes_and_proposals_and_a_sync_reads_them() {
    let bench = Bench::new();
    bench.install();
    let proposal = propose_elsewhere(&bench);
    assert!(ledger_refs(&bench, "incoming").is_empty());
    bench.git(&["fetch", "-q"]);
    let incoming = ledger_refs(&bench, "incoming");
    assert!(
        incoming.contains(&"/origin/lane/b".to_owned()),
        "{incoming:?}"
    );
    assert!(
        incoming.contains(&format!("/origin/proposal/{proposal}")),
        "{incoming:?}"
    );
    assert_eq!(
        ledger_refs(&bench, "remote"),
        Vec::<String>::new(),
        "a fetch alone must not admit a lane"
    );
    bench.ok(&["sync"]);
    assert!(ledger_refs(&bench, "remote").contains(&"/origin/b".to_owned()));
    assert_eq!(bench.ok(&["status", &proposal])["state"], "open");

    // The remote shows a forged lane, and then none. The clone must keep the entries that it knows.
    let lane = bench.team.ledger_ref("lane/b");
    bench.team.world.git(
        &bench.team.server,
        &["update-ref", &lane, "refs/heads/main"],
    );
    bench.git(&["fetch", "-q", "--prune"]);
    bench.ok(&["sync"]);
    bench
        .team
        .world
        .git(&bench.team.server, &["update-ref", "-d", &lane]);
    bench.git(&["fetch", "-q", "--prune"]);
    assert!(!ledger_refs(&bench, "incoming").contains(&"/origin/lane/b".to_owned()));
    bench.ok(&["sync"]);
    assert_eq!(bench.ok(&["status", &proposal])["state"], "open");
    assert!(ledger_refs(&bench, "remote").contains(&"/origin/b".to_owned()));
}

#[test]
fn a_fetch_from_a_remote_without_a_ledger_and_a_pull_work_as_before() {
    let bench = Bench::new();
    bench.install();
    let plain = bench.path("plain.git");
    bench.git(&["init", "-q", "--bare", plain.to_str().unwrap()]);
    bench.git(&[
        "push",
        "-q",
        plain.to_str().unwrap(),
        "HEAD:refs/heads/topic",
    ]);
    bench.git(&["remote", "set-url", "origin", plain.to_str().unwrap()]);
    bench.git(&["fetch", "-q", "--prune"]);
    bench.git(&["branch", "-q", "--set-upstream-to=origin/topic"]);
    bench.git(&["pull", "-q"]);
}

#[test]
fn a_remote_can_be_renamed_and_removed() {
    for bench in Bench::all() {
        let before = bench.tree();
        bench.install();
        propose_elsewhere(&bench);
        bench.git(&["fetch", "-q"]);
        bench.git(&["remote", "rename", "origin", "up"]);
        assert_eq!(bench.git(&["remote"]), "up");
        bench.git(&["fetch", "-q", "--prune"]);
        bench.ok(&["sync"]);
        assert_eq!(bench.install()["fetches"], "up");
        bench.git(&["fetch", "-q", "--prune"]);
        assert!(ledger_refs(&bench, "incoming").contains(&"/up/lane/b".to_owned()));
        bench.ok(&["sync"]);
        bench.git(&["remote", "rename", "up", "origin"]);
        bench.uninstall();
        let after = bench.tree();
        let lines = |tree: &testutils::fixtures::install::bench::Tree| {
            let text = String::from_utf8(tree["config"].1.clone()).unwrap();
            let mut lines: Vec<_> = text.lines().map(str::to_owned).collect();
            lines.sort();
            lines
        };
        assert_eq!(
            lines(&before),
            lines(&after),
            "only the order of lines may differ, because git rewrote the remote"
        );

        bench.install();
        bench.git(&["fetch", "-q"]);
        bench.git(&["remote", "remove", "origin"]);
        assert_eq!(bench.git(&["remote"]), "");
        let config = String::from_utf8(bench.config()).unwrap();
        assert!(!config.contains("origin"), "{config}");
        bench.ok(&["status"]);
        assert!(bench.install()["fetches"].is_null());
        assert_gated_locally(&bench);
    }
}

fn assert_gated_locally(bench: &Bench) {
    assert!(bench.refuses_commit());
    assert_eq!(bench.note(), None);
}

#[test]
fn no_refspec_is_added_where_it_would_change_other_fetches() {
    let bench = Bench::new();
    bench.git(&["config", "--unset-all", "remote.origin.fetch"]);
    let before = bench.tree();
    let (data, noted) = bench.noted(&["install"]);
    assert!(
        data["fetches"].is_null() && noted.contains("has no refspec"),
        "{noted}"
    );
    bench.assert_gated();
    bench.uninstall();
    assert_same(&before, &bench.tree());

    bench.git(&["config", "remote.origin.fetch", "+refs/*:refs/*"]);
    let (data, noted) = bench.noted(&["install"]);
    assert!(
        data["fetches"].is_null() && noted.contains("mirror"),
        "{noted}"
    );
    bench.no(3, "NO_REMOTE", &["install", "--remote", "nowhere"]);
}

#[test]
fn settings_that_others_change_after_the_installation_are_kept() {
    for bench in Bench::all() {
        let config = bench.git_dir().join("config");
        let text = std::fs::read_to_string(&config).unwrap();
        std::fs::write(&config, text.trim_end()).unwrap();
        let before = bench.config();
        bench.install();
        bench.uninstall();
        assert_eq!(
            bench.config(),
            before,
            "the last line had no line end before"
        );

        bench.install();
        bench.git(&["remote", "set-branches", "--add", "origin", "x"]);
        bench.git(&["config", "user.name", "Other"]);
        bench.git(&["branch", "--set-upstream-to=origin/main"]);
        assert_eq!(bench.install()["changes"], serde_json::json!([]));
        bench.uninstall();
        let left = String::from_utf8(bench.config()).unwrap();
        assert!(
            !left.contains("include") && !left.contains("refs/quorum"),
            "{left}"
        );
        assert_eq!(
            bench
                .git(&["config", "--get-all", "remote.origin.fetch"])
                .lines()
                .count(),
            2
        );
        assert_eq!(bench.git(&["config", "user.name"]), "Other");
    }
}

/// Adds commits to branches of the server. The stream is one for `git fast-import`.
fn import(bench: &Bench, stream: &str) {
    let (world, server) = (&bench.team.world, &bench.team.server);
    world.git_with(server, &["fast-import", "--quiet"], stream.as_bytes());
}

/// A commit for `git fast-import` that is younger than everything in the ledger.
fn young_commit(branch: &str, number: usize) -> String {
    let time = 1_900_000_000 + number;
    format!(
        "commit refs/heads/{branch}\nmark :{number}\ncommitter a <a@example.org> {time} +0000\ndata 1\nx\n"
    )
}

#[test]
fn a_fetch_does_not_walk_all_commits_that_are_newer_than_the_genesis() {
    let bench = Bench::new();
    bench.install();
    let line: String = (1..=30).map(|n| young_commit("long", n)).collect();
    import(
        &bench,
        &format!("{line}reset refs/heads/next\nfrom :29\n\n"),
    );
    bench.git(&["fetch", "-q"]);

    // Git complains if it needs this commit.
    let walked = bench.git(&["rev-parse", "origin/long~15"]);
    let (directory, file) = walked.split_at(2);
    std::fs::remove_file(bench.git_dir().join("objects").join(directory).join(file)).unwrap();

    let next = young_commit("next", 31);
    import(&bench, &format!("{next}from refs/heads/long^0\n\n"));
    let fetched = bench.try_git(&["fetch"]);
    assert_eq!(fetched.code, 0, "{fetched:?}");
    assert!(fetched.err.contains("origin/next"), "{fetched:?}");
    assert!(!fetched.err.contains(&walked), "{fetched:?}");
}

#[test]
fn an_installation_keeps_the_negotiation_algorithm_that_the_user_chose() {
    let bench = Bench::new();
    let algorithm = || bench.git(&["config", "fetch.negotiationAlgorithm"]);
    bench.git(&["config", "fetch.negotiationAlgorithm", "consecutive"]);
    bench.install();
    assert_eq!(algorithm(), "consecutive");
    bench.git(&["config", "--unset", "fetch.negotiationAlgorithm"]);
    bench.install();
    assert_eq!(algorithm(), "skipping");
}
