//! Findings in the text of a review, one a line: `blocking: FILE:LINE: WHAT`. Reviewer programs are
//! signed in this form, and people may use it too. No rule reads it.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Review, Verdict};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::changes::versions::request_versions::standing_reviews;
use crate::session::Session;

const BLOCKING: &str = "blocking: ";
const NOTE: &str = "note: ";

/// Something that a reviewer found in a file. Its texts are untrusted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Finding {
    /// Whether it keeps the change from landing.
    pub blocking: bool,
    /// The path of the file.
    pub file: String,
    /// The line, from 1. `None` for the whole file.
    pub line: Option<u64>,
    /// What is wrong, and when that shows.
    pub what: String,
}

/// A finding in a rejection, and who signed it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct SignedFinding {
    /// The reviewer.
    pub member: MemberName,
    /// The finding.
    #[serde(flatten)]
    pub finding: Finding,
    /// The start of that line in the reviewed commit. Present only if the member has pointed at it
    /// with `--at`, and this clone has the commit. It is untrusted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
}

impl Finding {
    /// Returns a finding that keeps the change from landing.
    pub fn blocking(file: &str, line: u64, what: &str) -> Self {
        Self {
            blocking: true,
            file: file.to_owned(),
            line: Some(line),
            what: what.to_owned(),
        }
    }

    /// Parses a line that [`Display`](std::fmt::Display) wrote. Returns `None` for any other line.
    pub fn parse(text: &str) -> Option<Self> {
        let blocking = text.starts_with(BLOCKING);
        let located = text.strip_prefix(if blocking { BLOCKING } else { NOTE })?;
        let (file, after_file) = if located.starts_with('"') {
            let mut strings = serde_json::Deserializer::from_str(located).into_iter();
            let file: String = strings.next()?.ok()?;
            (file, located.get(strings.byte_offset()..)?)
        } else {
            let (file, rest) = located.split_at(located.find(':')?);
            (file.to_owned(), rest)
        };
        let (number, what) = after_file.split_once(": ")?;
        let line = match number {
            "" => None,
            _ => Some(number.strip_prefix(':')?.parse().ok()?),
        };
        Some(Self {
            blocking,
            file,
            line,
            what: what.to_owned(),
        })
    }
}

impl std::fmt::Display for Finding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if self.blocking { BLOCKING } else { NOTE })?;
        if self.file.contains([':', '"']) {
            write!(f, "{}", serde_json::Value::from(self.file.as_str()))?;
        } else {
            f.write_str(&self.file)?;
        }
        if let Some(line) = self.line {
            write!(f, ":{line}")?;
        }
        write!(f, ": {}", self.what)
    }
}

/// Returns each member's latest review of a change, or else its rejection of an equal proposal.
pub fn latest_reviews(tally: &Tally, id: EntryId) -> Vec<(MemberName, &Review)> {
    let reviews = standing_reviews(tally, id).into_iter();
    Vec::from_iter(reviews.map(|it| (it.entry.member.clone(), it.review)))
}

impl Session {
    pub(crate) fn latest_reviews(&self, id: EntryId) -> Vec<(MemberName, &Review)> {
        latest_reviews(&self.loaded.tally, id)
    }
}

/// Returns the findings in the latest reviews with a wanted verdict, the blocking ones first.
pub(crate) fn findings_in(
    session: &Session,
    id: EntryId,
    is_wanted: fn(Verdict) -> bool,
) -> Vec<SignedFinding> {
    let mut found = Vec::new();
    for (member, review) in session.latest_reviews(id) {
        if is_wanted(review.verdict) {
            for finding in review.text.lines().filter_map(Finding::parse) {
                let member = member.clone();
                found.push(SignedFinding {
                    member,
                    finding,
                    source: None,
                });
            }
        }
    }
    found.sort_by_key(|signed| !signed.finding.blocking);
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_finding_is_read_as_it_was_written() {
        for file in ["a.py", "a b/c", "c:\\d", "x:7: y", "\"q\"", ""] {
            for (line, blocking) in [(None, true), (Some(7), false)] {
                let finding = Finding {
                    blocking,
                    file: file.to_owned(),
                    line,
                    what: "3: b.py:9: wrong".to_owned(),
                };
                assert_eq!(Finding::parse(&finding.to_string()), Some(finding));
            }
        }
        assert_eq!(Finding::parse("blocking: no place"), None);
        assert_eq!(Finding::parse("a.py:7: no kind"), None);
    }
}
