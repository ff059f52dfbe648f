//! Moves several refs at once, or none of them. Knows nothing of what a ref is for.

use std::time::Duration;

use git_quorum_core::id::{ObjectFormat, Oid};
use serde::{Deserialize, Serialize};

use super::list::check_ref_name;
use super::stand_in::StandIn;
use crate::failpoint;
use crate::hint::Hint;
use crate::quote::shell_word;
use crate::repo::left_locks::is_overdue;
use crate::repo::process::cause::{blocked_name, contains_any};
use crate::repo::process::git::{self, GitCommand, Output};
use crate::repo::text::quoted_lines;
use crate::repo::{GitError, Repo, RepoError};

/// Pauses between the attempts of an operation that finds a lock.
pub(in crate::repo) const PAUSES: [Duration; 3] = [
    Duration::from_millis(50),
    Duration::from_millis(150),
    Duration::from_millis(400),
];

/// Words in git's message if a hook stopped a transaction, or git allows none now.
const REFUSED: [&str; 3] = [
    "aborted by hook",
    "aborted by the reference-transaction hook",
    "quarantine",
];

/// The value that a ref must have before an edit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Expect {
    /// Any value, or none.
    Any,
    /// The ref must not exist.
    Absent,
    /// The ref must have exactly this value.
    Is(Oid),
}

/// One edit of a transaction.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefEdit {
    /// The full name of the ref.
    pub name: String,
    /// The expected value before the edit.
    pub old: Expect,
    /// The value after the edit. `None` deletes the ref.
    pub new: Option<Oid>,
}

impl RefEdit {
    /// Moves a ref that must have the value `old`. `None` means that the ref does not exist.
    pub fn change(name: String, old: Option<Oid>, new: Option<Oid>) -> Self {
        let old = old.map_or(Expect::Absent, Expect::Is);
        Self { name, old, new }
    }

    /// Moves a ref, whatever value it has.
    pub fn force(name: String, new: Option<Oid>) -> Self {
        let old = Expect::Any;
        Self { name, old, new }
    }

    /// Creates a ref that must not exist.
    pub fn create(name: String, value: Oid) -> Self {
        Self::change(name, None, Some(value))
    }

    /// Deletes a ref that must have this value.
    pub fn delete(name: String, value: Oid) -> Self {
        Self::change(name, Some(value), None)
    }
}

/// The reason why a transaction failed. No ref of the transaction was moved.
///
/// `Display` says what happened and why. [`RefError::hint`] says what to do next.
#[derive(Debug, thiserror::Error)]
pub enum RefError {
    /// A ref does not have the expected value.
    #[error("{name} does not have the expected value")]
    Conflict {
        /// The ref.
        name: String,
    },
    /// Another process held a lock during several attempts.
    #[error("no ref was moved: {message}")]
    Locked {
        /// Which lock it is, or git's message.
        message: String,
    },
    /// A ref with a name that begins like this one, or continues it, is in the way.
    #[error("{name} cannot be created, because {by} exists")]
    Blocked {
        /// The ref that was to be created.
        name: String,
        /// The ref that is in the way.
        by: String,
    },
    /// A hook or git itself refused the update.
    #[error("the ref update was refused: {message}")]
    Refused {
        /// The message of git or the hook.
        message: String,
    },
    /// Any other error.
    #[error(transparent)]
    Other(#[from] RepoError),
}

impl RefError {
    pub fn hint(&self) -> Option<Hint> {
        match self {
            Self::Conflict { .. } => Some(Hint::words("read the ref again and retry")),
            Self::Locked { .. } => Some(Hint::words(
                "wait for the other git process; if there is none, remove that file",
            )),
            Self::Blocked { by, .. } => Some(Hint::after(
                "if nobody needs it, delete it",
                format!("git update-ref -d {}", shell_word(by)),
            )),
            // Git lets a hook move refs only after the push is accepted.
            Self::Refused { message } if message.contains("quarantine") => Some(Hint::words(
                "run it in a hook that follows the push, as post-receive",
            )),
            Self::Refused { .. } => None,
            Self::Other(error) => error.hint(),
        }
    }
}

impl From<GitError> for RefError {
    fn from(error: GitError) -> Self {
        RefError::Other(error.into())
    }
}

impl Repo {
    /// Applies all edits, or none. Symbolic refs are not followed.
    ///
    /// Git checks the old values and moves the refs under the same locks.
    pub fn transaction(&self, edits: &[RefEdit]) -> Result<(), RefError> {
        if edits.is_empty() {
            return Ok(());
        }
        let mut pauses = PAUSES.iter();
        loop {
            let output = self.attempt(edits)?;
            if output.status.success() {
                if !output.stdout.ends_with(b"commit: ok\n") {
                    return Err(git::unreadable("update-ref", &output.stdout).into());
                }
                return Ok(());
            }
            let is_hopeless = output.lock_file().is_some_and(|it| is_overdue(it.as_ref()));
            match (self.why_refused(edits, &output)?, pauses.next()) {
                (RefError::Locked { .. }, Some(pause)) if !is_hopeless => self.pause(*pause),
                (error, _) => return Err(error),
            }
        }
    }

    fn attempt(&self, edits: &[RefEdit]) -> Result<Output, RepoError> {
        failpoint::point("refs.move");
        let output = if self.yields_for(edits.iter().map(|it| it.name.as_str()))? {
            self.commit_between_fetches(edits)?
        } else {
            let input = [self.preparation(edits)?, b"commit\0".to_vec()].concat();
            let (command, _stand_in) = self.update_ref(edits)?;
            command.input(input).output()?
        };
        failpoint::point("refs.moved");
        Ok(output)
    }

    /// Returns the command that reads a transaction of these edits from its input.
    pub(super) fn update_ref(&self, edits: &[RefEdit]) -> Result<(GitCommand, StandIn), RepoError> {
        let stand_in = self.stand_in_for_hook(edits.iter().map(|it| it.name.as_str()))?;
        let command = self
            .git("update-ref")
            .configs(&self.lock_timeouts()?)
            .configs(&stand_in.settings())
            .args(["--no-deref", "--stdin", "-z", "-m", "git-quorum"]);
        Ok((command, stand_in))
    }

    /// Returns why git refused these edits.
    ///
    /// Git's messages can change between versions. So this function reads the refs to find a
    /// conflict, and uses the message only for what the refs do not show.
    pub(super) fn why_refused(
        &self,
        edits: &[RefEdit],
        output: &Output,
    ) -> Result<RefError, RepoError> {
        if let Some(file) = output.lock_file() {
            return Ok(RefError::Locked {
                message: GitError::Locked { file }.to_string(),
            });
        }
        let message = output.message();
        if is_lock(&message) {
            return Ok(RefError::Locked { message });
        }
        if let Some((name, by)) = blocked_name(&message) {
            return Ok(RefError::Blocked { name, by });
        }
        if contains_any(&message, &REFUSED) {
            return Ok(RefError::Refused {
                message: quoted_lines(&message),
            });
        }
        for edit in edits {
            if !edit.old.is_met_by(self.read(&edit.name)?) {
                return Ok(RefError::Conflict {
                    name: edit.name.clone(),
                });
            }
        }
        let named = edits
            .iter()
            .find(|edit| message.contains(&format!("'{}'", edit.name)));
        Ok(match named {
            Some(edit) if is_mismatch(&message) => RefError::Conflict {
                name: edit.name.clone(),
            },
            _ => RefError::Other(git::failed("update-ref", output).into()),
        })
    }

    /// Returns the input for `git update-ref --stdin -z` that locks the refs of all edits.
    pub(super) fn preparation(&self, edits: &[RefEdit]) -> Result<Vec<u8>, RepoError> {
        let mut input = "start\0".to_owned();
        for edit in edits {
            check_ref_name(&edit.name)?;
            input.push_str(&command(edit, self.object_format()));
        }
        input.push_str("prepare\0");
        Ok(input.into_bytes())
    }
}

impl Expect {
    fn is_met_by(self, value: Option<Oid>) -> bool {
        match self {
            Expect::Any => true,
            Expect::Absent => value.is_none(),
            Expect::Is(oid) => value == Some(oid),
        }
    }
}

/// Returns whether git's message means that another process held a lock.
fn is_lock(message: &str) -> bool {
    let words = ["data is locked", git::TABLES_ARE_LOCKED];
    contains_any(message, &words)
}

/// Returns whether git's message means that a ref had another value. By now it can have the
/// expected one.
fn is_mismatch(message: &str) -> bool {
    let words = [
        "but expected",
        "reference already exists",
        "unable to resolve reference",
    ];
    contains_any(message, &words)
}

/// Returns the command of `git update-ref --stdin -z` for an edit.
fn command(edit: &RefEdit, format: ObjectFormat) -> String {
    let name = &edit.name;
    let no_object = format.zero();
    match (edit.new, edit.old) {
        (Some(new), Expect::Any) => format!("update {name}\0{new}\0\0"),
        (Some(new), Expect::Absent) => format!("update {name}\0{new}\0{no_object}\0"),
        (Some(new), Expect::Is(old)) => format!("update {name}\0{new}\0{old}\0"),
        (None, Expect::Any) => format!("delete {name}\0\0"),
        (None, Expect::Absent) => format!("verify {name}\0{no_object}\0"),
        (None, Expect::Is(old)) => format!("delete {name}\0{old}\0"),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::repo::testing::Sandbox;

    struct Two {
        sandbox: Sandbox,
        repo: Repo,
        one: Oid,
        two: Oid,
    }

    fn two_commits() -> Two {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&repo, &[one], &[("f", "2")]);
        Two {
            sandbox,
            repo,
            one,
            two,
        }
    }

    fn edit(name: &str, old: Expect, new: Option<Oid>) -> RefEdit {
        RefEdit {
            name: name.to_owned(),
            old,
            new,
        }
    }

    #[test]
    fn a_transaction_creates_moves_and_deletes_refs() {
        let Two {
            sandbox: _sandbox,
            repo,
            one,
            two,
            ..
        } = two_commits();
        repo.transaction(&[]).unwrap();
        repo.transaction(&[
            edit("refs/heads/a", Expect::Absent, Some(one)),
            edit("refs/heads/b", Expect::Any, Some(one)),
            edit("refs/heads/gone", Expect::Absent, None),
        ])
        .unwrap();
        repo.transaction(&[
            edit("refs/heads/a", Expect::Is(one), Some(two)),
            edit("refs/heads/b", Expect::Is(one), None),
            edit("refs/heads/gone", Expect::Any, None),
        ])
        .unwrap();
        assert_eq!(
            repo.list(&[]).unwrap(),
            BTreeMap::from([("refs/heads/a".to_owned(), two)])
        );
    }

    #[test]
    fn one_stale_value_stops_the_whole_transaction_and_is_named() {
        let Two {
            sandbox: _sandbox,
            repo,
            one,
            two,
            ..
        } = two_commits();
        repo.transaction(&[edit("refs/heads/a", Expect::Absent, Some(one))])
            .unwrap();
        let before = repo.list(&[]).unwrap();
        let absent = "refs/heads/absent";
        for stale in [
            edit("refs/heads/a", Expect::Is(two), Some(two)),
            edit("refs/heads/a", Expect::Absent, Some(two)),
            edit("refs/heads/a", Expect::Absent, None),
            edit("refs/heads/a", Expect::Is(two), None),
            edit(absent, Expect::Is(one), Some(two)),
            edit(absent, Expect::Is(one), None),
        ] {
            let name = stale.name.clone();
            let result = repo.transaction(&[
                edit("refs/heads/new", Expect::Absent, Some(one)),
                stale.clone(),
            ]);
            assert!(
                matches!(&result, Err(RefError::Conflict { name: n }) if *n == name),
                "{stale:?}: {result:?}"
            );
            assert_eq!(repo.list(&[]).unwrap(), before);
        }
    }

    #[test]
    fn a_transaction_waits_for_a_lock_and_then_reports_it() {
        let Two {
            sandbox: _sandbox,
            repo,
            one,
            ..
        } = two_commits();
        let lock = repo.git_dir().join("refs/heads/a.lock");
        std::fs::write(&lock, "").unwrap();
        let edits = [
            edit("refs/heads/b", Expect::Absent, Some(one)),
            edit("refs/heads/a", Expect::Absent, Some(one)),
        ];
        assert!(matches!(
            repo.transaction(&edits),
            Err(RefError::Locked { .. })
        ));
        assert!(repo.list(&[]).unwrap().is_empty());
        std::thread::scope(|scope| {
            scope.spawn(|| {
                std::thread::sleep(Duration::from_millis(120));
                std::fs::remove_file(&lock).unwrap();
            });
            repo.transaction(&edits).unwrap();
        });
        assert_eq!(repo.list(&[]).unwrap().len(), 2);
    }

    #[test]
    fn the_error_names_the_ref_or_the_hook_that_is_in_the_way() {
        let Two {
            sandbox, repo, one, ..
        } = two_commits();
        repo.transaction(&[edit("refs/heads/a", Expect::Absent, Some(one))])
            .unwrap();
        let nested = repo.transaction(&[edit("refs/heads/a/b", Expect::Absent, Some(one))]);
        assert!(
            matches!(&nested, Err(RefError::Blocked { by, .. }) if by == "refs/heads/a"),
            "{nested:?}"
        );
        let missing = repo.transaction(&[edit(
            "refs/heads/c",
            Expect::Absent,
            Some(Oid::new([7; 20])),
        )]);
        assert!(matches!(missing, Err(RefError::Other(_))), "{missing:?}");
        let bad = repo.transaction(&[edit("refs/heads/x..y", Expect::Any, Some(one))]);
        assert!(
            matches!(bad, Err(RefError::Other(RepoError::Name { .. }))),
            "{bad:?}"
        );
        sandbox.hook(
            &repo,
            "reference-transaction",
            "#!/bin/sh\n[ \"$1\" != prepared ] || { echo because >&2; exit 1; }\n",
        );
        let hooked = repo.transaction(&[edit("refs/heads/c", Expect::Absent, Some(one))]);
        assert!(
            matches!(&hooked, Err(RefError::Refused { message }) if message.contains("because")),
            "{hooked:?}"
        );
        assert_eq!(repo.list(&[]).unwrap().len(), 1);
    }
}
