//! What the hooks of a clone cost for refs that nobody protects.

use std::io::Write as _;
use std::path::Path;
use std::process::Stdio;

use serde_json::Value;
use testutils::fixtures::install::bench::Bench;

/// Runs a hook for the move of an ordinary ref, where no program can be found. Returns what it
/// says.
fn answer(bench: &Bench, hook: &Path, state: &str) -> String {
    let mut command = bench.team.world.command(hook, &bench.dir);
    command.arg(state).env("PATH", "/nowhere");
    let piped = command.stdin(Stdio::piped()).stderr(Stdio::piped());
    let mut child = piped.spawn().unwrap();
    let line = format!(
        "{} {} refs/remotes/origin/x\n",
        "0".repeat(40),
        "1".repeat(40)
    );
    let mut stdin = child.stdin.take().unwrap();
    // A hook that needs no input may have ended already.
    let _ = stdin.write_all(line.as_bytes());
    drop(stdin);
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success(), "{state}: {output:?}");
    String::from_utf8(output.stderr).unwrap()
}

fn script(installed: &Value) -> &Path {
    let hooks = installed["hooks"].as_array().unwrap();
    let paths = hooks.iter().map(|hook| Path::new(hook.as_str().unwrap()));
    let mut found = paths.filter(|path| path.ends_with("reference-transaction"));
    found.next().unwrap()
}

#[test]
fn for_ordinary_refs_the_hook_starts_no_process() {
    for bench in Bench::all() {
        for path in ["", ".husky"] {
            if !path.is_empty() {
                bench.hook(".husky/pre-push", "theirs");
                bench.git(&["config", "core.hooksPath", path]);
            }
            let installed = bench.install();
            for state in ["preparing", "prepared", "committed"] {
                let said = answer(&bench, script(&installed), state);
                assert_eq!(said, "", "{path:?}, {state}");
            }
        }
    }
}

#[test]
fn an_atomic_fetch_is_recommended_where_git_starts_hooks_for_each_ref() {
    for bench in Bench::all() {
        let body = "#!/bin/sh\ncat >/dev/null\ntest \"$1\" != prepared || echo x >>\"$RAN\"\n";
        bench.put(".git/hooks/reference-transaction", body, 0o755);
        let server = &bench.team.server;
        for name in ["one", "two", "three"] {
            let args = ["branch", name, "main"];
            bench.team.world.git(server, &args);
        }
        let _ = std::fs::remove_file(bench.path("ran"));
        let branches = "refs/heads/*:refs/remotes/origin/*";
        bench.git(&["fetch", "-q", "origin", branches]);
        let ran = std::fs::read_to_string(bench.path("ran")).unwrap();
        let (_, noted) = bench.noted(&["install"]);
        let is_recommended = noted.contains("git fetch --atomic");
        assert_eq!(is_recommended, ran.lines().count() >= 3, "{ran}{noted}");
    }
}
