//! Asks Git which paths the `.gitignore` files of a working tree ignore.

use std::collections::BTreeSet;

use super::git::{GitCommand, GitError};

/// Runs `git check-ignore`, and returns the ignored paths as they were given. Neither the index nor
/// the user's own list has an effect.
pub(in crate::repo) fn ignored<P: AsRef<[u8]>>(
    check_ignore: GitCommand,
    paths: impl IntoIterator<Item = P>,
) -> Result<BTreeSet<Vec<u8>>, GitError> {
    let mut input = Vec::new();
    for path in paths {
        input.extend_from_slice(path.as_ref());
        input.push(0);
    }
    let printed = check_ignore
        .config("core.excludesFile", "/dev/null")
        .args(["--no-index", "-z", "--stdin"])
        .input(input)
        .look_up()?
        .unwrap_or_default();
    let lines = printed.split(|byte| *byte == 0);
    Ok(lines.map(<[u8]>::to_vec).collect())
}
