//! Model checks: searches that drive the production code which judges votes and chooses the next
//! vote.
//!
//! In these searches a *liar* is a faulty member, and a *rival* is one of the proposals for the
//! slot.
#![cfg(debug_assertions)]

mod agreement;
mod carrying;
mod changing;
mod changing_minds;
mod charters;
mod found;
mod knowledge;
mod liveness;
mod policy;
mod progress;
mod reduced;
mod table;

/// Whether the environment asks for the long searches (`MODEL=long`).
fn long() -> bool {
    std::env::var_os("MODEL").is_some_and(|form| form == "long")
}
