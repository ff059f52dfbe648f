//! Prints a patch: as bytes for `git apply`, or as text of a limited length for readers.

use std::collections::HashMap;

use schemars::JsonSchema;
use serde::Serialize;

use super::file::{FileChange, Section};
use super::files::Patch;
use crate::repo::RepoError;

/// How a patch becomes text.
#[derive(Debug, Clone, Copy)]
pub struct TextOptions {
    /// The largest length of the text, in bytes.
    pub limit: usize,
    /// Whether binary files appear line by line too.
    pub as_text: bool,
}

/// A patch for readers.
#[derive(Debug, Clone, Default)]
pub struct PatchText {
    /// Whole lines. Invisible characters are still in them: see [`visible`](super::visible).
    pub text: String,
    /// Whether the limit left something out.
    pub is_cut: bool,
    /// Every selected file, also those that the text lacks.
    pub stat: Vec<FileStat>,
}

/// A file of a patch in a few fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct FileStat {
    /// The path. For a renamed file, the new path.
    pub path: String,
    /// The old path of a renamed file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renamed_from: Option<String>,
    /// The mode before, such as `100644`. `None` for a new file.
    pub old_mode: Option<String>,
    /// The mode afterwards. `None` for a removed file.
    pub new_mode: Option<String>,
    /// The number of added lines.
    pub added: usize,
    /// The number of removed lines.
    pub removed: usize,
    /// Whether the patch gives a size and a digest in place of the file's lines.
    pub is_binary: bool,
    /// How much of the file's patch the text has.
    pub shown: Coverage,
    /// The path or both paths, quoted. Keeps bytes that are not UTF-8.
    #[serde(skip)]
    pub label: String,
    /// How many bytes of the text are its patch. 0 unless the text has all of it.
    #[serde(skip)]
    pub(super) bytes: usize,
}

/// How much of a file's patch a text has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Coverage {
    /// All of it.
    Whole,
    /// Its first lines.
    Start,
    /// None of it.
    Nothing,
}

impl TextOptions {
    /// Returns the usual options with this limit, in bytes.
    pub fn up_to(limit: usize) -> Self {
        let as_text = false;
        Self { limit, as_text }
    }
}

impl Patch {
    /// Returns the whole patch as `git apply` reads it.
    ///
    /// # Errors
    /// If a file cannot be read, or is larger than 64 MiB.
    pub fn raw(&self) -> Result<Vec<u8>, RepoError> {
        let mut raw = Vec::new();
        for file in &self.files {
            for section in file.sections(&self.objects, false)? {
                raw.extend(section.raw(&self.objects)?);
            }
        }
        Ok(raw)
    }

    /// Returns the patch for readers.
    ///
    /// The text has every file that still fits, so a long file does not hide those after it. The
    /// start of the first other file fills the rest.
    pub fn text(&self, options: TextOptions) -> Result<PatchText, RepoError> {
        let mut patch = PatchText::default();
        let mut first_left_out = None;
        for (index, file) in self.fit(options)?.into_iter().enumerate() {
            if file.stat.shown == Coverage::Whole {
                patch.text.extend(file.sections);
            } else if first_left_out.is_none() {
                first_left_out = Some((index, file.sections.concat()));
            }
            patch.stat.push(file.stat);
        }
        let Some((index, text)) = first_left_out else {
            return Ok(patch);
        };
        patch.is_cut = true;
        for line in text.split_inclusive('\n') {
            if line.len() > options.limit - patch.text.len() {
                break;
            }
            patch.text += line;
            if let Some(stat) = patch.stat.get_mut(index) {
                stat.shown = Coverage::Start;
            }
        }
        Ok(patch)
    }

    /// Returns every file, and marks those as whole that still fit into the limit.
    fn fit(&self, options: TextOptions) -> Result<Vec<FittedFile>, RepoError> {
        let mut room = options.limit;
        let mut too_long = HashMap::new();
        let mut files = Vec::new();
        for file in &self.files {
            if let Some(size) = too_long.get(&file.contents()) {
                files.push(FittedFile::without_text(file, *size));
                continue;
            }
            let sections = file.sections(&self.objects, options.as_text)?;
            let size = Size::of(&sections);
            let mut fitted = FittedFile::without_text(file, size);
            let texts = sections.iter().map(|it| it.text(&self.objects));
            let texts = texts.collect::<Result<Vec<_>, _>>()?;
            if let Some(left) = room.checked_sub(texts.iter().map(String::len).sum()) {
                fitted.stat.bytes = room - left;
                room = left;
                fitted.stat.shown = Coverage::Whole;
                fitted.sections = texts;
            } else {
                if too_long.is_empty() {
                    fitted.sections = texts;
                }
                too_long.insert(file.contents(), size);
            }
            files.push(fitted);
        }
        Ok(files)
    }
}

/// A file in a text of a limited length.
struct FittedFile {
    pub stat: FileStat,
    /// The texts of its sections. Of the files that do not fit, only the first one has them.
    pub sections: Vec<String>,
}

/// How many lines the patch of a file changes.
#[derive(Clone, Copy)]
struct Size {
    added: usize,
    removed: usize,
    is_binary: bool,
}

impl Size {
    fn of(sections: &[Section]) -> Self {
        let counts = || sections.iter().filter_map(Section::line_counts);
        Self {
            added: counts().map(|(added, _)| added).sum(),
            removed: counts().map(|(_, removed)| removed).sum(),
            is_binary: counts().count() < sections.len(),
        }
    }
}

impl FittedFile {
    fn without_text(file: &FileChange, size: Size) -> Self {
        let rename = file.rename.as_ref();
        let stat = FileStat {
            path: String::from_utf8_lossy(&file.path).into_owned(),
            renamed_from: rename.map(|it| String::from_utf8_lossy(&it.from).into_owned()),
            old_mode: file.old.map(|old| format!("{:o}", old.mode)),
            new_mode: file.new.map(|new| format!("{:o}", new.mode)),
            added: size.added,
            removed: size.removed,
            is_binary: size.is_binary,
            shown: Coverage::Nothing,
            label: file.label(),
            bytes: 0,
        };
        Self {
            stat,
            sections: Vec::new(),
        }
    }
}
