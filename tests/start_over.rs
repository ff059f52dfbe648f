//! `docs/guides/leave.md` removes a mistaken ledger as it says, and another one can be founded.

use std::path::Path;

use crate::session::{Step, empty_folder, page, run, steps};

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// A server with a ledger that protects the wrong branch. Alice has founded it.
const MISTAKE: &str = "
git init --quiet --bare --initial-branch main server.git
git clone --quiet server.git alice
(cd alice && git commit --quiet --allow-empty -m Begin && git push --quiet origin HEAD:main)
for name in bob carol dave; do git clone --quiet server.git $name; done
for name in alice bob carol dave; do git quorum keygen $name --dir keys; done
";

/// Runs a script, which must succeed, in a folder below this one. Returns what it printed.
fn succeed(folder: &Path, place: &str, script: &str) -> String {
    let outcome = run(folder, &format!("cd {place}\n{script}"));
    assert!(outcome.succeeded, "{place}: {script}\n{}", outcome.output);
    outcome.output
}

/// Alice founds a ledger that protects this branch.
fn found(folder: &Path, branch: &str) -> String {
    let mut script = format!("git quorum init --as alice --key ../keys/alice --protect {branch}");
    for name in MEMBERS {
        script += &format!(" --member {name}=../keys/{name}.pub");
    }
    succeed(folder, "alice", &script)
}

fn join(folder: &Path, members: &[&str]) {
    for name in members {
        let script = format!("git quorum join --as {name} --key ../keys/{name}");
        succeed(folder, name, &script);
    }
}

/// Makes a mistake, lets these members join, removes the ledger as the page says, and founds another
/// one that everybody can use.
fn start_over(joined: &[&str], gate: bool) {
    let page = page("docs/guides/leave.md");
    let (_, for_teams) = page.split_once("## If you are a team").unwrap();
    let page = steps(for_teams);
    let [forget, delete, remove_with_gate] = &page[..] else {
        panic!("the page has three blocks");
    };
    let temporary = empty_folder();
    let folder = temporary.path();
    succeed(folder, ".", MISTAKE);
    let said = found(folder, "nope");
    assert!(
        said.contains("refs/heads/nope is protected, but no such ref"),
        "{said}"
    );
    if gate {
        succeed(folder, "server.git", "git quorum install --server");
    }
    join(folder, joined);
    let run_step = |place: &str, step: &Step| succeed(folder, place, &step.script);
    for name in [&["alice"], joined].concat() {
        run_step(name, forget);
    }
    if gate {
        run_step("server.git", remove_with_gate);
    } else {
        run_step("alice", delete);
    }
    let said = found(folder, "main");
    assert!(said.contains("git quorum install --server"), "{said}");
    assert!(!said.contains("no such ref"), "{said}");
    succeed(
        folder,
        "server.git",
        "git quorum install --server && git quorum doctor",
    );
    join(folder, &MEMBERS[1..]);
    succeed(folder, "bob", "git quorum sync && git quorum verify");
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
