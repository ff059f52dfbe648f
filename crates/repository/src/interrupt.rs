//! Ends the process when a signal asks for it, and leaves nothing behind: no child processes, no
//! temporary files, and a terminal that shows what is typed.
//!
//! A separate thread waits for SIGINT, SIGTERM and SIGHUP. It ends the child processes, so that
//! code that waits for them continues and removes its files. Then the signal ends the process, as
//! it would without this module. If the command expects a signal, the process ends successfully
//! instead. The user's own hooks are never ended: the thread first waits for them.
//!
//! Also ends one child with its descendants, and measures their work. Knows nothing of what is
//! interrupted.

mod processes;
mod usage;

use std::fs::{self, File};
use std::io;
use std::sync::atomic::{AtomicBool, AtomicI32, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::Signal;
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};
use signal_hook::consts::{SIGALRM, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
use signal_hook::iterator::Signals;
use signal_hook::low_level::emulate_default_handler;

pub(crate) use processes::{end_tree, running, tree_usage};
pub(crate) use usage::Usage;

/// How long the process may take to remove its files after its children have ended.
const GRACE: Duration = Duration::from_millis(300);

/// The same for a command that needs longer. `None` for all others.
static LONG_GRACE: OnceLock<Duration> = OnceLock::new();

/// The signal that asked the process to end. 0 if none did.
static ASKED: AtomicI32 = AtomicI32::new(0);

/// Whether the command has nothing left to remove.
static IS_DONE: AtomicBool = AtomicBool::new(false);

/// Whether a signal is the usual way to end this command.
static IS_EXPECTED: AtomicBool = AtomicBool::new(false);

/// How many of the user's hooks are running.
static RUNNING_HOOKS: AtomicUsize = AtomicUsize::new(0);

/// Whether a pager has the terminal.
static IS_PAGING: AtomicBool = AtomicBool::new(false);

/// The settings of the terminal while something is typed that must not be shown.
static TERMINAL: Mutex<Option<Termios>> = Mutex::new(None);

/// Handles the signals that ask a process to end, from now on. Only a whole program should call
/// this, never a library.
pub fn handle_signals() {
    let ignored = ignored_signals();
    let wanted = [SIGINT, SIGTERM, SIGHUP];
    // `nohup` and shells let commands ignore a signal. That must stay.
    let handled = wanted
        .into_iter()
        .filter(|signal| !is_in_mask(*signal, ignored));
    end_on(handled.collect());
}

/// Makes this process independent of the terminal and the process group that started it. Its children
/// do not inherit that `nohup` or a shell ignores a signal, nor the shell's umask.
pub fn leave_session() {
    // This fails only in a process that already leads a group of its own.
    let _ = rustix::process::setsid();
    // The usual one, which systemd sets too. The data directory is private all the same.
    rustix::process::umask(rustix::fs::Mode::WGRP | rustix::fs::Mode::WOTH);
    // `expect_end` gives SIGINT and SIGTERM their handlers.
    catch_ignored_signals(&[SIGHUP, SIGQUIT]);
    // Other systems do not say what is ignored, and the shell in an agent of launchd ignores this one.
    if !cfg!(target_os = "linux") {
        catch(SIGQUIT);
    }
}

/// Lets the children that start from now on handle signals in the default way, even if `nohup` or a
/// shell has told this process to ignore them. It still does.
pub(crate) fn give_children_default_signals() {
    catch_ignored_signals(&[SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGALRM, SIGUSR1, SIGUSR2]);
}

fn catch_ignored_signals(signals: &[i32]) {
    let ignored = ignored_signals();
    for &signal in signals {
        if is_in_mask(signal, ignored) {
            catch(signal);
        }
    }
}

/// Gives a signal a handler that does nothing. A new program keeps an ignored signal, but no handler.
fn catch(signal: i32) {
    // If this fails, the signal stays as it is.
    let _ = signal_hook::flag::register(signal, Arc::new(AtomicBool::new(false)));
}

/// Starts a thread that ends the process when one of these signals arrives.
fn end_on(signals: Vec<i32>) {
    if signals.is_empty() {
        return;
    }
    // Without a handler the system ends the process, as it does with other programs.
    let Ok(mut signals) = Signals::new(signals) else {
        return;
    };
    thread::spawn(move || {
        let is_ours = |signal: &i32| *signal != SIGINT || !IS_PAGING.load(Ordering::SeqCst);
        if let Some(signal) = signals.forever().find(is_ours) {
            end(signal);
        }
    });
}

/// Leaves Ctrl-C to a pager while `wait` runs. There it only ends a search, as it does under Git.
pub fn while_paging<T>(wait: impl FnOnce() -> T) -> T {
    IS_PAGING.store(true, Ordering::SeqCst);
    let result = wait();
    IS_PAGING.store(false, Ordering::SeqCst);
    result
}

/// Keeps a signal from ending this process or any child while `wait` runs.
///
/// Why: Ctrl-C reaches a hook from the terminal. A hook manager then restores the edits that it has
/// set aside, and would lose them with a second signal.
pub(crate) fn while_hooks_run<T>(wait: impl FnOnce() -> T) -> T {
    RUNNING_HOOKS.fetch_add(1, Ordering::SeqCst);
    let result = wait();
    RUNNING_HOOKS.fetch_sub(1, Ordering::SeqCst);
    result
}

/// Ends this process and its children as SIGTERM does, whatever its other threads wait for.
pub fn ask_to_end() {
    processes::send(std::process::id(), Signal::TERM);
}

/// Fails if the process was asked to end. Call this before a new process is started.
pub fn check() -> io::Result<()> {
    if ASKED.load(Ordering::SeqCst) == 0 {
        Ok(())
    } else {
        Err(io::Error::new(
            io::ErrorKind::Interrupted,
            "this process was asked to end",
        ))
    }
}

/// Ends the process by the signal that asked for it, if one did. Call this when nothing is left
/// to remove.
pub fn end_if_asked() {
    if ASKED.load(Ordering::SeqCst) != 0 {
        IS_DONE.store(true, Ordering::SeqCst);
        // The thread of the signal ends the process as soon as no child is left.
        thread::sleep(GRACE * 4);
    }
}

/// Makes a signal end the process with exit status 0 from now on. For commands that run until
/// they are interrupted. Returns whether SIGHUP stays ignored, as `nohup` wants it.
///
/// SIGINT and SIGTERM end the process even if it was started to ignore them. A command that a
/// script starts with `&` ignores SIGINT, so the script could not interrupt it otherwise.
pub fn expect_end() -> bool {
    IS_EXPECTED.store(true, Ordering::SeqCst);
    let ignored = ignored_signals();
    let unhandled = [SIGINT, SIGTERM]
        .into_iter()
        .filter(|signal| is_in_mask(*signal, ignored));
    end_on(unhandled.collect());
    is_in_mask(SIGHUP, ignored)
}

/// Gives the command this much time to remove its files after a signal. The first call counts.
pub fn extend_grace(grace: Duration) {
    let _ = LONG_GRACE.set(grace);
}

/// Waits until no process below this one is left, or until `limit` has passed.
pub fn wait_for_children(limit: Duration) {
    let start = Instant::now();
    let own = std::process::id();
    while start.elapsed() < limit {
        let running = processes::running();
        // Without `/proc`, the thread of the signal runs one `ps` after another.
        if running.iter().all(|it| it.parent != own || it.name == "ps") {
            return;
        }
        thread::sleep(Duration::from_millis(20));
    }
}

/// Returns whether a mask of signals contains `signal`. The lowest bit is signal 1.
fn is_in_mask(signal: i32, mask: u64) -> bool {
    mask & (1 << (signal - 1)) != 0
}

fn end(signal: i32) {
    ASKED.store(signal, Ordering::SeqCst);
    restore_terminal();
    while RUNNING_HOOKS.load(Ordering::SeqCst) > 0 {
        thread::sleep(Duration::from_millis(10));
    }
    adopt_orphans();
    let start = Instant::now();
    while start.elapsed() < *LONG_GRACE.get().unwrap_or(&GRACE) {
        // A child can start another one while it ends. So the process ends only when a search
        // finds no more children.
        let is_done = IS_DONE.load(Ordering::SeqCst);
        if end_children() == 0 && is_done {
            break;
        }
        thread::sleep(Duration::from_millis(10));
    }
    if IS_EXPECTED.load(Ordering::SeqCst) {
        std::process::exit(0);
    }
    let _ = emulate_default_handler(signal);
}

/// Makes processes children of this one when their own parent ends, so that they are found.
fn adopt_orphans() {
    #[cfg(target_os = "linux")]
    {
        let own = rustix::process::getpid();
        // Without it, only a process that is started at this very moment can be left behind.
        let _ = rustix::process::set_child_subreaper(Some(own));
    }
}

/// Asks all processes below this one to end, if they belong to its group. A process that has
/// left the group is meant to keep running. Returns the number of asked processes.
fn end_children() -> usize {
    let own = std::process::id();
    let mut running = processes::running();
    // Not `getpgrp`, which cannot return the 0 of a group outside of this PID namespace.
    let group = running.iter().find(|it| it.id == own).map(|it| it.group);
    running.retain(|process| Some(process.group) == group);
    let mut below = processes::trees(&running, &[own]);
    below.retain(|process| process.id != own);
    for process in &below {
        processes::send(process.id, Signal::TERM);
    }
    below.len()
}

/// Returns the signals that this process was started to ignore, as a bit mask. 0 where the
/// system does not say.
fn ignored_signals() -> u64 {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mut lines = status.lines();
    let mask = lines.find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok())
        .unwrap_or(0)
}

/// Remembers the settings of the terminal until it is dropped. A signal restores them.
#[derive(Debug)]
pub struct EchoGuard(());

impl EchoGuard {
    /// Call this before a program turns the echo of the terminal off.
    pub fn start() -> Self {
        if let Ok(mut kept) = TERMINAL.lock() {
            *kept = terminal_settings();
        }
        Self(())
    }
}

impl Drop for EchoGuard {
    fn drop(&mut self) {
        if let Ok(mut kept) = TERMINAL.lock() {
            *kept = None;
        }
    }
}

/// Detects that a child asks for a passphrase: it turns the echo of the terminal off.
pub(crate) struct PromptDetector {
    had_echo: bool,
}

impl PromptDetector {
    /// Call this before the child starts.
    pub(crate) fn start() -> Self {
        let modes = terminal_settings().map(|settings| settings.local_modes);
        Self {
            had_echo: modes.is_some_and(|modes| modes.contains(LocalModes::ECHO)),
        }
    }

    pub(crate) fn is_asking(&self) -> bool {
        let Some(Termios { local_modes, .. }) = terminal_settings() else {
            return false;
        };
        // A shell or an editor also turns the echo off, but it does not read whole lines.
        self.had_echo
            && !local_modes.contains(LocalModes::ECHO)
            && local_modes.contains(LocalModes::ICANON)
    }
}

/// Returns the settings of the controlling terminal. Returns `None` if there is none.
fn terminal_settings() -> Option<Termios> {
    tcgetattr(File::open("/dev/tty").ok()?).ok()
}

fn restore_terminal() {
    let kept = TERMINAL.lock().ok().and_then(|mut kept| kept.take());
    if let (Some(settings), Ok(tty)) = (kept, File::open("/dev/tty")) {
        // The process ends anyway.
        let _ = tcsetattr(tty, OptionalActions::Now, &settings);
    }
}
