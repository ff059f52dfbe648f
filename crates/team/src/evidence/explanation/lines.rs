//! Finds the commits that last changed the lines of a file.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use git_quorum_audit::RefHistory;
use git_quorum_audit::account::Row;
use git_quorum_core::id::Oid;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{BlamedLine, FileLines, LineMap};

use super::model::{LineRange, Source};
use crate::evidence::records::defects::{KnownDefect, LineNow};
use crate::session::Session;
use crate::{Code, Error, Result, SHOWN};

/// A line with the commit that last changed it, and with the commit that wrote it.
pub(super) type Blamed = (BlamedLine, BlamedLine);

/// Lines of a file in one value of a ref.
pub(super) struct Lines<'a> {
    session: &'a Session,
    value: Oid,
    pub path: &'a str,
    pub is_whole_file: bool,
    /// Maps a line's number in the value to the number that was asked about.
    wanted: BTreeMap<usize, usize>,
    /// What was asked about, and the value lacks.
    lacking: Option<Source>,
}

impl<'a> Lines<'a> {
    /// Line numbers are those of the file that is checked out here. Without such a file or such
    /// lines in it, and without line numbers, the file of the protected ref is meant.
    pub(crate) fn new(
        session: &'a Session,
        value: Oid,
        path: &'a str,
        ranges: &[LineRange],
    ) -> Result<Self> {
        let mut lines = Self {
            session,
            value,
            path,
            is_whole_file: ranges.is_empty(),
            wanted: BTreeMap::new(),
            lacking: None,
        };
        let name = quote::path(path);
        let count = match session.loaded.objects().file_lines(value, path)? {
            FileLines::Lines(count) => count,
            FileLines::Missing => {
                lines.lacking = Some(Source::default());
                0
            }
            FileLines::NotText => {
                let message =
                    format!("{name} is binary or very large, so it has no lines to explain.");
                let next =
                    Hint::after("name the commit that changed it last", "git log -1 -- PATH");
                return Err(Error::new(Code::NotText, message).hint(next));
            }
        };
        if lines.is_whole_file {
            lines.wanted.extend((1..=count).map(|line| (line, line)));
            return Ok(lines);
        }
        let here = match session.repo.lines_here(value, path)? {
            None if ranges.iter().any(|it| it.last > count) => {
                let message = match lines.lacking {
                    Some(_) => format!(
                        "Neither this working tree nor the protected ref has a file {name}."
                    ),
                    None => format!("{name} has {count} lines in the protected ref."),
                };
                return Err(Error::new(Code::NotFound, message));
            }
            Some(here) if !ends_before(&here, count, ranges) => here,
            _ => LineMap::default(),
        };
        // A range can be huge, so the file's length limits the work.
        let asked = ranges
            .iter()
            .flat_map(|it| (it.first..=it.last).take(count.saturating_add(SHOWN)));
        for line in BTreeSet::from_iter(asked) {
            if let Some(number) = here.in_commit(line)
                && number <= count
            {
                lines.wanted.insert(number, line);
            } else {
                lines.lacking.get_or_insert_default().push_line(line);
            }
        }
        Ok(lines)
    }

    /// Returns whether a whole file was asked about, and has other lines in the working tree.
    pub(crate) fn differs_here(&self) -> Result<bool> {
        if !self.is_whole_file || self.lacking.is_some() {
            return Ok(false);
        }
        let here = self.session.repo.lines_here(self.value, self.path)?;
        Ok(here.is_some_and(|it| it != LineMap::default()))
    }

    fn bounds(&self) -> Option<(usize, usize)> {
        Some((
            *self.wanted.keys().next()?,
            *self.wanted.keys().next_back()?,
        ))
    }

    /// Returns each wanted line with the commit that last changed it, and with its origin.
    pub(crate) fn blame(&self, history: &mut RefHistory<'_>) -> Result<Vec<Blamed>> {
        let Some((first, last)) = self.bounds() else {
            return Ok(Vec::new());
        };
        let repo = &self.session.repo;
        let blame = || repo.last_changes(self.value, self.path, first, last);
        let mut lines = read_ahead_during(history, blame)?;
        lines.retain(|(line, _)| self.wanted.contains_key(&line.number));
        Ok(lines)
    }

    /// Returns the commits of the lines, and then those that changed the file without leaving one.
    /// `returned` has the moves that take the place of the commits of some lines.
    pub(crate) fn sources(
        &self,
        blamed: Vec<Blamed>,
        returned: &BTreeMap<usize, Row>,
    ) -> Result<Vec<Source>> {
        let Self {
            session,
            value,
            path,
            ..
        } = *self;
        let repo = &session.repo;
        let mut found = Vec::new();
        for (line, origin) in blamed {
            let row = returned.get(&line.number);
            self.add_line(&mut found, (line, origin), row);
        }
        let mut others = Vec::new();
        if self.is_whole_file && self.lacking.is_none() {
            others.extend(repo.last_change_of_path(value, path)?);
        }
        if found.iter().any(|it| it.moved_from.is_some()) {
            others.extend(repo.changes_of_path(value, path, None)?.pop());
        }
        for commit in others.into_iter().map(Some) {
            if found.iter().all(|it| it.commit != commit) {
                found.push(Source::of(commit));
            }
        }
        found.extend(self.lacking.clone());
        Ok(found)
    }

    fn add_line(&self, sources: &mut Vec<Source>, (line, origin): Blamed, returned: Option<&Row>) {
        let Some(asked) = self.wanted.get(&line.number) else {
            return;
        };
        let key = (
            Some(returned.map_or(line.commit, |it| it.commit)),
            returned.is_some(),
        );
        if sources.iter().all(|it| (it.commit, it.is_return) != key) {
            sources.push(Source {
                text: Some(line.text),
                moved_from: (line.path != self.path && returned.is_none()).then_some(line.path),
                row: returned.cloned(),
                is_return: returned.is_some(),
                ..Source::of(key.0)
            });
        }
        for source in sources
            .iter_mut()
            .filter(|it| (it.commit, it.is_return) == key)
        {
            source.push_line(*asked);
            if source.is_return || origin.commit != line.commit {
                source.earlier.insert(origin.commit, origin.path.clone());
            }
        }
    }

    /// Pairs each source that `blame.ignoreRevsFile` lists with the earlier commits of its lines.
    pub(crate) fn ignored_commits(&self, sources: &[Source]) -> Option<BTreeSet<(Oid, Oid)>> {
        // A failure only omits a note. A global setting often names a file that this project lacks.
        let repo = &self.session.repo;
        if repo.config_all("blame.ignoreRevsFile").ok()?.is_empty() {
            return None;
        }
        let (first, last) = self.bounds()?;
        let blamed = repo
            .blame_past_ignored(self.value, self.path, first, last)
            .ok()?;
        let pairs = blamed.iter().filter_map(|line| {
            let asked = self.wanted.get(&line.number)?;
            let source = sources.iter().find(|it| {
                it.lines
                    .iter()
                    .any(|it| (it.first..=it.last).contains(asked))
            })?;
            let is_known =
                source.commit == Some(line.commit) || source.earlier.contains_key(&line.commit);
            (!is_known).then_some((source.commit?, line.commit))
        });
        Some(pairs.collect())
    }

    /// Returns the defects that are now at these lines, and those about the file as a whole.
    pub(crate) fn defects_among(&self, defects: Vec<KnownDefect>) -> Result<Vec<KnownDefect>> {
        let mut found = Vec::new();
        for mut defect in defects {
            defect.now = defect.line_in(self.session.loaded.objects(), self.value, self.path)?;
            let is_shown = match defect.now {
                LineNow::Present { line } => self.wanted.contains_key(&line),
                LineNow::Changed => self.is_whole_file && defect.finding.file == self.path,
                LineNow::Unknown => true,
            };
            if is_shown {
                found.push(defect);
            }
        }
        Ok(found)
    }
}

/// Returns whether the checked-out file ends before all ranges, as it may in a checkout that is behind.
/// `count` is the number of lines in the protected ref.
fn ends_before(here: &LineMap, count: usize, ranges: &[LineRange]) -> bool {
    ranges
        .iter()
        .all(|it| here.in_commit(it.first).is_some_and(|line| line > count))
}

/// Runs `git blame`, and reads the history of decisions meanwhile. A slow blame means old lines,
/// and old lines need more of the history.
fn read_ahead_during<T>(history: &mut RefHistory<'_>, blame: impl FnOnce() -> T) -> T {
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let reader = scope.spawn(|| history.read_ahead(|| is_done.load(Relaxed)));
        let blamed = blame();
        is_done.store(true, Relaxed);
        // A damaged snapshot unwinds the stack with a value that the caller has to see.
        reader.join().unwrap_or_else(|cause| resume_unwind(cause));
        blamed
    })
}
