//! Timers of all members that use a clone, in one file in its Git directory.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::PathBuf;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Timers;
use git_quorum_core::consensus::{Slot, Timer, TimerEvent};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Round;
use git_quorum_repository::failpoint;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::{FileKind, Repo, Sharing};
use serde::{Deserialize, Serialize};

use crate::Code;
use crate::error::{Error, Result};

/// A started timer, as the file holds it.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Stored {
    ledger: EntryId,
    member: MemberName,
    charter: EntryId,
    subject: String,
    base: EntryId,
    round: Round,
    entered: bool,
    #[serde(default)]
    queued: bool,
    #[serde(default)]
    vacant: bool,
    started: i64,
}

/// Reads and writes the timers of one member of one ledger.
pub(crate) struct TimerFile {
    path: PathBuf,
    sharing: Sharing,
    ledger: EntryId,
    member: MemberName,
}

impl TimerFile {
    /// Reads the timers of one member. A file that cannot be read counts as empty.
    pub(crate) fn open(
        repo: &Repo,
        ledger: EntryId,
        member: &MemberName,
    ) -> Result<(Self, Timers)> {
        let path = repo.quorum_dir().join("timers.json");
        let file = Self {
            path,
            sharing: repo.sharing()?,
            ledger,
            member: member.clone(),
        };
        // The charter sets the round timeout. A setting overrides it in this clone, for trials.
        let setting = repo.config("quorum.patience")?;
        let unit = setting.as_deref().map(parse_unit).transpose()?;
        let mut started = BTreeMap::new();
        for stored in file.read() {
            if file.is_mine(&stored)
                && let Some(timer) = stored.timer()
            {
                started.insert(timer, stored.started);
            }
        }
        Ok((file, Timers::new(unit, started)))
    }

    /// Writes the timers, and keeps those of other members and ledgers.
    pub(crate) fn save(&self, timers: &Timers) -> Result<()> {
        // Members in other working trees write the same file. Without the lock, the last one would
        // undo what the others have written since it read the file. A file system without locks
        // costs them a wait at most.
        let directory = self.path.parent().unwrap_or(&self.path);
        let _lock =
            File::open(directory).and_then(|directory| directory.lock().map(|()| directory));
        let mut all: Vec<_> = timers
            .started()
            .iter()
            .map(|(timer, at)| self.stored(timer, *at))
            .collect();
        all.extend(self.read().into_iter().filter(|it| !self.is_mine(it)));
        self.write(&all).map_err(|e| Error::file(&self.path, e))
    }

    /// Returns the timers of all members. A file that cannot be read counts as empty.
    fn read(&self) -> Vec<Stored> {
        let bytes = fs::read(&self.path).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    fn is_mine(&self, stored: &Stored) -> bool {
        stored.ledger == self.ledger && stored.member == self.member
    }

    fn stored(&self, timer: &Timer, started: i64) -> Stored {
        Stored {
            ledger: self.ledger,
            member: self.member.clone(),
            charter: timer.charter,
            subject: timer.slot.subject.to_string(),
            base: timer.slot.base,
            round: timer.round,
            entered: timer.event == TimerEvent::Entered,
            queued: matches!(timer.event, TimerEvent::Queued | TimerEvent::Vacant),
            vacant: timer.event == TimerEvent::Vacant,
            started,
        }
    }

    fn write(&self, all: &[Stored]) -> std::io::Result<()> {
        if all.is_empty() && !self.path.exists() {
            return Ok(());
        }
        let directory = self.path.parent().unwrap_or(&self.path);
        self.sharing.create_own_folder(directory)?;
        let mut file = self
            .sharing
            .temporary(directory, ".timers", FileKind::Plain)?;
        file.write_all(&serde_json::to_vec(all)?)?;
        failpoint::check("timers.persist")?;
        file.persist(&self.path)?;
        Ok(())
    }
}

impl Stored {
    /// `None` for a subject that this program does not know.
    fn timer(&self) -> Option<Timer> {
        let event = if self.vacant {
            TimerEvent::Vacant
        } else if self.queued {
            TimerEvent::Queued
        } else if self.entered {
            TimerEvent::Entered
        } else {
            TimerEvent::Voted
        };
        let slot = Slot {
            subject: self.subject.parse().ok()?,
            base: self.base,
        };
        Some(Timer {
            charter: self.charter,
            slot,
            round: self.round,
            event,
        })
    }
}

/// A number of seconds, or of milliseconds with `ms` after it. Returns milliseconds.
fn parse_unit(text: &str) -> Result<u64> {
    let parsed = match text.strip_suffix("ms") {
        Some(milliseconds) => milliseconds.parse().ok(),
        None => {
            let seconds = text.strip_suffix('s').unwrap_or(text).parse::<u64>().ok();
            seconds.and_then(|s| s.checked_mul(1000))
        }
    };
    parsed.ok_or_else(|| {
        let message = format!("quorum.patience is {text:?}, which is not a number of seconds.");
        Error::new(Code::BadConfig, message).hint(Hint::both(
            "git config quorum.patience 10     (seconds, or 500ms)",
            "git config quorum.patience 10",
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patience_is_given_in_seconds_or_milliseconds() {
        for (text, unit) in [("60", 60_000), ("2s", 2000), ("500ms", 500), ("0", 0)] {
            assert_eq!(parse_unit(text).unwrap(), unit, "{text}");
        }
        for text in ["", "-1", "1.5", "5m", "18446744073709551615"] {
            assert_eq!(
                parse_unit(text).unwrap_err().code,
                Code::BadConfig,
                "{text}"
            );
        }
    }
}
