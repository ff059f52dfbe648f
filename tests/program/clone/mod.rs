//! Tests the hooks of a clone with the real program and real Git: what they refuse, what they
//! permit, and what they cost. Each test runs with the Git on the `PATH`, and with the newer one in
//! `GIT_QUORUM_NEWER_GIT`.
#![cfg(unix)]

mod pushes;
