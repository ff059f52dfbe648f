//! The entries of a ledger: their statements, their exact bytes, their signatures and their order.
//! Checks that entries are well formed, and names the refs that hold them. Knows neither Git nor
//! remotes, and nothing of how decisions are made.

mod ancestry;
mod canonical;
mod charter_tree;
mod dag;
mod entry;
mod insertion;
mod marks;
mod order;
mod parse;
mod place;
mod refs;
mod reject;
mod round;
mod sshsig;
mod statement;
mod succession;
#[cfg(any(test, feature = "testing"))]
#[allow(clippy::unwrap_used, reason = "only tests call it")]
pub mod testing;

#[cfg(debug_assertions)]
pub use ancestry::lookups;
pub use canonical::to_canonical;
pub use charter_tree::CharterNode;
pub use dag::{Dag, Entry};
pub use entry::{GenesisPayload, Payload, Unsigned, encode, encode_genesis};
pub use marks::Marks;
pub use order::Common;
pub use parse::{ParsedEntry, parse, parse_again};
pub use place::{EntryIndex, Place};
pub use refs::{FetchedRef, LaneRef, LedgerRefs, remote_part};
pub use reject::{Reject, RejectReason};
pub use round::Round;
pub use sshsig::{armour, signed_data, unarmour};
pub use statement::{
    Acknowledge, AnswerProposal, Ask, CharterProposal, CheckReport, Comment, Content,
    ForgeStatement, Head, Override, Overrule, Phase, Precommit, Prevote, PullRequest, Receipt,
    RefProposal, Review, Revoke, Statement, Tip, Verdict, VoteStatement, Withdraw, check_words,
};
pub use succession::{LastDecision, Succession};

/// The limits of entries. They are part of the format: another limit changes verdicts.
pub mod limits {
    /// The bytes of an entry.
    pub const ENTRY_BYTES: usize = 262_144;
    /// The parents of an entry.
    pub const PARENTS: usize = 256;
    /// The statements of an entry.
    pub const STATEMENTS: usize = 64;
    /// The bytes of a title.
    pub const TITLE_BYTES: usize = 200;
    /// The bytes of a description, or of the text of a review.
    pub const TEXT_BYTES: usize = 16_384;
    /// The items of evidence in a review or check.
    pub const EVIDENCE: usize = 16;
    /// The bytes of an item of evidence.
    pub const EVIDENCE_BYTES: usize = 1_024;
    /// The options of a question.
    pub const OPTIONS: usize = 16;
    /// The answers that a proposal rests on.
    pub const CITED_ANSWERS: usize = 16;
    /// The parts of a batch. To judge a batch, a verifier looks at each of them.
    pub const PARTS: usize = 64;
    /// The decisions between the slot of a proposal and the slot of its renewal. To judge a
    /// renewal, a verifier looks at each of them.
    pub const RENEWAL_DISTANCE: usize = 256;
    /// The undecided proposals below a stacked one.
    pub const STACK_DEPTH: usize = 16;
    /// The author digests in the head of a tip.
    pub const AUTHORS: usize = 256;
    /// The largest integer. Every JSON reader represents integers up to this one exactly.
    pub const INTEGER: u64 = (1 << 53) - 1;
    /// The latest time of an entry: 9998-12-31T23:59:59Z. Git passes local times to `ssh-keygen`.
    /// East of Greenwich the last hours of 9999 are already in the year 10000, where that fails.
    pub const TIME: u64 = 253_370_764_799;
}
