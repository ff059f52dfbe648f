//! Examines what only a gate in `pre-receive` alone has: its script, its forge, and shadow mode.

use std::path::Path;

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::{RefEdit, Repo, RepoError, is_executable};
use tempfile::TempDir;

use super::attempt::{Attempt, AttemptOutcome, TestPush};
use super::findings::{Finding, Findings, Status, Weight, Wording};
use crate::install::{Forge, SingleHook, lost_program};
use crate::shadow::log_path;

pub(super) const INSTALL: &str = "git quorum install --server";

/// A push that every gate refuses, and that does no harm where none runs.
pub const TRIAL_PUSH: &str = "git push origin HEAD:refs/quorum/trial";

/// How many lines of the shadow log are shown.
const SHOWN: usize = 10;

impl<'a> Attempt<'a> {
    /// Describes an attempt on the gate of a server.
    pub(super) fn on_server(check: &'static str, what: &'a str) -> Self {
        Self {
            check,
            what,
            mend: INSTALL,
        }
    }
}

/// A directory of hooks with a copy of one hook.
pub(super) struct LoneHook {
    _directory: TempDir,
    settings: Vec<(String, String)>,
}

impl LoneHook {
    /// Returns `None` if the hook cannot be copied.
    pub(super) fn copy(repo: &Repo, hook: &Path, event: &str) -> Option<Self> {
        let directory = tempfile::tempdir().ok()?;
        std::fs::copy(hook, directory.path().join(event)).ok()?;
        Some(Self {
            settings: repo.only_hook(directory.path(), Some(event)).ok()?,
            _directory: directory,
        })
    }

    /// Returns the command that receives a push with no other hook.
    pub(super) fn receive_pack(&self) -> String {
        let mut command = "git".to_owned();
        for (key, value) in &self.settings {
            command += &format!(" -c {}", shell_word(&format!("{key}={value}")));
        }
        command + " receive-pack"
    }
}

/// Copies the gate's script for attempts. A forge's own hooks refuse a push that does not come
/// through the forge.
pub(super) fn lone_script(
    repo: &Repo,
    gate: &SingleHook,
    findings: &mut Findings,
) -> Option<LoneHook> {
    let lone = LoneHook::copy(repo, &gate.path(repo.git_dir()), "pre-receive");
    if lone.is_none() {
        findings.not_tested(
            "pre-receive",
            "the script could not be copied, so it was not tested",
            "let TMPDIR name a writable directory",
        );
    }
    lone
}

/// Tries one push that the gate must refuse. Returns the finding if it was not refused.
pub fn try_single_hook(repo: &Repo) -> Result<Option<Finding>, RepoError> {
    let mut findings = Findings::default();
    if let Some(gate) = SingleHook::find(repo.git_dir())
        && let Some(lone) = lone_script(repo, &gate, &mut findings)
    {
        examine_script(repo, &gate, &mut findings);
        let genesis = repo.read(&LedgerRefs::of(gate.ledger).genesis())?;
        let trial = TestPush {
            repo,
            receive_pack: &lone.receive_pack(),
            atomic: false,
        };
        let attempt =
            Attempt::on_server("stray-name", "to create an unknown ref under refs/quorum/");
        findings.should_be_refused(&attempt, &trial.send("refs/quorum/trial", genesis));
    }
    let mut all = findings.0.into_iter();
    Ok(all.find(|finding| finding.weight == Weight::Needed && finding.status != Status::Proven))
}

/// Examines the script, and whether something runs it.
pub(super) fn examine_script(repo: &Repo, gate: &SingleHook, findings: &mut Findings) {
    let hook = gate.path(repo.git_dir());
    let mend = if gate.shadow {
        "git quorum install --server --shadow"
    } else {
        INSTALL
    };
    let wording = Wording {
        holds: "the gate's pre-receive script is executable",
        missing: "the gate's script is not executable, so every push gets past it",
    };
    findings.need("pre-receive", is_executable(&hook), wording, mend);
    let wording = Wording {
        holds: "the program that the hook calls is there",
        missing: "the program that the hook calls is not there",
    };
    findings.need("program", lost_program(&hook).is_none(), wording, mend);
    if gate.forge.is_some_and(Forge::uses_own_hooks) {
        let wording = Wording {
            holds: "the forge's own pre-receive, which starts the gate, is executable",
            missing: "the forge's own pre-receive is missing or not executable, so nothing starts the gate",
        };
        let runs = is_executable(&repo.git_dir().join("hooks/pre-receive"));
        let rewrite = "let the forge write its hooks again, in its site administration";
        findings.need("forge-hook", runs, wording, rewrite);
    }
    if gate.shadow {
        return report_shadow(repo, findings);
    }
    let found = "whether the forge runs the gate".to_owned();
    let trial = format!("in a clone, this must be refused: {TRIAL_PUSH}");
    findings.add(
        "through-forge",
        Weight::Advised,
        Status::NotTestable,
        found,
        &trial,
    );
}

fn report_shadow(repo: &Repo, findings: &mut Findings) {
    let path = log_path(repo);
    let (log, count) = match std::fs::read_to_string(&path) {
        Ok(log) => {
            let count = log.lines().count().to_string();
            (log, count)
        }
        Err(_) if !path.exists() => (String::new(), "0".to_owned()),
        Err(error) => (String::new(), error.to_string()),
    };
    let found = format!(
        "the gate is in shadow mode and refuses nothing; refusals recorded in {}: {count}",
        path.display()
    );
    findings.missing("shadow", &found, INSTALL);
    for line in log.lines().rev().take(SHOWN) {
        let found = format!("would have refused: {}", line.replace('\t', " "));
        findings.add(
            "shadow-refusal",
            Weight::Advised,
            Status::Missing,
            found,
            "",
        );
    }
}

/// Tries to move a protected ref without a push, as a forge does. The transaction is only prepared.
pub(super) fn try_without_push(repo: &Repo, name: &str, stray: Oid, findings: &mut Findings) {
    let outcome = match repo.hold(&[RefEdit::force(name.to_owned(), Some(stray))]) {
        Ok(_) => AttemptOutcome::LetThrough,
        Err(error) => AttemptOutcome::of_failure(&error),
    };
    let attempt = Attempt {
        check: "without-push",
        what: &format!("to move {name} without a push"),
        mend: &format!(
            "move away any hooks/reference-transaction of others, then: {}",
            repo.as_user_names_it(INSTALL)
        ),
    };
    findings.should_be_refused(&attempt, &outcome);
}
