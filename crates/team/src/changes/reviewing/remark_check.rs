//! Finds the places of remarks in a change, so that no remark is signed which points at nothing.

use std::num::NonZeroU64;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::limits::TEXT_BYTES;
use git_quorum_repository::quote;
use git_quorum_repository::repo::objects::patch::{LineKind, NumberedFile, Pathspecs};
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::discussion::remark::{Lines, Place, Remark};
use crate::changes::discussion::remark_list::TypedRemark;
use crate::changes::reading::cited_lines::{SOURCE_CHARS, source_line};
use crate::changes::reading::diff::patch_of;
use crate::excerpt::start_of;
use crate::session::Session;
use crate::{Code, Error, Result};

/// How many files an error names that a path could mean.
const CANDIDATES_NAMED: usize = 4;

/// A remark whose place exists.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CheckedRemark {
    /// The place with its whole path, and the words.
    #[serde(flatten)]
    pub remark: Remark,
    /// The first and the last of its lines. Empty for a whole file.
    pub source: Vec<SourceLine>,
    /// The version that has the place.
    #[serde(skip)]
    pub proposal: EntryId,
    /// The text to sign.
    #[serde(skip)]
    pub text: String,
}

/// A line of a file.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SourceLine {
    /// Its number, from 1.
    pub line: u64,
    /// Its start, which is untrusted.
    pub text: String,
}

/// Checks remarks against one version of a change.
///
/// # Errors
/// [`Code::BadInput`] for the first remark that has no words, is too long, or points at nothing.
pub fn check_remarks(
    session: &Session,
    proposal: EntryId,
    remarks: &[TypedRemark],
) -> Result<Vec<CheckedRemark>> {
    if remarks.is_empty() {
        return Ok(Vec::new());
    }
    let change = ChangedFiles::of(session, proposal)?;
    let mut checked = Vec::new();
    for typed in remarks {
        checked.push(change.check(&typed.remark).map_err(|mut error| {
            error.message = format!("{}: {} Nothing was signed.", typed.origin, error.message);
            error
        })?);
    }
    Ok(checked)
}

/// The files of one version of a change.
pub struct ChangedFiles<'a> {
    session: &'a Session,
    id: EntryId,
    proposal: EntryId,
    /// `None` if the change deletes its ref.
    commit: Option<Oid>,
    files: Vec<NumberedFile>,
}

impl<'a> ChangedFiles<'a> {
    pub fn of(session: &'a Session, proposal: EntryId) -> Result<Self> {
        let view = session.view_without_rivals(proposal)?;
        Ok(Self {
            session,
            id: view.change_id,
            proposal,
            commit: view.to,
            files: patch_of(session, &view, None, Pathspecs::default())?.numbered(usize::MAX)?,
        })
    }

    /// Finds the place of a remark. Fails as [`check_remarks`] does.
    pub fn check(&self, typed: &Remark) -> Result<CheckedRemark> {
        if typed.words.trim().is_empty() {
            let hint = "say what is wrong with that place; after --at, give the text with -m";
            return Err(Error::new(Code::BadInput, "The remark has no text.").hint(hint));
        }
        let file = self.whole_path(&typed.place.file)?;
        let lines = typed.place.lines;
        let source = match lines {
            None => Vec::new(),
            Some(lines) if lines.last < lines.first => return Err(self.lacks(&file, lines)),
            Some(lines) if lines.are_removed => {
                let mut removed = self.removed_lines(&file, lines)?;
                removed.retain(|it| [lines.first.get(), lines.last.get()].contains(&it.line));
                removed
            }
            Some(lines) => self.ends_of_new_lines(&file, lines)?,
        };
        let remark = Remark {
            place: Place { file, lines },
            words: typed.words.clone(),
        };
        let text = remark.signed_text();
        if text.len() > TEXT_BYTES {
            let message = format!("With its place, a remark has at most {TEXT_BYTES} bytes.");
            return Err(Error::new(Code::BadInput, message).hint("shorten it, or split it"));
        }
        Ok(CheckedRemark {
            remark,
            source,
            proposal: self.proposal,
            text,
        })
    }

    /// Returns the path from the top of the repository that a member means.
    fn whole_path(&self, typed: &str) -> Result<String> {
        let slashed = typed.replace('\\', "/");
        let mut readings = vec![typed, &slashed];
        let prefixes = ["./", "a/", "b/"].iter();
        readings.extend(prefixes.filter_map(|it| slashed.strip_prefix(it)));
        let is_absolute = slashed.starts_with('/') || slashed.get(1..3) == Some(":/");
        if is_absolute {
            // She may have read the change in any checkout, so the longest end that fits counts.
            let slashes = slashed.match_indices('/');
            readings.extend(slashes.filter_map(|(index, _)| slashed.get(index + 1..)));
        }
        for reading in readings {
            if let Some(path) = self.existing(reading)? {
                return Ok(path);
            }
        }
        let end = format!("/{}", slashed.strip_prefix("./").unwrap_or(&slashed));
        let paths = self.files.iter().map(|it| it.stat.path.as_str());
        let candidates = Vec::from_iter(paths.filter(|it| it.ends_with(&end)));
        let name = quote::path_in_sentence(typed);
        let message = match candidates.as_slice() {
            [only] => return Ok((*only).to_owned()),
            [] => format!("Change {} has no file {name}.", self.id.short()),
            several => {
                let names = several.iter().map(|it| quote::path_in_sentence(it));
                format!(
                    "{name} can mean {}.",
                    quote::first_few(names, CANDIDATES_NAMED)
                )
            }
        };
        let hint = format!(
            "give the path as the patch prints it; to list the files: git quorum diff {} --stat",
            self.id.short()
        );
        Err(Error::new(Code::BadInput, message).hint(hint))
    }

    /// Returns the path of a file that the change has or removes. A renamed file gets its new path.
    fn existing(&self, path: &str) -> Result<Option<String>> {
        if self.file(path).is_some() {
            return Ok(Some(path.to_owned()));
        }
        let mut changed = self.files.iter().map(|it| &it.stat);
        if let Some(renamed) = changed.find(|it| it.renamed_from.as_deref() == Some(path)) {
            return Ok(Some(renamed.path.clone()));
        }
        let Some(commit) = self.commit else {
            return Ok(None);
        };
        let entry = self
            .session
            .loaded
            .objects()
            .entry_at(commit, path.as_bytes())?;
        Ok(entry
            .is_some_and(|it| it.is_regular())
            .then(|| path.to_owned()))
    }

    fn file(&self, path: &str) -> Option<&NumberedFile> {
        self.files.iter().find(|it| it.stat.path == path)
    }

    fn ends_of_new_lines(&self, file: &str, lines: Lines) -> Result<Vec<SourceLine>> {
        let mut numbers = vec![lines.first, lines.last];
        numbers.dedup();
        let mut ends = Vec::new();
        for number in numbers {
            let text = self.new_line(file, number)?;
            ends.push(SourceLine {
                line: number.get(),
                text: text.ok_or_else(|| self.lacks(file, lines))?,
            });
        }
        Ok(ends)
    }

    /// Asks the patch first, because it also has the lines of links and of very large files.
    fn new_line(&self, file: &str, number: NonZeroU64) -> Result<Option<String>> {
        let mut in_patch = self.file(file).into_iter().flat_map(|it| &it.lines);
        match in_patch.find(|it| it.kind.new_number() == Some(number.get())) {
            Some(line) => Ok(Some(start_of(line.text.trim_end(), SOURCE_CHARS))),
            None => source_line(self.session, self.commit, file, number),
        }
    }

    /// Returns the removed lines in a range. Both of its ends must be among them.
    fn removed_lines(&self, file: &str, lines: Lines) -> Result<Vec<SourceLine>> {
        let ends = [lines.first.get(), lines.last.get()];
        let mut removed = Vec::new();
        for line in self.file(file).into_iter().flat_map(|it| &it.lines) {
            if let LineKind::Removed { old } = line.kind
                && (lines.first.get()..=lines.last.get()).contains(&old)
            {
                let text = start_of(line.text.trim_end(), SOURCE_CHARS);
                removed.push(SourceLine { line: old, text });
            }
        }
        if !ends
            .iter()
            .all(|end| removed.iter().any(|it| it.line == *end))
        {
            return Err(self.lacks(file, lines));
        }
        Ok(removed)
    }

    fn lacks(&self, file: &str, lines: Lines) -> Error {
        let message = format!(
            "Change {} has no {lines} in {}.",
            self.id.short(),
            quote::path_in_sentence(file)
        );
        let hint = "give a line of the new file, or a removed line with a minus before its old \
                    number, as in FILE:-7; for the whole file, leave out the line";
        Error::new(Code::BadInput, message).hint(hint)
    }
}
