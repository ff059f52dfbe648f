//! What speaks against an attestation, and does not rule it out.

use std::collections::BTreeSet;

use git_quorum_audit::Strictness;
use git_quorum_audit::attestation::TWO_PERSONS;
use git_quorum_audit::second_person::demands_two_people;
use git_quorum_core::charter::{Charter, RefName};
use git_quorum_repository::quote;

use super::derivation::{Detail, Material, derive};
use super::examination::Examination;
use super::merges::report::ForgeReport;
use super::selection::Selection;
use super::values::audited_values;
use super::violation::verify_with_progress;
use super::wording::findings;
use crate::error::Result;
use crate::session::Session;
use crate::session::refresh::Refresh;

/// How many failing refs a caveat names.
const REFS_NAMED: usize = 5;

/// Returns all caveats as one text. `None` if there are none.
pub(super) fn caveat(
    session: &Session,
    examination: &Examination,
    name: &RefName,
    level: u8,
) -> Result<Option<String>> {
    let mut reasons = Vec::new();
    // The statement of a forge branch claims no level, and lists its gaps itself.
    if session.loaded.tally.period(name).is_none() {
        if let Some(worst) = examination.unapproved().next() {
            reasons.push(format!(
                "{} (see `git quorum audit`)",
                quote::line(&findings::summary(worst))
            ));
        }
        let (_, charter) = session.charter()?;
        reasons.extend(one_person(charter, level));
        reasons.extend(movable_tags(charter, level));
    }
    reasons.splice(..0, failing_refs(session, name)?);
    Ok((!reasons.is_empty()).then(|| reasons.join("; ")))
}

/// Level 4 says what the system demands, and not only what happened.
fn one_person(charter: &Charter, level: u8) -> Option<String> {
    if level < TWO_PERSONS || demands_two_people(charter) {
        return None;
    }
    Some(format!(
        "level {level} demands two people for every change, but under the charter a change can land \
         with fewer, for example an agent's change with one approval, by an override, or in trusted paths"
    ))
}

/// Says so if the charter lets tags move although the level forbids that. The server may have
/// rules of its own, so this refuses nothing.
fn movable_tags(charter: &Charter, level: u8) -> Option<String> {
    let mut patterns = charter.protected().iter();
    if level < 2 || patterns.any(|it| it.matches("refs/tags/*")) {
        return None;
    }
    Some(format!(
        "level {level} demands tags that nobody can move or delete, but the charter does not \
         protect all tags. Unless the server does, run: git quorum charter protect 'refs/tags/*'"
    ))
}

/// Names the other protected refs for which `verify` fails. The server that has let that happen
/// guards the attested ref too.
fn failing_refs(session: &Session, attested: &RefName) -> Result<Option<String>> {
    let (_, charter) = session.charter()?;
    if let [only] = charter.protected()
        && only.exact().is_some()
    {
        return Ok(None);
    }
    let kept = session.kept_remotes(&session.loaded.tips)?;
    let values = audited_values(session, &[], None, &kept)?;
    let material = Material {
        verification: &verify_with_progress(session, values, Strictness::default()),
        values: session.protected_values()?,
        fetched: &Refresh::default(),
        is_at_commit: false,
        is_earlier: false,
        detail: Detail::Findings,
    };
    let selection = Selection::new(session, BTreeSet::new(), None, None)?;
    let branches = ForgeReport::of(session, None)?.forge_branches;
    let all = derive(&selection, &material, branches)?;
    let mut names = BTreeSet::from_iter(all.failures().filter_map(|(it, _)| it.name.as_ref()));
    names.remove(attested);
    if names.is_empty() {
        return Ok(None);
    }
    Ok(Some(format!(
        "`git quorum verify` fails for another protected ref: {}",
        quote::first_few(names.iter().map(|it| it.short().to_owned()), REFS_NAMED)
    )))
}
