//! Fits the next step of any command to the repository in which it ran.

use std::ffi::OsString;
use std::path::PathBuf;

use super::output::reword_next;
use super::{CommandResult, Exit, Failure, shell};
use crate::client::Code;
use crate::install::why_not_run;
use crate::quote::shell_word;
use crate::repo::Damage;

/// Makes the next step name a bare repository. `args` is the command line, with the program.
pub(super) fn name_repository(answer: &mut CommandResult, args: &[OsString]) {
    reword_next(answer, |advice| {
        if let Some(repo) = shell::opened_repo() {
            return repo.as_user_names_it(advice);
        }
        // The advice about a repository that Git refuses to discover leaves the command open.
        let Some(git) = advice.strip_suffix(" quorum ...") else {
            return advice.to_owned();
        };
        let words = args
            .iter()
            .skip(1)
            .map(|it| shell_word(&it.to_string_lossy()));
        format!("{git} quorum {}", Vec::from_iter(words).join(" "))
    });
}

/// Names a damaged file and its cure after a failure. Damage can show as almost any error, such as a
/// ledger that is not there.
pub(super) fn explain_damage(failure: Failure) -> Failure {
    let is_usual_answer = matches!(failure.exit, Exit::Pending | Exit::NeedsPerson);
    // `doctor` has searched already.
    if is_usual_answer || failure.code == Code::NotSound.as_str() {
        return failure;
    }
    let Some(damage) = git_dirs().iter().find_map(|it| Damage::find(it)) else {
        return failure;
    };
    if failure.mentions(&damage.file.to_string_lossy()) {
        return failure.hint(damage.cure);
    }
    failure.with_notes([format!("{damage}.")]).hint(damage.cure)
}

/// Returns the git directories of the command, also if Git no longer recognises them.
fn git_dirs() -> Vec<PathBuf> {
    if let Some(repo) = shell::opened_repo() {
        let mut both = vec![
            repo.git_dir().to_owned(),
            repo.worktree_git_dir().to_owned(),
        ];
        both.dedup();
        return both;
    }
    let named = std::env::var_os("GIT_DIR").unwrap_or(".".into());
    let Ok(start) = std::fs::canonicalize(named) else {
        return Vec::new();
    };
    for directory in start.ancestors() {
        let dot_git = directory.join(".git");
        if let Ok(link) = std::fs::read_to_string(&dot_git) {
            let named = link.trim_end().strip_prefix("gitdir: ");
            return Vec::from_iter(named.map(|it| directory.join(it)));
        }
        for place in [dot_git, directory.to_owned()] {
            if place.join("objects").is_dir() && place.join("refs").is_dir() {
                return vec![place];
            }
        }
    }
    Vec::new()
}

/// Says so if Git has refused an update while our hooks are broken, as in a clone that has moved.
pub(super) fn explain_broken_hooks(failure: Failure) -> Failure {
    if failure.code == Code::RefRefused.as_str()
        && let Some(Ok(Some(why))) = shell::opened_repo().map(why_not_run)
    {
        return failure.hint(format!(
            "{why}; install the hooks again: git quorum install"
        ));
    }
    failure
}
