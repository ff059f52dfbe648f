//! The branches that a forge merges, and the members' accounts there
//! (`ledger-spec/pull-requests.md`, section 2).

use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::text::text_type;
use super::{Member, MemberName, RefName, RefPattern, limits};
use crate::id::Oid;

/// What a charter says about the forge. By default, every protected ref is in direct mode.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Forge {
    /// The members' accounts, sorted by account.
    pub accounts: Vec<ForgeAccount>,
    /// The branches in pull-request mode, sorted by ref.
    pub branches: Vec<ForgeBranch>,
}

/// An account on the forge, and the member that uses it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ForgeAccount {
    /// The account.
    pub account: AccountId,
    /// The member.
    pub member: MemberName,
}

/// A protected branch that the forge merges.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ForgeBranch {
    /// The branch.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The commit after which verification begins.
    pub start: Oid,
}

/// The forge's permanent id of an account. It matches `[A-Za-z0-9._-]{1,64}`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AccountId(String);

/// The reason why the `forge` of a charter, or the id of an account, is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ForgeError {
    /// The format version has no `forge`.
    #[error("`forge` needs format version 4")]
    NeedsUpgrade,
    /// `forge` is absent, or does not have its only valid form.
    #[error("`forge` must be present, and its lists sorted and without repetition")]
    Form,
    /// A list is too long.
    #[error("`forge` has {count} {what}, and the limit is {limit}")]
    Limit {
        /// What the list contains.
        what: &'static str,
        /// The number of items.
        count: usize,
        /// The largest allowed number.
        limit: usize,
    },
    /// The text is not the id of an account.
    #[error("{0:?} is not the id of an account: use 1 to 64 letters, digits, '.', '_' and '-'")]
    NotAnAccount(String),
    /// An account names somebody who is no member.
    #[error("the account {} belongs to {}, who is not a member", .0.account, .0.member)]
    NotAMember(ForgeAccount),
    /// The ref is no branch, or the charter does not protect it.
    #[error("{0} is not a protected branch, so the forge cannot merge it")]
    NotProtected(RefName),
    /// The `start` of this branch is all zeros.
    #[error("the start of {0} is not a commit")]
    NoStart(RefName),
}

impl AccountId {
    /// Returns the id as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for AccountId {
    type Err = ForgeError;

    fn from_str(text: &str) -> Result<Self, ForgeError> {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
        if (1..=limits::ACCOUNT_BYTES).contains(&text.len()) && text.bytes().all(is_allowed) {
            Ok(Self(text.to_owned()))
        } else {
            Err(ForgeError::NotAnAccount(text.to_owned()))
        }
    }
}

text_type!(AccountId);

impl Forge {
    /// Returns the item of a branch. Returns `None` for a ref in direct mode.
    pub fn branch(&self, name: &RefName) -> Option<&ForgeBranch> {
        self.branches.iter().find(|branch| branch.name == *name)
    }

    /// Returns the member that uses an account. Returns `None` if the account is not listed.
    pub fn member_with(&self, account: &AccountId) -> Option<&MemberName> {
        let listed = self.accounts.iter().find(|it| it.account == *account)?;
        Some(&listed.member)
    }

    pub(super) fn validate(
        &self,
        members: &[Member],
        protect: &[RefPattern],
    ) -> Result<(), ForgeError> {
        for (what, count, limit) in [
            ("accounts", self.accounts.len(), limits::ACCOUNTS),
            ("branches", self.branches.len(), limits::PROTECT),
        ] {
            if count > limit {
                return Err(ForgeError::Limit { what, count, limit });
            }
        }
        if !self.accounts.is_sorted_by(|a, b| a.account < b.account)
            || !self.branches.is_sorted_by(|a, b| a.name < b.name)
        {
            return Err(ForgeError::Form);
        }
        for listed in &self.accounts {
            if members.iter().all(|member| member.name != listed.member) {
                return Err(ForgeError::NotAMember(listed.clone()));
            }
        }
        for ForgeBranch { name, start } in &self.branches {
            let is_protected = protect.iter().any(|it| it.matches(name.as_str()));
            if !is_protected || !name.as_str().starts_with("refs/heads/") {
                return Err(ForgeError::NotProtected(name.clone()));
            }
            if start.is_zero() {
                return Err(ForgeError::NoStart(name.clone()));
            }
        }
        Ok(())
    }
}
