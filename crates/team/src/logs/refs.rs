//! Creates, lists and deletes the refs of logs. A `remote` of `None` is the clone itself.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Statement;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Expect, RefEdit, RefPush, Repo};

use super::files;
use super::name::{LOG_REFS, LogName};
use crate::Code;
use crate::error::{Error, Result};
use crate::note::Note;

/// The name of the log in its commit.
pub(super) const FILE: &str = "log";

/// How long a remote gets to take or to deliver logs. A report or a view waits for that.
pub(super) const TIME_LIMIT: Duration = Duration::from_secs(20);

/// Notes that the logs which these signed statements name are to be sent, if the clone has them.
pub(crate) fn queue(repo: &Repo, statements: &[Statement]) {
    for name in statements.iter().filter_map(LogName::in_statement) {
        if files::load(repo, name.digest).is_some() {
            files::mark_unsent(repo, name);
        }
    }
}

/// Sends the logs that are queued. A remote gets them only if they are read in another clone. Returns
/// what to tell the member if sending has failed.
pub(crate) fn send_queued(
    repo: &Repo,
    remote: Option<&str>,
    is_read_elsewhere: impl FnOnce() -> bool,
) -> Option<Note> {
    let names = files::unsent(repo);
    if names.is_empty() {
        return None;
    }
    if remote.is_some() && !is_read_elsewhere() {
        files::unmark_unsent(repo, &names);
        return None;
    }
    let deadline = Instant::now() + TIME_LIMIT;
    let result = send(&repo.with_deadline(deadline), remote, &names);
    // The entry is about to fail in the same way, and both are sent again. A remote that refuses or
    // hangs gets no second attempt, because each one would hold an entry up.
    let is_outage = matches!(&result, Err(error) if error.code == Code::Unreachable);
    if is_outage && Instant::now() < deadline {
        return None;
    }
    files::unmark_unsent(repo, &names);
    let error = result.err()?;
    Some(Note::ToDo(format!(
        "The log of a failure was not sent, so its author will ask you for it. The cause: {}",
        quote::continued(&error.message)
    )))
}

fn send(repo: &Repo, remote: Option<&str>, names: &[LogName]) -> Result<()> {
    // A clone with a remote keeps no objects of logs.
    let holder = match remote {
        Some(_) => repo.with_scratch_objects()?,
        None => repo.clone(),
    };
    let objects = holder.objects()?;
    let mut values = BTreeMap::new();
    for name in names {
        if let Some(log) = files::load(repo, name.digest) {
            values.insert(*name, Some(objects.write_single_file(FILE, &log)?));
        }
    }
    let stamp = files::expiry_stamp(repo);
    if !stamp.exists() {
        repo.write_cache(&stamp, b"0");
    }
    set(&holder, remote, &values)
}

/// Returns the commits of all logs.
pub(crate) fn list(repo: &Repo, remote: Option<&str>) -> Result<BTreeMap<LogName, Oid>> {
    let refs = match remote {
        Some(remote) => repo.ls_remote(remote, &[&format!("{LOG_REFS}*")])?,
        None => repo.list(&[LOG_REFS])?,
    };
    let mut logs = BTreeMap::new();
    for (name, commit) in refs {
        if let Some(log) = LogName::of_ref(&name) {
            logs.insert(log, commit);
        }
    }
    Ok(logs)
}

pub(crate) fn delete(repo: &Repo, remote: Option<&str>, names: &[LogName]) -> Result<()> {
    set(repo, remote, &names.iter().map(|it| (*it, None)).collect())
}

/// Gives refs these values, whatever somebody else has put there.
fn set(repo: &Repo, remote: Option<&str>, values: &BTreeMap<LogName, Option<Oid>>) -> Result<()> {
    let Some(remote) = remote else {
        let edits = values
            .iter()
            .map(|(name, commit)| RefEdit::force(name.ref_name(), *commit));
        return Ok(repo.transaction(&Vec::from_iter(edits))?);
    };
    let pushes = values.iter().map(|(name, commit)| RefPush {
        name: name.ref_name(),
        old: Expect::Any,
        new: *commit,
        rewrite: commit.is_some(),
    });
    let report = repo.push_values(remote, &Vec::from_iter(pushes))?;
    if report.is_ok() {
        return Ok(());
    }
    let mut message = format!("{} refuses a push below {LOG_REFS}.", quote::line(remote));
    for line in &report.remote_lines {
        message += &format!("\n{}", quote::line(line));
    }
    Err(Error::new(Code::Refused, message))
}
