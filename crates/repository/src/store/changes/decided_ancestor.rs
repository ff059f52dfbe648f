//! Finds the commit at which the patch of a new ref starts (`ledger-spec/view.md`, "A new branch or
//! tag").

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::Oid;
use schemars::JsonSchema;
use serde::Serialize;

use crate::repo::Ancestry;
use crate::store::read::loaded::Loaded;

/// A commit that a quorum has decided, and on which a new ref builds.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct DecidedAncestor {
    /// The commit.
    pub commit: Oid,
    /// The ref for which it was decided.
    pub decided_for: RefName,
}

impl Loaded {
    /// Returns the nearest ancestor of `value` that was decided for another ref than `name`. Returns
    /// `None` if there is none that can be read, and if the commit itself was decided.
    pub fn decided_ancestor(&self, name: &RefName, value: Oid) -> Option<DecidedAncestor> {
        let mut ancestry = Ancestry::new(self.objects());
        let decided = |commit| self.as_decided(commit, name);
        let reached = ancestry.history(Some(value), |commit| decided(commit).is_some());
        if decided(*reached.first()?).is_some() {
            return None;
        }
        // An author can make an old decision a further parent, to hide that she goes back to it.
        let candidates = reached.into_iter().filter_map(decided);
        candidates.reduce(
            |nearest, other| match ancestry.contains(other.commit, nearest.commit) {
                Ok(true) => other,
                _ => nearest,
            },
        )
    }

    /// Returns the commit if it was decided for another ref than `name`, and no rewrite has removed it.
    fn as_decided(&self, commit: Oid, name: &RefName) -> Option<DecidedAncestor> {
        let tally = &self.tally;
        for proposal in tally.proposals_of(Some(commit)) {
            if let Subject::Ref(other) = &proposal.slot.subject
                && other != name
                && !proposal.is_for_forge()
                && tally.is_decided(proposal.id)
                && let Some(mut decisions) = tally.decisions_back(&proposal.slot.subject)
                && let Some(last) = decisions.next().and_then(|it| tally.ref_change(it.id)?.to)
                && self.objects().is_ancestor(commit, last).unwrap_or(false)
            {
                return Some(DecidedAncestor {
                    commit,
                    decided_for: other.clone(),
                });
            }
        }
        None
    }
}
