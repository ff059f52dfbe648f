//! Evidence about branches that a forge merges (`ledger-spec/pull-requests.md`). The walk finds the
//! results, and this module adds what a reader needs to judge them: requests, reviewers and causes.

pub(crate) mod branch;
pub(crate) mod cause;
pub(crate) mod commits;
pub(crate) mod origins;
pub(crate) mod report;
