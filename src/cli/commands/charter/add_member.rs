//! `git quorum charter add-member`: proposes a new member.

use super::edit_args::{EditArgs, kind_of, propose_derived};
pub(crate) use super::propose::DATA;
use git_quorum_core::charter::{Member, MemberKind};
use git_quorum_team::charter::approvers::{add_approvers, has_people};
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::roles::roles_of_new_voter;
use git_quorum_team::charter::workflow::parse_names;
use git_quorum_team::{Code, parse_name, pasted_key};

use crate::cli::table::Examples;
use crate::cli::{CommandResult, Failure, panel};

/// Propose to add a member.
///
/// `git quorum join --as NAME --request` gives the new member this command, ready to run.
#[derive(Debug, clap::Args)]
pub(crate) struct AddMemberArgs {
    /// The name: at most 32 letters a to z, digits and hyphens. NAME=KEY works too.
    name: String,
    /// The public key: a file, or the line that the file holds.
    #[arg(value_name = "KEY")]
    public: Vec<String>,
    /// What the member is: human, agent or ci [default: agent].
    #[arg(long, value_name = "KIND", value_parser = ["human", "agent", "ci"], hide_possible_values = true)]
    kind: Option<String>,
    /// Add a person who approves, but neither votes nor tests. Each change then needs one approver,
    /// or as many as `charter set --approvals` says.
    #[arg(long, conflicts_with_all = ["kind", "no_role"])]
    approver: bool,
    /// Add a member who only proposes and comments, such as a coding agent.
    #[arg(long, conflicts_with_all = ["approver", "role"])]
    author: bool,
    /// Add a model that reads each change before the members do. It has no vote and needs no KEY, and
    /// the watcher of this clone runs it. PROGRAM is a preset such as claude or codex, PRESET:MODEL, or
    /// a command. For a model that the team has, this replaces its program.
    #[arg(long, value_name = "PROGRAM", conflicts_with_all = ["public", "kind", "approver", "author", "role", "no_role", "domain", "quorum", "dry_run"])]
    reviewer: Option<String>,
    /// The member does not vote.
    #[arg(long)]
    no_vote: bool,
    /// A role. Repeat for each [default for a voter: the roles of checks that all voters hold,
    /// unless they also give override or meet a requirement].
    #[arg(long, value_name = "ROLE")]
    role: Vec<String>,
    /// Give no role.
    #[arg(long, conflicts_with = "role")]
    no_role: bool,
    /// The fault domain. Members that can fail together share one [default: the name].
    #[arg(long, value_name = "NAME")]
    domain: Option<String>,
    #[command(flatten)]
    edit: EditArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum charter add-member erin erin.pub",
        "Add erin as a voting member.",
    ),
    (
        "git quorum charter add-member second --reviewer codex",
        "Let Codex read each change first.",
    ),
    (
        "git quorum charter add-member robot robot.pub --kind ci --no-vote --dry-run",
        "Preview the addition of a member that only reports checks.",
    ),
];

pub(crate) fn run(args: AddMemberArgs) -> CommandResult {
    if let Some(program) = args.reviewer {
        let name = parse_name(&args.name)?;
        return panel::add_model(format!("{name}={program}"), args.edit.for_models());
    }
    let (typed_name, key) = match args.name.split_once('=') {
        Some((name, key)) => (name, format!("{key} {}", args.public.join(" "))),
        None if args.public.is_empty() => {
            let failure = Failure::of_code(Code::Usage, "The member's public key is missing.");
            return Err(
                failure.hint("the new member gets it from `git quorum join --as NAME --request`")
            );
        }
        None => (args.name.as_str(), args.public.join(" ")),
    };
    let name = parse_name(typed_name)?;
    let domain = args.domain.as_deref().map(parse_name).transpose()?;
    let mut member = Member {
        domain: domain.unwrap_or_else(|| name.clone()),
        key: pasted_key(key.trim_end())?,
        kind: args.kind.as_deref().map_or(MemberKind::Agent, kind_of),
        name,
        roles: parse_names(&args.role)?,
        vote: !args.no_vote && !args.author,
    };
    let title = CharterEdit::AddMember(member.clone()).title();
    let mut note = None;
    let reply = propose_derived(title, args.edit, |charter| {
        if args.approver {
            return add_approvers(charter, vec![member]);
        }
        if args.kind.is_none() && !args.author && has_people(charter) {
            note = Some(format!(
                "This adds {} as an agent. A person needs --kind human, or --approver if she only \
                 approves.",
                member.name
            ));
        }
        if member.vote && member.roles.is_empty() && !args.no_role {
            member.roles = roles_of_new_voter(charter);
        }
        Ok(CharterEdit::AddMember(member))
    })?;
    Ok(reply.with_notes(note))
}
