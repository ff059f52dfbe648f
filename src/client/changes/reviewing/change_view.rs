//! The one view of a change: all that a review needs.

use schemars::JsonSchema;
use serde::Serialize;

use super::background::review_base;
use super::commit_messages::{CommitMessage, commit_messages, tag_message};
use super::diff::{patch_of, step_of_reader};
use super::earlier_changes::{EarlierChange, earlier_changes};
use super::facts::{Facts, removed_since};
use super::show::{AboutProposal, Shown, show_to};
use super::shown_rejections::ShownRejections;
use crate::charter::MemberName;
use crate::client::answer::Answer;
use crate::client::changes::state::proposal::ProposalView;
use crate::client::changes::state::status::{Blocker, Duty};
use crate::client::changes::state::successor::{replaced_changes, reviewed_before};
use crate::client::list::{Bounded, SHOWN};
use crate::client::session::Session;
use crate::client::{NextStep, Result};
use crate::id::{EntryId, Oid};
use crate::repo::objects::patch::{FileStat, Pathspecs, TextOptions};

/// How much of a patch is shown unless the reader asks for all, in bytes.
pub(crate) const PATCH_BYTES: usize = 24_000;

/// How many commits and earlier changes are shown unless the reader asks for all.
const COMMITS_SHOWN: usize = 20;
const EARLIER_SHOWN: usize = 8;

/// How many commits are shown at most. A new ref has those of a whole project.
const MOST_COMMITS: usize = 1000;

/// Who reads a change, and how much of it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Reader<'a> {
    /// `None` for an observer.
    pub member: Option<&'a MemberName>,
    /// Whether to leave nothing out, not even what the member knows.
    pub wants_all: bool,
    /// Whether to leave out the patch, because the caller has one of its own.
    pub has_patch: bool,
}

/// An entry. If it proposes a value of a ref, also all that its review needs.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct ChangeView {
    #[serde(flatten)]
    pub shown: Shown,
    /// Absent for a batch, a charter, an answer, and an entry that proposes nothing.
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    pub material: Option<ReviewMaterial>,
}

/// What a reviewer reads beside the proposal and its own discussion.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub(crate) struct ReviewMaterial {
    /// The change that it replaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revises: Option<EntryId>,
    /// The last commits that it brings in, the oldest first. Empty if they are not here.
    pub commits: Bounded<CommitMessage>,
    /// The message of the annotated tag that it proposes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tag_message: Option<String>,
    /// Rejected changes that bear on it, and earlier versions with a discussion. Similar ones come last.
    pub earlier: Bounded<EarlierChange>,
    /// What is computed about it. Empty once it has ended.
    pub facts: Facts,
    /// The lines that landed after its first version, and that this version removes.
    pub removed_lines: Bounded<String>,
    /// What would break other clones, came along from another branch, or conflicts with an open
    /// change. These block nothing.
    pub warnings: Vec<String>,
    /// The patch. Absent for a deletion, for a new name of a decided commit, and if the member wrote
    /// or has reviewed this version, unless she asks for all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub patch: Option<PatchView>,
    /// Why its patch, its commits or its warnings are missing. Absent if all could be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unreadable: Option<String>,
}

/// The patch of a change, or what is new in it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct PatchView {
    /// The earlier version at which the patch starts. Absent for the patch of the whole change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<EntryId>,
    /// The later value of the ref that the earlier version was merged with first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub merged_with: Option<Oid>,
    /// The patch.
    pub text: String,
    /// Whether a part of it was left out.
    pub is_cut: bool,
    /// Every file, and how much of it the text has.
    pub stat: Vec<FileStat>,
}

/// Shows the entry or proposal with these digits. Notes which earlier rejections the member has
/// now seen, so that her approval can name them.
pub(crate) fn change_view(
    session: &Session,
    typed: &str,
    reader: Reader<'_>,
) -> Result<Answer<ChangeView>> {
    let mut answer = show_to(session, typed, reader.member)?;
    let mut material = None;
    if let Some(about) = &answer.view.about
        && about.proposal.subject.ref_name().is_some()
        && about.parts.is_empty()
    {
        let found = material.insert(discussion(session, &about.proposal, reader));
        // The commits of a false proposal are not what it asks members to approve.
        if !about.is_false {
            match read_commits(session, about, reader, found) {
                Ok(()) => {
                    let next = answer.next.take();
                    // Advice must not fail its command, and the usual step reports the cause.
                    let better = step_after(session, about, reader, found).unwrap_or(None);
                    answer.next = better.or(next);
                }
                Err(error) => {
                    found.unreadable = Some(error.message);
                    if matches!(answer.next, Some(NextStep::ReadPatch(_))) {
                        answer.next = error.next.map(|step| *step);
                    }
                }
            }
        }
    }
    Ok(answer.map(|shown| ChangeView { shown, material }))
}

/// Returns the part of the material that needs no commits.
fn discussion(session: &Session, proposal: &ProposalView, reader: Reader<'_>) -> ReviewMaterial {
    let limit = if reader.wants_all {
        SHOWN
    } else {
        EARLIER_SHOWN
    };
    let earlier = Bounded::first(earlier_changes(session, proposal.id), limit);
    if let Some(member) = reader.member {
        let applying = earlier.shown.iter().filter(|it| it.applies);
        let rejections = applying.flat_map(|it| &it.rejections);
        ShownRejections::to(member, &session.repo)
            .record(proposal.change_id, rejections.map(|it| it.reasons.entry));
    }
    let tally = &session.loaded.tally;
    let replaced = replaced_changes(tally, proposal.change_id).next();
    ReviewMaterial {
        revises: replaced.filter(|old| tally.is_withdrawn(*old)),
        earlier,
        ..ReviewMaterial::default()
    }
}

/// Adds the messages, the patch and the facts.
fn read_commits(
    session: &Session,
    about: &AboutProposal,
    reader: Reader<'_>,
    material: &mut ReviewMaterial,
) -> Result<()> {
    let proposal = &about.proposal;
    let objects = session.loaded.objects();
    // A renewal only adds a commit whose every byte the rules determine.
    let first = session.view_without_rivals(proposal.change_id)?;
    let Some(to) = first.to else {
        return Ok(());
    };
    let is_only_a_name = about.background.names_decided_commit(review_base(proposal));
    if !reader.has_patch {
        material.patch = patch_for(session, proposal, reader, is_only_a_name)?;
    }
    // Servers drop the commits of changes that have ended, and their discussion is still of use.
    if !objects.contains(to)? {
        return Ok(());
    }
    material.tag_message = tag_message(objects, to)?;
    if is_only_a_name {
        return Ok(());
    }
    let limit = if reader.wants_all {
        MOST_COMMITS
    } else {
        COMMITS_SHOWN
    };
    material.commits = commit_messages(objects, review_base(&first), to, limit)?;
    if proposal.is_under_way() || proposal.state.is_lost() {
        material.facts = Facts::of(session, first.id);
        material.warnings = session.warnings(&first)?;
        material
            .warnings
            .extend(session.conflicts_with_open_changes(proposal)?);
        if let Some(oldest) = replaced_changes(&session.loaded.tally, first.id).last() {
            // As with the other facts, the review goes on if the commits are too large to compare.
            let lines = removed_since(session, oldest, first.id).unwrap_or_default();
            material.removed_lines = Bounded::first(lines, SHOWN);
        }
    }
    Ok(())
}

/// Returns what the reader has not seen of a patch. `None` if she knows this version, or if the
/// patch would be a whole project that is decided already.
fn patch_for(
    session: &Session,
    proposal: &ProposalView,
    reader: Reader<'_>,
    is_only_a_name: bool,
) -> Result<Option<PatchView>> {
    if reader.wants_all {
        return patch(session, proposal, None, usize::MAX).map(Some);
    }
    if let Some(member) = reader.member {
        if knows_version(session, proposal, member) {
            return Ok(None);
        }
        // The whole patch will do if the commit of the earlier version is gone.
        if let Some(old) = reviewed_before(&session.loaded.tally, proposal.id, member)
            && *member != proposal.proposer
            && let Ok(new_part) = patch(session, proposal, Some(old), PATCH_BYTES)
        {
            return Ok(Some(new_part));
        }
    }
    if is_only_a_name {
        return Ok(None);
    }
    patch(session, proposal, None, PATCH_BYTES).map(Some)
}

/// Returns whether a member wrote or has reviewed a change, and is not asked to judge it now.
fn knows_version(session: &Session, proposal: &ProposalView, member: &MemberName) -> bool {
    // An owner reads in the clone of the member that her agents share.
    let is_asked = proposal.status.blocker == Some(Blocker::Person)
        || proposal
            .status
            .due_from(&Duty::Review)
            .any(|it| it == member);
    let is_author = proposal.proposer == *member && !proposal.is_elsewhere();
    let has_reviewed =
        proposal.proposer != *member && session.loaded.tally.opinion(member, proposal.id).is_some();
    !is_asked && (is_author || has_reviewed)
}

fn patch(
    session: &Session,
    proposal: &ProposalView,
    since: Option<EntryId>,
    limit: usize,
) -> Result<PatchView> {
    let patch = patch_of(session, proposal, since, Pathspecs::default())?;
    let shown = patch.text(TextOptions::up_to(limit))?;
    Ok(PatchView {
        since,
        merged_with: patch.merged_with,
        text: shown.text,
        is_cut: shown.is_cut,
        stat: shown.stat,
    })
}

/// Returns the step after the material. `None` if it is the same as without it.
fn step_after(
    session: &Session,
    about: &AboutProposal,
    reader: Reader<'_>,
    material: &ReviewMaterial,
) -> Result<Option<NextStep>> {
    let proposal = &about.proposal;
    match &material.patch {
        Some(patch) if patch.is_cut && proposal.is_under_way() => {
            Ok(Some(NextStep::ReadWholePatch {
                proposal: proposal.change_id,
                since: patch.since,
            }))
        }
        _ if proposal.to.is_none() => Ok(None),
        _ => step_of_reader(session, proposal.id, reader.member),
    }
}
