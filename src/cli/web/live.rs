//! The stream of server-sent events that tells a page when it is out of date.

use std::io::{self, Write};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use git_quorum_panel::service::dashboard::Reader;

use super::source::Source;

/// How often a stream looks at the times of files.
const GLANCE: Duration = Duration::from_millis(100);

/// After how many glances a stream writes a comment. Only a write shows that the page has gone.
const GLANCES_PER_HEARTBEAT: usize = 20;

/// For how long after its last sign of life a page counts as open.
const LINGER: Duration = Duration::from_secs(3);

/// What requests, streams and the owner of a site share.
#[derive(Default)]
pub(crate) struct Live {
    state: Mutex<State>,
    page_opened: Condvar,
}

#[derive(Default)]
struct State {
    shown: Shown,
    last_seen: Option<Instant>,
}

/// What pages depend on beside ledgers and panels.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Shown {
    pub sources: Vec<Source>,
    /// Why fetching fails.
    pub outage: Option<String>,
}

impl State {
    fn has_open_page(&self) -> bool {
        self.last_seen.is_some_and(|it| it.elapsed() < LINGER)
    }
}

impl Live {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Replaces the ledgers. Open pages follow.
    pub(crate) fn set_ledgers(&self, sources: Vec<Source>) {
        self.state().shown.sources = sources;
    }

    /// Says on the pages why fetching fails. `None` means that it works.
    pub(crate) fn set_outage(&self, reason: Option<String>) {
        self.state().shown.outage = reason;
    }

    /// Records that a page is open, and returns what it shows.
    pub(crate) fn visit(&self) -> Shown {
        let mut state = self.state();
        state.last_seen = Some(Instant::now());
        self.page_opened.notify_all();
        state.shown.clone()
    }

    pub(crate) fn has_open_page(&self) -> bool {
        self.state().has_open_page()
    }

    /// Blocks until a page is open.
    pub(crate) fn wait_for_page(&self) {
        let is_closed = |state: &mut State| !state.has_open_page();
        drop(self.page_opened.wait_while(self.state(), is_closed));
    }

    /// Sends an event whenever the ledger with this key changes, or any ledger if there is no key.
    /// Returns when the page has gone.
    pub(crate) fn stream(&self, key: Option<&str>, to: &mut dyn Write) -> io::Result<()> {
        const NEWS: &[u8] = b"retry: 1000\ndata: news\n\n";
        loop {
            let shown = self.visit();
            let wanted = |source: &&Source| key.is_none_or(|key| key == source.key());
            let sources = shown.sources.iter().filter(wanted);
            // The page of a ledger that cannot be read says why, and tries again by itself.
            let mut sensors = Vec::from_iter(sources.flat_map(|it| it.read(Reader::into_sensor)));
            // Something may have happened between the page and the first glance.
            to.write_all(NEWS)?;
            for glance in (1..=GLANCES_PER_HEARTBEAT).cycle() {
                std::thread::sleep(GLANCE);
                if self.visit() != shown {
                    break;
                }
                let mut has_news = false;
                for sensor in &mut sensors {
                    has_news |= sensor();
                }
                if has_news {
                    to.write_all(NEWS)?;
                } else if glance == GLANCES_PER_HEARTBEAT {
                    to.write_all(b":\n\n")?;
                }
            }
        }
    }
}
