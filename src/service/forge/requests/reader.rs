//! Keeps a [`ForgeView`] up to date with as few calls of the forge's API as possible.
//!
//! One call shows which requests have changed. A new status or run changes no request, so heads
//! are read again: at each poll while they wait for CI, and otherwise in turn.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_forge::ci::{self, Policy, Reports, Verdict};
use git_quorum_forge::{
    Account, Answer, Cursor, Error, Forge, Kind, Request, RequestState, Result,
};

use super::failures::failed_call;
use super::reconciler::reviewed_change;
use super::settings::{RequestSettings, STATUS};
use super::view::{Conversation, DISPUTE, ForgeView, LABEL, SeenCi, SeenRequest};
use crate::backoff::time_between;
use crate::client::{self, Code};
use crate::id::Oid;
use crate::quote;

/// How many merged requests a panel looks at when it starts. One of them may lack its follow-up.
const RECENT_MERGES: usize = 30;

/// How much of a failed job's log a report has, in bytes.
const LOG_BYTES: usize = 4000;

/// For how long after a change a panel polls more often.
const ACTIVE: Duration = Duration::from_secs(900);

/// For how many commits that wait for CI one poll reads it again. Each takes two calls, and GitHub
/// allows 900 a minute. Its hourly limit does not count a conditional call that finds no news.
const AWAITED_PER_POLL: usize = 50;

/// How many other commits are read again in each `poll_interval`. Somebody may have run their CI
/// again, or have posted a status under the panel's name.
const QUIET_PER_INTERVAL: u64 = 24;

/// How much later than those a green one has its turn, in milliseconds.
const GREEN_LATER: i64 = 600_000;

/// How often all open requests are listed, in case a poll has missed a change.
const FULL_LISTING: Duration = Duration::from_secs(3600);

/// What a panel has read, and what it remembers between two polls.
#[derive(Debug, Clone, Default)]
pub(crate) struct Reader {
    pub view: ForgeView,
    /// The id of the token's account, and where the next poll continues. `None` before the first.
    session: Option<(String, Cursor)>,
    /// When the CI of each commit was last read, in milliseconds since 1970.
    read_at: BTreeMap<Oid, i64>,
    /// When the forge last had news, or CI had no result yet.
    active_at: Option<i64>,
    listed_at: i64,
}

/// What one poll needs.
pub(crate) struct Poll<'a> {
    pub forge: &'a dyn Forge,
    pub settings: &'a RequestSettings,
    /// The branch, without `refs/heads/`.
    pub branch: &'a str,
    pub wanted: &'a Wanted,
    pub now: i64,
}

/// What a visit reads beside the requests that have changed.
pub(crate) struct Wanted {
    /// The requests that must be read even if they are not open.
    pub requests: BTreeSet<u64>,
    /// The commits whose CI matters.
    pub commits: BTreeSet<Oid>,
    /// Whether known CI is read again. A visit that only writes does not take the time.
    pub rereads_ci: bool,
}

impl Poll<'_> {
    /// Returns whether a request waits for the result of this CI.
    fn awaits(&self, commit: Oid, ci: &SeenCi) -> bool {
        matches!(ci.verdict, Verdict::Pending { .. })
            && self.wanted.commits.contains(&commit)
            && time_between(ci.since, self.now) < self.settings.ci_timeout()
    }
}

impl Reader {
    /// Returns the pause between two polls.
    pub fn interval(&self, settings: &RequestSettings, now: i64) -> Duration {
        if self
            .active_at
            .is_some_and(|at| time_between(at, now) < ACTIVE)
        {
            settings.active_interval()
        } else {
            settings.poll_interval()
        }
    }

    /// Forgets the requests that are over, unless they are `wanted`.
    pub fn forget_closed(&mut self, wanted: &BTreeSet<u64>) {
        let requests = &mut self.view.requests;
        requests.retain(|number, it| it.is_open() || wanted.contains(number));
    }

    /// Has the next poll read the CI and the status of a commit again.
    pub fn forget_ci(&mut self, commit: Oid) {
        self.read_at.remove(&commit);
    }

    /// Has the next poll read again the commits whose turn it is.
    pub fn expire_ci(&mut self, poll: &Poll<'_>) {
        let mut awaited = BTreeSet::new();
        let mut quiet = BTreeSet::new();
        for (&commit, &read_at) in &self.read_at {
            match self.view.ci.get(&commit) {
                Some(ci) if poll.awaits(commit, ci) => awaited.insert((read_at, commit)),
                Some(ci) if ci.is_green() => quiet.insert((read_at + GREEN_LATER, commit)),
                _ => quiet.insert((read_at, commit)),
            };
        }
        let interval = self.interval(poll.settings, poll.now).as_secs();
        let share = QUIET_PER_INTERVAL
            .saturating_mul(interval)
            .div_ceil(poll.settings.poll_interval().as_secs());
        let due = awaited.into_iter().take(AWAITED_PER_POLL);
        for (_, commit) in due.chain(quiet.into_iter().take(share as usize)) {
            self.forget_ci(commit);
        }
    }

    /// Reads what has changed. An error that concerns one request is added to `errors`.
    pub fn poll(&mut self, poll: &Poll<'_>, errors: &mut Vec<client::Error>) -> Result<()> {
        self.read_requests(poll)?;
        let mut heads = BTreeSet::new();
        let mut unread = Vec::new();
        for (number, seen) in &self.view.requests {
            if seen.is_open() && seen.request.target == poll.branch {
                heads.insert(seen.head);
                unread.extend(seen.conversation.is_none().then_some(*number));
            }
        }
        for number in unread {
            let read = self.read_conversation(poll, number, errors);
            tolerate(read, &format!("pull request #{number}"), errors)?;
        }
        heads.extend(&poll.wanted.commits);
        self.view.ci.retain(|commit, _| heads.contains(commit));
        self.read_at.retain(|commit, _| heads.contains(commit));
        heads.retain(|commit| !self.read_at.contains_key(commit));
        for commit in heads {
            let read = self.read_ci(poll, commit);
            tolerate(read, &format!("the CI of {}", commit.short()), errors)?;
        }
        Ok(())
    }

    /// Learns of every request that has changed.
    pub fn read_requests(&mut self, poll: &Poll<'_>) -> Result<()> {
        let forge = poll.forge;
        if let Some((_, cursor)) = &mut self.session {
            let changes = forge.changed_requests(cursor)?;
            *cursor = changes.cursor;
            if !changes.requests.is_empty() {
                self.active_at = Some(poll.now);
            }
            self.update_all(changes.requests)?;
        } else {
            let account = forge.account()?;
            self.view.merge_methods = forge.repository()?.merge_methods;
            let cursor = forge.changed_requests(&Cursor::default())?.cursor;
            self.update_all(forge.merged_requests(poll.branch, RECENT_MERGES)?)?;
            self.update_all(forge.open_requests()?)?;
            self.session = Some((account.id, cursor));
            self.listed_at = poll.now;
        }
        if time_between(self.listed_at, poll.now) >= FULL_LISTING {
            self.list_again(forge)?;
            self.listed_at = poll.now;
        }
        for number in &poll.wanted.requests {
            if !self.view.requests.contains_key(number) {
                self.read_request(forge, *number)?;
            }
        }
        Ok(())
    }

    /// Takes up what the polls have missed. No forge says how late its list of changes can be.
    fn list_again(&mut self, forge: &dyn Forge) -> Result<()> {
        let known = self.view.requests.iter();
        let open = known.filter(|(_, seen)| seen.is_open());
        let mut unlisted = BTreeSet::from_iter(open.map(|(number, _)| *number));
        for request in forge.open_requests()? {
            if !(unlisted.remove(&request.number) && self.knows(&request)) {
                self.update(request)?;
            }
        }
        unlisted
            .into_iter()
            .try_for_each(|number| self.read_request(forge, number))
    }

    /// Returns whether the view has a request as it is now.
    fn knows(&self, now: &Request) -> bool {
        let known = self.view.requests.get(&now.number);
        known.is_some_and(|SeenRequest { request, .. }| {
            request.state == now.state
                && request.head == now.head
                && request.target == now.target
                && request.is_draft == now.is_draft
        })
    }

    /// Reads a request and the CI of its head again. Returns whether both are as they were.
    pub fn confirm(&mut self, poll: &Poll<'_>, number: u64, head: Oid) -> Result<bool> {
        let request = poll.forge.request(number)?;
        if !self.knows(&request) {
            self.update(request)?;
            return Ok(false);
        }
        let verdict = |reader: &Self| reader.view.ci.get(&head).map(|it| it.verdict.clone());
        let before = verdict(self);
        self.read_ci(poll, head)?;
        Ok(verdict(self) == before)
    }

    /// Reads one request. A request that the forge has deleted counts as closed.
    pub fn read_request(&mut self, forge: &dyn Forge, number: u64) -> Result<()> {
        match forge.request(number) {
            Err(Error::NotFound) => self.update(Request {
                number,
                state: RequestState::Closed,
                head: "0".repeat(40),
                ..Request::default()
            }),
            request => self.update(request?),
        }
    }

    fn update_all(&mut self, requests: Vec<Request>) -> Result<()> {
        requests.into_iter().try_for_each(|it| self.update(it))
    }

    /// Takes the new state of a request. Whatever belongs to it is read again.
    pub fn update(&mut self, request: Request) -> Result<()> {
        let head: Oid = request.head.parse().map_err(|_| Error::Malformed {
            reason: format!("pull request #{} has no head", request.number),
        })?;
        let earlier = self.view.requests.remove(&request.number);
        let mut seen = SeenRequest {
            request,
            head,
            conversation: None,
            head_before_label: earlier.as_ref().and_then(|it| it.head_before_label),
            refusal: earlier
                .filter(|it| it.head == head)
                .and_then(|it| it.refusal),
        };
        if !seen.has_label() {
            seen.head_before_label = Some(head);
        }
        self.forget_ci(head);
        self.view.requests.insert(seen.request.number, seen);
        Ok(())
    }

    fn read_conversation(
        &mut self,
        poll: &Poll<'_>,
        number: u64,
        errors: &mut Vec<client::Error>,
    ) -> Result<()> {
        let (Some((own, _)), Some(seen)) = (&self.session, self.view.requests.get_mut(&number))
        else {
            return Ok(());
        };
        let mut conversation = Conversation::default();
        for review in poll.forge.reviews(number)? {
            if review.author.id == *own {
                conversation.reviewed.extend(reviewed_change(&review.body));
            }
        }
        for comment in poll.forge.comments(number)? {
            // Any writer can edit the comments of others.
            if !comment.body.trim_start().starts_with(DISPUTE) || comment.is_edited {
                continue;
            }
            match may_write(poll, &comment.author)? {
                Answer::Yes => conversation.disputes.push(comment),
                Answer::No => {}
                Answer::Unknown => errors.push(unknown_writer(number, &comment.author)),
            }
        }
        if seen.has_label()
            && let Some(labelling) = poll.forge.labelling(number, LABEL)?
            && may_label(poll, &labelling.account)?
        {
            conversation.labelling = Some(labelling);
        }
        seen.conversation = Some(conversation);
        Ok(())
    }

    fn read_ci(&mut self, poll: &Poll<'_>, commit: Oid) -> Result<()> {
        // No post may rest on a status that could not be read again.
        self.forget_ci(commit);
        let earlier = self.view.ci.remove(&commit);
        let reports = Reports {
            runs: poll.forge.runs(&commit.to_string())?,
            statuses: poll.forge.statuses(&commit.to_string())?,
        };
        let policy = Policy {
            expected: &poll.settings.expect,
            ignored: &poll.settings.ignore,
            own_status: STATUS,
        };
        let mut ci = SeenCi {
            verdict: ci::judge(&policy, &reports),
            log: None,
            status: reports.statuses.into_iter().find(|it| it.context == STATUS),
            since: poll.now,
        };
        let is_news = earlier
            .as_ref()
            .is_some_and(|it| it.verdict != ci.verdict || it.status != ci.status);
        if let Some(earlier) = earlier.filter(|it| it.verdict == ci.verdict) {
            ci.since = earlier.since;
            ci.log = earlier.log;
        } else if let Verdict::Failed { run: Some(run), .. } = &ci.verdict {
            // The failure counts even if its log cannot be read.
            ci.log = poll.forge.failure_log(run, LOG_BYTES).unwrap_or_default();
        }
        if is_news || poll.awaits(commit, &ci) {
            self.active_at = Some(poll.now);
        }
        self.view.ci.insert(commit, ci);
        self.read_at.insert(commit, poll.now);
        Ok(())
    }
}

fn unknown_writer(number: u64, account: &Account) -> client::Error {
    let message = format!(
        "A dispute on #{number} is ignored, because the forge does not tell whether {} may write. \
         Add {:?} to `writers` in the panel's settings, or make the token's account an \
         administrator.",
        quote::line(&account.login),
        account.id
    );
    client::Error::new(Code::AccessDenied, message)
}

fn may_write(poll: &Poll<'_>, account: &Account) -> Result<Answer> {
    if poll.settings.writers.contains(&account.id) {
        return Ok(Answer::Yes);
    }
    let is_owner = account
        .login
        .eq_ignore_ascii_case(&poll.settings.forge.owner);
    Ok(match poll.forge.may_write(account)? {
        Answer::Unknown if is_owner => Answer::Yes,
        answer => answer,
    })
}

/// Gitea tells only administrators who may write, but lets only writers add a label.
fn may_label(poll: &Poll<'_>, account: &Account) -> Result<bool> {
    Ok(match may_write(poll, account)? {
        Answer::Yes => true,
        Answer::No => false,
        Answer::Unknown => poll.settings.forge.kind == Kind::Gitea,
    })
}

/// Notes an error that concerns only `what`, and returns any other.
fn tolerate(result: Result<()>, what: &str, errors: &mut Vec<client::Error>) -> Result<()> {
    match result {
        Err(error) if !error.stops_all_calls() => {
            errors.push(failed_call(&format!("read {what}"), &error));
            Ok(())
        }
        result => result,
    }
}
