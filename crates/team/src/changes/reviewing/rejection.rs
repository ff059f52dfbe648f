//! What follows the rejection of a forge proposal: rejections of the request's other proposals, and
//! an owner's veto (`ledger-spec/pull-requests.md`, "Reviews" and "Revoking").

use std::time::Duration;

use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{ForgeStatement, Review, Revoke, Statement, Verdict};
use git_quorum_repository::wording::with_commas;

use crate::changes::versions::clearance::merge_of;
use crate::session::writer::Writer;
use crate::{Note, Result};

/// An owner waits for the voters' revocations for this many round timeouts, up to [`LONGEST_WAIT`].
const TIMEOUTS: u32 = 10;
const LONGEST_WAIT: Duration = Duration::from_secs(30);

/// The pause between two fetches during that wait.
const PAUSE: Duration = Duration::from_millis(500);

/// Completes a rejection that the writer has appended, and pushes everything. Returns what the
/// member should know about it.
pub(crate) fn complete_rejection(writer: &mut Writer, rejection: &Review) -> Result<Vec<Note>> {
    let mut texts = Vec::from_iter(reject_other_proposals(writer, rejection)?);
    writer.finish(&[])?;
    let mut notes = Vec::new();
    if let Some(period) = period_to_veto_in(writer, rejection.proposal)? {
        if writer.remote().is_none() && writer.session().repo.has_remotes()? {
            texts.push(
                "No veto was signed, because a veto names the forge's present value. Until you \
                 repeat the command without --local, a merge can still count as backed."
                    .to_owned(),
            );
        } else {
            await_revocations(writer, rejection.proposal)?;
            notes.extend(sign_veto(writer, &period, rejection)?);
            texts.push(describe_veto(writer, &period, rejection.proposal));
        }
    }
    notes.extend(texts.into_iter().map(Note::ToDo));
    Ok(notes)
}

/// Rejects the other proposals of the request that the member approves. Otherwise a copy could keep
/// the head green. Returns a sentence that names them.
fn reject_other_proposals(writer: &mut Writer, rejection: &Review) -> Result<Option<String>> {
    let tally = &writer.session().loaded.tally;
    let mut others = tally.proposals_of_same_request(rejection.proposal);
    others.retain(|id| {
        tally.opinion(writer.member(), *id) == Some(Verdict::Approve) && !tally.is_withdrawn(*id)
    });
    if others.is_empty() {
        return Ok(None);
    }
    let text = format!(
        "You had approved other proposals of {}, so they are rejected too: {}.",
        request_name(tally, rejection.proposal),
        with_commas(others.iter().map(EntryId::short))
    );
    for proposal in others {
        let review = Review {
            proposal,
            ..rejection.clone()
        };
        writer.append(vec![Statement::Review(review)], None)?;
    }
    Ok(Some(text))
}

/// Returns the period of a proposal if a veto is due: the member is an owner, the period goes on,
/// and she has no veto of the proposal that still stands.
fn period_to_veto_in(writer: &Writer, id: EntryId) -> Result<Option<Period>> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    let Some(period) = tally.period_of(id) else {
        return Ok(None);
    };
    let has_veto = tally.vetoes(&period).iter().any(|veto| {
        veto.member == writer.member()
            && veto.statement.proposal == id
            && with_request(tally, id)
                .iter()
                .all(|other| tally.owners_answers(*other, veto.place).is_empty())
    });
    let is_due = session.charter()?.1.may_override(writer.member())
        && tally.period(&period.name).as_ref() == Some(&period)
        && !has_veto;
    Ok(is_due.then_some(period))
}

/// Waits until the voters have revoked each proposal that can keep the request green.
///
/// The panel turns the status red before it revokes. A merge that the green status allowed then
/// comes before the commit that the veto names, and is no gap.
fn await_revocations(writer: &mut Writer, id: EntryId) -> Result<()> {
    if writer.remote().is_none() {
        return Ok(());
    }
    let clock = writer.clock();
    let wait = LONGEST_WAIT.min(writer.round_timeout()?.saturating_mul(TIMEOUTS));
    let began = clock.now();
    while can_be_green(&writer.session().loaded.tally, id) {
        let elapsed = u64::try_from(clock.now().saturating_sub(began)).unwrap_or(u64::MAX);
        let left = wait.saturating_sub(Duration::from_millis(elapsed));
        if left.is_zero() {
            break;
        }
        clock.sleep(PAUSE.min(left));
        writer.fetch()?;
    }
    Ok(())
}

fn can_be_green(tally: &Tally, id: EntryId) -> bool {
    with_request(tally, id).into_iter().any(|id| {
        tally.are_from_more_than_f(tally.tips_for(id))
            && !tally.are_from_least_quorum(tally.revocations(id))
    })
}

/// Returns a note if the forge did not answer.
fn sign_veto(writer: &mut Writer, period: &Period, rejection: &Review) -> Result<Option<Note>> {
    let session = writer.session();
    let fetched = session.fetch_forge_branch(&period.name, writer.remote_in_use())?;
    let veto = Revoke {
        // Every merge comes after the start, so this also works for a deleted branch.
        commit: fetched.found.value.unwrap_or(period.start),
        proposal: rejection.proposal,
        text: rejection.text.clone(),
        veto: true,
    };
    writer.append(vec![Statement::Forge(ForgeStatement::Revoke(veto))], None)?;
    writer.finish(&[])?;
    Ok(fetched.note)
}

fn describe_veto(writer: &Writer, period: &Period, id: EntryId) -> String {
    let tally = &writer.session().loaded.tally;
    let request = request_name(tally, id);
    let branch = period.name.short();
    let mut proposals = with_request(tally, id).into_iter();
    if let Some(merge) = proposals.find_map(|id| merge_of(tally, id)) {
        return format!(
            "The forge has merged {request} already, as {}. Your veto does not undo that. Revert it \
             in a new pull request.",
            merge.after.short()
        );
    }
    let mut text = format!(
        "You have vetoed {request}. From now on, a merge into {branch} is a gap, unless an owner \
         approves first."
    );
    if can_be_green(tally, id) {
        text.push_str(
            " The voters have not revoked their clearance yet, so the status on the forge may still \
             be green. Look there: close the request, or revert it if it is merged.",
        );
    }
    text
}

/// Returns a proposal and all others of its request.
fn with_request(tally: &Tally, id: EntryId) -> Vec<EntryId> {
    let mut proposals = tally.proposals_of_same_request(id);
    if !proposals.contains(&id) {
        proposals.push(id);
    }
    proposals
}

fn request_name(tally: &Tally, id: EntryId) -> String {
    match tally.request_of(id) {
        Some(request) => format!("pull request #{}", request.number),
        None => format!("the change {}", id.short()),
    }
}
