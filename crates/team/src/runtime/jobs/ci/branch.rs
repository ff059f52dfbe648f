//! The branch on which the forge tests one version.

use git_quorum_core::charter::{CI_BRANCHES, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Statement;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Expect, PushReport, PushStatus, RefPush, Repo};

use crate::Code;
use crate::changes::checks::ci_cause::unchecked;
use crate::error::{Error, Result};
use crate::excerpt::start_of;

/// How the line of evidence begins that names the branch of a report.
const EVIDENCE: &str = "CI branch: ";

/// How much of the forge's reason for a refusal the author gets.
const REASON_CHARS: usize = 400;

/// A branch with the name `quorum-ci/<member>/<version>-<attempt>`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ScratchBranch {
    member: MemberName,
    /// The short id.
    pub version: String,
    attempt: u32,
}

impl ScratchBranch {
    /// Returns the branch after those on which the member has reported a failure of the check. So it
    /// is the same branch after a restart, and a new one for a retry.
    pub(crate) fn due(
        tally: &Tally,
        member: &MemberName,
        version: EntryId,
        check: &MemberName,
    ) -> Self {
        let mut due = Self {
            member: member.clone(),
            version: version.short(),
            attempt: 1,
        };
        let entries = tally.judging(version).map(|index| tally.dag().entry(index));
        let own = entries.filter(|entry| entry.member == *member);
        for statement in own.flat_map(|entry| entry.statements.iter()) {
            if let Statement::Check(report) = statement
                && report.proposal == version
                && report.name == *check
                && !report.passed
                && let Some(failed) = Self::in_evidence(member, &report.evidence)
            {
                due.attempt = due.attempt.max(failed.next().attempt);
            }
        }
        due
    }

    fn in_evidence(member: &MemberName, evidence: &[String]) -> Option<Self> {
        let name = evidence.iter().find_map(|it| it.strip_prefix(EVIDENCE))?;
        Self::parse(member, name)
    }

    /// Returns `None` for a name that is not one of the member's.
    fn parse(member: &MemberName, name: &str) -> Option<Self> {
        let (version, attempt) = name.strip_prefix(&directory(member))?.split_once('-')?;
        let branch = Self {
            member: member.clone(),
            version: version.to_owned(),
            attempt: attempt.parse().ok()?,
        };
        // A number has several spellings.
        Some(branch).filter(|it| it.name() == name)
    }

    /// Lists the member's branches on a remote.
    pub(crate) fn all_on(repo: &Repo, remote: &str, member: &MemberName) -> Result<Vec<Self>> {
        let pattern = format!("refs/heads/{}*", directory(member));
        let refs = repo.ls_remote(remote, &[&pattern])?;
        let names = refs.keys().filter_map(|it| it.strip_prefix("refs/heads/"));
        Ok(names.filter_map(|it| Self::parse(member, it)).collect())
    }

    /// Returns the branch of the next attempt.
    pub(crate) fn next(&self) -> Self {
        Self {
            attempt: self.attempt.saturating_add(1),
            ..self.clone()
        }
    }

    /// Returns the name without `refs/heads/`.
    pub(crate) fn name(&self) -> String {
        let directory = directory(&self.member);
        format!("{directory}{}-{}", self.version, self.attempt)
    }

    fn full_name(&self) -> String {
        format!("refs/heads/{}", self.name())
    }

    pub(crate) fn evidence(&self) -> String {
        format!("{EVIDENCE}{}", self.name())
    }

    /// Returns its commit on a remote. `None` if it does not exist.
    pub(crate) fn value_on(&self, repo: &Repo, remote: &str) -> Result<Option<Oid>> {
        let name = self.full_name();
        Ok(repo.ls_remote(remote, &[&name])?.remove(&name))
    }

    /// Moves the branch to a commit, whatever somebody else has put there. `None` deletes it.
    pub(crate) fn set(&self, repo: &Repo, remote: &str, commit: Option<Oid>) -> Result<()> {
        let push = RefPush {
            name: self.full_name(),
            old: Expect::Any,
            new: commit,
            rewrite: commit.is_some(),
        };
        let report = repo.push_values(remote, &[push])?;
        if report.is_ok() {
            return Ok(());
        }
        let reason = quote::without_credentials(&quote::line(&reason_of(&report)));
        let cause = format!(
            "the forge refused the push to {}: {}",
            self.name(),
            start_of(&reason, REASON_CHARS)
        );
        let hint = format!("let this account create and delete the branches below {CI_BRANCHES}");
        let error = Error::new(
            Code::Refused,
            format!("Nothing was tested, because {cause}."),
        );
        Err(unchecked(error.hint(hint), cause))
    }
}

fn directory(member: &MemberName) -> String {
    format!("{CI_BRANCHES}{member}/")
}

/// Returns what Git and the forge's hooks have said about a refused push.
fn reason_of(report: &PushReport) -> String {
    let mut parts = Vec::new();
    for status in report.refs.values() {
        if let PushStatus::Rejected(reason)
        | PushStatus::RemoteRejected(reason)
        | PushStatus::Unreported(reason) = status
        {
            parts.push(reason.trim());
        }
    }
    parts.extend(report.remote_lines.iter().map(|line| line.trim()));
    parts.retain(|part| !part.is_empty());
    parts.join("; ")
}
