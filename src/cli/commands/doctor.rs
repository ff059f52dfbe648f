//! `git quorum doctor`: tests whether the gate holds.

use crate::cli::reply::reply;
use crate::cli::style::{Role as Colour, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, confining, shell};
use crate::client::setup::doctor::doctor;
use crate::doctor::{Diagnosis, Finding, RepositoryKind, Status, Weight};
use crate::quote;

/// Try whether the gate of this repository holds.
///
/// In a bare repository, it tries the server's gate by pushes from the repository to itself. In a
/// clone, it tries the hooks by ref transactions and a dry run of a push. No ref moves, because
/// each ref is locked while it is tried. If others push to it at that moment, their push fails. Run
/// it as the user that receives pushes. Exit status 7: a protection that is needed is missing, or
/// could not be tried.
#[derive(Debug, clap::Args)]
pub struct DoctorArgs {}

pub const EXAMPLES: Examples = &[
    (
        "git quorum doctor",
        "In a clone or on a server: what holds, what does not, and the command that mends it.",
    ),
    (
        "git quorum doctor --json",
        "The same for a program; the exit status is 7 if something is missing.",
    ),
];

pub const DATA: Data = Data::of::<Diagnosis>();

pub fn run(_: DoctorArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let mut answer = doctor(&repo)?;
    // The library cannot try this: the helper is this program.
    if answer.view.kind == RepositoryKind::Clone {
        answer.view.findings.push(confining::finding(&repo)?);
    }
    reply(answer, text, refusal)
}

fn refusal(diagnosis: &Diagnosis) -> String {
    let (missing, untried): (Vec<_>, Vec<_>) = diagnosis
        .unproven()
        .partition(|finding| finding.status == Status::Missing);
    match (missing.len(), untried.len()) {
        (missing, 0) => format!("{} {} missing.", protections(missing), is_or_are(missing)),
        (0, untried) => format!("{} could not be tried.", protections(untried)),
        (missing, untried) => format!(
            "{} {} missing, and {untried} could not be tried.",
            protections(missing),
            is_or_are(missing)
        ),
    }
}

fn protections(count: usize) -> String {
    match count {
        1 => "1 protection that is needed".to_owned(),
        count => format!("{count} protections that are needed"),
    }
}

fn is_or_are(count: usize) -> &'static str {
    if count == 1 { "is" } else { "are" }
}

fn text(diagnosis: &Diagnosis) -> Text {
    let role = match diagnosis.kind {
        RepositoryKind::Server => "server",
        RepositoryKind::Clone => "clone",
    };
    let head = Text::from(format!("{role} {}", quote::path(&diagnosis.repository)));
    Text::lines(std::iter::once(head).chain(diagnosis.findings.iter().map(line)))
}

fn line(finding: &Finding) -> Text {
    let (colour, word) = match (finding.status, finding.weight) {
        (Status::Proven, _) => (Colour::Good, "proven"),
        (Status::Missing, Weight::Needed) => (Colour::Bad, "missing"),
        (Status::Missing, Weight::Advised) => (Colour::Pending, "advice"),
        (Status::NotTestable, Weight::Needed) => (Colour::Bad, "not tried"),
        (Status::NotTestable, Weight::Advised) => (Colour::Faint, "not tried"),
    };
    let mend = if finding.mend.is_empty() {
        String::new()
    } else {
        format!("\n{:13}mend: {}", "", quote::line(&finding.mend))
    };
    Text::of(colour, format!("  {word:<10} ")).with(
        Colour::Plain,
        format!("{}{mend}", quote::line(&finding.found)),
    )
}
