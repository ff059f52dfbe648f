//! `git quorum checkout`: checks a proposal out in the working tree. Does no network.

use git_quorum_team::runtime::jobs::{Switched, checkout};

use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};

/// Check a proposal out in your working tree.
///
/// HEAD becomes detached. Your own changes and ignored files are never overwritten. Hook files do
/// not run, because the proposal could have changed them. Commits that would be left on no branch
/// get a ref under refs/saved/.
#[derive(Debug, clap::Args)]
pub(crate) struct CheckoutArgs {
    /// The proposal's id; the first digits are enough.
    id: String,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum checkout 1f3a",
    "Read the proposed files in your editor.",
)];

pub(crate) const DATA: Data = Data::of::<Switched>();

pub(crate) fn run(args: CheckoutArgs) -> CommandResult {
    let session = shell::open_session(&shell::context())?;
    let id = session.change(&args.id)?;
    reply(checkout(&session, id)?, text_of, never)
}

fn text_of(view: &Switched) -> String {
    let saved = match &view.saved {
        Some(name) => format!("\nyour commits were on no branch, and are kept as {name}"),
        None => String::new(),
    };
    format!(
        "HEAD is at {}, the commit of {}{saved}\n\
         to stack your change on it: commit here, and run `git quorum propose`\n\
         if you only read it, go back afterwards",
        view.commit,
        view.change_id.short()
    )
}
