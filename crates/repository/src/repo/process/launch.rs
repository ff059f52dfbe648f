//! Starts commands on proposed files, and follows them to their end. Checks and trials both start
//! in [`Launch::start`], and differ only in their [`Site`].

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{self, PipeWriter, Read as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, sync_channel};
use std::time::{Duration, Instant};

use git_quorum_core::id::Digest;
use sha2::{Digest as _, Sha256};

use super::runner;
use super::start_error::StartError;
use super::tether::Tether;
use crate::{confine, interrupt, quote};

/// How often a silent command is looked at.
const LOOK: Duration = Duration::from_millis(100);
/// How long processes that the command left behind may go on printing.
const GRACE: Duration = Duration::from_secs(2);
/// How many pieces of output wait to be taken.
const QUEUED: usize = 16;
/// How long a runner may take to show that it works.
const PROBE_TIME: Duration = Duration::from_secs(60);
/// How much of the output of a probe or of the user's own command is kept, in bytes.
const END_BYTES: usize = 1 << 16;
/// How much of the output of a broken runner an error quotes.
const QUOTED_CHARACTERS: usize = 400;

/// A command to run on the files of a commit.
#[derive(Debug, Clone)]
pub struct IsolatedCommand {
    /// The program and its arguments.
    pub command: Vec<OsString>,
    /// All environment variables that the command gets, except `HOME`, `TMPDIR` and those that keep
    /// Git away from repositories around the directory. `SSH_AUTH_SOCK` and `GIT_QUORUM_*` are
    /// never passed on.
    pub environment: Vec<(OsString, OsString)>,
    /// How long the command may run.
    pub time_limit: Duration,
    /// The directory in which a temporary directory for the files is made.
    pub scratch: PathBuf,
}

/// How a command ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    /// It ended with this status.
    Status(i32),
    /// A signal killed it.
    Killed,
    /// Its time ran out, so it was killed.
    TooLate,
}

/// How a command ended, and the digest of its output.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ran {
    /// How the command ended.
    pub ending: Ending,
    /// The SHA-256 of everything that the command printed.
    pub output: Digest,
}

/// Where a command runs.
pub(super) struct Site<'a> {
    /// The working directory.
    pub files: &'a Path,
    /// Variables that replace those of the request.
    pub variables: &'a [(&'a str, &'a OsStr)],
    /// Variables that only a runner gets. Those of the request replace them.
    pub for_runner: &'a [(OsString, OsString)],
    /// The directory that a runner may offer as a cache.
    pub cache: &'a Path,
    /// Whether a runner should pass a variable of the request on to its container.
    pub is_passed_on: fn(&OsStr) -> bool,
}

/// The other streams of a command. By default it has no input, and its errors go with its output.
#[derive(Default)]
pub(super) struct Streams {
    pub input: Option<File>,
    pub errors: Option<PipeWriter>,
}

/// One run of a request.
pub(super) struct Launch<'a> {
    pub request: &'a IsolatedCommand,
    pub site: Site<'a>,
    /// The time of the command runs out when this is set.
    pub stop: &'a AtomicBool,
}

impl Launch<'_> {
    /// Runs the command. `output` receives what it prints.
    ///
    /// # Errors
    /// If the command cannot be started, by this process or by its runner.
    pub(crate) fn run(&self, output: &mut dyn FnMut(&[u8])) -> Result<Ran, StartError> {
        let words = &self.request.command;
        let limit = self.request.time_limit;
        let Some((prefix, command)) = runner::split(words) else {
            return self.start(words, limit, Streams::default(), output);
        };
        let program = command.first().cloned().unwrap_or_default();
        // The first start of a container can take long, because it may download an image.
        self.prove_runner(prefix, &program, limit)?;
        let ran = self.start(words, limit, Streams::default(), output)?;
        if ran.ending != Ending::Status(0) && !self.stop.load(Ordering::Relaxed) {
            self.blame_runner(prefix, &program, ran.ending)?;
        }
        Ok(ran)
    }

    /// Starts a program with its arguments, and waits for its end.
    pub(crate) fn start(
        &self,
        words: &[OsString],
        limit: Duration,
        streams: Streams,
        output: &mut dyn FnMut(&[u8]),
    ) -> Result<Ran, StartError> {
        let site = &self.site;
        let program = words.first().cloned().unwrap_or_default();
        let mut variables = self.request.environment.clone();
        variables.retain(|(name, _)| !leads_to_key(name));
        let words = &defer_loader_paths(words, &mut variables);
        let mut command = Command::new(&program);
        command
            .args(words.iter().skip(1))
            .current_dir(site.files)
            .env_clear();
        let has_runner = runner::split(words).is_some();
        if has_runner {
            command.envs(site.for_runner.iter().cloned());
        }
        command
            .envs(variables.iter().cloned())
            .envs(site.variables.iter().copied())
            .env("PWD", site.files);
        if has_runner {
            let names = variables.iter().map(|(name, _)| name);
            let options = runner::env_options(names.filter(|name| (site.is_passed_on)(name)));
            command
                .env("QUORUM_ENV", options)
                .env("QUORUM_CACHE", site.cache);
        }
        run_to_end(command, streams, limit, self.stop, output)
            .map_err(|source| StartError::new(&program, site.files, source))
    }

    /// Fails unless the runner runs a command among the files, and passes on its failure. A runner such
    /// as `true`, or one that mounts another directory, would otherwise pass every test.
    fn prove_runner(
        &self,
        prefix: &[OsString],
        program: &OsStr,
        limit: Duration,
    ) -> Result<(), StartError> {
        let files = self.site.files;
        let marker = tempfile::Builder::new()
            .prefix(".probe-")
            .tempfile_in(files)
            .map_err(|source| StartError::new(program, files, source))?;
        let name = marker.path().file_name().unwrap_or_default().display();
        // A runner that only prints its arguments does not print the products.
        let script = format!("echo ran-$((6 * 7)); test -e {name} && echo here-$((6 * 7)); exit 3");
        let probe = self.probe(prefix, &script, program, limit)?;
        let has_run = probe.printed.contains("ran-42");
        match probe.ending {
            Ending::Status(1..) if probe.printed.contains("here-42") => Ok(()),
            Ending::Status(0) if has_run => {
                Err(probe.error(program, "hides the failure of a command"))
            }
            Ending::Status(_) if has_run => {
                Err(probe.error(program, "does not run a command among the proposed files"))
            }
            Ending::Status(0) => Err(probe.error(program, "does not run its arguments")),
            _ => Err(probe.error(program, "does not work")),
        }
    }

    /// Fails if the runner is the cause of a bad ending. The status alone does not show that, so the
    /// runner gets a command that must pass.
    fn blame_runner(
        &self,
        prefix: &[OsString],
        program: &OsStr,
        ending: Ending,
    ) -> Result<(), StartError> {
        // Shells and container engines end so if they cannot execute or find the program.
        let (script, fault) = match ending {
            Ending::Status(126 | 127) => (
                r#"test -x "$(command -v "$0")""#,
                "finds no such program, or does not work",
            ),
            _ => (":", "does not work"),
        };
        let limit = PROBE_TIME.min(self.request.time_limit);
        let probe = self.probe(prefix, script, program, limit)?;
        if probe.ending != Ending::Status(0) {
            return Err(probe.error(program, fault));
        }
        if ending == Ending::Status(runner::OWN_ERROR) {
            let fault = "ended with status 125, which means an error of the runner";
            return Err(probe.error(program, fault));
        }
        Ok(())
    }

    /// Gives the runner a line of the shell, in which `$0` is the program.
    fn probe(
        &self,
        prefix: &[OsString],
        script: &str,
        program: &OsStr,
        limit: Duration,
    ) -> Result<Probe, StartError> {
        let words = ["/bin/sh".into(), "-c".into(), script.into(), program.into()];
        let mut printed = Vec::new();
        let ran = self.start(
            &[prefix, &words].concat(),
            limit,
            Streams::default(),
            &mut |piece| keep_end(&mut printed, piece),
        )?;
        Ok(Probe {
            ending: ran.ending,
            printed: String::from_utf8_lossy(&printed).trim().to_owned(),
        })
    }
}

impl IsolatedCommand {
    /// Runs the user's own command in `directory`, with all variables of the request, also those that
    /// lead to keys. It ends with this process. Returns how it ended, and the end of its output.
    ///
    /// # Errors
    /// If the command cannot be started.
    pub fn run_as_user(&self, directory: &Path) -> Result<(Ending, Vec<u8>), StartError> {
        let program = self.command.first().cloned().unwrap_or_default();
        let mut command = Command::new(&program);
        command
            .args(self.command.iter().skip(1))
            .current_dir(directory)
            .env_clear()
            .envs(self.environment.iter().cloned())
            .env("PWD", directory);
        let mut printed = Vec::new();
        let never = AtomicBool::new(false);
        let ran = run_to_end(
            command,
            Streams::default(),
            self.time_limit,
            &never,
            &mut |piece| {
                keep_end(&mut printed, piece);
            },
        );
        let ran = ran.map_err(|source| StartError::new(&program, directory, source))?;
        Ok((ran.ending, printed))
    }
}

fn keep_end(printed: &mut Vec<u8>, piece: &[u8]) {
    printed.extend_from_slice(piece);
    printed.drain(..printed.len().saturating_sub(END_BYTES));
}

/// What a runner did with a command of ours.
struct Probe {
    ending: Ending,
    /// The end of its output.
    printed: String,
}

impl Probe {
    fn error(&self, program: &OsStr, fault: &str) -> StartError {
        let mut why = format!("{} {fault}", runner::RUNNER);
        if !self.printed.is_empty() {
            let start = String::from_iter(self.printed.chars().take(QUOTED_CHARACTERS));
            why.push_str(&format!(" ({})", quote::line(&start)));
        }
        StartError::of_runner(program, why)
    }
}

/// Moves the variables with a relative path for the dynamic loader into the words, after those of a
/// runner or the confinement. These start among the proposed files, and would load a library from there.
fn defer_loader_paths(
    words: &[OsString],
    variables: &mut Vec<(OsString, OsString)>,
) -> Vec<OsString> {
    let Some((prefix, command)) = runner::split(words).or(confine::split(words)) else {
        return words.to_vec();
    };
    let mut deferred = prefix.to_vec();
    for (name, value) in variables.extract_if(.., |it| is_relative_for_loader(it)) {
        deferred.extend(["/usr/bin/env".into(), [name, value].join(OsStr::new("="))]);
    }
    [&deferred, command].concat()
}

/// An empty entry, as in `/opt/lib:`, stands for the working directory.
fn is_relative_for_loader((name, value): &(OsString, OsString)) -> bool {
    let mut entries = value.as_encoded_bytes().split(|it| b":; ".contains(it));
    matches!(
        name.to_str(),
        Some("LD_LIBRARY_PATH" | "LD_PRELOAD" | "LD_AUDIT")
    ) && entries.any(|it| !it.starts_with(b"/"))
}

fn leads_to_key(name: &OsStr) -> bool {
    name == "SSH_AUTH_SOCK" || name.as_encoded_bytes().starts_with(b"GIT_QUORUM_")
}

/// Runs a command. `output` receives what it prints. When the command ends or its time runs out, the
/// processes that it started are killed.
fn run_to_end(
    mut command: Command,
    streams: Streams,
    limit: Duration,
    stop: &AtomicBool,
    output: &mut dyn FnMut(&[u8]),
) -> io::Result<Ran> {
    let (mut reader, writer) = io::pipe()?;
    command
        .stdin(streams.input.map_or_else(Stdio::null, Stdio::from))
        .stdout(writer.try_clone()?)
        .stderr(streams.errors.unwrap_or(writer));
    // A test of Ctrl-C would fail with an ignored SIGINT, and its failure would be signed.
    interrupt::give_children_default_signals();
    let start = Instant::now();
    let (mut child, mut tether) = Tether::spawn(&mut command)?;
    // The command holds the other end of the pipe. It must be the only one to do so.
    drop(command);
    let (sender, pieces) = sync_channel(QUEUED);
    std::thread::spawn(move || {
        let mut piece = vec![0; 1 << 16];
        while let Ok(count @ 1..) = reader.read(&mut piece) {
            let read = piece.get(..count).unwrap_or_default().to_vec();
            if sender.send(read).is_err() {
                break;
            }
        }
    });
    let mut hash = Sha256::new();
    let mut take = |piece: &[u8]| {
        hash.update(piece);
        output(piece);
    };
    let status = follow(
        &mut child,
        &pieces,
        || start.elapsed() >= limit || stop.load(Ordering::Relaxed),
        &mut take,
    )?;
    if status.is_none() {
        // Elsewhere the tether finds no process that has left the group.
        if !cfg!(target_os = "linux") {
            interrupt::end_tree(child.id());
        }
        tether.cut()?;
        child.wait()?;
    }
    // What is still in the pipe belongs to the output.
    let last = Instant::now() + GRACE;
    while let Ok(piece) = pieces.recv_timeout(last.saturating_duration_since(Instant::now())) {
        take(&piece);
        if Instant::now() >= last {
            break;
        }
    }
    tether.cut()?;
    // Enough for the queue and the pipe. A process that has escaped can print for ever.
    for piece in pieces.try_iter().take(2 * QUEUED) {
        take(&piece);
    }
    Ok(Ran {
        ending: match status {
            Some(status) => status.code().map_or(Ending::Killed, Ending::Status),
            None => Ending::TooLate,
        },
        output: Digest::new(hash.finalize().into()),
    })
}

/// Takes output until the command ends. Returns `None` if its time ran out.
fn follow(
    child: &mut Child,
    pieces: &Receiver<Vec<u8>>,
    is_over: impl Fn() -> bool,
    take: &mut dyn FnMut(&[u8]),
) -> io::Result<Option<ExitStatus>> {
    loop {
        match pieces.recv_timeout(LOOK) {
            Ok(piece) => take(&piece),
            Err(RecvTimeoutError::Timeout) => {}
            // It closed its output, but may still run.
            Err(RecvTimeoutError::Disconnected) => std::thread::sleep(LOOK / 10),
        }
        interrupt::check()?;
        if let Some(status) = child.try_wait()? {
            return Ok(Some(status));
        }
        if is_over() {
            return Ok(None);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: &str, limit: Duration) -> (Ending, Vec<u8>, Digest) {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", script]);
        let mut printed = Vec::new();
        let ran = run_to_end(
            command,
            Streams::default(),
            limit,
            &AtomicBool::new(false),
            &mut |piece| printed.extend_from_slice(piece),
        );
        let Ran { ending, output } = ran.unwrap();
        (ending, printed, output)
    }

    #[test]
    fn the_output_is_hashed_as_it_was_printed() {
        let (ending, printed, digest) = shell("echo out; echo err >&2; exit 3", GRACE);
        assert_eq!(
            (ending, printed.as_slice()),
            (Ending::Status(3), &b"out\nerr\n"[..])
        );
        assert_eq!(digest, Digest::of(&printed));
    }

    #[test]
    fn a_command_that_takes_too_long_ends_with_all_that_it_started() {
        let start = Instant::now();
        let (ending, printed, _) =
            shell("sleep 60 & echo $!; sleep 60", Duration::from_millis(300));
        assert_eq!(ending, Ending::TooLate);
        assert!(start.elapsed() < Duration::from_secs(10));
        let left: u32 = String::from_utf8(printed).unwrap().trim().parse().unwrap();
        let is_alive = || interrupt::running().iter().any(|it| it.id == left);
        let end = Instant::now() + GRACE;
        while is_alive() && Instant::now() < end {
            std::thread::sleep(LOOK);
        }
        assert!(!is_alive(), "the background process was killed too");
    }
}
