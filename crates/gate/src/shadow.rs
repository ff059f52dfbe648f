//! Shadow mode: judges a push, refuses nothing, and records what the gate would have refused.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::PathBuf;

use git_quorum_core::id::EntryId;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;

use super::commands::{Push, PushedRef};
use super::messages;
use super::push::ServerRepository;
use super::refusal::Refusal;
use super::ruling::Ruling;
use super::single_hook::{open, rulings};

/// The size in bytes at which the log is renamed to `shadow.log.old`, and a new log begins.
const MAX_LOG_BYTES: u64 = 1 << 20;
/// The most refs of one push that are recorded.
const MAX_REFS: usize = 20;
/// The most characters of a field in the log.
const MAX_FIELD_CHARS: usize = 300;

/// When a push came, and from whom.
#[derive(Debug, Clone)]
pub struct Arrival {
    /// The time, in the form of RFC 3339.
    pub time: String,
    /// The pusher's account. `None` if the server names none.
    pub pusher: Option<String>,
}

/// Returns the path of the log. Each line has time, pusher, ref, code and reason, between tabs.
pub(crate) fn log_path(repo: &Repo) -> PathBuf {
    repo.quorum_dir().join("shadow.log")
}

/// Records the refs of a push that the gate would refuse. Returns messages for the pusher.
pub fn observe(
    server: &ServerRepository,
    ledger: EntryId,
    push: &Push,
    arrival: &Arrival,
) -> Vec<String> {
    let judged = match open(server).and_then(|repo| rulings(&repo, ledger, push)) {
        Ok(judged) => judged,
        Err(refusal) => vec![Ruling::Refuse(refusal); push.refs.len()],
    };
    let mut lines = Vec::new();
    for (pushed, ruling) in push.refs.iter().zip(&judged) {
        if let Ruling::Refuse(refusal) = ruling
            && lines.len() < MAX_REFS
        {
            lines.push(log_line(arrival, pushed, refusal));
        }
    }
    if lines.is_empty() {
        return Vec::new();
    }
    let mut for_pusher =
        vec!["shadow mode: the push goes on. The gate would have said:".to_owned()];
    for_pusher.extend(messages::refusals(push, &judged));
    if let Err(error) = append_to_log(server, &lines.concat()) {
        for_pusher.push(messages::fitted(&format!(
            "this could not be recorded: {error}"
        )));
    }
    for_pusher
}

fn log_line(arrival: &Arrival, pushed: &PushedRef, refusal: &Refusal) -> String {
    let fields = [
        arrival.time.as_str(),
        arrival.pusher.as_deref().unwrap_or("-"),
        &pushed.name,
        refusal.code.code(),
        &refusal.reason,
    ];
    fields.map(log_field).join("\t") + "\n"
}

/// Returns untrusted text as one field of the log: short, on one line, and without tabs.
fn log_field(text: &str) -> String {
    let short: String = text.chars().take(MAX_FIELD_CHARS).collect();
    quote::line(&short.replace('\t', " "))
}

fn append_to_log(server: &ServerRepository, lines: &str) -> io::Result<()> {
    let repo = Repo::open_in_hook(&server.git_dir).map_err(io::Error::other)?;
    let path = log_path(&repo);
    if fs::metadata(&path).is_ok_and(|file| file.len() >= MAX_LOG_BYTES) {
        fs::rename(&path, path.with_extension("log.old"))?;
    }
    // Creates the file with the permissions of Git's own files.
    repo.sharing().map_err(io::Error::other)?.open(&path)?;
    // One appending write keeps the lines of simultaneous pushes apart.
    File::options()
        .append(true)
        .open(&path)?
        .write_all(lines.as_bytes())
}
