//! `propose --wait`: proposes a branch, and ticks until its change has landed or needs somebody.

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Keeper, Repo};
use schemars::JsonSchema;
use serde::Serialize;

use super::landing::Lander;
use super::member_loop::{CloneNode, LoopOptions, Outage, SHORTEST_DEADLINE};
use super::rest_of_stack::{changes_above, first_stopped, note_on_open};
use super::wait::INTERVAL;
use super::waiting::following_new_key;
use crate::change_step::ChangeStep;
use crate::changes::agenda::feedback::Feedback;
use crate::changes::agenda::progress::Progress;
use crate::changes::checks::retry::ask_for_retry;
use crate::changes::checks::test_result::KnownEntries;
use crate::changes::landing::queue_refresh::refresh_queue_for;
use crate::changes::planning::branch_change::{Head, pin_target, stopped_halfway};
use crate::changes::proposing::owners_override::OwnersOverride;
use crate::changes::proposing::plan_view::PlanView;
use crate::changes::proposing::propose::{Propose, submit};
use crate::changes::proposing::propose_branch::{NewCommits, propose_branch};
use crate::changes::reviewing::review::withdraw;
use crate::changes::standing::blocker::Blocker;
use crate::changes::standing::lost::notes_on_setback;
use crate::changes::standing::pending::{Knowledge, Waits, note_on_stopped_watchers};
use crate::changes::standing::value::Stage;
use crate::changes::versions::open::open_changes;
use crate::session::author::{Author, with_proposer};
use crate::session::{Session, backend};
use crate::{Answer, Bounded, Code, Context, Error, Note, Result, SHOWN, WriteOptions};

/// How long the command waits by default. With its last sync it returns within 100 seconds, which
/// is before the shell of an agent gives up on it.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(90);

/// How long proposing may take even if the timeout is shorter.
const SHORTEST_PROPOSAL: Duration = Duration::from_secs(30);

/// How often one run proposes a change again, after a lost race or if the rules cannot renew it.
const REPETITIONS: usize = 3;

/// What to propose, and how long to wait for it.
pub struct ProposeWait {
    pub request: Propose,
    pub timeout: Duration,
    /// Whether to ask for one more run of the checks that have failed.
    pub asks_for_retry: bool,
}

/// A change that was proposed and waited for.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Awaited {
    /// The id of the change. Renewals and batches keep it.
    pub id: EntryId,
    #[serde(flatten)]
    pub progress: Progress,
    #[serde(flatten)]
    pub feedback: Feedback,
    /// The lowest change above a landed one that needs its author. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped_above: Option<Progress>,
    /// The paths of the working tree that are in no commit, and so in no change.
    pub uncommitted: Bounded<String>,
    /// The commits that the branch got while the command waited, the newest first. They are not in
    /// the change. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub newer_commits: Option<Bounded<Oid>>,
    /// Why the branch has not moved to the landed commit. Absent if it has, or if it has newer commits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_moved: Option<String>,
    /// What its reviewers are warned of. For a new change, also the facts that they get, and the open
    /// changes that it conflicts with. Absent if there is nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    #[serde(flatten)]
    pub plan: PlanView,
    /// Why syncs fail. Absent if the last one worked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outage: Option<Outage>,
}

/// Proposes, unless the branch has its change already, and waits. `report` is called every few
/// seconds, and ends the wait if it still breaks after one more sync.
///
/// After the landing, a clean branch without newer commits moves to
/// the landed commit.
///
/// `warn` gets each warning about the change before the wait. `report` also gets the reason why the last landing has failed. The wait fails if the change
/// cannot land until somebody repairs a repository.
pub fn propose_and_wait(
    repo: &Repo,
    (context, write): (&Context, &WriteOptions),
    order: &ProposeWait,
    mut owner: Option<OwnersOverride>,
    warn: impl Fn(&str),
    mut report: impl FnMut(&Progress, Option<&str>) -> ControlFlow<()>,
) -> Result<Answer<Awaited>> {
    let started = Instant::now();
    let repo = &backend::of(repo)?.for_waiting(repo);
    let pinned = pin_target(repo, &order.request.target)?;
    let head = Head::of_target(&pinned, &order.request.target)?;
    let is_checked_out = head.is_some() && head == Head::read(&pinned, "HEAD")?;
    if is_checked_out && repo.is_halfway() {
        return Err(stopped_halfway());
    }
    let mut repetitions = 0;
    let mut all_warnings = Vec::new();
    let Followed {
        mut view,
        mut notes,
        step,
    } = loop {
        let left = || order.timeout.saturating_sub(started.elapsed());
        let proposed = following_new_key(&pinned, context, write, |repo, _| {
            let limited = with_deadlines(repo, left());
            propose(&limited, (context, write), order, head.as_ref())
        });
        let Proposal {
            id,
            known,
            has_synced,
            warnings,
            plan,
        } = match proposed {
            // A plain `git fetch` takes none of our locks. The next attempt finds what this one signed.
            Err(error) if error.code == Code::RefMoved && repetitions < REPETITIONS => {
                repetitions += 1;
                continue;
            }
            Err(error) if !is_checked_out => {
                return Err(error.map_step(|step| away_from_head(step, head.as_ref())));
            }
            proposed => proposed?,
        };
        for line in plan.touched_lines() {
            warn(&line);
        }
        for warning in warnings {
            if !all_warnings.contains(&warning) {
                warn(&warning);
                all_warnings.push(warning);
            }
        }
        if let Some(owner) = owner.take() {
            owner.sign(id, order.request.reason_of_override())?;
        }
        let mut followed = following_new_key(repo, context, write, |repo, _| {
            let waiting = LoopOptions {
                interval: INTERVAL,
                timeout: Some(left()),
                has_synced,
                ..LoopOptions::default()
            };
            follow(repo, (context, write), (id, waiting), &mut report)
        })?;
        followed.view.plan = plan;
        known.mark(&mut followed.view.progress.results);
        let may_repeat = head.is_some() && order.request.replaces.is_none();
        if !followed.view.progress.is_repeatable
            || !may_repeat
            || repetitions == REPETITIONS
            || left().is_zero()
        {
            break followed;
        }
        repetitions += 1;
    };
    view.warnings = all_warnings;
    if view.progress.proposal.status.standing.closed_by().is_some() {
        let id = view.progress.proposal.id;
        let session = Session::open(repo.clone(), context)?;
        with_proposer(session, context, write, |writer| withdraw(writer, id, ""))?;
    }
    let session = Session::open(repo.clone(), context)?;
    if let Some(head) = &head {
        view.newer_commits = newer_commits(&session, head, view.id)?;
    }
    match &head {
        Some(head) if is_checked_out => catch_up(&session, head, &mut view)?,
        _ => view.progress.is_checked_out = false,
    }
    let has_landed = view.progress.stage == Stage::Landed;
    if has_landed {
        // The author's next branch begins there.
        notes.extend(session.follow_landings()?);
        notes.extend(tags_left(&session, view.id, head.as_ref())?);
    }
    let on_branch = match view.newer_commits {
        Some(_) if has_landed => Some(ChangeStep::ProposeAndWait),
        _ => step,
    };
    let mut next = match on_branch {
        Some(step) if !is_checked_out => Some(away_from_head(step, head.as_ref())),
        step => step,
    };
    let mut stage = view.progress.stage;
    if has_landed {
        let above = changes_above(&session, view.id)?;
        if let Some(stopped) = first_stopped(&session, &view.progress.proposal.proposer, &above)? {
            stage = stopped.progress.stage;
            next = next.or(Some(stopped.step));
            view.stopped_above = Some(stopped.progress);
        } else if !above.is_empty() {
            notes.push(note_on_open(&session, &above)?);
        }
    }
    let answer = match stage.code() {
        Some(code) => Answer::no(code, view),
        None => Answer::yes(view),
    };
    Ok(answer.next(next.map(|it| it.hint())).notes(notes))
}

/// Replaces a step that would act on `HEAD`, after something else was proposed.
fn away_from_head(step: ChangeStep, proposed: Option<&Head>) -> ChangeStep {
    match (step, proposed) {
        (ChangeStep::ProposeAndWait, _) => ChangeStep::words("run the same command again"),
        (ChangeStep::FixAndPropose | ChangeStep::CatchUp { .. }, Some(head)) => {
            ChangeStep::Other(head.switch_step())
        }
        (step, _) => step,
    }
}

/// Returns the repository in which to propose when so much time is left.
fn with_deadlines(repo: &Repo, left: Duration) -> Repo {
    let end = |shortest| Instant::now().checked_add(left.max(shortest));
    match (end(SHORTEST_PROPOSAL), end(SHORTEST_DEADLINE)) {
        (Some(for_remote), Some(for_locks)) => {
            repo.with_deadline(for_remote).with_lock_deadline(for_locks)
        }
        _ => repo.clone(),
    }
}

/// The change that a run waits for.
struct Proposal {
    id: EntryId,
    /// What the ledger had before.
    known: KnownEntries,
    /// Whether the service has all entries of the author, and the fetch left nothing to report.
    has_synced: bool,
    warnings: Vec<String>,
    plan: PlanView,
}

/// Proposes, unless the change exists already. The key is free afterwards.
fn propose(
    repo: &Repo,
    (context, write): (&Context, &WriteOptions),
    order: &ProposeWait,
    head: Option<&Head>,
) -> Result<Proposal> {
    let session = Session::open(repo.clone(), context)?;
    let request = &order.request;
    let (proposed, _) = with_proposer(session, context, write, |writer| {
        let known = KnownEntries::of(&writer.session().loaded.tally);
        let submitted = match head {
            Some(head) => propose_branch(writer, context, head, request, NewCommits::Replace)
                .map_err(|error| advise(writer.session(), head, request, error))?,
            None => submit(writer, context, request)?,
        };
        let id = writer.session().change_id(submitted.id);
        if order.asks_for_retry {
            ask_for_retry(writer, id)?;
        }
        let author = Author::of(writer.session(), write)?;
        let has_synced = author.is_some_and(|it| !it.has_unsent_entries(writer.session()))
            && !writer.session().has_notes_on_fetch();
        Ok(Proposal {
            id,
            known,
            has_synced,
            warnings: submitted.warnings(writer.session()),
            plan: submitted.plan,
        })
    })?;
    Ok(proposed)
}

/// Makes the advice after an error fit an author who stays on one branch and repeats one command.
fn advise(session: &Session, head: &Head, request: &Propose, mut error: Error) -> Error {
    // That command would lack the change that she has named.
    if request.replaces.is_none() {
        error = error.map_step(ChangeStep::on_own_branch);
    }
    if error.code != Code::NothingToPropose {
        return error;
    }
    // Here and below, a failed read must not replace the error that is reported.
    let files = session.repo.uncommitted().unwrap_or_default();
    let paths = [files.changed, files.untracked].concat();
    if !paths.is_empty() {
        let paths = quote::paths(paths.iter().take(SHOWN));
        let message = format!("There is no new commit to propose. Not committed: {paths}");
        let advice = "commit your work with git add and git commit, and run the same command again";
        error = Error::new(error.code, message).hint(advice);
    }
    // She may have undone that change, or only have reset the branch for her next task.
    if let Ok(Some(change)) = head.unsettled_change(session) {
        let id = change.short();
        error.message += &format!(
            "\nYour earlier change {id} is not withdrawn. It may land, or hold up others."
        );
        error = error.hint(format!(
            "if you no longer want it: git quorum withdraw {id}; otherwise commit your work, and \
             run the same command again"
        ));
    }
    error
}

/// How the wait for a change has ended.
struct Followed {
    view: Awaited,
    notes: Vec<Note>,
    /// What the change needs next, whatever has happened to its branch meanwhile.
    step: Option<ChangeStep>,
}

/// Ticks until a change is no longer pending, or until the time is over.
fn follow(
    repo: &Repo,
    (context, write): (&Context, &WriteOptions),
    (id, plan): (EntryId, LoopOptions),
    report: &mut impl FnMut(&Progress, Option<&str>) -> ControlFlow<()>,
) -> Result<Followed> {
    let mut member = CloneNode::open_waiting(repo, context, write, plan)?;
    if let Keeper::Team = repo.kind()?.keeper {
        member.plan.lander = Some(Lander::of_member());
    }
    let report_interval = report_interval(&member.session);
    let mut known = None;
    let mut was_ending = false;
    member.run_and_confirm(|step| {
        let session = &step.member.session;
        let progress = match known.take() {
            Some(known) if step.tick.is_skipped && step.member.is_subscribed() => known,
            _ => {
                refresh_queue_for(session, repo, id, step.is_last)?;
                Progress::of(session, session.change_view(id)?)?
            }
        };
        let knowledge = Knowledge::after_sync(step.outage.is_none());
        let deciding = progress.built_on.as_ref().unwrap_or(&progress.proposal);
        let waits = Waits::record(session, &*context.clock, [deciding], knowledge);
        // The receipt of a merge can arrive before its commit.
        let lacks_merge = match progress.commit {
            Some(commit) if progress.proposal.status.is_for_forge => {
                !session.loaded.objects().contains(commit)?
            }
            _ => false,
        };
        let mut feedback = Feedback::on(session, &progress.proposal.proposer, &[id])?;
        let goes_on = (progress.stage == Stage::Pending && feedback.interruption().is_none())
            || (progress.may_get_findings
                && progress.proposal.status.standing.closed_by().is_none())
            || progress.waits_for_other_agent()
            || lacks_merge;
        if goes_on && !step.is_last {
            if step.landing_needs_repair
                && progress.proposal.status.blocker() == Some(Blocker::Landing)
                && let Some(mut error) = step.tick.failure
            {
                let change = progress.proposal.change_id.short();
                error.message = format!("{change} is decided, but cannot land: {}", error.message);
                return Err(error);
            }
            let is_ending = report(&progress, step.not_landed.as_deref()).is_break();
            if !(is_ending && was_ending) {
                was_ending = is_ending;
                step.member.plan.ticks_at_once = is_ending;
                step.member.plan.longest_pause = Some(report_interval);
                step.member.await_change(progress.proposal.id)?;
                known = Some(progress);
                return Ok(ControlFlow::Continue(()));
            }
        }
        let next = progress.next(session);
        let mut notes = match progress.outvotable {
            // The result itself tells the author her choice.
            Some(_) => Vec::new(),
            None => notes_on_setback(session, &progress.proposal)?,
        };
        feedback.leave_out(&progress.complaints);
        if progress.stage == Stage::Pending {
            notes.extend(waits.notes(session));
            notes.extend(note_on_stopped_watchers(session, [deciding]));
        }
        let view = Awaited {
            feedback,
            id: progress.proposal.change_id,
            progress,
            stopped_above: None,
            uncommitted: Bounded::default(),
            newer_commits: None,
            not_moved: None,
            warnings: Vec::new(),
            plan: PlanView::default(),
            outage: step.outage,
        };
        notes.extend(step.member.daily_notes(step.member.name.as_ref()));
        if let Some(why) = &step.not_landed
            && view.progress.proposal.status.blocker() == Some(Blocker::Landing)
        {
            notes.push(Note::ToDo(format!(
                "A landing has failed: {}",
                quote::continued(why)
            )));
        }
        Ok(ControlFlow::Break(Followed {
            view,
            notes,
            step: next,
        }))
    })
}

/// Returns the time between two reports without news. Each report probes the service and reads its
/// health, so the time grows with every ten changes that others may wait for, up to 20 seconds.
fn report_interval(session: &Session) -> Duration {
    let open = open_changes(&session.loaded.tally).take(100).count();
    INTERVAL * u32::try_from(open / 10).unwrap_or(1).max(1)
}

/// Returns the commits that a branch has got since it was proposed, unless they have landed.
fn newer_commits(
    session: &Session,
    proposed: &Head,
    change: EntryId,
) -> Result<Option<Bounded<Oid>>> {
    let tip = match proposed.present_tip(&session.repo)? {
        Some(tip) if tip != proposed.tip => tip,
        _ => return Ok(None),
    };
    let mut known = Vec::from_iter(session.protected_branches()?.into_values());
    known.push(proposed.tip);
    // Another command may have revised the change, and the wait has followed that revision.
    known.extend(proposed.tip_in_change(session, change)?);
    let commits = session.repo.commits_between(&known, tip)?;
    if commits.is_empty() {
        return Ok(None);
    }
    Ok(Some(Bounded::first(commits, SHOWN)))
}

/// Names the tags on the commits that a landing has replaced.
fn tags_left(session: &Session, change: EntryId, head: Option<&Head>) -> Result<Vec<Note>> {
    let mut notes = Vec::new();
    if let (Some(landed), Some(head)) = (session.decided_value(change), head)
        && landed != head.tip
        && session.loaded.objects().contains(landed)?
        // The tag of a hotfix must not get what a later release has.
        && session.repo.tags_between(head.tip, landed)?.is_empty()
    {
        for (tag, kind) in session.repo.tags_between(landed, head.tip)? {
            notes.push(Note::TagLeft { tag, kind, landed });
        }
    }
    Ok(notes)
}

/// Lists what is not committed, and moves the branch of a landed change if that loses nothing.
fn catch_up(session: &Session, proposed: &Head, view: &mut Awaited) -> Result<()> {
    let repo = &session.repo;
    let files = repo.uncommitted()?;
    if view.progress.stage == Stage::Landed
        && let Some(landed) = session.decided_value(view.id)
        && landed != proposed.tip
        // The author may have gone on while this command waited.
        && Head::read(repo, "HEAD")?.as_ref() == Some(proposed)
    {
        if repo.is_halfway() || (!files.changed.is_empty() && repo.has_edits(landed)?) {
            view.not_moved = Some("it has uncommitted changes".to_owned());
        } else {
            view.not_moved = match repo.move_head(landed) {
                Ok(moved) => moved.err().map(|obstacle| obstacle.to_string()),
                Err(error) => Some(error.to_string()),
            };
        }
    }
    view.uncommitted = Bounded::first([files.changed, files.untracked].concat(), SHOWN);
    Ok(())
}
