//! Finds out whether the commit of a submodule was pushed.

use git_quorum_core::id::Oid;
use git_quorum_forge_types::GitAddress;

use super::transport::{checked, fetch_options};
use crate::repo::process::git;
use crate::repo::{Repo, RepoError};

/// What Git prints if a server lacks a commit, or serves only the tips of its refs.
const REFUSALS: [&str; 2] = ["not our ref", "unadvertised object"];

impl Repo {
    /// Returns whether an address serves a commit by its id, as `git submodule update` needs it to.
    /// The commit goes into a temporary repository, and comes without files if the server can filter.
    pub fn serves_commit(&self, address: &str, commit: Oid) -> Result<bool, RepoError> {
        let empty = self.empty_repository()?;
        let output = fetch_options(self.git_in(empty.path(), "fetch"))
            // Git allows submodules fewer protocols than it allows the user.
            .env("GIT_PROTOCOL_FROM_USER", "0")
            .config("remote.submodule.url", checked(address)?)
            .limited(self.time_limit(address)?)
            .args(["--depth=1", "--filter=tree:0", "--", "submodule"])
            .arg(commit.to_string())
            .output()?;
        if output.status.success() {
            Ok(true)
        } else if REFUSALS.iter().any(|it| output.message().contains(it)) {
            Ok(false)
        } else {
            Err(git::failed("fetch", &output).into())
        }
    }

    /// Returns whether a remote-tracking branch or a tag in a submodule of this clone contains a
    /// commit. `None` if no submodule has the commit. Uses no network.
    pub fn is_pushed_in_submodule(&self, commit: Oid) -> Result<Option<bool>, RepoError> {
        let mut is_pushed = None;
        for objects in self.submodules() {
            if !objects.contains(commit)? {
                continue;
            }
            let command = objects.repo().git("rev-list").arg("--max-count=1");
            let command = command.arg(commit.to_string());
            let unpushed = command.args(["--not", "--remotes", "--tags", "--"]).run()?;
            if unpushed.stdout.is_empty() {
                return Ok(Some(true));
            }
            is_pushed = Some(false);
        }
        Ok(is_pushed)
    }
}

/// Resolves the address of a submodule against that of its project, as Git does. Returns `None` for
/// a relative address without a project, and for one that climbs above the project's host.
pub fn submodule_url(address: &str, project: Option<&str>) -> Option<String> {
    if !address.starts_with("./") && !address.starts_with("../") {
        return Some(address.to_owned());
    }
    let project = project?;
    let path = match GitAddress::parse(project) {
        GitAddress::Url(url) => url.path.strip_prefix('/')?,
        GitAddress::Scp { path, .. } => path,
        _ => project.split_once([':', '/'])?.1,
    };
    let site = project.strip_suffix(path)?;
    let mut names = Vec::from_iter(path.trim_end_matches('/').split('/'));
    for name in address.split('/') {
        match name {
            "" | "." => {}
            ".." => {
                names.pop()?;
            }
            _ => names.push(name),
        }
    }
    Some(format!("{site}{}", names.join("/")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_relative_address_stays_on_the_host_of_its_project() {
        let https = "https://forge.invalid/ann/app.git/";
        let scp = "git@forge.invalid:ann/app.git";
        for (address, project, url) in [
            ("../lib", https, Some("https://forge.invalid/ann/lib")),
            ("../../bea/lib", scp, Some("git@forge.invalid:bea/lib")),
            ("./lib", "/srv/app.git", Some("/srv/app.git/lib")),
            ("../lib", "file:///srv/app", Some("file:///srv/lib")),
            ("../../../other.invalid/lib", https, None),
            (scp, https, Some(scp)),
        ] {
            assert_eq!(submodule_url(address, Some(project)).as_deref(), url);
        }
        assert_eq!(submodule_url("../lib", None), None);
    }
}
