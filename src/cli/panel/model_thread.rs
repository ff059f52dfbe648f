//! Runs the models of a team beside the members of its watcher, and starts them again after a failure.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use git_quorum_panel::service::panel::{PanelNews, Serve, serve_models};
use git_quorum_repository::interrupt;
use git_quorum_repository::repo::{Environment, Repo};
use git_quorum_team::Code;
use git_quorum_team::host::Host;
use git_quorum_team::runtime::events::EventKind;

use crate::cli::output::note_if_possible;
use crate::cli::shell;
use crate::cli::texts::event::event_text;

/// How long the thread waits for settings, and after a failure.
const PAUSE: Duration = Duration::from_secs(2);

/// The members of the watcher fetch, and the models see their refs move. So their own polls are rare.
const INTERVAL: Duration = Duration::from_secs(120);

/// This lets three reviews run at once, unless the settings have `parallel_reviews`.
const JOBS: usize = 4;

/// Dropping it ends the running reviews.
pub(crate) struct ModelThread {
    is_over: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl ModelThread {
    pub(crate) fn start(repo: &Repo, host: Host) -> Self {
        let is_over = Arc::new(AtomicBool::new(false));
        let flag = is_over.clone();
        let repo = repo.clone();
        Self {
            is_over,
            thread: Some(thread::spawn(move || run(repo, host, &flag))),
        }
    }
}

impl Drop for ModelThread {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            thread.thread().unpark();
            // A panic has printed its message already.
            let _ = thread.join();
        }
    }
}

fn run(mut repo: Repo, host: Host, is_over: &AtomicBool) {
    let request = Serve {
        files: Vec::new(),
        jobs: JOBS,
        interval: INTERVAL,
        host,
        git: Environment::of_process(),
        is_interrupted: || interrupt::check().is_err(),
    };
    let mut context = shell::context();
    // Several threads would write one line.
    context.progress = Default::default();
    let goes_on = || !is_over.load(Ordering::Relaxed) && interrupt::check().is_ok();
    let mut last_failure = None;
    while goes_on() {
        match serve_models(&context, &request, &repo, goes_on, report) {
            Ok(()) => last_failure = None,
            Err(error) => {
                // Another watcher of this clone may run the models already.
                if goes_on() && error.code != Code::Locked && last_failure != Some(error.code) {
                    note_if_possible(format!("No model reads first for now. {}", error.message));
                }
                last_failure = Some(error.code);
                // The working directory follows a clone that is moved.
                repo = shell::open_repo().unwrap_or(repo);
            }
        }
        thread::park_timeout(PAUSE);
    }
}

/// The members print what the ledger shows, so this adds only the runs.
fn report(news: PanelNews) -> ControlFlow<()> {
    if let PanelNews::Event(found) = news
        && found.health.is_none()
        && let EventKind::Reviewing | EventKind::Unreviewed | EventKind::Failed = found.event.kind
    {
        note_if_possible(event_text(&found.event));
    }
    ControlFlow::Continue(())
}
