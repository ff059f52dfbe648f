//! What `audit` lists beside the examination, as plain data.

use std::collections::BTreeSet;

use git_quorum_core::charter::{MemberKind, MemberName, RefName, RefPattern};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::EntryId;
use git_quorum_repository::analysis::flow::FlowStep;
use git_quorum_repository::analysis::reviewers::Reviewer;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::standing::proposal::ProposalState;
use crate::evidence::facts::{ProposalFacts, Signer};

/// The decisions and charters of a period.
#[derive(Debug, Clone)]
pub struct Register {
    /// The ends of the period, as they were asked for.
    pub from: Option<String>,
    pub to: Option<String>,
    /// The one ref that was asked about. `None` for all.
    pub name: Option<RefName>,
    pub counts: Counts,
    /// In the order in which they were made. The parts of a batch follow it.
    pub decisions: Vec<ListedDecision>,
    /// Every question, also if it finds nothing.
    pub exceptions: Vec<Exception>,
    pub undecided: Vec<Undecided>,
    pub delays: Option<Delays>,
    pub reviewers: Option<Vec<Reviewer>>,
    /// The first one first.
    pub charters: Vec<CharterPeriod>,
    pub flow: Vec<FlowStep>,
    pub sample: Option<Sample>,
}

impl Register {
    /// Returns whether a question is worth a remark on each decision. In a team without people, no
    /// decision could have been approved by one.
    pub fn tells_something(&self, question: Question) -> bool {
        let mut members = self.charters.iter().flat_map(|it| &it.members);
        question != Question::AgentsOnly || members.any(|it| it.kind == MemberKind::Human)
    }

    /// Returns whether a decision was drawn. Without a sample, that holds for everything.
    pub fn is_in_sample(&self, decision: Option<EntryId>) -> bool {
        let Some(sample) = &self.sample else {
            return true;
        };
        decision.is_some_and(|it| sample.drawn.contains(&it))
    }
}

/// The counts that show that no decision was left out.
#[derive(Debug, Clone)]
pub struct Counts {
    pub decided: usize,
    pub listed: usize,
    pub outside_period: usize,
    pub other_refs: usize,
    pub is_complete: bool,
    pub lanes: Vec<LaneEnd>,
    pub subjects: Vec<SubjectCount>,
}

/// An end of a lane.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LaneEnd {
    /// Whose lane it is.
    pub member: MemberName,
    /// The number of its last entry, from 0.
    pub seq: u64,
    /// The last entry.
    pub entry: EntryId,
}

/// How much was decided about a subject.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SubjectCount {
    /// The subject.
    pub subject: Subject,
    /// How many proposals about it were decided, as in the population.
    pub decided: usize,
    /// How many of them the report lists.
    pub listed: usize,
}

/// What an auditor asks about every decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Question {
    /// Only members of its authors' fault domains approved it.
    OwnDomainOnly,
    /// No person approved it, with or without a vote.
    AgentsOnly,
    /// Only members of one fault domain approved it, and no approval rule asks for just one.
    OneDomainOnly,
    /// No approval has a text or evidence, and none is a person's.
    NoReviewText,
    /// A member rejected it last.
    Objection,
    /// A member approved it, and then gave another verdict.
    TakenBack,
    /// A member that approved it or voted for it was removed later.
    RemovedLater,
    /// A member that approved it or voted for it is convicted of a fault.
    Convicted,
    /// It replaces history.
    Rewrite,
    /// Its commits differ from what was decided, or could not be read.
    NotCompared,
    /// It starts at a value that nothing decided.
    UnexplainedStart,
    /// A pass counted for which the command of the charter did not run.
    PassedByHand,
    /// Its author's pass on the batch counted for a check with `not_author`.
    CheckedByAuthor,
    /// It is a charter that drops or weakens an approval rule, a requirement or a check.
    WeakensRule,
    /// A holder of `override` replaced the approvals of a quorum.
    Overridden,
    /// A member overruled an objection to it.
    Overruled,
    /// An objection to it stands, under the charter of its decision.
    StandingObjection,
    /// It is a charter that gives a member `override`, or ends objections.
    WeakensPolicy,
}

impl Question {
    /// The questions about every ledger, in the order of the report. From format version 3 on,
    /// further ones follow.
    pub(crate) const ALL: [Question; 14] = [
        Self::OwnDomainOnly,
        Self::AgentsOnly,
        Self::OneDomainOnly,
        Self::NoReviewText,
        Self::Objection,
        Self::TakenBack,
        Self::RemovedLater,
        Self::Convicted,
        Self::Rewrite,
        Self::NotCompared,
        Self::UnexplainedStart,
        Self::PassedByHand,
        Self::CheckedByAuthor,
        Self::WeakensRule,
    ];

    /// The further questions about a ledger whose charter has a policy.
    pub(crate) const OF_POLICY: [Question; 4] = [
        Self::Overridden,
        Self::Overruled,
        Self::StandingObjection,
        Self::WeakensPolicy,
    ];

    /// The name, as it is in JSON.
    pub fn code(self) -> &'static str {
        match self {
            Self::OwnDomainOnly => "own-domain-only",
            Self::AgentsOnly => "agents-only",
            Self::OneDomainOnly => "one-domain-only",
            Self::NoReviewText => "no-review-text",
            Self::Objection => "objection",
            Self::TakenBack => "taken-back",
            Self::PassedByHand => "passed-by-hand",
            Self::CheckedByAuthor => "checked-by-author",
            Self::RemovedLater => "removed-later",
            Self::Convicted => "convicted",
            Self::Rewrite => "rewrite",
            Self::NotCompared => "not-compared",
            Self::UnexplainedStart => "unexplained-start",
            Self::WeakensRule => "weakens-rule",
            Self::Overridden => "overridden",
            Self::Overruled => "overruled",
            Self::StandingObjection => "standing-objection",
            Self::WeakensPolicy => "weakens-policy",
        }
    }

    /// What is true of the decisions that the question finds.
    pub fn meaning(self) -> &'static str {
        match self {
            Self::OwnDomainOnly => "approved by nobody independent of the author",
            Self::AgentsOnly => "approved by agents only",
            Self::OneDomainOnly => "approved by fewer than two independent members",
            Self::NoReviewText => "approved without any comment or evidence",
            Self::Objection => "decided although a member rejected it",
            Self::TakenBack => "decided although a member retracted its approval",
            Self::PassedByHand => "a check was marked as passed without a run of its command",
            Self::CheckedByAuthor => "tested together with other changes, also by its own author",
            Self::RemovedLater => "approved or voted for by a member that was removed later",
            Self::Convicted => "approved or voted for by a member that provably broke the rules",
            Self::Rewrite => "replaces history",
            Self::NotCompared => "its commits differ from what was decided, or are not here",
            Self::UnexplainedStart => "builds on a commit that came in without a decision",
            Self::WeakensRule => "drops or weakens a rule for approvals or a check",
            Self::Overridden => "an override replaced the required approvals",
            Self::Overruled => "an objection was overruled",
            Self::StandingObjection => "decided although an objection stands",
            Self::WeakensPolicy => "gives a member override, or ends objections",
        }
    }
}

/// A question, and the decisions that it finds.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Exception {
    /// The question.
    pub question: Question,
    /// What is true of these decisions.
    pub text: &'static str,
    /// The decisions.
    pub decisions: Vec<EntryId>,
}

/// A proposal that was not decided.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Undecided {
    /// The proposal.
    pub proposal: EntryId,
    /// What it is about.
    pub subject: Subject,
    /// The title.
    pub title: String,
    /// Who proposed its first version.
    pub proposer: MemberName,
    /// When it was made, as the proposer claims.
    pub proposed: String,
    /// What became of it.
    pub state: ProposalState,
}

/// The time from proposals to decisions, in seconds. Members claim these times.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Delays {
    /// The shortest time.
    pub shortest: i64,
    /// Half of the decisions took at most this time.
    pub median: i64,
    /// The longest time.
    pub longest: i64,
}

/// A charter, and who could approve under it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CharterPeriod {
    /// The charter.
    pub charter: EntryId,
    /// The time of its decision, or of the genesis, as members claim it.
    pub since: String,
    /// The title of its proposal. `None` for the first charter.
    pub title: Option<String>,
    /// How many members made a quorum.
    pub quorum: usize,
    /// How many members could vote.
    pub voters: usize,
    /// The members.
    pub members: Vec<CharterMember>,
    /// The protected refs.
    pub protects: Vec<RefPattern>,
    /// What it changed, in words. Empty for the first charter.
    pub changes: Vec<String>,
    /// What its policy says, in words. Absent if it says nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub policy: Vec<String>,
}

impl CharterPeriod {
    /// What is new with this charter: its changes, or the policy of the first one.
    pub fn news(&self) -> &[String] {
        match self.title {
            Some(_) => &self.changes,
            None => &self.policy,
        }
    }
}

/// A member of a charter.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CharterMember {
    /// The name.
    pub name: MemberName,
    /// Whether it is a person or a program, as the charter declares.
    pub kind: MemberKind,
    /// The fault domain.
    pub domain: MemberName,
    /// Whether the member votes.
    pub vote: bool,
    /// The roles.
    pub roles: Vec<MemberName>,
}

/// Decisions sampled at random. Whoever knows the seed gets the same ones.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Sample {
    /// The seed.
    pub seed: String,
    /// From how many decisions they were drawn.
    pub of: usize,
    /// The drawn decisions, in the order of the report.
    pub drawn: Vec<EntryId>,
}

/// A decision, or a part of a decided batch.
#[derive(Debug, Clone)]
pub struct ListedDecision {
    /// The place among everything that was decided in the ledger, from 1.
    pub number: usize,
    pub facts: ProposalFacts,
    /// Whether a known value of the ref contains the decision. `None` for a charter, for refs that
    /// are no longer protected, and for a clearance that backs no merge.
    pub landed: Option<bool>,
    /// How many commits it let into the ref.
    pub commits: usize,
    /// How its commits differ from what was decided, or why they could not be read.
    pub problem: Option<String>,
    /// The questions that find it.
    pub exceptions: Vec<Question>,
    /// `None` unless the request asks for certificates.
    pub certificate: Option<String>,
}

impl ListedDecision {
    /// The decided batch of which this is a part. `None` if it was decided itself.
    pub fn batch(&self) -> Option<EntryId> {
        self.facts.decision.as_ref()?.batch
    }

    /// The members that have approved it.
    pub fn approvers(&self) -> impl Iterator<Item = &Signer> {
        self.facts.approved_by.iter()
    }
}

/// Returns the rows of all changes. Leaves out batches, because their parts have rows of their own.
pub(super) fn changes(rows: &[ListedDecision]) -> impl Iterator<Item = &ListedDecision> {
    let batches: BTreeSet<_> = rows.iter().filter_map(ListedDecision::batch).collect();
    let rows = rows.iter();
    rows.filter(move |row| !batches.contains(&row.facts.proposal))
}
