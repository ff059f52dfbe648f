//! A remark is a comment about a place in a change. This is how its text names that place
//! (`ledger-spec/view.md`, "Pointing at a line").

use std::fmt;
use std::num::NonZeroU64;

use git_quorum_repository::quote;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::findings::Finding;

/// How a text begins that points at a place.
const LABEL: &str = "at ";

/// A file, or some of its lines.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Place {
    /// The path of the file.
    pub file: String,
    /// The lines. Absent for the whole file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lines: Option<Lines>,
}

/// One line, or a range of lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Lines {
    /// The number of the first line, from 1.
    pub first: NonZeroU64,
    /// The number of the last line.
    pub last: NonZeroU64,
    /// Whether the change removes them. The numbers are then those of the old file.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub are_removed: bool,
}

/// What a member says about a place.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Remark {
    #[serde(flatten)]
    pub place: Place,
    /// Her words.
    pub words: String,
}

impl Place {
    /// Returns the first of its lines in the proposed commit. `None` for a file or removed lines.
    pub(crate) fn new_line(&self) -> Option<NonZeroU64> {
        let lines = self.lines?;
        (!lines.are_removed).then_some(lines.first)
    }
}

/// Writes a place as `--remarks` reads it. The alternate form has removed lines in words.
impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&quote::path_in_sentence(&self.file))?;
        let Some(lines) = self.lines else {
            return Ok(());
        };
        if lines.are_removed && f.alternate() {
            return write!(f, ", {lines}");
        }
        let sign = if lines.are_removed { "-" } else { "" };
        write!(f, ":{sign}{}", lines.first)?;
        if lines.last != lines.first {
            write!(f, "-{}", lines.last)?;
        }
        Ok(())
    }
}

/// Writes lines in words, such as `removed lines 7-9`.
impl fmt::Display for Lines {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.are_removed {
            f.write_str("removed ")?;
        }
        if self.first == self.last {
            write!(f, "line {}", self.first)
        } else {
            write!(f, "lines {}-{}", self.first, self.last)
        }
    }
}

impl Lines {
    fn one(number: NonZeroU64) -> Self {
        Self {
            first: number,
            last: number,
            are_removed: false,
        }
    }

    /// Splits a text such as `(lines 7-9) words` into the lines and the words.
    fn split(text: &str) -> Option<(Self, &str)> {
        let (name, words) = text.strip_prefix('(')?.split_once(") ")?;
        let (_, numbers) = name.rsplit_once(' ')?;
        let (first, last) = numbers.split_once('-').unwrap_or((numbers, numbers));
        let lines = Self {
            first: first.parse().ok()?,
            last: last.parse().ok()?,
            are_removed: name.starts_with("removed "),
        };
        (lines.first <= lines.last && lines.to_string() == name).then_some((lines, words))
    }
}

impl From<&Finding> for Remark {
    fn from(finding: &Finding) -> Self {
        let file = finding.file.clone();
        let lines = finding.line.and_then(NonZeroU64::new).map(Lines::one);
        Self {
            place: Place { file, lines },
            words: finding.what.clone(),
        }
    }
}

impl Remark {
    /// Returns the text of the comment that holds this remark.
    pub(crate) fn signed_text(&self) -> String {
        let file = serde_json::Value::from(self.place.file.as_str());
        let words = &self.words;
        match self.place.lines {
            None => format!("{LABEL}{file}: {words}"),
            Some(lines) if lines.are_removed => format!("{LABEL}{file}: ({lines}) {words}"),
            Some(Lines { first, last, .. }) if first == last => {
                format!("{LABEL}{file}:{first}: {words}")
            }
            Some(lines) => format!("{LABEL}{file}:{}: ({lines}) {words}", lines.first),
        }
    }

    /// Parses the text of a comment or a review. Returns `None` if it points at no place.
    pub fn parse(text: &str) -> Option<Self> {
        let located = text.strip_prefix(LABEL).filter(|it| it.starts_with('"'))?;
        let mut strings = serde_json::Deserializer::from_str(located).into_iter();
        let file: String = strings.next()?.ok()?;
        let (number, rest) = located.get(strings.byte_offset()..)?.split_once(": ")?;
        let line: Option<NonZeroU64> = match number {
            "" => None,
            _ => Some(number.strip_prefix(':')?.parse().ok()?),
        };
        let (lines, words) = match (line, Lines::split(rest)) {
            (None, Some((lines, words))) if lines.are_removed => (Some(lines), words),
            (None, _) => (None, rest),
            (Some(first), Some((lines, words))) if lines.first == first && !lines.are_removed => {
                (Some(lines), words)
            }
            (Some(first), _) => (Some(Lines::one(first)), rest),
        };
        Some(Self {
            place: Place { file, lines },
            words: words.to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn remark(file: &str, lines: Option<(u64, u64, bool)>) -> Remark {
        let lines = lines.map(|(first, last, are_removed)| Lines {
            first: first.try_into().unwrap(),
            last: last.try_into().unwrap(),
            are_removed,
        });
        let file = file.to_owned();
        Remark {
            place: Place { file, lines },
            words: "(see 3) Why: this?\nAnd that?".to_owned(),
        }
    }

    #[test]
    fn each_kind_of_place_is_read_as_it_was_signed() {
        for (lines, start) in [
            (None, "at \"a\": (see"),
            (Some((7, 7, false)), "at \"a\":7: (see"),
            (Some((7, 9, false)), "at \"a\":7: (lines 7-9) (see"),
            (Some((7, 7, true)), "at \"a\": (removed line 7) (see"),
            (Some((7, 9, true)), "at \"a\": (removed lines 7-9) (see"),
        ] {
            assert!(remark("a", lines).signed_text().starts_with(start));
            for file in ["a", "a\":1: b", "c:7", "d\ne"] {
                let signed = remark(file, lines);
                assert_eq!(Remark::parse(&signed.signed_text()), Some(signed));
            }
        }
    }

    #[test]
    fn other_texts_point_at_nothing() {
        for text in ["at last: a", "at \"a\":0: b", "at \"a\" b: c", "a:1: b"] {
            assert_eq!(Remark::parse(text), None, "{text}");
        }
    }
}
