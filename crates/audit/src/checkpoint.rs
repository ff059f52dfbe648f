//! Checkpoints: what a clone had seen of a ledger (`ledger-spec/checkpoint.md`). Makes and checks
//! their statements, and compares them with the ledger. Does not know where checkpoints are stored.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::{Subject, Tally, dsse_encoding};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Dag, Entry};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::comparison::{ForkEntry, LaneComparison, LaneFork, Relation, by_member, entries_below};
use super::dsse::{Envelope, EnvelopeSignature};

/// The DSSE payload type. It keeps checkpoints apart from agreements and from in-toto attestations.
const PAYLOAD_TYPE: &str = "application/vnd.git-quorum.checkpoint+json";
const PREDICATE_TYPE: &str = "urn:git-quorum:checkpoint:v1";
const STATEMENT_TYPE: &str = "https://in-toto.io/Statement/v1";

/// What a clone had seen.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checkpoint {
    /// The ledger.
    pub ledger: EntryId,
    /// The last entries of every lane.
    pub lanes: Vec<SeenEntry>,
    /// The protected refs.
    pub refs: Vec<SeenRef>,
    /// The time of the checkpoint, as its author claims.
    pub time: String,
}

/// The last entry of a lane.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeenEntry {
    /// The entry.
    pub entry: EntryId,
    /// Whose lane it is.
    pub member: MemberName,
    /// The number of the entry in the lane.
    pub seq: u64,
}

/// A protected ref.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeenRef {
    /// The decision that led to the value. `None` if none did.
    pub decision: Option<EntryId>,
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The value.
    pub value: Oid,
}

/// A protected ref that is at an earlier decision than a checkpoint had seen.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, schemars::JsonSchema)]
pub struct RefSetBack {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The decision that the checkpoint had seen.
    pub seen: EntryId,
    /// The last decision that the ref is at now. `None` if none has landed.
    pub now: Option<EntryId>,
}

/// Why a file is not a valid checkpoint of this ledger.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CheckpointError {
    /// The file does not have the form of a checkpoint.
    #[error("this is not a checkpoint: {0}")]
    Form(String),
    /// It is about another ledger.
    #[error("the checkpoint is about ledger {0}")]
    OtherLedger(EntryId),
    /// No charter that is known here lists the key.
    #[error("no charter that is known here lists the key that signed the checkpoint{}", named(.0))]
    UnknownKey(String),
    /// The signature does not verify.
    #[error("the signature of {0} does not verify")]
    BadSignature(MemberName),
}

/// The name that a signature gives its key, in brackets. Empty if it gives none.
fn named(keyid: &str) -> String {
    if keyid.is_empty() {
        return String::new();
    }
    format!(" ({keyid})")
}

impl Checkpoint {
    /// Returns the statement to sign, and the data that the signature must cover.
    pub fn to_statement(&self) -> (String, Vec<u8>) {
        let ledger = self.ledger;
        let statement = json!({
            "_type": STATEMENT_TYPE,
            "predicate": self,
            "predicateType": PREDICATE_TYPE,
            "subject": [{"digest": {"sha256": ledger}, "name": format!("ledger/{ledger}")}],
        });
        let text = statement.to_string();
        let data = dsse_encoding(PAYLOAD_TYPE, &text);
        (text, data)
    }

    /// Puts a statement into its envelope. An observer has no key, so the signature can be missing.
    pub fn seal(statement: &str, signature: Option<EnvelopeSignature>) -> Envelope {
        Envelope::new(PAYLOAD_TYPE, statement, signature.into_iter().collect())
    }

    /// Checks a checkpoint of this ledger. Also returns the member that signed it, if one did.
    pub fn open(
        envelope: &Envelope,
        tally: &Tally,
    ) -> Result<(Self, Option<MemberName>), CheckpointError> {
        let malformed = |why: &str| CheckpointError::Form(why.to_owned());
        if envelope.payload_type != PAYLOAD_TYPE {
            return Err(malformed("its payload has another type"));
        }
        let Some(text) = envelope.text() else {
            return Err(malformed("its payload is not text in base64"));
        };
        let statement: Value =
            serde_json::from_str(&text).map_err(|_| malformed("its payload is not JSON"))?;
        if statement.get("predicateType").and_then(Value::as_str) != Some(PREDICATE_TYPE) {
            return Err(malformed("its statement has another type"));
        }
        let predicate = statement.get("predicate").unwrap_or(&Value::Null);
        let checkpoint =
            Self::deserialize(predicate).map_err(|error| malformed(&error.to_string()))?;
        if checkpoint.ledger != tally.dag().ledger() {
            return Err(CheckpointError::OtherLedger(checkpoint.ledger));
        }
        let signer = match envelope.signatures.as_slice() {
            [] => None,
            [signature] => Some(signer(
                tally,
                signature,
                &dsse_encoding(PAYLOAD_TYPE, &text),
            )?),
            _ => return Err(malformed("it has several signatures")),
        };
        Ok((checkpoint, signer))
    }

    /// Compares the lanes here with those that the checkpoint had seen.
    ///
    /// Entries that are missing here are known by their ids and numbers only. An entry never builds
    /// on one of its own lane with the same or a higher number.
    pub fn compare_lanes(&self, dag: &Dag) -> Vec<LaneComparison> {
        let known = self.lanes.iter().filter_map(|seen| dag.find(seen.entry));
        let seen = entries_below(dag, &known.collect::<Vec<_>>());
        let entries = dag.entries().map(|(index, _)| index);
        let unseen: Vec<_> = entries.filter(|index| !seen.contains(index)).collect();
        let only_here = by_member(dag, unseen.iter());
        let mut missing: BTreeMap<&MemberName, Vec<&SeenEntry>> = BTreeMap::new();
        for seen in &self.lanes {
            if dag.find(seen.entry).is_none() {
                missing.entry(&seen.member).or_default().push(seen);
            }
        }
        let members: BTreeSet<_> = dag.authors().chain(missing.keys().copied()).collect();
        let mut lanes = Vec::new();
        for member in members {
            let only_here = only_here.get(member).map_or(&[][..], Vec::as_slice);
            let missing = missing.get(member).map_or(&[][..], Vec::as_slice);
            let tips = dag.tips(member).into_iter().map(|tip| dag.entry(tip).seq);
            let mut lane = compare_lane(member, only_here, missing);
            // A lane has one entry of each number. So the numbers also count the entries between the
            // last one here and the last one that the checkpoint names.
            let last_there = missing.iter().map(|seen| seen.seq).max().unwrap_or(0);
            let last_here = tips.max().unwrap_or(0);
            let gap = usize::try_from(last_there.saturating_sub(last_here)).unwrap_or(usize::MAX);
            lane.only_there = lane.only_there.max(gap);
            lanes.push(lane);
        }
        lanes
    }

    /// Returns the protected refs that are at an earlier decision now, although the later one is
    /// known here. `now` returns the last decision that a ref is at.
    pub fn refs_set_back(
        &self,
        tally: &Tally,
        now: impl Fn(&RefName) -> Option<EntryId>,
    ) -> Vec<RefSetBack> {
        let mut set_back = Vec::new();
        for seen in &self.refs {
            let chain = tally.chain(&Subject::Ref(seen.name.clone()));
            let (Some(chain), Some(decision)) = (chain, seen.decision) else {
                continue;
            };
            let landed = now(&seen.name);
            let place_seen = chain.decided.iter().position(|id| *id == decision);
            let place_now = chain.decided.iter().position(|id| Some(*id) == landed);
            if let Some(place_seen) = place_seen
                && place_now.is_none_or(|place| place < place_seen)
            {
                set_back.push(RefSetBack {
                    name: seen.name.clone(),
                    seen: decision,
                    now: landed,
                });
            }
        }
        set_back
    }
}

/// Returns the member whose key made this signature. Former members count too.
fn signer(
    tally: &Tally,
    signature: &EnvelopeSignature,
    data: &[u8],
) -> Result<MemberName, CheckpointError> {
    let charters = tally.dag().lineage(tally.charter_in_force());
    let members: Vec<_> = charters
        .flat_map(|(_, node)| node.charter.members())
        .collect();
    let keys = members.iter().map(|member| &member.key);
    if let Some(key) = signature.signer(keys, data)
        && let Some(member) = members.iter().find(|member| member.key == *key)
    {
        return Ok(member.name.clone());
    }
    let named = members.iter().find(|member| signature.names(&member.key));
    Err(match named {
        Some(member) => CheckpointError::BadSignature(member.name.clone()),
        None => CheckpointError::UnknownKey(signature.keyid.clone()),
    })
}

/// Compares a lane. `only_here` are the entries that the checkpoint had not seen, and `missing`
/// those that are not here.
fn compare_lane(
    member: &MemberName,
    only_here: &[&Entry],
    missing: &[&SeenEntry],
) -> LaneComparison {
    let there = missing.iter().min_by_key(|seen| (seen.seq, seen.entry));
    let fork = there.and_then(|there| {
        let beside = only_here.iter().filter(|entry| entry.seq >= there.seq);
        let here = ForkEntry::first(&beside.copied().collect::<Vec<_>>())?;
        let there = ForkEntry {
            entry: there.entry,
            seq: there.seq,
            commit: None,
        };
        Some(LaneFork { here, there })
    });
    let relation = match (&fork, only_here, missing) {
        (Some(_), _, _) => Relation::Forked,
        (None, _, [_, ..]) => Relation::Behind,
        (None, [_, ..], []) => Relation::Ahead,
        (None, [], []) => Relation::Same,
    };
    // Without a fork, the missing entries may build on `only_here`. So `only_here` is not counted.
    let is_behind = relation == Relation::Behind;
    LaneComparison {
        member: member.clone(),
        relation,
        only_here: if is_behind { 0 } else { only_here.len() },
        only_there: missing.len(),
        fork,
    }
}
