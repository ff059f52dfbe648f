//! Which members each change waits for, and since when. The times are kept in a cache of this clone
//! and come from its own clock, because an entry can claim any time.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::id::EntryId;
use git_quorum_repository::store::charter_in_force;
use git_quorum_repository::time::rfc3339;
use git_quorum_repository::wording::{and_more, duration, with_and};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::blocker::Blocker;
use super::proposal::ProposalView;
use super::turn::{Actor, Duty};
use crate::changes::versions::open::can_go_on;
use crate::clock::Clock;
use crate::hints::START_WATCHER;
use crate::list::{Bounded, SHOWN};
use crate::note::Note;
use crate::session::Session;
use crate::session::watch_mark::{Mark, is_watching, running_watchers};
use crate::session::watch_report::is_failing;

/// After how many seconds a wait is worth a line, and a vote or a landing is overdue. A watcher polls
/// every ten seconds.
const OVERDUE: u64 = 60;

/// What a change waits for.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum OwedKind {
    /// A review.
    Review,
    /// A report on a check.
    Check,
    /// The author's answer to a rejection, a failed check or a conflict.
    Revision,
    /// A vote, which any sync of the member casts.
    Vote,
    /// A renewal, which a sync of the author makes.
    Renewal,
}

/// Everything of one kind that is pending from a member.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Owed {
    /// The member.
    pub member: MemberName,
    /// What is due.
    pub kind: OwedKind,
    /// The change that has waited longest.
    pub change_id: EntryId,
    /// When this clone first saw that change wait, in RFC 3339 form.
    pub since: String,
    /// How many seconds ago that was. JSON leaves it out, so that it changes only with the ledger.
    #[serde(skip)]
    pub seconds: u64,
    /// How many other changes wait for the same.
    pub others: usize,
}

/// What one change waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Work {
    Landing,
    #[serde(untagged)]
    Owed(OwedKind),
}

/// One action that a change is waiting on.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct PendingAction {
    /// `None` for a landing that any of several voters can do.
    member: Option<MemberName>,
    kind: Work,
    change_id: EntryId,
}

/// What this clone has seen of a pending action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Seen {
    /// When it first saw the action, in seconds since 1970.
    since: u64,
    /// Whether the remote still lacked the action when it was overdue.
    is_overdue: bool,
}

/// A row of the file: an action, its `since` and its `is_overdue`. Earlier releases lack the last.
#[derive(Serialize, Deserialize)]
struct Row(PendingAction, u64, #[serde(default)] bool);

/// How recent a caller's copy of the ledger is. A clone that has not synced cannot call anybody silent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Knowledge {
    JustSynced,
    /// It is only as recent as a watcher of this clone keeps it.
    Cached,
}

impl Knowledge {
    /// Returns what a caller knows after a sync, which may have failed or lacked a remote.
    pub fn after_sync(has_reached_remote: bool) -> Self {
        if has_reached_remote {
            Self::JustSynced
        } else {
            Self::Cached
        }
    }
}

/// Everything of one kind that changes wait for from one member.
#[derive(Debug, Clone)]
pub struct Wait {
    /// The action that has waited longest.
    first: PendingAction,
    seen: Seen,
    seconds: u64,
    others: usize,
}

/// What changes wait for, the longest wait first.
#[derive(Debug, Clone, Default)]
pub struct Waits(pub Vec<Wait>);

/// Says which watchers of this clone these changes wait for in vain. `None` if all of them run.
pub fn note_on_stopped_watchers<'a>(
    session: &Session,
    changes: impl IntoIterator<Item = &'a ProposalView>,
) -> Option<Note> {
    let mut members = BTreeSet::new();
    let mut subject = "A change";
    for change in changes {
        for turn in &change.status.turns {
            if turn.actor == Actor::StoppedWatcher {
                members.insert(&turn.member);
                if session.loaded.tally.is_reviewed(change.id) {
                    subject = "An approved change";
                }
            }
        }
    }
    if members.is_empty() {
        return None;
    }
    Some(Note::ToDo(format!(
        "{subject} is waiting, and no watcher runs for {} in this clone. To test, vote and land: \
         {START_WATCHER}",
        with_and(members)
    )))
}

/// Records what these proposals are waiting on, and returns it with the longest wait first.
pub fn record_owed<'a>(
    session: &Session,
    clock: &dyn Clock,
    proposals: impl IntoIterator<Item = &'a ProposalView>,
) -> Bounded<Owed> {
    Waits::record(session, clock, proposals, Knowledge::Cached).owed()
}

impl Waits {
    /// Records what these proposals are waiting on.
    pub fn record<'a>(
        session: &Session,
        clock: &dyn Clock,
        proposals: impl IntoIterator<Item = &'a ProposalView>,
        knowledge: Knowledge,
    ) -> Self {
        let tally = &session.loaded.tally;
        let before = read(session);
        let now = clock.entry_time();
        let is_recent = LazyCell::new(|| knowledge == Knowledge::JustSynced || is_watched(session));
        let mut listed = BTreeSet::new();
        let mut after = BTreeMap::new();
        for proposal in proposals {
            listed.insert(proposal.change_id);
            for action in actions(proposal, charter_in_force(tally)) {
                let old = before.get(&action);
                let since = old.map_or(now, |it| it.since.min(now));
                let is_overdue =
                    now - since >= OVERDUE && (old.is_some_and(|it| it.is_overdue) || *is_recent);
                after.insert(action, Seen { since, is_overdue });
            }
        }
        let waits = by_member(&after, now);

        // The caller may list only some of the open proposals.
        for (action, seen) in &before {
            let id = action.change_id;
            if !listed.contains(&id) && (can_go_on(tally, id) || is_unlanded(session, action)) {
                after.insert(action.clone(), *seen);
            }
        }
        if after != before {
            write(session, after);
        }
        Self(waits)
    }

    /// Returns the waits for members, without the landings.
    pub fn owed(&self) -> Bounded<Owed> {
        let mut all = Vec::new();
        for wait in &self.0 {
            if let (Some(member), Work::Owed(kind)) = (&wait.first.member, wait.first.kind) {
                all.push(Owed {
                    member: member.clone(),
                    kind,
                    change_id: wait.first.change_id,
                    since: rfc3339(wait.seen.since),
                    seconds: wait.seconds,
                    others: wait.others,
                });
            }
        }
        Bounded::first(all, SHOWN)
    }

    /// Iterates over what has waited for a voter's machine for a minute or more.
    pub fn for_voters<'a>(&'a self, session: &'a Session) -> impl Iterator<Item = &'a Wait> {
        let charter = charter_in_force(&session.loaded.tally);
        self.0.iter().filter(move |wait| {
            let member = wait.first.member.as_ref();
            wait.is_long()
                && !matches!(
                    wait.first.kind,
                    Work::Owed(OwedKind::Review | OwedKind::Revision)
                )
                && member.is_none_or(|it| charter.is_some_and(|charter| charter.votes(it)))
        })
    }

    /// Names the voters whose vote or landing is overdue. A test may take long, so it never counts. Where
    /// a voter's watcher runs in this clone, that watcher's own report says more.
    pub fn notes_on_silence(&self, session: &Session) -> Vec<Note> {
        let mut silent = BTreeSet::new();
        for wait in &self.0 {
            if wait.seen.is_overdue
                && matches!(wait.first.kind, Work::Landing | Work::Owed(OwedKind::Vote))
                && let Some(voter) = &wait.first.member
                && !is_watching(&session.repo, voter, Mark::Runs)
            {
                silent.insert(voter);
            }
        }
        Vec::from_iter(silent.into_iter().map(|voter| {
            Note::ToDo(format!(
                "{voter} is silent. On its machine, `git quorum status` says whether its watcher \
                 runs, and what fails."
            ))
        }))
    }

    /// Says what has waited for which voter and since when, who is silent, and what the watchers of
    /// this clone report. A panel has its health in place of the first two.
    pub fn notes(&self, session: &Session) -> Vec<Note> {
        if session.is_author_of_panel() || session.has_panel_elsewhere() {
            return session.notes_on_watchers();
        }
        let waits = self.for_voters(session).take(SHOWN);
        let mut notes = Vec::from_iter(waits.map(|it| Note::ToDo(it.to_string())));
        notes.extend(self.notes_on_silence(session));
        notes.extend(session.notes_on_watchers());
        notes
    }
}

impl Wait {
    /// Returns whether the wait is worth a line.
    pub fn is_long(&self) -> bool {
        self.seconds >= OVERDUE
    }

    /// Returns whom the changes wait for. `None` if any of several voters will do.
    pub fn member(&self) -> Option<&MemberName> {
        self.first.member.as_ref()
    }
}

impl fmt::Display for Wait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = match self.seconds {
            0..60 => "under 1 min".to_owned(),
            60..120 => "1 min".to_owned(),
            seconds => duration(seconds),
        };
        let changes = self.first.change_id.short() + &and_more(self.others);
        let since = rfc3339(self.seen.since);
        let Some(member) = self.member() else {
            return write!(
                f,
                "waiting {time} for a watcher to land {changes}, since {since}"
            );
        };
        // Members do the first two by hand. An agent must not take the others for its own tasks.
        let what = match self.first.kind {
            Work::Owed(OwedKind::Review) => {
                return write!(f, "{member}: review due for {time} ({changes})");
            }
            Work::Owed(OwedKind::Revision) => {
                return write!(f, "{member}: revision due for {time} ({changes})");
            }
            Work::Owed(OwedKind::Check) => "run the checks of",
            Work::Owed(OwedKind::Vote) => "vote on",
            Work::Owed(OwedKind::Renewal) => "renew",
            Work::Landing => "land",
        };
        write!(
            f,
            "{member}: waiting {time} for its watcher to {what} {changes}, since {since}"
        )
    }
}

fn actions(proposal: &ProposalView, charter: Option<&Charter>) -> Vec<PendingAction> {
    let change_id = proposal.change_id;
    let mut actions = Vec::new();
    for turn in &proposal.status.turns {
        // The batch or the lower change has that wait, and a panel has its health.
        if turn.via.is_some() || turn.actor == Actor::Other {
            continue;
        }
        let kind = match turn.duty {
            Duty::Review => OwedKind::Review,
            Duty::Check { .. } => OwedKind::Check,
            Duty::Revise | Duty::ProposeAgain => OwedKind::Revision,
            Duty::Vote => OwedKind::Vote,
            Duty::Renew => OwedKind::Renewal,
            Duty::Land | Duty::Waive(_) | Duty::Unblock(_) => continue,
        };
        actions.push(PendingAction {
            member: Some(turn.member.clone()),
            kind: Work::Owed(kind),
            change_id,
        });
    }
    if proposal.status.blocker() == Some(Blocker::Landing) {
        let sole_voter = match charter {
            Some(charter) if charter.threshold().n == 1 => charter.voters().next(),
            _ => None,
        };
        actions.push(PendingAction {
            member: sole_voter.map(|it| it.name.clone()),
            kind: Work::Landing,
            change_id,
        });
    }
    actions
}

/// Returns whether a landing is still pending. If that cannot be read, its wait starts again.
fn is_unlanded(session: &Session, action: &PendingAction) -> bool {
    let view = || session.change_view(action.change_id);
    action.kind == Work::Landing
        && view().is_ok_and(|it| it.status.blocker() == Some(Blocker::Landing))
}

/// Returns whether a member's watcher keeps this clone up to date.
fn is_watched(session: &Session) -> bool {
    let mut members = running_watchers(&session.repo).into_iter().flatten();
    members.any(|member| !is_failing(&session.repo, &member))
}

fn by_member(actions: &BTreeMap<PendingAction, Seen>, now: u64) -> Vec<Wait> {
    let mut oldest_first = Vec::from_iter(actions);
    oldest_first.sort_by_key(|(_, seen)| seen.since);
    let mut all: Vec<Wait> = Vec::new();
    for (action, seen) in oldest_first {
        let same = all
            .iter_mut()
            .find(|it| it.first.member == action.member && it.first.kind == action.kind);
        match same {
            Some(wait) => wait.others += 1,
            None => all.push(Wait {
                first: action.clone(),
                seen: *seen,
                seconds: now.saturating_sub(seen.since),
                others: 0,
            }),
        }
    }
    all
}

fn path(session: &Session) -> PathBuf {
    session.repo.quorum_dir().join("owed.json")
}

/// The file is a cache. If it is missing or damaged, every wait starts now.
fn read(session: &Session) -> BTreeMap<PendingAction, Seen> {
    let stored = std::fs::read(path(session)).unwrap_or_default();
    let rows: Vec<Row> = serde_json::from_slice(&stored).unwrap_or_default();
    let entry = |Row(action, since, is_overdue)| (action, Seen { since, is_overdue });
    rows.into_iter().map(entry).collect()
}

/// In a repository that cannot be written, every wait starts now.
fn write(session: &Session, actions: BTreeMap<PendingAction, Seen>) {
    let row = |(action, seen): (_, Seen)| Row(action, seen.since, seen.is_overdue);
    if let Ok(bytes) = serde_json::to_vec(&Vec::from_iter(actions.into_iter().map(row))) {
        session.repo.write_cache(&path(session), &bytes);
    }
}
