//! Finds the files that a commit marks as generated, with the attribute that GitHub reads.

use std::collections::BTreeSet;

use crate::id::Oid;
use crate::repo::{Objects, RepoError};

const ATTRIBUTE: &str = "linguist-generated";

impl Objects {
    /// Returns those of `paths` that the `.gitattributes` files of a commit mark as generated.
    pub(crate) fn generated_in(
        &self,
        commit: Oid,
        paths: &[&[u8]],
    ) -> Result<BTreeSet<Vec<u8>>, RepoError> {
        let records = self.attribute_files(commit, paths)?;
        if records.is_empty() {
            return Ok(BTreeSet::new());
        }
        // `--source` needs Git 2.40, so the attributes come from an index of their own.
        let (repo, parent) = (self.repo(), self.repo().env.temp_dir());
        let scratch = tempfile::tempdir_in(&parent).map_err(RepoError::io(&parent))?;
        let index = scratch.path().join("index");
        repo.git("update-index")
            .config("core.splitIndex", "false")
            .env("GIT_INDEX_FILE", &index)
            .args(["-z", "--index-info"])
            .input(records)
            .run()?;
        let listing = repo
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

    /// Returns the `.gitattributes` files above some paths, as input for `git update-index`.
    fn attribute_files(&self, commit: Oid, paths: &[&[u8]]) -> Result<Vec<u8>, RepoError> {
        let mut records = Vec::new();
        for (path, blob) in self.files_above(commit, paths, ".gitattributes")? {
            records.extend([format!("100644 {blob}\t").as_bytes(), &path, b"\0"].concat());
        }
        Ok(records)
    }
}

#[cfg(test)]
mod tests {
    use crate::repo::testing::Sandbox;

    #[test]
    fn the_attributes_of_each_directory_above_a_path_count() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let files = [
            (".gitattributes", "*.gen linguist-generated\n"),
            (
                "a/b/.gitattributes",
                "* linguist-generated\n*.gen -linguist-generated\n",
            ),
        ];
        let commit = sandbox.commit_text(&repo, &[], &files);
        let paths = ["a/b/c/new", "a/b/x.gen", "a/x", "a/x.gen"].map(str::as_bytes);
        let generated = repo
            .objects()
            .unwrap()
            .generated_in(commit, &paths)
            .unwrap();
        assert_eq!(Vec::from_iter(generated), [paths[0], paths[3]]);
    }
}
