//! The record of the settings with which a tester runs proposed code (`ledger-spec/keys.md`, "The
//! record of settings").
//!
//! An author who shares a tester's clone can edit its Git settings, and start its watcher. So those
//! only say what is wanted, and a record outside the clone says what a person has confirmed.

mod record;
mod setting;
mod signed;
mod update;

pub use record::apart_from_authors;
pub use setting::{
    CI_URL_KEY, CONFINE_KEY, NEED_SERVICE_KEY, READ_KEY, REVIEWERS_KEY, Setting, TOKEN_FILE_KEY,
    TestSettings, UNCONFINED_KEY,
};
pub use signed::{Content, Serial, SignedCopy};
pub use update::{RecordUpdate, note_on_unconfirmed, record_restrictions, update_record};
