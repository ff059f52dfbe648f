//! Evidence about branches that a forge merges (`ledger-spec/pull-requests.md`). The walk finds the
//! results, and this module adds what a reader needs to judge them: requests, reviewers and causes.

pub mod branch;
pub mod cause;
pub mod commits;
pub mod origins;
pub mod report;
