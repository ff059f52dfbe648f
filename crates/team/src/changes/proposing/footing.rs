//! Where a stacked proposal starts, and which commits of a branch are its own
//! (`ledger-spec/stacks.md`, section 6).

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::limits::STACK_DEPTH;
use git_quorum_repository::hint::Hint;

use crate::changes::planning::branch::Branch;
use crate::changes::versions::stacks::waits_for_lower;
use crate::changes::workspace::commits::changes_below;
use crate::changes::workspace::stack_files::Lower;
use crate::{Code, Error, Result, Session};

/// The open change on which a branch is proposed.
pub(super) struct Footing {
    pub lower: EntryId,
    /// The commit that the lower change proposes. It can be a squash or a merge that the branch lacks.
    pub start: Oid,
    /// Whether the author's commits can be proposed as they are. Otherwise they would bring others
    /// along, such as the originals of a squash, or later commits of the protected branch.
    pub keeps_commits: bool,
}

impl Footing {
    /// Leaves only the commits above the lower change in `branch`. That change proposes `start`, and
    /// the ref will have `from`. Returns `None`, and leaves the branch as it is, if it needs a second
    /// lower change.
    pub(crate) fn take(
        session: &Session,
        branch: &mut Branch,
        from: Oid,
        lower: Lower,
        start: Oid,
        replaces: &[EntryId],
    ) -> Result<Option<Self>> {
        let mut behind = vec![start, lower.commit, from];
        behind.extend(branch.landed.iter().map(|it| it.commit));
        let own = session.repo.commits_between(&behind, branch.tip)?;
        // A proposal has one lower change, and the branch has merged a second one.
        let has_second_lower = branch.open.iter().any(|it| {
            it.commit != branch.tip && own.contains(&it.commit) && !replaces.contains(&it.id)
        });
        if has_second_lower {
            return Ok(None);
        }
        let keeps_commits = session.repo.commits_between(&[start], branch.tip)?.len() == own.len();
        if !keeps_commits {
            branch.below = vec![lower.commit, from];
        }
        branch.commits = own;
        Ok(Some(Self {
            lower: lower.id,
            start,
            keeps_commits,
        }))
    }

    /// Explains a conflict with the commit of the lower change. Leaves any other error as it is.
    pub(crate) fn explain(&self, error: Error) -> Error {
        if error.code != Code::MergeConflict {
            return error;
        }
        edits_do_not_apply(self.lower)
    }
}

/// The error for edits that need more of the protected branch than their lower change has.
pub(super) fn edits_do_not_apply(lower: EntryId) -> Error {
    let lower = lower.short();
    let message = format!(
        "Your commits are built on the open change {lower}, but their edits do not apply to the \
         commit that it proposes. Nothing was proposed."
    );
    let wait = Hint::after(
        "propose again when that change has landed; to wait for it",
        format!("git quorum wait {lower}"),
    );
    Error::new(Code::MergeConflict, message).hint(wait)
}

/// A level of the plan that is prepared, and not signed yet.
#[derive(Clone, Copy)]
pub(super) struct Unsigned {
    /// The change that it replaces, and its last commit in the branch.
    pub level: Lower,
    /// The commit that it will propose. `None` if the rules permit no stacked proposal on it.
    pub start: Option<Oid>,
}

/// Returns whether the charter permits stacked proposals.
pub(super) fn has_public_stacks(session: &Session) -> Result<bool> {
    let (_, charter) = session.charter()?;
    Ok(charter.version().has_stacks && charter.rules().carry_over)
}

/// Returns the `from` of a stacked proposal on a change. `None` if the rules permit none.
pub(super) fn start_on(session: &Session, lower: EntryId) -> Result<Option<Oid>> {
    let tally = &session.loaded.tally;
    let Some(change) = tally.ref_change(lower) else {
        return Ok(None);
    };
    let is_permitted = has_public_stacks(session)?
        && !tally.is_for_forge(lower)
        && !tally.is_withdrawn(lower)
        && tally.undecided_below(lower).count() < STACK_DEPTH
        && !change.is_renewal_or_batch()
        && !change.rewrite
        && change.from.is_some();
    match change.to {
        Some(to) if is_permitted && session.loaded.objects().contains(to)? => Ok(Some(to)),
        _ => Ok(None),
    }
}

impl Branch {
    /// Returns the member's stacked proposals of the very same commit, whose lower changes are
    /// undecided.
    pub(super) fn stacked_at_tip(&self, session: &Session, member: &MemberName) -> Vec<EntryId> {
        let tally = &session.loaded.tally;
        let is_own = |id| tally.proposal(id).is_some_and(|it| it.author == *member);
        let at_tip = self.open.iter().filter(|it| it.commit == self.tip);
        at_tip
            .map(|it| it.id)
            .filter(|id| is_own(*id) && waits_for_lower(tally, *id))
            .collect()
    }
}

/// Tells an author what has become of her commit.
pub(super) fn note_on_stacking(session: &Session, lower: EntryId) -> String {
    let author = session.loaded.tally.proposal(lower).map(|it| &it.author);
    let whose = author.map_or(String::new(), |it| format!(" by {it}"));
    format!(
        "The commit is built on {}{}, and lands after it. It is public now, so members can review \
         it at once.",
        lower.short(),
        whose
    )
}

/// Fails if a change that is built on `lower` would wait for one that it `replaces`.
pub(crate) fn check_not_below(
    session: &Session,
    replaces: &[EntryId],
    lower: EntryId,
) -> Result<()> {
    let below = changes_below(session, lower)?;
    let Some(old) = replaces.iter().find(|old| below.contains(old)) else {
        return Ok(());
    };
    let old = old.short();
    let upper = lower.short();
    let message = format!(
        "The commit is built on {upper}, which waits for {old}. So it cannot replace {old}."
    );
    let advice = format!(
        "move the revision below {upper} with git rebase -i, then: git quorum propose COMMIT \
         --replaces {old}; or add --keep-commits to propose everything as one change"
    );
    Err(Error::new(Code::BadInput, message).hint(advice))
}
