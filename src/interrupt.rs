//! Ends the process when a signal asks for it, and leaves nothing behind: no child processes, no
//! temporary files, and a terminal that shows what is typed.
//!
//! A separate thread waits for SIGINT, SIGTERM and SIGHUP. It ends the child processes, so that
//! code that waits for them continues and removes its files. Then the signal ends the process, as
//! it would without this module. If the command expects a signal, the process ends successfully
//! instead. Knows nothing of what is interrupted.

#[cfg(unix)]
pub use unix::{EchoGuard, check, end_if_asked, expect_end, handle_signals};

#[cfg(unix)]
mod unix {
    use std::fs::{self, File};
    use std::io;
    use std::process::Command;
    use std::sync::Mutex;
    use std::sync::atomic::{AtomicBool, AtomicI32, Ordering};
    use std::thread;
    use std::time::{Duration, Instant};

    use rustix::process::{Pid, Signal, getpgrp, kill_process};
    use rustix::termios::{OptionalActions, Termios, tcgetattr, tcsetattr};
    use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
    use signal_hook::iterator::Signals;
    use signal_hook::low_level::emulate_default_handler;

    /// How long the process may take to remove its files after its children have ended.
    const GRACE: Duration = Duration::from_millis(300);

    /// The signal that asked the process to end. 0 if none did.
    static ASKED: AtomicI32 = AtomicI32::new(0);

    /// Whether the command has nothing left to remove.
    static IS_DONE: AtomicBool = AtomicBool::new(false);

    /// Whether a signal is the usual way to end this command.
    static IS_EXPECTED: AtomicBool = AtomicBool::new(false);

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
            if let Some(signal) = signals.forever().next() {
                end(signal);
            }
        });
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

    /// Returns whether a mask of signals contains `signal`. The lowest bit is signal 1.
    fn is_in_mask(signal: i32, mask: u64) -> bool {
        mask & (1 << (signal - 1)) != 0
    }

    fn end(signal: i32) {
        ASKED.store(signal, Ordering::SeqCst);
        restore_terminal();
        adopt_orphans();
        let start = Instant::now();
        while start.elapsed() < GRACE {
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
        let group = getpgrp().as_raw_nonzero().get().unsigned_abs();
        let running: Vec<_> = processes()
            .into_iter()
            .filter(|process| process.group == group)
            .collect();
        let mut family = vec![own];
        let mut next = 0;
        while let Some(parent) = family.get(next).copied() {
            let children = running.iter().filter(|process| process.parent == parent);
            family.extend(children.map(|process| process.id));
            next += 1;
        }
        for id in family.iter().skip(1) {
            let id = i32::try_from(*id).ok().and_then(Pid::from_raw);
            if let Some(id) = id {
                // An error means that the process has ended already.
                let _ = kill_process(id, Signal::TERM);
            }
        }
        family.len() - 1
    }

    /// A running process.
    struct Process {
        id: u32,
        parent: u32,
        group: u32,
    }

    /// Returns the running processes, from `/proc` where it exists, else from `ps`.
    fn processes() -> Vec<Process> {
        if let Ok(folder) = fs::read_dir("/proc")
            && fs::exists("/proc/self/stat").unwrap_or(false)
        {
            let names = folder.flatten().map(|entry| entry.file_name());
            return names
                .filter_map(|name| running_process(name.to_str()?))
                .collect();
        }
        let mut ps = Command::new("ps");
        let Ok(listed) = ps.args(["-A", "-o", "pid=,ppid=,pgid="]).output() else {
            return Vec::new();
        };
        let text = String::from_utf8_lossy(&listed.stdout);
        text.lines().filter_map(parse_ps_line).collect()
    }

    /// Reads a process from `/proc`. Returns `None` if the process has ended.
    fn running_process(id: &str) -> Option<Process> {
        let stat = fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
        // The name of the program can contain anything, also parentheses.
        let (_, rest) = stat.rsplit_once(')')?;
        let mut fields = rest.split_whitespace();
        let is_zombie = fields.next()? == "Z";
        if is_zombie {
            return None;
        }
        parse(id, fields.next()?, fields.next()?)
    }

    fn parse_ps_line(line: &str) -> Option<Process> {
        let mut fields = line.split_whitespace();
        parse(fields.next()?, fields.next()?, fields.next()?)
    }

    fn parse(id: &str, parent: &str, group: &str) -> Option<Process> {
        Some(Process {
            id: id.parse().ok()?,
            parent: parent.parse().ok()?,
            group: group.parse().ok()?,
        })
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
            let settings = File::open("/dev/tty").and_then(|tty| Ok(tcgetattr(tty)?));
            if let Ok(mut kept) = TERMINAL.lock() {
                *kept = settings.ok();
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

    fn restore_terminal() {
        let kept = TERMINAL.lock().ok().and_then(|mut kept| kept.take());
        if let (Some(settings), Ok(tty)) = (kept, File::open("/dev/tty")) {
            // The process ends anyway.
            let _ = tcsetattr(tty, OptionalActions::Now, &settings);
        }
    }
}

/// Without signals there is nothing to handle.
#[cfg(not(unix))]
mod other {
    /// Does nothing.
    pub fn handle_signals() {}

    /// Succeeds.
    pub fn check() -> std::io::Result<()> {
        Ok(())
    }

    /// Does nothing.
    pub fn end_if_asked() {}

    /// Does nothing.
    pub fn expect_end() -> bool {
        false
    }

    /// Does nothing.
    #[derive(Debug)]
    pub struct EchoGuard(());

    impl EchoGuard {
        /// Does nothing.
        pub fn start() -> Self {
            Self(())
        }
    }
}

#[cfg(not(unix))]
pub use other::{EchoGuard, check, end_if_asked, expect_end, handle_signals};
