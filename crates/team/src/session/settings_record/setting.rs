//! The settings that run a command or weaken a protection, and which changes of them need a person.

use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};

use git_quorum_repository::quote::{self, shell_word};
use git_quorum_repository::reader::read_text;
use git_quorum_repository::repo::{RUNNER, Repo};
use serde::{Deserialize, Serialize};

use crate::Result;

/// The setting with which a clone runs no proposed code unconfined, whatever approvals it has.
pub const CONFINE_KEY: &str = "quorum.confine";

/// The setting with which a user lets proposed code reach her keys.
pub const UNCONFINED_KEY: &str = "quorum.unconfined";

/// The setting with the further paths that confined commands may read.
pub const READ_KEY: &str = "quorum.read";

/// The setting with which a user says whether the tests use a service of her machine.
pub const NEED_SERVICE_KEY: &str = "quorum.testsNeedService";

/// The setting that names the file with the token that reads the forge's CI.
pub const TOKEN_FILE_KEY: &str = "quorum.ciTokenFile";

/// The setting with the repository's address, for a forge whose API the remote does not lead to.
pub const CI_URL_KEY: &str = "quorum.ciUrl";

/// The setting that names the file with the programs of the team's models.
pub const REVIEWERS_KEY: &str = "quorum.reviewers";

/// The size of the largest such file, in bytes.
const REVIEWERS_BYTES: usize = 1 << 16;

/// One value of a Git setting, or one option of a watcher.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Setting {
    Runner(String),
    Confine,
    Unconfined,
    Read(PathBuf),
    NeedService(bool),
    TokenFile(String),
    CiUrl(String),
    /// The file of `quorum.reviewers`. Its text says what runs, so an edit makes another setting.
    Reviewers {
        file: PathBuf,
        text: String,
    },
    /// `--unconfined`
    UnconfinedWatcher,
    /// `--warm`
    Warm,
    /// The argument of `--env`. Its value may be a secret.
    Variable(String),
    /// The command of `--notify`.
    Notify(String),
    /// The argument of `--resume`.
    Resume(String),
}

impl Setting {
    /// Returns whether it can only take something away from the tests, so that anybody may add it.
    fn only_restricts(&self) -> bool {
        matches!(self, Self::Confine | Self::NeedService(true))
    }

    /// Returns whether its absence can only take something away, so that anybody may remove it.
    ///
    /// A runner is a command, but it is also what hides the keys. Without its address, a token would
    /// go to another host.
    fn only_permits(&self) -> bool {
        !self.only_restricts() && !matches!(self, Self::Runner(_) | Self::CiUrl(_))
    }

    /// Returns whether a watcher gets it on its command line, and not from Git's settings.
    pub(super) fn is_option(&self) -> bool {
        matches!(
            self,
            Self::UnconfinedWatcher
                | Self::Warm
                | Self::Variable(_)
                | Self::Notify(_)
                | Self::Resume(_)
        )
    }
}

/// Shows a setting as a user writes it, without the value of a variable.
impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Self::Runner(line) => format!("{RUNNER} {}", shell_word(line)),
            Self::Confine => format!("{CONFINE_KEY} true"),
            Self::Unconfined => format!("{UNCONFINED_KEY} true"),
            Self::Read(path) => format!("{READ_KEY} {}", quote::shell_path(path)),
            Self::NeedService(needs) => format!("{NEED_SERVICE_KEY} {needs}"),
            Self::TokenFile(file) => format!("{TOKEN_FILE_KEY} {}", shell_word(file)),
            Self::CiUrl(url) => format!("{CI_URL_KEY} {}", shell_word(url)),
            Self::Reviewers { file, text } => {
                let mut lines = Vec::from_iter(text.lines().map(str::trim));
                lines.retain(|line| !line.is_empty() && !line.starts_with('#'));
                format!(
                    "{REVIEWERS_KEY} {}: {}",
                    quote::shell_path(file),
                    lines.join(" ")
                )
            }
            Self::UnconfinedWatcher => "--unconfined".to_owned(),
            Self::Warm => "--warm".to_owned(),
            Self::Variable(given) => {
                let name = given.split('=').next().unwrap_or_default();
                format!("--env {}", shell_word(name))
            }
            Self::Notify(line) => format!("--notify {}", shell_word(line)),
            Self::Resume(given) => format!("--resume {}", shell_word(given)),
        };
        f.write_str(&quote::line(&text))
    }
}

/// How a tester runs proposed code. The empty set stands for the defaults.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestSettings(BTreeSet<Setting>);

impl FromIterator<Setting> for TestSettings {
    fn from_iter<I: IntoIterator<Item = Setting>>(settings: I) -> Self {
        Self(settings.into_iter().collect())
    }
}

impl TestSettings {
    /// Returns what Git's settings ask for. [`Self::of`] returns what holds.
    pub fn configured(repo: &Repo) -> Result<Self> {
        let repo = &repo.with_latest_settings();
        let mut all = BTreeSet::new();
        // After a final line break, the shell would run the arguments without the runner.
        if let Some(line) = repo.config(RUNNER)?.as_deref().map(str::trim)
            && !line.is_empty()
        {
            all.insert(Setting::Runner(line.to_owned()));
        }
        if repo.is_on(CONFINE_KEY)? {
            all.insert(Setting::Confine);
        }
        if repo.is_on(UNCONFINED_KEY)? {
            all.insert(Setting::Unconfined);
        }
        if repo.config(NEED_SERVICE_KEY)?.is_some() {
            all.insert(Setting::NeedService(repo.is_on(NEED_SERVICE_KEY)?));
        }
        for path in repo.config_all(READ_KEY)? {
            all.insert(Setting::Read(path.into()));
        }
        all.extend(repo.config(TOKEN_FILE_KEY)?.map(Setting::TokenFile));
        all.extend(repo.config(CI_URL_KEY)?.map(Setting::CiUrl));
        // A file that cannot be read must not stop the tests. Changes then go straight to people.
        if let Some(file) = repo.config_path(REVIEWERS_KEY)?
            && let Ok(text) = read_text(&file, REVIEWERS_BYTES)
        {
            all.insert(Setting::Reviewers { file, text });
        }
        Ok(Self(all))
    }

    pub fn iter(&self) -> impl Iterator<Item = &Setting> {
        self.0.iter()
    }

    pub fn has(&self, setting: &Setting) -> bool {
        self.0.contains(setting)
    }

    /// The shell command that keeps proposed code away from the user's files.
    pub fn runner(&self) -> Option<&str> {
        self.iter().find_map(|setting| match setting {
            Setting::Runner(line) => Some(line.as_str()),
            _ => None,
        })
    }

    /// Returns whether the settings let proposed code run without confinement.
    pub(crate) fn waives_confinement(&self) -> bool {
        self.has(&Setting::Unconfined) && !self.has(&Setting::Confine)
    }

    /// The further paths that confined commands may read.
    pub(crate) fn readable(&self) -> Vec<PathBuf> {
        let paths = self.iter().filter_map(|setting| match setting {
            Setting::Read(path) => Some(path.clone()),
            _ => None,
        });
        paths.collect()
    }

    /// Whether the tests use a service. `None` if the user has not said so.
    pub(crate) fn need_service(&self) -> Option<bool> {
        // Both are there if somebody has restricted what she has confirmed.
        [true, false]
            .into_iter()
            .find(|needs| self.has(&Setting::NeedService(*needs)))
    }

    /// The file with the token that reads the forge's CI.
    pub fn token_file(&self, repo: &Repo) -> Result<Option<PathBuf>> {
        for setting in self.iter() {
            if let Setting::TokenFile(text) = setting {
                return Ok(Some(repo.path_of_setting(text)?));
            }
        }
        Ok(None)
    }

    pub fn ci_url(&self) -> Option<&str> {
        self.iter().find_map(|setting| match setting {
            Setting::CiUrl(url) => Some(url.as_str()),
            _ => None,
        })
    }

    /// The file with the programs of the team's models, and the text that holds for it.
    pub fn reviewers(&self) -> Option<(&Path, &str)> {
        self.iter().find_map(|setting| match setting {
            Setting::Reviewers { file, text } => Some((file.as_path(), text.as_str())),
            _ => None,
        })
    }

    /// Returns those that a watcher gets on its command line.
    pub fn options(&self) -> Self {
        let options = self.iter().filter(|setting| setting.is_option());
        options.cloned().collect()
    }

    /// Returns those that are Git settings.
    pub(super) fn without_options(&self) -> Self {
        Self(&self.0 - &self.options().0)
    }

    pub(super) fn with(&self, other: &Self) -> Self {
        Self(&self.0 | &other.0)
    }

    /// Returns how near anybody may bring these settings to the `wanted` ones.
    ///
    /// For example, she has confirmed a runner and the paths `a` and `b`. Wanted are another runner,
    /// `quorum.confine`, and the paths `b` and `c`. The result has her runner, `quorum.confine` and `b`.
    pub(super) fn towards(&self, wanted: &Self) -> Self {
        let kept = self
            .iter()
            .filter(|own| wanted.has(own) || !own.only_permits());
        let added = wanted.iter().filter(|new| new.only_restricts());
        kept.chain(added).cloned().collect()
    }

    /// Says what must change to make the `wanted` settings of these, one setting at a time.
    pub(super) fn steps_to(&self, wanted: &Self) -> Vec<String> {
        let added = wanted.0.difference(&self.0).map(|new| format!("add {new}"));
        let removed = self
            .0
            .difference(&wanted.0)
            .map(|old| format!("remove {old}"));
        added.chain(removed).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn examples() -> Vec<Setting> {
        vec![
            Setting::Runner("docker run".to_owned()),
            Setting::Confine,
            Setting::Unconfined,
            Setting::Read("/data".into()),
            Setting::NeedService(true),
            Setting::NeedService(false),
            Setting::TokenFile("token".to_owned()),
            Setting::CiUrl("https://forge.example".to_owned()),
            Setting::Reviewers {
                file: "/panel.toml".into(),
                text: "[reviewers.claude]".to_owned(),
            },
            Setting::UnconfinedWatcher,
            Setting::Warm,
            Setting::Variable("A=secret".to_owned()),
            Setting::Notify("tell-me".to_owned()),
            Setting::Resume("codex=go-on {message}".to_owned()),
        ]
    }

    #[test]
    fn without_her_only_restrictions_come_and_only_permissions_go() {
        let all = TestSettings::from_iter(examples());
        let none = TestSettings::default();
        assert_eq!(
            none.steps_to(&none.towards(&all)),
            [
                "add quorum.confine true",
                "add quorum.testsNeedService true"
            ]
        );
        let kept = Vec::from_iter(all.towards(&none).iter().map(Setting::to_string));
        assert_eq!(
            kept,
            [
                "quorum.runner 'docker run'",
                "quorum.confine true",
                "quorum.testsNeedService true",
                "quorum.ciUrl https://forge.example"
            ]
        );
    }

    #[test]
    fn her_runner_stays_when_another_is_wanted() {
        let hers = TestSettings::from_iter([Setting::Runner("docker run".to_owned())]);
        let other = TestSettings::from_iter([Setting::Runner("env".to_owned())]);
        assert_eq!(hers.towards(&other).runner(), Some("docker run"));
    }

    #[test]
    fn the_value_of_a_variable_is_never_shown() {
        let variable = Setting::Variable("A=secret".to_owned());
        assert_eq!(variable.to_string(), "--env A");
    }
}
