//! A team: its ledger, and a key and a directory for each member on this machine.

mod branch;
mod directories;
mod enrol;
mod keepsakes;
mod leave;
mod new;
mod own_team;
mod recorded_paths;
mod remove;

pub use branch::StartingPoint;
pub use directories::{MemberDirectory, member_directories};
pub use enrol::enrol;
pub use leave::{Consent, check_has_no_watcher, leave};
pub use new::{Elsewhere, Layout, NewTeam, Team, check_new_team, new_team};
pub use remove::{Departure, RemoveFromTeam, remove_from_team};
