//! What a reviewer reads and signs: the view of a change, its discussion, and verdicts.

pub mod background;
pub mod change_view;
pub(crate) mod cited_answers;
pub mod comment;
pub mod comments;
pub(crate) mod commit_messages;
pub mod diff;
pub mod earlier_changes;
pub mod earlier_rejections;
pub mod facts;
pub mod finding_likeness;
pub mod finding_state;
pub mod findings;
pub mod history;
pub mod last_word;
pub mod merged;
pub(crate) mod move_view;
pub mod overruling;
pub mod request_versions;
pub mod response;
pub mod review;
pub mod show;
pub(crate) mod shown_rejections;
pub mod since;
pub mod withdrawn;
