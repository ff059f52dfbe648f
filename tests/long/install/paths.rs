//! The long stories that go with `tests/program/install/paths.rs`.

use testutils::fixtures::install::bench::{Bench, assert_same};
use testutils::fixtures::install::paths::check;

#[test]
fn a_tracked_hooks_directory_stays_unchanged_and_its_hooks_still_run() {
    for bench in Bench::all() {
        for event in ["pre-commit", "pre-push", "post-commit"] {
            bench.hook(&format!(".githooks/{event}"), event);
        }
        bench.put(
            ".githooks/commit-msg",
            "#!/bin/sh\necho never >> \"$RAN\"\n",
            0o644,
        );
        bench.hook(".git/hooks/pre-push", "inert");
        for path in [
            ".githooks".to_owned(),
            bench.dir.join(".githooks").display().to_string(),
        ] {
            bench.git(&["config", "core.hooksPath", &path]);
            check(&bench, &["post-commit", "pre-commit", "pre-push"]);
        }
        assert_eq!(bench.git(&["status", "--porcelain"]), "?? .githooks/");
    }
}

#[test]
fn a_hooks_path_that_changes_later_is_followed() {
    for bench in Bench::all() {
        bench.hook(".one/pre-push", "one");
        bench.hook(".two/pre-push", "two");
        bench.hook(".two/reference-transaction", "two too");
        bench.hook(".git/hooks/pre-push", "plain");
        bench.git(&["config", "core.hooksPath", ".one"]);
        bench.install();
        assert_eq!(bench.work(), ["one"]);
        bench.git(&["config", "core.hooksPath", ".two"]);
        assert_eq!(bench.work(), ["two", "two too"]);
        bench.assert_gated();
        bench.git(&["config", "--unset", "core.hooksPath"]);
        assert_eq!(bench.work(), ["plain"]);
        bench.assert_gated();
        assert_eq!(
            bench.install()["manner"],
            if bench.has_config_hooks {
                "config"
            } else {
                "files"
            }
        );
        assert_eq!(bench.work(), ["plain"]);
        bench.assert_gated();

        // The setting no longer leads to our directory. So an older Git does not find our hooks,
        // and `status` must report that.
        bench.git(&["config", "core.hooksPath", ".one"]);
        match bench.has_config_hooks {
            true => assert_eq!(bench.note(), None),
            false => {
                assert!(
                    bench
                        .note()
                        .unwrap()
                        .contains("core.hooksPath leads to .one")
                );
                assert!(!bench.refuses_commit());
                bench.install();
            }
        }
        assert_eq!(bench.work(), ["one"]);
        bench.assert_gated();
        bench.uninstall();
        assert_eq!(bench.work(), ["one"]);
        bench.assert_free();
        bench.git(&["config", "--unset", "core.hooksPath"]);
        assert_eq!(bench.work(), ["plain"]);
        bench.assert_free();
    }
}

#[test]
fn linked_worktrees_are_gated_too() {
    for mut bench in Bench::all() {
        let (main, linked) = (bench.dir.clone(), bench.path("linked"));
        bench.git(&[
            "worktree",
            "add",
            "-q",
            "-b",
            "side",
            linked.to_str().unwrap(),
        ]);
        bench.hook(".git/hooks/pre-push", "plain");
        for path in [None, Some(".githooks")] {
            if let Some(path) = path {
                bench.git(&["config", "core.hooksPath", path]);
                bench.hook(".githooks/pre-push", "of main");
                bench.hook("../linked/.githooks/pre-push", "of side");
            }
            // An installation in either worktree protects both.
            for (from, other) in [(&main, &linked), (&linked, &main)] {
                let before = bench.tree();
                bench.at(from.clone()).install();
                for dir in [from, other] {
                    let runs = if path.is_none() {
                        "plain"
                    } else if *dir == main {
                        "of main"
                    } else {
                        "of side"
                    };
                    bench.at(dir.clone());
                    assert_eq!(bench.work(), [runs]);
                    bench.assert_gated();
                    assert_eq!(bench.install()["changes"], serde_json::json!([]));
                }
                bench.uninstall();
                bench.assert_free();
                assert_same(&before, &bench.at(main.clone()).tree());
            }
        }
    }
}

#[test]
fn the_doctor_finds_the_hooks_path_of_another_worktree() {
    for bench in Bench::all() {
        bench.git(&["worktree", "add", "-q", "../linked"]);
        bench.git(&["config", "extensions.worktreeConfig", "true"]);
        bench.install();
        bench.ok(&["doctor"]);
        bench.git(&[
            "-C",
            "../linked",
            "config",
            "--worktree",
            "core.hooksPath",
            ".own",
        ]);
        if bench.has_config_hooks {
            bench.ok(&["doctor"]);
        } else {
            let found = bench.no(7, "NOT_SOUND", &["doctor"]).to_string();
            assert!(found.contains("core.hooksPath is .own for"), "{found}");
            assert!(found.contains("worktrees/linked"), "{found}");
        }
    }
}
