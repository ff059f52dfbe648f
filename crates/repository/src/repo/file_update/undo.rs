//! Brings back the files that an interrupted update has changed, and leaves the user's edits alone.
//!
//! No file of the update had edits when it began. So a file that has what Git would write is Git's,
//! and any other content is an edit that she has made since. Each step can be repeated.

use std::fs;

use super::Update;
use super::tree_state::{OnDisk, as_path};
use crate::failpoint;
use crate::repo::{ChangedFile, Repo, RepoError, TreeFile};

/// A write that a kill or a full disk cuts short ends at a multiple of so many bytes.
const BLOCK: usize = 512;

impl Repo {
    pub(super) fn undo(&self, update: Update) -> Result<(), RepoError> {
        let changes = self
            .objects()?
            .changed_files(update.from, Some(update.to))?;
        self.unstage(&changes)?;
        for change in &changes {
            self.remove_written_file(change)?;
        }
        self.restore_missing_files(&changes)
    }

    fn unstage(&self, changes: &[ChangedFile]) -> Result<(), RepoError> {
        let index = self.read_index()?;
        let staged = changes
            .iter()
            .filter(|change| index.has(&change.path, change.new));
        let paths = list_of(staged);
        // Without paths, the command would reset the whole index.
        if paths.is_empty() {
            return Ok(());
        }
        failpoint::check("files.unstage").map_err(RepoError::io(&self.own_dir))?;
        self.git("reset")
            .env("GIT_LITERAL_PATHSPECS", "1")
            .args(["--quiet", "--pathspec-from-file=-", "--pathspec-file-nul"])
            .input(paths)
            .run()?;
        Ok(())
    }

    fn remove_written_file(&self, change: &ChangedFile) -> Result<(), RepoError> {
        let path = as_path(&change.path);
        match self.on_disk(&change.path)? {
            OnDisk::Behind(_) => return Ok(()),
            OnDisk::File if self.is_written_by_update(change)? => {
                failpoint::point("files.remove");
                let file = self.work_dir.join(path);
                fs::remove_file(&file).map_err(RepoError::io(&file))?;
            }
            OnDisk::File | OnDisk::Directory | OnDisk::Nothing => {}
        }
        if change.old.is_none() {
            for directory in path.ancestors().filter(|part| part.file_name().is_some()) {
                // This removes only an empty directory, which Git has made for the new file.
                let _ = fs::remove_dir(self.work_dir.join(directory));
            }
        }
        Ok(())
    }

    fn is_written_by_update(&self, change: &ChangedFile) -> Result<bool, RepoError> {
        let content = self.content_on_disk(&change.path)?;
        let is_form_of = |side: Option<TreeFile>, test: fn(&[u8], &[u8]) -> bool| match side {
            Some(file) => self.checks_out_as(&change.path, file, |form| test(&content, form)),
            None => Ok(false),
        };
        let is_only_mode = change.old.map(|file| file.oid) == change.new.map(|file| file.oid);
        if is_form_of(change.old, <[u8]>::eq)? {
            return Ok(is_only_mode);
        }
        // An earlier attempt to undo the update may have cut the old file short.
        Ok(is_form_of(change.new, <[u8]>::eq)?
            || is_form_of(change.new, is_cut_from)?
            || is_form_of(change.old, is_cut_from)?)
    }

    fn restore_missing_files(&self, changes: &[ChangedFile]) -> Result<(), RepoError> {
        let index = self.read_index()?;
        let mut missing = Vec::new();
        for change in changes {
            if let Some(staged) = index.get(&change.path)
                && Some(staged.file) == change.old
                && !staged.is_skipped
                && self.on_disk(&change.path)? == OnDisk::Nothing
            {
                missing.push(change);
            }
        }
        if missing.is_empty() {
            return Ok(());
        }
        failpoint::check("files.restore").map_err(RepoError::io(&self.work_dir))?;
        // Without `--force`, Git overwrites no file that she has created in the meantime.
        self.git("checkout-index")
            .args(["--index", "-z", "--stdin"])
            .input(list_of(missing))
            .run()?;
        Ok(())
    }
}

/// Returns whether a file is what is left of an unfinished write of `whole`.
fn is_cut_from(content: &[u8], whole: &[u8]) -> bool {
    content.len().is_multiple_of(BLOCK) && whole.starts_with(content)
}

/// Returns the paths of changes, each with a NUL after it.
fn list_of<'a>(changes: impl IntoIterator<Item = &'a ChangedFile>) -> Vec<u8> {
    let mut list = Vec::new();
    for change in changes {
        list.extend(&change.path);
        list.push(0);
    }
    list
}
