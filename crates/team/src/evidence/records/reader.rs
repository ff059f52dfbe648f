//! Reads from a repository the facts from which all records are made.

use git_quorum_audit::account::Books;
use git_quorum_audit::account::starts::Values;
use git_quorum_audit::{RefAudit, audit_ref};

use super::earlier_verdicts::Judge;
use super::history::{BranchFacts, LedgerFacts, Records};
use super::other_people::mark_keys_of_successors;
use super::record::ForgeCommit;
use crate::Result;
use crate::evidence::earlier::Predecessor;
use crate::evidence::merges::branch::BranchView;
use crate::evidence::merges::report::ForgeReport;
use crate::session::Session;

/// Returns the records of a ledger and of those that it continues. Of a forge branch, they have the
/// merges and gaps that its view lists.
pub(crate) fn read_records(
    session: &Session,
    predecessors: &[Predecessor],
    books: &Books<'_>,
    values: &[RefAudit],
    views: &[BranchView],
) -> Result<Records> {
    let names = books.ledgers.iter().flat_map(|it| it.tally.proposed_refs());
    let ends = Values::from_iter(names.filter_map(|it| Some((it.clone(), books.value(it)?))));
    let mut ledgers = Vec::new();
    let mut branches = Vec::new();
    for earlier in predecessors.iter().rev() {
        ledgers.push(LedgerFacts {
            tally: &earlier.session.loaded.tally,
            values: values_taken_over(earlier, books),
            ends: ends.clone(),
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
        ends,
    });
    branches.extend(views.iter().map(|it| facts_of(session, it)));
    let objects = session.loaded.objects();
    let mut all = Records::of(&ledgers, branches, objects)?;
    for ledger in &ledgers {
        Judge::new(ledger.tally, objects).add_applying(&mut all.records);
    }
    let tallies = Vec::from_iter(ledgers.iter().map(|it| it.tally));
    mark_keys_of_successors(&mut all.records, &tallies);
    mark_keys_of_successors(&mut all.waiting, &tallies);
    Ok(all)
}

/// Returns where the refs stood after an earlier ledger. Its successor names the last decisions,
/// whether or not they have landed.
fn values_taken_over(earlier: &Predecessor, books: &Books<'_>) -> Vec<RefAudit> {
    let tally = &earlier.session.loaded.tally;
    let mut values = Vec::new();
    for handed_over in earlier.values() {
        let name = &handed_over.name;
        let found = books.value_after(earlier.session.ledger(), name);
        // A commit that cannot be read is not in the ref.
        let has_landed = found
            .zip(handed_over.value)
            .is_some_and(|(found, last)| books.objects.is_ancestor(last, found).unwrap_or(false));
        if has_landed {
            values.push(handed_over);
            continue;
        }
        // A later ledger may have brought the decision in after all, or have gone on without it.
        for value in [found, books.value(name)] {
            values.extend(audit_ref(tally, name, handed_over.place.clone(), value));
        }
    }
    values
}

fn facts_of(session: &Session, view: &BranchView) -> BranchFacts {
    let mut commits = Vec::new();
    for merge in &view.merges.shown {
        commits.push((merge.position, ForgeCommit::Merge(Box::new(merge.clone()))));
    }
    for gap in view.gaps() {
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
