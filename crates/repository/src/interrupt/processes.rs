//! Lists the running processes, measures their work, and ends a process with its descendants.
//!
//! Reads `/proc` where it exists, and runs `ps` elsewhere.

use std::fs;
use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use super::usage::Usage;

/// How long processes may take to remove their lock files before they are killed.
const GRACE: Duration = Duration::from_millis(500);

/// The unit of processor time in `/proc`, in milliseconds.
const TICK_MILLIS: u64 = 10;

/// A running process.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Process {
    pub id: u32,
    pub parent: u32,
    pub group: u32,
    processor_time: Duration,
    pub name: String,
}

/// Returns the running processes, without zombies.
pub(crate) fn running() -> Vec<Process> {
    if let Ok(directory) = fs::read_dir("/proc")
        && fs::exists("/proc/self/stat").unwrap_or(false)
    {
        let names = directory.flatten().map(|entry| entry.file_name());
        return names
            .filter_map(|name| read_proc(name.to_str()?.parse().ok()?))
            .collect();
    }
    let mut ps = Command::new("ps");
    ps.arg("-A");
    for column in ["pid=", "ppid=", "pgid=", "state=", "time=", "comm="] {
        ps.args(["-o", column]);
    }
    // Without `/proc` and `ps`, no process can be found.
    listed_by(&mut ps).unwrap_or_default()
}

/// Returns the processes that `ps` lists, without `ps` itself.
fn listed_by(ps: &mut Command) -> io::Result<Vec<Process>> {
    ps.stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null());
    // In a group of its own, neither Ctrl-C nor the thread that ends children cuts the list short.
    let child = ps.process_group(0).spawn()?;
    let id = child.id();
    let listed = child.wait_with_output()?;
    let text = String::from_utf8_lossy(&listed.stdout);
    let processes = text.lines().filter_map(parse_ps_line);
    Ok(processes.filter(|process| process.id != id).collect())
}

/// Reads a process from `/proc`. Returns `None` if the process has ended.
fn read_proc(id: u32) -> Option<Process> {
    let bytes = fs::read(format!("/proc/{id}/stat")).ok()?;
    let stat = String::from_utf8_lossy(&bytes);
    // The name of the program can contain anything, also parentheses.
    let (name, rest) = stat.split_once('(')?.1.rsplit_once(')')?;
    let fields: Vec<_> = rest.split_whitespace().collect();
    let [state, parent, group, ..] = fields[..] else {
        return None;
    };
    if state == "Z" {
        return None;
    }
    // User and system time of the process, and of its children that have ended.
    let times = fields.get(11..15)?.iter();
    let ticks: u64 = times.filter_map(|time| time.parse::<u64>().ok()).sum();
    Some(Process {
        id,
        parent: parent.parse().ok()?,
        group: group.parse().ok()?,
        processor_time: Duration::from_millis(ticks * TICK_MILLIS),
        name: name.to_owned(),
    })
}

/// Parses a line of `ps`. Returns `None` for a zombie, and for a malformed line.
fn parse_ps_line(line: &str) -> Option<Process> {
    let fields: Vec<_> = line.split_whitespace().collect();
    let [id, parent, group, state, time, ref name @ ..] = fields[..] else {
        return None;
    };
    if state.starts_with('Z') {
        return None;
    }
    // The form is `[hours:]minutes:seconds`, and the seconds can have a fraction.
    let parts = time.split(':').map(|part| part.parse().unwrap_or(0.0));
    let seconds = parts.fold(0.0, |sum, part: f64| sum * 60.0 + part);
    Some(Process {
        id: id.parse().ok()?,
        parent: parent.parse().ok()?,
        group: group.parse().ok()?,
        processor_time: Duration::try_from_secs_f64(seconds).unwrap_or_default(),
        name: name.join(" "),
    })
}

/// Returns those of the `roots` that are among the processes, and all their descendants.
pub(super) fn trees<'a>(processes: &'a [Process], roots: &[u32]) -> Vec<&'a Process> {
    let (mut found, others): (Vec<_>, Vec<_>) = processes
        .iter()
        .partition(|process| roots.contains(&process.id));
    let mut next = 0;
    while let Some(parent) = found.get(next).map(|process| process.id) {
        found.extend(others.iter().filter(|process| process.parent == parent));
        next += 1;
    }
    found
}

fn running_trees(roots: &[u32]) -> Vec<u32> {
    let processes = running();
    let found = trees(&processes, roots);
    found.iter().map(|process| process.id).collect()
}

/// Sends a signal to a process, unless the process has ended.
pub(super) fn send(id: u32, signal: Signal) {
    if let Some(id) = i32::try_from(id).ok().and_then(Pid::from_raw) {
        let _ = kill_process(id, signal);
    }
}

/// Ends a process and its descendants: by SIGTERM, and by SIGKILL half a second later.
///
/// A daemon, such as a shared connection of ssh, is no descendant and keeps running.
pub(crate) fn end_tree(root: u32) {
    let mut left = freeze(&[root]);
    for signal in [Signal::TERM, Signal::CONT] {
        left.iter().for_each(|id| send(*id, signal));
    }
    let start = Instant::now();
    while !left.is_empty() && start.elapsed() < GRACE {
        thread::sleep(Duration::from_millis(10));
        left = running_trees(&left);
    }
    for id in freeze(&left) {
        send(id, Signal::KILL);
    }
}

/// Stops processes and their descendants, and returns them all.
///
/// Why: a child that starts just before its parent ends could not be found any more.
fn freeze(roots: &[u32]) -> Vec<u32> {
    let start = Instant::now();
    let mut stopped = Vec::new();
    loop {
        let found = running_trees(roots);
        if found.iter().all(|id| stopped.contains(id)) || start.elapsed() > GRACE {
            stopped.extend(found);
            stopped.sort_unstable();
            stopped.dedup();
            return stopped;
        }
        found.iter().for_each(|id| send(*id, Signal::STOP));
        stopped.extend(found);
    }
}

/// Returns the work that a process and its descendants have done so far.
pub(crate) fn tree_usage(root: u32) -> Usage {
    let mut usage = Usage::default();
    for process in trees(&running(), &[root]) {
        // Git's helper for HTTP polls its connection, so it uses the processor while it waits.
        if !process.name.contains("git-remote-") {
            usage.processor_time += process.processor_time;
        }
        if let Some(bytes) = transferred_bytes(process.id) {
            usage.bytes = Some(bytes.saturating_add(usage.bytes.unwrap_or(0)));
        }
    }
    usage
}

/// Returns how many bytes a process has read and written. `None` if the system does not report it.
fn transferred_bytes(id: u32) -> Option<u64> {
    let counters = fs::read_to_string(format!("/proc/{id}/io")).ok()?;
    let counter = |name: &str| {
        let value = counters.lines().find_map(|line| line.strip_prefix(name))?;
        value.trim().parse::<u64>().ok()
    };
    Some(counter("rchar:")?.saturating_add(counter("wchar:")?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_of_ps_is_parsed_and_a_zombie_is_left_out() {
        let expected = Process {
            id: 12,
            parent: 1,
            group: 7,
            processor_time: Duration::from_millis(62_250),
            name: "/my tools/git".to_owned(),
        };
        let line = "  12  1  7 S+  1:02.25 /my tools/git";
        assert_eq!(parse_ps_line(line), Some(expected));
        assert_eq!(parse_ps_line("12 1 7 Z+ 0:00.00 git"), None);
    }

    #[test]
    fn the_list_leaves_out_the_ps_that_made_it() {
        let script = "echo $$ $PPID 7 R 0:00 ps; echo 1 0 1 S 0:00 init";
        let listed = listed_by(Command::new("/bin/sh").args(["-c", script])).unwrap();
        assert_eq!(Vec::from_iter(listed.iter().map(|it| it.id)), [1]);
    }
}
