//! Stops a proposal that would bring back the edits of a closed change (`ledger-spec/view.md`,
//! "Closing a change").

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::repo::{Carried, Objects};
use git_quorum_repository::store::{has_effect, share_an_edit};

use crate::change_step::ChangeStep;
use crate::changes::discussion::closing::closed_by;
use crate::changes::planning::branch_change::Head;
use crate::changes::planning::change_commits::{ChangeCommits, StandIns, changes_to_plan};
use crate::changes::planning::propose_request::Propose;
use crate::changes::planning::survey::Survey;
use crate::changes::workspace::same_work::{Kinship, Likeness, Work};
use crate::{Code, Error, Result, Session};

/// Among how many of the last rejected changes the closed ones are looked for.
const RECENT_CHANGES: usize = 128;

/// How many of a branch's last commits are compared with them.
const COMMITS_COMPARED: usize = 256;

/// The edits of a closed change in a branch.
pub(super) struct ClosedEdits {
    pub change: EntryId,
    /// Whether the branch is still the one that its author has proposed as that change.
    pub is_as_proposed: bool,
    closer: MemberName,
    /// The rebase that keeps the commits above them. `None` if there are none, or if it would lose work.
    rebase: Option<ChangeStep>,
}

/// What a commit has of a closed change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Share {
    Nothing,
    /// It was made of a closed commit, and may have other work too.
    Edited,
    /// It has nothing else, so dropping it loses no work.
    Whole,
}

impl ClosedEdits {
    /// Returns the latest closed change whose edits a branch would bring back. `None` if there is none,
    /// or if the request revives it.
    pub(super) fn find(
        session: &Session,
        member: &MemberName,
        head: &Head,
        request: &Propose,
    ) -> Result<Option<Self>> {
        let tally = &session.loaded.tally;
        let rejected = tally.rejected_latest_first().take(RECENT_CHANGES);
        let closed = Vec::from_iter(rejected.filter_map(|id| Some((id, closed_by(tally, id)?))));
        if closed.is_empty() || request.revives {
            return Ok(None);
        }
        let survey = Survey::new(session, member, head, request)?;
        let stand_ins = StandIns::read(session)?;
        let objects = session.loaded.objects();
        let mut works = Vec::new();
        for &commit in survey.commits.iter().take(COMMITS_COMPARED) {
            works.push(Work::of(objects, commit)?);
        }
        for (id, closer) in closed {
            let Some(change) = ChangeCommits::read(session, id, &stand_ins)? else {
                continue;
            };
            let Some(span) = change.span else {
                continue;
            };
            let shares = shares_of(objects, &works, &change.own, span)?;
            let has_edits = shares.iter().any(|share| *share != Share::Nothing)
                || makes_all_edits(&survey, span)?;
            if !has_edits || !would_be_new(&survey, &change, span, &stand_ins)? {
                continue;
            }
            let is_own = tally.proposal(id).is_some_and(|old| old.author == *member);
            return Ok(Some(Self {
                change: id,
                is_as_proposed: is_own && change.ends.contains(&head.tip),
                closer,
                rebase: rebase_without(&survey, &shares)?,
            }));
        }
        Ok(None)
    }

    pub(super) fn refusal(self, session: &Session) -> Result<Error> {
        let id = self.change.short();
        let message = format!(
            "{} has closed {id} {}, and your branch has edits of that change. They are not wanted, so \
             nothing was proposed. Only if {0} asks for them again, add --revive.",
            self.closer,
            Untrusted(&session.view(self.change)?.title).quoted()
        );
        Ok(match self.rebase {
            Some(rebase) => Error::new(Code::NotDescendant, message).with_step(rebase),
            None => Error::new(Code::Objected, message).hint(format!(
                "stop working on {id}, and commit any other work on a new branch without its edits"
            )),
        })
    }
}

/// Compares each commit of a branch with a closed change, which has the commits `own`.
fn shares_of(objects: &Objects, works: &[Work], own: &[Oid], span: Carried) -> Result<Vec<Share>> {
    let mut originals = Vec::new();
    for &commit in own {
        originals.push(Work::of(objects, commit)?);
    }
    let mut shares = Vec::new();
    for work in works {
        let mut likeness = None;
        for original in &originals {
            likeness = likeness.max(original.likeness(objects, work)?);
        }
        let is_part = work.kinship(objects, span, false)? == Some(Kinship::Part);
        shares.push(if is_part || likeness >= Some(Likeness::Unchanged) {
            Share::Whole
        } else if likeness == Some(Likeness::Certain) {
            Share::Edited
        } else {
            Share::Nothing
        });
    }
    Ok(shares)
}

/// Returns whether the commits of a branch together make these edits, as after a squash with other work.
fn makes_all_edits(survey: &Survey<'_>, edits: Carried) -> Result<bool> {
    let objects = survey.session.loaded.objects();
    let Some(&oldest) = survey.commits.last() else {
        return Ok(false);
    };
    let Some(&start) = objects.parents(oldest)?.first() else {
        return Ok(false);
    };
    Ok(has_effect(objects, survey.head.tip, edits)? && !has_effect(objects, start, edits)?)
}

/// Returns whether the proposal would be what brings the edits of a closed change back to its ref.
fn would_be_new(
    survey: &Survey<'_>,
    closed: &ChangeCommits,
    edits: Carried,
    stand_ins: &StandIns,
) -> Result<bool> {
    let session = survey.session;
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    // What is wrong for one branch can be right for another. If the ref is in doubt, the closing holds.
    if survey.ref_name().is_ok_and(|name| name != closed.name) {
        return Ok(false);
    }
    if let Some(&value) = session.protected_branches()?.get(&closed.name)
        && has_effect(objects, value, edits)?
    {
        return Ok(false);
    }
    // The branch goes on with the change that it has last proposed, and with those whose commits it has.
    let mut current = Vec::from_iter(survey.recorded_change().map(|view| view.change_id));
    if let Some(typed) = &survey.request.replaces {
        // The plan reports an id that names nothing.
        current.extend(session.proposal(typed).map(|id| session.change_id(id)));
    }
    let mut others = changes_to_plan(session, survey.member)?;
    others.extend(&current);
    for id in others {
        if !tally.is_withdrawn(id)
            && closed_by(tally, id).is_none()
            && let Some(other) = ChangeCommits::read(session, id, stand_ins)?
            && (current.contains(&id) || other.ends.iter().any(|end| survey.commits.contains(end)))
            && let Some(span) = other.span
            && share_an_edit(objects, span, edits)?
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns the rebase that drops the closed commits of a branch, and nothing else.
///
/// With the commits `task`, `closed 2`, `closed 1` and `lower`, it moves `task` from `closed 2` onto
/// `lower`. There is no such rebase if another commit lies between the closed ones, and none that is
/// safe if it would flatten a merge.
fn rebase_without(survey: &Survey<'_>, shares: &[Share]) -> Result<Option<ChangeStep>> {
    let objects = survey.session.loaded.objects();
    let is_closed = |share: &Share| *share != Share::Nothing;
    let Some(highest) = shares.iter().position(is_closed) else {
        return Ok(None);
    };
    let lowest = shares.iter().rposition(is_closed).unwrap_or(highest);
    let mut row = shares.iter().take(lowest + 1).skip(highest);
    if highest == 0 || row.any(|share| *share != Share::Whole) {
        return Ok(None);
    }
    let mut onto = survey.head.tip;
    let mut after = onto;
    for position in 0..=lowest {
        if position == highest {
            after = onto;
        }
        let [parent] = *objects.parents(onto)? else {
            return Ok(None);
        };
        onto = parent;
    }
    Ok(Some(ChangeStep::Rebase {
        commit: survey.head.tip,
        place: survey.session.repo.workplace(survey.head.tip),
        after,
        onto,
        replaces: None,
    }))
}
