//! `git quorum charter add-member`: proposes a new member.

use super::edit_args::{EditArgs, key_of, kind_of, propose};
pub use super::propose::DATA;
use crate::charter::Member;
use crate::cli::CommandResult;
use crate::cli::table::Examples;
use crate::client::charter::edit::CharterEdit;
use crate::client::charter::workflow::parse_names;
use crate::client::parse_name;

/// Propose to add a member.
#[derive(Debug, clap::Args)]
pub struct AddMemberArgs {
    /// The name: at most 32 letters a to z, digits and hyphens.
    name: String,
    /// The public key: a file, or the line that the file holds.
    #[arg(value_name = "KEY")]
    public: String,
    /// What the member is: human, agent or ci.
    #[arg(long, value_name = "KIND", default_value = "agent", value_parser = ["human", "agent", "ci"], hide_possible_values = true)]
    kind: String,
    /// The member does not vote.
    #[arg(long)]
    no_vote: bool,
    /// A role. Repeat for each.
    #[arg(long, value_name = "ROLE")]
    role: Vec<String>,
    /// The fault domain. Members that can fail together share one [default: the name].
    #[arg(long, value_name = "NAME")]
    domain: Option<String>,
    #[command(flatten)]
    edit: EditArgs,
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum charter add-member erin erin.pub",
        "Add erin as a voting member.",
    ),
    (
        "git quorum charter add-member robot robot.pub --kind ci --no-vote --dry-run",
        "Preview the addition of a member that only reports checks.",
    ),
];

pub fn run(args: AddMemberArgs) -> CommandResult {
    let name = parse_name(&args.name)?;
    let domain = args.domain.as_deref().map(parse_name).transpose()?;
    let member = Member {
        domain: domain.unwrap_or_else(|| name.clone()),
        key: key_of(&args.public)?,
        kind: kind_of(&args.kind),
        name,
        roles: parse_names(&args.role)?,
        vote: !args.no_vote,
    };
    propose(CharterEdit::AddMember(member), args.edit)
}
