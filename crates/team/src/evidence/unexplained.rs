//! Moves of protected refs that no decision made, and what they brought.

use git_quorum_audit::decisions_about;
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;
use git_quorum_repository::repo::objects::readable_change::Cut;
use git_quorum_repository::repo::{Ancestry, Objects, RepoError};
use git_quorum_repository::time::rfc3339;
use git_quorum_repository::wording::and_more;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::reading::merged::shown_paths;
use crate::error::Result;
use crate::list::{Bounded, SHOWN};
use crate::session::Session;

/// A protected ref had another value than the one decided last.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct UnexplainedMove {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The value that was decided last.
    pub decided: Option<Oid>,
    /// The value that the ref had instead.
    pub found: Option<Oid>,
    /// The next decision, which starts at `found`.
    pub before: EntryId,
    /// Whether that decision restored the decided value. Otherwise it ratified the move.
    pub is_undone: bool,
    /// What the move brought.
    pub content: MoveContent,
}

/// How an undecided value differs from the decided one.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct MoveContent {
    /// The commits that the decided value lacks, the latest first.
    pub commits: Bounded<UndecidedCommit>,
    /// The paths in which the two values differ.
    pub files: Bounded<String>,
    /// Why commits or paths are missing in the lists. Absent if everything could be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unreadable: Option<String>,
}

/// A commit that came in without a decision. Nothing proves its author and its time.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct UndecidedCommit {
    /// The commit.
    pub commit: Oid,
    /// The author, as the commit names it.
    pub author: String,
    /// When it was committed, as the commit claims. Empty if the commit names no valid time.
    pub time: String,
    /// The first line of its message.
    pub title: String,
}

impl UndecidedCommit {
    /// A commit that cannot be read is still listed, with the reason in place of its title.
    pub(super) fn of(objects: &Objects, commit: Oid) -> Self {
        Self::read(objects, commit).unwrap_or_else(|why| Self {
            commit,
            author: String::new(),
            time: String::new(),
            title: why.to_string(),
        })
    }

    fn read(objects: &Objects, commit: Oid) -> std::result::Result<Self, RepoError> {
        let head = objects.commit_head(commit)?;
        let time = match objects.commit_time(commit) {
            Err(RepoError::Malformed { .. }) => String::new(),
            time => rfc3339(time?),
        };
        Ok(Self {
            commit,
            author: head.author,
            time,
            title: head.title,
        })
    }
}

impl MoveContent {
    /// Returns the content of a move whose start is not known, which has no files.
    pub(super) fn of_commits(objects: &Objects, commits: &[Oid]) -> Self {
        let named = Bounded::first(commits.to_vec(), SHOWN);
        Self {
            commits: named.map(|it| UndecidedCommit::of(objects, it)),
            ..Self::default()
        }
    }

    pub(super) fn of(objects: &Objects, decided: Option<Oid>, found: Option<Oid>) -> Self {
        let mut content = Self::of_files(objects, decided, found);
        match new_commits(objects, decided, found) {
            Ok(commits) => content.commits = commits,
            Err(error) => content.unreadable = Some(error.to_string()),
        }
        content
    }

    /// Returns the files in which two values differ, without the commits.
    pub(super) fn of_files(objects: &Objects, from: Option<Oid>, to: Option<Oid>) -> Self {
        let change = match objects.readable_change(from, to) {
            Ok(change) => change,
            Err(error) => return Self::unreadable(&error),
        };
        let paths = Vec::from_iter(change.files.into_iter().map(|it| it.path));
        Self {
            files: shown_paths(&paths),
            unreadable: cut_directories(&change.cuts),
            ..Self::default()
        }
    }

    pub(super) fn unreadable(error: &RepoError) -> Self {
        Self {
            unreadable: Some(error.to_string()),
            ..Self::default()
        }
    }
}

/// Names the first directory whose files are not listed, and says why. `None` if there is none.
pub(super) fn cut_directories(cuts: &[Cut]) -> Option<String> {
    let (first, others) = cuts.split_first()?;
    let path = match first.path.as_slice() {
        [] => "the top directory".to_owned(),
        path => quote::path(String::from_utf8_lossy(path).as_ref()),
    };
    let more = and_more(others.len());
    Some(format!("{path}{more} could not be listed ({})", first.why))
}

fn new_commits(
    objects: &Objects,
    decided: Option<Oid>,
    found: Option<Oid>,
) -> std::result::Result<Bounded<UndecidedCommit>, RepoError> {
    let Some(found) = found else {
        return Ok(Bounded::default());
    };
    let (new, more) = Ancestry::new(objects).latest_new(found, decided, SHOWN)?;
    let shown = new.into_iter().map(|it| UndecidedCommit::read(objects, it));
    Ok(Bounded {
        shown: shown.collect::<std::result::Result<_, _>>()?,
        more,
    })
}

/// Finds decisions that start at another value than the one decided before them.
pub(super) fn unexplained_moves(session: &Session) -> Result<Vec<UnexplainedMove>> {
    let (tally, objects) = (&session.loaded.tally, session.loaded.objects());
    let mut found = Vec::new();
    for subject in tally.subjects() {
        let Some(name) = subject.ref_name() else {
            continue;
        };
        for id in decisions_about(tally, subject) {
            if let Some(change) = tally.ref_change(id)
                && let Some(decided) = session.forced_move(name, change.base, change.from)?
            {
                found.push(UnexplainedMove {
                    name: name.clone(),
                    decided,
                    found: change.from,
                    before: id,
                    is_undone: change.to == decided,
                    content: MoveContent::of(objects, decided, change.from),
                });
            }
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use git_quorum_repository::repo::Repo;
    use git_quorum_repository::repo::testing::Sandbox;

    use super::*;

    /// Writes a child of `parent` with any tree and any text in the place of the time.
    fn child(sandbox: &Sandbox, repo: &Repo, parent: Oid, tree: &str, time: &str) -> Oid {
        let who = format!("Eve <eve@example.org> {time}");
        let text = format!("tree {tree}\nparent {parent}\nauthor {who}\ncommitter {who}\n\nSlip\n");
        let write = [
            "hash-object",
            "-t",
            "commit",
            "-w",
            "--literally",
            "--stdin",
        ];
        let id = sandbox.git_bytes(repo.git_dir(), &write, text.as_bytes());
        String::from_utf8(id).unwrap().trim().parse().unwrap()
    }

    #[test]
    fn a_commit_without_a_valid_time_is_listed_without_one() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let decided = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let objects = repo.objects().unwrap();
        let tree = objects.tree_of(decided).unwrap().to_string();
        for (claimed, shown) in [("86400 +0000", "1970-01-02T00:00:00Z"), ("soon +0000", "")] {
            let found = child(&sandbox, &repo, decided, &tree, claimed);
            let content = MoveContent::of(&objects, Some(decided), Some(found));
            assert_eq!(content.commits.shown[0].time, shown);
            assert_eq!(content.commits.shown[0].title, "Slip");
            assert_eq!(content.unreadable, None);
        }
    }

    #[test]
    fn a_move_that_cannot_be_read_does_not_look_like_one_that_brings_nothing() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let decided = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let objects = repo.objects().unwrap();
        let absent = "1".repeat(decided.to_string().len());
        let without_tree = child(&sandbox, &repo, decided, &absent, "1 +0000");
        for (found, commits) in [(without_tree, 1), (absent.parse().unwrap(), 0)] {
            let content = MoveContent::of(&objects, Some(decided), Some(found));
            assert_eq!(content.commits.shown.len(), commits);
            assert!(content.unreadable.unwrap().contains(&absent));
        }
    }
}
