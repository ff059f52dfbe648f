//! An auditor's signed statement about a forge branch (`ledger-spec/pull-requests.md`, section 12).

use std::path::{Path, PathBuf};

use schemars::JsonSchema;
use serde::Serialize;

use super::merges::branch::{BranchView, walk_afresh};
use super::violation::view_violation;
use crate::audit::Strictness;
use crate::audit::attestation::merges_statement;
use crate::audit::dsse::{Envelope, EnvelopeSignature};
use crate::audit::walk::Counts;
use crate::charter::RefName;
use crate::client::file::{json_line, write_new};
use crate::client::session::Session;
use crate::client::{Code, Error, NextStep, Result};
use crate::consensus::{PAYLOAD_TYPE, Period, dsse_encoding};
use crate::id::Oid;
use crate::signer::AuditorKey;

/// An attestation of a branch that a forge merges.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct AttestedMerges {
    /// The file.
    pub file: PathBuf,
    /// The branch.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The commit that it is about.
    pub commit: Oid,
    /// The commit after which verification began.
    pub start: Oid,
    /// How many commits have each result. An owner has acknowledged every gap.
    pub counts: Counts,
    /// The public key in hexadecimal.
    pub keyid: String,
}

/// Verifies the forge's value of a branch, and writes a signed statement to a new file.
pub(super) fn attest_merges(
    session: &Session,
    period: &Period,
    key: &AuditorKey,
    file: &Path,
) -> Result<AttestedMerges> {
    let tally = &session.loaded.tally;
    let found = session.forge_value(&period.name)?;
    let walk = walk_afresh(session, period, found.value)?;
    let mut violations = BranchView::of(session, &walk, &found, None, 1)?.violations();
    let objects = session.loaded.objects();
    let ledger = crate::audit::verify(tally, objects, Vec::new(), Strictness::default(), |_, _| {});
    violations.extend(
        ledger
            .violations
            .iter()
            .map(|it| view_violation(session, it)),
    );
    if let Some(violation) = violations.into_iter().next() {
        return Err(Error::new(Code::VerificationFailed, violation.text).next(NextStep::Verify));
    }
    let Some(commit) = found.value else {
        let message = format!(
            "{} does not exist, so there is nothing to attest.",
            period.name
        );
        return Err(Error::new(Code::NotFound, message));
    };
    let counts = walk.counts();
    let statement = merges_statement(tally, period, commit, counts);
    let signed = key.sign_attestation(&dsse_encoding(PAYLOAD_TYPE, &statement))?;
    let signature = EnvelopeSignature::new(&key.public(), &signed);
    let keyid = signature.keyid.clone();
    let envelope = Envelope::new(PAYLOAD_TYPE, &statement, vec![signature]);
    write_new(file, json_line(&envelope)?.as_bytes())?;
    Ok(AttestedMerges {
        file: file.to_owned(),
        name: period.name.clone(),
        commit,
        start: period.start,
        counts,
        keyid,
    })
}
