//! Finds the earlier changes among the commits that an author proposes.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{History, RefName};
use git_quorum_core::consensus::{Proposal, Subject};
use git_quorum_core::id::{Digest, EntryId, Oid};

use crate::changes::discussion::former_members::has_lost_its_author;
use crate::changes::standing::status::ProposalState;
use crate::changes::versions::clearance::is_final;
use crate::changes::workspace::commits::last_commit_in;
use crate::changes::workspace::rewrites::{DECISIONS_SEARCHED, is_rewritten_since};
use crate::changes::workspace::squash_text::rank_as_title;
use crate::changes::workspace::stack_files::{Lower, StackFiles};
use crate::error::Result;
use crate::session::Session;

/// How many commits of a branch are compared with proposals by their files.
const COMPARED: usize = 64;

/// The commits that a ref lacks, and what the ledger knows about them.
pub(crate) struct Branch {
    pub tip: Oid,
    /// The commits that have not landed in any form, children before their parents.
    pub commits: Vec<Oid>,
    /// The changes that have landed as other commits, the latest first.
    pub landed: Vec<Lower>,
    /// The changes that are open or stacked, the latest first.
    pub open: Vec<Lower>,
    /// The changes that are rejected or in conflict, and that their authors may still revise.
    pub lost: Vec<Lower>,
    /// The changes that were decided, or replaced by a decided one, and that the commits bring again.
    pub repeated: Vec<Lower>,
    /// The changes that were withdrawn or replaced, the latest first.
    pub withdrawn: Vec<Lower>,
    /// The last commits of the changes that had landed, until a rewrite dropped them.
    pub dropped: Vec<Oid>,
    /// Further commits whose history is not the author's work, if the branch becomes a stacked proposal.
    pub below: Vec<Oid>,
}

/// The changes whose last commit is this one.
type Marks = BTreeMap<Oid, BTreeSet<EntryId>>;

impl Branch {
    /// Reads the commits of `tip` that `from` lacks. With `squashes`, leaves out those that have
    /// landed as other commits. Always leaves out rebased commits whose change has landed.
    pub(crate) fn read(
        session: &Session,
        name: &RefName,
        (from, tip): (Oid, Oid),
        squashes: bool,
    ) -> Result<Self> {
        let objects = session.loaded.objects();
        let mut branch = Self {
            tip,
            commits: vec![tip],
            landed: Vec::new(),
            open: Vec::new(),
            lost: Vec::new(),
            repeated: Vec::new(),
            withdrawn: Vec::new(),
            dropped: Vec::new(),
            below: Vec::new(),
        };
        if objects.parents(tip)? == [from] {
            return Ok(branch);
        }
        branch.commits = session.repo.commits_between(&[from], tip)?;
        let tally = &session.loaded.tally;
        let rebased = StackFiles::of(session).rebased()?;
        let mut marks = marks_by_id(session, name, &branch.commits, &rebased)?;
        // Whoever makes a dropped change again means it, so only ids count for this.
        for (&commit, ids) in &marks {
            if ids.iter().any(|id| is_dropped(session, *id, from)) {
                branch.dropped.push(commit);
            }
        }
        if squashes {
            add_marks_by_files(session, name, &branch.commits, &mut marks)?;
        }
        let is_linear = session.charter()?.1.policy().history == History::Linear
            || session.loaded.tally.period(name).is_some();
        let waiting = StackFiles::of(session).waiting()?;
        let mut copies = rebased;
        if !is_linear && session.charter()?.1.version().has_stacks {
            // Here only a stacked proposal is squashed, and its commits never land as they are.
            copies.extend(StackFiles::of(session).sources()?);
        }
        for &commit in &branch.commits {
            // The first proposal of a commit comes before its copies.
            let mut ids = Vec::from_iter(marks.remove(&commit).unwrap_or_default());
            ids.sort_by_key(|id| tally.dag().find(*id));
            let is_rebased = copies.iter().any(|(_, copy)| *copy == commit);
            for id in ids {
                let view = session.view(session.latest_version(id))?;
                let has_landed = is_decided_within(session, id, from)
                    || (view.state == ProposalState::Contained
                        && !is_only_merged(session, id, commit));
                if view.is_under_way() {
                    branch.open.push(Lower { id, commit });
                } else if (squashes || is_rebased) && has_landed {
                    branch.landed.push(Lower { id, commit });
                } else {
                    if is_linear && was_decided(session, id) {
                        branch.repeated.push(Lower { id, commit });
                    }
                    if tally.is_withdrawn(id) && !is_final(tally, id) {
                        branch.withdrawn.push(Lower { id, commit });
                    } else if view.state.is_lost() && !has_lost_its_author(tally, id) {
                        branch.lost.push(Lower { id, commit });
                    }
                }
            }
            for record in &waiting {
                if record.commit == commit && record.intent.name == *name {
                    let id = record.id();
                    branch.open.push(Lower { id, commit });
                }
            }
        }
        if !branch.landed.is_empty() {
            let mut old: Vec<_> = branch.landed.iter().map(|it| it.commit).collect();
            old.push(from);
            branch.keep_only(session.repo.commits_between(&old, tip)?);
        }
        Ok(branch)
    }

    fn keep_only(&mut self, commits: Vec<Oid>) {
        for changes in [
            &mut self.open,
            &mut self.lost,
            &mut self.repeated,
            &mut self.withdrawn,
        ] {
            changes.retain(|it| commits.contains(&it.commit));
        }
        self.commits = commits;
    }

    /// Leaves out a commit and its history, which belong to a lower level of the plan.
    pub(crate) fn rest_on(&mut self, session: &Session, lower: Oid) -> Result<()> {
        let mut above = session.repo.commits_between(&[lower], self.tip)?;
        above.retain(|it| self.commits.contains(it));
        self.keep_only(above);
        Ok(())
    }

    /// Puts the open and withdrawn changes into the order of their commits.
    pub(crate) fn sort_changes(&mut self) {
        for changes in [&mut self.open, &mut self.withdrawn] {
            changes.sort_by_key(|it| self.commits.iter().position(|commit| *commit == it.commit));
        }
    }

    /// Returns the new commit whose subject is the best title, and the oldest of equal ones. Returns
    /// the tip if all are merges.
    pub(crate) fn title_commit(&self, session: &Session) -> Result<Oid> {
        let objects = session.loaded.objects();
        let is_new = |commit: &&Oid| self.open.iter().all(|it| it.commit != **commit);
        let (mut best, mut best_rank) = (self.tip, 0);
        for &commit in self.commits.iter().take_while(is_new) {
            let rank = rank_as_title(&objects.commit_head(commit)?.title);
            if objects.parents(commit)?.len() < 2 && rank >= best_rank {
                (best, best_rank) = (commit, rank);
            }
        }
        Ok(best)
    }

    /// Leaves out the commits of the change below a stacked proposal. `from` is where that starts.
    pub(crate) fn drop_lower(
        &mut self,
        session: &Session,
        upper: EntryId,
        from: Oid,
    ) -> Result<()> {
        if let Some(lower) = session.loaded.tally.lower_change(upper)
            && let Some(last) = last_commit_in(session, lower, self.tip)?
        {
            let mut behind = Vec::from_iter(session.protected_branches()?.into_values());
            behind.extend([from, last]);
            self.commits = session.repo.commits_between(&behind, self.tip)?;
        }
        Ok(())
    }

    /// Returns the last commit that has landed as another one, if the author should catch up by
    /// rebasing what follows it. `None` if she should merge, because a rebase would drop her merges
    /// or no commit has landed.
    ///
    /// Why: Git does not know that the commit has landed, so a merge would silently bring back
    /// whatever the later commits have removed from it.
    pub(crate) fn rebase_after(&self, session: &Session) -> Result<Option<Oid>> {
        for &commit in &self.commits {
            if session.loaded.objects().parents(commit)?.len() > 1 {
                return Ok(None);
            }
        }
        Ok(self.landed.first().map(|it| it.commit))
    }

    /// Returns the open change that the branch is built on. The change that the author `replaces`
    /// does not count. Nor does one to which the branch adds nothing but merges.
    pub(crate) fn lower(
        &self,
        session: &Session,
        from: Oid,
        replaces: &[EntryId],
    ) -> Result<Option<Lower>> {
        let is_below = |it: &&Lower| {
            let is_replaced = replaces.contains(&it.id)
                || session
                    .successor(it.id)
                    .is_some_and(|new| replaces.contains(&session.change_id(new)));
            it.commit != self.tip && !is_replaced
        };
        for lower in self.open.iter().filter(is_below) {
            let above = session
                .repo
                .commits_between(&[from, lower.commit], self.tip)?;
            for commit in above {
                if session.loaded.objects().parents(commit)?.len() < 2 {
                    return Ok(Some(*lower));
                }
            }
        }
        Ok(None)
    }
}

/// Returns whether a change is decided, and the value `from` has that decision.
pub(crate) fn is_decided_within(session: &Session, id: EntryId, from: Oid) -> bool {
    let (decided, objects) = (session.decided_value(id), session.loaded.objects());
    // `from` is here with its history, so a commit that cannot be read is not part of it.
    decided.is_some_and(|to| objects.is_ancestor(to, from).unwrap_or(false))
}

/// Returns whether a change was decided, and a rewrite has taken it out of the value `from`.
fn is_dropped(session: &Session, id: EntryId, from: Oid) -> bool {
    let tally = &session.loaded.tally;
    // A clearance is no link of the ref's chain, and has no value until the forge merges it.
    !tally.is_for_forge(id)
        && tally.was_decided(id)
        && !is_decided_within(session, id, from)
        && is_rewritten_since(tally, id)
}

/// Returns whether a proposal merges a commit, and has other files. It may lack all its edits.
fn is_only_merged(session: &Session, id: EntryId, commit: Oid) -> bool {
    let loaded = &session.loaded;
    loaded.tally.ref_change(id).is_some_and(|change| {
        change.to != Some(commit)
            && loaded.last_commits(change).contains(&commit)
            && loaded.authors_commit(change) != Some(commit)
    })
}

fn was_decided(session: &Session, id: EntryId) -> bool {
    let tally = &session.loaded.tally;
    is_final(tally, session.successor(id).unwrap_or(id))
}

/// Finds the proposals of these commits, of the commits that `propose` made of them, and of those
/// that they were `rebased` from.
fn marks_by_id(
    session: &Session,
    name: &RefName,
    commits: &[Oid],
    rebased: &[(Oid, Oid)],
) -> Result<Marks> {
    let tally = &session.loaded.tally;
    let withdrawn = withdrawn_since_fork(session, name, commits)?;
    let commits: BTreeSet<_> = commits.iter().copied().collect();
    let mut sources = StackFiles::of(session).sources()?;
    sources.extend(rebased);
    sources.retain(|(_, source)| commits.contains(source));
    let mut marks = Marks::new();
    let values = commits.iter().chain(sources.iter().map(|(made, _)| made));
    let exact = values.flat_map(|it| tally.proposals_of(Some(*it)));
    // An undecided proposal may also be a merge of one of the commits.
    for proposal in exact.chain(tally.unsettled()).chain(withdrawn) {
        let id = proposal.id;
        let Some(change) = tally.ref_change(id).filter(|it| it.name == *name) else {
            continue;
        };
        // Nothing says yet that the commit of another member's renewal is the right one.
        if proposal.proposer != proposal.author && session.latest_version(id) != id {
            continue;
        }
        let made_of = sources.iter().filter(|(made, _)| change.to == Some(*made));
        let mut last: Vec<_> = made_of.map(|(_, source)| *source).collect();
        if tally.is_decided(tally.current_version(id)) {
            last.extend(change.to);
        } else {
            last.extend(session.loaded.last_commits(change));
        }
        for commit in last.into_iter().filter(|it| commits.contains(it)) {
            marks
                .entry(commit)
                .or_default()
                .insert(tally.first_version(id));
        }
    }
    Ok(marks)
}

/// Returns the withdrawn proposals of the slots that were decided since these commits left the ref.
fn withdrawn_since_fork<'a>(
    session: &'a Session,
    name: &RefName,
    commits: &[Oid],
) -> Result<Vec<&'a Proposal>> {
    let tally = &session.loaded.tally;
    let Some(&oldest) = commits.last() else {
        return Ok(Vec::new());
    };
    let fork = session.loaded.objects().parents(oldest)?.first().copied();
    let decisions = tally.decisions_back(&Subject::Ref(name.clone()));
    let mut found = Vec::new();
    for decision in decisions.into_iter().flatten().take(DECISIONS_SEARCHED) {
        if tally.ref_change(decision.id).is_none_or(|it| it.to == fork) {
            break;
        }
        found.extend(tally.rivals(&decision.slot));
    }
    found.retain(|it| tally.is_withdrawn(it.id));
    Ok(found)
}

/// Finds the proposals that make exactly the change of some first commits of the branch.
///
/// Why: only the clone that made one commit of them has a record of that, and a rebase changes ids.
fn add_marks_by_files(
    session: &Session,
    name: &RefName,
    commits: &[Oid],
    marks: &mut Marks,
) -> Result<()> {
    let (tally, objects) = (&session.loaded.tally, session.loaded.objects());
    let (mut line, mut next) = (Vec::new(), commits.first().copied());
    let new: BTreeSet<_> = commits.iter().collect();
    while let Some(commit) = next.filter(|it| new.contains(it)) {
        line.push(commit);
        next = objects.parents(commit)?.first().copied();
    }
    let Some(mut start) = next else {
        return Ok(());
    };
    let mut merged = Vec::new();
    for commit in line.into_iter().rev().take(COMPARED) {
        merged.extend(objects.parents(commit)?.into_iter().skip(1));
        // A commit without a digest counts as new. Proposing it reports the cause.
        let mut same = match objects.change_digest(Some(start), Some(commit)) {
            Ok(digest) if digest != Digest::of(b"") => tally
                .first_versions_of(digest)
                .filter(|it| it.slot.subject.ref_name() == Some(name))
                .map(|it| it.id)
                .collect(),
            _ => Vec::new(),
        };
        // Whoever makes a change again after its revert means it.
        same.retain(|id| !tally.is_withdrawn(*id) && !is_decided_within(session, *id, start));
        // A merge that brings a landed change is not that change. The commits before it have not landed.
        same.retain(|id| !merged.iter().any(|it| is_decided_within(session, *id, *it)));
        if !same.is_empty() {
            marks.entry(commit).or_default().extend(same);
        }
        let mut ids = marks.get(&commit).into_iter().flatten();
        if ids.any(|id| !tally.is_withdrawn(*id)) {
            start = commit;
        }
    }
    Ok(())
}
