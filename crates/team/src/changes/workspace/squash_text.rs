//! The text of a proposal under linear history. It becomes the body of the commit that lands.

use git_quorum_core::ledger::limits::{TEXT_BYTES, TITLE_BYTES};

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
    prose: String,
    trailers: Vec<String>,
}

impl Message {
    pub(crate) fn parse(message: &str) -> Self {
        let clean = message.replace(|c: char| c.is_control() && c != '\n' && c != '\t', "");
        let whole = clean.trim();
        let (subject, body) = whole.split_once("\n\n").unwrap_or((whole, ""));
        let (prose, trailers) = split_trailers(body.trim_start_matches('\n'));
        Self {
            subject: Vec::from_iter(subject.lines().map(str::trim)).join(" "),
            prose: prose.to_owned(),
            trailers,
        }
    }
}

/// Returns the description, or else the messages, and then each trailer once. Messages are cut so
/// that the trailers fit. A description is never cut.
pub(crate) fn compose(
    title: &str,
    description: Option<&str>,
    messages: &[Message],
    co_authors: &[String],
) -> String {
    let (described, given) = split_trailers(description.unwrap_or_default());
    let credits = co_authors.iter().map(|it| format!("Co-authored-by: {it}"));
    let of_commits = messages.iter().flat_map(|it| it.trailers.iter().cloned());
    let mut room = TEXT_BYTES.saturating_sub(described.len() + 2);
    let mut trailers: Vec<String> = Vec::new();
    for (index, trailer) in given
        .iter()
        .cloned()
        .chain(of_commits)
        .chain(credits)
        .enumerate()
    {
        let is_new = !trailers.iter().any(|it| says_the_same(it, &trailer));
        if is_new && (trailer.len() < room || index < given.len()) {
            room = room.saturating_sub(trailer.len() + 1);
            trailers.push(trailer);
        }
    }
    let mut prose = described.to_owned();
    if prose.is_empty() {
        prose = clipped(prose_of(title, messages), room);
    }
    paragraphs([prose.trim_end(), &trailers.join("\n")])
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

/// The body of one commit, or a list of several commits. That also keeps a subject that no title holds.
fn prose_of(title: &str, messages: &[Message]) -> String {
    if let [only] = messages
        && only.subject.len() <= TITLE_BYTES
    {
        return only.prose.clone();
    }
    let mut parts = Vec::new();
    for Message { subject, prose, .. } in messages {
        if !is_fix(subject) && !subject.is_empty() && subject != title {
            parts.push(format!("* {subject}"));
        }
        parts.push(prose.clone());
    }
    paragraphs(parts.iter().map(String::as_str))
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
        _ if start.ends_with('!') => 4,
        "build" | "chore" | "ci" | "docs" | "refactor" | "style" | "test" => 1,
        "fix" | "perf" => 2,
        _ => 3,
    }
}

/// A commit has one `Change-Id` at most.
fn says_the_same(a: &str, b: &str) -> bool {
    a.eq_ignore_ascii_case(b) || (a.starts_with("Change-Id: ") && b.starts_with("Change-Id: "))
}

fn paragraphs<'a>(parts: impl IntoIterator<Item = &'a str>) -> String {
    let filled: Vec<_> = parts.into_iter().filter(|it| !it.is_empty()).collect();
    filled.join("\n\n")
}

/// Splits off the last paragraph if it consists of trailers, or has a sign-off.
pub(crate) fn split_trailers(body: &str) -> (&str, Vec<String>) {
    let whole = body.trim_end();
    let (prose, last) = whole.rsplit_once("\n\n").unwrap_or(("", whole));
    let mut trailers: Vec<String> = Vec::new();
    for line in last.lines() {
        match trailers.last_mut() {
            Some(folded) if line.starts_with([' ', '\t']) => *folded += &format!("\n{line}"),
            _ => trailers.push(line.to_owned()),
        }
    }
    let has_sign_off = trailers.iter().any(|it| it.starts_with("Signed-off-by: "));
    if has_sign_off || trailers.iter().all(|it| is_trailer(it)) {
        (prose, trailers)
    } else {
        (whole, Vec::new())
    }
}

fn is_trailer(line: &str) -> bool {
    let (key, _) = line.split_once(": ").unwrap_or_default();
    !key.is_empty()
        && key
            .bytes()
            .all(|it| it.is_ascii_alphanumeric() || it == b'-')
}

#[cfg(test)]
mod tests {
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
        assert_eq!(text(None, &["One\ntwo\n\nBody."]), "Body.");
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
    fn long_bodies_make_room_for_the_trailers() {
        let message = format!("One\n\n{}\u{1b}\n\n{SIGNED}\n", "é".repeat(TEXT_BYTES));
        let text = text(None, &[&message]);
        assert!((TEXT_BYTES - 4..=TEXT_BYTES).contains(&text.len()));
        assert!(text.ends_with(&format!("é…\n\n{SIGNED}")));
    }
}
