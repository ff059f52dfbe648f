//! Reads the facts on which standings depend. What is the same for all changes is read once.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use git_quorum_core::charter::{Member, MemberKind, RefName};
use git_quorum_core::consensus::{Proposal, ProposalReport, State};
use git_quorum_core::id::EntryId;
use git_quorum_repository::store::{MergedOnto, holds_first_versions, merged_onto};

use super::facts::{ChangeFacts, MachineFacts, Watcher};
use super::forge_status::local_author;
use super::missing_runs::renewing_tester;
use super::rules::status_of;
use super::state::obstacle_below;
use super::status::{Status, missing_approvers};
use super::value::Standing;
use crate::Result;
use crate::approver::models;
use crate::changes::hazards::guards::needs_merge_by_author;
use crate::changes::refs::known_queue::known_queue;
use crate::changes::refs::ref_standing::{RefStanding, ref_standing, standing_of};
use crate::changes::refs::renewable::why_not_renewed;
use crate::changes::versions::proposal_state::ProposalState;
use crate::changes::versions::stacks::{has_approvers, waits_for_lower};
use crate::changes::workspace::attendance::{AgentState, Attendance};
use crate::changes::workspace::commits::has_commit_of;
use crate::changes::workspace::same_work::repetition;
use crate::changes::workspace::withheld::withheld_because_of;
use crate::session::blocked_landing::blocked_landings;
use crate::session::host_answers::HostAnswers;
use crate::session::speaker::{has_key_here, people_here};
use crate::session::test_settings::{WatcherTests, tests_unapproved_here, watcher_refuses};
use crate::session::watch_mark::{GivenUp, Mark, has_watched, is_watching};
use crate::session::watch_report::is_failing;
use crate::session::{Session, usual_remote};

/// The setting that says that a landing account moves protected refs.
pub const LANDING_ACCOUNT_KEY: &str = "quorum.landingAccount";

/// One reading of this clone, for the standings of any number of changes.
pub(super) struct StatusReader<'a> {
    pub session: &'a Session,
    pub refs: RefStanding<'a>,
    machine: OnceCell<MachineFacts>,
    attendance: OnceCell<Attendance>,
}

impl<'a> StatusReader<'a> {
    /// Reads what the standings of these proposals need.
    pub(super) fn for_changes(
        session: &'a Session,
        ids: impl IntoIterator<Item = EntryId>,
    ) -> Result<Self> {
        Ok(Self::new(session, ref_standing(session, ids)?))
    }

    /// Reads what the standing of any proposal needs.
    pub(super) fn for_all(session: &'a Session) -> Result<Self> {
        let names = session.loaded.tally.proposed_refs();
        Ok(Self::new(session, standing_of(session, names)?))
    }

    fn new(session: &'a Session, refs: RefStanding<'a>) -> Self {
        Self {
            session,
            refs,
            machine: OnceCell::new(),
            attendance: OnceCell::new(),
        }
    }

    /// Returns the status of a proposal.
    pub(super) fn status(&self, proposal: &Proposal, report: &ProposalReport) -> Result<Status> {
        let tally = &self.session.loaded.tally;
        let mut status = self.own_status(proposal, report);
        let ahead = match status.standing {
            Standing::Batched => Vec::from_iter(status.open_batch),
            Standing::Stacked { .. } if status.turns.is_empty() => {
                Vec::from_iter(tally.undecided_below(proposal.id))
            }
            _ => Vec::new(),
        };
        // In a stack, the lowest change that waits for anybody goes first.
        for id in ahead.into_iter().rev() {
            let latest = self.session.latest_version(id);
            let Some(other) = tally.proposal(latest) else {
                continue;
            };
            let report = self.session.report(latest)?;
            // This loop has looked below a stacked one already.
            let turns = if waits_for_lower(tally, latest) {
                self.own_status(other, &report).turns
            } else {
                self.status(other, &report)?.turns
            };
            if !turns.is_empty() {
                let inherited = turns.into_iter().map(|turn| turn.inherited_from(id));
                status.turns.extend(inherited);
                break;
            }
        }
        Ok(status)
    }

    fn own_status(&self, proposal: &Proposal, report: &ProposalReport) -> Status {
        let tally = &self.session.loaded.tally;
        let mut facts = self.change_facts(proposal, report);
        // Most proposals of a long ledger have ended, and depend on nothing that runs here.
        if matches!(
            facts.state,
            ProposalState::Landed | ProposalState::Withdrawn
        ) {
            return status_of(tally, proposal, report, &facts, &MachineFacts::default());
        }
        let status = status_of(tally, proposal, report, &facts, self.machine());
        // Looking for an agent reads a file for each branch, and few changes need one.
        if status.needs_revision_now() {
            facts.agent = self.agent_of(proposal);
        }
        if facts.agent != AgentState::Unknown {
            return status_of(tally, proposal, report, &facts, self.machine());
        }
        status
    }

    fn machine(&self) -> &MachineFacts {
        self.machine.get_or_init(|| machine_facts(self.session))
    }

    fn change_facts(&self, proposal: &Proposal, report: &ProposalReport) -> ChangeFacts {
        let session = self.session;
        let tally = &session.loaded.tally;
        let id = proposal.id;
        let mut facts = ChangeFacts::of(session.proposal_state(id, report.state, &self.refs));
        match facts.state {
            ProposalState::Landed => return facts,
            ProposalState::Withdrawn | ProposalState::Contained => {
                facts.successor = session.successor(id).map(|new| session.change_id(new));
                return facts;
            }
            _ if proposal.is_for_forge() => self.add_forge_facts(&mut facts, proposal),
            ProposalState::Approved | ProposalState::Queued => {}
            ProposalState::Decided => {
                if let Some(change) = tally.ref_change(id) {
                    let decided = tally.proposal(tally.current_version(id));
                    facts.route = Some(self.refs.route(decided.unwrap_or(proposal)));
                    facts.may_land = may_move(session, &change.name);
                }
            }
            ProposalState::Open | ProposalState::Stacked => {
                facts.obstacle = obstacle_below(session, id, &self.refs);
                if missing_approvers(report).contains(&proposal.author) {
                    facts.others_work = withheld_because_of(session, id);
                }
                // Only an approver's review waits for that renewal.
                facts.awaits_renewal = report.state != State::Open
                    && has_approvers(tally)
                    && renewing_tester(session, id).is_some();
                facts.is_unreadable = !holds_first_versions(tally)
                    && tally.slot_for_renewal(id).is_some()
                    && !has_commit_of(session, id);
            }
            ProposalState::Rejected | ProposalState::Stale | ProposalState::Superseded => {
                facts.successor = repetition(session, proposal);
                facts.not_renewable = why_not_renewed(session, id, self.refs.value(proposal));
            }
        }
        facts
    }

    fn add_forge_facts(&self, facts: &mut ChangeFacts, proposal: &Proposal) {
        // Only the author of a local change repeats it, or resolves its conflict in this clone.
        if local_author(&self.session.loaded.tally, proposal).is_none() {
            return;
        }
        if facts.state == ProposalState::Stale {
            facts.successor = repetition(self.session, proposal);
        } else {
            facts.conflicts_on_forge = conflicts_with_branch(self.session, proposal.id);
        }
    }

    fn agent_of(&self, proposal: &Proposal) -> AgentState {
        let session = self.session;
        let charter = session.loaded.charter();
        let author = charter.and_then(|charter| charter.member(&proposal.author));
        if self.machine().people.is_empty()
            || author.is_none_or(|author| author.kind == MemberKind::Human)
        {
            return AgentState::Unknown;
        }
        let attendance = self.attendance.get_or_init(|| Attendance::read(session));
        attendance.agent_of(session, session.change_id(proposal.id))
    }
}

/// Settings that cannot be read count as absent here, because the commands that need them say why.
fn machine_facts(session: &Session) -> MachineFacts {
    let mut watchers = BTreeMap::new();
    for member in session
        .loaded
        .charter()
        .iter()
        .flat_map(|own| own.members())
    {
        watchers.extend(watcher_of(session, member).map(|own| (member.name.clone(), own)));
    }
    let mut facts = MachineFacts {
        people: people_here(session).unwrap_or_default(),
        watchers,
        has_panel: session.is_author_of_panel(),
        conflict_queue: known_queue(&session.repo),
        blocked_landings: blocked_landings(&session.repo),
        ..MachineFacts::default()
    };
    let mut all_models = session.loaded.charter().map(models).unwrap_or_default();
    // Finding the pauses reads whole lanes.
    if !all_models.is_empty() {
        facts.paused_models = session.paused_reviewers();
        all_models.retain(|model| is_watching(&session.repo, model, Mark::Reviews));
        facts.running_models.extend(all_models.into_iter().cloned());
    }
    facts
}

/// Returns `None` if this clone has nothing to do with the member's watcher.
fn watcher_of(session: &Session, member: &Member) -> Option<Watcher> {
    let repo = &session.repo;
    let name = &member.name;
    let has_run = has_watched(repo, name);
    let belongs_here = member.vote && has_key_here(session, name);
    if !has_run && !belongs_here && WatcherTests::read(repo, name).is_none() {
        return None;
    }
    let is_alive = has_run && is_watching(repo, name, Mark::Runs);
    let is_sound = is_alive && !is_failing(repo, name);
    Some(Watcher {
        is_stopped: belongs_here && !is_alive,
        has_run,
        syncs: is_sound && is_watching(repo, name, Mark::Exchanges),
        lands: is_sound && is_watching(repo, name, Mark::Lands),
        tests: is_alive && is_watching(repo, name, Mark::Checks),
        takes_unapproved: tests_unapproved_here(repo, name),
        refuses_unapproved: watcher_refuses(repo, name, false, false),
        refuses_without_quorum: watcher_refuses(repo, name, true, false),
        given_up: GivenUp::read(repo, name),
    })
}

/// Returns whether the user of this clone may land. Where a landing account lands, the host refuses
/// everybody else. A panel elsewhere lands behind its own gate.
pub(crate) fn may_land(session: &Session) -> bool {
    // If the setting cannot be read, a landing is tried, and the host has the last word.
    !session.repo.is_on(LANDING_ACCOUNT_KEY).unwrap_or(false) && !session.has_panel_elsewhere()
}

/// Returns whether that user may land on this ref, as far as its host has said.
fn may_move(session: &Session, name: &RefName) -> bool {
    if !may_land(session) {
        return false;
    }
    // If the remote or the ref cannot be read, `land` reports the cause.
    if let Ok(Some(remote)) = usual_remote(&session.repo)
        && let Ok(value) = session.ref_value(name.as_str())
    {
        return !HostAnswers::of(session, &remote).is_reserved(name, value);
    }
    true
}

/// Returns whether a change does not merge onto its branch. Commits that are not here count as
/// free of conflicts.
fn conflicts_with_branch(session: &Session, id: EntryId) -> bool {
    let tally = &session.loaded.tally;
    let Some(change) = tally.ref_change(id) else {
        return false;
    };
    let Ok(Some(value)) = session.ref_value(change.name.as_str()) else {
        return false;
    };
    let objects = session.loaded.objects();
    // Once the branch has the change, later commits may edit its lines.
    change.from != Some(value)
        && !tally.are_from_more_than_f(tally.receipts_for(id))
        && (matches!(
            merged_onto(objects, change, value),
            Ok(MergedOnto::Conflict(_))
        ) || matches!(needs_merge_by_author(objects, change, value), Ok(true)))
}
