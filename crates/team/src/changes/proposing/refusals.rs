//! The errors for a branch that gets no plan, each with the command that helps.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::{Untrusted, shell_word};

use super::difference::refusal_of_edited;
use super::footing::edits_do_not_apply;
use crate::change_step::ChangeStep;
use crate::changes::planning::branch_change::BRANCHES;
use crate::changes::planning::plan::{Stop, Top};
use crate::changes::planning::survey::{Findings, Survey};
use crate::changes::planning::way_to_change::Rebase;
use crate::{Code, Error, Result, Session};

impl Survey<'_> {
    /// Fails if the branch is nothing but a change of another member or working tree.
    pub(super) fn check_has_own_work(&self, findings: &Findings) -> Result<()> {
        let situation = &findings.situation;
        let mut changes = situation.changes.iter();
        let Some(foreign) = findings.only_foreign else {
            return Ok(());
        };
        if situation.insists || changes.any(|it| it.role.is_own() && it.traces.end.is_some()) {
            return Ok(());
        }
        let view = self.session.change_view(foreign)?;
        let id = foreign.short();
        let message = if !view.is_under_way() && !view.state.is_lost() {
            return Ok(());
        } else if view.proposer != *self.member {
            if view.subject.ref_name() != Some(&self.ref_name()?) {
                return Ok(());
            }
            format!(
                "Your branch adds no commit to {id}, which {} has proposed. To propose those commits \
                 as your own change, add --keep-commits.",
                view.proposer
            )
        } else if situation.top == Top::Revises
            || (situation.top == Top::Stacks && self.request.title.is_none())
        {
            format!("Your branch adds no commit to {id}, which another worktree has proposed.")
        } else {
            return Ok(());
        };
        let next = Hint::after(
            "commit your work first, or wait for that change",
            format!("git quorum wait {id}"),
        );
        Err(Error::new(Code::NothingToPropose, message).hint(next))
    }

    pub(super) fn refusal(&self, stop: &Stop, findings: &Findings) -> Error {
        let error = match stop {
            Stop::Doubt(change) => self.doubt(*change, findings),
            Stop::Edited {
                change,
                versions,
                last,
            } => {
                let run = findings.commits.get(..=*last).unwrap_or_default();
                refusal_of_edited(self.session, *change, versions, run, self.whole_tip())
            }
            Stop::Borrowed { change, commits } => {
                let run = findings.commits.get(commits.clone()).unwrap_or_default();
                self.borrowed(*change, run, *commits.start() == 0)
            }
        };
        error.unwrap_or_else(|cause| cause)
    }

    fn doubt(&self, change: EntryId, findings: &Findings) -> Result<Error> {
        let id = change.short();
        let view = self.session.change_view(change)?;
        let cause = if findings.overlaps(change) {
            "and your commits repeat some of its edits. They"
        } else {
            "which cannot land as it is. Your commits have nothing in common with it, so they"
        };
        let message = format!(
            "This branch proposed {id} {}, {cause} may be its revision or other work. Nothing was \
             proposed.",
            Untrusted(&view.title).quoted()
        );
        let name = self.head.name();
        let revision = match name.strip_prefix(BRANCHES) {
            Some(branch) => branch,
            None if self.head.is_branch_or_head() => "HEAD",
            None => name,
        };
        let propose = format!("git quorum propose {}", shell_word(revision));
        let revise = format!("{propose} --replaces {id}");
        let step = if findings.overlaps(change) {
            let words = format!("if they revise it\nif they are other work: {propose} --new");
            ChangeStep::after(&words, revise)
        } else {
            let words = format!("if they are other work\nif they revise it: {revise}");
            ChangeStep::after(&words, format!("{propose} --new"))
        };
        Ok(Error::new(Code::NotDescendant, message).with_step(step))
    }

    /// `run` has the commits that come from the change, the oldest first.
    fn borrowed(&self, change: EntryId, run: &[Oid], is_at_bottom: bool) -> Result<Error> {
        let session = self.session;
        let (Some(&first), Some(&last)) = (run.first(), run.last()) else {
            return Err(Error::internal("The plan names no commit."));
        };
        let view = session.change_view(change)?;
        let is_undecided = view.is_under_way() || view.state.is_lost();
        let id = change.short();
        let origin = if view.change_id != change {
            format!("{id}, which was replaced by {}", view.change_id.short())
        } else if is_undecided {
            format!("the undecided change {id} by {}", view.proposer)
        } else {
            format!("{id}, which was withdrawn")
        };
        let message = format!(
            "Your commit {} comes from {origin}. Nothing was proposed. To propose it too, add --revive.",
            last.short()
        );
        let mut onto = session.loaded.objects().parents(first)?.first().copied();
        if is_undecided && is_at_bottom {
            let commits = session.commits_of(view.change_id)?;
            if let Some(&commit) = commits.first()
                && session.loaded.objects().contains(commit)?
            {
                onto = Some(commit);
            }
        } else if view.is_done() && is_at_bottom {
            onto = session.ref_value(self.ref_name()?.as_str())?.or(onto);
        }
        Ok(
            Error::new(Code::NotDescendant, message).with_step(ChangeStep::Rebase {
                commit: self.head.tip,
                place: session.repo.workplace(self.head.tip),
                after: last,
                onto: onto.unwrap_or(first),
                replaces: None,
            }),
        )
    }
}

pub(super) fn has_newer_version(old: EntryId, new: EntryId) -> Error {
    let new = new.short();
    let message = format!(
        "Your branch is still at the version {}, which you have replaced by {new} from somewhere \
         else. Nothing was proposed.",
        old.short()
    );
    let words = format!(
        "to go on with the newer version\nto go back to this one: git quorum propose --replaces {new}"
    );
    let step = ChangeStep::after(&words, format!("git quorum checkout {new}"));
    Error::new(Code::NotDescendant, message).with_step(step)
}

/// Makes the advice after an error at one level move the whole branch, which ends at `tip`. `kept`
/// is its highest change that needs no revision.
pub(super) fn for_whole_branch(
    session: &Session,
    error: Error,
    tip: Oid,
    name: &RefName,
    kept: Option<EntryId>,
) -> Result<Error> {
    let rebase = match error.step() {
        // A merge at the top would resolve nothing for the levels below it.
        _ if error.code == Code::MergeConflict && error.offered_hint().is_some() => {
            Rebase::onto_ref(session, name, tip)?
        }
        Some(&ChangeStep::Rebase { after, onto, .. }) => Rebase { after, onto },
        _ => return Ok(error),
    };
    if let Some(lower) = kept
        && error.code == Code::MergeConflict
        && has_base_of(session, tip, lower, rebase.onto)?
    {
        return Ok(edits_do_not_apply(lower));
    }
    let words = "rebase your stack, resolve any conflicts, and then propose it again";
    Ok(error.hint(Hint::after(words, &rebase.command(session, tip)?)))
}

/// Returns whether `tip` has all commits of the ref at `value` that a proposal has. A rebase then
/// brings the branch no closer to that proposal.
fn has_base_of(session: &Session, tip: Oid, id: EntryId, value: Oid) -> Result<bool> {
    let Some(proposed) = session.loaded.tally.ref_change(id).and_then(|it| it.to) else {
        return Ok(false);
    };
    for base in session.repo.merge_bases(value, proposed)? {
        if !session.has_ancestor(tip, base)? {
            return Ok(false);
        }
    }
    Ok(true)
}
