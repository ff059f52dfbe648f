//! The temporary directory of a test, which also gives the test its deadline.
//!
//! A test can hang in any wait for a process or its output. So the deadline belongs to the
//! directory in which these processes run, and not to each wait.

use std::fmt::Display;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::sync::{Arc, Once};
use std::thread;
use std::time::Duration;

use git_quorum_forge::testing::temp_root;
use signal_hook::consts::{SIGHUP, SIGINT, SIGQUIT, SIGTERM};
use tempfile::TempDir;

use crate::rng::cases;

/// How long an overdue test may take to fail by itself, before the whole run ends.
const GRACE_SECONDS: u32 = 30;

/// A directory that is removed when the value is dropped. Its processes are killed first.
///
/// If it still exists after ten minutes, its processes are killed and the test fails. A long search
/// can raise that limit with `GIT_QUORUM_TEST_MINUTES`.
pub struct TestDir {
    dir: TempDir,
    is_overdue: Arc<AtomicBool>,
    /// Dropping the sender ends the thread that watches the deadline.
    _watched: Sender<()>,
}

impl TestDir {
    /// Creates a directory in which hooks can run, in memory if possible.
    pub fn new() -> TestDir {
        TestDir::within(temp_root())
    }

    /// Creates a directory among the system's temporary files.
    pub fn on_disk() -> TestDir {
        TestDir::within(std::env::temp_dir())
    }

    pub fn within(parent: impl AsRef<Path>) -> TestDir {
        let dir = TempDir::with_prefix_in("git-quorum-test-", parent).unwrap();
        TestDir::watched(dir, usual_limit())
    }

    /// Creates a directory with exactly this path.
    pub fn at(path: &Path) -> TestDir {
        let mut exactly = tempfile::Builder::new();
        exactly.prefix(path.file_name().unwrap()).rand_bytes(0);
        let dir = exactly.tempdir_in(path.parent().unwrap()).unwrap();
        TestDir::watched(dir, usual_limit())
    }

    fn watched(dir: TempDir, limit: Duration) -> TestDir {
        static SIGNALS: Once = Once::new();
        SIGNALS.call_once(let_children_receive_signals);
        let (watched, dropped) = mpsc::channel();
        let is_overdue = Arc::new(AtomicBool::new(false));
        let watch = Watch {
            test: thread::current().name().unwrap_or("a test").to_owned(),
            directory: dir.path().to_owned(),
            is_overdue: is_overdue.clone(),
            dropped,
        };
        thread::spawn(move || watch.enforce(limit));
        TestDir {
            dir,
            is_overdue,
            _watched: watched,
        }
    }

    pub fn path(&self) -> &Path {
        self.dir.path()
    }

    /// Leaves the directory in place, so that a person can look at a failure. Returns its path.
    pub fn keep(mut self) -> PathBuf {
        self.dir.disable_cleanup(true);
        self.path().to_owned()
    }
}

impl Drop for TestDir {
    fn drop(&mut self) {
        // A service that still writes can make the removal fail, and would then run for ever.
        for process in processes(self.path()) {
            send_signal("KILL", &process.id);
        }
        // A test might take a killed process for the failure that it expects.
        let is_overdue = self.is_overdue.load(Ordering::SeqCst);
        assert!(!is_overdue || thread::panicking(), "the test took too long");
    }
}

fn usual_limit() -> Duration {
    Duration::from_secs(60 * cases("GIT_QUORUM_TEST_MINUTES", 10))
}

struct Watch {
    test: String,
    directory: PathBuf,
    is_overdue: Arc<AtomicBool>,
    dropped: Receiver<()>,
}

impl Watch {
    fn enforce(self, limit: Duration) {
        if self.ends_within(limit) {
            return;
        }
        self.is_overdue.store(true, Ordering::SeqCst);
        // The test may go on to start further processes.
        for _ in 0..GRACE_SECONDS {
            for process in processes(&self.directory) {
                eprintln!("killed after {limit:?}: {}", process.command);
                // The process may have ended meanwhile.
                send_signal("KILL", &process.id);
            }
            if self.ends_within(Duration::from_secs(1)) {
                return;
            }
        }
        // The test runner captures what `eprintln!` prints, and would never show it.
        let _ = writeln!(std::io::stderr(), "{} hangs", self.test);
        std::process::exit(101);
    }

    fn ends_within(&self, time: Duration) -> bool {
        self.dropped.recv_timeout(time) != Err(RecvTimeoutError::Timeout)
    }
}

/// Sends a signal to a process, or to a group if the id is negative. Returns whether it exists.
///
/// Uses the shell's own `kill`, because a minimal system has no such program.
pub fn send_signal(name: &str, id: impl Display) -> bool {
    let line = format!("kill -s {name} -- {id}");
    let output = Command::new("sh").args(["-c", &line]).output().unwrap();
    output.status.success()
}

#[derive(Debug)]
pub struct Process {
    pub id: String,
    pub command: String,
}

/// Returns the running processes whose environment or command line names the directory. Finds none
/// on a system without Linux's `/proc`.
pub fn processes(directory: &Path) -> Vec<Process> {
    let directory = directory.to_str().unwrap().trim_end_matches('/');
    let mut found = Vec::new();
    for entry in std::fs::read_dir("/proc").into_iter().flatten().flatten() {
        let command = read_words(&entry.path().join("cmdline"));
        let environment = read_words(&entry.path().join("environ"));
        if !command.is_empty() && (command.contains(directory) || environment.contains(directory)) {
            let id = entry.file_name().into_string().unwrap();
            found.push(Process { id, command });
        }
    }
    found
}

/// Reads a file of `/proc`. It counts as empty if its process has ended, or is somebody else's.
fn read_words(path: &Path) -> String {
    String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).replace('\0', " ")
}

/// `nohup` and shells start a command with some signals ignored, and its children inherit that.
/// They inherit no handler, so a handler that does nothing protects only this process.
fn let_children_receive_signals() {
    let status = read_words(Path::new("/proc/self/status"));
    let Some(mask) = status.lines().find_map(|line| line.strip_prefix("SigIgn:")) else {
        return;
    };
    let ignored = u64::from_str_radix(mask.trim(), 16).unwrap();
    for signal in [SIGHUP, SIGINT, SIGQUIT, SIGTERM] {
        if ignored & (1 << (signal - 1)) != 0 {
            signal_hook::flag::register(signal, Arc::default()).unwrap();
        }
    }
}

#[test]
#[cfg(target_os = "linux")]
#[should_panic(expected = "the test took too long")]
fn a_test_that_waits_for_ever_fails_at_its_deadline() {
    let dir = TempDir::new().unwrap();
    let mut sleep = Command::new("sleep");
    let mut child = sleep.arg("1000").env("HOME", dir.path()).spawn().unwrap();
    let _dir = TestDir::watched(dir, Duration::from_millis(200));
    assert!(!child.wait().unwrap().success());
}

#[test]
#[cfg(target_os = "linux")]
fn no_process_outlives_its_directory() {
    let dir = TestDir::new();
    let mut sleep = Command::new("sleep");
    let mut child = sleep.arg("100").env("HOME", dir.path()).spawn().unwrap();
    // `/proc` shows the environment a moment after `spawn` has returned.
    while processes(dir.path()).is_empty() {
        thread::yield_now();
    }
    drop(dir);
    assert!(!child.wait().unwrap().success());
}
