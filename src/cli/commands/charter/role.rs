//! `git quorum charter role`: proposes other roles for a member.

use git_quorum_team::charter::roles::change_roles;
use git_quorum_team::charter::workflow::parse_names;
use git_quorum_team::parse_name;

use super::edit_args::{EditArgs, propose_derived};
pub(crate) use super::propose::DATA;

use crate::cli::CommandResult;
use crate::cli::table::Examples;

/// Propose to give a member a role, or to take one away.
#[derive(Debug, clap::Args)]
#[group(id = "roles", required = true, multiple = true, args = ["give", "take"])]
pub(crate) struct RoleArgs {
    /// The member.
    name: String,
    /// A role to give. Repeat for each.
    #[arg(long, value_name = "ROLE")]
    give: Vec<String>,
    /// A role to take away. Repeat for each.
    #[arg(long, value_name = "ROLE")]
    take: Vec<String>,
    #[command(flatten)]
    edit: EditArgs,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum charter role erin --give tester",
    "Let erin's test runs count.",
)];

pub(crate) fn run(args: RoleArgs) -> CommandResult {
    let name = parse_name(&args.name)?;
    let given = parse_names(&args.give)?;
    let taken = parse_names(&args.take)?;
    propose_derived(
        format!("Change the roles of {name}"),
        args.edit,
        |charter| change_roles(charter, &name, &given, &taken),
    )
}
