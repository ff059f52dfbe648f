//! Fetches the logs that a view needs, and finds what it shows of them.

use std::collections::BTreeSet;
use std::time::Instant;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::Digest;
use git_quorum_core::ledger::CheckReport;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use schemars::JsonSchema;
use serde::Serialize;

use super::excerpt::excerpt;
use super::files::{self, DEFAULT_LINES};
use super::masked_log::LOG_BYTES;
use super::name::LogName;
use super::refs::{self, FILE, TIME_LIMIT};
use crate::error::Result;

/// The log of a failed run, which is not in the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct FailureLog {
    /// The SHA-256 that was signed.
    pub digest: Digest,
    /// The part that explains the failure, which is untrusted. Absent if no log with that digest
    /// could be fetched.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub excerpt: Option<String>,
    /// The file on this machine that has the whole log. Absent with `excerpt`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
}

impl FailureLog {
    /// Reads a log from the files of the clone, and fetches nothing.
    pub(crate) fn read(repo: &Repo, name: LogName) -> Self {
        let digest = name.digest;
        let Some(log) = files::load(repo, digest) else {
            return Self {
                digest,
                excerpt: None,
                file: None,
            };
        };
        // Whoever withholds her own logs still reads those of others, and a test reports a bad value.
        let count = match files::shown_lines(repo) {
            Ok(0) | Err(_) => DEFAULT_LINES,
            Ok(count) => count,
        };
        Self {
            digest,
            excerpt: Some(excerpt(&String::from_utf8_lossy(&log), count)),
            file: Some(quote::path(files::path_of(repo, digest))),
        }
    }

    /// Reads a log, and fetches it first if the clone lacks it.
    pub(crate) fn fetch(repo: &Repo, name: LogName) -> Self {
        fetch_logs(repo, [name]);
        Self::read(repo, name)
    }

    /// Returns the text of a report with the excerpt of its log, if the clone has that log.
    pub fn text_of_report(repo: &Repo, report: &CheckReport) -> String {
        let log = LogName::in_report(report).map(|name| Self::read(repo, name));
        Self::after_text(log.as_ref(), &report.text)
    }

    /// Returns a signed text, followed by the excerpt of its log if there is one.
    pub(crate) fn after_text(log: Option<&Self>, text: &str) -> String {
        match log.and_then(|it| it.excerpt.as_ref()) {
            None => text.to_owned(),
            Some(excerpt) if text.is_empty() => excerpt.clone(),
            Some(excerpt) => format!("{text}\n{excerpt}"),
        }
    }

    /// Says in a line how to get the whole log.
    pub fn way(&self, signer: &MemberName) -> String {
        match &self.file {
            Some(file) => format!("the whole log: {file}"),
            None => format!("the log is not available here, so ask {signer} for it"),
        }
    }
}

/// Brings these logs into the files of the clone, as far as its refs or its home have them.
pub(crate) fn fetch_logs(repo: &Repo, names: impl IntoIterator<Item = LogName>) {
    let is_lacking = |name: &LogName| files::load(repo, name.digest).is_none();
    let mut wanted = BTreeSet::from_iter(names);
    wanted.retain(|name| is_lacking(name) && !files::was_just_missed(repo, name.digest));
    if wanted.is_empty() {
        return;
    }
    // A view is of use without its logs, and says whom to ask for them.
    if let Err(error) = copy_from_home(repo, &wanted) {
        tracing::warn!(code = error.code.as_str(), "logs were not fetched");
    }
    for name in wanted.into_iter().filter(is_lacking) {
        files::note_miss(repo, name.digest);
    }
}

fn copy_from_home(repo: &Repo, wanted: &BTreeSet<LogName>) -> Result<()> {
    let remote = repo.ledger_remote()?;
    // Anybody can put anything behind these refs, so no object of theirs stays in the clone.
    let source = repo
        .with_scratch_objects()?
        .with_deadline(Instant::now() + TIME_LIMIT);
    let mut commits = refs::list(&source, remote.as_deref())?;
    commits.retain(|name, _| wanted.contains(name));
    if let Some(remote) = &remote {
        let names = Vec::from_iter(commits.keys().map(LogName::ref_name));
        source.fetch(remote, &names)?;
    }
    let objects = source.objects()?;
    for (name, commit) in commits {
        // A ref that holds something else must not hide the other logs.
        if let Ok(Some(log)) = objects.read_single_file(commit, FILE, LOG_BYTES)
            && Digest::of(&log) == name.digest
        {
            files::save(repo, &log);
        }
    }
    Ok(())
}
