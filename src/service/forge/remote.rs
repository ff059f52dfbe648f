//! The repository on the forge: all that a panel does there with Git.

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::condition::{ForgeResult, MirrorCondition};
use super::settings::MirrorSettings;
use crate::charter::RefName;
use crate::client::{Code, Error, Result};
use crate::id::Oid;
use crate::quote;
use crate::repo::{
    Expect, GitError, PushReport, PushStatus, RefPush, Repo, RepoError, TransportError,
    remote_label,
};

/// Matches the refs of all ledgers.
pub(super) const LEDGERS: &str = "refs/quorum/*";

/// A connection to the forge. Nothing prompts, and no branch is forced.
#[derive(Clone)]
pub(crate) struct ForgeRemote {
    /// The clone of the panel, which logs in to the forge.
    pub repo: Repo,
    url: String,
    token_file: Option<PathBuf>,
}

impl ForgeRemote {
    pub fn new(clone: &Repo, settings: &MirrorSettings) -> Result<Self> {
        Ok(Self {
            repo: clone.unattended(&settings.url, settings.login())?,
            url: settings.url.clone(),
            token_file: settings.token_file.clone(),
        })
    }

    /// Returns the values of the branch and of all ledgers.
    pub fn list(&self, branch: &RefName) -> ForgeResult<BTreeMap<String, Oid>> {
        self.list_matching(&[branch.as_str(), LEDGERS])
    }

    /// Returns the values of the refs that match these patterns. After [`Repo::polling`], the forge
    /// sends its other refs only once.
    pub fn list_matching(&self, patterns: &[&str]) -> ForgeResult<BTreeMap<String, Oid>> {
        let listed = self.repo.list_by_prefix(&self.url, patterns);
        listed.map_err(|error| self.condition_of(error))
    }

    /// Returns the values of the refs below a prefix.
    pub fn poll(&self, prefix: &str) -> Result<BTreeMap<String, Oid>> {
        Ok(self
            .repo
            .list_by_prefix(&self.url, &[&format!("{prefix}*")])?)
    }

    /// Fetches the commits of these refs. No ref gets them, so a crash leaves no lock behind.
    pub fn fetch_refs(&self, names: &[String]) -> ForgeResult<()> {
        let fetched = self.repo.fetch(&self.url, names);
        fetched.map_err(|error| self.condition_of(error))
    }

    /// Fetches as many of these refs as possible. Returns the others, each with its failure.
    pub fn fetch_each(&self, names: &[String]) -> BTreeMap<String, MirrorCondition> {
        fetch_each(names, |some| self.fetch_refs(some))
    }

    /// Uploads the files of Git LFS that a move of the branch needs.
    pub fn push_lfs_files(&self, branch: &RefName, old: Option<Oid>, new: Oid) -> ForgeResult<()> {
        let pushed = self
            .repo
            .push_lfs_files(&self.url, branch.as_str(), (old, new));
        pushed.map_err(|error| self.condition_of(error))
    }

    /// Updates refs in one push, which need not be atomic. Fails with `Pending` if somebody has
    /// just moved one of them.
    pub fn push(&self, updates: &[RefPush]) -> ForgeResult<()> {
        let pushed = self.repo.push(&self.url, updates, false);
        let report = pushed.map_err(|error| self.condition_of(error))?;
        if report.is_ok() {
            return Ok(());
        }
        let mut results = report.refs.values();
        if results.any(|status| matches!(status, PushStatus::Rejected(_))) {
            return Err(MirrorCondition::Pending);
        }
        let words = self.without_token(&words_of(&report));
        let mut results = report.refs.values();
        if results.any(|status| matches!(status, PushStatus::Unreported(_))) {
            let code = Some(Code::Unreachable);
            Err(MirrorCondition::Unreachable { words, code })
        } else {
            Err(MirrorCondition::Refused { words })
        }
    }

    /// Logs in as for a push, and sends nothing.
    pub fn rehearse_push(&self, branch: &RefName, commit: Oid) -> ForgeResult<()> {
        let pushed = forward(branch.as_str(), commit);
        let report = self.repo.rehearse_push(&self.url, &pushed);
        report.map(drop).map_err(|error| self.condition_of(error))
    }

    fn condition_of(&self, error: TransportError) -> MirrorCondition {
        let text = error.to_string();
        // The first mention of the forge is ours, and its host says enough.
        let words = self.without_token(&text.replacen(&self.url, &remote_label(&self.url), 1));
        match error {
            TransportError::Unreachable { .. }
            | TransportError::RateLimited { .. }
            | TransportError::RemoteFailed { .. }
            | TransportError::Other(RepoError::Git(GitError::TimedOut { .. })) => {
                let code = Some(Error::from(error).code);
                MirrorCondition::Unreachable { words, code }
            }
            TransportError::Denied { .. }
            | TransportError::PushForbidden { .. }
            | TransportError::NotTrusted { .. }
            | TransportError::NoRepository { .. }
            | TransportError::NoRemote { .. } => MirrorCondition::Denied { words },
            _ => MirrorCondition::Failed { words },
        }
    }

    /// Removes the token from a text, because a forge can repeat what it was sent.
    fn without_token(&self, text: &str) -> String {
        let file = self.token_file.as_ref();
        // If the file cannot be read, git has not sent its token either.
        let saved = file.and_then(|it| std::fs::read_to_string(it).ok());
        let line = saved.as_deref().and_then(|it| it.lines().next());
        let line = line.unwrap_or_default().trim();
        match line.split_once(':').map_or(line, |(_user, token)| token) {
            "" => quote::without_credentials(text),
            token => quote::without_credentials(&text.replace(token, "***")),
        }
    }
}

/// Fetches as many of these refs as possible. Returns the others, each with its failure.
pub(super) fn fetch_each(
    names: &[String],
    fetch: impl Fn(&[String]) -> ForgeResult<()>,
) -> BTreeMap<String, MirrorCondition> {
    let mut failures = BTreeMap::new();
    if fetch(names).is_ok() {
        return failures;
    }
    // One ref that the forge lacks fails the whole fetch.
    for name in names {
        if let Err(condition) = fetch(std::slice::from_ref(name)) {
            failures.insert(name.clone(), condition);
        }
    }
    failures
}

/// Returns an update that Git makes only as a fast-forward.
pub(super) fn forward(name: &str, value: Oid) -> RefPush {
    RefPush {
        name: name.to_owned(),
        old: Expect::Any,
        new: Some(value),
        rewrite: false,
    }
}

/// Returns what the forge printed, and the first ref that did not move.
fn words_of(report: &PushReport) -> String {
    let failed = report.refs.iter().find_map(|(name, status)| match status {
        PushStatus::Ok | PushStatus::UpToDate => None,
        PushStatus::Rejected(why)
        | PushStatus::RemoteRejected(why)
        | PushStatus::Unreported(why) => Some(format!("{name}: {why}")),
    });
    let lines = report.remote_lines.iter().cloned().chain(failed);
    Vec::from_iter(lines).join("\n")
}
