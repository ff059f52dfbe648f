//! What a panel remembers across restarts: verdicts, recent rejections, and the runs of the day.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_team::Result;
use serde::{Deserialize, Serialize};

use super::StateFile;
use super::health::Usage;
use crate::reviewer::reading::Reading;

/// How many rejections are recent at most.
const RECENT_COUNT: usize = 256;

const DAY_MILLIS: i64 = 86_400_000;

/// For how long a rejection is recent, and a run counts for the week.
const RECENT_MILLIS: i64 = 7 * DAY_MILLIS;

/// A change that a reviewer of the panel has rejected.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Rejection {
    pub change: EntryId,
    pub paths: BTreeSet<String>,
    /// What it does, whatever its base and its white space. Version 0.2.0 did not record that.
    pub fingerprint: Option<Digest>,
    /// How many versions of this work were rejected, with this one.
    pub versions: usize,
    /// Milliseconds since 1970.
    pub time: i64,
}

impl Rejection {
    pub(crate) fn is_recent(&self, now: i64) -> bool {
        now.saturating_sub(self.time) < RECENT_MILLIS
    }
}

/// Returns the last rejections, the newest first. `all` has the oldest first.
pub(crate) fn last_rejections(all: &[Rejection]) -> impl Iterator<Item = &Rejection> {
    all.iter().rev().take(RECENT_COUNT)
}

/// The runs of one day in UTC, and what the changes of the last week have used.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Runs {
    day: i64,
    by_author: BTreeMap<MemberName, u32>,
    #[serde(default)]
    by_reviewer: BTreeMap<MemberName, Usage>,
    /// Each with the time of its last run, in milliseconds since 1970.
    #[serde(default)]
    by_change: BTreeMap<EntryId, (i64, Usage)>,
}

/// Reads what reviewers have used for each change of the last week.
pub(crate) fn usage_by_change(directory: &Path) -> Result<Option<BTreeMap<EntryId, Usage>>> {
    let runs: Option<Runs> = StateFile::RUNS.read(directory)?;
    Ok(runs.map(|it| it.by_change.iter().map(|(id, it)| (*id, it.1)).collect()))
}

/// The rejections and the runs of a panel, as its files have them.
pub(crate) struct Memory {
    directory: PathBuf,
    /// The oldest first.
    rejections: Vec<Rejection>,
    runs: Runs,
}

/// The files of one reviewer's run on one change.
pub(crate) struct Record(pub PathBuf);

impl Record {
    pub(crate) fn of(directory: &Path, change: Digest, reviewer: &MemberName) -> Self {
        Self(directory.join(format!("reviews/{change}/{reviewer}")))
    }

    pub(crate) fn reading(&self) -> Result<Option<Reading>> {
        StateFile::VERDICT.read(&self.0)
    }

    pub(crate) fn save(&self, reading: &Reading) -> Result<()> {
        StateFile::VERDICT.write(&self.0, reading)
    }
}

impl Memory {
    pub(crate) fn open(directory: &Path) -> Result<Self> {
        Ok(Self {
            directory: directory.to_owned(),
            rejections: StateFile::REJECTIONS.read(directory)?.unwrap_or_default(),
            runs: StateFile::RUNS.read(directory)?.unwrap_or_default(),
        })
    }

    pub(crate) fn record(&self, change: Digest, reviewer: &MemberName) -> Record {
        Record::of(&self.directory, change, reviewer)
    }

    /// See [`last_rejections`].
    pub(crate) fn rejections(&self) -> impl Iterator<Item = &Rejection> {
        last_rejections(&self.rejections)
    }

    pub(crate) fn add_rejection(&mut self, rejection: Rejection) -> Result<()> {
        self.rejections.push(rejection);
        StateFile::REJECTIONS.write(&self.directory, &self.rejections)
    }

    /// Returns how many runs the changes of an author have had today.
    pub(crate) fn runs_today(&self, author: &MemberName, now: i64) -> u32 {
        match self.runs.by_author.get(author) {
            Some(runs) if self.runs.day == now / DAY_MILLIS => *runs,
            _ => 0,
        }
    }

    pub(crate) fn usage_today(&self, reviewer: &MemberName, now: i64) -> Usage {
        match self.runs.by_reviewer.get(reviewer) {
            Some(usage) if self.runs.day == now / DAY_MILLIS => *usage,
            _ => Usage::default(),
        }
    }

    /// Returns what reviewers have used for the changes that they read in the last seven days.
    pub(crate) fn usage_of_week(&self, now: i64) -> Usage {
        let all = self.runs.by_change.values();
        let recent = all.filter(|(time, _)| now.saturating_sub(*time) < RECENT_MILLIS);
        recent.map(|(_, usage)| *usage).sum()
    }

    pub(crate) fn count_run(
        &mut self,
        author: &MemberName,
        run: (&MemberName, EntryId),
        now: i64,
    ) -> Result<()> {
        let runs = self.runs_at(now);
        *runs.by_author.entry(author.clone()).or_default() += 1;
        self.update_usage(run, now, |usage| usage.runs += 1)
    }

    /// Adds the tokens and the cost of a run.
    pub(crate) fn count_usage(
        &mut self,
        run: (&MemberName, EntryId),
        reported: &serde_json::Value,
        now: i64,
    ) -> Result<()> {
        self.update_usage(run, now, |usage| usage.add(reported))
    }

    /// Returns the runs, and forgets the older ones when a new day has begun.
    fn runs_at(&mut self, now: i64) -> &mut Runs {
        let runs = &mut self.runs;
        if runs.day != now / DAY_MILLIS {
            runs.day = now / DAY_MILLIS;
            runs.by_author.clear();
            runs.by_reviewer.clear();
            runs.by_change
                .retain(|_, (time, _)| now.saturating_sub(*time) < RECENT_MILLIS);
        }
        runs
    }

    fn update_usage(
        &mut self,
        (reviewer, change): (&MemberName, EntryId),
        now: i64,
        update: impl Fn(&mut Usage),
    ) -> Result<()> {
        let runs = self.runs_at(now);
        update(runs.by_reviewer.entry(reviewer.clone()).or_default());
        let (time, usage) = runs.by_change.entry(change).or_default();
        *time = now;
        update(usage);
        StateFile::RUNS.write(&self.directory, &self.runs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_are_counted_for_each_author_and_day_and_survive_a_restart() {
        let directory = tempfile::tempdir().unwrap();
        let (ann, bob) = ("ann".parse().unwrap(), "bob".parse().unwrap());
        let mut memory = Memory::open(directory.path()).unwrap();
        for now in [0, DAY_MILLIS, DAY_MILLIS + 1] {
            memory
                .count_run(&ann, (&bob, EntryId::new([0; 32])), now)
                .unwrap();
        }
        let memory = Memory::open(directory.path()).unwrap();
        assert_eq!(memory.runs_today(&ann, 2 * DAY_MILLIS - 1), 2);
        assert_eq!(memory.runs_today(&ann, 2 * DAY_MILLIS), 0);
        assert_eq!(memory.runs_today(&bob, DAY_MILLIS), 0);
        assert_eq!(memory.usage_today(&bob, DAY_MILLIS).runs, 2);
        assert_eq!(memory.usage_today(&bob, 2 * DAY_MILLIS).runs, 0);
        assert_eq!(memory.usage_of_week(7 * DAY_MILLIS).runs, 3);
        assert_eq!(memory.usage_of_week(9 * DAY_MILLIS).runs, 0);
    }
}
