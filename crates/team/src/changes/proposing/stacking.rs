//! Stacks a change in this clone, proposes it when its turn comes, or gives it up.

use git_quorum_core::id::{Digest, EntryId, Oid};

use super::branch_claim::claim_branch;
use super::own_hooks;
use super::proposed_value::{Order, Prepared, approve_own, withdraw_once};
use crate::answer::Answer;
use crate::change_step::ChangeStep;
use crate::changes::planning::propose_request::Target;
use crate::changes::planning::shared_key::check_speaks_for;
use crate::changes::reviewing::overruling::check_may_override;
use crate::changes::reviewing::response::ProposalAnswer;
use crate::changes::signing::draft::expected_value;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::private_stack::{Below, find_stacked};
use crate::changes::workspace::stack_files::{Failure, Intent, Lower, StackFiles, Stacked, Stage};
use crate::error::{Error, Result};
use crate::session::writer::Writer;
use crate::{Code, Note, Retry, hints};

/// Records that a commit waits for the lower change. Returns its id, and whether it waited before.
pub(super) fn stack(
    writer: &mut Writer,
    mut intent: Intent,
    (commit, lower): (Oid, Lower),
) -> Result<(EntryId, bool)> {
    // The key's lock also guards the records of stacks.
    writer.workspace_mut().require_key()?;
    let session = writer.session();
    let withdraws = intent.withdraws;
    let files = StackFiles::of(session);
    let waiting = files.waiting()?;
    let before = waiting.iter().find(|it| {
        (&it.member, &it.intent.name, it.commit) == (writer.member(), &intent.name, commit)
    });
    intent.withdraws = withdraws.or(before.and_then(|it| it.intent.withdraws));
    if let Some(before) = before {
        intent.revises.extend(&before.intent.revises);
    }
    let existed = before.is_some_and(|it| it.intent == intent);
    let record = Stacked {
        member: writer.member().clone(),
        commit,
        intent,
        lower,
        seq: seq_after_proposals(writer),
        stage: Stage::Waiting,
    };
    files.save(&record)?;
    // The old proposal must not land while its replacement waits.
    withdraw_once(writer, withdraws.as_slice())?;
    Ok((record.id(), existed))
}

/// Ends the wait of a stacked change, if it waits.
pub(super) fn close(writer: &Writer, id: EntryId, stage: Stage) -> Result<()> {
    let files = StackFiles::of(writer.session());
    match files.get(id)? {
        Some(record) if record.is_waiting() => files.save(&Stacked { stage, ..record }),
        _ => Ok(()),
    }
}

/// Returns the stacked change with these digits, unless it has become a proposal.
///
/// # Errors
/// If it is another member's.
pub(super) fn find_own(writer: &Writer, typed: &str) -> Result<Option<Stacked>> {
    match find_stacked(writer.session(), typed)? {
        Some(record) if record.member != *writer.member() => {
            let (id, author) = (record.id(), &record.member);
            let message = format!(
                "{} is by {author}, so only {author} can replace or withdraw it.",
                id.short()
            );
            Err(Error::new(Code::WouldNotCount, message).hint(hints::status(id)))
        }
        found => Ok(found),
    }
}

/// Gives up the stacked change with these digits. Its ref keeps the commit. Returns `None` if there
/// is no such change.
pub fn withdraw_stacked(writer: &Writer, typed: &str) -> Result<Option<Answer<ProposalAnswer>>> {
    let Some(record) = find_own(writer, typed)? else {
        return Ok(None);
    };
    check_speaks_for(writer, record.id(), "withdraw")?;
    close(writer, record.id(), Stage::Withdrawn)?;
    let session = writer.session();
    let origins = Origins::of(session)?;
    Ok(session.stacked(typed)?.map(|proposal| {
        let view = ProposalAnswer {
            id: proposal.id,
            entries: Vec::new(),
            proposal: origins.label(proposal),
        };
        Answer::yes(view).notes(session.daily_notes(Some(writer.member())))
    }))
}

/// Proposes the member's stacked changes whose lower change is decided, and pushes. Returns whether
/// there was one.
pub(crate) fn propose_stacked(writer: &mut Writer) -> Result<bool> {
    let mut has_proposed = false;
    // A member that decides alone makes the next change due at once.
    while propose_one(writer)? {
        has_proposed = true;
    }
    Ok(has_proposed)
}

fn propose_one(writer: &mut Writer) -> Result<bool> {
    for mut record in StackFiles::of(writer.session()).waiting()? {
        if record.member != *writer.member()
            || !matches!(writer.session().below(&record)?, Below::Decided(_))
        {
            continue;
        }
        // If this fails, so does `sign` below, which reports why.
        let next = expected_value(writer, &record.intent.name).ok();
        let charter = writer.session().charter()?.0;
        let situation = Digest::of(format!("{charter} {next:?}").as_bytes());
        if matches!(&record.stage, Stage::Failed(it) if it.situation == situation) {
            continue;
        }
        let is_new = writer
            .workspace_mut()
            .hook_results
            .get_mut()
            .stacked
            .insert(record.id());
        if is_new {
            // The run with the key reports whatever fails in the rehearsal.
            let was_unlocked = writer.rehearse(|it| drop(sign(it, &mut record)))?;
            if was_unlocked {
                return propose_one(writer);
            }
        }
        match sign(writer, &mut record) {
            Ok(Some(id)) => {
                if let Some(branch) = Origins::of(writer.session())?.branch(record.id()) {
                    claim_branch(writer, id, branch, None)?;
                }
                approve_own(writer, id, &record.intent)?;
                record.stage = Stage::Proposed(id);
            }
            Ok(None) => record.stage = Stage::Waiting,
            // The commit of the decision may come with the next fetch.
            Err(error) if error.code == Code::NotFetched => continue,
            Err(error) if error.code == Code::NothingToPropose => record.stage = Stage::Contained,
            Err(error) if is_temporary(&error) => {
                return Err(error);
            }
            Err(error) => {
                let (conflicts_with, rebase_after) = match (error.step(), next) {
                    (Some(&ChangeStep::Rebase { onto, after, .. }), _) => (Some(onto), Some(after)),
                    (_, Some((_, from))) if error.code == Code::MergeConflict => (from, None),
                    _ => (None, None),
                };
                record.stage = Stage::Failed(Failure {
                    situation,
                    conflicts_with,
                    rebase_after,
                    message: error.message,
                });
            }
        }
        writer.workspace_mut().require_key()?;
        StackFiles::of(writer.session()).save(&record)?;
        if record.stage == Stage::Contained {
            // The change above it is due now.
            return propose_one(writer);
        }
        if let Stage::Proposed(proposal) = record.stage {
            let stacked = record.id();
            if !Origins::of(writer.session())?.is_elsewhere(stacked) {
                let notes = &mut writer.workspace_mut().session.notes;
                notes.push(Note::StackedProposed { stacked, proposal });
            }
            writer.finish(&[])?;
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether the next command should try again. A hook's refusal waits for the change's author,
/// or else it would fail the commands of all worktrees.
fn is_temporary(error: &Error) -> bool {
    !own_hooks::is_refusal(error) && (error.retry() != Retry::Never || error.may_be_full_disk())
}

/// Proposes a stacked change. Returns `None` if it is built on a further open change, and records
/// that one as its lower change.
fn sign(writer: &mut Writer, record: &mut Stacked) -> Result<Option<EntryId>> {
    if record.intent.overrides {
        check_may_override(writer)?;
    }
    if let Some(id) = signed_before_a_crash(writer, record)? {
        return Ok(Some(id));
    }
    let order = Order {
        intent: &record.intent,
        target: &Target::Merge(record.commit.to_string()),
        ratify: false,
        keep_commits: false,
        merges_if_moved: false,
        replaces: &[],
        joins_queue: !record.intent.overrides,
        seconds: writer.entry_time(),
        rests_on: None,
        is_dry_run: false,
        examine_ci: None,
    };
    match order.prepare(writer)? {
        Prepared::Ready(ready) => {
            let (id, _) = ready.sign(writer, record.intent.withdraws.as_slice())?;
            Ok(Some(id))
        }
        Prepared::Open(id) => Ok(Some(id)),
        Prepared::Waits { lower, .. } => {
            record.lower = lower;
            Ok(None)
        }
    }
}

/// Returns a sequence number above those of the member's proposals, which its next one will reach.
/// The end of the lane would not do, because votes there may still be buried.
fn seq_after_proposals(writer: &Writer) -> u64 {
    const ENTRIES_SEARCHED: u64 = 256;
    let tally = &writer.session().loaded.tally;
    let dag = tally.dag();
    let recent = dag
        .next_seq(writer.member())
        .saturating_sub(ENTRIES_SEARCHED);
    let last = tally.proposals_by(writer.member(), recent).last();
    last.map_or(recent, |it| dag.entry(it.place.entry).seq + 1)
}

fn signed_before_a_crash(writer: &Writer, record: &Stacked) -> Result<Option<EntryId>> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    for proposal in tally.proposals_by(&record.member, record.seq) {
        if let Some(change) = tally.ref_change(proposal.id)
            && !change.is_renewal_or_batch()
            && (&change.name, &change.title) == (&record.intent.name, &record.intent.title)
            && session.commits_of(proposal.id)?.contains(&record.commit)
        {
            return Ok(Some(proposal.id));
        }
    }
    Ok(None)
}
