//! An auditor's signed statement that a protected ref holds what was decided.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use git_quorum_audit::account::dates::date_of;
use git_quorum_audit::attestation::{Continuity, SourceSummary, WITHOUT_PERSONS};
use git_quorum_audit::dsse::{Envelope, EnvelopeSignature};
use git_quorum_audit::grounds::grounds;
use git_quorum_audit::uri::{normal_uri, repository_uri};
use git_quorum_audit::{Location, RefAudit, Strictness};
use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::{PAYLOAD_TYPE, Subject};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::{Repo, public_address};
use git_quorum_repository::signer::AuditorKey;
use git_quorum_repository::time::rfc3339;
use schemars::JsonSchema;
use serde::Serialize;

use super::attest_caveats::caveat;
use super::attest_merges::{AttestedMerges, attest_merges};
use super::certificate::pem;
use super::derivation::{Detail, Material, derive};
use super::examination::Examination;
use super::merges::report::ForgeReport;
use super::records::{ApprovalBasis, ChangeRecord};
use super::selection::Selection;
use super::values::audited_values;
use super::violation::verify_with_progress;
use super::wording::findings;
use super::wording::labels::label;
use crate::answer::Answer;
use crate::error::{Error, Result};
use crate::file::{json_line, write_new};
use crate::hints;
use crate::session::ref_choice::choose_ref;
use crate::session::refresh::Refresh;
use crate::session::{Session, usual_remote};
use crate::{Code, Context};

/// A request to attest the source level of a ref.
#[derive(Debug, Clone)]
pub struct Attest {
    /// The protected ref, as a full name or as a branch.
    pub name: String,
    /// The private key file of the auditor.
    pub key: PathBuf,
    /// The file to write. It must not exist.
    pub file: PathBuf,
    /// The SLSA source level that the auditor claims, from 1 to 4.
    pub level: u8,
    /// The URI of the repository. `None` means the address of the remote.
    pub resource: Option<String>,
    /// The URI of the auditor. `None` means one that names the key.
    pub verifier: Option<String>,
    /// Whether to attest the value that this clone knows, without a fetch.
    pub is_offline: bool,
}

/// An attestation that was written.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Attested {
    /// The file.
    pub file: PathBuf,
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The commit that it is about.
    pub commit: Oid,
    /// The decision that led to the value.
    pub decision: EntryId,
    /// The verified levels and properties.
    pub levels: Vec<String>,
    /// The URI of the repository. Readers compare it with the place where they fetch.
    pub resource: String,
    /// The URI of the auditor. Readers know it together with the key.
    pub verifier: String,
    /// The public key in hexadecimal.
    pub keyid: String,
}

/// An attestation of either type.
#[derive(Debug, Clone, Serialize)]
#[serde(untagged)]
pub enum Attestation {
    Summary(Attested),
    Merges(AttestedMerges),
}

/// An attestation, with what its readers need.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ForReaders<T> {
    #[serde(flatten)]
    pub attestation: T,
    /// The public key as a PEM file, which cosign and slsa-verifier read.
    pub pem: String,
    /// What speaks against the level that the auditor claims. Absent if nothing does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub caveat: Option<String>,
    /// Since when the level has held. Absent for a branch that a forge merges.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Since>,
}

/// The decisions for which a source level has held without a lapse.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Since {
    /// The first of them.
    pub decision: EntryId,
    /// Its time, as its voters claim it.
    pub time: String,
    /// How many they are.
    pub decisions: usize,
    /// How many decisions have landed on the ref in this ledger.
    pub of: usize,
}

/// Verifies the present value of a protected ref, and writes a signed summary to a new file. A branch
/// that a forge merges gets a statement of its own type.
pub fn attest(
    repo: Repo,
    context: &Context,
    request: &Attest,
) -> Result<Answer<ForReaders<Attestation>>> {
    let (session, key) = open(repo, context, request)?;
    let name = choose_ref(&session, Some(&request.name))?;
    let needs_summary =
        request.level > 1 || request.resource.is_some() || request.verifier.is_some();
    let period = session.loaded.tally.period(&name);
    if period.is_some() && needs_summary {
        return Err(no_summary(&name));
    }
    let examination = verified(&session, &name)?;
    let caveat = caveat(&session, &examination, &name, request.level)?;
    let mut since = None;
    let attestation = match period {
        Some(period) => Attestation::Merges(attest_merges(
            &session,
            &examination,
            &period,
            &key,
            &request.file,
        )?),
        None => {
            let (attested, held) =
                write_summary(&session, context, request, &key, &name, &examination)?;
            since = held;
            Attestation::Summary(attested)
        }
    };
    let view = ForReaders {
        attestation,
        pem: pem(&key.public()),
        caveat,
        since,
    };
    Ok(Answer::yes(view).notes(session.notes))
}

fn open(repo: Repo, context: &Context, request: &Attest) -> Result<(Session, AuditorKey)> {
    let fetched = Refresh::before_evidence(&repo, context, request.is_offline)?;
    let mut session = Session::open_whole(repo, context)?;
    session.notes.extend(fetched.notes);
    session.check_complete()?;
    session.check_pinned()?;
    let key = AuditorKey::from_file(&request.key, &context.passphrase)?;
    refuse_member(&session, &key, &request.key)?;
    Ok((session, key))
}

fn no_summary(name: &RefName) -> Error {
    let message = format!(
        "A forge merges {name}, and nothing prevents gaps there. So its attestation is no SLSA \
         summary, and has neither a source level nor URIs."
    );
    let next = "leave out --level, --resource-uri and --verifier".to_owned();
    Error::new(Code::LevelNotMet, message).hint(next)
}

fn write_summary(
    session: &Session,
    context: &Context,
    request: &Attest,
    key: &AuditorKey,
    name: &RefName,
    examination: &Examination,
) -> Result<(Attested, Option<Since>)> {
    let value = present_value(session, examination, name)?;
    let since = held_since(session, examination, value, request.level)?;
    let summary = summary_of(session, context, request, key, value, since.as_ref())?;
    let tally = &session.loaded.tally;
    let grounds = grounds(tally, summary.charter, summary.decision);
    let levels = if grounds.trusted {
        summary.levels_by_trust()
    } else if grounds.overriders.is_empty() {
        let required = tally.approval_threshold(summary.charter, summary.decision);
        let missing = || Error::internal("The charter of a decision is not here.");
        summary.levels_by_approvals(required.ok_or_else(missing)?)
    } else {
        summary.levels_by_override()
    };
    let (statement, signed_data) = summary.statement_with(&levels);
    let signature = EnvelopeSignature::new(&key.public(), &key.sign_attestation(&signed_data)?);
    let keyid = signature.keyid.clone();
    let envelope = Envelope::new(PAYLOAD_TYPE, &statement, vec![signature]);
    write_new(&request.file, json_line(&envelope)?.as_bytes())?;
    let attested = Attested {
        file: request.file.clone(),
        levels,
        name: summary.name,
        commit: summary.commit,
        decision: summary.decision,
        resource: summary.resource,
        verifier: summary.verifier,
        keyid,
    };
    Ok((attested, since))
}

/// Refuses the key of a present or former member. Members would attest to their own decisions, and
/// an attestation must never look like a vote.
fn refuse_member(session: &Session, key: &AuditorKey, path: &Path) -> Result<()> {
    let tally = &session.loaded.tally;
    let lineage = tally.dag().lineage(tally.charter_in_force());
    let mut members = lineage.flat_map(|(_, node)| node.charter.members());
    let Some(member) = members.find(|member| *member.key.bytes() == key.public()) else {
        return Ok(());
    };
    let message = format!(
        "The key in {} belongs to {}, a member of the ledger. An auditor needs another key.",
        path.display(),
        member.name
    );
    Err(Error::new(Code::Key, message).hint(Hint::after(
        "make a key for the auditor",
        "git quorum keygen auditor",
    )))
}

/// Verifies a ref as `verify --backed` does.
///
/// # Errors
/// If anything in the ledger or about this ref fails.
fn verified(session: &Session, name: &RefName) -> Result<Examination> {
    let kept = session.kept_remotes(&session.loaded.tips)?;
    let mut values = audited_values(session, &[name.to_string()], None, &kept)?;
    // A branch of a clone can hold work that nobody has decided about.
    if values.iter().any(|audit| audit.place != Location::Here) {
        values.retain(|audit| audit.place != Location::Here);
    }
    let policy = Strictness {
        refs_named: true,
        all_backed: true,
    };
    // A ref in direct mode can inherit from any branch.
    let forge = ForgeReport::around(session, Vec::new(), |it| it == name || !values.is_empty())?;
    let material = Material {
        verification: &verify_with_progress(session, values, policy),
        values: session.protected_values()?,
        fetched: &Refresh::default(),
        is_at_commit: false,
        is_earlier: false,
        detail: Detail::Findings,
    };
    let selection = Selection::new(session, [name.clone()].into(), None, None)?;
    let examination = derive(&selection, &material, forge.forge_branches)?;
    if let Some((worst, _)) = examination.failures().next() {
        let summary = findings::summary(worst);
        let message = format!("{name} does not pass. {}: {summary}", label(worst));
        return Err(Error::new(Code::VerificationFailed, message).hint(hints::verify()));
    }
    Ok(examination)
}

/// Returns the present value of a ref: as the remote shows it, or as it is here without a remote.
fn present_value<'a>(
    session: &Session,
    examination: &'a Examination,
    name: &RefName,
) -> Result<&'a RefAudit> {
    let present = session.ref_value(name.as_str())?;
    let mut values = examination.values.iter();
    let backed = values.find(|audit| audit.value.is_some() && audit.value == present);
    backed.ok_or_else(|| {
        let message = format!("{name} does not exist, so there is nothing to attest.");
        Error::new(Code::NotFound, message)
    })
}

/// Returns since when a level has held.
///
/// # Errors
/// If it does not hold for the last decision.
fn held_since(
    session: &Session,
    examination: &Examination,
    audit: &RefAudit,
    level: u8,
) -> Result<Option<Since>> {
    let missing = || Error::internal("The decision behind a backed value is not here.");
    let tally = &session.loaded.tally;
    let subject = Subject::Ref(audit.name.clone());
    let chain = tally.chain(&subject).ok_or_else(missing)?.decided;
    let landed = chain.get(..audit.landed).ok_or_else(missing)?;
    let records = examination.changes.by_proposal();
    let continuity = Continuity {
        tally,
        other_people: &|change| established_people(&records, change),
    };
    check_level(level, continuity.highest_level(landed), &audit.name)?;
    let unbroken = continuity.unbroken(landed, level);
    let Some(&first) = unbroken.first() else {
        return Ok(None);
    };
    Ok(Some(Since {
        decision: first,
        time: rfc3339(date_of(tally, first).ok_or_else(missing)?),
        decisions: unbroken.len(),
        of: landed.len(),
    }))
}

/// Returns the other people of a change who have signed with a key that bears no mark.
fn established_people(
    records: &HashMap<EntryId, &ChangeRecord>,
    change: EntryId,
) -> Vec<MemberName> {
    let people = records
        .get(&change)
        .into_iter()
        .flat_map(|it| &it.other_people);
    let signers = people.filter(|it| it.basis == ApprovalBasis::Signed && !it.is_vouched_by_author);
    signers.filter_map(|it| it.name.parse().ok()).collect()
}

fn summary_of(
    session: &Session,
    context: &Context,
    request: &Attest,
    key: &AuditorKey,
    audit: &RefAudit,
    since: Option<&Since>,
) -> Result<SourceSummary> {
    let missing = || Error::internal("The decision behind a backed value is not here.");
    let tally = &session.loaded.tally;
    let (value, id) = audit.value.zip(audit.decision).ok_or_else(missing)?;
    let decision = tally.decision(id).ok_or_else(missing)?;
    let charter = tally.dag().charter(decision.charter).ok_or_else(missing)?;
    let resource = match &request.resource {
        Some(text) => named_uri(text, "--resource-uri")?,
        None => resource_of(&session.repo)?,
    };
    let verifier = match &request.verifier {
        Some(text) => named_uri(text, "--verifier")?,
        None => format!("urn:git-quorum:auditor:{}", hex::encode(key.public())),
    };
    Ok(SourceSummary {
        ledger: session.ledger(),
        name: audit.name.clone(),
        value,
        commit: session.loaded.objects().peel(value)?,
        decision: id,
        charter: decision.charter,
        charter_digest: charter.digest,
        threshold: charter.charter.threshold(),
        level: request.level,
        since: since.map(|it| it.decision),
        resource,
        verifier,
        time: rfc3339(context.clock.entry_time()),
    })
}

/// Refuses a level that the decisions contradict.
fn check_level(asked: u8, highest: u8, name: &RefName) -> Result<()> {
    if asked <= highest {
        return Ok(());
    }
    let why = if highest < WITHOUT_PERSONS {
        "the last decision replaced its history, or somebody moved it before without a decision"
    } else {
        "the last decision did not have the agreement of two persons of different fault domains. A \
         key does not count if only the change's author has vouched for it"
    };
    let message = format!("Source level {asked} does not fit {name}: {why}.");
    let next = format!("claim at most level {highest}");
    Err(Error::new(Code::LevelNotMet, message).hint(next))
}

/// Reads a URI of the caller. Readers compare it letter by letter, so it gets its normal form.
fn named_uri(text: &str, flag: &str) -> Result<String> {
    normal_uri(text).ok_or_else(|| {
        let message = format!("{text:?} is not a URI, because it does not begin with a scheme.");
        let next = format!("write it as in {flag} https://example.org/audit");
        Error::new(Code::Usage, message).hint(next)
    })
}

/// Returns the URI of the repository, in the form that SPDX uses for Git, without secrets.
fn resource_of(repo: &Repo) -> Result<String> {
    let address = match usual_remote(repo)? {
        Some(remote) => public_address(&repo.fetch_address(&remote)?),
        None => String::new(),
    };
    repository_uri(&address).ok_or_else(|| {
        let message =
            "The remote has no address that others can use, so the repository has no URI.";
        let next = "name it: --resource-uri git+https://HOST/PATH".to_owned();
        Error::new(Code::NoRemote, message).hint(next)
    })
}
