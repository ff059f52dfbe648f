//! Reads from a repository the facts from which all records are made.

use super::history::{BranchFacts, LedgerFacts, Records};
use super::record::ForgeCommit;
use crate::audit::RefAudit;
use crate::client::Result;
use crate::client::evidence::earlier::Predecessor;
use crate::client::evidence::merges::branch::BranchView;
use crate::client::evidence::merges::report::ForgeReport;
use crate::client::session::Session;

/// Returns the records of a ledger and of those that it continues. Of a forge branch, they have the
/// merges and gaps that its view lists.
pub(crate) fn read_records(
    session: &Session,
    values: &[RefAudit],
    views: &[BranchView],
) -> Result<Records> {
    let predecessors = Predecessor::all(session)?;
    let mut ledgers = Vec::new();
    let mut branches = Vec::new();
    for earlier in predecessors.iter().rev() {
        ledgers.push(LedgerFacts {
            tally: &earlier.session.loaded.tally,
            values: earlier.values(),
        });
        // The walk of a successor covers only the periods that it has taken over.
        let periods = ForgeReport::of(&earlier.session, None)?.forge_branches;
        branches.extend(
            periods
                .iter()
                .filter(|it| it.has_ended)
                .map(|it| facts_of(&earlier.session, it)),
        );
    }
    ledgers.push(LedgerFacts {
        tally: &session.loaded.tally,
        values: values.to_vec(),
    });
    branches.extend(views.iter().map(|it| facts_of(session, it)));
    Records::of(&ledgers, branches, session.loaded.objects())
}

fn facts_of(session: &Session, view: &BranchView) -> BranchFacts {
    let mut commits = Vec::new();
    for merge in &view.merges.shown {
        commits.push((merge.position, ForgeCommit::Merge(Box::new(merge.clone()))));
    }
    for gap in view
        .open_gaps
        .shown
        .iter()
        .chain(&view.acknowledged_gaps.shown)
    {
        commits.push((gap.position, ForgeCommit::Gap(Box::new(gap.clone()))));
    }
    commits.sort_by_key(|(position, _)| *position);
    BranchFacts {
        ledger: session.ledger(),
        name: view.name.clone(),
        value: view.value,
        commits: commits.into_iter().map(|(_, commit)| commit).collect(),
    }
}
