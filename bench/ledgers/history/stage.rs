//! The directory of the history: plain git, keys, and an environment that hides the user's
//! settings.

use std::ffi::OsString;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use git_quorum_core::id::Digest;
use git_quorum_repository::repo::{Environment, Repo};

use super::Result;

/// A directory with a repository, keys and sign states.
pub struct Stage {
    folder: PathBuf,
}

impl Stage {
    /// Uses this directory.
    pub fn new(folder: &Path) -> Result<Stage> {
        std::fs::create_dir_all(folder)?;
        let folder = folder.canonicalize()?;
        Ok(Stage { folder })
    }

    /// The path of a file or directory.
    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    fn environment(&self) -> Vec<(OsString, OsString)> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        vec![
            ("PATH".into(), path),
            ("HOME".into(), self.folder.clone().into()),
            ("GIT_CONFIG_NOSYSTEM".into(), "1".into()),
        ]
    }

    /// Runs plain git, and returns what it printed.
    pub fn git(&self, dir: &Path, args: &[&str]) -> Result<String> {
        self.git_with(dir, args, b"")
    }

    /// Runs plain git with this standard input, and returns what it printed.
    pub fn git_with(&self, dir: &Path, args: &[&str], input: &[u8]) -> Result<String> {
        let mut command = Command::new("git");
        command.env_clear().envs(self.environment());
        command
            .current_dir(dir)
            .args(["-c", "core.quotePath=false"]);
        command.args(args).stdin(Stdio::piped());
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn()?;
        if let Some(mut stdin) = child.stdin.take() {
            stdin.write_all(input)?;
        }
        let output = child.wait_with_output()?;
        if !output.status.success() {
            let message = String::from_utf8_lossy(&output.stderr).into_owned();
            return Err(format!("git {args:?}: {message}").into());
        }
        Ok(String::from_utf8(output.stdout)?.trim_end().to_owned())
    }

    /// Opens the repository of the history.
    pub fn repo(&self) -> Result<Repo> {
        let environment = Environment::scrubbed(self.environment());
        Ok(Repo::open_with(&self.path("repo"), environment)?)
    }

    /// Writes the key files of a member, whose key follows from its name. So every run makes the
    /// same ledger. Nobody else should make keys like this.
    pub fn key(&self, member: &str) -> Result<PathBuf> {
        let path = self.path(member);
        let seed = Digest::of(member.as_bytes());
        let pair = ssh_key::private::Ed25519Keypair::from_seed(seed.bytes());
        let key = ssh_key::PrivateKey::from(pair);
        key.write_openssh_file(&path, ssh_key::LineEnding::LF)?;
        let public = path.with_extension("pub");
        key.public_key().write_openssh_file(&public)?;
        Ok(path)
    }
}
