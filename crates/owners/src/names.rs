//! Valid names for roles, requirements and checks, made of texts that others chose.

use std::collections::BTreeSet;

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use git_quorum_core::charter::{MemberName, limits::NAME_BYTES};

/// Names that are in use.
#[derive(Debug, Default)]
pub(crate) struct Names(pub BTreeSet<MemberName>);

impl Names {
    /// Returns a new name that begins like the text.
    pub(crate) fn choose(&mut self, text: &str) -> MemberName {
        let base = plain(text);
        let mut number = 1_usize;
        loop {
            // Parsing refuses the device names of Windows, such as `con`. `con-2` is valid.
            if let Ok(name) = numbered(&base, number).parse::<MemberName>()
                && self.0.insert(name.clone())
            {
                return name;
            }
            number += 1;
        }
    }
}

fn numbered(base: &str, number: usize) -> String {
    if number == 1 {
        return base.to_owned();
    }
    let end = format!("-{number}");
    let start: String = base.chars().take(NAME_BYTES - end.len()).collect();
    format!("{}{end}", start.trim_end_matches('-'))
}

/// Returns the text in letters, digits and hyphens, or `owner` if it has neither letters nor
/// digits.
pub(crate) fn plain(text: &str) -> String {
    let mut name = String::new();
    // Without its marks, ü is a u.
    for c in text.nfkd().filter(|c| !is_combining_mark(*c)) {
        if c.is_ascii_alphanumeric() {
            name.push(c.to_ascii_lowercase());
        } else if !name.is_empty() && !name.ends_with('-') {
            name.push('-');
        }
        if name.len() == NAME_BYTES {
            break;
        }
    }
    let name = name.trim_end_matches('-');
    if name.is_empty() { "owner" } else { name }.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_text_becomes_a_valid_name_that_is_not_in_use() {
        let mut names = Names(["docs".parse().unwrap()].into());
        let long = "x".repeat(40);
        let (cut, second) = ("x".repeat(32), format!("{}-2", "x".repeat(30)));
        for (text, name) in [
            ("docs", "docs-2"),
            ("Docs!", "docs-3"),
            ("build (ubuntu-latest)", "build-ubuntu-latest"),
            ("Prüfung", "prufung"),
            ("con", "con-2"),
            ("команда", "owner"),
            ("", "owner-2"),
            (long.as_str(), cut.as_str()),
            (long.as_str(), second.as_str()),
        ] {
            assert_eq!(names.choose(text).as_str(), name, "{text}");
        }
    }
}
