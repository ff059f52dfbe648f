//! What the author and the reviewers of a change are warned of (`ledger-spec/duties.md`,
//! "Warnings"). A warning blocks nothing.

use std::collections::BTreeMap;

use super::binaries::BinaryGuard;
use super::guards::{Hazard, HazardKind, inspect};
use crate::client::changes::proposing::borrowed::Borrowed;
use crate::client::changes::state::proposal::ProposalView;
use crate::client::{Result, Session};
use crate::id::Oid;
use crate::wording::counted;

/// How many hazards of one change are named.
const HAZARDS_SHOWN: usize = 5;

impl Session {
    /// Returns the warnings about a change of an existing branch, a sentence each. The list is empty
    /// if the change is decided, or if its commits are not here. Uses no network.
    pub(crate) fn warnings(&self, change: &ProposalView) -> Result<Vec<String>> {
        let objects = self.loaded.objects();
        let (Some(name), Some(from), Some(to)) =
            (change.subject.ref_name(), change.from, change.to)
        else {
            return Ok(Vec::new());
        };
        let is_branch = name.as_str().starts_with("refs/heads/");
        if !is_branch || change.is_done() || !objects.contains(from)? || !objects.contains(to)? {
            return Ok(Vec::new());
        }
        let borrowed = Borrowed::find(self, name, &[from], to)?;
        let mut warnings = Vec::from_iter(borrowed.map(|it| it.to_string()));
        let hazards = self.hazards(from, to)?;
        for hazard in hazards.iter().take(HAZARDS_SHOWN) {
            warnings.push(format!("In this change, {hazard}."));
        }
        if hazards.len() > HAZARDS_SHOWN {
            let more = counted(hazards.len() - HAZARDS_SHOWN, "more such file");
            warnings.push(format!("The change has {more}."));
        }
        Ok(warnings)
    }

    /// Returns all that a new panel would hold, as far as this clone can tell.
    fn hazards(&self, from: Oid, to: Oid) -> Result<Vec<Hazard>> {
        let objects = self.loaded.objects();
        let inspection = inspect(objects, Some(from), to)?;
        let mut hazards = inspection.hazards;
        // Reading the addresses starts Git, which most changes can do without.
        let landed = if inspection.submodules.is_empty() {
            BTreeMap::new()
        } else {
            objects.submodule_addresses(Some(from))?
        };
        for pointer in inspection.submodules {
            let is_known = landed
                .values()
                .any(|it| Some(it) == pointer.address.as_ref());
            let kind = match self.repo.is_pushed_in_submodule(pointer.commit)? {
                Some(false) => HazardKind::Unpushed,
                _ if !is_known => HazardKind::NewAddress,
                None => HazardKind::UnknownCommit,
                Some(true) => continue,
            };
            hazards.push(kind.at(&pointer.path));
        }
        let binaries = BinaryGuard { holds_all: true };
        hazards.extend(binaries.inspect(objects, (Some(from), to), Some(from))?);
        Ok(hazards)
    }
}
