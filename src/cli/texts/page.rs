//! The lines of a view while it is written: sections of our own lines, and quoted text that may be cut.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote::Untrusted;
use git_quorum_team::changes::discussion::thread_reply::{ThreadReply, thread_id};
use git_quorum_team::changes::discussion::threads::Thread;
use git_quorum_team::changes::reading::change_view::{Extent, ReviewMaterial};
use git_quorum_team::changes::reading::cited_lines::CitedLine;
use git_quorum_team::logs::FailureLog;

use super::patch;
use crate::cli::style::{Role, Text};

/// The short form cuts a comment or the report of a check after this many characters.
pub(super) const TEXT_CHARS: usize = 800;

/// The same for a description, a commit message and the reasons of a rejection.
pub(super) const REASON_CHARS: usize = 3000;

pub(super) struct Page {
    pub text: Text,
    /// Whether nothing is left out.
    pub is_full: bool,
    /// Whether long texts and lists are cut.
    pub cuts: bool,
    /// Whether something was left out.
    pub is_cut: bool,
    /// Whether an empty line comes before the next one.
    needs_gap: bool,
    cited_lines: Vec<CitedLine>,
    threads: Vec<Thread>,
    /// The threads that are printed below their remarks.
    shown_threads: Vec<String>,
}

impl Page {
    pub(crate) fn new(start: Text, extent: Extent, material: &ReviewMaterial) -> Self {
        Self {
            text: start,
            is_full: extent == Extent::Full,
            cuts: extent == Extent::Short,
            cited_lines: material.cited_lines.clone(),
            threads: material.threads.clone(),
            shown_threads: Vec::new(),
            is_cut: false,
            needs_gap: false,
        }
    }

    /// Begins a section. One that gets no lines leaves no trace.
    pub(crate) fn section(&mut self) {
        self.needs_gap = true;
    }

    /// Adds a line of this program.
    pub(crate) fn line(&mut self, role: Role, line: impl Into<String>) {
        self.lines(Text::from("\n    ").with(role, line));
    }

    /// Adds lines that each begin with a line break.
    pub(crate) fn lines(&mut self, lines: impl Into<Text>) {
        let lines = lines.into();
        if lines.is_empty() {
            return;
        }
        if std::mem::take(&mut self.needs_gap) {
            self.text.push_str("\n");
        }
        self.text.append(lines);
    }

    /// Adds lines that are quoted already. The short form takes `limit` characters of them.
    pub(crate) fn quoted(&mut self, quoted: &str, limit: usize) {
        if !self.cuts || quoted.chars().count() <= limit {
            self.lines(quoted);
        } else {
            self.lines(String::from_iter(quoted.chars().take(limit).chain(['…'])));
            self.is_cut = true;
        }
    }

    /// Adds what follows a text of an entry if it is a remark: its line, its id and its replies.
    pub(crate) fn thread(&mut self, entry: EntryId, text: &str) {
        self.cited_line(entry, text);
        let id = thread_id(entry, text);
        let Some(thread) = self.threads.iter().find(|it| it.id == id).cloned() else {
            return;
        };
        let state = if thread.is_done { ", done" } else { "" };
        self.line(Role::Faint, format!("remark {id}{state}"));
        for reply in &thread.replies {
            let verb = if reply.is_done {
                "marks it as done"
            } else {
                "replies"
            };
            self.line(Role::Heading, format!("{} {verb}", reply.member));
            self.quoted(&Untrusted(&reply.words).barred(), TEXT_CHARS);
        }
        self.shown_threads.push(id);
    }

    /// Returns whether a text is a reply that is printed below its remark already.
    pub(crate) fn has_reply(&self, text: &str) -> bool {
        ThreadReply::parse(text).is_some_and(|it| self.shown_threads.contains(&it.thread))
    }

    /// Adds the line at which a text of an entry points, if there is one.
    fn cited_line(&mut self, entry: EntryId, text: &str) {
        if let Some(cited) = self
            .cited_lines
            .iter()
            .find(|it| it.belongs_to(entry, text))
        {
            self.lines(patch::cited_line(
                cited.line,
                cited.is_removed,
                &cited.source,
            ));
        }
    }

    /// Adds the part of a log that explains its failure, and the way to the rest.
    pub(crate) fn log(&mut self, log: &FailureLog, signer: &MemberName) {
        if let Some(excerpt) = &log.excerpt {
            self.lines(Untrusted(excerpt).barred());
        }
        self.line(Role::Plain, log.way(signer));
    }

    /// Quotes the text of a failure. The short form has its first line and its last ones, because
    /// the text may end with the end of a log.
    pub(crate) fn start_and_end(&mut self, text: &str) -> String {
        let whole = Untrusted(text).barred();
        let Some((first, rest)) = text.split_once('\n') else {
            return whole;
        };
        if !self.cuts || whole.chars().count() <= TEXT_CHARS {
            return whole;
        }
        self.is_cut = true;
        let start = Untrusted(first).barred() + "\n    | …";
        let mut end = String::new();
        for line in rest.lines().rev() {
            let longer = Untrusted(line).barred() + &end;
            if !end.is_empty() && start.chars().count() + longer.chars().count() > TEXT_CHARS {
                break;
            }
            end = longer;
        }
        start + &end
    }
}
