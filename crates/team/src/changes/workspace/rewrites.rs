//! The rewrites of a protected ref, and the commits that they have dropped.

use std::collections::BTreeSet;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};

use crate::{Result, Session};

/// How many decisions of a ref `propose` searches for what no index has.
pub(crate) const DECISIONS_SEARCHED: usize = 256;

/// The last line of a hint, where the author may have rewritten history on purpose.
pub(crate) const PURGE_ADVICE: &str = "to remove landed commits from the history, as for a secret, \
                                       add --rewrite, which DROPS all that your branch lacks";

/// Returns whether a rewrite of its ref was decided after a decision.
pub(crate) fn is_rewritten_since(tally: &Tally, id: EntryId) -> bool {
    let decision = tally.current_version(id);
    let subject = tally.proposal(decision).map(|it| &it.slot.subject);
    let latest_first = subject.and_then(|it| tally.decisions_back(it));
    let mut later = latest_first
        .into_iter()
        .flatten()
        .take_while(|it| it.id != decision);
    later.any(|it| tally.ref_change(it.id).is_some_and(|change| change.rewrite))
}

/// Returns commits that a ref had before a recent rewrite: its values, and the latest ones that it
/// shared with `tip`. The ref may still have some of them.
pub(crate) fn commits_before_rewrites(
    session: &Session,
    name: &RefName,
    tip: Oid,
) -> Result<BTreeSet<Oid>> {
    let tally = &session.loaded.tally;
    let mut commits = BTreeSet::new();
    let mut is_before_rewrite = false;
    let decisions = tally.decisions_back(&Subject::Ref(name.clone()));
    for decision in decisions.into_iter().flatten().take(DECISIONS_SEARCHED) {
        let Some(change) = tally.ref_change(decision.id) else {
            continue;
        };
        // Undoing a forced move drops nothing that members had accepted.
        if change.rewrite && session.forced_move(name, change.base, change.from)? != Some(change.to)
        {
            is_before_rewrite = true;
            if let Some(old) = change.from
                && session.loaded.objects().contains(old)?
            {
                commits.extend(session.repo.merge_bases(old, tip)?);
            }
        }
        if is_before_rewrite {
            commits.extend(change.from);
        }
    }
    Ok(commits)
}
