//! Recognises work that comes again as another change (`ledger-spec/steps.md`, "Panels").

use std::collections::BTreeSet;

use git_quorum_core::charter::Charter;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_team::Result;
use git_quorum_team::changes::discussion::comments::statements_of_owners;
use git_quorum_team::changes::versions::replacements::revisions;
use git_quorum_team::session::Session;

/// Returns what a change does, whatever its base and its white space. `None` if it changes only white
/// space, or no files.
pub(super) fn fingerprint(session: &Session, change: EntryId) -> Result<Option<Digest>> {
    let Some(change) = session.loaded.tally.ref_change(change) else {
        return Ok(None);
    };
    Ok(session
        .loaded
        .objects()
        .fingerprint(change.from, change.to)?)
}

/// Returns the changes that an owner rejects, and their revisions that she has not approved.
pub(super) fn unwanted(tally: &Tally, charter: &Charter) -> BTreeSet<EntryId> {
    let mut found = BTreeSet::new();
    for (owner, statement) in statements_of_owners(tally, charter) {
        if let Statement::Review(review) = statement
            && tally.opinion(owner, review.proposal) == Some(Verdict::Reject)
        {
            let change = tally.first_version(review.proposal);
            let versions = revisions(tally, change).chain([change]);
            found.extend(versions.filter(|id| tally.opinion(owner, *id) != Some(Verdict::Approve)));
        }
    }
    found
}
