//! The names of members, roles, fault domains and checks. Every name is safe as a part of a ref
//! name, as a file name on any system, and on a terminal.

use std::str::FromStr;
use std::sync::Arc;

use super::limits::NAME_BYTES;
use super::text::{InternedNames, text_type};

/// The name of a member.
///
/// It matches `[a-z0-9][a-z0-9-]{0,31}`, and is not the name of a Windows device.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MemberName(Arc<str>);

/// The name of a role. All names have one form and one type: an alias says what a name stands for.
pub type RoleName = MemberName;

/// The name of a fault domain.
pub type DomainName = MemberName;

/// The name of a requirement or check.
pub type ConditionName = MemberName;

/// The name of a check.
pub type CheckName = MemberName;

/// The short name of a question.
pub type QuestionSlug = MemberName;

/// The reason why a text is not a name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    /// The text does not have the form of a name.
    #[error(
        "{0:?} is not a valid name: use 1 to 32 of a-z, 0-9 and '-', beginning with a letter or digit"
    )]
    Form(String),
    /// Windows reserves the name for a device.
    #[error("{0:?} is reserved for a device on Windows: choose another name")]
    Device(String),
}

impl MemberName {
    /// Returns a name that the format itself defines.
    pub(super) fn from_static(name: &'static str) -> Self {
        debug_assert_eq!(check_name(name), Ok(()));
        Self(name.into())
    }

    /// Returns the name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Splits a name before the number at its end: `dave-2` gives `dave` and 2.
    ///
    /// `charter rotate` names a member with a new key so.
    pub fn split_number(name: &str) -> (&str, Option<u32>) {
        if let Some((stem, digits)) = name.rsplit_once('-')
            && let Ok(number) = digits.parse()
        {
            return (stem, Some(number));
        }
        (name, None)
    }
}

impl FromStr for MemberName {
    type Err = NameError;

    fn from_str(text: &str) -> Result<Self, NameError> {
        thread_local! {
            static INTERNED: InternedNames = InternedNames::default();
        }
        INTERNED
            .with(|names| names.get(text, || check_name(text)))
            .map(Self)
    }
}

fn check_name(text: &str) -> Result<(), NameError> {
    let is_well_formed = (1..=NAME_BYTES).contains(&text.len())
        && !text.starts_with('-')
        && text
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
    if !is_well_formed {
        return Err(NameError::Form(text.chars().take(80).collect()));
    }
    if is_windows_device(text) {
        return Err(NameError::Device(text.to_owned()));
    }
    Ok(())
}

fn is_windows_device(name: &str) -> bool {
    match name.as_bytes() {
        b"con" | b"prn" | b"aux" | b"nul" => true,
        [port @ .., b'0'..=b'9'] => port == b"com" || port == b"lpt",
        _ => false,
    }
}

text_type!(MemberName);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_of_the_right_form_are_accepted() {
        for good in [
            "a",
            "alice",
            "ci-bot-2",
            "0",
            &"x".repeat(32),
            "com10",
            "console",
        ] {
            assert!(good.parse::<MemberName>().is_ok(), "{good}");
        }
        for bad in [
            "",
            "-a",
            "Alice",
            "a_b",
            "a.b",
            "a/b",
            "é",
            &"x".repeat(33),
            "con",
            "com1",
            "lpt0",
            "nul",
        ] {
            assert!(bad.parse::<MemberName>().is_err(), "{bad}");
        }
    }
}
