//! Reads from a repository what the accounts rest on.

use std::collections::BTreeSet;

use git_quorum_audit::account::Books;
use git_quorum_audit::account::starts::Values;
use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;

use super::earlier::Predecessor;
use crate::Result;
use crate::session::{Session, usual_remote};

/// Opens a ledger with its predecessors, the latest of which comes first. `values` are those of the
/// protected refs.
pub(super) fn open_books<'a>(
    session: &'a Session,
    predecessors: &'a [Predecessor],
    mut values: Values,
) -> Result<Books<'a>> {
    let readable = predecessors.iter().take_while(|it| !it.has_only_genesis());
    let mut sessions = vec![session];
    sessions.extend(readable.map(|it| &it.session));
    sessions.reverse();
    let (_, charter) = session.charter()?;
    for name in BTreeSet::from_iter(
        sessions
            .iter()
            .flat_map(|it| it.loaded.tally.proposed_refs()),
    ) {
        if !charter.protects(name)
            && let Some(value) = fetched_value(session, name)?
        {
            values.insert(name.clone(), value);
        }
    }
    let ledgers = sessions
        .into_iter()
        .map(|it| it.book(&values))
        .collect::<Result<_>>()?;
    Ok(Books {
        ledgers,
        objects: session.loaded.objects(),
        values,
    })
}

/// Returns where the protected refs of an `earlier` ledger stood before later ledgers moved them.
pub(super) fn values_after(latest: &Session, earlier: &Session) -> Result<Values> {
    let predecessors = Predecessor::all(latest)?;
    let books = open_books(latest, &predecessors, earlier.protected_values()?)?;
    let names = books.values.keys();
    Ok(names
        .filter_map(|name| Some((name.clone(), books.value_after(earlier.ledger(), name)?)))
        .collect())
}

/// Returns the value that Git has fetched for a ref, because a sync fetches only protected ones.
pub(super) fn fetched_value(session: &Session, name: &RefName) -> Result<Option<Oid>> {
    let repo = &session.repo;
    if let Some(remote) = usual_remote(repo)?
        && let Some(tracking) = repo.tracking_refs(&remote, name.as_str())?.first()
    {
        return Ok(repo.read(&tracking.name)?);
    }
    Ok(repo.read(name.as_str())?)
}
