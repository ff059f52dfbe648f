//! The line that tells coding agents how changes get in.

use std::fs;
use std::path::Path;

use super::request::Site;
use crate::charter::RefName;
use crate::client::{Error, Note, Result};
use crate::id::Oid;
use crate::reader::read_bytes;
use crate::repo::{ObjectKind, Objects, Repo, TreeFile};

/// How the line begins, whatever the branch is called.
const START: &str = "Never push or merge to `";

/// What a text contains if it has the line, also in the owner's own words.
const COMMAND: &str = "git quorum propose --wait";

/// The file that agent programs read.
const AGENTS: &str = "AGENTS.md";

/// Claude Code prefers the second file if that exists.
const FILES: [&str; 2] = [AGENTS, "CLAUDE.md"];

/// Where the line went.
#[derive(Default)]
pub(super) struct Instructed {
    /// The names of the changed files.
    pub files: Vec<String>,
    /// Says that agents do not get the line.
    pub note: Option<Note>,
}

fn line(branch: &str) -> String {
    format!(
        "{START}{branch}`: commit on a branch, run `{COMMAND} -m TITLE`, and do what \
         its output says until the change has landed."
    )
}

fn is_ours(line: &[u8]) -> bool {
    let text = String::from_utf8_lossy(line);
    text.starts_with(START) && text.contains(COMMAND)
}

/// Returns the content of a plain file. `None` for anything else, because a link could lead out of
/// the working tree.
fn read(file: &Path) -> Result<Option<Vec<u8>>> {
    if file.is_symlink() || !file.is_file() {
        return Ok(None);
    }
    fs::read(file)
        .map(Some)
        .map_err(|error| Error::file(file, error))
}

/// Returns the content of a plain file or a link in a commit. `None` for anything else.
fn content(objects: &Objects, entry: Option<TreeFile>) -> Result<Option<Vec<u8>>> {
    match entry {
        Some(file) if file.is_regular() || file.is_link() => {
            Ok(Some(objects.expect(file.oid, ObjectKind::Blob)?))
        }
        _ => Ok(None),
    }
}

/// Commits the line under the person's name, to a branch of `bare` that is at `parent`. That happens
/// before the ledger exists, because afterwards these files need her approval.
pub(super) fn commit(
    site: &Site<'_>,
    bare: &Repo,
    branch: &str,
    parent: Oid,
) -> Result<Instructed> {
    let (short, objects) = (RefName::shorten(branch), bare.objects()?);
    let line = line(short);
    let mut trees = Vec::from_iter(site.repo.checked_out()?.into_values());
    trees.push(site.repo.work_dir().to_owned());
    // Git overwrites an ignored file when it checks out a commit that has the same path.
    let hers = trees
        .iter()
        .map(|tree| tree.join(AGENTS))
        .find(|it| it.symlink_metadata().is_ok());
    let mut changed = Vec::new();
    for name in FILES {
        let old = match objects.entry_at(parent, name.as_bytes())? {
            None if name == AGENTS && hers.is_none() => Some(Vec::new()),
            entry => content(&objects, entry.filter(|it| it.is_regular()))?,
        };
        if let Some(new) = old.and_then(|old| with_line(&old, &line)) {
            changed.push((name, new));
        }
    }
    if !changed.is_empty() {
        let name = site.repo.config("user.name")?;
        let email = site.repo.config("user.email")?.unwrap_or_default();
        let identity = (name.as_deref().unwrap_or("owner"), email.as_str());
        let message = "Tell coding agents how to propose a change";
        bare.commit_files((branch, parent), &changed, message, identity)?;
    }
    let commit = bare.read(branch)?.unwrap_or(parent);
    let (seen, why) = match (objects.entry_at(commit, AGENTS.as_bytes())?, hers) {
        (None, Some(file)) => {
            let text = file.is_file().then(|| read_bytes(&file, 1 << 20));
            (
                text.and_then(|it| it.ok()),
                format!("{short} does not track it"),
            )
        }
        (mut entry, _) => {
            if entry.is_some_and(TreeFile::is_link) {
                let target = content(&objects, entry)?.unwrap_or_default();
                entry = objects.entry_at(commit, target.strip_prefix(b"./").unwrap_or(&target))?;
            }
            (
                content(&objects, entry)?,
                "it is not a plain text file".to_owned(),
            )
        }
    };
    let has_line = seen.is_some_and(|it| String::from_utf8_lossy(&it).contains(COMMAND));
    let missing = format!(
        "{AGENTS} was left as it is, because {why}. Add this line where your agents read it: {line}"
    );
    Ok(Instructed {
        files: changed.iter().map(|(name, _)| (*name).to_owned()).collect(),
        note: (!has_line).then_some(Note::Install(missing)),
    })
}

/// Returns a text with the line as its last paragraph. `None` if it needs none, is UTF-16, or is
/// a pointer of Git LFS.
fn with_line(old: &[u8], line: &str) -> Option<Vec<u8>> {
    let text = String::from_utf8_lossy(old);
    let is_no_text = old.contains(&0) || text.starts_with("version https://git-lfs");
    if text.contains(COMMAND) || text.contains("@AGENTS.md") || is_no_text {
        return None;
    }
    let end = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let gap = match old.last() {
        None => 0,
        Some(b'\n') => 1,
        Some(_) => 2,
    };
    Some([old, format!("{}{line}{end}", end.repeat(gap)).as_bytes()].concat())
}

/// Removes the line from a working tree. Returns the names of the changed files.
pub(super) fn remove(work_tree: &Path) -> Result<Vec<String>> {
    let mut changed = Vec::new();
    for name in FILES {
        let file = work_tree.join(name);
        let Some(new) = read(&file)?.and_then(|old| without_line(&old)) else {
            continue;
        };
        let written = if new.is_empty() {
            fs::remove_file(&file)
        } else {
            fs::write(&file, new)
        };
        written.map_err(|error| Error::file(&file, error))?;
        changed.push(name.to_owned());
    }
    Ok(changed)
}

fn without_line(old: &[u8]) -> Option<Vec<u8>> {
    let mut lines = Vec::from_iter(old.split_inclusive(|byte| *byte == b'\n'));
    let index = lines.iter().position(|line| is_ours(line))?;
    lines.remove(index);
    if index == lines.len() {
        lines.pop_if(|last| last.trim_ascii().is_empty());
    }
    Some(lines.concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_is_added_once_and_removed_without_a_trace() {
        let line = line("main");
        for old in [
            &b""[..],
            b"# Notes\n",
            b"\xef\xbb\xbfa\r\nb\r\n",
            b"caf\xe9\n",
        ] {
            let new = with_line(old, &line).unwrap();
            assert_eq!(new.ends_with(b"\r\n"), old.ends_with(b"\r\n"));
            assert_eq!(with_line(&new, &line), None);
            assert_eq!(without_line(&new).unwrap(), old);
        }
        assert!(
            with_line(b"no end", &line)
                .unwrap()
                .starts_with(b"no end\n\nNever")
        );
        assert_eq!(with_line(b"\xff\xfea\0", &line), None);
    }
}
