//! What the forge should hold, according to the ledger.

use std::collections::BTreeMap;

use super::settings::MirrorSettings;
use crate::charter::RefName;
use crate::client::session::Session;
use crate::client::session::ref_choice::choose_ref;
use crate::client::{Code, Error, Result};
use crate::consensus::Subject;
use crate::id::Oid;
use crate::ledger::LaneRef;

/// The protected branch at the home of the ledger.
#[derive(Debug, Clone)]
pub(super) struct LandedBranch {
    pub branch: RefName,
    pub commit: Oid,
    /// Whether a decision leads to the commit, or the decisions begin there.
    pub is_decided: bool,
    /// The refs of the ledger to publish, by name.
    pub ledger: BTreeMap<String, Oid>,
}

impl LandedBranch {
    pub fn read(session: &Session, settings: &MirrorSettings) -> Result<Self> {
        let branch = choose_ref(session, settings.branch.as_deref())?;
        let Some(commit) = session.ref_value(branch.as_str())? else {
            let message = format!("{branch} does not exist, so the forge gets nothing.");
            return Err(Error::new(Code::NotFound, message));
        };
        let mut ledger = BTreeMap::new();
        if settings.publish_ledger {
            ledger = ledger_refs(session);
        }
        Ok(Self {
            is_decided: session.bypasses()?.iter().all(|it| it.name != branch),
            branch,
            commit,
            ledger,
        })
    }
}

/// Returns the values that decided rewrites have taken from a branch.
pub(super) fn rewritten_values(session: &Session, branch: &RefName) -> Vec<Oid> {
    let tally = &session.loaded.tally;
    let decisions = tally.decisions_back(&Subject::Ref(branch.clone()));
    let changes = decisions
        .into_iter()
        .flatten()
        .filter_map(|it| tally.ref_change(it.id));
    let rewrites = changes.filter(|change| change.rewrite);
    rewrites.filter_map(|change| change.from).collect()
}

/// Returns the genesis and the lanes, as the home of the ledger has them. They reach entries only.
/// `proposal/` and `kept/` stay here, because they reach commits that did not land.
fn ledger_refs(session: &Session) -> BTreeMap<String, Oid> {
    let refs = &session.loaded.refs;
    let mut published = BTreeMap::new();
    for (name, value) in &session.loaded.tips {
        match refs.read(name) {
            Some(LaneRef::Genesis) => published.insert(name.clone(), *value),
            Some(LaneRef::Remote(_, member)) => {
                published.insert(refs.admitted_from(name, &member), *value)
            }
            _ => None,
        };
    }
    published
}
