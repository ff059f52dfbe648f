//! The parts of a summary that need no ledger. `preview --post` builds its comment from them too.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Verdict;
use git_quorum_forge::{Kind, Request, text};
use git_quorum_repository::wording::{counted, with_and};
use git_quorum_team::changes::discussion::findings::Finding;

use super::markdown::{self, folded, limited, prose};

/// The most bytes of the open problems, and of each of the five other lists. With the next step,
/// they stay below the 65,536 characters that GitHub allows.
pub(crate) const PROBLEM_BYTES: usize = 20_000;
pub(crate) const LIST_BYTES: usize = 6_000;

/// The longest link to a file, in bytes.
const LINK_BYTES: usize = 600;

/// How a reviewer's summary begins.
const CHECKED: &str = "checked: ";

/// A finding, and who has reported it.
#[derive(Clone, Copy)]
pub(crate) struct Reported<'a> {
    pub by: &'a MemberName,
    pub finding: &'a Finding,
}

/// Returns whether two findings about one version are shown as one problem.
pub(crate) fn is_one_problem(one: &Finding, other: &Finding) -> bool {
    one == other || shares_line(one, other)
}

pub(super) fn shares_line(one: &Finding, other: &Finding) -> bool {
    one.line.is_some() && one.line == other.line && one.file == other.file
}

/// Returns the file and the line of a finding in a commit, as a link.
pub(crate) fn link(kind: Kind, request: &Request, commit: &str, finding: &Finding) -> String {
    let label = markdown::place(finding);
    match text::file_link(kind, request, commit, &finding.file, finding.line) {
        Some(url) if url.len() <= LINK_BYTES => markdown::link(&label, &url),
        _ => label,
    }
}

pub(crate) fn reviewed_at(head: Oid, names: &str) -> String {
    format!("Reviewed at `{:.7}` by {names}.", head.to_string())
}

/// Shows the findings of one problem whole, or else their headlines. `readers` counts the reviewers
/// that have a verdict.
pub(crate) fn problem(
    findings: &[Reported<'_>],
    link: impl Fn(&Finding) -> String,
    is_whole: bool,
    readers: usize,
) -> String {
    let Some(first) = findings.first().map(|it| it.finding) else {
        return String::new();
    };
    let words = |finding| {
        if is_whole {
            markdown::explanation(finding, " ")
        } else {
            markdown::headline(finding)
        }
    };
    let mut details = Vec::new();
    let mut finders = BTreeSet::new();
    for other in findings {
        // Two reviewers at one line mostly mean one fault, but no reviewer reports a fault twice.
        let is_further = !finders.insert(other.by);
        if other.finding != first && (is_whole || is_further) {
            details.push(format!("{}: {}", other.by, words(other.finding)));
        }
    }
    let names = if finders.len() == 2 && readers == 2 {
        "both".to_owned()
    } else {
        with_and(finders)
    };
    let item = format!("{}: {} *Found by {names}.*", link(first), words(first));
    with_details(item, &details)
}

pub(super) fn with_details(mut item: String, details: &[String]) -> String {
    for detail in details {
        item += &format!("\n     - {detail}");
    }
    item
}

pub(crate) fn notes(notes: &[Reported<'_>], link: impl Fn(&Finding) -> String) -> String {
    let items = notes.iter().map(|note| {
        let words = markdown::explanation(note.finding, " ");
        format!("- {}: {words} *({})*", link(note.finding), note.by)
    });
    folded(
        &counted(notes.len(), "note"),
        &limited(items, "\n", LIST_BYTES),
    )
}

/// Returns an item of a list with a verdict, and with the summary in the text of its review.
pub(crate) fn verdict(member: &MemberName, verdict: Verdict, review: &str) -> String {
    let verb = match verdict {
        Verdict::Approve => "approves",
        Verdict::Reject => "objects",
        Verdict::Abstain => "abstains",
    };
    let mut item = format!("- **{member} {verb}.**");
    if let Some(summary) = review.lines().find_map(|it| it.strip_prefix(CHECKED)) {
        item += &format!(" {}", prose(summary));
    }
    item
}
