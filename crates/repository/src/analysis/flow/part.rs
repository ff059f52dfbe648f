//! One member's part of the choreography: its projection.

use git_quorum_core::charter::MemberName;
use schemars::JsonSchema;
use serde::Serialize;

use super::{Flow, FlowStep};

/// What one member does, and nothing else.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Part {
    /// The member.
    pub member: MemberName,
    /// The steps that the member can take, in order.
    pub turns: Vec<Turn>,
}

/// A step that a member can take.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Turn {
    /// The step.
    pub step: FlowStep,
    /// The steps that the member waits for.
    pub waits_for: Vec<Neighbour>,
    /// The steps that wait for this one.
    pub awaited_by: Vec<Neighbour>,
}

/// A step directly before or after another one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Neighbour {
    /// The step.
    pub step: String,
    /// The members that can take it.
    pub by: Vec<MemberName>,
}

impl Flow<'_> {
    /// Returns the part of a member. It has no turns if the member holds no step.
    pub fn part_of(&self, member: &MemberName) -> Part {
        let own = self
            .steps
            .iter()
            .filter(|step| step.by.contains(member) || step.overriders.contains(member));
        let turns = own.map(|step| Turn {
            step: step.clone(),
            waits_for: self.neighbours(|other| step.after.contains(&other.name)),
            awaited_by: self.neighbours(|other| other.after.contains(&step.name)),
        });
        Part {
            member: member.clone(),
            turns: turns.collect(),
        }
    }

    fn neighbours(&self, is_neighbour: impl Fn(&FlowStep) -> bool) -> Vec<Neighbour> {
        let steps = self.steps.iter().filter(|step| is_neighbour(step));
        steps
            .map(|step| Neighbour {
                step: step.name.clone(),
                by: step.by.clone(),
            })
            .collect()
    }
}
