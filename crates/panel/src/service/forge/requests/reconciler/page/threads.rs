//! One thread for each problem, and the post that wakes a coding agent.

use std::collections::BTreeSet;

use git_quorum_forge::{LineComment, NewReview};
use git_quorum_repository::wording::with_and;
use git_quorum_team::changes::versions::request_versions::{
    VERSIONS, rejected_versions, rejections_of_version,
};

use super::context::Page;
use super::markdown::{self, paragraphs};
use super::problems::{Fate, Problem};
use crate::service::forge::requests::conversation::OwnThread;
use crate::service::forge::requests::marker::Purpose;
use crate::service::forge::requests::reconciler::plan::PageWrite;

/// How many open problems get a thread. Each takes a write, and notifies people.
pub(super) const MOST: usize = 20;

/// The most bytes of findings in one post.
const POST_BYTES: usize = 20_000;

pub(super) fn writes(page: &Page<'_>) -> Vec<PageWrite> {
    if page.is_being_read() {
        return Vec::new();
    }
    let mut writes = Vec::new();
    for thread in &page.conversation.threads {
        let problem = page
            .problems
            .iter()
            .find(|it| it.ids.contains(&thread.finding));
        writes.extend(problem.and_then(|it| update(page, thread, it)));
    }
    if page.has_result() {
        writes.extend(new_reviews(page).into_iter().map(PageWrite::Review));
    }
    writes
}

/// Returns the open problems that have a thread, or will get one.
pub(super) fn threaded<'a>(page: &'a Page<'_>) -> Vec<&'a Problem> {
    let mut problems = page.problems_with(Fate::Open);
    problems.retain(|it| it.first.finding.line.is_some() && !it.first.finding.file.is_empty());
    problems.truncate(MOST);
    problems
}

/// Each thread comes in a review of its own, because GitHub refuses all comments of a review if
/// one of them is outside the diff.
fn new_reviews(page: &Page<'_>) -> Vec<NewReview> {
    let review = |body, comments| NewReview {
        commit: page.commit(),
        body,
        comments,
    };
    let mut wake = wake(page);
    let mut reviews = Vec::new();
    for problem in threaded(page) {
        let finding = &problem.first.finding;
        if let Some(line) = finding.line
            && !problem
                .ids
                .iter()
                .any(|id| page.conversation.has_posted(Purpose::Thread, id))
        {
            let comment = LineComment {
                path: finding.file.clone(),
                line,
                body: text_of(problem),
            };
            reviews.push(review(wake.take().unwrap_or_default(), vec![comment]));
        }
    }
    reviews.extend(wake.map(|body| review(body, Vec::new())));
    reviews
}

/// Resolves a thread or opens it again, and then changes its text. So the panel touches a thread
/// only when it has news, and never fights a person who disagrees.
fn update(page: &Page<'_>, thread: &OwnThread, problem: &Problem) -> Option<PageWrite> {
    let text = text_of(problem);
    if problem.fate == Fate::Unchecked
        || page.conversation.lacks_thread_states
        || markdown::is_shown(&thread.post.body, &text)
    {
        return None;
    }
    let is_resolved = problem.fate != Fate::Open;
    Some(match &thread.state {
        Some(state) if state.is_resolved != is_resolved && page.open.is_some() => {
            PageWrite::Resolve {
                thread: state.id.clone(),
                is_resolved,
            }
        }
        _ => PageWrite::Edit(thread.post.clone(), text),
    })
}

fn text_of(problem: &Problem) -> String {
    let label = problem.fate.label();
    let marker = Purpose::Thread.marker(&problem.first.id).to_string();
    let findings = problem.findings();
    let mut texts = findings.iter().map(|it| {
        format!(
            "**{}:** {}",
            it.member,
            markdown::explanation(&it.finding, "\n\n")
        )
    });
    if problem.fate != Fate::Open {
        let heading = format!(
            "**{label}.** {}",
            markdown::headline(&problem.first.finding)
        );
        let all = markdown::limited(texts, "\n\n", POST_BYTES);
        return paragraphs([heading, markdown::folded("The finding", &all), marker]);
    }
    let first = texts.next().unwrap_or_default();
    let others = BTreeSet::from_iter(findings.iter().skip(1).map(|it| &it.member));
    let title = format!("More on this line, from {}", with_and(others));
    let rest = markdown::folded(&title, &markdown::limited(texts, "\n\n", POST_BYTES));
    paragraphs([format!("**{label}.**"), first, rest, marker])
}

/// Returns the text that mentions the agent, if that is due.
fn wake(page: &Page<'_>) -> Option<String> {
    let tally = page.input.tally;
    let mention = page.input.settings.mention.as_ref()?;
    let id = page.proposal?;
    let change = tally.ref_change(id)?.change;
    // A faulty member's early rejection must not use up the one mention of this version.
    let mut objectors = rejections_of_version(tally, id)
        .into_iter()
        .map(|it| &it.entry.member);
    if !objectors
        .any(|it| page.input.answers_to_maintainers(it) || page.input.charter.may_override(it))
        || tally.is_reviewed(id)
        || rejected_versions(tally, id) >= VERSIONS
        || page.conversation.has_posted(Purpose::Wake, change)
    {
        return None;
    }
    let items = page.problems_with(Fate::Open).into_iter().map(|it| {
        let finding = &it.first.finding;
        format!("- {}: {}", page.link(finding), markdown::headline(finding))
    });
    Some(paragraphs([
        format!("{mention} Please address these findings. The summary above has the details."),
        markdown::limited(items, "\n", POST_BYTES),
        Purpose::Wake.marker(change).to_string(),
    ]))
}
