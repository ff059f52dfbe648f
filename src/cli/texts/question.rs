//! Questions and their answers as text.

use git_quorum_core::id::EntryId;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::questions::list::CitedAnswer;

pub(crate) fn ids(ids: &[EntryId]) -> String {
    with_commas(ids.iter().map(EntryId::short))
}

/// Returns the line of `status` about open questions. `None` if there are none.
pub(crate) fn unanswered(count: usize) -> Option<String> {
    match count {
        0 => None,
        1 => Some("1 question has no answer: git quorum questions".to_owned()),
        _ => Some(format!(
            "{count} questions have no answer: git quorum questions"
        )),
    }
}

/// The answers that a proposal rests on, one a line.
pub(crate) fn cited(answers: &[CitedAnswer]) -> String {
    answers.iter().map(cited_line).collect()
}

fn cited_line(cited: &CitedAnswer) -> String {
    let later = cited.superseded_by.map_or(String::new(), |later| {
        format!(" (SUPERSEDED by {})", later.short())
    });
    format!(
        "\n    because {} is {}{later}",
        cited.slug,
        Untrusted(&cited.answer).last_field()
    )
}
