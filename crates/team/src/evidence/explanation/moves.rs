//! Finds the move of the ref that last brought a line (`ledger-spec/accounts.md`, section 3, "Lines").
//!
//! `git blame` follows a line into every parent of a merge. So it credits an approved commit with a
//! line that was removed since, and that a bypass has brought back.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::account::{Causes, PastValue, PastValues, Row};
use git_quorum_repository::repo::{Ancestry, BlamedLine};

use super::trace::Tracer;
use crate::Result;

/// How many values the first search covers, and by which factor each further one covers more. Most
/// questions are about recent lines.
const FIRST_VALUES: usize = 64;
const GROWTH: usize = 16;

/// Returns the lines whose moves need attention although their commits do not, by their numbers. The
/// row is that of the value to which the move has led.
pub(super) fn returned_lines(
    tracer: &mut Tracer<'_>,
    path: &str,
    lines: &[&BlamedLine],
    of_commits: &Causes,
) -> Result<BTreeMap<usize, Row>> {
    let mut open = BTreeSet::new();
    for line in lines {
        let cause = of_commits.get(&line.commit);
        if cause.is_some_and(|it| !it.status.needs_attention()) {
            open.insert(line.number);
        }
    }
    let arrivals = arrivals(tracer, path, &open)?;

    let unsettled = arrivals.values().filter(|it| it.cause.is_none());
    let mut wanted = BTreeSet::from_iter(unsettled.map(|it| it.commit));
    wanted.retain(|it| !of_commits.contains_key(it));
    let ancestry = Ancestry::new(tracer.session.loaded.objects());
    let of_values = tracer.causes(wanted, ancestry)?;

    let mut rows = BTreeMap::new();
    for (number, PastValue { commit, cause }) in arrivals {
        let by_status = of_commits.get(&commit).or(of_values.get(&commit));
        if let Some(cause) = cause.or(by_status.cloned()) {
            rows.insert(number, Row::new(commit, cause));
        }
    }
    tracer.compare(rows.values_mut().map(|it| &mut it.cause));
    rows.retain(|_, it| it.cause.status.needs_attention());
    Ok(rows)
}

/// Returns the value at which each line last appeared. Leaves out the lines that the ref had from the
/// beginning.
fn arrivals(
    tracer: &mut Tracer<'_>,
    path: &str,
    numbers: &BTreeSet<usize>,
) -> Result<BTreeMap<usize, PastValue>> {
    let (Some(&first), Some(&last)) = (numbers.first(), numbers.last()) else {
        return Ok(BTreeMap::new());
    };
    let session = tracer.session;
    let mut limit = FIRST_VALUES;
    let mut needs_all_ledgers = false;
    let mut searched = Vec::new();
    let mut found = BTreeMap::new();
    loop {
        let PastValues { values, is_cut } = if needs_all_ledgers {
            tracer.past_values(limit)?
        } else {
            let ancestry = Ancestry::new(session.loaded.objects());
            let tally = &session.loaded.tally;
            PastValues::since_first_decision(tally, ancestry, tracer.name, tracer.value, limit)?
        };
        let commits = Vec::from_iter(values.iter().map(|it| it.commit));
        if commits.len() > 1 && commits != searched {
            found.clear();
            for (number, index) in session.repo.blame_along(&commits, path, first, last)? {
                if let Some([value, _, ..]) = values.get(index..)
                    && numbers.contains(&number)
                {
                    found.insert(number, value.clone());
                }
            }
            searched = commits;
        }
        if found.len() == numbers.len() || (needs_all_ledgers && !is_cut) {
            return Ok(found);
        }
        if is_cut {
            limit = limit.saturating_mul(GROWTH);
        } else {
            needs_all_ledgers = true;
        }
    }
}
