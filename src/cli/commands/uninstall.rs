//! `git quorum uninstall`: takes the hooks out of a repository again.

use std::path::{Path, PathBuf};

use git_quorum_gate::install::Uninstalled;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_team::Session;
use git_quorum_team::background::BackgroundWatcher;
use git_quorum_team::instructions::claude_settings;
use git_quorum_team::runtime::jobs::{checks_directory, places_of_checks};
use git_quorum_team::session::agreed_ledger::confirm_removal_of_hooks;
use git_quorum_team::session::settings::team_author;
use git_quorum_team::setup::install::{Uninstall, uninstall};
use git_quorum_team::setup::team::{Consent, check_has_no_watcher, leave};
use git_quorum_team::{Answer, Result, instructions};

use super::install::change_lines;
use crate::cli::reply::{never, reply};
use crate::cli::reservation;
use crate::cli::run_options::host;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, environment, shell};

/// Remove the hooks from this repository, and restore the earlier ones.
///
/// The ledger, the keys, the pin and the sign state stay as they are. The command can be run again
/// at any time.
///
/// With --all, the clone leaves its team. That also removes the ledger's refs, all settings and
/// caches, and the worktrees of `team new` that hold no work. For one person and her agents, it
/// ends the watcher, takes their line out of AGENTS.md, and takes our hook out of Claude Code's settings.
/// Keys and sign states stay. An open change that is on no branch gets one, and a ledger that no remote
/// has is kept as a bundle. It also undoes `team reserve`, or says what is left on the forge.
///
/// If a person's key with a passphrase was used in the clone, or if an approver has such a key on this
/// machine, she must confirm --all on a terminal.
/// In a clone without a remote, she must also confirm the removal of the hooks alone.
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("scope").args(["server", "all"]))]
pub(crate) struct UninstallArgs {
    /// Remove the server's gate. Protected refs then move like others.
    #[arg(long)]
    server: bool,
    /// Remove all that git-quorum has put into this clone.
    #[arg(long)]
    all: bool,
    /// With --server or --all: confirm the removal.
    #[arg(long, requires = "scope")]
    yes: bool,
    /// With --all: the file with your token, to undo `team reserve` [default: the token of gh].
    #[arg(long, value_name = "FILE", requires = "all")]
    token_file: Option<PathBuf>,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum uninstall",
    "Remove the hooks from this clone, and restore the earlier ones.",
)];

pub(crate) const DATA: Data = Data::of::<Uninstalled>();

pub(crate) fn run(args: UninstallArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    if args.all {
        let what = "hooks, the ledger and the settings";
        return reply(
            leave_team(&repo, args.yes, args.token_file.as_deref())?,
            |view| text(view, what),
            never,
        );
    }
    let (request, what) = if args.server {
        let confirmed = args.yes;
        (Uninstall::Server { confirmed }, "gate")
    } else {
        confirm_removal_of_hooks(&repo, &shell::context())?;
        (Uninstall::Clone, "hooks")
    };
    reply(uninstall(&repo, request)?, |view| text(view, what), never)
}

fn leave_team(
    repo: &Repo,
    is_confirmed: bool,
    token_file: Option<&Path>,
) -> Result<Answer<Uninstalled>> {
    let places = places_of_checks(repo)?;
    let context = shell::context();
    let is_one_person = team_author(repo)?.is_some();
    if !is_one_person {
        // She should not answer a question in vain.
        check_has_no_watcher(repo)?;
    }
    let consent = Consent::ask(repo, &context, is_confirmed)?;
    // A clone whose ledger does not open can leave too.
    let session = Session::open(repo.clone(), &context).ok();
    let on_forge = session.and_then(|session| reservation::release(&session, token_file));
    let mut answer = if is_one_person {
        end_team_of_one_person(repo, consent)?
    } else {
        leave(repo, &context, consent)?
    };
    answer.view.changes.extend(on_forge);
    for place in places {
        checks_directory::remove(&place)?;
    }
    Ok(answer)
}

/// Also undoes what only the set-up for one person has done.
fn end_team_of_one_person(repo: &Repo, consent: Consent) -> Result<Answer<Uninstalled>> {
    let remote = repo.ledger_remote()?;
    let data = environment::data_directory()?;
    let host = host(false)?;
    let watcher = BackgroundWatcher::last_of(repo, &data, &host);
    let has_ended = watcher.is_known() && watcher.stop()?;
    let mut answer = leave(repo, &shell::context(), consent)?;
    let changes = &mut answer.view.changes;
    changes.extend(has_ended.then(|| "ended the watcher".to_owned()));
    for file in instructions::remove(repo.work_dir())? {
        changes.push(format!(
            "took the line for agents out of {}; commit that",
            quote::line(&file)
        ));
    }
    match claude_settings::remove_hook(repo) {
        Ok(false) => {}
        Ok(true) => changes.push(format!(
            "took the hook out of {}",
            claude_settings::SETTINGS
        )),
        Err(error) => changes.push(format!(
            "left Claude Code's settings as they are. {}",
            error.message
        )),
    }
    if let Some(remote) = remote {
        changes.push(format!(
            "left the ledger on {}. If you have installed the gate there, it refuses your pushes until \
             you run in its repository: git --git-dir=. quorum uninstall --server --yes",
            quote::line(&remote)
        ));
    }
    Ok(answer)
}

fn text(uninstalled: &Uninstalled, what: &str) -> String {
    let repository = quote::path(&uninstalled.repository);
    let changes = change_lines(&uninstalled.changes);
    format!("Removed the {what} of git-quorum from {repository}.\n{changes}")
}
