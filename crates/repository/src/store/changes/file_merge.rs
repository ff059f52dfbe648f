//! Merges one file with what became of it since: modes, limits and contents
//! (`ledger-spec/merging.md`). Stores nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use git_quorum_core::id::Oid;
use git_quorum_core::lines::{self, Merging};

use crate::repo::{ObjectKind, Objects, RepoError, TreeFile, blob_id};
use crate::store::read::budget::Budget;

/// The versions of a file that a merge reads.
pub(crate) struct Versions {
    /// The file before the change.
    pub old: TreeFile,
    /// The file after the change.
    pub new: TreeFile,
    /// Each version that the ref has had since.
    pub since: Vec<TreeFile>,
    /// The version that the ref has now.
    pub latest: TreeFile,
}

impl Versions {
    fn all(&self) -> impl Iterator<Item = &TreeFile> {
        self.since
            .iter()
            .chain([&self.old, &self.new, &self.latest])
    }

    /// Returns the mode of the result, or `None` if the modes conflict.
    fn mode(&self) -> Option<u32> {
        if !self.all().all(|file| file.is_regular()) {
            None
        } else if self.new.mode == self.old.mode {
            Some(self.latest.mode)
        } else if self.since.iter().all(|file| file.mode == self.old.mode) {
            Some(self.new.mode)
        } else {
            None
        }
    }
}

/// The result of a merge, which need not be in the object database.
#[derive(Debug, Clone)]
pub(crate) struct MergedFile {
    pub file: TreeFile,
    pub content: Rc<[u8]>,
}

pub(crate) enum FileMerge {
    Clean(MergedFile),
    /// These pieces conflict.
    Lines(Vec<lines::Conflict>),
    /// Kinds, modes, sizes or NUL bytes rule out a merge.
    Impossible,
}

/// Makes the merges of one renewal or batch.
pub(in crate::store) struct FileMerger<'a> {
    objects: &'a Objects,
    /// The results for earlier parts of the batch.
    results: BTreeMap<Oid, Rc<[u8]>>,
    /// What the caller lets all merges read. No merge is possible once it is exceeded.
    pub budget: Budget,
}

impl<'a> FileMerger<'a> {
    pub(crate) fn new(objects: &'a Objects) -> Self {
        Self {
            objects,
            results: BTreeMap::new(),
            budget: Budget::default(),
        }
    }

    /// Keeps a result for later merges.
    pub(crate) fn keep(&mut self, merged: MergedFile) {
        self.results.insert(merged.file.oid, merged.content);
    }

    /// Merges a file, and adds its cost to `total`: the bytes that the renewal or batch has cost.
    pub(crate) fn merge(
        &mut self,
        merging: Merging,
        versions: &Versions,
        total: &mut usize,
    ) -> Result<FileMerge, RepoError> {
        let Some(mode) = versions.mode() else {
            return Ok(FileMerge::Impossible);
        };
        if !self.pay_for_contents(versions.all(), total)? {
            return Ok(FileMerge::Impossible);
        }

        // The merge wants the latest version last, and gains nothing from a repeated one.
        let mut between: BTreeSet<_> = versions.since.iter().map(|file| file.oid).collect();
        between.remove(&versions.old.oid);
        between.remove(&versions.latest.oid);
        let mut contents = Vec::new();
        for oid in between.into_iter().chain([versions.latest.oid]) {
            contents.push(self.read(oid)?);
        }
        let (old, new) = (self.read(versions.old.oid)?, self.read(versions.new.oid)?);
        if !contents
            .iter()
            .chain([&old, &new])
            .all(|file| lines::is_mergeable(file))
        {
            return Ok(FileMerge::Impossible);
        }
        let since: Vec<&[u8]> = contents.iter().map(Rc::as_ref).collect();
        Ok(match lines::merge_as(merging, &old, &new, &since) {
            Ok(content) => {
                let oid = blob_id(&content, versions.new.oid.format())?;
                FileMerge::Clean(MergedFile {
                    file: TreeFile { mode, oid },
                    content: content.into(),
                })
            }
            Err(conflicts) => FileMerge::Lines(conflicts),
        })
    }

    /// Returns the contents of four files, and adds their cost to `total`, as a merge does. Returns
    /// `None` if kinds, sizes or NUL bytes rule out a merge.
    pub(crate) fn read_four(
        &mut self,
        files: [TreeFile; 4],
        total: &mut usize,
    ) -> Result<Option<[Rc<[u8]>; 4]>, RepoError> {
        if !files.iter().all(|file| file.is_regular())
            || !self.pay_for_contents(files.iter(), total)?
        {
            return Ok(None);
        }
        let mut contents: [Rc<[u8]>; 4] = Default::default();
        for (content, file) in contents.iter_mut().zip(files) {
            *content = self.read(file.oid)?;
            if !lines::is_mergeable(content) {
                return Ok(None);
            }
        }
        Ok(Some(contents))
    }

    /// Adds the sizes of the different contents to `total`. Returns `false` if that exceeds a limit.
    ///
    /// Sizes come before contents, because a few pushed bytes can unpack to a huge file.
    fn pay_for_contents<'f>(
        &mut self,
        files: impl Iterator<Item = &'f TreeFile>,
        total: &mut usize,
    ) -> Result<bool, RepoError> {
        let mut cost = 0;
        for oid in BTreeSet::from_iter(files.map(|file| file.oid)) {
            let size = self.size(oid)?;
            if size > lines::FILE_BYTES || *total + cost + size > lines::TOTAL_BYTES {
                return Ok(false);
            }
            cost += size;
        }
        *total += cost;
        self.budget.spend(cost);
        Ok(!self.budget.is_exceeded())
    }

    /// Adds the sizes of files to `total`, as a merge does. Returns `false` if that exceeds a limit.
    pub(crate) fn pay_for(
        &mut self,
        files: impl Iterator<Item = TreeFile>,
        total: &mut usize,
    ) -> Result<bool, RepoError> {
        let mut cost = 0;
        for file in files {
            cost += self.size_of_text(file)?.unwrap_or(0);
            if *total + cost > lines::TOTAL_BYTES {
                return Ok(false);
            }
        }
        *total += cost;
        self.budget.spend(cost);
        Ok(!self.budget.is_exceeded())
    }

    /// Returns the content of a file. It is empty if the file is absent, or cannot be merged.
    pub(crate) fn text_of(&self, file: Option<TreeFile>) -> Result<Rc<[u8]>, RepoError> {
        if let Some(file) = file
            && self.size_of_text(file)?.is_some()
            && let content = self.read(file.oid)?
            && lines::is_mergeable(&content)
        {
            return Ok(content);
        }
        Ok(Rc::default())
    }

    /// Returns `None` if the kind or the size of a file rules out a merge.
    fn size_of_text(&self, file: TreeFile) -> Result<Option<usize>, RepoError> {
        if !file.is_regular() {
            return Ok(None);
        }
        let size = self.size(file.oid)?;
        Ok((size <= lines::FILE_BYTES).then_some(size))
    }

    fn size(&self, oid: Oid) -> Result<usize, RepoError> {
        if let Some(content) = self.results.get(&oid) {
            return Ok(content.len());
        }
        let size = self.objects.size_of(oid)?;
        Ok(usize::try_from(size).unwrap_or(usize::MAX))
    }

    fn read(&self, oid: Oid) -> Result<Rc<[u8]>, RepoError> {
        match self.results.get(&oid) {
            Some(content) => Ok(Rc::clone(content)),
            None => Ok(self.objects.expect(oid, ObjectKind::Blob)?.into()),
        }
    }
}
