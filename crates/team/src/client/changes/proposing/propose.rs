//! Proposing a value of a protected ref.

use std::collections::BTreeSet;

use git_quorum_core::charter::{History, RefName};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use schemars::JsonSchema;
use serde::Serialize;

use super::before_push::{Cleared, clear_for_push};
use super::branch::Branch;
use super::branch_change::Head;
use super::branch_claim::claim_target;
use super::draft::Wanted;
pub use super::propose_request::{Propose, ProposeOptions, Target};
use super::proposed_value::{Order, Prepared, approve_own, override_own, withdraw_once};
use super::squash::Squash;
use super::stack_files::{Intent, Lower, Stage, stacked_id};
use super::stacking::{close, find_own, propose_stacked, stack};
use super::way_back::RebasedStack;
use crate::client::answer::Answer;
use crate::client::changes::forge::clearance::{forge_state, is_final};
use crate::client::changes::landing::renew::vote_and_renew;
use crate::client::changes::reviewing::change_view::facts_for_author;
use crate::client::changes::reviewing::merged::shown_paths;
use crate::client::changes::reviewing::others_work::note_on_withheld_approval;
use crate::client::changes::reviewing::overruling::check_may_override;
use crate::client::changes::reviewing::show::paths;
use crate::client::changes::state::former_members::is_inherited;
use crate::client::changes::state::origins::Origins;
use crate::client::changes::state::proposal::{ProposalState, ProposalView};
use crate::client::design::is_design_decision;
use crate::client::error::{Error, Result};
use crate::client::masking::{MemberTexts, mask_suspected};
use crate::client::session::Session;
use crate::client::session::machines::Machine;
pub use crate::client::session::ref_choice::choose_ref;
use crate::client::session::writer::Writer;
use crate::client::{Bounded, Code, Context, NextStep, Note, Repeat, Replacement, Retry};

/// What was proposed.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Proposed {
    /// The proposal. Only this clone knows the id of a stacked change that is not public.
    pub id: EntryId,
    /// Whether the member had proposed the same before.
    pub existing: bool,
    /// The proposal that was withdrawn in its favour. Absent if it replaces none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaces: Option<EntryId>,
    /// What a proposed charter changes, in words. Empty for proposals of refs.
    pub changes: Vec<String>,
    /// The paths that the proposal adds, removes or changes. Empty for a charter.
    pub files: Bounded<String>,
    /// Entries that were appended, in order.
    pub entries: Vec<EntryId>,
    /// The proposal as it is now.
    pub proposal: ProposalView,
}

impl Proposed {
    /// Without a `step`, the answer has the member's usual one.
    pub(crate) fn answer(
        writer: &Writer,
        id: EntryId,
        existing: bool,
        step: Option<NextStep>,
    ) -> Result<Answer<Self>> {
        let proposal = writer.session().view(id)?;
        let files = paths(writer.session(), proposal.from, proposal.to);
        Ok(Self::of(writer, proposal, files, existing, step))
    }

    fn of(
        writer: &Writer,
        proposal: ProposalView,
        files: Bounded<String>,
        existing: bool,
        step: Option<NextStep>,
    ) -> Answer<Self> {
        let session = writer.session();
        let member = Some(writer.member());
        let next = step.or_else(|| session.next_step(&proposal, member));
        let view = Self {
            id: proposal.id,
            existing,
            replaces: None,
            changes: Vec::new(),
            files,
            entries: writer.appended().to_vec(),
            proposal,
        };
        Answer::yes(view)
            .next(next)
            .notes(session.daily_notes(member))
    }

    /// The same for a change that may be stacked.
    fn of_change(writer: &Writer, id: EntryId, existing: bool) -> Result<Answer<Self>> {
        let session = writer.session();
        let Some(proposal) = session.stacked(&id.to_string())? else {
            let objections = session.loaded.tally.objections(id).into_iter();
            let passed = objections.filter(|it| it.rejected != session.change_id(id));
            let notes = passed.map(|it| Note::ObjectionPassed {
                member: it.member,
                rejected: it.rejected,
            });
            return Ok(Self::answer(writer, id, existing, None)?.notes(notes));
        };
        let objects = session.loaded.objects();
        let paths = objects.changed_paths(proposal.from, proposal.to)?;
        let files = shown_paths(&paths);
        Ok(Self::of(writer, proposal, files, existing, None))
    }
}

/// A change that `propose` has signed or stacked, or has found as it is.
pub struct Submitted {
    pub id: EntryId,
    /// Whether the member had asked for the same before.
    existing: bool,
    /// Whether she has only caught up with the protected branch since.
    is_caught_up: bool,
    replaces: Option<EntryId>,
    notes: Vec<Note>,
}

impl Submitted {
    pub(super) fn as_before(id: EntryId) -> Self {
        Self {
            id,
            existing: true,
            is_caught_up: false,
            replaces: None,
            notes: Vec::new(),
        }
    }

    pub(super) fn caught_up(id: EntryId) -> Self {
        Self {
            is_caught_up: true,
            ..Self::as_before(id)
        }
    }

    /// Returns what the author should hear while she can still replace the change.
    pub fn warnings(&self, session: &Session) -> Vec<String> {
        // The change is signed by now, so a warning that cannot be made must not fail the command.
        self.read_warnings(session).unwrap_or_else(|error| {
            tracing::warn!(%error, "the change was not inspected");
            Vec::new()
        })
    }

    fn read_warnings(&self, session: &Session) -> Result<Vec<String>> {
        let view = match session.stacked(&self.id.to_string())? {
            Some(view) => view,
            None => session.view_without_rivals(self.id)?,
        };
        let mut warnings = session.warnings(&view)?;
        warnings.extend(note_on_withheld_approval(session, view.change_id));
        if self.is_caught_up {
            warnings.push(format!(
                "Your branch has the same commits as {0} on a newer base, so that change stays and \
                 keeps its approvals. To replace it anyway, add --replaces {0}.",
                view.change_id.short()
            ));
        }
        if !self.existing {
            warnings.extend(session.conflicts_with_open_changes(&view)?);
            warnings.extend(facts_for_author(session, &view)?);
        }
        Ok(warnings)
    }

    pub fn answer(self, writer: &Writer) -> Result<Answer<Proposed>> {
        let warnings = self.warnings(writer.session());
        let mut answer = Proposed::of_change(writer, self.id, self.existing)?;
        answer.view.replaces = self.replaces;
        Ok(answer
            .notes(self.notes)
            .notes(warnings.into_iter().map(Note::ToDo))
            .notes(note_on_machines(writer.session())?))
    }
}

/// Proposes that a protected ref move, approves the proposal, and pushes. The same proposal again
/// adds nothing.
///
/// A commit that is built on an open proposal has the state [`ProposalState::Stacked`]. From format 5
/// on, it is proposed at once. Otherwise it is only recorded, and the member's first sync after that
/// decision proposes it.
///
/// For a branch that a forge merges, the proposal is one commit on top of the merge base, and cannot
/// be stacked. A panel opens its pull request once it is approved.
pub fn propose(
    writer: &mut Writer,
    context: &Context,
    request: &Propose,
) -> Result<Answer<Proposed>> {
    propose_with(writer, context, request, &ProposeOptions::default())
}

/// The same as [`propose`], and the proposer can keep the commits or override the quorum.
pub fn propose_with(
    writer: &mut Writer,
    context: &Context,
    request: &Propose,
    options: &ProposeOptions,
) -> Result<Answer<Proposed>> {
    let head = Head::of_target(&writer.session().repo, &request.target)?;
    let Some(head) = head.filter(Head::is_branch_or_head) else {
        return submit(writer, context, request, options)?.answer(writer);
    };
    let options = ProposeOptions {
        revises: head.change_to_revise(writer.session())?,
        ..options.clone()
    };
    let submitted = submit(writer, context, request, &options)?;
    let session = writer.session();
    head.remember(session, session.change_id(submitted.id), None)?;
    submitted.answer(writer)
}

/// The same as [`propose_with`], without a view of the result.
pub fn submit(
    writer: &mut Writer,
    context: &Context,
    request: &Propose,
    options: &ProposeOptions,
) -> Result<Submitted> {
    let request = &writer.masked(request.clone());
    if options.overrides {
        check_may_override(writer)?;
    }
    let (mut replaced, mut unstacked) = (None, None);
    if let Some(typed) = &request.replaces {
        unstacked = find_own(writer, typed)?;
        if unstacked.is_none() {
            replaced = Some(find_replaced(writer, typed)?);
        }
    }
    let title = match (&request.title, &replaced, &unstacked) {
        (Some(title), _, _) => title.clone(),
        (None, Some(old), _) => old.change.title.clone(),
        (None, None, Some(old)) => old.intent.title.clone(),
        (None, None, None) => String::new(),
    };
    if title.is_empty()
        && let Target::Commit(revision) = &request.target
        && writer.session().repo.resolve(revision)?.is_none()
    {
        let message = format!("{revision:?} is no commit here, so there is nothing to propose.");
        let next = Hint::after("name a branch or a commit; to list branches", "git branch");
        // Released scripts know this as the code of an empty title.
        return Err(Error::new(Code::BadInput, message).hint(next));
    }
    check_title(&title)?;
    if let Some(replaced) = &replaced
        && let Some(id) = continuing_version(writer, replaced, request)?
    {
        if options.overrides {
            override_own(writer, id, &title)?;
        }
        return Ok(Submitted::as_before(id));
    }

    let session = writer.session();
    let (old, inherited) = match (&replaced, &unstacked) {
        (Some(old), _) => (Some(session.change_id(old.id)), Some(old.intent(session)?)),
        (None, Some(old)) => (Some(old.id()), Some(old.intent_of_revision())),
        (None, None) => (None, None),
    };
    let intent = intent_of(session, (request, options), title, inherited)?;
    repeat_lower_changes(writer, context, request, options, &intent.name, old)?;
    let session = writer.session();
    let keep_commits =
        options.keep_commits || replaced.as_ref().is_some_and(|it| it.kept_commits(session));
    // The ref may have moved on while the author revised.
    let is_revision = old.is_some() && !replaced.as_ref().is_some_and(|it| it.change.rewrite);
    let merges_if_moved = match old {
        Some(_) => is_revision,
        None => options.merges_if_moved && !keep_commits && may_merge_unasked(session, request)?,
    };
    let order = Order {
        intent: &intent,
        target: &request.target,
        ratify: request.ratify,
        keep_commits,
        merges_if_moved,
        replaces: old.as_slice(),
        joins_queue: options.joins_queue,
        seconds: context.clock.entry_time(),
    };
    let prepared = order
        .prepare(writer)
        .map_err(|error| fit_conflict(error, &session.repo, &request.target))
        .map_err(|error| keep_replacing(error, old))?;
    if let (Prepared::Ready(ready), Some(replaced)) = (&prepared, &replaced) {
        check_differs(replaced, &ready.wanted)?;
    }
    if !options.asks_owner && !options.overrides {
        session.manners()?.check_guards(session, &prepared)?;
    }
    if clear_for_push(writer, &order, &prepared)? == Cleared::StartOver {
        return submit(writer, context, request, options);
    }
    let (id, existing, notes) = carry_out(writer, &order, prepared)?;
    if let Some(old) = unstacked.as_ref().filter(|old| old.id() != id) {
        close(writer, old.id(), Stage::Replaced(id))?;
    }
    if let Err(error) = writer.finish(&[]) {
        return Err(mention_signature(error, writer, id));
    }
    propose_stacked(writer)?;
    let session = writer.session();
    Ok(Submitted {
        // A stacked change may have become a proposal just now.
        id: match session.stacked(&id.to_string())? {
            Some(_) => id,
            None => session.proposal(&id.to_string())?,
        },
        existing,
        is_caught_up: false,
        replaces: replaced.map(|replaced| replaced.id).or(old),
        notes,
    })
}

/// Proposes the member's changes below the target again, if she has rebased them with it. `old` is the
/// change that the target replaces.
fn repeat_lower_changes(
    writer: &mut Writer,
    context: &Context,
    request: &Propose,
    options: &ProposeOptions,
    name: &RefName,
    old: Option<EntryId>,
) -> Result<()> {
    let session = writer.session();
    if options.keep_commits || !session.charter()?.1.version().has_stacks {
        return Ok(());
    }
    let Some(Head { tip, .. }) = Head::of_target(&session.repo, &request.target)? else {
        return Ok(());
    };
    let stack = RebasedStack {
        session,
        member: writer.member(),
        name,
        tip,
        replaces: old,
    };
    let Some(Lower { id, commit }) = stack.change_to_repeat()? else {
        return Ok(());
    };
    let lower_request = Propose {
        replaces: Some(id.to_string()),
        title: None,
        approve: request.approve,
        ..Propose::new(commit.to_string(), "")
    };
    let lower_options = ProposeOptions {
        asks_owner: options.asks_owner,
        revives: options.revives,
        merges_if_moved: true,
        ..ProposeOptions::default()
    };
    // This begins with the changes below that one.
    match submit(writer, context, &lower_request, &lower_options) {
        Ok(new) => {
            let words = format!("{} was proposed again as {}.", id.short(), new.id.short());
            writer.workspace_mut().session.notes.push(Note::ToDo(words));
            Ok(())
        }
        Err(error) if error.code == Code::NothingToPropose => Ok(()),
        Err(error) => Err(error.map_next(|step| match step {
            NextStep::Rebase { after, onto, .. } => NextStep::Rebase {
                commit: tip,
                after,
                onto,
                replaces: old,
            },
            other => other,
        })),
    }
}

impl MemberTexts for Propose {
    fn texts(&mut self) -> Vec<&mut String> {
        self.title.iter_mut().chain(&mut self.text).collect()
    }
}

/// A single panel keeps a change private until its reviewers have approved it.
fn note_on_machines(session: &Session) -> Result<Option<Note>> {
    if Machine::all_in(session.charter()?.1).is_empty() {
        return Ok(None);
    }
    let text = "The commit is published on the forge before the reviews, because the other \
                machines read it there.";
    Ok(Some(Note::ToDo(text.to_owned())))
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
fn fit_conflict(error: Error, repo: &Repo, target: &Target) -> Error {
    if let Target::Commit(revision) | Target::Merge(revision) = target
        && !matches!(error.next.as_deref(), Some(NextStep::MergeByHandFor { .. }))
        && repo.resolve(revision).ok() == repo.resolve("HEAD").ok()
    {
        return error.map_next(NextStep::on_own_branch);
    }
    error
}

/// Completes a request with what the replaced change had, and with the defaults.
fn intent_of(
    session: &Session,
    (request, options): (&Propose, &ProposeOptions),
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
        revises: inherited.chain(options.revises).collect(),
        revives: options.revives,
        because,
        approve: request.approve,
        overrides: options.overrides,
        withdraws: old.as_ref().and_then(|old| old.withdraws),
        description: request.text.clone().or(old.and_then(|it| it.description)),
    })
}

/// Signs or stacks. Returns the id, whether the member had asked for the same before, and notes.
fn carry_out(
    writer: &mut Writer,
    order: &Order<'_>,
    prepared: Prepared,
) -> Result<(EntryId, bool, Vec<Note>)> {
    let intent = order.intent;
    match prepared {
        Prepared::Waits { commit, lower } => {
            let (id, existing) = stack(writer, intent.clone(), (commit, lower))?;
            // The note says how to take over the lower change, so it must be the author's own.
            let lower_author = writer.session().change_view(lower.id)?.proposer;
            if lower_author != *writer.member()
                || Origins::of(writer.session())?.is_elsewhere(lower.id)
            {
                return Ok((id, existing, Vec::new()));
            }
            Ok((id, existing, vec![Note::BuiltOn(lower.id)]))
        }
        Prepared::Open(id) => {
            withdraw_once(writer, intent.withdraws)?;
            approve_own(writer, id, intent)?;
            Ok((id, true, Vec::new()))
        }
        Prepared::Ready(ready) => {
            let (commit, notes) = (ready.commit, ready.notes.clone());
            let repeats = ready.repeats.clone();
            let (id, existing) = ready.sign(writer, intent.withdraws)?;
            for old in repeats.into_iter().filter(|old| *old != id) {
                withdraw_once(writer, Some(old))?;
            }
            if !existing {
                claim_target(writer, id, order.target)?;
            }
            approve_own(writer, id, intent)?;
            if let Some(commit) = commit {
                let stacked = stacked_id(writer.member(), &intent.name, commit);
                close(writer, stacked, Stage::Proposed(id))?;
            }
            Ok((id, existing, notes))
        }
    }
}

/// Returns whether a new change may be merged with its branch, although its author has not asked.
fn may_merge_unasked(session: &Session, request: &Propose) -> Result<bool> {
    // Without `carry_over`, a team wants no merges that its authors have not seen.
    if !session.charter()?.1.rules().carry_over {
        return Ok(false);
    }
    // If the branch is only a guess, a refusal makes her name it.
    Ok(request.onto.is_some()
        || !session.protects_several_branches()?
        || own_branch(session, &request.target)?.is_some())
}

/// Returns the protected branch that a target was made on. `None` if that is unclear, and if the
/// charter leaves no choice.
fn own_branch(session: &Session, target: &Target) -> Result<Option<String>> {
    if let Target::Commit(revision) | Target::Merge(revision) | Target::Rewrite(revision) = target
        && revision != "HEAD"
        && let Some(name) = session.branch_of(revision)?
        // A commit that its branch has already is meant for another one.
        && !has_commit(session, &name, revision)?
    {
        return Ok(Some(name));
    }
    session.branch_of("HEAD")
}

/// The ref of a request that names none.
pub(super) fn implied_ref(session: &Session, target: &Target) -> Result<RefName> {
    let Some(own) = own_branch(session, target)? else {
        return choose_ref(session, None);
    };
    // What happens to be checked out does not choose the branch to delete.
    if *target == Target::Delete && choose_ref(session, None)?.as_str() != own {
        let message = "The charter protects several branches, so a deletion must name its own.";
        return Err(Error::new(Code::WhichRef, message).next(NextStep::NameRef(own)));
    }
    choose_ref(session, Some(&own))
}

fn has_commit(session: &Session, branch: &str, revision: &str) -> Result<bool> {
    match (session.repo.resolve(revision)?, session.ref_value(branch)?) {
        (Some(commit), Some(value)) => Ok(session.loaded.objects().is_ancestor(commit, value)?),
        _ => Ok(false),
    }
}

/// Keeps `--replaces` in the hint after a conflict. Otherwise the old proposal would stay.
fn keep_replacing(mut error: Error, replaced: Option<EntryId>) -> Error {
    match (error.next.as_deref_mut(), replaced) {
        (
            Some(
                &mut NextStep::MergeByHand { commit, onto }
                | &mut NextStep::MergeByHandFor { commit, onto, .. },
            ),
            Some(proposal),
        ) => error.next(NextStep::Repeat(Repeat {
            proposal,
            with: Replacement::MergedByHand { commit, onto },
        })),
        (Some(NextStep::Rebase { replaces, .. }), _) => {
            *replaces = replaced;
            error
        }
        _ => error,
    }
}

/// A proposal that is to be replaced.
struct Replaced {
    id: EntryId,
    change: RefProposal,
    is_withdrawn: bool,
    /// Whether it is a forge proposal that only a new proposal can revive.
    is_stale: bool,
}

impl Replaced {
    /// What a replacement takes over.
    fn intent(&self, session: &Session) -> Result<Intent> {
        // An objection passes to the proposal whose entry withdraws the objected one.
        let withdraws = !self.is_withdrawn || session.charter()?.1.policy().objections;
        // If the old commits are gone, the old text stays.
        let is_described = !self.has_text_of_commits(session).unwrap_or(false);
        Ok(Intent {
            name: self.change.name.clone(),
            title: self.change.title.clone(),
            description: is_described.then(|| self.change.text.clone()),
            because: self.change.because.clone(),
            approve: false,
            overrides: false,
            withdraws: withdraws.then_some(self.id),
            revises: BTreeSet::from([session.change_id(self.id)]),
            revives: false,
        })
    }

    fn is_linear(&self, session: &Session) -> bool {
        let (tally, dag) = (&session.loaded.tally, session.loaded.tally.dag());
        let first = tally.proposal(tally.first_version(self.id));
        let node = first.and_then(|it| dag.charter(dag.entry(it.place.entry).charter));
        tally.is_for_forge(self.id)
            || node.is_some_and(|node| node.charter.policy().history == History::Linear)
    }

    /// Whether its author asked to keep the commits, under linear history.
    fn kept_commits(&self, session: &Session) -> bool {
        let first = session.loaded.tally.ref_change(session.change_id(self.id));
        let Some((Some(from), Some(to))) = first.map(|it| (it.from, it.to)) else {
            return false;
        };
        let parents = session.loaded.objects().parents(to);
        self.is_linear(session) && !self.change.rewrite && parents.is_ok_and(|it| it != [from])
    }

    /// Whether its text came from the messages of its commits. Then so does that of a revision.
    fn has_text_of_commits(&self, session: &Session) -> Result<bool> {
        let first = session.loaded.tally.ref_change(session.change_id(self.id));
        let (Some(from), true) = (first.and_then(|it| it.from), self.is_linear(session)) else {
            return Ok(false);
        };
        let Some(&tip) = session.commits_of(self.id)?.first() else {
            return Ok(false);
        };
        let mut branch = Branch::read(session, &self.change.name, (from, tip), true)?;
        branch.drop_lower(session, self.id, from)?;
        let text = Squash::of(session, &branch, from)?.text(&self.change.title, None);
        // Release 0.8.0 masked a member's text by the guess too.
        Ok(mask_suspected(&text) == mask_suspected(&self.change.text))
    }
}

/// The member's own proposal whose id begins with these digits, if another one can replace it.
fn find_replaced(writer: &Writer, typed: &str) -> Result<Replaced> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    let id = session.proposal(typed)?;
    let short = session.change_id(id).short();
    let author = tally.proposal(id).map(|proposal| &proposal.author);
    if let Some(author) = author
        && author != writer.member()
        && !is_inherited(writer, id)
    {
        let message = format!("Proposal {short} is by {author}, so only {author} can replace it.");
        return Err(Error::new(Code::WouldNotCount, message).next(NextStep::Show(id)));
    }
    if is_final(tally, id) {
        let message = format!("Proposal {short} is decided, so nothing can replace it.");
        return Err(
            Error::new(Code::AlreadyDecided, message).next(NextStep::Status(session.change_id(id)))
        );
    }
    let change = tally.ref_change(id).cloned().ok_or_else(|| {
        let message = format!("Proposal {short} changes no ref, so no commit replaces it.");
        Error::new(Code::BadInput, message).next(NextStep::Withdraw(id))
    })?;
    Ok(Replaced {
        id,
        change,
        is_withdrawn: tally.is_withdrawn(id),
        is_stale: tally
            .proposal(id)
            .is_some_and(|it| it.is_for_forge() && forge_state(tally, it) == ProposalState::Stale),
    })
}

/// Handles a request that would replace a proposal by an identical one. Makes the renewals that are
/// due, and returns the latest version if it is queued, decided, or an open renewal. Returns `None`
/// otherwise, and if the request asks for something else.
///
/// Why: a withdrawal counts for all versions. Their approvals would be lost for nothing.
fn continuing_version(
    writer: &mut Writer,
    replaced: &Replaced,
    request: &Propose,
) -> Result<Option<EntryId>> {
    if replaced.is_withdrawn
        || writer.session().loaded.tally.is_for_forge(replaced.id)
        || !asks_for_the_same(writer.session(), replaced, request)?
    {
        return Ok(None);
    }
    vote_and_renew(writer)?;
    let session = writer.session();
    let tally = &session.loaded.tally;
    let latest = session.loaded.current_version(replaced.id);
    let is_renewed = latest != tally.first_version(replaced.id);
    let state = session.view(latest)?.state;
    let is_pending = state == ProposalState::Queued || (is_renewed && state.is_open());
    if is_pending || state.is_decided() {
        Ok(Some(latest))
    } else {
        Ok(None)
    }
}

/// Whether a request proposes the commit of a proposal again, in the same words.
fn asks_for_the_same(session: &Session, replaced: &Replaced, request: &Propose) -> Result<bool> {
    let (Target::Commit(revision) | Target::Merge(revision)) = &request.target else {
        return Ok(false);
    };
    let old = &replaced.change;
    if request.onto.is_some() && choose_ref(session, request.onto.as_deref())? != old.name {
        return Ok(false);
    }
    let has_new_title = request.title.as_ref().is_some_and(|new| *new != old.title);
    let has_new_text = request.text.as_ref().is_some_and(|new| *new != old.text);
    if has_new_title || has_new_text || !request.because.is_empty() {
        return Ok(false);
    }
    let tally = &session.loaded.tally;
    let Some(commit) = session.repo.resolve(revision)? else {
        return Ok(false);
    };
    let is_of_commit = |known: &RefProposal| {
        known.to == Some(commit) || session.loaded.authors_commit(known) == Some(commit)
    };
    let mut versions = tally.versions(replaced.id);
    Ok(
        versions.any(|id| tally.ref_change(id).is_some_and(is_of_commit))
            || (replaced.is_linear(session)
                && session.commits_of(replaced.id)?.contains(&commit)
                && !session.rebased_commits(replaced.id)?.contains(&commit)),
    )
}

/// The decided answers to these questions, sorted.
fn answers_to_cite(session: &Session, questions: &[String]) -> Result<Vec<EntryId>> {
    let mut answers = BTreeSet::new();
    for typed in questions {
        let question = session.find_question(typed)?;
        let chain = session.loaded.tally.chain(&Subject::Question(question));
        let Some(answer) = chain.and_then(|chain| chain.decided.last().copied()) else {
            let message = format!("Question {typed} has no decided answer yet.");
            let next = match session.answer_under_way(question) {
                Some(answer) if is_design_decision(&session.loaded.tally, answer) => {
                    NextStep::words(
                        "leave out --because: reviewers get all design decisions in force",
                    )
                }
                Some(answer) => NextStep::Status(answer),
                None => NextStep::Answer(question),
            };
            return Err(Error::new(Code::NotDecided, message).next(next));
        };
        answers.insert(answer);
    }
    Ok(answers.into_iter().collect())
}

/// Refuses to replace a proposal by the same one: its reviews would be lost for nothing.
fn check_differs(replaced: &Replaced, wanted: &Wanted) -> Result<()> {
    if replaced.is_withdrawn || replaced.is_stale || !wanted.is_proposed_by(&replaced.change) {
        return Ok(());
    }
    let message = format!("Proposal {} proposes exactly this.", replaced.id.short());
    Err(Error::new(Code::NothingToPropose, message))
}

/// Refuses a title of blanks: reviewers would see an empty line.
pub(crate) fn check_title(title: &str) -> Result<()> {
    if title.trim().is_empty() {
        let message = "The title is empty, so reviewers could not tell what is proposed.";
        let next = "say in a line what changes: -m TITLE";
        return Err(Error::new(Code::BadInput, message).hint(next));
    }
    Ok(())
}
