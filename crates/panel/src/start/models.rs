//! Sets up the models that read first in a team (ADR 0085). The team's watcher runs them.

use std::path::Path;

use git_quorum_core::charter::READS_FIRST;
use git_quorum_core::charter::{Member, MemberKind, MemberName};
use git_quorum_repository::signer::new_nonce;
use git_quorum_team::error::path_setting;
use git_quorum_team::file::{create_private_directory, directory_of, replace};
use git_quorum_team::host::Host;
use git_quorum_team::session::settings_record::{REVIEWERS_KEY, Setting};
use git_quorum_team::{Code, Error, Result, Session, parse_name};
use toml_edit::value;

use super::charter::key_in;
use super::detect::{add_reviewers, installed_presets};
use super::document::Document;
use super::locate::Situation;
use super::request::{Site, Start, usage};
use super::running::log_in_at;
use super::team::check_is_about_reviewers;
use crate::reviewer::preset::presets;
use crate::service::panel::settings::Settings;
use crate::service::panel::{Trial, try_reviewers};
use crate::service::state::PanelHome;

/// Where each team has the keys, the logins and the verdicts of its models, in the user's data directory.
const DIRECTORY: &str = "reviewers";

const FIRST_LINES: &str = "\
# After an edit, confirm it in the clone: git quorum team watch --background
reviews_per_day = 300
";

/// Settings for the models of a team, which are not saved yet.
pub struct TeamModels {
    home: PanelHome,
    document: Document,
    /// The settings of those that the request names.
    named: Settings,
}

/// Returns the preset to offer. `None` if none is installed.
pub fn installed_model(directory: &Path, host: &Host) -> Option<String> {
    let (found, _) = installed_presets(directory, host, "").ok()?;
    found.into_iter().next()
}

/// Returns whether `start` sets up models here, and no panel. Under an approval rule, the reviewer of a
/// panel would read nothing, and each landing would need its vote.
///
/// # Errors
/// If so, and the request is about anything else.
pub fn is_about_models(site: &Site<'_>, request: &Start) -> Result<bool> {
    if site.repo.is_bare() || request.join.is_some() || request.import.is_some() {
        return Ok(false);
    }
    // `start` itself says why a clone cannot be read.
    let Ok(Situation::Team(ledger)) = Situation::of(site) else {
        return Ok(false);
    };
    let session = Session::open(site.repo.clone(), site.context)?;
    // A voter that an earlier release has added needs its service until it is removed.
    let serves_voter = request.reviewers.is_empty() && site.home.panel(ledger).is_in_use();
    if serves_voter || session.charter()?.1.approval_of_changes().is_quorum() {
        return Ok(false);
    }
    check_is_about_reviewers(request)?;
    if let Some(name) = request.removed_reviewers.first() {
        let message = "The reviewers of this team are members without a vote.";
        return Err(usage(
            message,
            &format!("git quorum charter remove-member {name}"),
        ));
    }
    Ok(true)
}

impl TeamModels {
    /// Applies the options about reviewers to the clone's settings.
    pub fn with(site: &Site<'_>, request: &Start) -> Result<Self> {
        let home = home_of(site)?;
        let mut document = Document::read(&home, Some(FIRST_LINES))?;
        let mut rest = request.clone();
        if request.reviewers.is_empty() && document.reviewers()?.is_empty() {
            add_reviewers(site, &mut rest)?;
        }
        let mut names = request.logins.clone();
        for text in &mut rest.reviewers {
            let (name, line) = text.split_once('=').unwrap_or((text, ""));
            names.push(parse_name(name)?);
            // For a panel, `second=codex` is a command.
            if presets()?.contains_key(line) {
                let table = document.table(&["reviewers", name])?;
                table.retain(|key, _| key != "command" && key != "model");
                table.insert("preset", value(line));
                *text = name.to_owned();
            }
        }
        document.apply(site, &rest, false)?;
        let mut named =
            Settings::of_models(&document.text(), &home.settings(), site.top(), site.host)?;
        named.reviewers.retain(|name, _| names.contains(name));
        Ok(Self {
            home,
            document,
            named,
        })
    }

    /// Returns the named models as members. Makes the keys that are missing.
    pub fn members(&self) -> Result<Vec<Member>> {
        let mut members = Vec::new();
        for (name, file) in &self.named.keys {
            if self.named.reviewers.contains_key(name) {
                members.push(Member {
                    domain: name.clone(),
                    key: key_in(file)?,
                    kind: MemberKind::Agent,
                    name: name.clone(),
                    roles: vec![parse_name(READS_FIRST)?],
                    vote: false,
                });
            }
        }
        Ok(members)
    }

    /// Logs the named models in, and gives each a small change. Saves the settings only if all answer,
    /// and returns them for the clone's record.
    pub fn try_and_save(&self, site: &Site<'_>, logins: &[MemberName]) -> Result<Setting> {
        log_in_at(site, &self.named, logins)?;
        for name in self.named.reviewers.keys() {
            site.tell(&format!("Trying {name} on a small change."));
        }
        for (name, trial) in try_reviewers(&self.named, site.context, site.host)? {
            if let Trial::NeedsLogin { words } | Trial::Failed { words } = trial {
                let message = format!(
                    "{name} could not review a small change, so it was not set up: {words}"
                );
                let next = "remove the cause and run the command again, or name another reviewer";
                return Err(Error::new(Code::BadConfig, message).hint(next));
            }
        }
        let file = self.home.settings();
        let text = self.document.text();
        replace(&file, text.as_bytes())?;
        Ok(Setting::Reviewers { file, text })
    }
}

/// Returns the directory of the clone's models. It is recorded at once, so that a login outlasts a
/// failed trial. It cannot be named after the ledger, because `team new` tries its models first.
fn home_of(site: &Site<'_>) -> Result<PanelHome> {
    let Some(file) = site.repo.config_path(REVIEWERS_KEY)? else {
        let name = format!("{:.16}", new_nonce()?.to_string());
        let home = PanelHome(site.home.0.join(DIRECTORY).join(name));
        create_private_directory(&home.0)?;
        site.repo
            .set_config(REVIEWERS_KEY, &path_setting(&home.settings())?)?;
        return Ok(home);
    };
    let home = PanelHome(directory_of(&file).to_owned());
    if home.settings() != file {
        let message = format!("{REVIEWERS_KEY} names a file that this command has not made.");
        return Err(usage(
            message,
            &format!("git config --unset {REVIEWERS_KEY}"),
        ));
    }
    create_private_directory(&home.0)?;
    Ok(home)
}
