//! The `.git` of a job, and of each of its submodules: one commit, its history and its tags.
//!
//! It is built beside the job's directory, and then moved there. Most objects come from a
//! *history*, which has all that one ancestor reaches. So no job packs the whole repository.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use git_quorum_core::id::{Digest, ObjectFormat, Oid};

use super::contents::{FILES, key_below};
use super::{Checkout, WarmDirectory, index};
use crate::repo::objects::export::files::path_below;
use crate::repo::objects::export::listing::{Listing, Part};
use crate::repo::process::git::GitCommand;
use crate::repo::repository::quoted;
use crate::repo::{Objects, Repo, RepoError, list_directory, remove_all};

/// After how long a history is made again. Each job packs what has landed since.
const HISTORY_AGE: Duration = Duration::from_secs(24 * 3600);

/// The file of a history that names its commit. It is written last.
const TIP: &str = "tip";

/// The size up to which a job gets a copy of a history, in bytes. Some libraries, such as go-git,
/// cannot borrow objects.
const COPIED_BYTES: u64 = if cfg!(test) { 1 << 12 } else { 32 << 20 };

/// The branch on which the job of a proposal finds itself.
const CHANGE: &str = "refs/heads/proposed-change";

/// The settings of each repository. Without them, Git takes submodules for missing, and a file of Git
/// LFS for changed once it is touched.
const SETTINGS: &str =
    "[submodule]\n\tactive = .\n[filter \"lfs\"]\n\tclean = git-lfs clean -- %f\n";

/// A git directory in the making. Its commands see the objects of other repositories.
pub(super) struct NewRepository<'a> {
    source: &'a Repo,
    path: PathBuf,
    borrowed: OsString,
}

impl<'a> NewRepository<'a> {
    /// Creates an empty repository with the object format of `source`. It has no hooks and no remote.
    pub(crate) fn create(source: &'a Repo, path: PathBuf) -> Result<Self, RepoError> {
        for name in [
            "objects/info",
            "objects/pack",
            "refs/heads",
            "refs/tags",
            "hooks",
            "info",
        ] {
            fs::create_dir_all(path.join(name)).map_err(RepoError::io(&path))?;
        }
        let new = Self {
            source,
            path,
            borrowed: quoted(&source.git_dir().join("objects")),
        };
        let format = match source.object_format() {
            ObjectFormat::Sha1 => "repositoryformatversion = 0",
            _ => "repositoryformatversion = 1\n[extensions]\n\tobjectformat = sha256",
        };
        new.write(
            "config",
            format!("[core]\n\tbare = false\n\t{format}\n{SETTINGS}"),
        )?;
        new.write("HEAD", "ref: refs/heads/main\n")?;
        if source.is_shallow() {
            let shallow = source.git_dir().join("shallow");
            new.write(
                "shallow",
                fs::read(&shallow).map_err(RepoError::io(&shallow))?,
            )?;
        }
        Ok(new)
    }

    /// Returns a command that reads no setting of the user.
    pub(crate) fn git(&self, name: &'static str) -> GitCommand {
        let directory = self.path.parent().unwrap_or(&self.path);
        GitCommand::new(self.source.environment(), directory, name)
            .git_dir(&self.path)
            .env("GIT_ALTERNATE_OBJECT_DIRECTORIES", &self.borrowed)
            .env("GIT_CONFIG_NOSYSTEM", "1")
            .env("GIT_CONFIG_GLOBAL", "/dev/null")
    }

    /// Lets its commands see more objects. Git uses the commit graph of the last such directory.
    fn borrow(&mut self, objects: &Path) {
        let earlier = std::mem::replace(&mut self.borrowed, quoted(objects));
        self.borrowed.push(":");
        self.borrowed.push(earlier);
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) -> Result<(), RepoError> {
        let path = self.path.join(name);
        fs::write(&path, content).map_err(RepoError::io(&path))
    }

    fn set_refs(&self, refs: &BTreeMap<String, Oid>) -> Result<(), RepoError> {
        let lines = refs.iter().map(|(name, oid)| format!("{oid} {name}\n"));
        self.write("packed-refs", String::from_iter(lines))
    }

    /// Returns the tags of the commit's history. Others could name commits that nobody has published.
    fn tags_within(
        &mut self,
        commit: Oid,
        history: &Path,
    ) -> Result<BTreeMap<String, Oid>, RepoError> {
        let mut tags = BTreeMap::new();
        for repo in self.source.and_sources() {
            self.borrow(&repo.git_dir().join("objects"));
            for (name, value) in repo.list(&["refs/tags/"])? {
                tags.entry(name).or_insert(value);
            }
        }
        if tags.is_empty() {
            return Ok(tags);
        }
        self.borrow(&history.join("objects"));
        self.set_refs(&tags)?;
        let merged = format!("--merged={commit}");
        let command = self
            .git("for-each-ref")
            .args(["--format=%(refname)", &merged]);
        let listed = command.run()?.text();
        let within = listed.lines().filter_map(|name| tags.remove_entry(name));
        Ok(within.collect())
    }

    /// Copies the packs of a history, or borrows them if they are large.
    fn take_objects(&self, objects: &Path) -> Result<(), RepoError> {
        let (files, failed) = (
            list_directory(&objects.join("pack"))?,
            RepoError::io(objects),
        );
        let mut bytes = 0;
        for file in &files {
            bytes += file.metadata().map_err(failed)?.len();
        }
        if bytes > COPIED_BYTES {
            return self.write(
                "objects/info/alternates",
                objects.as_os_str().as_encoded_bytes(),
            );
        }
        for file in files {
            fs::copy(
                file.path(),
                self.path.join("objects/pack").join(file.file_name()),
            )
            .map_err(failed)?;
        }
        Ok(())
    }

    /// Without the graph, each job would read all commits twice to find the tags among them.
    fn write_commit_graph(&self, tip: Oid) -> Result<(), RepoError> {
        let command = self.git("commit-graph").args(["write", "--stdin-commits"]);
        command.input(format!("{tip}\n").into_bytes()).run()?;
        Ok(())
    }

    /// Copies the objects that `tips` reach, and `known` does not.
    fn pack(&self, tips: impl Iterator<Item = Oid>, known: Option<Oid>) -> Result<(), RepoError> {
        let lines = tips.map(|oid| format!("{oid}\n"));
        let input = String::from_iter(lines.chain(known.map(|oid| format!("^{oid}\n"))));
        self.git("pack-objects")
            .args([
                "--revs",
                "--quiet",
                "--non-empty",
                "--window=0",
                "--delta-base-offset",
            ])
            // A submodule may be a partial clone.
            .arg("--missing=allow-any")
            .arg(self.path.join("objects/pack/pack"))
            .input(input.into_bytes())
            .run()?;
        Ok(())
    }
}

impl WarmDirectory {
    /// Gives the commit and each submodule its repository.
    pub(super) fn add_repositories(
        &mut self,
        checkout: &Checkout,
        listing: &Listing,
        staging: &Path,
    ) -> Result<(), RepoError> {
        self.repositories.clear();
        for part in &listing.parts {
            let key = key_below(FILES, &part.path);
            let is_top = part.path.is_empty();
            let mut new = NewRepository::create(&part.repo, staging.join("git"))?;
            let objects = part.repo.objects()?;
            // A rewrite does not contain its base, and a submodule has none.
            let has_base = is_top && contains(&objects, part.commit, checkout.base);
            let base = if has_base { checkout.base } else { part.commit };
            let (history, tip) = self.history_of(&objects, part, base)?;
            let mut refs = new.tags_within(part.commit, &history)?;
            new.pack(refs.values().copied().chain([part.commit]), Some(tip))?;
            new.take_objects(&history.join("objects"))?;
            let mut head = part.commit.to_string();
            if is_top && let Some(branch) = &checkout.branch {
                // Tools that test only what a change affects compare it with the branch.
                let own = if base == part.commit { branch } else { CHANGE };
                refs.insert(branch.clone(), base);
                refs.insert(own.to_owned(), part.commit);
                head = format!("ref: {own}");
            }
            new.write("HEAD", head + "\n")?;
            new.set_refs(&refs)?;
            new.write("index", index::encode(part, &key, &self.present))?;
            let target = path_below(&self.top(), &key).join(".git");
            fs::rename(&new.path, &target).map_err(RepoError::io(&target))?;
            self.repositories.push(key);
        }
        self.remove_other_histories(listing)
    }

    fn history_path(&self, part: &Part) -> PathBuf {
        self.history().join(Digest::of(&part.path).short())
    }

    /// Returns a history that has nothing but what the part's commit reaches, and its commit.
    fn history_of(
        &self,
        objects: &Objects,
        part: &Part,
        base: Oid,
    ) -> Result<(PathBuf, Oid), RepoError> {
        let path = self.history_path(part);
        if let Some(tip) = recent_tip(&path).filter(|tip| contains(objects, part.commit, *tip)) {
            return Ok((path, tip));
        }
        remove_all(&path).map_err(RepoError::io(&path))?;
        let history = NewRepository::create(&part.repo, path.clone())?;
        history.pack([base].into_iter(), None)?;
        history.write_commit_graph(base)?;
        history.write(TIP, base.to_string())?;
        Ok((path, base))
    }

    /// Removes the histories of submodules that the commit does not have.
    fn remove_other_histories(&self, listing: &Listing) -> Result<(), RepoError> {
        let own = Vec::from_iter(listing.parts.iter().map(|it| self.history_path(it)));
        for entry in list_directory(&self.history())? {
            if !own.contains(&entry.path()) {
                remove_all(&entry.path()).map_err(RepoError::io(&entry.path()))?;
            }
        }
        Ok(())
    }
}

/// Returns whether a commit is known to contain another. A shallow submodule cannot always tell.
fn contains(objects: &Objects, commit: Oid, ancestor: Oid) -> bool {
    matches!(objects.is_ancestor(ancestor, commit), Ok(true))
}

/// Returns the commit of a history. `None` if the history is missing, unfinished or old.
fn recent_tip(history: &Path) -> Option<Oid> {
    let file = history.join(TIP);
    let age = file.metadata().ok()?.modified().ok()?.elapsed().ok()?;
    if age > HISTORY_AGE {
        return None;
    }
    fs::read_to_string(file).ok()?.parse().ok()
}
