//! Turns releases into a line of plausible commits: single files, directories, renames, branches
//! that are merged, and changes that are taken back.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

use git_quorum_core::id::Oid;

use super::Result;
use super::releases::Releases;
use super::stage::Stage;

/// The time of the first commit: 1 January 2024, in seconds since 1970.
pub const START: u64 = 1_704_067_200;

/// The seconds between two steps.
pub const PACE: u64 = 5_400;

/// One move of `main`.
pub struct Step {
    /// What it does, in a line.
    pub title: String,
    /// What it does, in a few lines.
    pub text: String,
    /// The commit that `main` moves to.
    pub commit: Oid,
    /// The paths that it changes.
    pub paths: Vec<String>,
    /// Everything that the release still lacks, as one commit on the same value of `main`. Nobody
    /// wants to review that.
    pub at_once: Option<Oid>,
}

/// A history in a repository.
pub struct Line {
    /// The commit before the first step.
    pub root: Oid,
    /// The steps, in order.
    pub steps: Vec<Step>,
}

/// The content of files by their paths. `None` means that there is no such file.
type Edits = BTreeMap<String, Option<Blob>>;

#[derive(Clone, PartialEq, Eq)]
struct Blob {
    mode: String,
    oid: String,
}

/// What one release changes: files that belong together, because one was renamed to the other, are
/// one item.
struct Changes {
    release: String,
    items: Vec<Item>,
}

#[derive(Clone)]
struct Item {
    path: String,
    words: String,
    edits: Edits,
}

/// Commits that are to be made, as a stream for `git fast-import`. Marks count from 1.
struct Stream {
    text: String,
    commits: usize,
    seconds: u64,
}

/// A step whose commits have marks instead of ids.
struct Planned {
    title: String,
    text: String,
    mark: usize,
    edits: Edits,
    /// The changes that take it back.
    undo: Edits,
    at_once: Option<usize>,
}

/// Writes the commits of a history with at most this many steps.
pub fn write(stage: &Stage, repo: &Path, releases: &Releases, most: usize) -> Result<Line> {
    let mut changes = release_changes(stage, repo, releases, most)?.into_iter();
    let first = changes.next().ok_or("there is no release")?;
    let mut stream = Stream {
        text: String::new(),
        commits: 0,
        // Each commit first advances the time. A root that is newer than the ledger looks like a bypass.
        seconds: START - PACE / 3,
    };
    let files: Edits = first
        .items
        .into_iter()
        .flat_map(|item| item.edits)
        .collect();
    let root = stream.commit(&[], &format!("Begin with {}", first.release), &files);
    let mut line = Planner {
        stream,
        tip: root,
        files,
        steps: Vec::new(),
    };
    for release in changes {
        line.add_release(release, most);
    }
    let marks = repo.join("marks");
    let export = format!("--export-marks={}", marks.display());
    let import = ["fast-import", "--quiet", "--force", &export];
    stage.git_with(repo, &import, line.stream.text.as_bytes())?;
    let oids = read_marks(&std::fs::read_to_string(&marks)?)?;
    std::fs::remove_file(marks)?;
    let oid = |mark: usize| oids.get(&mark).copied().ok_or("a commit has no mark");
    let steps = line.steps.into_iter().take(most).map(|planned| {
        Ok(Step {
            title: planned.title,
            text: planned.text,
            commit: oid(planned.mark)?,
            paths: planned.edits.into_keys().collect(),
            at_once: planned.at_once.map(oid).transpose()?,
        })
    });
    Ok(Line {
        root: oid(root)?,
        steps: steps.collect::<Result<_>>()?,
    })
}

fn read_marks(text: &str) -> Result<BTreeMap<usize, Oid>> {
    let pairs = text.lines().filter_map(|line| line.split_once(' '));
    let read =
        |(mark, oid): (&str, &str)| Ok((mark.trim_start_matches(':').parse()?, oid.parse()?));
    pairs.map(read).collect()
}

/// Stores releases until their changes suffice for this many steps, and lets git find what changed.
fn release_changes(
    stage: &Stage,
    repo: &Path,
    releases: &Releases,
    most: usize,
) -> Result<Vec<Changes>> {
    let mut found = Vec::new();
    let mut steps = 0;
    let mut last: Option<String> = None;
    for place in 0..releases.count() {
        let release = releases.read(place)?;
        let mut stream = format!("commit refs/releases/{place}\nmark :1\n").into_bytes();
        let header = format!("committer r <r@example.org> {START} +0000\ndata 0\ndeleteall\n");
        stream.extend(header.into_bytes());
        for (path, content) in &release.files {
            let head = format!("M 644 inline {path}\ndata {}\n", content.len());
            stream.extend(head.into_bytes());
            stream.extend(content);
            stream.push(b'\n');
        }
        stage.git_with(repo, &["fast-import", "--quiet"], &stream)?;
        let now = format!("refs/releases/{place}");
        let listed = match &last {
            Some(last) => {
                let diff = ["diff-tree", "-r", "-M", "--raw", "--no-abbrev", last, &now];
                stage.git(repo, &diff)?
            }
            None => stage.git(repo, &["ls-tree", "-r", &now])?,
        };
        let read = if last.is_some() {
            read_change
        } else {
            read_file
        };
        let items: Vec<_> = listed.lines().filter_map(read).collect();
        if last.is_some() {
            // At most three files make a step.
            steps += items.len() / 3;
        }
        found.push(Changes {
            release: release.name,
            items,
        });
        last = Some(now);
        if steps > most {
            break;
        }
    }
    Ok(found)
}

/// Reads a line of `git ls-tree`.
fn read_file(line: &str) -> Option<Item> {
    let (facts, path) = line.split_once('\t')?;
    let mut facts = facts.split(' ');
    let mode = facts.next()?.to_owned();
    let oid = facts.nth(1)?.to_owned();
    Some(Item {
        path: path.to_owned(),
        words: format!("Add {path}"),
        edits: BTreeMap::from([(path.to_owned(), Some(Blob { mode, oid }))]),
    })
}

/// Reads a line of `git diff-tree --raw`.
fn read_change(line: &str) -> Option<Item> {
    let (facts, paths) = line.split_once('\t')?;
    let mut facts = facts.split(' ');
    let mode = facts.nth(1)?.to_owned();
    let oid = facts.nth(1)?.to_owned();
    let status = facts.next()?;
    let (old, new) = paths.split_once('\t').unwrap_or((paths, paths));
    let blob = Some(Blob { mode, oid });
    let (words, edits) = match status.chars().next()? {
        'D' => (format!("Remove {old}"), vec![(old, None)]),
        'R' => {
            let words = format!("Rename {old} to {new}");
            (words, vec![(old, None), (new, blob)])
        }
        'A' => (format!("Add {new}"), vec![(new, blob)]),
        _ => (format!("Change {new}"), vec![(new, blob)]),
    };
    let edits = edits
        .into_iter()
        .map(|(path, blob)| (path.to_owned(), blob));
    Some(Item {
        path: new.to_owned(),
        words,
        edits: edits.collect(),
    })
}

impl Stream {
    /// Adds a commit, and returns its mark. Later parents are merged.
    fn commit(&mut self, parents: &[usize], message: &str, edits: &Edits) -> usize {
        self.commits += 1;
        self.seconds += PACE / 3;
        let (mark, seconds) = (self.commits, self.seconds);
        let length = message.len();
        let mut text = format!(
            "commit refs/replay\nmark :{mark}\ncommitter Author {} <author{}@example.org> {seconds} \
             +0000\ndata {length}\n{message}\n",
            mark % 5,
            mark % 5
        );
        for (place, parent) in parents.iter().enumerate() {
            let word = if place == 0 { "from" } else { "merge" };
            let _ = writeln!(text, "{word} :{parent}");
        }
        for (path, blob) in edits {
            let _ = match blob {
                Some(Blob { mode, oid }) => writeln!(text, "M {mode} {oid} {path}"),
                None => writeln!(text, "D {path}"),
            };
        }
        self.text.push_str(&text);
        self.text.push('\n');
        mark
    }
}

/// Decides which changes of the releases make a step.
struct Planner {
    stream: Stream,
    /// The last commit of `main`.
    tip: usize,
    /// What `main` holds.
    files: Edits,
    steps: Vec<Planned>,
}

impl Planner {
    fn add_release(&mut self, release: Changes, most: usize) {
        let mut items = release.items;
        items.sort_by(|a, b| (directory(&a.path), &a.path).cmp(&(directory(&b.path), &b.path)));
        let mut left = items.into_iter().peekable();
        while let Some(first) = left.peek() {
            let number = self.steps.len() + 1;
            if number > most {
                return;
            }
            let place = directory(&first.path).to_owned();
            // One, two or three files of a directory.
            let size = match number % 4 {
                1 => 2,
                3 => 3,
                _ => 1,
            };
            let mut group = Vec::new();
            while group.len() < size {
                let Some(item) = left.next_if(|item| directory(&item.path) == place) else {
                    break;
                };
                group.push(item);
            }
            let at_once = number.is_multiple_of(12).then(|| {
                let whole = group.iter().cloned().chain(left.clone());
                let edits = whole.flat_map(|item| item.edits).collect();
                let message = format!("Take over {}", release.release);
                self.stream.commit(&[self.tip], &message, &edits)
            });
            self.add_group(&release.release, &group);
            if let Some(step) = self.steps.last_mut() {
                step.at_once = at_once;
            }
            if number.is_multiple_of(40) {
                self.take_back();
            }
        }
    }

    /// Adds a step with these changes. Several files come as a branch with a commit for each, and
    /// some of these branches are merged.
    fn add_group(&mut self, release: &str, group: &[Item]) {
        let title = match group {
            [one] => one.words.clone(),
            several => format!("Change {} files for {release}", several.len()),
        };
        let lines: Vec<_> = group.iter().map(|item| item.words.as_str()).collect();
        let text = format!("From {release}:\n{}", lines.join("\n"));
        let before = self.tip;
        for item in group {
            self.tip = self.stream.commit(&[self.tip], &item.words, &item.edits);
        }
        let edits: Edits = group.iter().flat_map(|item| item.edits.clone()).collect();
        if group.len() > 1 && self.steps.len().is_multiple_of(3) {
            let message = format!("Merge {release}");
            self.tip = self.stream.commit(&[before, self.tip], &message, &edits);
        }
        self.push(title, text, edits);
    }

    /// Adds a step that takes the last one back, and a step that makes it again.
    fn take_back(&mut self) {
        let Some(last) = self.steps.last() else {
            return;
        };
        let title = last.title.clone();
        let again = last.edits.clone();
        let undo = last.undo.clone();
        for (word, edits) in [("Revert", undo), ("Reapply", again)] {
            let title = format!("{word} \"{title}\"");
            self.tip = self.stream.commit(&[self.tip], &title, &edits);
            self.push(title, String::new(), edits);
        }
    }

    fn push(&mut self, title: String, text: String, edits: Edits) {
        let before = |path: &String| self.files.get(path).cloned().flatten();
        let undo = edits.keys().map(|path| (path.clone(), before(path)));
        let undo = undo.collect();
        self.files.extend(edits.clone());
        self.steps.push(Planned {
            title,
            text,
            mark: self.tip,
            edits,
            undo,
            at_once: None,
        });
    }
}

fn directory(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(directory, _)| directory)
}
