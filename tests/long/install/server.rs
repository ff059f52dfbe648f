//! Installs the server's gate beside other hooks, and removes it again.

use testutils::fixtures::install::bench::{Bench, assert_same};
use testutils::world::Team;

/// A bench whose directory is the server.
fn server() -> Bench {
    let mut bench = Bench::new();
    let server = bench.team.server.clone();
    std::fs::remove_dir_all(server.join("hooks")).unwrap();
    std::fs::create_dir(server.join("hooks")).unwrap();
    bench.at(server);
    bench
}

/// Whether the server refuses an undecided push.
fn refuses(bench: &Bench) -> bool {
    let clone = &bench.team.seats[0];
    let commit = clone.git(&[
        "commit-tree",
        "-m",
        &bench.new_message(),
        "HEAD^{tree}",
        "-p",
        "HEAD",
    ]);
    let mut push = bench.team.world.command("git", &clone.dir);
    let output = push
        .args([
            "push",
            "-q",
            "--force",
            "origin",
            &format!("{commit}:refs/heads/main"),
        ])
        .output()
        .unwrap();
    let err = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(
        output.status.success() || err.contains("NO_PROPOSAL"),
        "{err}"
    );
    !output.status.success()
}

#[test]
fn removing_the_gate_needs_a_confirmation_and_restores_the_server_to_the_byte() {
    let bench = server();
    bench.git(&["config", "receive.procReceiveRefs", "refs/for"]);
    let before = bench.tree();
    assert!(!refuses(&bench));
    bench.ok(&["install", "--server", "--auto-land"]);
    assert!(refuses(&bench));
    let installed = bench.tree();
    assert_eq!(
        bench.ok(&["install", "--server", "--auto-land"])["changes"],
        serde_json::json!([])
    );
    assert_same(&installed, &bench.tree());

    bench.no(2, "NOT_CONFIRMED", &["uninstall", "--server"]);
    bench.no(2, "NO_WORK_TREE", &["uninstall"]);
    bench.no(2, "USAGE", &["uninstall", "--yes"]);
    assert_same(&installed, &bench.tree());
    bench.ok(&["uninstall", "--server", "--yes"]);
    assert_same(&before, &bench.tree());
    assert!(!refuses(&bench));
    assert_eq!(
        bench.ok(&["uninstall", "--server", "--yes"])["changes"],
        serde_json::json!([])
    );
    bench.ok(&["install", "--server"]);
    assert!(refuses(&bench));
}

#[test]
fn an_installation_that_fails_in_the_middle_leaves_nothing() {
    let bench = server();
    let before = bench.tree();
    bench.put("config.lock", "", 0o644);
    bench.no(4, "LOCKED", &["install", "--server"]);
    std::fs::remove_file(bench.dir.join("config.lock")).unwrap();
    assert_same(&before, &bench.tree());
    assert!(!refuses(&bench));
}

#[test]
fn uninstalling_keeps_the_pin_and_the_settings_of_others() {
    let bench = server();
    let ledger = bench.team.seats[0].git(&["config", "quorum.ledger"]);
    bench.git(&["config", "quorum.ledger", &ledger]);
    bench.git(&["config", "receive.procReceiveRefs", "refs"]);
    let before = bench.tree();
    bench.ok(&["install", "--server"]);
    bench.ok(&["uninstall", "--server", "--yes"]);
    assert_same(&before, &bench.tree());
}

#[test]
fn a_foreign_proc_receive_hook_is_never_replaced() {
    let bench = server();
    bench.hook("hooks/proc-receive", "theirs");
    let before = bench.tree();
    bench.no(4, "FOREIGN_HOOK", &["install", "--server"]);
    bench.ok(&["uninstall", "--server", "--yes"]);
    assert_same(&before, &bench.tree());
}

/// Runs the checks in the directory that is named after the hook.
const DISPATCH: &str =
    "for check in \"$0\".d/*; do test ! -x \"$check\" || \"$check\" || exit; done\n";

/// A server with a check that refuses the branch `secret`, and a shared script that runs it.
fn server_with_check() -> Bench {
    let bench = server();
    bench.put(
        "hooks/pre-receive.d/scan",
        "#!/bin/sh\n! grep refs/heads/secret\n",
        0o755,
    );
    bench.put("../dispatch", &format!("#!/bin/sh\n{DISPATCH}"), 0o755);
    bench
}

fn accepts_branch(bench: &Bench, name: &str) -> bool {
    let refspec = format!("HEAD:refs/heads/{name}");
    let is_accepted = bench.team.seats[0]
        .try_git(&["push", "origin", &refspec])
        .ok;
    if is_accepted {
        bench.git(&["branch", "-D", name]);
    }
    is_accepted
}

#[test]
fn a_pre_receive_hook_of_any_kind_still_refuses_what_it_refused() {
    let bench = server_with_check();
    let check = |can_be_chained: bool| {
        let before = bench.tree();
        if can_be_chained {
            bench.ok(&["install", "--server", "--shadow"]);
        } else {
            bench.no(4, "FOREIGN_HOOK", &["install", "--server", "--shadow"]);
            assert_same(&before, &bench.tree());
        }
        assert!(!accepts_branch(&bench, "secret"));
        let (_, notes) = bench.noted(&["install", "--server"]);
        assert_eq!(notes.contains("keeps its place"), !can_be_chained);
        assert!(!accepts_branch(&bench, "secret"));
        assert!(accepts_branch(&bench, "ordinary"));
        assert!(refuses(&bench));
        bench.ok(&["uninstall", "--server", "--yes"]);
        assert_same(&before, &bench.tree());
        std::fs::remove_file(bench.dir.join("hooks/pre-receive")).unwrap();
    };
    bench.link("../../dispatch", "hooks/pre-receive");
    check(false);
    for (start, can_be_chained) in [
        ("#!/bin/sh", true),
        ("#!/usr/bin/env -S sh -e", false),
        (
            "#!/bin/bash\ntest \"$BASH_SOURCE\" = \"$0\" || exit 0",
            false,
        ),
        ("#!/bin/bash\n(return 0 2>/dev/null) && exit 0", false),
        (
            "#!/bin/sh\ntest -n \"$BASH_VERSION\" || exec bash \"$0\"",
            false,
        ),
    ] {
        bench.put("hooks/pre-receive", &format!("{start}\n{DISPATCH}"), 0o755);
        check(can_be_chained);
    }
}

#[test]
fn doctor_names_a_hook_that_an_earlier_release_silenced_and_install_repairs_it() {
    let bench = server_with_check();
    bench.ok(&["install", "--server"]);
    let moved = "hooks/pre-receive.before-git-quorum";
    bench.link("../../dispatch", moved);
    assert!(accepts_branch(&bench, "secret"));
    let answer = bench.no(7, "NOT_SOUND", &["doctor"]);
    assert!(answer["data"].to_string().contains(moved), "{answer}");
    assert_eq!(answer["hint"], "git quorum install --server");

    bench.ok(&["install", "--server"]);
    assert!(!accepts_branch(&bench, "secret"));
    assert!(refuses(&bench));
    // A host's hook may refuse every push that does not come through the host.
    bench.put("hooks/pre-receive.d/host", "#!/bin/sh\nexit 1\n", 0o755);
    bench.ok(&["doctor"]);
}

#[test]
fn links_that_a_host_keeps_in_the_hooks_directory_are_kept() {
    let bench = server();
    bench.hook("../common/update", "host");
    bench.link("../../common/update", "hooks/update");
    bench.ok(&["install", "--server"]);
    assert!(refuses(&bench));
    let clone = &bench.team.seats[0].dir;
    assert_eq!(
        bench
            .run(
                "git",
                &[
                    "-C",
                    clone.to_str().unwrap(),
                    "push",
                    "-q",
                    "origin",
                    "HEAD:refs/heads/other"
                ]
            )
            .code,
        0
    );
    assert_eq!(bench.ran(), ["host"]);
    assert!(bench.dir.join("hooks/update").is_symlink());
    bench.ok(&["uninstall", "--server", "--yes"]);
    assert!(bench.dir.join("hooks/update").is_symlink());

    std::fs::remove_dir_all(bench.dir.join("hooks")).unwrap();
    bench.link("../common", "hooks");
    bench.no(4, "LINKED_HOOKS", &["install", "--server"]);
}

#[test]
fn a_global_hooks_path_is_overridden_only_if_no_other_hook_stops_or_starts() {
    let bench = server();
    let before = bench.tree();
    bench.git(&["config", "--global", "core.hooksPath", "~/host-hooks"]);
    bench.ok(&["install", "--server"]);
    assert!(refuses(&bench));
    bench.ok(&["uninstall", "--server", "--yes"]);
    assert_same(&before, &bench.tree());

    bench.hook("hooks/post-receive", "asleep");
    bench.no(4, "HOOKS_PATH", &["install", "--server"]);
    std::fs::remove_file(bench.dir.join("hooks/post-receive")).unwrap();
    bench.hook("../home/host-hooks/update", "host");
    bench.no(4, "HOOKS_PATH", &["install", "--server"]);
    std::fs::remove_file(bench.path("home/host-hooks/update")).unwrap();
    bench.git(&["config", "core.hooksPath", "elsewhere"]);
    bench.no(4, "HOOKS_PATH", &["install", "--server"]);
    bench.git(&["config", "core.hooksPath", "hooks"]);
    bench.ok(&["install", "--server"]);
    assert!(refuses(&bench));
}

#[test]
fn install_and_doctor_say_whether_the_program_is_a_debug_build() {
    let team = Team::new(&["a"]);
    let operator = team.seats[0].at(team.server.clone());
    for args in [&["install", "--server"][..], &["doctor"]] {
        let (_, notes) = operator.noted(args);
        let warns = notes.contains("debug build") && notes.contains("cargo install");
        assert_eq!(warns, cfg!(debug_assertions), "{args:?}: {notes}");
    }
}
