//! Pull-request mode with scripted reviewers and the real service.
//!
//! A story runs on a mock forge, unless it names another [`Host`].
#![cfg(unix)]

mod mock_forge;
mod reviews;
mod start;
