//! The owner's command that resumes a conversation, and where it must not run.

use std::ffi::OsString;
use std::path::Path;
use std::str::FromStr;

use git_quorum_repository::wording::with_or;

use super::rules::Tracked;
use crate::agent_program::{AGENT_PROGRAMS, AgentProgram, CONVERSATION, MESSAGE, sentence};
use crate::changes::planning::way_to_change::locate;
use crate::changes::workspace::deliveries::Absence;
use crate::charter::guarded_files;
use crate::host::{Host, Installation, Words};
use crate::instructions::claude_settings::SETTINGS;
use crate::{Result, Session};

/// The guarded paths that the owner and Claude Code keep in her own working tree, outside of Git.
const PERSONAL: [&str; 3] = [SETTINGS, ".claude/worktrees/", "CLAUDE.local.md"];

/// The argument of `--resume`.
#[derive(Debug, Clone)]
pub struct ResumeCommand {
    pub(super) program: &'static AgentProgram,
    pub(super) words: Words,
}

impl FromStr for ResumeCommand {
    type Err = String;

    fn from_str(text: &str) -> std::result::Result<Self, String> {
        let (name, line) = text.split_once('=').unwrap_or_default();
        let Some(program) = AgentProgram::reachable(name) else {
            let known = AGENT_PROGRAMS
                .iter()
                .filter(|program| program.channel.is_some());
            let forms = with_or(known.map(|program| format!("{}=COMMAND", program.name)));
            return Err(format!("write {forms}"));
        };
        let words = Words::from_str(line)?;
        if !words.args.iter().any(|word| word == MESSAGE) {
            return Err(format!(
                "the command needs the word {MESSAGE}, and usually {CONVERSATION} too"
            ));
        }
        Ok(Self { program, words })
    }
}

impl ResumeCommand {
    /// Fails if the program or its script is missing.
    pub fn check(&self, host: &Host) -> Result<()> {
        find(&self.words, host).map(drop)
    }
}

/// Relative paths start at the root, so that no file of a working tree can be the command.
fn find(words: &Words, host: &Host) -> Result<Installation> {
    Installation::of(words, Path::new("/"), host)
}

/// Returns the program and the arguments of a command about a change.
pub(super) fn command_for(words: &Words, change: &Tracked, host: &Host) -> Result<Vec<OsString>> {
    let found = find(words, host)?;
    Ok(
        found.words(found.args.iter().map(|word| match word.to_str() {
            Some(CONVERSATION) => change.conversation.id.clone().into(),
            Some(MESSAGE) => sentence(change.change).into(),
            _ => word.clone(),
        })),
    )
}

/// Returns why no agent may run for a change. `there` is a session in its working tree.
pub(super) fn obstacle_in(there: &Session, tracked: &Tracked) -> Result<Option<Absence>> {
    let tally = &there.loaded.tally;
    if tally.named_request(tracked.change).is_some() {
        return Ok(Some(Absence::StrangersCode));
    }
    if !locate(there, tracked.change, &tracked.author)?.is_here() {
        return Ok(Some(Absence::OtherBranch));
    }
    let guarded = guarded_files::all()?;
    let mut paths = paths_that_have_not_landed(there, tracked)?.into_iter();
    let is_steered = paths.any(|path| guarded.iter().any(|pattern| pattern.covers(&path)));
    Ok(is_steered.then_some(Absence::GuardedFile))
}

/// Returns the paths in which a working tree differs from the landed commit on which it is built. What
/// has landed since does not count, because the older files were approved too.
fn paths_that_have_not_landed(there: &Session, tracked: &Tracked) -> Result<Vec<Vec<u8>>> {
    let repo = &there.repo;
    let head = repo.resolve("HEAD")?;
    let mut base = None;
    if let Some(head) = head
        && let Some(change) = there.loaded.tally.ref_change(tracked.change)
        && let Some(landed) = there.ref_value(change.name.as_str())?
    {
        base = repo.merge_bases(head, landed)?.pop();
    }
    let mut paths = there.loaded.objects().changed_paths(base, head)?;
    for mut path in repo.files_outside_of_commit()? {
        if !repo.is_linked_worktree() && PERSONAL.iter().any(|own| path.starts_with(own)) {
            continue;
        }
        // Patterns cover files, and Git lists an ignored directory as a whole.
        if path.ends_with('/') {
            path.push('_');
        }
        paths.push(path.into_bytes());
    }
    Ok(paths)
}
