//! Holds a watcher's options against the clone's record of settings.

use git_quorum_repository::repo::Repo;
use git_quorum_team::background::WatchCommand;
use git_quorum_team::session::settings_record::{RecordUpdate, TestSettings, update_record};
use git_quorum_team::{Note, Result, Session};

use super::background::remembered;
use super::options::WatchOptions;
use super::subject::Subject;
use crate::cli::shell;

/// Updates the record, and leaves `options` with what it permits. Returns the notes about the rest.
pub(super) fn apply_record(
    command: WatchCommand,
    options: &mut WatchOptions,
    repo: &Repo,
    subjects: &[Subject],
) -> Result<Vec<Note>> {
    let lasts = options.background || options.detached;
    if !lasts && !subjects.iter().any(|subject| subject.runs_checks(options)) {
        return Ok(Vec::new());
    }
    let earlier = earlier_options(repo);
    let reuses_options = options.background && options.for_background(command).arguments.is_empty();
    let mut given = Vec::from_iter(options.settings());
    given.extend(options.read.settings()?);
    if reuses_options {
        given.extend(earlier.iter().cloned());
    }
    let update = RecordUpdate {
        given: TestSettings::from_iter(given),
        earlier,
        replaces_watcher: options.background,
        accepts_git_settings: options.accept_settings,
        is_agreed: false,
    };
    let mut context = shell::context();
    if !shell::is_her_terminal() {
        context.terminal = None;
    }
    let session = session_of_tester(Session::open(repo.clone(), &context)?, subjects)?;
    let permitted = update_record(&session, &context, &update)?;
    // The watcher in the background asks the record too, so its earlier options need no change.
    if permitted.view != update.given.options() && !reuses_options {
        options.replace_settings(&permitted.view);
    }
    Ok(permitted.notes)
}

/// Returns the recordable options of the clone's last watcher in the background.
pub(in crate::cli::commands) fn earlier_options(repo: &Repo) -> TestSettings {
    // Whatever needs those options reports a file that is damaged.
    let earlier = remembered(repo).map(|options| options.settings());
    TestSettings::from_iter(earlier.unwrap_or_default())
}

/// Returns the session in the first voter's working tree, which may have Git settings of its own.
fn session_of_tester(session: Session, subjects: &[Subject]) -> Result<Session> {
    let (_, charter) = session.charter()?;
    let tester = subjects
        .iter()
        .find(|subject| subject.member().is_some_and(|name| charter.votes(name)));
    // A member whose directory is gone must not stop the others.
    if let Some(tester) = tester
        && !tester.is_in(&session.repo)
        && let Ok(tree) = tester.open(&session.repo)
        && tree.git_dir() == session.repo.git_dir()
    {
        return Session::open(tree, &shell::context());
    }
    Ok(session)
}
