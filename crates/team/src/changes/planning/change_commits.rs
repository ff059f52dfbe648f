//! Finds the commits that an author has made for an undecided change.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Ancestry, Carried};

use super::branch_change::BRANCHES;
use crate::changes::versions::stacks::is_below;
use crate::changes::workspace::commits::commits_among;
use crate::changes::workspace::stack_files::StackFiles;
use crate::{Result, Session};

/// How many of a change's last commits are read.
const COMMITS_READ: usize = 256;

/// The records of commits that stand for a proposed one, after a squash or a rebase.
pub(crate) struct StandIns {
    pub sources: Vec<(Oid, Oid)>,
    /// The proposed commits that a commit stands for.
    proposed: BTreeMap<Oid, Vec<Oid>>,
}

impl StandIns {
    pub(crate) fn read(session: &Session) -> Result<Self> {
        let files = StackFiles::of(session);
        let sources = files.sources()?;
        let mut proposed = BTreeMap::<_, Vec<_>>::new();
        for &(made, stand_in) in sources.iter().chain(&files.rebased()?) {
            proposed.entry(stand_in).or_default().push(made);
        }
        Ok(Self { sources, proposed })
    }

    /// Returns the proposals that end at a commit, or at one that it stands for.
    pub(crate) fn proposals(&self, session: &Session, commit: Oid) -> Vec<EntryId> {
        let made = self.proposed.get(&commit).into_iter().flatten();
        let values = made.copied().chain([commit]);
        let found = values.flat_map(|it| session.loaded.tally.proposals_of(Some(it)));
        found.map(|it| it.id).collect()
    }

    /// Returns whether a commit is the last one of a decided change.
    pub(crate) fn is_decided(&self, session: &Session, commit: Oid) -> bool {
        let mut proposals = self.proposals(session, commit).into_iter();
        proposals.any(|it| session.decided_value(it).is_some())
    }
}

/// The commits of a change, as far as this clone has them.
pub(crate) struct ChangeCommits {
    pub id: EntryId,
    pub name: RefName,
    pub lower: Option<EntryId>,
    /// The commits that stand for the whole change in its author's history.
    pub ends: Vec<Oid>,
    /// Her commits, without merges, the oldest first. Under linear history they are the sources of
    /// the proposed commit.
    pub own: Vec<Oid>,
    /// Its edits. `None` unless it adds commits to a branch.
    pub span: Option<Carried>,
}

impl ChangeCommits {
    /// Returns `None` if the change is not known, or is about no ref.
    pub(crate) fn read(
        session: &Session,
        id: EntryId,
        stand_ins: &StandIns,
    ) -> Result<Option<Self>> {
        let tally = &session.loaded.tally;
        let files = StackFiles::of(session);
        let (name, lower, from, to) = if let Some(change) = tally.ref_change(id) {
            let from = change.from.filter(|_| !change.rewrite);
            (change.name.clone(), tally.lower_change(id), from, change.to)
        } else if let Some(record) = files.get(id)? {
            let lower = files.present_id(record.lower.id)?;
            let from = Some(record.lower.commit);
            (record.intent.name, Some(lower), from, Some(record.commit))
        } else {
            return Ok(None);
        };
        let mut change = Self {
            id,
            name,
            lower,
            ends: commits_among(session, id, &stand_ins.sources)?,
            own: Vec::new(),
            span: None,
        };
        if let (Some(from), Some(to), Some(&last)) = (from, to, change.ends.first())
            && change.name.as_str().starts_with(BRANCHES)
            // Servers drop the commits of old changes, and a faulty member can propose any object.
            && session.has_ancestor(to, from)?
        {
            change.span = Some(Carried { from, to });
            change.own = own_commits(session, id, Carried { from, to: last }, stand_ins)?;
        }
        Ok(Some(change))
    }
}

/// Leaves out what the author has merged from a protected branch, and the commits of the changes
/// below hers, which `span.from` may have as other commits.
fn own_commits(
    session: &Session,
    id: EntryId,
    span: Carried,
    stand_ins: &StandIns,
) -> Result<Vec<Oid>> {
    let objects = session.loaded.objects();
    let tally = &session.loaded.tally;
    let (new, _) = Ancestry::new(objects).latest_new(span.to, Some(span.from), COMMITS_READ)?;
    let mut unseen = BTreeSet::from_iter(new);
    let is_lower = |other| tally.was_decided(other) || is_below(tally, other, id);
    let mut own = Vec::new();
    let mut open = vec![span.to];
    while let Some(commit) = open.pop() {
        let ends_lower = stand_ins
            .proposals(session, commit)
            .into_iter()
            .any(is_lower);
        if !unseen.remove(&commit) || (commit != span.to && ends_lower) {
            continue;
        }
        let parents = objects.parents(commit)?;
        if parents.len() < 2 {
            own.push(commit);
            open.extend(parents);
            continue;
        }
        for parent in parents {
            if !is_on_protected_branch(session, parent)? {
                open.push(parent);
            }
        }
    }
    own.reverse();
    Ok(own)
}

fn is_on_protected_branch(session: &Session, commit: Oid) -> Result<bool> {
    for value in session.protected_branches()?.into_values() {
        if session.has_ancestor(value, commit)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the changes of refs that are neither final nor withdrawn, and the member's private
/// stacked ones.
pub(crate) fn changes_to_plan(session: &Session, member: &MemberName) -> Result<BTreeSet<EntryId>> {
    let tally = &session.loaded.tally;
    let cleared = tally.unfinished().filter(|it| tally.is_decided(it.id));
    let mut ids = BTreeSet::new();
    for proposal in tally.unsettled().chain(cleared) {
        let id = tally.first_version(proposal.id);
        let is_change = tally
            .ref_change(id)
            .is_some_and(|it| !it.is_renewal_or_batch());
        if is_change && !tally.is_withdrawn(id) {
            ids.insert(id);
        }
    }
    for record in StackFiles::of(session).waiting()? {
        if record.member == *member {
            ids.insert(record.id());
        }
    }
    Ok(ids)
}
