//! `git quorum keygen`: makes a key pair for a member.

use std::path::PathBuf;

use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_team::parse_name;
use git_quorum_team::setup::keygen::{NewKey, check_outside_git, default_directory, keygen};

use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};

/// Create a key pair for a member.
///
/// Writes an ed25519 pair in OpenSSH form, as NAME and NAME.pub. Never overwrites a file. The
/// private key has no passphrase; `ssh-keygen -p -f FILE` adds one.
#[derive(Debug, clap::Args)]
pub(crate) struct KeygenArgs {
    /// The member's name: lower-case letters, digits and hyphens, at most 32, no hyphen first.
    name: String,
    /// The directory to put the pair into. It must be outside of a working tree, or ignored by Git
    /// [default: ~/.local/state/git-quorum/keys].
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum keygen alice",
    "Create a pair, and print the paths of its files.",
)];

pub(crate) const DATA: Data = Data::of::<NewKey>();

pub(crate) fn run(args: KeygenArgs) -> CommandResult {
    let name = parse_name(&args.name)?;
    let directory = match args.dir {
        Some(named) => named,
        None => default_directory(&shell::context())?,
    };
    check_outside_git(&directory.join(name.as_str()))?;
    let answer = keygen(&directory, &name)?;
    let next = "send the public key to the member that creates the ledger, or adds you to it; keep \
                the private key to yourself";
    // Most members begin with this command, so it also says how to read the help.
    Ok(reply(answer, text, never)?.with_next(Some(Hint::words(next))))
}

fn text(key: &NewKey) -> String {
    format!(
        "private key {}\npublic key  {}",
        quote::path(&key.private),
        quote::path(&key.public)
    )
}
