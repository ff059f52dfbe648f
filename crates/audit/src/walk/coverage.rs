//! Finds the acknowledgement that covers each gap (`ledger-spec/pull-requests.md`, section 8).

use std::collections::BTreeMap;

use git_quorum_core::consensus::{Period, Signed, Tally};
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Acknowledge;
use git_quorum_repository::repo::{Objects, RepoError};
use serde::{Deserialize, Serialize};

use super::line::Line;
use super::model::Acknowledgement;

/// The acknowledgements of one ledger, and the gaps that they cover.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Coverage {
    acknowledgements: Vec<Acknowledgement>,
    /// For each gap, the index of the first acknowledgement that covers it.
    covers: BTreeMap<Oid, Option<usize>>,
}

/// Returns the acknowledgements that the walk reads, in an order that is the same in every clone.
/// Those without paths come first, because they need no trees.
pub(super) fn acknowledgements_to_read<'a>(
    tally: &'a Tally,
    period: &Period,
    line: &Line,
) -> Vec<Signed<'a, Acknowledge>> {
    let mut read = tally.acknowledgements(period);
    read.retain(|it| {
        let ends = [it.statement.from, it.statement.to];
        let is_placed = ends.iter().flatten().all(|it| line.position(*it).is_some());
        is_placed && !(it.statement.is_standing_rule() && tally.has_rule_ended(period, *it))
    });
    read.sort_by_key(|it| {
        let entry = tally.dag().entry(it.place.entry).id;
        (!it.statement.paths.is_empty(), entry, it.place.statement)
    });
    read
}

pub(super) fn describe(tally: &Tally, signed: Signed<'_, Acknowledge>) -> Acknowledgement {
    Acknowledgement {
        entry: tally.dag().entry(signed.place.entry).id,
        member: signed.member.clone(),
        statement: signed.statement.clone(),
    }
}

impl Coverage {
    /// Finds the covers of the gaps at these positions. Keeps the earlier findings unless the
    /// acknowledgements have changed.
    pub(crate) fn update(
        &mut self,
        objects: &Objects,
        line: &Line,
        acknowledgements: Vec<Acknowledgement>,
        gaps: impl Iterator<Item = usize>,
    ) -> Result<(), RepoError> {
        let mut earlier = std::mem::take(&mut self.covers);
        if acknowledgements != self.acknowledgements {
            earlier.clear();
            self.acknowledgements = acknowledgements;
        }
        for position in gaps {
            let Some(commit) = line.commit_at(position) else {
                continue;
            };
            let cover = match earlier.get(&commit) {
                Some(known) => *known,
                None => {
                    let statements = self.acknowledgements.iter().map(|it| &it.statement);
                    find_cover(objects, line, statements, position)?
                }
            };
            self.covers.insert(commit, cover);
        }
        Ok(())
    }

    /// Returns the acknowledgement that covers a gap.
    pub(crate) fn cover_of(&self, commit: Oid) -> Option<&Acknowledgement> {
        self.acknowledgements.get((*self.covers.get(&commit)?)?)
    }
}

/// Returns the index of the first statement that covers the gap at a position. Statements without
/// paths are preferred, because they need no trees.
pub(super) fn find_cover<'a>(
    objects: &Objects,
    line: &Line,
    statements: impl Iterator<Item = &'a Acknowledge>,
    position: usize,
) -> Result<Option<usize>, RepoError> {
    let is_before = |commit| line.position(commit).is_some_and(|it| it < position);
    let mut with_paths = Vec::new();
    for (index, statement) in statements.enumerate() {
        if !statement.from.is_none_or(is_before) || statement.to.is_some_and(is_before) {
            continue;
        }
        if statement.paths.is_empty() {
            return Ok(Some(index));
        }
        with_paths.push((index, &statement.paths));
    }
    if with_paths.is_empty() {
        return Ok(None);
    }
    let parent = line.commit_at(position - 1);
    let changed = match objects.changed_paths(parent, line.commit_at(position)) {
        Err(error) if error.is_about_content() => return Ok(None),
        changed => changed?,
    };
    let cover = with_paths.into_iter().find(|(_, patterns)| {
        let is_covered = |path: &Vec<u8>| patterns.iter().any(|it| it.covers(path));
        changed.iter().all(is_covered)
    });
    Ok(cover.map(|(index, _)| index))
}
