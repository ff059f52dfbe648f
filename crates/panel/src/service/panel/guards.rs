//! Looks for hazards in open changes (`ledger-spec/duties.md`, "Guards"), and asks the addresses of
//! submodules whether their commits were pushed.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::backoff::Backoff;
use git_quorum_repository::repo::{Login, Repo, SubmodulePointer, submodule_url};
use git_quorum_team::changes::hazards::binaries::BinaryGuard;
use git_quorum_team::changes::hazards::guards::{Hazard, HazardKind, inspect};
use git_quorum_team::runtime::jobs::{Alarm, Job};
use git_quorum_team::session::Session;
use git_quorum_team::{Error, Result};

use super::planner::{Guard, OpenChange};
use crate::service::forge::{GitLogin, MirrorSettings};

/// How long the address of a submodule may take to serve one commit.
const FETCH_LIMIT: Duration = Duration::from_secs(60);

/// The first and the longest pause before a submodule is asked again.
const BACKOFF: (Duration, Duration) = (Duration::from_secs(5), Duration::from_secs(600));

/// How many changes have their submodules asked at once.
const MOST_JOBS: usize = 4;

/// What is known about the hazards of each open change.
pub(super) struct Guards {
    mirror: Option<MirrorSettings>,
    binaries: BinaryGuard,
    changes: BTreeMap<EntryId, Watch>,
}

struct Watch {
    guard: Guard,
    /// What is still to be confirmed. Empty if `guard` is final.
    questions: Vec<Question>,
    job: Option<Job<Option<Hazard>>>,
    backoff: Backoff,
}

/// Whether an address serves the commit of a submodule.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Question {
    path: String,
    url: String,
    commit: Oid,
}

impl Guards {
    pub(crate) fn new(mirror: Option<MirrorSettings>, guards_binaries: bool) -> Self {
        Self {
            mirror,
            binaries: BinaryGuard {
                holds_all: guards_binaries,
            },
            changes: BTreeMap::new(),
        }
    }

    /// Sets the guard of each change, and starts the fetches that are due. A change that cannot be
    /// inspected waits, and its error is added to `errors`.
    pub(crate) fn advance(
        &mut self,
        session: &Session,
        changes: &mut [OpenChange],
        (alarm, now): (&Alarm, i64),
        errors: &mut Vec<Error>,
    ) {
        for watch in self.changes.values_mut() {
            errors.extend(watch.collect(now).err());
        }
        // Dropping a job would wait for its fetch.
        self.changes
            .retain(|id, watch| watch.job.is_some() || changes.iter().any(|it| it.id == *id));
        for change in changes {
            change.guard = self
                .guard_of(session, change, (alarm, now))
                .unwrap_or_else(|error| {
                    errors.push(error);
                    Guard::Unknown
                });
        }
    }

    /// Returns when a submodule is asked again. `None` if none is, or if the end of a job comes first.
    pub(crate) fn pause(&self, now: i64) -> Option<Duration> {
        if !self.has_room() {
            return None;
        }
        let watches = self.changes.values();
        let resting = watches.filter(|it| it.job.is_none() && !it.questions.is_empty());
        resting.map(|it| it.backoff.left(now)).min()
    }

    fn has_room(&self) -> bool {
        self.changes.values().filter(|it| it.job.is_some()).count() < MOST_JOBS
    }

    fn guard_of(
        &mut self,
        session: &Session,
        change: &OpenChange,
        (alarm, now): (&Alarm, i64),
    ) -> Result<Guard> {
        let mut watch = match self.changes.remove(&change.id) {
            Some(known) => known,
            None => self.first_look(session, change)?,
        };
        let is_due = !watch.questions.is_empty() && watch.backoff.left(now).is_zero();
        if is_due && watch.job.is_none() && self.has_room() {
            let repo = session.repo.clone();
            let mirror = self.mirror.clone();
            let questions = watch.questions.clone();
            watch.job = Some(Job::start_with_alarm(alarm.clone(), move |stop| {
                ask(&repo, mirror.as_ref(), &questions, stop)
            }));
        }
        let guard = watch.guard.clone();
        self.changes.insert(change.id, watch);
        Ok(guard)
    }

    fn first_look(&self, session: &Session, open: &OpenChange) -> Result<Watch> {
        let tally = &session.loaded.tally;
        let objects = session.loaded.objects();
        // Commits that the forge has already reach other clones, whatever the panel does.
        let is_on_forge = match &self.mirror {
            Some(_) if tally.is_for_forge(open.id) => tally.is_follow_up(open.id),
            Some(mirror) => open.author == mirror.member,
            None => false,
        };
        let Some(change) = tally.ref_change(open.id) else {
            return Ok(Watch::settled(Guard::Clear));
        };
        let Some(to) = change.to else {
            return Ok(Watch::settled(Guard::Clear));
        };
        if is_on_forge || change.is_batch() {
            return Ok(Watch::settled(Guard::Clear));
        }
        let inspection = inspect(objects, change.from, to)?;
        if let Some(hazard) = inspection.hazards.into_iter().next() {
            return Ok(Watch::settled(Guard::Held(hazard)));
        }
        let pointers = inspection.submodules;
        // An author chooses `from`, so attributes and addresses come from the branch itself.
        let branch = session.ref_value(change.name.as_str())?;
        if let Some(hazard) = self.binaries.inspect(objects, (change.from, to), branch)? {
            return Ok(Watch::settled(Guard::Held(hazard)));
        }
        if pointers.is_empty() {
            return Ok(Watch::settled(Guard::Clear));
        }
        let landed = objects.submodule_addresses(branch)?;
        let project = self.mirror.as_ref().map(|it| it.url.as_str());
        Ok(match questions(pointers, &landed, project) {
            Ok(questions) => Watch {
                questions,
                ..Watch::settled(Guard::Unknown)
            },
            Err(hazard) => Watch::settled(Guard::Held(hazard)),
        })
    }
}

impl Watch {
    fn settled(guard: Guard) -> Self {
        Self {
            guard,
            questions: Vec::new(),
            job: None,
            backoff: Backoff::default(),
        }
    }

    /// Takes the result of its job, if that has ended.
    fn collect(&mut self, now: i64) -> Result<()> {
        let Some(result) = self.job.as_mut().and_then(Job::take) else {
            return Ok(());
        };
        self.job = None;
        self.backoff.fail(now, BACKOFF.0, BACKOFF.1);
        match result? {
            Some(hazard) => self.guard = Guard::Held(hazard),
            None => *self = Self::settled(Guard::Clear),
        }
        Ok(())
    }
}

/// Returns what to ask about submodules. Fails if that would contact an address that is not among
/// the `landed` ones.
fn questions(
    pointers: Vec<SubmodulePointer>,
    landed: &BTreeMap<String, String>,
    project: Option<&str>,
) -> std::result::Result<Vec<Question>, Hazard> {
    let mut questions = Vec::new();
    for pointer in pointers {
        let path = pointer.path;
        let mut known = landed.values();
        let Some(address) = known.find(|it| Some(*it) == pointer.address.as_ref()) else {
            return Err(HazardKind::NewAddress.at(&path));
        };
        let Some(url) = submodule_url(address, project) else {
            return Err(HazardKind::Unreachable.at(&path));
        };
        let commit = pointer.commit;
        questions.push(Question { path, url, commit });
    }
    Ok(questions)
}

/// Returns the hazard of the first submodule that does not serve its commit.
fn ask(
    repo: &Repo,
    mirror: Option<&MirrorSettings>,
    questions: &[Question],
    stop: &AtomicBool,
) -> Result<Option<Hazard>> {
    // A token goes only to the host of the forge.
    let login = match mirror {
        Some(mirror) => GitLogin::new(repo, &mirror.url, mirror.login())?,
        None => GitLogin::new(repo, "", Login::OfUser)?,
    };
    for Question { path, url, commit } in questions {
        if stop.load(Ordering::Relaxed) {
            return Ok(Some(HazardKind::Unreachable.at(path)));
        }
        let served = login.run(|repo| {
            let limited = repo.with_deadline(Instant::now() + FETCH_LIMIT);
            Ok(limited.serves_commit(url, *commit)?)
        });
        match served.and_then(|it| it.map_err(Error::from)) {
            Ok(true) => {}
            Ok(false) => return Ok(Some(HazardKind::Unpushed.at(path))),
            Err(error) => {
                tracing::warn!(%error, "a submodule did not answer");
                return Ok(Some(HazardKind::Unreachable.at(path)));
            }
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_address_that_has_landed_is_asked() {
        let commit = Oid::new([1; 20]);
        let landed = BTreeMap::from([("old".to_owned(), "../lib".to_owned())]);
        let pointer = |address: &str| SubmodulePointer {
            path: "moved".to_owned(),
            commit,
            address: Some(address.to_owned()),
        };
        let asked = questions(vec![pointer("../lib")], &landed, Some("/srv/app")).unwrap();
        assert_eq!(asked[0].url, "/srv/lib");
        let both = vec![pointer("../lib"), pointer("../other")];
        let refused = questions(both, &landed, Some("/srv/app"));
        assert_eq!(refused, Err(HazardKind::NewAddress.at("moved")));
    }
}
