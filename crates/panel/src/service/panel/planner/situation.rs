//! What the planner knows of the world, as plain data.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU8;
use std::time::Duration;

use git_quorum_core::charter::{Charter, MemberName, RefName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_team::changes::discussion::finding_state::TrackedFinding;
use git_quorum_team::changes::hazards::guards::Hazard;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::status::{ProposalState, Status};

use crate::reviewer::reading::Reading;
use crate::service::forge::requests::LiveProposal;
use crate::service::state::memory::Rejection;

/// What the settings of a panel say about its members.
#[derive(Debug, Clone)]
pub(crate) struct Roster {
    pub reviewers: BTreeSet<MemberName>,
    /// The reviewers that have a stand-in.
    pub with_stand_in: BTreeSet<MemberName>,
    pub hears_disputes: bool,
    /// Whether the reviewers are the models of a team, whose other members test, approve and land.
    pub reads_first: bool,
    /// The members that can run the command of a check.
    pub testers: BTreeMap<MemberName, Tester>,
    /// The tester of the main branch.
    pub main_tester: Option<MemberName>,
    /// The member that proposes the merges of commits from the forge.
    pub mirror: Option<MemberName>,
    /// How many runs of reviewers the changes of one author get in a day.
    pub reviews_per_day: u32,
    /// After how long without a reviewer's result a quorum is enough.
    pub wait_for_reviewer: Duration,
}

impl Roster {
    pub(crate) fn has_member(&self, name: &MemberName) -> bool {
        self.reviewers.contains(name) || self.testers.contains_key(name)
    }

    pub(crate) fn is_mirror(&self, name: &MemberName) -> bool {
        self.mirror.as_ref() == Some(name)
    }

    /// Returns whether a change waits for members outside the panel alone.
    pub(crate) fn leaves_to_outsiders(&self, status: &Status) -> bool {
        let awaited = status.awaited_members();
        !awaited.is_empty() && !awaited.iter().any(|it| self.has_member(it))
    }
}

/// A member that can run the command of a check.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Tester {
    /// Whether it is a reviewer, which runs a check only after the testers have reported.
    pub is_reviewer: bool,
    /// Whether it may run code that nobody has read.
    pub runs_early: bool,
    /// Whether its passes on the main branch fill a lasting cache.
    pub fills_cache: bool,
    /// It starts no job of a check while so many run. `None` for no limit.
    pub parallel: Option<NonZeroU8>,
}

/// How the commands of a tester run.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TestEnvironment {
    pub is_confined: bool,
    /// Whether the confinement also blocks the sockets of this machine.
    pub blocks_sockets: bool,
    /// Whether commands get variables or files that could be secrets.
    pub has_secrets: bool,
    pub has_fixed_directories: bool,
    pub parallel: Option<NonZeroU8>,
}

impl Tester {
    pub(crate) fn new(environment: TestEnvironment, is_reviewer: bool) -> Self {
        Self {
            is_reviewer,
            runs_early: environment.is_confined
                && environment.blocks_sockets
                && !environment.has_secrets,
            fills_cache: environment.is_confined || environment.has_fixed_directories,
            parallel: environment.parallel,
        }
    }
}

/// The ledger, the panel's memory and the time, at one moment.
pub(crate) struct Situation<'a> {
    pub tally: &'a Tally,
    /// The charter in force.
    pub charter: &'a Charter,
    /// The open changes that match their objects, the oldest first.
    pub changes: Vec<OpenChange>,
    /// The proposals with a quorum whose files are what members judged.
    pub safe_to_check: BTreeSet<EntryId>,
    /// The forge proposals that may be reviewed and checked, also those that are decided.
    pub live: BTreeMap<EntryId, LiveProposal>,
    pub main: Option<MainBranch>,
    /// The reviewers that the owner has paused.
    pub paused: BTreeSet<MemberName>,
    /// The changes that only a conflict with their branch stops.
    pub conflicting: BTreeSet<EntryId>,
    /// How long ago somebody last waited or polled for each change.
    pub last_seen: BTreeMap<EntryId, Duration>,
    /// The last rejections, the newest first.
    pub rejections: Vec<&'a Rejection>,
    /// Milliseconds since 1970.
    pub now: i64,
    /// For how long the panel has run. The time that a machine sleeps does not count.
    pub uptime: Duration,
}

/// Returns whose daily limit the reviews of a change count for. One member proposes all pull
/// requests, so each account on the forge has a limit of its own.
pub(crate) fn budget_holder(tally: &Tally, change: EntryId, author: &MemberName) -> MemberName {
    let request = tally.named_request(change);
    let name = request.and_then(|it| format!("account-{}", it.account).parse().ok());
    name.unwrap_or_else(|| author.clone())
}

/// Returns whether the forge has merged the same change before. It may have been reverted for a
/// reason that its reviewers did not know. A faulty voter's receipt alone shows no merge.
pub(crate) fn was_merged_before(tally: &Tally, id: EntryId) -> bool {
    let same = tally.forge_proposals_of_same_change(id).into_iter();
    same.filter(|other| *other != id).any(|other| {
        tally.is_follow_up(other) || tally.are_from_more_than_f(tally.receipts_for(other))
    })
}

/// A proposal that can still be decided.
pub(crate) struct OpenChange {
    /// Its first version.
    pub id: EntryId,
    /// Its latest version.
    pub version: EntryId,
    pub author: MemberName,
    pub state: ProposalState,
    pub blocker: Option<Blocker>,
    /// What it is, if only a person may judge that.
    pub kind_for_person: Option<&'static str>,
    /// The first of the paths that it changes.
    pub paths: BTreeSet<String>,
    /// What it does, whatever its base and its white space.
    pub fingerprint: Option<Digest>,
    /// A change with that fingerprint which the owner does not want.
    pub repeats: Option<EntryId>,
    pub guard: Guard,
    /// The models of a team that should read it now.
    pub due_models: Vec<MemberName>,
    /// Whether it waits for members outside the panel alone.
    pub needs_outsider: bool,
    /// The remembered verdicts on its content.
    pub verdicts: BTreeMap<MemberName, Reading>,
    /// The labels of its files that are exempt from review now. `None` if no verdict depends on that.
    pub exempt_files: Option<BTreeSet<String>>,
    /// The findings of earlier versions that only a person can end.
    pub kept_findings: Vec<TrackedFinding>,
    /// How many runs of reviewers the changes of its author have had today.
    pub runs_of_author: u32,
}

impl OpenChange {
    /// Returns whether an approval is void, because it skipped a file that is no longer exempt.
    pub(crate) fn has_lost_exemption(&self, reading: &Reading) -> bool {
        let Some(exempt) = &self.exempt_files else {
            return false;
        };
        !reading.rejects() && reading.exempt_files().any(|it| !exempt.contains(it))
    }
}

/// Whether a change would break other clones.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Guard {
    Clear,
    /// That is not known yet, as while the address of a submodule has not answered.
    Unknown,
    Held(Hazard),
}

/// `main` or `master`, or else the first protected branch.
#[derive(Debug, Clone)]
pub(crate) struct MainBranch {
    pub name: RefName,
    pub commit: Oid,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unread_code_runs_only_in_a_confinement_without_sockets_and_secrets() {
        for (is_confined, blocks_sockets, has_secrets, runs_early) in [
            (true, true, false, true),
            (false, true, false, false),
            (true, false, false, false),
            (true, true, true, false),
        ] {
            let environment = TestEnvironment {
                is_confined,
                blocks_sockets,
                has_secrets,
                has_fixed_directories: false,
                parallel: None,
            };
            let tester = Tester::new(environment, false);
            assert_eq!(tester.runs_early, runs_early, "{environment:?}");
        }
    }
}
