//! Writes Git bundles with everything that some refs lead to, for readers that have nothing else.
//! Any git reads them. Knows nothing of what the refs are for.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write as _};
use std::path::Path;

use git_quorum_core::id::Oid;

use super::bundle::head;
use crate::repo::process::git::{self, Output};
use crate::repo::repository::quoted;
use crate::repo::{Repo, RepoError};

/// Settings of the user that would change the bytes of a pack.
const SETTINGS: [(&str, &str); 4] = [
    ("core.bigFileThreshold", "512m"),
    ("pack.packSizeLimit", "0"),
    ("pack.usePathWalk", "false"),
    ("pack.windowMemory", "0"),
];

/// Options that make the bytes of a pack depend on its objects only. Several threads would find
/// other deltas each time.
const OPTIONS: [&str; 11] = [
    "--revs",
    "--stdout",
    "-q",
    "--threads=1",
    "--no-reuse-delta",
    "--no-reuse-object",
    "--no-use-bitmap-index",
    "--delta-base-offset",
    "--compression=6",
    "--window=10",
    "--depth=50",
];

impl Repo {
    /// Writes a bundle of these refs, with their whole history, to a new file. The names need not
    /// be those of refs here.
    ///
    /// The same refs give the same bytes, however this repository stores its objects. Other
    /// versions of git or zlib can give others.
    pub fn write_history_bundle(
        &self,
        refs: &BTreeMap<String, Oid>,
        path: &Path,
    ) -> Result<(), RepoError> {
        let failed = RepoError::io(path);
        let lines: String = refs
            .iter()
            .map(|(name, oid)| format!("{oid} {name}\n"))
            .collect();
        let mut file = File::create_new(path).map_err(failed)?;
        file.write_all(head(self.object_format())).map_err(failed)?;
        file.write_all(lines.as_bytes()).map_err(failed)?;
        file.write_all(b"\n").map_err(failed)?;

        // Tags, attributes and settings of a repository change its packs. An empty one has none.
        let empty = self.empty_repository()?;
        let own = quoted(&self.common_dir.join("objects"));
        let mut child = self
            .git_in(empty.path(), "pack-objects")
            .env("GIT_ALTERNATE_OBJECT_DIRECTORIES", own)
            .configs(&SETTINGS)
            .args(OPTIONS)
            .start()?;
        let wanted: String = refs.values().map(|oid| format!("{oid}\n")).collect();
        if let Some(mut stdin) = child.stdin.take() {
            // If git has given up already, its exit status says so.
            let _ = stdin.write_all(wanted.as_bytes());
        }
        let copied = match child.stdout.take() {
            Some(mut pack) => io::copy(&mut pack, &mut file),
            None => Ok(0),
        };
        let done = child.wait_with_output().map_err(failed)?;
        copied.map_err(failed)?;
        file.sync_all().map_err(failed)?;
        if done.status.success() {
            return Ok(());
        }
        Err(git::failed("pack-objects", &Output::of(done, None)).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn a_bundle_holds_the_history_and_does_not_depend_on_how_objects_are_stored() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("a:b");
        let long = "line\n".repeat(500);
        let first = sandbox.commit_text(&repo, &[], &[("f", &long), ("g", "1")]);
        let longer = format!("{long}more\n");
        let second = sandbox.commit_text(&repo, &[first], &[("f", &longer), ("g", "2")]);
        let run = |args: &[&str]| sandbox.git(repo.git_dir(), args);
        run(&["update-ref", "refs/heads/main", &second.to_string()]);
        run(&["tag", "-a", "-m", "t", "v1", "main"]);
        let tag = repo.read("refs/tags/v1").unwrap().unwrap();
        let refs = BTreeMap::from([
            ("refs/elsewhere".to_owned(), second),
            ("refs/tags/v1".to_owned(), tag),
        ]);
        let write = |name: &str| {
            let path = sandbox.path().join(name);
            repo.write_history_bundle(&refs, &path).unwrap();
            std::fs::read(&path).unwrap()
        };
        let loose = write("1");
        run(&["repack", "-adfq", "--window=1", "--write-bitmap-index"]);
        run(&["tag", "another", &first.to_string()]);
        std::fs::write(repo.git_dir().join("info/attributes"), "* -delta\n").unwrap();
        assert!(write("2") == loose, "the bytes depend on the repository");

        let other = sandbox.bare("other");
        let path = sandbox.path().join("1");
        let fetch = ["fetch", "-q", path.to_str().unwrap(), "refs/*:refs/*"];
        sandbox.git(other.git_dir(), &fetch);
        sandbox.git(other.git_dir(), &["fsck", "--strict"]);
        assert_eq!(other.list(&[]).unwrap(), refs);
    }
}
