//! The program starts none of our hooks for the ledger's refs, and all hooks of the user.

use std::fs;

use testutils::fixtures::install::bench::Bench;

/// Where the user keeps her hooks. With an older Git, ours are then files, or in a directory of ours.
const DIRECTORIES: [&str; 2] = [".git/hooks", ".git/hers"];

fn each_manner(test: impl Fn(&Bench, &str)) {
    for directory in DIRECTORIES {
        for bench in Bench::all() {
            if directory != ".git/hooks" {
                bench.git(&["config", "core.hooksPath", directory]);
            }
            bench.git(&["switch", "-qc", "work"]);
            bench.git(&["commit", "-q", "--allow-empty", "-m", "Work"]);
            test(&bench, directory);
        }
    }
}

/// Fetches another member's entry, and proposes. Returns the hooks that Git has started.
fn hooks_of_some_work(bench: &Bench) -> Vec<String> {
    let trace = bench.path("trace");
    let alice = bench.seat().with("GIT_TRACE", trace.to_str().unwrap());
    let team = &bench.team;
    let bob = team.world.seat("b", team.server.to_str().unwrap());
    bob.join("b");
    bob.ok(&["ask", "storage", "-m", "Where?"]);
    alice.ok(&["propose", "-m", "Work"]);
    let lines = fs::read_to_string(trace).unwrap();
    let is_hook =
        |line: &&str| line.contains("reference-transaction prepar") || line.contains("pre-push");
    lines.lines().filter(is_hook).map(str::to_owned).collect()
}

#[test]
fn no_hook_of_ours_starts_and_the_list_is_marked_as_stale() {
    each_manner(|bench, _| {
        bench.install();
        let mark = bench.git_dir().join("quorum/protected.stale");
        let _ = fs::remove_file(&mark);
        assert_eq!(hooks_of_some_work(bench), [""; 0]);
        assert!(mark.exists());
    });
}

/// A hook that notes which kinds of the ledger's refs it sees.
const RECORDER: &str = "grep -o 'incoming\\|proposal/' >>\"$RAN\"; exit 0\n";

#[test]
fn her_own_hook_sees_the_refs_of_the_ledger() {
    each_manner(|bench, directory| {
        let path = format!("{directory}/reference-transaction");
        bench.put(path, &format!("#!/bin/sh\n{RECORDER}"), 0o755);
        bench.install();
        assert!(!hooks_of_some_work(bench).is_empty());
        assert_eq!(bench.ran(), ["incoming", "proposal/"]);
    });
}

#[test]
fn a_line_that_she_adds_to_our_script_still_runs() {
    for bench in Bench::all() {
        bench.git(&["switch", "-qc", "work"]);
        bench.git(&["commit", "-q", "--allow-empty", "-m", "Work"]);
        let installed = bench.install();
        let script = installed["hooks"][0].as_str().unwrap();
        let text = fs::read_to_string(script).unwrap();
        let edited = text.replacen('\n', "\necho edited >>\"$RAN\"\n", 1);
        bench.put(script, &edited, 0o755);
        hooks_of_some_work(&bench);
        assert_eq!(bench.ran(), ["edited"]);
    }
}

#[test]
#[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
fn her_hooks_in_the_settings_run_too() {
    let bench = Bench::all().remove(0);
    assert!(bench.has_config_hooks);
    bench.git(&["switch", "-qc", "work"]);
    bench.git(&["commit", "-q", "--allow-empty", "-m", "Work"]);
    bench.install();
    bench.hook(".git/hooks/pre-push", "file");
    for (event, command) in [
        ("reference-transaction", "echo refs >>\"$RAN\" #"),
        ("pre-push", "cut -d' ' -f1 >>\"$RAN\" #"),
    ] {
        bench.git(&["config", &format!("hook.her-{event}.event"), event]);
        bench.git(&["config", &format!("hook.her-{event}.command"), command]);
    }
    hooks_of_some_work(&bench);
    assert_eq!(bench.ran(), ["file", "refs", "refs/heads/work"]);
}
