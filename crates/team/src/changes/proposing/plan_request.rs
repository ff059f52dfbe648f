//! Puts a request to the planner, and finds the titles of the levels that it returns.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::objects::history::CommitText;

use super::propose_branch::NewCommits;
use super::refusals::has_newer_version;
use crate::Result;
use crate::changes::planning::branch::Branch;
use crate::changes::planning::change_commits::{ChangeCommits, StandIns};
use crate::changes::planning::copies::has_failure;
use crate::changes::planning::plan::{Change, Level, Plan, Role, Title, Top, plan};
use crate::changes::planning::propose_request::Target;
use crate::changes::planning::squash::{keeps_only_subject, title_of};
use crate::changes::planning::survey::{Findings, Survey};
use crate::changes::refs::known_queue::ask_for_queue;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::workspace::squash_text::without_skip_ci;

/// Returns the change of the branch for which a panel's conflict queue is to be asked.
fn change_that_needs_turn(findings: &Findings) -> Option<EntryId> {
    let changes = findings.situation.changes.iter();
    let waiting = changes.filter(|it| it.health.needs_turn);
    let highest = waiting.max_by_key(|it| (it.role == Role::Current, it.traces.end));
    highest.map(|it| it.id)
}

impl Survey<'_> {
    /// Returns the plan, and the commits that its positions stand for.
    pub(super) fn plan(
        &self,
        top: Top,
        landed: &[EntryId],
        new_commits: NewCommits,
    ) -> Result<(Plan, Vec<Oid>)> {
        let request = self.request;
        let mut findings = self.read(top)?;
        if let Some(id) = change_that_needs_turn(&findings) {
            ask_for_queue(&self.session.repo, Some(id))?;
            findings = self.read(top)?;
        }
        let tip = findings.commits.len() - 1;
        findings.situation.landed = self.read_landed(landed, &findings.commits)?;
        findings.situation.merges = matches!(request.target, Target::Merge(_));
        findings.situation.insists =
            request.keep_commits || request.revives || new_commits == NewCommits::AsAsked;
        for change in &mut findings.situation.changes {
            if change.role.is_own() && change.traces.end == Some(tip) {
                let view = self.session.change_view(change.id)?;
                change.health.needs_new_proposal = self.asks_for_more(&view, top)?;
                change.health.is_retitled = self.corrects_title(change, &view, top)?;
            }
        }
        self.check_has_own_work(&findings)?;
        let mut plan = plan(&findings.situation).map_err(|stop| self.refusal(&stop, &findings))?;
        if request.keep_commits {
            plan.merge_into_top();
        }
        Ok((plan, findings.commits))
    }

    /// Returns the change that was last proposed from here, if it has landed and the branch has
    /// nothing else.
    pub(super) fn landed_change(&self, top: Top) -> Result<Option<ProposalView>> {
        let (Some(record), Some(view)) = (&self.record, self.recorded_change()) else {
            return Ok(None);
        };
        if !view.is_done() || !self.may_go_on_with(&view, top)? {
            return Ok(None);
        }
        let tips = [Some(record.tip), self.session.decided_value(view.id)];
        let is_unchanged = tips.contains(&Some(self.head.tip)) || self.has_caught_up(&view)?;
        Ok((is_unchanged && self.title_for(&view) != Title::New).then_some(view))
    }

    fn may_go_on_with(&self, view: &ProposalView, top: Top) -> Result<bool> {
        let is_for_this_ref =
            self.request.onto.is_none() || view.subject.ref_name() == Some(&self.ref_name()?);
        Ok(matches!(top, Top::Stacks | Top::Revises) && is_for_this_ref)
    }

    /// Fails if the branch has stayed at a version that its author has replaced from somewhere else.
    /// If both have the same files, the branch goes on with the newer one.
    pub(super) fn check_not_behind(&self, top: Top) -> Result<Top> {
        let session = self.session;
        let tip = self.head.tip;
        let Some(view) = self.recorded_change() else {
            return Ok(top);
        };
        let new = view.change_id;
        if !(view.is_under_way() || view.state.is_lost())
            || !self.may_go_on_with(&view, top)?
            || self.title_for(&view) == Title::New
            || self.head.tip_in_change(session, new)?.is_some()
            || session.commits_of(new)?.contains(&tip)
        {
            return Ok(top);
        }
        for old in replaced_changes(&session.loaded.tally, new) {
            if self.head.tip_in_change(session, old)? == Some(tip)
                || session.commits_of(old)?.contains(&tip)
            {
                if self.has_files_of(&view)? {
                    return Ok(Top::Replaces(new));
                }
                return Err(has_newer_version(old, new));
            }
        }
        Ok(top)
    }

    /// Returns whether a change that has every commit of the branch is revised for its title alone.
    fn corrects_title(&self, change: &Change, view: &ProposalView, top: Top) -> Result<bool> {
        if change.title != Title::New || !view.state.is_open() {
            return Ok(false);
        }
        let is_one_commit = self.commits.len() == 1;
        // A script that repeats `--wait` must not answer a rejection with other words.
        if top == Top::Revises {
            return Ok(!is_one_commit && view.rejections.is_empty());
        }
        if is_one_commit && keeps_only_subject(self.session, self.request.keep_commits)? {
            return Ok(false);
        }
        Ok(!self.request.is_new
            && !change.health.has_lost_lower
            && self.proposed_here.contains(&view.change_id))
    }

    /// Returns whether a change that has every commit of the branch needs a new proposal all the same.
    fn asks_for_more(&self, view: &ProposalView, top: Top) -> Result<bool> {
        let session = self.session;
        let request = self.request;
        let ends_wait_in_stack = match &view.status.stack {
            Some(stack) => request.keep_commits || (request.revives && stack.obstacle.is_some()),
            None => false,
        };
        // A script that repeats `--wait` must not replace its change for a date in the description.
        let corrects_text = match (&request.text, session.loaded.tally.ref_change(view.id)) {
            (Some(text), Some(old)) => {
                // The footers of her commits may stand between its paragraphs.
                let mut paragraphs = text.trim().split("\n\n");
                top == Top::Stacks && !paragraphs.all(|paragraph| old.text.contains(paragraph))
            }
            _ => false,
        };
        Ok(corrects_text
            || ends_wait_in_stack
            || view.status.is_outdated()
            || (self.has_caught_up(view)? && has_failure(session, view)))
    }

    pub(super) fn has_files_of(&self, view: &ProposalView) -> Result<bool> {
        let objects = self.session.loaded.objects();
        let Some(&commit) = self.session.commits_of(view.change_id)?.first() else {
            return Ok(false);
        };
        Ok(objects.contains(commit)?
            && objects.tree_of(commit)? == objects.tree_of(self.head.tip)?)
    }

    /// Returns the title for the revision of a change that ends at `last`. `None` keeps the old title,
    /// which is right unless that was the subject of a commit that she has reworded or dropped.
    pub(super) fn new_title(
        &self,
        view: &ProposalView,
        level: &Level,
        below: Option<Oid>,
        last: Oid,
    ) -> Result<Option<String>> {
        if level.is_part {
            return self.title_of_commits(below, last).map(Some);
        }
        let session = self.session;
        let has_title = |commit: &Oid| {
            let text = CommitText::read(session.loaded.objects(), *commit);
            text.is_ok_and(|it| title_of(&it) == view.title)
        };
        let from_top = self.commits.iter().skip_while(|it| **it != last);
        if view.is_done() || from_top.take_while(|it| Some(**it) != below).any(has_title) {
            return Ok(None);
        }
        match ChangeCommits::read(session, view.change_id, &StandIns::read(session)?)? {
            Some(old) if old.own.iter().any(has_title) => {
                self.title_of_commits(below, last).map(Some)
            }
            _ => Ok(None),
        }
    }

    /// Returns the subject of a commit up to `last` that belongs to no lower change.
    pub(super) fn title_of_commits(&self, below: Option<Oid>, last: Oid) -> Result<String> {
        let session = self.session;
        let name = self.ref_name()?;
        let mut first = last;
        if let Some(from) = session.ref_value(name.as_str())? {
            let mut branch = Branch::read(session, &name, (from, last), true)?;
            if let Some(below) = below {
                branch.rest_on(session, below)?;
            }
            let mut branch = branch.proposed_by(session, self.member, &name)?;
            branch.stay_above_lost(session, self.member, &[])?;
            first = branch.title_commit(session)?;
        }
        let mut commit = CommitText::read(session.loaded.objects(), first)?;
        if first != last {
            commit.message = without_skip_ci(commit.message);
        }
        Ok(title_of(&commit))
    }
}
