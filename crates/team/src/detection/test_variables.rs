//! Says which variables of the user's shell a test gets (`docs/reference/checks.md`).
//!
//! Code that nobody has read gets these, so none of them holds a login. `start` records the same
//! parts in the settings of a panel.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;

use git_quorum_repository::repo::Repo;

use super::tool_settings::ToolSettings;
use crate::Result;
use crate::host::Host;
use crate::host::toolchains::manager_roots;
use crate::network::{NETWORK, is_proxy, without_login};
use crate::runtime::jobs::runner;

/// The variables that lead jobs to their toolchains, and choose the encoding of file names.
pub const TOOLS: [&str; 7] = [
    "PATH",
    "RUSTUP_HOME",
    "GOROOT",
    "JAVA_HOME",
    "LANG",
    "LC_ALL",
    "LC_CTYPE",
];

/// The user's installed tools run without these, and a test installs its own in its home.
const INSTALLED_TOOLS: [&str; 2] = ["PIPX_HOME", "UV_TOOL_DIR"];

/// Returns the variables of a member's tests: under `check` or a watcher, confined or not.
///
/// A host that has only the result as its variables gives the same result again.
pub fn test_variables(host: &Host, repo: &Repo) -> Result<Vec<(OsString, OsString)>> {
    let mut variables = BTreeMap::from_iter(host.options.environment.iter().cloned());
    // A container has toolchains of its own.
    if runner(repo)?.is_some() {
        return Ok(Vec::from_iter(variables));
    }
    for (name, text) in tool_variables(host) {
        variables.insert(name.into(), text.into());
    }
    for (name, root) in manager_roots(host) {
        if !INSTALLED_TOOLS.contains(&name) {
            variables.insert(name.into(), root.into());
        }
    }
    let mut settings = ToolSettings::read(host, &[])?;
    settings.add_rustup_override(host, repo.work_dir());
    for (name, text) in settings.variables {
        variables.insert(name.into(), text.into());
    }
    Ok(Vec::from_iter(variables))
}

/// Returns the variables that lead to her tools and through her network.
pub fn tool_variables(host: &Host) -> Vec<(&'static str, String)> {
    let mut variables = Vec::new();
    for name in TOOLS.into_iter().chain(NETWORK) {
        let Some(text) = host.variable(name).and_then(|it| it.to_str()) else {
            continue;
        };
        if name == "PATH" {
            let directories = text.split(':').map(|it| lasting(host, Path::new(it)));
            variables.push((name, Vec::from_iter(directories).join(":")));
        } else if is_proxy(name) {
            variables.push((name, without_login(text)));
        } else {
            variables.push((name, text.to_owned()));
        }
    }
    variables
}

/// Resolves the links of a directory that ends with the login. Other links stay, because Nix,
/// Homebrew and SDKMAN move theirs at an update.
fn lasting(host: &Host, directory: &Path) -> String {
    let runtime = host.variable("XDG_RUNTIME_DIR").map(Path::new);
    let is_temporary = runtime.is_some_and(|it| it.is_absolute() && directory.starts_with(it))
        || directory.starts_with(&host.options.scratch)
        || directory.iter().any(|part| part == "fnm_multishells");
    match directory.canonicalize() {
        Ok(real) if is_temporary => real.display().to_string(),
        _ => directory.display().to_string(),
    }
}
