//! The stage of the demonstration: a temporary directory with a server, clones and keys. Its
//! environment hides the user's settings, keys and agents. Does not know the story.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use git_quorum_team::Code;

use super::cue::{Cue, Tool};
use crate::cli::{Failure, clean};

/// The name of the server's repository in the directory.
pub(crate) const SERVER: &str = "server.git";

/// The only variables of the caller's environment that are passed on. Programs need them to run.
const INHERITED_VARIABLES: &[&str] = &[
    "PATH",
    "LD_LIBRARY_PATH",
    // The formats of new repositories. The story is the same in all of them.
    "GIT_DEFAULT_HASH",
    "GIT_DEFAULT_REF_FORMAT",
];

/// The settings of every Git command on the stage.
const SETTINGS: &str = "[init]\n\tdefaultBranch = main\n[advice]\n\tdetachedHead = false\n[gc]\n\tauto = 0\n\
                        [maintenance]\n\tauto = false\n";

/// The directory, and the program that runs in it.
pub(crate) struct Stage {
    pub directory: PathBuf,
    pub program: PathBuf,
}

/// The result of a command.
pub(crate) struct Ran {
    /// The exit status, or -1 if a signal ended the command.
    pub exit: i32,
    /// The standard output.
    pub stdout: Vec<u8>,
    /// Both outputs, without control characters.
    pub text: String,
}

impl Stage {
    /// Returns an empty stage in this directory.
    pub(crate) fn set(directory: PathBuf) -> Result<Stage, Failure> {
        let program = std::env::current_exe()
            .and_then(|path| path.canonicalize())
            .map_err(|e| failed(format!("where this program lies is unknown: {e}")))?;
        let written = std::fs::write(directory.join("gitconfig"), SETTINGS)
            // The directory may be in a working tree of the user, and it gets private keys.
            .and_then(|()| std::fs::write(directory.join(".gitignore"), "*\n"))
            .and_then(|()| std::fs::create_dir(directory.join("home")))
            .and_then(|()| std::fs::create_dir(directory.join("state")));
        written.map_err(|e| failed(format!("cannot write in {}: {e}", directory.display())))?;
        Ok(Stage { directory, program })
    }

    /// Returns the directory of an agent's sign state.
    pub(crate) fn state(&self, agent: &str) -> PathBuf {
        self.directory.join("state").join(agent)
    }

    /// Runs a command as an agent would, in its clone.
    pub(crate) fn run(&self, cue: &Cue) -> Result<Ran, Failure> {
        let mut command = match cue.tool {
            Tool::Git => Command::new("git"),
            Tool::Quorum => Command::new(&self.program),
        };
        command
            .args(&cue.args)
            .current_dir(self.directory.join(place(cue.who)));
        self.isolate(&mut command, cue.who);
        let cannot = |e: std::io::Error| failed(format!("`{}` could not be run: {e}", cue.line()));
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command.spawn().map_err(cannot)?;
        if let Some(mut stdin) = child.stdin.take() {
            stdin.write_all(&cue.input).map_err(cannot)?;
        }
        let output = child.wait_with_output().map_err(cannot)?;
        let outputs = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
        let text = clean(&outputs.join("\n"));
        Ok(Ran {
            exit: output.status.code().unwrap_or(-1),
            stdout: output.stdout,
            text,
        })
    }

    fn isolate(&self, command: &mut Command, who: &str) {
        command.env_clear();
        command.envs(
            INHERITED_VARIABLES
                .iter()
                .filter_map(|name| std::env::var_os(name).map(|value| (name, value))),
        );
        // The caller's own directory for temporary files may be unusable.
        if let Some(parent) = self.directory.parent() {
            command.env("TMPDIR", parent);
        }
        command
            .env("HOME", self.directory.join("home"))
            .env("XDG_CONFIG_HOME", self.directory.join("home"))
            .env("GIT_CONFIG_GLOBAL", self.directory.join("gitconfig"))
            .env("GIT_CONFIG_NOSYSTEM", "1")
            .env("GIT_TERMINAL_PROMPT", "0")
            .env("GIT_QUORUM_STATE", self.state(who))
            .env("LC_ALL", "C");
        if place(who) == SERVER {
            // Git 3.0 opens a bare repository only by its name.
            command.env("GIT_DIR", ".");
        }
    }

    /// Returns an output as it is shown: with paths relative to the directory, and with the first 12
    /// digits of ids.
    pub(crate) fn tidy(&self, text: &str) -> String {
        let directory = format!("{}{}", self.directory.display(), std::path::MAIN_SEPARATOR);
        let chars: Vec<_> = text.replace(&directory, "").chars().collect();
        let mut tidy = String::new();
        for run in chars.chunk_by(|a, b| a.is_ascii_hexdigit() && b.is_ascii_hexdigit()) {
            // The shortest full id, a SHA-1, has 40 digits.
            let shown = if run.len() >= 40 { 12 } else { run.len() };
            tidy.extend(run.iter().take(shown));
        }
        tidy.trim().to_owned()
    }
}

/// Returns the directory in which an agent works.
fn place(who: &str) -> &str {
    match who {
        "server" => SERVER,
        "" => ".",
        agent => agent,
    }
}

/// A failure of the demonstration.
pub(crate) fn failed(what: impl Into<String>) -> Failure {
    Failure::of_code(Code::DemoFailed, what)
        .hint("run it again with --keep to look into its directory")
}
