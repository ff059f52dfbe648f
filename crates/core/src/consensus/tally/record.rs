//! Judges the statements of new entries, and records them with their verdicts.

use std::collections::BTreeSet;

use super::Tally;
use super::decisions::precommits_of;
use super::items::{Discounted, Vote};
use crate::charter::MemberName;
use crate::consensus::discount::Discount;
use crate::consensus::slot::{Slot, Subject};
use crate::consensus::stances::{Rank, Stance};
use crate::id::{EntryId, Oid};
use crate::ledger::{
    CheckReport, Dag, EntryIndex, ParsedEntry, Payload, Phase, Place, Precommit, Reject, Review,
    Statement, Verdict, VoteStatement,
};
use crate::mutation::Mutation;

/// Whether the agreement signatures of an entry's precommits are already checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::consensus) enum Signatures {
    /// The signatures are not checked yet.
    Unchecked,
    /// The signatures were checked before, and they verify.
    Good,
}

impl Tally {
    /// Returns the tally of a ledger that contains only its genesis.
    pub fn found(genesis: ParsedEntry, oid: Oid) -> Result<Self, Reject> {
        Ok(Self::empty(Dag::found(genesis, oid)?))
    }

    /// Checks the signature of an entry, inserts the entry and judges its statements. The parents
    /// must be inserted before. An entry that is already inserted is not judged again.
    pub fn insert(&mut self, parsed: ParsedEntry, oid: Oid) -> Result<EntryIndex, Reject> {
        let before = self.dag.entries().len();
        let index = self.dag.insert(parsed, oid)?;
        self.source = None;
        if self.dag.entries().len() > before {
            self.judge_entry(index, Signatures::Unchecked);
        }
        Ok(index)
    }

    /// Inserts and judges an entry whose signatures were checked before.
    ///
    /// Both the signature of the entry and those of its precommits must have verified. The result
    /// of these checks depends only on the entry's bytes and the ancestors that they name.
    pub fn insert_checked(&mut self, parsed: ParsedEntry, oid: Oid) -> Result<EntryIndex, Reject> {
        let before = self.dag.entries().len();
        let index = self.dag.insert_checked(parsed, oid)?;
        self.source = None;
        if self.dag.entries().len() > before {
            self.judge_entry(index, Signatures::Good);
        }
        Ok(index)
    }

    /// Inserts an unsigned entry (see [`Dag::draft`]). Judges none of its statements.
    pub(in crate::consensus) fn draft(
        &mut self,
        payload: Payload,
        parents: &[EntryIndex],
    ) -> EntryIndex {
        self.source = None;
        self.dag.draft(payload, parents)
    }

    fn judge_entry(&mut self, entry: EntryIndex, signatures: Signatures) {
        for statement in 0..self.dag.entry(entry).statements.len() {
            let place = Place { entry, statement };
            if let Err(discount) = self.record(place, signatures) {
                self.discounted.push(Discounted { place, discount });
            }
        }
    }

    /// Judges the statement at a place and records it. Returns an error if the statement does not
    /// count.
    pub(in crate::consensus) fn record(
        &mut self,
        place: Place,
        signatures: Signatures,
    ) -> Result<(), Discount> {
        let entry = self.dag.entry(place.entry);
        let Some(statement) = entry.statements.get(place.statement).cloned() else {
            return Ok(());
        };
        if let (Some(proposal), None) = (statement.proposal(), statement.vote()) {
            self.record_mention(proposal, place.entry);
        }
        match statement {
            Statement::Propose(_) | Statement::ProposeCharter(_) | Statement::ProposeAnswer(_) => {
                self.record_proposal(place)
            }
            Statement::Ask(_) => self.record_question(place),
            Statement::Review(review) => self.record_review(&review, place),
            Statement::Check(report) => self.record_check(&report, place),
            Statement::Comment(comment) => {
                self.judge_review(comment.proposal, place)?;
                self.comments.or_default(comment.proposal).push(place);
                Ok(())
            }
            Statement::Override(statement) => {
                self.judge_override(statement.proposal, place)?;
                let first = self.first_version(statement.proposal);
                self.overrides.or_default(first).push(place);
                Ok(())
            }
            Statement::Overrule(statement) => {
                self.judge_amendment(statement.proposal, place)?;
                let first = self.first_version(statement.proposal);
                self.overrulings.or_default(first).push(place);
                Ok(())
            }
            Statement::Withdraw(withdraw) => self.record_withdrawal(withdraw.proposal, place),
            Statement::Forge(statement) => self.record_forge_statement(&statement, place),
            Statement::Prevote(vote) => {
                let verdict = self.judge_prevote(&vote, place);
                self.record_vote(place, verdict)
            }
            Statement::Precommit(vote) => {
                let verdict = self.judge_signed_precommit(&vote, place, signatures);
                self.record_vote(place, verdict)
            }
        }
    }

    fn record_proposal(&mut self, place: Place) -> Result<(), Discount> {
        let proposal = self.judge_proposal(place)?;
        self.by_slot
            .or_default(proposal.slot.clone())
            .insert(proposal.id);
        let change = self.content(&proposal).as_ref_change();
        let renewed = change.and_then(|change| change.renews);
        let parts = change.map_or_else(Vec::new, |change| change.carries.clone());
        if let Some(first) = renewed {
            self.renewals.or_default(first).insert(proposal.id);
        }
        for part in parts {
            self.batches.or_default(part).insert(proposal.id);
        }
        let (id, seq) = (proposal.id, self.dag.entry(place.entry).seq);
        let key = (proposal.proposer.clone(), seq, id);
        self.by_proposer.insert(key, ());
        self.record_author(&proposal);
        let is_for_forge = proposal.is_for_forge();
        self.proposals.insert(id, proposal);
        if is_for_forge {
            self.record_forge_proposal(id);
        }
        self.index_content(id);
        self.add_unsettled(id);
        Ok(())
    }

    fn record_question(&mut self, place: Place) -> Result<(), Discount> {
        self.judge_question(place)?;
        self.questions.insert(self.dag.entry(place.entry).id, place);
        Ok(())
    }

    fn record_withdrawal(&mut self, proposal: EntryId, place: Place) -> Result<(), Discount> {
        self.judge_withdrawal(proposal, place)?;
        let author = self.proposal(proposal).map(|it| &it.author);
        if author != Some(&self.dag.entry(place.entry).member)
            && !Mutation::AuthorsWithdrawal.is_active()
        {
            self.abandoned.insert(proposal, ());
            return Ok(());
        }
        let withdrawals = self.withdrawals.or_default(proposal);
        // Whoever knows the new one also knows the earlier one.
        if !self.dag.knows(place, withdrawals, |_| true) {
            self.dag.mark(withdrawals, place, place);
        }
        self.settle_versions(proposal);
        Ok(())
    }

    fn record_review(&mut self, review: &Review, place: Place) -> Result<(), Discount> {
        let proposal = review.proposal;
        self.judge_review(proposal, place)?;
        self.record_stance(review, place);
        if review.verdict == Verdict::Reject {
            self.index_rejected(proposal);
            if let Some(change) = self.key_of_change(proposal) {
                let first = self.first_version(proposal);
                self.rejected.or_default(change).insert(first);
            }
        }
        if review.verdict == Verdict::Approve {
            self.judge_approval(proposal, place)?;
            let entry = self.dag.entry(place.entry);
            let (member, charter) = (entry.member.clone(), entry.charter);
            self.approvals
                .or_default((charter, proposal))
                .add(&self.dag, member, proposal, place);
        }
        Ok(())
    }

    fn record_mention(&mut self, proposal: EntryId, entry: EntryIndex) {
        let entries = self.mentions.or_default(proposal);
        if entries.last() != Some(&entry) {
            entries.push(entry);
        }
    }

    fn record_check(&mut self, report: &CheckReport, place: Place) -> Result<(), Discount> {
        self.judge_check(report, place)?;
        let entry = self.dag.entry(place.entry);
        let (member, charter) = (entry.member.clone(), entry.charter);
        let stance = Stance {
            rank: self.rank(place),
            value: report.passed,
        };
        let reports = self.checks.or_default(report.proposal);
        let stances = reports.entry((report.name.clone(), member.clone()));
        stances.or_default().add(stance);
        if report.passed {
            let passes = self.passes.or_default((charter, report.proposal));
            let casts = passes.entry(report.name.clone()).or_default();
            casts.add(&self.dag, member, report.proposal, place);
        }
        Ok(())
    }

    /// Returns the position of a statement in the lane of its member.
    pub(in crate::consensus) fn rank(&self, place: Place) -> Rank {
        let entry = self.dag.entry(place.entry);
        (entry.seq, entry.id, place.statement)
    }

    fn record_stance(&mut self, review: &Review, place: Place) {
        let stance = Stance {
            rank: self.rank(place),
            value: review.verdict,
        };
        let member = self.dag.entry(place.entry).member.clone();
        let reviews = self.reviews.or_default(review.proposal);
        reviews.entry(member).or_default().add(stance);
    }

    /// Judges a precommit, together with its agreement signature unless that was checked before.
    fn judge_signed_precommit(
        &self,
        vote: &Precommit,
        place: Place,
        signatures: Signatures,
    ) -> Result<(), Discount> {
        self.judge_precommit(vote.proposal, vote.round, place)?;
        match signatures {
            Signatures::Good => Ok(()),
            Signatures::Unchecked => self.check_agreement_signature(vote, place),
        }
    }

    /// Records the vote at a place, together with its verdict. Returns the verdict.
    fn record_vote(&mut self, place: Place, verdict: Result<(), Discount>) -> Result<(), Discount> {
        let entry = self.dag.entry(place.entry);
        let (member, charter) = (entry.member.clone(), entry.charter);
        let statement = entry.statements.get(place.statement);
        let Some(VoteStatement {
            phase,
            round,
            proposal,
        }) = statement.and_then(Statement::vote)
        else {
            return verdict;
        };
        // A vote for an unknown proposal has no slot. It can neither count nor convict by a pair.
        let Ok(slot) = self.known_proposal(proposal, place).map(|p| p.slot.clone()) else {
            return verdict;
        };
        let vote = Vote {
            phase,
            round,
            proposal,
            place,
            counts: verdict.is_ok(),
        };
        self.record_cast((member.clone(), charter, slot.clone()), vote);
        verdict?;
        let ballot = self
            .ballots
            .or_default(slot.clone())
            .entry(charter)
            .or_default();
        let votes = ballot.entry(round).or_default();
        match phase {
            Phase::Prevote => votes.prevotes.add(&self.dag, member, proposal, place),
            Phase::Precommit => {
                votes.precommits.add(&self.dag, member, proposal, place);
                let all = precommits_of(ballot, round).flat_map(|casts| casts.supporters(proposal));
                let precommitted = all.collect::<BTreeSet<_>>().len();
                if precommitted >= self.quorum(charter) {
                    self.sources.or_default(proposal).insert((charter, round));
                    self.record_decision(slot, proposal);
                }
            }
        }
        if self.is_for_forge(proposal) {
            self.record_forge_vote(proposal);
        }
        Ok(())
    }

    /// Records a vote of this member, charter and slot, whether or not it counts. Notes whether the
    /// votes can convict the member.
    fn record_cast(&mut self, key: (MemberName, EntryId, Slot), vote: Vote) {
        let (member, charter, slot) = &key;
        let is_change = *slot == change_of(*charter);
        if is_change && vote.phase == Phase::Precommit {
            // The precommit knows every earlier vote of the member, unless the lane is forked.
            if self.dag.tips(member).len() > 1 {
                self.suspect_all(member, *charter);
            }
            self.record_change(member, *charter, vote.place);
        }
        // An earlier precommit of a change does not know this vote.
        let is_after_change = !is_change && self.changes.contains_key(&(member.clone(), *charter));
        let votes = self.cast.or_default(key.clone());
        let is_for_another = votes
            .first()
            .is_some_and(|first| first.proposal != vote.proposal);
        votes.push(vote);
        if (is_after_change || is_for_another) && !self.suspects.contains_key(&key) {
            self.suspects.insert(key, ());
        }
    }

    /// Notes that the votes of a member under a charter can convict, in whatever slot.
    fn suspect_all(&mut self, member: &MemberName, charter: EntryId) {
        let first = (member.clone(), charter, change_of(EntryId::LOWEST));
        let of_member: Vec<_> = self
            .cast
            .iter_from(&first)
            .map(|(key, _)| key.clone())
            .take_while(|(name, under, _)| name == member && *under == charter)
            .collect();
        for key in of_member {
            self.suspects.insert(key, ());
        }
    }

    fn record_change(&mut self, member: &MemberName, charter: EntryId, place: Place) {
        let places = self.changes.or_default((member.clone(), charter));
        if !self.dag.knows(place, places, |()| true) {
            self.dag.mark(places, place, ());
        }
    }

    fn record_decision(&mut self, slot: Slot, proposal: EntryId) {
        let Some(root) = self.proposals.get(&proposal).map(|p| p.root) else {
            return;
        };
        let decided = self.decided.or_default(slot.clone());
        if !decided.insert(proposal) {
            return;
        }
        let is_alone = decided.len() == 1;
        let rivals: Vec<_> = self
            .by_slot
            .get(&slot)
            .into_iter()
            .flatten()
            .copied()
            .collect();
        for rival in rivals {
            self.settle(rival);
        }
        for change in self.parts_or_itself(proposal) {
            self.settle_versions(change);
        }
        if self.is_for_forge(proposal) {
            return;
        }
        let chain = (slot.subject.clone(), root);
        let next = self.next_in(slot.subject.clone(), root);
        if is_alone {
            let end = self.advanced(next.clone());
            self.record_values(root, &next, &end);
            self.heads.insert(chain, end.base);
            self.settle_left_behind(self.height(&next)..self.height(&end));
            return;
        }
        if self.behind(next).any(|p| p.slot == slot) {
            // The chain ends before the broken slot.
            self.heads.insert(chain, slot.base);
        }
        self.broken.insert(slot);
    }

    /// Follows the chain from this slot, as long as a slot has exactly one decision. Returns the
    /// slot at which the chain ends.
    fn advanced(&self, mut slot: Slot) -> Slot {
        while let Some(only) = self
            .decided
            .get(&slot)
            .filter(|all| all.len() == 1)
            .and_then(BTreeSet::first)
        {
            slot.base = *only;
        }
        slot
    }
}

/// Returns the slot of the changes of a charter.
pub(in crate::consensus) fn change_of(charter: EntryId) -> Slot {
    Slot {
        subject: Subject::Charter,
        base: charter,
    }
}
