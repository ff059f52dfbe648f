//! Which log a statement names, and the name of its ref.

use std::fmt;

use git_quorum_audit::notice_kind::NoticeKind;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{CheckReport, Review, Statement};

use super::excerpt::END_HEADING;

/// The directory of the refs.
pub(crate) const LOG_REFS: &str = "refs/quorum-logs/";

/// How the line begins with which a text names a log.
const LABEL: &str = "Log: sha256:";

/// A log, and the proposal that it is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LogName {
    pub proposal: EntryId,
    pub digest: Digest,
}

/// Returns the line with which a text names a log.
pub fn log_line(digest: Digest) -> String {
    format!("{LABEL}{digest}")
}

impl LogName {
    pub(crate) fn in_statement(statement: &Statement) -> Option<Self> {
        match statement {
            Statement::Check(report) => Self::in_report(report),
            Statement::Review(review) => Self::in_review(review),
            Statement::Comment(it)
                if NoticeKind::of(&it.text) == Some(NoticeKind::CouldNotCheck) =>
            {
                Self::beside_text(it.proposal, digest_in_text(&it.text)?, &it.text)
            }
            _ => None,
        }
    }

    pub(crate) fn in_report(report: &CheckReport) -> Option<Self> {
        if report.passed {
            return None;
        }
        let digest = report.log.or_else(|| digest_in_text(&report.text))?;
        Self::beside_text(report.proposal, digest, &report.text)
    }

    pub(crate) fn in_review(review: &Review) -> Option<Self> {
        let mut lines = review.evidence.iter();
        let (ending, rest) = lines.find_map(|line| line.split_once(" Output sha256:"))?;
        if ending == "Exit status 0." {
            return None;
        }
        let (digest, _) = rest.split_once(' ')?;
        Self::beside_text(review.proposal, digest.parse().ok()?, &review.text)
    }

    /// Returns `None` if the signed text has all that there is to read.
    fn beside_text(proposal: EntryId, digest: Digest, text: &str) -> Option<Self> {
        let is_in_text =
            text.lines().any(|line| line == END_HEADING) || digest == Digest::of(text.as_bytes());
        if is_in_text || digest == Digest::of(b"") {
            return None;
        }
        Some(Self { proposal, digest })
    }

    /// Parses what [`Display`](fmt::Display) writes.
    pub(super) fn parse(name: &str) -> Option<Self> {
        let (proposal, digest) = name.split_once('-')?;
        Some(Self {
            proposal: proposal.parse().ok()?,
            digest: digest.parse().ok()?,
        })
    }

    pub(super) fn of_ref(name: &str) -> Option<Self> {
        Self::parse(name.strip_prefix(LOG_REFS)?)
    }

    pub(super) fn ref_name(&self) -> String {
        format!("{LOG_REFS}{self}")
    }
}

impl fmt::Display for LogName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.proposal, self.digest)
    }
}

fn digest_in_text(text: &str) -> Option<Digest> {
    text.lines()
        .find_map(|line| line.strip_prefix(LABEL)?.parse().ok())
}
