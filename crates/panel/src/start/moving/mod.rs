//! Moves a panel to another machine
//! ([ADR 0024](../../../../../docs/internals/adr/moving-a-panel.md)).

pub(super) mod claim;
pub(super) mod departure;
pub(super) mod export;
pub(super) mod export_file;
pub(super) mod import;
pub(super) mod lfs;
pub(super) mod settings;
