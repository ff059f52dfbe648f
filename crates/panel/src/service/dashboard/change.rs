//! Everything about one change: the view that `show` prints, and what only a panel knows of it.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::ObjectKind;
use git_quorum_team::changes::attention::{Need, need_of_change, owner_of};
use git_quorum_team::changes::discussion::closing::may_close;
use git_quorum_team::changes::discussion::finding_state::{TrackedFinding, findings_of};
use git_quorum_team::changes::reading::change_view::{ChangeView, Extent, PatchView, change_view};
use git_quorum_team::changes::reading::diff::checked_span;
use git_quorum_team::changes::reading::shown_commits::{LastRead, last_read};
use git_quorum_team::changes::reading::unchanged_levels::levels_of_stack;
use git_quorum_team::changes::reading::{change_view, since};
use git_quorum_team::changes::reviewing::need_of_review::why_no_review;
use git_quorum_team::changes::reviewing::pending_review::takes_verdict;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::changes::versions::replacements::replaced_changes;
use git_quorum_team::evidence::facts::{ProposalFacts, proposal_facts};
use git_quorum_team::questions::design_list::DesignDecisionView;
use git_quorum_team::questions::design_of_change::decisions_beside;
use git_quorum_team::{Error, Result};

use super::Reader;
use super::annotations::{Annotation, annotations};
use super::folded::{Fold, folded_files};
use super::model_summary::{ModelSummary, model_summaries};
use super::progress::Progress;
use super::transcript::Transcript;
use crate::reviewer::finding_likeness::latest_forms;
use crate::service::state::Usage;

/// The largest file that a page shows whole or as a picture, in bytes.
const FILE_BYTES: u64 = 4 << 20;

pub struct Change {
    pub view: ChangeView,
    /// The patch of the view, or its difference from an earlier version.
    pub patch: Option<PatchView>,
    /// The earlier version with which the reader can compare it.
    pub earlier: Option<LastRead>,
    /// What each model of the team says about it.
    pub models: Vec<ModelSummary>,
    /// What members have said about its lines.
    pub annotations: Vec<Annotation>,
    /// The files of the patch that start folded, by their paths.
    pub folded: BTreeMap<String, Fold>,
    /// The first versions of this change and of those that it replaces.
    pub lineage: Vec<EntryId>,
    /// Whether the reviewer's verdict can still matter.
    pub takes_verdict: bool,
    /// The design decisions that she judges together with it.
    pub decisions: Vec<DesignDecisionView>,
    /// Whether the reviewer can close it.
    pub may_close: bool,
    /// Says that it has landed, is rejected, or has its approvals.
    pub needs_no_review: Option<String>,
    /// The open levels of its stack, from the bottom up. Empty if it stands alone.
    pub levels: Vec<ProposalView>,
    pub progress: Progress,
    /// How it was decided.
    pub record: ProposalFacts,
    /// The commit that it has or will have on its ref. `None` while only the forge knows that.
    pub commit: Option<Oid>,
    /// What it needs from the owner.
    pub need: Option<Need>,
    /// The findings of this change, and then of those that it replaces.
    pub tracked: Vec<TrackedFinding>,
    /// What reviewers have used for all of these.
    pub usage: Option<Usage>,
    pub transcripts: Vec<Transcript>,
}

/// One of the two commits that a patch compares.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    Old,
    New,
}

/// Where the patch of a page starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    /// At the version that the reader has judged, as in `show`. Otherwise it is whole.
    Usual,
    Whole,
    /// At the last version that she has read.
    SinceRead,
}

impl Reader {
    /// Reads the change of which any version begins with these digits. `member` is its reviewer.
    pub fn change(
        &self,
        typed: &str,
        member: Option<&MemberName>,
        comparison: Comparison,
    ) -> Result<Change> {
        let (session, tally) = (&self.session, &self.session.loaded.tally);
        let proposal = session.view(session.change(typed)?)?;
        let version = proposal.id.to_string();
        let earlier = last_read(session, proposal.id, member);
        let since = match (comparison, earlier) {
            (Comparison::SinceRead, Some(earlier)) => Some(earlier.version),
            (Comparison::Usual, Some(earlier)) if earlier.is_judged => Some(earlier.version),
            _ => None,
        };
        let reader = change_view::Reader {
            member,
            extent: Extent::Full,
            since,
        };
        let mut view = change_view(session, &version, reader)?.view;
        let patch = match since {
            Some(old) => {
                let difference = since::since(session, &version, &old.to_string(), usize::MAX)?;
                Some(PatchView::from(&difference.view))
            }
            None => view.material.as_mut().and_then(|it| it.patch.take()),
        };
        let record = proposal_facts(tally, session.loaded.objects(), proposal.id)
            .ok_or_else(|| Error::internal(format!("Proposal {version} has no record.")))?;
        let (_, charter) = session.charter()?;
        let id = proposal.change_id;
        let need = match owner_of(charter) {
            Some(owner) if proposal.status.blocker().is_some() => {
                need_of_change(session, owner, &proposal)?
            }
            _ => None,
        };
        let lineage = Vec::from_iter([id].into_iter().chain(replaced_changes(tally, id)));
        let mut ids = BTreeSet::new();
        let mut tracked = Vec::from_iter(
            lineage
                .iter()
                .flat_map(|it| findings_of(tally, charter, *it)),
        );
        tracked.retain(|it| ids.insert(it.id.clone()));
        Ok(Change {
            annotations: annotations(session, &view, &tracked),
            models: model_summaries(tally, charter, &proposal),
            folded: match &patch {
                Some(patch) => folded_files(session, proposal.from, &patch.stat)?,
                None => BTreeMap::new(),
            },
            lineage,
            takes_verdict: match member {
                Some(member) => takes_verdict(session, &proposal, member)?,
                None => false,
            },
            decisions: member.map_or(Vec::new(), |member| {
                decisions_beside(session, &proposal, member)
            }),
            may_close: member.is_some_and(|it| may_close(tally, proposal.id, it)),
            view,
            patch,
            earlier,
            needs_no_review: why_no_review(session, &proposal, member),
            levels: levels_of_stack(session, proposal.id)?,
            tracked: latest_forms(&tracked),
            usage: self.health.as_ref().and_then(|it| it.usage_of(tally, id)),
            commit: if proposal.status.is_for_forge {
                session.decided_value(proposal.id)
            } else {
                record.cherry_pick.or(record.to)
            },
            record,
            need,
            transcripts: self.transcripts(&proposal)?,
            progress: self.progress(proposal)?,
        })
    }

    /// Returns a file before or after a version. `None` if it is missing or too large.
    pub fn file(&self, version: EntryId, side: Side, path: &str) -> Result<Option<Vec<u8>>> {
        let session = &self.session;
        let commit = match (session.loaded.tally.ref_change(version), side) {
            (None, _) => None,
            (Some(change), Side::New) => change.to,
            (Some(_), Side::Old) => checked_span(session, &session.view(version)?)?.from,
        };
        let Some(commit) = commit else {
            return Ok(None);
        };
        let objects = session.loaded.objects();
        match objects.entry_at(commit, path.as_bytes())? {
            Some(file) if file.is_regular() && objects.size_of(file.oid)? <= FILE_BYTES => {
                Ok(Some(objects.expect(file.oid, ObjectKind::Blob)?))
            }
            _ => Ok(None),
        }
    }
}
