//! Finds the observation of a merge that counts (`ledger-spec/records.md`, section 1).

use std::collections::{BTreeSet, HashMap};

use crate::client::changes::notice_format::Observation;
use crate::client::session::witnesses::Witnesses;
use crate::consensus::Tally;
use crate::id::{EntryId, Oid};
use crate::ledger::Entry;

/// Observations by the commits of their merges, each with the proposal that it is about.
pub(super) type Observations = HashMap<Oid, (EntryId, Observation)>;

struct SignedObservation<'a> {
    entry: &'a Entry,
    proposal: EntryId,
    seen: Observation,
}

pub(super) fn observations_on(
    tally: &Tally,
    proposals: impl IntoIterator<Item = EntryId>,
) -> Observations {
    let mut by_commit: HashMap<Oid, Vec<_>> = HashMap::new();
    for proposal in proposals {
        for (entry, seen) in Observation::all_on(tally, proposal) {
            if Witnesses::under(tally, entry.charter).include(&entry.member) {
                let signed = SignedObservation {
                    entry,
                    proposal,
                    seen,
                };
                by_commit
                    .entry(signed.seen.commit)
                    .or_default()
                    .push(signed);
            }
        }
    }
    by_commit
        .into_iter()
        .filter_map(|(commit, signed)| Some((commit, believed(tally, signed)?)))
        .collect()
}

/// Returns what the observations of one commit establish.
fn believed(
    tally: &Tally,
    mut signed: Vec<SignedObservation<'_>>,
) -> Option<(EntryId, Observation)> {
    signed.sort_by_key(|it| (it.entry.seq, it.entry.id, it.proposal));
    let mut heard = BTreeSet::new();
    signed.retain(|it| heard.insert(&it.entry.member));
    let mut charters = Vec::from_iter(
        signed
            .iter()
            .map(|it| Witnesses::under(tally, it.entry.charter)),
    );
    // The first machine must not outweigh the others with the charter in which it was alone.
    charters.sort_by_key(|it| it.machines.is_empty());
    charters.iter().find_map(|it| combined(tally, it, &signed))
}

/// Confirms each fact by itself, because honest witnesses look at different times.
fn combined(
    tally: &Tally,
    witnesses: &Witnesses<'_>,
    signed: &[SignedObservation<'_>],
) -> Option<(EntryId, Observation)> {
    let (number, author, head) = confirmed(witnesses, signed, |it| {
        Some((it.seen.number, it.seen.author.clone(), it.seen.head))
    })?;
    let of_request = signed
        .iter()
        .map(|it| it.proposal)
        .find(|id| tally.request_of(*id).is_some_and(|it| it.number == number));
    let proposal = confirmed(witnesses, signed, |it| Some(it.proposal)).or(of_request)?;
    let (reviews, omitted) = confirmed(witnesses, signed, |it| {
        Some((it.seen.reviews.clone()?, it.seen.omitted))
    })
    .unzip();
    let observation = Observation {
        number,
        url: confirmed(witnesses, signed, |it| Some(it.seen.url.clone())).unwrap_or_default(),
        author,
        head,
        commit: signed.first()?.seen.commit,
        merged_by: confirmed(witnesses, signed, |it| it.seen.merged_by.clone()),
        reviews,
        omitted: omitted.unwrap_or(0),
    };
    Some((proposal, observation))
}

/// `fact` returns `None` if a witness could not read it.
fn confirmed<T: PartialEq>(
    witnesses: &Witnesses<'_>,
    signed: &[SignedObservation<'_>],
    fact: impl Fn(&SignedObservation<'_>) -> Option<T>,
) -> Option<T> {
    let claims = signed
        .iter()
        .filter_map(|it| Some((&it.entry.member, fact(it)?)));
    witnesses.confirmed(claims).into_iter().next()
}
