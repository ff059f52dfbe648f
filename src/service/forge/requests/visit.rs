//! One visit to the forge: it writes, reads the requests, and only then fetches the branch.
//!
//! The signed tips and revocations rely on that order. A visit runs in a thread of its own, so a
//! silent forge delays no review.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use git_quorum_forge::{Error, Forge};

use super::actions::Writes;
use super::reader::{Poll, Reader};
use super::reconciler::Action;
use super::settings::RequestSettings;
use super::view::{Intent, OWN_BRANCH};
use crate::charter::RefName;
use crate::id::Oid;
use crate::service::forge::{ForgeRemote, ForgeResult, MirrorCondition, Publication};

/// How often a visit reads the requests again because the branch has moved meanwhile.
const REREADS: usize = 3;

/// What a visit does.
pub(super) struct Visit {
    pub forge: Arc<dyn Forge>,
    pub remote: ForgeRemote,
    pub settings: RequestSettings,
    pub branch: RefName,
    pub actions: Vec<Action>,
    pub intents: BTreeSet<Intent>,
    /// The requests and commits that the reconciler has asked for.
    pub requests: BTreeSet<u64>,
    pub commits: BTreeSet<Oid>,
    /// What the forge should have of the ledger. `None` if it is too early for a push.
    pub publication: Option<Publication>,
    /// Milliseconds since 1970.
    pub now: i64,
}

/// What came of a visit.
pub(super) struct VisitReport {
    pub reader: Reader,
    /// The actions that were tried, each with its failure.
    pub attempts: Vec<(Action, Option<String>)>,
    /// Why the API could not be used. `None` if it could.
    pub outage: Option<Error>,
    /// The other failures.
    pub errors: Vec<String>,
    /// Whether the forge still lacks a part of the publication. `None` if the visit had none.
    pub is_unpublished: Option<bool>,
    /// Whether the visit has pushed, or has failed to publish.
    pub has_pushed: bool,
}

impl Visit {
    /// Runs the visit. Writes nothing more once `stop` is set.
    pub fn run(self, mut reader: Reader, stop: &AtomicBool) -> VisitReport {
        reader.forget_closed(&self.requests);
        let mut report = VisitReport {
            reader,
            attempts: Vec::new(),
            outage: None,
            errors: Vec::new(),
            is_unpublished: self.publication.as_ref().map(|it| !it.is_empty()),
            has_pushed: self.actions.iter().any(Action::pushes),
        };
        self.write(&mut report, stop);
        let listed = self.read(&mut report);
        let view = &mut report.reader.view;
        view.is_current = report.outage.is_none();
        view.prepared = self.intents.clone();
        match listed {
            Ok(listed) if !stop.load(Ordering::Relaxed) => self.publish(&listed, &mut report),
            Ok(_) => {}
            Err(condition) => {
                view.value = None;
                report
                    .errors
                    .push(git_failure("fetch from the forge", &condition));
            }
        }
        report
    }

    fn poll(&self) -> Poll<'_> {
        Poll {
            forge: &*self.forge,
            settings: &self.settings,
            branch: self.branch.short(),
            requests: &self.requests,
            commits: &self.commits,
            now: self.now,
        }
    }

    fn write(&self, report: &mut VisitReport, stop: &AtomicBool) {
        let poll = self.poll();
        let mut writes = Writes::new(&poll, &mut report.reader);
        for action in &self.actions {
            if stop.load(Ordering::Relaxed) || writes.must_wait(action) {
                continue;
            }
            let mut failure = match self.push_for(action) {
                Ok(()) => None,
                // That was no attempt. The action is due again after the push interval.
                Err(MirrorCondition::Pending) => continue,
                Err(condition) => Some(git_failure(&action.describe(), &condition)),
            };
            if failure.is_none()
                && let Err(error) = writes.perform(action)
            {
                failure = Some(format!("Cannot {}: {error}.", action.describe()));
                if error.stops_all_calls() {
                    report.outage = Some(error);
                    report.attempts.push((action.clone(), None));
                    return;
                }
            }
            report.attempts.push((action.clone(), failure));
        }
    }

    /// Pushes the branch that an action needs.
    fn push_for(&self, action: &Action) -> ForgeResult<()> {
        let Action::Open(commit, request) = action else {
            return Ok(());
        };
        match format!("refs/heads/{}", request.branch).parse::<RefName>() {
            Ok(branch) => self.remote.create_branch(&branch, *commit),
            Err(error) => Err(MirrorCondition::Failed {
                words: error.to_string(),
            }),
        }
    }

    /// Reads the requests, and then fetches. Returns the refs that the forge has.
    fn read(&self, report: &mut VisitReport) -> ForgeResult<BTreeMap<String, Oid>> {
        let poll = self.poll();
        let own_branches = format!("refs/heads/{OWN_BRANCH}");
        let mut listed = BTreeMap::new();
        // A request that was merged just before the fetch would look open, and revised.
        for _ in 0..REREADS {
            if report.outage.is_none() {
                report.outage = report.reader.poll(&poll, &mut report.errors).err();
            }
            listed = self
                .remote
                .list_with(&self.branch, &[&format!("{own_branches}*")])?;
            let value = listed.get(self.branch.as_str()).copied();
            let before = std::mem::replace(&mut report.reader.view.value, value);
            if before == value {
                break;
            }
        }
        let names = listed
            .keys()
            .filter_map(|name| name.strip_prefix(&own_branches));
        report.reader.view.own_branches = names.filter_map(|id| id.parse().ok()).collect();
        self.fetch(report)?;
        Ok(listed)
    }

    /// Fetches the branch and the heads that are not here. No ref gets them.
    fn fetch(&self, report: &mut VisitReport) -> ForgeResult<()> {
        let view = &report.reader.view;
        let Some(value) = view.value else {
            let words = format!("it has no branch {}", self.branch.short());
            return Err(MirrorCondition::Failed { words });
        };
        let objects = self.remote.repo.objects()?;
        if !objects.contains(value)? {
            self.remote.fetch(&self.branch)?;
        }
        let mut missing = Vec::new();
        for (number, seen) in &view.requests {
            // Anybody can open a request from a fork, and make it as large as she likes.
            let is_wanted =
                !seen.request.is_fork || seen.has_label() || self.requests.contains(number);
            if seen.is_open()
                && seen.request.target == self.branch.short()
                && is_wanted
                && !objects.contains(seen.head)?
            {
                missing.push(self.forge.head_ref(*number));
            }
        }
        for (name, condition) in self.remote.fetch_each(&missing) {
            let failure = git_failure(&format!("fetch {name}"), &condition);
            report.errors.push(failure);
        }
        Ok(())
    }

    fn publish(&self, listed: &BTreeMap<String, Oid>, report: &mut VisitReport) {
        let Some(publication) = &self.publication else {
            return;
        };
        let due = publication.updates(&self.remote, listed);
        report.has_pushed |= !due.as_ref().is_ok_and(Vec::is_empty);
        match due.and_then(|due| self.remote.push(&due)) {
            Ok(()) => report.is_unpublished = Some(false),
            // A member or the relay has just pushed. The next visit sees that.
            Err(MirrorCondition::Pending) => {}
            Err(condition) => report
                .errors
                .push(git_failure("publish the ledger", &condition)),
        }
    }
}

fn git_failure(what: &str, condition: &MirrorCondition) -> String {
    format!("Cannot {what}: {}", condition.words().unwrap_or_default())
}
