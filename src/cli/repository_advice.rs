//! Fits the next step of any command to the repository in which it ran.

use std::ffi::OsString;

use super::output::reword_next;
use super::{CommandResult, shell};
use crate::quote::shell_word;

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
        let words = args.iter().skip(1).map(|it| shell_word(&it.to_string_lossy()));
        format!("{git} quorum {}", Vec::from_iter(words).join(" "))
    });
}
