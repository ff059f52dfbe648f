//! `git quorum charter propose`: proposes the next charter.

use std::path::{Path, PathBuf};

use git_quorum_core::charter::Charter;
use git_quorum_team::changes::proposing::propose::{Proposed, check_words};
use git_quorum_team::charter::file::CharterFile;
use git_quorum_team::charter::merged_lines::repeats_default;
use git_quorum_team::charter::propose::{
    CharterPlan, NextCharter, ProposeCharter, plan_charter, propose_charter,
};
use git_quorum_team::{Answer, Error, Writer};

use crate::cli::commands::propose::proposed_text;
use crate::cli::reply::{never, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::{parse_line, parse_text};
use crate::cli::texts::patch::indented;
use crate::cli::{CommandResult, Failure};

const MERGES_LINES: &str =
    "The charter already merges the lines of all paths outside `lines_except`";

/// Propose the next charter. Members that the file leaves out are removed.
#[derive(Debug, clap::Args)]
pub(crate) struct ProposeCharterArgs {
    /// The charter, in TOML: protect, [rules], [[members]].
    #[arg(long, value_name = "FILE.toml")]
    file: PathBuf,
    /// A title for reviewers: one line, at most 200 bytes.
    #[arg(short = 'm', long, value_name = "TITLE", value_parser = parse_line)]
    title: String,
    #[command(flatten)]
    draft: DraftArgs,
}

/// What to do with the next charter.
#[derive(Debug, clap::Args)]
pub(crate) struct DraftArgs {
    /// Show what would change, and sign nothing.
    #[arg(long)]
    pub(super) dry_run: bool,
    /// A description for reviewers, at most 16384 bytes.
    #[arg(long, value_name = "TEXT", default_value = "", value_parser = parse_text)]
    pub(super) description: String,
    /// Do not approve the proposal at once.
    #[arg(long)]
    pub(super) no_approve: bool,
    #[command(flatten)]
    pub(super) write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum charter show --toml > next.toml",
        "Start from the charter in force, and edit it.",
    ),
    (
        "git quorum charter propose --file next.toml -m 'Add frank'",
        "Propose it. The members decide it like any other change.",
    ),
];

pub(crate) const DATA: Data = Data::either::<Proposed, CharterPlan>();

pub(crate) fn run(args: ProposeCharterArgs) -> CommandResult {
    propose_next(read_next(&args.file)?, args.title, args.draft)
}

/// Reads the next charter from a file. Paths in it start at the directory of the file.
pub(super) fn read_next(path: &Path) -> Result<NextCharter, Failure> {
    Ok(NextCharter::File {
        file: CharterFile::read(path)?,
        folder: path.parent().unwrap_or(Path::new(".")).to_owned(),
    })
}

/// Proposes a charter, or only shows what it would change.
pub(super) fn propose_next(next: NextCharter, title: String, args: DraftArgs) -> CommandResult {
    propose_after_fetch(title, args, |_| Ok(next))
}

/// The same, where `next` derives the charter from the one that is in force after the fetch.
pub(super) fn propose_after_fetch(
    title: String,
    args: DraftArgs,
    next: impl FnOnce(&Charter) -> Result<NextCharter, Error>,
) -> CommandResult {
    let context = shell::context();
    let session = shell::open_session(&context)?;
    if args.dry_run {
        check_words(&title, &args.description)?;
        let in_force = session.charter()?.1;
        let planned = next(in_force)?;
        if asks_for_default(&planned, in_force) {
            return nothing_to_change(in_force, MERGES_LINES);
        }
        return reply(plan_charter(&session, &planned)?, plan_text, never);
    }
    let options = session.as_approver(&context, args.write.into())?;
    let mut writer = Writer::open(session, &context, &options)?;
    let in_force = writer.session().charter()?.1;
    let planned = next(in_force)?;
    if asks_for_default(&planned, in_force) {
        return nothing_to_change(in_force, MERGES_LINES);
    }
    let request = ProposeCharter {
        next: planned,
        title,
        text: args.description,
        approve: !args.no_approve,
    };
    let answer = propose_charter(&mut writer, &request)?;
    reply(answer, proposed_text, never)
}

fn asks_for_default(next: &NextCharter, in_force: &Charter) -> bool {
    matches!(next, NextCharter::Edited { edit, quorum, approvals: None, .. } if repeats_default(edit, in_force, *quorum))
}

/// Succeeds with an empty plan, for a request that the defaults of a new team have met.
pub(super) fn nothing_to_change(in_force: &Charter, reason: &str) -> CommandResult {
    let plan = Answer::yes(CharterPlan::between(in_force, in_force));
    reply(
        plan,
        |_| format!("{reason}, so nothing was proposed."),
        never,
    )
}

pub(super) fn plan_text(plan: &CharterPlan) -> String {
    let changes = indented(&plan.changes);
    format!("nothing was signed. The charter would change as follows:{changes}")
}
