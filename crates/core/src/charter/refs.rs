//! The names of refs that decisions can be about, and patterns of protected refs.

use std::str::FromStr;
use std::sync::Arc;

use super::limits::REF_BYTES;
use super::text::{InternedNames, text_type};

/// The full name of a ref, such as `refs/heads/main`.
///
/// It follows Git's rules (`git check-ref-format`). It is not one of the names that Git or
/// git-quorum reserves.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RefName(Arc<str>);

/// A pattern of protected refs: a full name, or the start of names and a `*` at the end.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RefPattern(String);

/// The reason why a text is not a ref name or a pattern.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RefNameError {
    /// Git does not accept the text as a full ref name.
    #[error("{0:?} is not a full ref name that Git accepts (such as refs/heads/main)")]
    Form(String),
    /// The name is reserved, so no decision can be about it.
    #[error(
        "{0:?} is reserved: refs/quorum/, refs/replace/ and refs/namespaces/ cannot be protected"
    )]
    Reserved(String),
}

/// The directories of refs that Git and git-quorum use themselves. A file system can take upper and
/// lower case for the same, so names are compared in lower case.
const RESERVED: [&str; 3] = ["refs/quorum/", "refs/replace/", "refs/namespaces/"];

/// Returns whether Git accepts the text as a full ref name.
fn is_full_name(text: &str) -> bool {
    if text.len() > REF_BYTES || !text.starts_with("refs/") || text.bytes().any(is_bad_byte) {
        return false;
    }
    if text.contains("..") || text.contains("@{") || text.ends_with('.') {
        return false;
    }

    !text.split('/').any(is_bad_part) && text.split('/').count() >= 3
}

fn is_bad_byte(byte: u8) -> bool {
    byte <= b' ' || byte == 0x7f || b"~^:?*[\\".contains(&byte)
}

fn is_bad_part(part: &str) -> bool {
    part.is_empty() || part.starts_with('.') || part.ends_with(".lock")
}

fn check_ref_name(text: &str) -> Result<(), RefNameError> {
    if !is_full_name(text) {
        return Err(bad_form(text));
    }
    let lower = text.to_ascii_lowercase();
    if RESERVED
        .iter()
        .any(|directory| lower.starts_with(directory))
    {
        return Err(RefNameError::Reserved(text.to_owned()));
    }
    Ok(())
}

/// Returns the error for a text that Git does not accept. Cuts the text to 80 characters.
fn bad_form(text: &str) -> RefNameError {
    RefNameError::Form(text.chars().take(80).collect())
}

impl RefName {
    /// Returns the full name.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the name of a branch without `refs/heads/`, and the full name of any other ref.
    pub fn short(&self) -> &str {
        Self::shorten(&self.0)
    }

    /// The same as [`RefName::short`] for a name that is only a text.
    pub fn shorten(name: &str) -> &str {
        name.strip_prefix("refs/heads/").unwrap_or(name)
    }
}

impl RefPattern {
    /// Returns the pattern as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns whether the pattern covers the ref.
    pub fn matches(&self, name: &str) -> bool {
        match self.0.strip_suffix('*') {
            Some(prefix) => name.len() > prefix.len() && name.starts_with(prefix),
            None => name == self.0,
        }
    }

    /// Returns the only ref that the pattern covers. Returns `None` if the pattern ends in `*`.
    pub fn exact(&self) -> Option<RefName> {
        self.0.parse().ok()
    }
}

impl FromStr for RefName {
    type Err = RefNameError;

    fn from_str(text: &str) -> Result<Self, RefNameError> {
        thread_local! {
            static INTERNED: InternedNames = InternedNames::default();
        }
        INTERNED
            .with(|names| names.get(text, || check_ref_name(text)))
            .map(Self)
    }
}

impl FromStr for RefPattern {
    type Err = RefNameError;

    fn from_str(text: &str) -> Result<Self, RefNameError> {
        // A name that the pattern covers: the `*` is replaced by a letter.
        let covered = match text.strip_suffix('*') {
            Some(start) => format!("{start}x"),
            None => text.to_owned(),
        };
        if !is_full_name(&covered) {
            return Err(bad_form(text));
        }
        let lower = text.to_ascii_lowercase();
        let is_reserved = RESERVED
            .iter()
            .any(|directory| match lower.strip_suffix('*') {
                Some(start) => start.starts_with(directory) || directory.starts_with(start),
                None => lower.starts_with(directory),
            });
        if is_reserved {
            return Err(RefNameError::Reserved(text.to_owned()));
        }
        Ok(Self(text.to_owned()))
    }
}

text_type!(RefName);
text_type!(RefPattern);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_names_that_git_accepts_are_ref_names_unless_they_are_reserved() {
        for good in [
            "refs/heads/main",
            "refs/tags/v1.0",
            "refs/heads/a/b",
            "refs/heads/é",
        ] {
            assert!(good.parse::<RefName>().is_ok(), "{good}");
        }
        let bad = [
            "main",
            "refs/heads",
            "refs/heads/",
            "refs//x",
            "refs/heads/.x",
            "refs/heads/a..b",
            "refs/heads/x.lock",
            "refs/heads/x.",
            "refs/heads/a b",
            "refs/heads/a\u{7f}",
            "refs/heads/a\nb",
            "refs/heads/@{x",
            "refs/heads/*",
            "refs/quorum/x/y",
            "refs/replace/x",
            "refs/namespaces/a/refs/heads/main",
            "HEAD",
        ];
        for bad in bad {
            assert!(bad.parse::<RefName>().is_err(), "{bad:?}");
        }
    }

    #[test]
    fn a_star_at_the_end_covers_all_names_with_the_same_start() {
        let release: RefPattern = "refs/heads/release/*".parse().unwrap();
        assert!(
            release.matches("refs/heads/release/1") && release.matches("refs/heads/release/1/2")
        );
        assert!(!release.matches("refs/heads/release/") && !release.matches("refs/heads/release"));
        let tags: RefPattern = "refs/tags/v*".parse().unwrap();
        assert!(tags.matches("refs/tags/v1") && !tags.matches("refs/tags/w"));
        let main: RefPattern = "refs/heads/main".parse().unwrap();
        assert!(main.matches("refs/heads/main") && !main.matches("refs/heads/main2"));
        for bad in [
            "refs/*",
            "refs/q*",
            "refs/heads/*x",
            "refs/heads/**",
            "*",
            "refs/quorum/*",
            "refs/QUORUM/*",
            "refs/namespaces/*",
        ] {
            assert!(bad.parse::<RefPattern>().is_err(), "{bad}");
        }
    }
}
