//! Deciding: pure functions over the verified entries of a ledger. A verdict depends only on the
//! statement and its ancestors, so it is the same for everyone, for ever. Knows no Git, files,
//! clocks, keys or output. The rules are those of `ledger-spec/deciding.md`, by number.

mod acceptance;
mod admission;
mod agreement;
mod authors;
mod batch;
mod casts;
mod commit_index;
mod condition_report;
mod discount;
mod draft;
mod duties;
mod early_success;
mod evidence;
mod exemption;
mod faults;
mod forge;
mod hand_over;
mod judge;
mod known_votes;
pub mod landing;
mod last_word;
mod late_signatures;
mod missed_decisions;
mod objections;
mod overrides;
mod parents;
mod question;
mod queue;
mod rejection_index;
mod relay;
mod renewal;
mod report;
mod round_timeout;
mod slot;
mod stacks;
mod stances;
mod steps;
mod succession;
mod tally;
mod timers;
mod unpublished;
mod vote;
mod vote_context;
mod weakened;

pub use acceptance::ConditionKind;
pub use admission::Admission;
pub use agreement::{
    AGREEMENT_TYPE, CLEARANCE_TYPE, PAYLOAD_TYPE, agreement_statement, dsse_encoding,
    pre_authentication_encoding,
};
pub use condition_report::ConditionReport;
pub use discount::{Discount, DiscountReason};
pub use draft::Draft;
pub use duties::{Due, DueVote, Waiting};
pub use early_success::{EARLY_SUCCESS, parse_early_success};
pub use evidence::{Evidence, EvidenceRule};
pub use exemption::{Doubt, NEEDS_APPROVAL};
pub use faults::{BrokenSlot, Fault, FaultKind, VoteRef};
pub use forge::{Period, Signed, head_evidence, head_of_report};
pub use objections::{Objection, Overruling};
pub use parents::{own_tips, parents_for};
pub use queue::Group;
pub use relay::{ShownLanes, lanes_to_relay, leads_to};
pub use report::{Need, Opinion, ProposalReport, RoundReport, State};
pub use round_timeout::{Patience, Timer, TimerEvent};
pub use slot::{Slot, Subject};
pub use steps::{DueCheck, is_step_open};
pub use succession::NotASuccessor;
pub use tally::{Chain, CheckResult, Decision, Discounted, Proposal, Tally, Vote};
pub use timers::Timers;
pub use unpublished::UnpublishedBranch;
