//! The repository in which one download runs, and the place where a fetched submodule stays.
//!
//! Each download gets a new repository. So it needs no lock, a kill leaves nothing half done, and
//! neither the files nor the refs of the clone can give Git an address.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use git_quorum_core::id::{ObjectFormat, Oid};
use git_quorum_forge_types::GitAddress;
use tempfile::TempDir;

use crate::repo::process::git::GitCommand;
use crate::repo::{Repo, RepoError, list_directory, remove_all};

/// The age at which a fetched submodule is removed, by a download that has no use for it.
const KEPT_FOR: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// The settings of the clone that say how to reach a server, by the starts of their keys.
/// `core.askPass` is not among them, because its program may give any server the same answer.
const TRANSPORT_SETTINGS: [&str; 6] = [
    "core.sshcommand",
    "credential.",
    "http.",
    "protocol.",
    "ssh.",
    "url.",
];

/// The settings that can hold a login, unless they name the server that they are for.
const LOGINS: [(&str, &str); 6] = [
    ("credential", "helper"),
    ("credential", "username"),
    ("http", "cookiefile"),
    ("http", "extraheader"),
    ("http", "sslcert"),
    ("http", "sslkey"),
];

/// A new bare repository, which is removed with this value.
pub(super) struct Staging<'a> {
    clone: &'a Repo,
    directory: TempDir,
    /// What every command gets beside the user's global settings.
    settings: Vec<(String, String)>,
}

impl<'a> Staging<'a> {
    /// `project` is the address of the clone's remote. `more` are the starts of further keys to take
    /// from the settings of the clone.
    pub(crate) fn new(
        repo: &'a Repo,
        project: &str,
        format: ObjectFormat,
        more: &[&str],
    ) -> Result<Self, RepoError> {
        // Inside the clone, so that the user's `includeIf "gitdir:"` applies, and a rename works.
        let parent = staging_directory(repo);
        let failed = RepoError::io(&parent);
        repo.sharing()?.create_own_folder(&parent).map_err(failed)?;
        let mut settings = own_settings(repo)?;
        let starts = [&TRANSPORT_SETTINGS, more].concat();
        settings.retain(|(key, _)| starts.iter().any(|start| key.starts_with(start)));
        let own_servers = [Some(project.to_owned()), repo.config("lfs.url")?];
        let mut settings = with_bound_logins(settings, own_servers.iter().flatten());
        settings.extend(repo.no_hooks()?);
        let staging = Self {
            clone: repo,
            directory: tempfile::tempdir_in(&parent).map_err(failed)?,
            settings,
        };
        GitCommand::new(&repo.env, &parent, "init")
            .configs(&repo.no_hooks()?)
            .arg(format!("--object-format={}", format.name()))
            .args(["--quiet", "--bare", "--template="])
            .arg(staging.git_dir())
            .run()?;
        Ok(staging)
    }

    pub(crate) fn git_dir(&self) -> PathBuf {
        self.directory.path().join("git")
    }

    /// Adds a setting for all later commands.
    pub(crate) fn set(&mut self, key: &str, value: &str) {
        self.settings.push((key.to_owned(), value.to_owned()));
    }

    pub(crate) fn git(&self, name: &'static str) -> GitCommand {
        let mut command = self.clone.git_in(&self.git_dir(), name);
        for (key, value) in &self.settings {
            // A value can be a token, and other processes can read arguments.
            command = command.hidden_config(key, value);
        }
        command
    }

    /// Keeps the repository as the holder of a submodule's commit, and returns it.
    pub(crate) fn keep(self, commit: Oid) -> Result<Repo, RepoError> {
        let repo = self.clone;
        let parent = repo.fetched_submodules();
        let target = parent.join(commit.to_string());
        let failed = RepoError::io(&target);
        repo.sharing()?.create_own_folder(&parent).map_err(failed)?;
        // Another member of this clone may have been faster.
        match fs::rename(self.git_dir(), &target) {
            Err(error) if !target.is_dir() => Err(failed(error)),
            _ => Ok(repo.submodule(&target)),
        }
    }
}

/// Binds the clone's logins to the servers of these addresses. Git itself gives a submodule none of
/// the clone's settings, so they were not meant for any other server.
fn with_bound_logins<'a>(
    settings: Vec<(String, String)>,
    addresses: impl Iterator<Item = &'a String>,
) -> Vec<(String, String)> {
    let urls = addresses.filter_map(|it| GitAddress::parse(it).http());
    let servers = BTreeSet::from_iter(urls.map(|it| format!("{}://{}", it.scheme, it.server)));
    let mut bound = Vec::new();
    for (key, value) in settings {
        match key.split_once('.') {
            Some(login @ (section, name)) if LOGINS.contains(&login) => {
                for server in &servers {
                    bound.push((format!("{section}.{server}.{name}"), value.clone()));
                }
            }
            _ => bound.push((key, value)),
        }
    }
    bound
}

fn staging_directory(repo: &Repo) -> PathBuf {
    repo.fetched_submodules().with_extension("new")
}

/// Returns the settings that only this clone has.
fn own_settings(repo: &Repo) -> Result<Vec<(String, String)>, RepoError> {
    let options = ["--null", "--show-scope", "--list"];
    let listed = repo.git("config").args(options).run()?.text();
    let fields = Vec::from_iter(listed.split('\0'));
    let mut settings = Vec::new();
    for [scope, setting] in fields.as_chunks::<2>().0 {
        if matches!(*scope, "local" | "worktree") {
            let (key, value) = setting.split_once('\n').unwrap_or((setting, "true"));
            settings.push((key.to_owned(), value.to_owned()));
        }
    }
    Ok(settings)
}

/// Removes old submodules other than the `used` ones, and what killed downloads have left.
pub(super) fn prune(repo: &Repo, used: &[Oid]) {
    // Whatever cannot be listed or removed only takes space, until the next download tries again.
    let directories = [repo.fetched_submodules(), staging_directory(repo)];
    for entry in directories
        .iter()
        .flat_map(|it| list_directory(it))
        .flatten()
    {
        let is_used = used.iter().any(|it| entry.file_name() == *it.to_string());
        if let Ok(written) = entry.metadata().and_then(|it| it.modified())
            && written.elapsed().is_ok_and(|age| age > KEPT_FOR)
            && !is_used
        {
            let _ = remove_all(&entry.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_login_without_a_server_is_only_for_that_of_the_project() {
        let keys = [
            "http.extraheader",
            "credential.https://other.invalid.helper",
            "http.proxy",
        ];
        let keys_for = |address: &str| {
            let settings = keys.map(|key| (key.to_owned(), String::new())).into();
            let bound = with_bound_logins(settings, [address.to_owned()].iter());
            Vec::from_iter(bound.into_iter().map(|it| it.0))
        };
        let header = "http.https://forge.invalid:8443.extraheader";
        assert_eq!(
            keys_for("https://box@forge.invalid:8443/app"),
            [header, keys[1], keys[2]]
        );
        assert_eq!(keys_for("git@forge.invalid:app"), keys[1..]);
    }
}
