//! Fault points: places between two writes where a test can make the process die, fail or wait.
//!
//! Only debug builds contain fault points. This module does not know what its callers write.
//!
//! The variable `GIT_QUORUM_FAULT` selects what happens, in one of these forms:
//!
//! | form | what happens |
//! | --- | --- |
//! | `name` | the process is killed at this point: no destructor runs, no buffer is written |
//! | `name:3` | the same, when the process reaches the point for the third time |
//! | `name=error` | the operation at this point fails as on a full disk |
//! | `name@file` | the process writes its id to `file.here` and waits until `file` exists |
//! | `trace@file` | the name of each point that is reached is appended to `file`, one a line |
//! | `haste` | each `deadline` is a fifth as long, for a test that waits for one to pass |
//!
//! Git commands that the program starts do not get the variable, so it does not affect the hooks of
//! a remote.

use std::io;
use std::time::Duration;

/// Marks a place where a test can kill or pause the process. To inject an error, use [`check`].
#[inline(always)]
pub fn point(name: &'static str) {
    #[cfg(debug_assertions)]
    if let Err(error) = armed::reach(name) {
        eprintln!("fault point {name} cannot fail with an error, but was asked to: {error}");
        std::process::abort();
    }
    #[cfg(not(debug_assertions))]
    let _ = name;
}

/// Marks a place where the system may refuse to write.
///
/// # Errors
/// If a test asks for an error at this point.
#[inline(always)]
pub fn check(name: &'static str) -> io::Result<()> {
    #[cfg(debug_assertions)]
    armed::reach(name)?;
    #[cfg(not(debug_assertions))]
    let _ = name;
    Ok(())
}

/// Returns how long to wait for something that may never respond. A test can shorten that time.
pub fn deadline(usual: Duration) -> Duration {
    #[cfg(debug_assertions)]
    if let Some(armed::Injection::Haste) = armed::injection() {
        return usual / 5;
    }
    usual
}

#[cfg(debug_assertions)]
mod armed {
    use std::fs::{self, OpenOptions};
    use std::io::{self, Write as _};
    use std::path::{Path, PathBuf};
    use std::process::Command;
    use std::sync::OnceLock;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::time::{Duration, Instant};

    /// The longest that a process waits for a test.
    const MAX_WAIT: Duration = Duration::from_secs(300);

    /// What a test asked for.
    pub(super) enum Injection {
        Haste,
        Trace(PathBuf),
        Kill { name: String, at: usize },
        Fail(String),
        Wait { name: String, file: PathBuf },
    }

    pub(super) fn injection() -> Option<&'static Injection> {
        // Process-wide on purpose: the test that sets the variable starts a process of its own.
        static FAULT: OnceLock<Option<Injection>> = OnceLock::new();
        let fault = FAULT.get_or_init(|| {
            let text = std::env::var("GIT_QUORUM_FAULT").ok()?;
            Some(parse(&text))
        });
        fault.as_ref()
    }

    pub(super) fn reach(name: &str) -> io::Result<()> {
        static TIMES: AtomicUsize = AtomicUsize::new(0);
        match injection() {
            Some(Injection::Trace(file)) => {
                let mut file = OpenOptions::new().append(true).create(true).open(file)?;
                writeln!(file, "{name}")
            }
            Some(Injection::Kill { name: asked, at }) if asked == name => {
                let times = TIMES.fetch_add(1, Ordering::Relaxed) + 1;
                if times == *at {
                    die();
                }
                Ok(())
            }
            Some(Injection::Fail(asked)) if asked == name => Err(io::ErrorKind::StorageFull.into()),
            Some(Injection::Wait { name: asked, file }) if asked == name => wait(file),
            _ => Ok(()),
        }
    }

    fn parse(text: &str) -> Injection {
        if text == "haste" {
            return Injection::Haste;
        }
        if let Some((name, file)) = text.split_once('@') {
            let file = file.into();
            return if name == "trace" {
                Injection::Trace(file)
            } else {
                Injection::Wait {
                    name: name.to_owned(),
                    file,
                }
            };
        }
        if let Some(name) = text.strip_suffix("=error") {
            return Injection::Fail(name.to_owned());
        }
        let (name, at) = text.split_once(':').unwrap_or((text, "1"));
        Injection::Kill {
            name: name.to_owned(),
            at: at.parse().unwrap_or(1),
        }
    }

    /// Kills this process with `SIGKILL`, which no handler sees. A test can distinguish that from
    /// an abort.
    fn die() -> ! {
        // A shell sends it, because a test compiles this file alone, without any crate.
        let _ = Command::new("/bin/sh")
            .args(["-c", "kill -9 $PPID"])
            .status();
        std::process::abort();
    }

    fn wait(file: &Path) -> io::Result<()> {
        let here = file.with_extension("here");
        let tmp = file.with_extension("coming");
        fs::write(&tmp, std::process::id().to_string())?;
        fs::rename(tmp, here)?;
        let end = Instant::now() + MAX_WAIT;
        // A failed test removes the directory, and nobody waits for the process then.
        while !file.exists() && Instant::now() < end && file.parent().is_some_and(Path::exists) {
            std::thread::sleep(Duration::from_millis(2));
        }
        Ok(())
    }
}
