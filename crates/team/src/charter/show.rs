//! Charters, and the keys of members in the form that Git checks commits with.

use std::collections::BTreeMap;

use git_quorum_core::charter::Charter;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::wording::charter_changes;
use schemars::JsonSchema;
use serde::Serialize;

use super::warnings::all_charter_warnings;
use crate::answer::Answer;
use crate::error::{Error, Result};
use crate::evidence::register::charter_periods;
use crate::evidence::register::model::CharterPeriod;
use crate::note::CharterWarning;
use crate::session::{Session, find_id};

/// A charter.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CharterView {
    /// The id of its proposal, or of the genesis entry.
    pub id: EntryId,
    /// Whether it is in force.
    pub in_force: bool,
    /// The charter that it follows. `None` for the first one.
    pub base: Option<EntryId>,
    /// The charter as the ledger holds it. `ledger-spec/` describes its fields.
    #[schemars(with = "serde_json::Map<String, serde_json::Value>")]
    pub charter: Charter,
    /// The SHA-256 of the charter. Certificates name the charter by it.
    pub digest: Digest,
    /// How many members vote.
    pub n: usize,
    /// How many of them may be faulty.
    pub f: usize,
    /// How many make a quorum.
    pub q: usize,
    /// What everyone should know about it.
    pub warnings: Vec<CharterWarning>,
}

/// All charters that were in force.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CharterHistory {
    /// The charters, the first one first.
    pub charters: Vec<CharterPeriod>,
}

/// What one charter changes against another.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CharterDiff {
    /// The other charter.
    pub from: EntryId,
    /// The charter.
    pub to: EntryId,
    /// What changes, in words. What decides comes first.
    pub changes: Vec<String>,
}

/// The keys of all present and former members.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AllowedSigners {
    /// Lines for Git's `gpg.ssh.allowedSignersFile`, one for each member.
    pub allowed_signers: Vec<String>,
}

/// Shows the charter whose id begins with these digits. `None` means the one in force.
pub fn show_charter(session: &Session, typed: Option<&str>) -> Result<Answer<CharterView>> {
    let dag = session.loaded.tally.dag();
    let (in_force, _) = session.charter()?;
    let id = match typed {
        Some(typed) => find_charter(session, typed)?,
        None => in_force,
    };
    let node = dag
        .charter(id)
        .ok_or_else(|| Error::internal(format!("Charter {id} is not known.")))?;
    let threshold = node.charter.threshold();
    Ok(Answer::yes(CharterView {
        id,
        in_force: id == in_force,
        base: node.base,
        warnings: all_charter_warnings(&node.charter),
        charter: node.charter.clone(),
        digest: node.digest,
        n: threshold.n,
        f: threshold.f,
        q: threshold.q,
    }))
}

/// The charter or charter proposal whose id begins with these digits.
fn find_charter(session: &Session, typed: &str) -> Result<EntryId> {
    let dag = session.loaded.tally.dag();
    let ids = dag.ids_beginning_with(typed).into_iter();
    find_id(
        typed,
        "charter",
        ids.filter(|id| dag.charter(*id).is_some()),
    )
}

/// Lists all charters that were in force.
pub fn charter_history(session: &Session) -> Result<Answer<CharterHistory>> {
    let charters = charter_periods(&session.loaded.tally);
    Ok(Answer::yes(CharterHistory { charters }))
}

/// Compares a charter with another one. `None` means the charter that it follows.
pub fn charter_diff(
    session: &Session,
    typed: &str,
    from: Option<&str>,
) -> Result<Answer<CharterDiff>> {
    let to = find_charter(session, typed)?;
    let charter = |id| {
        let node = session.loaded.tally.dag().charter(id);
        node.ok_or_else(|| Error::internal(format!("Charter {id} is not known.")))
    };
    let from = match from {
        Some(from) => find_charter(session, from)?,
        None => charter(to)?.base.unwrap_or(to),
    };
    let changes = charter_changes(&charter(from)?.charter, &charter(to)?.charter);
    Ok(Answer::yes(CharterDiff { from, to, changes }))
}

/// Lists the keys of present and former members.
pub fn allowed_signers(session: &Session) -> Result<Answer<AllowedSigners>> {
    let dag = session.loaded.tally.dag();
    let (in_force, _) = session.charter()?;
    let mut keys = BTreeMap::new();
    for (_, node) in dag.lineage(in_force) {
        let members = node.charter.members().iter();
        keys.extend(members.map(|member| (member.name.clone(), member.key)));
    }
    let allowed_signers = keys
        .iter()
        .map(|(name, key)| format!("{name}@git-quorum.invalid namespaces=\"git\" {key}"))
        .collect();
    Ok(Answer::yes(AllowedSigners { allowed_signers }))
}
