//! Finds the decision in doubt on which a proposal builds, so that its view can start at a value that
//! was approved (`ledger-spec/view.md`, "Where a view starts").

use git_quorum_audit::doubts::{AcceptedDecisions, DoubtKind};
use git_quorum_core::consensus::{Proposal, Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Objects, RepoError};
use schemars::JsonSchema;
use serde::Serialize;

use super::base::{decided_ancestor, review_base};
use super::compared::{decision_before, flawed_up_to};
use crate::Result;
use crate::changes::standing::proposal::ProposalView;
use crate::session::Session;

/// A decision below a proposal that does not count as approved, and that nobody has accepted.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct DoubtedBase {
    /// The decision. Of several, it is the earliest one that the patch includes.
    pub decision: EntryId,
    /// Why it does not count.
    pub kind: DoubtKind,
    /// Whether files and patch start before it, so that they have its lines.
    pub is_in_patch: bool,
    /// The value of the ref before it. `None` if the ref was absent.
    pub before: Option<Oid>,
}

impl DoubtedBase {
    /// Returns `None` for a change that has landed, and if all decisions below it count as approved.
    pub(crate) fn of(session: &Session, view: &ProposalView) -> Result<Option<Self>> {
        let tally = &session.loaded.tally;
        let objects = session.loaded.objects();
        let Some(proposal) = tally.proposal(view.id) else {
            return Ok(None);
        };
        if view.is_done() || view.to.is_none() {
            return Ok(None);
        }
        let Some(last) = last_decision_below(session, proposal, view) else {
            return Ok(None);
        };
        let flawed = flawed_up_to(session, last)?;
        if flawed.is_empty() {
            return Ok(None);
        }

        let accepted = AcceptedDecisions::read(tally, objects);
        let mut starts = Vec::from_iter(view.from);
        starts.extend(tally.ref_change(last.id).and_then(|it| it.to));
        let mut found: Option<Self> = None;
        for flaw in flawed.into_iter().rev() {
            let to = tally.ref_change(flaw.decision).and_then(|it| it.to);
            if !to.is_some_and(|to| starts.iter().any(|it| may_contain(objects, *it, to)))
                || accepted.about(flaw.decision).counts()
            {
                continue;
            }
            let before = value_before(tally, flaw.decision);
            starts.extend(before);
            let needs_lines = flaw.kind == DoubtKind::Mismatch || ends_doubts(tally, view);
            let is_in_patch = needs_lines && !proposal.is_stacked() && is_here(objects, before)?;
            let doubted = Self {
                decision: flaw.decision,
                kind: flaw.kind,
                is_in_patch,
                before,
            };
            if found.is_none_or(|later| doubted.weight() >= later.weight()) {
                found = Some(doubted);
            }
        }
        Ok(found)
    }

    fn weight(&self) -> (bool, bool) {
        (self.is_in_patch, self.kind == DoubtKind::Mismatch)
    }

    /// Tells the author and the reviewers of the proposal.
    pub(crate) fn warning(&self) -> String {
        let effect = if self.is_in_patch {
            "So the patch for reviewers starts before it, and has lines that the author did not write."
        } else {
            "The patch lacks its lines."
        };
        format!(
            "The change builds on decision {}, which {}. {effect} To examine that decision: git quorum \
             verify --backed",
            self.decision.short(),
            self.kind.words()
        )
    }
}

/// Returns the value at which reviewers read a change: the last one that was approved. `None` for a new
/// ref, unless it builds on a decision in doubt.
pub(super) fn approved_start(doubted: Option<DoubtedBase>, view: &ProposalView) -> Option<Oid> {
    match doubted {
        Some(doubted) if doubted.is_in_patch => doubted.before,
        _ => review_base(view),
    }
}

/// Returns the decision whose value a view would start at. For a new ref, it is about another ref.
fn last_decision_below<'a>(
    session: &'a Session,
    proposal: &Proposal,
    view: &ProposalView,
) -> Option<&'a Proposal> {
    let tally = &session.loaded.tally;
    if review_base(view).is_some() {
        return decision_before(tally, proposal);
    }
    let (commit, name) = match decided_ancestor(session, view) {
        Some(ancestor) => (ancestor.commit, ancestor.decided_for),
        None => {
            let named = session.loaded.named_commit(view.id)?;
            (named.commit, named.decided_for?)
        }
    };
    let subject = Subject::Ref(name);
    tally
        .proposals_of(Some(commit))
        .filter(|it| it.slot.subject == subject && tally.is_decided(it.id))
        .max_by_key(|it| it.height)
}

/// Returns whether `verify --backed` could stop failing for an unread decision once this proposal has
/// landed, or would not fail for its ref.
fn ends_doubts(tally: &Tally, view: &ProposalView) -> bool {
    let Some(change) = tally.ref_change(view.id) else {
        return false;
    };
    let decided = tally.ref_change(change.base).and_then(|it| it.to);
    change.rewrite || change.from.is_none() || change.from != decided
}

/// Returns the value that was decided before a decision. Nobody has reviewed a move that it accepts.
fn value_before(tally: &Tally, decision: EntryId) -> Option<Oid> {
    match decision_before(tally, tally.proposal(decision)?) {
        Some(before) => tally.ref_change(before.id)?.to,
        None => tally.ref_change(decision)?.from,
    }
}

/// Returns `true` if the history cannot be read.
fn may_contain(objects: &Objects, value: Oid, commit: Oid) -> bool {
    match objects.is_ancestor(commit, value) {
        Ok(contains) => contains,
        // Git keeps all ancestors of a commit that it has.
        Err(RepoError::Missing(missing)) if missing == commit => commit == value,
        Err(_) => true,
    }
}

fn is_here(objects: &Objects, value: Option<Oid>) -> Result<bool> {
    match value {
        Some(commit) => Ok(objects.contains(commit)?),
        None => Ok(true),
    }
}
