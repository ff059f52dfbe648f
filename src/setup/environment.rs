//! The variables of the owner's shell that the signed settings record, and its paths.

use std::path::{Path, PathBuf};

use super::request::Site;
use crate::client::file::directory_of;
use crate::confine::MANAGERS;
use crate::reviewer::network::{NETWORK, is_proxy, without_login};
use crate::reviewer::toolchains::manager_roots;

/// The variables that lead jobs to their toolchains, and choose the encoding of file names.
const TOOLS: [&str; 6] = [
    "PATH",
    "RUSTUP_HOME",
    "JAVA_HOME",
    "LANG",
    "LC_ALL",
    "LC_CTYPE",
];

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

/// Returns the variables to record.
pub(super) fn variables(site: &Site<'_>) -> Vec<(&'static str, String)> {
    let mut variables = Vec::new();
    for name in TOOLS.into_iter().chain(NETWORK) {
        let Some(text) = site.host.variable(name).and_then(|it| it.to_str()) else {
            continue;
        };
        if name == "PATH" {
            let directories = text.split(':').map(Path::new);
            let outside = directories.filter(|it| it.is_absolute() && !is_in_clone(site, it));
            let lasting = Vec::from_iter(outside.map(|it| lasting(site, it)));
            variables.push((name, lasting.join(":")));
        } else if is_proxy(name) {
            // Tests get these too, and unread code must not get a password.
            variables.push((name, without_login(text)));
        } else {
            variables.push((name, text.to_owned()));
        }
    }
    variables
}

/// Resolves the links of a directory that ends with the login. Other links stay, because Nix,
/// Homebrew and SDKMAN move theirs at an update.
fn lasting(site: &Site<'_>, directory: &Path) -> String {
    let runtime = site.host.variable("XDG_RUNTIME_DIR").map(Path::new);
    let is_temporary = runtime.is_some_and(|it| it.is_absolute() && directory.starts_with(it))
        || directory.starts_with(&site.host.options.scratch)
        || directory.iter().any(|part| part == "fnm_multishells");
    match directory.canonicalize() {
        Ok(real) if is_temporary => real.display().to_string(),
        _ => directory.display().to_string(),
    }
}

/// Resolves all of a path but its last part. The `python` of a venv is a link, and must stay one.
pub(super) fn with_real_directory(path: &Path) -> PathBuf {
    match (directory_of(path).canonicalize(), path.file_name()) {
        (Ok(directory), Some(name)) => directory.join(name),
        _ => path.to_owned(),
    }
}

pub(super) fn is_in_clone(site: &Site<'_>, path: &Path) -> bool {
    // A path that does not exist has no second form.
    let real = path.canonicalize().unwrap_or_default();
    let mut forms = [with_real_directory(path), real].into_iter();
    forms.any(|it| it.starts_with(site.top()) || it.starts_with(site.repo.work_dir()))
}
