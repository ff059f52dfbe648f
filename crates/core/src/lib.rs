//! The rules of git-quorum, as pure functions. This crate reads no file, clock or repository.
//!
//! - [`charter`] says who the members are, and how many of them decide.
//! - [`ledger`] parses signed entries and puts them in order.
//! - [`consensus`] judges the entries, and computes the decisions and the votes that are due.
//! - [`lines`] merges a change of a file with the decisions since.
//!
//! The directory `ledger-spec/` of the repository has the rules and their reasons.
#![warn(unreachable_pub)]

pub mod charter;
pub mod consensus;
pub mod fold;
pub mod id;
pub mod lazy_table;
pub mod ledger;
pub mod lines;
pub mod mutation;
#[cfg(feature = "schemars")]
mod schema;
