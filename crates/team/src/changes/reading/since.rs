//! What changed between two versions of a proposal.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::objects::patch::{FileStat, Pathspecs, TextOptions};
use schemars::JsonSchema;
use serde::Serialize;

use super::background::Background;
use super::change_view::PatchView;
use super::diff::{patch_of, step_after_look};
use crate::answer::Answer;
use crate::error::Result;
use crate::hints;
use crate::list::{Bounded, SHOWN};
use crate::session::Session;

/// What changed between two versions of a proposal.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Since {
    /// The newer proposal.
    pub id: EntryId,
    /// The older proposal.
    pub since: EntryId,
    /// The later value of the ref that the newer proposal starts from. The older one was merged with it
    /// before the comparison. Absent if the two were compared as they are.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub merged_with: Option<Oid>,
    /// The files for which the two propose other contents.
    pub files: Bounded<String>,
    /// How the two differ. `None` if they propose the same contents, or if one of them deletes the
    /// ref.
    pub difference: Option<Difference>,
    /// What the patch of the newer proposal does not show.
    #[serde(flatten)]
    pub background: Background,
}

/// How two versions of a proposal differ.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Difference {
    /// How the versions were compared.
    pub by: Comparison,
    /// The patch.
    pub text: String,
    /// Whether a part of it was left out.
    pub is_cut: bool,
    /// Every file that differs, and how much of it the text has.
    pub stat: Vec<FileStat>,
}

/// A way to compare two versions of a proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Comparison {
    /// Commit by commit, as `git range-diff` does. Not used, because it can hide lines.
    RangeDiff,
    /// The files of the newer commit with those of the older one.
    Diff,
}

impl From<&Since> for PatchView {
    fn from(since: &Since) -> Self {
        let difference = since.difference.as_ref();
        Self {
            since: Some(since.since),
            merged_with: since.merged_with,
            text: difference.map(|it| it.text.clone()).unwrap_or_default(),
            // Files differ without a patch if one of the two deletes the ref.
            is_cut: difference.map_or(!since.files.shown.is_empty(), |it| it.is_cut),
            stat: difference.map(|it| it.stat.clone()).unwrap_or_default(),
        }
    }
}

/// Compares a proposal with an earlier version. `typed` and `since` are the first digits of the
/// ids. The difference is cut after `limit` bytes.
///
/// # Errors
/// If one of them changes the charter, or if commits are not in this repository.
pub fn since(session: &Session, typed: &str, since: &str, limit: usize) -> Result<Answer<Since>> {
    let (new, old) = (session.proposal(typed)?, session.proposal(since)?);
    let proposal = session.view(new)?;
    let patch = patch_of(session, &proposal, Some(old), Pathspecs::default())?;
    let shown = patch.text(TextOptions::up_to(limit))?;
    let deletes = proposal.to.is_none() || session.view(old)?.to.is_none();
    let next = if shown.is_cut || deletes {
        Some(hints::read_whole_patch(proposal.change_id, Some(old)))
    } else {
        step_after_look(session, session.latest_version(new))?
    };
    let difference = Difference {
        by: Comparison::Diff,
        text: shown.text,
        is_cut: shown.is_cut,
        stat: shown.stat,
    };
    let view = Since {
        id: new,
        since: old,
        merged_with: patch.merged_with,
        files: Bounded::first(patch.paths(), SHOWN),
        difference: (!deletes && !difference.stat.is_empty()).then_some(difference),
        background: Background::of(session, &proposal)?,
    };
    Ok(session.daily_answer(view, next))
}
