//! What stands beside the status of a commit: its grounds, its acceptance, rejections and sightings.

use super::model::{Remark, Source};
use super::trace::Tracer;
use crate::client::Result;
use crate::client::evidence::accounts::Acceptance;
use crate::client::evidence::records::earlier_verdicts::of_undecided_commit;

pub(super) fn add_remarks(tracer: &Tracer<'_>, sources: &mut [Source]) -> Result<()> {
    let mut sightings = Vec::new();
    for ledger in tracer.ledgers() {
        sightings.extend(ledger.sighted()?);
    }
    sightings.retain(|it| it.is_established && it.name == *tracer.name);
    for source in sources {
        let (Some(commit), Some(cause)) = (source.commit, &source.cause) else {
            continue;
        };
        let remarks = &mut source.remarks;
        remarks.push(Remark::CameBy(cause.way));
        remarks.extend(cause.inherited_from.clone().map(Remark::InheritedFrom));
        let acceptance = match cause.accepted_in() {
            Some(id) => tracer
                .ledger_with(id)
                .and_then(|it| Acceptance::in_decision(&it.loaded.tally, id)),
            None => tracer.acknowledged.get(&commit).cloned(),
        };
        remarks.extend(acceptance.map(Remark::Accepted));
        let seen = sightings.iter().filter(|it| it.commits.contains(&commit));
        remarks.extend(seen.cloned().map(Remark::Sighted));
        for ledger in tracer.ledgers() {
            let rejections = of_undecided_commit(&ledger.loaded.tally, tracer.name, commit, cause);
            remarks.extend(rejections.into_iter().map(Remark::Rejected));
        }
    }
    Ok(())
}
