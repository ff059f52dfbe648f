//! What hosts have answered to the landings of this clone (ADR 0066).

use std::collections::BTreeMap;
use std::path::PathBuf;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Repo, remote_label};
use serde::{Deserialize, Serialize};

use super::Session;

/// How a host has answered the last landing on one ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum HostAnswer {
    Accepted,
    /// The host, and not a gate, has refused to move the ref to this decision.
    Refused(EntryId),
}

/// What the file holds about one ref of one remote.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    /// `None` if this clone has never tried to land.
    answer: Option<HostAnswer>,
    /// The last decision that was left to others, and since when, in milliseconds since 1970.
    waiting: Option<(EntryId, i64)>,
}

/// The records by remote and by ref.
type Records = BTreeMap<String, BTreeMap<String, Record>>;

/// The answers of one remote. They may be lost at any time, which costs one refused push.
pub(crate) struct HostAnswers<'a> {
    session: &'a Session,
    /// The name of the remote, or its address without credentials.
    remote: String,
    all: Records,
}

impl<'a> HostAnswers<'a> {
    pub(crate) fn of(session: &'a Session, remote: &str) -> Self {
        Self {
            session,
            remote: remote_label(remote),
            all: read(&session.repo),
        }
    }

    /// Returns each ref on which this clone has tried to land, with the answer.
    pub(crate) fn list(&self) -> impl Iterator<Item = (&str, HostAnswer)> {
        let records = self.all.get(&self.remote).into_iter().flatten();
        records.filter_map(|(name, record)| Some((name.as_str(), record.answer?)))
    }

    /// Returns whether another account lands on a ref: the host has refused a decision from this
    /// clone, and the ref has got that decision all the same. `value` is the ref's value there.
    pub(crate) fn is_reserved(&self, name: &RefName, value: Option<Oid>) -> bool {
        let Some(HostAnswer::Refused(decision)) = self.get(name.as_str()).answer else {
            return false;
        };
        let tally = &self.session.loaded.tally;
        match (tally.ref_progress(name, value), tally.proposal(decision)) {
            (Some(progress), Some(proposal)) => progress.has_landed(proposal),
            _ => false,
        }
    }

    /// Records an answer. A further refusal changes nothing for a ref that is reserved, so that a
    /// pause of the landing account does not make the clone forget it.
    pub(crate) fn record(&mut self, name: &RefName, value: Option<Oid>, answer: HostAnswer) {
        if answer == HostAnswer::Accepted || !self.is_reserved(name, value) {
            let record = Record {
                answer: Some(answer),
                waiting: None,
            };
            self.set(name.as_str(), record);
        }
    }

    /// Returns since when a decision has waited for others. The first call starts that time,
    /// and later commands go on with it.
    pub(crate) fn start_waiting(&mut self, name: &RefName, decision: EntryId, now: i64) -> i64 {
        let record = self.get(name.as_str());
        let since = match record.waiting {
            // A clock that was set back must not prolong the wait.
            Some((known, since)) if known == decision => since.min(now),
            _ => now,
        };
        let waiting = Some((decision, since));
        self.set(name.as_str(), Record { waiting, ..record });
        since
    }

    fn get(&self, name: &str) -> Record {
        let records = self.all.get(&self.remote);
        records
            .and_then(|it| it.get(name))
            .copied()
            .unwrap_or_default()
    }

    fn set(&mut self, name: &str, record: Record) {
        let records = self.all.entry(self.remote.clone()).or_default();
        let before = records.insert(name.to_owned(), record);
        if before != Some(record)
            && let Ok(bytes) = serde_json::to_vec(&self.all)
        {
            let repo = &self.session.repo;
            repo.write_cache(&path(repo), &bytes);
        }
    }
}

fn path(repo: &Repo) -> PathBuf {
    repo.quorum_dir().join("landings.json")
}

/// A file that is missing or damaged has no records.
fn read(repo: &Repo) -> Records {
    let bytes = std::fs::read(path(repo)).unwrap_or_default();
    serde_json::from_slice(&bytes).unwrap_or_default()
}
