//! A project as detection sees it, and its tests.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;
use git_quorum_repository::reader::to_text_lossy;
use git_quorum_repository::repo::{ObjectKind, Repo};

use super::links::follow;
use crate::Result;

/// The largest file that is read to find the tests, in bytes.
const FILE_BYTES: u64 = 1 << 23;

/// The lines of the shell that prepare and run the tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tests {
    pub setup: Option<String>,
    pub check: String,
}

impl Tests {
    /// Returns the one line of a team's check. A panel sets that variable itself.
    pub fn line(&self) -> String {
        match &self.setup {
            // A `cd` in the setup must not last.
            Some(setup) => format!("export CI=true; ({setup}) && {}", self.check),
            None => format!("export CI=true; {}", self.check),
        }
    }
}

/// The files of a commit, and the programs of the machine.
pub struct Project<'a> {
    pub files: BTreeSet<String>,
    pub read: &'a dyn Fn(&str) -> String,
    pub has_program: &'a dyn Fn(&str) -> bool,
}

/// Calls `act` with the files of a commit.
pub fn in_commit<T>(
    repo: &Repo,
    commit: Oid,
    has_program: &dyn Fn(&str) -> bool,
    act: impl FnOnce(&Project<'_>) -> T,
) -> Result<T> {
    let objects = repo.objects()?;
    let mut blobs = BTreeMap::new();
    for file in objects.changed_files(None, Some(commit))? {
        blobs.insert(String::from_utf8_lossy(&file.path).into_owned(), file.new);
    }
    // A file that cannot be read names no tests. The user sees what was found.
    let read = |path: &str| {
        let way = follow(&objects, commit, path).ok().flatten();
        let file = way.and_then(|it| *blobs.get(&it.end)?);
        let small = file.filter(|it| objects.size_of(it.oid).is_ok_and(|size| size <= FILE_BYTES));
        let bytes = small.and_then(|it| objects.expect(it.oid, ObjectKind::Blob).ok());
        to_text_lossy(&bytes.unwrap_or_default())
    };
    Ok(act(&Project {
        files: blobs.keys().cloned().collect(),
        read: &read,
        has_program,
    }))
}
