//! Prepares ref transactions. A prepared transaction has locked its refs and run the
//! `reference-transaction` hook, and has changed nothing yet.
//!
//! Knows nothing of what the transactions are for.

use std::io::{self, Read as _, Write as _};
use std::path::PathBuf;
use std::process::{self, Child};
use std::thread::{self, JoinHandle};

use super::stand_in::StandIn;
use super::transaction::{RefEdit, RefError};
use crate::repo::process::git::{GitError, Output};
use crate::repo::{Repo, RepoError};

/// What Git prints until it has prepared a transaction.
const PREPARED: &[u8] = b"start: ok\nprepare: ok\n";

/// The locks of a prepared transaction. Dropping the value aborts the transaction.
#[derive(Debug)]
pub struct Held {
    child: Child,
}

/// A `git update-ref` that has been asked to prepare a transaction.
pub(in crate::repo) struct Preparation {
    /// `false` if Git has refused.
    pub has_locks: bool,
    held: Held,
    /// Reads Git's messages, so that a talkative hook cannot block it.
    messages: JoinHandle<io::Result<Vec<u8>>>,
    git_dir: PathBuf,
    _stand_in: StandIn,
}

impl Repo {
    /// Prepares a transaction of these edits, and never moves a ref.
    ///
    /// No other process can move these refs until the result is dropped.
    pub fn hold(&self, edits: &[RefEdit]) -> Result<Held, RefError> {
        let preparation = self.prepare_transaction(edits)?;
        if preparation.has_locks {
            return Ok(preparation.held);
        }
        Err(self.why_refused(edits, &preparation.finish()?)?)
    }

    pub(in crate::repo) fn prepare_transaction(
        &self,
        edits: &[RefEdit],
    ) -> Result<Preparation, RepoError> {
        let input = self.preparation(edits)?;
        let (command, stand_in) = self.update_ref(edits)?;
        let mut child = command.start()?;
        let stderr = child.stderr.take();
        let messages = thread::spawn(|| read_all(stderr));
        let mut held = Held { child };
        held.send(&input);
        let replies = held
            .child
            .stdout
            .as_mut()
            .map(|it| it.take(PREPARED.len() as u64));
        Ok(Preparation {
            has_locks: read_all(replies).map_err(failed)? == PREPARED,
            held,
            messages,
            git_dir: self.own_dir.clone(),
            _stand_in: stand_in,
        })
    }
}

impl Preparation {
    /// Commits the transaction unless Git has refused it, and returns the rest of Git's output.
    pub(crate) fn finish(mut self) -> Result<Output, GitError> {
        if self.has_locks {
            self.held.send(b"commit\0");
        }
        let ended = process::Output {
            status: self.held.child.wait().map_err(failed)?,
            stdout: read_all(self.held.child.stdout.take()).map_err(failed)?,
            // The thread only reads, so it does not panic.
            stderr: self
                .messages
                .join()
                .unwrap_or(Ok(Vec::new()))
                .map_err(failed)?,
        };
        Ok(Output::of(ended, Some(self.git_dir)))
    }
}

impl Held {
    fn send(&mut self, input: &[u8]) {
        if let Some(stdin) = &mut self.child.stdin {
            // If Git has given up already, its status and its messages say so.
            let _ = stdin.write_all(input);
        }
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        self.send(b"abort\0");
        // Git also aborts when its input ends, so errors change nothing.
        let _ = self.child.wait();
    }
}

fn read_all(pipe: Option<impl io::Read>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if let Some(mut pipe) = pipe {
        pipe.read_to_end(&mut bytes)?;
    }
    Ok(bytes)
}

fn failed(source: io::Error) -> GitError {
    GitError::Start {
        command: "update-ref",
        source,
    }
}

#[cfg(test)]
mod tests {
    use crate::repo::testing::Sandbox;
    use crate::repo::{Expect, RefEdit, RefError};

    #[test]
    fn nobody_can_move_a_held_ref_until_it_is_released() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let edit = |new| {
            [RefEdit {
                name: "refs/heads/main".into(),
                old: Expect::Any,
                new,
            }]
        };
        repo.transaction(&edit(Some(one))).unwrap();
        for new in [Some(sandbox.commit_text(&repo, &[], &[("f", "2")])), None] {
            let held = repo.hold(&edit(new)).unwrap();
            assert!(matches!(
                repo.transaction(&edit(new)),
                Err(RefError::Locked { .. })
            ));
            drop(held);
            assert_eq!(repo.read("refs/heads/main").unwrap(), Some(one));
        }
        repo.transaction(&edit(None)).unwrap();
    }

    #[test]
    fn a_transaction_that_cannot_be_prepared_reports_why() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let edits = |name: &str, old| {
            [RefEdit {
                name: name.into(),
                old,
                new: Some(one),
            }]
        };
        assert!(matches!(
            repo.hold(&edits("refs/heads/a", Expect::Is(one))),
            Err(RefError::Conflict { .. })
        ));
        assert!(repo.hold(&edits("refs/heads/a b", Expect::Any)).is_err());
        sandbox.hook(
            &repo,
            "reference-transaction",
            "#!/bin/sh\ntest \"$1\" != prepared || { echo >&2 no; exit 1; }",
        );
        let refused = repo.hold(&edits("refs/heads/a", Expect::Any)).unwrap_err();
        assert!(
            matches!(&refused, RefError::Refused { message } if message.contains("no")),
            "{refused}"
        );
    }
}
