//! The repository on the forge: all that the mirror does over the network.

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::condition::MirrorCondition;
use super::pace::PushPace;
use super::settings::MirrorSettings;
use crate::charter::RefName;
use crate::client::Result;
use crate::id::Oid;
use crate::quote;
use crate::repo::{
    Expect, GitError, PushReport, PushStatus, RefPush, Repo, RepoError, TransportError,
    remote_label,
};

/// The result of a request. An error is the condition that it leaves the mirror in.
pub(crate) type ForgeResult<T> = std::result::Result<T, MirrorCondition>;

/// A connection to the forge. Nothing prompts, and no branch is forced.
#[derive(Clone)]
pub(crate) struct ForgeRemote {
    /// The clone of the panel, which logs in to the forge.
    pub repo: Repo,
    url: String,
    token_file: Option<PathBuf>,
    /// `None` outside of a running panel.
    pace: Option<PushPace>,
}

impl ForgeRemote {
    pub fn new(clone: &Repo, settings: &MirrorSettings) -> Result<Self> {
        Ok(Self {
            repo: clone.unattended(&settings.url, settings.login())?,
            url: settings.url.clone(),
            token_file: settings.token_file.clone(),
            pace: None,
        })
    }

    /// Returns a connection whose pushes share a limit with the other ones of its panel.
    pub fn paced(self, pace: &PushPace) -> Self {
        let pace = Some(pace.clone());
        Self { pace, ..self }
    }

    /// Returns the values of the branch and of all ledgers.
    pub fn list(&self, branch: &RefName) -> ForgeResult<BTreeMap<String, Oid>> {
        self.list_with(branch, &[])
    }

    /// Also returns the values of the refs that match these patterns.
    pub fn list_with(&self, branch: &RefName, more: &[&str]) -> ForgeResult<BTreeMap<String, Oid>> {
        let patterns = [&[branch.as_str(), "refs/quorum/*"], more].concat();
        let listed = self.repo.ls_remote(&self.url, &patterns);
        listed.map_err(|error| self.condition_of(&error))
    }

    /// Returns the values of the refs below a prefix. After [`Repo::polling`], a forge that has no
    /// news sends no other refs.
    pub fn poll(&self, prefix: &str) -> Result<BTreeMap<String, Oid>> {
        let mut listed = self.repo.poll_remote(&self.url, &[&format!("{prefix}*")])?;
        listed.retain(|name, _| name.starts_with(prefix));
        Ok(listed)
    }

    /// Fetches the commits of the branch. No ref gets them, so a crash leaves no lock behind.
    pub fn fetch(&self, branch: &RefName) -> ForgeResult<()> {
        self.fetch_refs(&[branch.to_string()])
    }

    /// The same for any refs.
    pub fn fetch_refs(&self, names: &[String]) -> ForgeResult<()> {
        let fetched = self.repo.fetch(&self.url, names);
        fetched.map_err(|error| self.condition_of(&error))
    }

    /// Fetches as many of these refs as possible. Returns the others, each with its failure.
    pub fn fetch_each(&self, names: &[String]) -> BTreeMap<String, MirrorCondition> {
        let mut failures = BTreeMap::new();
        if self.fetch_refs(names).is_ok() {
            return failures;
        }
        // One ref that the forge lacks fails the whole fetch.
        for name in names {
            if let Err(condition) = self.fetch_refs(std::slice::from_ref(name)) {
                failures.insert(name.clone(), condition);
            }
        }
        failures
    }

    /// Pushes a commit and its files of Git LFS to a branch, unless the branch exists.
    pub fn create_branch(&self, branch: &RefName, commit: Oid) -> ForgeResult<()> {
        if self.list(branch)?.contains_key(branch.as_str()) {
            return Ok(());
        }
        let parent = self.repo.objects()?.parents(commit)?.first().copied();
        self.push_lfs_files(branch, parent, commit)?;
        self.push(&[forward(branch.as_str(), commit)])
    }

    /// Uploads the files of Git LFS that a move of the branch needs.
    pub fn push_lfs_files(&self, branch: &RefName, old: Option<Oid>, new: Oid) -> ForgeResult<()> {
        let pushed = self
            .repo
            .push_lfs_files(&self.url, branch.as_str(), (old, new));
        pushed.map_err(|error| self.condition_of(&error))
    }

    /// Updates refs in one push, which need not be atomic. Fails with `Pending` if the push has to
    /// be repeated later, for example because the panel has just pushed.
    pub fn push(&self, updates: &[RefPush]) -> ForgeResult<()> {
        match &self.pace {
            Some(pace) if !updates.is_empty() => {
                let sent = pace.admit(|| self.send(updates));
                sent.unwrap_or(Err(MirrorCondition::Pending))
            }
            _ => self.send(updates),
        }
    }

    fn send(&self, updates: &[RefPush]) -> ForgeResult<()> {
        let pushed = self.repo.push(&self.url, updates, false);
        let report = pushed.map_err(|error| self.condition_of(&error))?;
        if report.is_ok() {
            return Ok(());
        }
        let mut results = report.refs.values();
        if results.any(|status| matches!(status, PushStatus::Rejected(_))) {
            // Somebody has just moved a ref. The next visit sees where to.
            return Err(MirrorCondition::Pending);
        }
        let words = self.without_token(&words_of(&report));
        let mut results = report.refs.values();
        if results.any(|status| matches!(status, PushStatus::Unreported(_))) {
            Err(MirrorCondition::Unreachable { words })
        } else {
            Err(MirrorCondition::Refused { words })
        }
    }

    /// Logs in as for a push, and sends nothing.
    pub fn rehearse_push(&self, branch: &RefName, commit: Oid) -> ForgeResult<()> {
        let pushed = forward(branch.as_str(), commit);
        let report = self.repo.rehearse_push(&self.url, &pushed);
        report.map(drop).map_err(|error| self.condition_of(&error))
    }

    fn condition_of(&self, error: &TransportError) -> MirrorCondition {
        let text = error.to_string();
        // The first mention of the forge is ours, and its host says enough.
        let words = self.without_token(&text.replacen(&self.url, &remote_label(&self.url), 1));
        match error {
            TransportError::Unreachable { .. }
            | TransportError::RateLimited { .. }
            | TransportError::RemoteFailed { .. }
            | TransportError::Other(RepoError::Git(GitError::TimedOut { .. })) => {
                MirrorCondition::Unreachable { words }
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
