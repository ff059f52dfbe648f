//! The charters of a ledger, decided or not: the first one, and every proposed one that could
//! follow its base. Knows nothing of votes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::canonical::to_canonical;
use super::place::EntryIndex;
use super::reject::{Reject, RejectReason};
use super::statement::CharterProposal;
use crate::charter::{Charter, ProposedCharter};
use crate::id::{Digest, EntryId};

/// A charter, and its place among the charters of the ledger.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CharterNode {
    /// The charter.
    pub charter: Charter,
    /// The SHA-256 of the charter's canonical JSON.
    pub digest: Digest,
    /// The charter that this one follows. `None` for the first charter.
    pub base: Option<EntryId>,
    /// The number of charters before this one in its lineage.
    pub depth: usize,
    /// The entry that contains the charter.
    pub(super) entry: EntryIndex,
}

/// All charters of a ledger. Each one leads to its base, and so on to the first one.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct CharterTree {
    nodes: BTreeMap<EntryId, CharterNode>,
}

impl CharterTree {
    /// Returns a tree that contains only the first charter. `ledger` is the ledger id.
    pub(super) fn with_first(ledger: EntryId, charter: Charter) -> Result<Self, Reject> {
        let first = CharterNode {
            digest: digest_of(&charter)?,
            charter,
            base: None,
            depth: 0,
            entry: EntryIndex::GENESIS,
        };
        Ok(Self {
            nodes: BTreeMap::from([(ledger, first)]),
        })
    }

    pub(super) fn get(&self, id: EntryId) -> Option<&CharterNode> {
        self.nodes.get(&id)
    }

    /// Adds the charter that an entry proposes, if it could follow its base. Other charters can never be
    /// decided.
    pub(super) fn add(&mut self, id: EntryId, entry: EntryIndex, proposal: &CharterProposal) {
        let ProposedCharter::Known(charter) = &proposal.charter else {
            return;
        };
        let Some(before) = self.get(proposal.base) else {
            return;
        };
        if charter.check_follows(&before.charter).is_err() {
            return;
        }
        let Ok(digest) = digest_of(charter) else {
            return;
        };
        let node = CharterNode {
            charter: (**charter).clone(),
            digest,
            base: Some(proposal.base),
            depth: before.depth + 1,
            entry,
        };
        self.nodes.insert(id, node);
    }

    /// Returns a charter and all charters before it, up to the first one.
    pub(super) fn lineage(&self, id: EntryId) -> impl Iterator<Item = (EntryId, &CharterNode)> {
        std::iter::successors(self.with_id(id), |(_, node)| self.with_id(node.base?))
    }

    fn with_id(&self, id: EntryId) -> Option<(EntryId, &CharterNode)> {
        Some((id, self.get(id)?))
    }

    /// Returns whether `earlier` is in the lineage of `id`. A charter is in its own lineage.
    pub(super) fn has_in_lineage(&self, id: EntryId, earlier: EntryId) -> bool {
        let Some(depth) = self.get(earlier).map(|node| node.depth) else {
            return false;
        };
        // The lineage has one charter of each depth.
        let mut down_to_depth = self.lineage(id).take_while(|(_, node)| node.depth >= depth);
        down_to_depth.any(|(id, _)| id == earlier)
    }
}

fn digest_of(charter: &Charter) -> Result<Digest, Reject> {
    let json =
        to_canonical(charter).map_err(|error| RejectReason::BadJson.because(error.to_string()))?;
    Ok(Digest::of(json.as_bytes()))
}
