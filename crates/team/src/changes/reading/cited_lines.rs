//! Quotes the lines at which signed comments and rejections point.

use std::num::NonZeroU64;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_repository::repo::objects::patch::{Pathspecs, TextOptions};
use schemars::JsonSchema;
use serde::Serialize;

use super::background::Background;
use super::diff::patch_of;
use super::doubted_base::{DoubtedBase, approved_start};
use crate::Result;
use crate::changes::discussion::findings::{Finding, SignedFinding};
use crate::changes::discussion::remark::{Lines, Place, Remark};
use crate::excerpt::{clipped, start_of};
use crate::session::Session;

/// How many characters of a line are quoted.
pub const SOURCE_CHARS: usize = 200;

/// How many lines of a range are quoted.
pub const QUOTED_LINES: usize = 10;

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
    /// Whether the change removes it. Its number is then that of the old file. Absent if it does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_removed: bool,
    /// The start of that line.
    pub source: String,
}

impl CitedLine {
    /// Returns whether this is the line at which a text of an entry points.
    pub fn belongs_to(&self, entry: EntryId, text: &str) -> bool {
        self.entry == entry
            && Remark::parse(text).is_some_and(|Remark { place, .. }| {
                let start = place.lines.map(|it| (it.first.get(), it.are_removed));
                place.file == self.file && start == Some((self.line, self.is_removed))
            })
    }
}

impl Session {
    /// Returns the lines at which the reviews and comments of an entry point, if they can be read.
    pub(crate) fn cited_lines(&self, entry: EntryId) -> Vec<CitedLine> {
        let mut cited = Vec::new();
        for signed in signed_remarks(self, entry) {
            let place = signed.remark.place;
            if let Some(lines) = place.lines
                && let Some(source) = source_at(self, signed.proposal, &place)
            {
                cited.push(CitedLine {
                    entry,
                    file: place.file,
                    line: lines.first.get(),
                    is_removed: lines.are_removed,
                    source,
                });
            }
        }
        cited
    }
}

/// Returns the start of a line of a commit. `None` if there is no such line.
pub(crate) fn source_line(
    session: &Session,
    commit: Option<Oid>,
    file: &str,
    number: NonZeroU64,
) -> Result<Option<String>> {
    let Some(commit) = commit else {
        return Ok(None);
    };
    let objects = session.loaded.objects();
    let line = objects.line_at(commit, file.as_bytes(), number)?;
    Ok(line.map(|bytes| start_of(&String::from_utf8_lossy(&bytes), SOURCE_CHARS)))
}

/// Returns the first line of a place in a proposal, if it can be read.
fn source_at(session: &Session, proposal: EntryId, place: &Place) -> Option<String> {
    lines_at(session, proposal, place, 1).pop()
}

/// Returns the first `count` lines of a place in a proposal, as far as they can be read.
pub fn lines_at(session: &Session, proposal: EntryId, place: &Place, count: usize) -> Vec<String> {
    let Some(lines) = place.lines else {
        return Vec::new();
    };
    // Servers drop the commits of replaced changes, and the words are still of use.
    let Ok(Some((commit, file))) = file_with_lines(session, proposal, &place.file, lines) else {
        return Vec::new();
    };
    let numbers = (lines.first.get()..=lines.last.get()).filter_map(NonZeroU64::new);
    numbers
        .take(count)
        .map_while(|it| source_line(session, Some(commit), &file, it).unwrap_or(None))
        .collect()
}

/// Returns the reviews and comments of an entry that point at a place, as findings.
pub(crate) fn findings_at_lines(session: &Session, entry: EntryId) -> Vec<SignedFinding> {
    let mut findings = Vec::new();
    for signed in signed_remarks(session, entry) {
        let Remark { place, words } = signed.remark;
        let what = match place.lines {
            Some(lines) if lines.are_removed || lines.first != lines.last => {
                format!("({lines}) {words}")
            }
            _ => words,
        };
        findings.push(SignedFinding {
            member: signed.member,
            source: source_at(session, signed.proposal, &place),
            finding: Finding {
                blocking: signed.is_rejection,
                line: place.new_line().map(u64::from),
                file: place.file,
                what: clipped(what, WORDS_BYTES),
            },
        });
    }
    findings
}

/// A review or a comment that points at a place.
struct SignedRemark {
    member: MemberName,
    proposal: EntryId,
    remark: Remark,
    is_rejection: bool,
}

fn signed_remarks(session: &Session, entry: EntryId) -> Vec<SignedRemark> {
    let dag = session.loaded.tally.dag();
    let Some(entry) = dag.find(entry).map(|index| dag.entry(index)) else {
        return Vec::new();
    };
    let mut remarks = Vec::new();
    for statement in &entry.statements {
        let (proposal, text, is_rejection) = match statement {
            Statement::Comment(it) => (it.proposal, &it.text, false),
            Statement::Review(it) => (it.proposal, &it.text, it.verdict == Verdict::Reject),
            _ => continue,
        };
        remarks.extend(Remark::parse(text).map(|remark| SignedRemark {
            member: entry.member.clone(),
            proposal,
            remark,
            is_rejection,
        }));
    }
    remarks
}

/// Returns the commit and the path of the file that has some lines of a proposal. Removed lines are in
/// the commit at which its patch starts, where a renamed file has its old path.
fn file_with_lines(
    session: &Session,
    proposal: EntryId,
    path: &str,
    lines: Lines,
) -> Result<Option<(Oid, String)>> {
    if !lines.are_removed {
        let change = session.loaded.tally.ref_change(proposal);
        return Ok(change.and_then(|it| Some((it.to?, path.to_owned()))));
    }
    let view = session.view_without_rivals(proposal)?;
    let start = match approved_start(DoubtedBase::of(session, &view)?, &view) {
        Some(start) => Some(start),
        None => Background::of(session, &view)?.patch_start(&view),
    };
    let Some(start) = start else {
        return Ok(None);
    };
    let objects = session.loaded.objects();
    if objects.entry_at(start, path.as_bytes())?.is_some() {
        return Ok(Some((start, path.to_owned())));
    }
    let patch = patch_of(session, &view, None, Pathspecs::default())?;
    let mut files = patch.text(TextOptions::up_to(0))?.stat.into_iter();
    let renamed = files.find(|it| it.path == path);
    Ok(renamed.and_then(|it| Some((start, it.renamed_from?))))
}
