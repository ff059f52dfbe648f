//! Walks in which a proposal does not match its objects, or objects are odd, missing or damaged.

use git_quorum_core::id::{Digest, Oid};
use git_quorum_core::ledger::{Receipt, Statement};
use testutils::forge_lab::{ForgeLab, PROPOSER, Request, pull_request};

use super::Is::{Backed, Checked, Intermediate, OpenGap};
use super::{FIRST_LINE, FITS, LAST_LINE, ONE, TWO, Walks};

const DIFFERS: &str = "PROPOSAL_DIFFERS";

pub fn add(walks: &mut Walks) {
    wrong_from(walks);
    false_proposals(walks);
    own_commits(walks);
    unreadable_objects(walks);
    odd_commits(walks);
    trees_without_digest(walks);
}

/// Clears and squashes a request, and signs the receipt.
fn land(forge: &mut ForgeLab, request: &Request) -> Receipt {
    forge.clear(request);
    let receipt = forge.squash(request);
    forge.sign(&["alice"], receipt);
    receipt
}

/// Stores a commit again with one replacement in its bytes.
fn altered(forge: &mut ForgeLab, commit: Oid, old: &str, new: &str) -> Oid {
    let raw = forge.objects.text(commit).replacen(old, new, 1);
    forge.objects.store("commit", raw.into_bytes())
}

fn wrong_from(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let earlier = forge.cleared(ONE);
    let first = forge.merge(&earlier);
    forge.sign(&["alice"], first);
    let request = forge.open_from(earlier.head.commit, &[TWO]);
    let second = land(&mut forge, &request);
    walks
        .add(
            "from-second-parent",
            &forge,
            "A proposal starts behind a second parent.",
        )
        .expect(
            &[Checked, OpenGap],
            &[(first, FITS), (second, "WRONG_FROM")],
        );

    let mut forge = ForgeLab::new();
    let request = forge.open_from(forge.objects.parents(forge.start)[0], &[ONE]);
    let receipt = land(&mut forge, &request);
    walks
        .add(
            "from-before-start",
            &forge,
            "A proposal starts before `start`.",
        )
        .expect(&[OpenGap], &[(receipt, "WRONG_FROM")]);
}

fn false_proposals(walks: &mut Walks) {
    let other = Digest::new([1; 32]);
    for field in ["change", "state", "title"] {
        let mut forge = ForgeLab::new();
        let request = forge.open_with(forge.main, &[ONE], |change, _| match field {
            "change" => change.change = other,
            "state" => change.state = other,
            _ => change.title = "Another title".to_owned(),
        });
        let receipt = land(&mut forge, &request);
        let about = format!("The `{field}` of a proposal is not that of its commit.");
        walks
            .add(&format!("wrong-{field}"), &forge, &about)
            .expect(&[OpenGap], &[(receipt, DIFFERS)]);
    }

    let mut forge = ForgeLab::new();
    let pushed = forge.push(TWO);
    forge.main = altered(&mut forge, pushed, "> 3 +0000\n\n", ">\n\n");
    let request = forge.open(ONE);
    let receipt = land(&mut forge, &request);
    walks
        .add(
            "from-without-time",
            &forge,
            "The `from` of a proposal has no committer's time.",
        )
        .expect(&[OpenGap, OpenGap], &[(receipt, DIFFERS)]);
}

/// Adds walks in which the proposal has the head's own commit, and no synthetic one.
fn own_commits(walks: &mut Walks) {
    for (name, parents, names_request, result, code) in [
        ("local-change", 1, false, Checked, FITS),
        ("local-change-with-two-parents", 2, false, OpenGap, DIFFERS),
        ("request-with-own-commit", 1, true, OpenGap, DIFFERS),
    ] {
        let mut forge = ForgeLab::new();
        let mut request = forge.open(ONE);
        let files = forge.objects.files(request.head.commit);
        let root = forge.objects.parents(forge.start)[0];
        let commit = forge.commit(&[forge.start, root][..parents], &files, None);
        let mut statements = vec![Statement::Propose(forge.proposal_of(commit))];
        if names_request {
            statements.push(pull_request(request.number).into());
        }
        request.id = forge.say(PROPOSER, statements);
        let receipt = land(&mut forge, &request);
        let about = "Only a local change may keep its own commit, which must have one parent.";
        walks
            .add(name, &forge, about)
            .expect(&[result], &[(receipt, code)]);
    }
}

fn unreadable_objects(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let request = forge.cleared(LAST_LINE);
    forge.push(FIRST_LINE);
    let receipt = forge.squash(&request);
    forge.sign(&["alice"], receipt);
    let to = forge.lab.tally.ref_change(request.id).unwrap().to.unwrap();
    let [of_branch, of_proposal] = [FIRST_LINE, LAST_LINE].map(|edits| {
        let text = edits[0].1;
        forge.objects.store("blob", text.into())
    });
    let expected = [(receipt, DIFFERS)];

    for (name, oid) in [("to", to), ("blob-of-proposal", of_proposal)] {
        let about = "An object that only the proposal reaches is missing.";
        let vector = walks.add(&format!("missing-{name}"), &forge, about);
        vector.expect(&[OpenGap, OpenGap], &expected);
        vector.objects.all.remove(&oid).unwrap();

        let about = "An object that only the proposal reaches does not match its name.";
        let vector = walks.add(&format!("corrupt-{name}"), &forge, about);
        vector.expect(&[OpenGap, OpenGap], &expected);
        vector.objects.all.get_mut(&oid).unwrap().raw.push(b'\n');
    }

    let about = "A blob of `before` that the merge needs is missing.";
    let vector = walks.add("missing-blob-of-branch", &forge, about);
    vector.objects.all.remove(&of_branch).unwrap();

    let about = "A blob of `before` that the merge needs does not match its name.";
    let vector = walks.add("corrupt-blob-of-branch", &forge, about);
    vector
        .objects
        .all
        .get_mut(&of_branch)
        .unwrap()
        .raw
        .push(b'\n');

    let vector = walks.add(
        "missing-commit",
        &forge,
        "A commit of the branch is missing.",
    );
    vector.objects.all.remove(&receipt.before).unwrap();

    let mut forge = ForgeLab::new();
    let request = forge.open(ONE);
    land(&mut forge, &request);
    let shared = forge.objects.store("blob", ONE[0].1.into());
    let about = "A blob that both the proposal and the branch reach is missing.";
    let vector = walks.add("missing-shared-blob", &forge, about);
    vector.objects.all.remove(&shared).unwrap();
}

fn odd_commits(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let request = forge.open_from(forge.main, &[ONE, TWO]);
    forge.clear(&request);
    let mut receipt = forge.rebase(&request);
    let line = format!("parent {}\ncommitter ", request.head.commit);
    forge.main = altered(&mut forge, receipt.after, "committer ", &line);
    receipt.after = forge.main;
    forge.sign(&["alice"], receipt);
    let about =
        "A `parent` line follows the author. The commit has one parent and an author digest.";
    walks
        .add("late-parent-line", &forge, about)
        .expect(&[Intermediate, Checked], &[(receipt, FITS)]);

    let mut forge = ForgeLab::new();
    let pushed = forge.push(ONE);
    forge.main = altered(&mut forge, pushed, "author ", "parent none\nauthor ");
    let vector = walks.add(
        "bad-parent-line",
        &ForgeLab::new(),
        "A `parent` line has no object id.",
    );
    vector.value = Some(forge.main);
    vector.objects = forge.objects;
}

fn trees_without_digest(walks: &mut Walks) {
    let deep = format!("{}file", "d/".repeat(128));
    for (name, path) in [("malformed-tree", "bad/.git"), ("deep-tree", &deep)] {
        let mut forge = ForgeLab::new();
        let request = forge.cleared(ONE);
        forge.push(&[(path, "text\n")]);
        let receipt = forge.squash(&request);
        forge.sign(&["alice"], receipt);
        let about = "A push has no change digest, so an earlier clearance does not merge onto it.";
        walks
            .add(name, &forge, about)
            .expect(&[OpenGap, OpenGap], &[(receipt, "TREE_DIFFERS")]);
    }

    let mut forge = ForgeLab::new();
    forge.push(&[("bad/.git", "text\n")]);
    let request = forge.cleared(ONE);
    forge.push(TWO);
    let receipt = forge.squash(&request);
    forge.sign(&["alice"], receipt);
    let about = "A malformed tree that is the same on all sides is not examined.";
    walks
        .add("malformed-tree-unchanged", &forge, about)
        .expect(&[OpenGap, OpenGap, Backed], &[(receipt, FITS)]);
}
