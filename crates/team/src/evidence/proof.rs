//! Proofs that members broke the rules: files for people who have no copy of the ledger.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use git_quorum_audit::proof::{Proof, ProofError, check_within, prove};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Fault;
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::Repo;
use schemars::JsonSchema;
use serde::Serialize;

use super::fault_view::{FaultView, convicted};
use crate::answer::Answer;
use crate::error::{Error, Result};
use crate::file::{read_proof, write_new};
use crate::hints;
use crate::list::Bounded;
use crate::session::{Session, find_id};
use crate::{Code, Context};

/// A proof to write.
#[derive(Debug, Clone)]
pub struct Prove {
    /// The first digits of the id of the fault.
    pub fault: String,
    /// The file. It must not exist.
    pub file: PathBuf,
}

/// A proof that was written.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Proved {
    /// The file.
    pub file: PathBuf,
    /// The size of the file, in bytes.
    pub bytes: usize,
    /// The ledger.
    pub ledger: EntryId,
    /// The fault.
    pub fault: FaultView,
}

/// A proof to check.
#[derive(Debug, Clone)]
pub struct CheckProof {
    /// The file.
    pub file: PathBuf,
    /// The whole id of the ledger, as the caller knows it from elsewhere.
    pub ledger: Option<String>,
    /// How many bytes of memory may hold what the entries of the file know of each other.
    pub memory: usize,
    /// How many faults the view has.
    pub limit: usize,
}

/// What a proof proves.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CheckedProof {
    /// The ledger that it is about.
    pub ledger: EntryId,
    /// Whether the caller named this ledger.
    pub pinned: bool,
    /// How many entries it holds. Every signature was checked.
    pub entries: usize,
    /// The members that it convicts.
    pub convicted: BTreeSet<MemberName>,
    /// What the members did.
    pub faults: Bounded<FaultView>,
}

/// Writes a proof of a fault to a new file.
pub fn write_proof(repo: Repo, context: &Context, request: &Prove) -> Result<Answer<Proved>> {
    let session = Session::open_whole(repo, context)?;
    let tally = &session.loaded.tally;
    let faults = tally.faults();
    let ids = faults.iter().map(|fault| fault.id);
    let id =
        find_id(&request.fault, "fault", ids).map_err(|error| error.hint(hints::list_faults()))?;
    let fault = faults
        .iter()
        .find(|fault| fault.id == id)
        .ok_or_else(|| Error::internal(format!("Fault {id} is not known.")))?;
    let file = &request.file;
    let proof = prove(tally, session.loaded.objects(), fault)
        .map_err(|error| proof_error(error, file, None))?;
    write_new(file, &proof)?;
    let view = Proved {
        file: file.clone(),
        bytes: proof.len(),
        ledger: session.ledger(),
        fault: FaultView::new(fault),
    };
    let next = Hint::command(format!(
        "git quorum check-proof {} --ledger {}",
        shell_path(file),
        view.ledger
    ));
    Ok(Answer::yes(view).next(next).notes(session.notes))
}

/// Checks a proof. Needs no repository. The result is negative if the caller does not name the
/// ledger.
pub fn check_proof(request: &CheckProof) -> Result<Answer<CheckedProof>> {
    let asked = request.ledger.as_deref().map(parse_ledger).transpose()?;
    let file = &request.file;
    let bytes = read_proof(file)?;
    let proof =
        check_within(&bytes, request.memory).map_err(|error| proof_error(error, file, asked))?;
    let dag = proof.tally.dag();
    let ledger = dag.ledger();
    if let Some(asked) = asked
        && asked != ledger
    {
        let message = format!("The proof is about ledger {ledger}, not {asked}.");
        return Err(Error::new(Code::OtherLedger, message).hint(Hint::words(
            "it says nothing about members of your ledger, whatever their names are",
        )));
    }
    let faults = proof
        .faults
        .iter()
        .map(|fault| view_with_key(&proof, fault));
    let view = CheckedProof {
        ledger,
        pinned: asked.is_some(),
        entries: dag.entries().len(),
        convicted: convicted(&proof.faults),
        faults: Bounded::first(faults.collect(), request.limit),
    };
    if view.pinned {
        return Ok(Answer::yes(view));
    }
    let next = Hint::both(
        "get the id from a member or a clone, then: git quorum check-proof FILE --ledger ID",
        format!("git quorum check-proof {} --ledger ID", shell_path(file)),
    );
    Ok(Answer::no(Code::Unpinned, view).next(next))
}

fn parse_ledger(text: &str) -> Result<EntryId> {
    text.parse().map_err(|error: git_quorum_core::id::IdError| {
        let next = "give the whole ledger id";
        Error::new(Code::BadId, error.to_string()).hint(next)
    })
}

/// The fault with the key that signed its votes.
fn view_with_key(proof: &Proof, fault: &Fault) -> FaultView {
    let node = proof.tally.dag().charter(fault.charter);
    let member = node.and_then(|node| node.charter.member(&fault.member));
    FaultView {
        key: member.map(|member| member.key),
        ..FaultView::new(fault)
    }
}

fn proof_error(error: ProofError, file: &Path, asked: Option<EntryId>) -> Error {
    let message = error.to_string();
    match error {
        ProofError::Repo(error) => error.into(),
        ProofError::UpgradeNeeded(_) => Error::new(Code::UpgradeNeeded, message),
        ProofError::Nothing => {
            Error::new(Code::NothingProved, message).hint(hints::distrust_file())
        }
        ProofError::TooMuchMemory(_) => {
            let ledger = asked.map_or(String::new(), |it| format!(" --ledger {it}"));
            Error::new(Code::TooLarge, message).hint(Hint::after(
                "few ledgers have forks like that; to check it all the same",
                format!(
                    "git quorum check-proof {}{ledger} --memory BYTES",
                    shell_path(file)
                ),
            ))
        }
        _ => Error::new(Code::BadProof, message).hint(Hint::words(
            "ask for the file again, as `git quorum faults --prove ID -o FILE` writes it",
        )),
    }
}
