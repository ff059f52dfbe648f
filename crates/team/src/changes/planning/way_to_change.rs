//! The command with which an author takes up one of her changes, wherever that is.
//!
//! It reads the plan of the change's branch, so it acts on that branch and on nothing else.

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote::{shell_path, shell_word};
use git_quorum_repository::repo::Workplace;

use super::branch::Branch;
use super::branch_change::{BRANCHES, Head};
use super::plan::{Action, Top, plan};
use super::propose_request::Propose;
use super::survey::Survey;
use crate::change_step::{ChangeStep, Replacement};
use crate::changes::refs::renewable::next_move;
use crate::changes::standing::origins::{Origins, TAKEN_OVER};
use crate::changes::standing::proposal::ProposalView;
use crate::changes::workspace::commits::{changes_below, has_merge, last_commit_in};
use crate::changes::workspace::stack_files::StackFiles;
use crate::{Error, Result, Session, hints};

/// How many branches are planned to find a change.
const BRANCHES_PLANNED: usize = 4;

/// Where an author has one of her changes.
pub(crate) enum Location {
    /// A branch or a detached `HEAD` has it.
    Branch(OnBranch),
    OtherWorktree,
    /// She has taken it out of its stack.
    Dropped,
    Nowhere,
}

/// A change as a level of a branch.
pub(crate) struct OnBranch {
    /// The short name of the branch. `None` for a detached `HEAD`.
    name: Option<String>,
    tip: Oid,
    is_checked_out: bool,
    /// Whether the commits above it, if there are any, belong to no other change or branch.
    is_top: bool,
    /// Whether she has changed its commits since she proposed them.
    is_edited: bool,
    /// Its last commit that is no merge.
    commit: Oid,
    /// How many commits at the top of the branch she has not proposed.
    unproposed: usize,
}

impl OnBranch {
    fn revision(&self) -> &str {
        self.name.as_deref().unwrap_or("HEAD")
    }
}

impl Location {
    /// Returns whether a plain `propose` here is about the change.
    pub(crate) fn is_here(&self) -> bool {
        match self {
            Self::Branch(branch) => branch.is_checked_out && branch.is_top,
            Self::OtherWorktree | Self::Dropped | Self::Nowhere => false,
        }
    }
}

/// Finds a change of `member`. Prefers a branch whose top it is.
pub(crate) fn locate(session: &Session, change: EntryId, member: &MemberName) -> Result<Location> {
    if Origins::of(session)?.is_elsewhere(change) {
        return Ok(Location::OtherWorktree);
    }
    let mut lower = None;
    let mut is_dropped = false;
    for head in heads_with(session, change)? {
        match locate_in(session, &head, change, member)? {
            Location::Branch(branch) if !branch.is_top => lower = lower.or(Some(branch)),
            Location::Dropped => is_dropped = true,
            Location::Nowhere => {}
            found => return Ok(found),
        }
    }
    Ok(match lower {
        Some(branch) => Location::Branch(branch),
        None if is_dropped => Location::Dropped,
        None => Location::Nowhere,
    })
}

/// Returns `HEAD`, then the branches that have proposed a change, and then those with its commits.
fn heads_with(session: &Session, change: EntryId) -> Result<Vec<Head>> {
    let files = StackFiles::of(session);
    let tally = &session.loaded.tally;
    let mut commits = session.commits_of(change)?;
    // The advice after a conflict can start a branch at the cherry-pick of a renewal.
    let renewals = tally.versions(change).filter(|it| *it != change);
    commits.extend(renewals.filter_map(|it| tally.ref_change(it)?.to));
    let current = session.repo.head()?;
    let taken = session.repo.checked_out()?;
    let mut found = Vec::new();
    for (name, tip) in session.repo.list(&[BRANCHES])? {
        let is_taken = taken.get(&name).is_some_and(|it| it.join(".git").exists());
        if Some(&name) == current.as_ref() || is_taken {
            continue;
        }
        let mut is_recorded = false;
        if let Some(record) = files.branch(&name)? {
            for &id in record.earlier.iter().chain([&record.change]) {
                is_recorded |= files.present_id(id)? == change;
            }
        }
        let mut has_commit = false;
        for &commit in &commits {
            has_commit |= session.has_ancestor(tip, commit)?;
        }
        if is_recorded || has_commit {
            found.push(((!is_recorded, !commits.contains(&tip)), name));
        }
    }
    found.sort();
    let names = found.iter().map(|it| it.1.as_str()).take(BRANCHES_PLANNED);
    let mut heads = Vec::new();
    for name in std::iter::once("HEAD").chain(names) {
        heads.extend(Head::read(&session.repo, name)?);
    }
    Ok(heads)
}

fn locate_in(
    session: &Session,
    head: &Head,
    change: EntryId,
    member: &MemberName,
) -> Result<Location> {
    let request = Propose {
        title: None,
        ..Propose::new(head.tip.to_string(), "")
    };
    let survey = Survey::new(session, member, head, &request)?;
    let mut findings = survey.read(Top::Stacks)?;
    findings.situation.insists = true;
    let Ok(plan) = plan(&findings.situation) else {
        return Ok(Location::Nowhere);
    };
    let mut levels = plan.levels.iter();
    let Some(level) =
        levels.find(|it| it.action.change() == Some(change) || it.folded.contains(&change))
    else {
        let is_dropped = plan.dropped.contains(&change)
            || survey.record.is_some_and(|it| it.dropped.contains(&change));
        return Ok(if is_dropped {
            Location::Dropped
        } else {
            Location::Nowhere
        });
    };
    let tip = findings.commits.len() - 1;
    let mut proposed = plan.levels.iter().filter(|it| it.action != Action::New);
    let highest = proposed.next_back().map_or(tip, |it| it.last);
    let is_merge = |it: &usize| findings.situation.is_merge.get(*it) == Some(&true);
    let last = (0..=level.last)
        .rfind(|it| !is_merge(it))
        .unwrap_or(level.last);
    let mut changes = findings.situation.changes.iter();
    let known = changes.find(|it| it.id == change);
    let end = known.and_then(|it| it.traces.end);
    let is_on_other_branch = known.is_some_and(|it| it.is_on_other_branch);
    let is_straight = !(highest + 1..=tip).any(|it| is_merge(&it));
    Ok(Location::Branch(OnBranch {
        name: head.name().strip_prefix(BRANCHES).map(str::to_owned),
        tip: head.tip,
        is_checked_out: head.follows_head(),
        is_top: level.last == tip || (level.last == highest && !is_on_other_branch),
        is_edited: end != Some(level.last),
        commit: findings.commits.get(last).copied().unwrap_or(head.tip),
        unproposed: if is_straight { tip - highest } else { 0 },
    }))
}

/// Turns a step about a change into one that acts where the change is.
pub(crate) fn step_at(
    session: &Session,
    location: &Location,
    change: &ProposalView,
    step: ChangeStep,
) -> Result<ChangeStep> {
    let id = change.change_id.short();
    match location {
        Location::Branch(branch) => Way {
            session,
            branch,
            change,
        }
        .step(step),
        Location::OtherWorktree => step_to_worktree(session, change.change_id),
        Location::Dropped => {
            let words = format!(
                "your branch has gone on without it; to read it\n\
                 if you no longer want it: git quorum withdraw {id}"
            );
            Ok(ChangeStep::after(&words, format!("git quorum show {id}")))
        }
        Location::Nowhere if acts_on_head(&step) || session.is_author_of_panel() => {
            let Some(&commit) = session.commits_of(change.change_id)?.first() else {
                return Ok(ChangeStep::Other(hints::show(change.change_id)));
            };
            // Every worktree gets the same name, so only one of them can take the change.
            let switch = format!("git switch -c {TAKEN_OVER}{id} {commit}");
            let propose = propose_command(session, None, Some(change.change_id));
            let give_up = format!("if you no longer want it: git quorum withdraw {id}");
            // Proposing at once would bring back the very patch that was rejected, or that fails.
            if matches!(&step, ChangeStep::Repeat(repeat) if repeat.with == Replacement::Revised) {
                let words = format!(
                    "no branch has it any more, so take it over\n\
                     commit the fix there, and then run: {propose}\n{give_up}"
                );
                return Ok(ChangeStep::after(&words, switch));
            }
            let words =
                format!("no branch has it any more, so take it over, and go on there\n{give_up}");
            Ok(ChangeStep::after(&words, format!("{switch} && {propose}")))
        }
        Location::Nowhere => Ok(step),
    }
}

fn step_to_worktree(session: &Session, change: EntryId) -> Result<ChangeStep> {
    let origins = Origins::of(session)?;
    let name = format!("{BRANCHES}{}", origins.branch(change).unwrap_or_default());
    Ok(match session.repo.checked_out()?.get(&name) {
        Some(worktree) => ChangeStep::after(
            "its author goes on in another worktree",
            format!("git -C {} quorum next", shell_path(worktree)),
        ),
        None => ChangeStep::after(
            "it belongs to another worktree; to wait for it",
            format!("git quorum wait {}", change.short()),
        ),
    })
}

/// Returns the command that proposes a revision, or `HEAD`. The author of a panel has one command
/// for everything, which finds the change by itself.
fn propose_command(session: &Session, revision: Option<&str>, replaces: Option<EntryId>) -> String {
    let mut command = "git quorum propose".to_owned();
    if session.is_author_of_panel() {
        command += " --wait";
    }
    if let Some(revision) = revision {
        command += &format!(" {}", shell_word(revision));
    }
    if let Some(old) = replaces
        && !session.is_author_of_panel()
    {
        command += &format!(" --replaces {}", old.short());
    }
    command
}

/// Returns the last commit of a change's lower change in the history of `tip`.
fn commit_below(session: &Session, change: EntryId, tip: Oid) -> Result<Option<Oid>> {
    match changes_below(session, change)?.get(1) {
        Some(&lower) => last_commit_in(session, lower, tip),
        None => Ok(None),
    }
}

/// Returns whether a step proposes whatever is checked out.
pub(crate) fn acts_on_head(step: &ChangeStep) -> bool {
    match step {
        ChangeStep::Repeat(repeat) => repeat.with == Replacement::Revised,
        other => *other == ChangeStep::ProposeAndWait,
    }
}

/// Returns whether a step has the author revise a change, or move it.
pub(crate) fn needs_branch(step: &ChangeStep) -> bool {
    match step {
        ChangeStep::Repeat(repeat) => matches!(
            repeat.with,
            Replacement::Revised | Replacement::Merged(_) | Replacement::MergedByHand { .. }
        ),
        other => matches!(
            other,
            ChangeStep::ProposeAndWait | ChangeStep::Rebase { .. }
        ),
    }
}

/// The way to a change on a branch.
struct Way<'a> {
    session: &'a Session,
    branch: &'a OnBranch,
    change: &'a ProposalView,
}

impl Way<'_> {
    fn step(&self, step: ChangeStep) -> Result<ChangeStep> {
        let OnBranch {
            tip,
            is_top,
            is_edited,
            ..
        } = *self.branch;
        let session = self.session;
        let objects = session.loaded.objects();
        let with = match step.clone() {
            ChangeStep::Repeat(repeat) => repeat.with,
            ChangeStep::Rebase {
                commit,
                after,
                onto,
                ..
            } => {
                if session.has_ancestor(tip, commit)? || !is_edited {
                    return self.rebase(Rebase { after, onto }, commit);
                }
                return self.propose("you have rewritten it already, so run");
            }
            ChangeStep::ProposeAndWait if is_top => return self.propose(""),
            other => return Ok(other),
        };
        match with {
            Replacement::MergedByHand { onto, .. } if !is_top => {
                if objects.is_ancestor(onto, self.branch.commit)? {
                    return self.propose("you have rebased it already, so run");
                }
                self.rebase(self.rebase_onto_ref()?, tip)
            }
            Replacement::MergedByHand { onto, .. } if !objects.is_ancestor(onto, tip)? => {
                self.catch_up(onto)
            }
            Replacement::MergedByHand { .. } | Replacement::Merged(_) if is_top || is_edited => {
                self.propose("")
            }
            Replacement::Revised if is_top && !self.branch.is_checked_out => {
                self.propose("commit the revision after the switch, and before the last command")
            }
            Replacement::Revised if is_top => match &self.branch.name {
                Some(name) => self.propose(&format!(
                    "commit the revision on {}, then",
                    shell_word(name)
                )),
                None => self.propose("commit the revision, then"),
            },
            Replacement::Revised if is_edited => self.propose("if your edits have fixed it"),
            Replacement::Revised => self.fix_below_top(),
            _ => Ok(step),
        }
    }

    /// Returns the command that checks the branch out.
    fn switch(&self) -> Result<String> {
        let Some(name) = &self.branch.name else {
            return Ok(Workplace::Detached(self.branch.tip).switch());
        };
        let taken = self.session.repo.checked_out()?;
        // Git keeps a branch for a working tree whose directory somebody has deleted.
        let is_kept =
            !self.branch.is_checked_out && taken.contains_key(&format!("{BRANCHES}{name}"));
        let option = if is_kept {
            "--ignore-other-worktrees "
        } else {
            ""
        };
        Ok(format!("git switch {option}{}", shell_word(name)))
    }

    /// Returns the command that proposes the branch without its last commits.
    fn propose_command(&self, names_branch: bool, left_out: usize) -> String {
        let revision = match left_out {
            0 if names_branch => self.branch.name.clone(),
            0 => None,
            _ => Some(format!("{}~{left_out}", self.branch.revision())),
        };
        let replaces = self.branch.is_top.then_some(self.change.change_id);
        propose_command(self.session, revision.as_deref(), replaces)
    }

    fn propose(&self, words: &str) -> Result<ChangeStep> {
        // New commits on the top change are its revision.
        let left_out = if self.branch.is_top {
            0
        } else {
            self.branch.unproposed
        };
        let command = if self.branch.is_checked_out {
            self.propose_command(true, left_out)
        } else {
            format!(
                "{} && {}",
                self.switch()?,
                self.propose_command(false, left_out)
            )
        };
        Ok(ChangeStep::after(words, &command))
    }

    /// A fix on top of the branch would belong to the highest change, so Git must move it down.
    fn fix_below_top(&self) -> Result<ChangeStep> {
        let OnBranch { commit, tip, .. } = *self.branch;
        let mut range = format!("{commit}~");
        if has_merge(self.session.loaded.objects(), commit, tip)? {
            // Otherwise the rebase would copy what she has merged from the protected branch.
            range = self.rebase_onto_ref()?.arguments(self.session, tip)?;
        }
        let command = format!(
            "{} && git commit --fixup {commit} && GIT_SEQUENCE_EDITOR=: git rebase -i --autosquash \
             {range} && {}",
            self.switch()?,
            self.propose_command(false, self.branch.unproposed)
        );
        let name = shell_word(self.branch.revision());
        let propose = if self.session.is_author_of_panel() {
            "git quorum propose --wait"
        } else {
            "git quorum propose"
        };
        let words = format!(
            "it is below the top of {name}, so stage the fix there with git add, then\n\
             if the change above it has the fix, make both one: {propose} --replaces {}",
            self.change.change_id.short()
        );
        Ok(ChangeStep::after(&words, &command))
    }

    /// Brings the value of the ref into the top change.
    fn catch_up(&self, onto: Oid) -> Result<ChangeStep> {
        let branch = Branch::read(
            self.session,
            self.ref_name()?,
            (onto, self.branch.tip),
            true,
        )?;
        if let Some(after) = branch.rebase_after(self.session)? {
            return self.rebase(Rebase { after, onto }, self.branch.tip);
        }
        // Without `--no-ff`, the setting `merge.ff = only` would refuse the merge.
        let command = format!(
            "{} && git merge --no-ff --no-edit {onto} && {}",
            self.switch()?,
            self.propose_command(false, 0)
        );
        let words = "if the merge stops, resolve the conflicts and commit before the last command";
        Ok(ChangeStep::after(words, &command))
    }

    fn ref_name(&self) -> Result<&RefName> {
        let name = self.change.subject.ref_name();
        name.ok_or_else(|| Error::internal("A change on a branch has no ref."))
    }

    fn rebase_onto_ref(&self) -> Result<Rebase> {
        Rebase::onto_ref(self.session, self.ref_name()?, self.branch.tip)
    }

    /// `commit` is the one up to which the stack is to move.
    fn rebase(&self, rebase: Rebase, commit: Oid) -> Result<ChangeStep> {
        let session = self.session;
        let OnBranch { name, tip, .. } = self.branch;
        let is_apart =
            !session.has_ancestor(*tip, commit)? || !session.has_ancestor(*tip, rebase.after)?;
        if is_apart && rebase.after != rebase.onto {
            // The branch has a copy of the change, or only the lower part of its stack.
            if let Some(after) = commit_below(session, self.change.change_id, *tip)? {
                if after != rebase.after {
                    return self.rebase(Rebase { after, ..rebase }, *tip);
                }
            } else if commit != *tip {
                return Ok(ChangeStep::Rebase {
                    commit,
                    place: self.session.repo.workplace(commit),
                    after: rebase.after,
                    onto: rebase.onto,
                    replaces: Some(self.change.change_id),
                });
            }
        }
        let command = format!(
            "git rebase {} {} && {}",
            rebase.arguments(session, *tip)?,
            name.as_deref().map_or_else(|| tip.to_string(), shell_word),
            self.propose_command(false, self.branch.unproposed)
        );
        let words =
            "if the rebase stops, resolve the conflicts and finish it before the last command";
        Ok(ChangeStep::after(words, &command))
    }
}

/// Moves the commits that follow `after` on top of `onto`.
#[derive(Clone, Copy)]
pub(crate) struct Rebase {
    pub after: Oid,
    pub onto: Oid,
}

impl Rebase {
    /// Returns the rebase of a whole branch on the value that its ref will have.
    pub(crate) fn onto_ref(session: &Session, name: &RefName, tip: Oid) -> Result<Self> {
        let value = session.ref_value(name.as_str())?;
        let next = next_move(&session.loaded.tally, name, value);
        let Some(onto) = next.and_then(|it| it.from).or(value) else {
            return Err(Error::internal(format!(
                "{name} has no value to rebase on."
            )));
        };
        let landed = Branch::read(session, name, (onto, tip), true)?.landed;
        let after = landed.first().map_or(onto, |it| it.commit);
        Ok(Self { after, onto })
    }

    /// Returns the command for the branch that ends at `tip`.
    pub(crate) fn command(self, session: &Session, tip: Oid) -> Result<String> {
        let rebase = format!("git rebase {}", self.arguments(session, tip)?);
        Ok(match session.repo.workplace(tip) {
            Workplace::Branch(name) => format!("{rebase} {name}"),
            other => format!("{} && {rebase}", other.switch()),
        })
    }

    /// Returns the arguments of `git rebase` for the branch that ends at `tip`, without its name.
    fn arguments(self, session: &Session, tip: Oid) -> Result<String> {
        let Self { after, onto } = self;
        Ok(if !has_merge(session.loaded.objects(), after, tip)? {
            format!("--onto {onto} {after}")
        } else if session.has_ancestor(onto, after)? {
            // What she has merged from there is in the new base anyway.
            format!("--onto {onto} {onto}")
        } else {
            // Without this option, a rebase would copy the commits that she has merged.
            format!("--rebase-merges --onto {onto} {after}")
        })
    }
}
