//! Gives each commit of a protected ref its status (`ledger-spec/accounts.md`).
//!
//! [`Books`] holds the signed evidence, and an [`Accountant`] compares it with commits. Both `why`
//! and the audit ask the accountant: the one about a few commits, and the other about all.

mod accountant;
mod books;
mod cause;
pub(crate) mod dates;
mod decided;
mod first_move;
mod moves;
pub(crate) mod notebook;
pub(crate) mod notices;
mod row;
pub(crate) mod sightings;
pub(crate) mod starts;

pub(crate) use accountant::{Account, Accountant, ForgeMove};
pub(crate) use books::{Book, Books};
pub(crate) use cause::{Cause, Causes, CommitStatus, Way};
pub(crate) use decided::{MIRROR_MERGE, is_mirror_merge, look_up, merged_from_forge};
pub(crate) use first_move::FirstMove;
pub(crate) use row::{Acceptance, EarlierVerdict, Fate, Row};
