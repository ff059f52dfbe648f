//! Finds the branches whose changes are built on a revised one, and rebases their commits
//! (`ledger-spec/duties.md`, "Stacks").

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::Carried;
use git_quorum_repository::repo::objects::history::CommitText;

use super::replay::replay;
use crate::changes::planning::branch_change::{BRANCHES, Head};
use crate::changes::planning::change_commits::{ChangeCommits, StandIns};
use crate::changes::planning::compared::Compared;
use crate::changes::planning::copies::has_failure;
use crate::changes::planning::own_commits::is_by_another;
use crate::changes::planning::propose_request::Propose;
use crate::changes::standing::origins::Origins;
use crate::changes::workspace::commits::last_commit_in;
use crate::changes::workspace::same_work::Likeness;
use crate::changes::workspace::stack_files::{BranchRecord, Lower, StackFiles};
use crate::{Result, Session, Writer};

/// A branch that can follow the revision of the change below its own.
pub(super) struct Follower {
    /// The branch, with its rebased commit.
    pub head: Head,
    pub old_tip: Oid,
}

/// Returns a branch whose changes are built on a revised one, and apply to the commit of its revision.
/// Leaves out the branches in `tried`.
pub(super) fn next_follower(
    writer: &Writer,
    revised: &Lower,
    tried: &[String],
) -> Result<Option<Follower>> {
    let session = writer.session();
    if !session.loaded.tally.is_withdrawn(revised.id) {
        return Ok(None);
    }
    for record in StackFiles::of(session).branches()? {
        if record.name.starts_with(BRANCHES)
            && !tried.contains(&record.name)
            && may_follow(writer, &record, revised.id)?
            && let Some(after) = last_commit_in(session, revised.id, record.tip)?
            && let Some(tip) = rebased(session, after, record.tip, revised.commit)?
        {
            return Ok(Some(Follower {
                head: Head::of_branch(record.name, tip),
                old_tip: record.tip,
            }));
        }
    }
    Ok(None)
}

/// Returns the request with the id of the open revision of the change that it replaces, if `head` has
/// another copy of that revision. Its author may not know that the change was carried along.
pub(super) fn follow_revision(
    session: &Session,
    head: &Head,
    request: &Propose,
) -> Result<Propose> {
    let mut request = request.clone();
    // If the id is wrong, the plan says so.
    let named = request
        .replaces
        .as_ref()
        .and_then(|it| session.proposal(it).ok());
    if let Some(new) = named.and_then(|it| session.successor(it))
        && let id = session.change_id(new)
        && session.change_view(id)?.is_under_way()
        && last_commit_in(session, id, head.tip)?.is_none()
        && let Some(revision) = ChangeCommits::read(session, id, &StandIns::read(session)?)?
    {
        let landed = Vec::from_iter(session.protected_branches()?.into_values());
        let mut commits = session.repo.commits_between(&landed, head.tip)?;
        commits.reverse();
        let branch = Compared::read(session.loaded.objects(), &commits)?;
        if !branch
            .traces_of(&revision, Likeness::Certain)?
            .partners()
            .is_empty()
        {
            request.replaces = Some(id.to_string());
        }
    }
    Ok(request)
}

/// Returns whether a branch has nothing but the member's changes on top of `lower`, which need no fix,
/// and on which nobody is working.
fn may_follow(writer: &Writer, record: &BranchRecord, lower: EntryId) -> Result<bool> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    if !tally.changes_below(record.change).any(|it| it == lower)
        || session.repo.read(&record.name)? != Some(record.tip)
        || session.repo.checked_out()?.contains_key(&record.name)
    {
        return Ok(false);
    }
    let origins = Origins::of(session)?;
    let between = tally.changes_below(record.change);
    for id in between.take_while(|it| *it != lower).chain([record.change]) {
        let view = session.view_without_rivals(session.latest_version(id))?;
        // A change of a lower branch moves first, and then takes this branch along.
        if (id != record.change && !record.earlier.contains(&id))
            || tally.is_withdrawn(id)
            || is_by_another(tally, id, writer.member())
            || origins.is_elsewhere(id)
            || !view.rejections.is_empty()
            || has_failure(session, &view)
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Copies the commits from `after` to `tip` on top of `onto`. Returns `None` at a conflict, at a merge,
/// and at a signature, which a copy would lose.
fn rebased(session: &Session, after: Oid, tip: Oid, mut onto: Oid) -> Result<Option<Oid>> {
    let objects = session.loaded.objects();
    for to in session
        .repo
        .commits_between(&[after], tip)?
        .into_iter()
        .rev()
    {
        let [from] = *objects.parents(to)? else {
            return Ok(None);
        };
        let stored = CommitText::as_stored(objects, to)?;
        if stored
            .header("gpgsig")
            .or(stored.header("gpgsig-sha256"))
            .is_some()
        {
            return Ok(None);
        }
        let original = CommitText::read(objects, to)?;
        match replay(session, Carried { from, to }, &original, onto)? {
            Some(copy) => onto = copy,
            None => return Ok(None),
        }
    }
    Ok(Some(onto))
}
