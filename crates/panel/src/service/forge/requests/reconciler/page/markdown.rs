//! The pieces of Markdown that the panel's posts are made of.

use git_quorum_forge::text;
use git_quorum_repository::wording::and_more;
use git_quorum_team::changes::discussion::findings::Finding;

/// The longest name or path, and the longest text by a model or a person, in bytes.
const NAME_BYTES: usize = 200;
const TEXT_BYTES: usize = 1500;

/// The longest headline of a finding, in bytes.
const HEADLINE_BYTES: usize = 300;

/// What separates a fault from the situation in which it shows.
const WHEN: &str = " When: ";

/// Returns untrusted words as prose.
pub(crate) fn prose(words: &str) -> String {
    text::prose(words, TEXT_BYTES)
}

/// Returns an untrusted name or path as code.
pub(super) fn code(name: &str) -> String {
    text::inline(name, NAME_BYTES)
}

/// Returns a link, or only its label if the address could break out of it.
pub(super) fn link(label: &str, url: &str) -> String {
    let is_plain = url
        .chars()
        .all(|it| it.is_ascii_graphic() && !"()<>[]\\\"`@".contains(it));
    if is_plain
        && url.len() <= TEXT_BYTES
        && (url.starts_with("https://") || url.starts_with("http://"))
    {
        format!("[{label}]({url})")
    } else {
        label.to_owned()
    }
}

/// Returns a mention, or only the name if a mention could command a bot.
pub(super) fn mention(login: &str) -> String {
    if login
        .chars()
        .all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it))
    {
        format!("@{login}")
    } else {
        prose(login)
    }
}

pub(super) fn mentions(logins: &[&str]) -> String {
    Vec::from_iter(logins.iter().map(|it| mention(it))).join(" ")
}

/// Lists the first few of some untrusted names, as code.
pub(super) fn some_of(names: &[String], most: usize) -> String {
    let shown = Vec::from_iter(names.iter().take(most).map(|it| code(it)));
    shown.join(", ") + &and_more(names.len() - shown.len())
}

/// Returns the name of a finding's file, with its line.
pub(super) fn place(finding: &Finding) -> String {
    let name = finding
        .file
        .trim_end_matches('/')
        .rsplit('/')
        .next()
        .unwrap_or_default();
    match finding.line {
        _ if name.is_empty() => "The change".to_owned(),
        Some(line) => code(&format!("{name}:{line}")),
        None => code(name),
    }
}

/// Returns the first sentence of a finding.
pub(super) fn headline(finding: &Finding) -> String {
    let (fault, _) = parts(finding);
    let mut ends = fault
        .match_indices(". ")
        .map(|(at, _)| fault.split_at(at + 1));
    let first = ends.find(|(before, after)| {
        let is_outside_code = before.matches('`').count() % 2 == 0;
        let is_abbreviation = before.ends_with("e.g.") || before.ends_with("i.e.");
        is_outside_code && !is_abbreviation && !after.trim_start().starts_with(char::is_lowercase)
    });
    text::prose(
        first.map_or(fault, |(sentence, _)| sentence),
        HEADLINE_BYTES,
    )
}

/// Returns a whole finding, with `separator` before the situation in which it shows.
pub(super) fn explanation(finding: &Finding, separator: &str) -> String {
    match parts(finding) {
        (fault, "") => prose(fault),
        (fault, situation) => format!("{}{separator}*When:* {}", prose(fault), prose(situation)),
    }
}

fn parts(finding: &Finding) -> (&str, &str) {
    finding.what.split_once(WHEN).unwrap_or((&finding.what, ""))
}

/// Joins as many items as fit into `bytes`, and says how many it leaves out.
pub(crate) fn limited(
    items: impl ExactSizeIterator<Item = String>,
    separator: &str,
    bytes: usize,
) -> String {
    let count = items.len();
    let mut text = String::new();
    for (index, item) in items.enumerate() {
        if text.len() + item.len() > bytes {
            return format!(
                "{}\n\n*{} more did not fit here.*",
                text.trim_end(),
                count - index
            );
        }
        text += &item;
        text += separator;
    }
    text.trim_end().to_owned()
}

/// Returns a section that the reader can unfold. It is empty without content.
pub(crate) fn folded(title: &str, content: &str) -> String {
    if content.is_empty() {
        return String::new();
    }
    format!("<details><summary>{title}</summary>\n\n{content}\n\n</details>")
}

/// Joins the paragraphs that are not empty.
pub(crate) fn paragraphs(all: impl IntoIterator<Item = String>) -> String {
    Vec::from_iter(all.into_iter().filter(|it| !it.is_empty())).join("\n\n")
}

/// Returns whether a forge shows a text. It may have changed the ends of its lines.
pub(crate) fn is_shown(shown: &str, wanted: &str) -> bool {
    shown.trim().lines().eq(wanted.trim().lines())
}
