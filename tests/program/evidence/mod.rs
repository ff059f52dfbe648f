//! Tests the commands for auditors: what they compare, write and sign, and what a forger can do
//! with it.
#![cfg(unix)]

mod accounts;
mod certificate;
mod checkpoint;
mod compare;
mod export;
pub mod merges;
