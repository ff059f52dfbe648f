//! Which commit has the rules for a review: the instructions, the conventions, and the attributes
//! that exempt files (`ledger-spec/steps.md`, "Rules for a review").

use std::collections::BTreeSet;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::Objects;
use git_quorum_repository::repo::objects::patch::FileChange;
use git_quorum_team::Result;
use git_quorum_team::session::Session;

/// Why a patch leaves out an exempt file. Ledgers and remembered verdicts hold this word.
pub(super) const GENERATED: &str = "generated";

/// Returns the commit with the rules for a change. `None` if its ref does not exist yet.
pub(crate) fn commit_with_rules(session: &Session, id: EntryId) -> Result<Option<Oid>> {
    let tally = &session.loaded.tally;
    match tally.ref_change(id) {
        // The branch has this change already, and no change supplies its own rules.
        Some(change) if tally.is_follow_up(id) => Ok(change.from),
        Some(change) => session.ref_value(change.name.as_str()),
        None => Ok(None),
    }
}

/// The paths of a change that a commit marks as generated.
#[derive(Default)]
pub(crate) struct Exemptions(BTreeSet<Vec<u8>>);

impl Exemptions {
    pub(crate) fn of(objects: &Objects, commit: Option<Oid>, files: &[FileChange]) -> Result<Self> {
        let Some(commit) = commit else {
            return Ok(Self::default());
        };
        let paths = Vec::from_iter(files.iter().flat_map(|it| [it.old_path(), &it.path]));
        Ok(Self(objects.generated_in(commit, &paths)?))
    }

    pub(crate) fn has_path(&self, path: &[u8]) -> bool {
        self.0.contains(path)
    }

    /// Returns whether a file is exempt under both its old and its new name.
    pub(crate) fn cover(&self, file: &FileChange) -> bool {
        self.has_path(file.old_path()) && self.has_path(&file.path)
    }
}
