//! `git quorum charter show`: prints a charter.

use git_quorum_core::charter::{Charter, Member, RoleName};
use git_quorum_repository::analysis::absences::describe_absences;
use git_quorum_repository::wording::{
    describe_condition, describe_forge, describe_policy, describe_threshold, describe_workflow,
    kind_name,
};
use git_quorum_team::charter::file::to_toml;
use git_quorum_team::charter::roles::is_role_used;
use git_quorum_team::charter::show::{CharterView, show_charter};

use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};

/// Show the charter in force, or another one.
#[derive(Debug, clap::Args)]
pub(crate) struct ShowCharterArgs {
    /// The id of a charter or of a charter proposal [default: the charter in force].
    id: Option<String>,
    /// Print TOML, as `charter propose` reads it.
    #[arg(long)]
    toml: bool,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum charter show --toml",
    "In the form that `charter propose` reads.",
)];

pub(crate) const DATA: Data = Data::of::<CharterView>();

pub(crate) fn run(args: ShowCharterArgs) -> CommandResult {
    let session = shell::open_session(&shell::context())?;
    let answer = show_charter(&session, args.id.as_deref())?;
    if args.toml {
        reply(answer, |view| to_toml(view.id, &view.charter), never)
    } else {
        reply(answer, describe, never)
    }
}

fn describe(view: &CharterView) -> String {
    let (id, charter, in_force) = (view.id, &view.charter, view.in_force);
    let mut lines = vec![
        format!(
            "charter {id}{}",
            if in_force { "" } else { "  (not in force)" }
        ),
        describe_threshold(view.n, view.f, view.q),
        describe_absences(charter),
        format!("digest {}, for certificates", view.digest),
    ];
    lines.extend(charter.protected().iter().map(|p| format!("protects {p}")));
    if !charter.rules().own_approval_counts {
        lines.push("approvals from the proposer's own fault domain do not count".to_owned());
    }
    if !charter.rules().carry_over {
        lines
            .push("each decision ends the approvals of all other proposals for its ref".to_owned());
    }
    for Member {
        domain,
        key,
        kind,
        name,
        roles,
        vote,
    } in charter.members()
    {
        let roles = String::from_iter(roles.iter().map(|it| describe_role(charter, it)));
        let vote = if *vote { "" } else { " (no vote)" };
        let kind = kind_name(*kind);
        let domain = if domain == name {
            String::new()
        } else {
            format!(", fault domain {domain}")
        };
        lines.push(format!("  {name:<16} {key}  {kind}{domain}{roles}{vote}"));
    }
    let rules = charter.rules();
    for requirement in &rules.requirements {
        lines.push(format!("requirement {}", describe_condition(requirement)));
    }
    for check in &rules.checks {
        lines.push(format!("check {}", describe_condition(check)));
    }
    lines.extend(describe_workflow(charter.workflow()));
    lines.extend(describe_policy(charter));
    lines.extend(describe_forge(charter.forge()));
    lines.extend(
        charter
            .removed()
            .iter()
            .map(|r| format!("  {:<16} removed", r.name)),
    );
    lines.join("\n")
}

fn describe_role(charter: &Charter, role: &RoleName) -> String {
    if is_role_used(charter, role) {
        format!(", role {role}")
    } else {
        format!(", role {role} (no rule uses it)")
    }
}
