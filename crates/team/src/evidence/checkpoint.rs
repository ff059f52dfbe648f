//! Saving a checkpoint of the ledger.

use std::path::{Path, PathBuf};

use git_quorum_audit::checkpoint::{Checkpoint, SeenEntry, SeenRef};
use git_quorum_audit::dsse::EnvelopeSignature;
use git_quorum_audit::{Location, audit_ref};
use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::time::rfc3339;
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
use crate::error::Result;
use crate::file::{json_line, write_new};
use crate::session::Session;
use crate::{Context, Identity, WriteOptions};

/// A checkpoint that was written.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Checkpointed {
    /// The file.
    pub file: PathBuf,
    /// The ledger.
    pub ledger: EntryId,
    /// How many lanes it names.
    pub lanes: usize,
    /// How many protected refs it names.
    pub refs: usize,
    /// The member that signed it. `None` if this clone has no member.
    pub signed_by: Option<MemberName>,
}

/// Writes what this clone has seen to a new file: the last entries of all lanes, and the protected
/// refs with their last decisions. Signs it if the clone has a member.
pub fn write_checkpoint(
    repo: Repo,
    context: &Context,
    file: &Path,
) -> Result<Answer<Checkpointed>> {
    let session = Session::open_whole(repo, context)?;
    session.check_complete()?;
    let checkpoint = checkpoint_of(&session, rfc3339(context.clock.entry_time()))?;
    let (statement, signed_data) = checkpoint.to_statement();
    let member = session.member()?;
    let signature = match &member {
        Some(_) => {
            let identity = Identity::resolve(&session.repo, &WriteOptions::default())?;
            let (key, signer) = identity.deferred_signer(&session, context)?;
            if let Some(terminal) = &context.terminal
                && signer.is_locked()
            {
                terminal.tell(&[format!(
                    "With this passphrase, {} signs a checkpoint of ledger {}.",
                    identity.member,
                    session.ledger().short()
                )]);
            }
            let signature = signer.sign_checkpoint(&signed_data)?;
            Some(EnvelopeSignature::new(key.bytes(), &signature))
        }
        None => None,
    };
    let envelope = Checkpoint::seal(&statement, signature);
    write_new(file, json_line(&envelope)?.as_bytes())?;
    let view = Checkpointed {
        file: file.to_owned(),
        ledger: checkpoint.ledger,
        lanes: checkpoint.lanes.len(),
        refs: checkpoint.refs.len(),
        signed_by: member,
    };
    let next = Hint::after(
        "at any later time, in any clone",
        format!("git quorum compare {}", shell_path(file)),
    );
    Ok(Answer::yes(view).next(next).notes(session.notes))
}

fn checkpoint_of(session: &Session, time: String) -> Result<Checkpoint> {
    let tally = &session.loaded.tally;
    let dag = tally.dag();
    let tips = dag.authors().flat_map(|member| dag.tips(member));
    let lanes = tips.map(|tip| {
        let entry = dag.entry(tip);
        SeenEntry {
            entry: entry.id,
            member: entry.member.clone(),
            seq: entry.seq,
        }
    });
    let values = session.protected_values()?;
    let refs = values.into_iter().map(|(name, value)| SeenRef {
        decision: audit_ref(tally, &name, Location::Here, Some(value))
            .and_then(|audit| audit.decision),
        name,
        value,
    });
    Ok(Checkpoint {
        ledger: session.ledger(),
        lanes: lanes.collect(),
        refs: refs.collect(),
        time,
    })
}
