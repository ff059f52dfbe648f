//! Runs panels, each in a thread of its own, so that a silent remote stops only its panel.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{Scope, ScopedJoinHandle};
use std::time::Duration;

use git_quorum_repository::repo::Environment;
use git_quorum_repository::time::rfc3339_of_millis;
use git_quorum_team::changes::forge::request::RequestView;
use git_quorum_team::host::Host;
use git_quorum_team::note::Note;
use git_quorum_team::runtime::events::Event;
use git_quorum_team::{Context, Error, Result};
use schemars::JsonSchema;
use serde::Serialize;

use super::planner::Load;
use super::queue::{Queue, Wake, Waker};
use crate::service::state::Readiness;

/// What to serve.
pub struct Serve {
    /// The settings files, as absolute paths.
    pub files: Vec<PathBuf>,
    /// How many jobs run at once.
    pub jobs: usize,
    /// The longest pause between two polls of a remote.
    pub interval: Duration,
    pub host: Host,
    /// The environment of `git`.
    pub git: Environment,
    /// Returns whether the process was asked to end.
    pub is_interrupted: fn() -> bool,
}

/// Something that happened in a panel.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct PanelEvent {
    /// The name of the panel's settings file, without its ending. In the service, of its repository.
    pub panel: String,
    /// When it happened, in RFC 3339 form.
    pub time: String,
    #[serde(flatten)]
    pub event: Event,
    /// The pull request of the proposal. Absent if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<RequestView>,
    /// The health of the panel. Absent unless the event reports a change of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub health: Option<Box<Readiness>>,
}

impl PanelEvent {
    pub(crate) fn now(panel: &str, context: &Context, event: Event) -> Self {
        Self {
            panel: panel.to_owned(),
            time: rfc3339_of_millis(context.clock.now()),
            event,
            request: None,
            health: None,
        }
    }
}

/// One report of a panel to the process.
pub enum PanelNews {
    Event(PanelEvent),
    /// Each note is reported once.
    Note(Note),
}

/// What connects a panel with its process.
pub(crate) struct Link {
    pub queue: Queue,
    pub(super) load: Shared<Load>,
    news: Sender<PanelNews>,
}

impl Link {
    pub(crate) fn report(&self, news: PanelNews) {
        // Nobody listens once the process ends.
        let _ = self.news.send(news);
    }
}

/// A value that all threads of the process use.
#[derive(Clone, Default)]
pub(crate) struct Shared<T>(Arc<Mutex<T>>);

impl<T> Shared<T> {
    pub(super) fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The queues of panels, by settings file.
pub(crate) type Wakers = Shared<BTreeMap<PathBuf, Waker>>;

impl Wakers {
    pub(crate) fn get(&self, file: &Path) -> Option<Waker> {
        self.lock().get(file).cloned()
    }

    pub(crate) fn send(&self, file: &Path, wake: Wake) {
        if let Some(waker) = self.lock().get(file) {
            waker.send(wake);
        }
    }
}

/// The threads of panels, by settings file.
pub(crate) struct Runner<'scope, 'env> {
    scope: &'scope Scope<'scope, 'env>,
    threads: BTreeMap<PathBuf, ScopedJoinHandle<'scope, Result<()>>>,
    wakers: Wakers,
    load: Shared<Load>,
    news: (Sender<PanelNews>, Receiver<PanelNews>),
    is_interrupted: fn() -> bool,
}

impl<'scope, 'env> Runner<'scope, 'env> {
    pub(crate) fn new(scope: &'scope Scope<'scope, 'env>, request: &Serve, wakers: Wakers) -> Self {
        Self {
            scope,
            threads: BTreeMap::new(),
            wakers,
            load: Shared(Arc::new(Mutex::new(Load::new(request.jobs)))),
            news: channel(),
            is_interrupted: request.is_interrupted,
        }
    }

    /// Returns the link for a new panel.
    pub(crate) fn link(&self) -> Link {
        Link {
            queue: Queue::new(),
            load: self.load.clone(),
            news: self.news.0.clone(),
        }
    }

    /// Starts the thread of a panel. `waker` is that of its link.
    pub(crate) fn spawn(
        &mut self,
        file: &Path,
        waker: Waker,
        work: impl FnOnce() -> Result<()> + Send + 'scope,
    ) {
        self.wakers.lock().insert(file.to_owned(), waker);
        self.threads.insert(file.to_owned(), self.scope.spawn(work));
    }

    pub(crate) fn is_running(&self, file: &Path) -> bool {
        self.threads.get(file).is_some_and(|it| !it.is_finished())
    }

    /// Waits for news, no longer than `limit`, and reports all. Breaks if `report` does, or if the
    /// process is asked to end.
    pub(crate) fn pass_on_news(
        &self,
        limit: Duration,
        report: impl FnMut(PanelNews) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        let first = self.news.1.recv_timeout(limit).into_iter();
        first.chain(self.news.1.try_iter()).try_for_each(report)?;
        if (self.is_interrupted)() {
            return ControlFlow::Break(());
        }
        ControlFlow::Continue(())
    }

    /// Ends all panels, and reports their last news. Returns the first failure of a panel.
    pub(crate) fn stop(self, report: impl FnMut(PanelNews) -> ControlFlow<()>) -> Result<()> {
        for file in self.threads.keys() {
            self.wakers.send(file, Wake::Stop);
        }
        let mut result = Ok(());
        for thread in self.threads.into_values() {
            let crashed = Err(Error::internal("The thread of a panel crashed."));
            result = result.and(thread.join().unwrap_or(crashed));
        }
        // The process ends, whatever `report` says.
        let _ = self.news.1.try_iter().try_for_each(report);
        result
    }
}
