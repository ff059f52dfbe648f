//! What members did against the rules, and what remotes showed that they should not have shown.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{BrokenSlot, own_tips};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::{LaneEvent, lane_regressions};
use schemars::JsonSchema;
use serde::Serialize;

use super::fault_view::{FaultView, convicted, first_faults};
use crate::answer::Answer;
use crate::error::Result;
use crate::hints;
use crate::input::known_author;
use crate::list::Bounded;
use crate::note::describe_lane_event;
use crate::session::Session;
use crate::{Code, Context};

/// Which faults to list.
#[derive(Debug, Clone)]
pub struct Faults {
    /// Only what is about this member.
    pub member: Option<String>,
    /// Sync with this remote first.
    pub remote: Option<String>,
    /// How many items of each list the view has.
    pub limit: usize,
}

/// What was found.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct FaultsView {
    /// The ledger.
    pub ledger: EntryId,
    /// Whether this clone pins the ledger id.
    pub pinned: bool,
    /// How many entries the ledger has.
    pub entries: usize,
    /// Slots that have several decisions.
    pub broken: Bounded<BrokenSlot>,
    /// What members did against the rules.
    pub faults: Bounded<FaultView>,
    /// The members that faults convict.
    pub convicted: BTreeSet<MemberName>,
    /// What remotes showed, or this clone holds, that somebody should explain.
    pub observed: Bounded<Observation>,
    /// Lanes with several ends. A fork is no fault, but it may become one.
    pub forks: Vec<ForkEnds>,
    /// The remote that was asked. `None` if none was.
    pub asked: Option<String>,
    /// Whether something could not be fetched from the remote that was asked.
    pub is_incomplete: bool,
}

/// What a remote or a lane shows otherwise than it should.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Observation {
    /// The remote. `None` for a ref of this clone.
    pub remote: Option<String>,
    /// What was seen.
    pub what: ObservationKind,
    /// Whose lane it is, if it is known.
    pub member: Option<MemberName>,
    /// The entry that this clone keeps.
    pub seen: Option<EntryId>,
    /// The entry that is shown now.
    pub now: Option<EntryId>,
    /// The same in a sentence.
    pub text: String,
}

/// What was seen of a lane.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ObservationKind {
    /// The lane does not lead to an entry of its owner.
    BadLane,
    /// The remote no longer shows the lane.
    LaneVanished,
    /// The lane ends before the entry that the remote had shown.
    LaneWentBack,
    /// The lane ends beside the entry that the remote had shown.
    LaneWentSideways,
    /// A ref could not be fetched.
    NotFetched,
    /// The lane of a former member goes on after the last entry that counts.
    AfterRemoval,
    /// A protected ref is at an earlier decision than the remote had shown.
    RefWentBack,
    /// The remote has a ref that Git can take for a protected ref or a ref of the ledger.
    MisleadingRef,
}

impl ObservationKind {
    /// Whether somebody has to explain it.
    fn needs_explanation(self) -> bool {
        !matches!(self, Self::NotFetched | Self::AfterRemoval)
    }
}

/// A lane with several ends.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ForkEnds {
    /// Whose lane it is.
    pub member: MemberName,
    /// The last entries, in the order of their ids.
    pub ends: Vec<EntryId>,
}

/// Lists faults. Checks every signature again. The result is negative if something was found.
pub fn faults(repo: Repo, context: &Context, request: &Faults) -> Result<Answer<FaultsView>> {
    let mut session = Session::open_whole(repo, context)?;
    let mut observed = Vec::new();
    if let Some(remote) = &request.remote {
        for event in session.exchange_with(remote)?.events {
            observed.push(observe(&session.loaded.refs, Some(remote), event));
        }
    }
    // What was not fetched can hold faults.
    let is_incomplete = observed
        .iter()
        .any(|seen| seen.what == ObservationKind::NotFetched);
    let kept = session.kept_remotes(&session.loaded.tips)?;
    let refs = &session.loaded.refs;
    // What the remotes showed when they were asked last, without the one that was asked just now.
    for found in lane_regressions(&session.loaded, &kept) {
        if request.remote.as_ref() != Some(&found.remote) {
            observed.push(observe(refs, Some(&found.remote), found.event));
        }
    }
    let problems = session.loaded.problems.iter().cloned();
    observed.extend(problems.map(|problem| observe(refs, None, LaneEvent::Bad(problem))));
    let tally = &session.loaded.tally;
    let mut faults = tally.faults();
    let mut broken = tally.broken(&faults);
    let mut forks = forks(&session);
    if let Some(typed) = &request.member {
        let member = known_author(tally.dag(), typed)?;
        broken.retain(|slot| slot.convicted.contains(&member));
        faults.retain(|fault| fault.member == member);
        observed.retain(|seen| seen.member.as_ref() == Some(&member));
        forks.retain(|fork| fork.member == member);
    }
    let needs_explanation = observed.iter().any(|seen| seen.what.needs_explanation());
    let is_clean = broken.is_empty() && faults.is_empty() && !needs_explanation;
    let next = match faults.first() {
        Some(fault) => Hint::after(
            "to make a proof for others",
            format!("git quorum faults --prove {} -o FILE", fault.id.short()),
        ),
        None => hints::ask_operator(),
    };
    let view = FaultsView {
        ledger: session.ledger(),
        pinned: session.pinned,
        entries: tally.dag().entries().len(),
        broken: Bounded::first(broken, request.limit),
        faults: first_faults(&faults, request.limit),
        convicted: convicted(&faults),
        observed: Bounded::first(observed, request.limit),
        forks,
        asked: request.remote.clone(),
        is_incomplete,
    };
    let answer = if !is_clean {
        Answer::no(Code::Faults, view).next(next)
    } else if is_incomplete {
        Answer::no(Code::ExchangeIncomplete, view).next(session.after_incomplete_exchange())
    } else {
        Answer::yes(view)
    };
    let former = session.former_remotes(&kept)?;
    Ok(answer.notes(session.notes).notes(former))
}

fn observe(refs: &LedgerRefs, remote: Option<&str>, event: LaneEvent) -> Observation {
    let text = match (&event, remote) {
        (LaneEvent::Bad(problem), None) => format!("{}: {}", problem.name, problem.reject),
        (event, remote) => describe_lane_event(event, remote.unwrap_or("this clone")),
    };
    let (what, member, seen, now) = match event {
        LaneEvent::Bad(problem) => {
            let owner = refs.owner(&problem.name);
            (ObservationKind::BadLane, owner, problem.last_good, None)
        }
        LaneEvent::WentBack { member, seen, now } => {
            let kind = match now {
                None => ObservationKind::LaneVanished,
                Some(_) => ObservationKind::LaneWentBack,
            };
            (kind, Some(member), Some(seen), now)
        }
        LaneEvent::WentSideways { member, seen, now } => {
            let kind = ObservationKind::LaneWentSideways;
            (kind, Some(member), Some(seen), Some(now))
        }
        LaneEvent::NotFetched { .. } => (ObservationKind::NotFetched, None, None, None),
        LaneEvent::RefWentBack { seen, now, .. } => {
            (ObservationKind::RefWentBack, None, Some(seen), now)
        }
        LaneEvent::Misleading { .. } => (ObservationKind::MisleadingRef, None, None, None),
        LaneEvent::AfterRemoval { member } => {
            (ObservationKind::AfterRemoval, Some(member), None, None)
        }
    };
    Observation {
        remote: remote.map(str::to_owned),
        what,
        member,
        seen,
        now,
        text,
    }
}

fn forks(session: &Session) -> Vec<ForkEnds> {
    let tally = &session.loaded.tally;
    let dag = tally.dag();
    let mut forks = Vec::new();
    for member in dag.authors() {
        let tips = own_tips(tally, member).into_iter();
        let mut ends: Vec<_> = tips.map(|tip| dag.entry(tip).id).collect();
        if ends.len() > 1 {
            ends.sort();
            forks.push(ForkEnds {
                member: member.clone(),
                ends,
            });
        }
    }
    forks
}
