//! `git quorum allowed-signers`: prints the members' keys for stock Git.

use git_quorum_team::charter::show::{AllowedSigners, allowed_signers};

use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};

/// Print an allowed-signers file, so that plain Git can verify entries.
///
/// It lists the key of every present and former member, for the lanes under refs/quorum/.
#[derive(Debug, clap::Args)]
pub(crate) struct AllowedSignersArgs {}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum allowed-signers > signers", "Write the file."),
    (
        "git -c gpg.ssh.allowedSignersFile=signers verify-commit refs/quorum/LEDGER/lane/alice",
        "Verify an entry with Git alone.",
    ),
];

pub(crate) const DATA: Data = Data::of::<AllowedSigners>();

pub(crate) fn run(_args: AllowedSignersArgs) -> CommandResult {
    let session = shell::open_session(&shell::context())?;
    let answer = allowed_signers(&session)?;
    reply(answer, |view| view.allowed_signers.join("\n"), never)
}
