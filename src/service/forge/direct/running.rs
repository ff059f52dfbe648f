//! The mirror as a running panel sees it.

use std::path::Path;
use std::time::Duration;

use super::state::MirrorState;
use super::tracker::{Setup, Tracker};
use crate::client::runtime::events::Event;
use crate::client::runtime::jobs::Alarm;
use crate::client::session::Session;
use crate::client::{Context, NextStep, Result, WriteOptions};
use crate::service::forge::pace::PushPace;
use crate::service::forge::settings::MirrorSettings;

/// The mirror of a panel.
pub(crate) struct Mirror<'a> {
    setup: Setup<'a>,
    /// `None` until the branch exists. Reviews go on meanwhile.
    tracker: Option<Tracker<'a>>,
}

impl<'a> Mirror<'a> {
    /// Returns the mirror of a panel. If the panel has none, turns an earlier one off.
    pub fn of(
        settings: Option<(&MirrorSettings, WriteOptions, PushPace)>,
        directory: &Path,
        context: &'a Context,
    ) -> Option<Self> {
        let Some((settings, options, pace)) = settings else {
            if let Err(error) = MirrorState::turn_off(directory) {
                // The file then shows an outdated condition, and nothing is pushed.
                tracing::warn!("{error}");
            }
            return None;
        };
        let setup = Setup {
            settings: settings.clone(),
            directory: directory.to_owned(),
            context,
            options,
            pace,
        };
        let tracker = None;
        Some(Self { setup, tracker })
    }

    /// Does what is due, and publishes a new condition with the owner's next step. `alarm` is called
    /// when a visit to the forge has ended.
    pub fn step(
        &mut self,
        session: &Session,
        alarm: &Alarm,
        publish: impl FnOnce(Event, Option<NextStep>),
    ) -> Result<()> {
        let tracker = match &mut self.tracker {
            Some(tracker) => tracker,
            None => self.tracker.insert(Tracker::open(&self.setup, session)?),
        };
        tracker.step(session, alarm, publish)
    }

    /// Brings the next poll forward.
    pub fn poll_soon(&mut self) {
        if let Some(tracker) = &mut self.tracker {
            tracker.schedule.is_poll_wanted = true;
        }
    }

    /// Returns how long it takes until the next step is due. `None` if no timer leads to one.
    pub fn pause(&self) -> Option<Duration> {
        self.tracker.as_ref()?.pause()
    }
}
