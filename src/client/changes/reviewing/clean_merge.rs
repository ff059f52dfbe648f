//! Recognises a revision that has nothing new for a member who approved an earlier version.

use super::commit_messages::commit_messages;
use super::diff::patch_of;
use super::earlier_rejections::EarlierRejection;
use super::shown_rejections::ShownRejections;
use crate::charter::MemberName;
use crate::client::Result;
use crate::client::changes::state::successor::reviewed_before;
use crate::client::list::SHOWN;
use crate::client::session::Session;
use crate::id::EntryId;
use crate::ledger::{RefProposal, Verdict};
use crate::repo::objects::patch::Pathspecs;

impl Session {
    /// Returns the change that a member has approved, if a proposal is only Git's clean merge of it
    /// with the branch. `None` also if she has anything else to read, such as one of the `rejections`.
    pub(crate) fn cleanly_merged(
        &self,
        id: EntryId,
        member: &MemberName,
        rejections: &[EarlierRejection<'_>],
    ) -> Option<EntryId> {
        let tally = &self.loaded.tally;
        let old = reviewed_before(tally, id, member)?;
        let shown = ShownRejections::to(member, &self.repo).with(tally, id);
        let has_news = rejections
            .iter()
            .any(|it| !shown.contains(&it.signed.entry.id))
            || tally.opinion(member, id).is_some()
            || !self.comments_on(id).is_empty();
        if has_news || tally.opinion(member, old) != Some(Verdict::Approve) {
            return None;
        }
        // If the versions cannot be compared, she reads the change, and that reports the cause.
        self.only_merges(tally.first_version(id), old)
            .ok()?
            .then_some(old)
    }

    fn only_merges(&self, new: EntryId, old: EntryId) -> Result<bool> {
        let tally = &self.loaded.tally;
        let (Some(after), Some(before)) = (tally.ref_change(new), tally.ref_change(old)) else {
            return Ok(false);
        };
        let view = self.view_without_rivals(self.latest_version(new))?;
        let says_the_same =
            after.name == before.name && after.title == before.title && after.text == before.text;
        let is_plain = !after.rewrite && view.accepts.is_none();
        if !says_the_same || !is_plain || !view.rejections.is_empty() || !view.failures.is_empty() {
            return Ok(false);
        }
        let first = self.view_without_rivals(new)?;
        let patch = patch_of(self, &first, Some(old), Pathspecs::default())?;
        if patch.merged_with.is_none() || !patch.paths().is_empty() {
            return Ok(false);
        }
        self.has_no_further_commits(after, before)
    }

    /// Equal files do not show a commit that a later one undoes, or a message that was rewritten.
    fn has_no_further_commits(&self, after: &RefProposal, before: &RefProposal) -> Result<bool> {
        let objects = self.loaded.objects();
        let (Some(new), Some(old)) = (after.to, before.to) else {
            return Ok(false);
        };
        let approved = commit_messages(objects, before.from, old, SHOWN)?;
        let proposed = commit_messages(objects, after.from, new, SHOWN)?;
        let mut known = Vec::from_iter(approved.shown.iter().map(|it| &it.message));
        for commit in proposed.shown.iter().filter(|it| !it.is_merge) {
            match known.iter().position(|it| **it == commit.message) {
                Some(index) => known.swap_remove(index),
                None => return Ok(false),
            };
        }
        Ok(proposed.more == 0)
    }
}
