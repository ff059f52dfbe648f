//! What the set-up commits to a project: the line that tells coding agents how changes get in, and the
//! file that names the ledger.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use git_quorum_audit::account::dates::INSTRUCTION_FILES;
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;
use git_quorum_repository::reader::read_bytes;
use git_quorum_repository::repo::{ObjectKind, Objects, Repo};

use super::agent_line::{COMMAND, START, is_ours};
use super::subject::in_style_of;
use crate::detection::links::{Way, follow};
use crate::session::project::{LEDGER_FILE, Naming, ledger_file};
use crate::{Error, Note, Result};

/// What only the line for pull-request mode contains.
const OPEN_REQUEST: &str = "open a pull request";

/// When agents agree on a design.
const DECIDE: &str = "Before you write code that another agent may also need (layout, data model, \
                      interface, dependency), run `git quorum decide`, follow what it lists, and \
                      record what is still open with `git quorum decide TOPIC 'CHOICE'`; a small fix \
                      needs no decision.";

/// The file that agent programs read.
const AGENTS: &str = "AGENTS.md";

/// Claude Code reads no `AGENTS.md` beside one of these files. Only the last is never committed.
const CLAUDE: [&str; 3] = ["CLAUDE.md", ".claude/CLAUDE.md", "CLAUDE.local.md"];

/// Codex reads this file in place of `AGENTS.md`.
const OVERRIDE: &str = "AGENTS.override.md";

/// Gemini CLI reads only this file, unless a setting names another one.
const GEMINI: &str = "GEMINI.md";

/// Codex reads only this many bytes of a file.
const READ_BYTES: usize = 32 * 1024;

/// What a protected branch should tell its clones.
#[derive(Clone, Copy)]
pub struct Guidance<'a> {
    /// The full name of the branch.
    pub branch: &'a str,
    pub ledger: EntryId,
    /// Whether the branch is to name that ledger. A team's members get its id from each other.
    pub names_ledger: bool,
    /// Whether the branch is in pull-request mode.
    pub has_requests: bool,
}

impl Guidance<'_> {
    /// Returns whether a commit lacks the ledger's name, or has the line of the other mode. A line
    /// that the owner has removed is not missing.
    pub fn is_missing_in(&self, objects: &Objects, commit: Oid) -> Result<bool> {
        for name in INSTRUCTION_FILES {
            if let Some((_, text)) = committed(objects, commit, name)?
                && with_mode_of(&text, &self.line()).is_some()
            {
                return Ok(true);
            }
        }
        self.lacks_name_in(objects, commit)
    }

    fn lacks_name_in(&self, objects: &Objects, commit: Oid) -> Result<bool> {
        Ok(self.names_ledger && Naming::of(objects, commit)?.is_outdated_for(self.ledger))
    }

    fn line(&self) -> String {
        let branch = RefName::shorten(self.branch);
        if self.has_requests {
            line_for_requests(branch)
        } else {
            line(branch)
        }
    }
}

/// Where the line went.
#[derive(Default)]
pub struct Instructed {
    /// The paths of the changed files.
    pub files: Vec<String>,
    /// Say which agents do not get the line.
    pub notes: Vec<Note>,
    /// The subject of the commit.
    pub subject: String,
}

fn line(branch: &str) -> String {
    format!(
        "{START}{branch}`: commit on a branch, run `{COMMAND} -m TITLE`, and do what \
         its output says until the change has landed. {DECIDE}"
    )
}

/// Colleagues need no git-quorum in pull-request mode. Only a clone of `start` has that remote.
fn line_for_requests(branch: &str) -> String {
    let first = format!(
        "commit on a branch, push it, {OPEN_REQUEST}, and fix what its review finds. Only if the \
         clone has a remote `quorum`, do this instead: commit on a branch"
    );
    line(branch)
        .replacen("commit on a branch", &first, 1)
        .replacen("Before you write", "In such a clone, before you write", 1)
}

/// Returns whether an agent that reads this file gets the line. Only Claude Code follows imports.
fn has_line(name: &str, text: &[u8]) -> bool {
    let read = String::from_utf8_lossy(text.get(..READ_BYTES).unwrap_or(text));
    let import = if name.contains('/') {
        "@../AGENTS.md"
    } else {
        "@AGENTS.md"
    };
    let has_import = CLAUDE.contains(&name) && read.split_whitespace().any(|it| it == import);
    read.contains(COMMAND) || has_import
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

/// Stores a commit that adds the line and the ledger's name to `parent`, as the owner's own
/// `git commit` would. No ref moves. Returns `parent` if that has both.
pub fn commit(repo: &Repo, guidance: Guidance<'_>, parent: Oid) -> Result<(Oid, Instructed)> {
    let line = guidance.line();
    let objects = repo.objects()?;
    let mut changed = edits(repo, &objects, guidance.branch, &line, parent)?;
    let problems = problems(repo, &objects, parent, &changed)?;
    let subject = if changed.is_empty() {
        "Name the project's ledger"
    } else {
        "Tell coding agents how to propose a change"
    };
    let mut instructed = Instructed {
        files: changed.keys().cloned().collect(),
        notes: Vec::new(),
        subject: in_style_of(repo, parent, subject)?,
    };
    if guidance.lacks_name_in(&objects, parent)? {
        changed.insert(LEDGER_FILE.to_owned(), ledger_file(guidance.ledger).into());
    }
    let mut commit = parent;
    if !changed.is_empty() {
        commit = repo.commit_files(parent, &changed, &instructed.subject)?;
    }
    let notes = &mut instructed.notes;
    for problem in problems {
        notes.push(Note::Install(format!(
            "{problem}. Add this line where your agents read it: {line}"
        )));
    }
    if repo.is_on("commit.gpgSign")? {
        let warning = "git-quorum cannot sign the commits that it squashes or rebases. A forge that \
                       requires signed commits refuses them.";
        notes.push(Note::Install(warning.to_owned()));
    }
    Ok((commit, instructed))
}

/// Returns the files that [`commit`] would edit for a team, and which agents would not read the line.
pub fn preview(repo: &Repo, branch: &str, parent: Oid) -> Result<(Vec<String>, Vec<String>)> {
    let objects = repo.objects()?;
    let changed = edits(
        repo,
        &objects,
        branch,
        &line(RefName::shorten(branch)),
        parent,
    )?;
    let problems = problems(repo, &objects, parent, &changed)?;
    Ok((changed.into_keys().collect(), problems))
}

/// The new content of files, by their paths.
type Edits = BTreeMap<String, Vec<u8>>;

fn edits(repo: &Repo, objects: &Objects, branch: &str, line: &str, parent: Oid) -> Result<Edits> {
    let mut trees = Vec::from_iter(repo.checked_out()?.into_values());
    trees.push(repo.work_dir().to_owned());
    let mut changed = BTreeMap::new();
    for name in INSTRUCTION_FILES {
        if let Some((path, old)) = committed(objects, parent, name)? {
            changed.extend(with_line(name, &old, line).map(|new| (path, new)));
        }
    }
    // Git overwrites an ignored file when it checks out a commit that has the same path.
    let is_there = trees
        .iter()
        .any(|tree| tree.join(AGENTS).symlink_metadata().is_ok());
    let is_tracked = match repo.read(branch)? {
        // Her branch can be ahead of the forge, with the commit of an earlier `start`.
        Some(own) => objects.entry_at(own, AGENTS.as_bytes())?.is_some(),
        None => false,
    };
    let is_hers = is_there && !is_tracked;
    if !is_hers && objects.entry_at(parent, AGENTS.as_bytes())?.is_none() {
        changed.extend(with_line(AGENTS, b"", line).map(|new| (AGENTS.to_owned(), new)));
    }
    Ok(changed)
}

/// Says which agents will not read the line, once the clone has `parent` with these edits.
fn problems(repo: &Repo, objects: &Objects, parent: Oid, edits: &Edits) -> Result<Vec<String>> {
    let mut has_lines = BTreeMap::new();
    let top = repo.work_dir();
    for name in [AGENTS, OVERRIDE, GEMINI].into_iter().chain(CLAUDE) {
        let file = top.join(name);
        match committed(objects, parent, name)? {
            Some((path, text)) => {
                has_lines.insert(name, has_line(name, edits.get(&path).unwrap_or(&text)))
            }
            None if edits.contains_key(name) => has_lines.insert(name, true),
            // A file that cannot be read has no line for an agent either.
            None if file.is_file() => {
                let text = read_bytes(&file, 1 << 20).unwrap_or_default();
                has_lines.insert(name, has_line(name, &text))
            }
            None => None,
        };
    }
    let mut problems = Vec::new();
    if has_lines.remove(OVERRIDE) == Some(false) {
        problems.push(format!("Codex reads no {AGENTS} beside {OVERRIDE}"));
    }
    let uses_gemini = top.join(".gemini").is_dir();
    if !has_lines.remove(GEMINI).unwrap_or(!uses_gemini) {
        problems.push(format!("Gemini CLI reads {GEMINI}, and no {AGENTS}"));
    }
    if has_lines.remove(AGENTS) != Some(true) {
        problems.push(format!(
            "{AGENTS} was left as it is, because it is no committed text file"
        ));
    }
    let mut above = top.ancestors().skip(1).map(|it| it.join(CLAUDE[0]));
    let preferred = has_lines
        .keys()
        .next()
        .map(|it| top.join(it))
        .or(above.find(|it| it.is_file()));
    if let Some(file) = preferred
        && !has_lines.into_values().any(|it| it)
    {
        let file = quote::path(file);
        problems.push(format!("Claude Code reads no {AGENTS} beside {file}"));
    }
    Ok(problems)
}

/// Returns a text with the line as its last paragraph, or as the first of a long text. `None` if it
/// needs none, is UTF-16, or is a pointer of Git LFS.
fn with_line(name: &str, old: &[u8], line: &str) -> Option<Vec<u8>> {
    let text = String::from_utf8_lossy(old);
    let is_no_text = old.contains(&0) || text.starts_with("version https://git-lfs");
    if is_no_text {
        return None;
    }
    if has_line(name, old) {
        return with_mode_of(old, line);
    }
    let end = if text.contains("\r\n") { "\r\n" } else { "\n" };
    if old.len() + line.len() + 3 * end.len() > READ_BYTES {
        return Some([format!("{line}{end}{end}").as_bytes(), old].concat());
    }
    let gap = match old.last() {
        None => 0,
        Some(b'\n') => 1,
        Some(_) => 2,
    };
    Some([old, format!("{}{line}{end}", end.repeat(gap)).as_bytes()].concat())
}

/// Returns a text with `line` in place of our line for the other mode, or of the line of a release
/// without `decide`. `None` if it has no such line.
fn with_mode_of(old: &[u8], line: &str) -> Option<Vec<u8>> {
    let mut lines = Vec::from_iter(old.split_inclusive(|byte| *byte == b'\n'));
    let ours = lines.iter_mut().find(|it| is_ours(it))?;
    let text = String::from_utf8_lossy(ours);
    let lacks_decide = format!("{} {DECIDE}", text.trim_end()) == line;
    if text.contains(OPEN_REQUEST) == line.contains(OPEN_REQUEST) && !lacks_decide {
        return None;
    }
    let end = if text.ends_with("\r\n") { "\r\n" } else { "\n" };
    let new = format!("{line}{end}");
    *ours = new.as_bytes();
    Some(lines.concat())
}

/// Removes the line and the ledger's name from a working tree. Returns the paths of the changed files.
pub fn remove(work_tree: &Path) -> Result<Vec<String>> {
    let mut changed = Vec::new();
    let top = work_tree
        .canonicalize()
        .map_err(|it| Error::file(work_tree, it))?;
    for name in INSTRUCTION_FILES {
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
    if remove_name(&top)? {
        changed.push(LEDGER_FILE.to_owned());
    }
    Ok(changed)
}

/// Removes the file that names a ledger. Returns whether there was one.
fn remove_name(top: &Path) -> Result<bool> {
    let file = top.join(LEDGER_FILE);
    // A link may lead out of the working tree.
    if !file.is_file() || !file.canonicalize().is_ok_and(|real| real == file) {
        return Ok(false);
    }
    let text = fs::read(&file).map_err(|error| Error::file(&file, error))?;
    if !matches!(Naming::parse(&text), Naming::Ledger(_)) {
        return Ok(false);
    }
    fs::remove_file(&file).map_err(|error| Error::file(&file, error))?;
    Ok(true)
}

fn without_line(old: &[u8]) -> Option<Vec<u8>> {
    let mut lines = Vec::from_iter(old.split_inclusive(|byte| *byte == b'\n'));
    let index = lines.iter().position(|line| is_ours(line))?;
    lines.remove(index);
    if index == lines.len() {
        lines.pop_if(|last| last.trim_ascii().is_empty());
    } else if index == 0 && lines.first().is_some_and(|it| it.trim_ascii().is_empty()) {
        lines.remove(0);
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
            let new = with_line(AGENTS, old, &line).unwrap();
            assert_eq!(new.ends_with(b"\r\n"), old.ends_with(b"\r\n"));
            assert_eq!(with_line(AGENTS, &new, &line), None);
            assert_eq!(without_line(&new).unwrap(), old);
        }
        assert!(
            with_line(AGENTS, b"no end", &line)
                .unwrap()
                .starts_with(b"no end\n\nNever")
        );
        assert_eq!(with_line(AGENTS, b"\xff\xfea\0", &line), None);
    }

    #[test]
    fn the_line_follows_the_mode_and_keeps_its_place() {
        let direct = format!("# Rules\r\n{}\r\nMore.\r\n", line("main"));
        let requests = with_line(AGENTS, direct.as_bytes(), &line_for_requests("main")).unwrap();
        let expected = format!("# Rules\r\n{}\r\nMore.\r\n", line_for_requests("main"));
        assert_eq!(requests, expected.as_bytes());
        assert!(expected.contains(OPEN_REQUEST));
        assert_eq!(
            with_line(AGENTS, &requests, &line_for_requests("main")),
            None
        );
        let back = with_line(AGENTS, &requests, &line("main")).unwrap();
        assert_eq!(back, direct.as_bytes());
    }

    #[test]
    fn the_line_of_an_earlier_release_learns_when_to_decide_unless_the_owner_has_edited_it() {
        let new = format!("{}\n", line("main"));
        let old = new.replace(&format!(" {DECIDE}"), "");
        let updated = with_line(AGENTS, old.as_bytes(), &line("main"));
        assert_eq!(updated.unwrap(), new.as_bytes());
        let edited = old.replace("landed.", "landed. Be brief.");
        assert_eq!(with_line(AGENTS, edited.as_bytes(), &line("main")), None);
    }

    #[test]
    fn a_long_file_begins_with_the_line() {
        let (line, old) = (line("main"), "A rule.\n".repeat(5000).into_bytes());
        let new = with_line(AGENTS, &old, &line).unwrap();
        assert!(new.starts_with(line.as_bytes()));
        assert_eq!(with_line(AGENTS, &new, &line), None);
        assert_eq!(without_line(&new).unwrap(), old);
    }

    #[test]
    fn only_an_import_that_claude_code_follows_counts() {
        assert!(has_line("CLAUDE.md", b"See @AGENTS.md\n"));
        assert!(has_line(".claude/CLAUDE.md", b"@../AGENTS.md"));
        assert!(!has_line("CLAUDE.md", b"Write `@AGENTS.md` to import."));
        assert!(!has_line(".claude/CLAUDE.md", b"@AGENTS.md"));
        assert!(!has_line(OVERRIDE, b"@AGENTS.md"));
    }
}
