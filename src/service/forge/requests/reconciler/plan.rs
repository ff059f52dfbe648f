//! What the reconciler returns.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_forge::{MergeMethod, NewRequest, NewReview, Status};

use super::cause::Cause;
use super::input::Input;
use crate::charter::MemberName;
use crate::client::Error;
use crate::client::changes::notices::{Notice, may_ask_for_person, needs_person};
use crate::id::{EntryId, Oid};
use crate::ledger::{PullRequest, Receipt, Statement};
use crate::service::forge::requests::view::{Intent, SeenRequest};
use crate::service::state::request::{HeadState, OpenRequest};

/// What a panel does now about its branch.
#[derive(Debug, Default)]
pub(crate) struct Plan {
    pub proposals: Vec<NewProposal>,
    /// What each member signs, in this order.
    pub statements: BTreeMap<MemberName, Vec<Statement>>,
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
    /// The open requests for the branch, with their states.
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
    PostReview(u64, NewReview),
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

/// A live proposal that the panel merges once it is green.
pub(super) struct Candidate<'a> {
    pub seen: &'a SeenRequest,
    pub id: EntryId,
    /// The merge base of its head.
    pub base: Oid,
    pub brings_merge: bool,
    pub state: HeadState,
}

/// A plan in the making.
pub(super) struct Planning<'a> {
    pub input: &'a Input<'a>,
    /// Why proposals have stopped being live, as far as the forge shows it.
    pub ended: BTreeMap<EntryId, Cause>,
    /// The proposals whose requests are merged.
    pub merged: BTreeSet<EntryId>,
    /// Where each head of an open request stands.
    pub states: BTreeMap<Oid, HeadState>,
    /// The live proposals that the panel merges once they are green.
    pub candidates: Vec<Candidate<'a>>,
    pub plan: Plan,
}

impl<'a> Planning<'a> {
    pub fn new(input: &'a Input<'a>) -> Self {
        Self {
            input,
            ended: BTreeMap::new(),
            merged: BTreeSet::new(),
            states: BTreeMap::new(),
            candidates: Vec::new(),
            plan: Plan::default(),
        }
    }

    pub fn sign(&mut self, member: &MemberName, statement: impl Into<Statement>) {
        let own = self.plan.statements.entry(member.clone()).or_default();
        own.push(statement.into());
    }

    /// Notes why a request, or one of its proposals, has to wait.
    pub fn fail(&mut self, seen: &SeenRequest, mut error: Error) {
        let number = seen.request.number;
        error.message = format!("Pull request #{number}: {}", error.message);
        self.plan.errors.push(error);
        self.plan.requests.insert(number);
    }

    /// Returns whether the last fetch came after this intent. If not, the next one will.
    pub fn is_prepared(&mut self, intent: Intent) -> bool {
        let is_prepared = self.input.view.prepared.contains(&intent);
        if !is_prepared {
            self.plan.intents.insert(intent);
        }
        is_prepared
    }

    /// Says that a proposal needs the owner, unless somebody has said so.
    pub fn leave_to_owner(&mut self, id: EntryId, why: &str) {
        let tally = self.input.tally;
        let mut voters = self.input.voters.iter();
        if let Some(voter) = voters.find(|it| may_ask_for_person(tally, id, it))
            && needs_person(tally, id).is_none()
            && !self.has_planned_comment(voter, id)
        {
            self.sign(voter, Notice::NeedsPerson(why).on(id));
        }
    }

    fn has_planned_comment(&self, member: &MemberName, id: EntryId) -> bool {
        let mut own = self.plan.statements.get(member).into_iter().flatten();
        own.any(|it| matches!(it, Statement::Comment(comment) if comment.proposal == id))
    }
}
