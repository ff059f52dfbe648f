//! The reviewers of a preview, which run with the user's own login and variables.
//!
//! One export serves all presets and all commits, and only differences are written. An unconfined
//! program could write to it, so it is reused only if the status times of its files are unchanged.
//! A user's own command gets a separate export, because it may write while another reviewer reads.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use git_quorum_core::charter::MemberName;
use git_quorum_repository::repo::Repo;
use git_quorum_team::host::{Host, Installation};
use git_quorum_team::masking::is_name_of_secret;
use git_quorum_team::{Code, Error, Result, parse_name};

use super::provider::{Route, route};
use crate::reviewer::export::Exports;
use crate::reviewer::isolation::{Isolation, is_for_login};
use crate::reviewer::program::Program;
use crate::reviewer::settings::ReviewerSettings;
use crate::start::{installed_presets, preset_and_model};

/// The variables that list directories from which programs load code.
const SEARCH_PATHS: [&str; 9] = [
    "PATH",
    "CLASSPATH",
    "DYLD_LIBRARY_PATH",
    "LD_LIBRARY_PATH",
    "LUA_PATH",
    "NODE_PATH",
    "PERL5LIB",
    "PYTHONPATH",
    "RUBYLIB",
];

/// A reviewer whose program is installed.
pub struct Reviewer {
    pub name: MemberName,
    settings: ReviewerSettings,
    pub(super) route: Route,
    /// The command with which the user logs in. `None` if the program has none.
    pub(super) login: Option<String>,
}

/// Returns the reviewers that `--reviewer` names, or else the installed ones that `start` would
/// choose. Relative paths start at `directory`.
pub fn choose_reviewers(
    named: &[String],
    repo: &Repo,
    directory: &Path,
    host: &Host,
    notes: &mut Vec<String>,
) -> Result<Vec<Reviewer>> {
    let mut texts = named.to_vec();
    if texts.is_empty() {
        let own = "git quorum preview --reviewer NAME=COMMAND";
        let (chosen, others) = installed_presets(directory, host, own)?;
        texts = chosen;
        notes.extend(others);
    }
    let project = project_directories(repo, directory);
    let mut reviewers: Vec<Reviewer> = Vec::new();
    for text in &texts {
        let mut reviewer = parse(text, directory, &project, host)?;
        if !named.is_empty() {
            // The user has chosen this program, and a wrapper may supply its key or its server.
            reviewer.route.login_check = None;
        }
        if let Some(command) = &reviewer.settings.command {
            Installation::of(command, directory, host)?;
        }
        // As in `start`, a later option replaces an earlier one of the same name.
        reviewers.retain(|it| it.name != reviewer.name);
        reviewers.push(reviewer);
    }
    Ok(reviewers)
}

/// Returns where an agent program that starts in `directory` finds the project's settings.
fn project_directories(repo: &Repo, directory: &Path) -> Vec<PathBuf> {
    let top = repo.work_dir();
    let below = directory
        .ancestors()
        .filter(|it| it.starts_with(top) && *it != top);
    let mut directories = Vec::from_iter(below.chain([top]));
    // A linked worktree shares the local settings of the main one.
    if repo.git_dir().ends_with(".git") {
        directories.extend(repo.git_dir().parent().filter(|it| *it != top));
    }
    directories.into_iter().map(Path::to_owned).collect()
}

/// Returns the name in a value of `--reviewer`.
pub(super) fn name_in(text: &str) -> &str {
    text.split_once('=').map_or(text, |(name, _)| name)
}

fn parse(text: &str, directory: &Path, project: &[PathBuf], host: &Host) -> Result<Reviewer> {
    let name = parse_name(name_in(text))?;
    let line = text.split_once('=').map(|(_, line)| line);
    let mut settings = ReviewerSettings::default();
    if let Some((preset, model)) = preset_and_model(line.unwrap_or_default(), directory, host)? {
        settings.preset = Some(preset.to_owned());
        settings.model = Some(model.to_owned());
    } else if let Some(line) = line {
        settings.command = Some(line.parse().map_err(|why| {
            let next = "correct the command";
            Error::new(Code::Usage, format!("--reviewer: {why}.")).hint(next)
        })?);
    } else {
        settings.preset = Some(name.to_string());
    }
    let forms = "write --reviewer PRESET, NAME=PRESET:MODEL or NAME=COMMAND";
    let completed = settings.with_preset(name.as_str());
    let settings = completed.map_err(|error| error.hint(forms))?;
    Ok(Reviewer {
        name,
        route: route(&settings, project, host)?,
        login: login_command(&settings, host),
        settings,
    })
}

fn login_command(settings: &ReviewerSettings, host: &Host) -> Option<String> {
    let program = &settings.command.as_ref()?.program;
    Some(format!("{program} {}", settings.login_on(host)?.join(" ")))
}

impl Reviewer {
    /// Prepares the program. Those that only read get their files from `shared`.
    pub(super) fn program(
        &self,
        directory: &Path,
        host: &Host,
        shared: &Exports,
    ) -> Result<Program> {
        let mut settings = self.settings.clone();
        // A shell could read the user's ignored files, which the export leaves out.
        settings.remove_shell();
        // A program without a login, such as one for an endpoint, stays out of the user's files.
        let has_login = settings.login_args.take().is_some();
        if has_login && let Some(variables) = &mut settings.env {
            variables.retain(|it| !moves_login(it));
        }
        let only_reads = settings.read_only == Some(true);
        if only_reads && settings.reads_files != Some(true) {
            // It sees only the prompt, so it needs no export.
            settings.own_files.get_or_insert_default();
        }
        if let Some(command) = &mut settings.command {
            command.args.extend_from_slice(&self.route.args);
        }
        let mut host = host.with(&self.route.variables);
        host.environment = user_variables(&host.environment);
        // A job's own variables are masked in its findings. Inherited ones hold ordinary words too.
        let variables = host.environment.iter().cloned();
        let (secret, plain) =
            variables.partition(|(name, _)| is_name_of_secret(&name.to_string_lossy()));
        host.options.environment = secret;
        let home = host.options.scratch.join(format!("home-{}", self.name));
        let mut program = Program::new(settings, (directory, home), &host, &Isolation::none())?;
        program.inherited = plain;
        program.exports = if only_reads {
            shared.clone()
        } else {
            Exports::checked()
        };
        Ok(program)
    }
}

/// Returns whether a variable of a preset gives the reviewer a login apart from the user's.
fn moves_login(variable: &str) -> bool {
    let (name, value) = variable.split_once('=').unwrap_or((variable, ""));
    is_for_login(Path::new("{home}"), &(name.into(), value.into()))
}

/// Returns the user's variables, without those that lead to her repository or load proposed code.
fn user_variables(all: &[(OsString, OsString)]) -> Vec<(OsString, OsString)> {
    let mut variables = Vec::new();
    for (name, value) in all {
        if SEARCH_PATHS.iter().any(|it| name == it) {
            // A relative or empty entry would name a directory of the export.
            let text = value.to_string_lossy();
            let absolute = Vec::from_iter(text.split(':').filter(|it| it.starts_with('/')));
            if !absolute.is_empty() {
                variables.push((name.clone(), absolute.join(":").into()));
            }
        } else if !name.as_encoded_bytes().starts_with(b"GIT_") && name != "OLDPWD" {
            variables.push((name.clone(), value.clone()));
        }
    }
    variables
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_variable_leads_to_the_repository_or_into_the_export() {
        let host = Host::with_variables(&[
            ("GIT_DIR", "/clone/.git"),
            ("PYTHONPATH", ":/opt/lib:src"),
            ("NODE_PATH", "."),
            ("HTTPS_PROXY", "proxy:3128"),
        ]);
        let kept =
            Host::with_variables(&[("PYTHONPATH", "/opt/lib"), ("HTTPS_PROXY", "proxy:3128")]);
        assert_eq!(user_variables(&host.environment), kept.environment);
    }

    #[test]
    fn a_preset_keeps_its_safeguards_and_loses_its_separate_login() {
        assert!(moves_login("CODEX_HOME={home}/.codex"));
        assert!(moves_login("GEMINI_CLI_HOME={home}"));
        assert!(moves_login("COPILOT_DISABLE_KEYTAR=1"));
        assert!(!moves_login("CLAUDE_CODE_DISABLE_FILE_MENTIONS=1"));
    }
}
