//! Tells the approvals that were signed for maintainers from the opinions of members.

use std::collections::BTreeSet;

use git_quorum_audit::evidence_line::MaintainerAct;
use git_quorum_audit::grounds::{Grounds, grounds, judging_charter};
use git_quorum_audit::provenance::Provenance;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Review, Verdict};

use crate::changes::discussion::finding_state::Mark;
use crate::changes::discussion::findings::latest_reviews;
use crate::changes::messages::notice_format::OverrulingReason;
use crate::changes::messages::relayed::{Relayed, RelayedAct};
use crate::changes::versions::request_versions::standing_verdict;
use crate::session::witnesses::is_witness_name;

/// Returns the grounds of a proposal, without the objectors that approved only for maintainers.
pub(crate) fn own_grounds(tally: &Tally, charter: EntryId, id: EntryId) -> Grounds {
    let mut found = grounds(tally, charter, id);
    if tally.is_for_forge(id) {
        for relayed in Relayed::all_on(tally, id) {
            found.approvers.remove(&relayed.member);
            found.approved_by.remove(&relayed.member);
        }
    }
    found
}

/// Returns the members that have approved a change (`ledger-spec/records.md`, section 8).
pub(crate) fn approved_by(tally: &Tally, id: EntryId) -> BTreeSet<MemberName> {
    own_grounds(tally, judging_charter(tally, id), id).approved_by
}

impl Relayed {
    /// Returns the latest reviews of a change that were signed for maintainers.
    pub fn all_on(tally: &Tally, id: EntryId) -> Vec<Self> {
        latest_reviews(tally, id)
            .iter()
            .filter_map(|(member, review)| Self::of(member, review))
            .collect()
    }

    /// Adds the commands that an overruled objector has not passed on itself.
    pub(crate) fn with_overrulings_on(tally: &Tally, id: EntryId) -> Vec<Self> {
        let mut all = Self::all_on(tally, id);
        for OverrulingReason { ruling, .. } in OverrulingReason::believed_on(tally, id) {
            if standing_verdict(tally, id, &ruling.member) != Some(Verdict::Approve) {
                all.push(ruling);
            }
        }
        all
    }

    /// Returns `None` if the review is the member's own opinion.
    pub fn of(member: &MemberName, review: &Review) -> Option<Self> {
        Self::read(member, review.verdict, &review.text, &review.evidence)
    }

    /// The same as [`Self::of`], from the parts of a review.
    pub fn read(
        member: &MemberName,
        verdict: Verdict,
        text: &str,
        evidence: &[String],
    ) -> Option<Self> {
        let acts = MaintainerAct::all_in(evidence);
        if verdict != Verdict::Approve || acts.is_empty() {
            return None;
        }
        let has = |mark| text.lines().filter_map(Mark::parse).any(|it| it.0 == mark);
        let act = match (has(Mark::Accepted), has(Mark::Dismissed)) {
            (false, true) => RelayedAct::Dismissed,
            (false, false) if is_witness_name(member) => RelayedAct::Approved,
            // No other member can put a person's name on its own approval.
            (false, false) if Provenance::of(evidence).is_none() => return None,
            _ => RelayedAct::Accepted,
        };
        Some(Self {
            act,
            maintainers: acts.into_iter().map(|it| it.login).collect(),
            member: member.clone(),
        })
    }
}
