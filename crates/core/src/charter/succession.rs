//! When one charter may follow another (`ledger-spec/charter.md`, section 5).
//!
//! A name and its key belong together for ever. A member that leaves is listed as removed, and a
//! removed member stays listed. So an old entry can never pass for an entry of a new member.

use serde::{Deserialize, Serialize};

use super::{Charter, CharterError, Member, MemberName};

/// The reason why a charter cannot follow another one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum SuccessionError {
    /// The list of removed members lost an item, or changed it.
    #[error("removed member {0} must stay listed as it is")]
    RemovalChanged(MemberName),
    /// A member has another key than before.
    #[error("the key of {0} changes: remove it and add a new name")]
    KeyChanged(MemberName),
    /// A member is gone, and is not listed as removed with its key.
    #[error("{0} is neither a member nor listed as removed")]
    NotListed(MemberName),
    /// The list of removed members names somebody who was no member.
    #[error("{0} is listed as removed but was never a member")]
    WasNoMember(MemberName),
    /// The format version goes down, or goes up together with other changes.
    #[error("the format version only goes up by one, in a change of its own")]
    Version,
}

impl Charter {
    /// Checks that this can be the first charter of a ledger.
    pub fn check_first(&self) -> Result<(), CharterError> {
        if self.removed().is_empty() {
            Ok(())
        } else {
            Err(CharterError::RemovedAtGenesis)
        }
    }

    /// Checks that this charter may follow `before`.
    pub fn check_follows(&self, before: &Charter) -> Result<(), SuccessionError> {
        if self.version() != before.version() && Some(self) != before.next_upgrade().as_ref() {
            return Err(SuccessionError::Version);
        }
        for removal in before.removed() {
            if !self.removed().contains(removal) {
                return Err(SuccessionError::RemovalChanged(removal.name.clone()));
            }
        }
        for old in before.members() {
            match self.member(&old.name) {
                Some(new) if new.key != old.key => {
                    return Err(SuccessionError::KeyChanged(old.name.clone()));
                }
                Some(_) => {}
                None if self.lists_as_removed(old) => {}
                None => return Err(SuccessionError::NotListed(old.name.clone())),
            }
        }
        for removal in self.removed() {
            let member = before.member(&removal.name);
            let was_member = member.is_some_and(|member| member.key == removal.key);
            if !was_member && !before.removed().contains(removal) {
                return Err(SuccessionError::WasNoMember(removal.name.clone()));
            }
        }
        Ok(())
    }

    /// Returns the new name of a member to which this charter gave another key. Returns `None` if
    /// this charter still lists `old`, or removed it for good. `before` is the charter before this
    /// one.
    ///
    /// Because a name belongs to one key for ever, the member also got another name: the old one
    /// with another number, such as `dave-2` for `dave`. `charter rotate` changes nothing else. A
    /// charter does not state who a member was before. So any other change counts as a removal.
    pub fn renamed(&self, before: &Charter, old: &MemberName) -> Option<&MemberName> {
        let mut gone = before.members_not_in(self);
        let mut new = self.members_not_in(before);
        // With several members on one side, nobody could say who became whom.
        match (gone.next(), new.next(), gone.next(), new.next()) {
            (Some(gone), Some(new), None, None)
                if gone.name == *old && is_same_with_another_number(gone, new) =>
            {
                Some(&new.name)
            }
            _ => None,
        }
    }

    fn members_not_in(&self, other: &Charter) -> impl Iterator<Item = &Member> {
        self.members()
            .iter()
            .filter(|member| other.member(&member.name).is_none())
    }

    fn lists_as_removed(&self, member: &Member) -> bool {
        self.removed()
            .iter()
            .any(|removal| removal.name == member.name && removal.key == member.key)
    }
}

/// Returns whether two members differ in nothing but their keys and the numbers of their names.
fn is_same_with_another_number(old: &Member, new: &Member) -> bool {
    let domain = if old.domain == old.name {
        &new.name
    } else {
        &old.domain
    };
    let is_same = old.kind == new.kind && old.vote == new.vote && old.roles == new.roles;
    let (old_stem, _) = MemberName::split_number(old.name.as_str());
    let (new_stem, _) = MemberName::split_number(new.name.as_str());
    is_same && *domain == new.domain && old_stem == new_stem
}
