//! Fits the next step of any command to the repository in which it ran.

use std::ffi::OsString;
use std::path::PathBuf;

use git_quorum_gate::install::why_not_run;
use git_quorum_repository::hint::{Hint, Rank};
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::Damage;
use git_quorum_team::Code;
use git_quorum_team::masking::has_known_credential;

use super::output::chosen_hint;
use super::{CommandResult, Exit, Failure, shell};

/// Completes the chosen next step. `args` is the command line, with the program.
pub(super) fn complete_next_step(answer: &mut CommandResult, args: &[OsString]) {
    let Some(hint) = chosen_hint(answer) else {
        return;
    };
    if let Some(git) = hint.repeats_with.take() {
        hint.command = repetition(&git, args);
    }
    *hint = hint.clone().map_command(|it| by_same_member(it, args));
    if let Some(repo) = shell::opened_repo() {
        *hint = hint.clone().map_command(|it| repo.as_user_names_it(it));
    }
}

/// Adds the member and the key that the user has named to a command that signs a verdict. Without
/// them, it would speak for the member of the directory.
fn by_same_member(command: &str, args: &[OsString]) -> String {
    let mut line = command.to_owned();
    let words = Vec::from_iter(command.split(' '));
    let is_verdict = matches!(
        words.as_slice(),
        ["git", "quorum", "approve" | "reject" | "review", ..]
    );
    if is_verdict && !words.contains(&"--as") {
        for option in ["--as", "--key"] {
            if let Some(value) = value_of(option, args) {
                line += &format!(" {option} {}", shell_word(value));
            }
        }
        if before_dashes(args).any(|it| it == "--agent") {
            line += " --agent";
        }
    }
    line
}

/// Returns the words of a command line that can be options.
fn before_dashes(args: &[OsString]) -> impl Iterator<Item = &str> {
    let words = args.iter().filter_map(|it| it.to_str());
    words.take_while(|it| *it != "--")
}

/// Returns the value that a command line gives to a long option.
fn value_of<'a>(option: &str, args: &'a [OsString]) -> Option<&'a str> {
    let mut options = before_dashes(args);
    while let Some(word) = options.next() {
        match word.split_once('=') {
            Some((name, value)) if name == option => return Some(value),
            None if word == option => return options.next(),
            _ => {}
        }
    }
    None
}

/// Returns the user's command without `--json`, so that text and JSON name the same one. `None` if
/// it read standard input, or if printing it could show a secret.
fn repetition(git: &str, args: &[OsString]) -> Option<String> {
    let mut line = format!("{git} quorum");
    let mut has_options = true;
    for argument in args.iter().skip(1) {
        let word = argument.to_str()?;
        if word == "-" || word.starts_with("--env") || has_known_credential(word) {
            return None;
        }
        has_options &= word != "--";
        if !has_options || word != "--json" {
            line += &format!(" {}", shell_word(word));
        }
    }
    Some(line)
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
        return failure.blocked(damage.cure);
    }
    failure
        .with_notes([format!("{damage}.")])
        .blocked(damage.cure)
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
        let hint = Hint::after(
            &format!("{why}; install the hooks again"),
            "git quorum install",
        );
        return failure.with_next(Some(hint.ranked(Rank::Obstacle)));
    }
    failure
}

#[cfg(test)]
mod tests {
    use super::*;

    fn repeated(words: &[&str]) -> Option<String> {
        let args = ["git-quorum"].iter().chain(words).map(OsString::from);
        repetition("git", &Vec::from_iter(args))
    }

    #[test]
    fn only_a_verdict_keeps_the_member_that_the_user_has_named() {
        let args = ["approve", "1", "--as=ann", "--agent", "--key", "my key"].map(OsString::from);
        assert_eq!(
            by_same_member("git quorum approve 1 --seen 2", &args),
            "git quorum approve 1 --seen 2 --as ann --key 'my key' --agent"
        );
        for command in ["git quorum sync", "git quorum reject 1 --as bob"] {
            assert_eq!(by_same_member(command, &args), command);
        }
    }

    #[test]
    fn a_command_is_repeated_as_it_was_typed_unless_that_shows_a_secret_or_needs_its_input() {
        assert_eq!(
            repeated(&["try", "--json", "a b", "--", "jq", "--json"]).unwrap(),
            "git quorum try 'a b' -- jq --json"
        );
        assert_eq!(repeated(&["comment", "1", "-F", "-"]), None);
        assert_eq!(repeated(&["check", "--env=TOKEN=sesame"]), None);
        assert_eq!(repeated(&["sync", "--remote", "https://a:sesame@h"]), None);
    }
}
