//! Gives each commit of a protected ref its status (`ledger-spec/accounts.md`).
//!
//! [`Books`] holds the signed evidence, and an [`Accountant`] compares it with commits. Both `why`
//! and the audit ask the accountant: the one about a few commits, and the other about all.

mod accountant;
mod acknowledgement;
mod books;
mod cause;
pub mod dates;
mod decided;
mod first_move;
mod moves;
pub mod notebook;
pub mod notices;
mod row;
pub mod sightings;
pub mod starts;
mod values;

pub use accountant::{Account, Accountant, ForgeMove};
pub use acknowledgement::{Acceptance, Acknowledgement, UnapprovedMove};
pub use books::{Book, Books};
pub use cause::{Cause, Causes, CommitStatus, Way};
pub use decided::{MIRROR_MERGE, is_mirror_merge, look_up, merged_from_forge};
pub use first_move::FirstMove;
pub use row::{EarlierVerdict, Fate, Row};
pub use values::{PastValue, PastValues};
