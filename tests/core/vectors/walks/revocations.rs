//! Walks with revocations, vetoes and reverts.

use git_quorum_core::id::ObjectFormat;
use testutils::forge_lab::{
    ForgeLab, HONEST, LIAR, OWNER, Request, VOTERS, revocation, team, tip, veto,
};
use testutils::lab::approve;

use super::Is::{Checked, OpenGap};
use super::merges::next_charter;
use super::{FITS, NOT_ONE, ONE, TWO, Walks};

const REVOKED: &str = "REVOKED";

pub fn add(walks: &mut Walks) {
    in_time(walks);
    too_few(walks);
    of_other_proposals(walks);
    of_former_owners(walks);
    reverts(walks);
}

/// Squashes a request as the first commit of the branch, and adds the walk. The commit is backed if
/// the receipt fits, and a gap otherwise.
fn add_merge(
    walks: &mut Walks,
    name: &str,
    (forge, request): (&ForgeLab, &Request),
    code: &str,
    about: &str,
) {
    let mut forge = forge.clone();
    let receipt = forge.squash(request);
    forge.sign(&["alice"], receipt);
    let result = if code == FITS { Checked } else { OpenGap };
    walks
        .add(name, &forge, about)
        .expect(&[result], &[(receipt, code)]);
}

fn in_time(walks: &mut Walks) {
    let mut cleared = ForgeLab::new();
    let request = cleared.cleared(ONE);
    let removed = cleared.commit_on(cleared.start, TWO);
    for (suffix, commit, when) in [
        ("", cleared.start, "before the merge"),
        (
            "-at-removed-commit",
            removed,
            "at a commit that a force-push removes",
        ),
    ] {
        let mut forge = cleared.clone();
        forge.sign(&HONEST, revocation(request.id, commit));
        let about = format!("Three voters revoke a clearance {when}.");
        add_merge(
            walks,
            &format!("revoked{suffix}"),
            (&forge, &request),
            REVOKED,
            &about,
        );

        let mut forge = cleared.clone();
        forge.sign(&[OWNER], veto(request.id, commit));
        let about = format!("The owner vetoes a clearance {when}.");
        add_merge(
            walks,
            &format!("vetoed{suffix}"),
            (&forge, &request),
            REVOKED,
            &about,
        );
    }
}

fn too_few(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let request = forge.cleared(ONE);
    let early = revocation(request.id, forge.start);
    forge.sign(&["alice", LIAR], early.clone());
    let mut split = forge.clone();
    let receipt = forge.squash(&request);
    forge.sign(&["bob", "carol"], revocation(request.id, receipt.after));
    forge.sign(&[OWNER], veto(request.id, receipt.after));
    forge.sign(&["alice"], receipt);
    let about = "Two revocations come before the merge. Two more and a veto name its commit.";
    walks
        .add("revoked-too-late", &forge, about)
        .expect(&[Checked], &[(receipt, FITS)]);

    next_charter(&mut split);
    split.sign(&["bob"], early);
    let about = "Three revocations are split between two charters.";
    add_merge(
        walks,
        "revoked-under-two-charters",
        (&split, &request),
        FITS,
        about,
    );

    for (name, voters, has_forge, about) in [
        (
            "revoked-by-one-of-three",
            &["alice", "bob", LIAR][..],
            true,
            "One key revokes and signs a false tip under an earlier charter of three voters.",
        ),
        (
            "revoked-before-period",
            &[LIAR][..],
            false,
            "The only voter of a charter from before the period revokes under that charter.",
        ),
    ] {
        let mut forge = ForgeLab::under(ObjectFormat::Sha1, |start| {
            team(voters, has_forge.then_some(start))
        });
        forge.change_charter(team(&VOTERS, Some(forge.start)));
        let request = forge.cleared(ONE);
        let mut statements = vec![revocation(request.id, forge.start).into()];
        if has_forge {
            statements.push(tip(request.head.commit).into());
        }
        forge.say_under(forge.lab.ledger, LIAR, statements);
        add_merge(walks, name, (&forge, &request), FITS, about);
    }
}

fn of_other_proposals(walks: &mut Walks) {
    for (name, edits, number) in [("same-change", ONE, 2), ("same-request", TWO, 1)] {
        let mut forge = ForgeLab::new();
        let vetoed = forge.open(ONE);
        forge.sign(&[OWNER], veto(vetoed.id, forge.start));
        let request = forge.open_with(forge.main, &[edits], |_, it| it.number = number);
        let mut answered = forge.clone();
        forge.clear(&request);
        let about = "The owner has vetoed another proposal of the same change or request.";
        add_merge(
            walks,
            &format!("veto-of-{name}"),
            (&forge, &request),
            REVOKED,
            about,
        );

        forge.sign(&[OWNER], approve(request.id));
        let about = "The owner approves after her veto, but the early tips do not know that.";
        let file = format!("veto-of-{name}-answered-late");
        add_merge(walks, &file, (&forge, &request), REVOKED, about);

        answered.sign(&[OWNER], approve(request.id));
        answered.clear(&request);
        let about = "The owner approves after her veto, and the early tips know that.";
        let file = format!("veto-of-{name}-answered");
        add_merge(walks, &file, (&answered, &request), FITS, about);
    }

    let mut forge = ForgeLab::new();
    let vetoed = forge.open(TWO);
    forge.sign(&[OWNER], veto(vetoed.id, forge.start));
    let request = forge.cleared(ONE);
    let about = "The owner has vetoed another change of another request.";
    add_merge(
        walks,
        "veto-of-other-request",
        (&forge, &request),
        FITS,
        about,
    );
}

fn of_former_owners(walks: &mut Walks) {
    let mut known = ForgeLab::new();
    let request = known.cleared(ONE);
    let mut unknown = known.clone();
    known.sign(&[OWNER], veto(request.id, known.start));
    let removal = known.propose_other_owner();
    known.decide(removal);
    let about = "The proposal of the owner's removal knows her veto.";
    add_merge(
        walks,
        "veto-known-to-removal",
        (&known, &request),
        REVOKED,
        about,
    );

    let removal = unknown.propose_other_owner();
    unknown.sign(&[OWNER], veto(request.id, unknown.start));
    unknown.decide(removal);
    let about = "Only the votes for the owner's removal know her veto.";
    add_merge(
        walks,
        "veto-unknown-to-removal",
        (&unknown, &request),
        FITS,
        about,
    );
}

fn reverts(walks: &mut Walks) {
    let longer: &[_] = &[("one", "11\n")];
    for (name, edits, result, code) in [
        ("replay", ONE, Checked, FITS),
        ("replay-of-inexact-merge", longer, OpenGap, "TREE_DIFFERS"),
    ] {
        let mut forge = ForgeLab::new();
        let request = forge.cleared(ONE);
        let first = forge.merge_as(&request, edits);
        forge.record(first);
        forge.push(NOT_ONE);
        let second = forge.squash(&request);
        forge.sign(&[LIAR], second);
        let about = "A merged request is revoked at its merge, reverted, and merged again.";
        walks.add(name, &forge, about).expect(
            &[result, OpenGap, OpenGap],
            &[(first, code), (second, REVOKED)],
        );
    }

    let mut forge = ForgeLab::new();
    let request = forge.cleared(ONE);
    let first = forge.squash(&request);
    forge.record(first);
    let revert = forge.push(NOT_ONE);
    let again = forge.cleared(ONE);
    let second = forge.squash(&again);
    forge.sign(&["alice"], second);
    let about = "A reverted change gets a new clearance that starts after the revert.";
    walks
        .add("cleared-again", &forge, about)
        .expect(
            &[Checked, OpenGap, Checked],
            &[(first, FITS), (second, FITS)],
        )
        .at(first.after, true)
        .at(revert, false)
        .at(second.after, false);
}
