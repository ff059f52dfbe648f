//! Finds what the options leave open: reviewer programs, the project's tests, the branch.

use std::fs;
use std::path::Path;

use super::request::{Site, Start, usage};
use crate::charter::RefPattern;
use crate::client::Result;
use crate::client::charter::file::parse_pattern;
use crate::id::Oid;
use crate::quote;
use crate::repo::Repo;
use crate::service::reviewer::installation::Installation;
use crate::service::reviewer::preset::presets;

/// The remote that is taken for the forge.
pub(super) const FORGE: &str = "origin";

/// Adds the installed presets and the project's test command to a request that names no reviewer.
pub(super) fn complete(site: &Site<'_>, request: &mut Start) -> Result<()> {
    for (name, preset) in presets()? {
        let command = preset.command.as_ref();
        if command.is_some_and(|it| Installation::of(it, &request.directory, site.host).is_ok()) {
            request.reviewers.push(name);
        }
    }
    if request.reviewers.is_empty() {
        let next = "install one, or name your own: git quorum start --reviewer NAME=COMMAND";
        return Err(usage(
            "PATH has neither claude nor codex, so nobody could review.",
            next,
        ));
    }
    if let (None, Some((setup, check))) = (&request.check, tests_in(site.repo.work_dir())) {
        request.check = Some(check.to_owned());
        request.setup = request.setup.take().or(setup.map(str::to_owned));
    }
    Ok(())
}

/// Returns the command that prepares the tests of a project, and the one that runs them.
fn tests_in(project: &Path) -> Option<(Option<&'static str>, &'static str)> {
    let has = |name: &str| project.join(name).exists();
    // A file that cannot be read names no tests. The owner sees that none were found.
    let text = |name: &str| fs::read_to_string(project.join(name)).unwrap_or_default();
    let package = serde_json::from_str::<serde_json::Value>(&text("package.json"));
    let script = package
        .unwrap_or_default()
        .pointer("/scripts/test")
        .cloned();
    // `npm init` writes a script that always fails.
    if script.is_some_and(|script| !script.to_string().contains("no test specified")) {
        return Some(if has("pnpm-lock.yaml") {
            (Some("pnpm install --frozen-lockfile"), "pnpm test")
        } else if has("yarn.lock") {
            (Some("yarn install"), "yarn test")
        } else if has("package-lock.json") {
            (Some("npm ci"), "npm test")
        } else {
            (Some("npm install"), "npm test")
        });
    }
    let check = if has("Cargo.toml") {
        "cargo test"
    } else if has("go.mod") {
        "go test ./..."
    } else if has("uv.lock") {
        "uv run pytest"
    } else if text("Makefile").lines().any(|it| it.starts_with("test:")) {
        "make test"
    } else if has("pytest.ini") || text("pyproject.toml").contains("pytest") {
        "python3 -m pytest"
    } else if has("pom.xml") {
        "mvn --batch-mode test"
    } else if has("gradlew") {
        "./gradlew test"
    } else {
        return None;
    };
    Some((None, check))
}

/// Returns the branch to protect, and the commit at which the ledger begins.
pub(super) fn branch(repo: &Repo, asked: Option<&str>) -> Result<(RefPattern, Oid)> {
    let candidates = match asked {
        Some(asked) => vec![asked.to_owned()],
        None => repo.likely_main_branches(FORGE)?,
    };
    for name in &candidates {
        let branch = parse_pattern(name)?;
        let Some(short) = branch
            .exact()
            .and(branch.as_str().strip_prefix("refs/heads/"))
        else {
            let message = format!("{branch} is not one branch.");
            return Err(usage(message, "name one: git quorum start --protect main"));
        };
        let on_forge = repo.read(&format!("refs/remotes/{FORGE}/{short}"))?;
        let commit = match (repo.read(branch.as_str())?, on_forge) {
            (Some(own), Some(other)) if repo.objects()?.is_ancestor(own, other)? => other,
            (Some(commit), _) | (None, Some(commit)) => commit,
            (None, None) => continue,
        };
        return Ok((branch, commit));
    }
    let name = quote::line(asked.unwrap_or("main"));
    let next = "make a first commit, or name another branch with --protect";
    Err(usage(format!("The branch {name} has no commit."), next))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(files: &[(&str, &str)]) -> Option<(Option<&'static str>, &'static str)> {
        let project = tempfile::tempdir().unwrap();
        for (name, text) in files {
            fs::write(project.path().join(name), text).unwrap();
        }
        tests_in(project.path())
    }

    #[test]
    fn the_files_of_a_project_name_its_tests() {
        let package = ("package.json", r#"{"scripts": {"test": "node --test"}}"#);
        let locked = found(&[package, ("package-lock.json", "")]);
        assert_eq!(locked, Some((Some("npm ci"), "npm test")));
        let unset = (
            "package.json",
            r#"{"scripts": {"test": "echo no test specified"}}"#,
        );
        let make = found(&[unset, ("Makefile", "all:\ntest: all\n")]);
        assert_eq!(make, Some((None, "make test")));
        assert_eq!(found(&[("Makefile", "latest:\n")]), None);
    }
}
