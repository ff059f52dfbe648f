//! Which design decisions a working tree was shown. All agents of a panel's clone are one member, so
//! the ledger cannot tell that.

use std::collections::BTreeSet;
use std::path::PathBuf;

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::Repo;

use crate::design::{Design, DesignDecision};
use crate::file::replace;
use crate::{Error, Result};

/// The file in the git directory of a working tree. It has one id in each line.
const FILE: &str = "quorum-design-seen";

/// A further line of that file, for [`SeenDesign::was_interrupted`].
const INTERRUPTED: &str = "interrupted";

/// The design decisions that were in force or pending when a working tree was shown them.
pub struct SeenDesign {
    path: PathBuf,
    ids: BTreeSet<EntryId>,
    /// Whether `decide` has refused an attempt since it last recorded one. `mark` saves it.
    pub(super) was_interrupted: bool,
}

impl SeenDesign {
    /// Reads the file. A damaged line only makes a design decision show again.
    pub fn read(repo: &Repo) -> Result<Self> {
        let path = repo.worktree_git_dir().join(FILE);
        let bytes = match std::fs::read(&path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
            read => read.map_err(|error| Error::file(&path, error))?,
        };
        let text = String::from_utf8_lossy(&bytes);
        let ids = text.lines().filter_map(|it| it.parse().ok()).collect();
        let was_interrupted = text.lines().any(|it| it == INTERRUPTED);
        Ok(Self {
            path,
            ids,
            was_interrupted,
        })
    }

    pub fn is_empty(&self) -> bool {
        self.ids.is_empty()
    }

    pub(super) fn contains(&self, id: EntryId) -> bool {
        self.ids.contains(&id)
    }

    /// Returns the design decisions in force or pending that the working tree was not shown.
    pub(super) fn unseen<'a>(&self, design: &Design<'a>) -> Vec<DesignDecision<'a>> {
        let unseen = design.current().filter(|it| !self.ids.contains(&it.id()));
        unseen.copied().collect()
    }

    /// Returns those that it was shown, and that were rejected, replaced or withdrawn since.
    pub(super) fn ended<'a>(&self, design: &Design<'a>) -> Vec<DesignDecision<'a>> {
        let mut ended = design.all().to_vec();
        ended.retain(|it| !it.state.is_current() && self.ids.contains(&it.id()));
        ended
    }

    /// Keeps the working tree from being told of the end of one. The next `mark` saves that.
    pub(super) fn forget(&mut self, id: EntryId) {
        self.ids.remove(&id);
    }

    /// Adds these, and writes the file.
    pub(super) fn mark(&mut self, shown: &[DesignDecision<'_>]) -> Result<()> {
        self.ids.extend(shown.iter().map(DesignDecision::id));
        let mut lines = String::from_iter(self.ids.iter().map(|id| format!("{id}\n")));
        if self.was_interrupted {
            lines += &format!("{INTERRUPTED}\n");
        }
        replace(&self.path, lines.as_bytes())
    }
}
