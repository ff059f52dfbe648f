//! Pausing the program of a reviewer (`ledger-spec/steps.md`, "Panels").
//!
//! A pause is a comment by a holder of `override`. So it is signed, and an author cannot make one.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::{Comment, Statement};
use git_quorum_repository::store::charter_in_force;

use super::notice_format::{Notice, NoticeKind};
use crate::session::Session;

/// Returns whether a statement pauses or resumes a reviewer, if a holder of `override` makes it.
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

/// Returns the voters that a holder of `override` has paused, and that none has resumed since.
pub fn paused_reviewers(tally: &Tally) -> BTreeSet<MemberName> {
    let dag = tally.dag();
    let Some(charter) = charter_in_force(tally) else {
        return BTreeSet::new();
    };
    // An entry has a higher index than its ancestors, so the last word comes last.
    let mut entries = BTreeMap::new();
    let holders = dag.authors().filter(|name| charter.may_override(name));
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
    paused.retain(|name| charter.votes(name));
    paused
}
