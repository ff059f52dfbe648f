//! Watching a ledger: exchanges entries and casts due votes again and again, and reports what
//! changes. Never judges a proposal.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;

use super::jobs::{CheckStage, Checker};
use super::landing::{Lander, LandingNews};
use super::renew::finish_and_renew;
use super::sync::{Pace, SHORTEST};
use super::watch_mark::{Duty, mark_watching};
use crate::charter::MemberName;
use crate::client::answer::Answer;
use crate::client::changes::land::land;
use crate::client::changes::lost::LostProposal;
use crate::client::changes::pending::record_owed;
use crate::client::changes::proposal::{ProposalState, ProposalView};
use crate::client::error::Result;
use crate::client::note::Note;
use crate::client::session::Session;
use crate::client::session::participant::Participant;
use crate::client::{Code, Context, Identity, Retry, WriteOptions};
use crate::id::{EntryId, Oid};
use crate::repo::Repo;

/// The longest pause after a failure.
const LONGEST: Duration = Duration::from_secs(60);

/// The pause after the first failure. Each further one doubles it.
const FIRST: Duration = Duration::from_secs(1);

/// How to watch.
#[derive(Debug, Clone, Copy)]
pub struct Watch {
    /// The longest pause between two looks at the remote.
    pub interval: Duration,
    /// Whether to move protected refs to their decisions.
    pub land: bool,
    /// Whether to look only once.
    pub once: bool,
}

/// Something that happened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Event {
    /// What happened.
    #[serde(rename = "event")]
    pub kind: EventKind,
    /// The proposal or question. `None` if the event is about the remote.
    pub proposal: Option<EntryId>,
    /// The id of its first version. Renewals keep it.
    pub change_id: Option<EntryId>,
    /// The title of the proposal. Empty if there is none.
    pub title: String,
    /// Who proposed, judged, commented or asked. `None` for other events.
    pub member: Option<MemberName>,
    /// Why it happened. Empty if the kind says everything.
    pub reason: String,
    /// What stops the member's own lost proposal, such as the lines that conflict.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<String>,
}

/// A kind of event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum EventKind {
    /// A member made a proposal.
    Proposed,
    /// A member approved a proposal.
    Approved,
    /// A member rejected a proposal.
    Rejected,
    /// The watching member started a check.
    Checking,
    /// The watching member reported a check.
    Checked,
    /// A check had no result, so nothing was reported.
    Unchecked,
    /// A proposal was decided.
    Decided,
    /// The ref holds a decision.
    Landed,
    /// The ref has everything that an undecided proposal would bring.
    Contained,
    /// The watching member's own proposal can no longer be decided.
    Lost,
    /// Entries could not be exchanged, or a decision could not land. It is tried again.
    Failed,
    /// What failed before works again.
    Recovered,
    /// A member asked a question.
    Asked,
    /// A member commented on a proposal. The reason is the start of the comment.
    Commented,
}

/// One report of [`watch`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum News {
    /// Something happened.
    Event(Event),
    /// A note about this clone or the remote. Each note is reported once.
    Note(Note),
}

/// What was watched.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Watched {
    /// How many events there were.
    pub events: usize,
}

/// What the views of proposals depend on.
#[derive(Clone, PartialEq)]
struct Basis {
    entries: usize,
    /// The refs of the ledger, and those that proposals move.
    refs: BTreeMap<String, Oid>,
}

impl Basis {
    fn of(session: &Session) -> Result<Self> {
        let tally = &session.loaded.tally;
        let mut refs = session.repo.list(&[session.loaded.refs.prefix()])?;
        for (name, value) in session.ref_values(tally.proposed_refs().map(|name| name.as_str()))? {
            refs.insert(name.to_owned(), value);
        }
        Ok(Self {
            entries: tally.dag().entries().len(),
            refs,
        })
    }
}

/// The proposals at one moment.
#[derive(Clone)]
struct Seen {
    basis: Basis,
    /// All proposals.
    known: BTreeSet<EntryId>,
    /// All questions and comments, by entry.
    remarks: BTreeMap<EntryId, Event>,
    /// Those that are not settled, or that have not landed, by change id.
    open: BTreeMap<EntryId, ProposalView>,
}

/// Exchanges entries and casts due votes, again and again. Calls `report` with everything that has
/// happened since the last exchange of this clone. Ends when `report` breaks or, with `once`, after
/// the first exchange.
///
/// # Errors
/// When a retry cannot help, for example because the member was removed. Other failures are events.
/// With `once`, every failure is an error.
pub fn watch(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
    request: Watch,
    report: impl FnMut(News) -> ControlFlow<()>,
) -> Result<Answer<Watched>> {
    watch_and_check(repo, context, options, request, None, report)
}

/// The same as [`watch`], and `checker` runs the checks that are due from the member. With `once`,
/// it ends when no check runs any more.
pub fn watch_and_check(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
    request: Watch,
    checker: Option<Checker>,
    mut report: impl FnMut(News) -> ControlFlow<()>,
) -> Result<Answer<Watched>> {
    if checker.is_some() {
        // An observer would wait for ever.
        Identity::resolve(repo, options)?;
    }
    let mut marks = Vec::new();
    if !request.once {
        marks.extend(mark_watching(repo, options, Duty::Exchanges));
        if checker.is_some() {
            marks.extend(mark_watching(repo, options, Duty::Checks));
        }
    }
    let mut watcher = Watcher {
        checker,
        repo: &repo.polling(),
        context,
        options,
        request,
        seen: Seen::of(&Session::open(repo.clone(), context)?)?,
        noted: Vec::new(),
        failures: 0,
        pace: Pace::default(),
        lander: Lander::default(),
    };
    let mut events = 0;
    loop {
        let (news, pause) = watcher.turn()?;
        for item in news {
            events += usize::from(matches!(item, News::Event(_)));
            if report(item).is_break() {
                return Ok(Answer::yes(Watched { events }));
            }
        }
        if let Some(checker) = &mut watcher.checker
            && checker.wait(pause)
        {
            continue;
        }
        if request.once && !watcher.checker.as_ref().is_some_and(Checker::is_busy) {
            return Ok(Answer::yes(Watched { events }));
        }
        context.clock.sleep(pause);
    }
}

struct Watcher<'a> {
    checker: Option<Checker>,
    repo: &'a Repo,
    context: &'a Context,
    options: &'a WriteOptions,
    request: Watch,
    /// The proposals as they were at the last exchange.
    seen: Seen,
    /// The notes that were reported.
    noted: Vec<Note>,
    /// How many looks in a row have failed.
    failures: u32,
    pace: Pace,
    lander: Lander,
}

impl Watcher<'_> {
    /// Exchanges entries once. Returns the news, and how long to pause. If several attempts in a
    /// row fail, only the first failure is news.
    fn turn(&mut self) -> Result<(Vec<News>, Duration)> {
        match self.look() {
            Ok((mut news, pause)) => {
                if std::mem::take(&mut self.failures) > 0 {
                    let event = Event::of_remote(EventKind::Recovered, String::new());
                    news.insert(0, News::Event(event));
                }
                Ok((news, pause))
            }
            Err(error) if self.is_final(error.code) => Err(error),
            Err(error) => {
                let pause = pause_after(self.failures);
                self.failures = self.failures.saturating_add(1);
                let event = Event::of_remote(EventKind::Failed, error.to_string());
                let mut news = Vec::new();
                if self.failures == 1 {
                    news.push(News::Event(event));
                }
                Ok((news, pause))
            }
        }
    }

    fn advance_checks(&mut self, participant: &mut Participant) -> Result<Vec<Event>> {
        let (Some(checker), Participant::Member(writer)) = (&mut self.checker, participant) else {
            return Ok(Vec::new());
        };
        let mut events = Vec::new();
        for news in checker.advance(writer, self.context.clock.now())? {
            let kind = match news.stage {
                CheckStage::Started => EventKind::Checking,
                CheckStage::Reported => EventKind::Checked,
                CheckStage::GivenUp => EventKind::Unchecked,
            };
            let proposal = writer.session().view(news.proposal)?;
            events.push(Event {
                proposal: Some(proposal.id),
                change_id: Some(proposal.change_id),
                title: proposal.title,
                ..Event::of_remote(kind, news.text)
            });
        }
        Ok(events)
    }

    /// Whether a failure ends the watch.
    fn is_final(&self, code: Code) -> bool {
        // Nobody sits beside a landing account, and a host in maintenance answers in these ways too.
        let may_pass =
            self.request.land && matches!(code, Code::AccessDenied | Code::NoRemoteRepository);
        self.request.once || (code.retry() == Retry::Never && !may_pass)
    }

    /// Lands decisions if that is asked for, and updates `seen`. Returns an event if landing has
    /// stopped working, or works again.
    fn land_decided(
        &mut self,
        participant: &mut Participant,
        seen: &mut Seen,
    ) -> Result<Option<Event>> {
        if !self.request.land {
            return Ok(None);
        }
        let open = seen.open.values();
        let decided: Vec<_> = open
            .filter(|it| it.state == ProposalState::Decided)
            .collect();
        let news = if self.request.once && !decided.is_empty() {
            land(participant, None)?;
            None
        } else {
            self.lander
                .attempt(participant, &decided, self.context.clock.now())
        };
        if !decided.is_empty() {
            *seen = Seen::of(participant.session())?;
        }
        Ok(news.map(|news| match news {
            LandingNews::Failed(error) => Event::of_remote(EventKind::Failed, error.to_string()),
            LandingNews::Recovered => Event::of_remote(EventKind::Recovered, String::new()),
        }))
    }

    fn look(&mut self) -> Result<(Vec<News>, Duration)> {
        let session = Session::open(self.repo.clone(), self.context)?;
        let mut participant = Participant::open(session, self.context, self.options)?;
        finish_and_renew(&mut participant)?;
        let mut events = self.advance_checks(&mut participant)?;
        participant.fetch_landings()?;
        let mut now = if Basis::of(participant.session())? == self.seen.basis {
            self.seen.clone()
        } else {
            Seen::of(participant.session())?
        };
        let landing = self.land_decided(&mut participant, &mut now)?;
        let session = participant.session();
        events.extend(events_between(
            session,
            &self.seen,
            &now,
            participant.member(),
        )?);
        // A report causes the other events, and a new run follows from them.
        events.sort_by_key(|event| event.kind == EventKind::Checking);
        let mut notes = session.notes.clone();
        notes.retain(|note| !self.noted.contains(note));
        self.noted.extend(notes.iter().cloned());
        record_owed(session, &*self.context.clock, now.open.values());
        self.seen = now;

        let entries = session.loaded.tally.dag().entries().len();
        let usual = self.pace.after(entries, self.request.interval);
        let due = participant.waiting().iter().map(|waiting| waiting.left);
        let pause = due.min().unwrap_or(usual).max(SHORTEST).min(usual);
        let notes = notes.into_iter().map(News::Note);
        let news = notes.chain(events.into_iter().chain(landing).map(News::Event));
        // The participant ends here, and with it the lock on the sign state.
        Ok((news.collect(), pause))
    }
}

/// How long to pause after a failure that follows this many others.
fn pause_after(failures: u32) -> Duration {
    let factor = 2_u32.saturating_pow(failures);
    FIRST.saturating_mul(factor).min(LONGEST)
}

impl Seen {
    fn of(session: &Session) -> Result<Self> {
        // First, so that a ref that moves meanwhile shows at the next look.
        let basis = Basis::of(session)?;
        let open = session.open_proposals(usize::MAX)?.shown.into_iter();
        Ok(Self {
            basis,
            remarks: remarks(session),
            known: session.loaded.tally.proposals().map(|p| p.id).collect(),
            open: open
                .map(|proposal| (proposal.change_id, proposal))
                .collect(),
        })
    }
}

/// What happened to proposals between two moments, as `session` shows the later one.
fn events_between(
    session: &Session,
    before: &Seen,
    now: &Seen,
    member: Option<&MemberName>,
) -> Result<Vec<Event>> {
    let new = now.known.difference(&before.known);
    let ids: BTreeSet<_> = new
        .chain(before.open.keys())
        .map(|id| session.change_id(*id))
        .collect();
    let mut events = Vec::new();
    for id in ids {
        let proposal = match now.open.get(&id) {
            Some(open) => open,
            None => &session.view(session.latest_version(id))?,
        };
        let is_own = member == Some(&proposal.proposer);
        events.extend(events_of(before.open.get(&id), proposal, is_own));
    }
    let lost = match member {
        Some(author) if events.iter().any(|event| event.kind == EventKind::Lost) => {
            session.lost_proposals(author, usize::MAX)?.shown
        }
        _ => Vec::new(),
    };
    for event in &mut events {
        explain(session, event, &lost);
    }
    for (entry, event) in &now.remarks {
        if !before.remarks.contains_key(entry) {
            events.push(event.clone());
        }
    }
    Ok(events)
}

/// Adds the reason to a rejection, and the conflicts to a loss of the watching member.
fn explain(session: &Session, event: &mut Event, lost: &[LostProposal]) {
    match (event.kind, event.change_id, event.member.as_ref()) {
        (EventKind::Rejected, Some(id), Some(reviewer)) => {
            event.reason = session.review_reason(id, reviewer).unwrap_or_default();
        }
        (EventKind::Lost, Some(id), _) => {
            if let Some(own) = lost.iter().find(|own| own.change_id == id) {
                event.obstacle = own.obstacle();
            }
        }
        _ => {}
    }
}

/// Returns an event for each question and comment, by entry.
fn remarks(session: &Session) -> BTreeMap<EntryId, Event> {
    let tally = &session.loaded.tally;
    let mut events = BTreeMap::new();
    for (id, asked) in tally.questions() {
        let event = Event {
            kind: EventKind::Asked,
            proposal: Some(id),
            change_id: Some(id),
            title: asked.title.clone(),
            member: session.asker(id).cloned(),
            reason: String::new(),
            obstacle: None,
        };
        events.insert(id, event);
    }
    for proposal in tally
        .proposals()
        .filter(|proposal| !tally.comments(proposal.id).is_empty())
    {
        for comment in session.comments_on(proposal.id) {
            let event = Event {
                kind: EventKind::Commented,
                proposal: Some(session.latest_version(proposal.id)),
                change_id: Some(session.change_id(proposal.id)),
                title: tally.content(proposal).title().to_owned(),
                member: Some(comment.entry.member.clone()),
                reason: comment.start,
                obstacle: None,
            };
            events.insert(comment.entry.id, event);
        }
    }
    events
}

/// What happened to one proposal. `old` is its earlier view. `None` if it is new.
fn events_of(old: Option<&ProposalView>, new: &ProposalView, is_own: bool) -> Vec<Event> {
    let event = |kind, member: Option<&MemberName>, reason: String| Event {
        kind,
        proposal: Some(new.id),
        change_id: Some(new.change_id),
        title: new.title.clone(),
        member: member.cloned(),
        obstacle: None,
        reason,
    };
    let mut events = Vec::new();
    if old.is_none() {
        events.push(event(
            EventKind::Proposed,
            Some(&new.proposer),
            String::new(),
        ));
    } else if new.renews.is_some() && old.is_some_and(|old| old.id != new.id) {
        events.push(event(
            EventKind::Proposed,
            Some(&new.proposer),
            "renewed".to_owned(),
        ));
    }
    let judged = [
        (
            EventKind::Approved,
            &new.approvals,
            old.map(|old| &old.approvals),
        ),
        (
            EventKind::Rejected,
            &new.rejections,
            old.map(|old| &old.rejections),
        ),
    ];
    for (kind, members, known) in judged {
        for member in members {
            let is_known = known.is_some_and(|known| known.contains(member));
            if *member != new.proposer && !is_known {
                events.push(event(kind, Some(member), String::new()));
            }
        }
    }
    let was = old.map(|old| old.state);
    if new.state.is_decided() && !was.is_some_and(ProposalState::is_decided) {
        events.push(event(EventKind::Decided, None, String::new()));
    }
    if new.state == ProposalState::Landed {
        events.push(event(EventKind::Landed, None, String::new()));
    }
    if new.state == ProposalState::Contained {
        events.push(event(EventKind::Contained, None, String::new()));
    }
    if is_own && new.state.is_lost() {
        events.push(event(EventKind::Lost, None, new.state.to_string()));
    }
    events
}

impl Event {
    /// An event about the exchange with the remote.
    fn of_remote(kind: EventKind, reason: String) -> Self {
        Self {
            kind,
            proposal: None,
            change_id: None,
            title: String::new(),
            member: None,
            obstacle: None,
            reason,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::Bounded;
    use crate::consensus::Subject;

    fn proposal(state: ProposalState, approvals: &[&str]) -> ProposalView {
        let names = |names: &[&str]| names.iter().map(|name| name.parse().unwrap()).collect();
        ProposalView {
            id: EntryId::new([1; 32]),
            change_id: EntryId::new([1; 32]),
            subject: Subject::Charter,
            title: "Greet".to_owned(),
            proposer: "alice".parse().unwrap(),
            state,
            from: None,
            to: None,
            renews: None,
            parts: Vec::new(),
            batch: None,
            accepts: None,
            quorum: 3,
            approvals: names(approvals),
            rejections: BTreeSet::new(),
            failures: Vec::new(),
            conditions: Vec::new(),
            needs: "approvals",
            missing: BTreeSet::new(),
            rivals: Bounded::default(),
            rival_changes: Bounded::default(),
            open_steps: Default::default(),
        }
    }

    fn kinds(old: Option<&ProposalView>, new: &ProposalView, is_own: bool) -> Vec<EventKind> {
        let events = events_of(old, new, is_own);
        events.iter().map(|event| event.kind).collect()
    }

    #[test]
    fn each_change_of_a_proposal_is_reported_once() {
        use EventKind as E;
        let open = proposal(ProposalState::Open, &["alice"]);
        let reviewed = proposal(ProposalState::Open, &["alice", "bob"]);
        let decided = proposal(ProposalState::Decided, &["alice", "bob", "carol"]);
        let landed = proposal(ProposalState::Landed, &["alice", "bob", "carol"]);
        assert_eq!(kinds(None, &open, false), [E::Proposed]);
        assert_eq!(kinds(Some(&open), &open, false), []);
        assert_eq!(kinds(Some(&open), &reviewed, false), [E::Approved]);
        assert_eq!(
            kinds(Some(&reviewed), &decided, false),
            [E::Approved, E::Decided]
        );
        assert_eq!(kinds(Some(&decided), &landed, false), [E::Landed]);
        let all = [E::Proposed, E::Approved, E::Approved, E::Decided, E::Landed];
        assert_eq!(kinds(None, &landed, false), all, "between two looks");
    }

    #[test]
    fn only_the_author_is_notified_that_a_proposal_lost() {
        let open = proposal(ProposalState::Open, &["alice"]);
        let lost = proposal(ProposalState::Superseded, &["alice"]);
        assert_eq!(kinds(Some(&open), &lost, true), [EventKind::Lost]);
        assert_eq!(kinds(Some(&open), &lost, false), []);
        let contained = proposal(ProposalState::Contained, &["alice"]);
        assert_eq!(
            kinds(Some(&open), &contained, true),
            [EventKind::Contained],
            "and not lost"
        );
    }

    #[test]
    fn pauses_grow_up_to_a_minute() {
        let pauses = [0, 1, 2, 5, 6, 40].map(|failures| pause_after(failures).as_secs());
        assert_eq!(pauses, [1, 2, 4, 32, 60, 60]);
    }
}
