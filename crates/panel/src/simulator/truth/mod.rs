//! Compares the records of changes with what really happened (`docs/internals/truth.md`).

mod log;
mod panel;
mod planted;
mod team;

use std::collections::BTreeSet;
use std::panic::catch_unwind;

use serde_json::{Value, json};

pub(super) use self::log::Log;
use git_quorum_audit::{Location, audit_ref};
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Review, Statement, Verdict};
use git_quorum_repository::repo::CommitHead;
use git_quorum_team::Result;
use git_quorum_team::evidence::facts::signed_facts;
use git_quorum_team::evidence::records::ChangeRecord;
use git_quorum_team::evidence::records::commits::Commits;
use git_quorum_team::evidence::records::history::{BranchFacts, LedgerFacts, Records};
use git_quorum_team::evidence::records::testimony::Testimony;

use super::panel::{MAIN, commit, variable};

/// The author that every simulated commit names.
pub(super) const PUSHER: &str = "pusher";

/// A played history.
pub(super) struct Trial {
    pub log: Log,
    /// The records, as the JSON of an audit has them.
    pub audit: Value,
}

/// The commits that a simulated branch contains. The title of each is its id.
#[derive(Default)]
pub(super) struct Contents(BTreeSet<Oid>);

impl Contents {
    /// Returns those of a branch in which all decisions so far have landed.
    fn of(tally: &Tally) -> Self {
        let chain = tally.chain(&Subject::Ref(MAIN.parse().unwrap())).unwrap();
        Self(
            chain
                .decided
                .iter()
                .filter_map(|id| tally.ref_change(*id)?.to)
                .collect(),
        )
    }
}

impl Commits for Contents {
    fn head(&self, commit: Oid) -> Result<CommitHead> {
        Ok(CommitHead {
            author: PUSHER.to_owned(),
            title: commit.to_string(),
        })
    }

    fn time(&self, _: Oid) -> Result<Option<u64>> {
        Ok(None)
    }

    fn messages(&self, _: Option<Oid>, _: Oid) -> Vec<String> {
        Vec::new()
    }

    fn cherry_pick(&self, _: &Tally, _: EntryId, _: EntryId) -> Option<Oid> {
        None
    }

    fn contained(&self, wanted: &BTreeSet<Oid>, _: Oid) -> Option<BTreeSet<Oid>> {
        Some(wanted & &self.0)
    }

    fn text(&self, _: Oid, _: &str) -> Result<Option<Vec<u8>>> {
        Ok(None)
    }
}

/// Returns a value of `main` that nobody has decided.
fn bypass() -> Oid {
    commit("bypass")
}

/// Returns a ledger whose `main` is in direct mode, and has this value.
fn ledger_at(tally: &Tally, value: Oid) -> LedgerFacts<'_> {
    let audit = audit_ref(tally, &MAIN.parse().unwrap(), Location::Here, Some(value));
    LedgerFacts {
        tally,
        values: Vec::from_iter(audit),
        ends: [(MAIN.parse().unwrap(), value)].into(),
    }
}

/// Makes the records. All changes must be in the first ledger.
pub(super) fn audit(
    ledgers: &[LedgerFacts<'_>],
    branches: Vec<BranchFacts>,
    contents: &Contents,
) -> Value {
    let all = Records::of(ledgers, branches, contents).unwrap();
    let tally = ledgers[0].tally;
    let records = Vec::from_iter(all.records.iter().map(|it| with_counts(tally, it)));
    json!({"records": records, "waiting": all.waiting, "rejected": all.rejected})
}

/// Adds the number of defects, and the most voters whose keys one machine is said to hold.
fn with_counts(tally: &Tally, record: &ChangeRecord) -> Value {
    let mut value = json!(record);
    if !record.known_defects.is_empty() {
        value["defects"] = json!(record.defects().len());
    }
    if let Some(facts) = record.proposal.and_then(|id| signed_facts(tally, id)) {
        let testimony = Testimony::of(tally, &facts).unwrap();
        let panels = testimony.panels();
        let keys = panels.iter().map(|panel| {
            panel
                .iter()
                .filter(|it| testimony.charter.votes(it))
                .count()
        });
        value["keys"] = json!(keys.filter(|it| *it > 1).max());
    }
    value
}

/// Returns an approval that claims to hold the keys of these members, and that they read nothing.
pub(super) fn slander(proposal: EntryId, members: &[&str]) -> Statement {
    let mut evidence = vec![
        "program: liar".to_owned(),
        format!("panel: {}", members.join(" ")),
    ];
    evidence.extend(
        members
            .iter()
            .map(|it| format!("not read by: {it} (timeout)")),
    );
    Statement::Review(Review {
        evidence,
        proposal,
        text: String::new(),
        verdict: Verdict::Approve,
    })
}

/// Plays `count` seeds. `TRUTH_SEEDS` sets another count, and `TRUTH_SEED` the first one.
pub(super) fn judge(count: u64, play: fn(u64) -> Trial) {
    let first = variable("TRUTH_SEED").unwrap_or(0);
    let mut errors = Vec::new();
    for seed in first..first + variable("TRUTH_SEEDS").unwrap_or(count) {
        let found = match catch_unwind(|| play(seed)) {
            Ok(trial) => trial.log.errors_in(&trial.audit),
            Err(_) => vec!["the history did not go as planned".to_owned()],
        };
        errors.extend(found.iter().map(|it| format!("seed {seed}: {it}")));
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

/// Returns the item whose turn it is, so that a few seeds cover all of them.
pub(super) fn in_turn<T: Copy>(items: &[T], seed: u64) -> T {
    items[seed as usize % items.len()]
}
