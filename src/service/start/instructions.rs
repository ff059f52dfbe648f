//! The line that tells coding agents how changes get in.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use super::links::{Way, follow};
use super::request::Site;
use crate::charter::RefName;
use crate::client::{Error, Note, Result};
use crate::id::Oid;
use crate::quote;
use crate::reader::read_bytes;
use crate::repo::{ObjectKind, Objects};

/// How the line begins, whatever the branch is called.
const START: &str = "Never push or merge to `";

/// What a text contains if it has the line, also in the owner's own words.
const COMMAND: &str = "git quorum propose --wait";

/// The file that agent programs read.
const AGENTS: &str = "AGENTS.md";

/// Claude Code reads no `AGENTS.md` beside one of these files. Only the last is never committed.
const CLAUDE: [&str; 3] = ["CLAUDE.md", ".claude/CLAUDE.md", "CLAUDE.local.md"];

/// The files that get the line.
const FILES: [&str; 3] = [AGENTS, CLAUDE[0], CLAUDE[1]];

/// Where the line went.
#[derive(Default)]
pub(super) struct Instructed {
    /// The paths of the changed files.
    pub files: Vec<String>,
    /// Say which agents do not get the line.
    pub notes: Vec<Note>,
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

/// Returns whether a text has the line, or makes Claude Code read it.
fn has_line(text: &[u8]) -> bool {
    let text = String::from_utf8_lossy(text);
    text.contains(COMMAND) || text.contains("@AGENTS.md") || text.contains("@../AGENTS.md")
}

/// Returns the plain file of a commit that a name leads to, with its content.
fn committed(objects: &Objects, commit: Oid, name: &str) -> Result<Option<(String, Vec<u8>)>> {
    let Some(Way { end, .. }) = follow(objects, commit, name)? else {
        return Ok(None);
    };
    match objects.entry_at(commit, end.as_bytes())? {
        Some(file) if file.is_regular() => {
            Ok(Some((end, objects.expect(file.oid, ObjectKind::Blob)?)))
        }
        _ => Ok(None),
    }
}

/// Stores a commit that adds the line to `parent`, as the owner's own `git commit` would. No ref
/// moves. The ledger begins with that commit, because afterwards these files need her approval.
pub(super) fn commit(site: &Site<'_>, branch: &str, parent: Oid) -> Result<(Oid, Instructed)> {
    let (line, objects) = (line(RefName::shorten(branch)), site.repo.objects()?);
    let mut trees = Vec::from_iter(site.repo.checked_out()?.into_values());
    trees.push(site.repo.work_dir().to_owned());
    let mut changed = BTreeMap::new();
    for name in FILES {
        if let Some((path, old)) = committed(&objects, parent, name)? {
            changed.extend(with_line(&old, &line).map(|new| (path, new)));
        }
    }
    // Git overwrites an ignored file when it checks out a commit that has the same path.
    let is_hers = trees
        .iter()
        .any(|it| it.join(AGENTS).symlink_metadata().is_ok());
    if !is_hers && objects.entry_at(parent, AGENTS.as_bytes())?.is_none() {
        changed.extend(with_line(b"", &line).map(|new| (AGENTS.to_owned(), new)));
    }
    let mut commit = parent;
    if !changed.is_empty() {
        let message = "Tell coding agents how to propose a change";
        commit = site.repo.commit_files(parent, &changed, message)?;
    }
    let mut notes = Vec::new();
    for problem in problems(site, &objects, commit)? {
        notes.push(Note::Install(format!(
            "{problem}. Add this line where your agents read it: {line}"
        )));
    }
    if site.repo.is_on("commit.gpgSign")? {
        let warning = "The panel cannot sign the commits that it squashes or rebases. A forge that \
                       requires signed commits refuses them.";
        notes.push(Note::Install(warning.to_owned()));
    }
    let files = changed.into_keys().collect();
    Ok((commit, Instructed { files, notes }))
}

/// Says which agents will not read the line, once the clone has a commit.
fn problems(site: &Site<'_>, objects: &Objects, commit: Oid) -> Result<Vec<String>> {
    let mut texts = BTreeMap::new();
    let top = site.repo.work_dir();
    for name in [AGENTS].iter().chain(&CLAUDE) {
        let file = top.join(name);
        match committed(objects, commit, name)? {
            Some((_, text)) => texts.insert(file, text),
            // A file that cannot be read has no line for an agent either.
            None if file.is_file() => {
                let text = read_bytes(&file, 1 << 20).unwrap_or_default();
                texts.insert(file, text)
            }
            None => None,
        };
    }
    let mut problems = Vec::new();
    if !texts
        .remove(&top.join(AGENTS))
        .is_some_and(|it| has_line(&it))
    {
        problems.push(format!(
            "{AGENTS} was left as it is, because it is no committed text file"
        ));
    }
    let mut above = top.ancestors().skip(1).map(|it| it.join(CLAUDE[0]));
    let preferred = texts
        .keys()
        .next()
        .cloned()
        .or(above.find(|it| it.is_file()));
    if let Some(file) = preferred
        && !texts.values().any(|it| has_line(it))
    {
        let file = quote::path(file);
        problems.push(format!("Claude Code reads no {AGENTS} beside {file}"));
    }
    Ok(problems)
}

/// Returns a text with the line as its last paragraph. `None` if it needs none, is UTF-16, or is
/// a pointer of Git LFS.
fn with_line(old: &[u8], line: &str) -> Option<Vec<u8>> {
    let text = String::from_utf8_lossy(old);
    let is_no_text = old.contains(&0) || text.starts_with("version https://git-lfs");
    if has_line(old) || is_no_text {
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

/// Removes the line from a working tree. Returns the paths of the changed files.
pub(super) fn remove(work_tree: &Path) -> Result<Vec<String>> {
    let mut changed = Vec::new();
    let top = work_tree
        .canonicalize()
        .map_err(|it| Error::file(work_tree, it))?;
    for name in FILES {
        // A missing file has no line, and a link may lead out of the working tree.
        let file = top.join(name).canonicalize().unwrap_or_default();
        let (Ok(path), true) = (file.strip_prefix(&top), file.is_file()) else {
            continue;
        };
        let old = fs::read(&file).map_err(|error| Error::file(&file, error))?;
        let Some(new) = without_line(&old) else {
            continue;
        };
        let written = if new.is_empty() && path == Path::new(AGENTS) {
            fs::remove_file(&file)
        } else {
            fs::write(&file, new)
        };
        written.map_err(|error| Error::file(&file, error))?;
        changed.push(path.display().to_string());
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
