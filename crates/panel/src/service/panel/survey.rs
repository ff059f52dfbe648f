//! Reads what the planner needs from a clone and from the files of its panel.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::State;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_repository::repo::objects::patch::Pathspecs;
use git_quorum_team::changes::discussion::finding_state::TrackedFinding;
use git_quorum_team::changes::refs::renewable::{NotRenewable, why_not_renewed};
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::changes::standing::stopped::kind_for_person;
use git_quorum_team::runtime::jobs::is_safe_to_check;
use git_quorum_team::runtime::moment::Moment;
use git_quorum_team::session::Session;
use git_quorum_team::{Clock, Code, Error, Result};

use super::planner::{
    Guard, History, MainBranch, OpenChange, Roster, Situation, budget_holder,
    candidates_for_landing, kept_findings, order_changes, was_merged_before,
};
use super::repetition;
use crate::reviewer::prompt::review_key;
use crate::reviewer::reading::Reading;
use crate::reviewer::rules::{Exemptions, commit_with_rules};
use crate::service::forge::requests::LiveProposal;
use crate::service::state::memory::Memory;

/// How many paths of a change are remembered.
const PATHS: usize = 200;

/// What was read from objects about open proposals.
#[derive(Default)]
pub(super) struct Survey {
    /// The paths of the changes that match their objects.
    paths: BTreeMap<EntryId, BTreeSet<String>>,
    safe_to_check: BTreeSet<EntryId>,
    /// Those of open changes, and of the changes that the owner does not want.
    fingerprints: BTreeMap<EntryId, Option<Digest>>,
    kept_findings: BTreeMap<EntryId, Vec<TrackedFinding>>,
    /// The exempt files of changes, each with the commit whose rules say so.
    exempt_files: BTreeMap<EntryId, (Option<Oid>, BTreeSet<String>)>,
}

/// Where a survey reads.
pub(super) struct Sources<'a> {
    pub session: &'a Session,
    pub moment: &'a Moment,
    pub memory: &'a Memory,
    pub roster: &'a Roster,
    pub live: &'a BTreeMap<EntryId, LiveProposal>,
    /// How long ago somebody last waited or polled for each change.
    pub last_seen: BTreeMap<EntryId, Duration>,
    pub clock: &'a dyn Clock,
}

impl Survey {
    /// Returns the situation. An error that concerns one change leaves only that change out, and is
    /// added to `errors`.
    pub(crate) fn situation<'a>(
        &mut self,
        sources: &Sources<'a>,
        uptime: Duration,
        errors: &mut Vec<Error>,
    ) -> Result<Situation<'a>> {
        let (session, open) = (sources.session, &sources.moment.open);
        let (tally, now) = (&session.loaded.tally, sources.clock.now());
        self.forget_closed(open);
        let mut unwanted = BTreeSet::new();
        // In a team, she sees for herself what comes again.
        if !open.is_empty() && !sources.roster.reads_first {
            unwanted = repetition::unwanted(tally, session.charter()?.1);
            self.fingerprints
                .retain(|id, _| open.contains_key(id) || unwanted.contains(id));
        }
        let mut changes = Vec::new();
        for view in open.values() {
            let is_wanted = match sources.live.get(&view.id) {
                Some(live) => view.state.is_open() || live.is_verdict_owed,
                None => view.state.is_open() && !tally.is_for_forge(view.id),
            };
            if !is_wanted {
                continue;
            }
            match self.change(sources, view, &unwanted) {
                Ok(change) => changes.push(change),
                // A gate drops the commits of a version that has lost its slot. Its renewal brings
                // them again.
                Err(error)
                    if error.code == Code::Incomplete
                        && tally.state(view.id) != Some(State::Open) => {}
                Err(mut error) => {
                    error.message = format!("{}: {}", view.change_id.short(), error.message);
                    errors.push(error);
                }
            }
        }
        order_changes(tally, &mut changes);
        if !sources.roster.testers.is_empty() {
            self.find_safe_to_check(session, errors);
        }
        Ok(Situation {
            tally,
            charter: session.charter()?.1,
            changes,
            safe_to_check: self.safe_to_check.clone(),
            live: sources.live.clone(),
            main: main_branch(session)?,
            paused: session.paused_reviewers(),
            conflicting: conflicting(session, open)?,
            last_seen: sources.last_seen.clone(),
            rejections: sources.memory.rejections().collect(),
            now,
            uptime,
        })
    }

    fn forget_closed(&mut self, open: &BTreeMap<EntryId, ProposalView>) {
        self.exempt_files.retain(|id, _| open.contains_key(id));
        self.kept_findings.retain(|id, _| open.contains_key(id));
        self.paths.retain(|id, _| open.contains_key(id));
    }

    fn change(
        &mut self,
        sources: &Sources<'_>,
        view: &ProposalView,
        unwanted: &BTreeSet<EntryId>,
    ) -> Result<OpenChange> {
        let (session, memory, id) = (sources.session, sources.memory, view.change_id);
        if view.parts.is_empty() && !self.paths.contains_key(&id) {
            session.check_bound(id)?;
            self.paths.insert(id, paths_of(session, id)?);
        }
        let mut verdicts = BTreeMap::new();
        if let Some(content) = review_key(&session.loaded.tally, id) {
            for name in &sources.roster.reviewers {
                let reading = memory.record(content, name).reading()?;
                verdicts.extend(reading.map(|it| (name.clone(), it)));
            }
        }
        if was_merged_before(&session.loaded.tally, id) {
            verdicts.retain(|_, reading| reading.rejects());
        }
        let budget = budget_holder(&session.loaded.tally, id, &view.proposer);
        let fingerprint = self.fingerprint(session, id)?;
        let repeats = fingerprint.and_then(|it| self.last_with(it, session, unwanted));
        Ok(OpenChange {
            fingerprint,
            repeats,
            guard: Guard::Unknown,
            id,
            version: view.id,
            author: view.proposer.clone(),
            state: view.state,
            blocker: view.status.blocker(),
            kind_for_person: kind_for_person(session, view),
            paths: self.paths.get(&id).cloned().unwrap_or_default(),
            due_models: view.status.due_models.clone(),
            needs_outsider: sources.roster.leaves_to_outsiders(&view.status),
            exempt_files: self.exempt_files(session, id, &verdicts)?,
            verdicts,
            kept_findings: self.kept_findings(sources, id)?,
            runs_of_author: memory.runs_today(&budget, date(sources.clock)),
        })
    }

    /// Reading attributes starts Git, so this returns `None` until a verdict has skipped a file.
    fn exempt_files(
        &mut self,
        session: &Session,
        id: EntryId,
        verdicts: &BTreeMap<MemberName, Reading>,
    ) -> Result<Option<BTreeSet<String>>> {
        let known = self.exempt_files.get(&id);
        let has_skipped = verdicts
            .values()
            .any(|it| it.exempt_files().next().is_some());
        if known.is_none() && !has_skipped {
            return Ok(None);
        }
        let rules = commit_with_rules(session, id)?;
        if let Some((commit, labels)) = known
            && *commit == rules
        {
            return Ok(Some(labels.clone()));
        }
        let Some(change) = session.loaded.tally.ref_change(id) else {
            return Ok(None);
        };
        let patch = session
            .repo
            .patch(change.from, change.to, Pathspecs::default())?;
        let exemptions = Exemptions::of(session.loaded.objects(), rules, patch.files())?;
        let exempt = patch.files().iter().filter(|it| exemptions.cover(it));
        let labels = BTreeSet::from_iter(exempt.map(|it| it.label()));
        self.exempt_files.insert(id, (rules, labels.clone()));
        Ok(Some(labels))
    }

    fn kept_findings(&mut self, sources: &Sources<'_>, id: EntryId) -> Result<Vec<TrackedFinding>> {
        let session = sources.session;
        let tally = &session.loaded.tally;
        if tally.named_request(id).is_none() {
            return Ok(Vec::new());
        }
        if let Some(known) = self.kept_findings.get(&id) {
            return Ok(known.clone());
        }
        let rejections = Vec::from_iter(sources.memory.rejections());
        let work = (&paths_of(session, id)?, self.fingerprint(session, id)?);
        let history = History::of(tally, id, work, (&rejections, sources.clock.now()));
        let kept = kept_findings(tally, session.charter()?.1, &history, |old| {
            has_same_file(session, old, id)
        });
        self.kept_findings.insert(id, kept.clone());
        Ok(kept)
    }

    fn fingerprint(&mut self, session: &Session, id: EntryId) -> Result<Option<Digest>> {
        if let Some(known) = self.fingerprints.get(&id) {
            return Ok(*known);
        }
        let found = repetition::fingerprint(session, id)?;
        self.fingerprints.insert(id, found);
        Ok(found)
    }

    /// Returns the last of some changes that has a fingerprint.
    fn last_with(
        &mut self,
        wanted: Digest,
        session: &Session,
        changes: &BTreeSet<EntryId>,
    ) -> Option<EntryId> {
        // The commits of an old change may be gone. Then nothing can be compared.
        changes.iter().copied().rfind(|id| {
            self.fingerprint(session, *id)
                .is_ok_and(|it| it == Some(wanted))
        })
    }

    fn find_safe_to_check(&mut self, session: &Session, errors: &mut Vec<Error>) {
        let known = std::mem::take(&mut self.safe_to_check);
        for id in candidates_for_landing(&session.loaded.tally) {
            let is_safe = known.contains(&id)
                || is_safe_to_check(session, id).unwrap_or_else(|error| {
                    errors.push(error);
                    false
                });
            if is_safe {
                self.safe_to_check.insert(id);
            }
        }
    }
}

/// Returns whether a proposal has the content of a finding's file that its reviewer read. Returns
/// `None` if a commit cannot be read, as happens once a replaced proposal is pruned.
fn has_same_file(session: &Session, old: &TrackedFinding, id: EntryId) -> Option<bool> {
    let content_in = |proposal| {
        let commit = session.loaded.tally.ref_change(proposal)?.to?;
        let path = old.finding.file.as_bytes();
        let file = session.loaded.objects().entry_at(commit, path).ok()?;
        Some(file.map(|it| it.oid))
    };
    Some(content_in(old.change)? == content_in(id)?)
}

/// Returns the changes that only a conflict with their branch stops.
fn conflicting(
    session: &Session,
    open: &BTreeMap<EntryId, ProposalView>,
) -> Result<BTreeSet<EntryId>> {
    let mut found = BTreeSet::new();
    for proposal in session.loaded.tally.unsettled() {
        let id = proposal.id;
        let change = session.change_id(id);
        if !open.contains_key(&change)
            && session.loaded.current_version(id) == id
            && why_not_renewed(session, id, None) == Some(NotRenewable::Conflict)
            && session.view_without_rivals(id)?.status.needs_turn()
        {
            found.insert(change);
        }
    }
    Ok(found)
}

/// Returns `main` or `master`, or else the first protected branch.
pub(super) fn main_branch(session: &Session) -> Result<Option<MainBranch>> {
    let values = session.protected_values()?.into_iter();
    let branches = values.map(|(name, commit)| MainBranch { name, commit });
    Ok(branches
        .filter(|it| it.name.as_str().starts_with("refs/heads/"))
        .min_by_key(|it| !["main", "master"].contains(&it.name.short())))
}

/// Returns the time that new entries claim, in milliseconds. It decides on which day a run counts.
pub(super) fn date(clock: &dyn Clock) -> i64 {
    i64::try_from(clock.entry_time() * 1000).unwrap_or(i64::MAX)
}

/// Returns the first paths that a proposal changes.
pub(super) fn paths_of(session: &Session, id: EntryId) -> Result<BTreeSet<String>> {
    let Some(change) = session.loaded.tally.ref_change(id) else {
        return Ok(BTreeSet::new());
    };
    let objects = session.loaded.objects();
    let paths = objects.changed_paths(change.from, change.to)?;
    let first = paths.iter().take(PATHS);
    Ok(first.map(|it| String::from_utf8_lossy(it).into()).collect())
}
