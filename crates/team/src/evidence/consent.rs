//! Who has signed a handover, and who has not (`ledger-spec/succession.md`, section 2).

use std::fmt;

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_repository::wording::with_and;
use schemars::JsonSchema;
use serde::Serialize;

/// Who has agreed to a successor. Keys are compared, because its creator can choose any names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Consent {
    /// The member of the earlier ledger whose key has created the successor. `None` for a new key.
    pub signer: Option<MemberName>,
    /// Whether that member could override the earlier ledger's reviewers.
    pub by_owner: bool,
    /// The other members whose keys have lost a vote, that right, or their place in an approval
    /// rule.
    pub dropped: Vec<MemberName>,
}

impl Consent {
    /// Compares the old charter in force with the first one of a successor that `founder` has signed.
    pub fn of(old: &Charter, new: &Charter, founder: &MemberName) -> Self {
        let key = new.member(founder).map(|it| it.key);
        let signer = old.members().iter().find(|it| Some(it.key) == key);
        let mut dropped = Vec::new();
        for member in old.members().iter().filter(|it| Some(it.key) != key) {
            let heir = new.members().iter().find(|it| it.key == member.key);
            let loses_vote = member.vote && !heir.is_some_and(|it| it.vote);
            let loses_override = old.may_override(&member.name)
                && !heir.is_some_and(|it| new.may_override(&it.name));
            let loses_rule = [Charter::approval_of_changes, Charter::approval_of_charters]
                .iter()
                .any(|rule| {
                    rule(old).is_held_by(member) && !heir.is_some_and(|it| rule(new).is_held_by(it))
                });
            if loses_vote || loses_override || loses_rule {
                dropped.push(member.name.clone());
            }
        }
        Self {
            signer: signer.map(|it| it.name.clone()),
            by_owner: signer.is_some_and(|it| old.may_override(&it.name)),
            dropped,
        }
    }
}

impl fmt::Display for Consent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.signer {
            Some(name) if self.by_owner => write!(f, "An owner ({name}) signed the handover.")?,
            Some(name) => write!(f, "One member ({name}) signed the handover.")?,
            None => f.write_str("A new key signed the handover, and NO earlier member did.")?,
        }
        if self.dropped.is_empty() {
            return Ok(());
        }
        write!(
            f,
            " It drops the keys of {} without their consent.",
            with_and(&self.dropped)
        )
    }
}
