//! Passes the findings of `pre-receive` about a push to `proc-receive` of the same push.
//!
//! They are in a file in the git directory. `proc-receive` uses the file only if it is about the
//! same push, and deletes it. The file only saves work. Without it `proc-receive` judges the push
//! again.
//!
//! Knows no rules, and not whether the findings are still true.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use git_quorum_core::id::Digest;
use git_quorum_repository::repo::{OpenedRepo, QUORUM_DIR, RefEdit, Repo};
use serde::{Deserialize, Serialize};

use super::commands::Push;
use super::links::Links;
use super::ref_values::RefValues;

/// The start of each file. A program of another version ignores the file.
const HEADER: &str = concat!("git-quorum push ", env!("CARGO_PKG_VERSION"), " form 2\n");
/// The start of each file's name.
const FILE_PREFIX: &str = "push-";
/// The age at which a file is abandoned. Between the two hooks Git only moves the pushed objects.
const ABANDONED: Duration = Duration::from_secs(60);

/// The findings of `pre-receive`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct HandOver {
    /// The repository, with its settings.
    pub repository: OpenedRepo,
    /// How the push ends if nothing changes. `None` if the push must be judged again in any case.
    pub outcome: Option<Outcome>,
}

/// How a push ends, as long as the server is as it was found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Outcome {
    /// The values of all refs that the outcome depends on.
    pub refs: RefValues,
    /// The symbolic refs that it depends on.
    pub links: Links,
    /// The protected patterns among whose refs there may be symbolic ones.
    pub protected: Vec<String>,
    /// The refs that the gate moves. `None` if it does not decide about any ref of the push.
    pub moves: Option<Moves>,
}

/// The refs that the gate moves for a push.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Moves {
    /// All moves, in the order in which Git must make them.
    pub edits: Vec<RefEdit>,
    /// Messages for the pusher.
    pub messages: Vec<String>,
    /// The moves of protected refs that land although the push does not name them.
    pub landed: Vec<RefEdit>,
}

impl HandOver {
    /// Writes the file for the push that this process receives. Without the file, the second hook
    /// judges the push again.
    pub(crate) fn save(&self, repo: &Repo, receiver: u32, push: &Push) {
        let directory = directory(repo.git_dir());
        remove_abandoned(&directory);
        if let Some(bytes) = self.to_bytes(push) {
            repo.write_cache(&directory.join(format!("{FILE_PREFIX}{receiver}")), &bytes);
        }
    }

    /// Reads and deletes the file about this push. Returns `None` if there is no such file, or if
    /// it is about another push.
    pub(crate) fn take(git_dir: &Path, receiver: u32, push: &Push) -> Option<Self> {
        let path = directory(git_dir).join(format!("{FILE_PREFIX}{receiver}"));
        let is_young = age(&path).is_some_and(|age| age < ABANDONED);
        let bytes = fs::read(&path).ok()?;
        // If the file stayed, a later push could take it for its own.
        fs::remove_file(&path).ok()?;
        if is_young {
            Self::parse(&bytes, push)
        } else {
            None
        }
    }

    fn to_bytes(&self, push: &Push) -> Option<Vec<u8>> {
        let body = postcard::to_vec(self).ok()?;
        let seal = seal(push, &body);
        Some([HEADER.as_bytes(), seal.bytes(), &body].concat())
    }

    fn parse(bytes: &[u8], push: &Push) -> Option<Self> {
        let rest = bytes.strip_prefix(HEADER.as_bytes())?;
        let (sealed, body) = rest.split_at_checked(32)?;
        if seal(push, body).bytes() != sealed {
            return None;
        }
        postcard::from_bytes(body).ok()
    }
}

fn directory(git_dir: &Path) -> PathBuf {
    git_dir.join(QUORUM_DIR)
}

/// Returns the digest that binds a file's content to the commands of a push.
fn seal(push: &Push, body: &[u8]) -> Digest {
    let mut bytes = Vec::new();
    for (pushed, name) in push.refs.iter().zip(push.raw_names()) {
        for value in [pushed.old, pushed.new] {
            let text = value.map_or_else(|| "-".to_owned(), |oid| oid.to_string());
            bytes.extend_from_slice(text.as_bytes());
            bytes.push(b' ');
        }
        bytes.extend_from_slice(name);
        // No name contains a line feed.
        bytes.push(b'\n');
    }
    bytes.push(b'\n');
    bytes.extend_from_slice(body);
    Digest::of(&bytes)
}

/// Removes files of pushes that ended between the two hooks.
fn remove_abandoned(directory: &Path) {
    for file in fs::read_dir(directory).into_iter().flatten().flatten() {
        let is_ours = file.file_name().to_string_lossy().starts_with(FILE_PREFIX);
        if is_ours && age(&file.path()).is_some_and(|age| age >= ABANDONED) {
            // The next push tries again.
            let _ = fs::remove_file(file.path());
        }
    }
}

/// Returns how long ago a file was written. Returns `None` if the system does not know.
fn age(path: &Path) -> Option<Duration> {
    fs::metadata(path).ok()?.modified().ok()?.elapsed().ok()
}

#[cfg(test)]
mod tests {
    use git_quorum_core::id::Oid;
    use git_quorum_repository::repo::testing::Sandbox;

    use super::*;
    use crate::PushedRef;

    fn push(name: &str, new: u8) -> Push {
        let pushed = PushedRef {
            name: name.to_owned(),
            old: None,
            new: Some(Oid::new([new; 20])),
        };
        Push::new(vec![pushed], false)
    }

    #[test]
    fn only_the_same_push_gets_what_was_handed_over_and_only_once() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let handed = HandOver {
            repository: repo.opened().unwrap(),
            outcome: Some(Outcome {
                refs: RefValues::default(),
                links: Links::default(),
                protected: vec!["refs/heads/main".into()],
                moves: None,
            }),
        };
        let take = |receiver, push: &Push| HandOver::take(repo.git_dir(), receiver, push);
        let own = push("refs/heads/a", 1);
        handed.save(&repo, 7, &own);
        assert_eq!(take(8, &own), None, "another process");
        assert_eq!(take(7, &own), Some(handed.clone()));
        assert_eq!(take(7, &own), None, "a second time");
        for other in [push("refs/heads/b", 1), push("refs/heads/a", 2)] {
            handed.save(&repo, 7, &own);
            assert_eq!(take(7, &other), None, "{other:?}");
        }

        let path = repo.quorum_dir().join("push-7");
        handed.save(&repo, 7, &own);
        let old = std::time::SystemTime::now() - 2 * ABANDONED;
        let file = fs::File::options().write(true).open(&path).unwrap();
        file.set_modified(old).unwrap();
        assert_eq!(take(7, &own), None, "an old one");
        handed.save(&repo, 7, &own);
        let file = fs::File::options().write(true).open(&path).unwrap();
        file.set_modified(old).unwrap();
        handed.save(&repo, 9, &own);
        assert!(!path.exists(), "an abandoned one is removed");
    }

    #[test]
    fn damaged_bytes_are_ignored() {
        let sandbox = Sandbox::new();
        let handed = HandOver {
            repository: sandbox.bare("r").opened().unwrap(),
            outcome: None,
        };
        let own = push("refs/heads/a", 1);
        let bytes = handed.to_bytes(&own).unwrap();
        assert_eq!(HandOver::parse(&bytes, &own), Some(handed));
        for length in 0..bytes.len() {
            assert_eq!(HandOver::parse(&bytes[..length], &own), None);
        }
        for place in 0..bytes.len() {
            let mut flipped = bytes.clone();
            flipped[place] ^= 1;
            assert_eq!(HandOver::parse(&flipped, &own), None, "byte {place}");
        }
    }
}
