//! Waits for a git process that talks to a remote, and ends it if it exceeds a limit of time.
//!
//! The process stays in the process group of this one, so that prompts and Ctrl-C keep working.
//!
//! Git's output does not show whether a transfer advances: `git ls-remote` and `git unpack-objects`
//! print no progress into a pipe. So the system's counters for the processes measure the progress.

use std::io::{self, ErrorKind, Read};
use std::process::{Child, Output};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use super::watch::{Sieve, Watcher};
use crate::interrupt::{PromptDetector, Usage, end_tree, tree_usage};

/// How often the progress is measured within the limit of silence.
const SAMPLES: u32 = 10;

/// The slowest transfer that counts as progress, in bytes per second. The keepalive packets of Git
/// and ssh stay below it, so a server whose hook hangs counts as silent.
const MIN_BYTES_PER_SECOND: u128 = 32;

/// The smallest share of a processor that counts as progress is one in this many.
const MIN_PROCESSOR_SHARE: u32 = 100;

/// How often a wait that can be stopped looks at its flag.
const GLANCE: Duration = Duration::from_millis(100);

/// The limit that a git process exceeded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Timeout {
    /// The deadline of the caller has passed.
    Deadline,
    /// The process made no progress for this long.
    Silence(Duration),
}

impl std::fmt::Display for Timeout {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Deadline => f.write_str("had not finished when the timeout ran out"),
            Self::Silence(limit) => write!(f, "did not respond for {} s", limit.as_secs_f64()),
        }
    }
}

/// The time at which a caller stops waiting for remotes. Its copies move together.
#[derive(Debug, Clone)]
pub(in crate::repo) struct Deadline(Arc<Mutex<Instant>>);

impl Deadline {
    pub(crate) fn at(end: Instant) -> Self {
        Self(Arc::new(Mutex::new(end)))
    }

    pub(crate) fn end(&self) -> Instant {
        *self.lock()
    }

    pub(crate) fn postpone(&self, delay: Duration) {
        let mut end = self.lock();
        *end = end.checked_add(delay).unwrap_or(*end);
    }

    fn lock(&self) -> MutexGuard<'_, Instant> {
        // A panic cannot leave an instant half written.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// When a git process that talks to a remote must end. The default is no limit.
#[derive(Debug, Clone, Default)]
pub(in crate::repo) struct TimeLimit {
    /// The remote, for messages. Contains no secret.
    pub remote: String,
    /// `None` if the caller has set no deadline.
    pub deadline: Option<Instant>,
    /// How long the process may make no progress. `None` means for ever.
    pub silence: Option<Duration>,
}

/// Bytes that the process has printed.
enum Chunk {
    Stdout(Vec<u8>),
    Stderr(Vec<u8>),
}

impl TimeLimit {
    pub(super) fn is_past_deadline(&self) -> bool {
        self.deadline.is_some_and(|end| Instant::now() >= end)
    }

    /// Collects the output of a child until it ends. The inner error is the limit that ended the
    /// child and its descendants.
    pub(super) fn wait(
        &self,
        mut child: Child,
        watcher: &Watcher,
        prompt: &PromptDetector,
        stop: Option<&AtomicBool>,
    ) -> io::Result<Result<Output, Timeout>> {
        let (sender, chunks) = mpsc::channel();
        forward(child.stdout.take(), Chunk::Stdout, sender.clone());
        forward(child.stderr.take(), Chunk::Stderr, sender);
        let (mut stdout, mut stderr, mut sieve) = (Vec::new(), Vec::new(), Sieve::default());
        let mut silence = self.silence.map(SilenceTimer::start);
        let timeout = loop {
            if self.is_past_deadline() || stop.is_some_and(|it| it.load(Ordering::Relaxed)) {
                break Some(Timeout::Deadline);
            }
            if let Some(timer) = &mut silence
                && Instant::now() >= timer.next_sample
                && timer.record(tree_usage(child.id()), prompt.is_asking())
            {
                break Some(Timeout::Silence(timer.limit));
            }
            let next_sample = silence.as_ref().map(|timer| timer.next_sample);
            let next_glance = stop.map(|_| Instant::now() + GLANCE);
            let wake_ups = [self.deadline, next_sample, next_glance];
            let pause = match wake_ups.into_iter().flatten().min() {
                Some(wake_up) => wake_up.saturating_duration_since(Instant::now()),
                None => Duration::MAX,
            };
            match chunks.recv_timeout(pause) {
                Ok(Chunk::Stdout(bytes)) => stdout.extend(bytes),
                Ok(Chunk::Stderr(bytes)) if watcher.is_some() => sieve.take(&bytes, watcher),
                Ok(Chunk::Stderr(bytes)) => stderr.extend(bytes),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break None,
            }
        };
        // Git may have ended long ago, while a daemon that it started keeps the pipes open.
        let has_ended = matches!(timeout, Some(Timeout::Silence(_))) && child.try_wait()?.is_some();
        if let Some(timeout) = timeout
            && !has_ended
        {
            end_tree(child.id());
            // The system may list no processes. Then the child at least must end.
            let _ = child.kill();
            child.wait()?;
            return Ok(Err(timeout));
        }
        stderr.extend(sieve.finish());
        Ok(Ok(Output {
            status: child.wait()?,
            stdout,
            stderr,
        }))
    }
}

/// Reads a pipe in a separate thread. Nobody joins the thread, because a daemon can keep the pipe
/// open.
fn forward(
    pipe: Option<impl Read + Send + 'static>,
    chunk: fn(Vec<u8>) -> Chunk,
    sender: Sender<Chunk>,
) {
    let Some(mut pipe) = pipe else {
        return;
    };
    std::thread::spawn(move || {
        let mut buffer = [0; 16 * 1024];
        loop {
            let bytes = match pipe.read(&mut buffer) {
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Ok(0) | Err(_) => return,
                Ok(count) => buffer.get(..count).unwrap_or_default(),
            };
            if sender.send(chunk(bytes.to_vec())).is_err() {
                return;
            }
        }
    });
}

/// Measures how long processes have made no progress.
///
/// It counts samples and not seconds, so that the time after Ctrl-Z does not count.
struct SilenceTimer {
    limit: Duration,
    next_sample: Instant,
    /// The usage at the last progress.
    baseline: Usage,
    silent_samples: u32,
}

impl SilenceTimer {
    fn start(limit: Duration) -> Self {
        Self {
            limit,
            next_sample: Instant::now() + limit / SAMPLES,
            baseline: Usage::default(),
            silent_samples: 0,
        }
    }

    /// Records a sample. Returns whether the limit is reached.
    fn record(&mut self, usage: Usage, is_prompting: bool) -> bool {
        self.next_sample = Instant::now() + self.limit / SAMPLES;
        if is_prompting || self.is_progress(usage) {
            self.baseline = usage;
            self.silent_samples = 0;
        } else {
            self.silent_samples += 1;
        }
        self.silent_samples >= SAMPLES
    }

    fn is_progress(&self, usage: Usage) -> bool {
        let computed = usage.processor_time.abs_diff(self.baseline.processor_time);
        let Some(bytes) = usage.bytes else {
            // Without a count of bytes, only a little processor time shows a slow transfer.
            return !computed.is_zero();
        };
        let transferred = u128::from(bytes.abs_diff(self.baseline.bytes.unwrap_or(0)));
        transferred > MIN_BYTES_PER_SECOND * self.limit.as_millis() / 1000
            || computed > self.limit / MIN_PROCESSOR_SHARE
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of the sample that reaches a limit of 120 s, if each sample adds this
    /// much work. Returns `None` if a hundred samples do not reach it.
    fn last_sample(bytes: Option<u64>, millis: u64, is_prompting: bool) -> Option<u64> {
        let mut timer = SilenceTimer::start(Duration::from_secs(120));
        (1..100).find(|count| {
            let usage = Usage {
                bytes: bytes.map(|bytes| bytes * count),
                processor_time: Duration::from_millis(millis * count),
            };
            timer.record(usage, is_prompting)
        })
    }

    #[test]
    fn keepalive_packets_are_no_progress() {
        assert_eq!(last_sample(Some(0), 0, false), Some(10));
        assert_eq!(last_sample(Some(150), 10, false), Some(10));
        assert_eq!(last_sample(None, 0, false), Some(10));
    }

    #[test]
    fn a_slow_transfer_a_computation_and_a_prompt_are_no_silence() {
        assert_eq!(last_sample(Some(1000), 0, false), None);
        assert_eq!(last_sample(Some(0), 1000, false), None);
        assert_eq!(last_sample(None, 10, false), None);
        assert_eq!(last_sample(Some(0), 0, true), None);
    }
}
