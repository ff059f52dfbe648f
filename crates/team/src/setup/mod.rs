//! Creating a ledger, joining it, and installing its hooks.

pub mod doctor;
pub(crate) mod handover;
pub mod init;
pub mod install;
pub mod join;
pub mod join_request;
pub mod keygen;
pub mod server_view;
pub mod settings;
pub mod spot_checks;
pub mod successor;
pub mod switch_ledger;
pub mod team;
