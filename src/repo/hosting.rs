//! Creates a bare repository, and lets `git http-backend` answer requests for it.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Write};
use std::path::Path;
use std::process::Child;

use super::process::git::GitCommand;
use super::remotes::transport::fetch_options;
use super::{Environment, GitError, Repo, RepoError};

/// What a client of the smart HTTP protocol wants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum GitService {
    Fetch,
    Push,
}

/// One request of that protocol.
pub(crate) struct HttpCall {
    pub service: GitService,
    /// The header `Git-Protocol`.
    pub protocol: Option<String>,
    pub is_gzip: bool,
    /// `None` asks for the list of refs.
    pub body: Option<File>,
}

/// A `git http-backend` that has its request.
pub(crate) struct RunningCall(Child);

impl GitService {
    pub fn named(name: &str) -> Option<Self> {
        [Self::Fetch, Self::Push]
            .into_iter()
            .find(|service| service.name() == name)
    }

    fn name(self) -> &'static str {
        match self {
            Self::Fetch => "git-upload-pack",
            Self::Push => "git-receive-pack",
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
        let name = self.service.name();
        let (method, path) = match self.body {
            Some(_) => ("POST", format!("/{name}")),
            None => ("GET", "/info/refs".to_owned()),
        };
        let encoding = if self.is_gzip { "gzip" } else { "" };
        let mut child = GitCommand::new(env, git_dir, "http-backend")
            .env("GIT_PROJECT_ROOT", git_dir)
            .env("GIT_HTTP_EXPORT_ALL", "1")
            .env("GIT_PROTOCOL", self.protocol.unwrap_or_default())
            .env("REMOTE_USER", "author")
            .env("REQUEST_METHOD", method)
            .env("PATH_INFO", path)
            .env("QUERY_STRING", format!("service={name}"))
            .env("CONTENT_TYPE", format!("application/x-{name}-request"))
            .env("HTTP_CONTENT_ENCODING", encoding)
            .start()?;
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
        Ok(RunningCall(child))
    }
}

impl RunningCall {
    /// Copies the body of the answer. If the client leaves, Git still finishes a push.
    pub fn copy_to(mut self, to: &mut dyn Write) {
        let Some(output) = self.0.stdout.take() else {
            return;
        };
        let mut output = BufReader::with_capacity(1 << 16, output);
        let mut header = String::new();
        while output.read_line(&mut header).is_ok() && !header.trim_end().is_empty() {
            header.clear();
        }
        if io::copy(&mut output, to).is_err() {
            let _ = io::copy(&mut output, &mut io::sink());
        }
    }
}

impl Drop for RunningCall {
    fn drop(&mut self) {
        // This only collects the process. Git has reported to the client.
        let _ = self.0.wait();
    }
}

impl Repo {
    /// Creates a bare repository with these refspecs of this one. `branch` is a full name.
    pub(crate) fn copy_to_bare(
        &self,
        path: &Path,
        branch: &str,
        refspecs: &[String],
    ) -> Result<Repo, RepoError> {
        GitCommand::new(&self.env, &self.work_dir, "init")
            .args(["--quiet", "--bare", "--template="])
            .arg(format!("--object-format={}", self.object_format().name()))
            .arg(format!(
                "--initial-branch={}",
                branch.trim_start_matches("refs/heads/")
            ))
            .arg(path)
            .run()?;
        let bare = Repo::open_with(path, self.with_lasting_settings().env)?;
        bare.set_own_settings(true)?;
        self.copy_into(&bare, refspecs)?;
        Ok(bare)
    }

    /// Gives a bare repository these refspecs of this one.
    pub(crate) fn copy_into(&self, bare: &Repo, refspecs: &[String]) -> Result<(), RepoError> {
        fetch_options(bare.git("fetch"))
            // Old histories have flaws, and she has these objects already.
            .config("fetch.fsckObjects", "false")
            // `safe.directory` may name only her working tree, and Git asks about the git directory.
            .arg("--upload-pack=git -c 'safe.directory=*' upload-pack")
            .args(["--stdin", "--"])
            .arg(self.git_dir())
            .input(format!("{}\n", refspecs.join("\n")).into_bytes())
            .run()?;
        Ok(())
    }
}
