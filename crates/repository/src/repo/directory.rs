//! Lists and compares directories that need not exist.

use std::fs::{self, DirEntry};
use std::io::ErrorKind;
use std::path::Path;

use super::RepoError;

/// Returns the entries of a directory. A missing directory is empty, and an unreadable one is not.
pub fn list_directory(path: &Path) -> Result<Vec<DirEntry>, RepoError> {
    match fs::read_dir(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        listing => listing
            .and_then(Iterator::collect)
            .map_err(RepoError::io(path)),
    }
}

/// Returns whether two paths are equal, or lead to the same directory.
pub fn is_same_directory(one: &Path, other: &Path) -> bool {
    match (one.canonicalize(), other.canonicalize()) {
        (Ok(one), Ok(other)) => one == other,
        _ => one == other,
    }
}

#[cfg(test)]
mod tests {
    use crate::repo::testing::Sandbox;

    #[test]
    fn missing_packs_are_no_error_and_unreadable_ones_are() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let packs = repo.git_dir().join("objects/pack");
        std::fs::remove_dir(&packs).unwrap();
        assert!(!repo.is_partial().unwrap());
        std::fs::write(&packs, "").unwrap();
        let error = repo.is_partial().unwrap_err().to_string();
        assert!(error.contains("objects/pack"), "{error}");
    }
}
