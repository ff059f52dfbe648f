//! Compares the commits of a branch with a change, by their headers and their edits.

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{Carried, Objects};
use git_quorum_repository::store::has_effect;

use super::change_commits::ChangeCommits;
use super::plan::{Traces, likest};
use crate::Result;
use crate::changes::workspace::same_work::{Kinship, Likeness, Work, have_common_file};

/// How many of a branch's last commits are compared.
const COMPARED: usize = 256;

/// The commits of a branch, ready to be compared.
pub(crate) struct Compared<'a> {
    objects: &'a Objects,
    commits: &'a [Oid],
    /// The last commits, by their positions.
    works: BTreeMap<usize, Work>,
    /// The edits of all commits. `None` if the first one has no parent.
    whole: Option<Carried>,
}

impl<'a> Compared<'a> {
    pub(crate) fn read(objects: &'a Objects, commits: &'a [Oid]) -> Result<Self> {
        let mut works = BTreeMap::new();
        for (position, &commit) in commits.iter().enumerate().rev().take(COMPARED) {
            works.insert(position, Work::of(objects, commit)?);
        }
        let mut whole = None;
        if let (Some(&oldest), Some(&to)) = (commits.first(), commits.last()) {
            whole = objects
                .parents(oldest)?
                .first()
                .map(|&from| Carried { from, to });
        }
        Ok(Self {
            objects,
            commits,
            works,
            whole,
        })
    }

    pub(super) fn work_at(&self, position: usize) -> Option<&Work> {
        self.works.get(&position)
    }

    pub(super) fn has_copies_of(&self, change: &ChangeCommits) -> Result<bool> {
        Ok(self.traces_of(change, Likeness::Unchanged)?.has_copies())
    }

    /// Finds the commits that have something of a change. The title that the author has `given` is that
    /// of the tip.
    pub(super) fn kin_of(
        &self,
        change: &ChangeCommits,
        title: &str,
        given: Option<&str>,
    ) -> Result<Vec<(usize, Kinship)>> {
        let Some(span) = change.span else {
            return Ok(Vec::new());
        };
        let mut kin = Vec::new();
        for (&position, work) in &self.works {
            let is_titled_so = match given {
                Some(given) if position + 1 == self.commits.len() => given == title,
                _ => work.subject == title,
            };
            if let Some(kinship) = work.kinship(self.objects, span, is_titled_so)? {
                kin.push((position, kinship));
            }
        }
        Ok(kin)
    }

    pub(crate) fn traces_of(&self, change: &ChangeCommits, weakest: Likeness) -> Result<Traces> {
        let mut traces = Traces {
            end: self.commits.iter().rposition(|it| change.ends.contains(it)),
            ..Traces::default()
        };
        for &commit in &change.own {
            let old = Work::of(self.objects, commit)?;
            let mut alike = Vec::new();
            for (&position, new) in &self.works {
                // Another member's commit may be too large to compare, and must not fail the command.
                if let Ok(Some(likeness)) = old.likeness(self.objects, new)
                    && likeness >= weakest
                {
                    alike.push((position, likeness));
                }
            }
            traces.alike.push(alike);
        }
        Ok(traces)
    }

    /// Keeps only the likest partner of each commit of a change, and only if it `counts`. That gets the
    /// commit of the change, its partner, and their likeness.
    pub(super) fn keep_partners(
        &self,
        change: &ChangeCommits,
        traces: &mut Traces,
        counts: impl Fn(Oid, &Work, Likeness) -> Result<bool>,
    ) -> Result<()> {
        for (alike, &original) in traces.alike.iter_mut().zip(&change.own) {
            if let Some((position, likeness)) = likest(&std::mem::take(alike))
                && let Some(work) = self.work_at(position)
                && counts(original, work, likeness)?
            {
                alike.push((position, likeness));
            }
        }
        Ok(())
    }

    /// Finds the commits that have one of these sets of edits. Outside of the branch's stack, only a
    /// change that the tip has is worth that search.
    pub(super) fn add_holders(
        &self,
        traces: &mut Traces,
        spans: &[Carried],
        is_in_stack: bool,
    ) -> Result<()> {
        let (Some(whole), Some(&own)) = (self.whole, spans.first()) else {
            return Ok(());
        };
        if !is_in_stack && !has_effect(self.objects, whole.to, own)? {
            return Ok(());
        }
        traces.is_held_by_base = has_effect(self.objects, whole.from, own)?;
        for (&position, work) in &self.works {
            for &span in spans {
                if has_effect(self.objects, work.commit, span)? {
                    traces.holders.push(position);
                    break;
                }
            }
        }
        Ok(())
    }

    pub(super) fn has_common_file(&self, span: Carried) -> Result<bool> {
        match self.whole {
            Some(whole) => have_common_file(self.objects, whole, span),
            None => Ok(false),
        }
    }
}
