//! Tests the GitHub adapter against a mock on loopback.
//!
//! Every request and response must match GitHub's OpenAPI description, or the test fails. Values
//! are compared with their schemas only with the feature `ci`. The
//! description gives only their shapes. How the mock behaves follows GitHub's documentation and
//! users' reports, and has not been compared with GitHub itself.

#![allow(
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used
)]

mod app;
mod checks;
mod discussion;
mod failures;
mod merging;
mod mock;
mod posts;
mod requests;
mod rules;
mod team_ci;
