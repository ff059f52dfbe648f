//! `git quorum checkpoint`: saves what this clone has seen of its ledger.

use std::path::PathBuf;

use git_quorum_repository::quote;
use git_quorum_team::evidence::checkpoint::{Checkpointed, write_checkpoint};

use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};

/// Save a checkpoint of the ledger.
///
/// The file names the last entries of every lane, and the protected refs with their last decisions.
/// Keep it, or give it to somebody else. `git quorum compare FILE` later finds out, in any clone,
/// whether a server hides entries or has moved a ref back.
///
/// If the clone has a member, the member's key signs the file. This signature is neither an
/// approval nor a vote. The time in the file is only a claim.
#[derive(Debug, clap::Args)]
pub(crate) struct CheckpointArgs {
    /// The file to write. It must not exist yet.
    #[arg(short = 'o', long, value_name = "FILE")]
    output: PathBuf,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum checkpoint -o seen.json",
        "Save what this clone has seen.",
    ),
    (
        "git quorum compare seen.json",
        "Compare a clone with the file later.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Checkpointed>();

pub(crate) fn run(args: CheckpointArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let answer = write_checkpoint(repo, &shell::context(), &args.output)?;
    reply(answer, summary, never)
}

fn summary(written: &Checkpointed) -> String {
    let signed = match &written.signed_by {
        Some(member) => format!("signed by {member}"),
        None => "not signed, because this clone has no member".to_owned(),
    };
    format!(
        "{}: ledger {}, lanes: {}, protected refs: {}, {signed}",
        quote::path(&written.file),
        written.ledger.short(),
        written.lanes,
        written.refs
    )
}
