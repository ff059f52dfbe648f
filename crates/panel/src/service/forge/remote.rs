//! The repository on the forge: all that a panel does there with Git.

use std::collections::BTreeMap;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{
    Expect, GitError, PushReport, PushStatus, RefPush, Repo, RepoError, TransportError,
    remote_label,
};
use git_quorum_team::{Code, Error, Result};

use super::condition::{ForgeResult, MirrorCondition};
use super::git_login::{GitLogin, Transfer};
use super::ref_limit::RefLimit;
use super::settings::MirrorSettings;

/// Matches the refs of all ledgers.
pub(super) const LEDGERS: &str = "refs/quorum/*";

/// A connection to the forge. Nothing prompts, and no branch is forced.
#[derive(Clone)]
pub(crate) struct ForgeRemote {
    /// The clone of the panel, for local work.
    pub repo: Repo,
    login: GitLogin,
    ref_limit: RefLimit,
    url: String,
}

impl ForgeRemote {
    pub(crate) fn new(clone: &Repo, settings: &MirrorSettings) -> Result<Self> {
        let login = GitLogin::new(clone, &settings.url, settings.login())?;
        Ok(Self {
            repo: login.repo.clone(),
            login,
            ref_limit: RefLimit::default(),
            url: settings.url.clone(),
        })
    }

    /// Returns the values of the branch and of all ledgers.
    pub(crate) fn list(&self, branch: &RefName) -> ForgeResult<BTreeMap<String, Oid>> {
        self.list_matching(&[branch.as_str(), LEDGERS])
    }

    /// Returns the values of the refs that match these patterns. After [`Repo::polling`], the forge
    /// sends its other refs only once.
    pub(crate) fn list_matching(&self, patterns: &[&str]) -> ForgeResult<BTreeMap<String, Oid>> {
        self.run(|repo| repo.list_by_prefix(&self.url, patterns))
    }

    /// Returns the values of the refs below a prefix.
    pub(crate) fn poll(&self, prefix: &str) -> Result<BTreeMap<String, Oid>> {
        let list = |repo: &Repo| repo.list_by_prefix(&self.url, &[&format!("{prefix}*")]);
        Ok(self.login.run(list)??)
    }

    /// Fetches the commits of these refs. No ref gets them, so a crash leaves no lock behind.
    pub(crate) fn fetch_refs(&self, names: &[String]) -> ForgeResult<()> {
        self.run(|repo| repo.fetch(&self.url, names))
    }

    /// Fetches as many of these refs as possible. Returns the others, each with its failure.
    pub(crate) fn fetch_each(&self, names: &[String]) -> BTreeMap<String, MirrorCondition> {
        fetch_each(names, |some| self.fetch_refs(some))
    }

    /// The same for refs in a listing, but without a transfer if their values are here already.
    /// Visits and the relay need the same lanes, and a fetch can bring more than was listed.
    pub(crate) fn fetch_listed(
        &self,
        names: &[String],
        listed: &BTreeMap<String, Oid>,
    ) -> BTreeMap<String, MirrorCondition> {
        let values = Vec::from_iter(names.iter().filter_map(|it| listed.get(it).copied()));
        // If Git cannot run, the fetch reports that.
        if names.is_empty() || matches!(self.repo.is_connected(&values), Ok(true)) {
            return BTreeMap::new();
        }
        self.fetch_each(names)
    }

    /// Uploads the files of Git LFS that a move of the branch needs.
    pub(crate) fn push_lfs_files(
        &self,
        branch: &RefName,
        old: Option<Oid>,
        new: Oid,
    ) -> ForgeResult<()> {
        self.run(|repo| repo.push_lfs_files(&self.url, branch.as_str(), (old, new)))
    }

    /// Updates refs in one push if the forge allows that, but not atomically. Fails with `Pending`
    /// if somebody has just moved one of them.
    pub(crate) fn push(&self, updates: &[RefPush]) -> ForgeResult<()> {
        self.ref_limit.push(updates, |part| self.push_once(part))
    }

    fn push_once(&self, updates: &[RefPush]) -> ForgeResult<()> {
        let report = self.run(|repo| repo.push_values(&self.url, updates))?;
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
        } else if self.has_lost_race(updates, &report)? {
            Err(MirrorCondition::Pending)
        } else {
            Err(MirrorCondition::Refused { words })
        }
    }

    /// Returns whether somebody else has moved a refused ref during the push. Each forge and each
    /// version of Git has other words for that, so this asks for the values.
    fn has_lost_race(&self, updates: &[RefPush], report: &PushReport) -> ForgeResult<bool> {
        let mut expected = BTreeMap::new();
        for RefPush { name, old, .. } in updates {
            if let Some(PushStatus::RemoteRejected(_)) = report.refs.get(name) {
                match old {
                    Expect::Any => continue,
                    Expect::Absent => expected.insert(name.as_str(), None),
                    Expect::Is(value) => expected.insert(name.as_str(), Some(value)),
                };
            }
        }
        if expected.is_empty() {
            return Ok(false);
        }
        let listed = self.list_matching(&Vec::from_iter(expected.keys().copied()))?;
        Ok(expected
            .into_iter()
            .any(|(name, old)| listed.get(name) != old))
    }

    /// Logs in as for a push, and sends nothing.
    pub(crate) fn rehearse_push(&self, branch: &RefName, commit: Oid) -> ForgeResult<()> {
        let pushed = forward(branch.as_str(), commit);
        self.run(|repo| repo.rehearse_push(&self.url, &pushed))
            .map(drop)
    }

    fn run<T>(&self, command: impl Fn(&Repo) -> Transfer<T>) -> ForgeResult<T> {
        match self.login.run(command) {
            Ok(result) => result.map_err(|error| self.condition_of(error)),
            Err(error) => Err(condition_without_login(error)),
        }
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
        quote::without_credentials(&self.login.redact(text))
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

/// Returns a deletion that fails if the ref no longer has the value that was judged.
pub(super) fn deletion(name: &str, old: Oid) -> RefPush {
    RefPush {
        name: name.to_owned(),
        old: Expect::Is(old),
        new: None,
        rewrite: true,
    }
}

/// Says why an App has got no token.
fn condition_without_login(error: Error) -> MirrorCondition {
    let words = error.message;
    match error.code {
        Code::Unreachable | Code::RateLimited => {
            let code = Some(error.code);
            MirrorCondition::Unreachable { words, code }
        }
        _ => MirrorCondition::Denied { words },
    }
}

/// Returns what the remote printed, and the first ref that did not move.
pub(super) fn words_of(report: &PushReport) -> String {
    let failed = report.refs.iter().find_map(|(name, status)| match status {
        PushStatus::Ok | PushStatus::UpToDate => None,
        PushStatus::Rejected(why)
        | PushStatus::RemoteRejected(why)
        | PushStatus::Unreported(why) => Some(format!("{name}: {why}")),
    });
    let lines = report.remote_lines.iter().cloned().chain(failed);
    Vec::from_iter(lines).join("\n")
}
