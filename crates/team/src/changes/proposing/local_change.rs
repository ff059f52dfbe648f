//! Where a member's own change for a forge branch starts, and what it cannot be.

use git_quorum_core::consensus::Period;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::store::{MergedOnto, merged_onto};

use crate::change_step::ChangeStep;
use crate::changes::hazards::guards::needs_merge_by_author;
use crate::changes::planning::branch::Branch;
use crate::changes::planning::propose_request::Target;
use crate::changes::signing::draft::{Wanted, bind};
use crate::session::Session;
use crate::{Code, Error, Result};

/// Refuses what only a branch in direct mode can do.
pub(in crate::changes) fn check_options(
    period: &Period,
    target: &Target,
    ratify: bool,
    keep_commits: bool,
) -> Result<()> {
    let name = period.name.short();
    let (why, advice) = match target {
        Target::Delete => ("no proposal can delete it", "do that on the forge"),
        Target::Rewrite(_) => (
            "no proposal can rewrite its history",
            "propose a commit that reverts what you want to remove",
        ),
        _ if ratify => (
            "there is nothing to ratify",
            "to see the commits that nobody cleared: git quorum audit",
        ),
        _ if keep_commits => (
            "a change for it is always one commit",
            "leave out --keep-commits, or push your branch and open a pull request yourself",
        ),
        _ => return Ok(()),
    };
    let message = format!("The forge merges pull requests into {name}, so {why}.");
    Err(Error::new(Code::BadInput, message).hint(advice))
}

/// Returns the refusal of a change that is built on an open one.
pub(in crate::changes) fn cannot_stack(period: &Period, lower: EntryId) -> Error {
    let name = period.name.short();
    let lower = lower.short();
    let message = format!(
        "Your commits are built on the open change {lower}. The forge merges pull requests into \
         {name}, so changes for it cannot be stacked."
    );
    let advice = format!(
        "propose again when {lower} is merged; if it is yours, you can make both one change: \
         git quorum propose --replaces {lower}"
    );
    Error::new(Code::BadInput, message).hint(advice)
}

/// Returns the commit that a local change starts from. `value` is the value of the forge branch.
///
/// That is the merge base, so that the author's own commit can become the head of the request. It is
/// `value` instead if voters would not accept the merge base, or if the change does not merge from
/// there. The caller then merges with Git, and reports a conflict in the usual way.
pub(in crate::changes) fn starting_commit(
    session: &Session,
    period: &Period,
    branch: &Branch,
    value: Oid,
) -> Result<Oid> {
    let objects = session.loaded.objects();
    let [base] = *session.repo.merge_bases(value, branch.tip)? else {
        return Ok(value);
    };
    // After a force-push the branch itself can lack `start`.
    let is_before_start = base != period.start
        && objects.contains(period.start)?
        && objects.is_ancestor(base, period.start)?
        && objects.is_ancestor(period.start, value)?;
    if is_before_start && !branch.commits.is_empty() {
        let name = period.name.short();
        let message = format!(
            "Your branch left {name} before {}, where pull requests begin to be verified. Update it \
             from {name} first.",
            period.start.short()
        );
        let next = ChangeStep::MergeByHand {
            place: session.repo.workplace(branch.tip),
            onto: value,
            name: None,
        };
        return Err(Error::new(Code::NotDescendant, message).with_step(next));
    }
    if base == value || !branch.landed.is_empty() || !was_value(session, period, base) {
        return Ok(value);
    }
    let whole = Wanted {
        name: period.name.clone(),
        base: period.root,
        from: Some(base),
        to: Some(branch.tip),
        title: String::new(),
        text: String::new(),
        because: Vec::new(),
        brings: Vec::new(),
    };
    let change = bind(session, whole)?;
    if needs_merge_by_author(objects, &change, value)? {
        return Ok(value);
    }
    match merged_onto(objects, &change, value)? {
        MergedOnto::Tree(tree) if tree != objects.tree_of(value)? => Ok(base),
        _ => Ok(value),
    }
}

/// Returns whether the ledger confirms that the branch had this value. Nobody has reviewed the tree
/// of another ancestor, such as a commit of a merged request.
fn was_value(session: &Session, period: &Period, commit: Oid) -> bool {
    let tally = &session.loaded.tally;
    commit == period.start
        || tally.is_seen(period, commit)
        || tally.are_from_least_quorum(tally.receipts_at(period, commit))
}
