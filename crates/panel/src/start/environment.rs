//! The variables of the owner's shell that the signed settings record, and its paths.

use std::path::Path;

use git_quorum_repository::confine::MANAGERS;
use git_quorum_team::detection::test_variables::{TOOLS, tool_variables};
use git_quorum_team::file::with_real_directory;
use git_quorum_team::host::toolchains::manager_roots;
use git_quorum_team::network::NETWORK;

use super::request::Site;

/// Returns the variables that lead to her version managers from another home.
pub(super) fn managers(site: &Site<'_>) -> Vec<(&'static str, String)> {
    let roots = manager_roots(site.host).into_iter();
    let outside = roots.filter(|(_, root)| !is_in_clone(site, root));
    Vec::from_iter(outside.map(|(name, root)| (name, root.display().to_string())))
}

/// Returns whether `start` takes a variable from the shell, unlike one that the owner has added.
pub(super) fn is_recorded(name: &str) -> bool {
    TOOLS.contains(&name) || NETWORK.contains(&name) || MANAGERS.iter().any(|it| it.0 == name)
}

/// Returns the variables to record. A panel runs no program that an author could have written.
pub(super) fn variables(site: &Site<'_>) -> Vec<(&'static str, String)> {
    let mut variables = tool_variables(site.host);
    if let Some((_, path)) = variables.iter_mut().find(|(name, _)| *name == "PATH") {
        let outside = path
            .split(':')
            .filter(|it| it.starts_with('/') && !is_in_clone(site, Path::new(it)));
        *path = Vec::from_iter(outside).join(":");
    }
    variables
}

pub(super) fn is_in_clone(site: &Site<'_>, path: &Path) -> bool {
    // A path that does not exist has no second form.
    let real = path.canonicalize().unwrap_or_default();
    let mut forms = [with_real_directory(path), real].into_iter();
    forms.any(|it| it.starts_with(site.top()) || it.starts_with(site.repo.work_dir()))
}
