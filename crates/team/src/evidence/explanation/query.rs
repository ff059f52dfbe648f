//! Reads what the caller asks about, as editors, compilers and `why` itself print it.

use std::path::Path;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{FileLines, Repo, TreeFile};

use super::model::{LineRange, PathKind, Why};
use crate::session::Session;
use crate::session::ref_choice::choose_ref;
use crate::{Code, Error, Result};

/// What can stand between a path and its lines.
const SEPARATORS: [&str; 4] = [":", "#L", "(", ", line "];

pub(super) enum Query {
    Commit(Oid),
    /// A protected tag, with its value.
    Tag(RefName, Oid),
    /// A file, and the lines that were named.
    File(String, Vec<LineRange>),
    /// A path without lines, and the commit that changed it last.
    Path(String, PathKind, Oid),
}

/// Interprets the request: as lines of a file, a file, a protected tag, or a commit. A path can
/// contain any separator, so a file that exists takes precedence.
pub(super) fn parse_query(session: &Session, request: &Why, value: Oid) -> Result<Query> {
    let repo = &session.repo;
    let asked = request.asked.as_str();
    let mut readings = Vec::new();
    for (path, lines) in locations(asked).into_iter().chain([(asked, Vec::new())]) {
        readings.push((in_tree(repo, &request.directory, path)?, lines));
    }
    for (path, lines) in &readings {
        let is_here = !repo.is_bare() && repo.work_dir().join(path).is_file();
        let content = session.loaded.objects().file_lines(value, path)?;
        if content == FileLines::NotText
            && lines.is_empty()
            && let Some(commit) = repo.last_change_of_path(value, path)?
        {
            return Ok(Query::Path(path.clone(), PathKind::Binary, commit));
        }
        if content == FileLines::Missing
            && let Some(submodule) = submodule_with(session, value, path)?
            && let Some(commit) = repo.last_change_of_path(value, submodule)?
        {
            return Ok(Query::Path(
                submodule.to_owned(),
                PathKind::Submodule,
                commit,
            ));
        }
        if is_here || content != FileLines::Missing {
            return file_query(path, lines);
        }
    }
    if let Some((path, lines)) = readings.iter().rfind(|(_, lines)| !lines.is_empty()) {
        return match without_file(session, value, path)? {
            Some(query) => Ok(query),
            None => file_query(path, lines),
        };
    }
    if request.name.is_none()
        && let Ok(name) = choose_ref(session, Some(asked))
        && name.as_str().starts_with("refs/tags/")
        && let Some(value) = session.ref_value(name.as_str())?
    {
        return Ok(Query::Tag(name, value));
    }
    if let Some(commit) = repo.resolve(asked)? {
        return Ok(Query::Commit(commit));
    }
    let path = in_tree(repo, &request.directory, asked)?;
    without_file(session, value, &path)?.ok_or_else(|| {
        if !repo.is_bare() && repo.work_dir().join(&path).is_dir() {
            let message = format!(
                "{} is a directory that the protected ref has never had.",
                quote::path(&path)
            );
            let next = "ask about a file in it, or name another ref with --ref".to_owned();
            return Error::new(Code::NotFound, message).hint(next);
        }
        let message = format!("No file, commit or proposal here is called {asked:?}.");
        Error::new(Code::NotFound, message)
    })
}

/// Returns the submodule of a value that is at a path, or above it.
fn submodule_with<'a>(session: &Session, value: Oid, path: &'a str) -> Result<Option<&'a str>> {
    let directories = path
        .match_indices('/')
        .filter_map(|(end, _)| path.get(..end));
    for candidate in directories.chain([path]) {
        let entry = session
            .loaded
            .objects()
            .entry_at(value, candidate.as_bytes())?;
        if entry.is_some_and(TreeFile::is_submodule) {
            return Ok(Some(candidate));
        }
    }
    Ok(None)
}

/// Interprets a path at which a value has no file. Returns `None` if it never had anything there.
fn without_file(session: &Session, value: Oid, path: &str) -> Result<Option<Query>> {
    if path.is_empty() {
        return Ok(Some(Query::Path(
            ".".to_owned(),
            PathKind::Directory,
            session.loaded.objects().peel(value)?,
        )));
    }
    let Some(commit) = session.repo.last_change_of_path(value, path)? else {
        return Ok(None);
    };
    let kind = match session.loaded.objects().entry_at(value, path.as_bytes())? {
        Some(_) => PathKind::Directory,
        None => PathKind::Deleted,
    };
    Ok(Some(Query::Path(path.to_owned(), kind, commit)))
}

fn file_query(path: &str, lines: &[LineRange]) -> Result<Query> {
    if let Some(LineRange { first, last }) =
        lines.iter().find(|it| it.first == 0 || it.last < it.first)
    {
        let message = format!(
            "{first},{last} is not a range of lines: lines count from 1, and the lower comes first."
        );
        let next = "write it as src/main.rs:12 or src/main.rs:12,20".to_owned();
        return Err(Error::new(Code::Usage, message).hint(next));
    }
    Ok(Query::File(path.to_owned(), lines.to_vec()))
}

/// Returns each way to read a text as a path with lines, the longest path first.
fn locations(text: &str) -> Vec<(&str, Vec<LineRange>)> {
    let mut found = Vec::new();
    for (index, _) in text.char_indices().rev().filter(|(index, _)| *index > 0) {
        let (path, rest) = text.split_at(index);
        for separator in SEPARATORS {
            let Some(rest) = rest.strip_prefix(separator) else {
                continue;
            };
            // What follows the lines is a column or a message.
            let (path, ends): (&str, &[char]) = match separator {
                "(" => (path, &[',', ')']),
                ", line " => (path.trim_start().trim_start_matches("File "), &[',']),
                _ => (path, &[':']),
            };
            let lines = rest.split(ends).next().unwrap_or_default();
            let ranges: Option<Vec<_>> = lines.trim_end().split(", ").map(range).collect();
            found.extend(ranges.map(|it| (path, it)));
        }
    }
    found
}

fn range(text: &str) -> Option<LineRange> {
    let (first, last) = text.split_once([',', '-']).unwrap_or((text, text));
    Some(LineRange {
        first: first.parse().ok()?,
        last: last.trim_start_matches('L').parse().ok()?,
    })
}

/// Returns the path from the top directory of the working tree.
fn in_tree(repo: &Repo, directory: &str, typed: &str) -> Result<String> {
    let path = quote::unquoted_path(typed);
    let found = if path.starts_with('/') {
        below(repo.work_dir(), Path::new(&path)).and_then(|it| joined("", it))
    } else {
        joined(directory, &path)
    };
    found.ok_or_else(|| {
        let message = format!("{} is outside this working tree.", quote::path(&path));
        let next = "run the command in the working tree that has the file".to_owned();
        Error::new(Code::Usage, message).hint(next)
    })
}

/// Returns the rest of an absolute path after `top`. Either can lead through symbolic links.
fn below<'a>(top: &Path, path: &'a Path) -> Option<&'a str> {
    let top = top.canonicalize().ok()?;
    let same = path
        .ancestors()
        .find(|it| it.canonicalize().is_ok_and(|it| it == top))?;
    path.strip_prefix(same).ok()?.to_str()
}

/// Returns `None` if the path leaves the working tree.
fn joined(directory: &str, path: &str) -> Option<String> {
    let mut names = Vec::new();
    for name in directory.split('/').chain(path.split('/')) {
        match name {
            "" | "." => {}
            ".." => {
                names.pop()?;
            }
            name => names.push(name),
        }
    }
    Some(names.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_split_from_the_path() {
        for (text, path, lines) in [
            ("src/a.rs:12", "src/a.rs", &[(12, 12)][..]),
            ("a:b:3,5", "a:b", &[(3, 5)]),
            ("a:3:7: error: no", "a", &[(3, 3)]),
            ("a:1-3, 7", "a", &[(1, 3), (7, 7)]),
            ("a#L2-L4", "a", &[(2, 4)]),
            ("a.ts(9,2): error", "a.ts", &[(9, 9)]),
            ("  File \"a.py\", line 4, in f", "\"a.py\"", &[(4, 4)]),
        ] {
            let ranges = lines
                .iter()
                .map(|&(first, last)| LineRange { first, last })
                .collect();
            assert_eq!(locations(text).pop(), Some((path, ranges)));
        }
        for text in ["src/a.rs", "a:", ":3", "HEAD:a", "a:3,", "a:-1"] {
            assert_eq!(locations(text), [], "{text}");
        }
        for text in ["a:0", "a:5,3"] {
            assert_eq!(
                file_query("a", &locations(text)[0].1).err().unwrap().code,
                Code::Usage
            );
        }
    }

    #[test]
    fn a_path_is_read_in_the_directory_of_the_caller() {
        assert_eq!(joined("", "./a//b").unwrap(), "a/b");
        assert_eq!(joined("src/cli", "../lib.rs").unwrap(), "src/lib.rs");
        assert_eq!(joined("src", "../../a"), None);
    }
}
