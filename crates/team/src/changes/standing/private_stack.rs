//! Private stacked changes: what they wait for, and what their authors must do if they cannot go on.
//!
//! Where the rules permit no stacked proposal, a change waits outside the ledger. Its view has the
//! form of a proposal's, so that commands and programs treat both alike.

use std::collections::BTreeSet;

use git_quorum_core::charter::{History, MemberName};
use git_quorum_core::consensus::{Need, Subject};
use git_quorum_core::id::EntryId;

use super::lists::view_in;
use super::open_steps::OpenSteps;
use super::proposal::ProposalView;
use super::reader::StatusReader;
use super::state::{closer, state_of};
use super::status::{ProposalState, StackStatus, Status};
use super::turn::{Actor, Duty, Turn};
use super::value::Standing;
use crate::change_step::ChangeStep;
use crate::changes::discussion::former_members::has_lost_its_author;
use crate::changes::refs::renewable::next_move;
use crate::changes::versions::stacks::waiting_in_stacks;
use crate::changes::workspace::commits::{DEPTH, changes_below};
use crate::changes::workspace::lookup::find_record;
use crate::changes::workspace::stack_files::{StackFiles, Stacked, Stage};
use crate::error::{Error, Result};
use crate::session::Session;
use crate::{Bounded, Code};

/// How far the change below a stacked one is.
pub(crate) enum Below {
    /// It is open or stacked, and has this id now.
    Open(EntryId),
    /// The ref has it, or will have it.
    Decided(EntryId),
    /// It will not land. `with` replaces it.
    Gone {
        id: EntryId,
        state: ProposalState,
        with: Option<EntryId>,
    },
}

impl Session {
    /// Returns the view of the stacked change with these digits. `None` if it has become a proposal.
    pub fn stacked(&self, typed: &str) -> Result<Option<ProposalView>> {
        let record = find_stacked(self, typed)?;
        record.map(|it| stacked_view(self, &it)).transpose()
    }

    /// Returns how far the lower change is. Follows a replacement that has the same commit.
    pub(crate) fn below(&self, record: &Stacked) -> Result<Below> {
        let files = StackFiles::of(self);
        let mut id = record.lower.id;
        for _ in 0..DEPTH {
            let (state, with) = if self.loaded.tally.proposal(id).is_some() {
                let view = self.view(self.latest_version(id))?;
                if view.status.waits_for_turn() {
                    return Ok(Below::Open(id));
                }
                if view.status.standing.closed_by().is_some() {
                    return Ok(Below::Gone {
                        id,
                        state: ProposalState::Withdrawn,
                        with: None,
                    });
                }
                let waiting = files.waiting()?;
                let mut replacements = waiting.iter().filter(|it| {
                    it.intent.withdraws.map(|old| self.change_id(old)) == Some(view.change_id)
                });
                let with = view.status.replaced_by;
                (view.state, with.or(replacements.next().map(Stacked::id)))
            } else {
                match files.get(id)?.map(|lower| lower.stage) {
                    Some(Stage::Waiting | Stage::Failed(_)) => return Ok(Below::Open(id)),
                    Some(Stage::Proposed(proposal)) => {
                        id = proposal;
                        continue;
                    }
                    Some(Stage::Contained) => return Ok(Below::Decided(id)),
                    Some(Stage::Replaced(new)) => (ProposalState::Withdrawn, Some(new)),
                    Some(Stage::Withdrawn) | None => (ProposalState::Withdrawn, None),
                }
            };
            if state.is_open() {
                return Ok(Below::Open(id));
            }
            if state.is_decided()
                || (state == ProposalState::Contained && brings_nothing_of_lower(self, record)?)
            {
                return Ok(Below::Decided(id));
            }
            match with {
                Some(new) if self.commits_of(new)?.contains(&record.lower.commit) => id = new,
                _ => return Ok(Below::Gone { id, state, with }),
            }
        }
        Err(Error::internal("Stacked changes wait for each other."))
    }
}

/// The same, unless the digits name a proposal, or a stacked change that has become one.
pub(crate) fn find_stacked(session: &Session, typed: &str) -> Result<Option<Stacked>> {
    match session.proposal(typed) {
        Err(error) if error.code == Code::NotFound => find_record(session, typed),
        _ => Ok(None),
    }
}

/// Returns the stacked changes of this clone that wait, lower ones first. With `author`, only
/// those of that member.
pub(crate) fn stacked_changes(
    session: &Session,
    author: Option<&MemberName>,
) -> Result<Vec<ProposalView>> {
    let mut found = Vec::new();
    for record in StackFiles::of(session).waiting()? {
        if author.is_none_or(|author| *author == record.member) {
            let mut lower = changes_below(session, record.lower.id)?;
            lower.reverse();
            lower.push(record.id());
            found.push((lower, stacked_view(session, &record)?));
        }
    }
    found.sort_by(|a, b| a.0.cmp(&b.0));
    Ok(found.into_iter().map(|(_, view)| view).collect())
}

/// Returns whether a stacked change would bring no commit of a lower change whose edits the ref
/// has from elsewhere. Nobody has decided the history of that change.
fn brings_nothing_of_lower(session: &Session, record: &Stacked) -> Result<bool> {
    if session.charter()?.1.policy().history == History::Linear {
        return Ok(true);
    }
    let name = &record.intent.name;
    let next = next_move(
        &session.loaded.tally,
        name,
        session.ref_value(name.as_str())?,
    );
    match next.and_then(|it| it.from) {
        Some(value) => Ok(session
            .loaded
            .objects()
            .is_ancestor(record.lower.commit, value)?),
        None => Ok(false),
    }
}

pub(super) fn stacked_view(session: &Session, record: &Stacked) -> Result<ProposalView> {
    let mut status = Status::new(ProposalState::Withdrawn, Standing::Withdrawn);
    if let Stage::Replaced(new) = record.stage {
        status.replaced_by = Some(new);
    } else if record.stage == Stage::Contained {
        status.state = ProposalState::Contained;
        status.standing = Standing::Done;
    } else if record.is_waiting() {
        let stack = stack_status(session, record)?;
        status.state = ProposalState::Stacked;
        let is_stuck = stack.obstacle.is_some();
        status.standing = Standing::Stacked { is_stuck };
        if is_stuck {
            status.ask([record.member.clone()], &Duty::ProposeAgain);
            let turn = Turn::new(&record.member, Duty::ProposeAgain, Actor::Member);
            status.turns.push(turn);
        } else {
            status.turns = turns_below(session, record)?;
        }
        status.stack = Some(stack);
    }
    Ok(ProposalView {
        id: record.id(),
        change_id: record.id(),
        subject: Subject::Ref(record.intent.name.clone()),
        title: record.intent.title.clone(),
        proposer: record.member.clone(),
        branch: None,
        state: status.state,
        status,
        from: Some(record.lower.commit),
        to: Some(record.commit),
        renews: None,
        parts: Vec::new(),
        batch: None,
        accepts: None,
        quorum: session.charter()?.1.threshold().q,
        approvals: BTreeSet::new(),
        rejections: BTreeSet::new(),
        failures: Vec::new(),
        conditions: Vec::new(),
        needs: Need::Nothing.name(),
        missing: BTreeSet::new(),
        rivals: Bounded::default(),
        rival_changes: Bounded::default(),
        open_steps: OpenSteps::default(),
    })
}

/// Returns the turns of the lowest change in a stack that can go on.
fn turns_below(session: &Session, record: &Stacked) -> Result<Vec<Turn>> {
    let files = StackFiles::of(session);
    let mut below = session.below(record)?;
    for _ in 0..DEPTH {
        let (id, turns) = match below {
            Below::Open(id) if session.loaded.tally.proposal(id).is_some() => {
                (id, session.view(session.latest_version(id))?.status.turns)
            }
            Below::Open(id) => match files.get(id)? {
                Some(lower) => {
                    below = session.below(&lower)?;
                    continue;
                }
                None => break,
            },
            // Any sync of the author proposes the level above it.
            Below::Decided(id) => (
                id,
                vec![Turn::new(&record.member, Duty::Renew, Actor::Member)],
            ),
            Below::Gone { .. } => break,
        };
        return Ok(turns
            .into_iter()
            .map(|turn| turn.inherited_from(id))
            .collect());
    }
    Ok(Vec::new())
}

/// Returns what a stacked change waits for. It cannot go on if one below it cannot.
fn stack_status(session: &Session, record: &Stacked) -> Result<StackStatus> {
    let mut status = status_on_lower(session, record)?;
    if status.obstacle.is_some() {
        return Ok(status);
    }
    let files = StackFiles::of(session);
    for id in changes_below(session, status.waits_for)?.into_iter().rev() {
        if let Some(lower) = files.get(id)?
            && lower.is_waiting()
        {
            if let Some(why) = status_on_lower(session, &lower)?.obstacle {
                status.obstacle = Some(format!("{} below it must go first: {why}", id.short()));
                status.step = ChangeStep::Status(id);
                status.is_stuck_below = true;
            }
            break;
        }
    }
    Ok(status)
}

/// Looks only at the change directly below.
fn status_on_lower(session: &Session, record: &Stacked) -> Result<StackStatus> {
    let own = record.id();
    let name = &record.intent.name;
    let after = match &record.stage {
        Stage::Failed(failure) => failure.rebase_after,
        _ => None,
    };
    let rebase = |onto| ChangeStep::Rebase {
        commit: record.commit,
        place: session.repo.workplace(record.commit),
        after: after.unwrap_or(record.lower.commit),
        onto,
        replaces: Some(own),
    };
    let (waits_for, obstacle, step) = match (session.below(record)?, &record.stage) {
        (Below::Open(id), _) => (id, None, ChangeStep::OthersSync(own)),
        (Below::Decided(id), Stage::Failed(failure)) => {
            let own = own.short();
            let words = format!("to try again\nto give it up: git quorum withdraw {own}");
            let command = format!(
                "git quorum propose {} --merge --replaces {own}",
                record.commit
            );
            let step = failure
                .conflicts_with
                .map_or_else(|| ChangeStep::after(&words, &command), rebase);
            let why = failure.message.trim_end_matches('.').to_owned();
            (id, Some(why), step)
        }
        (Below::Decided(id), _) => (id, None, ChangeStep::Sync),
        (Below::Gone { id, state, with }, _) => {
            let short = id.short();
            let revision = with.map(|new| session.change_view(new)).transpose()?;
            let (last, state) = revision
                .as_ref()
                .map_or((id, state), |it| (it.id, it.state));
            let (why, onto) = match revision {
                _ if state == ProposalState::Withdrawn => (
                    format!("{short} was withdrawn"),
                    session.ref_value(name.as_str())?,
                ),
                _ if has_lost_its_author(&session.loaded.tally, last) => (
                    format!("{short} is closed, because its author has left"),
                    session.ref_value(name.as_str())?,
                ),
                Some(new) if new.is_under_way() || new.is_done() => (
                    format!("{short} was replaced by {}", new.change_id.short()),
                    session.commits_of(new.change_id)?.first().copied(),
                ),
                _ if state == ProposalState::Contained => (
                    format!("another change has brought the edits of {short}"),
                    session.ref_value(name.as_str())?,
                ),
                _ => {
                    let short = session.change_id(last).short();
                    (format!("{short} is {state}, and needs a revision"), None)
                }
            };
            (id, Some(why), onto.map_or(ChangeStep::Status(id), rebase))
        }
    };
    Ok(StackStatus {
        waits_for,
        obstacle,
        is_public: false,
        step,
        is_stuck_below: false,
        gone: None,
    })
}

/// Returns the stacked changes that wait, each after its lower change: those of one author, or
/// all. `limit` bounds only the proposals of members other than `reader`.
pub(crate) fn stacks(
    session: &Session,
    author: Option<&MemberName>,
    reader: Option<&MemberName>,
    limit: usize,
) -> Result<Bounded<ProposalView>> {
    let tally = &session.loaded.tally;
    let waiting = waiting_in_stacks(tally, |it| author.is_none_or(|only| *only == it.author));
    let statuses = StatusReader::for_changes(session, waiting.iter().map(|level| level.id))?;
    let mut found = Bounded::default();
    let mut room = limit;
    for proposal in waiting {
        let state = ProposalState::Stacked;
        if state_of(session, proposal.id, &statuses.refs) != Some(state)
            || closer(tally, proposal.id, state).is_some()
        {
            continue;
        }
        if reader == Some(&proposal.author) {
            found.shown.push(view_in(&statuses, proposal.id)?);
        } else if room > 0 {
            room -= 1;
            found.shown.push(view_in(&statuses, proposal.id)?);
        } else {
            found.more += 1;
        }
    }
    found.shown.extend(stacked_changes(session, author)?);
    Ok(found)
}

impl Session {
    /// Returns the view of a change, which may be stacked. Follows renewals and replacements.
    pub(crate) fn change_view(&self, id: EntryId) -> Result<ProposalView> {
        let view_of = |id: EntryId| match self.stacked(&id.to_string())? {
            Some(view) => Ok::<_, Error>(view),
            None => self.view(self.change(&id.to_string())?),
        };
        let view = view_of(id)?;
        match view.status.replaced_by {
            Some(new) if view.state == ProposalState::Withdrawn => view_of(new),
            _ => Ok(view),
        }
    }
}
