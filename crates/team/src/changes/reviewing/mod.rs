//! What a reviewer or a tester signs: verdicts, comments and reports on checks.

pub mod check;
pub mod checked_verdict;
pub mod comment;
mod comment_checks;
pub(crate) mod doubts;
pub mod last_word;
pub mod need_of_review;
pub(crate) mod only_approver;
pub mod overruling;
pub mod pending_review;
pub(crate) mod rejection;
pub mod remark_check;
pub mod response;
pub mod review;
pub mod review_request;
pub mod whole_review;
pub mod withdrawn;
