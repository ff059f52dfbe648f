//! Remembers until when a forge wants no calls.

use std::time::{Duration, Instant};

use ureq::http::HeaderMap;

use super::response::header;
use crate::wire;

/// The pause in seconds if the forge names none. GitHub asks for at least a minute.
const USUAL: u64 = 60;
/// The longest pause in seconds, so that one wrong header cannot stop all calls for days.
const LONGEST: u64 = 3600;
/// A limit that is reported again within this time after a pause counts as the same limit.
const RELAPSE: Duration = Duration::from_secs(600);

#[derive(Default)]
pub(super) struct Pause {
    until: Option<Instant>,
    /// The seconds of the last pause for which the forge named no length.
    guessed: u64,
}

impl Pause {
    /// Returns the rest of the pause, rounded up. `None` if calls are allowed.
    pub(super) fn seconds_left(&self, now: Instant) -> Option<u64> {
        let left = self.until?.saturating_duration_since(now);
        if left.is_zero() {
            return None;
        }
        Some(left.as_secs() + u64::from(left.subsec_nanos() > 0))
    }

    /// Begins the pause that the headers of a response ask for, if any.
    pub(super) fn observe(&mut self, status: u16, headers: &HeaderMap, now: Instant) {
        if let Some(seconds) = requested_seconds(status, headers) {
            let until = now + Duration::from_secs(seconds.clamp(1, LONGEST));
            self.until = self.until.max(Some(until));
        }
    }

    /// Begins a pause whose length the forge has not named.
    ///
    /// The pause doubles while the limit lasts, because GitHub may otherwise ban the caller. A call
    /// that succeeds does not reset it, since a limit on writes still allows reads.
    pub(super) fn begin_unless_paused(&mut self, now: Instant) {
        if self.seconds_left(now).is_some() {
            return;
        }
        self.guessed = match self.until {
            Some(end) if now < end + RELAPSE => (self.guessed * 2).clamp(USUAL, LONGEST),
            _ => USUAL,
        };
        self.until = Some(now + Duration::from_secs(self.guessed));
    }
}

fn requested_seconds(status: u16, headers: &HeaderMap) -> Option<u64> {
    let from_now = |time: u64| time.saturating_sub(forge_clock(headers));
    if status >= 400
        && let Some(text) = header(headers, "retry-after")
    {
        let date = wire::header_seconds(text).map(from_now);
        return Some(text.parse().ok().or(date).unwrap_or(USUAL));
    }
    if header(headers, "x-ratelimit-remaining")? != "0" {
        return None;
    }
    let reset = header(headers, "x-ratelimit-reset").and_then(|text| text.parse().ok());
    Some(reset.map_or(USUAL, from_now))
}

/// Prefers the date of the response, because this machine's clock may differ from the forge's.
fn forge_clock(headers: &HeaderMap) -> u64 {
    let date = header(headers, "date").and_then(wire::header_seconds);
    date.unwrap_or_else(wire::local_seconds)
}
