//! Proposes a branch: as a new change, as the revision of its change, or not at all.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::objects::history::CommitText;

use super::branch::Branch;
use super::branch_change::{Head, Search};
use super::catching_up::has_failure;
use super::propose::{Propose, ProposeOptions, Submitted, Target, implied_ref, submit};
use super::proposed_value::override_own;
use super::squash::title_of;
use super::squash_text::without_skip_ci;
use super::undone::check_not_undone;
use crate::client::changes::state::origins::Origins;
use crate::client::changes::state::progress::is_outdated;
use crate::client::changes::state::proposal::ProposalView;
use crate::client::changes::state::status::Blocker;
use crate::client::changes::state::versions::replaced_changes;
use crate::client::session::ref_choice::choose_ref;
use crate::client::{Code, Context, Error, Result, Writer};

/// What new commits on a branch do to its open change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NewCommits {
    /// They replace it.
    Replace,
    /// They are stacked on it, unless they are plainly its revision.
    Stack,
}

/// Makes sure that a branch is proposed as it is now. Without new commits, nothing is signed.
pub fn propose_branch(
    writer: &mut Writer,
    context: &Context,
    head: &Head,
    request: &Propose,
    options: &ProposeOptions,
    new_commits: NewCommits,
) -> Result<Submitted> {
    let request = &writer.masked(request.clone());
    let search = Search::new(writer.session(), writer.member(), head, request)?;
    search.record_catching_up()?;
    let own = search.change_to_go_on_with(new_commits)?;
    let options = &ProposeOptions {
        revises: search.change_to_revise(),
        ..options.clone()
    };
    let mut request = request.clone();
    if let Some(view) = &own
        && request.title.is_none()
    {
        request.title = search.given_title(view).cloned();
    }
    let given_title = request.title.clone();
    let submitted = match own {
        Some(view) if view.is_done() => {
            check_not_undone(writer, &view)?;
            match new_commits {
                NewCommits::Replace => Submitted::as_before(view.change_id),
                // This says why there is nothing to propose.
                NewCommits::Stack => {
                    request.title.get_or_insert(view.title);
                    submit(writer, context, &request, options)?
                }
            }
        }
        Some(view) if search.asks_for_nothing_new(&view, options, new_commits)? => {
            let has_caught_up = search.has_caught_up(&view)?;
            if options.overrides && view.status.stack.as_ref().is_none_or(|it| it.is_public) {
                override_own(writer, view.id, &view.title)?;
            }
            if has_caught_up {
                Submitted::caught_up(view.id)
            } else {
                Submitted::as_before(view.id)
            }
        }
        Some(view) => {
            let has_same_files = search.has_files_of(&view)?;
            if !has_same_files && let Some(old) = search.replaced_version(&view)? {
                return Err(has_newer_version(old, view.change_id));
            }
            if request.title.is_none() && search.has_reworded(&view)? {
                request.title = Some(search.title_of_commits()?);
            }
            request.replaces = Some(view.change_id.to_string());
            match submit(writer, context, &request, options) {
                Err(error) if error.code == Code::NothingToPropose && has_same_files => {
                    Submitted::as_before(view.id)
                }
                // Its status says which change below it is gone, and how to rebase the whole stack.
                Err(error)
                    if error.code == Code::NotDescendant
                        && has_same_files
                        && view
                            .status
                            .stack
                            .as_ref()
                            .is_some_and(|it| it.gone.is_some()) =>
                {
                    Submitted::as_before(view.id)
                }
                result => result?,
            }
        }
        None => {
            if request.title.is_none() && request.replaces.is_none() {
                request.title = Some(search.title_of_commits()?);
            }
            submit(writer, context, &request, options)?
        }
    };
    let session = writer.session();
    head.remember(session, session.change_id(submitted.id), given_title)?;
    Ok(submitted)
}

fn has_newer_version(old: EntryId, new: EntryId) -> Error {
    let new = new.short();
    let message = format!(
        "Your branch is still at the version {}, which you have replaced by {new} from somewhere \
         else. Nothing was proposed.",
        old.short()
    );
    let advice = format!(
        "to go on with the newer version: git quorum checkout {new}\n\
         to go back to this one: git quorum propose --replaces {new}"
    );
    Error::new(Code::NotDescendant, message).hint(advice)
}

impl Search<'_> {
    /// Returns the change that the request is about. `None` if it begins a new one.
    fn change_to_go_on_with(&self, new_commits: NewCommits) -> Result<Option<ProposalView>> {
        if self.request.replaces.is_some() {
            return Ok(None);
        }
        let has_title = self.request.title.is_some();
        let may_stack = new_commits == NewCommits::Stack;
        match self.own_change() {
            Ok(Some(view)) if !may_stack || self.is_plainly_about(&view)? => Ok(Some(view)),
            // With a title, she may propose the commit of another working tree as her own.
            Err(error) if error.code == Code::NothingToPropose && has_title && may_stack => {
                Ok(None)
            }
            Err(error) => Err(error),
            Ok(_) if has_title => Ok(None),
            Ok(_) => self.rewritten_change(),
        }
    }

    /// Returns whether the request is about the branch's change, and not about one on top of it.
    fn is_plainly_about(&self, view: &ProposalView) -> Result<bool> {
        if view.is_done() || (self.has_caught_up(view)? && !self.has_new_title(view)) {
            return Ok(true);
        }
        if self.request.title.is_some() {
            let blocker = view.status.blocker;
            let is_faulted = !view.rejections.is_empty()
                || matches!(blocker, Some(Blocker::Objection | Blocker::FailedCheck));
            return Ok(is_faulted && !self.has_new_title(view) && !self.is_up_to_date(view)?);
        }
        let old = self.session.commits_of(view.change_id)?;
        Ok(view.status.waits_for_author()
            || is_outdated(view)
            || self.session.is_stopped(view)
            || self.is_up_to_date(view)?
            || self.has_amended(&old))
    }

    /// Returns the change whose commit the tip has replaced, as after a rebase within a stack.
    fn rewritten_change(&self) -> Result<Option<ProposalView>> {
        for view in self.revisable_changes(|old| self.has_amended(old))? {
            if view.subject.ref_name() == Some(&self.ref_name()?)
                && self.shares_a_file(&view)?
                && !Origins::of(self.session)?.is_elsewhere(view.change_id)
                // Otherwise the tip is a copy, and not a replacement.
                && !self.is_on_a_branch(&view)?
            {
                return Ok(Some(view));
            }
        }
        Ok(None)
    }

    fn is_on_a_branch(&self, view: &ProposalView) -> Result<bool> {
        let branches = self.session.repo.list(&["refs/heads/"])?;
        for commit in self.session.commits_of(view.change_id)? {
            for &tip in branches.values() {
                if self.session.loaded.objects().is_ancestor(commit, tip)? {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Returns whether the branch lacks the commits of a change, and ends with the same subject or the
    /// same files. A commit that cannot be read is not hers.
    fn has_amended(&self, old: &[Oid]) -> bool {
        let objects = self.session.loaded.objects();
        let Some(&last) = old.first() else {
            return false;
        };
        let subject = |commit| objects.commit_head(commit).ok().map(|it| it.title);
        let files = |commit| objects.tree_of(commit).ok();
        !old.iter().any(|it| self.commits.contains(it))
            && (subject(last) == subject(self.head.tip) || files(last) == files(self.head.tip))
    }

    /// Returns whether the title of a change is the subject of a commit that has another one now.
    fn has_reworded(&self, view: &ProposalView) -> Result<bool> {
        let objects = self.session.loaded.objects();
        let has_title = |commit: &Oid| {
            CommitText::read(objects, *commit).is_ok_and(|it| title_of(&it) == view.title)
        };
        let old = self.session.commits_of(view.change_id)?;
        Ok(old.first().is_some_and(has_title) && !self.commits.iter().any(has_title))
    }

    fn asks_for_nothing_new(
        &self,
        view: &ProposalView,
        options: &ProposeOptions,
        new_commits: NewCommits,
    ) -> Result<bool> {
        let is_open_squash = view.state.is_open() && self.commits.len() > 1;
        let corrects_title =
            is_open_squash && view.rejections.is_empty() && self.has_new_title(view);
        let ends_wait_in_stack = match &view.status.stack {
            Some(stack) => options.keep_commits || (options.revives && stack.obstacle.is_some()),
            None => false,
        };
        // A script that repeats `--wait` must not replace its change for a date in the description.
        let corrects_text = match (
            &self.request.text,
            self.session.loaded.tally.ref_change(view.id),
        ) {
            (Some(text), Some(old)) => {
                new_commits == NewCommits::Stack && !old.text.contains(text.trim())
            }
            _ => false,
        };
        Ok(!corrects_title && !corrects_text && !ends_wait_in_stack && self.is_up_to_date(view)?)
    }

    /// Returns whether a change needs no new proposal: it has every commit, and can go on as it is.
    fn is_up_to_date(&self, view: &ProposalView) -> Result<bool> {
        if self.has_caught_up(view)? && has_failure(self.session, view) {
            return Ok(false);
        }
        Ok(self.is_proposed_as(view)?
            && !is_outdated(view)
            && !self
                .session
                .manners()?
                .needs_rebase(self.session, view, self.head.tip)?)
    }

    /// Returns the earlier version of a change at which the branch has stayed. `None` also if the
    /// present version came from this branch, because then its author has gone back on purpose.
    fn replaced_version(&self, view: &ProposalView) -> Result<Option<EntryId>> {
        let session = self.session;
        if self.is_proposed_as(view)? || self.head.tip_in_change(session, view.change_id)?.is_some()
        {
            return Ok(None);
        }
        for old in replaced_changes(&session.loaded.tally, view.change_id) {
            if self.head.tip_in_change(session, old)? == Some(self.head.tip)
                || session.commits_of(old)?.contains(&self.head.tip)
            {
                return Ok(Some(old));
            }
        }
        Ok(None)
    }

    fn has_files_of(&self, view: &ProposalView) -> Result<bool> {
        let objects = self.session.loaded.objects();
        let Some(&commit) = self.session.commits_of(view.change_id)?.first() else {
            return Ok(false);
        };
        Ok(objects.tree_of(commit)? == objects.tree_of(self.head.tip)?)
    }

    pub(super) fn ref_name(&self) -> Result<RefName> {
        match &self.request.onto {
            Some(onto) => choose_ref(self.session, Some(onto)),
            None => implied_ref(self.session, &Target::Commit(self.head.tip.to_string())),
        }
    }

    /// Returns the subject of a commit that belongs to no earlier change.
    fn title_of_commits(&self) -> Result<String> {
        let session = self.session;
        let tip = self.head.tip;
        let name = self.ref_name()?;
        let first = match session.ref_value(name.as_str())? {
            Some(from) => Branch::read(session, &name, (from, tip), true)?
                .proposed_by(session, self.member, &name)?
                .title_commit(session)?,
            None => tip,
        };
        let mut commit = CommitText::read(session.loaded.objects(), first)?;
        if first != tip {
            commit.message = without_skip_ci(commit.message);
        }
        Ok(title_of(&commit))
    }
}
