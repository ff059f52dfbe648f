//! Gives the accountant the merges and gaps that the walks have found.

use std::collections::BTreeMap;

use git_quorum_audit::account::{Cause, CommitStatus, ForgeMove, Way};
use git_quorum_core::charter::RefName;
use git_quorum_repository::repo::Objects;

use super::freshness::Freshness;
use super::merges::cause::GapCause;
use super::merges::commits::GapView;
use super::records::record::{ChangeRecord, ForgeCommit};
use crate::Result;

/// A gap that missing commits explain accuses nobody.
pub(super) fn status_of_gap(gap: &GapView) -> CommitStatus {
    match gap.cause {
        GapCause::MissingObjects => CommitStatus::Unknown,
        _ => CommitStatus::Bypass,
    }
}

/// Returns the merges and gaps among some records, by branch.
pub(super) fn forge_moves(
    objects: &Objects,
    records: &[ChangeRecord],
    freshness: &Freshness,
) -> Result<BTreeMap<RefName, Vec<ForgeMove>>> {
    let mut moves: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for record in records {
        let (first, to, status) = match &record.forge {
            None => continue,
            Some(ForgeCommit::Merge(merge)) => (
                merge.intermediate.first(),
                merge.commit,
                CommitStatus::Approved,
            ),
            Some(ForgeCommit::Gap(gap)) if freshness.may_lack(record) => {
                (None, gap.commit, CommitStatus::Unknown)
            }
            Some(ForgeCommit::Gap(gap)) => (None, gap.commit, status_of_gap(gap)),
        };
        let from = objects.parents(*first.unwrap_or(&to))?.first().copied();
        let cause = Cause::new(status, Way::Forge(to), record.proposal);
        let strays = record.merge().into_iter().flat_map(|it| &it.strays);
        moves
            .entry(record.name.clone())
            .or_default()
            .push(ForgeMove {
                from,
                to,
                cause,
                strays: strays.copied().collect(),
            });
    }
    Ok(moves)
}
