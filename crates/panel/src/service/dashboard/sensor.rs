//! Notices that a page is out of date, from the times of a few directories.

use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::store::LedgerStamps;
use git_quorum_team::Result;
use git_quorum_team::session::usual_remote;

use super::Reader;

impl Reader {
    /// Returns a function that reports whether the lanes or the panel's files have changed since
    /// its last call. The function holds no ledger in memory, and starts no process.
    pub fn into_sensor(self) -> Result<impl FnMut() -> bool> {
        let refs = LedgerRefs::of(self.session.ledger());
        let repo = self.session.repo;
        let remote = usual_remote(&repo)?;
        // A panel replaces its files by renaming, which changes the time of this directory.
        let panel = self.panel_directory;
        let read = move || LedgerStamps::read(&repo, &refs, remote.as_deref(), panel.clone());
        let mut stamps = read();
        Ok(move || {
            let has_news = stamps.have_changed();
            if has_news {
                stamps = read();
            }
            has_news
        })
    }
}
