//! The view of a change: all that a reviewer reads.

pub mod background;
pub mod base;
pub mod change_view;
pub mod changed_below;
pub(crate) mod cited_answers;
pub mod cited_lines;
pub mod commit_messages;
pub(crate) mod compared;
pub mod diff;
pub(crate) mod doubted_base;
pub mod earlier_changes;
pub(crate) mod edit;
pub mod facts;
pub mod history;
pub mod merged;
pub(crate) mod move_view;
pub(crate) mod moved_places;
pub mod show;
pub mod shown_commits;
pub mod since;
pub(crate) mod swallowed;
pub mod unchanged_levels;
pub(crate) mod unchecked;
pub(crate) mod warnings;
