//! `git quorum keygen`: makes a key pair for a member.

use std::path::{Path, PathBuf};

use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_team::client::parse_name;
use git_quorum_team::client::setup::keygen::{NewKey, keygen};

use crate::cli::CommandResult;
use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};

/// Create a key pair for a member.
///
/// Writes an ed25519 pair in OpenSSH form, as NAME and NAME.pub. Never overwrites a file. The
/// private key has no passphrase; `ssh-keygen -p -f FILE` adds one.
#[derive(Debug, clap::Args)]
pub struct KeygenArgs {
    /// The member's name: lower-case letters, digits and hyphens, at most 32, no hyphen first.
    name: String,
    /// The directory to put the pair into.
    #[arg(long, value_name = "DIR", default_value = ".")]
    dir: PathBuf,
}

pub const EXAMPLES: Examples = &[(
    "git quorum keygen alice --dir keys",
    "Create keys/alice and keys/alice.pub.",
)];

pub const DATA: Data = Data::of::<NewKey>();

pub fn run(args: KeygenArgs) -> CommandResult {
    let name = parse_name(&args.name)?;
    let answer = keygen(&args.dir, &name)?;
    let exposed = working_tree_warning(&args.dir, &answer.view);
    let next = "send the public key to the member that creates the ledger, or adds you to it; keep \
                the private key to yourself";
    // Most members begin with this command, so it also says how to read the help.
    let made = reply(answer, text, never)?.with_next(Some(Hint::words(next)));
    Ok(made.with_notes(exposed))
}

/// Warns if Git would commit the private key with everything else.
fn working_tree_warning(directory: &Path, key: &NewKey) -> Option<String> {
    // Git adds no file to a repository that it cannot open.
    let repo = Repo::discover(directory).ok()?;
    if repo.is_bare() {
        return None;
    }
    Some(format!(
        "{} is in a working tree, so `git add .` would publish the private key. Move it elsewhere.",
        quote::path(&key.private)
    ))
}

fn text(key: &NewKey) -> String {
    format!(
        "private key {}\npublic key  {}",
        quote::path(&key.private),
        quote::path(&key.public)
    )
}
