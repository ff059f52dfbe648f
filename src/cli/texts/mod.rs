//! Views that several commands show, as text for people.

pub(crate) mod cautions;
pub(crate) mod claims;
pub(crate) mod conflict_queue;
pub(crate) mod decision_record;
pub(crate) mod defects;
pub(crate) mod design;
pub(crate) mod entry;
pub(crate) mod event;
pub(crate) mod fault;
pub(crate) mod flow;
pub(crate) mod judgements;
pub(crate) mod machines;
pub(crate) mod merges;
pub(crate) mod needs;
mod page;
pub(crate) mod patch;
pub(crate) mod plain_status;
pub(crate) mod progress;
pub(crate) mod proposal;
pub(crate) mod question;
pub(crate) mod records;
pub(crate) mod request;
pub(crate) mod shown;
pub(crate) mod standing_out;
