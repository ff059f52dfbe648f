//! Finds the observation of a merge that counts (`ledger-spec/records.md`, section 1).

use std::collections::{BTreeSet, HashMap};

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Entry, EntryIndex};
use git_quorum_forge_types::Account;

use crate::changes::messages::notice_format::Observation;
use crate::session::witnesses::Witnesses;

/// Observations by the commits of their merges.
pub(super) type Observations = HashMap<Oid, Observed>;

/// What the witnesses establish about one merge.
pub(super) struct Observed {
    pub proposal: EntryId,
    pub seen: Observation,
    /// The entries in which they report it.
    pub entries: Vec<EntryIndex>,
}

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
fn believed(tally: &Tally, mut signed: Vec<SignedObservation<'_>>) -> Option<Observed> {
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
) -> Option<Observed> {
    let (number, head) = confirmed(witnesses, signed, |it| Some((it.seen.number, it.seen.head)))?;
    let of_request = signed
        .iter()
        .map(|it| it.proposal)
        .find(|id| tally.request_of(*id).is_some_and(|it| it.number == number));
    let proposal = confirmed(witnesses, signed, |it| Some(it.proposal)).or(of_request)?;
    let (reviews, omitted) = confirmed(witnesses, signed, |it| {
        Some((it.seen.reviews.clone()?, it.seen.omitted))
    })
    .unzip();
    let seen = Observation {
        number,
        url: confirmed(witnesses, signed, |it| Some(it.seen.url.clone())).unwrap_or_default(),
        author: account(witnesses, signed, |it| Some(&it.author))?,
        branch: confirmed(witnesses, signed, |it| it.seen.branch.clone()),
        head,
        commit: signed.first()?.seen.commit,
        merged_by: account(witnesses, signed, |it| it.merged_by.as_ref()),
        reviews,
        omitted: omitted.unwrap_or(0),
    };
    let entries = signed
        .iter()
        .filter_map(|it| tally.dag().find(it.entry.id))
        .collect();
    Some(Observed {
        proposal,
        seen,
        entries,
    })
}

/// Confirms an account by its id, because its login can change between two witnesses' polls.
fn account(
    witnesses: &Witnesses<'_>,
    signed: &[SignedObservation<'_>],
    field: fn(&Observation) -> Option<&Account>,
) -> Option<Account> {
    if let Some(account) = confirmed(witnesses, signed, |it| field(&it.seen).cloned()) {
        return Some(account);
    }
    let id = confirmed(witnesses, signed, |it| Some(field(&it.seen)?.id.clone()))?;
    let login = format!("account {id}");
    Some(Account { id, login })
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
