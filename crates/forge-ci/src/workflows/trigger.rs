//! The events in a workflow's `on` that can start it for a request.

use git_quorum_forge::{Kind, Request};
use git_quorum_team::detection::ci::yaml::texts;
use serde_json::Value;

use super::filter::Filter;

/// A change of more paths passes every filter, because matching would hold the panel up.
const MOST_PATHS: usize = 10_000;

/// What the triggers of a workflow can ask about a request.
#[derive(Debug, Clone, Copy)]
pub struct Occasion<'a> {
    /// The branch to merge into, without `refs/heads/`.
    pub target: &'a str,
    /// The request's own branch. `None` for a fork, whose pushes start nothing in this repository.
    pub branch: Option<&'a str>,
    /// The paths that differ between the merge base and the head. `None` passes every filter.
    pub paths: Option<&'a [String]>,
}

/// Whether a trigger starts its workflow for a head. Of several triggers, the greatest counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Firing {
    Never,
    /// It would fire for other paths.
    Filtered,
    /// It fires only for some heads of a request.
    Optional,
    /// It fires for each head, but runs the target's code.
    OnTarget,
    Fires,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Event {
    Push,
    PullRequest,
    /// It runs the target's code, usually to label or to greet.
    PullRequestTarget,
}

#[derive(Debug)]
pub(super) struct Trigger {
    pub event: Event,
    /// The result if both filters admit a request.
    at_most: Firing,
    branches: Filter,
    paths: Filter,
}

impl<'a> Occasion<'a> {
    pub fn of(request: &'a Request, paths: &'a [String]) -> Self {
        Self {
            target: &request.target,
            branch: (!request.is_fork).then_some(&request.branch),
            paths: (paths.len() <= MOST_PATHS).then_some(paths),
        }
    }
}

impl Event {
    pub(super) fn named(name: &str) -> Option<Self> {
        match name {
            "push" => Some(Self::Push),
            "pull_request" => Some(Self::PullRequest),
            "pull_request_target" => Some(Self::PullRequestTarget),
            _ => None,
        }
    }
}

impl Trigger {
    /// Reads the value of `on`, which is a name, a list of names, or a map.
    pub(super) fn parse_all(forge: Kind, on: &Value) -> Result<Vec<Self>, String> {
        let names = match on {
            Value::Object(map) => map.keys().cloned().collect(),
            _ => texts(on),
        };
        if names.is_empty() {
            return Err("it names no event under `on`".to_owned());
        }
        let mut triggers = Vec::new();
        for name in names {
            if let Some(event) = Event::named(&name) {
                let options = on.get(&name).unwrap_or(&Value::Null);
                triggers.push(Self::parse(forge, event, options)?);
            }
        }
        Ok(triggers)
    }

    fn parse(forge: Kind, event: Event, options: &Value) -> Result<Self, String> {
        let keys = options.as_object().into_iter().flat_map(|it| it.keys());
        let filters = Vec::from_iter(keys.map(|key| key.trim_end_matches("-ignore")));
        let known = [
            "branches",
            "paths",
            if event == Event::Push {
                "tags"
            } else {
                "types"
            },
        ];
        let at_most = match event {
            // Gitea counts a filter that it does not know as one that excludes everything.
            _ if forge == Kind::Gitea && !filters.iter().all(|it| known.contains(it)) => {
                Firing::Never
            }
            Event::Push if filters.contains(&"tags") && !filters.contains(&"branches") => {
                Firing::Never
            }
            Event::Push => Firing::Fires,
            Event::PullRequest => by_types(options),
            Event::PullRequestTarget => by_types(options).min(Firing::OnTarget),
        };
        Ok(Self {
            event,
            at_most,
            branches: Filter::parse(forge, options, "branches")?,
            paths: Filter::parse(forge, options, "paths")?,
        })
    }

    /// A forge compares a push with the previous tip of its branch. This compares the whole
    /// request, so that a later push of other files cannot hide a failure.
    pub(super) fn firing(&self, occasion: &Occasion<'_>) -> Firing {
        let branch = match self.event {
            Event::Push => occasion.branch,
            Event::PullRequest | Event::PullRequestTarget => Some(occasion.target),
        };
        if !branch.is_some_and(|name| self.branches.admits(&[name])) {
            Firing::Never
        } else if occasion.paths.is_none_or(|paths| self.paths.admits(paths)) {
            self.at_most
        } else if self.at_most == Firing::Fires {
            Firing::Filtered
        } else {
            Firing::Never
        }
    }

    pub(super) fn filters_paths(&self) -> bool {
        !self.paths.is_empty()
    }

    pub(super) fn can_fire(&self) -> bool {
        self.at_most != Firing::Never
    }
}

/// A request gets its first head when it is `opened`, and each later one with `synchronize`.
fn by_types(options: &Value) -> Firing {
    let types = options.get("types").map(texts).unwrap_or_default();
    let has = |name: &str| types.iter().any(|it| it == name);
    if types.is_empty() || (has("opened") && has("synchronize")) {
        Firing::Fires
    } else if types == ["closed"] {
        Firing::Never
    } else {
        Firing::Optional
    }
}
