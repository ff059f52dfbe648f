//! Everything that the ledger knows about how one proposal was judged and decided.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::account::dates::date_of;
use git_quorum_audit::cherry_picks::cherry_picks;
use git_quorum_audit::evidence_line::MaintainerAct;
use git_quorum_audit::grounds::judging_charter;
use git_quorum_audit::judgements::judging;
use git_quorum_core::charter::{MemberKind, MemberName};
use git_quorum_core::consensus::{ConditionKind, ConditionReport, Subject, Tally};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{Entry, Round, Statement, Verdict};
use git_quorum_repository::repo::Objects;
use git_quorum_repository::time::rfc3339;
use schemars::JsonSchema;
use serde::Serialize;

use super::amendments::{AmendmentFact, Amendments, ObjectionFact};
use super::applied_rule::AppliedRule;
use crate::changes::checks::by_hand::{is_by_hand, waives_ci};
use crate::changes::forge::relayed_reviews::{approved_by, own_grounds};
use crate::changes::messages::relayed::{Relayed, RelayedAct};
use crate::changes::messages::repeated::{Repeatable, Repeated};
use crate::changes::reading::merged::{MergeFact, merges};
use crate::changes::standing::status::renewer;
use crate::session::witnesses::{Witnesses, is_witness_name};

/// A member, as a charter lists it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Signer {
    /// The name.
    pub name: MemberName,
    /// The kind that the charter declares. `None` if the charter does not list the member.
    pub kind: Option<MemberKind>,
    /// The fault domain. `None` if the charter does not list the member.
    pub domain: Option<MemberName>,
}

/// A proposal, with what members said about it and how it was decided.
///
/// All times are claims of whoever signed the entry.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[schemars(rename = "Dossier")]
pub struct ProposalFacts {
    /// The proposal.
    pub proposal: EntryId,
    /// What it is about: a ref, or the charter.
    pub subject: Subject,
    /// The title.
    pub title: String,
    /// The description.
    pub text: String,
    /// The author: the member that proposed the first version.
    pub proposer: Signer,
    /// The member that made this renewal. Absent unless it is another one than the author.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renewed_by: Option<MemberName>,
    /// The commit that a tool cherry-picked for the change. Its Git author is copied from the first
    /// version, and nothing proves it. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cherry_pick: Option<Oid>,
    /// When it was made. For a renewal, when its first version was made.
    pub proposed: String,
    /// The ref's value before. `None` if the ref was absent, or for a charter.
    pub from: Option<Oid>,
    /// The proposed value. `None` to delete the ref, or for a charter.
    pub to: Option<Oid>,
    /// Whether the value replaces history.
    pub rewrite: bool,
    /// All reviews, the earliest first. A member may have reviewed several times.
    pub reviews: Vec<ReviewFact>,
    /// All reports on checks, the earliest first. For a part of a decided batch, those on the batch.
    pub checks: Vec<CheckFact>,
    /// The quorum, and the requirements and checks that the change touches.
    pub conditions: Vec<ConditionReport>,
    /// What a tool merged line by line. Absent if it merged nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub merges: Vec<MergeFact>,
    /// The approvals that replace those of a quorum. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overrides: Vec<AmendmentFact>,
    /// The approvals that answer an objection. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overrulings: Vec<AmendmentFact>,
    /// The objections that stand although it is decided. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub objections: Vec<ObjectionFact>,
    /// How it was decided. `None` if it is not.
    pub decision: Option<DecisionFact>,
    /// `None` if a quorum of the voters must approve it.
    #[serde(skip)]
    pub rule: Option<AppliedRule>,
    /// The members whose approvals stand and count for anything.
    #[serde(skip)]
    pub approved_by: Vec<Signer>,
}

impl ProposalFacts {
    pub fn is_taken_back(&self, review: &ReviewFact) -> bool {
        let last = self
            .reviews
            .iter()
            .rfind(|it| it.member.name == review.member.name);
        review.verdict == Verdict::Approve && last.is_some_and(|it| it.verdict != Verdict::Approve)
    }

    pub fn taken_back_by(&self) -> Vec<&Signer> {
        let retracted = self.reviews.iter().filter(|it| self.is_taken_back(it));
        let members = BTreeMap::from_iter(retracted.map(|it| (&it.member.name, &it.member)));
        members.into_values().collect()
    }

    /// Returns the last review of each member.
    pub(crate) fn last_reviews(&self) -> Vec<&ReviewFact> {
        let by_member = BTreeMap::from_iter(self.reviews.iter().map(|it| (&it.member.name, it)));
        by_member.into_values().collect()
    }

    /// Returns the standing approvals that members have signed for maintainers.
    pub fn relayed(&self) -> Vec<Relayed> {
        self.last_reviews()
            .into_iter()
            .filter_map(ReviewFact::relayed)
            .collect()
    }

    /// Returns the reviews, with the equal ones of witnesses joined. If one of those is retracted,
    /// all stay apart.
    pub fn distinct_reviews(&self) -> Vec<Repeated<'_, ReviewFact>> {
        if self
            .taken_back_by()
            .iter()
            .any(|it| is_witness_name(&it.name))
        {
            return self.reviews.iter().map(Repeated::once).collect();
        }
        Repeated::all_in(&self.reviews)
    }

    /// Returns the maintainers whose approvals on the forge stand, as enough witnesses confirm.
    pub(crate) fn approving_maintainers(&self, tally: &Tally) -> Vec<MaintainerAct> {
        let mut claims = Vec::new();
        for review in self.last_reviews() {
            if review
                .relayed()
                .is_some_and(|it| it.act == RelayedAct::Approved)
            {
                let acts = MaintainerAct::all_in(&review.evidence);
                claims.extend(acts.into_iter().map(|act| (&review.member.name, act)));
            }
        }
        Witnesses::for_proposal(tally, self.proposal).confirmed(claims)
    }

    /// Returns the passes that count for a check: the last report of each member that satisfies it.
    pub fn counted_passes(&self) -> Vec<&CheckFact> {
        let mut last = BTreeMap::new();
        for fact in &self.checks {
            last.insert((&fact.name, &fact.member.name), fact);
        }
        last.retain(|(check, member), _| {
            self.conditions.iter().any(|condition| {
                condition.kind == ConditionKind::Check
                    && condition.name.as_ref() == Some(*check)
                    && condition.by.contains(*member)
            })
        });
        last.into_values().collect()
    }
}

/// A review.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ReviewFact {
    /// The member that signed it.
    pub member: Signer,
    /// The answer.
    pub verdict: Verdict,
    /// The reasons. Empty if the member gave none.
    pub text: String,
    /// What the answer rests on.
    pub evidence: Vec<String>,
    /// When it was made.
    pub time: String,
    /// The entry that contains it.
    pub entry: EntryId,
}

impl ReviewFact {
    /// Returns `None` if the review is its member's own opinion.
    pub fn relayed(&self) -> Option<Relayed> {
        Relayed::read(&self.member.name, self.verdict, &self.text, &self.evidence)
    }

    /// Whether the review gives neither a reason nor evidence.
    pub fn is_silent(&self) -> bool {
        self.text.trim().is_empty() && self.evidence.is_empty()
    }
}

impl Repeatable for ReviewFact {
    fn signer(&self) -> &MemberName {
        &self.member.name
    }

    fn says_the_same(&self, other: &Self) -> bool {
        self.verdict == other.verdict && self.text == other.text && self.evidence == other.evidence
    }
}

/// A report on a check.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CheckFact {
    /// The member that signed it.
    pub member: Signer,
    /// The name of the check.
    pub name: MemberName,
    /// Whether the check passed.
    pub passed: bool,
    /// What happened.
    pub text: String,
    /// What the report rests on.
    pub evidence: Vec<String>,
    /// The SHA-256 of the log. `None` if there is none.
    pub log: Option<Digest>,
    /// Whether it is a pass for which the command that the charter names did not run, or a waiver
    /// of the forge's CI. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_hand: bool,
    /// Whether it is a pass on a batch, for a check with `not_author`, from the fault domain of the
    /// change's author. Only the maker of a batch is left out there. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_author: bool,
    /// When it was made.
    pub time: String,
    /// The entry that contains it.
    pub entry: EntryId,
}

impl Repeatable for CheckFact {
    fn signer(&self) -> &MemberName {
        &self.member.name
    }

    fn says_the_same(&self, other: &Self) -> bool {
        self.name == other.name
            && self.passed == other.passed
            && self.text == other.text
            && self.evidence == other.evidence
    }
}

/// How a proposal was decided.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct DecisionFact {
    /// The batch that was decided, if the proposal was a part of one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batch: Option<EntryId>,
    /// The charter that was in force.
    pub charter: EntryId,
    /// How many votes made a quorum.
    pub quorum: usize,
    /// How many members could vote.
    pub voters: usize,
    /// The members whose approvals counted for the quorum or the approval rule, without those that
    /// only passed on a maintainer's act.
    pub approvals: Vec<Signer>,
    /// The members whose override replaced the approvals of a quorum, for a batch in any part.
    /// Absent if there are none.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub overridden_by: BTreeSet<MemberName>,
    /// Whether it has needed no approval, because it changes only trusted paths. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub trusted: bool,
    /// The members that approved an overridden or trusted change only after its decision. Absent if there
    /// are none.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub approved_later: BTreeSet<MemberName>,
    /// The round of voting.
    pub round: Round,
    /// The precommits that decided it, by member.
    pub votes: Vec<VoteFact>,
    /// The earliest time at which a quorum had precommitted.
    pub time: String,
    /// The seconds from the proposal to the decision. Negative if the clocks of members disagree.
    pub seconds: i64,
}

/// A precommit that decided a proposal.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct VoteFact {
    /// The member that signed it.
    pub member: Signer,
    /// When it was made.
    pub time: String,
    /// The entry that contains it.
    pub entry: EntryId,
}

/// Returns `None` if there is no such valid proposal.
pub fn proposal_facts(tally: &Tally, objects: &Objects, id: EntryId) -> Option<ProposalFacts> {
    let picks = cherry_picks(tally, objects, checked_as(tally, id));
    Some(ProposalFacts {
        cherry_pick: picks.get(&tally.first_version(id)).map(|pick| pick.commit),
        merges: merges(tally, objects, id),
        ..signed_facts(tally, id)?
    })
}

/// The same without `cherry_pick` and `merges`, which only the commits show.
pub fn signed_facts(tally: &Tally, id: EntryId) -> Option<ProposalFacts> {
    let proposal = tally.proposal(id)?;
    let content = tally.content(proposal);
    let change = content.as_ref_change();
    // A renewal brings the reviews of the first version, which are older than the renewal.
    let first = tally.proposal(tally.first_version(id))?;
    let entry = tally.dag().entry(first.place.entry);
    let checked = checked_as(tally, id);
    let report = tally.report(id)?;
    let mut conditions = report.conditions;
    let decision = decision(tally, id, entry.time);
    let charter = decision.as_ref().map_or(report.charter, |it| it.charter);
    // Another member can renew a change after its author has left.
    let mut author = signer(tally, proposal.charter, &proposal.author);
    if author.kind.is_none() {
        author = signer(tally, first.charter, &proposal.author);
    }
    if checked != id {
        let of_batch = tally.report(checked)?.conditions.into_iter();
        conditions.retain(|condition| condition.kind != ConditionKind::Check);
        conditions.extend(of_batch.filter(|condition| condition.kind == ConditionKind::Check));
    }
    let amendments = Amendments::of(tally, id);
    let judge = judging_charter(tally, id);
    let mut facts = ProposalFacts {
        proposal: id,
        subject: proposal.slot.subject.clone(),
        title: content.title().to_owned(),
        text: content.text().to_owned(),
        proposer: author,
        renewed_by: renewer(proposal),
        cherry_pick: None,
        proposed: rfc3339(entry.time),
        from: change.and_then(|change| change.from),
        to: change.and_then(|change| change.to),
        rewrite: change.is_some_and(|change| change.rewrite),
        reviews: Vec::new(),
        checks: Vec::new(),
        conditions,
        rule: AppliedRule::of(tally.approval_threshold(judge, id)?),
        approved_by: approved_by(tally, id)
            .iter()
            .map(|name| signer(tally, judge, name))
            .collect(),
        merges: Vec::new(),
        overrides: amendments.overrides(charter),
        overrulings: amendments.overrulings(),
        objections: match decision {
            Some(_) => amendments.objections(charter),
            None => Vec::new(),
        },
        decision,
    };
    for entry in judging(tally, id) {
        add_judgements(tally, &mut facts, entry);
    }
    Some(facts)
}

/// The proposal on which the checks of a proposal count: its decided batch, or else itself.
fn checked_as(tally: &Tally, id: EntryId) -> EntryId {
    tally.deciding_batch(id).unwrap_or(id)
}

/// Adds what an entry says about the proposal. Reviews count for all versions, and reports on
/// checks for one only.
fn add_judgements(tally: &Tally, facts: &mut ProposalFacts, entry: &Entry) {
    let first = tally.first_version(facts.proposal);
    let checked = checked_as(tally, facts.proposal);
    let member = signer(tally, entry.charter, &entry.member);
    for statement in &entry.statements {
        match statement {
            Statement::Review(review) if tally.first_version(review.proposal) == first => {
                facts.reviews.push(ReviewFact {
                    member: member.clone(),
                    verdict: review.verdict,
                    text: review.text.clone(),
                    evidence: review.evidence.clone(),
                    time: rfc3339(entry.time),
                    entry: entry.id,
                });
            }
            Statement::Check(check) if check.proposal == checked => {
                let charter = tally.dag().charter(entry.charter).map(|node| &node.charter);
                let excludes_authors = charter.is_some_and(|charter| {
                    let mut checks = charter.rules().checks.iter();
                    checks.any(|it| it.name == check.name && it.not_author)
                });
                let is_author = |domain| tally.is_written_by(facts.proposal, domain);
                let by_author = check.passed
                    && excludes_authors
                    && !tally.parts(checked).is_empty()
                    && member.domain.as_ref().is_some_and(is_author);
                facts.checks.push(CheckFact {
                    member: member.clone(),
                    name: check.name.clone(),
                    passed: check.passed,
                    text: check.text.clone(),
                    evidence: check.evidence.clone(),
                    log: check.log,
                    by_hand: charter.is_some_and(|charter| {
                        is_by_hand(charter, check)
                            || waives_ci(tally, charter, &entry.member, check)
                    }),
                    by_author,
                    time: rfc3339(entry.time),
                    entry: entry.id,
                });
            }
            _ => {}
        }
    }
}

fn decision(tally: &Tally, id: EntryId, proposed: u64) -> Option<DecisionFact> {
    let batch = tally.deciding_batch(id);
    let decision = tally.decision(batch.unwrap_or(id))?;
    let dag = tally.dag();
    let charter = &dag.charter(decision.charter)?.charter;
    let mut votes = Vec::new();
    for (member, entry) in &decision.precommits {
        let time = dag.entry(dag.find(*entry)?).time;

        votes.push(VoteFact {
            member: signer(tally, decision.charter, member),
            time: rfc3339(time),
            entry: *entry,
        });
    }

    let quorum = charter.threshold().q;
    let time = date_of(tally, decision.proposal)?;
    let grounds = own_grounds(tally, decision.charter, id);
    Some(DecisionFact {
        batch,
        charter: decision.charter,
        quorum,
        voters: charter.threshold().n,
        approvals: grounds
            .approvers
            .iter()
            .map(|name| signer(tally, decision.charter, name))
            .collect(),
        overridden_by: grounds.overriders,
        trusted: grounds.trusted,
        approved_later: grounds.late,
        round: decision.round,
        votes,
        time: rfc3339(time),
        seconds: i64::try_from(i128::from(time) - i128::from(proposed)).unwrap_or_default(),
    })
}

/// A member as this charter lists it.
fn signer(tally: &Tally, charter: EntryId, name: &MemberName) -> Signer {
    let node = tally.dag().charter(charter);
    let member = node.and_then(|node| node.charter.member(name));
    Signer {
        name: name.clone(),
        kind: member.map(|member| member.kind),
        domain: member.map(|member| member.domain.clone()),
    }
}
