//! What a file of owners says, in the form that all dialects share. Knows no dialect and no
//! charter.

use std::collections::BTreeSet;
use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

use crate::paths::Paths;
use git_quorum_core::charter::{RefPattern, limits};

/// How many names or places a sentence lists. The rest is counted.
pub(crate) const LISTED: usize = 5;

/// What files of owners say.
#[derive(Debug, Default)]
pub struct Ownership {
    /// Lists of lines. Each list asks for approvals by itself.
    pub(crate) sections: Vec<Section>,
    /// Rules for whole refs.
    pub(crate) refs: Vec<RefRules>,
    /// The places where the import differs from its source.
    pub(crate) remarks: Vec<Remark>,
}

/// A list of lines. The last line that matches a path names its owners.
#[derive(Debug)]
pub(crate) struct Section {
    /// The name. `None` if the file gives none.
    pub name: Option<String>,
    /// Whether the author of a change cannot approve it as an owner.
    pub not_author: bool,
    /// The lines, in the order in which they take effect.
    pub lines: Vec<OwnerLine>,
}

/// A line with a pattern and owners.
#[derive(Debug)]
pub(crate) struct OwnerLine {
    /// Where the line is.
    pub place: Place,
    /// The paths that the line means.
    pub paths: Paths,
    /// The owners, of whom some must approve. Without owners no approval is needed.
    pub owners: BTreeSet<Owner>,
    /// How many of the owners must approve.
    pub count: usize,
}

/// A user, a team, or an alias for several users.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Owner {
    /// The name, as the file has it.
    pub name: String,
    /// Whom an alias stands for. Empty for users and teams.
    pub people: String,
}

/// What a ruleset asks for on some refs.
#[derive(Debug)]
pub(crate) struct RefRules {
    /// The ruleset.
    pub place: Place,
    /// The refs that a charter can name.
    pub refs: Vec<RefPattern>,
    /// Whether the rules are also for refs that are not in `refs`.
    pub is_partial: bool,
    /// How many members must approve a change beside its author.
    pub reviews: usize,
    /// Names of checks that must have passed.
    pub checks: Vec<String>,
    /// Whether owners of code must approve, which another file lists.
    pub wants_owners: bool,
}

/// A line of a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Place {
    /// The file.
    pub file: String,
    /// The number of the line. `None` for the whole file.
    pub line: Option<usize>,
}

/// A place where the draft does not say the same as its source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Remark {
    /// Where the source says it.
    #[serde(flatten)]
    pub place: Place,
    /// What the difference comes to.
    pub effect: Effect,
    /// The reason, in sentences.
    pub text: String,
}

/// What a difference between a draft and its source comes to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    /// The draft asks for more than the source.
    Stricter,
    /// The draft asks for less than the source.
    Laxer,
    /// Nothing in the draft stands for this, and the source asks for nothing here either.
    LeftOut,
    /// The draft needs nothing for this, because every charter has it.
    Covered,
}

/// Why a file cannot be imported.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{place}: {what}.")]
pub struct SourceError {
    /// Where the problem is.
    pub place: Place,
    /// What is wrong, without a full stop.
    pub what: String,
}

/// A list of an imported file, and the room that a charter has for it.
#[derive(Debug, Clone, Copy)]
pub struct ListSize<'a> {
    /// Where the list is.
    pub place: &'a Place,
    /// What it holds.
    pub what: &'static str,
    /// How many items it has.
    pub count: usize,
    /// How many a charter can have.
    pub limit: usize,
}

impl Ownership {
    /// Adds what another file says. Both apply.
    pub fn add(&mut self, other: Ownership) {
        self.sections.extend(other.sections);
        self.refs.extend(other.refs);
        self.remarks.extend(other.remarks);
    }

    /// Returns the lists that a charter must have room for.
    pub fn list_sizes(&self) -> impl Iterator<Item = ListSize<'_>> {
        self.refs.iter().flat_map(|rules| {
            [
                ListSize {
                    place: &rules.place,
                    what: "refs",
                    count: rules.refs.len(),
                    limit: limits::PROTECT,
                },
                ListSize {
                    place: &rules.place,
                    what: "checks",
                    count: rules.checks.len(),
                    limit: limits::CONDITIONS,
                },
            ]
        })
    }

    /// Returns the length of each pattern, in bytes.
    pub fn pattern_lengths(&self) -> impl Iterator<Item = usize> {
        let lines = self.sections.iter().flat_map(|section| &section.lines);
        lines.map(|line| line.paths.pattern().as_str().len())
    }
}

impl Owner {
    /// Reads a name such as `@org/team`, `@user` or `user@example.org`. `None` for other words.
    pub(crate) fn parse(word: &str) -> Option<Self> {
        let is_owner = match word.strip_prefix('@') {
            Some(name) => !name.is_empty(),
            None => word.contains('@'),
        };
        if is_owner {
            Some(Self::named(word))
        } else {
            None
        }
    }

    /// A user or a team of this name.
    pub(crate) fn named(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            people: String::new(),
        }
    }
}

impl fmt::Display for Owner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)?;
        if self.people.is_empty() {
            return Ok(());
        }
        write!(f, " ({})", self.people)
    }
}

impl Place {
    /// A whole file.
    pub fn file(file: &str) -> Self {
        Self {
            file: file.to_owned(),
            line: None,
        }
    }

    /// A line of a file.
    pub fn line(file: &str, line: usize) -> Self {
        Self {
            file: file.to_owned(),
            line: Some(line),
        }
    }

    /// Returns the place in words for a sentence about another place.
    pub(crate) fn seen_from(&self, other: &Self) -> String {
        match self.line {
            Some(line) if self.file == other.file => format!("line {line}"),
            _ => self.to_string(),
        }
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            Some(line) => write!(f, "{}:{line}", self.file),
            None => f.write_str(&self.file),
        }
    }
}

impl Remark {
    /// A remark about a place.
    pub(crate) fn new(place: &Place, effect: Effect, text: impl Into<String>) -> Self {
        Self {
            place: place.clone(),
            effect,
            text: text.into(),
        }
    }
}

impl fmt::Display for Remark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let effect = match self.effect {
            Effect::Stricter => "stricter",
            Effect::Laxer => "laxer",
            Effect::LeftOut => "left out",
            Effect::Covered => "covered",
        };
        write!(f, "{} ({effect}): {}", self.place, self.text)
    }
}

/// Refuses text with control characters, which no pattern and no owner has. Names their line.
pub fn check_characters(file: &str, text: &str) -> Result<(), SourceError> {
    let Some(at) = text.find(|c: char| c.is_control() && !"\n\t".contains(c)) else {
        return Ok(());
    };
    let before = text.get(..at).unwrap_or_default();
    Err(SourceError {
        place: Place::line(file, 1 + before.matches('\n').count()),
        what: "this line has a control character".to_owned(),
    })
}

/// Returns the lines that are neither empty nor comments, without blanks around them.
pub(crate) fn lines<'a>(file: &str, text: &'a str) -> impl Iterator<Item = (Place, &'a str)> {
    let numbered = (1..).zip(text.lines().map(str::trim));
    let kept = numbered.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    kept.map(move |(number, line)| (Place::line(file, number), line))
}

/// Returns how many lines have a pattern, and how many bytes these patterns have together.
pub fn count_patterns(text: &str) -> (usize, usize) {
    lines("", text).fold((0, 0), |(count, bytes), (_, line)| {
        (count + 1, bytes + split_pattern(line).0.len())
    })
}

/// Splits a line into its pattern and the rest. A backslash keeps the blank behind it in the
/// pattern.
pub(crate) fn split_pattern(line: &str) -> (String, &str) {
    let mut pattern = String::new();
    let mut chars = line.char_indices();
    while let Some((at, c)) = chars.next() {
        match c {
            '\\' => match chars.next() {
                Some((_, blank)) if blank.is_whitespace() => pattern.push(blank),
                Some((_, escaped)) => {
                    pattern.push('\\');
                    pattern.push(escaped);
                }
                None => pattern.push('\\'),
            },
            c if c.is_whitespace() => return (pattern, line.get(at..).unwrap_or_default()),
            c => pattern.push(c),
        }
    }
    (pattern, "")
}

/// Joins the first `most` texts, and counts the rest.
pub(crate) fn listed<T: fmt::Display>(items: &[T], most: usize) -> String {
    let first: Vec<_> = items.iter().take(most).map(ToString::to_string).collect();
    let shown = first.join(", ");
    match items.len().saturating_sub(most) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_control_character_is_refused_with_its_line() {
        let error = check_characters("F", "a\nb\u{7}").unwrap_err();
        assert_eq!(error.to_string(), "F:2: this line has a control character.");
        assert_eq!(check_characters("F", "a\n\tb"), Ok(()));
    }

    #[test]
    fn a_backslash_keeps_a_blank_in_a_pattern() {
        assert_eq!(
            split_pattern(r"a\ b/ @x  @y"),
            ("a b/".to_owned(), " @x  @y")
        );
        assert_eq!(split_pattern(r"\#a"), (r"\#a".to_owned(), ""));
        assert_eq!(split_pattern("a\\"), ("a\\".to_owned(), ""));
    }

    #[test]
    fn an_owner_is_a_user_a_team_or_an_address() {
        for word in ["@a", "@org/team", "@@maintainer", "a@example.org"] {
            assert_eq!(Owner::parse(word).unwrap().to_string(), word);
        }
        for word in ["", "@", "a", "#a"] {
            assert_eq!(Owner::parse(word), None, "{word}");
        }
    }
}
