//! `git quorum team new`: makes keys, a ledger, and a directory for each member.

use std::path::PathBuf;

use crate::cli::commands::policy_args::PolicyArgs;
use crate::cli::commands::{init, install, man};
use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, shell};
use crate::client::Code;
use crate::client::charter::workflow::{parse_names, parse_paths};
use crate::client::setup::team::{NewTeam, Team, new_team_with_hooks};
use crate::quote;

/// Create keys, a ledger, and a worktree for each member.
///
/// Run it in a clone. The keys go to the directory of the sign state, and have no passphrase. The
/// hooks of `git quorum install` are installed too.
///
/// After a failure, run the same command again: it keeps what exists. To restore a deleted
/// worktree, name only its member.
#[derive(Debug, clap::Args)]
pub struct NewArgs {
    /// The members. With four, one may be faulty.
    #[arg(value_name = "NAME", required = true)]
    names: Vec<String>,
    /// Create clones instead of worktrees, for containers.
    #[arg(long)]
    clones: bool,
    /// Put each member into DIR/NAME [default: CLONE-NAME, beside this clone].
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// The branch to protect [default: the remote's default branch].
    #[arg(long, value_name = "BRANCH")]
    protect: Option<String>,
    /// Require a check `tests` with this shell command. Members run it for each other.
    #[arg(long, value_name = "COMMAND")]
    check: Option<String>,
    /// Paths whose changes keep their approvals when lines are merged and the tests pass, as in
    /// .gitignore. Repeat for each.
    #[arg(long, value_name = "PATTERN", requires = "check")]
    lines: Vec<String>,
    #[command(flatten)]
    policy: PolicyArgs,
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum team new alice bob carol dave --check 'make test' --lines /src/",
        "Four agents that test each other's changes.",
    ),
    (
        "git quorum team new alice bob carol dave --check 'make test' --history linear \\\n    --objections --lists CHANGELOG.md",
        "One commit for each change, one rejection stops it, and changelog entries merge.",
    ),
    (
        "git quorum team new alice bob carol dave --clones --dir ../team",
        "A clone for each container.",
    ),
];

pub const DATA: Data = Data::of::<Team>();

pub fn run(args: NewArgs) -> CommandResult {
    // `charter set` takes a value there, and here it would become a member.
    if args.policy.objections
        && args
            .names
            .iter()
            .any(|name| name == "true" || name == "false")
    {
        let message =
            "--objections takes no value here, so `true` or `false` would become a member.";
        return Err(Failure::of_code(Code::Usage, message)
            .hint("leave out `true`, or `--objections false`"));
    }
    let request = NewTeam {
        names: parse_names(&args.names)?,
        protect: args.protect,
        check: args.check,
        lines: parse_paths(&args.lines)?,
        parent: args.dir.as_deref().map(shell::absolute).transpose()?,
        clones: args.clones,
        nonce: shell::new_nonce()?,
    };
    let policy = args.policy.edits()?;
    let (repo, program) = (shell::open_repo()?, install::this_program()?);
    let team = new_team_with_hooks(
        &repo,
        &shell::context(),
        (&request, &policy),
        Some(&program),
    )?;
    Ok(reply(team, text, never)?.with_notes(man::advice()))
}

fn text(team: &Team) -> String {
    let checks = if team.checks { " --checks" } else { "" };
    let mut lines = vec![
        init::text(&team.founded),
        format!("keys in {}", quote::path(&team.keys)),
    ];
    if team.hooks {
        lines.push("the hooks are installed".into());
    }
    lines.push("keep one command running for each member:".into());
    for member in &team.members {
        let folder = quote::shell_path(&member.folder);
        lines.push(format!("  git -C {folder} quorum watch --land{checks}"));
    }
    lines.push("then start an agent in each directory; its first command is `prime`:".into());
    lines.join("\n")
}
