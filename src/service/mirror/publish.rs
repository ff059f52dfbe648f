//! Which refs of the ledger a panel publishes on the forge.

use std::collections::BTreeMap;

use crate::client::Result;
use crate::client::session::{Session, usual_remote};
use crate::consensus::Tally;
use crate::id::Oid;
use crate::ledger::LaneRef;

/// Returns the refs to publish, by their names on the forge. They have the values that the home of
/// the ledger has, so they only move forward.
///
/// The genesis and the lanes reach entries only. A ledger with a forge branch also publishes
/// `kept/`, because nothing else reaches a cleared commit after a squash. `proposal/` is never
/// published, because it reaches commits that nobody has decided.
pub(crate) fn refs_to_publish(session: &Session) -> Result<BTreeMap<String, Oid>> {
    let loaded = &session.loaded;
    let publishes_kept = ever_had_forge_branch(&loaded.tally);
    let mut published = BTreeMap::new();
    for (name, value) in &loaded.tips {
        match loaded.refs.read(name) {
            Some(LaneRef::Genesis) => {
                published.insert(name.clone(), *value);
            }
            Some(LaneRef::Remote(_, member)) => {
                published.insert(loaded.refs.admitted_from(name, &member), *value);
            }
            Some(LaneRef::Kept(_)) if publishes_kept => {
                if let Some(at_home) = kept_at_home(session, name, *value)? {
                    published.insert(name.clone(), at_home);
                }
            }
            _ => {}
        }
    }
    Ok(published)
}

/// Earlier periods count too, because an audit still walks them.
fn ever_had_forge_branch(tally: &Tally) -> bool {
    let mut charters = tally.dag().lineage(tally.charter_in_force());
    charters.any(|(_, node)| !node.charter.forge().branches.is_empty())
}

/// Returns the value of a `kept/` ref at the home of the ledger. `checked` is its value here, whose
/// newest links can still get another order.
///
/// Returns `None` unless `checked` contains that value: a home without a gate can hold anything
/// under this name.
fn kept_at_home(session: &Session, name: &str, checked: Oid) -> Result<Option<Oid>> {
    let loaded = &session.loaded;
    let Some(home) = usual_remote(&session.repo)? else {
        return Ok(None);
    };
    let Some(&shown) = loaded.tips.get(&loaded.refs.incoming(&home, name)) else {
        return Ok(None);
    };
    if shown == checked || loaded.objects().is_ancestor(shown, checked)? {
        Ok(Some(shown))
    } else {
        Ok(None)
    }
}
