//! What the reconciler returns.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Period, ProposalReport};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{ForgeStatement, PullRequest, Receipt, Statement};
use git_quorum_forge::{MergeMethod, NewRequest, NewReview, Post, Status};
use git_quorum_team::Error;
use git_quorum_team::changes::messages::notice_format::{CallReason, Notice};
use git_quorum_team::changes::versions::notices::{may_ask_for_person, needs_person};
use git_quorum_team::logs::MaskedLog;

use super::cause::Cause;
use super::ci_state::Ci;
use super::input::{HeadFacts, Input};
use super::maintainers::Maintainers;
use crate::service::forge::requests::view::{Intent, SeenRequest};
use crate::service::forge::requests::waits::Awaited;
use crate::service::state::request::{HeadState, OpenRequest};

/// What a panel does now about its branches.
#[derive(Debug, Default)]
pub(crate) struct Plan {
    pub proposals: Vec<NewProposal>,
    /// What each member signs, in this order.
    pub statements: BTreeMap<MemberName, Vec<Statement>>,
    /// The statements that must share an entry.
    pub entries: BTreeMap<MemberName, Vec<Vec<Statement>>>,
    /// The logs that those statements name.
    pub logs: Vec<MaskedLog>,
    /// What the next visit does on the forge before it fetches, in this order.
    pub actions: Vec<Action>,
    /// What the panel will sign after that fetch.
    pub intents: BTreeSet<Intent>,
    /// The proposals that may be reviewed and checked.
    pub live: BTreeMap<EntryId, LiveProposal>,
    /// Those of them for which the voters may vote.
    pub ready: BTreeSet<EntryId>,
    /// The requests that the next view must have, even if they are not open.
    pub requests: BTreeSet<u64>,
    /// The commits whose CI matters.
    pub commits: BTreeSet<Oid>,
    /// Those of them whose CI a request waits for.
    pub awaited_ci: BTreeSet<Oid>,
    /// The requests that wait for a post by the speaker.
    pub awaited_posts: BTreeSet<u64>,
    /// What the panel lacks from other machines.
    pub awaited: BTreeSet<Awaited>,
    /// Whether any of these waits has time left.
    pub is_waiting: bool,
    /// The proposals of open requests that other machines seem to have recorded as merged.
    pub reported_merges: BTreeSet<EntryId>,
    /// The open requests for the branches, with their states.
    pub open: Vec<OpenRequest>,
    /// Each concerns one request, which has to wait.
    pub errors: Vec<Error>,
}

/// A proposal that is live, is a confirmed follow-up, or is a local change without a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LiveProposal {
    /// What checks are about.
    pub checked: CheckedHead,
    /// Whether its code may not run on this machine.
    pub is_from_fork: bool,
    /// Whether the forge's CI has failed on its head, and is not waived. No review starts then.
    pub has_failed_ci: bool,
    /// Whether the reviewer reads it even if the other machines have decided or rejected it.
    pub is_verdict_owed: bool,
}

/// The commit on which a check runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct CheckedHead {
    /// The head of the request, or else the proposed commit.
    pub head: Oid,
    /// Its merge base with the branch.
    pub base: Oid,
}

/// A proposal whose synthetic commit is not written yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NewProposal {
    pub period: Period,
    pub from: Oid,
    pub tree: Oid,
    pub title: String,
    pub text: String,
    pub request: PullRequest,
    /// The proposal that its entry withdraws.
    pub replaces: Option<EntryId>,
    /// `None` unless it is a follow-up.
    pub receipt: Option<Receipt>,
}

/// A write to the forge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Action {
    SetStatus(Oid, Status),
    /// Sets this status only if the panel's present one is green.
    ReplaceGreen(Oid, Status),
    /// Sets the present status again, with the link to the summary.
    LinkStatus(Oid, Status),
    Write(u64, PageWrite),
    RemoveLabel(u64),
    /// Pushes the commit of a local change, and opens a request unless its branch has had one.
    Open(Oid, NewRequest),
    Close(u64),
    DeleteBranch(String),
    /// Asks the forge to update this head from the branch.
    Update(u64, Oid),
    /// A visit merges at most one request, because a merge can make the next one conflict.
    Merge {
        number: u64,
        head: Oid,
        method: MergeMethod,
        /// The value of the branch and the request's last change. A refusal holds until one differs.
        state: (Oid, String),
    },
}

/// A change to the page of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PageWrite {
    Comment(String),
    Review(NewReview),
    Edit(Post, String),
    Resolve { thread: String, is_resolved: bool },
}

/// A live proposal of an open request.
pub(super) struct LiveVersion<'a> {
    pub state: HeadState,
    /// The objectors on other machines that no command has answered.
    pub held_for: BTreeSet<MemberName>,
    pub report: ProposalReport,
    pub ci: Ci,
    /// `None` while the posts cannot be read.
    pub maintainers: Option<Maintainers<'a>>,
    pub is_from_fork: bool,
    /// Whether the panel merges it once it is green.
    pub is_automatic: bool,
    /// Whether the panel waits for the reviewer of some machine.
    pub awaits_verdicts: bool,
}

/// A live proposal that the panel merges once it is green.
pub(super) struct Candidate<'a> {
    pub seen: &'a SeenRequest,
    pub id: EntryId,
    /// The merge base of its head.
    pub base: Oid,
    pub facts: HeadFacts,
    pub state: HeadState,
}

/// A plan in the making.
pub(super) struct Planning<'a> {
    /// That of the branch whose turn it is.
    pub input: &'a Input<'a>,
    /// Why proposals have stopped being live, as far as the forge shows it.
    pub ended: BTreeMap<EntryId, Cause>,
    /// Those of them that their proposers should withdraw.
    pub given_up: BTreeSet<EntryId>,
    /// The merged proposals that need a revocation, each with the last commit of its merge.
    pub merged: BTreeMap<EntryId, Oid>,
    /// For each head, the open request whose state its status shows.
    pub heads: BTreeMap<Oid, OpenRequest>,
    /// The live proposals that the panel merges once they are green.
    pub candidates: Vec<Candidate<'a>>,
    /// What the page of each request is about.
    pub versions: BTreeMap<u64, LiveVersion<'a>>,
    pub wants_new_speaker: bool,
    pub plan: Plan,
}

impl<'a> Planning<'a> {
    pub(crate) fn new(input: &'a Input<'a>) -> Self {
        Self {
            input,
            ended: BTreeMap::new(),
            given_up: BTreeSet::new(),
            merged: BTreeMap::new(),
            heads: BTreeMap::new(),
            candidates: Vec::new(),
            versions: BTreeMap::new(),
            wants_new_speaker: false,
            plan: Plan::default(),
        }
    }

    /// Takes a step for each branch.
    pub(crate) fn on_each(&mut self, branches: &'a [Input<'a>], step: fn(&mut Self)) {
        for input in branches {
            self.input = input;
            step(self);
        }
    }

    pub(crate) fn state_of(&self, head: Oid) -> Option<&HeadState> {
        Some(&self.heads.get(&head)?.state)
    }

    pub(crate) fn sign(&mut self, member: &MemberName, statement: impl Into<Statement>) {
        let own = self.plan.statements.entry(member.clone()).or_default();
        own.push(statement.into());
    }

    /// Notes why a request, or one of its proposals, has to wait.
    pub(crate) fn fail(&mut self, seen: &SeenRequest, mut error: Error) {
        let number = seen.request.number;
        error.message = format!("Pull request #{number}: {}", error.message);
        self.plan.errors.push(error);
        self.plan.requests.insert(number);
    }

    /// Returns whether the last fetch came after this intent. If not, the next one will.
    pub(crate) fn is_prepared(&mut self, intent: Intent) -> bool {
        let is_prepared = self.input.view.prepared.contains(&intent);
        if !is_prepared {
            self.plan.intents.insert(intent);
        }
        is_prepared
    }

    /// Lets a wait run. Returns `false` once it has reached the limit.
    pub(crate) fn keep_waiting(&mut self, awaited: Awaited, limit: Duration) -> bool {
        let has_time_left = self.input.waits.spent_on(&awaited) < limit;
        self.plan.awaited.insert(awaited);
        self.plan.is_waiting |= has_time_left;
        has_time_left
    }

    /// Returns whether a live proposal makes another one needless. Another machine may never
    /// withdraw one that cannot be cleared.
    pub(crate) fn relies_on(&self, id: EntryId) -> bool {
        self.input.is_handled(id) && !(self.input.is_by_peer(id) && self.given_up.contains(&id))
    }

    /// Says that a proposal needs the owner, unless somebody has said so.
    pub(crate) fn leave_to_owner(&mut self, id: EntryId, why: &str) {
        let tally = self.input.tally;
        let mut voters = self.input.voters.iter();
        if let Some(voter) = voters.find(|it| may_ask_for_person(tally, id, it))
            && needs_person(tally, id).is_none()
            && !self.has_planned_comment(voter, id)
        {
            self.sign(voter, Notice::NeedsPerson(CallReason::Other(why)).on(id));
        }
    }

    pub(crate) fn has_planned_receipt(&self, id: EntryId) -> bool {
        self.plan.statements.values().flatten().any(
            |it| matches!(it, Statement::Forge(ForgeStatement::Receipt(it)) if it.proposal == id),
        )
    }

    fn has_planned_comment(&self, member: &MemberName, id: EntryId) -> bool {
        let mut own = self.plan.statements.get(member).into_iter().flatten();
        own.any(|it| matches!(it, Statement::Comment(comment) if comment.proposal == id))
    }
}
