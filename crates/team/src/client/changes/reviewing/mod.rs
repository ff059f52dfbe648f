//! What a reviewer reads and signs: the view of a change, its discussion, and verdicts.

pub mod background;
pub(crate) mod change_view;
pub(crate) mod cited_answers;
pub mod comment;
pub(crate) mod comments;
pub(crate) mod commit_messages;
pub mod diff;
pub(crate) mod earlier_changes;
pub(crate) mod earlier_rejections;
pub(crate) mod facts;
pub(crate) mod finding_likeness;
pub(crate) mod finding_state;
pub mod findings;
pub(crate) mod history;
pub(crate) mod last_word;
pub mod merged;
pub(crate) mod move_view;
pub(crate) mod overruling;
pub(crate) mod request_versions;
pub(crate) mod response;
pub mod review;
pub mod show;
pub(crate) mod shown_rejections;
pub mod since;
pub(crate) mod withdrawn;
