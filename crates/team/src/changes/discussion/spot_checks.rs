//! Spot checks: decided changes are sampled at random, and a member that did not review one reviews
//! it.
//!
//! The seed is a setting of the clone, and not a part of the charter. A careless reviewer that knew
//! it could take care with just the changes that will be drawn.

use git_quorum_audit::grounds::{grounds, judging_charter};
use git_quorum_audit::sample::is_drawn;
use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
use crate::changes::versions::clearance::last_merges;
use crate::error::{Error, Result};
use crate::list::{Bounded, SHOWN};
use crate::session::Session;
use crate::{Code, hints};

/// The setting with the percentage of decided changes that are drawn.
pub(crate) const PERCENT_KEY: &str = "quorum.spotChecks";

/// The setting with the seed of the sample.
pub(crate) const SEED_KEY: &str = "quorum.spotSeed";

/// How many of the last decisions of each ref take part. So `next` stays fast in a long ledger.
const LAST_DECISIONS: usize = 50;

/// The spot checks of a member.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SpotChecks {
    /// The percentage of decided changes that this clone draws.
    pub percent: u8,
    /// The drawn changes that the member has neither proposed nor reviewed: ref by ref, the latest
    /// decision first.
    pub due: Bounded<Drawn>,
}

/// A decided change that a member may read later.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Drawn {
    /// The proposal that was decided, itself or in a batch.
    pub proposal: EntryId,
    /// The id of its first version.
    pub change_id: EntryId,
    /// Its title.
    pub title: String,
    /// Who proposed its first version.
    pub proposer: MemberName,
}

/// Lists the spot checks of this clone's member. An observer has none.
pub fn spot_checks(session: &Session) -> Result<Answer<SpotChecks>> {
    let due = match session.member()? {
        Some(member) => due_spot_checks(session, &member)?,
        None => Vec::new(),
    };
    let next = due.first().map(|due| hints::read_patch(due.change_id));
    let view = SpotChecks {
        percent: spot_check_percent(session)?,
        due: Bounded::first(due, SHOWN),
    };
    Ok(Answer::yes(view).next(next).notes(session.notes.clone()))
}

fn bad_setting(message: String) -> Error {
    Error::new(Code::BadConfig, message).hint(Hint::after("set both", "git quorum spot-checks 10"))
}

/// Returns the drawn changes that a member has neither proposed nor reviewed.
pub(crate) fn due_spot_checks(session: &Session, member: &MemberName) -> Result<Vec<Drawn>> {
    let percent = spot_check_percent(session)?;
    if percent == 0 {
        return Ok(Vec::new());
    }
    let Some(seed) = session.repo.config(SEED_KEY)? else {
        return Err(bad_setting(format!(
            "{PERCENT_KEY} is set, but {SEED_KEY} is not."
        )));
    };
    Ok(unread_changes(session, member, |id| {
        is_drawn(id, percent, &seed)
    }))
}

/// Returns the last changes that have come in by their trusted paths, and that an approver has not judged.
pub fn unread_trusted_changes(session: &Session, member: &MemberName) -> Result<Vec<Drawn>> {
    let tally = &session.loaded.tally;
    let (_, charter) = session.charter()?;
    if !charter.version().has_trust || !charter.approval_of_changes().has_holder(member) {
        return Ok(Vec::new());
    }
    Ok(unread_changes(session, member, |id| {
        grounds(tally, judging_charter(tally, id), id).trusted
    }))
}

/// Returns those of the last decided changes that are wanted, and that a member has neither proposed nor
/// reviewed.
fn unread_changes(
    session: &Session,
    member: &MemberName,
    is_wanted: impl Fn(EntryId) -> bool,
) -> Vec<Drawn> {
    let tally = &session.loaded.tally;
    let mut latest = Vec::new();
    for slot in tally.next_ref_slots() {
        let decisions = tally.decisions_back(&slot.subject).into_iter().flatten();
        for decision in decisions.take(LAST_DECISIONS) {
            latest.extend(tally.parts_or_itself(decision.id));
        }
    }
    let merges = last_merges(tally, LAST_DECISIONS);
    latest.extend(merges.into_iter().map(|(_, id)| id));
    let mut unread = Vec::new();
    for id in latest {
        if let Some(proposal) = tally.proposal(id)
            && proposal.author != *member
            && tally.opinion(member, id).is_none()
            && is_wanted(id)
        {
            unread.push(Drawn {
                proposal: id,
                change_id: session.change_id(id),
                title: tally.content(proposal).title().to_owned(),
                proposer: proposal.author.clone(),
            });
        }
    }
    unread
}

fn spot_check_percent(session: &Session) -> Result<u8> {
    let Some(text) = session.repo.config(PERCENT_KEY)? else {
        return Ok(0);
    };
    match text.parse() {
        Ok(percent @ 0..=100) => Ok(percent),
        _ => Err(bad_setting(format!(
            "{PERCENT_KEY} is {text:?}, which is not a number from 0 to 100."
        ))),
    }
}
