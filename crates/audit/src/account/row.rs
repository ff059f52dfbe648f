//! One commit of an account, with the facts that qualify its status.

use std::sync::Arc;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};

use super::acknowledgement::Acceptance;
use super::cause::Cause;
use super::sightings::Sighted;
use crate::doubts::Doubt;

/// A commit in the account of a ref. `why` reads a few rows, and `verify` and `audit` read all.
#[derive(Debug, Clone)]
pub struct Row {
    pub commit: Oid,
    pub cause: Cause,
    /// `None` unless it is a bypass that was accepted later.
    pub accepted: Option<Acceptance>,
    /// `None` unless the decision that brought it does not count as approved.
    pub doubt: Option<Arc<Doubt>>,
    /// The established sightings that show it on the ref without a decision.
    pub sightings: Vec<Arc<Sighted>>,
    /// Its rejections, if no decision brought it. Otherwise the record of its change has them.
    pub rejections: Vec<EarlierVerdict>,
}

impl Row {
    /// Returns a row to which no facts are attached yet.
    pub fn new(commit: Oid, cause: Cause) -> Self {
        Self {
            commit,
            cause,
            accepted: None,
            doubt: None,
            sightings: Vec::new(),
            rejections: Vec::new(),
        }
    }
}

/// A member's rejection of another proposal.
#[derive(Debug, Clone)]
pub struct EarlierVerdict {
    /// The rejected change.
    pub change_id: EntryId,
    pub member: MemberName,
    /// Untrusted.
    pub reason: String,
    /// Whether the later change has its edits or its commit, and does not only replace it.
    pub is_contained: bool,
    pub fate: Fate,
}

/// What became of a rejection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// Its member approved the later change.
    Approved,
    /// The author replaced the proposal by other content.
    Replaced,
    /// A quorum knew it, and approved all the same.
    Outvoted,
    /// It is about another author's later copy of the change.
    Duplicate,
    /// What it rejected came in, and nothing shows that a quorum knew it.
    Unanswered,
    /// It is about another ref, or about similar edits. That changes no verdict.
    Similar,
}
