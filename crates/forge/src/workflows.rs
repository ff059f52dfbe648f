//! The list of a repository's workflows, which has the same form on GitHub and on Gitea.

use serde::Deserialize;

#[derive(Deserialize)]
pub(crate) struct Page {
    workflows: Vec<Workflow>,
}

#[derive(Deserialize)]
struct Workflow {
    path: String,
    /// For example `active`, `disabled_manually` or `disabled_inactivity`.
    state: String,
}

/// Returns the names of the files of the disabled workflows.
pub(crate) fn disabled_in(pages: &[Page]) -> Vec<String> {
    pages
        .iter()
        .flat_map(|page| &page.workflows)
        .filter(|it| it.state.starts_with("disabled"))
        .filter_map(|it| it.path.rsplit('/').next().map(str::to_owned))
        .collect()
}
