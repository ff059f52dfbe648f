//! Scripted reviewers and tests, in place of the panel's planner.

use std::collections::{BTreeMap, BTreeSet};

use super::world::{VOTERS, World};
use crate::charter::MemberName;
use crate::consensus::head_evidence;
use crate::id::EntryId;
use crate::ledger::{CheckReport, Review, Statement, Verdict};
use crate::service::forge::requests::LiveProposal;
use crate::service::simulator::panel::{TESTS, name};

/// The text of a line that reviewers reject.
pub const BUG: &str = "bug";

/// The text of a line that fails the local tests.
pub const BROKEN: &str = "broken";

/// What reviewers write about a bug.
pub const FINDING: &str = "It crashes, says @somebody.";

/// How many milliseconds a review takes.
const READING: i64 = 20_000;

/// The reviews that run, each with its end.
#[derive(Default)]
pub struct Programs(BTreeMap<(EntryId, MemberName), i64>);

impl Programs {
    pub fn reading(&self) -> BTreeSet<EntryId> {
        self.0.keys().map(|(id, _)| *id).collect()
    }

    pub fn next_end(&self) -> Option<i64> {
        self.0.values().min().copied()
    }

    /// Starts and ends jobs on the live proposals, and returns what their members sign.
    pub fn step(
        &mut self,
        world: &mut World,
        live: &BTreeMap<EntryId, LiveProposal>,
    ) -> BTreeMap<MemberName, Vec<Statement>> {
        let mut statements: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let running = std::mem::take(&mut self.0);
        for (id, live) in live {
            for voter in VOTERS.map(name) {
                if world.tally().is_decided(*id)
                    || world.tally().opinion(&voter, *id).is_some()
                    || world.absent.contains(&voter)
                {
                    continue;
                }
                let change = world.tally().ref_change(*id).unwrap().change;
                let job = (*id, voter.clone());
                let end = running.get(&job).copied().unwrap_or(world.now + READING);
                if end <= world.now {
                    world.readings.entry((change, voter.clone())).or_insert(*id);
                }
                if world.readings.contains_key(&(change, voter.clone())) {
                    statements
                        .entry(voter)
                        .or_default()
                        .push(review(world, *id));
                } else {
                    self.0.insert(job, end);
                }
            }
            let reports = statements.entry(name(TESTS)).or_default();
            reports.extend(test(world, *id, live));
        }
        statements
    }
}

fn review(world: &World, proposal: EntryId) -> Statement {
    let mut review = Review {
        evidence: Vec::new(),
        proposal,
        text: "It looks good.".to_owned(),
        verdict: Verdict::Approve,
    };
    if world.site.git.adds(world.commits_of(proposal), BUG) {
        review.text = FINDING.to_owned();
        review.verdict = Verdict::Reject;
    }
    Statement::Review(review)
}

fn test(world: &World, proposal: EntryId, live: &LiveProposal) -> Option<Statement> {
    let tests = name(TESTS);
    let head = live.checked.head;
    let tested = world.tally().last_reported_head(proposal, &tests, &tests);
    if !world.setup.has_tests || live.is_from_fork || tested == Some(head) {
        return None;
    }
    Some(Statement::Check(CheckReport {
        evidence: vec![head_evidence(head)],
        log: None,
        name: tests,
        passed: world.site.git.files(head).values().all(|it| it != BROKEN),
        proposal,
        text: String::new(),
    }))
}
