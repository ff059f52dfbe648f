//! The bare repository of the mock. Only fetches and pushes start a process.

use std::collections::BTreeMap;
use std::io::{Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use git2::build::TreeUpdateBuilder;
use git2::{Commit, FileMode, Oid, RepositoryInitOptions, Signature};

use super::http::{Request, Response};
use crate::world::{find_program, write_program};

pub struct Repository(git2::Repository);

impl Repository {
    pub fn create(path: &Path) -> Self {
        let mut options = RepositoryInitOptions::new();
        options.bare(true).initial_head("main");
        options.external_template(false);
        let repository = Self(git2::Repository::init_opts(path, &options).unwrap());
        let mut config = repository.0.config().unwrap();
        config.set_bool("receive.autogc", false).unwrap();
        config.set_bool("core.logAllRefUpdates", true).unwrap();
        config.set_str("receive.hideRefs", "refs/pull").unwrap();
        for name in ["uploadpack.allowAnySHA1InWant", "uploadpack.allowFilter"] {
            config.set_bool(name, true).unwrap();
        }
        let empty = repository.0.treebuilder(None).unwrap().write().unwrap();
        let tree = repository.with_file(empty, "README.md", b"# app\n");
        repository.commit("ann", "main", &[], tree, "Initial commit");
        repository
    }

    pub fn hook(&self, name: &str) -> PathBuf {
        self.0.path().join("hooks").join(name)
    }

    /// Refuses pushes to exactly these branches, in the words of Gitea.
    pub fn protect<'a>(&self, branches: impl Iterator<Item = &'a String>) {
        let mut script = "#!/bin/sh\nwhile read -r _ _ name; do case $name in\n".to_owned();
        for branch in branches {
            let refusal = format!("Not allowed to push to protected branch {branch}");
            script += &format!("refs/heads/{branch}) echo '{refusal}'; exit 1;;\n");
        }
        // A push may be running the old hook.
        write_program(&self.hook("new"), script + "esac; done\n");
        std::fs::rename(self.hook("new"), self.hook("pre-receive")).unwrap();
    }

    /// Returns `None` if the branch does not exist.
    pub fn tip(&self, branch: &str) -> Option<Oid> {
        self.0.refname_to_id(&format!("refs/heads/{branch}")).ok()
    }

    /// Returns the tips of all branches, except those that a push is deleting just now.
    pub fn tips(&self) -> BTreeMap<String, Oid> {
        let mut tips = BTreeMap::new();
        for (branch, _) in self.0.branches(None).unwrap().flatten() {
            let name = branch.name().unwrap().unwrap().to_owned();
            tips.insert(name, branch.get().target().unwrap());
        }
        tips
    }

    /// Returns who moved a branch to `tip`. The reflog knows that even if two pushes overlap.
    pub fn pusher(&self, branch: &str, tip: Oid) -> Option<String> {
        let log = self.0.reflog(&format!("refs/heads/{branch}")).ok()?;
        let entry = log.iter().find(|it| it.id_new() == tip)?;
        Some(String::from_utf8_lossy(entry.committer().name_bytes()).into_owned())
    }

    pub fn set_ref(&self, name: &str, commit: Oid) {
        self.0.reference(name, commit, true, "").unwrap();
    }

    /// Returns `None` if the branch does not exist.
    pub fn delete_branch(&self, branch: &str) -> Option<()> {
        let name = format!("refs/heads/{branch}");
        self.0.find_reference(&name).ok()?.delete().unwrap();
        Some(())
    }

    pub fn descends_from(&self, commit: Oid, ancestor: Oid) -> bool {
        self.0.graph_descendant_of(commit, ancestor).unwrap()
    }

    pub fn merge_base(&self, one: Oid, other: Oid) -> Oid {
        self.0.merge_base(one, other).unwrap()
    }

    /// Returns `None` if the commits conflict.
    pub fn merged_tree(&self, ours: Oid, theirs: Oid) -> Option<Oid> {
        let merged = self
            .0
            .merge_commits(&self.find(ours), &self.find(theirs), None);
        let mut index = merged.unwrap();
        if index.has_conflicts() {
            return None;
        }
        Some(index.write_tree_to(&self.0).unwrap())
    }

    pub fn tree_of(&self, commit: Oid) -> Oid {
        self.find(commit).tree_id()
    }

    /// Returns a tree in which one file is added or replaced.
    pub fn with_file(&self, tree: Oid, path: &str, content: &[u8]) -> Oid {
        TreeUpdateBuilder::new()
            .upsert(path, self.0.blob(content).unwrap(), FileMode::Blob)
            .create_updated(&self.0, &self.0.find_tree(tree).unwrap())
            .unwrap()
    }

    /// Creates a commit, and moves a branch to it in the name of `user`.
    pub fn commit(&self, user: &str, branch: &str, parents: &[Oid], tree: Oid, title: &str) -> Oid {
        let author = Signature::now("Forge", "forge@example.org").unwrap();
        let commits = Vec::from_iter(parents.iter().map(|it| self.find(*it)));
        self.0
            .commit(
                Some(&format!("refs/heads/{branch}")),
                &author,
                &Signature::now(user, "forge@example.org").unwrap(),
                &format!("{title}\n"),
                &self.0.find_tree(tree).unwrap(),
                &Vec::from_iter(&commits),
            )
            .unwrap()
    }

    fn find(&self, commit: Oid) -> Commit<'_> {
        self.0.find_commit(commit).unwrap()
    }
}

/// Lets `git http-backend` answer a request for a repository below `root`.
pub fn serve_git(root: &Path, user: &str, request: &Request) -> Response {
    let mut body = tempfile::tempfile_in(root).unwrap();
    body.write_all(&request.body).unwrap();
    body.rewind().unwrap();
    let path = std::env::var("PATH").unwrap();
    let mut command = Command::new(find_program("git", &path));
    command
        .arg("http-backend")
        .current_dir(root)
        .env_clear()
        .env("PATH", path)
        .env("GIT_CONFIG_NOSYSTEM", "1")
        .env("GIT_HTTP_EXPORT_ALL", "1")
        .env("GIT_PROJECT_ROOT", root)
        .env("REMOTE_USER", user)
        .env("REQUEST_METHOD", &request.method)
        .env("PATH_INFO", request.url.path())
        .env("QUERY_STRING", request.url.query().unwrap_or_default());
    for (header, variable) in [
        ("content-type", "CONTENT_TYPE"),
        ("content-encoding", "HTTP_CONTENT_ENCODING"),
        ("git-protocol", "GIT_PROTOCOL"),
    ] {
        if let Some(value) = request.headers.get(header) {
            command.env(variable, value);
        }
    }
    Response::from_cgi(&command.stdin(body).output().unwrap().stdout)
}
