//! Sentences for reason codes: why a statement does not count, and what was found.

use git_quorum_core::consensus::{Discount, DiscountReason};

use super::names::counted;

/// Returns the meaning of a reason as a part of a sentence, with no capital letter and no full
/// stop.
pub fn discount_reason(reason: DiscountReason) -> &'static str {
    use DiscountReason as Code;
    match reason {
        Code::CharterNotDecided => "the entry's charter is not decided among its ancestors",
        Code::NotProtected => "the charter does not protect the ref, or protects it anew",
        Code::WrongBase => {
            "the base is neither a decision about the same subject nor where its chain starts"
        }
        Code::UnknownQuestion => "no such question among the entry's ancestors",
        Code::AnswerNotDecided => {
            "an answer that the proposal rests on is not decided among the entry's ancestors"
        }
        Code::NoAnswerCited => {
            "a requirement asks for a decided answer, and the proposal cites none"
        }
        Code::BaseNotDecided => "the base is not decided among the entry's ancestors",
        Code::NotARenewal => {
            "it is not the same change on a later decision, or the charter carries nothing over"
        }
        Code::NotABatch => {
            "a part of the batch cannot be carried to this decision, or the charter permits no batch"
        }
        Code::NotASuccessor => "the proposed charter cannot follow the one in force",
        Code::UnknownProposal => "no such proposal among the entry's ancestors",
        Code::NotTheProposer => "only its proposer withdraws a proposal",
        Code::NotAVoter => "the charter asks other members to approve or vote",
        Code::OwnApproval => {
            "the charter asks for somebody other than the author and the author's fault domain"
        }
        Code::NotAReporter => "the charter has no such check on which the member may report",
        Code::NoApproval => "no approval of the proposal comes before it in its entry",
        Code::NotAnOverrider => "the member does not hold `override` under this charter",
        Code::Frozen => {
            "the member has precommitted a change of this charter: other votes under it are over"
        }
        Code::SlotDecided => "the slot was decided otherwise under an earlier charter",
        Code::RoundWentBack => "the member has voted in a later round of the slot",
        Code::SecondVote => "the member has voted for another proposal in this round and phase",
        Code::RoundNotEntered => "no quorum has voted in the round before",
        Code::NotApproved => "the proposal lacks the approvals that this vote needs",
        Code::Locked => "the member's own precommit binds it to another proposal",
        Code::HandedDown => "an earlier charter hands down another proposal",
        Code::NoPrevoteQuorum => "no quorum has prevoted the proposal in this round",
        Code::BadAgreementSignature => "the signature over the agreement statement does not verify",
    }
}

/// Returns what was found, in a few words. Returns an empty text if the reason says everything. The
/// words contain no free text of members.
pub fn discount_detail(discount: &Discount) -> String {
    match discount {
        Discount::NoAnswerCited(name) => format!("requirement {name}"),
        Discount::NotASuccessor(error) => error.to_string(),
        Discount::UnknownProposal(id)
        | Discount::HandedDown(id)
        | Discount::AnswerNotDecided(id) => id.to_string(),
        Discount::RoundWentBack { voted, round } => format!("round {voted} before round {round}"),
        Discount::RoundNotEntered { before, voters } => {
            format!("{voters} voted in round {before}")
        }
        Discount::NotApproved { approvals } => counted(*approvals, "approval"),
        Discount::Locked { proposal, round } => {
            format!("precommit of {} in round {round}", proposal.short())
        }
        Discount::CharterNotDecided
        | Discount::NotProtected
        | Discount::UnknownQuestion
        | Discount::WrongBase
        | Discount::BaseNotDecided
        | Discount::NotARenewal
        | Discount::NotABatch
        | Discount::NotTheProposer
        | Discount::NotAVoter
        | Discount::OwnApproval
        | Discount::NotAReporter
        | Discount::NoApproval
        | Discount::NotAnOverrider
        | Discount::Frozen
        | Discount::SlotDecided
        | Discount::SecondVote
        | Discount::NoPrevoteQuorum
        | Discount::BadAgreementSignature => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_core::id::EntryId;
    use git_quorum_core::ledger::Round;

    use super::*;

    #[test]
    fn a_detail_names_rounds_counts_and_proposals() {
        let id = EntryId::new([0xab; 32]);
        let (voted, round) = (Round::new(2), Round::new(1));
        let locked = Discount::Locked {
            proposal: id,
            round,
        };
        let not_entered = Discount::RoundNotEntered {
            before: Round::FIRST,
            voters: 2,
        };
        let cases = [
            (Discount::Frozen, String::new()),
            (Discount::UnknownProposal(id), id.to_string()),
            (Discount::NotApproved { approvals: 1 }, "1 approval".into()),
            (not_entered, "2 voted in round 0".into()),
            (locked, "precommit of abababababab in round 1".into()),
            (
                Discount::RoundWentBack { voted, round },
                "round 2 before round 1".into(),
            ),
        ];
        for (discount, detail) in cases {
            assert_eq!(discount_detail(&discount), detail);
        }
    }
}
