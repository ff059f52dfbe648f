//! An auditor's signed statement about a forge branch (`ledger-spec/pull-requests.md`, section 12).

use std::path::{Path, PathBuf};

use git_quorum_audit::attestation::merges_statement;
use git_quorum_audit::dsse::{Envelope, EnvelopeSignature};
use git_quorum_audit::walk::Counts;
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{PAYLOAD_TYPE, Period, dsse_encoding};
use git_quorum_core::id::Oid;
use git_quorum_repository::signer::AuditorKey;
use schemars::JsonSchema;
use serde::Serialize;

use super::examination::Examination;
use crate::file::{json_line, write_new};
use crate::session::Session;
use crate::{Code, Error, Result};

/// An attestation of a branch that a forge merges.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AttestedMerges {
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

/// Writes a signed statement about the one branch that was `verified` to a new file.
pub(super) fn attest_merges(
    session: &Session,
    verified: &Examination,
    period: &Period,
    key: &AuditorKey,
    file: &Path,
) -> Result<AttestedMerges> {
    let tally = &session.loaded.tally;
    let mut present = verified.branches.iter().filter(|it| !it.has_ended);
    let Some((commit, counts)) = present.find_map(|it| Some((it.value?, it.counts))) else {
        let message = format!(
            "{} does not exist, so there is nothing to attest.",
            period.name
        );
        return Err(Error::new(Code::NotFound, message));
    };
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
