//! Lets the idle members of one clone poll its remote once, instead of once each.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;

use crate::Result;

type Refs = BTreeMap<String, Oid>;

/// One member's view of the last polls. Each member gets a clone of the same value.
#[derive(Clone, Default)]
pub struct SharedPolls {
    latest: Arc<Mutex<BTreeMap<Source, Arc<Mutex<Poll>>>>>,
    /// The number of the last poll whose result this member has got.
    seen: u64,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Source {
    git_dir: PathBuf,
    remote: String,
}

#[derive(Default)]
struct Poll {
    number: u64,
    refs: Refs,
}

impl SharedPolls {
    /// Returns what another member has listed since this one last asked, or else calls `list`.
    ///
    /// An older result delays no news, because a member who finds some fetches it into the common
    /// refs, which wakes the others.
    pub(crate) fn get_or_list(
        &mut self,
        repo: &Repo,
        remote: &str,
        list: impl FnOnce() -> Result<Refs>,
    ) -> Result<Refs> {
        let shared = self.latest_of(Source {
            git_dir: repo.git_dir().to_owned(),
            remote: remote.to_owned(),
        });
        let mut poll = shared.lock().unwrap_or_else(PoisonError::into_inner);
        if poll.number == self.seen {
            poll.refs = list()?;
            poll.number += 1;
        }
        self.seen = poll.number;
        Ok(poll.refs.clone())
    }

    fn latest_of(&self, source: Source) -> Arc<Mutex<Poll>> {
        let mut all = self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        all.entry(source).or_default().clone()
    }
}
