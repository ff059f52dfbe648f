//! A team on one machine: a key and a directory for each member.

mod branch;
mod directories;
mod new;
mod recorded_paths;
mod remove;

pub(crate) use directories::{MemberDirectory, member_directories};
pub(crate) use new::new_team_with_hooks;
pub use new::{NewTeam, Team, TeamMember, new_team};
pub use remove::{Departure, RemoveFromTeam, remove_from_team};
