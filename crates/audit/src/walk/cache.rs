//! Keeps walks between calls and between runs, so that a new merge costs one merge.
//!
//! Each branch has two files in the git directory. One has the whole state of its last walk. The
//! other has only the summary, so that a status takes the same time however long the branch is.
//! Both can be deleted at any time, and `verify` reads neither.

use std::collections::BTreeMap;
use std::path::PathBuf;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{Digest, Oid};
use git_quorum_repository::repo::{Objects, RepoError};
use git_quorum_repository::store::Trust;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_128;

use super::absent::{Absent, may_any_have_arrived};
use super::model::Summary;
use super::news::EntriesRead;
use super::outcome::Walk;
use super::state::{Sources, State};

/// The start of each file. A program of another version ignores the files. Increase the number at
/// the end when the rules or the layout change between two versions.
const HEADER: &str = concat!("git-quorum walk ", env!("CARGO_PKG_VERSION"), " form 1");

/// The file with the state may lack one proposal for each this many that it has, up to
/// [`MOST_UNSAVED`]. Writing it takes longer as the branch grows, and a reader checks what it lacks.
const SAVED_PER_UNSAVED: usize = 128;
const MOST_UNSAVED: usize = 32;

/// The last walk of each forge branch. A process that walks often keeps one of these.
#[derive(Debug)]
pub struct WalkCache {
    trust: Trust,
    walks: BTreeMap<RefName, Walk>,
    /// How many proposals the state of each branch had when this cache last wrote it.
    saved: BTreeMap<RefName, usize>,
}

impl WalkCache {
    /// Returns an empty cache. `trust` says whether it may read and write the files.
    pub fn new(trust: Trust) -> Self {
        Self {
            trust,
            walks: BTreeMap::new(),
            saved: BTreeMap::new(),
        }
    }

    /// Returns the same as [`walk`](super::walk), and repeats no work of an earlier call or run.
    pub fn walk(
        &mut self,
        tally: &Tally,
        objects: &Objects,
        period: &Period,
        value: Option<Oid>,
    ) -> Result<&Walk, RepoError> {
        let sources = Sources {
            tally,
            objects,
            period,
        };
        let file = CacheFile::new(sources, "state", self.trust);
        let mut state = match self.walks.remove(&period.name) {
            Some(known) if known.period == *period => known.state,
            _ => file.read().unwrap_or_else(|| State::new(period)),
        };
        let has_changed = state.update(sources, value)?;
        let walk = Walk {
            period: period.clone(),
            state,
        };
        if has_changed {
            let proposals = walk.state.proposals.len();
            let saved = self.saved.entry(period.name.clone()).or_default();
            if proposals.abs_diff(*saved) >= MOST_UNSAVED.min(*saved / SAVED_PER_UNSAVED) {
                file.write(&walk.state);
                *saved = proposals;
            }
            let file = CacheFile::new(sources, "summary", self.trust);
            file.write(&StoredSummary::of(tally, &walk));
        }
        Ok(self.walks.entry(period.name.clone()).or_insert(walk))
    }

    /// Returns the same as [`cached_summary`], and keeps the walk if it needs one.
    pub fn summary(
        &mut self,
        tally: &Tally,
        objects: &Objects,
        period: &Period,
        value: Option<Oid>,
    ) -> Result<Summary, RepoError> {
        let sources = Sources {
            tally,
            objects,
            period,
        };
        let file = CacheFile::new(sources, "summary", self.trust);
        let entries = EntriesRead::of(tally);
        let stored = match file.read::<StoredSummary>() {
            Some(stored) if stored.is_current(sources, value) => {
                if stored.entries == entries {
                    return Ok(stored.summary);
                }
                // The next call need not look at the same new entries again.
                StoredSummary { entries, ..stored }
            }
            _ => StoredSummary::of(tally, self.walk(tally, objects, period, value)?),
        };
        file.write(&stored);
        Ok(stored.summary)
    }
}

/// Returns the summary of a walk. Reads only a small file, unless the value has changed or new
/// entries can change the walk.
pub fn cached_summary(
    tally: &Tally,
    objects: &Objects,
    period: &Period,
    value: Option<Oid>,
    trust: Trust,
) -> Result<Summary, RepoError> {
    WalkCache::new(trust).summary(tally, objects, period, value)
}

/// A summary, and what it rests on.
#[derive(Serialize, Deserialize)]
struct StoredSummary {
    entries: EntriesRead,
    absent: Vec<Absent>,
    summary: Summary,
}

impl StoredSummary {
    fn of(tally: &Tally, walk: &Walk) -> Self {
        Self {
            entries: EntriesRead::of(tally),
            absent: walk.state.absent().cloned().collect(),
            summary: walk.summary(),
        }
    }

    fn is_current(&self, sources: Sources<'_>, value: Option<Oid>) -> bool {
        if self.summary.value != value {
            return false;
        }
        let news = self.entries.news(sources.tally, sources.period, value);
        news.is_some_and(|it| it.is_empty()) && !may_any_have_arrived(&self.absent, sources.objects)
    }
}

/// One file of the cache: a line that names the period, a checksum, and a value.
struct CacheFile<'a> {
    objects: &'a Objects,
    path: PathBuf,
    header: String,
    trust: Trust,
}

impl<'a> CacheFile<'a> {
    fn new(sources: Sources<'a>, kind: &str, trust: Trust) -> Self {
        let Period { name, root, .. } = sources.period;
        let directory = sources.objects.repo().quorum_dir().join("walks");
        let branch = Digest::of(name.as_str().as_bytes());
        Self {
            objects: sources.objects,
            path: directory.join(format!("{branch}.{kind}")),
            header: format!("{HEADER} {root}\n"),
            trust,
        }
    }

    /// Returns `None` if the file is missing, damaged or of another period. Then the work is done
    /// again.
    fn read<T: DeserializeOwned>(&self) -> Option<T> {
        if !self.trust.reads() {
            return None;
        }
        let bytes = std::fs::read(&self.path).ok()?;
        let (sum, body) = bytes
            .strip_prefix(self.header.as_bytes())?
            .split_first_chunk()?;
        if u128::from_le_bytes(*sum) != xxh3_128(body) {
            return None;
        }
        postcard::from_bytes(body).ok()
    }

    fn write(&self, value: &impl Serialize) {
        if self.trust.writes()
            && let Ok(body) = postcard::to_vec(value)
        {
            let sum = xxh3_128(&body).to_le_bytes();
            let bytes = [self.header.as_bytes(), &sum, &body].concat();
            self.objects.repo().write_cache(&self.path, &bytes);
        }
    }
}
