//! The paths that a line of a file of owners means, and the charter's pattern for them.
//!
//! Knows no dialect. Compares sets of paths, because a later line can take paths away from an
//! earlier one.

use git_quorum_core::charter::{PathPattern, PathPatternError, wildcard};

/// A set with more `**` than this never counts as covered by another. Each `**` doubles the work.
const MAX_ANY_DEPTH_PARTS: usize = 4;

/// A set of paths.
#[derive(Debug, Clone)]
pub(crate) struct Paths {
    /// What the line means.
    meant: Vec<Part>,
    /// `meant`, expanded by [`readings`]. Empty if it has too many `**`.
    readings: Vec<Vec<Part>>,
    /// `meant`, assuming that a last name such as `*.js` names a file and not a directory.
    likely: Vec<Part>,
    /// The charter's pattern.
    pattern: PathPattern,
}

/// A part of a path.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Part {
    /// Any number of components, also none.
    AnyDepth,
    /// One component. `*` stands for any bytes, and `?` for any one byte.
    Name(String),
}

/// What a line means if its path leads to a file or a directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reach {
    /// The file only.
    File,
    /// Everything in the directory.
    Directory,
    /// The file, or everything in the directory.
    Both,
}

impl Paths {
    /// Builds the set from a path with wildcards, without a slash at its beginning or end. `**`
    /// stands for any number of directories. A path that is not anchored may begin at any depth.
    ///
    /// # Errors
    /// If no pattern of a charter covers these paths.
    pub(crate) fn new(
        path: &str,
        is_anchored: bool,
        reach: Reach,
    ) -> Result<Self, PathPatternError> {
        let mut meant = Vec::new();
        if !is_anchored {
            add_part(&mut meant, Part::AnyDepth);
        }
        // At its end `**` means everything in the directory before it.
        let (names, reach) = match path.strip_suffix("**") {
            Some("") => (None, Reach::Directory),
            Some(directory) if directory.ends_with('/') => {
                (directory.strip_suffix('/'), Reach::Directory)
            }
            _ => (Some(path), reach),
        };
        for name in names.into_iter().flat_map(|names| names.split('/')) {
            add_part(&mut meant, Part::parse(name));
        }
        if reach == Reach::Directory {
            add_part(&mut meant, Part::Name("*".to_owned()));
        }
        if reach != Reach::File {
            add_part(&mut meant, Part::AnyDepth);
        }
        let likely = match meant.as_slice() {
            [file @ .., Part::AnyDepth] if file.last().is_some_and(Part::looks_like_a_file) => {
                file.to_vec()
            }
            all => all.to_vec(),
        };
        Ok(Self {
            pattern: pattern_text(&meant).parse()?,
            readings: readings(&meant),
            meant,
            likely,
        })
    }

    /// Returns the charter's pattern. It covers everything that the line means.
    pub(crate) fn pattern(&self) -> &PathPattern {
        &self.pattern
    }

    /// Whether the line means the files of a directory only, and the pattern covers deeper ones
    /// too.
    pub(crate) fn is_wider_in_a_charter(&self) -> bool {
        matches!(self.meant.last(), Some(Part::Name(name)) if name == "*")
    }

    /// Whether this line means everything that the other one means. `false` if that is not certain.
    pub(crate) fn cover(&self, other: &Self) -> bool {
        if other.readings.is_empty() {
            return false;
        }
        other
            .readings
            .iter()
            .all(|reading| wildcard(&self.meant, reading, Part::is_any, Part::covers))
    }

    /// Whether some path matches both lines. `*.js` and `*.md` share no path, because directories
    /// are assumed not to have such names.
    pub(crate) fn meet(&self, other: &Self) -> bool {
        meet(&self.likely, &other.likely, Part::is_any, Part::meets)
    }
}

impl Part {
    fn parse(text: &str) -> Self {
        if text == "**" {
            return Self::AnyDepth;
        }
        let mut name = text.to_owned();
        // Inside a name several stars mean the same as one.
        while name.contains("**") {
            name = name.replace("**", "*");
        }
        Self::Name(name)
    }

    /// Guesses whether this is the name of a file, as `*.js`, `README` and `Makefile` are. A wrong
    /// guess only hides a remark.
    fn looks_like_a_file(&self) -> bool {
        let Self::Name(name) = self else {
            return false;
        };
        let has_ending = name.rfind('.').is_some_and(|at| at > 0);
        has_ending || name.contains(|c: char| c.is_ascii_uppercase())
    }

    fn is_any(&self) -> bool {
        *self == Self::AnyDepth
    }

    /// Whether this name matches everything that the other one matches.
    fn covers(&self, other: &Self) -> bool {
        let (Self::Name(ours), Self::Name(theirs)) = (self, other) else {
            return false;
        };
        wildcard(ours.as_bytes(), theirs.as_bytes(), is_star, |a, b| {
            *b != b'*' && (*a == b'?' || a == b)
        })
    }

    /// Whether something matches both names. Upper and lower case are the same, as in a charter.
    fn meets(&self, other: &Self) -> bool {
        let (Self::Name(ours), Self::Name(theirs)) = (self, other) else {
            return false;
        };
        meet(ours.as_bytes(), theirs.as_bytes(), is_star, |a, b| {
            *a == b'?' || *b == b'?' || a.eq_ignore_ascii_case(b)
        })
    }

    fn as_str(&self) -> &str {
        match self {
            Self::AnyDepth => "**",
            Self::Name(name) => name,
        }
    }
}

fn is_star(byte: &u8) -> bool {
    *byte == b'*'
}

/// Adds a part. `**` moves behind each `*`, so that equal sets have equal parts.
fn add_part(parts: &mut Vec<Part>, part: Part) {
    let is_open = parts.last() == Some(&Part::AnyDepth);
    let is_star = part.as_str() == "*";
    if is_open && is_star {
        parts.insert(parts.len() - 1, part);
    } else if !is_open || part != Part::AnyDepth {
        parts.push(part);
    }
}

/// Writes the pattern of a charter that covers these paths, and as few others as possible.
fn pattern_text(parts: &[Part]) -> String {
    let (parts, end) = match parts {
        [directory @ .., Part::Name(name), Part::AnyDepth] if name == "*" => (directory, "/"),
        [both @ .., Part::AnyDepth] => (both, ""),
        file => (file, ""),
    };
    let (names, is_anchored) = match parts {
        [Part::AnyDepth, names @ ..] => (names, false),
        names => (names, true),
    };
    if names.is_empty() {
        return "**".to_owned();
    }
    let body = names.iter().map(Part::as_str).collect::<Vec<_>>().join("/");
    let start = if is_anchored {
        "/"
    } else if names.len() > 1 || body.starts_with(['!', '#']) {
        "**/"
    } else {
        ""
    };
    format!("{start}{body}{end}")
}

/// Expands each `**` into two cases: no component, and one or more. Returns all combinations.
///
/// Only such a list can be compared part by part: `*` covers `a`, but not "nothing, or `a`".
fn readings(parts: &[Part]) -> Vec<Vec<Part>> {
    if parts.iter().filter(|part| **part == Part::AnyDepth).count() > MAX_ANY_DEPTH_PARTS {
        return Vec::new();
    }
    let mut readings = vec![Vec::new()];
    for part in parts {
        if *part == Part::AnyDepth {
            let one_or_more = [Part::Name("*".to_owned()), Part::AnyDepth];
            for mut longer in readings.clone() {
                longer.extend_from_slice(&one_or_more);
                readings.push(longer);
            }
        } else {
            for reading in &mut readings {
                reading.push(part.clone());
            }
        }
    }
    readings
}

/// Whether something matches both lists of items. Items for which `is_any` is true match any number
/// of items.
fn meet<T>(a: &[T], b: &[T], is_any: impl Fn(&T) -> bool, fits: impl Fn(&T, &T) -> bool) -> bool {
    if !a.iter().any(&is_any) {
        return wildcard(b, a, is_any, fits);
    }
    if !b.iter().any(&is_any) {
        return wildcard(a, b, is_any, fits);
    }
    // Each list has an item that can stand for the middle of the other one. So only the items
    // before the first and behind the last of these must fit.
    let is_fixed = |(a, b): &(&T, &T)| !is_any(a) && !is_any(b);
    let start = a.iter().zip(b).take_while(is_fixed);
    let end = a.iter().rev().zip(b.iter().rev()).take_while(is_fixed);
    start.chain(end).all(|(a, b)| fits(a, b))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn paths(text: &str) -> Paths {
        let path = text.trim_matches('/');
        let reach = if text.ends_with('/') {
            Reach::Directory
        } else {
            Reach::Both
        };
        Paths::new(path, text.starts_with('/') || path.contains('/'), reach).unwrap()
    }

    #[test]
    fn a_pattern_of_a_charter_covers_the_same_paths() {
        let cases = [
            ("*", false, Reach::File, "**"),
            ("**", true, Reach::File, "**"),
            ("*.js", false, Reach::Both, "*.js"),
            ("docs", false, Reach::Directory, "docs/"),
            ("docs/**", true, Reach::Both, "/docs/"),
            ("docs/**/*", true, Reach::File, "/docs/"),
            ("docs/*", true, Reach::File, "/docs/*"),
            ("a/b", false, Reach::File, "**/a/b"),
            ("a/**/b", true, Reach::Both, "/a/**/b"),
            ("#a", false, Reach::File, "**/#a"),
            ("a**b***", false, Reach::File, "a*b*"),
        ];
        for (path, is_anchored, reach, pattern) in cases {
            let paths = Paths::new(path, is_anchored, reach).unwrap();
            assert_eq!(paths.pattern().as_str(), pattern, "{path}");
            assert_eq!(paths.is_wider_in_a_charter(), path == "docs/*", "{path}");
        }
        for path in ["", "a//b", "[a]", "a\\b", "../a"] {
            assert!(Paths::new(path, true, Reach::Both).is_err(), "{path:?}");
        }
    }

    #[test]
    fn a_later_line_covers_an_earlier_one_only_if_that_is_certain() {
        for (later, earlier) in [
            ("*", "*.js"),
            ("**", "/docs/**/*.md"),
            ("/docs/", "/docs/**/*.md"),
            ("docs/", "/a/docs/b/"),
            ("*.md", "README.md"),
            ("/a*/", "/a?c/"),
            ("/docs/", "/docs/"),
        ] {
            assert!(paths(later).cover(&paths(earlier)), "{later} {earlier}");
        }
        for (later, earlier) in [
            ("*.js", "*"),
            ("/docs/", "docs/"),
            ("/docs/", "/Docs/"),
            ("/docs/", "/docs"),
            ("/a?/", "/a*/"),
            ("*.js", "/docs/"),
        ] {
            assert!(!paths(later).cover(&paths(earlier)), "{later} {earlier}");
        }
        let flat = Paths::new("docs/*", true, Reach::File).unwrap();
        assert!(!flat.cover(&paths("/docs/")) && paths("/docs/").cover(&flat));
    }

    #[test]
    fn paths_that_two_lines_share_are_found() {
        for (a, b) in [("/docs/", "*.js"), ("/a/*/c", "/a/b/"), ("DOCS/", "/docs")] {
            assert!(paths(a).meet(&paths(b)) && paths(b).meet(&paths(a)));
        }
        for (a, b) in [("/docs/", "/src/"), ("*.js", "*.md"), ("LICENSE", "*.md")] {
            assert!(!paths(a).meet(&paths(b)) && !paths(b).meet(&paths(a)));
        }
    }

    proptest! {
        /// The charter's own matcher is the judge.
        #[test]
        fn comparisons_agree_with_what_patterns_cover(
            a in "/?(a|b|\\*|\\*\\*|a\\*|\\?)(/(a|b|\\*\\*|\\*b)){0,3}/?",
            b in "/?(a|b|\\*|\\*\\*|a\\*|\\?)(/(a|b|\\*\\*|\\*b)){0,3}/?",
            path in "(a|b|ab)(/(a|b|ab)){0,4}",
        ) {
            let (a, b) = (paths(&a), paths(&b));
            let covers = |paths: &Paths| paths.pattern().covers(path.as_bytes());
            if covers(&a) && covers(&b) {
                prop_assert!(a.meet(&b));
            }
            if a.cover(&b) && covers(&b) {
                prop_assert!(covers(&a));
            }
        }
    }
}
