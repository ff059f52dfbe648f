//! Refusing to support a proposal that its author has given up.

use git_quorum_core::consensus::Proposal;
use git_quorum_core::id::EntryId;
use git_quorum_repository::wording::with_commas;
use serde_json::json;

use crate::changes::versions::open::open_changes;
use crate::error::{Error, Result};
use crate::session::Session;
use crate::session::writer::Writer;
use crate::{Code, hints};

/// How many open proposals of the author a refusal names.
const SHOWN: usize = 3;

/// Refuses an approval or a report on a check if the author has withdrawn the proposal, or a part
/// of the batch. The refusal names what replaces the proposal, as far as the ledger says it.
///
/// Why: a withdrawal is only an opinion. A late approval could still bring about the decision, and
/// the new proposal would lose its slot.
pub fn check_not_withdrawn(writer: &Writer, id: EntryId) -> Result<()> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    if tally.is_decided(id) || tally.deciding_batch(id).is_some() {
        return Ok(());
    }
    let carried = tally.parts(id).iter().copied();
    let mut with_parts = std::iter::once(id).chain(carried);
    let withdrawn = with_parts.find(|id| tally.is_withdrawn(*id));
    match withdrawn.and_then(|id| tally.proposal(id)) {
        Some(proposal) => Err(refusal(session, id, proposal)),
        None => Ok(()),
    }
}

/// The refusal to support `asked`, which is `withdrawn` or a batch that carries it.
fn refusal(session: &Session, asked: EntryId, withdrawn: &Proposal) -> Error {
    let author = &withdrawn.author;
    let mut short = session.change_id(withdrawn.id).short();
    if asked != withdrawn.id {
        short = format!("{short}, which the batch {} carries", asked.short());
    }
    let successor = session.successor(withdrawn.id);
    let open = open_proposals(session, withdrawn);
    let (message, next) = match (successor.map(|new| session.change_id(new)), open.as_slice()) {
        (Some(new), _) => (
            format!(
                "{author} has replaced proposal {short}, by {}.",
                new.short()
            ),
            hints::show(new),
        ),
        (None, []) => (
            format!("{author} has withdrawn proposal {short}."),
            hints::overview(),
        ),
        (None, [first, ..]) => {
            let names = with_commas(session.change_ids(&open).iter().map(EntryId::short));
            let subject = &withdrawn.slot.subject;
            let message = format!(
                "{author} has withdrawn proposal {short}. Still open by {author} for {subject}: {names}."
            );
            (message, hints::show(session.change_id(*first)))
        }
    };
    let details = json!({"withdrawn": withdrawn.id, "replaced_by": successor, "open": open});
    Error::new(Code::Withdrawn, format!("{message} Nothing was signed."))
        .hint(next)
        .details(details)
}

/// Other proposals of the same author about the same subject that can still be decided, the latest
/// ones first. The ledger does not say whether one of them is meant to replace the withdrawn one.
fn open_proposals(session: &Session, withdrawn: &Proposal) -> Vec<EntryId> {
    let tally = &session.loaded.tally;
    let mut open: Vec<_> = open_changes(tally)
        .filter(|other| {
            other.author == withdrawn.author
                && other.slot.subject == withdrawn.slot.subject
                && !tally.is_withdrawn(other.id)
                && tally.current_version(other.id) == other.id
        })
        .collect();
    open.sort_by_key(|proposal| std::cmp::Reverse(tally.dag().entry(proposal.place.entry).seq));
    let ids = open.into_iter().map(|proposal| proposal.id);
    ids.take(SHOWN).collect()
}
