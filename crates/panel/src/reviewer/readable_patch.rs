//! The patch in a prompt: every line that a model can read, and the names of the other files
//! (`docs/panels/reference/prompts.md`).

use std::cmp::Reverse;

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::objects::patch::{FileChange, visible};
use git_quorum_repository::repo::{ObjectKind, Objects, TreeFile};
use git_quorum_team::changes::hazards::binaries::{has_binary_name, has_media_name};
use git_quorum_team::excerpt::start_of;

use super::export::size_of;
use super::lock_files::{self, is_lock_file};
use super::no_result::{NoResult, RunResult};
use super::notebook::{Notebook, has_notebook_name};
use super::rules::{Exemptions, GENERATED};

/// The largest file whose lines are compared, in bytes.
pub(super) const FILE_BYTES: u64 = 8 << 20;

/// The most bytes of all files whose lines are compared.
const COMPARED_BYTES: u64 = 64 << 20;

/// How many files the refusal of a large change names, and how many characters of each path.
const NAMED_FILES: usize = 3;
const PATH_CHARS: usize = 50;

const NOTEBOOK_OUTPUTS: &str = "notebook outputs";

const CURE: &str = "Split the change, or first land a .gitattributes that marks files which need no \
                    review, such as translations, as linguist-generated";

/// The patch of a change, within a limit.
pub(super) struct ReadablePatch {
    /// Every line is printable.
    pub text: String,
    /// The files whose lines the text leaves out, each with the reason.
    pub not_read: Vec<String>,
}

/// The part of a patch for one file.
struct Part<'a> {
    file: &'a FileChange,
    text: String,
    /// Why the text leaves out content of the file.
    left_out: Option<&'static str>,
}

/// Writes the parts of one patch.
struct Writer<'a> {
    objects: &'a Objects,
    exemptions: Exemptions,
    /// Those of the base. They hide nothing, but show which old content nobody may have read.
    former_exemptions: Exemptions,
    /// How many bytes were compared so far.
    compared: u64,
}

impl ReadablePatch {
    /// Writes the patch of some files. Removed files get the room that the others leave, the
    /// smallest first. Fails if the patch has more than `limit` bytes even without their lines.
    pub(crate) fn of(
        objects: &Objects,
        base: Option<Oid>,
        rules: Option<Oid>,
        files: &[FileChange],
        limit: usize,
    ) -> RunResult<Self> {
        let mut writer = Writer {
            objects,
            exemptions: Exemptions::of(objects, rules, files)?,
            former_exemptions: if base == rules {
                Exemptions::default()
            } else {
                Exemptions::of(objects, base, files)?
            },
            compared: 0,
        };
        let mut parts = Vec::new();
        for file in files {
            parts.push(match file.new {
                Some(_) => writer.part(file)?,
                None => writer.name_of_removed(file)?,
            });
        }
        let bytes = parts.iter().map(|it| it.text.len()).sum();
        let Some(room) = limit.checked_sub(bytes) else {
            return Err(too_large(&parts, bytes, limit));
        };
        writer.show_removed(&mut parts, room)?;
        let mut patch = Self {
            text: String::new(),
            not_read: Vec::new(),
        };
        for part in parts {
            patch.text += &part.text;
            if let Some(why) = part.left_out {
                let label = part.file.label();
                patch.not_read.push(format!("{label} ({why})"));
            }
        }
        Ok(patch)
    }
}

impl<'a> Part<'a> {
    fn shown(file: &'a FileChange, text: &str) -> Self {
        let lines = text.split_terminator('\n');
        Self {
            file,
            text: lines.map(|line| visible(line) + "\n").collect(),
            left_out: None,
        }
    }

    /// Returns a part that has `text` in place of all lines, or of some.
    fn left_out(file: &'a FileChange, text: &str, why: &'static str) -> Self {
        Self {
            left_out: Some(why),
            ..Self::shown(file, &format!("{text}Not shown: {why}\n"))
        }
    }
}

impl Writer<'_> {
    /// Returns a single line, so that a change can remove thousands of files.
    fn name_of_removed<'f>(&self, file: &'f FileChange) -> RunResult<Part<'f>> {
        let size = self.largest_side(file)?;
        let line = format!("Not shown: removed file {}, {size} bytes", file.label());
        Ok(Part {
            left_out: Some("removed file"),
            ..Part::shown(file, &line)
        })
    }

    /// Replaces the names of removed files by their lines, until `room` more bytes are used.
    fn show_removed(&mut self, parts: &mut [Part<'_>], mut room: usize) -> RunResult<()> {
        let mut removed = Vec::new();
        for part in parts.iter_mut().filter(|it| it.file.new.is_none()) {
            removed.push((self.largest_side(part.file)?, part));
        }
        removed.sort_by_key(|(size, _)| *size);
        for (size, part) in removed {
            let available = room + part.text.len();
            if size > FILE_BYTES.min(available as u64) || self.compared + size > COMPARED_BYTES {
                break;
            }
            let whole = self.part(part.file)?;
            let Some(rest) = available.checked_sub(whole.text.len()) else {
                break;
            };
            room = rest;
            *part = whole;
        }
        Ok(())
    }

    fn part<'f>(&mut self, file: &'f FileChange) -> RunResult<Part<'f>> {
        let objects = self.objects;
        if let Some(why) = self.reason_to_leave_out(file)? {
            return Ok(Part::left_out(file, &file.as_digests(objects)?, why));
        }
        if let Some(new) = file.new
            && objects.is_lfs_pointer(new)?
        {
            // The pointer has the size and the digest of the file, and may have any other line.
            let mut text = addition(file).as_lines(objects)?;
            if file.old.is_some() {
                text.insert_str(0, &file.as_digests(objects)?);
            }
            return Ok(Part::left_out(file, &text, "file in Git LFS"));
        }
        if self.uncovers_content(file)? {
            return self.part_as_new(file);
        }
        if let Some(lines) = self.without_outputs(file)? {
            return Ok(Part::left_out(file, &lines, NOTEBOOK_OUTPUTS));
        }
        // Jupyter reads JSON that we refuse, such as `NaN`. In such a file, an edit of one line
        // could turn outputs that nobody has read into code.
        if self.edits_notebook_with_outputs(file)? {
            return self.part_as_new(file);
        }
        if let Some(lines) = self.lock_file_summary(file)? {
            let mut part = Part::left_out(file, &file.as_digests(objects)?, "lock file");
            for line in lines {
                part.text += &format!("  {}\n", visible(&line));
            }
            return Ok(part);
        }
        Ok(Part::shown(file, &self.lines(file)?))
    }

    /// Returns a part that shows the new content as if the change added the file.
    fn part_as_new<'f>(&mut self, file: &'f FileChange) -> RunResult<Part<'f>> {
        let digests = file.as_digests(self.objects)?;
        let added = addition(file);
        Ok(match self.without_outputs(&added)? {
            Some(lines) => Part::left_out(file, &(digests + &lines), NOTEBOOK_OUTPUTS),
            None => Part::shown(file, &(digests + &self.lines(&added)?)),
        })
    }

    fn edits_notebook_with_outputs(&self, file: &FileChange) -> RunResult<bool> {
        if !is_notebook(file) || file.new.is_none() || file.keeps_content() {
            return Ok(false);
        }
        // The lines of a larger file are never compared.
        if self.largest_side(file)? > FILE_BYTES {
            return Ok(false);
        }
        let old = Notebook::parse(&content(self.objects, file.old)?);
        Ok(old.is_some_and(|it| it.had_outputs))
    }

    /// Returns why a file appears only with its name, size and digest, if it does.
    fn reason_to_leave_out(&self, file: &FileChange) -> RunResult<Option<&'static str>> {
        if !is_data(file) {
            return Ok(None);
        }
        if self.exemptions.cover(file) {
            return Ok(Some(GENERATED));
        }
        let why = if has_media_name(&file.path) {
            "asset"
        } else if file.new.is_none() {
            "removed binary file"
        } else if has_binary_name(&file.path) {
            "binary file"
        } else {
            return Ok(None);
        };
        Ok(file.is_binary(self.objects)?.then_some(why))
    }

    /// Returns whether a file keeps content that nobody may have read, under a name or mode that
    /// does not hide it. The file is then shown as a new one.
    fn uncovers_content(&self, file: &FileChange) -> RunResult<bool> {
        let (Some(old), Some(new)) = (file.old, file.new) else {
            return Ok(false);
        };
        let old_path = file.old_path();
        let removal = FileChange {
            new: None,
            ..file.clone()
        };
        if has_binary_name(old_path) && removal.is_binary(self.objects)? {
            return Ok(true);
        }
        let is_moved = old.mode != new.mode || old_path != file.path;
        let was_hidden = self.exemptions.has_path(old_path)
            || self.former_exemptions.has_path(old_path)
            || is_lock_file(old_path)
            || (has_notebook_name(old_path) && !is_notebook(file));
        Ok(is_moved && was_hidden)
    }

    /// Returns the patch of a notebook without its outputs. `None` if the file is no notebook, has
    /// no outputs, or is too large.
    fn without_outputs(&mut self, file: &FileChange) -> RunResult<Option<String>> {
        if !is_notebook(file) || file.keeps_content() {
            return Ok(None);
        }
        let size = self.largest_side(file)?;
        if self.compared + size > COMPARED_BYTES {
            return Ok(None);
        }
        let old = Notebook::parse(&content(self.objects, file.old)?);
        let new = Notebook::parse(&content(self.objects, file.new)?);
        let (Some(old), Some(new)) = (old, new) else {
            return Ok(None);
        };
        if !old.had_outputs && !new.had_outputs {
            return Ok(None);
        }
        let old_text = old.text();
        let new_text = new.text();
        // Indentation can make a text far larger than its file.
        let text_size = old_text.len().max(new_text.len()) as u64;
        self.compared += size.max(text_size);
        if text_size > FILE_BYTES {
            return Ok(None);
        }
        Ok(Some(file.as_lines_of(
            self.objects,
            &old_text,
            &new_text,
        )?))
    }

    fn lock_file_summary(&mut self, file: &FileChange) -> RunResult<Option<Vec<String>>> {
        if !is_data(file) || !is_lock_file(&file.path) || file.new.is_none() {
            return Ok(None);
        }
        self.count(file)?;
        let old = content(self.objects, file.old)?;
        let new = content(self.objects, file.new)?;
        Ok(lock_files::summary(&file.path, &old, &new))
    }

    fn lines(&mut self, file: &FileChange) -> RunResult<String> {
        if !file.keeps_content() {
            self.count(file)?;
        }
        Ok(file.as_lines(self.objects)?)
    }

    /// Counts the bytes of a file that is about to be compared. Fails beyond a limit.
    fn count(&mut self, file: &FileChange) -> RunResult<()> {
        let size = self.largest_side(file)?;
        self.compared += size;
        let what = if size > FILE_BYTES {
            format!("{} has {}", short_label(file), kilobytes(size))
        } else if self.compared > COMPARED_BYTES {
            format!(
                "its files have more than {}, and {} alone has {}",
                kilobytes(COMPARED_BYTES),
                short_label(file),
                kilobytes(size)
            )
        } else {
            return Ok(());
        };
        Err(NoResult::too_large(format!("{what}. {CURE}")))
    }

    fn largest_side(&self, file: &FileChange) -> RunResult<u64> {
        let mut largest = 0;
        for side in [file.old, file.new].into_iter().flatten() {
            largest = largest.max(size_of(self.objects, side)?);
        }
        Ok(largest)
    }
}

/// Returns a change that adds the new side of a file.
fn addition(file: &FileChange) -> FileChange {
    FileChange {
        rename: None,
        old: None,
        ..file.clone()
    }
}

/// Returns whether a file may be left out. A link or a program never is, whatever its name says.
fn is_data(file: &FileChange) -> bool {
    file.new.is_none_or(|new| new.mode == 0o100_644)
}

fn is_notebook(file: &FileChange) -> bool {
    is_data(file) && has_notebook_name(&file.path) && file.old.is_none_or(TreeFile::is_regular)
}

/// Returns the bytes of a file. An absent file and a submodule are empty.
pub(super) fn content(objects: &Objects, file: Option<TreeFile>) -> RunResult<Vec<u8>> {
    match file {
        Some(file) if !file.is_submodule() => Ok(objects.expect(file.oid, ObjectKind::Blob)?),
        _ => Ok(Vec::new()),
    }
}

/// Returns the refusal of a patch of `bytes` bytes, with its largest parts.
fn too_large(parts: &[Part<'_>], bytes: usize, limit: usize) -> NoResult {
    let mut largest = Vec::from_iter(parts);
    largest.sort_by_key(|it| Reverse(it.text.len()));
    let mut named = Vec::new();
    for part in largest.into_iter().take(NAMED_FILES) {
        let size = kilobytes(part.text.len() as u64);
        named.push(format!("{} ({size})", short_label(part.file)));
    }
    NoResult::too_large(format!(
        "its patch has {}, and the limit is {}. Largest: {}. {CURE}",
        kilobytes(bytes as u64),
        kilobytes(limit as u64),
        named.join(", ")
    ))
}

/// Returns the path of a file. A long one loses its start, because its end says more.
fn short_label(file: &FileChange) -> String {
    let reversed = String::from_iter(file.label().chars().rev());
    start_of(&reversed, PATH_CHARS).chars().rev().collect()
}

/// Returns a size as text, rounded up.
fn kilobytes(bytes: u64) -> String {
    format!("{} kB", bytes.div_ceil(1000))
}

#[cfg(test)]
mod tests;
