//! `git quorum team remove`: ends a membership, and then deletes the worktree and the key.

use git_quorum_repository::quote;
use git_quorum_team::parse_name;
use git_quorum_team::setup::team::{Departure, RemoveFromTeam, remove_from_team};

use crate::cli::reply::reply;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};

/// Remove a member on this machine by a decision, then delete its worktree and key.
///
/// For a member elsewhere, use `git quorum charter remove-member NAME`.
///
/// The first run proposes the removal, and ends with status 6. Run it again after the decision. It
/// deletes nothing while the worktree has changed, untracked or ignored files. Branches and stashes
/// stay, and other commits are kept under refs/removed/NAME/. A clone is never deleted.
#[derive(Debug, clap::Args)]
pub(crate) struct RemoveArgs {
    /// The member. Its name and key can never be used again.
    name: String,
    /// The member that proposes and approves the removal [default: the one of this directory].
    #[arg(long = "as", value_name = "NAME", env = "GIT_QUORUM_MEMBER")]
    proposer: Option<String>,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum team remove dave --as alice",
        "Propose it. The other members judge.",
    ),
    (
        "git quorum team remove dave",
        "After the decision: delete dave's worktree and key.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Departure>();

pub(crate) fn run(args: RemoveArgs) -> CommandResult {
    let request = RemoveFromTeam {
        member: parse_name(&args.name)?,
        proposer: args.proposer.as_deref().map(parse_name).transpose()?,
    };
    let context = shell::context();
    let session = shell::open_session(&context)?;
    let answer = remove_from_team(session, &context, &request)?;
    reply(answer, text, refusal)
}

fn text(view: &Departure) -> String {
    let member = &view.member;
    if let Some(proposal) = &view.proposal {
        let (id, proposer) = (proposal.change_id.short(), &proposal.proposer);
        return format!("{id}  {proposer} proposes to remove {member}");
    }
    let mut lines = vec![format!("{member} is no longer a member")];
    if let Some(folder) = &view.folder {
        lines.push(format!("kept {}, which may hold work", quote::path(folder)));
    }
    for (word, list) in [("unsaved", &view.unsaved), ("saved", &view.saved)] {
        for name in &list.shown {
            lines.push(format!("{word} {}", quote::path(name)));
        }
        if list.more > 0 {
            lines.push(format!("and {} more", list.more));
        }
    }
    for path in &view.deleted {
        lines.push(format!("deleted {}", quote::path(path)));
    }
    lines.join("\n")
}

fn refusal(view: &Departure) -> String {
    let why = match view.proposal {
        Some(_) => "The removal is not decided yet",
        None => "The worktree has files that may be in no commit",
    };
    format!("{why}, so nothing was deleted.")
}
