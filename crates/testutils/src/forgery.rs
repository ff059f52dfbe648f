//! What a faulty member makes without its tool.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{CheckReport, RefProposal, Statement};
use git_quorum_repository::repo::Objects;

/// Stores the commit that renews a proposal on `from`, but with the files of the commit `files`.
pub fn merge_like(
    objects: &Objects,
    id: EntryId,
    first: &RefProposal,
    from: Oid,
    files: Oid,
) -> Oid {
    let tree = objects.tree_of(files).unwrap();
    let time = objects.commit_time(from).unwrap() + 1;
    let who = format!("git-quorum <renewal@git-quorum.invalid> {time} +0000");
    let (to, title) = (first.to.unwrap(), &first.title);
    let raw = format!(
        "tree {tree}\nparent {from}\nparent {to}\nauthor {who}\ncommitter {who}\n\n\
         Merge: {title}\n\nProposal: {id}\n"
    );
    objects.write_commit(raw.as_bytes()).unwrap()
}

/// Reports that the check `tests` has passed.
pub fn tests_pass(proposal: EntryId) -> Statement {
    Statement::Check(CheckReport {
        evidence: vec![],
        log: None,
        name: "tests".parse().unwrap(),
        passed: true,
        proposal,
        text: String::new(),
    })
}
