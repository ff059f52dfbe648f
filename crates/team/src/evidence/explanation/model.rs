//! What `why` has found.

use std::collections::BTreeMap;

use git_quorum_audit::account::{Cause, CommitStatus, Row, Way};
use git_quorum_audit::doubts::DoubtKind;
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::CommitHead;
use schemars::JsonSchema;
use serde::Serialize;

use crate::evidence::facts::ProposalFacts;
use crate::evidence::freshness::Freshness;
use crate::evidence::merges::origins::ForgeOrigin;
use crate::evidence::records::defects::KnownDefect;
use crate::evidence::records::record::ChangeRecord;
use crate::questions::design_list::DesignDecisionView;
use crate::{Bounded, SHOWN};

/// What to explain.
#[derive(Debug, Clone)]
pub struct Why {
    /// `PATH`, `PATH:LINE`, `PATH:LINE,LINE`, a commit, a protected tag, or the first digits
    /// of a proposal's id.
    pub asked: String,
    /// The directory of the working tree that paths are relative to. Empty for the top directory.
    pub directory: String,
    /// The protected ref, as a full name or as a branch. `None` means the protected branch that
    /// HEAD belongs to, or the first ref that exists.
    pub name: Option<String>,
    /// How many items of each list the view has.
    pub limit: usize,
}

impl Why {
    /// Returns a request about a path from the top directory, a commit, a tag or a proposal.
    pub fn new(asked: impl Into<String>) -> Self {
        Self {
            asked: asked.into(),
            directory: String::new(),
            name: None,
            limit: SHOWN,
        }
    }
}

/// A range of lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LineRange {
    /// The first line, from 1.
    pub first: usize,
    /// The last line.
    pub last: usize,
}

/// The rows of an account that were asked about, with the records of their changes.
#[derive(Debug, Clone, Default)]
pub struct Explanation {
    /// `None` if a proposal was asked about.
    pub name: Option<RefName>,
    pub value: Option<Oid>,
    pub path: Option<String>,
    /// Whether a whole file was asked about, and the one that is checked out differs from the ref's.
    pub differs_here: bool,
    /// The commit of this clone's tag, if the protected tag that was asked about names another one.
    pub local_tag: Option<Oid>,
    pub sources: Vec<Source>,
    pub decisions: Vec<ProposalFacts>,
    pub forge: Vec<ForgeOrigin>,
    pub records: Vec<ChangeRecord>,
    pub known_defects: Vec<KnownDefect>,
    /// The design decisions that were made before the first of `decisions`.
    pub design: Option<Bounded<DesignDecisionView>>,
    pub freshness: Freshness,
}

/// A commit, or lines without one.
#[derive(Debug, Clone, Default)]
pub struct Source {
    pub commit: Option<Oid>,
    pub head: CommitHead,
    /// `None` if it never came into the ref, and is not decided for it.
    pub row: Option<Row>,
    /// Whether the ref has neither the commit nor a copy that a tool or a forge made of it.
    pub is_outside: bool,
    /// Whether a move of the ref to this commit has brought back lines that earlier commits wrote.
    pub is_return: bool,
    /// The lines that it changed last. Empty if it only renamed the file, or removed lines.
    pub lines: Vec<LineRange>,
    /// The first of these lines.
    pub text: Option<String>,
    /// The path that the file had in the commit, if it was another one.
    pub moved_from: Option<String>,
    /// The commits that wrote the lines which this one moved or copied, each with its path.
    pub earlier: BTreeMap<Oid, String>,
    pub cherry_pick: Option<Oid>,
    pub remarks: Vec<Remark>,
}

/// How a commit relates to what was asked about.
#[derive(Debug, Clone)]
pub enum Remark {
    /// It has moved or copied lines that another commit wrote.
    Moved {
        path: String,
        commit: Oid,
        status: CommitStatus,
    },
    /// The ref had lost lines that this commit wrote, and the move has brought them back.
    BroughtBack(Oid),
    /// The answer is about a tag. Its commit has this status on a branch, which may lack it.
    Tagged {
        branch: RefName,
        status: Option<CommitStatus>,
    },
    /// The path has no lines, and this commit changed it last.
    Path(PathKind),
    /// It adds lines to these files that the result of its change lacks.
    AddsToHistoryOnly(String),
    /// The path was only in the commits of the change, and neither before it nor in its result.
    PathInHistoryOnly,
}

/// What a ref has at a path, if that is no text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PathKind {
    Deleted,
    Directory,
    Submodule,
    Binary,
}

impl Source {
    pub(super) fn of(commit: Option<Oid>) -> Self {
        Self {
            commit,
            ..Self::default()
        }
    }

    pub fn cause(&self) -> Option<&Cause> {
        Some(&self.row.as_ref()?.cause)
    }

    pub fn status(&self) -> Option<CommitStatus> {
        Some(self.cause()?.status)
    }

    /// Returns why the decision that brought it does not count as approved. `None` if it does.
    pub fn doubt(&self) -> Option<DoubtKind> {
        Some(self.row.as_ref()?.doubt.as_ref()?.kind())
    }

    /// Returns the approved change that brought it.
    pub fn change(&self) -> Option<EntryId> {
        self.cause()
            .filter(|it| it.status == CommitStatus::Approved)?
            .decision
    }

    /// Returns whether the approvals of its change are about what was asked.
    pub fn is_covered_by_approvals(&self) -> bool {
        !self
            .remarks
            .iter()
            .any(|it| matches!(it, Remark::PathInHistoryOnly))
    }

    /// Adds a line that comes after those that are there.
    pub(super) fn push_line(&mut self, line: usize) {
        match self.lines.last_mut() {
            Some(range) if range.last.checked_add(1) == Some(line) => range.last = line,
            _ => self.lines.push(LineRange {
                first: line,
                last: line,
            }),
        }
    }
}

impl Explanation {
    /// Returns the change or the gap that brought a commit.
    pub fn record_of(&self, source: &Source) -> Option<&ChangeRecord> {
        if let Way::Forge(carrier) = source.cause()?.way {
            return self.records.iter().find(|it| it.commit == Some(carrier));
        }
        let change = source.change()?;
        self.records.iter().find(|it| it.proposal == Some(change))
    }
}
