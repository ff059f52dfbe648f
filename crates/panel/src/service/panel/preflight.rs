//! What `start` does with a panel's settings before the service runs them.

use std::path::Path;
use std::process::Command;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::repo::Repo;
use git_quorum_team::host::toolchains::toolchain_variables;
use git_quorum_team::host::{Host, Installation};
use git_quorum_team::{Code, Error, Result};

use super::settings::Settings;
use crate::reviewer::isolation::{Isolation, home_of, is_for_login, prepare_home};
use crate::service::state::directory::home_in;

/// Variables that would lead an agent program to the user's own login.
const OWN_LOGIN: [&str; 4] = [
    "CLAUDE_CONFIG_DIR",
    "CODEX_HOME",
    "XDG_CONFIG_HOME",
    "XDG_DATA_HOME",
];

/// Fails if settings are malformed, name a missing program, or need a confinement that this system lacks.
pub(crate) fn check_settings(text: &str, file: &Path, repo: &Repo, host: &Host) -> Result<()> {
    let settings = Settings::parse(text, file, host)?;
    let host = settings.host(host);
    let reviewers = settings
        .reviewers
        .values()
        .filter_map(|it| it.command.as_ref());
    for command in reviewers.chain(&settings.notify) {
        Installation::of(command, settings.base(), &host)?;
    }
    Isolation::probe(&host, repo, Vec::new()).map(drop)
}

/// Runs logins on the terminal, each in the home of its reviewer. Without names, these are the
/// presets whose home has no file yet, and that get no variable for an API key or a provider.
pub(crate) fn log_in(
    settings: &Settings,
    names: &[MemberName],
    host: &Host,
    announce: impl Fn(&MemberName),
) -> Result<()> {
    let has_login = |name| {
        settings
            .reviewers
            .get(name)
            .is_some_and(|it| it.login_args.is_some())
    };
    if let Some(name) = names.iter().find(|name| !has_login(name)) {
        let message = format!("The panel has no reviewer {name} with a login.");
        let next = "name a preset of this panel, such as claude";
        return Err(Error::new(Code::Usage, message).hint(next));
    }
    for (name, reviewer) in &settings.reviewers {
        let home = home_in(&settings.directory, name);
        // The service creates directories in a home.
        let mut content = walkdir::WalkDir::new(&home).into_iter().flatten();
        let is_new = content.all(|it| it.path().is_dir());
        let copied = reviewer.secrets.iter().flatten().map(|it| it.0);
        let mut passed = reviewer.env.iter().flatten().chain(copied);
        let has_key = passed.any(|it| it.contains("_API_KEY") || reviewer.is_for_provider(it));
        let (Some(command), Some(args)) = (&reviewer.command, reviewer.login_on(host)) else {
            continue;
        };
        let is_wanted = names.contains(name) || (names.is_empty() && is_new && !has_key);
        let mut secrets = reviewer.secrets.iter().flatten();
        let has_copy_of_key = secrets.any(|(it, _)| reviewer.keys().any(|key| key.name == *it));
        if !is_wanted || has_copy_of_key {
            continue;
        }
        let of_reviewers = settings.host_of_reviewers(host)?;
        let toolchains = toolchain_variables(&of_reviewers);
        let searched = of_reviewers.with(&toolchains);
        let program = Installation::of(command, settings.base(), &searched)?.program;
        let mut variables = host.variables(reviewer.env.as_deref().unwrap_or_default());
        prepare_home(&home, &mut variables)?;
        announce(name);
        let mut login = Command::new(&program);
        login.args(args).current_dir(&home).envs(toolchains);
        login.env("HOME", home_of(host, reviewer, &home));
        for variable in OWN_LOGIN {
            login.env_remove(variable);
        }
        login.envs(variables.into_iter().filter(|it| is_for_login(&home, it)));
        // If the login fails, the trial of the reviewer says so.
        login
            .status()
            .map_err(|error| Error::file(&program, error))?;
    }
    Ok(())
}
