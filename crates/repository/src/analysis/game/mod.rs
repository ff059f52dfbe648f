//! Review as a game: does honest review pay under a charter?
//!
//! Each voting member is *honest* or *careless*. An honest member pays for each review, and rejects
//! a bad change with some probability. A careless member approves everything, at no cost. Members
//! are authors in turn. A bad change that lands harms every member. If a spot check then finds the
//! fault, each reviewer that approved the change pays a penalty.
//!
//! A *profile* says who is careless. It is an *equilibrium* if no member gains by changing alone.

mod payoffs;
mod solution;
#[cfg(test)]
mod tests;

use git_quorum_core::charter::MemberName;
use schemars::JsonSchema;
use serde::Serialize;
pub use solution::{Equilibria, Solution};

/// The most members of a game. Each further one doubles the number of profiles.
pub const MOST_PLAYERS: usize = 10;

/// A team, and the numbers that its members weigh.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Game {
    /// The voting members.
    pub players: Vec<Player>,
    /// How many approvals a change needs.
    pub quorum: usize,
    /// Whether the author's approval is one of them.
    pub own_approval_counts: bool,
    /// The share of changes that are bad and pass the checks, from 0 to 1.
    pub bad: f64,
    /// What an honest review costs its member.
    pub cost: f64,
    /// What a bad change that lands costs each member.
    pub harm: f64,
    /// The share of landed changes that get a spot check, from 0 to 1.
    pub spot_checks: f64,
    /// What an approval costs its member if a spot check finds the fault.
    pub penalty: f64,
}

/// A voting member.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Player {
    /// The name.
    pub name: MemberName,
    /// The chance that its honest review rejects a bad change, from 0 to 1.
    pub finds: f64,
}
