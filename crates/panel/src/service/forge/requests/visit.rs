//! One visit in pull-request mode: it writes, reads the requests, and then fetches the branches.
//!
//! The signed tips and revocations rely on that order.

use std::collections::BTreeSet;
use std::time::Duration;

use git_quorum_core::charter::RefName;
use git_quorum_forge::Error as ApiError;
use git_quorum_team::{Code, Error, Result};

use super::actions::Writes;
use super::failures::{failed_call, outage};
use super::merge_reader::read_merges;
use super::reader::{Poll, Reader, Wanted};
use super::reconciler::Action;
use super::settings::RequestSettings;
use super::view::{Intent, OWN_BRANCH};
use crate::service::forge::condition::{ForgeResult, MirrorCondition};
use crate::service::forge::connection::{Connection, Listing};
use crate::service::forge::publication::Offer;
use crate::service::forge::publishing::Reception;
use crate::service::forge::remote::{LEDGERS, fetch_each, forward};
use crate::service::forge::schedule::Contact;

/// How often a visit reads the requests again because a branch has moved meanwhile.
const REREADS: usize = 3;

/// What a visit does.
pub(crate) struct RequestVisit {
    pub reader: Reader,
    pub settings: RequestSettings,
    pub branches: Vec<RefName>,
    pub actions: Vec<Action>,
    /// How long to wait after each action.
    pub write_pause: Duration,
    pub intents: BTreeSet<Intent>,
    pub wanted: Wanted,
    /// `None` if the visit does not publish the ledger.
    pub offer: Option<Offer>,
    /// Milliseconds since 1970.
    pub now: i64,
}

/// What came of a visit.
#[derive(Default)]
pub(crate) struct RequestReport {
    pub observed: Observed,
    pub contact: Contact,
    /// `None` if the visit has made no offer.
    pub reception: Option<Reception>,
    /// The refs on the forge before the ledger was pushed. `None` if the visit has failed earlier.
    pub listed: Option<Listing>,
}

/// What a visit has learnt about the requests.
#[derive(Default)]
pub(crate) struct Observed {
    pub reader: Reader,
    /// The actions that were tried, each with its failure.
    pub attempts: Vec<(Action, Option<Error>)>,
    /// The other failures.
    pub errors: Vec<Error>,
    /// Why the API could not be used. `None` if it could.
    outage: Option<ApiError>,
}

impl RequestVisit {
    pub(crate) fn run(mut self, forge: &dyn Connection) -> RequestReport {
        let mut report = RequestReport::default();
        let observed = &mut report.observed;
        observed.reader = std::mem::take(&mut self.reader);
        observed.reader.forget_closed(&self.wanted.requests);
        let listed = self.write_and_read(forge, observed);
        report.contact = Contact {
            has_failed: listed.is_err() || observed.outage.is_some(),
            has_pushed: self.actions.iter().any(Action::pushes),
            writes: observed.attempts.len(),
        };
        if let Some(outage) = &observed.outage
            && outage.refuses_login()
        {
            // The file may get a new token.
            forge.forget_token();
        }
        observed.errors.extend(observed.outage.as_ref().map(outage));
        observed.reader.view.is_current = observed.outage.is_none();
        observed.reader.view.prepared = self.intents;
        match listed {
            Err(error) => {
                observed.reader.view.values.clear();
                observed.errors.push(error);
            }
            Ok(listed) => {
                if let Some(offer) = &self.offer
                    && !forge.is_stopped()
                {
                    report.reception = Some(publish(forge, offer, &listed, &mut report.contact));
                }
                report.listed = Some(listed);
            }
        }
        report
    }

    /// Returns the refs that the forge has afterwards.
    fn write_and_read(&self, forge: &dyn Connection, observed: &mut Observed) -> Result<Listing> {
        let api = forge.api()?;
        let poll = Poll {
            forge: &*api,
            settings: &self.settings,
            branches: &self.branches,
            wanted: &self.wanted,
            now: self.now,
        };
        self.write(forge, &poll, observed);
        let listed = self.read(forge, &poll, observed).map_err(failed_fetch)?;
        for branch in self
            .branches
            .iter()
            .filter(|it| !listed.contains_key(it.as_str()))
        {
            if observed.reader.view.values.is_empty() {
                return Err(missing_branch(branch));
            }
            // A release branch that somebody has deleted must not stop the others.
            observed.errors.push(missing_branch(branch));
        }
        self.fetch(forge, &poll, observed).map_err(failed_fetch)?;
        if observed.outage.is_none() {
            read_merges(&mut observed.reader.view, &poll, &mut observed.errors);
        }
        Ok(listed)
    }

    fn write(&self, forge: &dyn Connection, poll: &Poll<'_>, observed: &mut Observed) {
        let mut writes = Writes::new(poll, &mut observed.reader);
        for action in &self.actions {
            if observed.outage.is_some() || forge.is_stopped() || writes.must_wait(action) {
                continue;
            }
            let mut failure = None;
            match push_branch_of(forge, action).map(|()| writes.perform(action)) {
                Ok(Ok(())) => {}
                Ok(Err(error)) => {
                    observed.outage = poll.probe_outage(&error);
                    if observed.outage.is_none() {
                        writes.note_failure(action, &error);
                        failure = Some(failed_call(&action.describe(), &error));
                    }
                }
                // That was no attempt. The action is due again after the push interval.
                Err(MirrorCondition::Pending) => continue,
                Err(condition) => failure = Some(condition.error(&action.describe())),
            }
            observed.attempts.push((action.clone(), failure));
            forge.sleep(self.write_pause);
        }
    }

    /// Reads the requests, and then lists the refs.
    fn read(
        &self,
        forge: &dyn Connection,
        poll: &Poll<'_>,
        observed: &mut Observed,
    ) -> ForgeResult<Listing> {
        let own_branches = format!("refs/heads/{OWN_BRANCH}");
        let all_own = format!("{own_branches}*");
        let mut patterns = Vec::from_iter(self.branches.iter().map(RefName::as_str));
        patterns.extend([LEDGERS, &all_own]);
        let mut listed = Listing::new();
        if self.wanted.rereads_ci {
            observed.reader.expire_ci(poll);
            observed
                .reader
                .expire_conversations(&self.wanted.awaited_posts);
        }
        // A request that was merged just before the fetch would look open, and revised.
        for _ in 0..REREADS {
            if observed.outage.is_none() {
                observed.outage = observed.reader.poll(poll, &mut observed.errors).err();
            }
            listed = forge.list(&patterns)?;
            let values = self
                .branches
                .iter()
                .filter_map(|it| Some((it.clone(), *listed.get(it.as_str())?)));
            let before = std::mem::replace(&mut observed.reader.view.values, values.collect());
            if before == observed.reader.view.values {
                break;
            }
        }
        let names = listed
            .keys()
            .filter_map(|name| name.strip_prefix(&own_branches));
        observed.reader.view.own_branches = names.filter_map(|id| id.parse().ok()).collect();
        Ok(listed)
    }

    /// Fetches the branches and the heads that are not here.
    fn fetch(
        &self,
        forge: &dyn Connection,
        poll: &Poll<'_>,
        observed: &mut Observed,
    ) -> ForgeResult<()> {
        let view = &observed.reader.view;
        let commits = forge.commits()?;
        for (branch, value) in &view.values {
            if !commits.has(*value)? {
                forge.fetch(&[branch.to_string()])?;
            }
        }
        let mut missing = Vec::new();
        for (number, seen) in &view.requests {
            // Anybody can open a request from a fork, and make it as large as she likes.
            let is_admitted = !seen.request.is_fork || seen.has_label();
            // The receipt of a rebase needs the head of a request that is no longer open.
            let is_wanted =
                (seen.is_open() && is_admitted) || self.wanted.requests.contains(number);
            if is_wanted && poll.covers(seen) && !commits.has(seen.head)? {
                missing.push(poll.forge.head_ref(*number));
            }
        }
        for (name, condition) in fetch_each(&missing, |names| forge.fetch(names)) {
            observed
                .errors
                .push(condition.error(&format!("fetch {name}")));
        }
        Ok(())
    }
}

fn missing_branch(branch: &RefName) -> Error {
    let message = format!(
        "Cannot fetch from the forge: it has no branch {}. Restore that branch, or let the owner \
         change what is protected: git quorum start -h",
        branch.short()
    );
    Error::new(Code::RemoteLacks, message)
}

fn failed_fetch(condition: MirrorCondition) -> Error {
    condition.error("fetch from the forge")
}

/// Pushes the branch that an action needs with its files of Git LFS, unless the forge has it.
fn push_branch_of(forge: &dyn Connection, action: &Action) -> ForgeResult<()> {
    let Action::Open(commit, request) = action else {
        return Ok(());
    };
    let name = format!("refs/heads/{}", request.branch);
    if forge.list(&[&name])?.contains_key(&name) {
        return Ok(());
    }
    let branch = name
        .parse::<RefName>()
        .map_err(|error| MirrorCondition::Failed {
            words: error.to_string(),
        })?;
    let parent = forge.commits()?.first_parent(*commit)?;
    forge.push_lfs_files(&branch, parent, *commit)?;
    forge.push(&[forward(&name, *commit)])
}

fn publish(
    forge: &dyn Connection,
    offer: &Offer,
    listed: &Listing,
    contact: &mut Contact,
) -> Reception {
    match forge.updates(offer, listed) {
        Ok(updates) if updates.refs.is_empty() => Reception::Complete,
        Ok(updates) => {
            contact.has_pushed = true;
            Reception::of_push(forge.push(&updates.refs), updates.proposals)
        }
        Err(condition) => Reception::Failed(condition),
    }
}
