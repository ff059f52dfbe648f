//! How long a member has waited for the other holders of checks. A file keeps that between
//! commands. Losing the file costs a wait or a needless run.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::charter::MemberName;
use crate::client::error::{Error, Result};
use crate::client::file::json_line;
use crate::id::EntryId;

/// How many round timeouts a turn lasts beyond the time for the command.
const TURN_TIMEOUTS: u32 = 6;

/// The timers of one member. Times are in milliseconds.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Turns {
    /// When the member began to wait for each check of a proposal.
    since: BTreeMap<String, i64>,
    /// The timers of the last look. Those that this look does not ask for are dropped.
    #[serde(skip)]
    earlier: BTreeMap<String, i64>,
    /// How long the last passed run of each check took.
    took: BTreeMap<MemberName, Duration>,
}

impl Turns {
    /// Reads the timers. A file that cannot be read counts as empty.
    pub fn read(path: &Path) -> Self {
        serde_json::from_slice(&std::fs::read(path).unwrap_or_default()).unwrap_or_default()
    }

    pub fn save(&self, path: &Path) -> Result<()> {
        std::fs::write(path, json_line(self)?).map_err(|error| Error::file(path, error))
    }

    pub fn begin_look(&mut self) {
        self.earlier = std::mem::take(&mut self.since);
    }

    pub fn record_run(&mut self, name: &MemberName, took: Duration) {
        self.took.insert(name.clone(), took);
    }

    /// Starts or continues the wait for a check. Returns how many turns have passed.
    pub fn wait_for(
        &mut self,
        proposal: EntryId,
        name: &MemberName,
        round_timeout: Duration,
        now: i64,
    ) -> usize {
        let key = format!("{proposal} {name}");
        let since = self.earlier.get(&key).map_or(now, |since| now.min(*since));
        self.since.insert(key, since);
        // A command that fails runs twice.
        let runs = self
            .took
            .get(name)
            .copied()
            .unwrap_or_default()
            .saturating_mul(2);
        let turn = round_timeout
            .saturating_mul(TURN_TIMEOUTS)
            .saturating_add(runs);
        usize::try_from(u128::from(now.abs_diff(since)) / turn.as_millis().max(1))
            .unwrap_or(usize::MAX)
    }
}
