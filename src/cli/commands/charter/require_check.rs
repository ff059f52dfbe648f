//! `git quorum charter require-check`: proposes a required check.

use super::edit_args::{ConditionArgs, EditArgs, propose_with_lines};
pub(crate) use super::propose::DATA;
use git_quorum_core::charter::{CheckName, CiNames, Condition};
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::session::remote_choice::remote_for_ci;

use crate::cli::commands::ci_args::{CiArgs, protected_commits};
use crate::cli::output::note_if_possible;
use crate::cli::table::Examples;
use crate::cli::{CommandResult, Failure, forge_ci, shell};

/// Propose to require a check, which members report with `git quorum check`.
#[derive(Debug, clap::Args)]
pub(crate) struct RequireCheckArgs {
    #[command(flatten)]
    condition: ConditionArgs,
    /// The shell command of the check, which `check` and `watch --checks` run. Without other
    /// options, only the command of an existing check changes.
    #[arg(long, value_name = "COMMAND", conflicts_with = "ci")]
    run: Option<String>,
    #[command(flatten)]
    ci: CiArgs,
    /// Also merge lines as a new team does. This needs --not-author, and format version 3.
    #[arg(long)]
    merge_lines: bool,
    #[command(flatten)]
    edit: EditArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum charter require-check tests --kind ci",
        "Require a CI member's report on every change.",
    ),
    (
        "git quorum charter require-check tests --run 'cargo test'",
        "Change the command of that check.",
    ),
    (
        "git quorum charter require-check tests --ci ci.yml --ci lint.yml",
        "Let the forge run two workflows in place of that command.",
    ),
];

pub(crate) fn run(args: RequireCheckArgs) -> CommandResult {
    let mut edits = Vec::from_iter(args.condition.order()?);
    let ci = args.ci.names();
    if let Some(run) = args.run.or(ci.as_ref().map(CiNames::run)) {
        edits.push(CharterEdit::Run(args.condition.name()?, run));
    }
    let name = args.condition.name()?;
    let mut described = None;
    if edits.is_empty() || args.condition.is_described() {
        described = Some(args.condition.condition()?);
    }
    if let Some(names) = &ci {
        examine_workflows(&name, described.as_ref(), names)?;
    }
    if let Some(check) = described {
        edits.insert(0, CharterEdit::Check(check));
    }
    propose_with_lines(edits, args.merge_lines, args.edit)
}

/// Fails if the forge would not run the named workflows, so that nothing could land. `described` is
/// `None` if the check stays as the charter has it.
fn examine_workflows(
    name: &CheckName,
    described: Option<&Condition>,
    names: &CiNames,
) -> Result<(), Failure> {
    let session = shell::open_session(&shell::context())?;
    let mut existing = session.charter()?.1.rules().checks.iter();
    // The edit itself says that there is no such check.
    let Some(check) = described.or(existing.find(|it| it.name == *name)) else {
        return Ok(());
    };
    let remote = remote_for_ci(&session.repo)?;
    let command = format!("git quorum charter require-check {name}");
    for commit in protected_commits(&session, check)? {
        for warning in forge_ci::examine_workflows(&session.repo, &remote, names, commit, &command)?
        {
            note_if_possible(warning);
        }
    }
    Ok(())
}
