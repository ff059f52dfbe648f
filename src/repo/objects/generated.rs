//! Finds the files that a commit marks as generated, with the attribute that GitHub reads.

use std::collections::BTreeSet;

use crate::id::Oid;
use crate::repo::{Repo, RepoError};

const ATTRIBUTE: &str = "linguist-generated";

impl Repo {
    /// Returns those of `paths` that the `.gitattributes` files of a commit mark as generated.
    pub(crate) fn generated_in(
        &self,
        commit: Oid,
        paths: &[&[u8]],
    ) -> Result<BTreeSet<Vec<u8>>, RepoError> {
        // `--source` needs Git 2.40, so the attributes come from an index of their own.
        let parent = self.env.temp_dir();
        let scratch = tempfile::tempdir_in(&parent).map_err(RepoError::io(&parent))?;
        let index = scratch.path().join("index");
        self.git("read-tree")
            .config("core.splitIndex", "false")
            .env("GIT_INDEX_FILE", &index)
            .args(["--no-sparse-checkout", &commit.to_string()])
            .run()?;
        let listing = self
            .git("check-attr")
            .without_work_tree()
            // Older versions want a working tree, although they read none of its files.
            .env("GIT_WORK_TREE", scratch.path())
            .config("core.attributesFile", "")
            .env("GIT_ATTR_NOSYSTEM", "1")
            .env("GIT_INDEX_FILE", &index)
            .args(["--cached", "--stdin", "-z", ATTRIBUTE])
            .input(paths.join(&0))
            .run()?;
        let fields: Vec<_> = listing.stdout.split(|byte| *byte == 0).collect();
        let mut generated = BTreeSet::new();
        for record in fields.chunks(3) {
            if let [path, _, b"set" | b"true"] = record {
                generated.insert(path.to_vec());
            }
        }
        Ok(generated)
    }
}
