//! Compares the two sides of one file, and writes the result in Git's patch format.

use git_quorum_core::id::Oid;
use git2::DiffOptions;

use super::escape::{hunks_as_text, quoted_path};
use crate::repo::RepoError;
use crate::repo::objects::change::{ChangedFile, TreeFile};
use crate::repo::objects::database::{MAX_BYTES, ObjectKind, Objects, database};
use crate::repo::objects::tree::GITLINK;

/// A file of up to this many bytes always counts as text.
const SMALL_BYTES: usize = 512;

/// The bits of a mode that tell files, symbolic links and submodules apart.
const TYPE_BITS: u32 = 0o170_000;

/// A file that differs between two trees. A side is `None` if the file does not exist there.
#[derive(Debug, Clone)]
pub struct FileChange {
    pub path: Vec<u8>,
    pub rename: Option<Rename>,
    pub old: Option<TreeFile>,
    pub new: Option<TreeFile>,
}

/// The mode and the id of a file before and after a change.
pub(crate) type Contents = [Option<(u32, Oid)>; 2];

/// Where a renamed file was.
#[derive(Debug, Clone)]
pub struct Rename {
    pub from: Vec<u8>,
    /// How similar Git finds the two sides, in percent.
    pub similarity: u8,
}

/// The part of a patch from one `diff --git` line to the next.
pub(super) struct Section {
    change: FileChange,
    body: Body,
}

enum Body {
    /// The hunks. Empty if both sides have the same bytes.
    Lines {
        hunks: Vec<u8>,
        added: usize,
        removed: usize,
    },
    /// The content is binary, or larger than [`MAX_BYTES`].
    Binary,
}

impl From<ChangedFile> for FileChange {
    fn from(ChangedFile { path, old, new }: ChangedFile) -> Self {
        Self {
            path,
            rename: None,
            old,
            new,
        }
    }
}

impl FileChange {
    pub fn old_path(&self) -> &[u8] {
        self.rename.as_ref().map_or(&self.path, |it| &it.from)
    }

    /// Returns both sides as a key. Many names can share one content, and it is compared only once.
    pub fn contents(&self) -> Contents {
        [self.old, self.new].map(|side| side.map(|file| (file.mode, file.oid)))
    }

    /// Returns the path, or both paths of a rename, quoted.
    pub fn label(&self) -> String {
        let path = quoted_path("", &self.path);
        match &self.rename {
            Some(rename) => format!("{} => {path}", quoted_path("", &rename.from)),
            None => path,
        }
    }

    /// Returns whether the file is binary, or too large to compare. That is its new content, unless
    /// the change removes it.
    pub fn is_binary(&self, objects: &Objects) -> Result<bool, RepoError> {
        Ok(text_of(objects, self.new.or(self.old), false)?.is_none())
    }

    /// The same as [`Self::is_binary`] for the new content, but a small file or a script can look
    /// binary too.
    pub fn looks_binary(&self, objects: &Objects) -> Result<bool, RepoError> {
        Ok(text_of(objects, self.new, false)?.is_none_or(|bytes| looks_binary(&bytes)))
    }

    /// Returns the patch of the file as if its sides had these texts.
    pub fn as_lines_of(
        &self,
        objects: &Objects,
        old: &str,
        new: &str,
    ) -> Result<String, RepoError> {
        let body = lines(old.as_bytes(), new.as_bytes())?;
        self.section(body).text(objects)
    }

    /// Returns the patch of the file line by line, also if it is binary.
    pub fn as_lines(&self, objects: &Objects) -> Result<String, RepoError> {
        let sections = self.sections(objects, true)?;
        sections.iter().map(|it| it.text(objects)).collect()
    }

    /// Returns the names, modes, sizes and digests of both sides, in place of any line.
    pub fn as_digests(&self, objects: &Objects) -> Result<String, RepoError> {
        Ok(self.section(Body::Binary).header() + &self.sizes_and_digests(objects)?)
    }

    fn sizes_and_digests(&self, objects: &Objects) -> Result<String, RepoError> {
        let mut text = String::new();
        for (side, file) in [("old", self.old), ("new", self.new)] {
            if let Some(file) = file.filter(|file| !file.is_submodule()) {
                let (size, digest) = (objects.size_of(file.oid)?, objects.blob_digest(file.oid)?);
                text += &format!("{side}: {size} bytes, SHA-256 {digest}\n");
            }
        }
        Ok(text)
    }

    /// Compares the two sides. `as_text` compares binary files line by line too.
    ///
    /// Returns a removal and an addition if the type changes, as Git does. The same holds if only
    /// one side is binary, because that side must not hide the lines of the other one.
    pub(super) fn sections(
        &self,
        objects: &Objects,
        as_text: bool,
    ) -> Result<Vec<Section>, RepoError> {
        let keeps_type = match (self.old, self.new) {
            (Some(old), Some(new)) => old.mode & TYPE_BITS == new.mode & TYPE_BITS,
            _ => true,
        };
        if keeps_type && self.keeps_content() {
            return Ok(vec![self.section(lines(b"", b"")?)]);
        }
        let old = text_of(objects, self.old, as_text)?;
        let new = text_of(objects, self.new, as_text)?;
        let has_both = self.old.is_some() && self.new.is_some();
        if keeps_type && !(has_both && old.is_some() != new.is_some()) {
            return Ok(vec![self.section(body(old.as_deref(), new.as_deref())?)]);
        }
        let removal = Self {
            path: self.old_path().to_vec(),
            rename: None,
            old: self.old,
            new: None,
        };
        let addition = Self {
            rename: None,
            old: None,
            ..self.clone()
        };
        Ok(vec![
            removal.section(body(old.as_deref(), Some(b""))?),
            addition.section(body(Some(b""), new.as_deref())?),
        ])
    }

    fn section(&self, body: Body) -> Section {
        let change = self.clone();
        Section { change, body }
    }

    pub fn keeps_content(&self) -> bool {
        self.old.map(|file| file.oid) == self.new.map(|file| file.oid)
    }

    /// Returns the names of both sides, as the lines before the hunks have them.
    fn labels(&self) -> [String; 2] {
        let sides = [
            ("a/", self.old_path(), self.old),
            ("b/", &self.path, self.new),
        ];
        sides.map(|(prefix, path, file)| match file {
            Some(_) => quoted_path(prefix, path),
            None => "/dev/null".to_owned(),
        })
    }
}

impl Section {
    /// Returns the numbers of added and removed lines. Returns `None` for a binary file.
    pub(crate) fn line_counts(&self) -> Option<(usize, usize)> {
        match self.body {
            Body::Lines { added, removed, .. } => Some((added, removed)),
            Body::Binary => None,
        }
    }

    /// Returns the section as `git apply` reads it.
    pub(crate) fn raw(&self, objects: &Objects) -> Result<Vec<u8>, RepoError> {
        let mut raw = self.header().into_bytes();
        match &self.body {
            Body::Lines { hunks, .. } => raw.extend_from_slice(hunks),
            Body::Binary => {
                let old = content(objects, self.change.old)?;
                let new = content(objects, self.change.new)?;
                raw.extend(binary_hunks(&old, &new)?);
            }
        }
        Ok(raw)
    }

    /// Returns the section for readers. A binary file appears with its size and digest.
    pub(crate) fn text(&self, objects: &Objects) -> Result<String, RepoError> {
        let mut text = self.header();
        if let Body::Lines { hunks, .. } = &self.body {
            return Ok(text + &hunks_as_text(hunks));
        }
        let [old, new] = self.change.labels();
        text += &format!("Binary files {old} and {new} differ\n");
        Ok(text + &self.change.sizes_and_digests(objects)?)
    }

    fn header(&self) -> String {
        let change = &self.change;
        let old_name = quoted_path("a/", change.old_path());
        let new_name = quoted_path("b/", &change.path);
        let mut header = format!("diff --git {old_name} {new_name}\n");
        let mut kept_mode = String::new();
        match [change.old, change.new].map(|side| side.map(|file| file.mode)) {
            [Some(old), Some(new)] if old == new => kept_mode = format!(" {old:o}"),
            [Some(old), Some(new)] => header += &format!("old mode {old:o}\nnew mode {new:o}\n"),
            [Some(old), None] => header += &format!("deleted file mode {old:o}\n"),
            [None, Some(new)] => header += &format!("new file mode {new:o}\n"),
            [None, None] => {}
        }
        if let Some(Rename { from, similarity }) = &change.rename {
            let (from, to) = (quoted_path("", from), quoted_path("", &change.path));
            header += &format!("similarity index {similarity}%\n");
            header += &format!("rename from {from}\nrename to {to}\n");
        }
        if change.keeps_content() {
            return header;
        }
        let ids = [change.old, change.new].map(|side| side.map(|file| file.oid.to_string()));
        // `git apply` refuses a binary patch with short ids.
        let digits = match self.body {
            Body::Lines { .. } => 7,
            Body::Binary => ids.iter().flatten().map(String::len).max().unwrap_or(0),
        };
        let [old, new] = ids.map(|id| format!("{:0<digits$.digits$}", id.unwrap_or_default()));
        header += &format!("index {old}..{new}{kept_mode}\n");
        if matches!(&self.body, Body::Lines { hunks, .. } if !hunks.is_empty()) {
            for (sign, label) in ["---", "+++"].into_iter().zip(change.labels()) {
                // The tab tells `patch` where a name with spaces ends.
                let end = if label.contains(' ') { "\t" } else { "" };
                header += &format!("{sign} {label}{end}\n");
            }
        }
        header
    }
}

/// Returns the bytes that a patch compares. An absent file is empty.
fn content(objects: &Objects, side: Option<TreeFile>) -> Result<Vec<u8>, RepoError> {
    match side {
        None => Ok(Vec::new()),
        Some(TreeFile { mode: GITLINK, oid }) => Ok(format!("Subproject commit {oid}\n").into()),
        Some(file) => objects.expect(file.oid, ObjectKind::Blob),
    }
}

/// Returns the content of a side. Returns `None` if it is binary or too large, unless `as_text`.
pub(super) fn text_of(
    objects: &Objects,
    side: Option<TreeFile>,
    as_text: bool,
) -> Result<Option<Vec<u8>>, RepoError> {
    let file = match side {
        Some(file) if file.is_regular() && !as_text => file,
        _ => return content(objects, side).map(Some),
    };
    if objects.size_of(file.oid)? > MAX_BYTES {
        return Ok(None);
    }
    let bytes = content(objects, side)?;
    Ok(if is_binary(&bytes) { None } else { Some(bytes) })
}

fn is_binary(bytes: &[u8]) -> bool {
    bytes.len() > SMALL_BYTES && !bytes.starts_with(b"#!") && looks_binary(bytes)
}

/// Returns whether a file has a NUL, and over a tenth of its bytes are not text.
///
/// Git needs only the NUL. Then one byte in a comment hides a program that still runs.
fn looks_binary(bytes: &[u8]) -> bool {
    if !bytes.contains(&0) {
        return false;
    }
    let is_control = |byte: &&u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    let controls = bytes.iter().filter(is_control).count();
    let invalid: usize = bytes.utf8_chunks().map(|chunk| chunk.invalid().len()).sum();
    controls + invalid > bytes.len() / 10
}

/// Compares two results of [`text_of`].
fn body(old: Option<&[u8]>, new: Option<&[u8]>) -> Result<Body, RepoError> {
    match (old, new) {
        (Some(old), Some(new)) => lines(old, new),
        _ => Ok(Body::Binary),
    }
}

fn lines(old: &[u8], new: &[u8]) -> Result<Body, RepoError> {
    let mut options = DiffOptions::new();
    options.force_text(true).indent_heuristic(true);
    let mut patch = compare(old, new, &mut options)?;
    let (_, added, removed) = patch.line_stats().map_err(cannot_compare)?;
    let hunks = printed_from(&mut patch, b"@@ ")?;
    Ok(Body::Lines {
        hunks,
        added,
        removed,
    })
}

fn binary_hunks(old: &[u8], new: &[u8]) -> Result<Vec<u8>, RepoError> {
    let mut options = DiffOptions::new();
    options.force_binary(true).show_binary(true);
    printed_from(&mut compare(old, new, &mut options)?, b"GIT binary patch")
}

/// Compares bytes without paths and without a repository, so libgit2 finds no attribute.
fn compare<'a>(
    old: &'a [u8],
    new: &'a [u8],
    options: &mut DiffOptions,
) -> Result<git2::Patch<'a>, RepoError> {
    git2::Patch::from_buffers(old, None, new, None, Some(options)).map_err(cannot_compare)
}

/// Prints a patch from the first line with this start. The header of libgit2 lacks names and modes.
fn printed_from(patch: &mut git2::Patch<'_>, start: &[u8]) -> Result<Vec<u8>, RepoError> {
    let printed = patch.to_buf().map_err(cannot_compare)?;
    let header = printed
        .split_inclusive(|byte| *byte == b'\n')
        .take_while(|line| !line.starts_with(start));
    let header_bytes: usize = header.map(<[u8]>::len).sum();
    Ok(printed.get(header_bytes..).unwrap_or_default().to_vec())
}

fn cannot_compare(error: git2::Error) -> RepoError {
    database("compare two files", &error)
}
