//! Tells members of a protected ref that has moved before its first decision.

use std::collections::BTreeSet;

use git_quorum_audit::account::notices::Seen;
use git_quorum_audit::account::{Books, FirstMove};
use git_quorum_core::charter::{RefName, RefPattern};
use git_quorum_repository::quote::shell_word;

use super::bypass::knows_values_and_their_entries;
use crate::session::Session;
use crate::{Note, Result};

/// Returns a note for each ref that has left its start, until the members have dealt with that. Every
/// daily command asks this, so of the refs of a pattern it reads only those with a sighting.
pub(crate) fn notes_on_first_moves(session: &Session) -> Result<Vec<Note>> {
    let dag = session.loaded.tally.dag();
    let mut sighted = BTreeSet::new();
    for noted in session.noted()? {
        if let Seen::Sighting(sighting) = noted.seen
            && dag.charter(sighting.after).is_some()
        {
            sighted.insert(sighting.name);
        }
    }
    let (_, charter) = session.charter()?;
    let mut names = sighted.clone();
    names.extend(charter.protected().iter().filter_map(RefPattern::exact));
    let values = session.ref_values(names.iter().map(RefName::as_str))?;
    let known = names
        .iter()
        .filter_map(|it| Some((it.clone(), *values.get(it.as_str())?)))
        .collect();
    let books = Books {
        ledgers: vec![session.book(&known)?],
        objects: session.loaded.objects(),
        values: known,
    };
    let mut notes = Vec::new();
    for first in names.iter().filter_map(|it| FirstMove::of(&books, it)) {
        if first.handover().is_none()
            && first.has_moved()
            && !first.is_undone()
            && !first.acknowledgement().counts()
            && (sighted.contains(&first.name) || knows_values_and_their_entries(session)?)
        {
            notes.push(Note::ToDo(format!(
                "{} was moved without a decision, before its first one. No approval accepts that, \
                 so `git quorum verify` can fail until the members undo or accept it.\n\
                 To see the commits: git quorum acknowledge --all --ref {}",
                first.name,
                shell_word(first.name.as_str())
            )));
        }
    }
    Ok(notes)
}
