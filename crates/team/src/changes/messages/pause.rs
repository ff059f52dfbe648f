//! Pausing the program of a reviewer (`ledger-spec/steps.md`, "Panels").
//!
//! A pause is a comment by a person who may pause. So it is signed, and an author cannot make one.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::{Comment, Statement};
use git_quorum_repository::store::charter_in_force;

use super::notice_format::{Notice, NoticeKind};
use crate::approver::{directs_reviewers, is_model};
use crate::session::Session;

/// Returns whether a statement pauses or resumes a reviewer, if its member may pause.
pub(crate) fn is_pause(statement: &Statement) -> bool {
    matches!(statement, Statement::Comment(Comment { text, .. })
        if matches!(NoticeKind::of(text), Some(NoticeKind::Pause | NoticeKind::Resume)))
}

impl Session {
    /// See [`paused_reviewers`].
    pub fn paused_reviewers(&self) -> BTreeSet<MemberName> {
        paused_reviewers(&self.loaded.tally)
    }
}

/// Returns whether a member's pauses count.
pub fn may_pause(charter: &Charter, name: &MemberName) -> bool {
    charter.may_override(name) || directs_reviewers(charter, name)
}

/// Returns whether a member can be paused: it is a voter or a model.
pub fn can_be_paused(charter: &Charter, name: &MemberName) -> bool {
    charter.votes(name) || is_model(charter, name)
}

/// Returns the reviewers that somebody has paused, and that nobody has resumed since.
pub fn paused_reviewers(tally: &Tally) -> BTreeSet<MemberName> {
    let dag = tally.dag();
    let Some(charter) = charter_in_force(tally) else {
        return BTreeSet::new();
    };
    // An entry has a higher index than its ancestors, so the last word comes last.
    let mut entries = BTreeMap::new();
    let holders = dag.authors().filter(|name| may_pause(charter, name));
    let mut pending: Vec<_> = holders.flat_map(|name| dag.tips(name)).collect();
    while let Some(index) = pending.pop() {
        let entry = dag.entry(index);
        if entries.insert(index, entry).is_none() {
            let parents = entry.parents.iter();
            pending.extend(parents.filter(|it| dag.entry(**it).member == entry.member));
        }
    }
    let mut paused = BTreeSet::new();
    for statement in entries.values().flat_map(|entry| &entry.statements) {
        let Statement::Comment(Comment { text, .. }) = statement else {
            continue;
        };
        match Notice::parse(text) {
            Some(Notice::Pause(name)) => {
                paused.insert(name);
            }
            Some(Notice::Resume(name)) => {
                paused.remove(&name);
            }
            _ => {}
        }
    }
    paused.retain(|name| can_be_paused(charter, name));
    paused
}
