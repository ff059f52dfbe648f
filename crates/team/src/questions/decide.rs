//! Recording a design decision (`ledger-spec/design-decisions.md`, "Recording").

use std::time::Duration;

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Withdraw, limits};
use git_quorum_repository::hint::Hint;
use schemars::JsonSchema;
use serde::Serialize;

use super::ask::append;
use super::design_list::DesignDecisionView;
use super::seen_design::SeenDesign;
use crate::changes::planning::proposal_step::next_hint;
use crate::changes::proposing::parallel_work::ParallelWork;
use crate::changes::signing::draft::approve;
use crate::design::{
    Design, DesignDecision, DesignState, DesignText, REPEAL, is_topic, reserving_question, topic,
};
use crate::session::settings::team_author;
use crate::{Answer, Bounded, Code, Error, Result, Session, Writer, hints};

/// How many design decisions of one member may be pending.
const MOST_PENDING: usize = 10;

/// How often, and after which pause, a call looks whether its rivals have given way.
const POLLS: usize = 10;
const PAUSE: Duration = Duration::from_millis(300);

/// A design decision to record.
pub struct Decide {
    pub topic: MemberName,
    pub choice: String,
    /// They must give the reason if the topic has a design decision already.
    pub details: String,
}

impl Decide {
    fn text(&self) -> String {
        let whole = format!("{}\n{}", self.choice.trim(), self.details.trim());
        whole.trim_end().to_owned()
    }
}

/// What came of `decide`.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct DesignRecorded {
    /// The design decision. `None` if nothing was recorded.
    pub decision: Option<DesignDecisionView>,
    /// Whether the ledger had the same one already.
    pub existing: bool,
    /// The design decisions that arrived since this working tree last looked. If there are any,
    /// nothing was recorded.
    pub unseen: Bounded<DesignDecisionView>,
    /// Whether one of those is on the same topic.
    pub topic_is_taken: bool,
    /// The design decisions that arrived without keeping this one from being recorded.
    pub also_arrived: Bounded<DesignDecisionView>,
    /// The code of other agents. Absent if the design decision was recorded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub work: Option<ParallelWork>,
}

/// Which design decisions of others stop an attempt, if its agent has not seen them.
#[derive(Clone, Copy)]
struct Attempt<'a> {
    topic: &'a MemberName,
    yields_to_other_topics: bool,
}

impl<'a> Attempt<'a> {
    /// An agent is interrupted only once where reviewers will compare its decision with the others.
    fn new(writer: &Writer, seen: &SeenDesign, topic: &'a MemberName) -> Result<Self> {
        let session = writer.session();
        let has_reviewers = !session.charter()?.1.votes(writer.member());
        Ok(Self {
            topic,
            yields_to_other_topics: !(has_reviewers && seen.was_interrupted),
        })
    }

    fn yields_to(self, other: &DesignDecision<'_>) -> bool {
        self.yields_to_other_topics || other.topic() == self.topic
    }
}

/// Records a design decision and pushes it, unless it yields to one that is not among those `seen`.
///
/// Read `seen` before you open the writer. Opening waits for other calls that sign with the same
/// key, and one of them may run in this working tree.
pub fn decide(
    writer: &mut Writer,
    mut seen: SeenDesign,
    request: &Decide,
) -> Result<Answer<DesignRecorded>> {
    let session = writer.session();
    check_choice(request)?;
    check_not_reserved(&session.loaded.tally, &request.topic)?;
    let design = Design::of(&session.loaded.tally);
    let unseen = seen.unseen(&design);
    let attempt = Attempt::new(writer, &seen, &request.topic)?;
    if unseen.iter().any(|it| attempt.yields_to(it)) {
        return not_recorded(session, attempt.topic, &unseen);
    }
    let on_topic = design.on_topic(&request.topic);
    let latest = on_topic.iter().rfind(|it| it.state.is_current());
    if let Some(same) = latest.filter(|it| it.text() == request.text()) {
        let id = same.id();
        if same.proposal.author != *writer.member() {
            return recorded(writer, seen, id, true);
        }
        // An earlier call may have ended before its push.
        return complete(writer, seen, attempt, id, true);
    }
    let id = sign(writer, request, &mut seen)?;
    complete(writer, seen, attempt, id, false)
}

/// Signs a design decision or a repeal, if the earlier ones allow that. Pushes nothing.
pub(super) fn sign(
    writer: &mut Writer,
    request: &Decide,
    seen: &mut SeenDesign,
) -> Result<EntryId> {
    let whole = writer.masked(request.text());
    let session = writer.session();
    let branch = own_branch(session)?;
    let text = DesignText {
        branch: branch.as_deref(),
        text: &whole,
    };
    check_length(text)?;
    let design = Design::of(&session.loaded.tally);
    let on_topic = design.on_topic(&request.topic);
    if let Some(last) = on_topic.last() {
        check_not_rejected(session, last, text.text)?;
    }
    let latest = on_topic.iter().rfind(|it| it.state.is_current());
    if let Some(old) = latest {
        check_may_replace(old, request, writer.member())?;
    }
    check_room(&design, writer.member(), &request.topic)?;
    let question = latest.map(|it| it.answer.question);
    propose(writer, question, &request.topic, text, seen)
}

/// Publishes a design decision that the member has signed, and reports what came of it.
fn complete(
    writer: &mut Writer,
    mut seen: SeenDesign,
    attempt: Attempt<'_>,
    id: EntryId,
    existing: bool,
) -> Result<Answer<DesignRecorded>> {
    match publish(writer, attempt, id) {
        Ok(true) => recorded(writer, seen, id, existing),
        Ok(false) => {
            let session = writer.session();
            not_recorded(session, attempt.topic, &rivals(&session.loaded.tally, id))
        }
        Err(error) => {
            // The next try must not take it for the design decision of another agent.
            let own = find_decision(&writer.session().loaded.tally, id);
            seen.mark(own.as_slice())?;
            Err(error)
        }
    }
}

/// Pushes a proposal, and then approves or withdraws it. Returns whether it stays.
fn publish(writer: &mut Writer, attempt: Attempt<'_>, id: EntryId) -> Result<bool> {
    writer.finish(&[])?;
    let stays = wins_race(writer, attempt, id)?;
    if stays {
        approve(writer, id)?;
    } else {
        writer.append(vec![Statement::Withdraw(Withdraw { proposal: id })], None)?;
    }
    writer.finish(&[])?;
    Ok(stays)
}

/// Returns the branch that names the agent. `None` if the member does, because no agents share its key.
fn own_branch(session: &Session) -> Result<Option<String>> {
    let is_shared = session.repo.is_linked_worktree() && team_author(&session.repo)?.is_some();
    if !is_shared && !session.is_author_of_panel() {
        return Ok(None);
    }
    let head = session.repo.head()?;
    Ok(head.map(|name| RefName::shorten(&name).replace(char::is_control, "?")))
}

fn check_choice(request: &Decide) -> Result<()> {
    if request.choice.trim().is_empty() {
        let next = format!("git quorum decide {} CHOICE", request.topic);
        let next = format!("say what you choose: {next}");
        return Err(Error::new(Code::BadInput, "The choice is empty.").hint(next));
    }
    if request.text().lines().next() == Some(REPEAL) {
        let message = "These words withdraw a design decision, so they cannot be a choice.";
        let next = Hint::after(
            "to do that",
            format!("git quorum withdraw {} -m WHY", request.topic),
        );
        return Err(Error::new(Code::BadInput, message).hint(next));
    }
    Ok(())
}

fn check_length(text: DesignText<'_>) -> Result<()> {
    let excess = text.description().len().saturating_sub(limits::TEXT_BYTES);
    if excess > 0 {
        let message = format!("The choice and its details are {excess} bytes too long.");
        let next = "shorten them, or divide them among several topics";
        return Err(Error::new(Code::BadInput, message).hint(next));
    }
    Ok(())
}

pub(super) fn check_not_reserved(tally: &Tally, name: &MemberName) -> Result<()> {
    let Some(question) = reserving_question(tally, name) else {
        return Ok(());
    };
    let short = question.short();
    let message = format!(
        "Nothing was recorded, because {name} is a question ({short}) that no program may settle. \
         You can only propose an answer."
    );
    let next = Hint::after("read it first", format!("git quorum questions {short}"));
    Err(Error::new(Code::WouldNotCount, message).hint(next))
}

/// Fails if the text repeats a rejected design decision, because it would get the same verdict.
fn check_not_rejected(session: &Session, last: &DesignDecision<'_>, text: &str) -> Result<()> {
    if last.state != DesignState::Rejected
        || last.text() != text
        || session.loaded.tally.is_withdrawn(last.id())
    {
        return Ok(());
    }
    let short = last.id().short();
    let message =
        format!("Nothing was recorded, because the same design decision ({short}) was rejected.");
    let next = Hint::after(
        "decide it differently, or read the reasons",
        format!("git quorum show {short}"),
    );
    Err(Error::new(Code::NotDecided, message).hint(next))
}

fn check_may_replace(
    old: &DesignDecision<'_>,
    request: &Decide,
    member: &MemberName,
) -> Result<()> {
    let name = &request.topic;
    let author = &old.proposal.author;
    if old.state == DesignState::Pending && author != member {
        let message = format!(
            "{author} has a pending design decision on {name}, so nothing was recorded. You can \
             replace it once it is in force."
        );
        return Err(Error::new(Code::NotDecided, message).hint(hints::show(old.id())));
    }
    if request.details.trim().is_empty() {
        let message = format!(
            "{name} has a design decision already, and others may build on it. Nothing was \
             overwritten. Replacing it needs a reason."
        );
        let next = Hint::after(
            "build on it, or say why not",
            format!("git quorum decide {name} CHOICE -m WHY"),
        );
        return Err(Error::new(Code::BadInput, message).hint(next));
    }
    Ok(())
}

/// Fails if too many of a member's design decisions on other topics are pending.
fn check_room(design: &Design<'_>, member: &MemberName, name: &MemberName) -> Result<()> {
    let own = design.current().filter(|it| it.proposal.author == *member);
    let pending = own.filter(|it| it.state == DesignState::Pending && it.topic() != name);
    if pending.count() < MOST_PENDING {
        return Ok(());
    }
    let message = format!(
        "{MOST_PENDING} design decisions by {member} wait for their reviews, so nothing was recorded."
    );
    let next = "try again when reviewers have judged one of them";
    Err(Error::new(Code::NotDecided, message).hint(next))
}

/// Signs the proposal. It takes the place of the member's undecided ones on the topic, so their
/// objections pass on to it.
fn propose(
    writer: &mut Writer,
    question: Option<EntryId>,
    name: &MemberName,
    text: DesignText<'_>,
    seen: &mut SeenDesign,
) -> Result<EntryId> {
    let question = match question.or_else(|| find_topic(&writer.session().loaded.tally, name)) {
        Some(id) => id,
        None => append(writer, Statement::Ask(topic(name.clone())), "topic")?,
    };
    let tally = &writer.session().loaded.tally;
    let Some(slot) = tally.next_slot(&Subject::Question(question)) else {
        return Err(Error::internal("The topic has no chain of answers."));
    };
    let mut statements = vec![Statement::ProposeAnswer(text.proposal(question, slot.base))];
    for old in tally.rivals(&slot) {
        let has_room = statements.len() < limits::STATEMENTS;
        if has_room && old.author == *writer.member() && !tally.is_withdrawn(old.id) {
            statements.push(Statement::Withdraw(Withdraw { proposal: old.id }));
            seen.forget(old.id);
        }
    }
    let Some(id) = writer.append(statements, None)? else {
        return Err(Error::internal("The design decision was not appended."));
    };
    Ok(id)
}

fn find_topic(tally: &Tally, name: &MemberName) -> Option<EntryId> {
    let mut questions = tally.questions();
    let (id, _) = questions.find(|(_, it)| it.slug == *name && is_topic(it))?;
    Some(id)
}

/// Returns whether a pushed proposal may stay. Members with other keys can push at the same moment.
///
/// Each fetches after its push, so at least one of two sees the other. The one with the higher id
/// gives way at once. The other one waits for that, because its rival may have seen nothing.
fn wins_race(writer: &mut Writer, attempt: Attempt<'_>, id: EntryId) -> Result<bool> {
    for _ in 0..POLLS {
        writer.refresh()?;
        let tally = &writer.session().loaded.tally;
        let mut rivals = rivals(tally, id);
        rivals.retain(|it| attempt.yields_to(it));
        if rivals.is_empty() || tally.is_reviewed(id) || tally.is_decided(id) {
            return Ok(true);
        }
        if rivals.iter().any(|it| it.id() < id) {
            break;
        }
        writer.clock().sleep(PAUSE);
    }
    Ok(false)
}

/// Returns the design decisions that were made at the same time as this one: neither knew the other.
fn rivals(tally: &Tally, id: EntryId) -> Vec<DesignDecision<'_>> {
    let Some(own) = tally.proposal(id).map(|it| it.place.entry) else {
        return Vec::new();
    };
    let dag = tally.dag();
    let mut rivals = Vec::new();
    for other in tally.proposals() {
        let entry = other.place.entry;
        if !dag.reaches(entry, own)
            && !dag.reaches(own, entry)
            && let Some(rival) = find_decision(tally, other.id)
            && rival.state.is_current()
        {
            rivals.push(rival);
        }
    }
    rivals
}

pub(super) fn find_decision(tally: &Tally, id: EntryId) -> Option<DesignDecision<'_>> {
    let question = tally.content_of(id)?.as_answer()?.question;
    let design = Design::on(tally, [(question, tally.question(question)?)]);
    design.get(id).copied()
}

fn not_recorded(
    session: &Session,
    topic: &MemberName,
    unseen: &[DesignDecision<'_>],
) -> Result<Answer<DesignRecorded>> {
    let mut seen = SeenDesign::read(&session.repo)?;
    seen.was_interrupted = true;
    seen.mark(unseen)?;
    let view = DesignRecorded {
        decision: None,
        existing: false,
        unseen: session.design_excerpt(unseen),
        topic_is_taken: unseen.iter().any(|it| it.topic() == topic),
        also_arrived: Bounded::default(),
        work: Some(ParallelWork::latest(session)?),
    };
    let next = if view.topic_is_taken {
        "follow that decision, and record what it leaves open under another topic; to replace it, \
         give your reason with -m WHY"
    } else {
        "follow what is decided; if your choice is still needed and fits, run the same command again"
    };
    let answer = Answer::no(Code::RefMoved, view).next(Hint::words(next));
    Ok(answer.notes(session.daily_notes(None)))
}

fn recorded(
    writer: &Writer,
    mut seen: SeenDesign,
    id: EntryId,
    existing: bool,
) -> Result<Answer<DesignRecorded>> {
    let session = writer.session();
    let Some(decision) = find_decision(&session.loaded.tally, id) else {
        return Err(Error::internal("The design decision is not in the ledger."));
    };
    let mut arrived = seen.unseen(&Design::of(&session.loaded.tally));
    arrived.retain(|it| it.topic() != decision.topic());
    seen.was_interrupted = false;
    seen.mark(&[arrived.as_slice(), &[decision]].concat())?;
    let next = if session.is_author_of_panel() {
        let words =
            "build on it now, and propose shared code first; a later command reports a rejection";
        (decision.state == DesignState::Pending).then(|| Hint::words(words))
    } else {
        next_hint(session, &session.view(id)?, Some(writer.member()))
    };
    let view = DesignRecorded {
        decision: Some(session.design_view(&decision)),
        existing,
        unseen: Bounded::default(),
        topic_is_taken: false,
        also_arrived: session.design_excerpt(&arrived),
        work: None,
    };
    let notes = session.daily_notes(Some(writer.member()));
    Ok(Answer::yes(view).next(next).notes(notes))
}
