//! Notices that an approval rule or a requirement would leave a member out, because she has proposed
//! the same edits before (`ledger-spec/deciding.md`, "Earlier authors").

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, Condition, Member};
use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::wording::with_and;

use super::draft::{Wanted, bind, is_required};
use crate::changes::versions::second_person::own_commit_in;
use crate::{Code, Error, Result, Writer, hints};

/// Fails if too few members could approve a proposal, as with a backport of the only other
/// approver's change.
pub(crate) fn check_can_be_approved(writer: &Writer, wanted: &Wanted) -> Result<()> {
    let session = writer.session();
    let (_, charter) = session.charter()?;
    let Some(proposer) = charter.member(writer.member()) else {
        return Ok(());
    };
    let mut requirements = Vec::from_iter(&charter.rules().requirements);
    requirements.retain(|it| it.not_author && charter.version().knows_earlier_authors);
    if !leaves_out_authors(charter) && requirements.is_empty() {
        return Ok(());
    }
    let digest = session
        .loaded
        .objects()
        .change_digest(wanted.from, wanted.to)?;
    let earlier = earlier_proposals(&session.loaded.tally, digest);
    let Some(first) = earlier.iter().find(|it| it.proposer != proposer.name) else {
        return Ok(());
    };
    if !requirements.is_empty() {
        let touched = bind(session, wanted.clone())?.touches;
        requirements.retain(|it| touched.contains(&it.name));
    }
    if others_can_approve(charter, &requirements, &earlier, proposer) {
        return Ok(());
    }
    let members = charter.members().iter();
    let able = members.filter(|it| others_can_approve(charter, &requirements, &earlier, it));
    let able = Vec::from_iter(able.map(|it| &it.name));
    let way_on = match able
        .iter()
        .find(|it| ***it == first.proposer)
        .or(able.first())
    {
        Some(name) => format!("Ask {name} to propose it."),
        None => "Change a byte of it, so that it is another change.".to_owned(),
    };
    let authors = BTreeSet::from_iter(earlier.iter().map(|it| &it.proposer));
    let message = format!(
        "Too few members could approve this change, so nothing was proposed. The same edits were \
         proposed before by {}, and no approval of an author counts. {way_on}",
        with_and(authors)
    );
    Err(Error::new(Code::WouldNotCount, message).hint(hints::show(first.id)))
}

/// Returns whether enough members are left to approve a change, without its author and the authors
/// of the earlier proposals.
fn others_can_approve(
    charter: &Charter,
    requirements: &[&Condition],
    earlier: &[&Proposal],
    author: &Member,
) -> bool {
    let is_no_author = |member: &&Member| {
        member.domain != author.domain && !earlier.iter().any(|it| is_by(charter, it, member))
    };
    let threshold = charter.approval_of_changes();
    let others = threshold.holders().filter(is_no_author);
    if leaves_out_authors(charter) && !threshold.is_met_by(others.map(|it| &it.name)) {
        return false;
    }
    requirements.iter().all(|rule| {
        let others = charter.holders_of(rule).filter(is_no_author);
        BTreeSet::from_iter(others.map(|it| &it.domain)).len() >= rule.count
    })
}

/// Fails if a member's approval would count for nothing, because she is an earlier author.
pub(crate) fn check_not_earlier_author(writer: &Writer, id: EntryId) -> Result<()> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    let (_, charter) = session.charter()?;
    let first = tally.first_version(id);
    let (Some(proposal), Some(change), Some(member)) = (
        tally.proposal(first),
        tally.ref_change(first),
        charter.member(writer.member()),
    ) else {
        return Ok(());
    };
    if !leaves_out_authors(charter) || is_required(tally, id, &member.name) {
        return Ok(());
    }
    let is_earlier = |old: &&&Proposal| !tally.dag().reaches(proposal.place.entry, old.place.entry);
    let earlier = earlier_proposals(tally, change.change);
    let Some(own) = earlier
        .iter()
        .filter(is_earlier)
        .find(|it| is_by(charter, it, member))
    else {
        return Ok(());
    };
    let id = first.short();
    let message = format!(
        "Your approval of {id} would not count, because {} proposed the same edits as {}, and no \
         approval of an author counts. Nothing was signed.",
        own.proposer,
        own.id.short()
    );
    let abstain = format!("git quorum review {id} --abstain -m 'These are my own edits.'");
    let step = Hint::after("to leave it to the others", &abstain);
    Err(Error::new(Code::WouldNotCount, message).hint(step))
}

/// Fails if a member's approval would let her own commit land without a second person, because another
/// member has proposed it with further edits.
pub(crate) fn check_not_own_commit(writer: &Writer, id: EntryId) -> Result<()> {
    let session = writer.session();
    let member = writer.member();
    if !leaves_out_authors(session.charter()?.1) || is_required(&session.loaded.tally, id, member) {
        return Ok(());
    }
    let Some(sentence) = own_commit_in(session, id, member)? else {
        return Ok(());
    };
    let hint = "leave it to the others; if they are all authors too, add --anyway";
    Err(Error::new(
        Code::NotConfirmed,
        format!("{sentence} Nothing was signed."),
    )
    .hint(hint))
}

/// A quorum never leaves out earlier authors.
fn leaves_out_authors(charter: &Charter) -> bool {
    let threshold = charter.approval_of_changes();
    !threshold.is_quorum() && threshold.leaves_out_author()
}

/// Returns the proposals that move a branch by this change, whatever became of them.
fn earlier_proposals(tally: &Tally, digest: Digest) -> Vec<&Proposal> {
    let moves_branch = |proposal: &&Proposal| {
        tally.ref_change(proposal.id).is_some_and(|it| {
            it.name.as_str().starts_with("refs/heads/")
                && it.from.and(it.to).is_some()
                && !it.rewrite
                && !it.is_renewal_or_batch()
        })
    };
    if digest == Digest::of(b"") {
        return Vec::new();
    }
    tally
        .first_versions_of(digest)
        .filter(moves_branch)
        .collect()
}

/// Returns whether a proposal comes from the fault domain of a member.
fn is_by(charter: &Charter, proposal: &Proposal, member: &Member) -> bool {
    let proposer = charter.member(&proposal.proposer);
    proposer.is_some_and(|it| it.domain == member.domain)
}
