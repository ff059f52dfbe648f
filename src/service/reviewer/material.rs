//! What a reviewer program reads of a change: its patch, whole, or nothing.

use std::collections::BTreeSet;

use super::export::{original_path, size_of};
use super::lock_files::{self, is_lock_file};
use super::no_result::{NoResult, RunResult};
use crate::client::changes::findings::Finding;
use crate::id::Oid;
use crate::repo::objects::patch::{FileChange, Patch, Pathspecs, visible};
use crate::repo::{ObjectKind, Objects, Repo, TreeFile};

/// The file of the base commit with the project's instructions, and its largest size in bytes.
const INSTRUCTIONS: (&str, u64) = (".quorum/review.md", 32_000);

/// The most files of one change.
const MOST_FILES: usize = 2_000;

/// The largest file whose lines are compared, and the most bytes of all of them.
const MOST_BYTES: (u64, u64) = (8 << 20, 64 << 20);

/// The endings of binary files that no program runs. Every other file is shown line by line.
const ASSETS: [&str; 23] = [
    "avif", "bmp", "eot", "flac", "gif", "heic", "icns", "ico", "jpeg", "jpg", "mov", "mp3", "mp4",
    "ogg", "otf", "pdf", "png", "ttf", "wav", "webm", "webp", "woff", "woff2",
];

/// A change, ready for a prompt.
pub(super) struct Material {
    pub objects: Objects,
    /// The patch. Every line is printable.
    pub patch: String,
    /// The files whose lines the patch leaves out, each with the reason.
    pub not_read: Vec<String>,
    /// What the base commit tells reviewers.
    pub instructions: String,
    pub from: Option<Oid>,
    pub to: Oid,
    paths: Vec<String>,
}

impl Material {
    /// Builds the patch between two commits. Fails if it has more than `limit` bytes.
    pub fn of(repo: &Repo, from: Option<Oid>, to: Oid, limit: usize) -> RunResult<Self> {
        let objects = repo.objects()?;
        let count = objects.changed_paths(from, Some(to))?.len();
        if count > MOST_FILES {
            let what = format!("it has {count} files, and the limit is {MOST_FILES}");
            return Err(NoResult::too_large(what));
        }
        let mut material = Self {
            from,
            to,
            objects,
            patch: String::new(),
            not_read: Vec::new(),
            instructions: String::new(),
            paths: Vec::new(),
        };
        material.instructions = material.read_instructions()?;
        let patch = repo.patch(from, Some(to), Pathspecs::default())?;
        let generated = material.generated(&patch)?;
        let mut compared = 0;
        for file in patch.files() {
            let path = String::from_utf8_lossy(&file.path);
            material.paths.push(path.into());
            let text = material.text_of(file, &generated, &mut compared)?;
            for line in text.split_terminator('\n') {
                material.patch += &(visible(line) + "\n");
            }
            if material.patch.len() > limit {
                let what = format!("its patch has more than {limit} bytes");
                return Err(NoResult::too_large(what));
            }
        }
        Ok(material)
    }

    /// Returns the part of the patch for one file. `compared` counts the bytes that were read.
    fn text_of(
        &mut self,
        file: &FileChange,
        generated: &BTreeSet<Vec<u8>>,
        compared: &mut u64,
    ) -> RunResult<String> {
        let mut largest = 0;
        for side in [file.old, file.new].into_iter().flatten() {
            largest = largest.max(size_of(&self.objects, side)?);
        }
        // A link or a program is never left out, whatever its name says.
        let is_data = file.new.is_none_or(|new| new.mode == 0o100_644);
        let was_generated = generated.contains(file.old_path());
        if is_data && was_generated && generated.contains(&file.path) {
            return self.leave_out(file, "generated");
        }
        if is_data && has_asset_name(&file.path) && file.is_binary(&self.objects)? {
            return self.leave_out(file, "asset");
        }
        if file.new.is_none() && file.is_binary(&self.objects)? {
            return self.leave_out(file, "removed binary file");
        }
        // Nobody may have read the old content. So it is new under another name or mode.
        let old_path = file.old_path();
        let is_uncovered = (was_generated || has_asset_name(old_path) || is_lock_file(old_path))
            && matches!((file.old, file.new), (Some(old), Some(new))
                if old.mode != new.mode || old_path != file.path);
        if is_uncovered || file.old.map(|it| it.oid) != file.new.map(|it| it.oid) {
            *compared += largest;
            if largest > MOST_BYTES.0 || *compared > MOST_BYTES.1 {
                let what = format!("{} has {largest} bytes", file.label());
                return Err(NoResult::too_large(what));
            }
        }
        if is_uncovered {
            let addition = FileChange {
                rename: None,
                old: None,
                ..file.clone()
            };
            return Ok(file.as_digests(&self.objects)? + &addition.as_lines(&self.objects)?);
        }
        if is_data
            && is_lock_file(&file.path)
            && largest <= MOST_BYTES.0
            && let (old, new) = (self.content(file.old)?, self.content(file.new)?)
            && let Some(lines) = lock_files::summary(&file.path, &old, &new)
        {
            let mut text = self.leave_out(file, "lock file")?;
            for line in lines {
                text += &format!("  {}\n", visible(&line));
            }
            return Ok(text);
        }
        Ok(file.as_lines(&self.objects)?)
    }

    fn leave_out(&mut self, file: &FileChange, why: &str) -> RunResult<String> {
        self.not_read.push(format!("{} ({why})", file.label()));
        Ok(format!(
            "{}Not shown: {why}\n",
            file.as_digests(&self.objects)?
        ))
    }

    /// Returns the changed paths that the base commit marks as generated.
    fn generated(&self, patch: &Patch) -> RunResult<BTreeSet<Vec<u8>>> {
        let Some(base) = self.from else {
            return Ok(BTreeSet::new());
        };
        let paths: Vec<_> = patch
            .files()
            .iter()
            .flat_map(|file| [file.old_path(), &file.path])
            .collect();
        Ok(self.objects.generated_in(base, &paths)?)
    }

    fn file_in(&self, commit: Option<Oid>, path: &str) -> RunResult<Option<TreeFile>> {
        let Some(commit) = commit else {
            return Ok(None);
        };
        let entry = self.objects.entry_at(commit, path.as_bytes())?;
        Ok(entry.filter(|it| it.is_regular() || it.is_link() || it.is_submodule()))
    }

    fn read_instructions(&self) -> RunResult<String> {
        let (path, limit) = INSTRUCTIONS;
        let Some(file) = self.file_in(self.from, path)? else {
            return Ok(String::new());
        };
        if size_of(&self.objects, file)? > limit {
            let what = format!("{path} has more than {limit} bytes");
            return Err(NoResult::too_large(what));
        }
        Ok(crate::reader::to_text_lossy(&self.content(Some(file))?))
    }

    fn content(&self, file: Option<TreeFile>) -> RunResult<Vec<u8>> {
        match file {
            Some(file) if !file.is_submodule() => {
                Ok(self.objects.expect(file.oid, ObjectKind::Blob)?)
            }
            _ => Ok(Vec::new()),
        }
    }

    /// Gives a finding the path that its file has in the repository. Returns whether the file has
    /// the cited line, before or after the change.
    pub fn locate(&self, finding: &mut Finding) -> RunResult<bool> {
        let cited = finding.file.trim_start_matches("./");
        let without_side = cited.strip_prefix("a/").or(cited.strip_prefix("b/"));
        let bare = cited.split([':', '#']).next().unwrap_or(cited);
        let bare = bare.trim_matches(['`', '/', ' ']).replace('\\', "/");
        let spellings = [
            cited,
            &original_path(cited),
            without_side.unwrap_or(cited),
            &bare,
            self.only_path_like(&original_path(&bare)).unwrap_or(cited),
        ];
        for path in spellings.map(str::to_owned) {
            for commit in [Some(self.to), self.from] {
                if let Some(file) = self.file_in(commit, &path)?
                    && self.has_line(file, finding.line.unwrap_or(1))?
                {
                    finding.file = path;
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Returns the one changed path that is `cited` with more leading directories.
    fn only_path_like(&self, cited: &str) -> Option<&str> {
        let ending = format!("/{cited}");
        let mut like = self.paths.iter().filter(|it| it.ends_with(&ending));
        let first = like.next()?;
        like.next().is_none().then_some(first)
    }

    fn has_line(&self, file: TreeFile, line: u64) -> RunResult<bool> {
        if line == 1 || size_of(&self.objects, file)? > MOST_BYTES.0 {
            return Ok(true);
        }
        let content = self.content(Some(file))?;
        let lines = content.split_inclusive(|byte| *byte == b'\n').count();
        Ok(usize::try_from(line).is_ok_and(|line| line <= lines))
    }
}

fn has_asset_name(path: &[u8]) -> bool {
    let name = String::from_utf8_lossy(path).to_ascii_lowercase();
    name.rsplit_once('.')
        .is_some_and(|(_, ending)| ASSETS.contains(&ending))
}
