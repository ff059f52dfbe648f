//! Keeps a [`ForgeView`] up to date with as few calls of the forge's API as possible.
//!
//! One call shows which requests have changed. `ci_reader.rs` decides when CI is read again.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_forge::{Cursor, Error, Forge, Request, RequestState, Result};
use git_quorum_repository::backoff::{time_between, time_left};

use super::ci_reader::CiReader;
use super::conversation::Conversation;
use super::conversation_reader::{ConversationReader, Source};
use super::failures::failed_call;
use super::settings::RequestSettings;
use super::view::{ForgeView, SeenRequest};

/// How many merged requests a panel looks at when it starts. One of them may lack its follow-up.
const RECENT_MERGES: usize = 30;

/// For how long after a change a panel polls more often.
const ACTIVE: Duration = Duration::from_secs(900);

/// How many unchanged requests have their posts read again in each poll.
const CONVERSATIONS_PER_POLL: usize = 2;

/// How often all open requests are listed, in case a poll has missed a change. The maintainers are
/// looked up as often.
const FULL_LISTING: Duration = Duration::from_secs(3600);

/// What a panel has read, and what it remembers between two polls.
#[derive(Debug, Clone, Default)]
pub(crate) struct Reader {
    pub view: ForgeView,
    /// The id of the token's account, and where the next poll continues. `None` before the first.
    session: Option<(String, Cursor)>,
    /// The requests that have changed, and that each poll asks for until it can read them.
    unread: BTreeSet<u64>,
    ci: CiReader,
    conversations: BTreeMap<u64, ConversationReader>,
    /// When the forge last had news, or CI had no result yet.
    active_at: Option<i64>,
    listed_at: i64,
    /// When a poll has last looked the maintainers up.
    looked_up_at: Option<i64>,
}

/// What one poll needs.
pub(crate) struct Poll<'a> {
    pub forge: &'a dyn Forge,
    pub settings: &'a RequestSettings,
    pub branches: &'a [RefName],
    pub wanted: &'a Wanted,
    pub now: i64,
}

/// What a visit reads beside the requests that have changed.
pub(crate) struct Wanted {
    /// The requests that must be read even if they are not open.
    pub requests: BTreeSet<u64>,
    /// The commits whose CI matters.
    pub commits: BTreeSet<Oid>,
    /// Those of them whose CI a request waits for.
    pub awaited_ci: BTreeSet<Oid>,
    /// The requests that wait for a post by the speaker.
    pub awaited_posts: BTreeSet<u64>,
    /// Whether known CI is read again. A visit that only writes does not take the time.
    pub rereads_ci: bool,
}

impl Poll<'_> {
    /// Returns whether a request targets one of the panel's branches.
    pub(crate) fn covers(&self, seen: &SeenRequest) -> bool {
        self.branches
            .iter()
            .any(|it| it.short() == seen.request.target)
    }

    /// Finds out whether all calls fail after one has. Returns `None` if the others can go on.
    pub(crate) fn probe_outage(&self, error: &Error) -> Option<Error> {
        match error {
            // One huge or damaged request can fail like this while the forge answers all else.
            Error::Unreachable { .. } | Error::Server { .. } => self.forge.account().err(),
            _ if error.stops_all_calls() => Some(error.clone()),
            _ => None,
        }
    }

    /// Notes an error that concerns only `what`, and returns any other.
    fn tolerate(
        &self,
        result: Result<()>,
        what: &str,
        errors: &mut Vec<git_quorum_team::Error>,
    ) -> Result<()> {
        let Err(error) = result else {
            return Ok(());
        };
        if let Some(outage) = self.probe_outage(&error) {
            return Err(outage);
        }
        errors.push(failed_call(&format!("read {what}"), &error));
        Ok(())
    }
}

impl Reader {
    /// Returns the pause between two polls.
    pub(crate) fn interval(&self, settings: &RequestSettings, now: i64) -> Duration {
        if self
            .active_at
            .is_some_and(|at| time_between(at, now) < ACTIVE)
        {
            settings.active_interval()
        } else {
            settings.poll_interval()
        }
    }

    /// Returns the accounts that the view takes for those of the machines.
    pub(crate) fn machines(&self) -> &BTreeSet<String> {
        &self.ci.machines
    }

    /// Has everything read again that depends on the accounts of the machines, if they have
    /// changed.
    pub(crate) fn set_machines(&mut self, accounts: &BTreeSet<String>) {
        if self.ci.machines != *accounts {
            self.ci.machines.clone_from(accounts);
            self.ci.fresh.clear();
            for seen in self.view.requests.values_mut() {
                seen.conversation = None;
            }
        }
    }

    /// Forgets the requests that are over, unless they are `wanted`.
    pub(crate) fn forget_closed(&mut self, wanted: &BTreeSet<u64>) {
        let requests = &mut self.view.requests;
        requests.retain(|number, it| it.is_open() || wanted.contains(number));
        self.conversations
            .retain(|number, _| requests.contains_key(number));
    }

    /// Has the next poll read the posts of a request again. Returns what was known of them.
    pub(crate) fn forget_conversation(&mut self, number: u64) -> Option<Conversation> {
        self.view.requests.get_mut(&number)?.conversation.take()
    }

    /// Has the next poll read the conversations with a summary whose turn it is. A forge need not
    /// report it as a change of a request if a post is edited, deleted or dismissed.
    pub(crate) fn expire_conversations(&mut self, awaited: &BTreeSet<u64>) {
        let watched = self
            .conversations
            .iter()
            .filter(|(_, it)| it.is_watched || it.retries > 0);
        let in_turn = BTreeSet::from_iter(watched.map(|(number, it)| {
            let can_wait = it.retries == 0 && !awaited.contains(number);
            (can_wait, it.read_at, *number)
        }));
        for (.., number) in in_turn.into_iter().take(CONVERSATIONS_PER_POLL) {
            self.forget_conversation(number);
        }
    }

    /// Has the next poll read the CI and the status of a commit again.
    pub(crate) fn forget_ci(&mut self, commit: Oid) {
        self.ci.fresh.remove(&commit);
    }

    /// Has the next poll read again the commits whose turn it is.
    pub(crate) fn expire_ci(&mut self, poll: &Poll<'_>) {
        let interval = self.interval(poll.settings, poll.now);
        self.ci.expire(
            &self.view.ci,
            &poll.wanted.awaited_ci,
            poll.settings,
            interval,
        );
    }

    /// Reads what has changed. An error that concerns one request is added to `errors`.
    pub(crate) fn poll(
        &mut self,
        poll: &Poll<'_>,
        errors: &mut Vec<git_quorum_team::Error>,
    ) -> Result<()> {
        for number in self.read_requests(poll)? {
            let read = self.read_request(poll.forge, number);
            poll.tolerate(read, &format!("pull request #{number}"), errors)?;
        }
        if time_left(self.looked_up_at, FULL_LISTING, poll.now).is_zero() {
            poll.tolerate(self.read_logins(poll), "the maintainers' logins", errors)?;
            self.looked_up_at = Some(poll.now);
        }
        let mut heads = BTreeSet::new();
        let mut unread = Vec::new();
        for (number, seen) in &self.view.requests {
            if seen.is_open() && poll.covers(seen) {
                heads.insert(seen.head);
            }
            // A request that is over may have a summary to finish, or a command to answer.
            let is_ours = poll.covers(seen) || self.conversations.contains_key(number);
            let is_deleted = seen.request.target.is_empty();
            if seen.conversation.is_none() && is_ours && !is_deleted {
                unread.push(*number);
            }
        }
        for number in unread {
            let read = self.read_conversation(poll, number);
            poll.tolerate(read, &format!("pull request #{number}"), errors)?;
        }
        heads.extend(&poll.wanted.commits);
        self.view.ci.retain(|commit, _| heads.contains(commit));
        self.ci.fresh.retain(|commit| heads.contains(commit));
        heads.retain(|commit| !self.ci.fresh.contains(commit));
        for commit in heads {
            let read = self.read_ci(poll, commit);
            poll.tolerate(read, &format!("the CI of {}", commit.short()), errors)?;
        }
        Ok(())
    }

    /// Has the next poll look the maintainers up again.
    pub(crate) fn forget_logins(&mut self) {
        self.looked_up_at = None;
    }

    pub(crate) fn read_logins(&mut self, poll: &Poll<'_>) -> Result<()> {
        for maintainer in &poll.settings.maintainers {
            let login = poll.forge.present_login(maintainer)?;
            self.view.logins.insert(maintainer.id.clone(), login);
        }
        Ok(())
    }

    /// Learns of every request that has changed. Returns those that must be read one by one.
    fn read_requests(&mut self, poll: &Poll<'_>) -> Result<BTreeSet<u64>> {
        let forge = poll.forge;
        let mut left_out = Vec::new();
        if let Some((_, cursor)) = &mut self.session {
            let changes = forge.readable_changes(cursor, &mut left_out)?;
            *cursor = changes.cursor;
            if !changes.requests.is_empty() {
                self.active_at = Some(poll.now);
            }
            self.update_all(changes.requests)?;
        } else {
            let account = forge.account()?;
            self.view.merge_methods = forge.repository()?.merge_methods;
            let cursor = forge
                .readable_changes(&Cursor::default(), &mut Vec::new())?
                .cursor;
            for branch in poll.branches {
                let merged = forge.readable_merges(branch.short(), RECENT_MERGES, &mut left_out)?;
                self.update_all(merged)?;
            }
            self.update_all(forge.open_requests()?)?;
            self.session = Some((account.id, cursor));
            self.listed_at = poll.now;
        }
        for number in left_out {
            // Nothing may rest on its earlier state, in which it was probably open.
            self.view.requests.remove(&number);
            self.unread.insert(number);
        }
        if time_between(self.listed_at, poll.now) >= FULL_LISTING {
            let unlisted = self.list_again(forge)?;
            self.unread.extend(unlisted);
            self.listed_at = poll.now;
        }
        let mut missing = poll.wanted.requests.clone();
        missing.retain(|number| !self.view.requests.contains_key(number));
        Ok(&missing | &self.unread)
    }

    /// Takes up what the polls have missed. No forge says how late its list of changes can be.
    /// Returns the requests that seem to be open no longer.
    fn list_again(&mut self, forge: &dyn Forge) -> Result<BTreeSet<u64>> {
        let known = self.view.requests.iter();
        let open = known.filter(|(_, seen)| seen.is_open());
        let mut unlisted = BTreeSet::from_iter(open.map(|(number, _)| *number));
        for request in forge.open_requests()? {
            if !(unlisted.remove(&request.number) && self.knows(&request)) {
                self.update(request)?;
            }
        }
        Ok(unlisted)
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

    /// Reads a request again, with its CI and its posts. Returns whether all are as they were.
    pub(crate) fn confirm(&mut self, poll: &Poll<'_>, number: u64, head: Oid) -> Result<bool> {
        let request = poll.forge.request(number)?;
        if !self.knows(&request) {
            self.update(request)?;
            return Ok(false);
        }
        let reports = |reader: &Self| reader.view.ci.get(&head).map(|it| it.reports.clone());
        let before = reports(self);
        self.read_ci(poll, head)?;
        self.conversations
            .entry(number)
            .or_default()
            .forget_access();
        let known = self.forget_conversation(number);
        self.read_conversation(poll, number)?;
        let present = self
            .view
            .requests
            .get(&number)
            .and_then(|it| it.conversation.as_ref());
        let have_people_rested = present
            .zip(known)
            .is_some_and(|(now, then)| now.has_acts_of(&then));
        Ok(reports(self) == before && have_people_rested)
    }

    /// Reads one request. A request that the forge has deleted counts as closed.
    pub(crate) fn read_request(&mut self, forge: &dyn Forge, number: u64) -> Result<()> {
        match forge.find_request(number)? {
            None => self.update(Request {
                number,
                state: RequestState::Closed,
                head: "0".repeat(40),
                ..Request::default()
            }),
            Some(request) => self.update(request),
        }
    }

    fn update_all(&mut self, requests: Vec<Request>) -> Result<()> {
        requests.into_iter().try_for_each(|it| self.update(it))
    }

    /// Takes the new state of a request. Whatever belongs to it is read again.
    pub(crate) fn update(&mut self, request: Request) -> Result<()> {
        let head: Oid = request.head.parse().map_err(|_| Error::Malformed {
            reason: format!("pull request #{} has no head", request.number),
        })?;
        self.unread.remove(&request.number);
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

    fn read_conversation(&mut self, poll: &Poll<'_>, number: u64) -> Result<()> {
        let (Some((own_account, _)), Some(seen)) =
            (&self.session, self.view.requests.get_mut(&number))
        else {
            return Ok(());
        };
        let source = Source {
            forge: poll.forge,
            settings: poll.settings,
            own_account,
            machines: &self.ci.machines,
        };
        let reader = self.conversations.entry(number).or_default();
        reader.read_at = poll.now;
        seen.conversation = Some(reader.read(&source, seen)?);
        Ok(())
    }

    fn read_ci(&mut self, poll: &Poll<'_>, commit: Oid) -> Result<()> {
        // No post may rest on a status that could not be read again.
        self.forget_ci(commit);
        let earlier = self.view.ci.remove(&commit);
        let is_awaited = poll.wanted.awaited_ci.contains(&commit);
        let ci = self.ci.read(
            poll.forge,
            poll.settings,
            commit,
            earlier.as_ref(),
            is_awaited,
            poll.now,
        )?;
        let is_news = earlier.is_some_and(|it| it.reports != ci.reports || it.status != ci.status);
        if is_news || is_awaited {
            self.active_at = Some(poll.now);
        }
        self.view.ci.insert(commit, ci);
        Ok(())
    }
}
