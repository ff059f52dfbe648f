//! What the models of a team say about a whole change, for the top of its page.

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::Verdict;
use git_quorum_team::approver::models;
use git_quorum_team::changes::discussion::finding_state::Mark;
use git_quorum_team::changes::discussion::findings::{Finding, latest_reviews};
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::changes::versions::model_reviews::why_no_result;

pub struct ModelSummary {
    pub model: MemberName,
    /// `None` if it has not read the change.
    pub verdict: Option<Verdict>,
    /// Its review without the findings, which stand beside their lines. Without a verdict, why it has no
    /// result, if it has said so. Untrusted.
    pub text: String,
}

pub(super) fn model_summaries(
    tally: &Tally,
    charter: &Charter,
    change: &ProposalView,
) -> Vec<ModelSummary> {
    let reviews = latest_reviews(tally, change.id);
    let mut summaries = Vec::new();
    for model in models(charter) {
        let mut summary = ModelSummary {
            model: model.clone(),
            verdict: None,
            text: String::new(),
        };
        if let Some((_, review)) = reviews.iter().find(|(member, _)| member == model) {
            let mut lines = Vec::from_iter(review.text.lines());
            lines.retain(|line| Finding::parse(line).is_none() && Mark::parse(line).is_none());
            summary.verdict = Some(review.verdict);
            summary.text = lines.join("\n");
        } else if let Some(cause) = why_no_result(tally, change.id, model) {
            cause.clone_into(&mut summary.text);
        }
        summaries.push(summary);
    }
    summaries
}
