//! Notices that a page is out of date, from the times of a few directories.

use std::path::{Path, PathBuf};

use super::Reader;
use crate::client::Result;
use crate::client::session::usual_remote;
use crate::ledger::LedgerRefs;
use crate::repo::Repo;
use crate::store::LedgerStamps;

/// Watches the lanes of a clone, and the directory of its panel. It holds no ledger in memory.
pub(crate) struct Sensor {
    watched: Watched,
    stamps: LedgerStamps,
}

struct Watched {
    repo: Repo,
    refs: LedgerRefs,
    remote: Option<String>,
    /// A panel replaces its files by renaming, which changes the time of this directory.
    panel_directory: Option<PathBuf>,
}

impl Reader {
    pub fn into_sensor(self) -> Result<Sensor> {
        let watched = Watched {
            refs: LedgerRefs::of(self.session.ledger()),
            remote: usual_remote(&self.session.repo)?,
            repo: self.session.repo,
            panel_directory: self.panel_directory,
        };
        let stamps = watched.stamps();
        Ok(Sensor { watched, stamps })
    }
}

impl Sensor {
    /// Returns whether something has changed since the last call. Starts no process.
    pub fn take_news(&mut self) -> bool {
        let has_news = self.stamps.have_changed();
        if has_news {
            self.stamps = self.watched.stamps();
        }
        has_news
    }
}

impl Watched {
    fn stamps(&self) -> LedgerStamps {
        let panel = self.panel_directory.as_deref().map(Path::to_owned);
        LedgerStamps::read(&self.repo, &self.refs, self.remote.as_deref(), panel)
    }
}
