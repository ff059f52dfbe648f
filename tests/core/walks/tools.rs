//! Tests what tools compute from objects: proposals, heads, merges and receipts.

use git_quorum_audit::{Backing, Location, audit_ref};
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Receipt;
use git_quorum_repository::store::{
    ForgeDraft, MergedOnto, brings_merge_commit, describe_head, local_proposal, merged_onto,
    receipt_for, request_proposal,
};
use testutils::forge_lab::git_objects::Edits;
use testutils::forge_lab::{ForgeLab, HONEST, LIAR, Request, TITLE, main_branch, tip};

use super::Repository;

const ONE: Edits<'static> = &[("one", "1\n")];
const TWO: Edits<'static> = &[("two", "2\n")];

#[test]
fn proposals_have_the_bytes_and_digests_of_the_specification() {
    let mut forge = ForgeLab::new();
    let commit = forge.commit_on(forge.start, &[("lines", ""), ("d/new", "text\n")]);
    let second = forge.commit_on(commit, ONE);
    let tree = forge.objects.tree_of(commit);
    let objects_here = Repository::of(&forge);
    let objects = objects_here.objects();
    let synthetic = forge.synthetic_proposal(forge.start, tree);
    let tally = &forge.lab.tally;
    let period = forge.period();
    let draft = ForgeDraft::new(&period, forge.charter(), forge.start, TITLE, "");
    assert_eq!(
        request_proposal(tally, &objects, draft, tree).unwrap(),
        synthetic
    );
    let local = local_proposal(tally, &objects, draft, commit).unwrap();
    assert_eq!(local, forge.proposal_of(commit));
    assert!(local_proposal(tally, &objects, draft, second).is_err());
}

#[test]
fn a_merge_names_its_conflicts_and_writes_no_object() {
    let mut forge = ForgeLab::new();
    let request = forge.open(&[("lines", "one\n2\n3\n4\n5\n")]);
    let clean = forge.commit_on(forge.start, &[("lines", "1\n2\n3\n4\nfive\n")]);
    let conflicting = forge.commit_on(forge.start, &[("lines", "uno\n2\n3\n4\n5\n")]);
    let repository = Repository::of(&forge);
    let objects = repository.objects();
    let change = forge.lab.tally.ref_change(request.id).unwrap();

    let files = forge
        .objects
        .edited(clean, &[("lines", "one\n2\n3\n4\nfive\n")]);
    let tree = forge.objects.store_tree(&files);
    assert_eq!(
        merged_onto(&objects, change, clean).unwrap().tree(),
        Some(tree)
    );
    assert!(!objects.contains(tree).unwrap());
    let Ok(MergedOnto::Conflict(files)) = merged_onto(&objects, change, conflicting) else {
        panic!("both sides change the first line");
    };
    assert_eq!(files[0].path, b"lines");
}

#[test]
fn an_updated_head_keeps_its_authors_and_brings_a_merge_commit() {
    let mut forge = ForgeLab::new();
    let mut request = forge.open_from(forge.start, &[ONE, TWO]);
    let first = request.head.clone();
    let merged = forge.open(&[("other", "text\n")]);
    forge.merge(&merged);
    forge.update(&mut request);
    let behind_merge = forge.commit_on(forge.main, ONE);
    let repository = Repository::of(&forge);
    let objects = repository.objects();
    for (head, base, brings_merge) in [
        (first, forge.start, false),
        (request.head, forge.main, true),
    ] {
        assert_eq!(
            repository
                .repo
                .merge_bases(head.commit, forge.main)
                .unwrap(),
            [base]
        );
        let found = brings_merge_commit(&objects, head.commit, forge.main);
        assert_eq!(found.unwrap(), brings_merge);
        assert_eq!(describe_head(&objects, head.commit, base).unwrap(), head);
    }
    assert!(!brings_merge_commit(&objects, behind_merge, forge.main).unwrap());
}

#[test]
fn a_head_with_more_than_256_commits_lists_no_author() {
    let mut forge = ForgeLab::new();
    let commits: Vec<_> = (0..257).map(|_| forge.push(&[])).collect();
    let repository = Repository::of(&forge);
    let authors = |head| {
        describe_head(&repository.objects(), head, forge.start)
            .unwrap()
            .authors
    };
    assert_eq!(authors(commits[255]).len(), 256);
    assert_eq!(authors(commits[256]), []);
}

#[test]
fn crossed_merges_have_two_merge_bases_and_unrelated_commits_have_none() {
    let mut forge = ForgeLab::new();
    let mut sides = [ONE, TWO].map(|edits| forge.commit_on(forge.start, edits));
    let files = forge.objects.files(forge.start);
    let one = forge.commit(&sides, &files, None);
    let other = forge.commit(&[sides[1], sides[0]], &files, None);
    let unrelated = forge.commit(&[], &files, None);
    let repository = Repository::of(&forge);
    sides.sort();
    assert_eq!(repository.repo.merge_bases(one, other).unwrap(), sides);
    assert_eq!(repository.repo.merge_bases(one, unrelated).unwrap(), []);
    assert!(repository.repo.merge_bases(one, Oid::new([1; 20])).is_err());
}

/// Returns the receipt that a voter finds for the last merge.
fn found_receipt(forge: &ForgeLab, request: &Request) -> Receipt {
    let repository = Repository::of(forge);
    let found = receipt_for(
        &forge.lab.tally,
        &repository.objects(),
        request.id,
        forge.main,
    );
    found.unwrap().unwrap()
}

#[test]
fn a_voter_finds_the_whole_range_of_each_kind_of_merge() {
    for merge in [ForgeLab::squash, ForgeLab::merge, ForgeLab::rebase] {
        let mut forge = ForgeLab::new();
        let request = forge.open_from(forge.start, &[ONE, &[], TWO, &[("three", "3\n")]]);
        forge.clear(&request);
        forge.push(&[("other", "text\n")]);
        let receipt = merge(&mut forge, &request);
        assert_eq!(found_receipt(&forge, &request), receipt);
    }
}

#[test]
fn a_range_begins_no_earlier_than_a_seen_commit() {
    let mut forge = ForgeLab::new();
    let request = forge.open_from(forge.start, &[ONE, TWO]);
    forge.clear(&request);
    let lower = Request {
        commits: request.commits[..1].to_vec(),
        ..request.clone()
    };
    forge.rebase(&lower);
    forge.sign(&HONEST, tip(forge.main));
    let receipt = forge.rebase(&request);
    assert_eq!(found_receipt(&forge, &request), receipt);
}

#[test]
fn an_exact_range_is_preferred_to_a_longer_one() {
    let mut forge = ForgeLab::new();
    let request = forge.open_from(forge.start, &[&[], ONE, TWO]);
    forge.clear(&request);
    let files = forge.objects.edited(forge.start, &[("other", "text\n")]);
    forge.main = forge.commit(&[forge.start], &files, Some(request.commits[0]));
    let receipt = forge.rebase(&request);
    assert_eq!(found_receipt(&forge, &request), receipt);
}

/// Pushes a commit that has the author line of another one.
fn push_as(forge: &mut ForgeLab, original: Oid, edits: Edits<'_>) -> Oid {
    let files = forge.objects.edited(forge.main, edits);
    forge.main = forge.commit(&[forge.main], &files, Some(original));
    forge.main
}

#[test]
fn a_direct_push_with_an_author_line_of_the_request_stays_outside_the_range() {
    // The first push merges with the request. The others conflict with its first commit.
    for pushed in [("bug", "text\n"), ("one", "bug\n"), ("one", "\0")] {
        let mut forge = ForgeLab::new();
        let request = forge.open_from(forge.start, &[ONE, TWO, &[("three", "3\n")]]);
        forge.clear(&request);
        push_as(&mut forge, request.commits[1], &[pushed]);
        let files = forge.objects.files(request.commits[1]);
        let tidied = forge.commit(&[forge.main], &files, Some(request.commits[0]));
        forge.main = tidied;
        forge.rebase(&request);
        assert_eq!(found_receipt(&forge, &request).before, tidied);
    }
}

#[test]
fn a_range_covers_commits_that_the_request_itself_undoes() {
    let mut forge = ForgeLab::new();
    let commits: [Edits<'_>; 4] = [
        &[("lines", "debug\n2\n3\n4\n5\n")],
        &[("lines", "1\n2\n3\n4\n5\n"), ("one", "draft\n")],
        ONE,
        TWO,
    ];
    let request = forge.open_from(forge.start, &commits);
    forge.clear(&request);
    forge.push(&[("other", "text\n")]);
    let receipt = forge.rebase(&request);
    assert_eq!(found_receipt(&forge, &request), receipt);
}

#[test]
fn a_rebase_across_a_rename_gets_its_whole_range() {
    let edited = "one\n2\n3\n4\n5\n";
    let mut forge = ForgeLab::new();
    let request = forge.open_from(forge.start, &[&[("lines", edited)], TWO]);
    forge.clear(&request);
    let renamed = forge.push(&[("lines", ""), ("moved", "1\n2\n3\n4\n5\n")]);
    push_as(&mut forge, request.commits[0], &[("moved", edited)]);
    push_as(&mut forge, request.commits[1], TWO);
    assert_eq!(found_receipt(&forge, &request).before, renamed);
}

#[test]
fn the_authors_in_a_liars_tip_do_not_stretch_a_range() {
    let mut forge = ForgeLab::new();
    let request = forge.cleared(ONE);
    let pushed = forge.push(&[]);
    let receipt = forge.squash(&request);
    let repository = Repository::of(&forge);
    let mut lie = request.clone();
    lie.head = describe_head(&repository.objects(), receipt.after, forge.start).unwrap();
    forge.sign(&[LIAR], forge.tip_for(&lie));
    assert_eq!(found_receipt(&forge, &request).before, pushed);
}

#[test]
fn no_decision_backs_a_value_of_a_forge_branch() {
    let mut forge = ForgeLab::new();
    let request = forge.cleared(ONE);
    let receipt = forge.squash(&request);
    forge.record(receipt);
    let tally = &forge.lab.tally;
    let synthetic = tally.ref_change(request.id).unwrap().to;
    for value in [Some(forge.start), Some(forge.main), synthetic, None] {
        let audit = audit_ref(tally, &main_branch(), Location::Here, value).unwrap();
        assert_ne!(audit.backing, Backing::Backed);
        assert_eq!(audit.decision, None);
    }
}
