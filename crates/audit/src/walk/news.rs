//! Finds the statements that have arrived since an earlier walk.

use std::collections::BTreeSet;

use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Entry, ForgeStatement, Statement};
use serde::{Deserialize, Serialize};

/// The entries that a walk has read.
///
/// They are named by their ids, because two processes may insert them in different orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct EntriesRead {
    charter: EntryId,
    /// The entries that were no entry's parent, sorted.
    last: Vec<EntryId>,
}

/// What new entries say that can change a walk.
#[derive(Debug, Default)]
pub(super) struct News {
    /// The proposals whose receipts they concern.
    pub proposals: BTreeSet<EntryId>,
    /// The commits that their tips name, other than the value of the branch. That value has a
    /// position and is inside no range, so it does not matter who has seen it.
    pub tip_commits: BTreeSet<Oid>,
    /// Whether they have a veto or an acknowledgement.
    has_owners_statement: bool,
}

impl EntriesRead {
    pub(crate) fn of(tally: &Tally) -> Self {
        let dag = tally.dag();
        let mut last: Vec<_> = dag.childless().map(|it| dag.entry(it).id).collect();
        last.sort();
        Self {
            charter: tally.charter_in_force(),
            last,
        }
    }

    /// Returns what the tally has in addition. Returns `None` if everything must be checked again,
    /// because the tally lacks one of these entries or has another charter in force.
    pub(crate) fn news(&self, tally: &Tally, period: &Period, value: Option<Oid>) -> Option<News> {
        if tally.charter_in_force() != self.charter {
            return None;
        }
        let dag = tally.dag();
        let known: Option<Vec<_>> = self.last.iter().map(|id| dag.find(*id)).collect();
        let known = known?;
        let mut news = News::default();
        let mut visited = BTreeSet::new();
        let mut open: Vec<_> = dag.childless().collect();
        while let Some(index) = open.pop() {
            if visited.insert(index) && !known.iter().any(|last| dag.reaches(index, *last)) {
                news.add(tally, period, dag.entry(index));
                open.extend(&dag.entry(index).parents);
            }
        }
        news.tip_commits.retain(|commit| Some(*commit) != value);
        Some(news)
    }
}

impl News {
    pub(crate) fn is_empty(&self) -> bool {
        self.proposals.is_empty() && self.tip_commits.is_empty() && !self.has_owners_statement
    }

    /// Adds the statements of an entry. One that does not count only causes needless work.
    fn add(&mut self, tally: &Tally, period: &Period, entry: &Entry) {
        for statement in &entry.statements {
            match statement {
                Statement::Forge(ForgeStatement::Tip(tip)) if tip.name == period.name => {
                    self.tip_commits.insert(tip.commit);
                }
                Statement::Forge(ForgeStatement::Revoke(revoke)) if revoke.veto => {
                    self.has_owners_statement = true;
                }
                Statement::Forge(ForgeStatement::Acknowledge(_)) => {
                    self.has_owners_statement = true;
                }
                _ => {}
            }
            let Some(named) = statement.proposal() else {
                continue;
            };
            // A vote for a follow-up concerns the receipts in its entry.
            let followed_up = tally.receipts_in(named).into_iter().map(|it| it.proposal);
            for id in followed_up.chain([named]) {
                if !self.proposals.contains(&id)
                    && tally.period_of(id).as_ref() == Some(period)
                    && !tally.receipts_for(id).is_empty()
                {
                    self.proposals.insert(id);
                }
            }
        }
    }
}
