//! The logs of failed runs, which travel beside the ledger (`ledger-spec/logs.md`).
//!
//! A tester [stores](store_log) a [`MaskedLog`] in its clone, and signs only the digest. Its writer then
//! sends the log. A reader fetches it when a view needs it. Knows nothing of how commands run, or of
//! when a change has ended.

mod excerpt;
mod files;
mod masked_log;
mod name;
mod reading;
pub(crate) mod refs;

pub(crate) use excerpt::{END_HEADING, last_lines};
pub use files::store_log;
pub(crate) use files::{expiry_stamp, forget_log, shown_lines};
pub(crate) use masked_log::OutputEnds;
pub use masked_log::{MaskedLog, masked, without_colors};
pub use name::log_line;
pub(crate) use name::{LOG_REFS, LogName};
pub use reading::FailureLog;
pub(crate) use reading::fetch_logs;
