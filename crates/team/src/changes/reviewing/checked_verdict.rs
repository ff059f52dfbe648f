//! Checks a verdict on a proposal before `whole_review` signs it.

use git_quorum_audit::people_changes::consenting;
use git_quorum_audit::second_person::is_consent;
use git_quorum_core::charter::ProposedCharter;
use git_quorum_core::consensus::{ConditionKind, Draft, State, Tally, parents_for};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Review, Statement, Verdict};

use super::last_word::check_may_still_count;
use super::only_approver::confirm_without_her;
use super::overruling::amendments;
use super::review_request::ReviewRequest;
use super::withdrawn::check_not_withdrawn;
use crate::changes::discussion::charter_difference::charter_difference;
use crate::changes::discussion::comments::last_review;
use crate::changes::discussion::shown_rejections::ShownRejections;
use crate::changes::signing::approvers::{check_not_earlier_author, check_not_own_commit};
use crate::changes::versions::stacks::{waits_for_lower, withdrawn_below};
use crate::error::{Error, Result};
use crate::session::writer::Writer;
use crate::{Code, hints};

/// A verdict that may be signed.
pub(super) struct CheckedVerdict {
    pub review: Review,
    /// The review and its amendments. Empty if the member has signed them before.
    pub statements: Vec<Statement>,
}

impl CheckedVerdict {
    /// Fails if the member must not sign this review. Signs nothing.
    pub(crate) fn of(
        writer: &mut Writer,
        review: Review,
        request: &ReviewRequest,
        seen: Option<&str>,
    ) -> Result<Self> {
        let mut review = writer.masked(review);
        let id = review.proposal;
        let approves = review.verdict == Verdict::Approve;
        let mut statements = Vec::new();
        if approves {
            if !request.anyway {
                check_not_withdrawn(writer, id)?;
            }
            check_may_still_count(writer, id, None)?;
            if !request.overrides {
                check_not_earlier_author(writer, id)?;
            }
            if !request.overrides && !request.anyway {
                check_not_own_commit(writer, id)?;
            }
            statements = amendments(writer, &review, request)?;
            let session = writer.session();
            ShownRejections::to(writer.member(), &session.repo)
                .name_in(&mut review, &session.loaded.tally);
        }
        if !statements.is_empty() || !repeats_latest_review(writer, &review)? {
            statements.insert(0, Statement::Review(review.clone()));
            if approves {
                // An approval of a proposal that lost its slot still counts for its renewal.
                if !can_be_renewed(writer, id) && !revives(writer, id, &statements) {
                    // An approval of an earlier version counts for its renewal.
                    check_not_superseded(writer, writer.session().latest_version(id))?;
                }
                check_objects(writer, id)?;
                check_seen(writer, id, seen)?;
            }
        }
        Ok(Self { review, statements })
    }

    /// Fails if the rules would not count the review.
    pub(crate) fn check_counts(&self, writer: &Writer) -> Result<()> {
        match self.statements.first() {
            Some(review)
                if !is_consent(&writer.session().loaded.tally, writer.member(), review) =>
            {
                writer.check_counts(review.clone())
            }
            _ => Ok(()),
        }
    }

    /// Asks for what only a person may approve.
    pub(crate) fn confirm(&self, writer: &Writer) -> Result<()> {
        let tally = &writer.session().loaded.tally;
        let id = self.review.proposal;
        if self.review.verdict == Verdict::Approve
            && !self.statements.is_empty()
            && tally.charter_change(id).is_some()
            && !tally.is_decided(id)
            && let Some(next) = tally.dag().charter(id)
        {
            return confirm_without_her(writer, &next.charter, &consenting(tally, id));
        }
        Ok(())
    }

    pub(crate) fn append(&self, writer: &mut Writer) -> Result<()> {
        if self.statements.is_empty() {
            return Ok(());
        }
        if self.review.verdict == Verdict::Approve {
            return append_approval(writer, &self.review, self.statements.clone());
        }
        writer.append(self.statements.clone(), None)?;
        Ok(())
    }
}

/// Appends an approval with its amendments. A person signs her consent to a change of people also
/// if no rule counts it (`ledger-spec/accounts.md`, section 8).
fn append_approval(writer: &mut Writer, review: &Review, statements: Vec<Statement>) -> Result<()> {
    let approval = Statement::Review(review.clone());
    if is_consent(&writer.session().loaded.tally, writer.member(), &approval)
        && statements.len() == 1
        && writer.check_counts(approval.clone()).is_err()
    {
        return writer.append_uncounted(approval);
    }
    writer.append(statements, None)?;
    Ok(())
}

/// Whether these statements permit the renewal of a proposal that was rejected. Before format
/// version 3, servers do not keep its commit.
fn revives(writer: &Writer, id: EntryId, statements: &[Statement]) -> bool {
    let tally = &writer.session().loaded.tally;
    let member = writer.member();
    let charter = tally.charter_in_force();
    if !tally.dag().version(charter).lets_anybody_renew {
        return false;
    }
    let mut draft = Draft::new(tally, member, charter, &parents_for(tally, member));
    statements.iter().all(|it| draft.add(it.clone()).is_ok())
        && draft.tally().slot_for_renewal(id).is_some()
}

/// The fewest digits that show that somebody has seen a change of the charter.
const SEEN_DIGITS: usize = 8;

/// Refuses to approve a change of the charter that nobody has shown to the member.
///
/// Why: a title such as "Fix a typo" says nothing about who is removed.
fn check_seen(writer: &Writer, id: EntryId, seen: Option<&str>) -> Result<()> {
    let tally = &writer.session().loaded.tally;
    if tally.charter_change(id).is_none() {
        return Ok(());
    }
    let Some(node) = tally.dag().charter(id) else {
        return Ok(());
    };
    let digest = node.digest.to_string();
    if seen.is_some_and(|seen| seen.len() >= SEEN_DIGITS && digest.starts_with(seen)) {
        return Ok(());
    }
    let changes = charter_difference(tally, id);
    let lines: String = changes
        .iter()
        .map(|change| format!("\n  {change}"))
        .collect();
    let message = format!(
        "This proposal changes the charter:{lines}\nLook at these changes before you approve them."
    );
    let next = hints::approve_charter(id, node.digest);
    let details = serde_json::json!({"changes": changes, "seen": digest});
    Err(Error::new(Code::NotSeen, message)
        .hint(next)
        .details(details))
}

/// Whether the member's latest review, under the charter in force, is this one.
pub fn repeats_latest_review(writer: &Writer, review: &Review) -> Result<bool> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    let (charter, _) = session.charter()?;
    let latest = last_review(session, review.proposal, writer.member());
    let Some(index) = latest.and_then(|entry| tally.dag().find(entry)) else {
        return Ok(false);
    };
    let entry = tally.dag().entry(index);
    let said = Statement::from(review.clone());
    // A withdrawal retracts approvals, so the member has to approve again.
    let is_taken_back = review.verdict == Verdict::Approve
        && tally.is_withdrawn(review.proposal)
        && !approval_stands(writer, review.proposal);
    let objections = tally.objections(review.proposal);
    let answers_objection = review.verdict != Verdict::Reject
        && objections
            .iter()
            .any(|it| !tally.has_reviewed_since(writer.member(), review.proposal, it));
    Ok(!is_taken_back
        && !answers_objection
        && entry.charter == charter
        && entry.statements.contains(&said))
}

/// Whether the member's approval counts for the quorum or for a requirement.
fn approval_stands(writer: &Writer, proposal: EntryId) -> bool {
    let report = writer.session().loaded.tally.report(proposal);
    let conditions = report.into_iter().flat_map(|report| report.conditions);
    let mut approvals = conditions.filter(|condition| condition.kind != ConditionKind::Check);
    approvals.any(|condition| condition.by.contains(writer.member()))
}

/// Whether a proposal that lost its slot can be renewed.
fn can_be_renewed(writer: &Writer, id: EntryId) -> bool {
    let tally = &writer.session().loaded.tally;
    tally.slot_for_renewal(id).is_some()
}

/// Refuses a proposal that lost its slot. Its files are out of date, so approving or checking it
/// has no effect.
pub(crate) fn check_not_superseded(writer: &Writer, id: EntryId) -> Result<()> {
    let tally = &writer.session().loaded.tally;
    let Some(proposal) = tally.proposal(id) else {
        return Ok(());
    };
    if tally.state(id) != Some(State::Superseded) {
        return Ok(());
    }
    if waits_for_lower(tally, id) {
        return check_lower_not_withdrawn(tally, id);
    }
    if proposal.is_stacked()
        && let Some(lower) = tally.lower_change(id)
    {
        let change = id.short();
        let outcome = if can_be_renewed(writer, id) || tally.current_version(id) != id {
            "goes on as a renewal, and checks run on that"
        } else {
            "can no longer be renewed, so approving or checking it has no effect"
        };
        let message = format!("{} below it is decided. {change} {outcome}.", lower.short());
        return Err(Error::new(Code::Superseded, message).hint(hints::status(id)));
    }
    let winner = tally
        .decided_in(&proposal.slot)
        .first()
        .map(|won| tally.first_version(*won));
    let by = winner.map_or("another proposal".to_owned(), |id| id.short());
    let change = tally.first_version(id).short();
    let message = if can_be_renewed(writer, id) && writer.session().view(id)?.state.is_open() {
        format!("{by} was decided first. {change} goes on as a renewal, and checks run on that.")
    } else {
        format!(
            "{by} was decided first. Approving or checking this version of {change} has no effect."
        )
    };
    let goes_on = tally.current_version(id) != id || can_be_renewed(writer, id);
    let shown = match winner {
        Some(winner) if !goes_on => winner,
        _ => tally.first_version(id),
    };
    Err(Error::new(Code::Superseded, message).hint(hints::status(shown)))
}

fn check_lower_not_withdrawn(tally: &Tally, id: EntryId) -> Result<()> {
    let Some(lower) = withdrawn_below(tally, id) else {
        return Ok(());
    };
    let message = format!(
        "{} is built on {}, which was withdrawn or replaced. Its author must propose it again, so \
         nothing was signed.",
        id.short(),
        lower.short()
    );
    Err(Error::new(Code::Superseded, message).hint(hints::status(id)))
}

/// Refuses a proposal whose objects are missing or differ from its claims. Also refuses a proposed
/// charter that this program cannot use.
pub fn check_objects(writer: &Writer, id: EntryId) -> Result<()> {
    let loaded = &writer.session().loaded;
    writer.session().check_bound(id)?;
    let charter_change = loaded.tally.charter_change(id);
    match charter_change.map(|change| &change.charter) {
        Some(ProposedCharter::Newer { version, .. }) => {
            let message = format!(
                "The proposed charter has format version {version}, which this program cannot \
                 read."
            );
            Err(Error::new(Code::UpgradeNeeded, message))
        }
        Some(ProposedCharter::Known(_)) if loaded.tally.dag().charter(id).is_none() => {
            let message = "The proposed charter changes the format version and more. No program \
                           could go on with the ledger after it, so it was not approved.";
            let hint = "reject it; `git quorum charter upgrade` proposes the upgrade alone";
            Err(Error::new(Code::BadCharter, message).hint(hint))
        }
        Some(ProposedCharter::Known(_)) | None => Ok(()),
    }
}
