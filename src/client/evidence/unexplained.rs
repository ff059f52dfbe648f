//! Moves of protected refs that no decision made, and what they brought.

use schemars::JsonSchema;
use serde::Serialize;

use crate::audit::decisions_about;
use crate::charter::RefName;
use crate::client::error::Result;
use crate::client::list::{Bounded, SHOWN};
use crate::client::session::Session;
use crate::id::{EntryId, Oid};
use crate::repo::{Ancestry, Objects};
use crate::time::rfc3339;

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

/// How an undecided value differs from the decided one. Both lists are empty if commits are missing.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct MoveContent {
    /// The commits that the decided value lacks, the latest first.
    pub commits: Bounded<UndecidedCommit>,
    /// The paths in which the two values differ.
    pub files: Bounded<String>,
}

/// A commit that came in without a decision. Nothing proves its author and its time.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct UndecidedCommit {
    /// The commit.
    pub commit: Oid,
    /// The author, as the commit names it.
    pub author: String,
    /// When it was committed, as the commit claims.
    pub time: String,
    /// The first line of its message.
    pub title: String,
}

impl MoveContent {
    pub(super) fn of(objects: &Objects, decided: Option<Oid>, found: Option<Oid>) -> Self {
        let (new, more) = match found {
            Some(found) => Ancestry::new(objects)
                .latest_new(found, decided, SHOWN)
                .unwrap_or_default(),
            None => Default::default(),
        };
        let commits = new.into_iter().map(|commit| {
            let head = objects.commit_head(commit).unwrap_or_default();
            UndecidedCommit {
                commit,
                author: head.author,
                time: rfc3339(objects.commit_time(commit).unwrap_or_default()),
                title: head.title,
            }
        });
        let paths = objects.changed_paths(decided, found).unwrap_or_default();
        let files = paths.iter().map(|path| String::from_utf8_lossy(path));
        Self {
            commits: Bounded {
                shown: commits.collect(),
                more,
            },
            files: Bounded::first(files.map(String::from).collect(), SHOWN),
        }
    }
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
