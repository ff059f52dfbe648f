//! Finds Git's processes in `/proc`, and says what they do and for how long they have run.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::interrupt::running;

/// Git's own options whose value is the next argument.
const OPTIONS_WITH_VALUE: [&str; 8] = [
    "-C",
    "-c",
    "--attr-source",
    "--config-env",
    "--git-dir",
    "--namespace",
    "--super-prefix",
    "--work-tree",
];

/// A process of Git itself. A `git quorum` is none: it holds no lock, but may wait for days.
pub struct GitProcess {
    pub id: u32,
    /// How long it has run. `Duration::MAX` if that is not known.
    pub age: Duration,
}

/// Returns the processes that work below one of these directories, without those that have started
/// this one. Returns `None` if the system does not show processes as files.
///
/// Git goes to the git directory when it receives a push. Processes of other users are not seen, and
/// whoever examines a server does it as the user that receives pushes.
pub fn git_processes_in(tops: &[PathBuf]) -> Option<Vec<GitProcess>> {
    if !Path::new("/proc/self/cwd").exists() {
        return None;
    }
    // No process works in a directory that is gone.
    let tops = Vec::from_iter(tops.iter().filter_map(|it| it.canonicalize().ok()));
    let mut others = running();
    let mut own = std::process::id();
    while let Some(index) = others.iter().position(|it| it.id == own) {
        own = others.remove(index).parent;
    }
    let mut found = Vec::new();
    for process in others {
        let id = process.id;
        // A process that cannot be read has ended, or belongs to another user.
        if process.name.starts_with("git")
            && let Some(arguments) = arguments_of(id)
            && subcommand(&arguments).is_some_and(|it| !it.starts_with("quorum"))
            && let Ok(directory) = fs::read_link(format!("/proc/{id}/cwd"))
            && tops.iter().any(|top| directory.starts_with(top))
        {
            let age = age_of(id).unwrap_or(Duration::MAX);
            found.push(GitProcess { id, age });
        }
    }
    Some(found)
}

/// Returns the arguments of a process, beginning with its program. `None` if it has ended.
pub(super) fn arguments_of(process: u32) -> Option<Vec<String>> {
    let bytes = fs::read(format!("/proc/{process}/cmdline")).ok()?;
    let text = String::from_utf8_lossy(&bytes);
    Some(Vec::from_iter(text.split('\0').map(str::to_owned)))
}

/// Finds the command in `git [OPTIONS] COMMAND` or in `git-COMMAND`.
pub(super) fn subcommand(arguments: &[String]) -> Option<&str> {
    let mut words = arguments.iter().map(String::as_str);
    let program = words.next()?.rsplit('/').next()?;
    if program != "git" {
        return program.strip_prefix("git-");
    }
    while let Some(word) = words.next() {
        if OPTIONS_WITH_VALUE.contains(&word) {
            words.next();
        } else if !word.starts_with('-') {
            return Some(word);
        }
    }
    None
}

fn age_of(process: u32) -> Option<Duration> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    // The 22nd field is the start, in hundredths of a second since the boot. The name is the 2nd.
    let start = stat.rsplit_once(')')?.1.split_whitespace().nth(19)?;
    let started = Duration::from_millis(start.parse::<u64>().ok()?.checked_mul(10)?);
    let uptime = fs::read_to_string("/proc/uptime").ok()?;
    let seconds = uptime.split_whitespace().next()?.parse::<f64>().ok()?;
    // The extra second covers the rounding of both. A container may count from its own start.
    Duration::try_from_secs_f64(seconds + 1.0)
        .ok()?
        .checked_sub(started)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_subcommand_says_what_a_process_does() {
        for (line, expected) in [
            ("/usr/lib/git-core/git fetch --update-head-ok", "fetch"),
            ("git -C fetch -c a=b --no-pager log fetch", "log"),
            ("git --git-dir=x --work-tree fetch quorum next", "quorum"),
            ("git quorum propose --wait -m fetch", "quorum"),
            ("/bin/git-quorum watch", "quorum"),
            ("git-receive-pack .", "receive-pack"),
            ("gitea web", ""),
        ] {
            let arguments = Vec::from_iter(line.split(' ').map(str::to_owned));
            assert_eq!(subcommand(&arguments).unwrap_or(""), expected, "{line}");
        }
    }
}
