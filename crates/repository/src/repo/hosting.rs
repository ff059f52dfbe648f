//! Creates a bare repository, and lets Git answer requests of smart HTTP for it (gitprotocol-http).

use std::io::{self, Read, Write};
use std::path::Path;
use std::process::Child;

use super::process::git::GitCommand;
use super::remotes::transport::fetch_options;
use super::{Environment, GitError, Repo, RepoError};

/// What a client of the smart HTTP protocol wants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GitService {
    Fetch,
    Push,
}

/// One request of that protocol.
pub struct HttpCall {
    pub service: GitService,
    /// The header `Git-Protocol`.
    pub protocol: Option<String>,
    /// `None` asks for the list of refs.
    pub body: Option<Box<dyn Read + Send>>,
}

/// A Git process that has its request.
pub struct RunningCall {
    child: Child,
    /// What comes before its output.
    preamble: String,
}

impl GitService {
    pub fn named(name: &str) -> Option<Self> {
        [Self::Fetch, Self::Push]
            .into_iter()
            .find(|service| name.strip_prefix("git-") == Some(service.command()))
    }

    fn command(self) -> &'static str {
        match self {
            Self::Fetch => "upload-pack",
            Self::Push => "receive-pack",
        }
    }

    /// Returns the type of the response to a request with or without a body.
    pub fn content_type(self, has_body: bool) -> &'static str {
        match (self, has_body) {
            (Self::Fetch, false) => "application/x-git-upload-pack-advertisement",
            (Self::Fetch, true) => "application/x-git-upload-pack-result",
            (Self::Push, false) => "application/x-git-receive-pack-advertisement",
            (Self::Push, true) => "application/x-git-receive-pack-result",
        }
    }
}

impl HttpCall {
    /// Starts the answer. No text of the client becomes a path.
    pub fn start(self, env: &Environment, git_dir: &Path) -> Result<RunningCall, GitError> {
        let name = self.service.command();
        let mut command = GitCommand::new(env, git_dir, name)
            .env("GIT_PROTOCOL", self.protocol.unwrap_or_default())
            .env("REMOTE_USER", "author")
            .arg("--stateless-rpc");
        let mut preamble = String::new();
        if self.body.is_none() {
            let line = format!("# service=git-{name}\n");
            preamble = format!("{:04x}{line}0000", line.len() + 4);
            command = command.arg("--advertise-refs");
        }
        let mut child = command.arg(".").start()?;
        let (input, errors) = (child.stdin.take(), child.stderr.take());
        // Git reports its failures to the client.
        std::thread::spawn(move || {
            if let (Some(mut body), Some(mut input)) = (self.body, input) {
                let _ = io::copy(&mut body, &mut input);
            }
            if let Some(mut errors) = errors {
                let _ = io::copy(&mut errors, &mut io::sink());
            }
        });
        Ok(RunningCall { child, preamble })
    }
}

impl RunningCall {
    /// Copies the body of the answer. If the client leaves, Git still finishes a push.
    pub fn copy_to(mut self, to: &mut dyn Write) {
        let Some(output) = self.child.stdout.take() else {
            return;
        };
        let mut output = self.preamble.as_bytes().chain(output);
        if io::copy(&mut output, to).is_err() {
            let _ = io::copy(&mut output, &mut io::sink());
        }
    }
}

impl Drop for RunningCall {
    fn drop(&mut self) {
        // This only collects the process. Git has reported to the client.
        let _ = self.child.wait();
    }
}

impl Repo {
    /// Creates a bare repository with these refspecs of this one. `branch` is a full name.
    pub fn copy_to_bare(
        &self,
        path: &Path,
        branch: &str,
        refspecs: &[String],
    ) -> Result<Repo, RepoError> {
        let bare = self.create_bare(path, branch)?;
        self.copy_into(&bare, refspecs)?;
        Ok(bare)
    }

    /// Writes all refs with their objects to a bundle.
    pub fn bundle_all(&self, file: &Path) -> Result<(), RepoError> {
        let command = self.git("bundle").args(["create", "--quiet"]);
        command.arg(file).arg("--all").run()?;
        Ok(())
    }

    /// Creates a bare repository with all refs of a bundle, in the object format of this one.
    pub fn unbundle_to_bare(
        &self,
        path: &Path,
        branch: &str,
        bundle: &Path,
    ) -> Result<Repo, RepoError> {
        let bare = self.create_bare(path, branch)?;
        fetch_options(bare.git("fetch"))
            // The repository that was bundled has accepted these objects.
            .config("fetch.fsckObjects", "false")
            .arg("--")
            .arg(bundle)
            .arg("refs/*:refs/*")
            .run()?;
        Ok(bare)
    }

    fn create_bare(&self, path: &Path, branch: &str) -> Result<Repo, RepoError> {
        GitCommand::new(&self.env, &self.work_dir, "init")
            .configs(&self.no_hooks()?)
            .args(["--quiet", "--bare", "--template="])
            .arg(format!("--object-format={}", self.object_format().name()))
            .arg(format!(
                "--initial-branch={}",
                branch.trim_start_matches("refs/heads/")
            ))
            .arg(path)
            .run()?;
        let bare = self.open_other(path)?;
        bare.set_own_settings(true)?;
        Ok(bare)
    }

    /// Opens another git directory, with the environment of this repository.
    pub fn open_other(&self, git_dir: &Path) -> Result<Repo, RepoError> {
        Repo::open_with(git_dir, self.with_lasting_settings().env)
    }

    /// Gives a bare repository these refspecs of this one.
    pub fn copy_into(&self, bare: &Repo, refspecs: &[String]) -> Result<(), RepoError> {
        fetch_options(bare.git("fetch"))
            // Old histories have flaws, and she has these objects already.
            .config("fetch.fsckObjects", "false")
            // Earlier versions cannot ask for a commit that no ref holds.
            .config("protocol.version", "2")
            // `safe.directory` may name only her working tree, and Git asks about the git directory.
            .arg("--upload-pack=git -c 'safe.directory=*' upload-pack")
            .args(["--stdin", "--"])
            .arg(self.git_dir())
            .input(format!("{}\n", refspecs.join("\n")).into_bytes())
            .run()?;
        Ok(())
    }
}
