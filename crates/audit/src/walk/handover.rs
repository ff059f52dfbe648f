//! What a successor takes over from its old ledger (`ledger-spec/pull-requests.md`, section 9).

use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{ForgeStatement, parse_again};
use git_quorum_repository::repo::{ObjectKind, Objects, RepoError};
use git_quorum_repository::store::{LoadError, Trust, inherited_entries, load};
use serde::{Deserialize, Serialize};

use super::absent::Absent;
use super::coverage::Coverage;
use super::line::{Line, PositionsRead};
use super::model::{Merge, RewriteCause};
use super::rewrite::Losses;

/// The item of a successor's genesis for a forge branch.
pub(super) struct Handover {
    /// The old ledger.
    pub ledger: EntryId,
    /// The last inherited entry.
    last: EntryId,
    /// The value at which the successor took the branch over.
    pub value: Option<Oid>,
}

impl Handover {
    /// Returns `None` unless the period begins with the genesis of a successor, and that has an
    /// item for the branch.
    pub(crate) fn of(
        tally: &Tally,
        objects: &Objects,
        period: &Period,
    ) -> Result<Option<Self>, RepoError> {
        let dag = tally.dag();
        let oid = match dag.find(period.root) {
            Some(index) if period.root == dag.ledger() => dag.entry(index).oid,
            _ => return Ok(None),
        };
        let raw = objects.expect(oid, ObjectKind::Commit)?;
        let why = "it is not the genesis of the ledger";
        let entry = parse_again(&raw).map_err(|_| RepoError::Malformed { oid, why })?;
        let Some(succession) = entry.genesis().and_then(|it| it.succeeds.as_ref()) else {
            return Ok(None);
        };
        let item = succession.decided.iter().find(|it| it.name == period.name);
        Ok(item.map(|item| Self {
            ledger: succession.ledger,
            last: item.decision,
            value: item.value,
        }))
    }

    /// Returns the position of the handover.
    pub(crate) fn position(&self, line: &Line) -> Option<usize> {
        line.position(self.value?)
    }

    /// Reads the inherited entries from the repository. Returns `None` if they are missing.
    pub(crate) fn read_entries(&self, objects: &Objects) -> Result<Option<Tally>, RepoError> {
        // A repository has one snapshot, which belongs to the ledger that it follows.
        match load(objects.repo(), self.ledger, Trust::Nothing) {
            Ok(old) => inherited_entries(&old.tally, objects, self.last),
            Err(LoadError::Repo(error)) => Err(error),
            Err(_) => Ok(None),
        }
    }
}

/// The result of walking the inherited entries.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Inherited {
    /// The position of the handover. `None` if its value is not on the branch.
    pub position: Option<usize>,
    /// `None` if the walk failed.
    pub losses: Option<Losses>,
    pub merges: Vec<Merge>,
    /// One for each old ledger.
    pub coverages: Vec<Coverage>,
    pub positions: PositionsRead,
    pub absent: Vec<Absent>,
}

impl Inherited {
    /// Notes the position of each commit that the inherited entries name.
    pub(crate) fn add_positions(&mut self, old: &Tally, line: &Line) {
        for signed in old.forge_statements_from(0) {
            let commits = match signed.statement {
                ForgeStatement::Tip(tip) => [Some(tip.commit), None],
                ForgeStatement::Revoke(revoke) => [Some(revoke.commit), None],
                ForgeStatement::Acknowledge(it) => [it.from, it.to],
                _ => continue,
            };
            for commit in commits.into_iter().flatten() {
                self.positions.add(line, commit);
            }
        }
    }

    /// Adds what the old ledger shows to the losses of its successor.
    pub(crate) fn add_losses_to(&self, losses: &mut Losses) {
        if losses.starting_points.is_empty() {
            if self.position.is_none() {
                losses.add_cause(RewriteCause::HandoverLost, &[]);
            }
            match self.losses.as_ref().map(|old| &old.rewrite) {
                None => losses.add_cause(RewriteCause::OldLedgerUnusable, &[]),
                Some(Some(rewrite)) => {
                    losses.add_cause(RewriteCause::RewrittenInOldLedger, &rewrite.lost_tips);
                }
                Some(None) => {}
            }
        }
        if let Some(old) = &self.losses {
            let points = old.starting_points.iter().cloned();
            losses.starting_points.extend(points);
        }
    }
}
