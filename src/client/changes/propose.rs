//! Proposing a value of a protected ref.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use super::draft::{Wanted, append_proposal, approve, bind, expected_value};
use super::own_merge::Merger;
use super::proposal::{ProposalState, ProposalView};
use super::show::files;
use crate::charter::RefName;
use crate::client::answer::Answer;
use crate::client::error::{Error, Result};
use crate::client::runtime::renew::vote_and_renew;
use crate::client::session::Session;
use crate::client::session::writer::Writer;
use crate::client::{Bounded, Code, Context, NextStep, Note, Repeat, Replacement, SHOWN};
use crate::consensus::{State, Subject};
use crate::id::{EntryId, Oid};
use crate::ledger::{RefProposal, Statement, Withdraw};
use crate::quote::shell_word;

pub use crate::client::session::ref_choice::choose_ref;

/// What to propose.
#[derive(Debug, Clone)]
pub struct Propose {
    /// The protected ref, as a full name or as a branch. `None` means the protected branch that the
    /// commit belongs to, or the only protected ref.
    pub onto: Option<String>,
    /// What becomes of the ref.
    pub target: Target,
    /// The member's own proposal that the new one replaces: its id, or its first digits. It is
    /// withdrawn in the same entry, and the new proposal takes over what the request leaves out.
    /// Unless the old one rewrites history, [`Target::Commit`] then acts as [`Target::Merge`].
    pub replaces: Option<String>,
    /// A title for reviewers: one line, at most 200 bytes. Only a replacement may leave it out.
    pub title: Option<String>,
    /// A description for reviewers, at most 16384 bytes. `None` means that of the replaced
    /// proposal, or none.
    pub text: Option<String>,
    /// Questions whose decided answers the proposal rests on: short names, or first digits of ids.
    pub because: Vec<String>,
    /// Whether the proposal accepts that the ref was moved without a decision.
    pub ratify: bool,
    /// Whether the proposer approves the proposal at once.
    pub approve: bool,
}

/// What becomes of a ref.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    /// It moves to this commit, which must contain the value that the ref will have. If that value
    /// is not on the commit's first-parent line, a branch moves to a merge with the same files.
    Commit(String),
    /// It moves to this commit, after merging the value that the ref will have. A conflict is an
    /// error.
    Merge(String),
    /// It moves to this commit, whatever that contains.
    Rewrite(String),
    /// It is deleted.
    Delete,
}

/// What was proposed.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Proposed {
    /// The proposal.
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
    pub(crate) fn answer(writer: &Writer, id: EntryId, existing: bool) -> Result<Answer<Self>> {
        let view = Self {
            id,
            existing,
            replaces: None,
            changes: Vec::new(),
            files: Bounded::first(files(writer.session(), id), SHOWN),
            entries: writer.appended().to_vec(),
            proposal: writer.session().view(id)?,
        };
        let next = writer
            .session()
            .next_step(&view.proposal, Some(writer.member()));
        Ok(Answer::yes(view)
            .next(next)
            .notes(writer.session().daily_notes(Some(writer.member()))))
    }
}

/// Proposes that a protected ref move, approves the proposal, and pushes. The same proposal again
/// adds nothing.
pub fn propose(
    writer: &mut Writer,
    context: &Context,
    request: &Propose,
) -> Result<Answer<Proposed>> {
    let replaced = match &request.replaces {
        Some(typed) => Some(find_replaced(writer, typed)?),
        None => None,
    };
    let (title, text) = title_and_text(request, replaced.as_ref());
    check_title(&title)?;
    if let Some(replaced) = &replaced
        && let Some(id) = continuing_version(writer, replaced, request)?
    {
        return Proposed::answer(writer, id, true);
    }
    let name = match (&request.onto, &replaced) {
        (None, Some(replaced)) => replaced.change.name.clone(),
        (None, None) => implied_ref(writer.session(), &request.target)?,
        (Some(onto), _) => choose_ref(writer.session(), Some(onto))?,
    };
    let (base, from) = expected_value(writer, &name)?;
    let is_branch = name.as_str().starts_with("refs/heads/");
    let target = match (&request.target, &replaced) {
        // The ref may have moved on while the author revised.
        (Target::Commit(revision), Some(old)) if is_branch && !old.change.rewrite => {
            Target::Merge(revision.clone())
        }
        (target, _) => target.clone(),
    };
    let merger = Merger {
        writer,
        context,
        name: &name,
        title: &title,
    };
    let to = proposed_value(&merger, &target, from);
    let moved = writer.session().forced_move(&name, base, from)?;
    // A proposal of the decided value undoes the forced move, so it has nothing to ratify.
    let is_undone = moved.is_some_and(|decided| matches!(to, Ok(to) if to == decided));
    if !is_undone {
        check_forced_move(&name, moved, from, request.ratify)?;
    }
    let mut to = to.map_err(|error| keep_replacing(error, writer.session(), replaced.as_ref()))?;
    let mut note = None;
    let is_exact = is_undone || !is_branch || matches!(target, Target::Rewrite(_));
    if !is_exact
        && let (Some(from), Some(commit)) = (from, to)
        && let Some(merged) = merger.keep_first_parent_line(from, commit)?
    {
        to = Some(merged);
        note = Some(Note::MergedForFirstParent(commit));
    }
    let because = answers_to_cite(writer.session(), &request.because, replaced.as_ref())?;
    if from == to {
        let message = format!("{name} {} already.", describe_value(to));
        let error = Error::new(Code::NothingToPropose, message);
        return Err(match name.as_str().strip_prefix("refs/heads/") {
            Some(branch) if !writer.session().repo.has_remotes()? => {
                error.next(NextStep::Do(after_commit_on_branch(branch)))
            }
            _ => error,
        });
    }
    let wanted = Wanted {
        name,
        base,
        from,
        to,
        title,
        text,
        because,
        renews: None,
        carries: Vec::new(),
    };
    if let Some(replaced) = &replaced {
        check_differs(replaced, &wanted)?;
    }
    let withdrawal = replaced.as_ref().and_then(Replaced::withdrawal);
    let existing = find_existing(writer, &wanted);
    let id = match existing {
        Some(id) => {
            if let Some(withdrawal) = withdrawal {
                writer.append(vec![withdrawal], None)?;
            }
            id
        }
        None => {
            let proposal = bind(writer.session(), wanted)?;
            append_proposal(writer, proposal, withdrawal)?
        }
    };
    if request.approve {
        approve(writer, id)?;
    }
    writer.finish(&[])?;
    let mut answer = Proposed::answer(writer, id, existing.is_some())?;
    answer.view.replaces = replaced.map(|replaced| replaced.id);
    Ok(answer.notes(note))
}

/// The ref of a request that names none.
fn implied_ref(session: &Session, target: &Target) -> Result<RefName> {
    let mut own = None;
    if let Target::Commit(revision) | Target::Merge(revision) | Target::Rewrite(revision) = target
        && revision != "HEAD"
        && let Some(name) = session.branch_of(revision)?
        // A commit that its branch has already is meant for another one.
        && !has_commit(session, &name, revision)?
    {
        own = Some(name);
    }
    if own.is_none() {
        own = session.branch_of("HEAD")?;
    }
    let Some(own) = own else {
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
fn keep_replacing(error: Error, session: &Session, replaced: Option<&Replaced>) -> Error {
    match (error.next.as_deref(), replaced) {
        (
            Some(
                &NextStep::MergeByHand { commit, onto }
                | &NextStep::MergeByHandFor { commit, onto, .. },
            ),
            Some(replaced),
        ) => error.next(NextStep::Repeat(Repeat {
            proposal: session.change_id(replaced.id),
            with: Replacement::MergedByHand { commit, onto },
        })),
        _ => error,
    }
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

/// A proposal that is to be replaced.
struct Replaced {
    id: EntryId,
    change: RefProposal,
    is_withdrawn: bool,
}

impl Replaced {
    /// The statement that withdraws the proposal. `None` if it is withdrawn already.
    fn withdrawal(&self) -> Option<Statement> {
        let withdraw = Withdraw { proposal: self.id };
        if self.is_withdrawn {
            None
        } else {
            Some(Statement::Withdraw(withdraw))
        }
    }
}

/// The member's own proposal whose id begins with these digits, if another one can replace it.
fn find_replaced(writer: &Writer, typed: &str) -> Result<Replaced> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    let id = session.proposal(typed)?;
    let short = session.change_id(id).short();
    let author = tally.proposal(id).map(|proposal| &proposal.proposer);
    if let Some(author) = author
        && author != writer.member()
    {
        let message = format!("Proposal {short} is by {author}, so only {author} can replace it.");
        return Err(Error::new(Code::WouldNotCount, message).next(NextStep::Show(id)));
    }
    // A renewal or a batch may have brought the change.
    let latest = tally.current_version(id);
    if tally.is_decided(latest) {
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
    if replaced.is_withdrawn || !asks_for_the_same(writer.session(), replaced, request)? {
        return Ok(None);
    }
    vote_and_renew(writer)?;
    let session = writer.session();
    let tally = &session.loaded.tally;
    let latest = tally.current_version(replaced.id);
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
    Ok(versions.any(|id| tally.ref_change(id).is_some_and(is_of_commit)))
}

/// The title and the description of a new proposal.
fn title_and_text(request: &Propose, replaced: Option<&Replaced>) -> (String, String) {
    let old = replaced.map(|replaced| &replaced.change);
    let title = request.title.clone();
    let text = request.text.clone();
    (
        title
            .or_else(|| Some(old?.title.clone()))
            .unwrap_or_default(),
        text.or_else(|| Some(old?.text.clone())).unwrap_or_default(),
    )
}

/// The decided answers that a new proposal rests on, sorted. A replacement keeps those of the old
/// proposal if the request names none.
fn answers_to_cite(
    session: &Session,
    questions: &[String],
    replaced: Option<&Replaced>,
) -> Result<Vec<EntryId>> {
    if questions.is_empty() {
        let old = replaced.map(|replaced| replaced.change.because.clone());
        return Ok(old.unwrap_or_default());
    }
    let mut answers = BTreeSet::new();
    for typed in questions {
        let question = session.find_question(typed)?;
        let chain = session.loaded.tally.chain(&Subject::Question(question));
        let Some(answer) = chain.and_then(|chain| chain.decided.last().copied()) else {
            let message = format!("Question {typed} has no decided answer yet.");
            let next = match session.answer_under_way(question) {
                Some(answer) => NextStep::Status(answer),
                None => NextStep::Answer(question),
            };
            return Err(Error::new(Code::NotDecided, message).next(next));
        };
        answers.insert(answer);
    }
    Ok(answers.into_iter().collect())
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
            let next = NextStep::Ratify { decided, found };
            Err(Error::new(Code::ForcedMove, message).next(next))
        }
        None if ratify => {
            let message =
                format!("{name} has the value that was decided, so there is nothing to ratify.");
            Err(Error::new(Code::BadInput, message))
        }
        _ => Ok(()),
    }
}

/// Refuses to replace a proposal by the same one: its reviews would be lost for nothing.
fn check_differs(replaced: &Replaced, wanted: &Wanted) -> Result<()> {
    if replaced.is_withdrawn || !wanted.is_proposed_by(&replaced.change) {
        return Ok(());
    }
    let message = format!("Proposal {} proposes exactly this.", replaced.id.short());
    Err(Error::new(Code::NothingToPropose, message))
}

/// Refuses a title of blanks: reviewers would see an empty line.
pub(crate) fn check_title(title: &str) -> Result<()> {
    if title.trim().is_empty() {
        let message = "The title is empty, so reviewers could not tell what is proposed.";
        let next = NextStep::Do("say in a line what changes: -m TITLE".to_owned());
        return Err(Error::new(Code::BadInput, message).next(next));
    }
    Ok(())
}

/// A value of a ref, for a message: "is absent" or "is at ID".
fn describe_value(value: Option<Oid>) -> String {
    value.map_or("is absent".to_owned(), |oid| format!("is at {oid}"))
}

fn proposed_value(merger: &Merger<'_>, target: &Target, from: Option<Oid>) -> Result<Option<Oid>> {
    let (session, name) = (merger.writer.session(), merger.name);
    let revision = match target {
        Target::Delete => return Ok(None),
        Target::Commit(revision) | Target::Merge(revision) | Target::Rewrite(revision) => revision,
    };
    // A ref among the tags may hold an annotated tag itself.
    let is_tag = name.as_str().starts_with("refs/tags/");
    let found = if is_tag {
        session.repo.resolve_tag(revision)?
    } else {
        session.repo.resolve(revision)?
    };
    let commit = found.ok_or_else(|| {
        let message = format!("{revision:?} does not name a commit here.");
        Error::new(Code::NotFound, message)
    })?;
    let Some(from) = from else {
        return Ok(Some(commit));
    };
    let objects = session.loaded.objects();
    if !objects.contains(from)? {
        let message = format!("The value of {name}, {from}, is not in this repository.");
        return Err(Error::new(Code::NotFetched, message).next(NextStep::Fetch));
    }
    if objects.is_ancestor(from, commit)? {
        return Ok(Some(commit));
    }
    match target {
        Target::Merge(_) => {
            if objects.is_ancestor(commit, from)? {
                return Err(contained(name, commit));
            }
            let merged = merger.merge(from, commit)?;
            if objects.tree_of(merged)? == objects.tree_of(objects.peel(from)?)? {
                return Err(contained(name, commit));
            }
            Ok(Some(merged))
        }
        Target::Rewrite(_) => Ok(Some(commit)),
        Target::Commit(_) | Target::Delete => {
            let message =
                format!("{commit} is not a descendant of {from}, the value that {name} will have.");
            Err(Error::new(Code::NotDescendant, message).next(not_descendant_step(session)?))
        }
    }
}

/// What helps if a commit lacks the value of the ref. The commit may be meant for another branch.
fn not_descendant_step(session: &Session) -> Result<NextStep> {
    if !session.protects_several_branches()? {
        return Ok(NextStep::MergeOrRebase);
    }
    let advice = "--onto BRANCH names another protected branch; for this one, --merge builds the \
                  merge; or rebase; or --rewrite if history is to be replaced";
    Ok(NextStep::Do(advice.to_owned()))
}

/// A merge of the commit would change no file, so reviewers would see nothing.
fn contained(name: &RefName, commit: Oid) -> Error {
    let message = format!("{name} contains {commit} already, and a merge would change no file.");
    let advice = "nothing is left to do, unless somebody took your change back: then make a new commit \
                  with it";
    Error::new(Code::NothingToPropose, message).next(NextStep::Do(advice.to_owned()))
}

/// The member's own open proposal that asks for the same.
fn find_existing(writer: &Writer, wanted: &Wanted) -> Option<EntryId> {
    let tally = &writer.session().loaded.tally;
    for proposal in tally.proposals() {
        let id = proposal.id;
        if proposal.proposer == *writer.member()
            && let Some(change) = tally.ref_change(id)
            && wanted.is_proposed_by(change)
        {
            match tally.state(id) {
                Some(State::Decided) => return Some(id),
                // Others may still decide a withdrawn proposal, but its author cannot rely on it.
                Some(State::Open | State::Approved) if !tally.is_withdrawn(id) => return Some(id),
                _ => {}
            }
        }
    }
    None
}
