//! `git quorum flow`: the choreography of a charter.

mod mermaid;
mod text;

use std::path::{Path, PathBuf};

use git_quorum_team::charter::file::CharterFile;
use git_quorum_team::charter::flow::{FlowView, ShowFlow, flow, flow_of_file};
use git_quorum_team::{Code, Error};

use crate::cli::reply::reply;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};

/// How many kinds of change, and orders of each, are listed.
const ORDERS_SHOWN: usize = 8;

/// The same with `--all`. Seven steps without any order have more.
const MOST_ORDERS: usize = 1000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    Text,
    Mermaid,
}

/// Show the steps of a change: who acts after whom.
///
/// The steps are the checks and requirements of the charter, the reviews of the quorum, and the
/// votes. `git quorum next` offers a step when those before it are done. A step still counts if a
/// member takes it early.
#[derive(Debug, clap::Args)]
pub(crate) struct FlowArgs {
    /// The id of a charter or of a charter proposal [default: the charter in force].
    id: Option<String>,
    /// Show one member's part: whom it waits for, and who waits for it.
    #[arg(long = "as", value_name = "NAME")]
    member: Option<String>,
    /// Also list every order of the steps, steps that never come, and whose silence stops what. With
    /// FILE, read that charter, and need no ledger. A step that nobody can take gives exit status 2.
    #[arg(long, value_name = "FILE.toml", num_args = 0..=1)]
    check: Option<Option<PathBuf>>,
    /// With --check: list up to 1000 kinds of change and orders of each, instead of 8.
    #[arg(long, requires = "check")]
    all: bool,
    /// The format: text, or mermaid for a diagram in Markdown.
    #[arg(
        long,
        value_name = "FORMAT",
        default_value = "text",
        hide_possible_values = true
    )]
    format: Format,
}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum flow", "All steps, in their order."),
    ("git quorum flow --as carol", "Carol's part."),
    (
        "git quorum flow --check next.toml",
        "Try a charter before you propose it.",
    ),
];

pub(crate) const DATA: Data = Data::of::<FlowView>();

pub(crate) fn run(args: FlowArgs) -> CommandResult {
    let limit = if args.all { MOST_ORDERS } else { ORDERS_SHOWN };
    let request = ShowFlow {
        member: args.member,
        check: args.check.is_some().then_some(limit),
    };
    let answer = match (args.check.flatten(), args.id) {
        (Some(_), Some(_)) => {
            let message = "An id and a file name two charters. Give one of them.";
            return Err(Error::new(Code::Usage, message).into());
        }
        (Some(path), None) => {
            let directory = path.parent().unwrap_or(Path::new("."));
            flow_of_file(&CharterFile::read(&path)?, directory, &request)?
        }
        (None, id) => {
            let session = shell::open_session_to_read()?;
            flow(&session, id.as_deref(), &request)?
        }
    };
    let diagram = mermaid::diagram(&answer.view);
    let reply = reply(answer, text::text, |_| {
        "No change can go through under this charter.".to_owned()
    })?;
    Ok(match args.format {
        Format::Text => reply,
        Format::Mermaid => reply.with_document(diagram),
    })
}
