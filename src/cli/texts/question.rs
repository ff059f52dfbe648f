//! Questions and their answers as text.

use crate::client::questions::list::CitedAnswer;
use crate::id::EntryId;
use crate::wording::with_commas;

pub fn ids(ids: &[EntryId]) -> String {
    with_commas(ids.iter().map(EntryId::short))
}

/// The answers that a proposal rests on, one a line.
pub fn cited(answers: &[CitedAnswer]) -> String {
    answers.iter().map(cited_line).collect()
}

fn cited_line(cited: &CitedAnswer) -> String {
    let later = cited.superseded_by.map_or(String::new(), |later| {
        format!(" (SUPERSEDED by {})", later.short())
    });
    format!("\n    because {} is {}{later}", cited.slug, cited.answer)
}
