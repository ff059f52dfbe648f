//! A team on one machine: a key and a folder for each member.

mod new;
mod places;
mod remove;

pub use new::{NewTeam, Team, TeamMember, new_team};
pub use remove::{Departure, RemoveFromTeam, remove_from_team};
