//! Carries out the levels of a plan that need a proposal.
//!
//! All merges, hooks and uploads come before the first signature, so a refusal leaves a stack as it
//! was. One push follows the last signature.

use std::collections::BTreeSet;

use git_quorum_core::consensus::Subject;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::limits::STACK_DEPTH;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::repo::Repo;

use super::before_push::{Cleared, clear_for_push};
use super::branch_claim::claim_target;
use super::footing::{Unsigned, has_public_stacks, note_on_stacking};
use super::proposed::Submitted;
use super::proposed_value::{
    Order, Prepared, approve_own, find_existing, override_own, withdraw_once,
};
use super::replaced::{check_differs, continuing_version, find_replaced};
use super::stacking::{close, find_own, propose_stacked, stack};
use crate::change_step::{ChangeStep, Repeat, Replacement};
use crate::changes::discussion::comments::answer_under_way;
use crate::changes::hazards::guards::refuse_hazard;
use crate::changes::planning::implied_ref::{implied_ref, may_merge_unasked};
use crate::changes::planning::propose_request::{Propose, Target, check_title, check_words};
use crate::changes::planning::shared_key::check_speaks_for;
use crate::changes::reading::warnings::warning_on_dropped_commits;
use crate::changes::reviewing::overruling::check_may_override;
use crate::changes::signing::approvers::check_can_be_approved;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::unreviewed::check_may_add_proposal;
use crate::changes::workspace::stack_files::{Intent, Lower, Stage, stacked_id};
use crate::ci_change::ExamineCi;
use crate::design::is_design_decision;
use crate::session::ref_choice::choose_ref;
use crate::{Code, Context, Error, Note, Result, Retry, Session, Writer, hints};

/// The proposal of one level.
#[derive(Clone)]
pub(super) struct Step {
    pub request: Propose,
    /// The change that was last proposed from the branch, if it is withdrawn or has lost.
    pub revises: Option<EntryId>,
    /// Whether the request is for a level below the one that the author has named.
    pub is_lower_level: bool,
    /// The changes that it replaces beside the one that the request names.
    pub folded: Vec<EntryId>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Run {
    Real,
    Dry,
}

/// Levels that are ready to be signed.
pub(super) struct Submission {
    lower: Vec<Staged>,
    top: Staged,
}

/// A level whose request is complete.
struct Resolved {
    step: Step,
    intent: Intent,
    /// The change that the request names, and then the folded ones.
    replaces: Vec<EntryId>,
    /// The version that the request names.
    replaced_version: Option<EntryId>,
    keep_commits: bool,
    merges_if_moved: bool,
    rests_on: Option<Unsigned>,
    seconds: u64,
    examine_ci: Option<ExamineCi>,
    /// The name of the agent's program.
    program: Option<&'static str>,
    run: Run,
}

struct Staged {
    level: Resolved,
    prepared: Prepared,
}

impl Submission {
    /// Makes the commits of all levels. `lower` begins with the lowest.
    pub(crate) fn prepare(
        writer: &mut Writer,
        context: &Context,
        lower: &[Step],
        top: &Step,
        run: Run,
    ) -> Result<Self> {
        if top.request.overrides {
            check_may_override(writer)?;
        }
        let mut staged = Vec::<Staged>::new();
        let mut rests_on = None;
        let mut emptied = Vec::new();
        for step in lower {
            let mut step = step.clone();
            step.folded.append(&mut emptied);
            let level = Resolved::of(writer, context, step, rests_on, run)?;
            let replaces = level.replaces.clone();
            match level.stage(writer) {
                Ok(new) => {
                    staged.push(new);
                    rests_on = unsigned(writer.session(), &staged)?;
                }
                // Its commits change no file any more, so the level above takes its place.
                Err(error) if error.code == Code::NothingToPropose => emptied = replaces,
                Err(error) => return Err(error),
            }
        }
        let mut step = top.clone();
        step.folded.append(&mut emptied);
        let level = Resolved::of(writer, context, step, rests_on, run)?;
        let replaces = level.replaces.clone();
        let top = match level.stage(writer) {
            // The top level changes no file any more, so the level below takes its place.
            Err(error) if error.code == Code::NothingToPropose => {
                let mut highest = staged.pop().ok_or(error)?;
                highest.level.step.folded.extend(&replaces);
                highest.level.replaces.extend(replaces);
                highest
            }
            result => result?,
        };
        if !staged.is_empty() && top.level.replaces.is_empty() {
            check_may_add_proposal(writer)?;
        }
        Ok(Self { lower: staged, top })
    }

    /// Returns the member's proposal that asks for the same as the top level, if there is one.
    pub(crate) fn existing_top(&self, writer: &Writer) -> Option<EntryId> {
        match &self.top.prepared {
            Prepared::Open(id) => Some(*id),
            Prepared::Ready(ready) => find_existing(writer, &ready.wanted),
            Prepared::Waits { .. } => None,
        }
    }

    /// Runs the hooks and the uploads, signs, and pushes. Returns `None` if the key was free
    /// meanwhile, so that all must be planned again.
    pub(crate) fn sign(self, writer: &mut Writer) -> Result<Option<Submitted>> {
        let mut is_outdated = false;
        for Staged { level, prepared } in self.lower.iter().chain([&self.top]) {
            is_outdated |= clear_for_push(writer, &level.order(), prepared)? == Cleared::StartOver;
        }
        if is_outdated {
            return Ok(None);
        }
        let mut lines = Vec::new();
        for staged in self.lower.iter().chain([&self.top]) {
            lines.extend(staged.announcement(writer.session())?);
        }
        writer.announce(lines);
        let mut lower_revisions = Vec::new();
        for staged in self.lower {
            let old = staged.level.replaces.first().copied();
            let new = staged.sign(writer, &lower_revisions)?.id;
            lower_revisions.extend(old.map(|old| (old, new)));
        }
        let mut submitted = self.top.sign(writer, &lower_revisions)?;
        submitted.lower_revisions = lower_revisions;
        if let Err(error) = writer.finish(&[]) {
            return Err(mention_signature(error, writer, submitted.id));
        }
        propose_stacked(writer)?;
        // A stacked change may have become a proposal just now.
        let typed = submitted.id.to_string();
        if writer.session().stacked(&typed)?.is_none() {
            submitted.id = writer.session().proposal(&typed)?;
        }
        Ok(Some(submitted))
    }
}

/// Returns what the next level rests on. `None` if the last of these is in the ledger already.
fn unsigned(session: &Session, staged: &[Staged]) -> Result<Option<Unsigned>> {
    let Some(Staged { level, prepared }) = staged.last() else {
        return Ok(None);
    };
    let (commit, start) = match prepared {
        Prepared::Open(_) => return Ok(None),
        Prepared::Waits { commit, .. } => (Some(*commit), None),
        Prepared::Ready(ready) => (ready.commit, ready.wanted.to),
    };
    let mut depth = staged.len() - 1;
    if let Some(Prepared::Ready(lowest)) = staged.first().map(|it| &it.prepared)
        && lowest.is_stacked
    {
        depth += 1 + session
            .loaded
            .tally
            .undecided_below(lowest.wanted.base)
            .count();
    }
    let is_public = has_public_stacks(session)? && depth < STACK_DEPTH;
    let replaced = level.replaces.first().copied();
    Ok(replaced.zip(commit).map(|(id, commit)| Unsigned {
        level: Lower { id, commit },
        start: start.filter(|_| is_public),
    }))
}

impl Resolved {
    /// Completes a request with what the replaced change had.
    fn of(
        writer: &Writer,
        context: &Context,
        step: Step,
        rests_on: Option<Unsigned>,
        run: Run,
    ) -> Result<Self> {
        let session = writer.session();
        let Step { request, .. } = &step;
        let mut keep_commits = request.keep_commits;
        let mut replaces = Vec::new();
        let mut replaced_version = None;
        let mut inherited = None;
        // The ref may have moved on while the author revised.
        let mut merges_if_moved = true;
        if let Some(typed) = &request.replaces {
            if let Some(stacked) = find_own(writer, typed)? {
                replaces.push(stacked.id());
                replaced_version = Some(stacked.id());
                inherited = Some(stacked.intent_of_revision());
            } else {
                let replaced = find_replaced(writer, typed)?;
                replaces.push(session.change_id(replaced.id));
                replaced_version = Some(replaced.id);
                inherited = Some(replaced.intent(session)?);
                keep_commits |= replaced.kept_commits(session) && !request.squashes;
                merges_if_moved = !replaced.change.rewrite;
            }
        }
        let inherited_title = inherited.as_ref().map(|it| it.title.clone());
        let title = request
            .title
            .clone()
            .or(inherited_title)
            .unwrap_or_default();
        check_names_commit(session, request, &title)?;
        check_title(&title)?;
        let mut intent = intent_of(session, request, step.revises, title, inherited)?;
        if replaces.is_empty() {
            merges_if_moved =
                request.merges_if_moved && !keep_commits && may_merge_unasked(session, request)?;
        }
        replaces.extend(&step.folded);
        for &id in &replaces {
            check_speaks_for(writer, id, "propose --replaces")?;
        }
        intent.revises.extend(&step.folded);
        Ok(Self {
            step,
            intent,
            replaces,
            replaced_version,
            keep_commits,
            merges_if_moved,
            rests_on,
            seconds: context.clock.entry_time(),
            examine_ci: context.examine_ci,
            program: context
                .coding_agent
                .as_ref()
                .map(|agent| agent.program.name),
            run,
        })
    }

    fn order(&self) -> Order<'_> {
        Order {
            intent: &self.intent,
            target: &self.step.request.target,
            ratify: self.step.request.ratify,
            keep_commits: self.keep_commits,
            merges_if_moved: self.merges_if_moved,
            replaces: &self.replaces,
            joins_queue: self.step.request.joins_queue && self.rests_on.is_none(),
            seconds: self.seconds,
            rests_on: self.rests_on,
            is_dry_run: self.run == Run::Dry,
            examine_ci: self.examine_ci,
        }
    }

    /// Makes the commit to propose, and checks all that could refuse it.
    fn stage(self, writer: &mut Writer) -> Result<Staged> {
        let Step { request, .. } = &self.step;
        let mut same_place = None;
        if let Some(typed) = &request.replaces
            && self.rests_on.is_none()
            && self.step.folded.is_empty()
            && find_own(writer, typed)?.is_none()
        {
            same_place = Some(find_replaced(writer, typed)?);
        }
        if let Some(replaced) = &same_place
            && self.run == Run::Real
            && let Some(id) = continuing_version(writer, replaced, request)?
        {
            if request.overrides {
                override_own(writer, id, request.reason_of_override())?;
            }
            return Ok(self.unchanged(id));
        }
        let session = writer.session();
        let prepared = self
            .order()
            .prepare(writer)
            .map_err(|error| fit_conflict(error, &session.repo, request))
            .map_err(|error| keep_replacing(error, self.replaces.first().copied()))?;
        match &prepared {
            Prepared::Ready(ready) => {
                if let Some(replaced) = &same_place
                    && let Err(error) = check_differs(replaced, &ready.wanted)
                {
                    if !self.step.is_lower_level {
                        return Err(error);
                    }
                    ready.record_sources(session)?;
                    return Ok(self.unchanged(replaced.id));
                }
                check_words(&ready.wanted.title, &ready.wanted.text)?;
                if !request.overrides && !request.asks_owner {
                    check_can_be_approved(writer, &ready.wanted)?;
                }
            }
            Prepared::Waits { .. } => {
                let text = self.intent.description.as_deref().unwrap_or_default();
                check_words(&self.intent.title, text)?;
            }
            Prepared::Open(_) => {}
        }
        if !request.asks_owner && !request.overrides {
            check_guards(session, &prepared)?;
        }
        Ok(Staged {
            level: self,
            prepared,
        })
    }

    /// Returns the level for a change that stays as it is, with its approvals.
    fn unchanged(mut self, id: EntryId) -> Staged {
        self.intent.withdraws = None;
        self.intent.approve = false;
        self.intent.overrides = false;
        self.replaced_version = None;
        Staged {
            level: self,
            prepared: Prepared::Open(id),
        }
    }
}

impl Staged {
    /// Returns what a person reads about this level before she types her passphrase.
    fn announcement(&self, session: &Session) -> Result<Vec<String>> {
        let intent = &self.level.intent;
        let title = Untrusted(&intent.title).quoted();
        let mut lines = vec![format!("proposes {title} for {}", intent.name)];
        for replaced in &self.level.replaces {
            lines.push(format!("    in place of {}", replaced.short()));
        }
        if intent.overrides {
            lines.push("    and overrides the quorum".to_owned());
        } else if intent.approve {
            lines.push("    and approves it, if the rules count an author's approval".to_owned());
        }
        if let Prepared::Ready(ready) = &self.prepared {
            let is_rewrite = matches!(self.level.step.request.target, Target::Rewrite(_));
            let loss = match (ready.wanted.from, ready.wanted.to) {
                (Some(_), None) => Some(format!("It deletes {}.", intent.name)),
                (Some(from), Some(to)) if is_rewrite => {
                    warning_on_dropped_commits(session, from, to)?
                }
                _ => None,
            };
            lines.extend(loss.map(|text| format!("    WARNING: {text}")));
        }
        Ok(lines)
    }

    /// Signs or stacks the level. `revisions` has the levels below it, as pairs of old and new ids.
    fn sign(self, writer: &mut Writer, revisions: &[(EntryId, EntryId)]) -> Result<Submitted> {
        let Self { level, prepared } = self;
        let intent = &level.intent;
        let signed_lower = |id| match revisions.last() {
            Some(&(old, new)) if old == id => new,
            _ => id,
        };
        let tally = &writer.session().loaded.tally;
        let is_public = |id: &EntryId| tally.proposal(*id).is_some();
        let mut withdraws = Vec::from_iter(intent.withdraws);
        withdraws.extend(level.step.folded.iter().copied().filter(is_public));
        let mut notes = Vec::new();
        let (id, existing) = match prepared {
            Prepared::Waits { commit, mut lower } => {
                lower.id = signed_lower(lower.id);
                let stacked = stack(writer, intent.clone(), (commit, lower))?;
                withdraw_once(writer, &withdraws)?;
                notes.extend(note_on_waiting(writer, lower.id)?);
                stacked
            }
            Prepared::Open(id) => {
                withdraw_once(writer, &withdraws)?;
                approve_own(writer, id, intent)?;
                (id, true)
            }
            Prepared::Ready(mut ready) => {
                notes.append(&mut ready.notes);
                if ready.is_stacked {
                    ready.wanted.base = signed_lower(ready.wanted.base);
                    let words = note_on_stacking(writer.session(), ready.wanted.base);
                    notes.push(Note::ToDo(words));
                }
                let commit = ready.commit;
                let mut repeats = std::mem::take(&mut ready.repeats);
                let (id, existing) = ready.sign(writer, &withdraws)?;
                repeats.retain(|old| *old != id);
                withdraw_once(writer, &repeats)?;
                if !existing {
                    claim_target(writer, id, &level.step.request.target, level.program)?;
                }
                approve_own(writer, id, intent)?;
                if let Some(commit) = commit {
                    let stacked = stacked_id(writer.member(), &intent.name, commit);
                    close(writer, stacked, Stage::Proposed(id))?;
                }
                (id, existing)
            }
        };
        for &old in level.replaces.iter().filter(|old| **old != id) {
            close(writer, old, Stage::Replaced(id))?;
        }
        Ok(Submitted {
            existing,
            replaces: level.replaced_version,
            notes,
            ..Submitted::as_before(id)
        })
    }
}

/// The note says how to take over the lower change, so that must be the author's own.
fn note_on_waiting(writer: &Writer, lower: EntryId) -> Result<Option<Note>> {
    let session = writer.session();
    let is_own = session.change_view(lower)?.proposer == *writer.member()
        && !Origins::of(session)?.is_elsewhere(lower);
    Ok(is_own.then_some(Note::BuiltOn(lower)))
}

fn check_names_commit(session: &Session, request: &Propose, title: &str) -> Result<()> {
    if title.is_empty()
        && let Target::Commit(revision) = &request.target
        && session.repo.resolve(revision)?.is_none()
    {
        let message = format!("{revision:?} is no commit here, so there is nothing to propose.");
        let next = Hint::after("name a branch or a commit; to list branches", "git branch");
        // Scripts know this as the code of an empty title.
        return Err(Error::new(Code::BadInput, message).hint(next));
    }
    Ok(())
}

/// Adds to the error of a push that a proposal is not lost. A signature cannot be taken back, so
/// the member's next push takes it along, whatever that push is for.
fn mention_signature(mut error: Error, writer: &Writer, id: EntryId) -> Error {
    let is_withdrawn = writer.session().loaded.tally.is_withdrawn(id);
    if error.retry() != Retry::Never && writer.appended().contains(&id) && !is_withdrawn {
        error.message += &format!(
            "\nThe change {0} is signed, and the next sync sends it, from any branch. If it must \
             not land, run `git quorum withdraw {0}` first.",
            id.short()
        );
    }
    error
}

/// An author resolves a conflict on the branch that she has checked out.
fn fit_conflict(error: Error, repo: &Repo, request: &Propose) -> Error {
    if let Target::Commit(revision) | Target::Merge(revision) = &request.target
        && !matches!(
            error.step(),
            Some(ChangeStep::MergeByHand { name: Some(_), .. })
        )
        && repo.resolve(revision).ok() == repo.resolve("HEAD").ok()
    {
        return error.map_step(ChangeStep::on_own_branch);
    }
    error
}

/// Completes a request with what the replaced change had, and with the defaults.
fn intent_of(
    session: &Session,
    request: &Propose,
    revises: Option<EntryId>,
    title: String,
    old: Option<Intent>,
) -> Result<Intent> {
    let name = match (&request.onto, &old) {
        (None, Some(old)) => old.name.clone(),
        (None, None) => implied_ref(session, &request.target)?,
        (Some(onto), _) => choose_ref(session, Some(onto))?,
    };
    let because = match &old {
        Some(old) if request.because.is_empty() => old.because.clone(),
        _ => answers_to_cite(session, &request.because)?,
    };
    let inherited = old.iter().flat_map(|old| old.revises.iter().copied());
    Ok(Intent {
        name,
        title,
        revises: inherited.chain(revises).collect(),
        revives: request.revives,
        squashes: request.squashes,
        allows_credentials: request.allows_credentials,
        because,
        approve: request.approve,
        overrides: request.overrides,
        reason: request.reason.clone(),
        withdraws: old.as_ref().and_then(|old| old.withdraws),
        description: request.text.clone().or(old.and_then(|it| it.description)),
    })
}

/// Keeps `--replaces` in the hint after a conflict. Otherwise the old proposal would stay.
fn keep_replacing(error: Error, replaced: Option<EntryId>) -> Error {
    error.map_step(|mut step| {
        if let ChangeStep::Rebase { replaces, .. } = &mut step {
            *replaces = replaced;
        }
        match (step, replaced) {
            (ChangeStep::MergeByHand { place, onto, .. }, Some(proposal)) => {
                let with = Replacement::MergedByHand { place, onto };
                ChangeStep::Repeat(Repeat { proposal, with })
            }
            (step, _) => step,
        }
    })
}

/// The decided answers to these questions, sorted.
fn answers_to_cite(session: &Session, questions: &[String]) -> Result<Vec<EntryId>> {
    let mut answers = BTreeSet::new();
    for typed in questions {
        let question = session.find_question(typed)?;
        let chain = session.loaded.tally.chain(&Subject::Question(question));
        let Some(answer) = chain.and_then(|chain| chain.decided.last().copied()) else {
            let message = format!("Question {typed} has no decided answer yet.");
            let next = match answer_under_way(session, question) {
                Some(answer) if is_design_decision(&session.loaded.tally, answer) => {
                    ChangeStep::words(
                        "leave out --because: reviewers get all design decisions in force",
                    )
                }
                Some(answer) => ChangeStep::Status(answer),
                None => ChangeStep::Other(hints::answer(question)),
            };
            return Err(Error::new(Code::NotDecided, message).with_step(next));
        };
        answers.insert(answer);
    }
    Ok(answers.into_iter().collect())
}

/// Refuses a change that would break other clones.
fn check_guards(session: &Session, prepared: &Prepared) -> Result<()> {
    match prepared {
        Prepared::Ready(ready) => match ready.wanted.to {
            Some(to) => refuse_hazard(session, ready.wanted.from, to),
            None => Ok(()),
        },
        Prepared::Waits { commit, lower } => refuse_hazard(session, Some(lower.commit), *commit),
        Prepared::Open(_) => Ok(()),
    }
}
