//! Merges three texts in memory.

use git2::{FileFavor, MergeFileInput, MergeFileOptions};

/// Merges the edits from `old` to `ours` and to `theirs`, and takes ours where they conflict.
/// Returns `None` for binary content, and if libgit2 fails.
pub(crate) fn merge_preferring_ours(old: &[u8], ours: &[u8], theirs: &[u8]) -> Option<Vec<u8>> {
    merge(
        [old, ours, theirs],
        MergeFileOptions::new().favor(FileFavor::Ours),
    )
}

/// The same, but a conflict has both sides between markers with these labels.
pub(super) fn merge_with_markers(
    old: &[u8],
    ours: &[u8],
    theirs: &[u8],
    [our_label, their_label]: &[String; 2],
) -> Option<Vec<u8>> {
    let mut options = MergeFileOptions::new();
    options.our_label(our_label).ok()?;
    options.their_label(their_label).ok()?;
    merge([old, ours, theirs], &mut options)
}

fn merge(texts: [&[u8]; 3], options: &mut MergeFileOptions) -> Option<Vec<u8>> {
    if texts.iter().any(|text| text.contains(&0)) {
        return None;
    }
    let [old, ours, theirs] = texts.map(|text| {
        let mut input = MergeFileInput::new();
        input.content(text);
        input
    });
    let merged = git2::merge_file(&old, &ours, &theirs, Some(options)).ok()?;
    Some(merged.content().to_vec())
}
