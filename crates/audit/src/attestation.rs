//! What an auditor attests about the value of a protected ref: a Source Verification Summary
//! Attestation of SLSA v1.2, or a statement about the merges of a forge branch. Knows neither keys
//! nor files.

use std::collections::BTreeSet;

use git_quorum_core::charter::{ApprovalThreshold, MemberName, RefName, Threshold};
use git_quorum_core::consensus::{PAYLOAD_TYPE, Period, Tally, dsse_encoding};
use git_quorum_core::id::{Digest, EntryId, Oid};
use serde_json::json;

use super::authors::Authors;
use super::grounds::judging_charter;
use super::people_changes::lists_person;
use super::persons::other_persons;
use super::vouchers::has_other_voucher;
use super::walk::Counts;

/// The highest source level that needs no persons.
pub const WITHOUT_PERSONS: u8 = 3;
/// The source level that needs two persons for each change.
pub const TWO_PERSONS: u8 = 4;

/// A verified value of a protected ref.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SourceSummary {
    /// The ledger.
    pub ledger: EntryId,
    /// The ref.
    pub name: RefName,
    /// The value.
    pub value: Oid,
    /// The commit that the value is, or that an annotated tag names.
    pub commit: Oid,
    /// The decision that led to the value.
    pub decision: EntryId,
    /// The charter under which the decision was made.
    pub charter: EntryId,
    /// The digest of the charter.
    pub charter_digest: Digest,
    /// How many members of the charter had to agree.
    pub threshold: Threshold,
    /// The SLSA source level that the auditor claims.
    pub level: u8,
    /// The decision since which the level has held without a lapse.
    pub since: Option<EntryId>,
    /// The URI of the repository.
    pub resource: String,
    /// The URI of the auditor.
    pub verifier: String,
    /// The time of the verification.
    pub time: String,
}

impl SourceSummary {
    /// Returns the verified levels and properties.
    pub(crate) fn levels(&self) -> Vec<String> {
        let Threshold { n, q, .. } = self.threshold;
        self.levels_with(format!("ORG_SOURCE_QUORUM_{q}_OF_{n}"))
    }

    /// The same as `SourceSummary::levels`, for a decision that rests on an override.
    pub fn levels_by_override(&self) -> Vec<String> {
        self.levels_with("ORG_SOURCE_OVERRIDE".to_owned())
    }

    /// The same as `SourceSummary::levels`, for a decision that no person had to approve.
    pub fn levels_by_trust(&self) -> Vec<String> {
        self.levels_with("ORG_SOURCE_TRUSTED_PATHS".to_owned())
    }

    /// The same as `SourceSummary::levels`, for a decision that rests on these approvals.
    pub fn levels_by_approvals(&self, required: ApprovalThreshold<'_>) -> Vec<String> {
        if required.is_quorum() {
            return self.levels();
        }
        let count = required.needed();
        let holders = required.weight(required.holders().map(|it| &it.name));
        self.levels_with(format!("ORG_SOURCE_APPROVALS_{count}_OF_{holders}"))
    }

    fn levels_with(&self, property: String) -> Vec<String> {
        vec![format!("SLSA_SOURCE_LEVEL_{}", self.level), property]
    }

    /// Returns the in-toto statement with these levels and properties, and the data that its signature
    /// must cover.
    pub fn statement_with(&self, levels: &[String]) -> (String, Vec<u8>) {
        let mut digest = json!({"gitCommit": self.commit});
        if self.value != self.commit
            && let Some(digests) = digest.as_object_mut()
        {
            digests.insert("gitTag".to_owned(), json!(self.value));
        }
        let version = env!("CARGO_PKG_VERSION");
        let statement = json!({
            "_type": "https://in-toto.io/Statement/v1",
            "predicate": {
                "policy": {
                    "digest": {"sha256": self.charter_digest},
                    "uri": format!("urn:git-quorum:charter:{}", self.charter),
                },
                "resourceUri": self.resource,
                "slsaVersion": "1.2",
                "timeVerified": self.time,
                "urn:git-quorum:decision:v1": {
                    "ledger": self.ledger,
                    "proposal": self.decision,
                    "since": self.since,
                },
                "verificationResult": "PASSED",
                "verifiedLevels": levels,
                "verifier": {"id": self.verifier, "version": {"git-quorum": version}},
            },
            "predicateType": "https://slsa.dev/verification_summary/v1",
            "subject": [{
                "annotations": {"sourceRefs": [self.name]},
                "digest": digest,
                "uri": format!("{}@{}", self.resource, self.commit),
            }],
        });
        let text = statement.to_string();
        let data = dsse_encoding(PAYLOAD_TYPE, &text);
        (text, data)
    }
}

/// Returns the in-toto statement about a commit of a forge branch that passes. `counts` are the
/// results up to that commit.
///
/// It has a type of its own, so that no policy takes a branch with gaps for one that a gate guarded.
pub fn merges_statement(tally: &Tally, period: &Period, commit: Oid, counts: Counts) -> String {
    let statement = json!({
        "_type": "https://in-toto.io/Statement/v1",
        "predicate": {
            "backed": counts.backed,
            "charter": tally.charter_in_force(),
            "gaps": counts.gaps,
            "intermediate": counts.intermediate,
            "ledger": tally.dag().ledger(),
            "mergedDifferently": counts.merged_differently,
            "ref": period.name,
            "start": period.start,
        },
        "predicateType": "urn:git-quorum:merges:v1",
        "subject": [{"digest": {"gitCommit": commit}, "name": period.name}],
    });
    statement.to_string()
}

/// Returns the highest source level that these decisions about one ref permit for the last of them.
/// They must be in order, from the first one of the ref on.
///
/// Reads one ledger and no commits, so it can miss an author. [`Continuity`] need not.
pub fn highest_level(tally: &Tally, decisions: &[EntryId]) -> u8 {
    let other_people = &|change| other_people_in_ledger(tally, change);
    Continuity {
        tally,
        other_people,
    }
    .highest_level(decisions)
}

/// Returns the last decisions that permit a source level without a lapse. They must be in order,
/// from the first one of the ref on. Reads as little as [`highest_level`].
pub fn unbroken<'a>(tally: &Tally, decisions: &'a [EntryId], level: u8) -> &'a [EntryId] {
    let other_people = &|change| other_people_in_ledger(tally, change);
    Continuity {
        tally,
        other_people,
    }
    .unbroken(decisions, level)
}

fn other_people_in_ledger(tally: &Tally, change: EntryId) -> Vec<MemberName> {
    let authors = Authors {
        tally,
        change,
        sources: &[],
    };
    let mut people = other_persons(&authors);
    people.retain(|it| has_other_voucher(&authors, it, &[]));
    people.into_iter().map(|it| it.name.clone()).collect()
}

/// Judges since when a source level holds.
///
/// SLSA tracks each control from a start revision. After a lapse it starts anew, and nothing is
/// claimed about earlier revisions ("Continuity"). So what happened long ago rules out no level.
pub struct Continuity<'a> {
    pub tally: &'a Tally,
    /// Returns the people other than its authors who approved a change, unless only an author has
    /// vouched for their keys.
    pub other_people: &'a dyn Fn(EntryId) -> Vec<MemberName>,
}

impl Continuity<'_> {
    pub fn highest_level(&self, decisions: &[EntryId]) -> u8 {
        for level in [TWO_PERSONS, WITHOUT_PERSONS] {
            if !self.unbroken(decisions, level).is_empty() {
                return level;
            }
        }
        1
    }

    pub fn unbroken<'a>(&self, decisions: &'a [EntryId], level: u8) -> &'a [EntryId] {
        let mut remaining = decisions;
        while let [earlier @ .., id] = remaining {
            let before = earlier.last();
            let permits = match level {
                0..=1 => true,
                2..=WITHOUT_PERSONS => keeps_history(self.tally, before, *id),
                _ => keeps_history(self.tally, before, *id) && self.had_two_persons(*id),
            };
            if !permits {
                break;
            }
            remaining = earlier;
        }
        decisions.get(remaining.len()..).unwrap_or_default()
    }

    /// Whether two persons agreed to each change of a decision: its author, and members that approved
    /// it. A member that only renewed it does not count.
    fn had_two_persons(&self, id: EntryId) -> bool {
        // Members approve the parts of a batch, never the batch itself.
        let mut changes = self.tally.parts_or_itself(id).into_iter();
        changes.all(|change| self.persons_behind(change) >= 2)
    }

    /// Counts the persons that agreed to a change. One person can hold several keys, so it counts
    /// fault domains.
    fn persons_behind(&self, change: EntryId) -> usize {
        let tally = self.tally;
        let Some(judge) = tally.dag().charter(judging_charter(tally, change)) else {
            return 0;
        };
        let others = (self.other_people)(change);
        let members = others.iter().filter_map(|it| judge.charter.member(it));
        let domains = BTreeSet::from_iter(members.map(|it| &it.domain));
        let mut is_by_person = false;
        if let Some(first) = tally.proposal(tally.first_version(change))
            && let Some(node) = tally.dag().charter(first.charter)
        {
            is_by_person = lists_person(&node.charter, &first.author);
        }
        domains.len() + usize::from(is_by_person)
    }
}

/// Whether a decision moves its ref forward, from where the decision before left it.
fn keeps_history(tally: &Tally, before: Option<&EntryId>, id: EntryId) -> bool {
    let Some(change) = tally.ref_change(id) else {
        return false;
    };
    if let Some(before) = before
        && let Some(earlier) = tally.ref_change(*before)
        && earlier.to != change.from
    {
        return false;
    }
    !change.rewrite && change.to.is_some()
}
