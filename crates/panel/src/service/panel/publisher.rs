//! Gives the events of a panel to its log, to its command `notify`, and to the process.

use std::collections::BTreeSet;
use std::path::PathBuf;

use git_quorum_team::changes::forge::request::Requests;
use git_quorum_team::host::{Host, Notifier};
use git_quorum_team::note::Note;
use git_quorum_team::runtime::events::{Event, EventKind};
use git_quorum_team::{Context, Error, Result};

use super::runner::{Link, PanelEvent, PanelNews};
use super::settings::Settings;
use crate::service::state::directory::append_to_log;
use crate::service::state::{HealthStatus, Readiness};

pub(crate) struct Publisher<'a> {
    name: String,
    directory: PathBuf,
    context: &'a Context,
    notifier: Option<Notifier>,
    /// The pull requests that events can be about.
    pub(super) requests: Requests,
    is_interrupted: fn() -> bool,
    /// The failures of the last step, which were published.
    failures: BTreeSet<String>,
    /// The health that was published last.
    health: Readiness,
    noted: Vec<Note>,
}

impl<'a> Publisher<'a> {
    /// Returns the publisher of the panel with this name and directory.
    pub(crate) fn new(
        (name, directory): (String, PathBuf),
        context: &'a Context,
        is_interrupted: fn() -> bool,
    ) -> Self {
        Self {
            name,
            directory,
            context,
            notifier: None,
            requests: Requests::new(),
            is_interrupted,
            failures: BTreeSet::new(),
            health: Readiness::default(),
            noted: Vec::new(),
        }
    }

    /// Gives all further events to the command `notify` too, if the settings have one.
    pub(crate) fn notify_as_set(&mut self, settings: &Settings, host: &Host) -> Result<()> {
        if let Some(words) = &settings.notify {
            self.notifier = Some(Notifier::start(words, settings.base().to_owned(), host)?);
        }
        Ok(())
    }

    pub(crate) fn publish(&self, link: &Link, events: impl IntoIterator<Item = Event>) {
        for event in events {
            self.send(link, event, None);
        }
    }

    /// Publishes that the panel does not run, and why.
    pub(crate) fn publish_stop(&self, link: &Link, reason: String) {
        let health = Readiness::failing(&reason);
        self.send(
            link,
            Event::of_remote(EventKind::Stopped, reason),
            Some(health),
        );
    }

    /// Publishes a change of health. Other words for the same trouble are no change.
    pub(super) fn publish_health(&mut self, link: &Link, health: Readiness) {
        let last = std::mem::replace(&mut self.health, health.clone());
        let kind = match health.status {
            HealthStatus::Degraded if last.is_failing() => EventKind::Recovered,
            HealthStatus::Degraded if health.spare_machines < last.spare_machines => {
                EventKind::Failed
            }
            status if status == last.status => return,
            HealthStatus::Healthy => EventKind::Recovered,
            _ => EventKind::Failed,
        };
        self.send(
            link,
            Event::of_remote(kind, health.to_string()),
            Some(health),
        );
    }

    fn send(&self, link: &Link, event: Event, health: Option<Readiness>) {
        // A signal also makes jobs and git fail. That is not news.
        if (self.is_interrupted)() {
            return;
        }
        let request = event.change_id.and_then(|id| self.requests.get(&id));
        let event = PanelEvent {
            request: request.cloned(),
            health: health.map(Box::new),
            ..PanelEvent::now(&self.name, self.context, event)
        };
        // An event has only texts and numbers, so it always serializes.
        let line = serde_json::to_string(&event).unwrap_or_default();
        append_to_log(&self.directory, &line);
        if let Some(notifier) = &self.notifier {
            notifier.send(line);
        }
        link.report(PanelNews::Event(event));
    }

    /// Publishes those failures of a step that the step before did not have.
    pub(super) fn publish_failures(&mut self, link: &Link, errors: &[Error]) {
        let mut failures = BTreeSet::from_iter(errors.iter().map(Error::to_string));
        failures.extend(self.notifier.iter().flat_map(Notifier::failures));
        let new = failures.difference(&self.failures).cloned();
        self.publish(link, new.map(|it| Event::of_remote(EventKind::Failed, it)));
        self.failures = failures;
    }

    /// Reports each note once.
    pub(super) fn publish_notes(&mut self, link: &Link, notes: Vec<Note>) {
        for note in notes {
            if !self.noted.contains(&note) {
                self.noted.push(note.clone());
                link.report(PanelNews::Note(note));
            }
        }
    }
}
