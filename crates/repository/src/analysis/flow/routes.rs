//! The kinds of change that a charter tells apart, and every order in which each can go through.

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, Condition, PathPattern, RefName};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Flow, FlowStep, StepKind, VOTES};

/// The kinds of change, each with its orders.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Routes {
    /// The kinds of change. Changes of refs that touch the same steps are one kind, and a change of the
    /// charter is a kind of its own.
    pub shown: Vec<Route>,
    /// Whether further kinds were left out.
    pub is_cut: bool,
}

/// A kind of change, and the orders in which tools offer its steps.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Route {
    /// An example of such a change, in words.
    pub change: String,
    /// The orders. Each has every step that the change touches.
    pub orders: Vec<Vec<String>>,
    /// Whether further orders were left out.
    pub is_cut: bool,
}

/// A change of a ref, as an example for all that touch the same steps.
#[derive(Clone)]
struct Example<'a> {
    /// The change has a file for each of these patterns.
    paths: Vec<&'a PathPattern>,
    /// The names of the requirements and checks that it touches.
    touched: BTreeSet<&'a str>,
}

impl Flow<'_> {
    /// Returns at most `limit` kinds of change, each with at most `limit` orders.
    pub fn routes(&self, limit: usize) -> Routes {
        let conditions: Vec<_> = self.charter.rules().conditions().collect();
        let files = example_files(&conditions);
        let mut kinds: Vec<(String, BTreeSet<&str>)> = Vec::new();
        for name in example_refs(self.charter) {
            for example in examples_on(&name, &conditions, &files, limit) {
                if !kinds.iter().any(|(_, known)| *known == example.touched) {
                    kinds.push((example.words(&name), example.touched));
                }
            }
            if kinds.len() > limit {
                break;
            }
        }
        let for_charter = conditions.iter().filter(|condition| condition.charter);
        kinds.push(("the charter".to_owned(), names(for_charter)));
        let is_cut = kinds.len() > limit;
        let routes = kinds.into_iter().take(limit);
        Routes {
            shown: routes
                .map(|(change, touched)| self.route(change, &touched, limit))
                .collect(),
            is_cut,
        }
    }

    fn route(&self, change: String, touched: &BTreeSet<&str>, limit: usize) -> Route {
        let steps: Vec<_> = self
            .steps
            .iter()
            .filter(|step| step.kind == StepKind::Reviews || touched.contains(step.name.as_str()))
            .collect();
        let mut orders = Vec::new();
        collect_orders(&[], &steps, limit.saturating_add(1), &mut orders);
        let is_cut = orders.len() > limit;
        orders.truncate(limit);
        Route {
            change,
            orders,
            is_cut,
        }
    }
}

/// Adds the orders that begin with `done` and go on with all steps of `left`, until there are `limit`.
fn collect_orders(done: &[&str], left: &[&FlowStep], limit: usize, orders: &mut Vec<Vec<String>>) {
    if left.is_empty() {
        let all = done.iter().copied().chain([VOTES]);
        orders.push(all.map(str::to_owned).collect());
    }
    for step in left {
        if orders.len() >= limit {
            return;
        }
        if left.iter().any(|other| step.after.contains(&other.name)) {
            continue;
        }
        let mut rest = left.to_vec();
        rest.retain(|other| other.name != step.name);
        collect_orders(&[done, &[&step.name]].concat(), &rest, limit, orders);
    }
}

/// Returns a protected ref for each pattern of refs in the charter that covers one.
pub(super) fn example_refs(charter: &Charter) -> Vec<RefName> {
    let of_conditions = charter.rules().conditions().flat_map(|step| &step.refs);
    let patterns = charter.protected().iter().chain(of_conditions);
    let names: BTreeSet<RefName> = patterns
        .filter_map(|pattern| pattern.as_str().replace('*', "x").parse().ok())
        .filter(|name| charter.protects(name))
        .collect();
    names.into_iter().collect()
}

/// Returns a change of one file for each pattern of paths. Leaves out those that touch the same steps.
fn example_files<'a>(conditions: &[&'a Condition]) -> Vec<Example<'a>> {
    let mut files: Vec<Example<'a>> = Vec::new();
    for pattern in conditions.iter().flat_map(|condition| &condition.paths) {
        let path = example_path(pattern);
        let covering = conditions
            .iter()
            .filter(|condition| condition.covers(path.as_bytes()));
        let touched = names(covering);
        if !files.iter().any(|file| file.touched == touched) {
            let paths = vec![pattern];
            files.push(Example { paths, touched });
        }
    }
    files
}

/// Returns a path that the pattern covers.
pub fn example_path(pattern: &PathPattern) -> String {
    let path = pattern.as_str().replace(['*', '?'], "x");
    let file = if path.ends_with('/') { "x" } else { "" };
    format!("{}{file}", path.trim_start_matches('/'))
}

/// Returns changes of a ref that touch different steps, those with the fewest files first. Stops
/// soon after `limit` of them.
fn examples_on<'a>(
    name: &RefName,
    conditions: &[&'a Condition],
    files: &[Example<'a>],
    limit: usize,
) -> Vec<Example<'a>> {
    let mut on_ref = conditions.to_vec();
    on_ref.retain(|condition| condition.is_for(name));
    let possible = names(on_ref.iter());
    let always = on_ref.iter().filter(|condition| condition.paths.is_empty());
    let mut examples = vec![Example {
        paths: Vec::new(),
        touched: names(always),
    }];
    // Breadth first: extend each known example by each file.
    let mut grown = 0;
    while examples.len() <= limit
        && let Some(smaller) = examples.get(grown).cloned()
    {
        for file in files {
            let mut touched = smaller.touched.clone();
            touched.extend(file.touched.intersection(&possible));
            if !examples.iter().any(|known| known.touched == touched) {
                let paths = [smaller.paths.as_slice(), &file.paths].concat();
                examples.push(Example { paths, touched });
            }
        }
        grown += 1;
    }
    examples
}

impl Example<'_> {
    fn words(&self, name: &RefName) -> String {
        if self.paths.is_empty() {
            return name.to_string();
        }
        let paths: Vec<_> = self.paths.iter().map(|path| path.as_str()).collect();
        format!("{} on {name}", paths.join(" and "))
    }
}

fn names<'a: 'b, 'b>(conditions: impl Iterator<Item = &'b &'a Condition>) -> BTreeSet<&'a str> {
    conditions
        .map(|condition| condition.name.as_str())
        .collect()
}
