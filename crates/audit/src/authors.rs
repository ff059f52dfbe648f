//! Who wrote a change (`ledger-spec/records.md`, section 6).

use std::collections::BTreeSet;

use git_quorum_core::charter::{DomainName, Member, MemberName};
use git_quorum_core::consensus::{Proposal, Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Ancestry, Objects, RepoError, if_usable};

use super::grounds::judging_charter;
use super::people_changes::{base_and_proposed, former_name};

/// The authors of one change.
#[derive(Clone, Copy)]
pub struct Authors<'a> {
    pub tally: &'a Tally,
    pub change: EntryId,
    /// The result of [`sources`]. Without it, these are the authors that the tally knows.
    pub sources: &'a [EntryId],
}

impl<'a> Authors<'a> {
    /// Returns whether a member is in a fault domain that wrote the change, with any of her keys.
    pub fn include(&self, member: &Member) -> bool {
        let domains = domains_of(self.tally, member);
        let mut proposals = self.sources.iter().chain([&self.change]);
        proposals.any(|id| domains.iter().any(|it| self.tally.is_written_by(*id, it)))
    }

    /// Names the authors other than the proposer. The tally knows only their fault domains.
    pub fn besides_proposer(&self) -> BTreeSet<MemberName> {
        let tally = self.tally;
        let sources = self.sources.iter().filter_map(|id| tally.proposal(*id));
        let mut names = BTreeSet::from_iter(sources.map(|it| it.author.clone()));
        let Some(node) = tally.dag().charter(judging_charter(tally, self.change)) else {
            return names;
        };
        for domain in node.charter.members().iter().map(|it| &it.domain) {
            if tally.is_written_by(self.change, domain) {
                names.insert(domain.clone());
            }
        }
        for domain in self.domains_of_proposer() {
            names.remove(domain);
        }
        names
    }

    /// Also returns the proposer's names.
    fn domains_of_proposer(&self) -> Vec<&'a DomainName> {
        let tally = self.tally;
        if let Some(first) = tally.proposal(tally.first_version(self.change))
            && let Some(node) = tally.dag().charter(first.charter)
            && let Some(member) = node.charter.member(&first.author)
        {
            return [domains_of(tally, member), vec![&member.name]].concat();
        }
        Vec::new()
    }
}

/// Returns the names of a member's fault domain. A domain that is named after her gets another name
/// with each new key, so this has those of her earlier and later keys.
fn domains_of<'a>(tally: &'a Tally, member: &'a Member) -> Vec<&'a DomainName> {
    let mut latest_first = Vec::new();
    for (id, _) in tally.dag().lineage(tally.charter_in_force()) {
        latest_first.extend(base_and_proposed(tally, id));
    }
    let mut domain = &member.domain;
    for (before, after) in &latest_first {
        domain = former_name(before, after, domain).unwrap_or(domain);
    }
    let mut domains = vec![domain];
    for (before, after) in latest_first.iter().rev() {
        if let Some(new) = after.renamed(before, domain) {
            domains.push(new);
            domain = new;
        }
    }
    domains
}

/// Returns the earlier proposals of other members whose commits a change lets in.
///
/// The list is empty if the commits are not here. The comparison of the decision reports that.
pub fn sources(tally: &Tally, objects: &Objects, id: EntryId) -> Result<Vec<EntryId>, RepoError> {
    let Some(first) = tally.proposal(tally.first_version(id)) else {
        return Ok(Vec::new());
    };
    Ok(if_usable(find_sources(tally, objects, first))?.unwrap_or_default())
}

fn find_sources(
    tally: &Tally,
    objects: &Objects,
    first: &Proposal,
) -> Result<Vec<EntryId>, RepoError> {
    let Some(change) = tally.ref_change(first.id) else {
        return Ok(Vec::new());
    };
    let Some(to) = change.to else {
        return Ok(Vec::new());
    };
    if first.is_for_forge() || objects.names_blob_or_tree(to) {
        return Ok(Vec::new());
    }
    let base = match change.from {
        Some(from) => Some(from),
        None => decided_values(tally, first).first().copied(),
    };
    let mut ancestry = Ancestry::new(objects);
    let (commits, _) = ancestry.latest_new(to, base, usize::MAX)?;
    let mut found = Vec::new();
    for commit in commits {
        let earlier = tally.proposals_of(Some(commit));
        let own = earlier.filter(|it| may_be_source(tally, it, first));
        found.extend(own.map(|it| (commit, it.id)));
    }
    if found.is_empty() {
        return Ok(Vec::new());
    }
    let mut new = BTreeSet::from_iter(found.iter().map(|(commit, _)| *commit));
    for value in decided_values(tally, first) {
        let old = if_usable(ancestry.new_among(&new, value, None))?;
        new = &new - &old.unwrap_or_default();
    }
    found.retain(|(commit, _)| new.contains(commit));
    Ok(found.into_iter().map(|(_, id)| id).collect())
}

/// Whoever proposes a tag, a rollback, a renewal or a batch does not claim its commit as her work.
fn may_be_source(tally: &Tally, earlier: &Proposal, first: &Proposal) -> bool {
    let is_own_work = tally
        .ref_change(earlier.id)
        .is_some_and(|it| it.from.is_some() && !it.rewrite && !it.is_renewal_or_batch());
    is_own_work
        && earlier.author != first.author
        && !earlier.is_for_forge()
        && !tally.was_decided(earlier.id)
        && !tally.dag().reaches(first.place.entry, earlier.place.entry)
}

/// Returns for each protected branch the last decided value whose proposal `first` knows.
fn decided_values(tally: &Tally, first: &Proposal) -> Vec<Oid> {
    let mut values = Vec::new();
    for name in tally.proposed_refs() {
        if name.as_str().starts_with("refs/heads/")
            && let Some(mut decisions) = tally.decisions_back(&Subject::Ref(name.clone()))
            && let Some(last) = decisions.find(|it| {
                it.id != first.id && tally.dag().reaches(it.place.entry, first.place.entry)
            })
        {
            values.extend(tally.ref_change(last.id).and_then(|it| it.to));
        }
    }
    values
}
