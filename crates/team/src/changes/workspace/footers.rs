//! The footers of a commit message, as Git and the tools for Conventional Commits read them
//! (`ledger-spec/change.md`, "One message").

use git_quorum_repository::repo::objects::history::is_trailer_block;

/// The token of a breaking change. It has a space, so Git takes it for prose.
const BREAKING: &str = "BREAKING CHANGE";

/// A footer, with the lines that continue it.
#[derive(Clone)]
pub(crate) struct Footer {
    text: String,
    /// Whether Git reads it, which it does only in a last paragraph of trailers.
    is_trailer: bool,
}

impl Footer {
    pub(crate) fn co_author(person: &str) -> Self {
        Self {
            text: format!("Co-authored-by: {person}"),
            is_trailer: true,
        }
    }

    pub(crate) fn breaking_change(description: &str) -> Self {
        Self {
            text: format!("{BREAKING}: {description}"),
            is_trailer: false,
        }
    }

    pub(crate) fn is_breaking(&self) -> bool {
        is_breaking(&self.text)
    }

    /// Returns its token and its value.
    pub(crate) fn parts(&self) -> (&str, &str) {
        split(&self.text).unwrap_or_default()
    }

    /// Returns whether it says all that another one says, and to the same tools.
    fn covers(&self, other: &Self) -> bool {
        // A commit has one `Change-Id` at most.
        let are_ids = self.parts().0 == "Change-Id" && other.parts().0 == "Change-Id";
        let says_the_same = are_ids || self.text.eq_ignore_ascii_case(&other.text);
        says_the_same && (self.is_trailer || !other.is_trailer)
    }
}

/// What follows the subject of a message.
#[derive(Default)]
pub(crate) struct Body {
    /// All of it, as it was written.
    pub text: String,
    /// The lines that belong to no footer.
    pub prose: String,
    pub footers: Vec<Footer>,
}

impl Body {
    pub(crate) fn parse(text: &str) -> Self {
        let text = text.trim_start_matches('\n').trim_end();
        let paragraphs = Vec::from_iter(text.split("\n\n"));
        let at_end = paragraphs.iter().rev().take_while(|own| has_no_prose(own));
        let first_of_footers = paragraphs.len() - at_end.count();
        let mut prose = Vec::new();
        let mut footers: Vec<Footer> = Vec::new();
        let mut is_in_footer = false;
        for (index, paragraph) in paragraphs.iter().enumerate() {
            let is_last = index + 1 == paragraphs.len();
            let is_for_git = is_last && is_trailer_block(paragraph);
            let takes_any_token = is_for_git || index >= first_of_footers;
            let mut own_prose = Vec::new();
            for (number, line) in paragraph.lines().enumerate() {
                let is_folded = number > 0 && is_indented(line);
                // In prose, a line such as `error: no such file` is no footer.
                let is_footer = split(line).is_some_and(|(token, value)| {
                    takes_any_token
                        || is_breaking(line)
                        || names_only_issues(value)
                        || (is_last && token.to_ascii_lowercase().ends_with("-by"))
                });
                if is_footer {
                    footers.push(Footer {
                        text: line.to_owned(),
                        is_trailer: is_for_git && is_trailer(line),
                    });
                    is_in_footer = true;
                } else if let Some(last) = footers.last_mut()
                    && is_in_footer
                    // Notes on a breaking change run on, over paragraphs, up to the next footer.
                    && (is_folded || last.is_breaking())
                {
                    last.text += if number == 0 { "\n\n" } else { "\n" };
                    last.text += line;
                    last.is_trailer &= is_folded;
                } else {
                    own_prose.push(line);
                    is_in_footer = false;
                }
            }
            prose.push(own_prose.join("\n"));
        }
        Self {
            text: text.to_owned(),
            prose: join_paragraphs(prose),
            footers,
        }
    }

    /// Returns the body with the footers that it lacks, as far as they fit into `limit` bytes.
    ///
    /// Those that Git does not read get a paragraph before the trailers. In one paragraph, a line
    /// such as `Closes #7` would hide all trailers from Git.
    pub(crate) fn with_footers(&self, wanted: &[Footer], limit: usize) -> String {
        let (start, own_trailers) = match self.text.rsplit_once("\n\n") {
            Some((start, last)) if is_trailer_block(last) => (start, last),
            None if is_trailer_block(&self.text) => ("", self.text.as_str()),
            _ => (self.text.as_str(), ""),
        };
        let mut trailers = Vec::from_iter(own_trailers.lines());
        let mut others = Vec::new();
        let mut known = Vec::from_iter(&self.footers);
        // Each of the two paragraphs takes one more line break than its lines do.
        let mut room = limit.saturating_sub(self.text.len() + 2);
        // The trailers go first, so that one of them covers the same line elsewhere.
        for (is_trailer, lines) in [(true, &mut trailers), (false, &mut others)] {
            for footer in wanted.iter().filter(|own| own.is_trailer == is_trailer) {
                if footer.text.len() < room && !known.iter().any(|own| own.covers(footer)) {
                    room -= footer.text.len() + 1;
                    known.push(footer);
                    lines.push(&footer.text);
                }
            }
        }
        join_paragraphs([start, &others.join("\n"), &trailers.join("\n")])
    }
}

/// Joins the parts that are not empty.
pub(crate) fn join_paragraphs<T: AsRef<str>>(parts: impl IntoIterator<Item = T>) -> String {
    let mut whole = String::new();
    for part in parts {
        if !whole.is_empty() && !part.as_ref().is_empty() {
            whole += "\n\n";
        }
        whole += part.as_ref();
    }
    whole
}

/// Splits `Token: value` or `Token #value`. The `#` belongs to the value.
fn split(line: &str) -> Option<(&str, &str)> {
    let end = if line.starts_with(BREAKING) {
        BREAKING.len()
    } else {
        line.find(|c: char| !c.is_ascii_alphanumeric() && c != '-')?
    };
    let (token, rest) = line.split_at(end);
    let is_separated = rest.starts_with(": ") || rest.starts_with(" #") || is_breaking(line);
    (end > 0 && is_separated).then(|| (token, rest[1..].trim_start()))
}

fn is_trailer(line: &str) -> bool {
    split(line).is_some_and(|(token, _)| token != BREAKING && line[token.len()..].starts_with(':'))
}

fn is_breaking(line: &str) -> bool {
    line.starts_with("BREAKING CHANGE:") || line.starts_with("BREAKING-CHANGE:")
}

fn names_only_issues(value: &str) -> bool {
    let mut words = value.split([',', ' ']).filter(|word| !word.is_empty());
    value.starts_with('#') && words.all(is_issue)
}

fn is_issue(word: &str) -> bool {
    word.strip_prefix('#')
        .is_some_and(|number| number.parse::<u64>().is_ok())
}

fn is_indented(line: &str) -> bool {
    line.starts_with([' ', '\t'])
}

fn has_no_prose(paragraph: &str) -> bool {
    let mut is_in_breaking = false;
    for (number, line) in paragraph.lines().enumerate() {
        if split(line).is_some() {
            is_in_breaking = is_breaking(line);
        } else if number == 0 || !(is_in_breaking || is_indented(line)) {
            return false;
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the prose, and each footer. Those that Git reads begin with `git `.
    fn parse(text: &str) -> (String, Vec<String>) {
        let body = Body::parse(text);
        let footers = body.footers.iter().map(|footer| {
            let reader = if footer.is_trailer { "git " } else { "" };
            format!("{reader}{}", footer.text)
        });
        (body.prose.clone(), footers.collect())
    }

    #[test]
    fn prose_that_only_looks_like_a_footer_stays_where_it_is() {
        let text = "It said\nerror: no such file\n\nNote: rare.\n\nSee the old\nissue #7 for more.";
        assert_eq!(parse(text), (text.to_owned(), Vec::new()));
    }

    #[test]
    fn issues_and_last_credits_count_beside_prose() {
        let (prose, footers) = parse("Why.\nCloses #7, #8\n\nMore.\nReviewed-by: Bo");
        assert_eq!(prose, "Why.\n\nMore.");
        assert_eq!(footers, ["Closes #7, #8", "Reviewed-by: Bo"]);
    }

    #[test]
    fn notes_on_a_breaking_change_end_at_the_next_footer() {
        let (prose, footers) = parse("Why.\n\nBREAKING CHANGE: a\nb\n\nc\n\nRefs: 7\n d");
        assert_eq!(prose, "Why.");
        assert_eq!(footers, ["BREAKING CHANGE: a\nb\n\nc", "git Refs: 7\n d"]);
    }

    #[test]
    fn git_reads_trailers_beside_other_lines_only_with_a_sign_off() {
        assert_eq!(parse("Closes #7\nRefs: 8").1, ["Closes #7", "Refs: 8"]);
        assert_eq!(
            parse("Closes #7\nSigned-off-by: Ann").1,
            ["Closes #7", "git Signed-off-by: Ann"]
        );
    }
}
