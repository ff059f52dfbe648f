//! Decides for each tick of a waiting command whether it syncs, or only reads what the member's
//! watcher has fetched (ADR 0058).

use std::time::{Duration, Instant};

use git_quorum_core::charter::MemberName;
use git_quorum_repository::failpoint;

use crate::changes::standing::reader::may_land;
use crate::session::watch_mark::{Mark, is_watching};
use crate::session::watch_report::is_failing;
use crate::{Result, Session};

/// How long the ledger may stay silent before the command looks for itself. A watcher that was
/// suspended keeps its marks, and reports no failure.
const LONGEST_SILENCE: Duration = Duration::from_secs(60);

/// Who syncs in a tick.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Syncer {
    Watcher,
    Command,
}

/// What a waiting command knows of the watcher of its member, which need not run.
pub struct OwnWatcher {
    pub(super) member: MemberName,
    /// Who has synced in the last tick.
    pub(super) last: Syncer,
    /// Whether the command must sync in the next tick, because it is about to end.
    pub(super) is_passed_over: bool,
    entries: usize,
    /// When the command last saw a new entry, or synced.
    last_news: Instant,
}

impl OwnWatcher {
    pub(super) fn of(member: MemberName) -> Self {
        Self {
            member,
            last: Syncer::Command,
            is_passed_over: false,
            entries: 0,
            last_news: Instant::now(),
        }
    }

    /// Chooses who syncs in the tick that begins. `lands` says whether the command would land.
    pub(super) fn begin_tick(&mut self, session: &Session, lands: bool) -> Result<Syncer> {
        let entries = session.loaded.tally.dag().entries().len();
        if entries != self.entries || self.last == Syncer::Command {
            self.entries = entries;
            self.last_news = Instant::now();
        }
        self.last = if !self.is_reliable(session) || (lands && self.leaves_landing(session)?) {
            Syncer::Command
        } else {
            Syncer::Watcher
        };
        self.is_passed_over = false;
        Ok(self.last)
    }

    fn is_reliable(&self, session: &Session) -> bool {
        !self.is_passed_over
            && self.last_news.elapsed() < failpoint::deadline(LONGEST_SILENCE)
            && is_watching(&session.repo, &self.member, Mark::Exchanges)
            && !is_failing(&session.repo, &self.member)
    }

    /// Returns whether the member could land a decision, and her watcher will not.
    fn leaves_landing(&self, session: &Session) -> Result<bool> {
        if is_watching(&session.repo, &self.member, Mark::Lands) || !may_land(session) {
            return Ok(false);
        }
        let values = session.protected_values()?;
        Ok(session.can_land(|name| {
            let found = values.iter().find(|(known, _)| known.as_str() == name);
            found.map(|(_, value)| *value)
        }))
    }
}
