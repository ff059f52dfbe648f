//! The signatures of a ledger, to measure their checks alone.

use git_quorum_core::charter::PublicKey;
use git_quorum_core::consensus::{Tally, agreement_statement, pre_authentication_encoding};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, signed_data, unarmour};

/// A signature with what it covers.
pub struct Signed {
    key: PublicKey,
    data: Vec<u8>,
    signature: [u8; 64],
}

/// Returns the signatures of these entries and of their precommits. Each entry comes with its bytes.
pub fn signatures(
    tally: &Tally,
    entries: impl IntoIterator<Item = (EntryId, Vec<u8>)>,
) -> Vec<Signed> {
    let mut found = Vec::new();
    for (id, raw) in entries {
        let raw = std::str::from_utf8(&raw).unwrap();
        let (before, rest) = raw.split_once("gpgsig ").unwrap();
        let (armour, after) = rest.split_once("-----END SSH SIGNATURE-----\n").unwrap();
        let armour = format!("{armour}-----END SSH SIGNATURE-----\n").replace("\n ", "\n");
        let (key, signature) = unarmour(&armour).unwrap();
        let data = signed_data(format!("{before}{after}").as_bytes());
        found.push(Signed {
            key,
            data,
            signature,
        });
        let entry = tally.dag().entry(tally.dag().find(id).unwrap());
        for said in &entry.statements {
            let Statement::Precommit(vote) = said else {
                continue;
            };
            let agreed = agreement_statement(tally, entry.charter, vote.proposal, vote.round);
            found.push(Signed {
                key,
                data: pre_authentication_encoding(&agreed.unwrap()),
                signature: vote.signature,
            });
        }
    }
    found
}

/// Checks all signatures, on all processors.
pub fn check(signatures: &[Signed]) {
    let threads = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let is_good = |signed: &Signed| signed.key.verifies(&signed.data, &signed.signature);
    std::thread::scope(|scope| {
        for part in signatures.chunks(signatures.len().div_ceil(threads)) {
            scope.spawn(move || assert!(part.iter().all(is_good)));
        }
    });
}
