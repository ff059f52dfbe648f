//! Uploads a member's files of Git LFS before the commits that name them (`ledger-spec/duties.md`,
//! "The author's hooks and large files").

use std::collections::BTreeMap;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::LaneRef;

use super::push_outcome::PushOutcome;
use super::refused::{MemberPush, RefusedProposal};
use crate::repo::TransportError;

impl MemberPush<'_> {
    /// Uploads the files of the proposals among the refs of a push. Returns a refusal if the push must
    /// wait until the proposals in `refused` are withdrawn.
    ///
    /// `propose` has uploaded these files already, unless it ran without network or with another remote.
    pub(super) fn upload_large_files(
        &mut self,
        refs: &BTreeMap<String, Oid>,
    ) -> Result<Option<PushOutcome>, TransportError> {
        let tally = &self.loaded.tally;
        let mut lines = Vec::new();
        for (name, commit) in refs {
            if let Some(LaneRef::Proposal(id)) = self.loaded.refs.read(name)
                && let Err(error) = self.upload_files_of(id, *commit)
            {
                let refused = RefusedProposal {
                    id,
                    lines: vec![error.to_string()],
                    is_confirmed: true,
                };
                if refused.is_due_for_withdrawal(tally) {
                    lines.push(error.to_string());
                    self.refused.push(refused);
                } else if tally.is_decided(id) {
                    // A sole voter has decided it, and it must not land without its files.
                    return Err(error);
                } else {
                    tracing::warn!(%error, "the files of a reviewed proposal were not uploaded again");
                }
            }
        }
        if lines.is_empty() {
            return Ok(None);
        }
        let reasons = BTreeMap::new();
        Ok(Some(PushOutcome::Refused { reasons, lines }))
    }

    /// Does nothing unless the proposal is a first version of the member. Only that brings new files.
    fn upload_files_of(&self, id: EntryId, commit: Oid) -> Result<(), TransportError> {
        let tally = &self.loaded.tally;
        if tally
            .proposal(id)
            .is_some_and(|it| it.author == *self.member)
            && let Some(change) = tally.ref_change(id)
            && !change.is_renewal_or_batch()
            && let Some(upload) =
                self.repo
                    .lfs_upload(self.remote, change.name.as_str(), change.from, commit)?
        {
            upload.run()?;
        }
        Ok(())
    }
}
