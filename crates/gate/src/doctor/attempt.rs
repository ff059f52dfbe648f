//! Attempts to get past the gate that change nothing.
//!
//! A prepared transaction locks the target ref during the attempt. So a push that gets past the
//! gate fails on the lock.

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{
    Expect, FileObstacle, PushReport, PushStatus, RefEdit, RefPush, RemoteFeature, Repo,
    TransportError, git_output_behind, obstacle_behind, reports_failed_write,
};

use super::findings::{Findings, Status, Weight};

/// The result of an attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum AttemptOutcome {
    /// The gate refused the attempt, with this code.
    Refused(String),
    /// Only the lock stopped the attempt.
    LetThrough,
    /// Something else stopped the attempt, or it could not be made.
    Unclear {
        why: String,
        /// What helps, if the obstacle has nothing to do with our hooks.
        fix: Option<&'static str>,
    },
}

/// Refusals that say nothing about the rule that an attempt would break.
const INCIDENTAL: [&str; 5] = [
    "GATE_BUSY",
    "GATE_UNAVAILABLE",
    "STALE",
    "TOO_MUCH",
    "UPGRADE_NEEDED",
];
/// The most characters of a message that a finding quotes.
const MAX_SUMMARY: usize = 300;

impl AttemptOutcome {
    /// Reads what a gate or a hook said when it refused.
    pub(super) fn of_refusal(message: &str) -> Self {
        match code_in(message) {
            Some(code) if !INCIDENTAL.contains(&code.as_str()) => Self::Refused(code),
            _ => Self::Unclear {
                why: summary(message),
                fix: fix_for_output(message),
            },
        }
    }

    /// Counts a refusal by the server's own update hook as allowed, because Git asks that hook only
    /// after the gate has passed the ref on. The hook of gitolite refuses every push that it does not
    /// receive itself.
    pub(super) fn unless_update_hook_declined(self) -> Self {
        match self {
            // Git names the other hooks in its reason, as in "pre-receive hook declined".
            Self::Unclear { why, .. } if why.starts_with("hook declined") => Self::LetThrough,
            other => other,
        }
    }

    /// Returns the outcome of a failed command, whose output may hold the refusal of a hook.
    pub(super) fn of_failure(error: &(dyn std::error::Error + 'static)) -> Self {
        match git_output_behind(error) {
            Some(output) => Self::of_refusal(output),
            None => Self::of_error(error),
        }
    }

    /// Returns the outcome of an attempt that an error ended before any hook could judge it.
    pub(super) fn of_error(error: &(dyn std::error::Error + 'static)) -> Self {
        Self::Unclear {
            why: summary(&error.to_string()),
            fix: fix_for_error(error),
        }
    }
}

/// A push to this repository.
pub(super) struct TestPush<'a> {
    pub repo: &'a Repo,
    /// The command that receives the push.
    pub receive_pack: &'a str,
    /// Whether the push asks for all refs or none, as members' pushes of entries do.
    pub atomic: bool,
}

/// The command that usually receives a push.
pub(super) const RECEIVE_PACK: &str = "git-receive-pack";

impl TestPush<'_> {
    /// Tries to move a ref, or to delete it.
    pub(super) fn send(&self, name: &str, new: Option<Oid>) -> AttemptOutcome {
        self.push_locking(name, name, new)
    }

    /// Tries to move or delete `name`, a ref that leads to `target`. Locks `target`.
    pub(super) fn push_locking(
        &self,
        name: &str,
        target: &str,
        new: Option<Oid>,
    ) -> AttemptOutcome {
        // A forge's `reference-transaction` hook allows the lock only for an edit that changes nothing.
        let edit = RefEdit::force(target.to_owned(), self.repo.read(target).unwrap_or(new));
        let _held = match self.repo.hold(&[edit]) {
            Ok(held) => held,
            Err(error) => {
                let why = summary(&error.to_string());
                let found = format!("the ref could not be locked for the attempt: {why}");
                let fix = match fix_for_error(&error) {
                    Some(RUN_AS_RECEIVER) => RUN_AS_RECEIVER,
                    _ => FOLLOW_MESSAGE,
                };
                return AttemptOutcome::Unclear {
                    why: found,
                    fix: Some(fix),
                };
            }
        };
        // With its old value named, Git never moves another ref in its place.
        let old = match self.repo.read(name) {
            Ok(old) => old.map_or(Expect::Absent, Expect::Is),
            Err(error) => return AttemptOutcome::of_error(&error),
        };
        let pushed = RefPush {
            name: name.to_owned(),
            old,
            new,
            rewrite: true,
        };
        let here = self.repo.git_dir().to_string_lossy();
        match self
            .repo
            .push_to(&here, self.receive_pack, &pushed, self.atomic)
        {
            Ok(report) => outcome(&report, name),
            Err(error) => AttemptOutcome::of_failure(&error),
        }
    }
}

/// Returns a text on one line, and not too long for a finding.
fn summary(text: &str) -> String {
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let joined = lines.collect::<Vec<_>>().join(" ");
    let mut short: String = joined.chars().take(MAX_SUMMARY).collect();
    if short.len() < joined.len() {
        short.push_str(" ...");
    }
    short
}

fn outcome(report: &PushReport, name: &str) -> AttemptOutcome {
    match report.refs.get(name) {
        Some(PushStatus::RemoteRejected(reason)) => {
            let said = format!("{reason}\n{}", report.remote_lines.join("\n"));
            if reports_locked_ref(&said) && code_in(&said).is_none() {
                AttemptOutcome::LetThrough
            } else {
                AttemptOutcome::of_refusal(&said)
            }
        }
        Some(PushStatus::Ok) => AttemptOutcome::LetThrough,
        other => AttemptOutcome::Unclear {
            why: format!("the push ended in an unexpected way: {other:?}"),
            fix: None,
        },
    }
}

/// Whether Git says that a ref is locked. A ref that nobody here can write is something else.
fn reports_locked_ref(said: &str) -> bool {
    let phrases = [
        "failed to update ref",
        "failed to lock",
        "cannot lock",
        "failed to delete",
        "reference already exists",
    ];
    phrases.iter().any(|words| said.contains(words)) && !reports_failed_write(said)
}

/// Returns the code of a refusal by the gate. It is in brackets at the end of a line.
fn code_in(text: &str) -> Option<String> {
    for line in text.lines() {
        if let Some((_, after)) = line.rsplit_once('[')
            && let Some((inside, _)) = after.split_once(']')
            && is_code(inside)
        {
            return Some(inside.to_owned());
        }
    }
    None
}

fn is_code(word: &str) -> bool {
    word.len() > 3 && word.bytes().all(|b| b.is_ascii_uppercase() || b == b'_')
}

/// An attempt, as it is described in a finding.
pub(super) struct Attempt<'a> {
    pub check: &'static str,
    /// What the attempt does, for example "to move refs/heads/main without a decision".
    pub what: &'a str,
    pub mend: &'a str,
}

impl Findings {
    /// Adds an attempt that the gate should refuse.
    pub(super) fn should_be_refused(&mut self, attempt: &Attempt<'_>, outcome: &AttemptOutcome) {
        self.add_attempt(attempt, outcome, false);
    }

    /// Adds an attempt that the gate should allow.
    pub(super) fn should_pass(&mut self, attempt: &Attempt<'_>, outcome: &AttemptOutcome) {
        self.add_attempt(attempt, outcome, true);
    }

    fn add_attempt(&mut self, attempt: &Attempt<'_>, outcome: &AttemptOutcome, may_pass: bool) {
        use AttemptOutcome::{LetThrough, Refused, Unclear};
        let mut mend = attempt.mend;
        let (status, result) = match outcome {
            Refused(code) if may_pass => (Status::Missing, format!("was refused [{code}]")),
            Refused(code) => (Status::Proven, format!("was refused [{code}]")),
            LetThrough if may_pass => (Status::Proven, "was allowed".to_owned()),
            LetThrough => (
                Status::Missing,
                "was not refused (the test moved nothing)".to_owned(),
            ),
            // The attempt ended before the protection was reached.
            Unclear { why, fix } => {
                mend = fix.unwrap_or(mend);
                (
                    Status::NotTestable,
                    format!("could not be completed: {why}"),
                )
            }
        };
        let found = format!("an attempt {} {result}", attempt.what);
        self.add(attempt.check, Weight::Needed, status, found, mend);
    }
}

/// The advice for an attempt whose message already names the obstacle.
const FOLLOW_MESSAGE: &str = "do what the message says, then run again: git quorum doctor";
const FREE_SPACE: &str = "free some disk space";
/// The advice for an attempt that this user may not make.
const RUN_AS_RECEIVER: &str = "run this as the user that receives pushes: git quorum doctor";

/// Returns what helps against an obstacle that has nothing to do with our hooks. `None` if the
/// error has no such cause.
fn fix_for_error(error: &(dyn std::error::Error + 'static)) -> Option<&'static str> {
    if let Some(TransportError::Lacks {
        feature: RemoteFeature::AtomicPush,
        ..
    }) = error.downcast_ref()
    {
        return Some("git config receive.advertiseAtomic true");
    }
    if let Some(output) = git_output_behind(error) {
        return fix_for_output(output);
    }
    match obstacle_behind(error)? {
        FileObstacle::DiskFull => Some(FREE_SPACE),
        FileObstacle::Denied => Some(RUN_AS_RECEIVER),
        FileObstacle::ReadOnly | FileObstacle::NotPermitted => None,
    }
}

/// The same for what Git or a hook printed.
fn fix_for_output(output: &str) -> Option<&'static str> {
    let known = [
        (
            ".lock exists",
            "if no git command is running, remove that lock file",
        ),
        ("dubious ownership", RUN_AS_RECEIVER),
        (
            "bad object refs/",
            "remove the stray files in refs/, then run again: git quorum doctor",
        ),
        ("GATE_BUSY", FOLLOW_MESSAGE),
        ("GATE_UNAVAILABLE", FOLLOW_MESSAGE),
        ("No space left on device", FREE_SPACE),
        // Git does not say why.
        (
            "unable to create temporary object directory",
            "let the user that receives pushes write to objects/, check that the disk has space, and \
             run as that user: git quorum doctor",
        ),
        // Matches both "Permission" and "permission".
        ("ermission denied", RUN_AS_RECEIVER),
    ];
    let found = known.iter().find(|(words, _)| output.contains(words));
    found.map(|(_, mend)| *mend)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_is_a_word_of_capitals_in_brackets() {
        assert_eq!(
            code_in("main is protected [NO_PROPOSAL]").as_deref(),
            Some("NO_PROPOSAL")
        );
        assert_eq!(
            code_in("a [b]\nx [NOT_DECIDED]; more").as_deref(),
            Some("NOT_DECIDED")
        );
        for none in ["", "[]", "[no]", "NO_PROPOSAL", "[NO", "[a B_C]"] {
            assert_eq!(code_in(none), None, "{none:?}");
        }
    }
}
