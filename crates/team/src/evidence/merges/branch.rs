//! The result of one period of a forge branch, and what it means for a verification.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::walk::{
    CommitResult, Counts, EarlierWalk, LostTip, Obstacle, RewriteCause, Walk, WalkedCommit, walk,
};
use git_quorum_audit::{Location, ProtectedValue};
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Period, Signed, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Acknowledge;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::RepoError;
use schemars::JsonSchema;
use serde::Serialize;

use super::cause::{GapCause, GapExplainer};
use super::commits::{AcceptedRange, AcknowledgementView, GapView, MergeView};
use crate::evidence::violation::{Failure, ViolationKind};
use crate::hints;
use crate::session::Session;
use crate::{Bounded, Code, Error, Result};

/// One period of a branch that a forge merges.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct BranchView {
    /// The branch.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// Where the value was found.
    #[schemars(with = "String")]
    pub place: Location,
    /// The value that was verified. `None` if the branch is deleted.
    pub value: Option<Oid>,
    /// This clone's own branch, which was not verified. Absent unless it has another value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub local: Option<Oid>,
    /// The first charter of the period.
    pub root: EntryId,
    /// The commit after which verification begins.
    pub start: Oid,
    /// Whether the period has ended. Its gaps are then no violation.
    pub has_ended: bool,
    /// The earlier commit that was asked about. Counts and lists end there. Absent if none was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<Oid>,
    /// Whether the branch, or the commit that was asked about, passes.
    pub passes: bool,
    /// How many commits have each result.
    pub counts: Counts,
    /// How many backed commits have exactly the files on which the checks passed.
    pub on_checked_tree: usize,
    /// How many open gaps have each cause.
    pub causes: Vec<CauseCount>,
    /// Why the branch counts as rewritten. Absent if it does not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rewrite: Option<RewriteView>,
    /// The latest gaps that no owner has acknowledged, oldest first.
    pub open_gaps: Bounded<GapView>,
    /// The latest gaps that an owner has acknowledged, oldest first.
    pub acknowledged_gaps: Bounded<GapView>,
    /// The latest merges that clearances explain, oldest first.
    pub merges: Bounded<MergeView>,
    /// The acknowledgements of the whole history up to a commit.
    pub starting_points: Vec<StartingPointView>,
    /// The standing rules that have not ended.
    pub standing_rules: Vec<AcknowledgementView>,
    /// Why the commit that was asked about does not pass.
    #[serde(skip)]
    obstacle: Option<Obstacle>,
}

/// Why a branch, or the commit that was asked about, does not pass.
#[derive(Debug, Clone)]
pub enum BranchProblem {
    Rewritten(RewriteView),
    NotOnBranch(Oid),
    /// The commit is inside a rebased request.
    Intermediate(Oid),
    /// This clone lacks the cleared commits of some merges.
    MissingObjects,
    OpenGaps(usize),
}

/// The number of open gaps with one cause.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CauseCount {
    /// The cause.
    pub cause: GapCause,
    /// How many commits have it.
    pub count: usize,
}

/// The evidence that a branch has lost commits.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct RewriteView {
    /// The reasons.
    pub causes: Vec<RewriteCause>,
    /// The values that voters have signed, and that are not on the branch.
    pub lost: Bounded<Oid>,
}

/// An owner's acceptance of the whole history up to a commit.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct StartingPointView {
    /// The acknowledgement.
    #[serde(flatten)]
    pub acknowledgement: AcknowledgementView,
    /// The values that voters had signed before, and that are not on the branch.
    pub lost: Bounded<Oid>,
}

/// Returns the branches that a forge merges, or did under an earlier charter.
pub(super) fn forge_branch_names(tally: &Tally) -> BTreeSet<&RefName> {
    let lineage = tally.dag().lineage(tally.charter_in_force());
    let listed = lineage.flat_map(|(_, node)| &node.charter.forge().branches);
    listed.map(|branch| &branch.name).collect()
}

/// Walks a period from a value, without a cache.
pub(crate) fn walk_afresh(session: &Session, period: &Period, value: Option<Oid>) -> Result<Walk> {
    let loaded = &session.loaded;
    walk(&loaded.tally, loaded.objects(), period, value)
        .map_err(|error| walk_failed(&period.name, error))
}

/// Describes why a walk gave no result. A missing object is never a gap.
pub(crate) fn walk_failed(name: &RefName, error: RepoError) -> Error {
    let Some(object) = error.unreadable_object() else {
        return error.into();
    };
    let message = format!(
        "{name} leads to object {object}, which is missing or damaged. Nothing can be said about \
         the branch without it."
    );
    Error::new(Code::IncompleteClone, message).hint(hints::fsck())
}

/// Returns the standing rules of a period that have not ended.
pub(crate) fn standing_rules<'a>(
    tally: &'a Tally,
    period: &Period,
) -> Vec<Signed<'a, Acknowledge>> {
    let mut rules = tally.acknowledgements(period);
    rules.retain(|it| it.statement.is_standing_rule() && !tally.has_rule_ended(period, *it));
    rules.sort_by_key(|it| (tally.dag().entry(it.place.entry).id, it.place.statement));
    rules
}

impl BranchView {
    /// Returns the listed gaps, the open ones first.
    pub(crate) fn gaps(&self) -> impl Iterator<Item = &GapView> {
        self.open_gaps
            .shown
            .iter()
            .chain(&self.acknowledged_gaps.shown)
    }

    /// Describes the present period. Each list has at most `limit` items.
    pub fn of(
        session: &Session,
        walk: &Walk,
        found: &ProtectedValue,
        at: Option<Oid>,
        limit: usize,
    ) -> Result<Self> {
        let last = at.and_then(|commit| walk.position(commit));
        let commits: Vec<_> = walk.commits().take(last.unwrap_or(usize::MAX)).collect();
        let view = Self::of_commits(session, walk, found, &commits, limit)?;
        let Some(commit) = at else {
            return Ok(view);
        };
        let obstacle = walk.obstacle_at(commit);
        Ok(Self {
            at,
            passes: obstacle.is_none(),
            obstacle,
            ..view
        })
    }

    /// Describes a period that has ended, with complete lists.
    pub(crate) fn of_earlier(
        session: &Session,
        earlier: &EarlierWalk,
        found: &ProtectedValue,
    ) -> Result<Self> {
        let commits: Vec<_> = earlier.commits().collect();
        let view = Self::of_commits(session, &earlier.walk, found, &commits, usize::MAX)?;
        Ok(Self {
            has_ended: true,
            local: None,
            standing_rules: Vec::new(),
            ..view
        })
    }

    fn of_commits(
        session: &Session,
        walk: &Walk,
        found: &ProtectedValue,
        commits: &[WalkedCommit<'_>],
        limit: usize,
    ) -> Result<Self> {
        let period = walk.period();
        let causes = GapExplainer::of(session, walk)?;
        let mut merges = Vec::new();
        let mut open = Vec::new();
        let mut acknowledged = Vec::new();
        let mut counts_by_cause: BTreeMap<GapCause, usize> = BTreeMap::new();
        for commit in commits {
            match commit.merge {
                Some(_) if commit.result == CommitResult::Intermediate => {}
                Some(merge) => merges.push(merge),
                None if commit.is_open_gap() => {
                    let cause = causes.explain(commit.position)?.cause;
                    *counts_by_cause.entry(cause).or_default() += 1;
                    open.push(*commit);
                }
                None => acknowledged.push(*commit),
            }
        }
        let view_gaps = |gaps: Vec<WalkedCommit<'_>>| -> Result<Bounded<GapView>> {
            let Bounded { shown, more } = Bounded::last(gaps, limit);
            let views = shown
                .into_iter()
                .map(|gap| GapView::of(session, walk, &causes, gap));
            let shown = views.collect::<Result<_>>()?;
            Ok(Bounded { shown, more })
        };
        let local = session.repo.read(period.name.as_str())?;
        Ok(Self {
            name: period.name.clone(),
            place: found.place.clone(),
            value: found.value,
            local: local.filter(|local| Some(*local) != found.value),
            root: period.root,
            start: period.start,
            has_ended: false,
            at: None,
            passes: open.is_empty() && walk.rewrite().is_none(),
            counts: Counts::of(commits.iter().copied()),
            on_checked_tree: merges.iter().filter(|it| it.is_on_checked_tree).count(),
            causes: counts_by_cause
                .into_iter()
                .map(|(cause, count)| CauseCount { cause, count })
                .collect(),
            rewrite: walk.rewrite().map(|rewrite| RewriteView {
                causes: rewrite.causes.clone(),
                lost: lost_commits(&rewrite.lost_tips, limit),
            }),
            open_gaps: view_gaps(open)?,
            acknowledged_gaps: view_gaps(acknowledged)?,
            merges: Bounded::last(merges, limit).map(|it| MergeView::of(session, walk, it)),
            starting_points: view_starting_points(walk, limit),
            standing_rules: view_standing_rules(&session.loaded.tally, period),
            obstacle: None,
        })
    }

    /// Returns why the branch does not pass. The list is empty if it does, or if its period has
    /// ended.
    pub(crate) fn problems(&self) -> Vec<BranchProblem> {
        if self.passes || self.has_ended {
            return Vec::new();
        }
        let mut problems = Vec::from_iter(self.rewrite.clone().map(BranchProblem::Rewritten));
        let problem = match (self.at, self.obstacle) {
            (Some(commit), Some(Obstacle::NotOnBranch)) => BranchProblem::NotOnBranch(commit),
            (Some(commit), Some(Obstacle::Intermediate)) => BranchProblem::Intermediate(commit),
            _ if self.counts.open_gaps == 0 => return problems,
            _ if self.has_cause(GapCause::MissingObjects) => BranchProblem::MissingObjects,
            _ => BranchProblem::OpenGaps(self.counts.open_gaps),
        };
        problems.push(problem);
        problems
    }

    /// Returns how a problem of this branch fails a verification.
    pub(crate) fn failure(&self, problem: &BranchProblem) -> Failure {
        let kind = match problem {
            BranchProblem::Rewritten(_) => ViolationKind::SetBack,
            _ if self.lacks_only_objects() => ViolationKind::DecisionUnreadable,
            _ => ViolationKind::NotBacked,
        };
        Failure {
            kind,
            value: self.at.or(self.value),
        }
    }

    /// Returns whether missing commits explain all open gaps.
    pub(crate) fn lacks_only_objects(&self) -> bool {
        let mut causes = self.causes.iter();
        let is_whole = self.rewrite.is_none() && self.obstacle.is_none();
        is_whole
            && self.counts.open_gaps > 0
            && causes.all(|it| it.cause == GapCause::MissingObjects)
    }

    fn has_cause(&self, cause: GapCause) -> bool {
        self.causes.iter().any(|it| it.cause == cause)
    }

    /// Returns what to do after a verification in which the branch does not pass.
    pub(crate) fn next_after_verification(&self) -> Hint {
        const FETCH: &str = "git quorum verify --wait 60";
        const LIST: &str = "git quorum audit";
        if self.has_cause(GapCause::MissingObjects) {
            return hints::sync_and_fetch();
        }
        let last_gap = self.open_gaps.shown.last();
        let is_fresh = last_gap.is_some_and(|gap| {
            Some(gap.commit) == self.at.or(self.value) && gap.cause == GapCause::NoReceipt
        });
        let lines = match self.obstacle {
            Some(Obstacle::Intermediate) => "verify the last commit of that request".to_owned(),
            Some(Obstacle::NotOnBranch) => {
                "if the commit is newer than the branch here, fetch it: git fetch".to_owned()
            }
            _ if self.rewrite.is_some() => format!(
                "if this clone has an old value of the branch, fetch and verify again: {FETCH}\n\
                 to see what was lost: {LIST}"
            ),
            _ if is_fresh => format!(
                "if the last commit is a fresh merge, wait for its receipt: {FETCH}\n\
                 to examine the gaps: {LIST}"
            ),
            _ => format!("to examine the gaps: {LIST}"),
        };
        Hint::words(lines)
    }
}

fn lost_commits(tips: &[LostTip], limit: usize) -> Bounded<Oid> {
    let commits: BTreeSet<_> = tips.iter().map(|tip| tip.commit).collect();
    Bounded::first(Vec::from_iter(commits), limit)
}

fn view_starting_points(walk: &Walk, limit: usize) -> Vec<StartingPointView> {
    let points = walk.starting_points().iter();
    points
        .map(|point| StartingPointView {
            acknowledgement: AcknowledgementView::of(&point.acknowledgement),
            lost: lost_commits(&point.excused, limit),
        })
        .collect()
}

fn view_standing_rules(tally: &Tally, period: &Period) -> Vec<AcknowledgementView> {
    let rules = standing_rules(tally, period).into_iter();
    rules
        .map(|rule| AcknowledgementView {
            member: rule.member.clone(),
            entry: tally.dag().entry(rule.place.entry).id,
            text: rule.statement.text.clone(),
            range: AcceptedRange::of(rule.statement),
        })
        .collect()
}
