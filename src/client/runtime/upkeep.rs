//! Keeps the refs and the files of a clone few. Removes no object, and makes none unreachable.

use crate::client::Result;
use crate::client::changes::proposing::stack_files::StackFiles;
use crate::client::session::Session;
use crate::ledger::LaneRef;
use crate::store::{Loaded, Purpose, purpose_of_ref};

impl Session {
    /// Does the upkeep that is due, unless another process is at it. A failure is only logged,
    /// because no result depends on this work.
    pub(crate) fn do_upkeep(&self) {
        let mut lock = self.repo.clone_lock("upkeep");
        lock.acquire_unless(|_| true);
        if !lock.is_held() {
            return;
        }
        if let Err(error) = self.archive_settled() {
            tracing::warn!(code = %error.code, "settled proposals not archived");
        }
        if let Err(error) = StackFiles::of(self).retire_branches() {
            tracing::warn!(code = %error.code, "records of old branches not retired");
        }
        if self.repo.pack_if_due().is_err() {
            tracing::warn!("objects not packed");
        }
    }

    /// Archives the settled proposals whose refs a gate would delete.
    fn archive_settled(&self) -> Result<()> {
        let loaded = &self.loaded;
        let tally = &loaded.tally;
        let mut settled = Vec::new();
        for name in loaded.tips.keys() {
            if let Some(LaneRef::Proposal(id)) = loaded.refs.read(name)
                && !tally.is_unsettled(id)
            {
                settled.push(id);
            }
        }
        if !Loaded::fills_a_link(settled.len()) {
            return Ok(());
        }
        let standing = self.ref_standing(settled.iter().copied())?;
        settled.retain(
            |id| match tally.proposal(*id).map(|it| purpose_of_ref(tally, it)) {
                // Its author's tool deletes that ref, and the commit is meant to go with it.
                _ if tally.is_withdrawn(*id) && !tally.is_decided(*id) => false,
                Some(Purpose::Landing(decision)) => self.has_landed(decision, &standing),
                Some(Purpose::Spent) => true,
                Some(Purpose::Deciding | Purpose::Renewing | Purpose::Keeping(_)) | None => false,
            },
        );
        Ok(loaded.archive(&settled)?)
    }
}
