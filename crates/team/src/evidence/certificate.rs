//! Certificates of decisions: files for people and programs that have no copy of the ledger.

use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use git_quorum_audit::certificate::{Agreed, Certificate, Proved, certify, check_either};
use git_quorum_audit::grounds::grounds;
use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::required_approvers;
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
use crate::error::{Error, Result};
use crate::file::{json_line, read_json, write_new};
use crate::hints;
use crate::session::Session;
use crate::{Code, Context, Note};

/// What comes before an ed25519 key in the DER form that PEM files hold (RFC 8410).
const KEY_HEADER: [u8; 12] = [
    0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0x00,
];

/// What the certificate of a clearance does not prove.
pub const LIMITS_OF_A_CLEARANCE: &str = "The certificate of a clearance does not prove that \
     the change was merged, or that the clearance was never revoked. `git quorum verify` shows that.";

/// A certificate that was written.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Certified {
    /// The file.
    pub file: PathBuf,
    /// The proposal that was asked for. It can be another version of the decided one, or a part of
    /// the decided batch.
    pub asked: EntryId,
    /// The decided proposal, which the certificate names.
    pub proposal: EntryId,
    /// What was decided about.
    pub subject: Subject,
    /// The title of the decided proposal.
    pub title: String,
    /// The digest of the charter, by which a reader recognises it.
    pub charter: Digest,
    /// How many members make a quorum.
    pub quorum: usize,
    /// The keys of all voting members, for other tools.
    pub keys: Vec<SignerKey>,
    /// The members whose override replaced the approvals of a quorum. The certificate holds only the
    /// votes, and does not show this. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overridden_by: Vec<MemberName>,
    /// Whether it has needed no approval because of its trusted paths, which the certificate does not
    /// show either. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub trusted: bool,
}

/// The key of a voting member, in the forms that other tools read.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SignerKey {
    /// The member.
    pub member: MemberName,
    /// The key in hexadecimal. The certificate names its signers by this.
    pub keyid: String,
    /// The key as a PEM file.
    pub pem: String,
}

/// A certificate to check.
#[derive(Debug, Clone)]
pub struct CheckCertificate {
    /// The file.
    pub file: PathBuf,
    /// The digest of the charter, as the caller knows it from elsewhere.
    pub charter: Option<String>,
}

/// What a certificate says.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CheckedCertificate {
    /// What the signers agreed on.
    #[serde(flatten)]
    pub agreed: Agreed,
    /// Whether the caller named this charter.
    pub pinned: bool,
}

/// What the certificate of a clearance says. Its fields have a level of their own, so that no
/// program takes `to` for a value of the branch.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CheckedClearance {
    /// The change that the signers cleared, as the commits before and after it.
    pub clearance: Agreed,
    /// Whether the caller named this charter.
    pub pinned: bool,
}

/// What a certificate of either type says.
#[derive(Debug, Clone, Serialize)]
#[serde(untagged)]
pub enum Checked {
    Agreement(CheckedCertificate),
    Clearance(CheckedClearance),
}

/// Writes the certificate of a decision to a new file. A part of a batch, and a proposal that was
/// renewed, have the certificate of the decision that brought their change.
pub fn write_certificate(
    repo: Repo,
    context: &Context,
    typed: &str,
    file: &Path,
) -> Result<Answer<Certified>> {
    let session = Session::open_whole(repo, context)?;
    let tally = &session.loaded.tally;
    let asked = session.proposal(typed)?;
    let proposal = tally.current_version(asked);
    let (Some(decision), Some(decided)) = (tally.decision(proposal), tally.proposal(proposal))
    else {
        let message = format!("Proposal {} is not decided.", asked.short());
        return Err(Error::new(Code::NotDecided, message).hint(hints::status(asked)));
    };
    let missing = || Error::internal("The entries of a decision are not here.");
    let certificate = certify(tally, &decision).ok_or_else(missing)?;
    let digest = tally
        .dag()
        .charter(decision.charter)
        .map(|node| node.digest);
    write_new(file, json_line(&certificate)?.as_bytes())?;
    let keys = certificate.charter.voters().map(|member| SignerKey {
        member: member.name.clone(),
        keyid: member.key.hex(),
        pem: pem(member.key.bytes()),
    });
    let grounds = grounds(tally, decision.charter, proposal);
    let view = Certified {
        file: file.to_owned(),
        asked,
        proposal,
        subject: decided.slot.subject.clone(),
        title: tally.content(decided).title().to_owned(),
        charter: digest.ok_or_else(missing)?,
        quorum: certificate.charter.threshold().q,
        keys: keys.collect(),
        overridden_by: Vec::from_iter(grounds.overriders),
        trusted: grounds.trusted,
    };
    let limits = Note::ToDo(LIMITS_OF_A_CLEARANCE.to_owned());
    let limits = decided.is_for_forge().then_some(limits);
    let rule = if grounds.trusted {
        Some(Note::ToDo(ONLY_VOTES.to_owned()))
    } else {
        note_on_rule(&certificate.charter, decided.slot.subject.is_charter())
    };
    Ok(Answer::yes(view)
        .notes(session.notes)
        .notes(limits)
        .notes(rule))
}

const ONLY_VOTES: &str = "These signatures are automatic votes, and no person had to approve. The \
                          certificate does not prove that the paths are trusted. `git quorum verify` does.";

/// Returns `None` if the voters had to approve the decision too.
fn note_on_rule(charter: &Charter, is_about_charter: bool) -> Option<Note> {
    let threshold = if is_about_charter {
        charter.approval_of_charters()
    } else {
        charter.approval_of_changes()
    };
    if threshold.is_quorum() {
        return None;
    }
    Some(Note::ToDo(format!(
        "These signatures are automatic votes. The charter asks for the approval of {}, which the \
         certificate does not prove. `git quorum why COMMIT` shows who approved.",
        required_approvers(threshold)
    )))
}

/// What the file with the certificate of a decision holds. `None` if the proposal is not decided,
/// or if the entries that decided it are not here.
pub(crate) fn certificate_text(tally: &Tally, proposal: EntryId) -> Option<String> {
    let certificate = certify(tally, &tally.decision(proposal)?)?;
    json_line(&certificate).ok()
}

pub(super) fn pem(key: &[u8; 32]) -> String {
    let body = STANDARD.encode([&KEY_HEADER[..], key].concat());
    format!("-----BEGIN PUBLIC KEY-----\n{body}\n-----END PUBLIC KEY-----\n")
}

/// Checks a certificate of a decision or of a clearance. Needs no repository. The result is negative if
/// the caller does not name the charter.
pub fn check_certificate(request: &CheckCertificate) -> Result<Answer<Checked>> {
    let asked = request.charter.as_deref().map(parse_digest).transpose()?;
    let text = read_json(&request.file)?;
    let certificate: Certificate = serde_json::from_str(&text)
        .map_err(|error| bad_proof(format!("this is not a certificate: {error}")))?;
    let proved = check_either(&certificate).map_err(|error| bad_proof(error.to_string()))?;
    let (Proved::Agreement(agreed) | Proved::Clearance(agreed)) = &proved;
    if let Some(asked) = asked
        && asked != agreed.charter
    {
        let message = format!(
            "It was signed under charter {}, not {asked}",
            agreed.charter
        );
        return Err(bad_proof(message));
    }
    let rule = note_on_rule(
        &certificate.charter,
        agreed.name.is_none() && agreed.answer.is_none(),
    );
    let pinned = asked.is_some();
    let view = match proved {
        Proved::Agreement(agreed) => Checked::Agreement(CheckedCertificate { agreed, pinned }),
        Proved::Clearance(clearance) => Checked::Clearance(CheckedClearance { clearance, pinned }),
    };
    if pinned {
        return Ok(Answer::yes(view).notes(rule));
    }
    let next = Hint::after(
        "ask somebody you trust for the digest that `git quorum certificate ID --output FILE` \
             prints, and run",
        format!(
            "git quorum check-certificate {} --charter DIGEST",
            shell_path(&request.file)
        ),
    );
    Ok(Answer::no(Code::Unpinned, view).next(next).notes(rule))
}

fn parse_digest(text: &str) -> Result<Digest> {
    text.parse::<Digest>().map_err(|error| {
        let next = "give the whole digest of the charter";
        Error::new(Code::BadId, error.to_string()).hint(next)
    })
}

fn bad_proof(reason: String) -> Error {
    Error::new(Code::BadProof, reason + ".").hint(hints::distrust_file())
}
