//! The findings of an earlier ledger that still block a proposal (`ledger-spec/succession.md`,
//! section 4).

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use git_quorum_team::changes::discussion::finding_state::{
    FindingState, Mark, TrackedFinding, finding_id, findings_of,
};
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::changes::versions::inherited::rejections;

/// Returns the inherited findings that a reviewer must sign as its own on a proposal, after its
/// program has written `review`. With an empty text, these are the findings that it must judge.
pub(crate) fn open_findings(
    tally: &Tally,
    charter: &Charter,
    id: EntryId,
    reviewer: &MemberName,
    review: &str,
) -> Vec<TrackedFinding> {
    let mut open: Vec<TrackedFinding> = Vec::new();
    for (_, rejection) in rejections(tally) {
        if rejection.by_owner || !rejection.concerns(tally, id) {
            continue;
        }
        let dismissed = dismissed_in_request(tally, charter, id);
        for finding in rejection.text.lines().filter_map(Finding::parse) {
            let own_id = finding_id(reviewer, &finding);
            let is_fixed = !rejection.is_about_change(tally, id) && calls_fixed(review, &own_id);
            if is_fixed || dismissed.contains(&own_id) || open.iter().any(|it| it.id == own_id) {
                continue;
            }
            open.push(TrackedFinding {
                id: own_id,
                member: reviewer.clone(),
                finding,
                state: FindingState::Open,
                change: id,
                marks: Vec::new(),
            });
        }
    }
    open
}

fn calls_fixed(review: &str, finding: &str) -> bool {
    review
        .lines()
        .filter_map(Mark::parse)
        .any(|(mark, id, _)| id == finding && matches!(mark, Mark::Fixed | Mark::Retracted))
}

/// Returns the ids of the findings that a person has dismissed on any version of a request.
fn dismissed_in_request(tally: &Tally, charter: &Charter, id: EntryId) -> Vec<String> {
    tally
        .proposals_of_same_request(id)
        .into_iter()
        .flat_map(|it| findings_of(tally, charter, it))
        .filter(|it| it.state == FindingState::Dismissed)
        .map(|it| it.id)
        .collect()
}
