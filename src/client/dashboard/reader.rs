//! One reading of a ledger and of its panel.

use std::path::{Path, PathBuf};

use crate::client::{Context, Result, Session};
use crate::id::EntryId;
use crate::repo::Repo;

/// A ledger as it was at one moment, with what its panel said about itself then.
pub(crate) struct Reader {
    pub(super) session: Session,
    /// `None` if no panel on this machine serves the ledger.
    pub(super) panel_directory: Option<PathBuf>,
}

impl Reader {
    pub fn open(repo: Repo, panel_directory: Option<&Path>, context: &Context) -> Result<Self> {
        Ok(Self {
            session: Session::open(repo, context)?,
            panel_directory: panel_directory.map(Path::to_owned),
        })
    }

    /// Returns the time that an entry claims, in seconds since 1970.
    pub(super) fn time_of(&self, entry: EntryId) -> u64 {
        let dag = self.session.loaded.tally.dag();
        dag.find(entry).map_or(0, |index| dag.entry(index).time)
    }
}
