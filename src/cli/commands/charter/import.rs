//! `git quorum charter import`: drafts a charter from files in which other tools list owners.

use std::path::PathBuf;

use git_quorum_repository::quote;
use git_quorum_repository::wording::counted;
use git_quorum_team::Code;
use git_quorum_team::charter::import::{Import, ImportedCharter, Source, import_charter};

use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, shell};

/// Draft a charter from CODEOWNERS, OWNERS files or rulesets.
///
/// The draft starts from the charter in force, if there is a ledger here. It adds a requirement for
/// each group of owners, with a role that stands for them. Comments in the draft name the roles
/// that nobody has yet, and the lines that it does not express exactly. Nothing is proposed.
///
/// In these files the last line that matches a path decides. A charter has no exceptions: all
/// requirements that match apply. So if a later line names other owners, the draft asks for both.
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("source").required(true).multiple(true)
    .args(["codeowners", "gitlab_codeowners", "owners", "ruleset"]))]
pub(crate) struct ImportCharterArgs {
    /// A CODEOWNERS file of GitHub.
    #[arg(long, value_name = "FILE")]
    codeowners: Option<PathBuf>,
    /// A CODEOWNERS file of GitLab.
    #[arg(long, value_name = "FILE")]
    gitlab_codeowners: Option<PathBuf>,
    /// The top directory of a tree with OWNERS files, as Prow reads them.
    #[arg(long, value_name = "DIR")]
    owners: Option<PathBuf>,
    /// A ruleset of GitHub, as its API exports it. Repeat for each.
    #[arg(long, value_name = "FILE.json")]
    ruleset: Vec<PathBuf>,
    /// Leave out lines that a charter can only express more strictly.
    #[arg(long)]
    exact: bool,
    /// A file for the draft. It must not exist yet [default: standard output].
    #[arg(short = 'o', long, value_name = "OUT")]
    output: Option<PathBuf>,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum charter import --codeowners .github/CODEOWNERS -o next.toml",
        "Ask the same owners as GitHub does.",
    ),
    (
        "git quorum charter import --ruleset main.json --codeowners CODEOWNERS",
        "The rules for a branch too, as `gh api repos/OWNER/REPO/rulesets/ID` prints them.",
    ),
    (
        "git quorum charter import --owners . --exact",
        "Leave out directories whose approvers are replaced in a subdirectory.",
    ),
];

pub(crate) const DATA: Data = Data::of::<ImportedCharter>();

pub(crate) fn run(args: ImportCharterArgs) -> CommandResult {
    let owner_files = [
        args.codeowners.map(Source::GitHub),
        args.gitlab_codeowners.map(Source::GitLab),
        args.owners.map(Source::Prow),
    ];
    let rulesets = args.ruleset.into_iter().map(Source::Ruleset);
    let request = Import {
        sources: owner_files.into_iter().flatten().chain(rulesets).collect(),
        exact: args.exact,
        output: args.output,
    };
    let repo = match shell::open_repo() {
        Ok(repo) => Some(repo),
        Err(Failure { code, .. }) if code == Code::NoRepository.as_str() => None,
        Err(failure) => return Err(failure),
    };
    let answer = import_charter(repo.as_ref(), &shell::context(), &request)?;
    reply(answer, text, never)
}

fn text(draft: &ImportedCharter) -> String {
    let Some(file) = &draft.file else {
        return draft.toml.clone();
    };
    format!(
        "{}: a draft with {} and {}",
        quote::path(file),
        counted(draft.requirements, "new requirement"),
        counted(draft.checks, "new check")
    )
}
