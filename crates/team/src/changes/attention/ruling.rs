//! The commands with which the owner judges a change.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId};

/// What the owner signs about a proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Ruling {
    /// An approval.
    Approve {
        /// Whether it replaces those of a quorum, and ends all objections.
        overrides: bool,
        /// For a charter: the digest that comes with its changes.
        seen: Option<Digest>,
    },
    /// A pass by hand.
    Waive {
        /// The name of the check.
        check: MemberName,
        /// The version or batch that would land.
        version: EntryId,
    },
    /// A rejection.
    Reject,
}

impl Ruling {
    /// The command works as it is, so it has a reason wherever the audit asks for one.
    pub(crate) fn command(&self, proposal: EntryId, owner: &MemberName) -> String {
        let id = proposal.short();
        match self {
            Self::Approve { overrides, seen } => {
                let mut command = format!("git quorum approve {id} --as {owner}");
                if let Some(seen) = seen {
                    command += &format!(" --seen {}", seen.short());
                }
                if *overrides {
                    command += " --override -m 'I have read it.'";
                }
                command
            }
            Self::Waive { check, version } => {
                let version = version.short();
                format!("git quorum check {version} --name {check} --as {owner} --pass -m Waived.")
            }
            Self::Reject => format!("git quorum reject {id} --as {owner} -m 'I do not want it.'"),
        }
    }
}
