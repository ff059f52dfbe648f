//! Comments and rejections that point at a line (`ledger-spec/view.md`, "Pointing at a line").

use std::num::NonZeroU64;
use std::str::FromStr;

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_repository::quote;
use schemars::JsonSchema;
use serde::Serialize;

use super::findings::{Finding, SignedFinding};
use crate::client::excerpt::{clipped, start_of};
use crate::client::session::Session;
use crate::client::{Code, Error, Result};

/// How a text begins that points at a line.
const LABEL: &str = "at ";

/// How many characters of a line are quoted.
const SOURCE_CHARS: usize = 200;

/// How many bytes of a member's words a task repeats.
const WORDS_BYTES: usize = 800;

/// A line of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Location {
    /// The path, from the top of the repository.
    file: String,
    line: NonZeroU64,
}

/// The line at which a review or a comment points. Its texts are untrusted.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CitedLine {
    /// The entry with the review or the comment.
    pub entry: EntryId,
    /// The path of the file.
    pub file: String,
    /// The number of the line, from 1.
    pub line: u64,
    /// The start of that line in the reviewed commit.
    pub source: String,
}

impl FromStr for Location {
    type Err = &'static str;

    /// Parses `FILE:LINE`, as a person types it.
    fn from_str(typed: &str) -> std::result::Result<Self, Self::Err> {
        let usage = "give a file and a line from 1, such as src/main.rs:12";
        let (file, number) = typed.rsplit_once(':').ok_or(usage)?;
        Ok(Self {
            file: file.strip_prefix("./").unwrap_or(file).to_owned(),
            line: number.parse().map_err(|_| usage)?,
        })
    }
}

impl Location {
    /// Splits a signed text into the line at which it points, and its member's words.
    fn split(text: &str) -> Option<(Self, &str)> {
        let located = text.strip_prefix(LABEL).filter(|it| it.starts_with('"'))?;
        let mut strings = serde_json::Deserializer::from_str(located).into_iter();
        let file: String = strings.next()?.ok()?;
        let after_file = located.get(strings.byte_offset()..)?.strip_prefix(':')?;
        let (number, words) = after_file.split_once(": ")?;
        let line = number.parse().ok()?;
        Some((Self { file, line }, words))
    }

    /// Returns the text to sign for words about this line of a proposal.
    ///
    /// # Errors
    /// If the words are blank, or the proposal's commit lacks the line.
    pub fn text_for(&self, session: &Session, proposal: EntryId, words: &str) -> Result<String> {
        if words.trim().is_empty() {
            let message = "--at needs a text that says what is wrong with the line.";
            return Err(Error::new(Code::BadInput, message).hint("give the text with -m"));
        }
        session.check_bound(proposal)?;
        if self.source(session, proposal)?.is_none() {
            let message = format!(
                "Change {} has no line {} in {}. Nothing was signed.",
                session.change_id(proposal).short(),
                self.line,
                quote::path_in_sentence(&self.file)
            );
            let hint = "give the path from the top of the repository, and a line of the new \
                        version; for a removed file or a very large one, leave out --at";
            return Err(Error::new(Code::BadInput, message).hint(hint));
        }
        let file = serde_json::Value::from(self.file.as_str());
        Ok(format!("{LABEL}{file}:{}: {words}", self.line))
    }

    /// Returns the start of this line in the commit of a proposal. `None` if there is no such line.
    fn source(&self, session: &Session, proposal: EntryId) -> Result<Option<String>> {
        let change = session.loaded.tally.ref_change(proposal);
        let Some(commit) = change.and_then(|it| it.to) else {
            return Ok(None);
        };
        let objects = session.loaded.objects();
        let line = objects.line_at(commit, self.file.as_bytes(), self.line)?;
        Ok(line.map(|bytes| start_of(&String::from_utf8_lossy(&bytes), SOURCE_CHARS)))
    }
}

impl CitedLine {
    /// Returns whether this is the line at which a text of an entry points.
    pub fn belongs_to(&self, entry: EntryId, text: &str) -> bool {
        self.entry == entry
            && Location::split(text)
                .is_some_and(|(at, _)| at.file == self.file && at.line.get() == self.line)
    }
}

impl Session {
    /// Returns the lines at which the reviews and comments of an entry point, if they can be read.
    pub(crate) fn cited_lines(&self, entry: EntryId) -> Vec<CitedLine> {
        let mut lines = Vec::new();
        for SignedFinding {
            finding, source, ..
        } in self.findings_at_lines(entry)
        {
            if let (Some(line), Some(source)) = (finding.line, source) {
                let file = finding.file;
                lines.push(CitedLine {
                    entry,
                    file,
                    line,
                    source,
                });
            }
        }
        lines
    }

    /// Returns the reviews and comments of an entry that point at a line, as findings.
    pub(crate) fn findings_at_lines(&self, entry: EntryId) -> Vec<SignedFinding> {
        let dag = self.loaded.tally.dag();
        let Some(entry) = dag.find(entry).map(|index| dag.entry(index)) else {
            return Vec::new();
        };
        let mut findings = Vec::new();
        for statement in &entry.statements {
            let (proposal, text, blocking) = match statement {
                Statement::Comment(it) => (it.proposal, &it.text, false),
                Statement::Review(it) => (it.proposal, &it.text, it.verdict == Verdict::Reject),
                _ => continue,
            };
            if let Some((location, words)) = Location::split(text) {
                findings.push(SignedFinding {
                    member: entry.member.clone(),
                    // Servers drop the commits of replaced changes, and the words are still of use.
                    source: location.source(self, proposal).unwrap_or(None),
                    finding: Finding {
                        blocking,
                        file: location.file,
                        line: Some(location.line.get()),
                        what: clipped(words.to_owned(), WORDS_BYTES),
                    },
                });
            }
        }
        findings
    }
}
