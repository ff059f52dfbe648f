//! The merges and gaps of a forge branch, each with what the ledger and the commit say about it.

use std::collections::BTreeSet;

use git_quorum_audit::walk::{
    Acknowledgement, CommitResult, Merge, ReceiptCode, Walk, WalkedCommit,
};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Acknowledge;
use git_quorum_repository::repo::{Ancestry, RepoError};
use schemars::JsonSchema;
use serde::Serialize;

use super::cause::{GapCause, GapExplainer};
use crate::Result;
use crate::changes::forge::relayed_reviews::own_grounds;
use crate::changes::forge::request::is_web_address;
use crate::changes::messages::notice_format::Observation;
use crate::evidence::unexplained::MoveContent;
use crate::session::Session;

/// A pull request, as the ledger names it. `author` and `url` are untrusted text.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct RequestFact {
    /// Its number on the forge.
    pub number: u64,
    /// The login of the account that opened it. For a member's own change, that member.
    pub author: String,
    /// The address of its page. Absent unless the ledger has a plain http or https address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

impl RequestFact {
    /// Returns `None` if the proposal has no request.
    pub(crate) fn of(tally: &Tally, id: EntryId) -> Option<Self> {
        let request = tally.request_of(id)?;
        let author = match tally.named_request(id) {
            Some(named) => named.login.clone(),
            None => tally.proposal(id)?.proposer.to_string(),
        };
        Some(Self {
            number: request.number,
            author,
            url: is_web_address(&request.url).then(|| request.url.clone()),
        })
    }
}

/// A merge that a clearance explains.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct MergeView {
    /// The commit that the merge left on the branch.
    pub commit: Oid,
    /// The position of that commit after the start, from 1.
    pub position: usize,
    /// Either `backed` or `merged-differently`.
    pub result: CommitResult,
    /// The earlier commits of a rebased request, oldest first. Nobody reviewed their trees.
    pub intermediate: Vec<Oid>,
    /// The commits that it brought, and that were never in the request. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub strays: Vec<Oid>,
    /// Whether the checks passed on a head with exactly the merged files.
    pub on_checked_tree: bool,
    /// The clearance.
    pub proposal: EntryId,
    /// The clearance of what the forge really merged. Absent for a backed merge.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub follow_up: Option<EntryId>,
    /// The earlier ledger that has the clearance, its title and its request. Absent if this ledger
    /// has them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub earlier_ledger: Option<EntryId>,
    /// The title of the clearance.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// The pull request. Absent if the ledger names none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<RequestFact>,
    /// The members whose approvals counted.
    pub approvals: Vec<MemberName>,
    /// The members whose override replaced the approvals of a quorum. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overridden_by: Vec<MemberName>,
}

impl MergeView {
    pub(super) fn of(session: &Session, walk: &Walk, merge: &Merge) -> Self {
        let tally = &session.loaded.tally;
        let id = merge.receipt.proposal;
        let grounds = tally
            .decision(id)
            .map(|it| own_grounds(tally, it.charter, id));
        let grounds = grounds.unwrap_or_default();
        let inside = merge.before + 1..merge.after;
        Self {
            commit: merge.receipt.after,
            position: merge.after,
            result: match merge.follow_up {
                Some(_) => CommitResult::MergedDifferently,
                None => CommitResult::Backed,
            },
            intermediate: inside.filter_map(|it| walk.commit_at(it)).collect(),
            // If the merged history cannot be read, nothing shows that the request had it.
            strays: strays(session, merge).unwrap_or_else(|_| merged_parents(session, merge)),
            on_checked_tree: merge.is_on_checked_tree,
            proposal: id,
            follow_up: merge.follow_up,
            earlier_ledger: (merge.ledger != session.ledger()).then_some(merge.ledger),
            title: tally.ref_change(id).map(|change| change.title.clone()),
            request: RequestFact::of(tally, id),
            approvals: Vec::from_iter(grounds.approvers),
            overridden_by: Vec::from_iter(grounds.overriders),
        }
    }
}

/// Returns the commits that a merge commit has brought beside the heads of its request. The walk
/// compares only files, so it accepts two commits that undo each other.
fn strays(session: &Session, merge: &Merge) -> std::result::Result<Vec<Oid>, RepoError> {
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let commit = merge.receipt.after;
    let parents = objects.parents(commit)?;
    let Some((first, merged)) = parents.split_first() else {
        return Ok(Vec::new());
    };
    // Only the ledger that has cleared a request knows its heads.
    if merged.is_empty() || merge.ledger != session.ledger() {
        return Ok(Vec::new());
    }
    let heads = heads_of_request(tally, merge.receipt.proposal);
    if heads.contains(&commit) || merged.iter().all(|it| heads.contains(it)) {
        return Ok(Vec::new());
    }
    let mut ancestry = Ancestry::new(objects);
    let mut strays = BTreeSet::from_iter(ancestry.latest_new(commit, Some(*first), usize::MAX)?.0);
    strays.remove(&commit);
    for head in heads {
        if objects.contains(head)? {
            ancestry.take_new(&mut strays, head, Some(*first))?;
        }
    }
    Ok(Vec::from_iter(strays))
}

/// Returns the parents of a merge after the first one. The walk has read that commit.
fn merged_parents(session: &Session, merge: &Merge) -> Vec<Oid> {
    let parents = session.loaded.objects().parents(merge.receipt.after);
    parents.into_iter().flatten().skip(1).collect()
}

/// Returns each commit that members have seen as the head of the request of a proposal.
fn heads_of_request(tally: &Tally, proposal: EntryId) -> BTreeSet<Oid> {
    let mut heads = BTreeSet::new();
    for id in tally
        .proposals_of_same_request(proposal)
        .into_iter()
        .chain([proposal])
    {
        heads.extend(tally.ref_change(id).and_then(|it| it.to));
        let tips = tally.tips_for(id).into_iter();
        heads.extend(tips.filter_map(|it| Some(it.statement.head.as_ref()?.commit)));
        heads.extend(Observation::all_on(tally, id).map(|(_, seen)| seen.head));
    }
    heads
}

/// A commit that no clearance explains.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct GapView {
    /// The commit.
    pub commit: Oid,
    /// Its position after the start, from 1.
    pub position: usize,
    /// Why it is a gap.
    pub cause: GapCause,
    /// Why its receipt does not fit. Absent if no receipt names it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub receipt: Option<ReceiptCode>,
    /// The proposal whose request was merged here. Absent unless more than f voters say so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proposal: Option<EntryId>,
    /// The request of that proposal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<RequestFact>,
    /// What the commit brought, compared with its first parent.
    pub content: MoveContent,
    /// The owner's acknowledgement. Absent for an open gap.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub acknowledged: Option<AcknowledgementView>,
}

impl GapView {
    pub(super) fn of(
        session: &Session,
        walk: &Walk,
        causes: &GapExplainer<'_>,
        gap: WalkedCommit<'_>,
    ) -> Result<Self> {
        let tally = &session.loaded.tally;
        let explanation = causes.explain(gap.position)?;
        let parent = walk.commit_at(gap.position - 1);
        Ok(Self {
            commit: gap.commit,
            position: gap.position,
            cause: explanation.cause,
            receipt: explanation.code,
            proposal: explanation.proposal,
            request: explanation
                .proposal
                .and_then(|id| RequestFact::of(tally, id)),
            content: MoveContent::of(session.loaded.objects(), parent, Some(gap.commit)),
            acknowledged: gap.acknowledgement.map(AcknowledgementView::of),
        })
    }
}

/// Describes these gaps of a walk.
pub(crate) fn view_gaps(
    session: &Session,
    walk: &Walk,
    gaps: &[WalkedCommit<'_>],
) -> Result<Vec<GapView>> {
    let causes = GapExplainer::of(session, walk)?;
    gaps.iter()
        .map(|gap| GapView::of(session, walk, &causes, *gap))
        .collect()
}

/// The gaps that an acknowledgement accepts.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AcceptedRange {
    /// The commit after which it accepts gaps. `None` for a starting point.
    pub from: Option<Oid>,
    /// The last commit that it accepts. `None` for a standing rule.
    pub to: Option<Oid>,
    /// The only paths that an accepted gap may change. Empty if it may change any.
    pub paths: Vec<String>,
}

impl AcceptedRange {
    pub fn of(statement: &Acknowledge) -> Self {
        Self {
            from: statement.from,
            to: statement.to,
            paths: statement.paths.iter().map(ToString::to_string).collect(),
        }
    }
}

/// An owner's acceptance of gaps.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AcknowledgementView {
    /// The owner.
    pub member: MemberName,
    /// The entry that has the statement.
    pub entry: EntryId,
    /// The owner's reason.
    pub text: String,
    /// What she accepts.
    #[serde(flatten)]
    pub range: AcceptedRange,
}

impl AcknowledgementView {
    pub(super) fn of(acknowledgement: &Acknowledgement) -> Self {
        Self {
            member: acknowledgement.member.clone(),
            entry: acknowledgement.entry,
            text: acknowledgement.statement.text.clone(),
            range: AcceptedRange::of(&acknowledgement.statement),
        }
    }
}
