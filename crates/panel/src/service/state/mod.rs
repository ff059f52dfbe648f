//! The files of the service and of its panels.

pub(crate) mod checks_directory;
pub(crate) mod directory;
mod file;
pub(crate) mod health;
pub(crate) mod home;
mod machine;
pub(crate) mod memory;
mod moves;
pub(crate) mod portable;
mod readiness;
pub(crate) mod request;
mod rival;
pub(crate) mod signed;
mod upkeep;

pub(crate) use file::{StateFile, for_repair};
pub(crate) use health::{
    Health, Limits, MainCheck, ReviewerHealth, ReviewerState, RunningJob, Usage,
};
pub(crate) use home::{Address, Home, Label, PanelHome};
pub(crate) use machine::{MachineState, check_signature, own_witness};
pub(crate) use memory::Record;
pub(crate) use moves::{Move, MoveStage};
pub(crate) use readiness::{HealthStatus, Readiness};
pub(crate) use rival::{REPLACE_MACHINE, Rival};
pub(crate) use signed::SignedSettings;
