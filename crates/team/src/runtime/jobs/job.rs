//! Work that runs in a thread of its own, so that its member goes on voting.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use crate::error::{Error, Result};

/// Wakes whoever waits for a job.
pub type Alarm = Arc<dyn Fn() + Send + Sync>;

/// Work that was started. It ends with a verdict `V`, or with an error: no result, and its cause.
/// Dropping the job ends the work.
pub struct Job<V> {
    pub started: Instant,
    result: Option<Result<V>>,
    stop: Arc<AtomicBool>,
    ended: Receiver<Result<V>>,
}

impl<V: Send + 'static> Job<V> {
    /// Starts the work. It must end soon after its argument is set.
    pub fn start(work: impl FnOnce(&AtomicBool) -> Result<V> + Send + 'static) -> Self {
        Self::start_with_alarm(Arc::new(|| {}), work)
    }

    /// The same, and calls `alarm` when the result is there.
    pub fn start_with_alarm(
        alarm: Alarm,
        work: impl FnOnce(&AtomicBool) -> Result<V> + Send + 'static,
    ) -> Self {
        let (sender, ended) = channel();
        let stop = Arc::new(AtomicBool::new(false));
        let shared = stop.clone();
        std::thread::spawn(move || {
            // The job waits for this result before it drops the receiver.
            let _ = sender.send(work(&shared));
            alarm();
        });
        Self {
            started: Instant::now(),
            result: None,
            stop,
            ended,
        }
    }

    /// Waits until the work has ended, but no longer than `limit`. Returns `None` while it runs.
    pub fn wait(&mut self, limit: Duration) -> Option<&Result<V>> {
        if self.result.is_none() {
            self.result = match self.ended.recv_timeout(limit) {
                Ok(result) => Some(result),
                Err(RecvTimeoutError::Timeout) => None,
                Err(RecvTimeoutError::Disconnected) => {
                    Some(Err(Error::internal("The job ended without a result.")))
                }
            };
        }
        self.result.as_ref()
    }

    /// Takes the result. Returns `None` while the work runs.
    pub fn take(&mut self) -> Option<Result<V>> {
        self.wait(Duration::ZERO)?;
        self.result.take()
    }
}

impl<V> Drop for Job<V> {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        // The thread removes its files before it answers. Its result no longer matters.
        let _ = self.ended.recv();
    }
}
