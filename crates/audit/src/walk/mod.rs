//! Verifies a branch that a forge merges: the *walk* of `ledger-spec/pull-requests.md`, sections 7
//! to 9. Returns plain data, and never asks the forge.
//!
//! There is one algorithm. It brings the state of an earlier walk up to date, and checks again only
//! the receipts that new entries, commits or objects can affect. [`walk`] starts it from nothing,
//! and [`WalkCache`] from the state that the last call has left.

mod absent;
mod cache;
mod choice;
mod coverage;
mod earlier;
mod handover;
mod line;
mod model;
mod news;
mod outcome;
mod receipts;
mod rewrite;
mod state;
mod vetoes;

pub use cache::{WalkCache, cached_summary};
pub use earlier::{EarlierWalk, earlier_walks};
pub use model::{
    Acknowledgement, CommitResult, Counts, LostTip, Merge, Obstacle, ReceiptCode, RewriteCause,
    Summary, WalkedCommit,
};
pub use outcome::{Walk, walk};
