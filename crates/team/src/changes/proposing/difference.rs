//! The refusal of a branch that has taken edits out of a landed change, and the rebase that makes the
//! difference a new commit.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::store::has_edits;

use super::replay::{replay, store_like};
use crate::changes::planning::change_commits::{ChangeCommits, StandIns};
use crate::changes::planning::copies::base_of;
use crate::changes::planning::squash::title_of;
use crate::changes::planning::way_to_change::Rebase;
use crate::changes::workspace::rewrites::PURGE_ADVICE;
use crate::changes::workspace::stack_files::StackFiles;
use crate::{Code, Error, Result, Session};

/// How many paths the error names.
const PATHS_SHOWN: usize = 5;

/// `run` has the commits from the base of the plan up to the last one that was made of the `versions`.
/// The branch ends at `tip`.
pub(super) fn refusal_of_edited(
    session: &Session,
    change: EntryId,
    versions: &[EntryId],
    run: &[Oid],
    tip: Oid,
) -> Result<Error> {
    let objects = session.loaded.objects();
    let proposal = session.loaded.tally.ref_change(change);
    let proposal = proposal.ok_or_else(|| Error::internal("A landed change has no proposal."))?;
    let mut lacking = Vec::new();
    for file in objects.changed_files(proposal.from, proposal.to)? {
        if !has_edits(objects, objects.entry_at(tip, &file.path)?, &file)? {
            lacking.push(String::from_utf8_lossy(&file.path).into_owned());
        }
    }
    let message = format!(
        "Your branch has an edited version of {} {}, which has landed. A merge would not give you \
         your version of {}, so nothing was proposed.",
        change.short(),
        Untrusted(&proposal.title).quoted(),
        quote::paths(lacking.iter().take(PATHS_SHOWN))
    );
    let error = Error::new(Code::NotDescendant, message);
    let others = format!("if your commits are other work, add --merge\n{PURGE_ADVICE}");
    let Some(rebase) = difference(session, versions, run)? else {
        let words = format!("merge the protected branch, and make your edits again\n{others}");
        return Ok(error.hint(words));
    };
    let words =
        format!("make the difference a new commit, and then run the same command again\n{others}");
    Ok(error.hint(Hint::after(&words, rebase.command(session, tip)?)))
}

/// Returns the rebase that replaces a run of commits by the landed changes and one commit with the
/// difference. It changes no file of the branch. `None` if those changes do not apply to its base.
fn difference(session: &Session, landed: &[EntryId], run: &[Oid]) -> Result<Option<Rebase>> {
    let objects = session.loaded.objects();
    let (Some(mut base), Some(&last)) = (base_of(objects, run)?, run.last()) else {
        return Ok(None);
    };
    let stand_ins = StandIns::read(session)?;
    let mut text = CommitText::read(objects, last)?;
    for &id in landed {
        let change = ChangeCommits::read(session, id, &stand_ins)?;
        let Some((Some(span), Some(original))) = change.map(|it| (it.span, it.own.last().copied()))
        else {
            return Ok(None);
        };
        let original = CommitText::read(objects, original)?;
        let Some(copy) = replay(session, span, &original, base)? else {
            return Ok(None);
        };
        base = if objects.tree_of(copy)? == objects.tree_of(span.to)? {
            span.to
        } else {
            StackFiles::of(session).add_rebased(span.to, copy)?;
            copy
        };
        if [title_of(&original), session.change_view(id)?.title].contains(&title_of(&text)) {
            text.message = format!("Revise \"{}\"\n", title_of(&text));
        }
    }
    let onto = store_like(objects, &text, objects.tree_of(last)?, base)?;
    Ok(Some(Rebase { after: last, onto }))
}
