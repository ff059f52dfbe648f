//! Proposes a branch: plans it, and signs the levels that need a proposal.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::RefEdit;

use super::carrying::{Follower, follow_revision, next_follower};
use super::closed_edits::ClosedEdits;
use super::plan_view::{LeftBehind, LevelAction, LevelView, PlanView};
use super::proposed::Submitted;
use super::proposed_value::override_own;
use super::refusals::for_whole_branch;
use super::shared_commits::check_not_shared;
use super::stacking::find_own;
use super::submission::{Run, Step, Submission};
use super::undone::check_not_undone;
use crate::changes::planning::branch_change::{Head, Remembered};
use crate::changes::planning::plan::{Action, Level, Plan, Top};
use crate::changes::planning::propose_request::Propose;
use crate::changes::planning::survey::Survey;
use crate::changes::reviewing::review::withdraw_closed;
use crate::changes::signing::draft::approve;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::workspace::agent_records::AgentRecord;
use crate::changes::workspace::stack_files::{BranchRecord, Lower};
use crate::{Code, Context, Result, Session, Writer};

/// What new commits on a branch do to its open change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NewCommits {
    /// They replace it.
    Replace,
    /// They are stacked on it, unless they are plainly its revision.
    Stack,
    /// They replace only what the request names, and it has the title. That is the default of the library.
    AsAsked,
}

/// Makes sure that a branch is proposed as it is now. Without new commits, nothing is signed.
pub fn propose_branch(
    writer: &mut Writer,
    context: &Context,
    head: &Head,
    request: &Propose,
    new_commits: NewCommits,
) -> Result<Submitted> {
    let request = &writer.masked(follow_revision(writer.session(), head, request)?);
    // The plan would take the next task on this branch for the revision of a closed change.
    withdraw_closed(writer)?;
    if let Some(closed) = ClosedEdits::find(writer.session(), writer.member(), head, request)? {
        // An author who only repeats her wait gets its result, with the reason for the closing.
        if closed.is_as_proposed && new_commits == NewCommits::Replace && !request.is_new {
            return Ok(Submitted::as_before(closed.change));
        }
        return Err(closed.refusal(writer.session())?);
    }
    let (planned, mut submitted) = loop {
        let planned = Planned::read(writer, head, request, new_commits)?;
        let work = match planned.prepare(writer, context, Run::Real) {
            Err(error) if writer.has_missed_landing(&error)? => {
                writer.reread()?;
                continue;
            }
            prepared => prepared?,
        };
        let is_resumed = writer.has_unsent_entries();
        if is_resumed && request.approve {
            planned.approve_kept_levels(writer)?;
        }
        let submitted = match work {
            Work::Sign(submission) => submission.sign(writer)?,
            Work::Keep(view) => Some(planned.keep(writer, &view, is_resumed)?),
        };
        if let Some(submitted) = submitted {
            break (planned, submitted);
        }
    };
    let session = writer.session();
    submitted.plan = planned.view(writer, Some(&submitted))?;
    remember_agent(session, context, &submitted);
    let revised = planned.revised_levels();
    for &id in &planned.plan.landed_anyway {
        submitted.remarks.push(format!(
            "Your branch has gone on without {} {}, but that change has landed. If you no longer \
             want it, propose its revert.",
            id.short(),
            Untrusted(&session.change_view(id)?.title).quoted()
        ));
    }
    if new_commits != NewCommits::AsAsked || head.is_branch_or_head() {
        let remembered = Remembered {
            kept: planned.kept_changes().collect(),
            before: planned.record,
            change: session.change_id(submitted.id),
            title: planned.given_title,
            lower_revisions: submitted.lower_revisions.iter().map(|it| it.1).collect(),
            dropped: planned.plan.dropped,
        };
        head.remember(session, remembered)?;
    }
    if new_commits != NewCommits::AsAsked {
        for level in &revised {
            let remarks = carry_along(writer, context, request, level)?;
            submitted.remarks.extend(remarks);
        }
    }
    Ok(submitted)
}

/// Records the conversation that has proposed a branch, so that a watcher can tell it of its turns.
fn remember_agent(session: &Session, context: &Context, submitted: &Submitted) {
    if let Some(agent) = &context.coding_agent
        && let Some(conversation) = &agent.conversation
        // A panel has no watcher, which would remove the records again.
        && !session.is_author_of_panel()
    {
        let levels = submitted.plan.levels.iter();
        let ids = levels.filter_map(|level| level.change_id);
        for id in ids.chain([session.change_id(submitted.id)]) {
            AgentRecord::write(&session.repo, id, conversation);
        }
    }
}

/// Rebases and proposes the author's other branches that are built on a revised change. Returns what
/// she should hear about that.
fn carry_along(
    writer: &mut Writer,
    context: &Context,
    request: &Propose,
    revised: &Lower,
) -> Result<Vec<String>> {
    let mut remarks = Vec::new();
    let mut tried = Vec::new();
    while let Some(Follower { head, old_tip }) = next_follower(writer, revised, &tried)? {
        tried.push(head.name().to_owned());
        let branch = quote::line(RefName::shorten(head.name()));
        let upper = Propose {
            title: None,
            approve: request.approve,
            merges_if_moved: true,
            ..Propose::new(head.tip.to_string(), "")
        };
        // Her own revision is signed by now. If this fails, the upper change remains her task.
        match propose_branch(writer, context, &head, &upper, NewCommits::Stack) {
            Ok(carried) => {
                let edit = RefEdit::change(head.name().to_owned(), Some(old_tip), Some(head.tip));
                writer.session().repo.transaction(&[edit])?;
                remarks.push(format!(
                    "Your branch {branch} was built on the old version. It was rebased from {}, and \
                     proposed as {}.",
                    old_tip.short(),
                    writer.session().change_id(carried.id).short()
                ));
                remarks.extend(carried.remarks);
            }
            Err(error) => remarks.push(format!(
                "Your branch {branch} is built on the old version, and could not follow: {}",
                error.message
            )),
        }
    }
    Ok(remarks)
}

/// Returns what [`propose_branch`] would do, or its error. Signs nothing, and runs no hook.
pub fn plan_branch(
    writer: &mut Writer,
    context: &Context,
    head: &Head,
    request: &Propose,
    new_commits: NewCommits,
) -> Result<PlanView> {
    let request = &writer.masked(follow_revision(writer.session(), head, request)?);
    if let Some(closed) = ClosedEdits::find(writer.session(), writer.member(), head, request)? {
        return Err(closed.refusal(writer.session())?);
    }
    let (mut planned, work) = loop {
        let planned = Planned::read(writer, head, request, new_commits)?;
        match planned.prepare(writer, context, Run::Dry) {
            Err(error) if writer.has_missed_landing(&error)? => writer.reread()?,
            prepared => break (planned, prepared?),
        }
    };
    let existing = match work {
        Work::Sign(submission) => submission.existing_top(writer),
        Work::Keep(view) => Some(view.change_id),
    };
    if let (Some(id), Some(top)) = (existing, planned.plan.levels.last_mut()) {
        top.action = Action::Keep(id);
    }
    planned.view(writer, None)
}

/// A plan, with the request for each level that needs a proposal.
struct Planned {
    tip: Oid,
    record: Option<BranchRecord>,
    plan: Plan,
    /// The commits that the positions of the plan stand for.
    commits: Vec<Oid>,
    lower: Vec<Step>,
    /// The ref of the lower steps. `None` if there are none.
    name_of_lower: Option<RefName>,
    top: Step,
    /// The change that the top level keeps or revises, if the branch has its files.
    same_files: Option<ProposalView>,
    is_caught_up: bool,
    /// The value of `-m`, also that of an earlier run for the same change.
    given_title: Option<String>,
}

enum Work {
    Sign(Box<Submission>),
    Keep(Box<ProposalView>),
}

impl Planned {
    fn read(
        writer: &Writer,
        head: &Head,
        request: &Propose,
        new_commits: NewCommits,
    ) -> Result<Self> {
        let session = writer.session();
        let survey = Survey::new(session, writer.member(), head, request)?;
        survey.check_state_of_jj()?;
        let landed = survey.record_copies()?;
        let asked = match (&request.replaces, new_commits) {
            (Some(typed), _) => Top::Replaces(match find_own(writer, typed)? {
                Some(stacked) => stacked.id(),
                None => session.change_id(session.proposal(typed)?),
            }),
            // The same command again goes on with the change that it has made.
            _ if request.is_new && !survey.is_proposed_as_it_is() => Top::New,
            (None, NewCommits::AsAsked) => Top::New,
            (None, NewCommits::Replace) => Top::Revises,
            (None, NewCommits::Stack) => Top::Stacks,
        };
        let (plan, commits) = match survey.landed_change(asked)? {
            Some(view) => {
                check_not_undone(writer, &view)?;
                let action = match asked {
                    Top::Revises => Action::Keep(view.change_id),
                    // Its proposal says why there is nothing to propose.
                    _ => Action::New,
                };
                let earlier = survey
                    .record
                    .iter()
                    .flat_map(|it| it.earlier.iter().copied());
                (
                    Plan::of_one_level(action, earlier.collect()),
                    vec![head.tip],
                )
            }
            None => survey.plan(survey.check_not_behind(asked)?, &landed, new_commits)?,
        };
        let mut planned = Self {
            tip: head.tip,
            record: survey.record.clone(),
            plan,
            commits,
            lower: Vec::new(),
            name_of_lower: None,
            top: Step {
                request: request.clone(),
                revises: None,
                is_lower_level: false,
                folded: Vec::new(),
            },
            same_files: None,
            is_caught_up: false,
            given_title: request.title.clone(),
        };
        if new_commits != NewCommits::AsAsked && !request.revives && !request.keep_commits {
            planned.check_has_only_own_work(session, head)?;
        }
        // She may take up the last change of the branch again, even if she has withdrawn it.
        let recorded = survey.recorded_change();
        let ended = recorded.filter(|it| !it.is_under_way() && !it.is_done());
        planned.top.revises = ended.map(|it| it.change_id);
        planned.add_lower_steps(&survey, asked)?;
        let is_new = planned
            .plan
            .levels
            .last()
            .is_some_and(|it| it.action == Action::New);
        if new_commits != NewCommits::AsAsked || !is_new {
            planned.complete_top(&survey)?;
        }
        Ok(planned)
    }

    fn check_has_only_own_work(&self, session: &Session, head: &Head) -> Result<()> {
        let mut proposed = Vec::from_iter(self.record.as_ref().map(|record| record.tip));
        let mut first_new = 0;
        for level in &self.plan.levels {
            match level.action {
                Action::Keep(_) => first_new = level.last + 1,
                Action::Revise(id) => proposed.extend(session.commits_of(id)?),
                Action::New => {}
            }
        }
        proposed.retain(|commit| matches!(session.loaded.objects().contains(*commit), Ok(true)));
        let new = self.commits.get(first_new..).unwrap_or_default();
        check_not_shared(session, head, new, &proposed)
    }

    fn commit_at(&self, level: &Level) -> Oid {
        self.commits.get(level.last).copied().unwrap_or(self.tip)
    }

    /// Returns the commit after which a level begins. `None` for the lowest one.
    fn commit_below(&self, level: &Level) -> Option<Oid> {
        let mut levels = self.plan.levels.iter();
        let lower = levels.rfind(|it| it.last < level.last)?;
        Some(self.commit_at(lower))
    }

    fn add_lower_steps(&mut self, survey: &Survey<'_>, asked: Top) -> Result<()> {
        let Some((top, lower)) = self.plan.levels.split_last() else {
            return Ok(());
        };
        self.top.folded = top.folded.clone();
        for level in lower {
            let Action::Revise(id) = level.action else {
                continue;
            };
            let commit = self.commit_at(level);
            let view = survey.session.change_view(id)?;
            self.name_of_lower = view.subject.ref_name().cloned();
            let mut title = survey.new_title(&view, level, self.commit_below(level), commit)?;
            let mut text = None;
            let is_named = |it: &EntryId| asked == Top::Replaces(*it);
            if is_named(&id) || level.folded.iter().any(is_named) {
                // The words of the request are about the change that it names.
                self.top.request.replaces = None;
                self.given_title = None;
                title = self.top.request.title.take().or(title);
                text = self.top.request.text.take();
            }
            self.lower.push(Step {
                request: Propose {
                    replaces: Some(id.to_string()),
                    title,
                    text,
                    approve: survey.request.approve,
                    asks_owner: self.top.request.asks_owner,
                    revives: self.top.request.revives,
                    squashes: self.top.request.squashes,
                    allows_credentials: self.top.request.allows_credentials,
                    merges_if_moved: true,
                    ..Propose::new(commit.to_string(), "")
                },
                revises: None,
                is_lower_level: true,
                folded: level.folded.clone(),
            });
        }
        Ok(())
    }

    /// Gives the request for the top level its title, and the change that it replaces.
    fn complete_top(&mut self, survey: &Survey<'_>) -> Result<()> {
        let Some(level) = self.plan.levels.last() else {
            return Ok(());
        };
        let below = self.commit_below(level);
        let request = &mut self.top.request;
        if request.replaces.is_some() {
            return Ok(());
        }
        let Some(id) = level.action.change() else {
            if request.title.is_none() {
                request.title = Some(survey.title_of_commits(below, self.tip)?);
            }
            return Ok(());
        };
        let view = survey.session.change_view(id)?;
        if request.title.is_none() {
            self.given_title = if level.is_part {
                None
            } else {
                survey.given_title(&view).cloned()
            };
            request.title = match &self.given_title {
                Some(title) => Some(title.clone()),
                None => survey.new_title(&view, level, below, self.tip)?,
            };
        }
        request.replaces = Some(id.to_string());
        self.is_caught_up = !view.is_done() && survey.has_caught_up(&view)?;
        if level.action == Action::Keep(id) || survey.has_files_of(&view)? {
            self.same_files = Some(view);
        }
        Ok(())
    }

    fn prepare(&self, writer: &mut Writer, context: &Context, run: Run) -> Result<Work> {
        let kept = self.same_files.clone().map(|it| Work::Keep(Box::new(it)));
        if let Some(Action::Keep(_)) = self.plan.levels.last().map(|it| it.action)
            && let Some(kept) = kept
        {
            return Ok(kept);
        }
        let error = match Submission::prepare(writer, context, &self.lower, &self.top, run) {
            Ok(submission) => return Ok(Work::Sign(Box::new(submission))),
            Err(error) => error,
        };
        let stack = self
            .same_files
            .as_ref()
            .and_then(|it| it.status.stack.as_ref());
        let is_as_before = match error.code {
            Code::NothingToPropose => self.lower.is_empty(),
            // Its status says which change below it is gone, and how to rebase the whole stack.
            Code::NotDescendant => stack.is_some_and(|it| it.gone.is_some()),
            _ => false,
        };
        match kept {
            Some(kept) if is_as_before => Ok(kept),
            _ => Err(match &self.name_of_lower {
                Some(name) => {
                    let session = writer.session();
                    for_whole_branch(session, error, self.tip, name, self.kept_changes().last())?
                }
                None => error,
            }),
        }
    }

    /// Returns the changes that the plan replaces, each with the commit of its revision.
    fn revised_levels(&self) -> Vec<Lower> {
        let mut revised = Vec::new();
        for level in &self.plan.levels {
            if let Action::Revise(id) = level.action {
                let commit = self.commit_at(level);
                let ids = level.folded.iter().chain([&id]);
                revised.extend(ids.map(|&id| Lower { id, commit }));
            }
        }
        revised
    }

    fn kept_changes(&self) -> impl Iterator<Item = EntryId> {
        self.plan.levels.iter().filter_map(|it| match it.action {
            Action::Keep(id) => Some(id),
            Action::Revise(_) | Action::New => None,
        })
    }

    /// A run may have been killed between a proposal and its approval.
    fn approve_kept_levels(&self, writer: &mut Writer) -> Result<()> {
        for id in self.kept_changes() {
            if writer.session().loaded.tally.proposal(id).is_some()
                && writer.session().change_view(id)?.state.is_open()
            {
                approve(writer, writer.session().latest_version(id))?;
            }
        }
        Ok(())
    }

    /// Proposes nothing. Pushes if the last run was killed before it could.
    fn keep(
        &self,
        writer: &mut Writer,
        view: &ProposalView,
        is_resumed: bool,
    ) -> Result<Submitted> {
        let is_public = writer.session().loaded.tally.proposal(view.id).is_some();
        if self.top.request.overrides && is_public && !view.is_done() {
            override_own(writer, view.id, self.top.request.reason_of_override())?;
        }
        if is_resumed {
            writer.finish(&[])?;
        }
        let id = if view.is_done() {
            view.change_id
        } else {
            view.id
        };
        Ok(Submitted {
            is_caught_up: self.is_caught_up,
            ..Submitted::as_before(id)
        })
    }

    /// Describes the plan, with the ids of its new proposals if it was carried out.
    fn view(&self, writer: &Writer, submitted: Option<&Submitted>) -> Result<PlanView> {
        let session = writer.session();
        let mut view = PlanView::default();
        let is_plain = matches!(&*self.plan.levels, [only] if only.folded.is_empty());
        if submitted.is_none() || !is_plain {
            for level in &self.plan.levels {
                view.levels.push(self.level_view(writer, level, submitted)?);
            }
        }
        let replaced = Vec::from_iter(view.levels.iter().flat_map(|it| it.replaces.clone()));
        let result = view.levels.last().and_then(|it| it.change_id);
        let result = submitted.map(|it| session.change_id(it.id)).or(result);
        for &id in self.plan.left.iter().filter(|it| Some(**it) != result) {
            view.left_behind
                .extend(LeftBehind::of(session, id, &replaced)?);
        }
        Ok(view)
    }

    fn level_view(
        &self,
        writer: &Writer,
        level: &Level,
        submitted: Option<&Submitted>,
    ) -> Result<LevelView> {
        let session = writer.session();
        let commit = self.commit_at(level);
        let is_top = self.plan.levels.last() == Some(level);
        let old = level.action.change();
        let id = match (submitted, level.action) {
            (Some(submitted), _) if is_top => Some(session.change_id(submitted.id)),
            (_, Action::Keep(id)) => Some(id),
            (None, _) => None,
            (Some(_), _) => old
                .map(|it| session.change_view(it))
                .transpose()?
                .map(|it| it.change_id),
        };
        let is_kept =
            id.is_some() && (id == old || submitted.is_some_and(|it| is_top && it.existing));
        let mut steps = self.lower.iter().map(|it| &it.request);
        let request = if is_top {
            Some(&self.top.request)
        } else {
            steps.find(|it| it.replaces == old.map(|id| id.to_string()))
        };
        let title = match (id, request.and_then(|it| it.title.clone()), old) {
            (Some(id), _, _) | (None, None, Some(id)) => session.change_view(id)?.title,
            (None, title, _) => title.unwrap_or_default(),
        };
        let mut view = LevelView {
            action: LevelAction::Keep,
            change_id: id,
            title,
            commit,
            replaces: Vec::new(),
        };
        if !is_kept {
            view.action = old.map_or(LevelAction::New, |_| LevelAction::Revise);
            view.replaces.extend(old.iter().chain(&level.folded));
        }
        Ok(view)
    }
}
