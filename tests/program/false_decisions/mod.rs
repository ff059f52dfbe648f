//! Tests attacks that make a false decision look true, make an honest member look guilty, or hide a
//! true decision. Each row of the last tables in `docs/internals/threat-model.md` has a test.
#![cfg(unix)]

mod copies;
mod votes;
