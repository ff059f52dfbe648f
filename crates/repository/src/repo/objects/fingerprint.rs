//! Recognises an edit whatever its base and its white space (`ledger-spec/rejections.md`,
//! "Fingerprints").

use std::collections::{HashMap, HashSet};

use git_quorum_core::id::{Digest, Oid};

use super::change::{ChangedFile, TreeFile};
use super::database::{ObjectKind, Objects};
use crate::repo::RepoError;

/// The largest file that is read, in bytes. The id of a larger one stands for its content.
const FILE_BYTES: u64 = 1 << 23;

impl Objects {
    /// Returns the fingerprint of a change: for each file, how many more it has of each byte that is
    /// not white space. `None` if it changes only white space, or no files.
    pub fn fingerprint(
        &self,
        from: Option<Oid>,
        to: Option<Oid>,
    ) -> Result<Option<Digest>, RepoError> {
        let mut bytes = Vec::new();
        for file in self.changed_files(from, to)? {
            if let Some(edit) = Edit::of(self, &file)? {
                bytes.extend(Digest::of(&file.path).bytes());
                bytes.extend(edit.byte_counts().bytes());
            }
        }
        Ok((!bytes.is_empty()).then(|| Digest::of(&bytes)))
    }

    /// Returns whether the change `new` makes all edits of the change `old`, and perhaps more. A
    /// change of nothing but white space is part of no other.
    pub fn repeats_edits(
        &self,
        new: &[ChangedFile],
        old: &[ChangedFile],
    ) -> Result<bool, RepoError> {
        let new_files = HashMap::<_, _>::from_iter(new.iter().map(|it| (&it.path, it)));
        // Most changes share no file, and this finds that without reading one.
        if !old.iter().any(|it| new_files.contains_key(&it.path)) {
            return Ok(false);
        }
        let mut has_edit = false;
        // Many names can share one content.
        let sides =
            |it: &ChangedFile| [it.old, it.new].map(|side| side.map(|it| (it.mode, it.oid)));
        let mut compared = HashSet::new();
        for file in old {
            if !compared.insert((sides(file), new_files.get(&file.path).map(|it| sides(it)))) {
                continue;
            }
            let Some(earlier) = Edit::of(self, file)? else {
                continue;
            };
            let Some(new_file) = new_files.get(&file.path) else {
                return Ok(false);
            };
            if !Edit::of(self, new_file)?.is_some_and(|it| it.repeats(&earlier)) {
                return Ok(false);
            }
            has_edit = true;
        }
        Ok(has_edit)
    }
}

/// The lines of a file before and after a change, without white space.
struct Edit {
    old: Vec<Vec<u8>>,
    new: Vec<Vec<u8>>,
}

impl Edit {
    /// Returns `None` if only white space changes.
    fn of(objects: &Objects, file: &ChangedFile) -> Result<Option<Self>, RepoError> {
        let old = bare_lines(objects, file.old)?;
        let new = bare_lines(objects, file.new)?;
        if old.iter().flatten().eq(new.iter().flatten()) {
            return Ok(None);
        }
        Ok(Some(Self { old, new }))
    }

    /// Equal counts of bytes survive a formatter. Contained lines survive other edits of the file.
    fn repeats(&self, earlier: &Self) -> bool {
        if self.byte_counts() == earlier.byte_counts() {
            return true;
        }
        let own = self.line_counts();
        let wanted = earlier.line_counts();
        !wanted.is_empty()
            && wanted.iter().all(|(line, count)| {
                own.get(line)
                    .is_some_and(|it| it.signum() == count.signum() && it.abs() >= count.abs())
            })
    }

    /// Returns a digest of how many more of each byte the file has afterwards.
    fn byte_counts(&self) -> Digest {
        let mut counts = [0_i64; 256];
        for (line, step) in self.signed_lines() {
            for byte in line {
                if let Some(count) = counts.get_mut(usize::from(*byte)) {
                    *count += step;
                }
            }
        }
        Digest::of(counts.map(i64::to_le_bytes).as_flattened())
    }

    /// Returns how many more of each line the file has afterwards. No count is zero.
    fn line_counts(&self) -> HashMap<&[u8], i64> {
        let mut counts = HashMap::new();
        for (line, step) in self.signed_lines() {
            *counts.entry(line).or_default() += step;
        }
        counts.retain(|_, count| *count != 0);
        counts
    }

    /// Yields each old line with -1, and each new line with 1.
    fn signed_lines(&self) -> impl Iterator<Item = (&[u8], i64)> {
        let old = self.old.iter().map(|line| (line.as_slice(), -1));
        old.chain(self.new.iter().map(|line| (line.as_slice(), 1)))
    }
}

/// Returns the lines of a file that are not blank, without their white space.
fn bare_lines(objects: &Objects, file: Option<TreeFile>) -> Result<Vec<Vec<u8>>, RepoError> {
    let Some(file) = file else {
        return Ok(Vec::new());
    };
    if file.is_submodule() || objects.size_of(file.oid)? > FILE_BYTES {
        return Ok(vec![file.oid.bytes().to_vec()]);
    }
    let bytes = objects.expect(file.oid, ObjectKind::Blob)?;
    let mut lines = Vec::new();
    for line in bytes.split(|byte| *byte == b'\n') {
        let bare = Vec::from_iter(line.iter().copied().filter(|it| !it.is_ascii_whitespace()));
        if !bare.is_empty() {
            lines.push(bare);
        }
    }
    Ok(lines)
}
