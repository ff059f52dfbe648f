//! Which approvals of open pull requests a change of the charter or of the maintainers would end.

use std::collections::BTreeSet;

use git_quorum_audit::evidence_line::{MaintainerAct, Source};
use git_quorum_core::charter::{Charter, MemberKind, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_forge_types::Account;
use git_quorum_repository::quote;

use crate::changes::checks::failures::signed_report;
use crate::changes::versions::clearance::forge_state;
use crate::changes::versions::proposal_state::ProposalState;
use crate::changes::versions::request_versions::standing_reviews;

/// An approval or a passed check on a proposal that can still be merged.
struct Approval<'a> {
    /// How people name the request or the change.
    subject: String,
    member: MemberName,
    is_check: bool,
    evidence: &'a [String],
}

/// Returns a line for each approval and waiver that people have signed themselves. Any new charter
/// ends those, because the request gets a new proposal. The panel repeats all others.
pub fn ended_by_charter(tally: &Tally, present: &Charter) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for Approval {
        subject,
        member,
        is_check,
        ..
    } in approvals(tally)
    {
        if present
            .member(&member)
            .is_some_and(|it| it.kind == MemberKind::Human)
        {
            let what = if is_check { "waiver" } else { "approval" };
            lines.insert(format!(
                "ENDS the {what} of {subject} by {member}, who must give it again unless \
                 {subject} is merged first."
            ));
        }
    }
    lines
}

/// Returns a line for each act on the forge that stops counting with the `next` maintainers.
/// `changes_codes` says that a single panel becomes several machines, or the reverse.
pub fn ended_by_settings(tally: &Tally, next: &[Account], changes_codes: bool) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for Approval {
        subject, evidence, ..
    } in approvals(tally)
    {
        for act in MaintainerAct::all_in(evidence) {
            let is_removed = next.iter().all(|it| it.id != act.account);
            let what = match act.source {
                Source::Review(_) if is_removed => "approval",
                Source::Comment(_) if is_removed || changes_codes => "command",
                Source::Review(_) | Source::Comment(_) => continue,
            };
            lines.insert(format!(
                "ENDS the {what} of {} on {subject}. A maintainer must give it again unless \
                 {subject} is merged first.",
                quote::line(&act.login)
            ));
        }
    }
    lines
}

fn approvals(tally: &Tally) -> Vec<Approval<'_>> {
    let mut approvals = Vec::new();
    for proposal in tally.unfinished() {
        let state = forge_state(tally, proposal);
        if !state.is_open() && state != ProposalState::Decided {
            continue;
        }
        let id = proposal.id;
        for signed in standing_reviews(tally, id) {
            if signed.review.verdict == Verdict::Approve {
                approvals.push(Approval {
                    subject: subject_of(tally, id),
                    member: signed.entry.member.clone(),
                    is_check: false,
                    evidence: &signed.review.evidence,
                });
            }
        }
        for result in tally.check_results(id) {
            if result.passed
                && let Some(report) = signed_report(tally, id, &result)
            {
                approvals.push(Approval {
                    subject: subject_of(tally, id),
                    member: result.member,
                    is_check: true,
                    evidence: &report.evidence,
                });
            }
        }
    }
    approvals
}

fn subject_of(tally: &Tally, id: EntryId) -> String {
    match tally.request_of(id) {
        Some(request) => format!("#{}", request.number),
        None => id.short(),
    }
}
