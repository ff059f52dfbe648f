//! Tests `git quorum install` and `uninstall` beside other hooks, with the real program, real Git
//! and real hook managers.
#![cfg(unix)]

mod cost;
mod plain;
