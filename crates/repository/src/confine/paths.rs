//! Compares paths with secrets, after resolving links.

use std::path::{Component, Path, PathBuf};

use super::ConfineError;

pub(super) fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// Returns the absolute path without links and `..`. Its end need not exist.
pub(super) fn resolve(path: &Path) -> PathBuf {
    if let Ok(resolved) = path.canonicalize() {
        return resolved;
    }
    let mut resolved = PathBuf::new();
    for component in absolute(path).components() {
        if component == Component::ParentDir {
            resolved.pop();
            continue;
        }
        resolved.push(component);
        if let Ok(existing) = resolved.canonicalize() {
            resolved = existing;
        }
    }
    resolved
}

/// Whether a path is or lies in one of the directories. All paths must be resolved.
pub(super) fn is_within(path: &Path, directories: &[PathBuf]) -> bool {
    let mut directories = directories.iter();
    directories.any(|directory| path.starts_with(directory))
}

/// The resolved paths that no confined command may reach.
#[derive(Debug)]
pub(super) struct Secrets(Vec<PathBuf>);

impl Secrets {
    pub(crate) fn resolve(secrets: &[PathBuf]) -> Self {
        let mut paths = Vec::new();
        for secret in secrets {
            paths.push(resolve(secret));
            // Whoever can write beside a link can replace it, so the link is a secret too.
            if let (Some(parent), Some(name)) = (secret.parent(), secret.file_name()) {
                paths.push(resolve(parent).join(name));
            }
        }
        paths.sort();
        paths.dedup();
        Self(paths)
    }

    /// Returns the paths in sorted order: a directory comes before its contents.
    pub(crate) fn paths(&self) -> &[PathBuf] {
        &self.0
    }

    /// Returns a secret that is or lies in this resolved path.
    pub(crate) fn inside(&self, path: &Path) -> Option<&PathBuf> {
        self.0.iter().find(|secret| secret.starts_with(path))
    }

    /// Resolves paths, and fails if one is or contains a secret.
    ///
    /// A path may lie inside a secret, as a job's directory inside `.git` does.
    pub(crate) fn admit_all(&self, paths: &[PathBuf]) -> Result<Vec<PathBuf>, ConfineError> {
        let mut admitted = Vec::new();
        for path in paths {
            let resolved = resolve(path);
            if let Some(secret) = self.inside(&resolved) {
                let (path, secret) = (path.clone(), secret.clone());
                return Err(ConfineError::Exposes { path, secret });
            }
            admitted.push(resolved);
        }
        Ok(admitted)
    }
}
