//! Trying a proposal: in a reused directory, or in the member's own working tree. Signs nothing.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;

use git_quorum_audit::evidence_line::{EvidenceLine, TrialOutcome};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Ident, Lacking, MergeOutcome, ReusedFolder, Warmth};
use schemars::JsonSchema;
use serde::Serialize;

use super::command::{CheckCommand, runner};
use super::launcher::{Launcher, Purpose};
use crate::answer::Answer;
use crate::changes::reading::diff::{
    check_fetched, check_not_dropped, note_on_lower, step_after_look,
};
use crate::changes::reviewing::check::{CheckOutcome, outcome_of, proposed_commit, refuse_lacking};
use crate::error::{Error, Result};
use crate::session::Session;
use crate::{Code, SHOWN, hints};

/// A command to try on a proposal.
#[derive(Debug, Clone)]
pub struct Trial {
    /// The program and its arguments.
    pub command: Vec<OsString>,
    /// How the command runs.
    pub launcher: Launcher,
    /// The user's variables, which an unconfined command gets in place of those of a check.
    pub user_variables: Vec<(OsString, OsString)>,
    /// Whether to remove the ignored files of earlier trials first.
    pub clean: bool,
    /// Whether to run even if this clone lacks submodules or files of Git LFS.
    pub incomplete: bool,
}

/// How a trial ended.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Tried {
    /// The proposal.
    pub id: EntryId,
    /// The id of its first version.
    pub change_id: EntryId,
    /// The value of the ref that the proposal was merged with. `None` if no merge was needed.
    pub merged_with: Option<Oid>,
    /// Whether the command ended with status 0 in time.
    pub passed: bool,
    /// How the command ended, in a sentence.
    pub text: String,
    /// The SHA-256 of everything that the command printed.
    pub log: Digest,
    /// The directory in which it ran.
    pub folder: String,
    /// Whether ignored files of earlier trials could be there.
    pub reused: bool,
    /// The submodules and files of Git LFS that were missing, in words. Empty if none was.
    pub lacking: String,
}

impl Tried {
    /// Returns the lines of evidence for a review. `command` is the command as it was typed.
    pub fn evidence(&self, command: &str) -> Vec<String> {
        let outcome = TrialOutcome {
            failure: if self.passed { None } else { Some(&self.text) },
            log: self.log,
            reused: self.reused,
            merged_with: self.merged_with,
            lacks_files: !self.lacking.is_empty(),
        };
        vec![EvidenceLine::Command(command).text(), outcome.to_string()]
    }
}

/// A proposal that was checked out.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Switched {
    /// The proposal.
    pub id: EntryId,
    /// The id of its first version.
    pub change_id: EntryId,
    /// The commit that HEAD is at now.
    pub commit: Oid,
    /// The ref that keeps the commits which HEAD had, and no branch has. Absent if there were none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub saved: Option<String>,
}

/// Checks the proposed commit out in the working tree of the session, with a detached HEAD.
pub fn checkout(session: &Session, id: EntryId) -> Result<Answer<Switched>> {
    let commit = fetched_commit(session, id)?;
    let change_id = session.change_id(id);
    let way = session.repo.keep_way_back(commit)?;
    session.repo.switch_to(commit).map_err(|error| {
let next = format!("commit or move your own files first, or leave them alone: git quorum try {} -- COMMAND", change_id.short());
Error::from(error).hint(next)
})?;
    session.repo.record_look(commit, &way);
    let next = way.place.map(|place| {
        let branch = place.strip_prefix("refs/heads/");
        hints::switch_back(branch.unwrap_or(&place), branch.is_none())
    });
    Ok(Answer::yes(Switched {
        id,
        change_id,
        commit,
        saved: way.saved,
    })
    .next(next)
    .notes(session.notes.clone())
    .notes(note_on_lower(session, id, "These files also have")))
}

/// Runs a command on a proposal, merged with the latest value of its branch. `output` receives what
/// the command prints. The result is negative ([`Code::CommandFailed`]) if the command fails.
pub fn try_proposal(
    session: &Session,
    id: EntryId,
    trial: &Trial,
    output: &mut dyn FnMut(&[u8]),
) -> Result<Answer<Tried>> {
    let (commit, merged_with) = commit_to_try(session, id)?;
    let purpose = Purpose::Trial(&trial.command);
    let command = trial.launcher.command(session, id, purpose)?;
    let job = TrialJob {
        session,
        id,
        commit,
        trial,
    };
    // The two have separate directories, so that confined code leaves nothing for unconfined commands.
    let ended = if command.is_confined() {
        job.run_confined(command, output)?
    } else {
        job.run_unconfined(command, output)?
    };
    let view = Tried {
        id,
        change_id: session.change_id(id),
        merged_with,
        passed: ended.outcome.passed,
        text: ended.outcome.text,
        log: ended.outcome.log,
        folder: ended.directory.display().to_string(),
        reused: ended.reused,
        lacking: ended.lacking.to_string(),
    };
    answer_of(session, view)
}

struct TrialJob<'a> {
    session: &'a Session,
    id: EntryId,
    commit: Oid,
    trial: &'a Trial,
}

struct Ended {
    outcome: CheckOutcome,
    directory: PathBuf,
    reused: bool,
    lacking: Lacking,
}

impl TrialJob<'_> {
    fn run_confined(
        &self,
        mut command: CheckCommand,
        output: &mut dyn FnMut(&[u8]),
    ) -> Result<Ended> {
        if self.trial.clean
            && let Some(directory) = &mut command.directory
        {
            directory.files.clear()?;
        }
        let prepared = command.prepare(&self.session.repo, self.commit, Warmth::Warm)?;
        self.refuse_lacking(&prepared.lacking)?;
        Ok(Ended {
            directory: prepared.path().to_owned(),
            reused: command
                .directory
                .as_ref()
                .is_some_and(|it| it.files.has_warm_state()),
            lacking: prepared.lacking.clone(),
            outcome: command.run(prepared, &AtomicBool::new(false), output)?,
        })
    }

    /// Runs the command as the user, or through her runner.
    fn run_unconfined(
        &self,
        command: CheckCommand,
        output: &mut dyn FnMut(&[u8]),
    ) -> Result<Ended> {
        let repo = &self.session.repo;
        let Some(folder) = ReusedFolder::lock(repo)? else {
            let message =
                "Another command is trying a proposal in the directory of this working tree.";
            let next = "run this command again when that one has ended";
            return Err(Error::new(Code::Locked, message).hint(next));
        };
        if self.trial.clean {
            folder.clear()?;
        }
        let reused = folder.path().exists();
        let lacking = folder.fill(self.commit)?;
        self.refuse_lacking(&lacking)?;
        if runner(repo)?.is_some() {
            folder.copy_history()?;
        }
        let mut request = command.request;
        request.environment.clone_from(&self.trial.user_variables);
        Ok(Ended {
            outcome: outcome_of(&request, folder.run(&request, output))?,
            directory: folder.path().to_owned(),
            reused,
            lacking,
        })
    }

    fn refuse_lacking(&self, lacking: &Lacking) -> Result<()> {
        if self.trial.incomplete {
            return Ok(());
        }
        refuse_lacking(self.session, self.id, lacking)
    }
}

/// Returns the commit to try, and the value of the branch that was merged into it.
fn commit_to_try(session: &Session, id: EntryId) -> Result<(Oid, Option<Oid>)> {
    let proposed = fetched_commit(session, id)?;
    Ok(match value_to_merge(session, id, proposed)? {
        Some(value) => (merge(session, id, value, proposed)?, Some(value)),
        None => (proposed, None),
    })
}

fn answer_of(session: &Session, view: Tried) -> Result<Answer<Tried>> {
    let note = note_on_lower(session, view.id, "The command also ran");
    if view.passed {
        let next = step_after_look(session, view.id)?;
        return Ok(Answer::yes(view).next(next).notes(note));
    }
    let id = view.change_id.short();
    let next = format!("if the change is at fault: git quorum reject {id} -m WHY");
    let answer = Answer::no(Code::CommandFailed, view).next(Hint::words(next));
    Ok(answer.notes(note))
}

fn fetched_commit(session: &Session, id: EntryId) -> Result<Oid> {
    let value = proposed_commit(session, id)?;
    check_not_dropped(session, id, value)?;
    check_fetched(session, value)?;
    session.check_bound(id)?;
    Ok(session.loaded.objects().peel(value)?)
}

/// The latest decided value of the branch. `None` if the proposal contains or replaces it.
fn value_to_merge(session: &Session, id: EntryId, proposed: Oid) -> Result<Option<Oid>> {
    let tally = &session.loaded.tally;
    let Some(change) = tally.ref_change(id) else {
        return Ok(None);
    };
    if change.rewrite || !change.name.as_str().starts_with("refs/heads/") {
        return Ok(None);
    }
    let slot = tally.next_slot(&Subject::Ref(change.name.clone()));
    let latest = match slot.and_then(|slot| tally.ref_change(slot.base)) {
        Some(decision) => decision.to,
        None => session.ref_value(change.name.as_str())?,
    };
    let Some(value) = latest else {
        return Ok(None);
    };
    check_fetched(session, value)?;
    if session.loaded.objects().is_ancestor(value, proposed)? {
        return Ok(None);
    }
    Ok(Some(value))
}

fn merge(session: &Session, id: EntryId, value: Oid, proposed: Oid) -> Result<Oid> {
    // The same commit each time, so that builds which embed its id stay cached.
    let by = Ident {
        name: "git-quorum".to_owned(),
        email: "try@git-quorum.invalid".to_owned(),
        seconds: 1_000_000_000,
    };
    // The branch may have a decided lower change only as a cherry-pick. Git must take it for merged.
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let mut ours = value;
    if let Some(lower) = tally.changes_below(id).find(|it| tally.was_decided(*it))
        && let Some(commit) = tally.ref_change(lower).and_then(|it| it.to)
        && objects.contains(commit)?
        && !objects.is_ancestor(commit, value)?
    {
        let tree = objects.tree_of(value)?;
        ours = session
            .repo
            .commit_tree(tree, &[value, commit], "Try a proposal", &by)?;
    }
    match session.repo.merge(ours, proposed, "Try a proposal", &by)? {
        MergeOutcome::Commit(commit) => Ok(commit),
        MergeOutcome::Conflict(paths) => {
            let message = format!(
                "The proposal conflicts with its branch in {}, so nothing was run.",
                quote::paths(paths.iter().take(SHOWN))
            );
            let next = Hint::after(
                "its author resolves that; to see it unmerged",
                format!("git quorum checkout {}", session.change_id(id).short()),
            );
            Err(Error::new(Code::MergeConflict, message).hint(next))
        }
    }
}
