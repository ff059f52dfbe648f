//! Reads the attributes that the `.gitattributes` files of a commit give to paths. No file or setting
//! of the clone has an effect.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;

use crate::repo::{ObjectKind, Objects, RepoError, TreeFile};

/// The attributes that convert a file on checkout, each with a value that needs no warning.
const CONVERSIONS: [(&str, &str); 3] = [
    ("working-tree-encoding", "utf-8"),
    ("filter", "lfs"),
    ("ident", "unset"),
];

impl Objects {
    /// Returns those of `paths` that a commit marks as generated, as GitHub reads it.
    pub fn generated_in(
        &self,
        commit: Oid,
        paths: &[&[u8]],
    ) -> Result<BTreeSet<Vec<u8>>, RepoError> {
        let mut values = self.attribute_in(commit, paths, "linguist-generated")?;
        values.retain(|_, value| value == "set" || value == "true");
        Ok(values.into_keys().collect())
    }

    /// Returns those of `paths` that a commit marks with `-merge`, `merge=binary` or `binary`.
    pub fn unmergeable_in(
        &self,
        commit: Oid,
        paths: &[&[u8]],
    ) -> Result<BTreeSet<Vec<u8>>, RepoError> {
        let mut values = self.attribute_in(commit, paths, "merge")?;
        values.retain(|_, value| value == "unset" || value == "binary");
        Ok(values.into_keys().collect())
    }

    /// Returns a path among those that a change adds or edits, with an attribute that makes Git check
    /// out other text than the commit has. Line ends do not count, and Git LFS has its own guard.
    pub fn converted_on_checkout(
        &self,
        from: Oid,
        to: Oid,
    ) -> Result<Option<(Vec<u8>, &'static str)>, RepoError> {
        let mut files = self.changed_files(Some(from), Some(to))?;
        files.retain(|it| it.new.is_some_and(TreeFile::is_regular));
        let paths = Vec::from_iter(files.iter().map(|it| it.path.as_slice()));
        for (name, harmless) in CONVERSIONS {
            for (path, value) in self.attribute_in(to, &paths, name)? {
                if value != "unset" && !value.eq_ignore_ascii_case(harmless) {
                    return Ok(Some((path, name)));
                }
            }
        }
        Ok(None)
    }

    /// Returns an attribute of each path that has it, as `git check-attr` prints it.
    pub(super) fn attribute_in(
        &self,
        commit: Oid,
        paths: &[&[u8]],
        name: &str,
    ) -> Result<BTreeMap<Vec<u8>, String>, RepoError> {
        let mut records = Vec::new();
        let mut may_apply = false;
        for (path, blob) in self.files_above(commit, paths, ".gitattributes")? {
            records.extend([format!("100644 {blob}\t").as_bytes(), &path, b"\0"].concat());
            let content = self.expect(blob, ObjectKind::Blob)?;
            may_apply |= String::from_utf8_lossy(&content)
                .lines()
                .any(|line| may_assign(line, name, paths));
        }
        if !may_apply {
            return Ok(BTreeMap::new());
        }
        // `--source` needs Git 2.40, so the attributes come from an index of their own.
        let repo = self.repo();
        let empty = repo.empty_repository()?;
        let index = empty.path().join("index");
        repo.git_beside(&empty, "update-index")
            .config("core.splitIndex", "false")
            .env("GIT_INDEX_FILE", &index)
            .args(["-z", "--index-info"])
            .input(records)
            .run()?;
        let listing = repo
            .git_beside(&empty, "check-attr")
            .without_work_tree()
            // Older versions want a working tree, although they read none of its files.
            .env("GIT_WORK_TREE", empty.path())
            .config("core.attributesFile", "")
            .env("GIT_ATTR_NOSYSTEM", "1")
            .env("GIT_INDEX_FILE", &index)
            .args(["--cached", "--stdin", "-z", name])
            .input(paths.join(&0))
            .run()?;
        let fields: Vec<_> = listing.stdout.split(|byte| *byte == 0).collect();
        let mut values = BTreeMap::new();
        for record in fields.chunks(3) {
            if let [path, _, value] = record
                && *value != b"unspecified"
            {
                values.insert(path.to_vec(), String::from_utf8_lossy(value).into_owned());
            }
        }
        Ok(values)
    }
}

/// Returns `false` if a line cannot give an attribute to any of the paths. That saves Git's
/// processes in the many projects that only have lines such as `*.png binary`.
fn may_assign(line: &str, name: &str, paths: &[&[u8]]) -> bool {
    let pattern = line.split_whitespace().next().unwrap_or_default();
    let is_by_macro = line.contains("binary") && ["diff", "merge", "text"].contains(&name);
    if pattern.starts_with('#') || !(line.contains(name) || is_by_macro) {
        return false;
    }
    let is_plain = !pattern.contains("[attr]") && !pattern.contains(['"', '\\']) && line.is_ascii();
    let ending = pattern
        .rsplit(['*', '?', ']', '/'])
        .next()
        .unwrap_or_default()
        .to_lowercase();
    paths
        .iter()
        .any(|path| !is_plain || path.to_ascii_lowercase().ends_with(ending.as_bytes()))
}

/// Returns a line for `info/attributes` that keeps Git from merging exactly one path.
pub(super) fn unmergeable_line(path: &[u8]) -> String {
    let mut pattern = String::new();
    for &byte in path {
        if byte.is_ascii_alphanumeric() || byte == b'/' {
            pattern.push(char::from(byte));
        } else {
            // One escape is for the wildcards, and one for the quotation marks.
            pattern += &format!(r"\\\{byte:03o}");
        }
    }
    format!("\"/{pattern}\" -merge\n")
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
