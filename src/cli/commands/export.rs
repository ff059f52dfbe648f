//! `git quorum export`: a directory of evidence for somebody who does not have git-quorum.

use std::path::PathBuf;

use git_quorum_repository::quote;
use git_quorum_repository::wording::counted;
use git_quorum_team::evidence::export::{Export, Exported, export};

use super::audit;
use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, other_ledger, shell};

/// Export evidence for somebody who does not have git-quorum.
///
/// The directory has the report as HTML and CSV, everything that is known about each decision, a
/// certificate for each decision, all charters, and a Git bundle with the signed entries and the
/// protected refs. Its script verify.sh checks all that with git, OpenSSL and Python alone.
///
/// It fetches first, and writes nothing if that fails.
///
/// The same clone makes the same directory, byte for byte, with the same versions of git and
/// git-quorum. Send the printed digest of manifest.json over a separate channel:
/// whoever changes the directory can change the manifest too.
///
/// A violation is a part of the evidence, and does not change the exit status.
#[derive(Debug, clap::Args)]
pub(crate) struct ExportArgs {
    /// The directory. It must not exist yet, or be empty.
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// Do not fetch first: export what this clone has.
    #[arg(long)]
    offline: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum export ../evidence",
        "Export who decided what, with all signatures.",
    ),
    (
        "sh ../evidence/verify.sh LEDGER-ID",
        "Check the directory, on any machine.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Exported>();

pub(crate) fn run(args: ExportArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let context = shell::context();
    other_ledger::refuse(&repo, &context)?;
    let request = Export {
        directory: &args.folder,
        is_offline: args.offline,
        documents: audit::documents,
    };
    let answer = export(repo, &context, &request)?;
    reply(answer, exported_text, never)
}

fn exported_text(exported: &Exported) -> Text {
    let decisions = counted(exported.decisions, "decision");
    let mut lines = vec![Text::from(format!(
        "{}: {} files about {decisions}\nSHA-256 of manifest.json: {}",
        quote::path(&exported.folder),
        exported.files,
        exported.manifest
    ))];
    if exported.not_synced > 0 {
        let line = "NOT SYNCED: a protected ref is newer than this copy of the ledger";
        lines.push(Text::of(Role::Pending, line));
    }
    let violations = exported.violations.saturating_sub(exported.not_synced);
    if violations > 0 {
        let line = format!("{violations} VIOLATIONS: see report.html");
        lines.push(Text::of(Role::Bad, line));
    }
    if let Some(count) = exported.overridden {
        let line = format!("changes with an OVERRIDE: {count}; see report.html");
        lines.push(Text::of(Role::Pending, line));
    }
    if !exported.unapproved.is_empty() {
        let count = exported.unapproved.len();
        let line =
            format!("findings about commits WITHOUT A KNOWN DECISION: {count}; see report.html");
        lines.push(Text::of(Role::Bad, line));
    }
    Text::lines(lines)
}
