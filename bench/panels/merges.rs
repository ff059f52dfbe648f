//! Replays the merged pull requests of a real project with their real heads, and walks the result.
//!
//! The project must use merge commits, so that each head is a second parent.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use git_quorum_audit::walk::{CommitResult, walk};
use git_quorum_core::id::{EntryId, ObjectFormat, Oid};
use git_quorum_core::ledger::{Receipt, Statement, Tip};
use git_quorum_repository::repo::Objects;
use git_quorum_repository::store::{
    ForgeDraft, MergedOnto, describe_head, merged_onto, receipt_for, request_proposal,
};
use testutils::forge_lab::files::create_repository;
use testutils::forge_lab::{ForgeLab, PROPOSER, TITLE, VOTERS, pull_request, team, tip};
use testutils::lab::Lab;

/// How many of the last merges are replayed.
const MERGES: usize = 200;

fn main() {
    // Cargo itself passes `--bench`.
    for git_dir in std::env::args().skip(1).filter(|it| it != "--bench") {
        measure(Path::new(&git_dir));
    }
}

/// Returns a Git command that reads none of the user's settings.
fn git(git_dir: &Path, args: &[&str]) -> Command {
    let mut command = Command::new("git");
    command
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .env("GIT_CONFIG_NOSYSTEM", "1")
        .env("GIT_DIR", git_dir)
        .args(args);
    command
}

/// A commit of the first-parent line.
struct Commit {
    oid: Oid,
    parents: Vec<Oid>,
    /// Whether it has two parents, and its subject names a number.
    merges_request: bool,
}

/// Returns the first-parent line of `HEAD`, oldest first.
fn first_parent_line(git_dir: &Path) -> Vec<Commit> {
    let args = ["log", "--first-parent", "--reverse", "--format=%H %P:%s"];
    let output = git(git_dir, &args).output().unwrap();
    assert!(
        output.status.success(),
        "no history in {}",
        git_dir.display()
    );
    let mut line = Vec::new();
    for text in String::from_utf8_lossy(&output.stdout).lines() {
        let (ids, subject) = text.split_once(':').unwrap();
        let ids: Vec<Oid> = ids
            .split_whitespace()
            .map(|it| it.parse().unwrap())
            .collect();
        let mut after_signs = subject.split('#').skip(1);
        let names_number = after_signs.any(|it| it.starts_with(|c: char| c.is_ascii_digit()));
        line.push(Commit {
            oid: ids[0],
            parents: ids[1..].to_vec(),
            merges_request: ids.len() == 3 && names_number,
        });
    }
    line
}

fn measure(project: &Path) {
    let line = first_parent_line(project);
    let on_line: BTreeSet<_> = line.iter().map(|commit| commit.oid).collect();
    let merges: Vec<_> = line.iter().filter(|it| it.merges_request).collect();
    let merges = &merges[merges.len().saturating_sub(MERGES)..];

    let directory = tempfile::tempdir().unwrap();
    let git_dir = directory.path();
    let repo = create_repository(git_dir, ObjectFormat::Sha1);
    let source = project.canonicalize().unwrap().join("objects");
    std::fs::write(
        git_dir.join("objects/info/alternates"),
        source.to_str().unwrap(),
    )
    .unwrap();
    let objects = repo.objects().unwrap();
    let mut forge = ForgeLab::new();
    forge.lab = Lab::found("alice", team(&VOTERS, Some(line[0].oid)));
    forge.main = line.last().unwrap().oid;
    println!("{} at {}", project.display(), forge.main);

    let mut behind = 0;
    let mut bad_bases = 0;
    let mut by_hand = 0;
    for (number, merge) in (1..).zip(merges) {
        let [before, head] = [merge.parents[0], merge.parents[1]];
        // An update makes a head with the files of the real merge, on top of the branch.
        let updated = (before, merge.oid);
        let (base, head) = match *repo.merge_bases(before, head).unwrap() {
            [base] if base == before => (base, head),
            [base] if on_line.contains(&base) => {
                if is_merge_of_git(git_dir, &objects, merge) {
                    behind += 1;
                    (base, head)
                } else {
                    by_hand += 1;
                    updated
                }
            }
            _ => {
                bad_bases += 1;
                updated
            }
        };
        replay(&mut forge, &objects, number, merge, (base, head));
    }

    forge.write_to(git_dir);
    let walk = walk(
        &forge.lab.tally,
        &objects,
        &forge.period(),
        Some(forge.main),
    )
    .unwrap();
    let count = |result| {
        let walked = merges.iter().map(|it| walk.commit(it.oid).unwrap());
        walked.filter(|it| it.result == result).count()
    };
    for (what, number) in [
        ("merged requests", merges.len()),
        ("merged while behind the branch", behind),
        ("need an update because of their merge base", bad_bases),
        (
            "need an update because Git does not give their tree",
            by_hand,
        ),
        ("backed", count(CommitResult::Backed)),
        ("merged differently", count(CommitResult::MergedDifferently)),
        ("false gaps", count(CommitResult::Gap)),
    ] {
        println!("  {what:<62} {number:>10}");
    }
}

/// Returns whether Git makes the tree of a merge without help. A forge merges no other request.
fn is_merge_of_git(git_dir: &Path, objects: &Objects, merge: &Commit) -> bool {
    let mut command = git(git_dir, &["merge-tree", "--write-tree"]);
    let output = command
        .args(merge.parents.iter().map(Oid::to_string))
        .output()
        .unwrap();
    let tree = objects.tree_of(merge.oid).unwrap().to_string();
    output.status.success() && output.stdout.starts_with(tree.as_bytes())
}

/// Signs what honest tools sign for one request, including a follow-up if it needs one.
fn replay(
    forge: &mut ForgeLab,
    objects: &Objects,
    number: u64,
    merge: &Commit,
    (base, head): (Oid, Oid),
) {
    let before = merge.parents[0];
    let head = describe_head(objects, head, base).unwrap();
    let id = propose(forge, objects, number, (base, head.tree), None);
    let tip = Tip {
        head: Some(head),
        proposal: Some(id),
        ..tip(before)
    };
    forge.decide_with(id, Some(tip));
    let receipt = receipt_for(&forge.lab.tally, objects, id, merge.oid)
        .unwrap()
        .unwrap();
    forge.record(receipt);

    let tree = objects.tree_of(merge.oid).unwrap();
    let change = forge.lab.tally.ref_change(id).unwrap();
    match merged_onto(objects, change, before).unwrap() {
        MergedOnto::Tree(merged) if merged == tree => return,
        MergedOnto::Conflict(files) => {
            let paths: Vec<_> = files
                .iter()
                .map(|it| String::from_utf8_lossy(&it.path))
                .collect();
            println!("  {} conflicts in {}", merge.oid.short(), paths.join(", "));
        }
        _ => println!("  {} has another tree", merge.oid.short()),
    }
    let follow_up = propose(forge, objects, number, (before, tree), Some(receipt));
    forge.decide(follow_up);
}

fn propose(
    forge: &mut ForgeLab,
    objects: &Objects,
    number: u64,
    (from, tree): (Oid, Oid),
    receipt: Option<Receipt>,
) -> EntryId {
    let period = forge.period();
    let draft = ForgeDraft::new(&period, forge.charter(), from, TITLE, "");
    let change = request_proposal(&forge.lab.tally, objects, draft, tree).unwrap();
    let mut statements = vec![Statement::Propose(change), pull_request(number).into()];
    statements.extend(receipt.map(Statement::from));
    forge.say(PROPOSER, statements)
}
