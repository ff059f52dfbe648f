//! Keeps the refs and the files of a clone few. Removes no object, and makes none unreachable.

use git_quorum_core::ledger::LaneRef;
use git_quorum_repository::quote;
use git_quorum_repository::store::{Loaded, Purpose, purpose_of_ref};

use crate::changes::refs::ref_standing::ref_standing;
use crate::changes::workspace::stack_files::StackFiles;
use crate::session::Session;
use crate::{Code, Error, Note, Result};

impl Session {
    /// Does the upkeep that is due, unless another process is at it. No result depends on this work,
    /// so a failure is only a note, and is not repeated until the upkeep has worked again.
    pub fn do_upkeep(&self) -> Option<Note> {
        let mut lock = self.repo.clone_lock("upkeep");
        lock.acquire_unless(|_| true);
        if !lock.is_held() {
            return None;
        }
        let results = [
            self.archive_settled(),
            StackFiles::of(self).retire_branches(),
            self.repo.pack_if_due().map_err(Error::from),
        ];
        // Whoever has moved a ref meanwhile has not stopped the next attempt.
        let mut failures = results.into_iter().filter_map(Result::err);
        let failure = failures.find(|it| it.code != Code::RefMoved);
        let mark = self.repo.quorum_dir().join("upkeep-failed");
        match failure {
            None => {
                // The mark is nearly always absent. One that stays only hides a note.
                let _ = std::fs::remove_file(mark);
                None
            }
            Some(_) if mark.exists() => None,
            Some(error) => {
                self.repo.write_cache(&mark, b"");
                Some(Note::ToDo(format!(
                    "The upkeep of this clone cannot finish, so commands may get slower. Later syncs \
                     try again. The cause: {}",
                    quote::continued(&error.message)
                )))
            }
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
        let standing = ref_standing(self, settled.iter().copied())?;
        settled.retain(
            |id| match tally.proposal(*id).map(|it| purpose_of_ref(tally, it)) {
                // Its author's tool deletes that ref, and the commit is meant to go with it.
                _ if tally.is_withdrawn(*id) && !tally.is_decided(*id) => false,
                Some(Purpose::Landing(decision)) => self.has_landed(decision, &standing),
                Some(Purpose::Spent) => true,
                Some(Purpose::Deciding | Purpose::Renewing | Purpose::Keeping(_)) | None => false,
            },
        );
        self.repo.remove_stale_locks();
        Ok(loaded.archive(&settled)?)
    }
}
