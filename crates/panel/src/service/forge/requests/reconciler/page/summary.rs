//! The one comment that stays current. It begins with the result and the next step.

use git_quorum_forge::{CheckState, RequestState};
use git_quorum_repository::wording::{counted, with_and};
use git_quorum_team::changes::discussion::finding_state::{Mark, TrackedFinding};

use super::context::Page;
use super::layout::{self, LIST_BYTES, PROBLEM_BYTES, Reported, with_details};
use super::markdown::{self, folded, limited, paragraphs, prose, some_of};
use super::problems::{Fate, Problem};
use super::{next_step, record, threads};
use crate::service::forge::requests::marker::Purpose;
use crate::service::forge::requests::reconciler::checks::Ci;
use crate::service::state::request::{CiHold, Decision, HeadState};

/// How many judgements of one problem are shown.
const JUDGEMENTS: usize = 4;

/// How many runs are named as passed, and as skipped.
const RUNS: usize = 8;

/// The full findings get what the other parts leave of this. GitHub allows 65,536 characters.
const SUMMARY_BYTES: usize = 64_000;

pub(super) fn text_of(page: &Page<'_>) -> String {
    let mut opening = vec![format!("**{}**", result(page))];
    opening.extend(reviewers(page));
    opening.extend(page.live.map(|it| ci_sentence(&it.ci)));
    let decisions = record::decisions(page)
        .into_iter()
        .map(|it| format!("> {it}"));
    let start = paragraphs([
        opening.join(" "),
        problem_list(page, Fate::Open, PROBLEM_BYTES),
        known_defects(page),
        limited(decisions, "\n\n", LIST_BYTES),
        next_step::text(page),
    ]);
    let end = paragraphs([
        notes(page),
        earlier_problems(page),
        signed_record(page),
        Purpose::Summary.marker(page.commit()).to_string(),
        page.end().map_or_else(String::new, |it| it.to_string()),
    ]);
    let room = SUMMARY_BYTES.saturating_sub(start.len() + end.len());
    paragraphs([start, full_findings(page, room), end])
}

/// Repeats what the threads say, because many agents read only plain comments.
fn full_findings(page: &Page<'_>, bytes: usize) -> String {
    let mut items = Vec::new();
    for tracked in threads::threaded(page)
        .into_iter()
        .flat_map(Problem::findings)
    {
        let finding = &tracked.finding;
        let place = format!("{}:{}", finding.file, finding.line.unwrap_or_default());
        let words = markdown::explanation(finding, " ");
        items.push(format!(
            "- {}: {words} *({})*",
            markdown::code(&place),
            tracked.member
        ));
    }
    folded(
        "The findings in full",
        &limited(items.into_iter(), "\n", bytes),
    )
}

fn result(page: &Page<'_>) -> String {
    let open = page.problems_with(Fate::Open).len();
    if let Some(HeadState::Cleared { .. }) = page.state()
        && let Some(account) = page.conversation.objector()
    {
        return format!(
            "This request is cleared, but {} has requested changes.",
            prose(&account.login)
        );
    }
    let words = match page.state() {
        None => match page.seen.request.state {
            RequestState::Merged { .. } if open > 0 => {
                "This request was merged over open problems."
            }
            RequestState::Merged { .. } => "This request is merged.",
            RequestState::Closed => "This request is closed.",
            RequestState::Open => {
                "This request is now for a branch that the panel does not review."
            }
        },
        Some(_) if open == 1 => "One problem blocks this request.",
        Some(_) if open > 1 => return format!("{open} problems block this request."),
        Some(HeadState::Cleared { .. }) if page.open.is_some_and(|it| it.not_merged.is_some()) => {
            "This request is cleared, but not merged."
        }
        Some(HeadState::Cleared {
            has_conflict: true, ..
        }) => "This request is cleared, but has a conflict.",
        Some(HeadState::Cleared { .. }) => "This request is cleared.",
        Some(HeadState::Unknown | HeadState::Deciding) => "The review is under way.",
        Some(HeadState::WaitsForCi { .. }) => "This request waits for CI.",
        Some(HeadState::WaitsForMachines { .. }) => {
            "This request waits for the machines that review it."
        }
        Some(HeadState::NeedsMaintainer {
            decision: Decision::Approval,
            ..
        }) => "This request needs a maintainer's approval.",
        Some(HeadState::NeedsMaintainer { .. } | HeadState::NeedsLabel) => {
            "This request waits for a maintainer."
        }
        Some(HeadState::NeedsOwner { .. }) => "This request waits for the panel's owner.",
        Some(HeadState::Rejected { .. }) => "This request is rejected.",
        Some(HeadState::CheckFailed { .. }) => "A failed check blocks this request.",
        Some(HeadState::NothingToMerge | HeadState::Empty) => "There is nothing to merge.",
        Some(
            HeadState::Over
            | HeadState::Malformed
            | HeadState::NeedsUpdate
            | HeadState::NeedsCopy
            | HeadState::NeedsRebase,
        ) => "This request waits for its author.",
    };
    words.to_owned()
}

fn reviewers(page: &Page<'_>) -> Option<String> {
    let readings = record::readings(page);
    if readings.is_empty() {
        return None;
    }
    let names = with_and(readings.keys());
    Some(match page.reviewed {
        Some(head) => layout::reviewed_at(head, &names),
        None => format!("An earlier commit was reviewed by {names}."),
    })
}

fn ci_sentence(ci: &Ci) -> String {
    match ci {
        Ci::Passed {
            passed, skipped, ..
        } => {
            let mut text = format!("Passed: {}.", some_of(passed, RUNS));
            if !skipped.is_empty() {
                text += &format!(" Skipped: {}.", some_of(skipped, RUNS));
            }
            text
        }
        Ci::NothingRan(why) => format!("No CI ran, because {}.", why.reason()),
        Ci::Waived => "CI is waived.".to_owned(),
        Ci::Failed {
            name, state, link, ..
        } => {
            let run = markdown::link(&markdown::code(name), link.as_deref().unwrap_or_default());
            match state {
                CheckState::Cancelled => format!("CI was cancelled in {run}."),
                CheckState::Skipped => format!("CI has skipped {run}, which must run."),
                _ => format!("CI has failed in {run}."),
            }
        }
        Ci::Pending(wait) if wait.hold == Some(CiHold::Skipped) => {
            format!(
                "All expected CI was skipped: {}.",
                some_of(&wait.names, RUNS)
            )
        }
        // Naming what still runs would cost an edit for each job.
        Ci::Pending(_) => "CI has no result yet.".to_owned(),
    }
}

fn known_defects(page: &Page<'_>) -> String {
    match page.problems_with(Fate::Accepted).len() {
        0 => String::new(),
        count => format!(
            "It has {}:\n\n{}",
            counted(count, "known defect"),
            problem_list(page, Fate::Accepted, LIST_BYTES)
        ),
    }
}

fn problem_list(page: &Page<'_>, fate: Fate, bytes: usize) -> String {
    let threaded = threads::threaded(page);
    let readers = record::readings(page).len();
    let items = page
        .problems_with(fate)
        .into_iter()
        .enumerate()
        .map(|(index, problem)| {
            let has_thread = threaded.iter().any(|it| it.first.id == problem.first.id);
            let is_whole = fate == Fate::Open && !has_thread;
            format!(
                "{}. {}",
                index + 1,
                problem_item(page, problem, is_whole, readers)
            )
        });
    let mut list = limited(items, "\n", bytes);
    if fate == Fate::Open && threaded.len() == threads::MOST {
        list += &format!(
            "\n\n*At most {} problems at a time get a thread.*",
            threads::MOST
        );
    }
    list
}

/// Shows the findings of a problem whole, or else their headlines.
fn problem_item(page: &Page<'_>, problem: &Problem, is_whole: bool, readers: usize) -> String {
    let findings = Vec::from_iter(problem.findings().into_iter().map(reported));
    let item = layout::problem(&findings, |it| page.link(it), is_whole, readers);
    with_details(item, &judgements(problem))
}

fn reported(tracked: &TrackedFinding) -> Reported<'_> {
    Reported {
        by: &tracked.member,
        finding: &tracked.finding,
    }
}

/// Returns what a hearing or an owner has said about a problem.
fn judgements(problem: &Problem) -> Vec<String> {
    let marks = problem.findings().into_iter().flat_map(|it| &it.marks);
    let said = marks.filter(|it| matches!(it.mark, Mark::Upheld | Mark::Refuted | Mark::Dismiss));
    said.take(JUDGEMENTS)
        .map(|it| prose(&it.to_string()))
        .collect()
}

fn notes(page: &Page<'_>) -> String {
    let notes = Vec::from_iter(page.notes.iter().map(reported));
    layout::notes(&notes, |it| page.link(it))
}

fn earlier_problems(page: &Page<'_>) -> String {
    let mut counts = Vec::new();
    let mut items = Vec::new();
    for fate in [
        Fate::Unchecked,
        Fate::Dismissed,
        Fate::Retracted,
        Fate::NotRepeated,
        Fate::Fixed,
    ] {
        let problems = page.problems_with(fate);
        if !problems.is_empty() {
            counts.push(format!(
                "{} {}",
                problems.len(),
                fate.label().to_lowercase()
            ));
        }
        for problem in problems {
            let finding = &problem.first.finding;
            let item = format!(
                "- **{}.** {}: {}",
                fate.label(),
                markdown::place(finding),
                markdown::headline(finding)
            );
            items.push(with_details(item, &judgements(problem)));
        }
    }
    let mut list = limited(items.into_iter(), "\n", LIST_BYTES);
    if !list.is_empty()
        && !page.conversation.lacks_thread_states
        && page
            .conversation
            .threads
            .iter()
            .any(|it| it.state.is_none())
    {
        list += "\n\nThis forge does not let the panel resolve threads, so you can resolve those \
                 that have ended.";
    }
    folded(&counts.join(", "), &list)
}

fn signed_record(page: &Page<'_>) -> String {
    let Some(id) = page.proposal else {
        return String::new();
    };
    let content = paragraphs([
        limited(record::what_was_read(page).into_iter(), "\n", LIST_BYTES),
        format!(
            "The whole record, with signatures: `git quorum show {}`",
            id.short()
        ),
    ]);
    folded("What was read, and the signed record", &content)
}
