//! Repairs what a kill or a reboot has left in a clone, before a command works there.

use git_quorum_gate::install::is_misplaced;
use git_quorum_repository::repo::Repo;
use git_quorum_team::Result;
use git_quorum_team::background::BackgroundWatcher;

use super::commands::Command;
use super::hook_repair::{MISPLACED, install_again};
use super::output::note_if_possible;
use super::run_options::host;
use super::{environment, shell};

/// Makes the repairs that suit a command happen when it opens its repository.
pub(super) fn arrange_for(command: &Command) {
    // These commands start and stop the watcher themselves.
    let leaves_watcher = matches!(
        command,
        Command::Stop(_) | Command::Team(_) | Command::Uninstall(_) | Command::Watch(_)
    );
    // A watcher that an agent starts would run in its sandbox, and with its variables.
    if leaves_watcher || !shell::is_her_terminal() {
        shell::before_first_use(restore_files);
    } else {
        shell::before_first_use(|repo| {
            restore_files(repo);
            move_hooks(repo);
            restart_watcher(repo);
        });
    }
}

fn restore_files(repo: &Repo) {
    match repo.undo_interrupted_update() {
        Ok(false) => {}
        Ok(true) => note_if_possible(
            "An update of this working tree was interrupted. Its files are as before again, with \
             your edits."
                .to_owned(),
        ),
        Err(error) => note_if_possible(format!(
            "An update of this working tree was interrupted, so some of its edits are not yours. \
             The next command tries again to undo it. This one could not: {error}"
        )),
    }
}

/// Moves the hooks of an earlier release out of the reach of sandboxes. A watcher does that too.
fn move_hooks(repo: &Repo) {
    // The command reports settings that cannot be read.
    if matches!(is_misplaced(repo), Ok(true)) {
        note_if_possible(install_again(repo, None, MISPLACED));
    }
}

fn restart_watcher(repo: &Repo) {
    match try_restart(repo) {
        Ok(false) => {}
        Ok(true) => note_if_possible(
            "The watcher was not running, so it was started again. `git quorum stop` ends it."
                .to_owned(),
        ),
        Err(error) => note_if_possible(format!(
            "The watcher is not running, and could not be started again: {}",
            error.message
        )),
    }
}

fn try_restart(repo: &Repo) -> Result<bool> {
    if !BackgroundWatcher::may_be_lost(repo) {
        return Ok(false);
    }
    let host = host(false)?;
    BackgroundWatcher::of(repo, &environment::data_directory()?, &host).restart_if_lost(repo)
}
