//! What others have written to the author of a change, and which of it she was shown.
//!
//! The ledger cannot tell what she has read: her tool fetches before it signs, so her revision can
//! follow a remark that she never saw. So the clone remembers what it has printed. If that memory is
//! lost, she sees the same words once more.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::judgements::causal_rank;
use git_quorum_audit::provenance::Provenance;
use git_quorum_core::charter::{MemberKind, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, Verdict};
use git_quorum_repository::repo::Repo;
use schemars::JsonSchema;
use serde::Serialize;

use super::author_turn::causes_in_state;
use super::progress::Complaint;
use crate::Result;
use crate::changes::discussion::closing::closed_by;
use crate::changes::discussion::comments::last_review;
use crate::changes::discussion::finding_state::Mark;
use crate::changes::discussion::findings::SignedFinding;
use crate::changes::discussion::former_members::is_removed;
use crate::changes::discussion::remark::{Place, Remark};
use crate::changes::discussion::thread_reply::{ThreadReply, thread_id};
use crate::changes::discussion::threads::{Thread, threads};
use crate::changes::messages::notice_format::NoticeKind;
use crate::changes::reading::cited_lines::{QUOTED_LINES, lines_at};
use crate::changes::reading::moved_places::MovedPlaces;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::versions::replacements::{replaced_changes, revisions, successor};
use crate::changes::versions::request_versions::{
    SignedReview, comments_of_version, rejections_of_version, reviews_of_version,
};
use crate::changes::workspace::agent_records::AgentRecord;
use crate::changes::workspace::commits::changes_below;
use crate::list::Bounded;
use crate::logs::{FailureLog, LogName};
use crate::session::Session;
use crate::session::memo::Memo;

/// After how many bytes of text an output lists no further entry. The next wait shows the rest.
const OUTPUT_BYTES: usize = 24_000;

/// What others have written about a member's changes.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct Feedback {
    /// The comments, rejections and words of approval that the author has not been shown or has not
    /// answered, the earliest first. Absent if there are none.
    #[serde(default, skip_serializing_if = "is_empty")]
    pub feedback: Bounded<Message>,
    /// The author. `None` if there is nothing for her.
    #[serde(skip)]
    author: Option<MemberName>,
    /// What to remember once this is printed.
    #[serde(skip)]
    new_keys: BTreeSet<String>,
}

fn is_empty(messages: &Bounded<Message>) -> bool {
    messages.shown.is_empty()
}

/// A comment, or the text of a review. Its texts are untrusted.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Message {
    /// The version of the change that it is about.
    pub change_id: EntryId,
    /// The revision that has replaced that version. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaced_by: Option<EntryId>,
    /// The entry that holds it.
    pub entry: EntryId,
    /// Who wrote it.
    pub member: MemberName,
    /// The verdict of a review. Absent for a comment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verdict: Option<Verdict>,
    /// Whether it is a comment after which its member has approved. Absent otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub comes_with_approval: bool,
    /// The place at which it points. Absent if it is about the whole change.
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    pub place: Option<Place>,
    /// The proposal that has the lines of that place. Absent if it is `change_id`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place_in: Option<EntryId>,
    /// The id of the remark that it is or that it replies to, for `comment --reply`. Absent otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub thread: Option<String>,
    /// Whether it replies to that remark. Absent if it does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_reply: bool,
    /// The start of the first line of that place. Absent if it cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// The starts of the next lines of a range, up to nine. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub further_lines: Vec<String>,
    /// The words, uncut, followed by the excerpt of the log.
    pub text: String,
    /// The log of the command that has failed before a review. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log: Option<FailureLog>,
    /// Whether this clone shows it to the author for the first time.
    pub is_new: bool,
    /// Whether it is a remark that a rejection repeats, because it is not done. Absent otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_repeated: bool,
    /// Whether it asks something of the author that the state of her change does not show.
    #[serde(skip)]
    asks_for_answer: bool,
    /// The place as its remark has it.
    #[serde(skip)]
    signed_place: Option<Place>,
}

impl Message {
    /// Returns a new comment on a whole change.
    fn comment(change: EntryId, entry: EntryId, member: &MemberName, text: String) -> Self {
        Self {
            change_id: change,
            replaced_by: None,
            entry,
            member: member.clone(),
            verdict: None,
            comes_with_approval: false,
            place: None,
            place_in: None,
            thread: None,
            is_reply: false,
            source: None,
            further_lines: Vec::new(),
            text,
            log: None,
            is_new: true,
            is_repeated: false,
            asks_for_answer: false,
            signed_place: None,
        }
    }

    /// Makes it point at the place of a thread, as the version of the message has that place.
    fn point_at(&mut self, thread: &Thread, session: &Session, places: &mut MovedPlaces<'_>) {
        let signed = &thread.remark.place;
        let moved = places.find(signed, thread.proposal);
        if moved.is_none() {
            self.place_in = Some(thread.proposal);
        }
        let place = moved.unwrap_or_else(|| signed.clone());
        let version = self.place_in.unwrap_or(self.change_id);
        let mut lines = lines_at(session, version, &place, QUOTED_LINES).into_iter();
        self.source = lines.next();
        self.further_lines = lines.collect();
        self.place = Some(place);
        self.signed_place = Some(signed.clone());
        self.thread = Some(thread.id.clone());
    }

    /// Returns the change on which the author replies.
    pub fn present_change(&self) -> EntryId {
        self.replaced_by.unwrap_or(self.change_id)
    }

    fn key(&self) -> String {
        key_of(self.change_id, self.entry)
    }
}

fn key_of(change: EntryId, entry: EntryId) -> String {
    format!("{change} {entry}")
}

pub(crate) fn memo_of<'a>(author: &MemberName, repo: &'a Repo) -> Memo<'a> {
    Memo::named(&format!("feedback-shown-{author}"), repo)
}

impl Feedback {
    /// Collects what was written to `author` about these changes, the changes below them, and the
    /// earlier versions of both. Leaves out the changes of other members and of other working trees.
    pub fn on(session: &Session, author: &MemberName, changes: &[EntryId]) -> Result<Self> {
        let tally = &session.loaded.tally;
        let shown = BTreeSet::from_iter(memo_of(author, &session.repo).lines());
        let mut messages = Vec::new();
        let mut own = Vec::new();
        for change in related_changes(session, changes)? {
            if tally
                .proposal(change)
                .is_some_and(|it| it.author == *author)
            {
                messages.extend(due_messages(session, author, change, &shown)?);
                own.push(change);
            }
        }
        let mut new_keys = BTreeSet::new();
        for change in own {
            let repeated = open_remarks(session, author, change, &messages);
            messages.extend(repeated);
            // The same output shows the state, so the watcher need not tell the agent of that.
            if changes.contains(&change) && AgentRecord::exists(&session.repo, change) {
                let view = session.view_without_rivals(session.latest_version(change))?;
                new_keys.extend(causes_in_state(session, &view));
            }
        }
        if !messages.is_empty() {
            let origins = Origins::of(session)?;
            messages.retain(|message| !origins.is_elsewhere(message.present_change()));
        }
        let feedback = fitting(tally, messages);
        let new = feedback.shown.iter().filter(|message| message.is_new);
        new_keys.extend(new.map(Message::key));
        Ok(Self {
            new_keys,
            author: Some(author.clone()),
            feedback,
        })
    }

    /// Returns the last message that ends a wait early, because it is new and asks for an answer.
    pub fn interruption(&self) -> Option<&Message> {
        let mut messages = self.feedback.shown.iter();
        messages.rfind(|message| message.is_new && message.asks_for_answer)
    }

    /// Drops what was shown before, except for these changes.
    pub(crate) fn repeat_only(&mut self, changes: &[EntryId]) {
        let messages = &mut self.feedback.shown;
        messages.retain(|it| it.is_new || changes.contains(&it.change_id));
    }

    /// Returns whether a finding of a task only repeats the start of one of these messages.
    pub fn has_finding(&self, signed: &SignedFinding) -> bool {
        let finding = &signed.finding;
        self.feedback.shown.iter().any(|message| {
            let is_at = |place: &Place| {
                place.file == finding.file && place.new_line().map(u64::from) == finding.line
            };
            message.member == signed.member && message.signed_place.as_ref().is_some_and(is_at)
        })
    }

    /// Drops the rejections that the same output has as complaints. They still count as shown.
    pub(crate) fn leave_out(&mut self, complaints: &[Complaint]) {
        self.feedback.shown.retain(|message| {
            let is_same = |it: &Complaint| {
                let words = Remark::parse(&it.text).map(|remark| remark.words);
                it.member == message.member && *words.as_ref().unwrap_or(&it.text) == message.text
            };
            message.verdict != Some(Verdict::Reject) || !complaints.iter().any(is_same)
        });
    }

    /// Notes that the author has seen all of this. Call it only after the output was written, so that
    /// a killed command loses nothing.
    pub fn mark_as_shown(&self, repo: &Repo) {
        if let Some(author) = &self.author {
            memo_of(author, repo).add(self.new_keys.iter().cloned());
        }
    }
}

/// What a change asks of its author now.
#[derive(Debug, Clone)]
pub(crate) struct AuthorTurn {
    /// Never empty.
    pub causes: BTreeSet<String>,
    /// Whether a command has shown her all of them.
    pub is_shown: bool,
    /// Whether she only has to stop.
    pub is_closing: bool,
}

impl AuthorTurn {
    /// Returns `None` if the change needs nothing. A comment is a cause only until it is shown.
    pub(crate) fn of(session: &Session, view: &ProposalView) -> Result<Option<Self>> {
        let shown = BTreeSet::from_iter(memo_of(&view.proposer, &session.repo).lines());
        let mut causes = causes_in_state(session, view);
        if !view.status.standing.has_ended() {
            for message in due_messages(session, &view.proposer, view.change_id, &shown)? {
                if message.is_new && message.asks_for_answer {
                    causes.insert(message.key());
                }
            }
        }
        if causes.is_empty() {
            return Ok(None);
        }
        Ok(Some(Self {
            is_shown: causes.is_subset(&shown),
            is_closing: closed_by(&session.loaded.tally, view.id).is_some(),
            causes,
        }))
    }
}

/// Returns the first versions of some changes, and of all that they replace or are built on.
fn related_changes(session: &Session, changes: &[EntryId]) -> Result<BTreeSet<EntryId>> {
    let tally = &session.loaded.tally;
    let mut due = Vec::new();
    for change in changes {
        due.extend(changes_below(session, *change)?);
    }
    let mut related = BTreeSet::new();
    while let Some(change) = due.pop().map(|it| tally.first_version(it)) {
        if related.insert(change) {
            due.extend(replaced_changes(tally, change));
            due.extend(tally.lower_change(change));
        }
    }
    Ok(related)
}

/// Returns what is new about one version, and what its author has neither replied to nor revised.
fn due_messages(
    session: &Session,
    author: &MemberName,
    change: EntryId,
    shown: &BTreeSet<String>,
) -> Result<Vec<Message>> {
    let tally = &session.loaded.tally;
    let dag = tally.dag();
    let mut replies = Vec::new();
    let mut texts = Vec::new();
    for (entry, comment) in comments_of_version(tally, change) {
        if NoticeKind::of(&comment.text).is_some() {
            continue;
        }
        if entry.member == *author {
            let thread = ThreadReply::parse(&comment.text).map(|it| it.thread);
            replies.extend(dag.find(entry.id).map(|index| (index, thread)));
        } else if !only_marks_findings(&comment.text) && !ThreadReply::is_bare_mark(&comment.text) {
            texts.push((entry, comment.proposal, None, &comment.text, None));
        }
    }
    for signed in reviews_of_version(tally, change) {
        let SignedReview { entry, review } = signed;
        if entry.member != *author && is_for_author(session, signed)? {
            let log = LogName::in_review(review);
            texts.push((
                entry,
                review.proposal,
                Some(review.verdict),
                &review.text,
                log,
            ));
        }
    }
    if texts.is_empty() {
        return Ok(Vec::new());
    }
    let replaced_by = successor(tally, change).map(|it| tally.first_version(it));
    let all_threads = threads(tally, change);
    let mut places = MovedPlaces::to(change, session);
    let mut messages = Vec::new();
    for (entry, proposal, verdict, text, log_name) in texts {
        let is_new = !shown.contains(&key_of(change, entry.id));
        let is_taken_back =
            verdict.is_some() && last_review(session, proposal, &entry.member) != Some(entry.id);
        let reply = ThreadReply::parse(text);
        let id = reply
            .as_ref()
            .map_or_else(|| thread_id(entry.id, text), |it| it.thread.clone());
        let thread = all_threads.iter().find(|it| it.id == id);
        // A reply to one remark leaves the other remarks unanswered.
        let is_answered = replies.iter().any(|(own, named)| {
            let is_about_it = thread.is_none() || named.as_ref().is_none_or(|it| *it == id);
            is_about_it
                && dag
                    .find(entry.id)
                    .is_some_and(|said| dag.reaches(said, *own))
        });
        let is_settled = is_taken_back
            || is_answered
            || replaced_by.is_some()
            || thread.is_some_and(|it| it.is_done);
        if is_removed(tally, &entry.member) || (!is_new && is_settled) {
            continue;
        }
        let is_reply = thread.is_some() && reply.is_some();
        let words = match (thread, reply) {
            (Some(_), Some(reply)) => reply.words,
            (Some(thread), None) => thread.remark.words.clone(),
            (None, _) => text.clone(),
        };
        let log = log_name.map(|it| FailureLog::fetch(&session.repo, it));
        let text = FailureLog::after_text(log.as_ref(), &words);
        let later = reviews_since(tally, change, entry);
        let comes_with_approval = verdict.is_none()
            && later
                .last()
                .is_some_and(|last| last.review.verdict == Verdict::Approve);
        let is_fixed = later
            .first()
            .is_some_and(|next| is_answered_by_revision(tally, next));
        let asks_for_answer = match verdict {
            None => !comes_with_approval && !is_fixed,
            // The rejection of the present version changes the state of the change instead.
            Some(Verdict::Reject) => replaced_by.is_some() && !is_fixed,
            Some(Verdict::Approve | Verdict::Abstain) => false,
        };
        let mut message = Message {
            replaced_by,
            verdict,
            comes_with_approval,
            is_reply,
            log,
            is_new,
            asks_for_answer,
            ..Message::comment(change, entry.id, &entry.member, text)
        };
        if let Some(thread) = thread {
            message.point_at(thread, session, &mut places);
        }
        messages.push(message);
    }
    Ok(messages)
}

/// Returns the reviews that the member of an entry has signed from there on, the earliest first. They
/// can be of a revision, because she may point at a line that only the earlier version has.
fn reviews_since<'a>(tally: &'a Tally, change: EntryId, entry: &Entry) -> Vec<SignedReview<'a>> {
    let versions = revisions(tally, change).chain([change]);
    let mut reviews = Vec::from_iter(versions.flat_map(|id| reviews_of_version(tally, id)));
    reviews.retain(|signed| signed.entry.member == entry.member && signed.entry.seq >= entry.seq);
    reviews.sort_by_key(|signed| signed.entry.seq);
    reviews
}

/// Returns whether a review is a rejection that a revision of its version knows.
fn is_answered_by_revision(tally: &Tally, signed: &SignedReview<'_>) -> bool {
    let rejected = tally.first_version(signed.review.proposal);
    signed.review.verdict == Verdict::Reject
        && revisions(tally, rejected).any(|revision| knows(tally, revision, signed.entry.id))
}

fn knows(tally: &Tally, later: EntryId, earlier: EntryId) -> bool {
    let dag = tally.dag();
    match (dag.find(earlier), dag.find(later)) {
        (Some(earlier), Some(later)) => dag.reaches(earlier, later),
        _ => false,
    }
}

/// Returns the remarks that the rejections of a change repeat: those of their members that are not done.
/// Leaves out the `listed` ones, and those to which the author has replied since.
fn open_remarks(
    session: &Session,
    author: &MemberName,
    change: EntryId,
    listed: &[Message],
) -> Vec<Message> {
    let tally = &session.loaded.tally;
    let rejections = rejections_of_version(tally, change);
    let has_ended = tally.is_withdrawn(change) || tally.was_decided(change);
    if rejections.is_empty() || has_ended || closed_by(tally, change).is_some() {
        return Vec::new();
    }
    let mut places = MovedPlaces::to(change, session);
    let mut messages = Vec::new();
    for thread in threads(tally, change) {
        let mut of_member = rejections.iter();
        let Some(rejection) = of_member.find(|signed| signed.entry.member == thread.member) else {
            continue;
        };
        let is_listed = listed
            .iter()
            .any(|message| !message.is_reply && message.thread.as_ref() == Some(&thread.id));
        let is_answered = thread
            .replies
            .iter()
            .any(|reply| reply.member == *author && knows(tally, reply.entry, rejection.entry.id));
        if thread.is_done || is_listed || is_answered || is_removed(tally, &thread.member) {
            continue;
        }
        let words = thread.remark.words.clone();
        let mut message = Message {
            is_new: false,
            is_repeated: true,
            ..Message::comment(change, thread.entry, &thread.member, words)
        };
        message.point_at(&thread, session, &mut places);
        messages.push(message);
    }
    messages
}

/// Such a comment, as an owner's dismissal, is meant for the panel and asks nothing of the author.
fn only_marks_findings(text: &str) -> bool {
    text.lines().all(|line| Mark::parse(line).is_some())
}

/// Returns whether the text of a review is meant for the author. An agent's approval only says what
/// was checked, and a panel tracks the findings of its reviewer programs by itself.
fn is_for_author(session: &Session, signed: SignedReview<'_>) -> Result<bool> {
    let SignedReview { entry, review } = signed;
    let is_empty = review.text.trim().is_empty() && LogName::in_review(review).is_none();
    if is_empty || Provenance::of(&review.evidence).is_some() {
        return Ok(false);
    }
    let member = session.charter()?.1.member(&entry.member);
    Ok(review.verdict == Verdict::Reject || member.is_some_and(|it| it.kind == MemberKind::Human))
}

/// Keeps the entries that fit into one output, the new ones first, and puts them in causal order.
fn fitting(tally: &Tally, messages: Vec<Message>) -> Bounded<Message> {
    let mut entries: BTreeMap<_, Vec<Message>> = BTreeMap::new();
    for message in messages {
        let position = (causal_rank(tally, message.entry), message.entry);
        let entry = entries.entry((!message.is_new, position)).or_default();
        entry.push(message);
    }
    let mut fitted = Bounded::default();
    let mut bytes = 0;
    for entry in entries.into_values() {
        if bytes > OUTPUT_BYTES {
            fitted.more += entry.len();
            continue;
        }
        bytes += entry.iter().map(|it| it.text.len()).sum::<usize>();
        fitted.shown.extend(entry);
    }
    fitted
        .shown
        .sort_by_key(|it| (causal_rank(tally, it.entry), it.entry));
    fitted
}
