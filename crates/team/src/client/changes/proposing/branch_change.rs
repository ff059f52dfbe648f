//! Which change belongs to the branch that an author works on.
//!
//! Several agents may propose as one member, each on a branch of its own. So the ledger cannot say
//! whose a change is, and the clone keeps a record for each branch.

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::ChangedPaths;

use super::propose_request::{Propose, Target};
use super::stack_files::{BranchRecord, StackFiles};
use crate::client::changes::forge::clearance::merge_of;
use crate::client::changes::landing::known_queue::ask_for_queue;
use crate::client::changes::state::former_members::present_name;
use crate::client::changes::state::origins::Origins;
use crate::client::changes::state::proposal::{ProposalState, ProposalView};
use crate::client::session::Session;
use crate::client::session::ref_choice::choose_ref;
use crate::client::{Code, Error, NextStep, Result};

const BRANCHES: &str = "refs/heads/";

/// A branch or a detached `HEAD`, and its commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Head {
    /// The full name of the branch. Without a branch, a name for the working tree.
    name: String,
    pub tip: Oid,
}

impl Head {
    /// Returns `None` if the revision names no commit.
    pub fn read(repo: &Repo, revision: &str) -> Result<Option<Self>> {
        let Some(tip) = repo.resolve(revision)? else {
            return Ok(None);
        };
        let named = format!("{BRANCHES}{}", RefName::shorten(revision));
        let name = if matches!(revision, "HEAD" | "@") {
            repo.head()?.unwrap_or_else(|| detached_name(repo))
        } else if git_quorum_repository::repo::valid_ref_name(&named)
            && repo.read(&named)? == Some(tip)
        {
            named
        } else {
            tip.to_string()
        };
        Ok(Some(Self { name, tip }))
    }

    /// Reads what a request proposes. Returns `None` for a rewrite or a deletion too.
    pub fn of_target(repo: &Repo, target: &Target) -> Result<Option<Self>> {
        match target {
            Target::Commit(revision) | Target::Merge(revision) => Self::read(repo, revision),
            Target::Rewrite(_) | Target::Delete => Ok(None),
        }
    }

    /// Returns its commit as of now. `None` if the branch is gone, or `HEAD` is no longer detached.
    pub fn present_tip(&self, repo: &Repo) -> Result<Option<Oid>> {
        if !self.is_detached() {
            return Ok(repo.read(&self.name)?);
        }
        match Self::read(repo, "HEAD")? {
            Some(head) if head.name == self.name => Ok(Some(head.tip)),
            _ => Ok(None),
        }
    }

    /// Records the change that was proposed from here, so that `propose --wait` goes on with it.
    pub fn remember(
        &self,
        session: &Session,
        change: EntryId,
        title: Option<String>,
    ) -> Result<()> {
        StackFiles::of(session).save_branch(&BranchRecord {
            name: self.name.clone(),
            tip: self.tip,
            change,
            title,
            worktree: session.repo.worktree_git_dir().canonicalize().ok(),
        })
    }

    /// Returns its commit when a change was last proposed from here. `None` if that was another change.
    pub fn tip_in_change(&self, session: &Session, change: EntryId) -> Result<Option<Oid>> {
        let record = StackFiles::of(session).branch(&self.name)?;
        Ok(record.filter(|it| it.change == change).map(|it| it.tip))
    }

    /// Returns the change that was last proposed from here, unless it is decided or withdrawn.
    pub fn unsettled_change(&self, session: &Session) -> Result<Option<EntryId>> {
        let Some(record) = self.record(session)? else {
            return Ok(None);
        };
        let view = session.change_view(record.change)?;
        Ok((view.is_under_way() || view.state.is_lost()).then_some(view.change_id))
    }

    /// Returns the change that was last proposed from here, if it is withdrawn or has lost.
    pub(super) fn change_to_revise(&self, session: &Session) -> Result<Option<EntryId>> {
        Ok(change_to_revise(session, self.record(session)?.as_ref()))
    }

    /// Returns `false` for any other revision, such as the id of a commit.
    pub(super) fn is_branch_or_head(&self) -> bool {
        self.name != self.tip.to_string()
    }

    /// Returns whether `propose --wait` would go on with a change from here.
    pub(super) fn continues(&self, session: &Session, change: &ProposalView) -> Result<bool> {
        let request = Propose {
            onto: None,
            target: Target::Commit(self.tip.to_string()),
            replaces: None,
            title: None,
            text: None,
            because: Vec::new(),
            ratify: false,
            approve: true,
        };
        match Search::new(session, &change.proposer, self, &request)?.known_change() {
            Err(error) if error.code == Code::NothingToPropose => Ok(false),
            found => Ok(found?.is_some_and(|it| it.change_id == change.change_id)),
        }
    }

    /// Returns the step that checks it out.
    pub fn switch_step(&self) -> NextStep {
        let branch = self.name.strip_prefix(BRANCHES);
        NextStep::SwitchBack {
            to: branch.map_or_else(|| self.tip.to_string(), str::to_owned),
            detach: branch.is_none(),
        }
    }

    /// Returns what was last proposed from here, also under an earlier name or before the branch was made.
    fn record(&self, session: &Session) -> Result<Option<BranchRecord>> {
        let files = StackFiles::of(session);
        let mut record = files.branch(&self.name)?;
        if record.is_none() && !self.is_detached() {
            for name in session.repo.earlier_names(&self.name)? {
                record = record.or(files.branch(&name)?);
            }
            if record.is_none()
                && let Some(detached) = files.branch(&detached_name(&session.repo))?
            {
                // Git gives the first value of a branch for a time before its creation.
                let first = session
                    .repo
                    .resolve(&format!("{}@{{1980-01-01}}", self.name))?;
                record = (first == Some(detached.tip)).then_some(detached);
            }
        }
        Ok(record)
    }

    fn is_detached(&self) -> bool {
        !self.name.starts_with(BRANCHES)
    }
}

/// Returns the repository in which a target keeps its commit, because the author may go on working
/// while her command waits for the key.
pub fn pin_target(repo: &Repo, target: &Target) -> Result<Repo> {
    match target {
        Target::Commit(revision) | Target::Merge(revision) | Target::Rewrite(revision) => {
            Ok(repo.pinning(revision)?)
        }
        Target::Delete => Ok(repo.clone()),
    }
}

/// The error for a `HEAD` that may have only a part of the author's work.
pub fn stopped_halfway() -> Error {
    let message = "A merge, a rebase, a cherry-pick or a revert has stopped halfway here, so \
                   nothing was proposed.";
    let advice = "finish it as `git status` says, and run the same command again";
    Error::new(Code::MergeConflict, message).hint(advice)
}

fn change_to_revise(session: &Session, record: Option<&BranchRecord>) -> Option<EntryId> {
    // A restored clone may lack the change of a record.
    let view = session.change_view(record?.change).ok()?;
    (!view.is_under_way() && !view.is_done()).then_some(view.change_id)
}

fn detached_name(repo: &Repo) -> String {
    let worktree = repo.worktree_git_dir().file_name().unwrap_or_default();
    format!("HEAD of {}", worktree.display())
}

fn adds_nothing_to(change: EntryId) -> Error {
    let id = change.short();
    let message =
        format!("Your branch adds no commit to {id}, which another worktree has proposed.");
    let next = Hint::after(
        "commit your work first, or wait for that change",
        format!("git quorum wait {id}"),
    );
    Error::new(Code::NothingToPropose, message).hint(next)
}

/// The search for the change of a branch.
pub(super) struct Search<'a> {
    pub session: &'a Session,
    pub member: &'a MemberName,
    pub head: &'a Head,
    pub request: &'a Propose,
    record: Option<BranchRecord>,
    /// The commits that no protected branch has, children before their parents.
    pub commits: Vec<Oid>,
}

impl<'a> Search<'a> {
    pub fn new(
        session: &'a Session,
        member: &'a MemberName,
        head: &'a Head,
        request: &'a Propose,
    ) -> Result<Self> {
        let landed = Vec::from_iter(session.protected_branches()?.into_values());
        Ok(Self {
            session,
            member,
            head,
            request,
            record: head.record(session)?,
            commits: session.repo.commits_between(&landed, head.tip)?,
        })
    }

    /// Returns the change that the branch goes on with. `None` if it begins a new one.
    pub fn own_change(&self) -> Result<Option<ProposalView>> {
        let found = self.known_change()?;
        if let (Some(view), Some(onto)) = (&found, &self.request.onto)
            && view.subject.ref_name() != Some(&choose_ref(self.session, Some(onto))?)
        {
            return Ok(None);
        }
        if let Some(view) = &found
            && view.status.needs_turn()
        {
            ask_for_queue(&self.session.repo, Some(view.change_id))?;
            return self.session.change_view(view.change_id).map(Some);
        }
        Ok(found)
    }

    /// See [`Head::change_to_revise`].
    pub fn change_to_revise(&self) -> Option<EntryId> {
        change_to_revise(self.session, self.record.as_ref())
    }

    /// Returns the id under which a change was last proposed or stacked from here.
    pub fn recorded_id(&self) -> Option<EntryId> {
        self.record.as_ref().map(|it| it.change)
    }

    /// Returns whether the branch stands for a change because its author has caught up.
    pub fn has_caught_up(&self, view: &ProposalView) -> Result<bool> {
        let copies = self.session.rebased_commits(view.change_id)?;
        Ok(copies.contains(&self.head.tip))
    }

    fn known_change(&self) -> Result<Option<ProposalView>> {
        match self.recorded_change()? {
            None => self.contained_change(),
            recorded => Ok(recorded),
        }
    }

    /// Returns the change that was last proposed from here, unless the author has turned to other
    /// work since.
    fn recorded_change(&self) -> Result<Option<ProposalView>> {
        let Some(record) = &self.record else {
            return Ok(None);
        };
        let Ok(view) = self.session.change_view(record.change) else {
            return Ok(None);
        };
        let author = present_name(&self.session.loaded.tally, &view.proposer);
        let is_own = if author != Some(self.member) || view.state == ProposalState::Withdrawn {
            false
        } else if view.is_done() {
            let tips = [Some(record.tip), self.session.decided_value(view.id)];
            (tips.contains(&Some(self.head.tip)) || self.has_caught_up(&view)?)
                && !self.has_new_title(&view)
        } else if record.tip == self.head.tip || self.commits.contains(&record.tip) {
            // Another protected branch may have the commits of a backport by now.
            true
        } else {
            // After `commit --amend` or a rebase, only the files show that it is the same work.
            !(self.head.is_detached() && self.has_new_title(&view)) && self.shares_a_file(&view)?
        };
        Ok(is_own.then_some(view))
    }

    /// Returns the member's changes that can still be revised, and whose commits are wanted.
    pub fn revisable_changes(
        &self,
        is_wanted: impl Fn(&[Oid]) -> bool,
    ) -> Result<Vec<ProposalView>> {
        let session = self.session;
        let mut views = session.stacked_changes(Some(self.member))?;
        views.retain(|it| is_wanted(it.to.as_slice()));
        let tally = &session.loaded.tally;
        let cleared = tally.unfinished().filter(|it| tally.is_decided(it.id));
        let sources = StackFiles::of(session).sources()?;
        for proposal in tally.unsettled().chain(cleared) {
            if proposal.author == *self.member
                && session.loaded.current_version(proposal.id) == proposal.id
                // All agents of a clone are one member, so most of these changes are those of others.
                && is_wanted(&session.commits_among(proposal.id, &sources)?)
            {
                views.push(session.view(proposal.id)?);
            }
        }
        views.retain(|it| it.parts.is_empty() && (it.is_under_way() || it.state.is_lost()));
        Ok(views)
    }

    /// Returns the member's latest change among the commits, unless it is that of another branch.
    /// Then the new commits are stacked on it.
    fn contained_change(&self) -> Result<Option<ProposalView>> {
        let session = self.session;
        let views = self.revisable_changes(|own| own.iter().any(|it| self.commits.contains(it)))?;
        let mut contained = Vec::new();
        for view in views {
            let own = session.commits_of(view.change_id)?;
            if let Some(found) = self
                .commits
                .iter()
                .enumerate()
                .find(|it| own.contains(it.1))
            {
                contained.push((found, view));
            }
        }
        let Some(((_, &commit), view)) = contained.into_iter().min_by_key(|it| it.0) else {
            return Ok(None);
        };
        if Origins::of(session)?.is_elsewhere(view.change_id) {
            if commit == self.head.tip {
                return Err(adds_nothing_to(view.change_id));
            }
            return Ok(None);
        }
        let is_own = commit == self.head.tip
            || (self.head.is_detached() && !self.has_new_title(&view))
            || !self.is_of_another_branch(&view, commit)?;
        Ok(is_own.then_some(view))
    }

    fn is_of_another_branch(&self, view: &ProposalView, commit: Oid) -> Result<bool> {
        let mut branches = self.session.repo.list(&[BRANCHES])?;
        branches.remove(&self.head.name);
        let mut records = StackFiles::of(self.session).branches()?;
        records.retain(|it| branches.contains_key(&it.name));
        let has_it = |record: &BranchRecord| {
            let recorded = self.session.change_view(record.change);
            recorded.is_ok_and(|it| it.change_id == view.change_id)
        };
        Ok(branches.values().any(|tip| *tip == commit) || records.iter().any(has_it))
    }

    pub fn has_new_title(&self, view: &ProposalView) -> bool {
        let title = self.request.title.as_ref();
        title.is_some_and(|title| *title != view.title && self.given_title(view) != Some(title))
    }

    /// Returns the title that the author gave a change. One of a single commit has its subject instead.
    pub fn given_title(&self, view: &ProposalView) -> Option<&String> {
        let record = self
            .record
            .as_ref()
            .filter(|it| it.change == view.change_id);
        record?.title.as_ref()
    }

    pub fn shares_a_file(&self, view: &ProposalView) -> Result<bool> {
        let objects = self.session.loaded.objects();
        let Some(&oldest) = self.commits.last() else {
            return Ok(false);
        };
        let start = objects.parents(oldest)?.first().copied();
        let new = ChangedPaths::between(objects, start, Some(self.head.tip))?;
        Ok(ChangedPaths::between(objects, view.from, view.to)?.meets_any(&new))
    }

    /// Returns whether a change was proposed from the branch as it is now.
    pub fn is_proposed_as(&self, view: &ProposalView) -> Result<bool> {
        let is_recorded = self
            .record
            .as_ref()
            .is_some_and(|record| (record.tip, record.change) == (self.head.tip, view.change_id));
        Ok(is_recorded
            || self
                .session
                .commits_of(view.change_id)?
                .contains(&self.head.tip))
    }
}

impl Session {
    /// Returns the view of a change, which may be stacked. Follows renewals and replacements.
    pub(crate) fn change_view(&self, id: EntryId) -> Result<ProposalView> {
        let view_of = |id: EntryId| match self.stacked(&id.to_string())? {
            Some(view) => Ok::<_, Error>(view),
            None => self.view(self.change(&id.to_string())?),
        };
        let view = view_of(id)?;
        match view.status.replaced_by {
            Some(new) if view.state == ProposalState::Withdrawn => view_of(new),
            _ => Ok(view),
        }
    }

    /// Returns the value that the decision on a change gives its ref. That of a batch has all parts.
    /// A clearance has no value until the forge has merged it.
    #[doc(hidden)]
    pub fn decided_value(&self, id: EntryId) -> Option<Oid> {
        let tally = &self.loaded.tally;
        if tally.is_for_forge(id) {
            return merge_of(tally, id).map(|receipt| receipt.after);
        }
        let decision = tally.current_version(id);
        if !tally.is_decided(decision) {
            return None;
        }
        tally.ref_change(decision)?.to
    }
}
