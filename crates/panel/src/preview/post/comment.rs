//! The text of a job's comment and of its summary, in the layout of a panel's summary.

use std::collections::BTreeSet;

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::wording::with_and;
use git_quorum_team::Error;
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::reviewer_answer::is_cut;

use crate::preview::view::{Fate, Opinion, PreviewedChange, PreviewedReview};
use crate::service::forge::requests::layout::{self, LIST_BYTES, PROBLEM_BYTES, Reported};
use crate::service::forge::requests::markdown::{folded, limited, paragraphs, prose};

const ONLY_ADVICE: &str =
    "*This is advice from git-quorum. It runs no tests, signs nothing and takes no commands.*";

const WITHOUT_SECRETS: &str = "Check that the workflow passes each reviewer's key. Jobs for forks \
                               and for Dependabot get no secrets.";

/// Returns what the reviewers say about `head`.
pub(super) fn reviewed(
    change: &PreviewedChange,
    head: Oid,
    link: impl Fn(&Finding) -> String,
) -> String {
    let (blocking, notes): (Vec<_>, Vec<_>) = findings(change).partition(|it| it.finding.blocking);
    let problems = by_line(blocking);
    let (silent, readers): (Vec<_>, Vec<_>) = change
        .reviews
        .iter()
        .partition(|it| it.verdict == Opinion::NoResult);
    let reviewers = match readers.as_slice() {
        [] => not_reviewed(head),
        _ => layout::reviewed_at(head, &with_and(readers.iter().map(|it| &it.reviewer))),
    };
    let items = problems.iter().enumerate().map(|(index, problem)| {
        let item = layout::problem(problem, &link, true, readers.len());
        format!("{}. {item}", index + 1)
    });
    paragraphs([
        format!("**{}** {reviewers}", result(change.outcome, problems.len())),
        limited(items, "\n", PROBLEM_BYTES),
        limited(silent.iter().map(|it| missing(it)), "\n\n", LIST_BYTES),
        next_step(change).to_owned(),
        layout::notes(&notes, &link),
        what_was_read(&readers),
        ONLY_ADVICE.to_owned(),
    ])
}

/// Says why no reviewer was asked about `head`.
pub(super) fn failed(head: Oid, error: &Error) -> String {
    let opening = format!("**{}** {}", result(Fate::Undecided, 0), not_reviewed(head));
    paragraphs([opening, explained(error)])
}

pub(super) fn not_posted(error: &Error) -> String {
    format!(
        "**Nothing was posted, and this is no approval.** {}",
        explained(error)
    )
}

fn result(fate: Fate, problems: usize) -> String {
    match (fate, problems) {
        (Fate::Landed, _) => "The review found no blocking problem.".to_owned(),
        (Fate::Undecided, _) => "The review is incomplete, which is no approval.".to_owned(),
        (Fate::Stopped, 0) => "A reviewer objects to this request.".to_owned(),
        (Fate::Stopped, 1) => "The review found one problem.".to_owned(),
        (Fate::Stopped, _) => format!("The review found {problems} problems."),
    }
}

fn not_reviewed(head: Oid) -> String {
    format!("Nobody has reviewed `{:.7}`.", head.to_string())
}

fn next_step(change: &PreviewedChange) -> &'static str {
    match change.outcome {
        _ if change.reviews.iter().any(|it| it.lacks_login) => WITHOUT_SECRETS,
        Fate::Landed => "",
        Fate::Stopped => "Push a fix, and the reviewers will read the request again.",
        Fate::Undecided => "The job's log has the details. Remove the cause, and run it again.",
    }
}

/// Names only the cause. What the program has printed stays in the log, where secrets are masked.
fn missing(review: &PreviewedReview) -> String {
    let cause = review.text.lines().next().unwrap_or_default();
    format!(
        "> **No result from {}:** {}.",
        review.reviewer,
        prose(cause)
    )
}

fn explained(error: &Error) -> String {
    match error.offered_hint() {
        Some(next) => format!("{}\n\nNext: {}", prose(&error.message), prose(&next.text)),
        None => prose(&error.message),
    }
}

fn findings(change: &PreviewedChange) -> impl Iterator<Item = Reported<'_>> {
    change.reviews.iter().flat_map(|review| {
        review.findings.iter().map(|it| Reported {
            by: &review.reviewer,
            finding: &it.finding,
        })
    })
}

fn by_line(findings: Vec<Reported<'_>>) -> Vec<Vec<Reported<'_>>> {
    let mut problems: Vec<Vec<Reported<'_>>> = Vec::new();
    for new in findings {
        let is_same = |old: &Reported<'_>| layout::is_one_problem(old.finding, new.finding);
        match problems.iter_mut().find(|it| it.iter().any(is_same)) {
            Some(problem) => problem.push(new),
            None => problems.push(vec![new]),
        }
    }
    problems
}

fn what_was_read(readers: &[&PreviewedReview]) -> String {
    let mut items = Vec::new();
    let mut omissions = BTreeSet::new();
    for review in readers {
        let name = &review.reviewer;
        let verdict = match review.verdict {
            Opinion::Approve => Verdict::Approve,
            Opinion::Reject => Verdict::Reject,
            Opinion::NoResult => Verdict::Abstain,
        };
        let mut item = layout::verdict(name, verdict, &review.text);
        if let Some(model) = &review.model {
            item += &format!(" ({})", prose(model));
        }
        items.push(item);
        for file in &review.not_read {
            omissions.insert(format!("- Not read: {}", prose(file)));
        }
        if is_cut(&review.text) {
            omissions.insert(format!(
                "- {name} had more findings than fit into its review."
            ));
        }
    }
    items.extend(omissions);
    folded(
        "What was read",
        &limited(items.into_iter(), "\n", LIST_BYTES),
    )
}
