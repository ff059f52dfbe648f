//! Commits that only carry one file, because forges expect a commit behind every ref.

use git_quorum_core::id::Oid;

use super::{ObjectKind, Objects};
use crate::repo::RepoError;

impl Objects {
    /// Stores a commit without parents whose only file has this name and content. The same file always
    /// gives the same commit.
    pub fn write_single_file(&self, name: &str, content: &[u8]) -> Result<Oid, RepoError> {
        let blob = self.write_blob(content)?;
        let entry = [b"100644 ", name.as_bytes(), b"\0", blob.bytes()].concat();
        let tree = self.write(ObjectKind::Tree, &entry)?;
        let by = "git-quorum <git-quorum@git-quorum.invalid> 0 +0000";
        let raw = format!("tree {tree}\nauthor {by}\ncommitter {by}\n\n{name}\n");
        self.write(ObjectKind::Commit, raw.as_bytes())
    }

    /// Returns the content of a commit's file. Returns `None` if there is no such file, or if it has
    /// more than `most_bytes`.
    pub fn read_single_file(
        &self,
        commit: Oid,
        name: &str,
        most_bytes: usize,
    ) -> Result<Option<Vec<u8>>, RepoError> {
        match self.entry_at(commit, name.as_bytes())? {
            Some(file) if file.is_regular() && self.size_of(file.oid)? <= most_bytes as u64 => {
                self.expect(file.oid, ObjectKind::Blob).map(Some)
            }
            _ => Ok(None),
        }
    }
}
