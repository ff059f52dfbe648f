//! Recognises work that comes again as another change (`ledger-spec/steps.md`, "Panels").

use std::collections::BTreeSet;

use crate::charter::Charter;
use crate::client::Result;
use crate::client::changes::comments::statements_of_owners;
use crate::client::changes::successor::revisions;
use crate::client::session::Session;
use crate::consensus::Tally;
use crate::id::{Digest, EntryId};
use crate::ledger::{Statement, Verdict};
use crate::repo::{ObjectKind, Objects, TreeFile};

/// The largest file that is read, in bytes. The id of a larger one stands for its content.
const FILE_BYTES: u64 = 1 << 23;

/// Returns what a change does, whatever its base and its white space: for each file, how many more
/// of each other byte it has. `None` if it changes only white space, or no files.
pub(super) fn fingerprint(session: &Session, change: EntryId) -> Result<Option<Digest>> {
    let (objects, mut bytes) = (session.loaded.objects(), Vec::new());
    let Some(change) = session.loaded.tally.ref_change(change) else {
        return Ok(None);
    };
    for file in objects.changed_files(change.from, change.to)? {
        let (old, new) = (essence(objects, file.old)?, essence(objects, file.new)?);
        if old == new {
            continue;
        }
        let mut counts = [0_i64; 256];
        for (text, step) in [(old, -1), (new, 1)] {
            for byte in text {
                if let Some(count) = counts.get_mut(usize::from(byte)) {
                    *count += step;
                }
            }
        }
        bytes.extend(Digest::of(&file.path).bytes());
        bytes.extend(Digest::of(counts.map(i64::to_le_bytes).as_flattened()).bytes());
    }
    Ok((!bytes.is_empty()).then(|| Digest::of(&bytes)))
}

/// Returns the bytes of a file without white space.
fn essence(objects: &Objects, file: Option<TreeFile>) -> Result<Vec<u8>> {
    let Some(file) = file else {
        return Ok(Vec::new());
    };
    if file.is_submodule() || objects.size_of(file.oid)? > FILE_BYTES {
        return Ok(file.oid.bytes().to_vec());
    }
    let mut bytes = objects.expect(file.oid, ObjectKind::Blob)?;
    bytes.retain(|byte| !byte.is_ascii_whitespace());
    Ok(bytes)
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
