//! Views that several commands show, as text for people.

pub mod cautions;
pub mod claims;
pub mod conflict_queue;
pub mod decision_record;
pub mod defects;
pub mod design;
pub mod entry;
pub mod event;
pub mod fault;
pub mod flow;
pub mod judgements;
pub mod machines;
pub mod merges;
pub mod needs;
mod page;
pub mod patch;
pub mod plain_status;
pub mod progress;
pub mod proposal;
pub mod question;
pub mod records;
pub mod request;
pub mod shown;
pub mod standing_out;
