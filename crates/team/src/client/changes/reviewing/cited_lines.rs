//! Quotes the lines at which signed comments and rejections point.

use std::num::NonZeroU64;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Statement, Verdict};
use schemars::JsonSchema;
use serde::Serialize;

use super::findings::{Finding, SignedFinding};
use super::remark::{Place, Remark};
use crate::client::Result;
use crate::client::excerpt::{clipped, start_of};
use crate::client::session::Session;

/// How many characters of a line are quoted.
pub const SOURCE_CHARS: usize = 200;

/// How many lines of a range are quoted.
pub(super) const QUOTED_LINES: usize = 10;

/// How many bytes of a member's words a task repeats.
const WORDS_BYTES: usize = 800;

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

impl CitedLine {
    /// Returns whether this is the line at which a text of an entry points.
    pub fn belongs_to(&self, entry: EntryId, text: &str) -> bool {
        self.entry == entry
            && Remark::parse(text).is_some_and(|Remark { place, .. }| {
                place.file == self.file && place.new_line().map(u64::from) == Some(self.line)
            })
    }
}

impl Session {
    /// Returns the start of a line of a commit. `None` if there is no such line.
    pub(super) fn source_line(
        &self,
        commit: Option<Oid>,
        file: &str,
        number: NonZeroU64,
    ) -> Result<Option<String>> {
        let Some(commit) = commit else {
            return Ok(None);
        };
        let objects = self.loaded.objects();
        let line = objects.line_at(commit, file.as_bytes(), number)?;
        Ok(line.map(|bytes| start_of(&String::from_utf8_lossy(&bytes), SOURCE_CHARS)))
    }

    /// Returns the first line of a place in the commit of a proposal, if it can be read.
    pub fn source_at(&self, proposal: EntryId, place: &Place) -> Option<String> {
        let commit = self.loaded.tally.ref_change(proposal)?.to;
        // Servers drop the commits of replaced changes, and the words are still of use.
        self.source_line(commit, &place.file, place.new_line()?)
            .unwrap_or(None)
    }

    /// Returns the lines of a range after its first one, as far as they can be read.
    pub(super) fn further_lines_at(&self, proposal: EntryId, place: &Place) -> Vec<String> {
        let Some(lines) = place.lines.filter(|it| !it.are_removed) else {
            return Vec::new();
        };
        let commit = self.loaded.tally.ref_change(proposal).and_then(|it| it.to);
        let numbers = (lines.first.get()..=lines.last.get()).filter_map(NonZeroU64::new);
        numbers
            .take(QUOTED_LINES)
            .skip(1)
            .map_while(|it| self.source_line(commit, &place.file, it).unwrap_or(None))
            .collect()
    }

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

    /// Returns the reviews and comments of an entry that point at a place, as findings.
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
            let Some(Remark { place, words }) = Remark::parse(text) else {
                continue;
            };
            let what = match place.lines {
                Some(lines) if lines.are_removed || lines.first != lines.last => {
                    format!("({lines}) {words}")
                }
                _ => words,
            };
            findings.push(SignedFinding {
                member: entry.member.clone(),
                source: self.source_at(proposal, &place),
                finding: Finding {
                    blocking,
                    line: place.new_line().map(u64::from),
                    file: place.file,
                    what: clipped(what, WORDS_BYTES),
                },
            });
        }
        findings
    }
}
