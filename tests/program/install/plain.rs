//! Clones with plain hook files of every kind, and without a hook manager.

use testutils::fixtures::install::bench::{Bench, assert_same};
use testutils::fixtures::install::plain::check;

#[test]
fn a_plain_clone_is_gated_and_an_uninstallation_restores_it_to_the_byte() {
    for bench in Bench::all() {
        let before = bench.tree();
        let data = bench.install();
        assert_eq!(
            data["manner"],
            if bench.has_config_hooks {
                "config"
            } else {
                "files"
            }
        );
        assert_eq!(
            (&data["protected"][0], &data["fetches"]),
            (&"refs/heads/main".into(), &"origin".into())
        );
        bench.assert_gated();
        bench.work();

        let installed = bench.tree();
        assert_eq!(bench.install()["changes"], serde_json::json!([]));
        assert_same(&installed, &bench.tree());

        assert!(!bench.uninstall()["changes"].as_array().unwrap().is_empty());
        assert_same(&before, &bench.tree());
        bench.assert_free();
        assert_eq!(bench.uninstall()["changes"], serde_json::json!([]));
        assert_same(&before, &bench.tree());
    }
}

const EVENTS: [&str; 3] = ["reference-transaction", "pre-merge-commit", "pre-push"];

#[test]
fn files_that_git_ignores_are_kept_and_not_run() {
    for bench in Bench::all() {
        for event in EVENTS {
            bench.put(
                format!(".git/hooks/{event}.sample"),
                "#!/bin/sh\nexit 1\n",
                0o755,
            );
            bench.put(format!(".git/hooks/{event}"), "#!/bin/sh\nexit 1\n", 0o644);
        }
        check(&bench, &[]);
    }
}

#[test]
fn an_existing_hook_can_still_refuse() {
    for bench in Bench::all() {
        bench.put(
            ".git/hooks/reference-transaction",
            "#!/bin/sh\ngrep -q refs/heads/odd && test $1 = prepared && exit 3\nexit 0\n",
            0o755,
        );
        bench.put(
            ".git/hooks/pre-push",
            "#!/bin/bash\ngrep -q refs/heads/odd && exit 1 || exit 0\n",
            0o755,
        );
        check(&bench, &[]);
        bench.install();
        assert_ne!(bench.try_git(&["branch", "odd"]).code, 0);
        assert_ne!(
            bench
                .try_git(&["push", "-q", "origin", "HEAD:refs/heads/odd"])
                .code,
            0
        );
        bench.assert_gated();
    }
}

#[test]
fn paths_with_spaces_and_quotes_work() {
    for mut bench in Bench::all() {
        let odd = bench.path("it's $a \"clone\" 100%");
        std::fs::rename(&bench.dir, &odd).unwrap();
        bench.at(odd);
        bench.hook(".git/hooks/pre-push", "plain");
        check(&bench, &["plain"]);
        bench.link("nowhere", ".git/hooks/pre-merge-commit");
        check(&bench, &["plain"]);
    }
}

#[test]
fn an_installation_that_fails_in_the_middle_leaves_nothing() {
    for bench in Bench::all() {
        bench.hook(".git/hooks/pre-push", "plain");
        let before = bench.tree();
        bench.put(".git/config.lock", "", 0o644);
        bench.no(4, "LOCKED", &["install"]);
        std::fs::remove_file(bench.git_dir().join("config.lock")).unwrap();
        assert_same(&before, &bench.tree());
    }
}

#[test]
fn settings_that_keep_git_from_running_our_hooks_are_reported_and_nothing_is_installed() {
    for bench in Bench::all() {
        let before = bench.tree();
        let (key, value) = if bench.has_config_hooks {
            ("hook.pre-push.enabled", "false")
        } else {
            ("core.hooksPath", "/nowhere")
        };
        let vars = [
            ("GIT_CONFIG_COUNT", "1"),
            ("GIT_CONFIG_KEY_0", key),
            ("GIT_CONFIG_VALUE_0", value),
        ];
        let run = bench.run_with(env!("CARGO_BIN_EXE_git-quorum"), &["install"], &vars);
        assert!(
            run.code == 4 && run.err.contains("HOOKS_NOT_RUN") && run.err.contains("hint: "),
            "{run:?}"
        );
        assert_same(&before, &bench.tree());
        bench.git(&["config", "extensions.worktreeConfig", "true"]);
        bench.git(&["config", "--worktree", key, value]);
        let before = bench.tree();
        bench.no(4, "HOOKS_NOT_RUN", &["install"]);
        assert_same(&before, &bench.tree());
    }
}

#[test]
fn an_installation_without_a_ledger_or_a_working_tree_is_refused() {
    let mut bench = Bench::new();
    bench.git(&["config", "--unset", "quorum.ledger"]);
    bench.install();
    bench.uninstall();
    let server = bench.team.server.clone();
    bench.at(server);
    bench.no(2, "NO_WORK_TREE", &["install"]);
    let empty = bench.path("empty");
    std::fs::create_dir(&empty).unwrap();
    bench.at(empty).git(&["init", "-q"]);
    bench.no(3, "NO_LEDGER", &["install"]);
    assert_eq!(bench.uninstall()["changes"], serde_json::json!([]));
}

#[test]
#[cfg_attr(
    not(has_older_git),
    ignore = "the git on PATH takes hooks from its settings"
)]
fn two_hooks_for_one_place_are_both_kept() {
    let bench = Bench::older();
    bench.hook(".git/hooks/pre-push", "first");
    bench.install();
    bench.hook(".git/hooks/pre-push", "second");
    assert!(bench.note().unwrap().contains("hooks/pre-push"));
    let before = bench.tree();
    let envelope = bench.no(4, "TWO_HOOKS", &["install"]);
    assert_same(&before, &bench.tree());
    let hint = envelope["hint"].as_str().unwrap();
    let command = hint
        .split("rm ")
        .nth(1)
        .and_then(|rest| rest.split(" or ").next())
        .unwrap();
    bench.run("sh", &["-c", &format!("rm {command}")]);
    bench.install();
    assert_eq!(bench.work(), ["second"]);
    bench.assert_gated();

    // The same hook again is not a second hook.
    bench.hook(".git/hooks/pre-push", "second");
    bench.install();
    assert_eq!(bench.work(), ["second"]);
    bench.uninstall();
    assert_eq!(bench.work(), ["second"]);
    bench.assert_free();

    // `uninstall` keeps the first hook if another one has taken its place, and reports that.
    bench.install();
    bench.hook(".git/hooks/pre-push", "third");
    assert!(bench.uninstall()["changes"].to_string().contains("left "));
    assert!(
        bench
            .git_dir()
            .join("hooks/pre-push.before-git-quorum")
            .exists()
    );
    assert_eq!(bench.work(), ["third"]);
}

#[test]
fn a_hook_that_an_earlier_release_silenced_in_a_clone_runs_again() {
    let bench = Bench::new();
    bench.install();
    let script = "#!/bin/bash\n(return 0 2>/dev/null) || echo mine >>\"$RAN\"\n";
    bench.put(".git/hooks/pre-push.before-git-quorum", script, 0o755);
    assert_eq!(
        bench.no(7, "NOT_SOUND", &["doctor"])["hint"],
        "git quorum install"
    );
    bench.install();
    assert_eq!(bench.work(), ["mine"]);
    bench.assert_gated();
    bench.ok(&["doctor"]);
}
