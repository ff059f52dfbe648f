//! Walks with squashes, merge commits and rebases, and with tips and receipts that do not fit.

use git_quorum_core::id::{Digest, ObjectFormat, Oid};
use git_quorum_core::ledger::Receipt;
use serde_json::json;
use testutils::forge_lab::{ForgeLab, HONEST, LIAR, Request, VOTERS, team, tip};
use testutils::lab::{approve, edited};

use super::Is::{Backed, Checked, Intermediate, OpenGap};
use super::{FIRST_LINE, FITS, LAST_LINE, NOT_ONE, ONE, TWO, Walks};

pub fn add(walks: &mut Walks) {
    single_commits(walks);
    rebases(walks);
    repeated_changes(walks);
    false_receipts(walks);
    late_tips(walks);
    other_commits(walks);
    many_receipts(walks);
}

/// Decides a charter that differs only in an account.
pub fn next_charter(forge: &mut ForgeLab) {
    let accounts = json!([{"account": "2", "member": "bob"}]);
    forge.change_charter(edited(forge.charter(), "/forge/accounts", accounts));
}

fn single_commits(walks: &mut Walks) {
    type Method = fn(&mut ForgeLab, &Request) -> Receipt;
    let methods: [(&str, Method); 2] = [
        ("squash", ForgeLab::squash),
        ("merge-commit", ForgeLab::merge),
    ];
    for (name, merge) in methods {
        let mut forge = ForgeLab::new();
        let first = forge.cleared(FIRST_LINE);
        let first = merge(&mut forge, &first);
        forge.sign(&["alice"], first);
        walks
            .add(name, &forge, "A request is merged onto its merge base.")
            .expect(&[Checked], &[(first, FITS)]);

        let mut request = forge.open_from(forge.start, &[LAST_LINE]);
        forge.clear(&request);
        let mut behind = forge.clone();
        let second = merge(&mut behind, &request);
        behind.sign(&["alice"], second);
        let about = "A request is merged after a change to other lines of its file.";
        walks
            .add(&format!("{name}-behind"), &behind, about)
            .expect(&[Checked, Backed], &[(first, FITS), (second, FITS)]);

        forge.update(&mut request);
        forge.sign(&HONEST, forge.tip_for(&request));
        let second = merge(&mut forge, &request);
        forge.sign(&["alice"], second);
        let about = "The head is updated from the branch, and gets new tips before the merge.";
        walks
            .add(&format!("{name}-updated"), &forge, about)
            .expect(&[Checked, Checked], &[(first, FITS), (second, FITS)]);
    }

    let mut forge = ForgeLab::under(ObjectFormat::Sha256, |start| team(&VOTERS, Some(start)));
    let request = forge.cleared(LAST_LINE);
    forge.push(FIRST_LINE);
    let receipt = forge.squash(&request);
    forge.sign(&["alice"], receipt);
    walks
        .add(
            "squash-sha256",
            &forge,
            "Lines are merged in a SHA-256 repository.",
        )
        .expect(&[OpenGap, Backed], &[(receipt, FITS)]);
}

/// Opens a request with three commits, each of which adds a file.
fn three_commits(forge: &mut ForgeLab) -> Request {
    forge.open_from(forge.main, &[ONE, TWO, &[("three", "3\n")]])
}

fn parent(forge: &ForgeLab, commit: Oid) -> Oid {
    forge.objects.parents(commit)[0]
}

fn rebases(walks: &mut Walks) {
    let results = [Intermediate, Intermediate, Checked];
    let mut forge = ForgeLab::new();
    let request = three_commits(&mut forge);
    forge.clear(&request);
    let mut with_other = forge.clone();
    let whole = forge.rebase(&request);
    forge.sign(&["alice"], whole);
    let second = parent(&forge, whole.after);
    walks
        .add("rebase", &forge, "A request of three commits is rebased.")
        .expect(&results, &[(whole, FITS)])
        .at(forge.start, true)
        .at(second, false)
        .at(whole.after, true)
        .at(request.head.commit, false);

    let last = Receipt {
        before: second,
        ..whole
    };
    forge.sign(&[LIAR], last);
    let about = "The liar signs a fitting receipt for the last commit of a rebase.";
    walks
        .add("rebase-last-commit", &forge, about)
        .expect(&results, &[(whole, FITS), (last, FITS)]);

    let other = with_other.cleared(ONE);
    let whole = with_other.rebase(&request);
    let first = Receipt {
        after: parent(&with_other, parent(&with_other, whole.after)),
        before: whole.before,
        proposal: other.id,
    };
    with_other.sign(&[LIAR], first);
    with_other.sign(&["alice"], whole);
    let about = "The liar claims the first commit of a rebase for another request.";
    walks
        .add("rebase-first-commit", &with_other, about)
        .expect(&results, &[(whole, FITS), (first, FITS)]);
    let later = with_other.squash(&other);
    with_other.sign(&["alice"], later);
    let about = "The request for which the liar has claimed a commit is merged later.";
    walks
        .add("rebase-first-commit-merged", &with_other, about)
        .expect(
            &[Intermediate, Intermediate, Checked, Backed],
            &[(whole, FITS), (first, FITS), (later, FITS)],
        );

    let mut forge = ForgeLab::new();
    let request = forge.open_from(forge.main, &[ONE, &[], TWO]);
    forge.clear(&request);
    let receipt = forge.rebase(&request);
    forge.sign(&["alice"], receipt);
    walks
        .add(
            "rebase-dropped-commit",
            &forge,
            "A rebase drops one of three commits.",
        )
        .expect(&[Intermediate, Checked], &[(receipt, FITS)]);
}

fn repeated_changes(walks: &mut Walks) {
    for (name, edits) in [("same-change-twice", ONE), ("empty-change-twice", &[])] {
        let mut forge = ForgeLab::new();
        let requests = [forge.cleared(edits), forge.cleared(edits)];
        let receipts = requests.map(|request| {
            let receipt = forge.squash(&request);
            forge.record(receipt);
            (receipt, FITS)
        });
        let about = "Two requests with equal files are merged one after the other.";
        walks
            .add(name, &forge, about)
            .expect(&[Checked, Checked], &receipts);
    }
}

fn false_receipts(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    forge.push(ONE);
    walks
        .add(
            "direct-push",
            &forge,
            "A commit is pushed without a request.",
        )
        .expect(&[OpenGap], &[]);

    let mut forge = ForgeLab::new();
    let request = forge.cleared(TWO);
    let mut merged = forge.clone();
    let receipt = forge.merge_as(&request, ONE);
    forge.sign(&[LIAR], receipt);
    walks
        .add(
            "direct-push-with-receipt",
            &forge,
            "The liar signs a receipt for a push.",
        )
        .expect(&[OpenGap], &[(receipt, "TREE_DIFFERS")]);

    let receipt = Receipt {
        after: request.head.commit,
        ..merged.merge(&request)
    };
    let backwards = Receipt {
        after: merged.start,
        before: merged.main,
        ..receipt
    };
    merged.say(LIAR, vec![receipt.into(), backwards.into()]);
    let about = "One receipt ends behind a second parent, and one goes backwards.";
    walks.add("side-branch", &merged, about).expect(
        &[OpenGap],
        &[(receipt, "NOT_ON_BRANCH"), (backwards, "NOT_ON_BRANCH")],
    );

    let mut forge = ForgeLab::new();
    let request = forge.open(ONE);
    forge.sign(&HONEST, approve(request.id));
    forge.sign(&HONEST, forge.tip_for(&request));
    let receipt = forge.squash(&request);
    forge.sign(&["alice"], receipt);
    walks
        .add(
            "undecided",
            &forge,
            "A proposal has approvals and tips, and no decision.",
        )
        .expect(&[OpenGap], &[(receipt, "NOT_CLEARED")]);
}

fn late_tips(walks: &mut Walks) {
    let mut decided = ForgeLab::new();
    let request = decided.open(ONE);
    decided.decide(request.id);
    let early = decided.tip_for(&request);

    let mut late = decided.clone();
    late.sign(&["alice", "bob"], early.clone());
    let receipt = late.squash(&request);
    late.say("carol", vec![late.tip_for(&request).into(), receipt.into()]);
    walks
        .add(
            "tip-after-merge",
            &late,
            "The third tip comes after the merge.",
        )
        .expect(&[OpenGap], &[(receipt, "CLEARED_LATE")]);

    let mut repeated = decided.clone();
    repeated.sign(&[LIAR; 3], early.clone());
    let mut split = decided.clone();
    split.sign(&["alice", "bob"], early.clone());
    next_charter(&mut split);
    split.sign(&HONEST, approve(request.id));
    split.sign(&["carol"], early.clone());
    for (name, mut forge, about) in [
        (
            "tips-of-one-voter",
            repeated,
            "One voter signs a tip three times.",
        ),
        (
            "tips-under-two-charters",
            split,
            "Three tips are split between two charters.",
        ),
    ] {
        let receipt = forge.squash(&request);
        forge.sign(&["alice"], receipt);
        walks
            .add(name, &forge, about)
            .expect(&[OpenGap], &[(receipt, "CLEARED_LATE")]);
    }

    let mut forge = decided;
    forge.sign(&HONEST, early.clone());
    let mut unplaced = early;
    unplaced.commit = request.head.commit;
    forge.sign(&[LIAR], unplaced);
    let receipt = forge.squash(&request);
    forge.sign(&["alice"], receipt);
    walks
        .add(
            "tip-without-position",
            &forge,
            "The liar's tip names no commit of the branch.",
        )
        .expect(&[Checked], &[(receipt, FITS)]);
}

fn other_commits(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let request = forge.cleared(TWO);
    forge.push(ONE);
    forge.push(NOT_ONE);
    let receipt = forge.squash(&request);
    let stretched = Receipt {
        before: forge.start,
        ..receipt
    };
    forge.sign(&[LIAR], stretched);
    forge.sign(&["alice"], receipt);
    let about = "The liar's receipt stretches over a push and its revert.";
    walks.add("stretched-receipt", &forge, about).expect(
        &[OpenGap, OpenGap, Checked],
        &[(receipt, FITS), (stretched, "OTHER_COMMITS")],
    );

    let mut forge = ForgeLab::new();
    let request = forge.open_from(forge.main, &[ONE, TWO]);
    forge.clear(&request);
    let mut repeated = forge.clone();
    let unreviewed = forge.objects.edited(forge.main, FIRST_LINE);
    let cleared = forge.objects.files(request.head.commit);
    let pushed = forge.commit(&[forge.main], &unreviewed, Some(request.commits[0]));
    let after = forge.commit(&[pushed], &cleared, Some(request.commits[1]));
    let receipt = forge.move_for(&request, after);
    forge.sign(&[LIAR], receipt);
    forge.sign(&HONEST, tip(pushed));
    let about = "A push that voters have seen copies an author line of a request.";
    walks
        .add("seen-commit-in-range", &forge, about)
        .expect(&[OpenGap, OpenGap], &[(receipt, "OTHER_COMMITS")]);

    let pushed = repeated.commit(&[repeated.main], &unreviewed, Some(request.commits[1]));
    let after = repeated.commit(&[pushed], &cleared, Some(request.commits[1]));
    let receipt = repeated.move_for(&request, after);
    repeated.sign(&[LIAR], receipt);
    let about = "A range has an author line twice, which the tips list once.";
    walks
        .add("author-line-twice", &repeated, about)
        .expect(&[OpenGap, OpenGap], &[(receipt, "OTHER_COMMITS")]);

    let mut forge = ForgeLab::new();
    let request = three_commits(&mut forge);
    forge.decide(request.id);
    let mut lie = request.clone();
    lie.head.authors = vec![Digest::new([1; 32])];
    forge.sign(&[LIAR], forge.tip_for(&lie));
    let early = forge.tip_for(&request);
    forge.sign(&["alice", "bob"], early.clone());
    let receipt = forge.rebase(&request);
    forge.sign(&["alice"], receipt);
    walks
        .add(
            "false-authors",
            &forge,
            "One of three tips for a rebase has false authors.",
        )
        .expect(&[OpenGap; 3], &[(receipt, "OTHER_COMMITS")]);
    forge.sign(&["carol"], early);
    walks
        .add(
            "false-authors-fourth-tip",
            &forge,
            "A fourth tip has the true authors.",
        )
        .expect(&[Intermediate, Intermediate, Checked], &[(receipt, FITS)]);
}

fn many_receipts(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let request = forge.cleared(ONE);
    let receipt = forge.squash(&request);
    let [a, b, c, fifth] = [1, 2, 3, 4].map(|byte| Receipt {
        before: Oid::new([byte; 20]),
        ..receipt
    });
    let four = [receipt, a, b, c, a];
    forge.say(LIAR, four.map(Into::into).to_vec());
    let mut expected = vec![(receipt, FITS)];
    expected.extend([a, b, c].map(|it| (it, "NOT_ON_BRANCH")));
    let about = "The liar names four ranges for one proposal, and one of them twice.";
    walks
        .add("four-ranges", &forge, about)
        .expect(&[Checked], &expected);

    forge.sign(&[LIAR], fifth);
    let mut expected = [receipt, a, b, c, fifth].map(|it| (it, "IGNORED"));
    let about = "The liar names five ranges for one proposal, including the true one.";
    walks
        .add("five-ranges", &forge, about)
        .expect(&[OpenGap], &expected);

    forge.sign(&["alice"], receipt);
    expected[0] = (receipt, FITS);
    let about = "An honest voter signs one of the liar's five ranges too.";
    walks
        .add("five-ranges-and-honest-receipt", &forge, about)
        .expect(&[Checked], &expected);
}
