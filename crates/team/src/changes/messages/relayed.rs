//! Approvals that only pass on a maintainer's act (`ledger-spec/records.md`, section 3).

use std::collections::BTreeMap;
use std::fmt;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::quote;
use git_quorum_repository::wording::with_and;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::repeated::{Repeatable, Repeated};

/// How the line of a review begins that has a maintainer's reason.
pub const REASON: &str = "reason: ";

/// An approval that a member has signed for maintainers. It is not that member's opinion.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct Relayed {
    /// What the maintainers did.
    pub act: RelayedAct,
    /// Their logins, which are untrusted text.
    pub maintainers: Vec<String>,
    /// The member that signed it.
    pub member: MemberName,
}

/// What maintainers did on the forge.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum RelayedAct {
    /// They let the change in with the member's blocking findings.
    Accepted,
    /// They said that those findings are wrong or fixed.
    Dismissed,
    /// They approved the request.
    Approved,
}

impl Relayed {
    /// Returns quoted words for each act, however many witnesses report it.
    pub fn phrases(all: &[Self]) -> Vec<String> {
        Repeated::all_in(all)
            .iter()
            .map(|it| format!("{}{}", it.first, it.also()))
            .collect()
    }

    /// Returns untrusted words for each acceptance and dismissal, with the objectors that it covers.
    pub fn rulings(all: &[Self]) -> Vec<(String, Vec<&MemberName>)> {
        let mut objectors: BTreeMap<String, Vec<_>> = BTreeMap::new();
        for relayed in all {
            let verb = match relayed.act {
                RelayedAct::Accepted => "Accepted",
                RelayedAct::Dismissed => "Dismissed",
                RelayedAct::Approved => continue,
            };
            let act = format!("{verb} by {}", with_and(&relayed.maintainers));
            objectors.entry(act).or_default().push(&relayed.member);
        }
        let rulings = objectors.into_iter();
        rulings
            .map(|(act, members)| {
                (
                    format!("{act} over the objection of {}", with_and(&members)),
                    members,
                )
            })
            .collect()
    }
}

impl Repeatable for Relayed {
    fn signer(&self) -> &MemberName {
        &self.member
    }

    fn says_the_same(&self, other: &Self) -> bool {
        self.act == other.act && self.maintainers == other.maintainers
    }
}

/// Quotes the logins.
impl fmt::Display for Relayed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let people = quote::line(&with_and(&self.maintainers));
        let member = &self.member;
        match self.act {
            RelayedAct::Accepted => f.write_str(&accepted_over(&people, member)),
            RelayedAct::Dismissed => write!(f, "objection of {member} dismissed by {people}"),
            RelayedAct::Approved => write!(f, "approved by {people}, as {member} reports"),
        }
    }
}

/// Returns the words with which every view names an acceptance.
pub fn accepted_over(people: &str, objector: impl fmt::Display) -> String {
    format!("accepted by {people} over the objection of {objector}")
}

/// Returns the maintainers' reason in the text of such an approval. Empty if it has none.
pub fn reason_in(text: &str) -> &str {
    let first = text.lines().next().unwrap_or_default();
    first.strip_prefix(REASON).unwrap_or_default()
}
