//! Pull requests: a panel proposes them, posts what the quorum says, and records their merges.
#![allow(dead_code, unused_imports)]

mod settings;

pub(crate) use settings::{CI_CHECK, RequestSettings, STATUS};
