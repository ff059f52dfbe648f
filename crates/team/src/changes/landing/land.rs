//! Moving protected refs to their decisions. Needs no signature.

use std::collections::BTreeSet;
use std::path::Path;

use git_quorum_audit::left_out::is_left_out;
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::landing::{furthest, path};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Edits, RefEdit, Repo, obstacle_behind};
use git_quorum_repository::store::{BindingError, PushOutcome, RefUpdate, check_binding};
use git_quorum_repository::wording::{approval_count, override_clause};
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
use crate::changes::refs::bypass::bypass_at;
use crate::error::{Error, Result};
use crate::session::blocked_landing::{TriedMove, reason, record_failed_moves};
use crate::session::host_answers::{HostAnswer, HostAnswers};
use crate::session::participant::Participant;
use crate::session::remote::{PUSH_TRIES, PushReply};
use crate::session::settings::team_author;
use crate::{Code, hints};

/// Refs that were moved.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LandAnswer {
    /// One item for each ref. Empty if nothing could move.
    pub landed: Vec<Landed>,
    /// Refs with decisions that cannot move them. Always empty if one decision was asked for.
    pub stuck: Vec<Stuck>,
}

/// A ref that was moved.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Landed {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: String,
    /// Its value before. `None` if it was absent.
    pub from: Option<Oid>,
    /// Its value now. `None` if it was deleted.
    pub to: Option<Oid>,
    /// The decisions that moved it, in order.
    pub decisions: Vec<EntryId>,
    /// The change ids of these decisions.
    pub change_ids: Vec<EntryId>,
}

/// A ref with decisions that cannot move it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Stuck {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: String,
    /// Its value. `None` if it is absent.
    pub value: Option<Oid>,
    /// Decisions for one slot, of which there must be one only: agreement is broken. Empty if no
    /// decision starts at the ref's value.
    pub rivals: Vec<EntryId>,
}

/// A ref that is to move, and why.
struct Landing {
    name: RefName,
    update: RefUpdate,
    old: Option<Oid>,
    decisions: Vec<EntryId>,
}

/// The refs that decisions can move, and the refs that are stuck.
#[derive(Default)]
struct Landings {
    moving: Vec<Landing>,
    stuck: Vec<Stuck>,
}

/// What to land, and how hard to try.
#[derive(Default)]
pub(crate) struct Attempt<'a> {
    /// The first digits of one decision. Without them, every ref moves as far as it can.
    pub proposal: Option<&'a str>,
    /// The refs that stay where they are.
    pub left_out: BTreeSet<RefName>,
    /// Whether the first refusal ends the attempt. Otherwise the push is repeated after a pause.
    pub takes_first_refusal: bool,
}

impl Attempt<'_> {
    fn push(&self, participant: &mut Participant, landings: &[Landing]) -> Result<PushOutcome> {
        let updates = Vec::from_iter(landings.iter().map(|it| it.update.clone()));
        if self.takes_first_refusal {
            participant.try_updates(&updates)
        } else {
            participant.push_once(&updates)
        }
    }
}

/// Moves protected refs to their decisions: on the remote, or here if there is none. `proposal`
/// gives the first digits of one decision; without it, every ref moves as far as it can.
///
/// The result is negative when decisions of a ref cannot move it. The other refs have moved then.
pub fn land(participant: &mut Participant, proposal: Option<&str>) -> Result<Answer<LandAnswer>> {
    let attempt = Attempt {
        proposal,
        ..Attempt::default()
    };
    land_with(participant, &attempt)
}

/// The same as [`land`], with all options.
pub(crate) fn land_with(
    participant: &mut Participant,
    attempt: &Attempt<'_>,
) -> Result<Answer<LandAnswer>> {
    participant.check_whole()?;
    let found = move_refs(participant, attempt)?;
    let landed = found.moving.into_iter().map(|landing| Landed {
        name: landing.update.name,
        from: landing.old,
        to: landing.update.value,
        change_ids: participant.session().change_ids(&landing.decisions),
        decisions: landing.decisions,
    });
    let mut view = LandAnswer {
        landed: landed.collect(),
        stuck: found.stuck,
    };
    let session = participant.session();
    let answer = if session.is_fetch_incomplete() && view.landed.is_empty() {
        // A decision can be among what was not fetched, also one that moves a stuck ref.
        view.stuck.clear();
        Answer::no(Code::ExchangeIncomplete, view).next(session.after_incomplete_exchange())
    } else if view.stuck.iter().any(|stuck| !stuck.rivals.is_empty()) {
        Answer::no(Code::AgreementBroken, view).next(hints::list_faults())
    } else if !view.stuck.is_empty() {
        Answer::no(Code::CannotLand, view).next(hints::verify())
    } else {
        Answer::yes(view)
    };
    Ok(answer.notes(session.daily_notes(participant.member())))
}

/// Moves refs, and returns the moves. Plans again after each lost race: an old plan would move a
/// ref back that somebody else has landed further.
fn move_refs(participant: &mut Participant, attempt: &Attempt<'_>) -> Result<Landings> {
    let mut last = PushReply::default();
    for _ in 0..PUSH_TRIES {
        // Entries go first: the gate of a forge judges a ref by the entries that it holds.
        participant.finish(&[])?;
        if !participant.has_remote() {
            return land_here(participant, attempt);
        }
        let found = plan(participant, attempt)?;
        if found.moving.is_empty() {
            return Ok(found);
        }
        let outcome = attempt.push(participant, &found.moving)?;
        match outcome.clone() {
            PushOutcome::Behind { reasons, lines } => {
                last = PushReply::new(reasons, lines);
                participant.fetch_again()?;
            }
            PushOutcome::Refused { reasons, lines } => {
                last = PushReply::new(reasons, lines);
                // Each host words a lost race differently, so check whether the refs have moved.
                if participant.fetch_again().is_err() || !have_moved(participant, &found.moving) {
                    if found.moving.len() == 1 {
                        record_answer(participant, &found.moving, &outcome);
                    }
                    let refusal = last.landing_refused(participant.remote_name());
                    return land_each_alone(participant, attempt, found, refusal);
                }
            }
            PushOutcome::Done | PushOutcome::Elsewhere(_) => {
                record_answer(participant, &found.moving, &outcome);
                PushReply::require_done(outcome, participant.remote_name())?;
                return Ok(found);
            }
        }
    }
    Err(last.busy(participant.remote_name()))
}

/// Pushes each ref alone after the remote has refused them together. So a refused tag holds up no
/// branch. Fails unless all of them move, and the error names those that did.
fn land_each_alone(
    participant: &mut Participant,
    attempt: &Attempt<'_>,
    found: Landings,
    mut refusal: Error,
) -> Result<Landings> {
    if found.moving.len() < 2 {
        return Err(refusal);
    }
    let mut moved = Vec::new();
    for landing in &found.moving {
        let alone = std::slice::from_ref(landing);
        let outcome = attempt.push(participant, alone)?;
        record_answer(participant, alone, &outcome);
        if outcome == PushOutcome::Done {
            moved.push(landing.update.name.as_str());
        }
    }
    if moved.len() == found.moving.len() {
        return Ok(found);
    }
    if !moved.is_empty() {
        refusal.message += &format!("\nLanded all the same: {}.", moved.join(", "));
    }
    Err(refusal)
}

/// Notes in the clone that the host has accepted or refused these landings.
fn record_answer(participant: &Participant, landings: &[Landing], outcome: &PushOutcome) {
    let session = participant.session();
    let mut answers = HostAnswers::of(session, participant.remote_name());
    for landing in landings {
        let Some(&decision) = landing.decisions.first() else {
            continue;
        };
        let answer = match outcome {
            PushOutcome::Done => HostAnswer::Accepted,
            _ if outcome.is_refused_by_host() => HostAnswer::Refused(decision),
            _ => continue,
        };
        if let Some(change) = session.loaded.tally.ref_change(decision) {
            answers.record(&change.name, landing.old, answer);
        }
    }
}

/// Finds the moves that decisions allow, and compares them with their objects.
fn plan(participant: &Participant, attempt: &Attempt<'_>) -> Result<Landings> {
    let found = match attempt.proposal {
        Some(typed) => Landings {
            moving: plan_one(participant, typed)?.into_iter().collect(),
            stuck: Vec::new(),
        },
        None => plan_all(participant, &attempt.left_out)?,
    };
    // A landing is refused if its commits differ from what was decided.
    let loaded = &participant.session().loaded;
    for &id in found.moving.iter().flat_map(|landing| &landing.decisions) {
        check_binding(&loaded.tally, loaded.objects(), id).map_err(|it| cannot_check(id, it))?;
    }
    Ok(found)
}

/// Whether some ref has left the value that its landing starts from.
fn have_moved(participant: &Participant, landings: &[Landing]) -> bool {
    landings.iter().any(|landing| {
        participant
            .current(&landing.update.name)
            .is_ok_and(|now| now != landing.old)
    })
}

/// The landing of one decision. `None` if it has landed already.
fn plan_one(participant: &Participant, typed: &str) -> Result<Option<Landing>> {
    let session = participant.session();
    let id = session.current_proposal(typed)?;
    let tally = &session.loaded.tally;
    if tally.is_for_forge(id) {
        let message = "The change is for a branch in pull-request mode, so it does not land. The \
                       forge merges its pull request.";
        let next = hints::status(session.change_id(id));
        return Err(Error::new(Code::NothingToLand, message).hint(next));
    }
    if !tally.is_decided(id) {
        return Err(not_decided(participant, id)?);
    }
    let Some(change) = tally.ref_change(id) else {
        let message = "A charter or answer needs no landing: it is in force once it is decided.";
        return Err(Error::new(Code::NothingToLand, message));
    };
    let name = &change.name;
    let now = participant.current(name.as_str())?;
    let progress = tally.ref_progress(name, now).ok_or_else(|| {
        let message = format!("The charter no longer protects {name}.");
        Error::new(Code::NotProtected, message)
    })?;
    if progress.rivals.contains(&id) {
        let message = format!("{name} has two decisions for one slot, so neither can land.");
        return Err(Error::new(Code::AgreementBroken, message).hint(hints::list_faults()));
    }
    let proposal = tally.proposal(id);
    if proposal.is_some_and(|proposal| progress.has_landed(proposal)) {
        if is_left_out(tally, session.loaded.objects(), id, now) {
            return Err(cannot_land(participant, name, now)?);
        }
        return Ok(None);
    }
    let Some(place) = progress.ahead.iter().position(|decided| *decided == id) else {
        let message = format!("The decision is no longer on the chain of {name}.");
        return Err(Error::new(Code::Stale, message));
    };
    let moves = &progress.moves;
    let Some(run) = moves.get(place).and_then(|last| path(moves, now, last.to)) else {
        return Err(cannot_land(participant, name, now)?);
    };
    Ok(landing(participant, &progress.ahead, run, now))
}

fn not_decided(participant: &Participant, id: EntryId) -> Result<Error> {
    let view = participant.session().view(id)?;
    let message = format!(
        "Proposal {} is {}, not decided. It has {}{}.",
        view.change_id.short(),
        view.state,
        approval_count(view.approvals.len(), view.quorum),
        override_clause(&view.status.overridden_by)
    );
    Ok(Error::new(Code::NotDecided, message)
        .hint(hints::status(view.change_id))
        .details(view))
}

fn cannot_land(participant: &Participant, name: &RefName, now: Option<Oid>) -> Result<Error> {
    let value = now.map_or("absent".to_owned(), |oid| format!("at {oid}"));
    let message = format!("{name} is {value}, which is not where the decision starts.");
    Ok(match bypass_at(participant.session(), name, now)? {
        Some(bypass) => Error::new(Code::CannotLand, message + " Nobody decided that value.")
            .hint(bypass.hint()),
        None => Error::new(Code::CannotLand, message).hint(hints::propose_again(name)),
    })
}

/// Every ref that can move, as far along its chain as it can, and every ref that is stuck.
fn plan_all(participant: &Participant, left_out: &BTreeSet<RefName>) -> Result<Landings> {
    let tally = &participant.session().loaded.tally;
    let mut landings = Landings::default();
    for name in tally.proposed_refs() {
        let now = participant.current(name.as_str())?;
        let Some(progress) = tally.ref_progress(name, now) else {
            continue;
        };
        let run = furthest(&progress.moves, now);
        let is_behind = !progress.ahead.is_empty();
        if !progress.rivals.is_empty() || (run.is_none() && is_behind) {
            landings.stuck.push(Stuck {
                name: name.to_string(),
                value: now,
                rivals: progress.rivals.clone(),
            });
        }
        if let Some(run) = run
            && !left_out.contains(name)
            && let Some(landing) = landing(participant, &progress.ahead, run, now)
        {
            landings.moving.push(landing);
        }
    }
    Ok(landings)
}

/// The move of a ref by a run of decisions.
fn landing(
    participant: &Participant,
    decided: &[EntryId],
    run: std::ops::Range<usize>,
    old: Option<Oid>,
) -> Option<Landing> {
    let tally = &participant.session().loaded.tally;
    let decisions = decided.get(run)?.to_vec();
    let changes: Vec<_> = decisions
        .iter()
        .filter_map(|id| tally.ref_change(*id))
        .collect();
    let last = changes.last()?;
    let rewrite = changes
        .iter()
        .any(|c| c.rewrite || (c.to.is_none() && c.from.is_some()));
    let update = RefUpdate {
        name: last.name.to_string(),
        value: last.to,
        rewrite,
    };
    Some(Landing {
        name: last.name.clone(),
        update,
        old,
        decisions,
    })
}

fn cannot_check(decision: EntryId, error: BindingError) -> Error {
    let message = format!("Decision {} cannot land: {error}.", decision.short());
    match error {
        BindingError::Objects(cause) if cause.is_about_storage() => cause.into(),
        BindingError::Objects(cause) => Error::new(Code::Incomplete, message)
            .with_obstacle(obstacle_behind(&cause))
            .hint(hints::sync_and_fetch()),
        BindingError::Differs(_) => Error::new(Code::FalseProposal, message).hint(hints::verify()),
    }
}

/// Moves the refs of this repository. One that a working tree holds up does not stop the others.
fn land_here(participant: &Participant, attempt: &Attempt<'_>) -> Result<Landings> {
    let session = participant.session();
    let repo = &session.repo;
    // All members of a team come here at once.
    let mut lock = repo.clone_lock("landing");
    lock.acquire_unless(|_| false);
    let mut found = plan(participant, attempt)?;
    if !found.stuck.is_empty() && session.has_moved()? {
        // Another member may have landed a decision that this one has not read yet.
        found.stuck.retain(|it| !it.rivals.is_empty());
    }
    let checked_out = repo.checked_out()?;
    let mut edits = Vec::new();
    let mut failed = Vec::new();
    let mut outcome = Ok(());
    for landing in &found.moving {
        let RefUpdate { name, value, .. } = &landing.update;
        let Some(worktree) = checked_out.get(name) else {
            edits.push(RefEdit::change(name.clone(), landing.old, *value));
            continue;
        };
        if repo.has_remotes()? {
            outcome = outcome.and(Err(checked_out_with_remote(repo, name, *value, worktree)?));
            continue;
        }
        let tried = TriedMove {
            name: landing.name.clone(),
            from: landing.old,
            forward_to: if landing.update.rewrite { None } else { *value },
        };
        if let Err(error) = land_in_tree(repo, &tried, worktree) {
            outcome = outcome.and(Err(error));
            failed.push(tried);
        }
    }
    let moved = repo.transaction(&edits);
    record_failed_moves(repo, failed);
    moved?;
    outcome.map(|()| found)
}

/// Fast-forwards a working tree, unless work of its owner is in the way.
fn land_in_tree(repo: &Repo, tried: &TriedMove, worktree: &Path) -> Result<()> {
    let name = tried.name.as_str();
    let mut why = "it is checked out".to_owned();
    if let Some(to) = tried.forward_to {
        match repo.catch_up(name, to, Edits::OfOtherFiles)? {
            Ok(()) => return Ok(()),
            Err(obstacle) => why = obstacle.to_string(),
        }
    }
    let Some(blocked) = tried.blocked(repo)? else {
        let message = reason(&tried.name, worktree, why.trim_end_matches('.'));
        return Err(Error::new(Code::CheckedOut, message).hint(hints::land(None)));
    };
    // Where agents share her clone, even the working tree of this command may be hers.
    let is_own = is_checked_out_here(repo, name)? && team_author(repo)?.is_none();
    let hint = if is_own {
        blocked.hint
    } else {
        Hint::words("only the owner of that working tree may change it, so stop and tell her")
    };
    Err(Error::new(Code::CheckedOut, blocked.reason).hint(hint))
}

/// A clone with a remote lands there, so `--local` leaves its working trees to their users.
fn checked_out_with_remote(
    repo: &Repo,
    name: &str,
    value: Option<Oid>,
    worktree: &Path,
) -> Result<Error> {
    if is_checked_out_here(repo, name)? {
        let message = format!("{name} is the checked-out branch of this clone.");
        return Ok(Error::new(Code::CheckedOut, message).hint(hints::fast_forward(value)));
    }
    let message = format!("{name} is checked out in {}.", quote::path(worktree));
    Ok(Error::new(Code::CheckedOut, message).hint(hints::fast_forward_in(worktree, value)))
}

fn is_checked_out_here(repo: &Repo, name: &str) -> Result<bool> {
    Ok(!repo.is_bare() && repo.head()?.as_deref() == Some(name))
}
