//! Says how an owner changes a setting. Each text completes "The owner can".

use git_quorum_repository::quote;
use git_quorum_team::session::machines::witnesses;

use super::input::Input;

pub(super) fn expect_no_ci(input: &Input<'_>) -> String {
    run_with(input, "--expect ''")
}

pub(super) fn ignore_ci(input: &Input<'_>, name: &str) -> String {
    add_to_list(input, "--ignore-ci", &input.settings.ignore, name)
}

pub(super) fn add_maintainer(input: &Input<'_>) -> String {
    if !are_shared(input) {
        return run_with(input, "--maintainer LOGIN");
    }
    // Her laptop has no panel whose token could look the login up.
    run_with(input, "--maintainer LOGIN --token-file FILE")
        + ", with a token for this forge in FILE"
}

pub(super) fn add_writer(input: &Input<'_>, login: &str) -> String {
    if !are_shared(input) {
        return "add your login to `writers` in its settings".to_owned();
    }
    add_to_list(input, "--writer", &input.settings.writers, login)
}

/// The option replaces the list, so the command repeats the names that it has already.
fn add_to_list(input: &Input<'_>, option: &str, listed: &[String], name: &str) -> String {
    let names = listed.iter().map(String::as_str).chain([name]);
    let options = Vec::from_iter(names.map(|it| format!("{option}={}", quote::shell_word(it))));
    if options.iter().any(|it| it.contains('`')) {
        // The name would end the code span, and could show a command of its own.
        return format!("add it to `{option}`");
    }
    run_with(input, &options.join(" "))
}

fn run_with(input: &Input<'_>, options: &str) -> String {
    const TEAM_COMMAND: &str = "git quorum machines settings";
    const PANEL_COMMAND: &str = "git quorum start";
    if are_shared(input) {
        format!("run `{TEAM_COMMAND} {options}`")
    } else {
        format!("run `{PANEL_COMMAND} {options}` on the panel's machine")
    }
}

/// The settings stay shared when a team goes back to one machine.
fn are_shared(input: &Input<'_>) -> bool {
    witnesses(input.charter).next().is_some()
}
