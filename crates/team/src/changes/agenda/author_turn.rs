//! Why a change needs its author now, in words that tell one turn from the next.

use std::collections::BTreeSet;

use git_quorum_core::ledger::Verdict;

use crate::Session;
use crate::changes::checks::retry::is_retried;
use crate::changes::discussion::closing::closed_by;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::value::Standing;
use crate::changes::versions::request_versions::standing_reviews;

/// Returns the causes that the state of a change shows. Each names the change, and outlasts a renewal.
pub(super) fn causes_in_state(session: &Session, view: &ProposalView) -> BTreeSet<String> {
    let tally = &session.loaded.tally;
    let mut causes = Vec::new();
    if closed_by(tally, view.id).is_some() {
        causes.push("closed".to_owned());
    } else if view.status.needs_revision_now() && view.status.tasks_of(&view.proposer).count() > 0 {
        let cause = match view.status.standing {
            Standing::FailedCheck { .. } if is_retried(tally, view.id) => "failed again",
            Standing::FailedCheck { .. } => "failed",
            Standing::Rejected(_) => "rejected",
            _ => "outdated",
        };
        causes.push(cause.to_owned());
        // A second rejection answers a dispute, and so is a turn of its own.
        for signed in standing_reviews(tally, view.id) {
            if signed.review.verdict == Verdict::Reject {
                causes.push(format!("rejected by {}", signed.entry.id));
            }
        }
    }
    BTreeSet::from_iter(
        causes
            .iter()
            .map(|cause| format!("{} {cause}", view.change_id)),
    )
}
