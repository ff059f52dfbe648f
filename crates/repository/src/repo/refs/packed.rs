//! Tells the packing of a ref from a move. Git shows both steps of packing to a hook: it writes the
//! ref's value to `packed-refs`, and then deletes the ref's own file.
//!
//! A transaction that changes `packed-refs` writes the next list to `packed-refs.new` before it asks
//! the hook. The lock on the list proves nothing, because each deletion of any ref takes it.

use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use git_quorum_core::id::Oid;

use crate::repo::{Repo, RepoError};

const PRESENT_LIST: &str = "packed-refs";
const NEXT_LIST: &str = "packed-refs.new";

/// How long another Git may take to write the next list.
const WRITING_TIME: Duration = Duration::from_millis(500);

impl Repo {
    /// Returns whether a ref keeps the value `oid` if Git deletes the ref's own file.
    ///
    /// That is so if `packed-refs` has this value too, and no next list is prepared without it.
    pub fn stays_packed(&self, name: &str, oid: Oid) -> Result<bool, RepoError> {
        if lists(&self.git_dir().join(PRESENT_LIST), name, oid)? != Some(true) {
            return Ok(false);
        }
        let next = self.git_dir().join(NEXT_LIST);
        if lists(&next, name, oid)? != Some(false) {
            return Ok(true);
        }
        std::thread::sleep(time_until_written(&next));
        Ok(lists(&next, name, oid)? != Some(false))
    }

    /// Returns whether Git only writes `oid` to `packed-refs`, where the ref's own file hides it. That
    /// happens if the ref has moved since Git began to pack it. A real move would have locked the ref.
    pub fn packs_former_value(&self, name: &str, oid: Oid) -> Result<bool, RepoError> {
        let git_dir = self.git_dir();
        Ok(git_dir.join(name).is_file()
            && !git_dir.join(format!("{name}.lock")).exists()
            && lists(&git_dir.join(NEXT_LIST), name, oid)? == Some(true))
    }
}

/// Returns whether a list of packed refs gives a ref this value. `None` if there is no such file.
fn lists(path: &Path, name: &str, oid: Oid) -> Result<Option<bool>, RepoError> {
    let bytes = match std::fs::read(path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(RepoError::io(path)(error)),
    };
    let wanted = format!("{oid} {name}");
    let mut lines = bytes.split(|byte| *byte == b'\n');
    Ok(Some(lines.any(|line| line == wanted.as_bytes())))
}

/// Counts from the last write, so that a transaction with many deletions waits only once.
fn time_until_written(path: &Path) -> Duration {
    // A list that is gone is complete, and a time in the future says nothing.
    match path.metadata().and_then(|it| it.modified()) {
        Ok(written) => WRITING_TIME.saturating_sub(written.elapsed().unwrap_or_default()),
        Err(_) => Duration::ZERO,
    }
}

#[cfg(test)]
mod tests {
    use crate::repo::testing::Sandbox;

    #[test]
    fn a_ref_keeps_its_value_without_its_file_only_if_that_value_is_packed() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&repo, &[], &[("f", "2")]);
        sandbox.git(
            repo.git_dir(),
            &["update-ref", "refs/heads/main", &one.to_string()],
        );
        assert!(
            !repo.stays_packed("refs/heads/main", one).unwrap(),
            "there is no packed-refs"
        );
        sandbox.git(repo.git_dir(), &["pack-refs", "--all"]);
        assert!(repo.stays_packed("refs/heads/main", one).unwrap());
        assert!(!repo.stays_packed("refs/heads/main", two).unwrap());
        assert!(!repo.stays_packed("refs/heads/mai", one).unwrap());
        std::fs::write(repo.git_dir().join("packed-refs.new"), "").unwrap();
        assert!(
            !repo.stays_packed("refs/heads/main", one).unwrap(),
            "the next list lacks it"
        );
    }
}
