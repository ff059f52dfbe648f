//! Verdicts on proposals and judgements (`ledger-spec/deciding.md`, section 2). Each check reads only
//! the statement, its entry's charter, and the ancestors of the statement. So later entries change no
//! verdict. The rules for votes are in `vote.rs`.

use super::discount::Discount;
use super::forge;
use super::slot::Slot;
use super::tally::{Proposal, Tally};
use super::weakened::unless_mutated;
use crate::charter::{Charter, ProposedCharter};
use crate::id::EntryId;
use crate::ledger::{
    CharterProposal, CheckReport, Content, Place, RefProposal, Statement, Verdict,
};

impl Tally {
    /// Returns the valid proposal with this id, if it is among the ancestors of `at`. Returns
    /// UNKNOWN_PROPOSAL otherwise.
    pub(super) fn known_proposal(&self, id: EntryId, at: Place) -> Result<&Proposal, Discount> {
        match self.proposal(id) {
            Some(proposal) if self.dag.precedes(proposal.place, at) => Ok(proposal),
            _ => Err(Discount::UnknownProposal(id)),
        }
    }

    /// Returns whether the charter is decided among the ancestors of `at`.
    pub(super) fn is_decided_at(&self, charter: EntryId, at: Place) -> bool {
        charter == self.dag.ledger() || self.decided_before(charter, at)
    }

    /// Returns the charter with this id, if it is decided among the ancestors of `at`. Returns
    /// CHARTER_NOT_DECIDED otherwise.
    pub(super) fn electorate(&self, charter: EntryId, at: Place) -> Result<&Charter, Discount> {
        match self.dag.charter(charter) {
            Some(node) if self.is_decided_at(charter, at) => Ok(&node.charter),
            _ => Err(Discount::CharterNotDecided),
        }
    }

    pub(super) fn judge_proposal(&self, at: Place) -> Result<Proposal, Discount> {
        let entry = self.dag.entry(at.entry);
        let electorate = self.electorate(entry.charter, at)?;
        let Some(content) = entry.statements.first().and_then(Statement::content) else {
            return Err(Discount::UnknownProposal(entry.id));
        };
        let mut slot = Slot::of(content);
        if let Some(answer) = content.as_answer() {
            self.check_question(answer.question, at)?;
        }
        let root = self
            .root(entry.charter, &slot.subject)
            .ok_or(Discount::NotProtected)?;
        let mut ground = None;
        match content {
            Content::Ref(change) if electorate.forge().branch(&change.name).is_some() => {
                forge::check_base(change, root)?;
                self.check_cited_answers(change, at)?;
                unless_mutated(check_answer_is_cited(electorate, change))?;
                forge::check_is_first_version(change)?;
                slot.base = entry.id;
            }
            Content::Ref(change) => {
                match self.check_chain(&slot, root, at) {
                    Err(Discount::BaseNotDecided) => {
                        ground = Some(self.check_stacked(electorate, change, root, at)?);
                        slot.base = entry.id;
                    }
                    verdict => verdict?,
                }
                self.check_cited_answers(change, at)?;
                unless_mutated(check_answer_is_cited(electorate, change))?;
                unless_mutated(self.check_renewal(change, (&slot, root), at))?;
                unless_mutated(self.check_batch(change, (&slot, root), at))?;
            }
            Content::Answer(_) => self.check_chain(&slot, root, at)?,
            Content::Charter(change) => check_charter_proposal(electorate, change)?,
        }
        let renewed = content
            .as_ref_change()
            .and_then(|change| self.proposal(change.renews?));
        let first_slot = Slot {
            subject: slot.subject.clone(),
            base: ground.unwrap_or(slot.base),
        };
        Ok(Proposal {
            id: entry.id,
            proposer: entry.member.clone(),
            author: renewed
                .map_or(&entry.member, |first| &first.proposer)
                .clone(),
            charter: entry.charter,
            root,
            ground,
            height: self.height(&first_slot),
            changes_before: self.changes_up_to(first_slot.base),
            slot,
            place: at,
        })
    }

    /// Checks that the base of a proposal is the root of its chain, or a decision of the same
    /// chain.
    fn check_chain(&self, slot: &Slot, root: EntryId, at: Place) -> Result<(), Discount> {
        if slot.base == root {
            return Ok(());
        }
        let base = self
            .known_proposal(slot.base, at)
            .map_err(|_| Discount::WrongBase)?;
        if base.slot.subject != slot.subject || base.root != root {
            return Err(Discount::WrongBase);
        }
        if !self.decided_before(base.id, at) {
            return Err(Discount::BaseNotDecided);
        }
        Ok(())
    }

    /// Checks a question.
    pub(super) fn judge_question(&self, at: Place) -> Result<(), Discount> {
        let charter = self.dag.entry(at.entry).charter;
        self.electorate(charter, at).map(|_| ())
    }

    /// Checks a withdrawal. Only the proposer or the author may withdraw a proposal.
    pub(super) fn judge_withdrawal(&self, proposal: EntryId, at: Place) -> Result<(), Discount> {
        let entry = self.dag.entry(at.entry);
        self.electorate(entry.charter, at)?;
        let proposed = self.known_proposal(proposal, at)?;
        if proposed.proposer != entry.member && proposed.author != entry.member {
            return Err(Discount::NotTheProposer);
        }
        Ok(())
    }

    /// Checks a review or comment: its charter is decided, and its proposal is valid and known.
    pub(super) fn judge_review(&self, proposal: EntryId, at: Place) -> Result<(), Discount> {
        self.electorate(self.dag.entry(at.entry).charter, at)?;
        self.known_proposal(proposal, at).map(|_| ())
    }

    /// Checks an override or overruling: its entry approves the same proposal before it.
    pub(super) fn judge_amendment(&self, proposal: EntryId, at: Place) -> Result<(), Discount> {
        self.judge_review(proposal, at)?;
        for statement in self
            .dag
            .entry(at.entry)
            .statements
            .iter()
            .take(at.statement)
        {
            if let Statement::Review(review) = statement
                && review.proposal == proposal
                && review.verdict == Verdict::Approve
            {
                return Ok(());
            }
        }
        Err(Discount::NoApproval)
    }

    /// Checks an override: it follows an approval, and its member holds `override`.
    pub(super) fn judge_override(&self, proposal: EntryId, at: Place) -> Result<(), Discount> {
        self.judge_amendment(proposal, at)?;
        let entry = self.dag.entry(at.entry);
        if self
            .electorate(entry.charter, at)?
            .may_override(&entry.member)
        {
            Ok(())
        } else {
            Err(Discount::NotAnOverrider)
        }
    }

    /// Checks what an approval needs beyond a review: it counts for the quorum, the approval rule or
    /// a requirement that the proposal touches, or its member holds `override`.
    pub(super) fn judge_approval(&self, proposal: EntryId, at: Place) -> Result<(), Discount> {
        let entry = self.dag.entry(at.entry);
        let electorate = self.electorate(entry.charter, at)?;
        let proposed = self.known_proposal(proposal, at)?;
        let member = electorate
            .member(&entry.member)
            .ok_or(Discount::NotAVoter)?;
        let Some(conditions) = self.conditions(entry.charter, proposed) else {
            return Err(Discount::CharterNotDecided);
        };
        if conditions.counts_for_threshold(member)
            || conditions.counts_for_requirement(member)
            || electorate.policy().may_override(member)
        {
            return Ok(());
        }
        if conditions.threshold().is_held_by(member) {
            Err(Discount::OwnApproval)
        } else {
            Err(Discount::NotAVoter)
        }
    }

    /// Checks a report on a check: the charter has the check, and the member may report on it.
    pub(super) fn judge_check(&self, report: &CheckReport, at: Place) -> Result<(), Discount> {
        let entry = self.dag.entry(at.entry);
        let electorate = self.electorate(entry.charter, at)?;
        let proposed = self.known_proposal(report.proposal, at)?;
        let member = electorate.member(&entry.member);
        let conditions = self.conditions(entry.charter, proposed);
        match (member, conditions) {
            (Some(member), Some(conditions)) if conditions.may_report(member, &report.name) => {
                Ok(())
            }
            _ => Err(Discount::NotAReporter),
        }
    }
}

/// Checks that a change cites an answer if a requirement that it touches asks for one.
fn check_answer_is_cited(electorate: &Charter, change: &RefProposal) -> Result<(), Discount> {
    if change.is_batch() || !change.because.is_empty() {
        return Ok(());
    }
    let mut asking = electorate.workflow().asking_for_answer();
    match asking.find(|name| change.touches.contains(name)) {
        Some(name) => Err(Discount::NoAnswerCited(name.clone())),
        None => Ok(()),
    }
}

/// Checks that a proposed charter may follow the charter under which it is proposed. A charter of a
/// newer format version is not checked: a program of the entry's version could not check it.
fn check_charter_proposal(electorate: &Charter, change: &CharterProposal) -> Result<(), Discount> {
    if let ProposedCharter::Known(next) = &change.charter
        && next.version() <= electorate.version()
    {
        next.check_follows(electorate)
            .map_err(Discount::NotASuccessor)?;
    }
    Ok(())
}
