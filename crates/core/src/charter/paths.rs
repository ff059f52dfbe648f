//! Patterns of paths: a part of the language of `.gitignore`, with the same meaning
//! (`ledger-spec/patterns.md`). Knows nothing of files.

use std::str::FromStr;

use super::Version;
use super::limits::PATH_PATTERN_BYTES;
use super::text::text_type;
use crate::fold::fold;

/// A pattern of paths, such as `src/crypto/`, `*.lock` or `/docs/**/*.md`.
///
/// Upper and lower case of ASCII letters are the same, because they are for some file systems.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PathPattern {
    text: String,
    /// The parts that the components of a whole path must match.
    parts: Vec<Part>,
}

/// The components of a path, ready to be compared with many patterns.
pub(super) struct SplitPath<'a> {
    pub(super) components: Vec<&'a [u8]>,
    /// The folded components. `None` if the format version does not fold paths.
    pub(super) folded: Option<Vec<Vec<u8>>>,
    /// Whether folding changes nothing but the case of ASCII letters.
    pub(super) is_plain: bool,
}

impl<'a> SplitPath<'a> {
    pub(super) fn new(path: &'a [u8], version: Version) -> Self {
        let components = components(path);
        let folded = components.iter().map(|name| fold_name(name));
        Self {
            folded: version.folds_paths.then(|| folded.collect()),
            is_plain: is_plain(path),
            components,
        }
    }
}

fn components(path: &[u8]) -> Vec<&[u8]> {
    path.split(|byte| *byte == b'/').collect()
}

fn fold_name(name: &[u8]) -> Vec<u8> {
    fold(&String::from_utf8_lossy(name)).into_bytes()
}

fn is_plain(path: &[u8]) -> bool {
    path.is_ascii() && !components(path).iter().any(|name| name.ends_with(b"."))
}

/// A part of a pattern.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Part {
    /// Any number of components, or none.
    AnyDepth,
    /// One component. `*` stands for any bytes, and `?` for any one byte.
    Name(Vec<u8>),
}

/// Why a text is not a pattern of paths.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PathPatternError {
    /// The pattern is empty or too long.
    #[error("{0:?} is not a pattern of paths: it must have 1 to {PATH_PATTERN_BYTES} bytes")]
    Length(String),
    /// The pattern has a character that means something else in `.gitignore`.
    #[error(
        "{0:?} is not a pattern of paths: it must not contain '\\', '[', a control character, \
         or a space at its end, nor begin with '!' or '#'"
    )]
    Character(String),
    /// A component can never match.
    #[error(
        "{0:?} is not a pattern of paths: no component may be empty, '.' or '..', and '**' must \
         stand alone between slashes"
    )]
    Component(String),
}

impl PathPattern {
    /// Returns the pattern as text.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Returns whether the pattern covers the path of a file. A pattern that matches a directory
    /// covers everything in the directory.
    pub fn covers(&self, path: &[u8]) -> bool {
        parts_match(&self.parts, &components(path))
    }

    /// Returns whether the pattern matches the whole path, with each letter in the same case. So
    /// `*.md` covers neither `a.MD` nor `a.md/b.py` (`ledger-spec/trust.md`, section 2).
    pub fn covers_strictly(&self, path: &[u8]) -> bool {
        let parts = match self.parts.split_last() {
            // The last part only stands for what a directory of that name would contain.
            Some((_, named)) if !self.text.ends_with('/') => named,
            _ => &self.parts,
        };
        wildcard(
            parts,
            &components(path),
            |part| *part == Part::AnyDepth,
            |part, name| part.matches(name, u8::eq),
        )
    }

    pub(super) fn parts(&self) -> &[Part] {
        &self.parts
    }

    pub(super) fn folded_parts(&self) -> Vec<Part> {
        self.parts.iter().map(Part::folded).collect()
    }

    /// Returns whether folding changes nothing but the case of ASCII letters.
    pub(super) fn is_plain(&self) -> bool {
        is_plain(self.text.as_bytes())
    }
}

pub(super) fn parts_match(parts: &[Part], components: &[impl AsRef<[u8]>]) -> bool {
    wildcard(
        parts,
        components,
        |part| *part == Part::AnyDepth,
        |part, name| part.matches(name.as_ref(), u8::eq_ignore_ascii_case),
    )
}

impl Part {
    /// Returns the parts that match everything in a directory, and not the directory itself.
    fn below() -> [Part; 2] {
        [Part::Name(b"*".to_vec()), Part::AnyDepth]
    }

    fn folded(&self) -> Self {
        match self {
            Part::AnyDepth => Part::AnyDepth,
            Part::Name(name) => Part::Name(fold_name(name)),
        }
    }

    fn matches(&self, name: &[u8], is_same: impl Fn(&u8, &u8) -> bool) -> bool {
        match self {
            Part::AnyDepth => true,
            Part::Name(pattern) => wildcard(
                pattern,
                name,
                |byte| *byte == b'*',
                |wanted, byte| *wanted == b'?' || is_same(wanted, byte),
            ),
        }
    }
}

/// Returns whether the text matches the pattern. Items of the pattern for which `is_any` is true
/// match any number of items.
///
/// A later wildcard never needs an earlier one to match more, so only the last one is tried again.
/// The time is at most in proportion to the product of both lengths.
pub fn wildcard<P, T>(
    pattern: &[P],
    text: &[T],
    is_any: impl Fn(&P) -> bool,
    matches: impl Fn(&P, &T) -> bool,
) -> bool {
    let (mut at, mut next) = (0, 0);
    // The index after the last wildcard, and the first item of the text that it does not match.
    let mut retry: Option<(usize, usize)> = None;
    while let Some(item) = text.get(next) {
        #[cfg(test)]
        super::steps::count(1);
        match pattern.get(at) {
            Some(any) if is_any(any) => {
                at += 1;
                retry = Some((at, next));
            }
            Some(wanted) if matches(wanted, item) => (at, next) = (at + 1, next + 1),
            _ => {
                let Some((after, from)) = retry else {
                    return false;
                };
                (at, next) = (after, from + 1);
                retry = Some((after, next));
            }
        }
    }
    pattern.iter().skip(at).all(is_any)
}

impl FromStr for PathPattern {
    type Err = PathPatternError;

    fn from_str(text: &str) -> Result<Self, PathPatternError> {
        let shown = text.chars().take(80).collect();
        if text.is_empty() || text.len() > PATH_PATTERN_BYTES {
            return Err(PathPatternError::Length(shown));
        }
        if text.contains(char::is_control)
            || text.contains(['\\', '['])
            || text.starts_with(['!', '#'])
            || text.ends_with(' ')
        {
            return Err(PathPatternError::Character(shown));
        }
        let relative = text.strip_prefix('/').unwrap_or(text);
        let body = relative.strip_suffix('/').unwrap_or(relative);
        if body.split('/').any(is_bad_component) {
            return Err(PathPatternError::Component(shown));
        }
        let is_anchored = text.starts_with('/') || body.contains('/');
        let mut parts = if is_anchored {
            vec![]
        } else {
            vec![Part::AnyDepth]
        };
        parts.extend(body.split('/').map(|name| match name {
            "**" => Part::AnyDepth,
            name => Part::Name(name.as_bytes().to_vec()),
        }));
        if parts.last() == Some(&Part::AnyDepth) {
            // At the end `**` needs something to match: `docs/**` covers no file called `docs`.
            parts.pop();
            parts.extend(Part::below());
        }
        // A pattern that matches a directory covers everything in it.
        if text.ends_with('/') {
            parts.extend(Part::below());
        } else {
            parts.push(Part::AnyDepth);
        }
        Ok(Self {
            text: text.to_owned(),
            parts,
        })
    }
}

fn is_bad_component(name: &str) -> bool {
    matches!(name, "" | "." | "..") || (name != "**" && name.contains("**"))
}

text_type!(PathPattern);

#[cfg(test)]
mod tests {
    use super::*;

    fn covered<'a>(pattern: &str, paths: &[&'a str]) -> Vec<&'a str> {
        let pattern: PathPattern = pattern.parse().unwrap();
        let covers = |path: &&&str| pattern.covers(path.as_bytes());
        paths.iter().filter(covers).copied().collect()
    }

    #[test]
    fn a_pattern_covers_what_gitignore_would() {
        let paths = [
            "Makefile",
            "docs/a.md",
            "docs/b/c.md",
            "src/docs",
            "src/docs.rs",
            "src/docs/d.md",
        ];
        let cases: [(&str, &[usize]); 10] = [
            ("**", &[0, 1, 2, 3, 4, 5]),
            ("makefile", &[0]),
            ("docs", &[1, 2, 3, 5]),
            ("docs/", &[1, 2, 5]),
            ("/docs", &[1, 2]),
            ("src/docs", &[3, 5]),
            ("docs/*.md", &[1]),
            ("docs/**/*.md", &[1, 2]),
            ("**/docs/**", &[1, 2, 5]),
            ("/src/doc?/", &[5]),
        ];
        for (pattern, wanted) in cases {
            let wanted: Vec<_> = wanted.iter().map(|index| paths[*index]).collect();
            assert_eq!(covered(pattern, &paths), wanted, "{pattern}");
        }
    }

    #[test]
    fn a_pattern_covers_no_other_spelling_than_ascii_letters_of_either_case() {
        let spellings = [
            "SRC/ä/x",
            "src/Ä/x",
            "src/a\u{308}/x",
            "src\u{200d}/ä/x",
            "src./ä/x",
        ];
        assert_eq!(covered("/src/ä/", &spellings), ["SRC/ä/x"]);
        assert_eq!(covered("/src/*/", &spellings), spellings[..3]);
    }

    #[test]
    fn a_text_that_means_something_else_in_gitignore_is_refused() {
        let long = "x".repeat(PATH_PATTERN_BYTES + 1);
        let bad = [
            "", "/", "//", "a//b", "!a", "#a", "a ", "a\\b", "[a]", "a**", "a/**b", "../a",
            "a/./b", "a\n", &long,
        ];
        for text in bad {
            assert!(text.parse::<PathPattern>().is_err(), "{text:?}");
        }
    }

    #[test]
    fn a_pattern_with_many_wildcards_takes_little_time() {
        let pattern: PathPattern = format!("{}b", "*a".repeat(120)).parse().unwrap();
        assert!(!pattern.covers("a".repeat(100_000).as_bytes()));
    }
}
