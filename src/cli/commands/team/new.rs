//! `git quorum team new`: makes keys, a ledger, and a directory for each member.

use std::path::PathBuf;

use crate::charter::RefName;
use crate::cli::commands::install;
use crate::cli::commands::policy_args::PolicyArgs;
use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, shell};
use crate::client::charter::workflow::{parse_names, parse_paths};
use crate::client::setup::team::{NewTeam, Team, new_team_with_hooks};
use crate::client::{Code, Note};
use crate::quote;
use crate::wording::{counted, with_and};

/// Create keys, a ledger, and a worktree for each member.
///
/// Run it in a clone. The keys go to the directory of the sign state, and have no passphrase. The
/// hooks of `git quorum install` are installed too. Then run `git quorum install --server` on the
/// server, and keep `git quorum team watch` running here.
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
    let mut team = new_team_with_hooks(
        &repo,
        &shell::context(),
        (&request, &policy),
        Some(&program),
    )?;
    let needs_gate = team.notes.contains(&Note::NeedsGate);
    if !shell::is_json() {
        // The text lists the next steps itself, and the help has the optional rules.
        team.next = None;
        team.notes
            .retain(|note| !matches!(note, Note::NeedsGate | Note::NoPolicy | Note::NoLines(_)));
    }
    reply(team, |team| text(team, needs_gate), never)
}

fn text(team: &Team, needs_gate: bool) -> String {
    let founded = &team.founded;
    let branches = with_and(
        founded
            .protect
            .iter()
            .map(|it| RefName::shorten(it.as_str())),
    );
    let tests = if team.checks {
        ", and must pass the tests"
    } else {
        ""
    };
    let mut lines = vec![
        format!(
            "The team is ready. A change to {branches} needs the approval of {} of {}{tests}.",
            founded.q,
            counted(founded.n, "member")
        ),
        format!("ledger {}", founded.ledger),
        format!("keys in {}", quote::path(&team.keys)),
    ];
    if team.hooks {
        lines.push("hooks installed in this clone".to_owned());
    }
    lines.push("To put the team to work:".to_owned());
    for (number, step) in (1..).zip(steps(team, needs_gate)) {
        lines.push(format!("  {number}. {step}"));
    }
    lines.join("\n")
}

fn steps(team: &Team, needs_gate: bool) -> Vec<String> {
    let mut steps = Vec::new();
    if needs_gate {
        steps.push("Make the server refuse other changes. In its repository, run: git --git-dir=. quorum install --server".to_owned());
    }
    let checks = if team.checks { " --checks" } else { "" };
    let mut watch =
        "Keep `git quorum team watch` running here. It lands approved changes, by running:"
            .to_owned();
    for member in &team.members {
        let directory = quote::shell_path(&member.folder);
        watch += &format!("\n       git -C {directory} quorum watch --land{checks}");
    }
    steps.push(watch);
    steps.push(
        "Start an agent in each of these directories. `git quorum prime` tells it what to do."
            .to_owned(),
    );
    steps
}
