//! The agreement statement: the bytes that all precommits of one round sign. The statement with the
//! signatures of q members is a certificate that anyone can check without the ledger. It is an
//! in-toto Statement (v1) in RFC 8785 form. The signed bytes are its DSSE v1 pre-authentication
//! encoding.

use serde_json::{Value, json};

use super::tally::{Proposal, Tally};
use crate::charter::Version;
use crate::id::{Digest, EntryId};
use crate::ledger::{Content, Round, to_canonical};
use crate::mutation::Mutation;

/// The DSSE payload type.
pub const PAYLOAD_TYPE: &str = "application/vnd.in-toto+json";

/// The predicate type of an agreement statement.
pub const AGREEMENT_TYPE: &str = "urn:git-quorum:agreement:v1";

/// The predicate type for a forge proposal, whose decision says nothing about the branch's value.
pub const CLEARANCE_TYPE: &str = "urn:git-quorum:clearance:v1";

/// Returns the agreement statement of a proposal, for `round` under `charter`. Returns `None` if
/// the proposal or the charter is not known.
pub fn agreement_statement(
    tally: &Tally,
    charter: EntryId,
    proposal: EntryId,
    round: Round,
) -> Option<String> {
    let proposed = tally.proposal(proposal)?;
    let electorate = tally.dag().charter(charter)?;
    let mut predicate = json!({
        "base": proposed.slot.base,
        "charter": charter,
        "charterDigest": electorate.digest,
        "ledger": tally.dag().ledger(),
        "proposal": proposal,
        "round": if Mutation::RoundInStatement.is_active() { Round::FIRST } else { round },
        "slot": proposed.slot.id(),
    });
    let mut subjects =
        vec![json!({"digest": {"sha256": proposal}, "name": format!("proposal/{proposal}")})];
    describe(
        tally,
        proposed,
        electorate.charter.version(),
        &mut predicate,
        &mut subjects,
    )?;
    let statement = json!({
        "_type": "https://in-toto.io/Statement/v1",
        "predicate": predicate,
        "predicateType": if proposed.is_for_forge() { CLEARANCE_TYPE } else { AGREEMENT_TYPE },
        "subject": subjects,
    });
    // The keys of a JSON value are sorted already.
    serde_json::to_string(&statement).ok()
}

/// Adds what was agreed: the move of a ref, the digest of the next charter, or the answer to a
/// question.
fn describe(
    tally: &Tally,
    proposed: &Proposal,
    version: Version,
    predicate: &mut Value,
    subjects: &mut Vec<Value>,
) -> Option<()> {
    let added = match tally.content(proposed) {
        Content::Ref(change) => {
            if let Some(to) = change.to
                && !proposed.is_for_forge()
            {
                let may_be_tag = !change.name.as_str().starts_with("refs/heads/");
                let digest = if version.names_tags && may_be_tag {
                    json!({"gitCommit": to, "gitTag": to})
                } else {
                    json!({"gitCommit": to})
                };
                subjects.push(json!({"digest": digest, "name": change.name}));
            }
            json!({
                "change": change.change,
                "from": change.from,
                "ref": change.name,
                "state": change.state,
                "to": change.to,
            })
        }
        Content::Charter(next) => {
            let digest = Digest::of(to_canonical(&next.charter).ok()?.as_bytes());
            json!({"nextCharterDigest": digest})
        }
        Content::Answer(answer) => {
            json!({"answer": answer.title, "question": answer.question})
        }
    };
    let (Value::Object(predicate), Value::Object(added)) = (predicate, added) else {
        return None;
    };
    predicate.extend(added);
    Some(())
}

/// Returns the DSSE v1 encoding of an agreement statement: the data that its signatures cover.
pub fn pre_authentication_encoding(body: &str) -> Vec<u8> {
    dsse_encoding(PAYLOAD_TYPE, body)
}

/// Returns the DSSE v1 encoding of a body: `DSSEv1 <length> <type> <length> <body>`. The lengths
/// are decimal numbers of bytes.
pub fn dsse_encoding(payload_type: &str, body: &str) -> Vec<u8> {
    let (type_length, length) = (payload_type.len(), body.len());
    format!("DSSEv1 {type_length} {payload_type} {length} {body}").into_bytes()
}
