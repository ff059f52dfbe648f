//! Compares a branch with the changes that have landed without it (`ledger-spec/duties.md`, "Landed
//! changes").
//!
//! Git does not know that a rebased or amended commit has landed. So a merge would keep whatever its
//! author has taken out since.

use std::collections::BTreeSet;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::{Carried, Objects};
use git_quorum_repository::store::{has_edits, has_effect, lacks_edits};

use super::branch::is_decided_within;
use super::branch_change::BRANCHES;
use super::change_commits::{ChangeCommits, StandIns};
use super::copies::is_by_another;
use super::propose_request::Target;
use super::replay::{replay, store_like};
use super::rewrites::{DECISIONS_SEARCHED, PURGE_ADVICE};
use super::same_work::{Likeness, Work};
use super::squash::{title_of, with_edits};
use super::stack_files::StackFiles;
use super::survey::{Compared, Survey};
use super::way_to_change::Rebase;
use crate::changes::landing::renewable::next_move;
use crate::changes::state::versions::replaced_changes;
use crate::{Code, Error, Result, Session};

/// How many paths an error names.
const PATHS_SHOWN: usize = 5;

/// A landed change, of which the branch has a copy or an edited version.
struct Version {
    id: EntryId,
    title: String,
    /// The edits that have landed.
    span: Carried,
    /// The value that its decision gave the ref.
    decided: Oid,
    /// The last commit that its author proposed.
    original: Oid,
    /// The position of the last commit of the branch that was made of it.
    last: usize,
}

impl Survey<'_> {
    /// Records which commits of the branch stand for landed changes, so that the plan begins above
    /// them. Fails if the branch has taken edits out of such a change.
    pub(super) fn rest_on_landed(&self) -> Result<()> {
        let session = self.session;
        let objects = session.loaded.objects();
        // If the request fits no ref, proposing it says so.
        let Ok(name) = self.ref_name() else {
            return Ok(());
        };
        let ids = self.landed_without_branch(&name)?;
        if ids.is_empty() {
            return Ok(());
        }
        let stand_ins = StandIns::read(session)?;
        let mut bases = self.decided_commits(&stand_ins);
        let commits = self.commits_above(bases.clone())?;
        let branch = Compared::read(objects, &commits)?;
        let mut edited = Vec::new();
        for id in ids {
            let Some(version) = self.version_of(id, &branch, &stand_ins)? else {
                continue;
            };
            match copy_of(session, &version, &commits, &bases)? {
                Some(copy) => {
                    StackFiles::of(session).add_rebased(version.span.to, copy)?;
                    bases.insert(copy);
                }
                None => edited.push(version),
            }
        }
        let above = self.commits_above(bases)?;
        let first = commits.len() - above.len();
        edited.retain(|it| it.last >= first);
        if matches!(self.request.target, Target::Merge(_)) {
            return Ok(());
        }
        // If she has only added to a change, a merge leaves just the difference.
        for version in &edited {
            if !has_effect(objects, self.whole_tip(), version.span)? {
                let last = edited.iter().map(|it| it.last).fold(first, usize::max);
                let run = above.get(..=last - first).unwrap_or(&above);
                return Err(self.refusal_of_edited(version, &edited, run)?);
            }
        }
        Ok(())
    }

    /// Returns the changes that a ref has and the branch lacks, the earliest first.
    fn landed_without_branch(&self, name: &RefName) -> Result<Vec<EntryId>> {
        let session = self.session;
        let tally = &session.loaded.tally;
        let now = session.ref_value(name.as_str())?;
        let next = next_move(tally, name, now).and_then(|it| it.from);
        let Some(value) = next.or(now) else {
            return Ok(Vec::new());
        };
        if self.commits.is_empty() || session.has_ancestor(self.head.tip, value)? {
            return Ok(Vec::new());
        }
        let mut ids = Vec::new();
        let decisions = tally.decisions_back(&Subject::Ref(name.clone()));
        for decision in decisions.into_iter().flatten().take(DECISIONS_SEARCHED) {
            let Some(change) = tally.ref_change(decision.id) else {
                continue;
            };
            if change.rewrite || is_decided_within(session, decision.id, self.head.tip) {
                break;
            }
            if change.carries.is_empty() {
                ids.push(tally.first_version(decision.id));
            }
            let parts = change.carries.iter().rev();
            ids.extend(parts.map(|it| tally.first_version(*it)));
        }
        // Her own may be older than that, or a forge may have merged them.
        for &id in &self.proposed_here {
            if !ids.contains(&id)
                && is_decided_within(session, id, value)
                && !is_decided_within(session, id, self.head.tip)
            {
                ids.push(id);
            }
        }
        ids.reverse();
        Ok(ids)
    }

    /// Returns `None` if no commit of the branch was made of a landed change.
    fn version_of(
        &self,
        id: EntryId,
        branch: &Compared<'_>,
        stand_ins: &StandIns,
    ) -> Result<Option<Version>> {
        let session = self.session;
        let (Some(change), Some(proposal), Some(decided)) = (
            ChangeCommits::read(session, id, stand_ins)?,
            session.loaded.tally.ref_change(id),
            session.decided_value(id),
        ) else {
            return Ok(None);
        };
        let (Some(span), Some(&original)) = (change.span, change.own.last()) else {
            return Ok(None);
        };
        if self.has_in_history(&change)? || !session.loaded.objects().contains(decided)? {
            return Ok(None);
        }
        let last = if self.is_in_last_stack(id)? {
            self.last_trace(&change, branch, &proposal.title)?
        } else {
            self.last_partner(&change, branch, stand_ins)?
        };
        match last {
            Some(last) if !has_earlier_version(session, &change, branch, stand_ins)? => {
                Ok(Some(Version {
                    id,
                    title: proposal.title.clone(),
                    span,
                    decided,
                    original,
                    last,
                }))
            }
            _ => Ok(None),
        }
    }

    /// Returns whether this branch has proposed a change, and has not left it for another task since.
    fn is_in_last_stack(&self, id: EntryId) -> Result<bool> {
        Ok(self.proposed_here.contains(&id) && self.last_stack()?.contains(&id))
    }

    /// Returns the change that was last proposed from this branch, and all below it, even decided ones.
    fn last_stack(&self) -> Result<Vec<EntryId>> {
        let files = StackFiles::of(self.session);
        let mut stack = Vec::new();
        let mut next = self.last_change;
        while let Some(id) = next
            && stack.len() < DECISIONS_SEARCHED
        {
            stack.push(files.present_id(id)?);
            next = match files.get(id)? {
                Some(private) => Some(private.lower.id),
                None => self.session.loaded.tally.lower_change(id),
            };
        }
        Ok(stack)
    }

    /// Finds a change of the branch's own stack. Any trace of it counts.
    fn last_trace(
        &self,
        change: &ChangeCommits,
        branch: &Compared<'_>,
        title: &str,
    ) -> Result<Option<usize>> {
        let traces = branch.traces_of(change, Likeness::Probable)?;
        let mut last = None;
        for (position, _) in traces.alike.iter().filter_map(|it| likest(it)) {
            // A script gives all its commits one header, and many the subject "Fix".
            if let (Some(work), Some(span)) = (branch.work_at(position), change.span)
                && work.edits_file_of(self.session.loaded.objects(), span)?
            {
                last = last.max(Some(position));
            }
        }
        if last.is_some() {
            return Ok(last);
        }
        let kin = branch.kin_of(change, title, self.request.title.as_deref())?;
        if let Some(last) = kin.last() {
            return Ok(Some(last.0));
        }
        // She has dropped its last commits, and the others have landed as they are.
        for &commit in &change.own {
            if self.session.has_ancestor(self.head.tip, commit)? {
                return Ok(Some(0));
            }
        }
        Ok(None)
    }

    /// Finds any other change. She may have branched off in its middle, and agents can share a header.
    /// So the branch must have copies of all its commits, or one that she has edited.
    fn last_partner(
        &self,
        change: &ChangeCommits,
        branch: &Compared<'_>,
        stand_ins: &StandIns,
    ) -> Result<Option<usize>> {
        let traces = branch.traces_of(change, Likeness::Certain)?;
        let mut last = None;
        let mut is_whole = true;
        let mut is_edited = false;
        for (alike, &original) in traces.alike.iter().zip(&change.own) {
            match likest(alike) {
                Some((position, Likeness::Certain)) => {
                    is_whole = false;
                    if let Some(work) = branch.work_at(position)
                        && !is_other_change(self.session, stand_ins, work.commit, change.id)
                        && self.has_edited(change.id, original, work)?
                    {
                        is_edited = true;
                        last = last.max(Some(position));
                    }
                }
                Some((position, _)) => last = last.max(Some(position)),
                None => is_whole = false,
            }
        }
        Ok(if is_whole || is_edited { last } else { None })
    }

    /// Returns whether she has made `work` of a commit whose header and subject it has.
    fn has_edited(&self, id: EntryId, original: Oid, work: &Work) -> Result<bool> {
        let session = self.session;
        let objects = session.loaded.objects();
        let old = Work::of(objects, original)?;
        if is_by_another(&session.loaded.tally, id, self.member) {
            // With the same committer, it is a part of what the other member has squashed.
            return Ok(old.committer != work.committer && old.shares_an_edit(objects, work)?);
        }
        if old.shares_an_edit(objects, work)? {
            return Ok(true);
        }
        // She has rewritten it on the branch that proposed it, and has gone on under another name.
        let here = session.repo.worktree_git_dir().canonicalize().ok();
        for record in StackFiles::of(session).branches()? {
            if record.change == id
                && record.worktree == here
                && record.name.starts_with(BRANCHES)
                && let Some(tip) = session.repo.read(&record.name)?
                && session.has_ancestor(tip, work.commit)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// `run` has the commits from the base of the plan up to the last one of the `edited` changes.
    fn refusal_of_edited(&self, named: &Version, edited: &[Version], run: &[Oid]) -> Result<Error> {
        let session = self.session;
        let tip = self.whole_tip();
        let mut lacking = Vec::new();
        let objects = session.loaded.objects();
        for file in objects.changed_files(Some(named.span.from), Some(named.span.to))? {
            let now = objects.entry_at(tip, &file.path)?;
            if !has_edits(objects, now, &file)? {
                lacking.push(String::from_utf8_lossy(&file.path).into_owned());
            }
        }
        let message = format!(
            "Your branch has an edited version of {} {}, which has landed. A merge would not give \
             you your version of {}, so nothing was proposed.",
            named.id.short(),
            Untrusted(&named.title).quoted(),
            quote::paths(lacking.iter().take(PATHS_SHOWN))
        );
        let error = Error::new(Code::NotDescendant, message);
        let others = format!("if your commits are other work, add --merge\n{PURGE_ADVICE}");
        let Some(rebase) = difference(session, edited, run)? else {
            let words = format!("merge the protected branch, and make your edits again\n{others}");
            return Ok(error.hint(words));
        };
        let words = format!(
            "make the difference a new commit, and then run the same command again\n{others}"
        );
        Ok(error.hint(Hint::after(&words, rebase.command(session, tip)?)))
    }

    /// Returns a warning for each change of the branch's stack that has landed, although the branch has
    /// dropped it.
    pub(super) fn dropped_but_landed(&self) -> Result<Vec<String>> {
        let session = self.session;
        let tally = &session.loaded.tally;
        let tip = self.whole_tip();
        let mut warnings = Vec::new();
        for id in self.last_stack()? {
            if let Some(change) = tally.ref_change(id)
                && tally.was_decided(id)
                && let (Some(from), Some(to)) = (change.from, change.to)
                && !is_decided_within(session, id, tip)
                && session.last_commit_in(id, tip)?.is_none()
                && session.has_ancestor(to, from)?
                && lacks_edits(session.loaded.objects(), tip, Carried { from, to })?
            {
                warnings.push(format!(
                    "Your branch has gone on without {} {}, but that change has landed. If you no \
                     longer want it, propose its revert.",
                    id.short(),
                    Untrusted(&change.title).quoted()
                ));
            }
        }
        Ok(warnings)
    }
}

/// Returns the likest of the commits, and the earliest of equal ones.
fn likest(alike: &[(usize, Likeness)]) -> Option<(usize, Likeness)> {
    alike.iter().rev().max_by_key(|it| it.1).copied()
}

/// Returns whether a commit was proposed, and not as a revision of the `landed` change.
fn is_other_change(session: &Session, stand_ins: &StandIns, commit: Oid, landed: EntryId) -> bool {
    let mut proposals = stand_ins.proposals(session, commit).into_iter();
    proposals.any(|id| replaced_changes(&session.loaded.tally, id).all(|it| it != landed))
}

/// Returns whether the branch has stayed at a version that the change has replaced. Its author has
/// taken nothing out then, and the rules for abandoned commits decide.
fn has_earlier_version(
    session: &Session,
    change: &ChangeCommits,
    branch: &Compared<'_>,
    stand_ins: &StandIns,
) -> Result<bool> {
    if branch.has_copies_of(change)? {
        return Ok(false);
    }
    for old in replaced_changes(&session.loaded.tally, change.id) {
        if let Some(old) = ChangeCommits::read(session, old, stand_ins)?
            && branch.has_copies_of(&old)?
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the commit up to which the branch has all edits of a landed change, and no others.
fn copy_of(
    session: &Session,
    version: &Version,
    commits: &[Oid],
    bases: &BTreeSet<Oid>,
) -> Result<Option<Oid>> {
    let objects = session.loaded.objects();
    let behind = Vec::from_iter(bases.iter().copied());
    // If she has split it, the last parts have no partner.
    for &commit in commits.iter().skip(version.last) {
        if has_effect(objects, commit, version.span)? {
            let merged = with_edits(session, version.decided, &behind, commit)?;
            let adds_nothing = merged == Ok(objects.tree_of(version.decided)?);
            return Ok(adds_nothing.then_some(commit));
        }
    }
    Ok(None)
}

/// Returns the rebase that replaces a run of commits by the landed changes and one commit with the
/// difference. It changes no file of the branch. `None` if those changes do not apply to its base.
fn difference(session: &Session, landed: &[Version], run: &[Oid]) -> Result<Option<Rebase>> {
    let objects = session.loaded.objects();
    let (Some(mut base), Some(&last)) = (base_of(objects, run)?, run.last()) else {
        return Ok(None);
    };
    let mut text = CommitText::read(objects, last)?;
    for version in landed {
        let original = CommitText::read(objects, version.original)?;
        let Some(copy) = replay(session, version.span, &original, base)? else {
            return Ok(None);
        };
        base = if objects.tree_of(copy)? == objects.tree_of(version.span.to)? {
            version.span.to
        } else {
            StackFiles::of(session).add_rebased(version.span.to, copy)?;
            copy
        };
        if title_of(&text) == title_of(&original) || title_of(&text) == version.title {
            text.message = format!("Revise \"{}\"\n", title_of(&text));
        }
    }
    let onto = store_like(objects, &text, objects.tree_of(last)?, base)?;
    Ok(Some(Rebase { after: last, onto }))
}

/// Returns the latest commit that a run of commits was built on, or has merged.
fn base_of(objects: &Objects, run: &[Oid]) -> Result<Option<Oid>> {
    for &commit in run.iter().rev() {
        let parents = objects.parents(commit)?;
        if let Some(&base) = parents.iter().rfind(|it| !run.contains(it)) {
            return Ok(Some(base));
        }
    }
    Ok(None)
}
