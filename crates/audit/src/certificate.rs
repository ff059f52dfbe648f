//! Quorum certificates: a decision with the signatures of a quorum (`ledger-spec/deciding.md`,
//! section 6). A certificate is a DSSE envelope, so other tools can check it too. It also holds the
//! charter, because the charter says whose signatures count. Does not know where certificates are
//! stored.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::{
    AGREEMENT_TYPE, CLEARANCE_TYPE, Decision, PAYLOAD_TYPE, Tally, agreement_statement,
    pre_authentication_encoding,
};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{Round, Statement, to_canonical};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::dsse::{EnvelopeSignature, payload_text};

/// How many signatures a certificate can have. Each one may have to be tried with every key.
const MAX_SIGNATURES: usize = 1024;

/// A certificate as its file holds it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Certificate {
    /// The charter whose members signed. Other tools ignore this field.
    pub charter: Charter,
    /// The agreement statement, in base64.
    pub payload: String,
    /// The type of the payload.
    #[serde(rename = "payloadType")]
    pub payload_type: String,
    /// The signatures, at most one for each member.
    pub signatures: Vec<EnvelopeSignature>,
}

/// What a certificate says, after every check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Agreed {
    /// The ledger.
    pub ledger: EntryId,
    /// The decided proposal.
    pub proposal: EntryId,
    /// The digest of the charter.
    pub charter: Digest,
    /// The round.
    pub round: Round,
    /// The ref. `None` if a charter or an answer was decided.
    #[serde(rename = "ref")]
    pub name: Option<String>,
    /// The answer to a question. `None` if something else was decided.
    pub answer: Option<String>,
    /// The value before.
    pub from: Option<Oid>,
    /// The value after.
    pub to: Option<Oid>,
    /// The members whose signatures verify.
    pub signers: Vec<MemberName>,
    /// How many of them make a quorum.
    pub quorum: usize,
}

/// Why a file is no certificate.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CertificateError {
    /// The file does not have the form of a certificate.
    #[error("this is not a certificate: {0}")]
    Form(String),
    /// The charter in the file is not the one that was agreed under.
    #[error("the charter in the file is not the one that the signed statement names")]
    OtherCharter,
    /// Too few signatures verify.
    #[error("only {valid} of the {quorum} needed members have signed this")]
    TooFew {
        /// How many members signed.
        valid: usize,
        /// How many are needed.
        quorum: usize,
    },
}

/// Makes the certificate of a decision. Returns `None` if the entries that decided it are not here.
pub fn certify(tally: &Tally, decision: &Decision) -> Option<Certificate> {
    let dag = tally.dag();
    let charter = dag.charter(decision.charter)?.charter.clone();
    let (proposal, round) = (decision.proposal, decision.round);
    let body = agreement_statement(tally, decision.charter, proposal, round)?;
    let mut signatures = Vec::new();
    for (member, entry) in &decision.precommits {
        let statements = &dag.entry(dag.find(*entry)?).statements;
        let signature = statements.iter().find_map(|statement| match statement {
            Statement::Precommit(vote) if (vote.proposal, vote.round) == (proposal, round) => {
                Some(vote.signature)
            }
            _ => None,
        })?;
        let key = charter.member(member)?.key;
        signatures.push(EnvelopeSignature::new(key.bytes(), &signature));
    }
    Some(Certificate {
        payload: STANDARD.encode(body),
        payload_type: PAYLOAD_TYPE.to_owned(),
        signatures,
        charter,
    })
}

/// Checks a certificate: the charter is the signed one, and a quorum of its members has signed.
///
/// Refuses the certificate of a clearance, because it does not say that a ref moves.
pub fn check(certificate: &Certificate) -> Result<Agreed, CertificateError> {
    match check_either(certificate)? {
        Proved::Agreement(agreed) => Ok(agreed),
        Proved::Clearance(_) => Err(malformed("its statement is about a clearance")),
    }
}

/// What a valid certificate proves.
pub enum Proved {
    /// A quorum decided to move a ref, to change the charter, or to answer a question.
    Agreement(Agreed),
    /// A quorum allowed a forge to merge a change.
    Clearance(Agreed),
}

/// The same as [`check`], also for the certificate of a clearance.
pub fn check_either(certificate: &Certificate) -> Result<Proved, CertificateError> {
    if certificate.payload_type != PAYLOAD_TYPE {
        return Err(malformed("its payload has another type"));
    }
    if certificate.signatures.len() > MAX_SIGNATURES {
        return Err(malformed("it has too many signatures"));
    }
    let body = payload_text(&certificate.payload)
        .ok_or_else(|| malformed("its payload is not text in base64"))?;
    let statement: Value =
        serde_json::from_str(&body).map_err(|_| malformed("its payload is not JSON"))?;
    let proved = match statement.get("predicateType").and_then(Value::as_str) {
        Some(AGREEMENT_TYPE) => Proved::Agreement,
        Some(CLEARANCE_TYPE) => Proved::Clearance,
        _ => return Err(malformed("its statement is not about an agreement")),
    };
    let predicate = Predicate::deserialize(statement.get("predicate").unwrap_or(&Value::Null))
        .map_err(|error| CertificateError::Form(error.to_string()))?;

    let charter = &certificate.charter;
    let canonical = to_canonical(charter).map_err(|error| malformed(&error.to_string()))?;
    if Digest::of(canonical.as_bytes()) != predicate.charter_digest {
        return Err(CertificateError::OtherCharter);
    }
    let signers = signers(certificate, &pre_authentication_encoding(&body));
    let quorum = charter.threshold().q;
    if signers.len() < quorum {
        let valid = signers.len();
        return Err(CertificateError::TooFew { valid, quorum });
    }
    Ok(proved(Agreed {
        ledger: predicate.ledger,
        proposal: predicate.proposal,
        charter: predicate.charter_digest,
        round: predicate.round,
        name: predicate.name,
        answer: predicate.answer,
        from: predicate.from,
        to: predicate.to,
        signers,
        quorum,
    }))
}

fn malformed(why: &str) -> CertificateError {
    CertificateError::Form(why.to_owned())
}

/// What the checks need of the statement's predicate.
#[derive(Deserialize)]
struct Predicate {
    #[serde(rename = "charterDigest")]
    charter_digest: Digest,
    ledger: EntryId,
    proposal: EntryId,
    round: Round,
    #[serde(rename = "ref")]
    name: Option<String>,
    answer: Option<String>,
    from: Option<Oid>,
    to: Option<Oid>,
}

/// The voting members with a signature that verifies, by name. Each member counts once, and no two
/// members of a charter have the same key.
fn signers(certificate: &Certificate, message: &[u8]) -> Vec<MemberName> {
    let voters: Vec<_> = certificate.charter.voters().collect();
    let keys = voters.iter().map(|member| &member.key);
    let mut names = BTreeSet::new();
    for signature in &certificate.signatures {
        let Some(key) = signature.signer(keys.clone(), message) else {
            continue;
        };
        if let Some(member) = voters.iter().find(|member| member.key == *key) {
            names.insert(member.name.clone());
        }
    }
    names.into_iter().collect()
}
