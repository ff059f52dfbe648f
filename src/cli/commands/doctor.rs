//! `git quorum doctor`: tests whether the gate holds.

mod checks;
mod ci;
mod defaults;
mod health;
mod machines;
mod models;
mod text;

use git_quorum_gate::doctor::{Diagnosis, RepositoryKind, Status};
use git_quorum_repository::hint::Hint;
use git_quorum_team::session::identity::note_on_owner_keys;
use git_quorum_team::setup::doctor::{conclude, doctor, is_landing_account};
use git_quorum_team::setup::server_view::{ServerKind, ServerView};
use git_quorum_team::{Code, Error, Session};
use serde_json::json;

use self::text::{PANEL_HEALTH, Setting};
use crate::cli::panel_health::WithPanel;
use crate::cli::reply::{reply, warn_of_debug_build, with_hint};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, confining, panel, presentation, reservation, shell};
use git_quorum_team::changes::standing::pending::note_on_stopped_watchers;

/// Test that the hooks refuse what they should.
///
/// It prints a verdict, what it did not test, and each problem with its fix.
///
/// In a bare repository, it tests the server's gate with pushes from the repository to itself. In a
/// clone, it tests the hooks with ref transactions and a dry run of a push. No ref moves, because
/// each ref is locked during its test. If others push to it at that moment, their push fails. Run
/// it as the user that receives pushes. Exit status 7: a required protection is missing or
/// could not be tested, or the panel is failing. A panel that you have stopped is not failing.
///
/// In a team's clone, it also says whether the host has refused a landing of this clone, or has
/// accepted one without a gate. A clone that only lands needs no hooks. After `team reserve`, it
/// tries a push that the forge must refuse, and the login of the box.
///
/// If a check names the forge's CI, it reads the workflows, and tries the token of a tester.
///
/// In pull-request mode, it also tries each read of the forge's API with the panel's token, and
/// shows whether the forge requires the status "git-quorum".
#[derive(Debug, clap::Args)]
pub(crate) struct DoctorArgs {
    /// List every test, also those that passed. A tester also tries its checks on the protected branch.
    #[arg(long)]
    all: bool,
    /// After `team reserve`: the file with your token, to read the forge's rules [default: the token of gh].
    #[arg(long, value_name = "FILE")]
    token_file: Option<std::path::PathBuf>,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum doctor",
        "In a clone or on a server: see whether the hooks work, and how to fix them.",
    ),
    (
        "git quorum doctor --json",
        "The same for a program; the exit status is 7 if something is missing.",
    ),
];

pub(crate) const DATA: Data = Data::of::<WithPanel<Diagnosis>>();

pub(crate) fn run(args: DoctorArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let panel = panel::of_clone(&repo);
    if let Some(panel) = &panel
        && panel.is_frozen()
        && let Some((why, step)) = panel.obstacle()
    {
        // The dry run of a push would wait for ever.
        let error = Error::new(Code::ServiceDown, format!("Nothing was tested. {why}"));
        return Err(error.hint(step).details(json!({ "panel": panel })).into());
    }
    let mut diagnosis = doctor(&repo)?.view;
    let mut notes = Vec::new();
    let mut setting = match diagnosis.kind {
        RepositoryKind::Server => Setting::Server,
        RepositoryKind::Clone if panel.is_some() => Setting::Panel,
        RepositoryKind::Clone if repo.has_remotes()? => Setting::Clone,
        RepositoryKind::Clone => Setting::NoRemote,
    };
    // The library cannot try this: the helper is this program.
    if diagnosis.kind == RepositoryKind::Clone {
        diagnosis.findings.push(confining::finding(&repo)?);
    }
    if let Some(panel) = presentation::of(&repo)?.vital_panel(panel.as_deref()) {
        notes.extend(panel.note_on_mirror(&repo)?);
    }
    let mut roster = None;
    // The findings say why a ledger cannot be opened.
    if (panel.is_some() || diagnosis.kind == RepositoryKind::Clone)
        && let Ok(session) = Session::open(repo, &shell::context())
    {
        if let Some(panel) = &panel {
            diagnosis.findings.extend(panel.findings(&session)?);
            notes.extend(session.notes_on_forge()?);
            notes.extend(panel.note_on_update());
        } else if session.has_panel_elsewhere() {
            setting = Setting::PanelElsewhere;
        } else if setting == Setting::Clone
            && let Some(server) = ServerView::of(&session)?
        {
            let has_hooks = diagnosis.findings.iter().any(|it| it.check == "installed");
            setting = match server.kind {
                _ if !has_hooks && is_landing_account(&session.repo)? => Setting::LandingAccount,
                ServerKind::Own => Setting::Clone,
                ServerKind::Hosted => Setting::Hosted,
                ServerKind::Unknown => Setting::UnknownServer,
            };
            diagnosis.findings.extend(server.findings);
            let of_reservation = reservation::findings(&session, args.token_file.as_deref())?;
            if !of_reservation.is_empty() {
                setting = Setting::Reserved;
            }
            diagnosis.findings.extend(of_reservation);
        }
        notes.extend(session.notes_on_watchers());
        // A damaged clone may have no list of changes, and the diagnosis says why.
        let open = session.open_without_rivals().unwrap_or_default();
        notes.extend(note_on_stopped_watchers(&session, &open));
        if let Ok((_, charter)) = session.charter() {
            notes.extend(note_on_owner_keys(charter, &shell::context()));
            if panel.is_none() && setting != Setting::PanelElsewhere {
                diagnosis.findings.extend(defaults::findings(charter));
                if args.all {
                    diagnosis.findings.extend(checks::findings(&session)?);
                }
            }
            diagnosis.findings.extend(models::findings(&session)?);
            ci::examine(&session, charter, &mut diagnosis.findings)?;
        }
        roster = panel::roster(&session)?;
    }
    if let Some(roster) = &roster {
        diagnosis
            .findings
            .extend(machines::findings(roster, shell::now()));
    }
    diagnosis
        .findings
        .extend(health::finding(panel.as_deref(), roster.as_ref()));
    let hint = hint_if_sound(&diagnosis, setting);
    let answer = conclude(diagnosis).notes(notes);
    let result = reply(
        WithPanel::answer(answer, panel),
        |it| text::report(it, setting, args.all),
        |it| text::verdict(&it.view, setting),
    );
    warn_of_debug_build(with_hint(result, hint)).map_err(Failure::shown_as_result)
}

/// Returns the step after a run without problems: to start the panel, or to test the rest.
fn hint_if_sound(diagnosis: &Diagnosis, setting: Setting) -> Option<Hint> {
    let step = match setting {
        _ if !diagnosis.is_sound() => return None,
        Setting::Clone => "in the server's repository, run: git --git-dir=. quorum doctor",
        Setting::Hosted | Setting::LandingAccount | Setting::Reserved | Setting::UnknownServer => {
            "to check what the server has let in: git quorum verify"
        }
        Setting::PanelElsewhere => "on the panel's machine, run: git quorum doctor",
        Setting::Panel => {
            let health = diagnosis
                .findings
                .iter()
                .find(|it| it.check == PANEL_HEALTH && it.status != Status::Proven)?;
            health.mend.as_str()
        }
        Setting::Server | Setting::NoRemote => return None,
    };
    Some(Hint::words(step))
}
