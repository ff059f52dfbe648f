//! Which files of a patch start folded, because programs have written them.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::objects::patch::FileStat;
use git_quorum_team::{Result, Session};

use crate::reviewer::lock_files::is_lock_file;

/// Why a file is folded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fold {
    LockFile,
    Generated,
}

/// Returns the folded files by their paths. Only the attributes of `base` count, so that a change
/// cannot fold its own files. Moving a file to such a path does not fold it either.
pub(super) fn folded_files(
    session: &Session,
    base: Option<Oid>,
    files: &[FileStat],
) -> Result<BTreeMap<String, Fold>> {
    let candidates = Vec::from_iter(files.iter().filter(|it| it.renamed_from.is_none()));
    let paths = Vec::from_iter(candidates.iter().map(|it| it.path.as_bytes()));
    let generated = match base {
        Some(commit) => session.loaded.objects().generated_in(commit, &paths)?,
        None => BTreeSet::new(),
    };
    let mut folded = BTreeMap::new();
    for file in candidates {
        if is_lock_file(file.path.as_bytes()) {
            folded.insert(file.path.clone(), Fold::LockFile);
        } else if generated.contains(file.path.as_bytes()) {
            folded.insert(file.path.clone(), Fold::Generated);
        }
    }
    Ok(folded)
}
