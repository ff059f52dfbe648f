//! What the planner returns, and what comes back from its jobs.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Tally, head_of_report};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_team::changes::messages::notice_format::Notice;
use git_quorum_team::changes::refs::conflict_queue::ConflictQueue;
use git_quorum_team::changes::reviewing::check::CheckOutcome;
use git_quorum_team::changes::versions::model_reviews::models_with_say;
use git_quorum_team::changes::versions::notices::{call_for_person, needs_person};
use git_quorum_team::changes::versions::request_versions::standing_verdict;
use git_quorum_team::design::Design;
use git_quorum_team::runtime::events::Event;
use git_quorum_team::runtime::jobs::CheckId;
use git_quorum_team::runtime::member_loop::SHORTEST;
use git_quorum_team::session::test_queue::TestQueue;
use git_quorum_team::{Error, Result};

use super::history::{is_rejected_by_owner, rejecters};
use super::load::{Load, Priority};
use super::referral::Referral;
use super::review_text::Remarks;
use super::situation::{MainBranch, Roster, Situation};
use crate::reviewer::no_result::NoResult;
use crate::reviewer::prompt::Dispute;
use crate::reviewer::reading::Reading;
use crate::service::state::MainCheck;
use crate::service::state::memory::Rejection;

/// After how long a job that found no room tries again. Another panel may have ended a job by then.
const RETRY_WITHOUT_ROOM: Duration = Duration::from_secs(1);

/// What a panel does now, in this order.
#[derive(Default)]
pub(crate) struct Plan {
    pub end: Vec<JobId>,
    pub start: Vec<NewJob>,
    /// These are saved before the statements are signed, because a rejection can close its change.
    pub rejections: Vec<Rejection>,
    /// The verdicts that take the place of remembered ones. These are saved first too.
    pub verdicts: Vec<(ReviewId, Reading)>,
    pub statements: BTreeMap<MemberName, Vec<Statement>>,
    pub events: Vec<Event>,
    /// The changes that wait for another one, each with that change.
    pub waiting: BTreeMap<EntryId, EntryId>,
    /// What authors are told about their turns.
    pub conflict_queue: ConflictQueue,
    /// What the members need to know when they make batches and renewals.
    pub queue: TestQueue,
    /// When to plan again, even if nothing happens. `None` if nothing waits for a time.
    pub wake_after: Option<Duration>,
    /// The changes with a review that finds no room.
    pub without_room: BTreeSet<EntryId>,
    /// The changes whose author has had all reviews of the day.
    pub over_budget: BTreeSet<EntryId>,
}

/// One reviewer's work on the content of a change.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ReviewId {
    /// The key of its verdict, or of its judgement of a dispute.
    pub content: Digest,
    pub reviewer: MemberName,
}

/// A job. No two with the same id run at once.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum JobId {
    Review(ReviewId),
    Check(CheckId),
    /// This check runs on the main branch.
    Main(MemberName),
}

/// A job to start.
pub(crate) struct NewJob {
    pub work: Work,
    pub priority: Priority,
}

/// What a job does.
#[derive(Debug, Clone)]
pub(crate) enum Work {
    Review {
        id: ReviewId,
        change: EntryId,
        /// The run counts for this author.
        author: MemberName,
        /// The rejected changes whose findings the reviewer gets.
        earlier: Vec<EntryId>,
        kind: ReviewKind,
    },
    Check(CheckId),
    Main {
        check: MemberName,
        tester: MemberName,
        branch: MainBranch,
        /// Whether an earlier pass of the same files is in doubt.
        must_run: bool,
    },
}

/// Who reads a change, and for what.
#[derive(Debug, Clone)]
pub(crate) enum ReviewKind {
    Own,
    StandIn,
    Dispute(Dispute),
}

/// How a job has ended.
pub(crate) enum JobResult {
    Review(ReviewId, std::result::Result<Reading, NoResult>),
    Check(CheckId, Result<CheckOutcome>),
    Main(MemberName, Result<MainCheck>),
}

impl Work {
    pub(crate) fn id(&self) -> JobId {
        match self {
            Self::Review { id, .. } => JobId::Review(id.clone()),
            Self::Check(id) => JobId::Check(id.clone()),
            Self::Main { check, .. } => JobId::Main(check.clone()),
        }
    }

    /// Returns who runs which check. `None` for a review.
    pub(crate) fn tester_and_check(&self) -> Option<(&MemberName, &MemberName)> {
        match self {
            Self::Review { .. } => None,
            Self::Check(id) => Some((&id.member, &id.check)),
            Self::Main { check, tester, .. } => Some((tester, check)),
        }
    }

    /// Returns the result of a job that could not do this work.
    pub(crate) fn failed(&self, error: Error) -> JobResult {
        match self.id() {
            JobId::Review(id) => JobResult::Review(id, Err(error.into())),
            JobId::Check(id) => JobResult::Check(id, Err(error)),
            JobId::Main(check) => JobResult::Main(check, Err(error)),
        }
    }
}

/// A plan in the making.
pub(super) struct Planning<'a> {
    pub situation: &'a Situation<'a>,
    pub tally: &'a Tally,
    pub roster: &'a Roster,
    /// The jobs of all panels, with those of this plan.
    pub load: Load,
    /// The check of each test that runs in this panel, with those of this plan.
    pub tests: Vec<MemberName>,
    /// The further runs of reviewers that are due, and start if there is room in the end.
    pub retries: Vec<(ReviewId, Work)>,
    /// The changes that get no review and no approval, because another one goes first.
    pub held: BTreeSet<EntryId>,
    /// The changes whose reviews do not wait for their tests, because the conflict queue may wait
    /// for both.
    pub resolutions: BTreeSet<EntryId>,
    pub plan: Plan,
    design_digest: OnceCell<Option<Digest>>,
}

impl<'a> Planning<'a> {
    pub(crate) fn new(situation: &'a Situation<'a>, roster: &'a Roster, load: Load) -> Self {
        Self {
            situation,
            tally: situation.tally,
            roster,
            load,
            tests: Vec::new(),
            retries: Vec::new(),
            held: BTreeSet::new(),
            resolutions: BTreeSet::new(),
            plan: Plan::default(),
            design_digest: OnceCell::new(),
        }
    }

    /// Returns the digest of the design decisions in force. `None` if there are none.
    pub(crate) fn design_digest(&self) -> Option<Digest> {
        *self
            .design_digest
            .get_or_init(|| Design::of(self.tally).digest())
    }

    /// Has a member sign a statement, unless the ledger has it already.
    pub(crate) fn sign(&mut self, member: &MemberName, statement: Statement) {
        if is_due(self.tally, member, &statement) {
            let own = self.plan.statements.entry(member.clone()).or_default();
            own.push(statement);
        }
    }

    /// Signs a reviewer's verdict on a rejected change. An approval becomes a notice.
    pub(crate) fn sign_on_rejected(
        &mut self,
        member: &MemberName,
        change: EntryId,
        reading: &Reading,
    ) {
        if reading.verdict == Verdict::Reject {
            self.sign(member, Statement::Review(reading.review(change, &[])));
        } else if self.tally.opinion(member, change).is_none() {
            self.sign(member, Notice::HoldsApproval(&reading.text).on(change));
        }
    }

    /// Returns the reviewers that may judge a change of an author.
    pub(crate) fn reviewers_for(&self, author: &MemberName) -> Vec<&'a MemberName> {
        let mut reviewers = Vec::from_iter(&self.roster.reviewers);
        reviewers.retain(|name| *name != author && self.situation.charter.member(name).is_some());
        reviewers
    }

    /// Returns whether a verdict of the reviewers could still matter for a change.
    pub(crate) fn is_for_reviewers(&self, change: EntryId) -> bool {
        if self.roster.reads_first {
            return !models_with_say(self.tally, change).is_empty();
        }
        !is_rejected_by_owner(self.situation, change)
    }

    /// Says that a change needs the owner, unless she has rejected it. Then it is the author's turn.
    pub(crate) fn leave_to_owner(&mut self, member: &MemberName, change: EntryId, why: Referral) {
        let charter = self.situation.charter;
        if let Referral::DailyLimit { .. } = why {
            self.plan.over_budget.insert(change);
        }
        if !rejecters(self.tally, change).any(|it| charter.is_owner(&it.member)) {
            self.sign(member, why.on(change));
        }
    }

    /// Returns whether as many jobs of a check run as a tester has directories.
    pub(crate) fn lacks_directory(&self, tester: &MemberName, check: &MemberName) -> bool {
        let limit = self.roster.testers.get(tester).and_then(|it| it.parallel);
        let running = self.tests.iter().filter(|it| *it == check).count();
        limit.is_some_and(|limit| running >= limit.get().into())
    }

    /// Ends a test, which frees its directory.
    pub(crate) fn end_test(&mut self, id: &CheckId) {
        self.plan.end.push(JobId::Check(id.clone()));
        if let Some(index) = self.tests.iter().position(|it| *it == id.check) {
            self.tests.remove(index);
        }
    }

    /// Starts a job. Returns `false` if the job has to wait for room, or for a directory.
    pub(crate) fn start(&mut self, work: Work, priority: Priority) -> bool {
        let test = work.tester_and_check();
        if test.is_some_and(|(tester, check)| self.lacks_directory(tester, check)) {
            return false;
        }
        let priority = match work {
            Work::Review { .. } => self.load.of_review(priority),
            _ => priority,
        };
        if !self.load.has_room(priority) {
            if let Work::Review { change, .. } = work {
                self.plan.without_room.insert(change);
            }
            self.wake_after(RETRY_WITHOUT_ROOM);
            return false;
        }
        self.tests.extend(test.map(|(_, check)| check.clone()));
        self.load.add(priority);
        self.plan.start.push(NewJob { work, priority });
        true
    }

    /// Returns how many reviews of an author's changes this plan starts.
    pub(crate) fn reviews_of(&self, name: &MemberName) -> u32 {
        let mut count = 0;
        let started = self.plan.start.iter().map(|job| &job.work);
        for work in started.chain(self.retries.iter().map(|(_, work)| work)) {
            count += u32::from(matches!(work, Work::Review { author, .. } if author == name));
        }
        count
    }

    /// Asks for another plan when a pause is over. Returns whether it still lasts.
    pub(crate) fn waits_for(&mut self, left: Duration) -> bool {
        if !left.is_zero() {
            self.wake_after(left);
        }
        !left.is_zero()
    }

    fn wake_after(&mut self, pause: Duration) {
        let earliest = self.plan.wake_after.map_or(pause, |it| it.min(pause));
        self.plan.wake_after = Some(earliest);
    }
}

/// Returns how long a panel waits after a step, unless something wakes it. `None` if no timer runs.
/// If the ledger has grown during the step, the plan is stale and the next step is due at once.
pub(crate) fn pause_after_step(
    has_new_entries: bool,
    timers: &[Option<Duration>],
) -> Option<Duration> {
    if has_new_entries {
        return Some(Duration::ZERO);
    }
    let earliest = *timers.iter().flatten().min()?;
    Some(earliest.max(SHORTEST))
}

/// Returns whether a member has not yet said this, or anything in its place.
pub(crate) fn is_due(tally: &Tally, member: &MemberName, statement: &Statement) -> bool {
    match statement {
        _ if statement.proposal().is_none_or(|id| tally.is_withdrawn(id)) => false,
        Statement::Review(review) => match standing_verdict(tally, review.proposal, member) {
            None => true,
            // A new charter can end an approval.
            Some(Verdict::Approve) => review.verdict == Verdict::Approve,
            Some(_) => Remarks::parse(&review.text).retracts,
        },
        Statement::Check(report) => {
            let mut id = CheckId::new(tally, report.proposal, &report.name, member);
            id.head = head_of_report(report);
            id.is_wanted(tally)
        }
        Statement::Comment(comment) => match Notice::parse(&comment.text) {
            Some(Notice::NeedsPerson(_)) => needs_person(tally, comment.proposal).is_none(),
            // A failure since the last notice calls for another one, even with the same words.
            Some(Notice::EarlySuccess { check, .. }) => {
                !tally.has_all_approvals(comment.proposal)
                    && !tally
                        .early_successes(comment.proposal, &check)
                        .contains(member)
            }
            Some(Notice::NeedsNoPerson(_)) => {
                call_for_person(tally, comment.proposal).is_some_and(|(caller, _)| caller == member)
            }
            _ => {
                let mut earlier = tally.comments(comment.proposal).into_iter();
                !earlier.any(|(entry, old)| entry.member == *member && old.text == comment.text)
            }
        },
        _ => false,
    }
}
