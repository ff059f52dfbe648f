//! The long stories that go with `tests/program/install/plain.rs`.

use testutils::fixtures::install::bench::{Bench, Tree, assert_same};
use testutils::fixtures::install::plain::check;
use testutils::needs::newer_git;

#[test]
fn existing_hooks_run_with_their_own_names_arguments_and_input() {
    for bench in Bench::all() {
        let sees_itself = |shell: &str| {
            format!(
                "{shell}\ncase $0 in */pre-push) ;; *) exit 9 ;; esac\n. \"$(dirname \"$0\")/lib\"\nread -r line\n\
                 say \"$(basename \"$0\") $1 ${{line%% *}}\"\n"
            )
        };
        bench.put(
            ".git/hooks/lib",
            "say() { echo \"$1\" >> \"$RAN\"; }\n",
            0o644,
        );
        for shell in ["#!/bin/sh", "#!/bin/bash -eu", "#!/usr/bin/env bash", ""] {
            bench.put(".git/hooks/pre-push", &sees_itself(shell), 0o755);
            check(&bench, &["pre-push origin HEAD"]);
        }
    }
}

#[test]
fn links_programs_and_scripts_in_other_languages_run_where_they_are() {
    for bench in Bench::all() {
        bench.put(
            "scripts/hook",
            "#!/bin/sh\necho \"$(basename \"$0\")\" >> \"$RAN\"\n",
            0o755,
        );
        bench.link("../../scripts/hook", ".git/hooks/pre-push");
        bench.link("../../scripts/hook", ".git/hooks/post-commit");
        bench.link("nowhere", ".git/hooks/pre-merge-commit");
        check(&bench, &["post-commit", "pre-push"]);

        std::fs::remove_file(bench.git_dir().join("hooks/pre-push")).unwrap();
        let binary = std::fs::read("/usr/bin/true")
            .or_else(|_| std::fs::read("/bin/true"))
            .unwrap();
        testutils::world::write_program(&bench.git_dir().join("hooks/pre-push"), binary);
        check(&bench, &["post-commit"]);

        std::fs::remove_file(bench.git_dir().join("hooks/pre-push")).unwrap();
        bench.put(
            ".git/hooks/pre-push",
            "#!/usr/bin/perl\nopen my $f, '>>', $ENV{RAN}; print $f 'perl ' . (split '/', $0)[-1];\n",
            0o755,
        );
        check(&bench, &["perl pre-push", "post-commit"]);
    }
}

#[test]
fn an_interrupted_installation_can_be_completed_or_removed() {
    for bench in Bench::all() {
        bench.hook(".git/hooks/pre-push", "plain");
        let before = bench.tree();
        bench.install();
        let installed = bench.tree();
        let steps = installed
            .iter()
            .filter(|(name, what)| before.get(*name) != Some(what))
            .count();
        assert!(steps > 4);
        for done in 0..=steps {
            for finish in [true, false] {
                bench.restore(&before);
                apply(&bench, &before, &installed, done);
                if finish {
                    bench.install();
                    assert_same(&installed, &bench.tree());
                    assert_eq!(bench.work(), ["plain"]);
                    bench.assert_gated();
                } else {
                    bench.uninstall();
                    assert_same(&before, &bench.tree());
                }
            }
        }
    }
}

/// Writes the first `count` files of an installation, in the order in which the program writes
/// them.
fn apply(bench: &Bench, before: &Tree, installed: &Tree, count: usize) {
    let rank = |name: &str| match name {
        "config" => 3,
        "hooks/quorum/hooks.config" => 2,
        name if name.starts_with("hooks/") && !name.ends_with("before-git-quorum") => 1,
        _ => 0,
    };
    let mut changed: Vec<_> = installed
        .iter()
        .filter(|(name, what)| what.0 > 1 && before.get(*name) != Some(what))
        .collect();
    changed.sort_by_key(|(name, _)| rank(name));
    for (name, (mode, text)) in changed.into_iter().take(count) {
        bench.put(
            format!(".git/{name}"),
            std::str::from_utf8(text).unwrap(),
            mode & 0o777,
        );
    }
}

#[test]
fn missing_hooks_are_noticed_and_installed_again() {
    for bench in Bench::all() {
        assert_eq!(bench.note(), None);
        let installed = bench.install();
        for hook in installed["hooks"].as_array().unwrap() {
            let hook = hook.as_str().unwrap();
            std::fs::remove_file(hook).unwrap();
            assert!(bench.note().unwrap().contains(hook));
            bench.install();
            bench.put(hook, "#!/bin/sh\n", 0o755);
            assert!(bench.note().unwrap().contains(hook));
            std::fs::remove_file(hook).unwrap();
            bench.install();
            bench.assert_gated();
        }
        std::fs::remove_dir_all(bench.git_dir().join("quorum")).unwrap();
        bench.assert_gated();
        std::fs::remove_dir_all(bench.git_dir().join("hooks/quorum")).unwrap();
        assert!(bench.note().unwrap().contains("git quorum install"));
        bench.install();
        bench.assert_gated();
        if bench.has_config_hooks {
            bench.git(&["config", "hook.git-quorum-pre-push.enabled", "false"]);
            assert!(bench.note().unwrap().contains("disabled"));
            bench.no(4, "HOOKS_NOT_RUN", &["install"]);
        }
    }
}

#[test]
#[ignore = "needs an older Git on PATH, and a newer one in GIT_QUORUM_NEWER_GIT"]
fn an_installation_under_another_git_replaces_the_earlier_one() {
    let (bench, newer) = (Bench::older(), newer_git());
    bench.hook(".git/hooks/pre-push", "plain");
    let before = bench.tree();
    let path = format!("{newer}:{}", std::env::var("PATH").unwrap());
    let seat = bench.team.seats[0].with("PATH", &path);
    bench.install();
    for (manner, seat) in [
        ("config", &seat),
        ("files", &bench.team.seats[0]),
        ("config", &seat),
    ] {
        assert_eq!(seat.ok(&["install"])["manner"], manner);
        assert_eq!(seat.ok(&["install"])["changes"], serde_json::json!([]));
    }
    assert_eq!(
        std::fs::read_to_string(bench.git_dir().join("hooks/pre-push")).unwrap(),
        "#!/bin/sh\ncat > /dev/null\necho plain >> \"$RAN\"\n"
    );
    bench.uninstall();
    assert_same(&before, &bench.tree());
}
