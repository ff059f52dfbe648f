//! Commits that seem to have come in between the creation of a ledger and its first decision.
//!
//! A ledger in direct mode does not record where its refs stood at the start, so such commits are no
//! violation. Only their dates set them apart from older history, and a commit can claim any date.

use std::collections::BTreeMap;

use super::unexplained::MoveContent;
use crate::audit::{Location, RefAudit, decisions_about};
use crate::charter::RefName;
use crate::client::Result;
use crate::client::session::Session;
use crate::client::session::project::LEDGER_FILE;
use crate::consensus::Subject;
use crate::id::Oid;
use crate::repo::Objects;

/// The refs that have such commits.
pub(crate) type EarlyCommits = BTreeMap<RefName, MoveContent>;

/// Looks at the refs that were in direct mode from the start. A successor names its first values.
pub(super) fn early_commits(session: &Session, values: &[RefAudit]) -> Result<EarlyCommits> {
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let ledger = session.ledger();
    let mut found = EarlyCommits::new();
    if session.succession()?.is_some() {
        return Ok(found);
    }
    let Some(genesis) = tally.dag().find(ledger) else {
        return Ok(found);
    };
    let Some(first) = tally.dag().charter(ledger) else {
        return Ok(found);
    };
    let created = tally.dag().entry(genesis).time;
    // A clone's own branch may have work that it has not proposed, so a remote's value counts.
    let mut ordered = Vec::from_iter(values);
    ordered.sort_by_key(|it| it.place != Location::Here);
    for (name, value) in BTreeMap::from_iter(ordered.iter().map(|it| (&it.name, it))) {
        if !first.charter.protects(name) || tally.period_under(ledger, name).is_some() {
            continue;
        }
        let start = match decisions_about(tally, &Subject::Ref(name.clone())).first() {
            Some(id) => tally.ref_change(*id).and_then(|it| it.from),
            // Such a value can be newer than this copy of the ledger.
            None if matches!(value.place, Location::Tracking(_) | Location::Named(_)) => None,
            None => value.value,
        };
        // These commits are only a hint, so history that cannot be read must not change the result.
        if let Ok(old) = last_old_commit(objects, start, created)
            && old != start
        {
            found.insert(name.clone(), MoveContent::of(objects, old, start));
        }
    }
    Ok(found)
}

/// Follows first parents to a commit that is no newer than the ledger, or with which `start` has
/// announced the ledger. Returns `None` if there is no such commit.
fn last_old_commit(objects: &Objects, mut next: Option<Oid>, created: u64) -> Result<Option<Oid>> {
    let ledger_file = |commit| {
        objects
            .entry_at(commit, LEDGER_FILE.as_bytes())
            .map(|file| file.map(|it| it.oid))
    };
    while let Some(commit) = next
        && objects.commit_time(commit)? > created
    {
        let parent = objects.parents(commit)?.first().copied();
        if ledger_file(commit)? != parent.map(ledger_file).transpose()?.flatten() {
            break;
        }
        next = parent;
    }
    Ok(next)
}
