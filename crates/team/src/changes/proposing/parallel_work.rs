//! The code that other agents have proposed or landed, and how this working tree can build on it.

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{EntryId, Oid};
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::agenda::progress::Progress;
use crate::changes::planning::branch::Branch;
use crate::changes::planning::implied_ref::implied_ref;
use crate::changes::planning::propose_request::Target;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::private_stack::stacked_changes;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::value::Stage;
use crate::excerpt::clipped;
use crate::{Bounded, Result, Session};

/// How many open changes a listing has.
const CHANGES: usize = 8;

/// The longest name of a branch, or title of a change.
const NAME_BYTES: usize = 60;

#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct ParallelWork {
    /// The changes that have not landed yet.
    pub changes: Bounded<ChangeUnderWay>,
    /// What has landed. Absent if `HEAD` has all of it, or cannot take it yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub landed: Option<LandedCode>,
}

/// Code on the protected branch that `HEAD` lacks.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
pub struct LandedCode {
    /// The commit of the protected branch.
    pub commit: Oid,
    /// The last commit of `HEAD` that has landed in another form. A merge could conflict, so
    /// rebase the later commits. Absent if you can merge.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rebase_after: Option<Oid>,
}

impl LandedCode {
    /// Returns the command that brings it into the working tree.
    pub fn command(self) -> String {
        match self.rebase_after {
            Some(after) => format!(
                "git rebase --onto {} {}",
                self.commit.short(),
                after.short()
            ),
            None => merge_command(self.commit),
        }
    }
}

/// `--ff` overrides the setting `merge.ff`, which can forbid a merge or force a needless one.
pub fn merge_command(commit: Oid) -> String {
    format!("git merge --ff --no-edit {}", commit.short())
}

/// A change that has not landed yet.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ChangeUnderWay {
    /// The id of its first version, or of a stacked change.
    pub change_id: EntryId,
    /// The beginning of its title.
    pub title: String,
    /// The member that proposed it.
    pub member: MemberName,
    /// Its branch. `None` unless it was proposed in this clone of a panel.
    pub branch: Option<String>,
    /// The commit to merge if you build on it. Absent if `HEAD` has it, if it needs a revision, or
    /// if nothing can be stacked on it here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub build_on: Option<Oid>,
}

impl ParallelWork {
    /// Returns as much as an agent should read at once.
    pub(crate) fn latest(session: &Session) -> Result<Self> {
        Self::read(session, CHANGES)
    }

    pub fn all(session: &Session) -> Result<Self> {
        Self::read(session, usize::MAX)
    }

    fn read(session: &Session, limit: usize) -> Result<Self> {
        let mut open = session.open_proposals(usize::MAX)?.shown;
        open.retain(|it| it.subject.ref_name().is_some() && it.parts.is_empty());
        open.sort_by_cached_key(|it| session.time_of(it.change_id));
        open.extend(stacked_changes(session, None)?);
        let listed = Bounded::last(open, limit);

        let origins = Origins::of(session)?;
        let checkout = Checkout::read(session)?;
        let mut work = Self::default();
        work.changes.more = listed.more;
        for view in listed.shown {
            let build_on = match &checkout {
                Some(checkout) => checkout.commit_to_build_on(&view)?,
                None => None,
            };
            work.changes.shown.push(ChangeUnderWay {
                change_id: view.change_id,
                title: short_name(&view.title),
                member: view.proposer,
                branch: origins.branch(view.change_id).map(short_name),
                build_on,
            });
        }
        if let Some(checkout) = checkout {
            work.landed = checkout.landed_code()?;
        }
        Ok(work)
    }

    /// Returns whether there is code that `HEAD` lacks and can merge.
    pub fn has_new_code(&self) -> bool {
        self.landed.is_some() || self.changes.shown.iter().any(|it| it.build_on.is_some())
    }
}

pub(crate) fn short_name(name: &str) -> String {
    clipped(name.to_owned(), NAME_BYTES)
}

/// The commit of a working tree, and the protected branch that it would be proposed for.
struct Checkout<'a> {
    session: &'a Session,
    head: Oid,
    target: RefName,
}

impl<'a> Checkout<'a> {
    /// Returns `None` without a commit, or if the branch is unclear.
    fn read(session: &'a Session) -> Result<Option<Self>> {
        let Some(head) = session.repo.resolve("HEAD")? else {
            return Ok(None);
        };
        // The listing is useful without advice, and `propose` reports the error.
        let Ok(target) = implied_ref(session, &Target::Commit("HEAD".to_owned())) else {
            return Ok(None);
        };
        Ok(Some(Self {
            session,
            head,
            target,
        }))
    }

    /// Returns whether the clone has a commit, and `HEAD` does not contain it.
    fn lacks(&self, commit: Oid) -> Result<bool> {
        let objects = self.session.loaded.objects();
        Ok(objects.contains(commit)? && !objects.is_ancestor(commit, self.head)?)
    }

    fn landed_code(&self) -> Result<Option<LandedCode>> {
        let commit = match self.session.ref_value(self.target.as_str())? {
            Some(commit) if self.lacks(commit)? => commit,
            _ => return Ok(None),
        };
        let branch = Branch::read(self.session, &self.target, (commit, self.head), true)?;
        for open in &branch.open {
            if self.session.change_view(open.id)?.status.waits_for_turn() {
                // The author would resolve a conflict before her turn.
                return Ok(None);
            }
        }
        let as_other_commits = branch.repeated.first().or(branch.landed.first());
        let purged = branch.purged_commit(self.session, &self.target)?;
        let old = purged.or(as_other_commits.map(|it| it.commit));
        if old.is_some() && !branch.open.is_empty() {
            // A rebase would copy the commits of an open change.
            return Ok(None);
        }
        Ok(Some(LandedCode {
            commit,
            rebase_after: old,
        }))
    }

    fn commit_to_build_on(&self, change: &ProposalView) -> Result<Option<Oid>> {
        if change.subject.ref_name() != Some(&self.target)
            || change.status.is_for_forge
            || self.needs_revision(change)?
        {
            return Ok(None);
        }
        match self.session.commits_of(change.change_id)?.first() {
            Some(&commit) if self.lacks(commit)? => Ok(Some(commit)),
            _ => Ok(None),
        }
    }

    /// Returns whether a change cannot land as it is, perhaps because of one below it.
    fn needs_revision(&self, change: &ProposalView) -> Result<bool> {
        let stage = Progress::of(self.session, change.clone())?.stage;
        Ok(!matches!(stage, Stage::Pending | Stage::NeedsPerson))
    }
}
