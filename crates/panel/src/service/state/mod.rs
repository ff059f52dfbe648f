//! The files of the service and of its panels.

pub(crate) mod checks_directory;
pub mod directory;
mod file;
pub(crate) mod health;
pub(crate) mod home;
mod machine;
pub(crate) mod memory;
mod moves;
pub(crate) mod portable;
mod readiness;
pub mod request;
mod rival;
pub(crate) mod signed;
mod upkeep;

pub(crate) use file::{StateFile, for_repair};
pub use health::{Health, ReviewerHealth, ReviewerState, RunningJob, Usage};
pub(crate) use health::{Limits, MainCheck};
pub(crate) use home::Label;
pub use home::{Address, Home, PanelHome};
pub use machine::MachineState;
pub(crate) use machine::{check_signature, own_witness};
pub(crate) use memory::Record;
pub(crate) use moves::{Move, MoveStage};
pub use readiness::HealthStatus;
pub(crate) use readiness::Readiness;
pub(crate) use rival::{REPLACE_MACHINE, Rival};
pub(crate) use signed::SignedSettings;
