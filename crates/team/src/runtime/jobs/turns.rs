//! How long a member's runs take, and how long it has waited for other holders or rested a change.
//! A file keeps that between commands. Losing the file costs a wait or a needless run.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::backoff::time_between;
use serde::{Deserialize, Serialize};

use crate::changes::checks::giving_way::allowed_time;
use crate::error::{Error, Result};
use crate::file::json_line;

/// How many round timeouts a turn lasts beyond the time for the command.
const TURN_TIMEOUTS: u32 = 6;

/// Of how many passed runs the longest is the usual time.
const RUNS_KEPT: usize = 8;

const LONGEST_REST: Duration = Duration::from_secs(3600);

/// The timers of one member. Times are in milliseconds.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Turns {
    /// When the member began to wait for each check of a proposal.
    since: BTreeMap<String, i64>,
    /// The timers of the last look. Those that this look does not ask for are dropped.
    #[serde(skip)]
    earlier: BTreeMap<String, i64>,
    /// How long the last passed runs of each check took, the latest first.
    runs: BTreeMap<MemberName, Vec<Duration>>,
    /// The last passed run of each check, as version 0.7.0 wrote it.
    #[serde(skip_serializing)]
    took: BTreeMap<MemberName, Duration>,
    /// How long the last run of each check took that gave way.
    cut_short: BTreeMap<MemberName, Duration>,
    /// The last rest of each change that has given way.
    rests: BTreeMap<EntryId, Rest>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct Rest {
    /// How often the change had given way.
    yields: u32,
    since: i64,
}

impl Turns {
    /// Lets `edit` use the timers in a file, and saves what it changes. A file that cannot be read
    /// counts as empty.
    pub fn edit<T>(path: &Path, edit: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        let before = std::fs::read(path).unwrap_or_default();
        let mut turns: Self = serde_json::from_slice(&before).unwrap_or_default();
        for (name, took) in std::mem::take(&mut turns.took) {
            turns.record_run(&name, took);
        }
        let result = edit(&mut turns)?;
        let after = json_line(&turns)?;
        if after.as_bytes() != before {
            std::fs::write(path, after).map_err(|error| Error::file(path, error))?;
        }
        Ok(result)
    }

    pub(crate) fn begin_look(&mut self, is_open: impl Fn(EntryId) -> bool) {
        self.rests.retain(|change, _| is_open(*change));
        self.earlier = std::mem::take(&mut self.since);
    }

    pub fn record_run(&mut self, name: &MemberName, took: Duration) {
        let runs = self.runs.entry(name.clone()).or_default();
        runs.insert(0, took);
        runs.truncate(RUNS_KEPT);
    }

    pub(crate) fn record_giving_way(&mut self, name: &MemberName, took: Duration) {
        self.cut_short.insert(name.clone(), took);
    }

    pub(crate) fn has_measured(&self, name: &MemberName) -> bool {
        self.runs.contains_key(name)
    }

    /// Returns how long a run may keep others waiting, after its change has given way `yields` times.
    pub fn allowed(&self, name: &MemberName, round_timeout: Duration, yields: u32) -> Duration {
        let usual = match self.runs.get(name) {
            Some(runs) => runs.iter().max(),
            None => self.cut_short.get(name),
        };
        let extra = round_timeout.saturating_mul(TURN_TIMEOUTS);
        allowed_time(usual.copied().unwrap_or_default(), extra, yields)
    }

    /// Starts or continues the rest of a change that has given way `yields` times. Returns what is left
    /// of its `length`.
    pub fn rest(&mut self, change: EntryId, yields: u32, length: Duration, now: i64) -> Duration {
        if yields == 0 {
            return Duration::ZERO;
        }
        let rest = self.rests.entry(change).or_default();
        if rest.yields != yields || rest.since > now {
            *rest = Rest { yields, since: now };
        }
        length
            .min(LONGEST_REST)
            .saturating_sub(time_between(rest.since, now))
    }

    /// Starts or continues the wait for a check. Returns how many turns have passed.
    pub(crate) fn wait_for(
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
            .runs
            .get(name)
            .and_then(|runs| runs.first())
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_that_an_earlier_release_has_measured_still_counts() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let released = r#"{"since":{},"took":{"tests":{"secs":7,"nanos":0}}}"#;
        std::fs::write(&file, released).unwrap();
        let tests = "tests".parse().unwrap();
        for _ in 0..2 {
            let allowed = Turns::edit(file.path(), |it| Ok(it.allowed(&tests, Duration::ZERO, 0)));
            assert_eq!(allowed.unwrap(), Duration::from_secs(21));
        }
    }
}
