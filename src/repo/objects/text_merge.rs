//! Merges three texts in memory.

use git2::{FileFavor, MergeFileInput, MergeFileOptions};

/// Merges the edits from `old` to `ours` and to `theirs`, and takes ours where they conflict.
/// Returns `None` for binary content, and if libgit2 fails.
pub(crate) fn merge_preferring_ours(old: &[u8], ours: &[u8], theirs: &[u8]) -> Option<Vec<u8>> {
    if [old, ours, theirs].iter().any(|text| text.contains(&0)) {
        return None;
    }
    let [old, ours, theirs] = [old, ours, theirs].map(|text| {
        let mut input = MergeFileInput::new();
        input.content(text);
        input
    });
    let mut options = MergeFileOptions::new();
    options.favor(FileFavor::Ours);
    let merged = git2::merge_file(&old, &ours, &theirs, Some(&mut options)).ok()?;
    Some(merged.content().to_vec())
}
