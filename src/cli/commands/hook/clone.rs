//! The hooks of a clone: reads what Git sends, and responds with a ruling.

use std::io::IsTerminal as _;
use std::path::Path;

use git_quorum_core::charter::MemberName;
use git_quorum_gate::clone::{
    PushTarget, StrangeLine, judge_merge, judge_push, judge_transaction, prepare_judgement, pushes,
    updates,
};
use git_quorum_gate::{NextCommand, Refusal};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::{PROPOSED_COMMIT, Repo};
use git_quorum_repository::store::despite_damage;
use git_quorum_team::{Code, Session};

use crate::cli::{CommandResult, Failure, Reply, environment, shell};

pub(crate) fn reference_transaction(args: &[std::ffi::OsString]) -> CommandResult {
    let updates = updates(&input()?).map_err(strange)?;
    if args.first().is_some_and(|phase| phase == "preparing") {
        let repo = repo()?;
        despite_damage(|| prepare_judgement(&repo, &updates));
        return Reply::new((), "");
    }
    let reflog_action = std::env::var("GIT_REFLOG_ACTION").ok();
    answer(|repo| judge_transaction(repo, &updates, reflog_action.as_deref()))
}

pub(crate) fn pre_merge_commit() -> CommandResult {
    // Git writes MERGE_HEAD only later, but names each merged commit in a variable.
    let merged = Vec::from_iter(
        std::env::vars_os()
            .filter_map(|(name, _)| name.to_str()?.strip_prefix("GITHEAD_")?.parse().ok()),
    );
    answer(|repo| judge_merge(repo, &merged))
}

pub(crate) fn pre_push(args: &[std::ffi::OsString]) -> CommandResult {
    let mut words = args.iter().map(|arg| arg.to_string_lossy().into_owned());
    let target = PushTarget {
        remote: words.next().unwrap_or_default(),
        url: words.next().unwrap_or_default(),
    };
    let mut pushed = pushes(&input()?).map_err(strange)?;
    // `propose` shows its commit to the user's hooks as a push, and ours may be among them.
    if let Ok(proposed) = std::env::var(PROPOSED_COMMIT) {
        pushed.retain(|it| it.new.is_none_or(|new| new.to_string() != proposed));
    }
    answer(|repo| judge_push(repo, &target, &pushed))
}

/// Opens the repository that Git runs the hook for. Git sets `GIT_DIR`, unless the repository is in
/// the hook's working directory.
///
/// Discovery comes last, because Git checks ownership only when it discovers a repository. Git has
/// already accepted this one, perhaps through a `safe.directory` that hooks ignore.
fn repo() -> Result<Repo, Failure> {
    if let Some(git_dir) = std::env::var_os("GIT_DIR") {
        return Ok(Repo::open(Path::new(&git_dir))?);
    }
    let beside = Path::new(".git");
    if beside.exists() {
        return Ok(Repo::open(beside)?);
    }
    Ok(Repo::discover(Path::new("."))?)
}

/// Reads what Git sends on standard input.
fn input() -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    let read = std::io::Read::read_to_end(&mut std::io::stdin().lock(), &mut bytes);
    read.map_err(|error| {
        Failure::of_code(Code::Io, format!("cannot read the input from Git: {error}"))
    })?;
    Ok(bytes)
}

fn strange(line: StrangeLine) -> Failure {
    Failure::of_code(Code::UnknownForm, line.to_string())
        .hint("install a newer git-quorum; `git quorum uninstall` removes the hooks")
}

/// Judges what Git is about to do, and responds. Input must be read before: the judgement may be
/// repeated.
fn answer(judge: impl Fn(&Repo) -> Result<(), Refusal>) -> CommandResult {
    let repo = repo()?;
    let Err(refusal) = despite_damage(|| judge(&repo)) else {
        return Reply::new((), "");
    };
    let mut hint = Hint::words(refusal.help);
    match refusal.next {
        Some(NextCommand::Here(command)) => hint.command = Some(command),
        Some(next @ NextCommand::OnServer(_)) => hint.text += &format!("\n{next}"),
        None => {}
    }
    let proposes = hint
        .command
        .as_ref()
        .is_some_and(|line| line.contains("quorum propose"));
    if proposes && let Some(person) = person_at_terminal(repo) {
        hint.text +=
            &format!("\nif you are {person}, and this is your own work, add --as {person}");
    }
    let failure = Failure::refusal(refusal.code.code(), refusal.reason, String::new());
    Err(failure.with_next(Some(hint)))
}

/// Returns the approver who shares the clone with her agents, if a terminal of hers shows the refusal.
fn person_at_terminal(repo: Repo) -> Option<MemberName> {
    if !std::io::stderr().is_terminal() || environment::is_run_by_agent() {
        return None;
    }
    // This only adds to the hint of another error.
    let session = Session::open(repo, &shell::context()).ok()?;
    session.person_beside_agents().ok()?
}
