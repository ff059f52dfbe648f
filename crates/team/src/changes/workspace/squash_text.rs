//! The text of a proposal under linear history. It becomes the body of the commit that lands.

use git_quorum_core::ledger::limits::TEXT_BYTES;

use super::footers::{Body, Footer, join_paragraphs};
use crate::excerpt::clipped;

/// The words with which a message keeps forges from running their CI.
pub(crate) const SKIP_CI: [&str; 5] = [
    "[skip ci]",
    "[ci skip]",
    "[no ci]",
    "[skip actions]",
    "[actions skip]",
];

/// The message of a commit, in its parts.
pub(crate) struct Message {
    /// The first paragraph as one line, as Git shows it.
    pub subject: String,
    pub body: Body,
}

impl Message {
    pub(crate) fn parse(message: &str) -> Self {
        let clean = message.replace(|c: char| c.is_control() && c != '\n' && c != '\t', "");
        let whole = clean.trim();
        let (subject, body) = whole.split_once("\n\n").unwrap_or((whole, ""));
        Self {
            subject: Vec::from_iter(subject.lines().map(str::trim)).join(" "),
            body: Body::parse(body),
        }
    }

    /// Returns the subject as an item of a list. That is empty if it says nothing beside the title.
    fn item(&self, title: &str) -> String {
        if self.subject.is_empty()
            || self.subject.eq_ignore_ascii_case(title)
            || is_fix(&self.subject)
        {
            return String::new();
        }
        format!("* {}", self.subject)
    }

    /// Returns its footers. Tools read a `!` only in the title, so a footer may take its place.
    fn footers(&self, title: &str) -> Vec<Footer> {
        let mut footers = self.body.footers.clone();
        if let Some(description) = breaking_change(&self.subject)
            && breaking_change(title).is_none()
            && !footers.iter().any(Footer::is_breaking)
        {
            footers.insert(0, Footer::breaking_change(description));
        }
        footers
    }
}

/// Returns the description, or else the messages, and then each footer once. Messages are cut so
/// that the footers fit. A description is never cut.
pub(crate) fn compose(
    title: &str,
    description: Option<&str>,
    messages: &[Message],
    co_authors: &[String],
) -> String {
    let described = Body::parse(description.unwrap_or_default());
    let mut footers = described.footers.clone();
    footers.extend(messages.iter().flat_map(|message| message.footers(title)));
    footers.extend(co_authors.iter().map(|person| Footer::co_author(person)));
    let replaced_subject = match messages {
        [only] if !is_provisional(&only.subject) => only.item(title),
        _ => String::new(),
    };
    if !described.prose.is_empty() {
        let both = join_paragraphs([&replaced_subject, &described.text]);
        let fits = both.len() <= TEXT_BYTES;
        let start = if fits { Body::parse(&both) } else { described };
        return start.with_footers(&footers, TEXT_BYTES);
    }
    // One commit keeps its layout, because it may land as it is.
    if let [only] = messages {
        let start = Body::parse(&join_paragraphs([&replaced_subject, &only.body.text]));
        let whole = start.with_footers(&footers, usize::MAX);
        if whole.len() <= TEXT_BYTES {
            return whole;
        }
    }
    let end = Body::default().with_footers(&footers, TEXT_BYTES);
    let mut parts = Vec::new();
    for message in messages {
        parts.extend([message.item(title), message.body.prose.clone()]);
    }
    let room = TEXT_BYTES.saturating_sub(end.len() + 2);
    join_paragraphs([clipped(join_paragraphs(parts), room).trim_end(), &end])
}

/// Returns the message of a commit that is not the last one. It must not turn CI off for the others.
pub(crate) fn without_skip_ci(mut message: String) -> String {
    for marker in SKIP_CI {
        for (start, _) in message.to_ascii_lowercase().rmatch_indices(marker) {
            message.replace_range(start..start + marker.len(), "");
        }
    }
    message
}

fn is_fix(subject: &str) -> bool {
    ["fixup! ", "squash! ", "amend! "]
        .iter()
        .any(|start| subject.starts_with(start))
}

/// Returns whether a subject is not meant to stay.
pub(crate) fn is_provisional(subject: &str) -> bool {
    let word = subject.split([' ', ':']).next().unwrap_or_default();
    subject.is_empty() || is_fix(subject) || word.eq_ignore_ascii_case("wip")
}

/// Returns how well a subject serves as the title of several commits. Release tools read its type.
pub(crate) fn rank_as_title(subject: &str) -> u8 {
    let start = subject.split_once(": ").map_or("", |it| it.0);
    match start.split('(').next().unwrap_or_default() {
        _ if is_provisional(subject) => 0,
        _ if breaking_change(subject).is_some() => 4,
        "build" | "chore" | "ci" | "docs" | "refactor" | "style" | "test" => 1,
        "fix" | "perf" => 2,
        _ => 3,
    }
}

/// Returns what follows the `!: ` in a subject such as `feat(api)!: drop the old loader`.
fn breaking_change(subject: &str) -> Option<&str> {
    let (start, description) = subject.split_once(": ")?;
    let kind = start.strip_suffix('!')?.split('(').next()?;
    kind.chars()
        .all(|c| c.is_ascii_alphanumeric())
        .then_some(description)
}

#[cfg(test)]
mod tests {
    use git_quorum_core::ledger::limits::TITLE_BYTES;

    use super::*;

    const SIGNED: &str = "Signed-off-by: Ann <ann@example.org>";

    fn text(description: Option<&str>, messages: &[&str]) -> String {
        let messages: Vec<_> = messages.iter().map(|it| Message::parse(it)).collect();
        compose("Title", description, &messages, &[])
    }

    #[test]
    fn one_commit_keeps_its_body() {
        let body = format!("    code\n\nWhy: it\nhelps.\n\nSee: a\n b\n{SIGNED}");
        assert_eq!(text(None, &[&format!("Title\n\n{body}\n")]), body);
        assert_eq!(text(None, &["Title\r\n"]), "");
    }

    #[test]
    fn a_subject_is_the_first_paragraph_and_one_that_no_title_holds_stays_in_the_body() {
        assert_eq!(Message::parse("One\r\ntwo\r\n\r\nBody.").subject, "One two");
        assert_eq!(text(None, &["One\ntwo\n\nBody."]), "* One two\n\nBody.");
        let long = "x".repeat(TITLE_BYTES + 1);
        assert_eq!(text(None, &[&long]), format!("* {long}"));
    }

    #[test]
    fn the_first_change_id_is_the_only_one() {
        let messages = ["Title\n\nChange-Id: I1", "Two\n\nChange-Id: I2"];
        assert_eq!(text(None, &messages), "* Two\n\nChange-Id: I1");
    }

    #[test]
    fn the_subject_that_means_most_for_a_release_ranks_highest() {
        let subjects = [
            "WIP: a",
            "test: a",
            "fix(api): a",
            "feat: a",
            "Add a",
            "chore(api)!: a",
        ];
        assert_eq!(subjects.map(rank_as_title), [0, 1, 2, 3, 3, 4]);
    }

    #[test]
    fn a_description_replaces_the_bodies_and_not_the_trailers() {
        let message = format!("One\n\nBody.\n\n{SIGNED}\n");
        assert_eq!(
            text(Some("Why.\n\nFixes: 7"), &[&message, &message]),
            format!("Why.\n\nFixes: 7\n{SIGNED}")
        );
    }

    #[test]
    fn the_mark_of_a_breaking_change_outlives_its_subject() {
        assert_eq!(
            text(Some("Why."), &[&format!("feat(api)!: drop it\n\n{SIGNED}")]),
            format!("* feat(api)!: drop it\n\nWhy.\n\nBREAKING CHANGE: drop it\n\n{SIGNED}")
        );
    }

    #[test]
    fn long_bodies_make_room_for_the_trailers() {
        let message = format!("Title\n\n{}\u{1b}\n\n{SIGNED}\n", "é".repeat(TEXT_BYTES));
        let text = text(None, &[&message]);
        assert!((TEXT_BYTES - 4..=TEXT_BYTES).contains(&text.len()));
        assert!(text.ends_with(&format!("é…\n\n{SIGNED}")));
    }
}
