//! What `start` and `doctor` do with a forge: they find it, log in, and choose the branch's mode.

pub(super) mod access;
pub(super) mod address;
pub(super) mod advice;
pub(super) mod branches;
pub(super) mod ci;
pub(super) mod connection;
pub(super) mod doctor;
pub(super) mod ledger_copy;
pub(super) mod maintainers;
pub(super) mod mode;
pub(super) mod offer;
pub(super) mod own_request;
pub(super) mod rename;
pub(super) mod request_mode;
pub(super) mod request_table;
pub(super) mod status_source;
pub(super) mod token;
