//! Everything about one change: how far it is, what members said, and its patch.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::objects::patch::{NumberedFile, Pathspecs};
use git_quorum_team::client::changes::attention::{Need, need_of_change, owner_of};
use git_quorum_team::client::changes::messages::notices::standing_comments;
use git_quorum_team::client::changes::reviewing::background::Background;
use git_quorum_team::client::changes::reviewing::diff::patch_of;
use git_quorum_team::client::changes::reviewing::finding_likeness::latest_forms;
use git_quorum_team::client::changes::reviewing::finding_state::{TrackedFinding, findings_of};
use git_quorum_team::client::changes::reviewing::findings::SignedFinding;
use git_quorum_team::client::changes::reviewing::show::charter_difference;
use git_quorum_team::client::changes::state::proposal::ProposalView;
use git_quorum_team::client::changes::state::versions::replaced_changes;
use git_quorum_team::client::evidence::facts::{ProposalFacts, proposal_facts};
use git_quorum_team::client::{Error, Result};

use super::Reader;
use super::progress::Progress;
use super::transcript::Transcript;
use crate::service::state::Usage;

/// How much of a patch a page has, in bytes.
const PATCH_BYTES: usize = 300_000;

pub struct Change {
    pub progress: Progress,
    pub record: ProposalFacts,
    /// The commit that it has or will have on its ref. `None` while only the forge knows that.
    pub commit: Option<Oid>,
    /// What it needs from the owner.
    pub need: Option<Need>,
    pub comments: Vec<Comment>,
    /// The findings in each member's latest review, the blocking ones first.
    pub findings: Vec<SignedFinding>,
    /// The findings of this change, and then of those that it replaces.
    pub tracked: Vec<TrackedFinding>,
    /// What reviewers have used for all of these.
    pub usage: Option<Usage>,
    pub background: Background,
    pub content: Content,
    pub transcripts: Vec<Transcript>,
}

pub struct Comment {
    pub entry: EntryId,
    pub member: MemberName,
    /// Seconds since 1970.
    pub time: u64,
    pub text: String,
}

/// What a proposal changes.
pub enum Content {
    /// The patch of the first version. Reviewers read that one, so findings name its lines.
    Proposed(Vec<NumberedFile>),
    /// The patch of a renewal, because the commits of the first version are not here.
    Renewed(Vec<NumberedFile>),
    /// The changes of a charter in words. Empty for an answer.
    Words(Vec<String>),
    Unreadable(Error),
}

impl Reader {
    /// Reads the change of which any version begins with these digits.
    pub fn change(&self, typed: &str) -> Result<Change> {
        let (session, tally) = (&self.session, &self.session.loaded.tally);
        let view = session.view(session.change(typed)?)?;
        let record = proposal_facts(tally, session.loaded.objects(), view.id)
            .ok_or_else(|| Error::internal(format!("Proposal {} has no record.", view.id)))?;
        let need = match owner_of(session.charter()?.1) {
            Some(owner) if view.status.blocker.is_some() => need_of_change(session, owner, &view)?,
            _ => None,
        };
        let (charter, id) = (session.charter()?.1, view.change_id);
        let versions = [id].into_iter().chain(replaced_changes(tally, id));
        let mut ids = BTreeSet::new();
        let mut tracked = Vec::from_iter(versions.flat_map(|it| findings_of(tally, charter, it)));
        tracked.retain(|it| ids.insert(it.id.clone()));
        Ok(Change {
            tracked: latest_forms(&tracked),
            usage: self.health.as_ref().and_then(|it| it.usage_of(tally, id)),
            commit: if view.status.is_for_forge {
                session.decided_value(view.id)
            } else {
                record.cherry_pick.or(record.to)
            },
            record,
            need,
            comments: self.comments(view.id),
            findings: self.session.findings_in(view.id, |_| true),
            background: Background::of(session, &view)?,
            content: self.content(&view),
            transcripts: self.transcripts(&view)?,
            progress: self.progress(view)?,
        })
    }

    fn comments(&self, id: EntryId) -> Vec<Comment> {
        let tally = &self.session.loaded.tally;
        let all = standing_comments(tally, id).into_iter();
        all.map(|(entry, comment)| Comment {
            entry: entry.id,
            member: entry.member.clone(),
            time: entry.time,
            text: comment.text.clone(),
        })
        .collect()
    }

    fn content(&self, view: &ProposalView) -> Content {
        if view.subject.ref_name().is_none() {
            return Content::Words(charter_difference(&self.session.loaded.tally, view.id));
        }
        self.files(view.change_id)
            .map(Content::Proposed)
            .or_else(|_| self.files(view.id).map(Content::Renewed))
            .unwrap_or_else(Content::Unreadable)
    }

    fn files(&self, version: EntryId) -> Result<Vec<NumberedFile>> {
        let view = self.session.view(version)?;
        let patch = patch_of(&self.session, &view, None, Pathspecs::default())?;
        Ok(patch.numbered(PATCH_BYTES)?)
    }
}
