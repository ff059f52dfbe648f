//! Finds members that behave unlike the others. Only `status` shows this, and no rule reads it.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Member, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_repository::store::charter_in_force;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::checks::giving_way::{run_in, yields};
use crate::changes::messages::notice_format::{Notice, NoticeKind};
use crate::changes::standing::status::rejecters;
use crate::changes::standing::unreviewed::awaits_first_review;

/// How many of the ledger's last entries are read.
const RECENT_ENTRIES: usize = 500;

/// Something that is harmless once, and costs the team if one member keeps doing it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Habit {
    /// Open proposals that nobody has reviewed.
    Unreviewed,
    /// Open changes whose tests gave way to other changes.
    SlowTests,
    /// Rejections of changes that were decided all the same.
    OutvotedRejections,
    /// Reported failures on proposals that were decided all the same.
    OutvotedFailures,
    /// Reported passes on proposals whose checks cannot pass.
    OutvotedPasses,
    /// Withdrawals of proposals that nobody had rejected, other than by a revision.
    Withdrawals,
    /// Comments.
    Comments,
    /// Questions.
    Questions,
}

impl Habit {
    /// Returns from which count the habit is worth a line.
    fn threshold(self) -> usize {
        match self {
            Self::SlowTests => 1,
            Self::OutvotedFailures | Self::OutvotedPasses => 3,
            Self::OutvotedRejections => 5,
            Self::Unreviewed | Self::Withdrawals | Self::Questions => 10,
            Self::Comments => 20,
        }
    }
}

/// A member that does something more than twice as often as all others together.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct StandsOut {
    /// The member.
    pub member: MemberName,
    /// What it does, and how often, among the open proposals and the last 500 entries.
    pub counts: BTreeMap<Habit, usize>,
}

/// Returns the present members that stand out.
pub fn standing_out(tally: &Tally) -> Vec<StandsOut> {
    let members = charter_in_force(tally).map_or(&[][..], |it| it.members());
    let compared = Vec::from_iter(members.iter().filter(|member| has_peer(member, members)));
    if compared.is_empty() {
        return Vec::new();
    }
    let mut cases = recent_cases(tally);
    for proposal in tally.unsettled() {
        let is_by_member = members.iter().any(|it| it.name == proposal.author);
        if is_by_member && awaits_first_review(tally, proposal) {
            cases.push((&proposal.author, Habit::Unreviewed));
        }
    }
    let mut found = Vec::new();
    for member in compared {
        let mut counts = BTreeMap::new();
        for (_, habit) in cases.iter().filter(|(name, _)| **name == member.name) {
            *counts.entry(*habit).or_insert(0) += 1;
        }
        counts.retain(|habit, own| {
            let others = cases.iter().filter(|(_, it)| it == habit).count() - *own;
            *own >= habit.threshold() && *own > 2 * others
        });
        if !counts.is_empty() {
            let member = member.name.clone();
            found.push(StandsOut { member, counts });
        }
    }
    found
}

/// Returns whether another member has the same job. The only author makes all proposals, and the only
/// approver writes all remarks, so neither is unlike anybody.
fn has_peer(member: &Member, members: &[Member]) -> bool {
    members.iter().any(|other| {
        other.name != member.name
            && other.vote == member.vote
            && (member.vote || other.kind == member.kind)
    })
}

fn recent_cases(tally: &Tally) -> Vec<(&MemberName, Habit)> {
    let entries = tally.dag().entries();
    let older = entries.len().saturating_sub(RECENT_ENTRIES);
    let mut cases = Vec::new();
    let mut called_slow = BTreeSet::new();
    for (_, entry) in entries.skip(older) {
        // A revision withdraws its earlier version in the same entry, and gives nothing up.
        let is_revision = entry
            .statements
            .iter()
            .any(|statement| statement.proposal_in(entry.id) == Some(entry.id));
        for statement in &entry.statements {
            match habit_of(tally, &entry.member, statement) {
                Some(Habit::Withdrawals) if is_revision => {}
                habit => cases.extend(habit.map(|habit| (&entry.member, habit))),
            }
            if let Statement::Comment(comment) = statement
                && let Some(Notice::CouldNotCheck { cause, .. }) = Notice::parse(&comment.text)
                && run_in(cause).is_some()
            {
                called_slow.insert(tally.first_version(comment.proposal));
            }
        }
    }
    for change in called_slow.into_iter().filter_map(|id| tally.proposal(id)) {
        let is_open = !tally.was_decided(change.id) && !tally.is_withdrawn(change.id);
        if is_open && yields(tally, &change.author, change.id) > 0 {
            cases.push((&change.author, Habit::SlowTests));
        }
    }
    cases
}

fn habit_of(tally: &Tally, member: &MemberName, statement: &Statement) -> Option<Habit> {
    match statement {
        Statement::Review(it)
            if it.verdict == Verdict::Reject
                && tally.was_decided(it.proposal)
                && rejecters(&tally.opinions(it.proposal)).contains(member) =>
        {
            Some(Habit::OutvotedRejections)
        }
        Statement::Check(it) if !it.passed && tally.was_decided(it.proposal) => {
            Some(Habit::OutvotedFailures)
        }
        Statement::Check(it)
            if it.passed && tally.version_that_cannot_pass(it.proposal) == Some(it.proposal) =>
        {
            let results = tally.check_results(it.proposal);
            let has_failed = results
                .iter()
                .any(|other| other.check == it.name && !other.passed);
            has_failed.then_some(Habit::OutvotedPasses)
        }
        Statement::Withdraw(it) if rejecters(&tally.opinions(it.proposal)).is_empty() => {
            Some(Habit::Withdrawals)
        }
        Statement::Comment(it) if NoticeKind::of(&it.text).is_none() => Some(Habit::Comments),
        Statement::Ask(_) => Some(Habit::Questions),
        _ => None,
    }
}
