//! Finds the commit that each line of a file comes from, and compares a checked-out file with a
//! commit.
//!
//! Knows nothing of why somebody asks.

use std::collections::{BTreeMap, HashMap};
use std::fs;
use std::path::Path;

use git_quorum_core::id::Oid;

use super::database::{ObjectKind, Objects};
use crate::quote::unquoted_path;
use crate::repo::process::git::{GitCommand, parse_oid, parse_oids, unreadable};
use crate::repo::{Repo, RepoError};

/// The number of bytes in which Git looks for a zero byte, to recognise a binary file.
const BINARY_CHECK_BYTES: usize = 8000;

/// The number of lines in a file of a commit, or why they cannot be counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileLines {
    /// The commit has no file of this path.
    Missing,
    /// The file is binary, or too large to count lines.
    NotText,
    /// The file is text. Holds the number of its lines.
    Lines(usize),
}

/// A line of a file, and where it comes from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlamedLine {
    /// The number of the line, from 1.
    pub number: usize,
    /// The commit that wrote the line.
    pub commit: Oid,
    /// The path of the file that had the line in this commit.
    pub path: String,
    /// The text of the line.
    pub text: String,
}

/// A run of lines that differ between two versions of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Hunk {
    old_count: usize,
    /// The first new line. If there is no new line, the line after which old ones are gone.
    new_start: usize,
    new_count: usize,
}

impl Hunk {
    /// The lines of a file that has no earlier version.
    const WHOLE_FILE: Self = Self {
        old_count: 0,
        new_start: 1,
        new_count: usize::MAX,
    };
}

/// The lines of a checked-out file, compared with the same file of a commit.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LineMap(Vec<Hunk>);

impl LineMap {
    /// Returns the number that a line of the checked-out file has in the commit. Returns `None` if
    /// the commit does not have the line.
    pub fn in_commit(&self, line: usize) -> Option<usize> {
        let (mut added, mut removed) = (0, 0);
        for hunk in &self.0 {
            let ends_before_line = match hunk.new_count {
                0 => hunk.new_start < line,
                count => hunk.new_start.saturating_add(count) <= line,
            };
            if !ends_before_line {
                let is_new = hunk.new_count > 0 && hunk.new_start <= line;
                if is_new {
                    return None;
                }
                break;
            }
            added += hunk.new_count;
            removed += hunk.old_count;
        }
        line.checked_add(removed)?.checked_sub(added)
    }
}

impl Objects {
    /// Looks at the file with this path in a commit.
    pub fn file_lines(&self, commit: Oid, path: &str) -> Result<FileLines, RepoError> {
        let Some(oid) = self.find_file(commit, path)? else {
            return Ok(FileLines::Missing);
        };
        let data = match self.read_whole(oid) {
            Ok(object) => object.data,
            Err(RepoError::TooLarge { .. }) => return Ok(FileLines::NotText),
            Err(error) => return Err(error),
        };
        if data.iter().take(BINARY_CHECK_BYTES).any(|byte| *byte == 0) {
            return Ok(FileLines::NotText);
        }
        let ends = data.iter().filter(|byte| **byte == b'\n').count();
        let has_open_end = data.last().is_some_and(|byte| *byte != b'\n');
        Ok(FileLines::Lines(ends + usize::from(has_open_end)))
    }

    /// Returns the blob of a file or symbolic link. Returns `None` if the commit has none with this
    /// path.
    fn find_file(&self, commit: Oid, path: &str) -> Result<Option<Oid>, RepoError> {
        let entry = self.entry_at(commit, path.as_bytes())?;
        let file = entry.filter(|it| it.is_regular() || it.is_link());
        Ok(file.map(|it| it.oid))
    }
}

impl Repo {
    /// Returns the origin of lines of a file, as the commit has it. Lines that moved or were copied
    /// within one commit keep their origin.
    ///
    /// `first` and `last` count from 1, and the file must have them.
    ///
    /// # Errors
    /// If git fails, such as in a shallow clone.
    pub(crate) fn blame(
        &self,
        commit: Oid,
        path: &str,
        first: usize,
        last: usize,
    ) -> Result<Vec<BlamedLine>, RepoError> {
        let output = self
            .strict_blame()
            .args(["-M", "-C"])
            .arg(format!("-L{first},{last}"))
            .args([commit.to_string(), "--".to_owned(), path.to_owned()])
            .run()?;
        parse_blame(&output.stdout)
    }

    /// Returns each line twice: with the commit that last changed or moved it, and with its origin
    /// as `Repo::blame` finds it.
    pub fn last_changes(
        &self,
        commit: Oid,
        path: &str,
        first: usize,
        last: usize,
    ) -> Result<Vec<(BlamedLine, BlamedLine)>, RepoError> {
        let output = self
            .strict_blame()
            .args([
                &format!("-L{first},{last}"),
                &commit.to_string(),
                "--",
                path,
            ])
            .run()?;
        let changed = parse_blame(&output.stdout)?;
        // A single line needs no second pass over the later history. The output begins with its
        // commit, and with the number that it has there.
        let origins = if let [line] = changed.as_slice()
            && line.path == path
            && let Some(Ok(there)) = output.text().split(' ').nth(1).map(str::parse)
        {
            self.blame(line.commit, path, there, there)?
        } else {
            self.blame(commit, path, first, last)?
        };
        Ok(changed.into_iter().zip(origins).collect())
    }

    /// Returns where lines of a file in the first of some commits come from, if each commit were the
    /// only parent of the one before it in the list. Maps each line's number to an index of the list.
    pub fn blame_along(
        &self,
        commits: &[Oid],
        path: &str,
        first: usize,
        last: usize,
    ) -> Result<BTreeMap<usize, usize>, RepoError> {
        let repo = self.with_scratch_objects()?;
        let objects = repo.objects()?;
        let mut indexes = HashMap::new();
        let mut chain = Vec::new();
        for (index, mut commit) in commits.iter().copied().enumerate() {
            // A commit cannot be its own ancestor, so a copy with a longer message stands in for it.
            if indexes.contains_key(&commit) {
                let mut raw = objects.expect(commit, ObjectKind::Commit)?;
                raw.extend(format!("\n\n{index}\n").bytes());
                commit = objects.write_commit(&raw)?;
            }
            indexes.insert(commit, index);
            chain.push(commit.to_string());
        }
        let (Some(newest), Some(oldest)) = (chain.first(), chain.last()) else {
            return Ok(BTreeMap::new());
        };
        let mut grafts = String::from_iter(chain.windows(2).map(|it| it.join(" ") + "\n"));
        grafts += &format!("{oldest}\n");
        let directory = self.env.temp_dir();
        let failed = RepoError::io(&directory);
        let file = tempfile::NamedTempFile::new_in(&directory).map_err(failed)?;
        fs::write(&file, grafts).map_err(failed)?;
        let output = repo
            .strict_blame()
            .arg("-S")
            .arg(file.path())
            .args([&format!("-L{first},{last}"), newest, "--", path])
            .run()?;
        let mut found = BTreeMap::new();
        for line in parse_blame(&output.stdout)? {
            let index = indexes.get(&line.commit);
            let index = index.ok_or_else(|| unreadable("blame", &output.stdout))?;
            found.insert(line.number, *index);
        }
        Ok(found)
    }

    /// Returns the commits that have changed a path since it last appeared, the latest first.
    pub fn changes_of_path(
        &self,
        commit: Oid,
        path: &str,
        limit: Option<usize>,
    ) -> Result<Vec<Oid>, RepoError> {
        let output = plain(self.git("rev-list"))
            .without_work_tree()
            .args(limit.map(|it| format!("--max-count={it}")))
            .args(["--remove-empty", &commit.to_string(), "--", path])
            .run()?;
        Ok(parse_oids("rev-list", &output.stdout)?)
    }

    /// Returns the commit that last changed a path. That can be a merge which has discarded the
    /// changes of one parent, although Git's usual history of the path omits both.
    pub fn last_change_of_path(&self, commit: Oid, path: &str) -> Result<Option<Oid>, RepoError> {
        let Some(usual) = self.changes_of_path(commit, path, Some(1))?.pop() else {
            return Ok(None);
        };
        // Without a lower end, this option reads the whole history.
        let output = plain(self.git("rev-list"))
            .without_work_tree()
            .args(["--simplify-merges", "--max-count=1", &commit.to_string()])
            .args(["--not", &format!("{usual}^@"), "--", path])
            .run()?;
        Ok(parse_oids("rev-list", &output.stdout)?
            .pop()
            .or(Some(usual)))
    }

    /// The same as `Repo::blame`, but skips the commits that `blame.ignoreRevsFile` lists. Fails
    /// if Git cannot read the list.
    pub fn blame_past_ignored(
        &self,
        commit: Oid,
        path: &str,
        first: usize,
        last: usize,
    ) -> Result<Vec<BlamedLine>, RepoError> {
        // The path of the list is relative to the working tree, so the command runs there.
        let output = plain(self.git("blame"))
            .args(["-M", "-C", "--porcelain", "--no-textconv"])
            .arg(format!("-L{first},{last}"))
            .args([commit.to_string(), "--".to_owned(), path.to_owned()])
            .run()?;
        parse_blame(&output.stdout)
    }

    /// Returns a `git blame` that neither skips commits nor converts text.
    fn strict_blame(&self) -> GitCommand {
        // With an empty `--ignore-revs-file=`, Git would still open the configured files.
        let options = ["--porcelain", "--no-textconv", "--no-ignore-revs-file"];
        plain(self.git("blame")).without_work_tree().args(options)
    }

    /// Returns the first commit after `start`, along the first parents of `end`, that changes or
    /// removes a line that a file has in `start`. Returns `None` if there is no such commit.
    pub fn next_change_of_line(
        &self,
        (start, end): (Oid, Oid),
        path: &str,
        line: u64,
    ) -> Result<Option<Oid>, RepoError> {
        let range = format!("{start}..{end}");
        let listing = self
            .git("rev-list")
            .args(["--first-parent", "--parents", &range]);
        let text = listing.run()?.text();
        let mut children = HashMap::new();
        for row in text.lines() {
            if let [commit, parent, ..] = *parse_oids("rev-list", row.as_bytes())?.as_slice() {
                children.insert(parent, commit);
            }
        }
        if !children.contains_key(&start) {
            return Ok(None);
        }
        // In reverse, Git names the last commit that still has the line.
        let output = self
            .strict_blame()
            .args(["--reverse", "--first-parent"])
            .args([&format!("-L{line},{line}"), &range, "--", path])
            .run()?;
        let blamed = parse_blame(&output.stdout)?;
        Ok(blamed
            .first()
            .and_then(|it| children.get(&it.commit).copied()))
    }

    /// Compares the lines of a checked-out file with those of a commit. Returns `None` if the file
    /// is not checked out here.
    ///
    /// Reads no index. With one path and a commit, `git diff` can take time in proportion to the
    /// square of the number of files.
    pub fn lines_here(&self, commit: Oid, path: &str) -> Result<Option<LineMap>, RepoError> {
        let file = self.work_dir().join(path);
        if self.is_bare() || !file.is_file() {
            return Ok(None);
        }
        let objects = self.objects()?;
        let Some(blob) = objects.find_file(commit, path)? else {
            return Ok(Some(LineMap(vec![Hunk::WHOLE_FILE])));
        };
        let committed = objects.expect(blob, ObjectKind::Blob)?;
        if has_content(&file, &committed) {
            return Ok(Some(LineMap::default()));
        }
        let options = [
            "--unified=0",
            "--inter-hunk-context=0",
            "--no-ext-diff",
            "--no-textconv",
            "--no-color",
            "--no-renames",
            "--text",
        ];
        let mut command = plain(self.git("diff"))
            .config("diff.autoRefreshIndex", "false")
            .args(options);
        // Only the index tells git not to convert the line ends of a file that was committed with CRLF.
        if committed.windows(2).any(|pair| pair == b"\r\n") {
            command = command.arg("--ignore-cr-at-eol");
        }
        let output = command.args([&blob.to_string(), "--", path]).run()?;
        let lines = output.stdout.split(|byte| *byte == b'\n');
        Ok(Some(LineMap(lines.filter_map(parse_hunk).collect())))
    }
}

/// Returns whether a file can be read and has exactly these bytes.
fn has_content(file: &Path, content: &[u8]) -> bool {
    let has_size = fs::metadata(file).is_ok_and(|found| found.len() == content.len() as u64);
    has_size && fs::read(file).is_ok_and(|found| found == content)
}

/// Makes a command take paths as they are, and write nothing.
fn plain(command: GitCommand) -> GitCommand {
    command
        .env("GIT_LITERAL_PATHSPECS", "1")
        .env("GIT_OPTIONAL_LOCKS", "0")
}

/// Parses a line such as `@@ -3,2 +4 @@`. Returns `None` for every other line.
fn parse_hunk(line: &[u8]) -> Option<Hunk> {
    // The first 80 bytes are enough for the numbers.
    let start = line.get(..line.len().min(80))?;
    // What follows the numbers is a line of the file, which may be cut within a character.
    let text = start.utf8_chunks().next()?.valid();
    let (old, rest) = text.strip_prefix("@@ -")?.split_once(" +")?;
    let (new, _) = rest.split_once(" @@")?;
    let (_, old_count) = parse_range(old)?;
    let (new_start, new_count) = parse_range(new)?;
    Some(Hunk {
        old_count,
        new_start,
        new_count,
    })
}

/// Parses `START,COUNT`, or `START` for a single line.
fn parse_range(text: &str) -> Option<(usize, usize)> {
    let (start, count) = text.split_once(',').unwrap_or((text, "1"));
    Some((start.parse().ok()?, count.parse().ok()?))
}

/// Parses the output of `git blame --porcelain`.
///
/// Each line of the file has a head with the commit and two numbers. Facts about a commit follow
/// its first head only. The text comes last, after a tab.
fn parse_blame(raw: &[u8]) -> Result<Vec<BlamedLine>, RepoError> {
    let mut paths: HashMap<Oid, String> = HashMap::new();
    let mut found = Vec::new();
    let mut head: Option<(Oid, usize)> = None;
    for line in raw.split(|byte| *byte == b'\n') {
        let text = String::from_utf8_lossy(line);
        let Some((commit, number)) = head else {
            if !line.is_empty() {
                head = Some(parse_head(&text)?);
            }
            continue;
        };
        if let Some(path) = text.strip_prefix("filename ") {
            paths.insert(commit, unquoted_path(path));
        } else if let Some(text) = text.strip_prefix('\t') {
            found.push(BlamedLine {
                number,
                commit,
                path: paths.get(&commit).cloned().unwrap_or_default(),
                text: text.to_owned(),
            });
            head = None;
        }
    }
    Ok(found)
}

/// Parses a head: the commit, the number of the line there, and its number here.
fn parse_head(text: &str) -> Result<(Oid, usize), RepoError> {
    let mut words = text.split(' ');
    let commit = parse_oid("blame", words.next().unwrap_or_default().as_bytes())?;
    let Some(Ok(number)) = words.nth(1).map(str::parse) else {
        return Err(unreadable("blame", text.as_bytes()).into());
    };
    Ok((commit, number))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn a_line_is_found_in_the_earlier_version_unless_it_is_new() {
        let diff = b"@@ -2,2 +1,0 @@ a\n@@ -5,0 +4,2 @@\n@@ -9 +9 @@ \xff\n+@@ -1 +1 @@\n";
        let hunks: Vec<_> = diff
            .split(|byte| *byte == b'\n')
            .filter_map(parse_hunk)
            .collect();
        assert_eq!(hunks.len(), 3);
        let map = LineMap(hunks);
        let found: Vec<_> = (1..=10).map(|line| map.in_commit(line)).collect();
        let expected = [
            Some(1),
            Some(4),
            Some(5),
            None,
            None,
            Some(6),
            Some(7),
            Some(8),
            None,
            Some(10),
        ];
        assert_eq!(found, expected);
        assert_eq!(LineMap::default().in_commit(7), Some(7));
    }

    #[test]
    fn lines_have_origins_also_in_files_with_odd_names() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("r");
        let odd = ":(top) é";
        let one = sandbox.commit_text(&repo, &[], &[("d/a", "first line of it\n"), (odd, "x\n")]);
        let two = sandbox.commit_text(
            &repo,
            &[one],
            &[("d/a", "first line of it\nsecond"), (odd, "x\n")],
        );
        let objects = repo.objects().unwrap();
        let look = |path| objects.file_lines(two, path).unwrap();
        assert_eq!(look("d/a"), FileLines::Lines(2));
        for missing in ["d", "a", "d/a/b", "", "d/"] {
            assert_eq!(look(missing), FileLines::Missing, "{missing:?}");
        }
        let lines = repo.blame(two, "d/a", 1, 2).unwrap();
        let commits: Vec<_> = lines.iter().map(|line| line.commit).collect();
        assert_eq!(commits, [one, two]);
        assert_eq!((lines[1].number, lines[1].text.as_str()), (2, "second"));
        assert_eq!(repo.blame(two, odd, 1, 1).unwrap()[0].commit, one);

        assert_eq!(
            repo.lines_here(two, "d/a").unwrap(),
            None,
            "not checked out"
        );
        sandbox.git(
            repo.work_dir(),
            &["reset", "--quiet", "--hard", &two.to_string()],
        );
        std::fs::write(repo.work_dir().join("d/a"), "new\nfirst line of it\nsecond").unwrap();
        let map = repo.lines_here(two, "d/a").unwrap().unwrap();
        assert_eq!(
            [1, 2, 3].map(|line| map.in_commit(line)),
            [None, Some(1), Some(2)]
        );
    }

    #[test]
    fn a_checked_out_file_is_compared_without_the_index_and_after_conversions() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("r");
        let odd = ":(top) *";
        let files = [("lf", "a\nb\n"), ("crlf", "a\r\nb\r\n"), (odd, "a\nb\n")];
        let commit = sandbox.commit_text(&repo, &[], &files);
        repo.set_config("filter.lower.clean", "tr A-Z a-z").unwrap();
        let attributes = "* text=auto\nlf filter=lower\n";
        fs::write(repo.work_dir().join(".gitattributes"), attributes).unwrap();
        fs::write(repo.git_dir().join("index"), "Git cannot read this.").unwrap();
        let (same, shifted) = ([Some(1), Some(2)], [None, Some(1)]);
        for (path, text, expected) in [
            ("lf", "a\nb\n", same),
            ("lf", "a\nc\n", [Some(1), None]),
            ("lf", "A\r\nB\r\n", same),
            ("lf", "new\r\na\r\nb\r\n", shifted),
            ("crlf", "a\r\nb\r\n", same),
            ("crlf", "new\r\na\r\nb\r\n", shifted),
            (odd, "new\na\nb\n", shifted),
            ("untracked", "a\nb\n", [None, None]),
        ] {
            fs::write(repo.work_dir().join(path), text).unwrap();
            let map = repo.lines_here(commit, path).unwrap().unwrap();
            let found = [1, 2].map(|line| map.in_commit(line));
            assert_eq!(found, expected, "{path} {text:?}");
        }
    }

    #[test]
    fn a_binary_file_has_no_lines() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let commit = sandbox.commit_text(&repo, &[], &[("b", "a\0b\n")]);
        let found = repo.objects().unwrap().file_lines(commit, "b").unwrap();
        assert_eq!(found, FileLines::NotText);
    }
}
