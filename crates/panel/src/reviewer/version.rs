//! Refuses a program that accepts the arguments of its preset, but lacks one of its safeguards.

use super::no_result::{Lack, NoResult, Reaction, RunResult};

/// Fails if the `printed` version is older than `oldest`. Both must have the same words around the
/// number, because a wrapper such as `npx` prints a version of its own.
pub(super) fn require(printed: &str, oldest: &str) -> RunResult<()> {
    let (Some(found), Some(needed)) = (Version::parse(printed), Version::parse(oldest)) else {
        return Ok(());
    };
    if found.words != needed.words || found.numbers >= needed.numbers {
        return Ok(());
    }
    let cause = "its program is too old to read a patch safely";
    let failure = NoResult::new(Reaction::TellPerson(Lack::Version), cause);
    Err(failure.with_detail(format!("Update {printed} to {oldest} or newer.")))
}

struct Version<'a> {
    numbers: Vec<u64>,
    words: Vec<&'a str>,
}

impl<'a> Version<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let mut words = Vec::from_iter(text.split_whitespace());
        let index = words.iter().position(|it| it.contains('.'))?;
        let numbers = words.remove(index).split('.').map(|it| it.parse().ok());
        Some(Self {
            numbers: numbers.collect::<Option<_>>()?,
            words,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reviewer::preset::presets;

    #[test]
    fn only_an_older_version_of_the_same_program_is_refused() {
        let oldest = presets().unwrap()["claude"].oldest_version.clone().unwrap();
        for (printed, is_accepted) in [
            ("2.1.298 (Claude Code)", false),
            ("2.1.30 (Claude Code)", false),
            ("2.1.299 (Claude Code)", true),
            ("10.0.0 (Claude Code)", true),
            ("1.2.3", true),
        ] {
            assert_eq!(require(printed, &oldest).is_ok(), is_accepted, "{printed}");
        }
    }
}
