//! The tasks that a member was shown, encoded as one token that the caller keeps.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use git_quorum_core::id::Digest;

use crate::Code;
use crate::error::Error;
use crate::hints;

/// How many hexadecimal digits stand for one task.
const DIGITS: usize = 6;

/// The text of the empty set.
const NONE: &str = "0";

/// A set of tasks, each by the first digits of a digest.
///
/// One digest of the whole set would not do: it also changes when a task goes away.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SeenTasks(BTreeSet<String>);

impl SeenTasks {
    pub(crate) fn contains(&self, task: Digest) -> bool {
        self.0.contains(&first_digits(task))
    }

    pub(crate) fn insert(&mut self, task: Digest) {
        self.0.insert(first_digits(task));
    }
}

fn first_digits(task: Digest) -> String {
    task.to_string().chars().take(DIGITS).collect()
}

impl fmt::Display for SeenTasks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return f.write_str(NONE);
        }
        self.0.iter().try_for_each(|task| f.write_str(task))
    }
}

impl FromStr for SeenTasks {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        if text == NONE {
            return Ok(Self::default());
        }
        let digits: Vec<_> = text.to_ascii_lowercase().chars().collect();
        if !digits.len().is_multiple_of(DIGITS) || !digits.iter().all(char::is_ascii_hexdigit) {
            let message = format!("{text:?} is not the token that an earlier output ended with.");
            return Err(Error::new(Code::BadInput, message).hint(hints::await_tasks(None)));
        }
        Ok(Self(digits.chunks(DIGITS).map(String::from_iter).collect()))
    }
}
