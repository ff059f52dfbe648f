//! The branches that a forge merges, and whether every commit on them was cleared.

use git_quorum_audit::walk::{Counts, Summary, WalkCache};
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Period;
use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::store::Trust;
use git_quorum_repository::wording::counted;
use schemars::JsonSchema;
use serde::Serialize;

use crate::session::Session;
use crate::{Bounded, Result};

/// How many open gaps a branch lists.
const GAPS_SHOWN: usize = 10;

/// A branch that a forge merges, as this clone last saw it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ForgeBranchView {
    /// The branch.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// Its value. `None` if it is absent.
    pub value: Option<Oid>,
    /// The commit after which verification begins.
    pub start: Oid,
    /// How many commits since `start` have each result.
    pub counts: Counts,
    /// The latest open gaps that need the owner, oldest first. Leaves out the `unconfirmed` ones.
    pub gaps: Bounded<Oid>,
    /// How many of the open gaps are so new that the voters have not seen them. A fresh merge is such
    /// a gap until its receipts arrive.
    pub unconfirmed: usize,
    /// Whether the branch has lost commits, usually by a force-push.
    pub rewritten: bool,
    /// Why this clone cannot check the branch. The counts are then zero.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

impl ForgeBranchView {
    /// Returns what an owner has to acknowledge, as words that follow the name of the branch.
    /// Returns `None` if there is nothing.
    pub fn trouble(&self) -> Option<String> {
        let mut parts = Vec::new();
        if self.rewritten {
            parts.push("was rewritten".to_owned());
        }
        if let Some(last) = self.gaps.shown.last() {
            let count = self.gaps.shown.len() + self.gaps.more;
            let which = if count == 1 { "" } else { "the last is " };
            let commits = counted(count, "commit");
            parts.push(format!(
                "has {commits} that no quorum cleared ({which}{})",
                last.short()
            ));
        }
        (!parts.is_empty()).then(|| parts.join(", and "))
    }

    /// Returns the short name, quoted for a line.
    pub fn short_name(&self) -> String {
        quote::line(self.name.short())
    }

    /// Returns whether the branch has a rewrite or a gap that an earlier view lacks.
    pub(crate) fn is_worse_than(&self, earlier: Option<&Self>) -> bool {
        let Some(earlier) = earlier else {
            return self.trouble().is_some();
        };
        // An acknowledgement can bring an older gap into the list, which is no news.
        let total = |it: &Self| it.gaps.shown.len() + it.gaps.more;
        let has_new_gap = self.gaps.shown.last().is_some_and(|last| {
            !earlier.gaps.shown.contains(last)
                && (earlier.gaps.more == 0 || total(self) >= total(earlier))
        });
        has_new_gap || (self.rewritten && !earlier.rewritten)
    }
}

/// Returns the branches that a forge merges. Reads the summary of the last walk, so the time does
/// not grow with their history.
pub fn forge_branches(session: &Session) -> Result<Vec<ForgeBranchView>> {
    forge_branches_with(session, &mut WalkCache::new(Trust::Cache))
}

/// Returns the same for a caller that asks again and again, and keeps the walks in memory.
pub(crate) fn forge_branches_with(
    session: &Session,
    walks: &mut WalkCache,
) -> Result<Vec<ForgeBranchView>> {
    let mut views = Vec::new();
    for period in session.loaded.tally.periods() {
        let mut view = ForgeBranchView {
            name: period.name.clone(),
            value: session.ref_value(period.name.as_str())?,
            start: period.start,
            counts: Counts::default(),
            gaps: Bounded::default(),
            unconfirmed: 0,
            rewritten: false,
            error: None,
        };
        // Missing commits must not take the rest of a status away.
        if let Err(error) = add_walk(session, &mut view, &period, walks) {
            view.error = Some(error.message);
        }
        views.push(view);
    }
    Ok(views)
}

fn add_walk(
    session: &Session,
    view: &mut ForgeBranchView,
    period: &Period,
    walks: &mut WalkCache,
) -> Result<()> {
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let summary = walks.summary(tally, objects, period, view.value)?;
    let unconfirmed = unconfirmed_gaps(session, period, &summary)?;
    let mut confirmed = summary.open_gaps;
    confirmed.truncate(confirmed.len() - unconfirmed);
    let shown = Bounded::last(confirmed, GAPS_SHOWN).shown;
    let more = summary.counts.open_gaps - unconfirmed - shown.len();
    view.counts = summary.counts;
    view.gaps = Bounded { shown, more };
    view.unconfirmed = unconfirmed;
    view.rewritten = summary.rewrite.is_some();
    Ok(())
}

/// Returns how many commits at the end of the branch are open gaps that the voters have not seen.
fn unconfirmed_gaps(session: &Session, period: &Period, summary: &Summary) -> Result<usize> {
    let mut count = 0;
    let mut next = summary.value;
    for &gap in summary.open_gaps.iter().rev() {
        if next != Some(gap) || session.loaded.tally.is_seen(period, gap) {
            break;
        }
        count += 1;
        next = session.loaded.objects().parents(gap)?.first().copied();
    }
    Ok(count)
}
