//! What members have said about a change: findings, remarks, replies and objections.

pub mod charter_difference;
pub mod closing;
pub mod comments;
pub mod earlier_rejections;
pub mod finding_state;
pub mod findings;
pub mod former_members;
pub(crate) mod late_rejections;
pub mod objection;
pub mod remark;
pub mod remark_list;
pub(crate) mod shown_rejections;
pub mod spot_checks;
pub mod thread_reply;
pub mod threads;
