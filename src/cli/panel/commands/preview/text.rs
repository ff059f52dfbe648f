//! The report of a preview. A bar marks each line that a reviewer wrote.

use git_quorum_panel::preview::{
    Fate, Opinion, Previewed, PreviewedChange, PreviewedFinding, PreviewedReview,
};
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{counted, with_and};

use crate::cli::panel::texts::cost;
use crate::cli::style::{Role, Text};

/// How many files that a reviewer did not read are named.
const NOT_READ_SHOWN: usize = 5;

/// One change is shown with all that its reviewers said. Of several, only the obstacles are shown.
pub(crate) fn report(view: &Previewed) -> Text {
    let mut lines = vec![Text::of(Role::Plain, summary(view))];
    let is_single = view.changes.len() == 1;
    let mut explained = Vec::new();
    for change in &view.changes {
        let mut line = Text::of(Role::Plain, "  ");
        line.append(heading(change));
        lines.push(line);
        for review in &change.reviews {
            if review.verdict != Opinion::NoResult {
                lines.extend(findings(review, is_single));
            } else if !explained.contains(&(&review.reviewer, &review.text)) {
                explained.push((&review.reviewer, &review.text));
                let cause = quote::continued(&review.text);
                let line = format!("    {} has no result: {cause}", review.reviewer);
                lines.push(Text::of(Role::Plain, line));
            }
        }
        lines.extend(not_read(change));
    }
    Text::lines(lines)
}

/// Says why the exit status is not 0.
pub(crate) fn refusal(view: &Previewed) -> String {
    match view.count(Fate::Stopped) {
        0 => format!(
            "A reviewer has no result for {}. That is no approval.",
            counted(view.count(Fate::Undecided), "change")
        ),
        stopped => format!("A reviewer objects to {}.", counted(stopped, "change")),
    }
}

/// Returns the line of a change: its commit, its outcome and its title.
pub(crate) fn heading(change: &PreviewedChange) -> Text {
    let mut text = Text::default();
    if let Some(commit) = change.commit {
        text = text.with(Role::Id, commit.short()).with(Role::Plain, "  ");
    }
    let approvers = change.reviewers_with(Opinion::Approve);
    let objectors = change.reviewers_with(Opinion::Reject);
    let silent = change.reviewers_with(Opinion::NoResult);
    let (role, outcome) = match change.outcome {
        Fate::Landed => (Role::Good, format!("approved by {}", with_and(approvers))),
        Fate::Stopped if objectors.len() == 1 && silent.is_empty() && !approvers.is_empty() => (
            Role::Bad,
            format!("stopped by {} only", with_and(objectors)),
        ),
        Fate::Stopped => (Role::Bad, format!("stopped by {}", with_and(objectors))),
        Fate::Undecided => (
            Role::Pending,
            format!("no result from {}", with_and(silent)),
        ),
    };
    let title = format!("  {}", Untrusted(&change.title).last_field());
    text.with(role, outcome).with(Role::Plain, title)
}

fn summary(view: &Previewed) -> String {
    let mut text = String::new();
    if view.interrupted {
        text += "Interrupted. ";
    }
    if let [change] = view.changes.as_slice() {
        text += match change.outcome {
            Fate::Landed => "The reviewers would let this change land.",
            Fate::Stopped => "The reviewers would stop this change.",
            Fate::Undecided => "This change has no verdict.",
        };
    } else {
        let landed = view.count(Fate::Landed);
        text += &format!(
            "{landed} of {} commits would have landed",
            view.changes.len()
        );
        text += &match view.count(Fate::Undecided) {
            0 => ".".to_owned(),
            1 => ", and 1 has no verdict.".to_owned(),
            undecided => format!(", and {undecided} have no verdict."),
        };
    }
    let reviews = counted(view.usage.runs as usize, "review");
    match cost(&view.usage) {
        Some(cost) => format!("{text} {reviews}, {cost}."),
        None => format!("{text} {reviews}."),
    }
}

/// Returns the blocking findings of a review. `is_whole` adds its notes and its summary.
fn findings(review: &PreviewedReview, is_whole: bool) -> Vec<Text> {
    let mut lines = Vec::new();
    let mut hidden = 0;
    for found in &review.findings {
        if found.finding.blocking || is_whole {
            lines.push(finding(review, found));
        } else {
            hidden += 1;
        }
    }
    if hidden > 0 {
        let line = format!("    {} has {}", review.reviewer, counted(hidden, "note"));
        lines.push(Text::of(Role::Faint, line));
    }
    let mut summaries = review
        .text
        .lines()
        .filter_map(|it| it.strip_prefix("checked: "));
    if is_whole && let Some(summary) = summaries.next() {
        let line = format!(
            "    {} checked:{}",
            review.reviewer,
            Untrusted(summary).barred()
        );
        lines.push(Text::of(Role::Faint, line));
    }
    lines
}

fn finding(review: &PreviewedReview, found: &PreviewedFinding) -> Text {
    let finding = &found.finding;
    let (role, kind) = if finding.blocking {
        (Role::Bad, "blocking")
    } else {
        (Role::Pending, "note")
    };
    let mut text = Text::of(Role::Plain, format!("    {}, ", review.reviewer)).with(role, kind);
    text.push_str(&format!(": {}", quote::path(&finding.file)));
    if let Some(line) = finding.line {
        text.push_str(&format!(":{line}"));
    }
    if let Some(commit) = found.changed_in {
        text.push_str(&format!("  (changed later, in {})", commit.short()));
    }
    text.with(Role::Plain, Untrusted(&finding.what).barred())
}

fn not_read(change: &PreviewedChange) -> Option<Text> {
    let mut lists = change.reviews.iter().map(|it| &it.not_read);
    let files = lists.find(|it| !it.is_empty())?;
    let names = quote::first_few(files.iter().map(|it| quote::line(it)), NOT_READ_SHOWN);
    Some(Text::of(Role::Faint, format!("    not read: {names}")))
}
