//! Whose silence would stop which step.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use schemars::JsonSchema;
use serde::Serialize;

use super::{Flow, FlowStep};

/// How a step bears silent members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Silence {
    /// The step.
    pub step: String,
    /// How many members may be silent, whoever they are. This holds for every author whose changes
    /// can pass the step.
    pub spare: usize,
    /// The members whose silence alone stops the step.
    pub stoppers: Vec<Stopper>,
}

/// A member without which a step cannot end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Stopper {
    /// The member.
    pub member: MemberName,
    /// The authors whose changes then stop. `None` if those of all other members do.
    pub authors: Option<Vec<MemberName>>,
}

impl Flow<'_> {
    /// Returns how each step bears silent members. Leaves out steps that can never end.
    pub fn silences(&self) -> Vec<Silence> {
        let steps = self.steps.iter();
        steps.filter_map(|step| self.silence(step)).collect()
    }

    fn silence(&self, step: &FlowStep) -> Option<Silence> {
        let members = self.charter.members();
        let mut spares = Vec::new();
        let mut stopped: BTreeMap<&MemberName, Vec<MemberName>> = BTreeMap::new();
        for author in members {
            let mut groups = self.groups(step, author);
            if !step.overriders.is_empty() {
                // The step stops when all holders of `override` are silent, and too few others speak.
                groups.retain(|group| group.iter().all(|name| !step.overriders.contains(name)));
                let others_to_stop = (groups.len() + 1).saturating_sub(step.needed);
                spares.push(step.overriders.len() + others_to_stop - 1);
                if let [only] = step.overriders.as_slice()
                    && others_to_stop == 0
                    && *only != author.name
                {
                    stopped.entry(only).or_default().push(author.name.clone());
                }
                continue;
            }
            let Some(surplus) = groups.len().checked_sub(step.needed) else {
                continue;
            };
            // The step stops when one group more than the surplus is silent as a whole.
            groups.sort_by_key(Vec::len);
            let fewest_to_stop: usize = groups.iter().take(surplus + 1).map(Vec::len).sum();
            spares.push(fewest_to_stop - 1);
            for group in &groups {
                if let [only] = group.as_slice()
                    && surplus == 0
                    && **only != author.name
                {
                    stopped.entry(only).or_default().push(author.name.clone());
                }
            }
        }
        let stoppers = stopped.into_iter().map(|(member, authors)| Stopper {
            member: member.clone(),
            // The stopper itself is never among the authors.
            authors: (authors.len() + 1 < members.len()).then_some(authors),
        });
        Some(Silence {
            step: step.name.clone(),
            spare: spares.into_iter().min()?,
            stoppers: stoppers.collect(),
        })
    }
}
