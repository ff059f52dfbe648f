//! Decides which files of this machine a confined reviewer may read.

use std::path::{Path, PathBuf};

use git_quorum_team::host::{Host, Installation};
use git_quorum_team::{Error, Result};

use super::isolation::Isolation;
use super::settings::ReviewerSettings;

/// Finds the command of a reviewer, and all that it may read.
pub(super) fn find_reviewer(
    settings: &ReviewerSettings,
    base: &Path,
    host: &Host,
    isolation: &Isolation,
) -> Result<Installation> {
    let Some(words) = &settings.command else {
        return Err(Error::internal("A reviewer has no command."));
    };
    let mut found = Installation::of(words, base, host)?;
    let real = found.program.canonicalize();
    let real = real.map_err(|error| Error::file(&found.program, error))?;
    // npm puts the parts of one program beside each other.
    let packages = real.ancestors().filter(|it| it.ends_with("node_modules"));
    // The installer of Codex puts its search tool beside `bin`.
    let codex = real
        .ancestors()
        .find(|it| it.join("codex-package.json").is_file());
    let package = packages.last().or(codex);
    let directory = package.or(real.parent()).unwrap_or(&real);
    let shared = [
        host.variable("HOME").map(Path::new),
        Some(&host.options.scratch),
    ];
    let is_own = |directory: &Path| {
        !isolation.is_near_secret(directory)
            && !shared.iter().flatten().any(|it| it.starts_with(directory))
    };
    let own = if is_own(directory) { directory } else { &real };
    found.readable.push(own.to_owned());
    let python = python_environment(directory).into_iter();
    found.readable.extend(python.filter(|it| is_own(it)));
    let extra = settings.read.iter().flatten();
    found.readable.extend(extra.map(|path| base.join(path)));
    Ok(found)
}

/// Returns what a program in the `bin` of a virtual environment needs. pipx and uv install into one.
fn python_environment(bin: &Path) -> Vec<PathBuf> {
    let settings = bin.with_file_name("pyvenv.cfg");
    let (true, Ok(python)) = (settings.is_file(), bin.join("python").canonicalize()) else {
        return Vec::new();
    };
    let libraries = [bin, python.parent().unwrap_or(bin)].map(|it| it.with_file_name("lib"));
    let needed = [settings, python].into_iter().chain(libraries);
    needed.filter(|it| it.exists()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_of_a_virtual_environment_reads_its_packages_and_its_python() {
        let root = tempfile::tempdir().unwrap();
        let at = |path: &str| root.path().canonicalize().unwrap().join(path);
        for directory in ["venv/bin", "venv/lib", "python/bin", "python/lib"] {
            std::fs::create_dir_all(at(directory)).unwrap();
        }
        std::fs::write(at("python/bin/python3"), "").unwrap();
        std::os::unix::fs::symlink(at("python/bin/python3"), at("venv/bin/python")).unwrap();
        assert!(python_environment(&at("venv/bin")).is_empty());

        std::fs::write(at("venv/pyvenv.cfg"), "").unwrap();
        let needed = [
            "venv/pyvenv.cfg",
            "python/bin/python3",
            "venv/lib",
            "python/lib",
        ];
        assert_eq!(python_environment(&at("venv/bin")), needed.map(at));
    }
}
