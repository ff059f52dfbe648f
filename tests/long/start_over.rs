//! `docs/guides/leave.md` removes a mistaken ledger as it says, and another one can be created.

use std::path::Path;

use testutils::session::{Step, page, run, steps};
use testutils::test_dir::TestDir;

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// A server with a ledger that protects the wrong branch. Alice has created it.
const MISTAKE: &str = "
git init --quiet --bare --initial-branch main server.git
git clone --quiet server.git alice
(cd alice && git commit --quiet --allow-empty -m Begin && git push --quiet origin HEAD:main)
for name in bob carol dave; do git clone --quiet server.git $name; done
for name in alice bob carol dave; do git quorum keygen $name --dir keys; done
";

/// Runs a script, which must succeed, in a directory below this one. Returns what it printed.
fn succeed(directory: &Path, place: &str, script: &str) -> String {
    let outcome = run(directory, &format!("cd {place}\n{script}"));
    assert!(outcome.succeeded, "{place}: {script}\n{}", outcome.output);
    outcome.output
}

/// Alice creates a ledger that protects this branch.
fn found(directory: &Path, branch: &str) -> String {
    let mut script = format!("git quorum init --as alice --key ../keys/alice --protect {branch}");
    for name in MEMBERS {
        script += &format!(" --member {name}=../keys/{name}.pub");
    }
    succeed(directory, "alice", &script)
}

fn join(directory: &Path, members: &[&str]) {
    for name in members {
        let script = format!("git quorum join --as {name} --key ../keys/{name}");
        succeed(directory, name, &script);
    }
}

/// Makes a mistake, lets these members join, removes the ledger as the page says, and creates
/// another one that everybody can use.
fn start_over(joined: &[&str], gate: bool) {
    let page = page("docs/guides/leave.md");
    let (_, for_teams) = page.split_once("## If you are a team").unwrap();
    let page = steps(for_teams);
    let [forget, delete, remove_with_gate] = &page[..] else {
        panic!("the page has three blocks");
    };
    let temporary = TestDir::new();
    let directory = temporary.path();
    succeed(directory, ".", MISTAKE);
    let said = found(directory, "nope");
    assert!(
        said.contains("refs/heads/nope is protected, but no such ref"),
        "{said}"
    );
    if gate {
        succeed(directory, "server.git", "git quorum install --server");
    }
    join(directory, joined);
    let run_step = |place: &str, step: &Step| succeed(directory, place, &step.script);
    for name in [&["alice"], joined].concat() {
        run_step(name, forget);
    }
    if gate {
        run_step("server.git", remove_with_gate);
    } else {
        run_step("alice", delete);
    }
    let said = found(directory, "main");
    assert!(
        said.contains("git --git-dir=. quorum install --server"),
        "{said}"
    );
    assert!(!said.contains("no such ref"), "{said}");
    succeed(
        directory,
        "server.git",
        "git quorum install --server && git quorum doctor",
    );
    join(directory, &MEMBERS[1..]);
    succeed(directory, "bob", "git quorum verify");
}

#[test]
fn a_ledger_that_nobody_joined_is_removed_and_founded_again() {
    start_over(&[], false);
}

#[test]
fn a_ledger_with_members_is_removed_and_founded_again() {
    start_over(&["bob", "carol"], false);
}

#[test]
fn a_ledger_behind_a_gate_is_removed_and_founded_again() {
    start_over(&["bob"], true);
}
