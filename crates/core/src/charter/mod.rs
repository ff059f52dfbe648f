//! The charter: the members with their keys, the protected refs, the thresholds and the rules. A
//! charter exists only if it has passed its checks. Knows nothing of Git, files, entries or votes.

mod approval;
mod approval_threshold;
mod check;
mod ci;
mod condition;
mod document;
mod domains;
mod forge;
mod key;
mod member;
mod name;
mod name_matcher;
mod paths;
mod pattern_set;
mod policy;
mod refs;
mod rules;
#[cfg(test)]
mod steps;
mod succession;
#[cfg(test)]
mod tests;
mod text;
mod threshold;
mod trust;
mod version;
mod workflow;

pub use approval::{Approval, ApprovalError, ApprovalRule};
pub use approval_threshold::ApprovalThreshold;
pub use check::CharterError;
pub use ci::{CI_BRANCHES, CiName, CiNames};
pub use condition::{Condition, Holders};
pub use document::{Charter, ProposedCharter};
pub use domains::DomainLoad;
pub use forge::{AccountId, Forge, ForgeAccount, ForgeBranch, ForgeError};
pub use key::{KeyError, PublicKey};
pub use member::{Member, MemberKind, READS_FIRST, Removal};
pub use name::{
    CheckName, ConditionName, DomainName, MemberName, NameError, QuestionSlug, RoleName,
};
pub use paths::wildcard;
pub use paths::{PathPattern, PathPatternError};
pub use policy::{History, Policy, PolicyError};
pub use refs::{RefName, RefNameError, RefPattern};
pub use rules::CharterRules;
pub use succession::SuccessionError;
pub(crate) use text::parsed;
pub use threshold::Threshold;
pub use trust::{TrustError, TrustedPaths};
pub use version::Version;
pub use workflow::{Step, Workflow, WorkflowError};

/// The first format version, which [`Charter::new`] makes. An entry has the version of its
/// charter: see [`Charter::version`].
pub const FORMAT_VERSION: u64 = 1;

/// The limits of charters. They are part of the format: another limit changes verdicts.
pub mod limits {
    /// The members of a charter, voting or not.
    pub const MEMBERS: usize = 128;
    /// The former members that a charter lists as removed.
    pub const REMOVED: usize = 512;
    /// The patterns of protected refs.
    pub const PROTECT: usize = 64;
    /// The roles of one member.
    pub const ROLES: usize = 16;
    /// The bytes of the name of a member, role or fault domain.
    pub const NAME_BYTES: usize = 32;
    /// The bytes of a ref name or pattern.
    pub const REF_BYTES: usize = 255;
    /// The requirements and checks of a charter, together.
    pub const CONDITIONS: usize = 64;
    /// The patterns of paths of one requirement or check, and also its patterns of refs.
    pub const PATTERNS: usize = 64;
    /// The bytes of a pattern of paths.
    pub const PATH_PATTERN_BYTES: usize = 255;
    /// The bytes of the command of a check.
    pub const COMMAND_BYTES: usize = 1000;
    /// The accounts on the forge that a charter lists.
    pub const ACCOUNTS: usize = 256;
    /// The bytes of the id of an account.
    pub const ACCOUNT_BYTES: usize = 64;
    /// The longest round timeout, in seconds.
    pub const PATIENCE_SECONDS: u64 = 600;
}
