//! Authors of a change: its proposer, and whoever proposed the same change before
//! (`ledger-spec/deciding.md`, "Earlier authors").

use super::renewal::is_plain_move;
use super::tally::{Proposal, Tally};
use crate::charter::DomainName;
use crate::id::{Digest, EntryId};
use crate::ledger::Place;
use crate::mutation::Mutation;

impl Tally {
    /// Returns the fault domain of the author, as the proposal's own charter has it. If the author
    /// has left before a renewal, the charter of the first version gives the domain. If the charter
    /// lists the account that opened a request, its member takes the author's place.
    pub(super) fn author_domain(&self, proposal: &Proposal) -> Option<&DomainName> {
        let author = if let Some(holder) = self.account_holder(proposal) {
            holder
        } else if Mutation::AuthorOfVersions.is_active() {
            &proposal.proposer
        } else {
            &proposal.author
        };
        let under = |charter| self.dag.charter(charter)?.charter.member(author);
        let member = under(proposal.charter)
            .or_else(|| under(self.proposal(self.first_version(proposal.id))?.charter))?;
        Some(&member.domain)
    }

    /// Returns whether a fault domain wrote a change: it proposed the change, now or earlier. The
    /// authors of a batch are those of its parts.
    pub fn is_written_by(&self, id: EntryId, domain: &DomainName) -> bool {
        self.parts_or_itself(id)
            .iter()
            .filter_map(|id| self.proposal(*id))
            .any(|change| {
                self.author_domain(change) == Some(domain)
                    || self.is_earlier_author(domain, change, None)
            })
    }

    /// Returns the names that a fault domain had before a charter, the latest first. A domain that is
    /// named after a member gets another name with each of her new keys.
    pub(super) fn earlier_domains(
        &self,
        charter: EntryId,
        domain: &DomainName,
    ) -> Vec<&DomainName> {
        let mut names: Vec<&DomainName> = Vec::new();
        let mut lineage = self.dag.lineage(charter).map(|(_, node)| &node.charter);
        let mut later = lineage.next();
        while let Some(after) = later
            && !after.removed().is_empty()
            && let Some(before) = lineage.next()
        {
            let name = names.last().copied().unwrap_or(domain);
            let mut domains = before.members().iter().map(|it| &it.domain);
            if before.member(name).is_none() {
                names.extend(domains.find(|old| after.renamed(before, old) == Some(name)));
            }
            later = Some(before);
        }
        names
    }

    /// Notes that the proposer's fault domain has proposed this change.
    pub(super) fn record_author(&mut self, proposal: &Proposal) {
        let Some(change) = self.content(proposal).as_ref_change() else {
            return;
        };
        let is_empty = change.change == Digest::of(b"");
        let is_own_work =
            !change.is_renewal_or_batch() && self.named_request_of(proposal).is_none();
        if is_empty || !is_plain_move(change) || !is_own_work {
            return;
        }
        let Some(domain) = self.author_domain(proposal) else {
            return;
        };
        let key = (change.change, domain.clone());
        let places = self.authors.or_default(key);
        // Whoever knows the new proposal also knows the earlier one.
        if !self.dag.knows(proposal.place, places, |_| true) {
            self.dag.mark(places, proposal.place, proposal.place);
        }
    }

    /// Returns whether the statement at `at` knows an earlier proposal of the same change from this
    /// fault domain. If `at` is `None`, all proposals are known.
    pub(super) fn is_earlier_author(
        &self,
        domain: &DomainName,
        proposal: &Proposal,
        at: Option<Place>,
    ) -> bool {
        let id = self.first_version(proposal.id);
        let (Some(first), Some(change)) = (self.proposal(id), self.ref_change(id)) else {
            return false;
        };
        if change.is_batch() {
            return false;
        }
        let Some(places) = self.authors.get(&(change.change, domain.clone())) else {
            return false;
        };
        let is_earlier = |other: &Place| !self.dag.reaches(first.place.entry, other.entry);
        match at {
            Some(at) => self.dag.knows(at, places, is_earlier),
            None => places.iter().any(is_earlier),
        }
    }
}
