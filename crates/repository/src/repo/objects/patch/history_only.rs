//! Finds what the commits of a change add, and its result lacks (`ledger-spec/view.md`, "What enters
//! only the history"). No patch has these lines, but every clone gets them.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt;

use git_quorum_core::id::Oid;
use schemars::JsonSchema;
use serde::Serialize;

use super::escape::quoted_path;
use super::file::text_of;
use super::revision::Span;
use crate::repo::{Objects, RepoError, TreeFile};

/// What reading a file counts beside its bytes.
const BYTES_OF_A_FILE: u64 = 4 << 10;

/// How much of a history is read, and how much of it is quoted.
#[derive(Debug, Clone, Copy)]
pub struct HistoryLimits {
    /// How many changed paths are looked at, in all commits together.
    pub paths: usize,
    pub read_bytes: u64,
    pub lines_of_a_file: usize,
    pub quoted_bytes: usize,
}

impl HistoryLimits {
    /// For a view that a reader can ask for in full.
    pub const SHORT: Self = Self {
        paths: 100_000,
        read_bytes: 16 << 20,
        lines_of_a_file: 3,
        quoted_bytes: 1500,
    };

    pub const NONE: Self = Self {
        paths: usize::MAX,
        read_bytes: u64::MAX,
        lines_of_a_file: usize::MAX,
        quoted_bytes: usize::MAX,
    };
}

/// What the commits of a change add, and its result lacks.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct HistoryOnly {
    /// The files, by their paths.
    pub files: Vec<HistoryFile>,
    /// How many commits were not looked at, because the others change too many files.
    pub unread_commits: usize,
}

/// A path at which commits add something that the result lacks.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct HistoryFile {
    /// The path.
    pub path: String,
    /// A commit that has some of it.
    pub commit: Oid,
    /// The first of the lines, each once.
    pub lines: Vec<String>,
    /// How many further lines there are.
    pub more: usize,
    /// Whether some content is binary, or too large to compare.
    pub is_unread: bool,
    /// The path, quoted. Keeps bytes that are not UTF-8.
    #[serde(skip)]
    pub label: String,
}

impl HistoryOnly {
    pub fn is_empty(&self) -> bool {
        self.files.is_empty() && self.unread_commits == 0
    }

    /// Returns whether wider limits could show more.
    pub fn is_cut(&self) -> bool {
        self.unread_commits > 0 || self.files.iter().any(|it| it.more > 0 || it.is_unread)
    }
}

/// Names the file, and says what its lines leave out.
impl fmt::Display for HistoryFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.lines.len() + self.more;
        write!(f, "{} (+{count}", self.label)?;
        if self.more > 0 {
            write!(f, ", {} not shown", self.more)?;
        }
        if self.is_unread {
            write!(f, ", and binary or large content")?;
        }
        write!(f, ") in commit {}", self.commit.short())
    }
}

/// The contents that one path has in and before some commits.
#[derive(Default)]
struct Contents {
    /// Those that differ from all parents of their commit, each with that commit.
    made: Vec<(Oid, TreeFile)>,
    /// Those of the parents of such commits.
    before: Vec<TreeFile>,
}

impl Objects {
    /// Returns what `commits` add, and what neither side of their change has at the same path. Their
    /// order does not matter, because authors choose the dates by which it is found.
    ///
    /// # Errors
    /// If an object cannot be read, or a commit exceeds the limits of a change.
    pub fn history_only(
        &self,
        commits: &[Oid],
        change: Span,
        limits: HistoryLimits,
    ) -> Result<HistoryOnly, RepoError> {
        let mut reader = Reader {
            objects: self,
            left: limits,
        };
        let mut history = HistoryOnly::default();
        let mut paths = BTreeMap::new();
        let last = change.to.map(|it| self.peel(it)).transpose()?;
        for &commit in commits.iter().filter(|it| Some(**it) != last) {
            if !reader.collect(commit, &mut paths)? {
                history.unread_commits += 1;
            }
        }
        if paths.is_empty() {
            return Ok(history);
        }
        let changed = self.changed_files(change.from, change.to)?;
        let changed = BTreeMap::from_iter(changed.iter().map(|it| (&it.path, [it.old, it.new])));
        for (path, contents) in paths {
            let sides = match changed.get(&path) {
                Some(sides) => *sides,
                None => [reader.file_at(change.to, &path)?, None],
            };
            history
                .files
                .extend(reader.compare(&path, contents, sides)?);
        }
        Ok(history)
    }
}

struct Reader<'a> {
    objects: &'a Objects,
    /// What is left of the limits.
    left: HistoryLimits,
}

impl Reader<'_> {
    /// Notes the files of a commit that none of its parents has. Returns `false` beyond the limit.
    fn collect(
        &mut self,
        commit: Oid,
        paths: &mut BTreeMap<Vec<u8>, Contents>,
    ) -> Result<bool, RepoError> {
        let mut parents = Vec::from_iter(self.objects.parents(commit)?.into_iter().map(Some));
        if parents.is_empty() {
            parents.push(None);
        }
        let mut differences: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for &parent in &parents {
            if self.left.paths == 0 {
                return Ok(false);
            }
            let files = self.objects.changed_files(parent, Some(commit))?;
            self.left.paths = self.left.paths.saturating_sub(files.len().max(1));
            for file in files {
                if let Some(new) = file.new
                    && file.old.is_none_or(|old| old.oid != new.oid)
                {
                    differences
                        .entry(file.path)
                        .or_default()
                        .push((file.old, new));
                }
            }
        }
        for (path, sides) in differences {
            if sides.len() == parents.len() {
                let contents = paths.entry(path).or_default();
                contents
                    .made
                    .extend(sides.first().map(|(_, new)| (commit, *new)));
                contents
                    .before
                    .extend(sides.iter().filter_map(|(old, _)| *old));
            }
        }
        Ok(true)
    }

    /// Returns `None` also beyond the limit, where nothing is compared.
    fn file_at(&mut self, commit: Option<Oid>, path: &[u8]) -> Result<Option<TreeFile>, RepoError> {
        match commit {
            Some(commit) if self.pay(BYTES_OF_A_FILE) => {
                let entry = self.objects.entry_at(commit, path)?;
                Ok(entry.filter(|it| !it.is_directory()))
            }
            _ => Ok(None),
        }
    }

    /// Returns `None` if the two `sides` of the change and the older history have all that was made.
    fn compare(
        &mut self,
        path: &[u8],
        mut contents: Contents,
        sides: [Option<TreeFile>; 2],
    ) -> Result<Option<HistoryFile>, RepoError> {
        let mut known = Vec::from_iter(sides.into_iter().flatten());
        let is_passing = known.is_empty();
        let mut distinct = BTreeSet::from_iter(known.iter().map(|it| it.oid));
        contents.made.retain(|(_, file)| distinct.insert(file.oid));
        let Some(&(first, _)) = contents.made.first() else {
            return Ok(None);
        };
        // What a parent has, and none of the commits has made, is older than they are.
        contents.before.retain(|file| distinct.insert(file.oid));
        known.extend(contents.before);
        let mut seen = HashSet::new();
        for file in known {
            seen.extend(lines_of(&self.text(file)?.unwrap_or_default()).map(<[u8]>::to_vec));
        }

        let mut found = HistoryFile {
            path: String::from_utf8_lossy(path).into_owned(),
            commit: first,
            lines: Vec::new(),
            more: 0,
            is_unread: false,
            label: quoted_path("", path),
        };
        let mut has_news = false;
        for (commit, file) in contents.made {
            let text = self.text(file)?;
            let mut is_new = text.is_none();
            found.is_unread |= is_new;
            for line in lines_of(&text.unwrap_or_default()) {
                if seen.insert(line.to_vec()) {
                    is_new = true;
                    self.quote(line, &mut found);
                }
            }
            if is_new && !has_news {
                has_news = true;
                found.commit = commit;
            }
        }
        Ok((has_news || is_passing).then_some(found))
    }

    /// Returns `None` for a binary file, and beyond the limit.
    fn text(&mut self, file: TreeFile) -> Result<Option<Vec<u8>>, RepoError> {
        let size = if file.is_submodule() {
            0
        } else {
            self.objects.size_of(file.oid)?
        };
        if !self.pay(size.saturating_add(BYTES_OF_A_FILE)) {
            return Ok(None);
        }
        text_of(self.objects, Some(file), false)
    }

    fn pay(&mut self, bytes: u64) -> bool {
        let left = self.left.read_bytes.checked_sub(bytes);
        self.left.read_bytes = left.unwrap_or(self.left.read_bytes);
        left.is_some()
    }

    fn quote(&mut self, line: &[u8], file: &mut HistoryFile) {
        // The line break counts too, so that empty lines have a price.
        let room = self.left.quoted_bytes.checked_sub(line.len() + 1);
        match room {
            Some(room) if file.lines.len() < self.left.lines_of_a_file => {
                self.left.quoted_bytes = room;
                file.lines.push(match str::from_utf8(line) {
                    Ok(text) => text.to_owned(),
                    Err(_) => line.escape_ascii().to_string(),
                });
            }
            _ => file.more += 1,
        }
    }
}

fn lines_of(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    let lines = text.split_inclusive(|byte| *byte == b'\n');
    lines.map(|line| line.strip_suffix(b"\n").unwrap_or(line))
}
