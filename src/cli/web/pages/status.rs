//! The status of a change as a label, a sentence, and a mark for each step.

use git_quorum_panel::service::dashboard::progress::{Step, StepKind, StepState};
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::changes::messages::relayed::RelayedAct;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::proposal::{ProposalState, ProposalView};
use maud::{Html, html};

use crate::cli::web::parts::{Tone, line};

/// How many steps a row or a card has.
pub(crate) const STEPS: usize = 6;

/// Returns the status in a word or two.
pub(crate) fn label(view: &ProposalView) -> (Tone, &'static str) {
    match view.status.blocker() {
        _ if view.status.standing.closed_by().is_some() => (Tone::Quiet, "Closed"),
        _ if view.status.waits_for_turn() => (Tone::Waiting, "In the conflict queue"),
        _ if view.status.line.is_some() => (Tone::Busy, "Resolving"),
        Some(blocker) => (tone_of(blocker), blocker.label()),
        None if view.status.replaced_by.is_some() => (Tone::Quiet, "Replaced"),
        None => match view.state {
            ProposalState::Landed => (Tone::Good, "Landed"),
            ProposalState::Decided => (Tone::Good, "Decided"),
            ProposalState::Withdrawn => (Tone::Quiet, "Withdrawn"),
            ProposalState::Contained => (Tone::Quiet, "Already there"),
            _ => (Tone::Quiet, "Closed"),
        },
    }
}

fn tone_of(blocker: Blocker) -> Tone {
    match blocker {
        Blocker::Reviews | Blocker::Checks => Tone::Waiting,
        Blocker::Votes
        | Blocker::Queue
        | Blocker::Batch
        | Blocker::Landing
        | Blocker::Request
        | Blocker::Merge => Tone::Ready,
        Blocker::Stack => Tone::Quiet,
        Blocker::Person => Tone::Attention,
        // The others are failures.
        _ => Tone::Bad,
    }
}

/// Shows the steps in order. Of more than `most`, shows those that say most.
pub(crate) fn steps(steps: &[Step], most: usize) -> Html {
    let mut shown = Vec::from_iter(steps.iter().enumerate());
    shown.sort_by_key(|(_, step)| (step.kind == StepKind::Review, step.state));
    shown.truncate(most);
    shown.sort_by_key(|(index, _)| *index);
    html! {
        ul.steps {
            @for (_, step) in &shown {
                @let (tone, words) = step_words(step);
                li.(tone.class()) title={ (step.name) " " (words) } {
                    (tone.icon()) (step.name) span.spoken { " " (words) }
                }
            }
            @if steps.len() > most { li.quiet { (steps.len() - most) " more" } }
        }
    }
}

/// Returns the words that follow the name of a step.
pub(crate) fn step_words(step: &Step) -> (Tone, &'static str) {
    match (step.state, step.kind) {
        (StepState::Passed, StepKind::Check) => match &step.result {
            Some(result) if result.no_ci.is_some() => (Tone::Quiet, "needed no run"),
            Some(result) if result.by_hand => (Tone::Attention, "is waived"),
            _ => (Tone::Good, "passed"),
        },
        (StepState::Passed, StepKind::Review) => (Tone::Good, "approves"),
        (StepState::Passed, StepKind::Requirement) => (Tone::Good, "is satisfied"),
        (StepState::Failed, StepKind::Check) => (Tone::Bad, "failed"),
        (StepState::Failed, _) => (Tone::Bad, "rejects"),
        (StepState::Running, StepKind::Check) => (Tone::Busy, "is running"),
        (StepState::Running, _) => (Tone::Busy, "is reading"),
        (StepState::Relayed(RelayedAct::Approved), _) => (Tone::Good, "saw a maintainer approve"),
        (StepState::Relayed(_), _) => (Tone::Attention, "objects, but a maintainer lets it in"),
        (StepState::Unsigned, _) => (Tone::Ready, "has read it"),
        (StepState::Abstained, _) => (Tone::Quiet, "abstains"),
        (StepState::Due, _) => (Tone::Waiting, "is due"),
        (StepState::Idle, _) => (Tone::Quiet, "is not due"),
    }
}

/// Shows the file and the line of a finding.
pub(crate) fn location(finding: &Finding) -> Html {
    html! { code { (line(&finding.file)) @if let Some(number) = finding.line { ":" (number) } } }
}
