//! Finds what is left of a stack when one of its changes has landed. An author who hears "done"
//! stops, so nobody would take up a level that cannot go on.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;

use crate::change_step::ChangeStep;
use crate::changes::agenda::progress::Progress;
use crate::changes::agenda::task::TaskKind;
use crate::changes::standing::value::Stage;
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::workspace::stack_files::StackFiles;
use crate::{Note, Result, Session};

/// A level of a stack that needs its author.
pub(super) struct StoppedLevel {
    pub progress: Progress,
    pub step: ChangeStep,
}

/// Returns the first of these levels for which its author has a task in this working tree.
pub(super) fn first_stopped(
    session: &Session,
    author: &MemberName,
    above: &BTreeSet<EntryId>,
) -> Result<Option<StoppedLevel>> {
    if above.is_empty() {
        return Ok(None);
    }
    let agenda = session.agenda(author, &session.open_without_rivals()?)?;
    for task in agenda.tasks.shown {
        let is_for_author = matches!(task.kind, TaskKind::Revise | TaskKind::ProposeAgain);
        if !is_for_author || !above.contains(&task.change_id) {
            continue;
        }
        let progress = Progress::of(session, session.change_view(task.change_id)?)?;
        // A change that waits for its turn, or whose rejection others can outvote, may still land.
        if progress.stage != Stage::Pending {
            return Ok(Some(StoppedLevel {
                progress,
                step: task.step,
            }));
        }
    }
    Ok(None)
}

/// Returns a note that names these levels.
pub(super) fn note_on_open(session: &Session, above: &BTreeSet<EntryId>) -> Result<Note> {
    let mut titles = BTreeMap::new();
    for change in above {
        titles.insert(*change, session.change_view(*change)?.title);
    }
    Ok(Note::OpenAbove(titles))
}

/// Returns the undecided changes that are built on any version of a change, directly or not.
pub(super) fn changes_above(session: &Session, change: EntryId) -> Result<BTreeSet<EntryId>> {
    let tally = &session.loaded.tally;
    let mut versions = BTreeSet::from_iter(replaced_changes(tally, change));
    versions.insert(change);
    let mut above = BTreeSet::new();
    for proposal in tally.unsettled() {
        if tally
            .changes_below(proposal.id)
            .any(|it| versions.contains(&it))
        {
            above.insert(tally.first_version(proposal.id));
        }
    }
    // Formats before 5 keep the upper levels in the clone, until their lower changes are decided.
    let files = StackFiles::of(session);
    for record in files.waiting()? {
        if versions.contains(&files.present_id(record.lower.id)?) {
            above.insert(record.id());
        }
    }
    Ok(above)
}
