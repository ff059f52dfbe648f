//! Finds the value that `propose` asks for, and signs the proposal.

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Slot, State, Subject};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::limits;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::store::{Fit, commit_message, holds_first_versions};

use super::abandoned::Candidate;
use super::file_sizes::check_file_sizes;
use super::footing::{Footing, Unsigned, check_not_below, start_on};
use super::landed_start::check_starts_at_landed;
use super::local_change::{cannot_stack, check_options, starting_commit};
use super::new_credentials::refuse_new_credentials;
use super::old_base::old_bases;
use super::other_history::check_has_no_other_history;
use super::own_hooks;
use super::own_merge::Merger;
use super::skipped_ci::refuse_skipped_ci;
use crate::change_step::ChangeStep;
use crate::changes::discussion::former_members::{give_up_once, giving_up};
use crate::changes::hazards::credentials::AddedCredentials;
use crate::changes::planning::branch::Branch;
use crate::changes::planning::needed_rebase::check_not_swallowed;
use crate::changes::planning::propose_request::Target;
use crate::changes::planning::squash::{Squash, is_linear, keeps_only_subject};
use crate::changes::refs::known_queue::ask_for_queue;
use crate::changes::refs::renewable::NextMove;
use crate::changes::reviewing::review::review;
use crate::changes::reviewing::review_request::ReviewRequest;
use crate::changes::signing::draft::{
    Wanted, append_revision, approval, approve, bind, expected_value,
};
use crate::changes::signing::others_work::withhold_approval;
use crate::changes::standing::private_stack::Below;
use crate::changes::standing::status::ProposalState;
use crate::changes::standing::unreviewed::check_may_add_proposal;
use crate::changes::versions::clearance::forge_state;
use crate::changes::workspace::borrowed::Borrowed;
use crate::changes::workspace::commits::rebased_commits;
use crate::changes::workspace::rewrites::PURGE_ADVICE;
use crate::changes::workspace::stack_files::{Intent, Lower, StackFiles, Stage, stacked_id};
use crate::ci_change::ExamineCi;
use crate::error::{Error, Result};
use crate::excerpt::clipped;
use crate::masking::mask;
use crate::session::Session;
use crate::session::writer::Writer;
use crate::{Code, Note, hints};

/// A request whose names are looked up.
pub(super) struct Order<'a> {
    pub intent: &'a Intent,
    pub target: &'a Target,
    pub ratify: bool,
    pub keep_commits: bool,
    /// Whether [`Target::Commit`] is merged with a branch that has moved, although the author has not
    /// asked for a merge.
    pub merges_if_moved: bool,
    /// The changes that it does not wait for, because it replaces them.
    pub replaces: &'a [EntryId],
    /// Whether a conflict with the ref leads to a place in the conflict queue, if the service has
    /// one.
    pub joins_queue: bool,
    /// The time of a merge, in seconds since 1970.
    pub seconds: u64,
    /// The level below, if the same run proposes it.
    pub rests_on: Option<Unsigned>,
    /// Whether nothing will be signed, so that no hook is to run.
    pub is_dry_run: bool,
    pub examine_ci: Option<ExamineCi>,
}

/// What an order comes to.
pub(super) enum Prepared {
    Ready(Box<Ready>),
    /// The member has an open proposal of this commit, in these words.
    Open(EntryId),
    /// The commit is built on an open change, and the rules permit no stacked proposal on that.
    Waits {
        commit: Oid,
        lower: Lower,
    },
}

impl Prepared {
    /// Returns `None` if nothing new would be uploaded.
    fn added_credentials(&self, writer: &Writer) -> Result<Option<AddedCredentials>> {
        let session = writer.session();
        match self {
            Self::Ready(ready) if find_existing(writer, &ready.wanted).is_none() => {
                let Some(to) = ready.wanted.to else {
                    return Ok(None);
                };
                let mut added = AddedCredentials::in_upload(session, ready.wanted.from, to)?;
                if ready.is_squash() {
                    // The author has never seen that commit.
                    added.found.iter_mut().for_each(|found| found.commit = None);
                }
                Ok(Some(added))
            }
            // Its commits are made when it is due. Its author may be gone then, so she hears this now.
            Self::Waits { commit, lower } => {
                AddedCredentials::in_files(session, Some(lower.commit), *commit).map(Some)
            }
            _ => Ok(None),
        }
    }
}

/// A proposal that can be signed.
pub(super) struct Ready {
    pub wanted: Wanted,
    /// The commit that the author named.
    pub commit: Option<Oid>,
    /// The commits of the author that the proposed one stands for, although it lacks them.
    sources: Vec<Oid>,
    /// The commit of the branch that stands for the lower change, if only its files show that.
    source_of_lower: Option<Oid>,
    /// The member's stacked proposals of the same commit, which the new one makes needless.
    pub repeats: Vec<EntryId>,
    /// Whether its base is an undecided change.
    pub is_stacked: bool,
    pub notes: Vec<Note>,
}

impl Order<'_> {
    /// Makes the commit to propose. Signs nothing, and moves no ref.
    pub(crate) fn prepare(&self, writer: &Writer) -> Result<Prepared> {
        let (base, from) = expected_value(writer, &self.intent.name)?;
        let latest = NextMove { base, from };
        let prepared = match self.prepare_on(writer, latest) {
            Err(conflict) if conflict.code == Code::MergeConflict && self.joins_queue => {
                let ready = self.prepare_for_queue(writer, latest)?;
                ready.map(Prepared::Ready).ok_or(conflict)?
            }
            prepared => prepared?,
        };
        if !self.intent.allows_credentials
            && let Some(added) = prepared.added_credentials(writer)?
        {
            refuse_new_credentials(writer.session(), added, self.revised_changes())?;
        }
        Ok(prepared)
    }

    /// Makes the commit on an earlier decision, where the panel finds it and gives it a place in
    /// its conflict queue. Returns `None` if the author should hear of the conflict at once.
    fn prepare_for_queue(&self, writer: &Writer, latest: NextMove) -> Result<Option<Box<Ready>>> {
        let session = writer.session();
        let tally = &session.loaded.tally;
        let name = &self.intent.name;
        let outlives_slot = holds_first_versions(tally) && session.charter()?.1.rules().carry_over;
        if !outlives_slot || tally.period(name).is_some() {
            return Ok(None);
        }
        if let Some(queue) = ask_for_queue(&session.repo, self.replaces.first().copied())?
            && !self
                .replaces
                .iter()
                .any(|old| queue.holders().contains(old))
            && let Some(tip) = self.commit(session, latest.from)?
        {
            for slot in old_bases(session, name, latest, tip)? {
                // Whatever fails on the old bases, resolving the conflict is the way on.
                if let Ok(Prepared::Ready(ready)) = self.prepare_on(writer, slot) {
                    if is_proposed(writer, &ready.wanted) {
                        break;
                    }
                    // Git sees conflicts that the charter does not, as in a list.
                    let change = bind(session, ready.wanted.clone())?;
                    let fit = session.carrier(latest.base)?.fit(&change)?;
                    return Ok((fit == Fit::Conflicts).then_some(ready));
                }
            }
        }
        Ok(None)
    }

    fn prepare_on(&self, writer: &Writer, slot: NextMove) -> Result<Prepared> {
        let session = writer.session();
        let name = &self.intent.name;
        let NextMove { base, from } = slot;
        if let Some(period) = session.loaded.tally.period(name) {
            check_options(&period, self.target, self.ratify, self.keep_commits)?;
            if from.is_none() {
                let message = format!("{name} is absent here, and only the forge can create it.");
                return Err(Error::new(Code::NotFetched, message).hint(hints::sync_and_fetch()));
            }
        }
        let commit = self.commit(session, from);
        let moved = session.forced_move(name, base, from)?;
        // A proposal of the decided value undoes the forced move, so it has nothing to ratify.
        let is_undone = moved.is_some_and(|decided| matches!(commit, Ok(to) if to == decided));
        if !is_undone {
            check_forced_move(name, moved, from, self.ratify)?;
        }
        let commit = commit?;
        let mut ready = Ready {
            wanted: Wanted {
                name: name.clone(),
                base,
                from,
                to: commit,
                title: self.intent.title.clone(),
                text: self.intent.description.clone().unwrap_or_default(),
                because: self.intent.because.clone(),
                brings: Vec::new(),
            },
            commit,
            sources: Vec::new(),
            source_of_lower: None,
            repeats: Vec::new(),
            is_stacked: false,
            notes: Vec::new(),
        };
        if let (Some(from), Some(commit)) = (from, commit)
            && from != commit
            && !matches!(self.target, Target::Rewrite(_))
        {
            if is_undone || !name.as_str().starts_with("refs/heads/") {
                let to = containing(&self.merger(writer), self.asks_for_merge(), from, commit)?;
                if to != commit && is_undone {
                    check_forced_move(name, moved, Some(from), self.ratify)?;
                }
                ready.wanted.to = Some(to);
            } else if let Some(other) = self.move_branch(writer, (from, commit), &mut ready)? {
                return Ok(other);
            }
        }
        if from == ready.wanted.to {
            return Err(has_value(session, name, from)?);
        }
        if !self.keep_commits && moved.is_none() && find_existing(writer, &ready.wanted).is_none() {
            check_starts_at_landed(session, &ready.wanted)?;
        }
        check_file_sizes(session, ready.wanted.from, ready.wanted.to)?;
        refuse_skipped_ci(session, &ready.wanted, self.examine_ci)?;
        Ok(Prepared::Ready(Box::new(ready)))
    }

    /// Returns the member's earlier changes that the new one goes on with.
    fn revised_changes(&self) -> impl Iterator<Item = EntryId> {
        let replaced = self.replaces.iter().chain(&self.intent.withdraws);
        replaced.chain(&self.intent.revises).copied()
    }

    fn asks_for_merge(&self) -> bool {
        matches!(self.target, Target::Merge(_))
    }

    fn merger<'a>(&'a self, writer: &'a Writer) -> Merger<'a> {
        Merger {
            writer,
            seconds: self.seconds,
            runs_hooks: !self.is_dry_run,
            name: &self.intent.name,
            title: &self.intent.title,
        }
    }

    /// The object that the target names. `None` for a deletion.
    pub(crate) fn commit(&self, session: &Session, from: Option<Oid>) -> Result<Option<Oid>> {
        let name = &self.intent.name;
        let (Target::Commit(revision) | Target::Merge(revision) | Target::Rewrite(revision)) =
            self.target
        else {
            return Ok(None);
        };
        // A ref among the tags may hold an annotated tag itself.
        let found = if name.as_str().starts_with("refs/tags/") {
            session.repo.resolve_tag(revision)?
        } else {
            session.repo.resolve(revision)?
        };
        let commit = found.ok_or_else(|| {
            let message = format!("{revision:?} does not name a commit here.");
            Error::new(Code::NotFound, message)
        })?;
        if let Some(from) = from
            && !session.loaded.objects().contains(from)?
        {
            let message = format!("The value of {name}, {from}, is not in this repository.");
            return Err(Error::new(Code::NotFetched, message).hint(hints::sync_and_fetch()));
        }
        Ok(Some(commit))
    }

    /// Puts the next value of a branch into `ready`, unless there is nothing to sign now.
    fn move_branch(
        &self,
        writer: &Writer,
        (from, commit): (Oid, Oid),
        ready: &mut Ready,
    ) -> Result<Option<Prepared>> {
        let (session, intent) = (writer.session(), self.intent);
        let period = session.loaded.tally.period(&intent.name);
        let mut squashes = self.squashes(session, from, commit)?;
        let mut commits = Branch::read(session, &intent.name, (from, commit), squashes)?;
        if let Some(unsigned) = self.rests_on {
            commits.rest_on(session, unsigned.level.commit)?;
        }
        let mut branch = commits.proposed_by(session, writer.member(), &intent.name)?;
        if !intent.revives && self.may_wait() {
            let revised = Vec::from_iter(self.replaces.iter().copied().chain(intent.withdraws));
            branch.stay_above_lost(session, writer.member(), &revised)?;
        }
        let slot = Slot {
            subject: Subject::Ref(intent.name.clone()),
            base: ready.wanted.base,
        };
        let gone = self.lower_that_is_gone(writer, commit)?;
        if session.loaded.tally.has_decision(&slot) {
            // This proposal only holds a place in the conflict queue, so it may repeat what has
            // landed since.
            branch.repeated.clear();
        } else if !intent.revives && gone.is_none() {
            let candidate = Candidate {
                session,
                member: writer.member(),
                name: &intent.name,
                branch: &branch,
                replaces: self.replaces,
                revises: self.revised_changes().collect(),
            };
            candidate.check_not_abandoned(from)?;
        }
        let mut parent = match (&period, self.target) {
            (Some(period), Target::Commit(_)) => starting_commit(session, period, &branch, from)?,
            _ => from,
        };
        ready.repeats = branch.stacked_at_tip(session, writer.member());
        let mut lower = gone;
        let mut footing = None;
        if gone.is_none() && self.may_wait() {
            let own_lower = branch.lower(session, from, self.replaces)?;
            let mut start = None;
            if let Some(found) = own_lower {
                lower = Some(found);
                start = start_on(session, found.id)?;
            } else if let Some(unsigned) = self.rests_on {
                lower = Some(unsigned.level);
                start = unsigned.start;
            }
            // A change that needs two lower ones stays private.
            if let (Some(lower), Some(start)) = (lower, start)
                && (own_lower.is_none() || self.rests_on.is_none())
            {
                footing = Footing::take(session, &mut branch, from, lower, start, self.replaces)?;
                if footing.is_some()
                    && own_lower.is_some()
                    && !session.commits_of(lower.id)?.contains(&lower.commit)
                {
                    ready.source_of_lower = Some(lower.commit);
                }
            }
        }
        if let Some(footing) = &footing {
            ready.wanted.base = footing.lower;
            parent = footing.start;
            squashes |= !footing.keeps_commits;
        }
        if intent.squashes && !squashes {
            let message =
                "--squash needs linear history, and this charter lands commits as they are.";
            let hint = "leave out --squash, and fold your commits with `git rebase -i`";
            return Err(Error::new(Code::Usage, message).hint(hint));
        }
        ready.wanted.from = Some(parent);
        let mut old = vec![from];
        old.extend(branch.landed.iter().chain(&lower).map(|it| it.commit));
        let borrowed = Borrowed::find(session, &intent.name, &old, commit)?;
        let mut squash = None;
        if squashes {
            let whole = squash.insert(Squash::of(session, &branch, parent)?);
            self.describe_squash(session, whole, borrowed.as_ref(), ready)?;
        } else if is_linear(session)? {
            // Even a kept commit is renewed as a cherry-pick, if it is the only one.
            let kept = Squash::of(session, &branch, parent)?;
            if kept.is_needless()? {
                self.describe_squash(session, &kept, None, ready)?;
            }
        }
        if let Some(id) = self.open_already(writer, &branch, &ready.wanted, squashes)? {
            return Ok(Some(Prepared::Open(id)));
        }
        let has_moved = !session.loaded.objects().is_ancestor(from, commit)?;
        let needs_squash = match &squash {
            Some(squash) => !squash.is_needless()?,
            None => false,
        };
        if let Some(borrowed) = borrowed
            && !intent.squashes
        {
            if needs_squash && period.is_none() && !borrowed.is_plain_merge() {
                let consent = format!("{}, or --squash for one commit", keeping(has_moved));
                return Err(borrowed.refusal(from, commit, &consent));
            }
            if (has_moved || needs_squash) && !self.asks_for_merge() {
                return Err(borrowed.refusal(from, commit, "--merge"));
            }
        }
        let merger = self.merger(writer);
        if let Some(lower) = lower {
            if let Some(period) = &period {
                return Err(cannot_stack(period, lower.id));
            }
            if self.rests_on.is_none() {
                check_not_below(session, self.replaces, lower.id)?;
            }
            let Some(footing) = footing else {
                return Ok(Some(Prepared::Waits { commit, lower }));
            };
            if needs_squash && !intent.squashes {
                check_has_no_other_history(session, &intent.name, &branch, keeping(has_moved))?;
            }
            return match stack_into(ready, &merger, squash.as_ref(), &branch, &footing) {
                Err(error) if self.rests_on.is_none() => Err(footing.explain(error)),
                result => result.map(|()| None),
            };
        }
        let repeated = branch.repeated.iter().map(|it| it.id);
        ready.notes.extend(repeated.map(Note::DecidedBefore));
        if has_moved && period.is_none() {
            let stacked = stacked_id(writer.member(), &intent.name, commit);
            let own = self.revised_changes().chain([stacked]);
            check_not_swallowed(session, &intent.name, own, commit, from)?;
        }
        if let Some(squash) = squash {
            if needs_squash && !intent.squashes {
                check_has_no_other_history(session, &intent.name, &branch, keeping(has_moved))?;
            }
            squash_into(ready, &merger, &squash, &branch, parent)?;
            self.inherit_sources(session, &branch, ready)?;
            return Ok(None);
        }
        let merges = self.asks_for_merge()
            || (self.merges_if_moved
                && has_moved
                && session.repo.have_common_history(from, commit)?);
        let to = if merges && has_moved && !branch.landed.is_empty() {
            merge_new_commits(&merger, &branch, from)?
        } else {
            containing(&merger, merges, from, commit)?
        };
        ready.wanted.to = Some(to);
        if let Some(merged) = merger.keep_first_parent_line(from, to)? {
            ready.wanted.to = Some(merged);
            ready.notes.push(Note::MergedForFirstParent(to));
        }
        Ok(None)
    }

    /// Returns whether the commits that `from` lacks become one.
    fn squashes(&self, session: &Session, from: Oid, commit: Oid) -> Result<bool> {
        let name = &self.intent.name;
        if self.keep_commits {
            return Ok(false);
        }
        if session.loaded.tally.period(name).is_some() {
            return Ok(true);
        }
        if !is_linear(session)? {
            return Ok(false);
        }
        // After a squash, the next merge of the same two branches would conflict with this one.
        let merges_protected = Borrowed::find(session, name, &[from], commit)?.is_some_and(|it| {
            it.is_plain_merge() && (it.has_own_commits() || self.asks_for_merge())
        });
        Ok(self.intent.squashes || !merges_protected)
    }

    /// Puts the title and the text of a squash into `ready`.
    fn describe_squash(
        &self,
        session: &Session,
        squash: &Squash<'_>,
        borrowed: Option<&Borrowed>,
        ready: &mut Ready,
    ) -> Result<()> {
        let wanted = &mut ready.wanted;
        let description = self.intent.description.as_deref();
        // Where a single commit keeps its subject, its cherry-pick must get the same one.
        if keeps_only_subject(session, self.keep_commits)?
            && let Some(subject) = squash.only_subject()
        {
            wanted.title = subject;
        }
        wanted.text = squash.text(&wanted.title, description);
        if let (Some(end), None) = (wanted.title.find('\n'), description) {
            wanted.title.truncate(end);
        }
        ready.notes.extend(mask(wanted));
        if let Some(borrowed) = borrowed
            && !squash.is_needless()?
        {
            // Reviewers could not tell that from the one commit.
            let text = format!("{borrowed}\n\n{}", wanted.text);
            wanted.text = clipped(text.trim_end().to_owned(), limits::TEXT_BYTES);
            ready.notes.push(Note::ToDo(borrowed.to_string()));
        }
        Ok(())
    }

    /// Links the new commit to the author's branch too, if it was made of a commit that a tool made
    /// for the replaced proposal. That is what the advice after a conflict leads to.
    fn inherit_sources(&self, session: &Session, branch: &Branch, ready: &mut Ready) -> Result<()> {
        let tally = &session.loaded.tally;
        for &old in self.replaces {
            let mut commits = tally
                .versions(old)
                .filter_map(|id| tally.ref_change(id)?.to);
            if commits.any(|commit| branch.commits.contains(&commit)) {
                let earlier = session.commits_of(old)?.into_iter();
                ready
                    .sources
                    .extend(earlier.filter(|it| !branch.commits.contains(it)));
            }
        }
        Ok(())
    }

    /// Reviewers must see a ratification now: nothing lands before it.
    fn may_wait(&self) -> bool {
        !self.keep_commits && !self.ratify
    }

    /// Returns the change below a stacked commit, if that will not land. The commit then stays stacked.
    /// Otherwise the same command again would propose what members have just rejected.
    fn lower_that_is_gone(&self, writer: &Writer, commit: Oid) -> Result<Option<Lower>> {
        let session = writer.session();
        let id = stacked_id(writer.member(), &self.intent.name, commit);
        if self.may_wait()
            && self.rests_on.is_none()
            && self.replaces.iter().all(|old| *old == id)
            && let Some(record) = StackFiles::of(session).get(id)?
            && record.is_waiting()
            && let Below::Gone { state, .. } = session.below(&record)?
            && !(self.intent.revives && state == ProposalState::Withdrawn)
        {
            return Ok(Some(record.lower));
        }
        Ok(None)
    }

    /// Returns the member's open proposal that its tool made of this commit, in the same words. The
    /// ref may have moved since, so that the tool would make another commit now.
    fn open_already(
        &self,
        writer: &Writer,
        branch: &Branch,
        wanted: &Wanted,
        squashes: bool,
    ) -> Result<Option<EntryId>> {
        let (session, member) = (writer.session(), writer.member());
        let tally = &session.loaded.tally;
        let record = StackFiles::of(session).get(stacked_id(member, &wanted.name, branch.tip))?;
        let stage = record.map(|it| it.stage);
        for &Lower { id, commit } in &branch.open {
            if commit == branch.tip
                && self.rests_on.is_none()
                && !self.replaces.contains(&id)
                && (squashes || self.merges_if_moved || stage == Some(Stage::Proposed(id)))
                && tally.proposal(id).is_some_and(|it| it.author == *member)
                && let Some(old) = tally.ref_change(id)
                && (&old.title, &old.text) == (&wanted.title, &wanted.text)
                && old.because == wanted.because
            {
                return Ok(Some(id));
            }
        }
        Ok(None)
    }
}

/// Returns the options with which an author keeps her commits.
fn keeping(has_moved: bool) -> &'static str {
    if has_moved {
        "--merge --keep-commits"
    } else {
        "--keep-commits"
    }
}

/// Puts a commit into `ready` that has the author's own edits on top of the lower change.
fn stack_into(
    ready: &mut Ready,
    merger: &Merger<'_>,
    squash: Option<&Squash<'_>>,
    branch: &Branch,
    footing: &Footing,
) -> Result<()> {
    let session = merger.writer.session();
    let start = footing.start;
    if let Some(squash) = squash {
        squash_into(ready, merger, squash, branch, start)?;
        if !is_linear(session)? {
            ready
                .notes
                .retain(|it| !matches!(it, Note::Squashed { .. }));
            let words = "Your branch has commits that the change below lacks, so one commit was \
                         made of your own edits. Your branch stays as it is.";
            ready.notes.push(Note::ToDo(words.to_owned()));
        }
    } else if !session.loaded.objects().is_ancestor(start, branch.tip)? {
        ready.wanted.to = Some(merge_new_commits(merger, branch, start)?);
    } else if let Some(merged) = merger.keep_first_parent_line(start, branch.tip)? {
        ready.wanted.to = Some(merged);
    }
    ready.is_stacked = true;
    Ok(())
}

/// Puts the one commit of a branch into `ready`.
fn squash_into(
    ready: &mut Ready,
    merger: &Merger<'_>,
    squash: &Squash<'_>,
    branch: &Branch,
    from: Oid,
) -> Result<()> {
    let session = merger.writer.session();
    let name = merger.name;
    let tip = branch.tip;
    let objects = session.loaded.objects();
    check_has_commits(merger, branch, from)?;
    // A cherry-pick gets the words of the proposal, so her own commit can stay only if it has them
    // too. Without `carry_over` there are no cherry-picks, and her commit keeps its signature.
    let has_one_message = squash.says(&ready.wanted.title, &ready.wanted.text)
        || !session.charter()?.1.rules().carry_over;
    let is_one_commit = squash.is_needless()?;
    if has_one_message && is_one_commit {
        return Ok(());
    }
    if !objects.is_ancestor(from, tip)? && !session.repo.have_common_history(from, tip)? {
        return Err(not_descendant(session, name, from, tip)?);
    }
    // Only its message changes, so it may be empty, like a commit that ratifies a value.
    let tree = if is_one_commit {
        objects.tree_of(tip)?
    } else {
        new_tree(merger, squash, branch, from)?
    };
    // Her hooks saw the subjects of her commits when she made them.
    if !squash.has_subject(&ready.wanted.title) && merger.runs_hooks {
        own_hooks::edit_message(merger.writer.workspace(), &mut ready.wanted)?;
    }
    let message = commit_message(&ready.wanted.title, &ready.wanted.text);
    let made = squash.store(tree, &message, merger.writer.member())?;
    ready.wanted.to = Some(made);
    ready.sources.push(tip);
    ready.notes.push(Note::Squashed {
        commit: tip,
        landed: branch.landed.first().map(|it| it.id),
    });
    Ok(())
}

/// Merges a branch whose first commits may be rebased copies of a change that has landed.
///
/// Why no plain merge: it would bring back whatever the later commits have removed from that change.
fn merge_new_commits(merger: &Merger<'_>, branch: &Branch, from: Oid) -> Result<Oid> {
    check_has_commits(merger, branch, from)?;
    let whole = Squash::of(merger.writer.session(), branch, from)?;
    let tree = new_tree(merger, &whole, branch, from)?;
    merger.merge_with_tree(from, branch.tip, tree)
}

fn check_has_commits(merger: &Merger<'_>, branch: &Branch, from: Oid) -> Result<()> {
    if !branch.commits.is_empty() {
        return Ok(());
    }
    Err(match branch.landed.first() {
        Some(landed) => landed_already(merger, *landed, from)?,
        None => contained(merger, from, branch.tip)?,
    })
}

/// Returns the files of `from` with the edits of the commits that have not landed.
fn new_tree(merger: &Merger<'_>, squash: &Squash<'_>, branch: &Branch, from: Oid) -> Result<Oid> {
    let objects = merger.writer.session().loaded.objects();
    match squash.tree()? {
        Ok(tree) if tree == objects.tree_of(from)? => Err(contained(merger, from, branch.tip)?),
        Ok(tree) => Ok(tree),
        Err(paths) => Err(squash_conflict(merger, branch, from, &paths)?),
    }
}

/// A merge by hand would meet the commits that have landed again. So the advice leaves them out.
fn squash_conflict(
    merger: &Merger<'_>,
    branch: &Branch,
    onto: Oid,
    paths: &[String],
) -> Result<Error> {
    let (objects, commit) = (merger.writer.session().loaded.objects(), branch.tip);
    let error = merger.conflict(onto, commit, paths)?;
    let Some(landed) = branch.landed.first() else {
        return Ok(error);
    };
    if objects.is_ancestor(onto, commit)? {
        let switch = merger.writer.session().repo.workplace(commit).switch();
        return Ok(error.hint(format!(
            "your branch has commits that landed as {}; see what it changes beyond that: git diff \
             {onto} {commit}; then commit that alone, and propose it: {switch} && git reset \
             --soft {onto} && git commit",
            landed.id.short()
        )));
    }
    let Some(after) = branch.rebase_after(merger.writer.session())? else {
        return Ok(error);
    };
    Ok(error.with_step(ChangeStep::Rebase {
        commit,
        place: merger.writer.session().repo.workplace(commit),
        after,
        onto,
        replaces: None,
    }))
}

fn landed_already(merger: &Merger<'_>, landed: Lower, from: Oid) -> Result<Error> {
    let Lower { id, commit } = landed;
    let name = merger.name;
    let message = format!(
        "{commit} is in {name} already, as the change {}.",
        id.short()
    );
    let mut advice = format!(
        "commit something new; to let your branch catch up: git rebase --onto {from} {commit}; if \
         somebody reverted the change, make it again after that"
    );
    // That is how a history looks from which somebody has filtered a file.
    if rebased_commits(merger.writer.session(), id)?.contains(&commit) {
        advice += &format!("\n{PURGE_ADVICE}");
    }
    Ok(Error::new(Code::NothingToPropose, message).hint(advice))
}

/// Returns a commit that contains `from` and `commit`. Only with `merges` can that be a new one.
fn containing(merger: &Merger<'_>, merges: bool, from: Oid, commit: Oid) -> Result<Oid> {
    let (session, name) = (merger.writer.session(), merger.name);
    let objects = session.loaded.objects();
    if objects.is_ancestor(from, commit)? {
        return Ok(commit);
    }
    if !merges {
        return Err(not_descendant(session, name, from, commit)?);
    }
    if objects.is_ancestor(commit, from)? {
        return Err(contained(merger, from, commit)?);
    }
    let merged = merger.merge(from, commit)?;
    if objects.tree_of(merged)? == objects.tree_of(objects.peel(from)?)? {
        return Err(contained(merger, from, commit)?);
    }
    Ok(merged)
}

fn not_descendant(session: &Session, name: &RefName, from: Oid, commit: Oid) -> Result<Error> {
    let message =
        format!("{commit} is not a descendant of {from}, the value that {name} will have.");
    if let Some(meant) = session.likely_branch(commit)?
        && meant != *name
    {
        let branch = RefName::shorten(meant.as_str());
        let message = format!("{message} It starts from the protected branch {branch}.");
        return Err(Error::new(Code::NotDescendant, message).hint(format!(
            "if you meant that branch, add --onto {}; otherwise --merge builds the merge; or rebase",
            shell_word(branch)
        )));
    }
    let error = Error::new(Code::NotDescendant, message);
    let advice = if !session.repo.have_common_history(from, commit)? {
        "they have no common history; --rewrite proposes yours, and DROPS all landed commits"
    } else if session.protects_several_branches()? {
        // The commit may be meant for another branch.
        "--onto BRANCH names another protected branch; for this one, --merge builds the merge; or \
         rebase"
    } else {
        return Ok(error.hint(Hint::words("--merge builds the merge; or rebase")));
    };
    Ok(error.hint(advice))
}

fn has_value(session: &Session, name: &RefName, value: Option<Oid>) -> Result<Error> {
    let message = format!("{name} {} already.", describe_value(value));
    let error = Error::new(Code::NothingToPropose, message);
    Ok(match name.as_str().strip_prefix("refs/heads/") {
        Some(branch) if !session.repo.has_remotes()? => error.hint(after_commit_on_branch(branch)),
        _ => error,
    })
}

impl Ready {
    /// Returns whether the proposed commit was made of the author's commits.
    pub(crate) fn is_squash(&self) -> bool {
        self.commit.is_some_and(|it| self.sources.contains(&it))
    }

    /// Records which commits of the author the proposed one stands for, and which the lower change.
    pub(crate) fn record_sources(&self, session: &Session) -> Result<()> {
        // Files recognise only an open change. If that is revised, its commits must not become hers.
        if let Some((made, source)) = self.wanted.from.zip(self.source_of_lower) {
            StackFiles::of(session).add_source(made, source)?;
        }
        if let Some(made) = self.wanted.to {
            for &source in &self.sources {
                StackFiles::of(session).add_source(made, source)?;
            }
        }
        Ok(())
    }

    /// Appends the proposal, unless the member has made it before. Returns its id, and whether so.
    pub(crate) fn sign(
        self,
        writer: &mut Writer,
        withdraws: &[EntryId],
    ) -> Result<(EntryId, bool)> {
        // The record comes first. Without it, the author's next proposal could repeat this one.
        self.record_sources(writer.session())?;
        if let Some(id) = find_existing(writer, &self.wanted) {
            withdraw_once(writer, withdraws)?;
            return Ok((id, true));
        }
        if withdraws.is_empty() {
            check_may_add_proposal(writer)?;
        }
        let proposal = bind(writer.session(), self.wanted)?;
        let mut withdrawals = Vec::new();
        for &old in withdraws {
            withdrawals.extend(giving_up(writer, old)?);
        }
        Ok((append_revision(writer, proposal, withdrawals)?, false))
    }
}

/// Withdraws these proposals, unless they are withdrawn.
pub(super) fn withdraw_once(writer: &mut Writer, ids: &[EntryId]) -> Result<()> {
    ids.iter().try_for_each(|id| give_up_once(writer, *id))
}

/// Adds the proposer's own approval or override, as far as it wants one.
pub(super) fn approve_own(writer: &mut Writer, id: EntryId, intent: &Intent) -> Result<()> {
    if intent.overrides {
        override_own(
            writer,
            id,
            intent.reason.as_deref().or(intent.description.as_deref()),
        )
    } else if intent.approve {
        approve(writer, id)
    } else {
        Ok(())
    }
}

/// Approves a proposal with an override, unless its decision is final or it has others' work. Without
/// a reason, the title is the reason.
pub(super) fn override_own(writer: &mut Writer, id: EntryId, reason: Option<&str>) -> Result<()> {
    let tally = &writer.session().loaded.tally;
    if tally.is_decided(tally.current_version(id)) && !tally.is_for_forge(id) {
        return Ok(());
    }
    let is_withheld = withhold_approval(writer.session(), writer.member(), id)?;
    if is_withheld {
        return Ok(());
    }
    let title = writer.session().view(id)?.title;
    let reason = reason
        .filter(|text| !text.trim().is_empty())
        .unwrap_or(&title);
    let request = ReviewRequest {
        overrides: true,
        ..approval(writer.session().latest_version(id), reason).into()
    };
    review(writer, request, None).map(drop)
}

/// What to do if a new commit is on the protected branch itself. Without a remote, the branch here
/// is the protected one, and a commit moves it.
fn after_commit_on_branch(branch: &str) -> String {
    let branch = shell_word(branch);
    format!(
        "commit a change first; if the commit is on {branch} itself, move {branch} back to the \
         commit before: git switch -c NAME; git branch -f {branch} COMMIT; git quorum propose -m TITLE"
    )
}

/// Requires `ratify` exactly if somebody moved the ref without a decision. In that case, `moved`
/// holds the value that was decided last.
fn check_forced_move(
    name: &RefName,
    moved: Option<Option<Oid>>,
    found: Option<Oid>,
    ratify: bool,
) -> Result<()> {
    match moved {
        Some(decided) if !ratify => {
            let message = format!(
                "{name} {}, which nobody decided: the last decision {}. A proposal from there accepts \
                 that move.",
                describe_value(found),
                decided.map_or("deletes it".to_owned(), |oid| format!("is for {oid}"))
            );
            let next = ChangeStep::Other(ratify_hint(decided, found));
            Err(Error::new(Code::ForcedMove, message).with_step(next))
        }
        None if ratify => {
            let message =
                format!("{name} has the value that was decided, so there is nothing to ratify.");
            Err(Error::new(Code::BadInput, message))
        }
        _ => Ok(()),
    }
}

/// A value of a ref, for a message: "is absent" or "is at ID".
fn describe_value(value: Option<Oid>) -> String {
    value.map_or("is absent".to_owned(), |oid| format!("is at {oid}"))
}

/// A merge of the commit would change no file, so reviewers would see nothing.
fn contained(merger: &Merger<'_>, from: Oid, commit: Oid) -> Result<Error> {
    let objects = merger.writer.session().loaded.objects();
    let message = format!("{commit} would change no file of {}.", merger.name);
    let advice = "nothing is left to do if your change has landed; if somebody reverted it, or the commit \
                  is empty, make a new commit that changes a file; a merge that only joins histories needs --keep-commits";
    let error = Error::new(Code::NothingToPropose, message);
    // That is how a history looks from which somebody has filtered a file.
    if !objects.is_ancestor(from, commit)? && !objects.is_ancestor(commit, from)? {
        return Ok(error.hint(format!("{advice}\n{PURGE_ADVICE}")));
    }
    Ok(error.hint(advice))
}

/// Returns whether a proposal asks for the same, even one that has lost its slot.
fn is_proposed(writer: &Writer, wanted: &Wanted) -> bool {
    let tally = &writer.session().loaded.tally;
    tally
        .unsettled()
        .filter_map(|it| tally.ref_change(it.id))
        .any(|change| wanted.is_proposed_by(change))
}

/// The member's own open proposal that asks for the same.
pub(super) fn find_existing(writer: &Writer, wanted: &Wanted) -> Option<EntryId> {
    let tally = &writer.session().loaded.tally;
    for proposal in tally.proposals_of(wanted.to) {
        let id = proposal.id;
        if proposal.proposer == *writer.member()
            && let Some(change) = tally.ref_change(id)
            && wanted.is_proposed_by(change)
        {
            match tally.state(id) {
                _ if proposal.is_for_forge() => {
                    let state = forge_state(tally, proposal);
                    if !matches!(state, ProposalState::Withdrawn | ProposalState::Stale) {
                        return Some(id);
                    }
                }
                Some(State::Decided) => return Some(id),
                _ if proposal.is_stacked() && !tally.is_withdrawn(id) => return Some(id),
                // Others may still decide a withdrawn proposal, but its author cannot rely on it.
                Some(State::Open | State::Approved) if !tally.is_withdrawn(id) => return Some(id),
                _ => {}
            }
        }
    }
    None
}

fn ratify_hint(decided: Option<Oid>, found: Option<Oid>) -> Hint {
    match (decided, found) {
        (Some(decided), Some(found)) => Hint::both(
            format!("look at it: git diff {decided} {found}; to accept it, add --ratify"),
            format!("git diff {decided} {found}"),
        ),
        _ => Hint::words("to accept it, add --ratify"),
    }
}
