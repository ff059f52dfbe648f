//! The dates of decisions, and the one commit that may be newer than its ledger.

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{ObjectKind, Objects, RepoError};

/// The committed file in which a project names its ledger.
pub const LEDGER_FILE: &str = ".quorum/ledger";

/// The files in which `start` tells coding agents how to propose a change.
pub const INSTRUCTION_FILES: [&str; 5] = [
    "AGENTS.md",
    "AGENTS.override.md",
    "CLAUDE.md",
    ".claude/CLAUDE.md",
    "GEMINI.md",
];

/// Returns the date of a decision, or else of the entry, in seconds since 1970. A decision has the
/// earliest time by which a quorum claims to have precommitted it.
pub fn date_of(tally: &Tally, id: EntryId) -> Option<u64> {
    let dag = tally.dag();
    let time_of = |entry| Some(dag.entry(dag.find(entry)?).time);
    let Some(decision) = tally.decision(id) else {
        return time_of(id);
    };
    let mut times = Vec::from_iter(decision.precommits.into_values().filter_map(time_of));
    times.sort_unstable();
    let quorum = dag.charter(decision.charter)?.charter.threshold().q;
    times.into_iter().take(quorum).next_back()
}

/// Returns whether a commit names the ledger, and changes only the files that `start` writes.
pub(super) fn announces(
    objects: &Objects,
    commit: Oid,
    ledger: EntryId,
) -> Result<bool, RepoError> {
    let [parent] = *objects.parents(commit)? else {
        return Ok(false);
    };
    if !names(objects, commit, ledger)? || names(objects, parent, ledger)? {
        return Ok(false);
    }
    let mut paths = objects.changed_paths(Some(parent), Some(commit))?;
    paths.retain(|path| INSTRUCTION_FILES.iter().all(|own| own.as_bytes() != path));
    Ok(paths == [LEDGER_FILE.as_bytes()])
}

fn names(objects: &Objects, commit: Oid, ledger: EntryId) -> Result<bool, RepoError> {
    match objects.entry_at(commit, LEDGER_FILE.as_bytes())? {
        Some(file) if file.is_regular() => {
            let bytes = objects.expect(file.oid, ObjectKind::Blob)?;
            Ok(String::from_utf8_lossy(&bytes).contains(&ledger.to_string()))
        }
        _ => Ok(false),
    }
}
