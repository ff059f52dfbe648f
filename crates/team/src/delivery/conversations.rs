//! Finds, tells and starts the conversations of real agent programs.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{Ending, IsolatedCommand, Repo, StartError};
use git_quorum_repository::{failpoint, quote};

use super::mailbox::{Mailbox, mark_reachable};
use super::resume::{ResumeCommand, command_for, obstacle_in};
use super::rules::{Agents, Tracked};
use crate::agent_program::{AGENT_PROGRAMS, Channel};
use crate::changes::workspace::deliveries::{Absence, Deliveries};
use crate::excerpt::{REASON, start_of};
use crate::host::{Host, Words};
use crate::session::wait_mark::last_seen_waiting;
use crate::session::watch_mark::is_locked;
use crate::{Code, Context, Error, Result, Session};

/// How long a command of an agent program may take to list conversations, or to queue a message.
const COMMAND_TIME: Duration = Duration::from_secs(30);

/// How many bytes such a command may print.
const OUTPUT_BYTES: usize = 1 << 20;

/// How long a started agent may run.
const AGENT_TIME: Duration = Duration::from_hours(2);

/// How long it takes until a program is asked again whether a conversation is still open.
const ASK_AGAIN: Duration = Duration::from_secs(20);

/// For how many seconds after its end a wait may still be recording what it has shown.
const AFTER_WAIT: u64 = 2;

/// The variables that would let a started agent sign as another member, or work in another tree.
const NOT_FOR_AGENTS: [&str; 6] = [
    "GIT_DIR",
    "GIT_WORK_TREE",
    "GIT_QUORUM_KEY",
    "GIT_QUORUM_MEMBER",
    "GIT_QUORUM_PASSPHRASE",
    "GIT_QUORUM_PASSPHRASE_FILE",
];

pub(super) struct Conversations {
    pub repo: Repo,
    pub context: Context,
    pub host: Host,
    commands: Vec<ResumeCommand>,
    /// The started agents. Each thread returns how its command has failed.
    running: BTreeMap<EntryId, JoinHandle<Option<String>>>,
    /// When a program last had the conversation of a change, or did not answer.
    seen_open: BTreeMap<EntryId, Instant>,
    /// What the watcher has yet to print.
    pub news: Vec<String>,
}

impl Conversations {
    pub(super) fn new(
        repo: Repo,
        context: Context,
        mut host: Host,
        commands: Vec<ResumeCommand>,
    ) -> Self {
        let of_programs = AGENT_PROGRAMS.iter().flat_map(|program| program.variables);
        for unwanted in of_programs.chain(&NOT_FOR_AGENTS) {
            host.environment.retain(|(name, _)| name != unwanted);
        }
        Self {
            repo,
            context,
            host,
            commands,
            running: BTreeMap::new(),
            seen_open: BTreeMap::new(),
            news: Vec::new(),
        }
    }

    /// Returns the changes whose started agents have ended since the last call.
    pub(super) fn collect_returned(&mut self) -> Vec<EntryId> {
        let mut returned = Vec::new();
        for (change, thread) in self
            .running
            .extract_if(.., |_, thread| thread.is_finished())
        {
            let id = change.short();
            self.news.push(match thread.join() {
                Ok(Some(why)) => format!("The agent of {id} has failed: {why}"),
                _ => format!("The agent of {id} has ended."),
            });
            returned.push(change);
        }
        returned
    }

    /// Runs a command from a program's row outside of all working trees, and returns its output.
    fn run(&self, row: &[&str], change: &Tracked) -> Result<Vec<u8>> {
        let words = Words::of_row(row);
        let request = self.request(command_for(&words, change, &self.host)?, COMMAND_TIME);
        let ran = request.filter(Path::new("/"), None, OUTPUT_BYTES, &AtomicBool::new(false));
        let ran = ran.map_err(not_started)?;
        match failure_of(ran.ending, &ran.stderr) {
            None => Ok(ran.stdout),
            Some(why) => Err(Error::new(
                Code::NoCommand,
                format!("{}: {why}", words.program),
            )),
        }
    }

    fn request(&self, command: Vec<OsString>, time_limit: Duration) -> IsolatedCommand {
        IsolatedCommand {
            command,
            environment: self.host.environment.clone(),
            time_limit,
            scratch: self.host.options.scratch.clone(),
        }
    }

    /// Returns whether a program's list of open conversations lacks that of a change.
    fn is_unlisted(&self, list: &[&str], change: &Tracked) -> bool {
        // A program that is missing, fails or prints anything else gives no evidence.
        let Ok(output) = self.run(list, change) else {
            return false;
        };
        serde_json::from_slice::<Vec<serde_json::Value>>(&output).is_ok()
            && !String::from_utf8_lossy(&output).contains(&change.conversation.id)
    }

    fn command_of(&self, change: &Tracked) -> Option<&ResumeCommand> {
        let mut commands = self.commands.iter();
        commands.rfind(|command| command.program == change.conversation.program)
    }
}

impl Agents for Conversations {
    fn is_waiting(&self, change: &Tracked) -> bool {
        let now = self.context.clock.entry_time();
        last_seen_waiting(&change.git_dir, now).is_some_and(|time| time.abs_diff(now) < AFTER_WAIT)
    }

    fn is_listening(&self, change: &Tracked) -> bool {
        let conversation = &change.conversation;
        match conversation.program.channel {
            Some(Channel::Hook { .. }) => Mailbox::of(&self.repo, conversation).has_listener(),
            Some(Channel::Queue {
                home: [variable, default],
                locks,
                ..
            }) => {
                let home = match self.host.variable(variable) {
                    Some(named) => PathBuf::from(named),
                    None => Path::new(self.host.variable("HOME").unwrap_or_default()).join(default),
                };
                is_locked(&home.join(locks).join(format!("{}.lock", conversation.id)))
            }
            None => false,
        }
    }

    fn has_ended(&mut self, change: &Tracked) -> bool {
        let Some(Channel::Hook { list, .. }) = change.conversation.program.channel else {
            // A conversation with a queue listens as long as it is open.
            return !self.is_listening(change);
        };
        let pause = failpoint::deadline(ASK_AGAIN);
        self.seen_open.retain(|_, time| time.elapsed() < pause);
        if self.seen_open.contains_key(&change.change) {
            return false;
        }
        let has_ended = self.is_unlisted(list, change);
        // A change without a free place is asked about again too.
        self.seen_open.insert(change.change, Instant::now());
        has_ended
    }

    fn has_command(&self, change: &Tracked) -> bool {
        self.command_of(change).is_some()
    }

    fn obstacle(&self, change: &Tracked) -> Result<Option<Absence>> {
        // The agent can point its git directory at any other directory.
        match self
            .repo
            .working_tree_at(&self.repo.top_of(&change.git_dir))?
        {
            Some(tree) if tree.git_dir() == self.repo.git_dir() => {
                obstacle_in(&Session::open(tree, &self.context)?, change)
            }
            _ => Ok(Some(Absence::OtherBranch)),
        }
    }

    fn running(&self) -> BTreeSet<EntryId> {
        self.running.keys().copied().collect()
    }

    fn tell(&mut self, change: &Tracked) -> bool {
        let conversation = &change.conversation;
        let result = match conversation.program.channel {
            Some(Channel::Queue { send, .. }) => self.run(send, change).map(drop),
            _ => Mailbox::of(&self.repo, conversation).post(change.change),
        };
        let id = change.change.short();
        match &result {
            Ok(()) => {
                mark_reachable(&self.repo, conversation);
                self.news.push(format!("Told the agent of {id}."));
            }
            Err(error) => self
                .news
                .push(format!("The agent of {id} was not told. {}", error.message)),
        }
        result.is_ok()
    }

    fn start(&mut self, change: &Tracked) {
        let Some(command) = self.command_of(change) else {
            return;
        };
        let request = command_for(&command.words, change, &self.host).map(|words| {
            let mut request = self.request(words, AGENT_TIME);
            // A team with several approvers implies no author.
            let member = change.author.to_string();
            request
                .environment
                .push(("GIT_QUORUM_MEMBER".into(), member.into()));
            request
        });
        let top = self.repo.top_of(&change.git_dir);
        let id = change.change.short();
        self.news.push(format!(
            "Started the agent of {id} in {}.",
            quote::path(&top)
        ));
        let thread = std::thread::spawn(move || {
            match request.and_then(|request| request.run_as_user(&top).map_err(not_started)) {
                Ok((ending, output)) => failure_of(ending, &output),
                Err(error) => Some(error.message),
            }
        });
        self.running.insert(change.change, thread);
    }

    fn save(&mut self, deliveries: &Deliveries) -> Result<()> {
        deliveries.save(&self.repo)
    }
}

fn not_started(error: StartError) -> Error {
    Error::new(Code::NoCommand, error.to_string())
}

/// Says how a command has failed, with the last line that it has printed. `None` after a success.
fn failure_of(ending: Ending, output: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(output);
    let last = quote::line(&start_of(
        text.trim_end().lines().last().unwrap_or_default(),
        REASON,
    ));
    match ending {
        Ending::Status(0) => None,
        Ending::Status(status) => Some(format!("status {status}. {last}")),
        Ending::Killed | Ending::TooLate => Some("it was killed, or took too long.".to_owned()),
    }
}
