//! Prints a patch: as bytes for `git apply`, or as text of a limited length for readers.

use schemars::JsonSchema;
use serde::Serialize;

use super::file::{FileChange, Section};
use super::files::Patch;
use crate::repo::RepoError;

/// How a patch becomes text.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TextOptions {
    /// The largest length of the text, in bytes.
    pub limit: usize,
    /// Whether binary files appear line by line too.
    pub as_text: bool,
}

/// A patch for readers.
#[derive(Debug, Clone, Default)]
pub(crate) struct PatchText {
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
    pub(crate) label: String,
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
    /// If a file cannot be read, or exceeds [`MAX_BYTES`](crate::repo::objects::MAX_BYTES).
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
        for (index, file) in self.files.iter().enumerate() {
            let sections = file.sections(&self.objects, options.as_text)?;
            let mut stat = FileStat::of(file, &sections);
            let mut text = String::new();
            for section in &sections {
                text += &section.text(&self.objects)?;
            }
            if text.len() <= options.limit - patch.text.len() {
                patch.text += &text;
                stat.shown = Coverage::Whole;
            } else if first_left_out.is_none() {
                first_left_out = Some((index, text));
            }
            patch.stat.push(stat);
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
}

impl FileStat {
    pub(super) fn of(file: &FileChange, sections: &[Section]) -> Self {
        let counts = || sections.iter().filter_map(Section::line_counts);
        let rename = file.rename.as_ref();
        Self {
            path: String::from_utf8_lossy(&file.path).into_owned(),
            renamed_from: rename.map(|it| String::from_utf8_lossy(&it.from).into_owned()),
            old_mode: file.old.map(|old| format!("{:o}", old.mode)),
            new_mode: file.new.map(|new| format!("{:o}", new.mode)),
            added: counts().map(|(added, _)| added).sum(),
            removed: counts().map(|(_, removed)| removed).sum(),
            is_binary: counts().count() < sections.len(),
            shown: Coverage::Nothing,
            label: file.label(),
        }
    }
}
