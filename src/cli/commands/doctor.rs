//! `git quorum doctor`: tests whether the gate holds.

mod forge;
mod machines;
mod reviewers;

use serde_json::json;

use crate::cli::panel_health::{self, WithPanel};
use crate::cli::reply::reply;
use crate::cli::style::{Role as Colour, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, confining, environment, shell, texts};
use crate::client::setup::doctor::doctor;
use crate::client::{Code, Error, Session, has_service};
use crate::doctor::{Diagnosis, Finding, RepositoryKind, Status, Weight};
use crate::quote;
use crate::service::health::PanelState;
use crate::setup::note_on_mirror;
use crate::wording::counted;

/// Test that this repository's gate refuses what it should.
///
/// In a bare repository, it tests the server's gate with pushes from the repository to itself. In a
/// clone, it tests the hooks with ref transactions and a dry run of a push. No ref moves, because
/// each ref is locked during its test. If others push to it at that moment, their push fails. Run
/// it as the user that receives pushes. Exit status 7: a required protection is missing, or
/// could not be tested.
///
/// In pull-request mode, it also tries each read of the forge's API with the panel's token, and
/// shows whether the forge requires the status "git-quorum".
#[derive(Debug, clap::Args)]
pub struct DoctorArgs {}

pub const EXAMPLES: Examples = &[
    (
        "git quorum doctor",
        "In a clone or on a server: see what holds, what does not, and the command that fixes it.",
    ),
    (
        "git quorum doctor --json",
        "The same for a program; the exit status is 7 if something is missing.",
    ),
];

pub const DATA: Data = Data::of::<WithPanel<Diagnosis>>();

pub fn run(_: DoctorArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let panel = panel_health::read(&repo);
    if let Some(health) = &panel
        && let (PanelState::ServiceFrozen, Some((why, step))) =
            (&health.state, health.state.obstacle())
    {
        // The dry run of a push would wait for ever.
        let error = Error::new(Code::ServiceDown, format!("Nothing was tested. {why}"));
        return Err(error.next(step).details(json!({ "panel": health })).into());
    }
    let mut answer = doctor(&repo)?;
    // The library cannot try this: the helper is this program.
    if answer.view.kind == RepositoryKind::Clone {
        answer.view.findings.push(confining::finding(&repo)?);
    }
    if has_service(&repo)
        && let Some(mirror) = panel.as_ref().and_then(|it| it.mirror.as_ref())
    {
        answer = answer.notes(note_on_mirror(&repo, mirror.branch.as_str(), &mirror.url)?);
    }
    // The findings say why a ledger cannot be opened.
    if (panel.is_some() || answer.view.kind == RepositoryKind::Clone)
        && let Ok(session) = Session::open(repo, &shell::context())
    {
        if panel.is_some() {
            let home = environment::home()?.panel(session.ledger());
            answer.view.findings.extend(reviewers::findings(&home));
            answer = forge::add_findings(answer, &session)?;
            answer = answer.notes(session.notes_on_forge()?);
            answer = answer.notes(panel_health::note_on_update());
        }
        if let Some(roster) = panel_health::roster(&session)? {
            answer
                .view
                .findings
                .extend(machines::findings(&roster, panel_health::now()));
        }
    }
    reply(WithPanel::answer(answer, panel), text_with_panel, |it| {
        refusal(&it.view)
    })
}

fn text_with_panel(found: &WithPanel<Diagnosis>) -> Text {
    let Some(health) = &found.panel else {
        return text_without_panel(&found.view);
    };
    Text::lines([
        texts::health::lines(health, panel_health::now()),
        Text::from("The attempts below change nothing."),
        text(&found.view),
    ])
}

fn text_without_panel(diagnosis: &Diagnosis) -> Text {
    if diagnosis.kind == RepositoryKind::Server {
        return text(diagnosis);
    }
    Text::lines([
        text(diagnosis),
        Text::from("The server was not tested. Only it can stop a push that skips these hooks."),
        Text::from("To test its gate, run `git quorum doctor` on the server."),
    ])
}

fn refusal(diagnosis: &Diagnosis) -> String {
    let (missing, untried): (Vec<_>, Vec<_>) = diagnosis
        .unproven()
        .partition(|finding| finding.status == Status::Missing);
    match (missing.len(), untried.len()) {
        (missing, 0) => format!("{} {} missing.", protections(missing), is_or_are(missing)),
        (0, untried) => format!("{} could not be tested.", protections(untried)),
        (missing, untried) => format!(
            "{} {} missing, and {untried} could not be tested.",
            protections(missing),
            is_or_are(missing)
        ),
    }
}

fn protections(count: usize) -> String {
    counted(count, "required protection")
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
        format!("\n{:13}fix: {}", "", quote::line(&finding.mend))
    };
    Text::of(colour, format!("  {word:<10} ")).with(
        Colour::Plain,
        format!("{}{mend}", quote::line(&finding.found)),
    )
}
