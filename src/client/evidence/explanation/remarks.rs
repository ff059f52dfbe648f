//! What stands beside the status of a commit: its grounds, its acceptance, rejections and sightings.

use std::collections::BTreeSet;

use super::model::Source;
use super::trace::Tracer;
use crate::audit::account::Way;
use crate::client::Result;
use crate::client::changes::request_versions::rejections_of_version;
use crate::client::evidence::accounts::Acceptance;
use crate::client::evidence::records::rejected::{proposed_commit, rejected_versions};
use crate::client::evidence::words;
use crate::client::excerpt::{REASON, start_of};
use crate::id::{EntryId, Oid};
use crate::repo::Ancestry;
use crate::wording::with_and;

/// How many slots before a decision are searched for withdrawn changes that it has carried.
const SLOTS_SEARCHED: usize = 32;

pub(super) fn add_remarks(tracer: &Tracer<'_>, sources: &mut [Source]) -> Result<()> {
    let session = tracer.session;
    let mut sightings = session.sighted()?;
    sightings.retain(|it| it.is_established && it.name == *tracer.name);
    let sightings = Vec::from_iter(sightings.iter().map(|it| {
        (
            it,
            it.commits(&session.loaded.tally, session.loaded.objects()),
        )
    }));
    let rejected = rejected_commits(tracer, sources);
    for Source {
        commit,
        cause,
        remarks,
        ..
    } in sources
    {
        let Some(cause) = cause else {
            continue;
        };
        match cause.way {
            Way::ByDate => remarks
                .push("a bypass, by date only: it is dated after the protection began".to_owned()),
            Way::Mirror => {
                remarks.push("it was pushed to the forge, and reviewed only afterwards".to_owned())
            }
            Way::AfterUnknownEnd => {
                remarks.push("it is not known where the protection ended".to_owned())
            }
            _ => {}
        }
        remarks.extend(cause.inherited_from.iter().map(words::inherited));
        if let Some(id) = cause.accepted_in()
            && let Some(ledger) = tracer.ledger_with(id)
        {
            remarks.extend(Acceptance::in_decision(&ledger.loaded.tally, id).map(|it| it.words()));
        }
        for (sighted, _) in sightings
            .iter()
            .filter(|(_, seen)| commit.is_some_and(|it| seen.contains(&it)))
        {
            remarks.push(format!(
                "{} saw it on {} WITHOUT A DECISION",
                with_and(sighted.witnesses()),
                tracer.name.short()
            ));
        }
        for (_, id) in rejected.iter().filter(|it| Some(it.0) == *commit) {
            for signed in rejections_of_version(&session.loaded.tally, *id) {
                remarks.push(format!(
                    "rejected by {} as change {}: {}",
                    signed.entry.member,
                    id.short(),
                    start_of(&signed.review.text, REASON)
                ));
            }
        }
    }
    Ok(())
}

/// Returns the commits among the sources that came in with a rejected change, each with that change.
fn rejected_commits(tracer: &Tracer<'_>, sources: &[Source]) -> Vec<(Oid, EntryId)> {
    let tally = &tracer.session.loaded.tally;
    let mut candidates = BTreeSet::from_iter(tally.unsettled().map(|it| it.id));
    for decision in sources.iter().filter_map(|it| it.cause.as_ref()?.decision) {
        let back =
            std::iter::successors(tally.proposal(decision), |it| tally.proposal(it.slot.base));
        candidates.extend(
            back.take(SLOTS_SEARCHED)
                .flat_map(|it| tally.rivals(&it.slot))
                .map(|it| it.id),
        );
    }
    let commits = sources.iter().filter_map(|it| it.commit).collect();
    let mut ancestry = Ancestry::new(tracer.session.loaded.objects());
    let mut found = Vec::new();
    for id in candidates {
        if !tally.is_decided(id)
            && let Some(change) = tally.ref_change(id)
            && change.name == *tracer.name
            && !change.rewrite
            && !rejections_of_version(tally, id).is_empty()
            && let Some((from, to)) = change.from.zip(change.to)
        {
            // A commit that cannot be read is not in the ref.
            let mut own = ancestry
                .new_among(&commits, to, Some(from))
                .unwrap_or_default();
            if !own.is_empty() && !matches!(ancestry.contains(tracer.value, to), Ok(true)) {
                own.clear();
            }
            // A tool's cherry-pick stands for the commit that was proposed.
            let copies = sources.iter().filter(|it| {
                it.change()
                    .is_some_and(|id| proposed_commit(tally, id) == Some(to))
            });
            own.extend(copies.filter_map(|it| it.commit));
            found.extend(own.into_iter().map(|commit| (commit, id)));
        }
    }
    if !found.is_empty() {
        let standing = rejected_versions(tally, &[]);
        found.retain(|(_, id)| standing.iter().any(|it| it.proposal.id == *id));
    }
    found
}
