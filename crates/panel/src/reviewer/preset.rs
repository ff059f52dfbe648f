//! The presets, which complete the settings of a reviewer.

use std::collections::BTreeMap;

use git_quorum_repository::wording::with_commas;
use git_quorum_team::host::Host;
use git_quorum_team::{Code, Error, Result};

use super::settings::{ApiKey, ReviewerSettings};

pub(crate) fn presets() -> Result<BTreeMap<String, ReviewerSettings>> {
    toml::from_str(include_str!("presets.toml")).map_err(|error| Error::internal(error.to_string()))
}

impl ReviewerSettings {
    /// Completes the settings of the reviewer `name` from its preset, if it has one.
    pub(crate) fn with_preset(mut self, name: &str) -> Result<Self> {
        let wanted = match (&self.preset, &self.command) {
            (Some(preset), _) => preset.as_str(),
            (None, None) => name,
            (None, Some(_)) => return Ok(self),
        };
        let mut presets = presets()?;
        match presets.remove(wanted) {
            Some(mut preset) => {
                if self.login_args.is_some() {
                    preset.headless_login_args = None;
                }
                // Whoever adds an API key must not lose the preset's safeguards. A later value wins.
                let variables = preset.env.iter().chain(&self.env).flatten();
                self.env = Some(variables.cloned().collect());
                if self.command.is_some() {
                    return Ok(self.or(preset));
                }
                self.or(preset).with_endpoint()
            }
            None => {
                let message = format!(
                    "The reviewer {name} has no command, and {wanted:?} is not a preset. The presets \
                     are {}.",
                    with_commas(presets.keys())
                );
                Err(Error::new(Code::BadConfig, message))
            }
        }
    }

    /// Returns the keys that replace a login for the chosen model.
    pub fn keys(&self) -> impl Iterator<Item = &ApiKey> {
        let model = self.model.as_deref().unwrap_or_default();
        let all = self.api_keys.iter().flatten();
        all.filter(|key| model.starts_with(&key.models))
    }

    /// Returns the arguments that log the program in on this machine. `None` if it has no login.
    pub(crate) fn login_on(&self, host: &Host) -> Option<&[String]> {
        let usual = self.login_args.as_deref()?;
        match &self.headless_login_args {
            Some(args) if !host.has_browser() => Some(args),
            _ => Some(usual),
        }
    }

    /// Returns whether a variable chooses the program's provider, or logs in there.
    pub(crate) fn is_for_provider(&self, name: &str) -> bool {
        let mut parts = self.provider_variables.iter().flatten();
        parts.any(|part| name.contains(part))
    }

    /// Takes the shell from a Codex without a sandbox, because a command could ask systemd or Docker
    /// to start a program outside the confinement. Codex has no other tool that reads files.
    pub(crate) fn remove_shell(&mut self) {
        if let Some(args) = &mut self.confined_args
            && let Some(mode) = args.iter_mut().find(|it| *it == "danger-full-access")
        {
            "read-only".clone_into(mode);
            let no_shell = ["-c", "features.shell_tool=false"].map(String::from);
            args.extend(no_shell.clone());
            self.unconfined_args
                .get_or_insert_default()
                .extend(no_shell);
            self.reads_files = Some(false);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn preset(name: &str) -> ReviewerSettings {
        presets().unwrap().remove(name).unwrap()
    }

    #[test]
    fn only_codex_needs_a_shell_to_read_files() {
        for (name, mut settings) in presets().unwrap() {
            settings.remove_shell();
            let args = settings.confined_args.unwrap_or_default().join(" ");
            if name == "codex" {
                assert_eq!(args, "--sandbox read-only -c features.shell_tool=false");
                assert_eq!(settings.reads_files, Some(false));
            } else {
                assert_eq!(args, "", "{name}");
                assert_eq!(settings.reads_files, preset(&name).reads_files, "{name}");
            }
        }
    }

    #[test]
    fn codex_logs_in_with_a_code_where_no_browser_opens() {
        let codex = preset("codex");
        let server = Host::with_variables(&[("SSH_CONNECTION", "any")]);
        assert_eq!(codex.login_on(&server).unwrap(), ["login", "--device-auth"]);
        let desktop = Host::with_variables(&[("DISPLAY", ":0")]);
        assert_eq!(codex.login_on(&desktop).unwrap(), ["login"]);
    }

    #[test]
    fn own_variables_come_after_those_of_the_preset() {
        let key = "ANTHROPIC_API_KEY".to_owned();
        let own = ReviewerSettings {
            env: Some(vec![key.clone()]),
            ..ReviewerSettings::default()
        };
        let expected = [preset("claude").env.unwrap(), vec![key]].concat();
        assert!(expected.len() > 1);
        assert_eq!(own.with_preset("claude").unwrap().env, Some(expected));
    }

    #[test]
    fn the_key_of_opencode_is_that_of_its_models_provider() {
        let mut preset = preset("opencode");
        assert_eq!(preset.keys().count(), 0);
        preset.model = Some("openrouter/anthropic/large".to_owned());
        let sources = Vec::from_iter(preset.keys().map(ApiKey::source));
        assert_eq!(sources, ["OPENROUTER_API_KEY"]);
    }
}
