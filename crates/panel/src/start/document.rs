//! Applies the options of `start` to the text of a panel's settings. The owner's own lines stay.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use git_quorum_core::charter::MemberName;
use git_quorum_forge::Account;
use git_quorum_repository::quote;
use git_quorum_repository::reader::read_text;
use git_quorum_team::detection::patterns::lines_of;
use git_quorum_team::detection::tool_settings::ToolSettings;
use git_quorum_team::error::path_setting;
use git_quorum_team::file::with_real_directory;
use git_quorum_team::host::Words;
use git_quorum_team::host::toolchains::version_choices;
use git_quorum_team::network::is_proxy;
use git_quorum_team::runtime::jobs::{WorkingTrees, runner};
use git_quorum_team::session::service::FORGE_MEMBER;
use git_quorum_team::{Code, Error, Result, parse_name};
use serde::de::DeserializeOwned;
use toml_edit::{Array, DocumentMut, InlineTable, Item, Table, value};

use super::copies::{copy, copy_of_value};
use super::detect::preset_and_model;
use super::environment::{is_in_clone, managers, variables};
use super::forge::address::forge_address;
use super::request::{Site, Start, require_yes, usage};
use crate::reviewer::endpoint::Endpoint;
use crate::reviewer::preset::presets;
use crate::reviewer::settings::ReviewerSettings;
use crate::service::panel::check_settings;
use crate::service::state::PanelHome;

const FIRST_LINES: &str = "\
# After an edit, run `git quorum start` in the clone. It shows the change, and the owner signs it.
clone = \"clone\"
directory = \".\"
guard_binaries = true
";

/// The member that runs the tests, and the name of their check.
pub(super) const TESTER: &str = "tests";

/// The key that the mirror logs in with after `--deploy-key`, in the panel's directory.
pub(super) const DEPLOY_KEY: &str = "forge/deploy-key";

/// The table that puts a panel into pull-request mode.
pub(super) const PULL_REQUESTS: &str = "pull_requests";

/// The list of accounts in that table.
pub(super) const MAINTAINERS: &str = "maintainers";

/// The settings of a panel, while they change.
#[derive(Clone)]
pub struct Document(DocumentMut);

impl Document {
    /// Reads the settings file of a panel. If it is gone, its signed copy takes its place.
    pub fn read(panel: &PanelHome, signed: Option<&str>) -> Result<Self> {
        match read_text(&panel.settings(), 1 << 20) {
            Ok(text) => Self::parse(Some(&text), panel),
            Err(error) if error.is_missing() => Self::parse(signed, panel),
            Err(error) => Err(Error::input(error, Code::BadConfig)),
        }
    }

    /// Parses settings. `None` gives those of a new panel.
    pub fn parse(text: Option<&str>, panel: &PanelHome) -> Result<Self> {
        let parsed = text.unwrap_or(FIRST_LINES).parse();
        parsed.map(Self).map_err(|error: toml_edit::TomlError| {
            let (file, why) = (quote::path(panel.settings()), quote::line(error.message()));
            let start = error.span().map_or(0, |span| span.start);
            let before = text.and_then(|text| text.get(..start)).unwrap_or_default();
            let line = before.split('\n').count();
            Error::new(Code::BadConfig, format!("{file}: line {line}: {why}."))
                .hint("correct the file, and run the command again")
        })
    }

    pub fn text(&self) -> String {
        self.0.to_string()
    }

    /// Returns the items of a table. A missing table is empty.
    pub fn entries(&self, table: &str) -> impl Iterator<Item = (&str, &Item)> {
        let table = self.0.get(table).and_then(Item::as_table_like);
        table.into_iter().flat_map(|table| table.iter())
    }

    pub(crate) fn reviewers(&self) -> Result<Vec<MemberName>> {
        let mut names = self
            .entries("reviewers")
            .map(|(name, _)| parse_name(name))
            .collect::<Result<Vec<_>>>()?;
        names.sort();
        Ok(names)
    }

    pub(crate) fn mirror(&self) -> Option<&str> {
        self.0.get("mirror")?.get("url")?.as_str()
    }

    pub(crate) fn mirror_branch(&self) -> Option<&str> {
        self.0.get("mirror")?.get("branch")?.as_str()
    }

    pub(crate) fn has_pull_requests(&self) -> bool {
        self.0.contains_key(PULL_REQUESTS)
    }

    pub(crate) fn publishes_ledger(&self) -> bool {
        let item = self.0.get("mirror").and_then(|it| it.get("publish_ledger"));
        item.and_then(Item::as_bool) == Some(true)
    }

    /// Returns the texts in a list. A missing list is empty.
    pub fn list(&self, table: &str, key: &str) -> Vec<String> {
        let item = self.0.get(table).and_then(|it| it.get(key));
        let values = item.and_then(Item::as_array).into_iter().flatten();
        Vec::from_iter(values.filter_map(|it| it.as_str().map(str::to_owned)))
    }

    /// Replaces a list, unless it has these texts. An empty list is left out.
    pub(crate) fn set_list(&mut self, table: &str, key: &str, texts: &[String]) -> Result<()> {
        if self.list(table, key) != texts {
            let table = self.table(&[table])?;
            match texts {
                [] => table.remove(key),
                _ => table.insert(key, value(Array::from_iter(texts))),
            };
        }
        Ok(())
    }

    /// Returns a value of `[pull_requests]`. A malformed one is `None`, and fails [`Self::check`].
    pub(crate) fn request_setting<T: DeserializeOwned>(&self, key: &str) -> Option<T> {
        let settings: toml::Table = toml::from_str(&self.text()).ok()?;
        let setting = settings.get(PULL_REQUESTS)?.get(key)?;
        setting.clone().try_into().ok()
    }

    pub(crate) fn maintainers(&self) -> Vec<Account> {
        self.request_setting(MAINTAINERS).unwrap_or_default()
    }

    pub fn remove(&mut self, table: &str) {
        self.0.remove(table);
    }

    /// Sets the address of the mirror, and returns its table. `None` leaves the branch as it is.
    pub(crate) fn point_mirror_at(
        &mut self,
        url: &str,
        branch: Option<&str>,
    ) -> Result<&mut Table> {
        let table = self.table(&["mirror"])?;
        table.insert("url", value(url));
        if let Some(branch) = branch {
            table.insert("branch", value(branch));
        }
        self.set_mirror_member(FORGE_MEMBER)?;
        self.table(&["mirror"])
    }

    /// Names the member that acts for the forge.
    pub(crate) fn set_mirror_member(&mut self, name: &str) -> Result<()> {
        let table = self.table(&["mirror"])?;
        if table.get("member").and_then(Item::as_str) != Some(name) || !table.contains_key("key") {
            table.insert("member", value(name));
            table.insert("key", value(format!("keys/{name}")));
        }
        Ok(())
    }

    pub(crate) fn set_mirror_branch(&mut self, branch: &str) -> Result<()> {
        if self.mirror().is_some() {
            self.table(&["mirror"])?.insert("branch", value(branch));
        }
        Ok(())
    }

    /// Applies a request. `has_check` says whether the charter will have a check.
    pub(crate) fn apply(
        &mut self,
        site: &Site<'_>,
        request: &Start,
        has_check: bool,
    ) -> Result<()> {
        for name in &request.removed_reviewers {
            self.table(&["reviewers"])?.remove(name.as_str());
        }
        for text in &request.reviewers {
            self.set_reviewer(site, text, &request.directory)?;
        }
        for name in &request.logins {
            if self.reviewers()?.contains(name) {
                self.offer_api_key(site, name.as_str())?;
            }
        }
        if self.reviewers()?.is_empty() {
            let next = "name one: git quorum start --reviewer claude";
            return Err(usage("A panel needs a reviewer.", next));
        }
        if has_check {
            self.set_tester(site, request)?;
        } else if request.setup.is_some()
            || !request.check_files.is_empty()
            || !request.readable.is_empty()
            || !request.env.is_empty()
        {
            let message =
                "--setup, --check-file, --read and --env prepare a check, and there is none.";
            return Err(usage(message, "name it too: --check COMMAND"));
        }
        if let Some(line) = &request.notify {
            let command = command(site, "--notify", line, &request.directory)?;
            self.0.insert("notify", value(command));
        }
        if let Some(limit) = request.parallel_reviews {
            self.0.insert("parallel_reviews", value(i64::from(limit)));
        }
        if let Some(limit) = request.reviews_per_day {
            self.0.insert("reviews_per_day", value(i64::from(limit)));
        }
        if request.unconfined {
            self.0.insert("confine", value(false));
        }
        self.set_mirror(site, request)
    }

    fn set_reviewer(&mut self, site: &Site<'_>, text: &str, directory: &Path) -> Result<()> {
        let (name, line) = text.split_once('=').unzip();
        let name = parse_name(name.unwrap_or(text))?;
        let old = self.preset_of(name.as_str())?;
        let table = self.table(&["reviewers", name.as_str()])?;
        let is_new = table.is_empty();
        table.entry("key").or_insert(value(format!("keys/{name}")));
        let chosen = preset_and_model(line.unwrap_or_default(), directory, site.host)?;
        if let Some((preset, model)) = chosen {
            // A later check would blame the file for a wrong endpoint.
            let typed = ReviewerSettings {
                model: Some(model.to_owned()),
                ..ReviewerSettings::default()
            };
            typed.with_preset(preset)?;
            table.remove("command");
            table.insert("preset", value(preset));
            table.insert("model", value(model));
        } else if let Some(line) = line {
            let command = value(command(site, "--reviewer", line, directory)?);
            // The command replaces `PRESET:MODEL`. Otherwise its evidence would name that model.
            if table.insert("command", command).is_none() && table.remove("preset").is_some() {
                table.remove("model");
            }
        }
        let has_other_key = self.preset_of(name.as_str())?.keys().ne(old.keys());
        if has_other_key {
            self.remove_keys(name.as_str(), &old)?;
        }
        if (is_new || has_other_key) && (chosen.is_some() || line.is_none()) {
            self.offer_api_key(site, name.as_str())?;
        }
        Ok(())
    }

    /// Returns a reviewer's preset with its model. It is empty if there is none, and for an
    /// endpoint, which must not get the keys of the preset's provider.
    fn preset_of(&mut self, reviewer: &str) -> Result<ReviewerSettings> {
        let table = self.table(&["reviewers", reviewer])?;
        let model = table.get("model").and_then(Item::as_str);
        if model.and_then(Endpoint::parse).is_some() {
            return Ok(ReviewerSettings::default());
        }
        let preset = table.get("preset").and_then(Item::as_str);
        let row = presets()?.remove(preset.unwrap_or(reviewer));
        let mut row = row.unwrap_or_default();
        row.model = model.map(String::from);
        Ok(row)
    }

    fn remove_keys(&mut self, reviewer: &str, preset: &ReviewerSettings) -> Result<()> {
        let table = self.table(&["reviewers", reviewer])?;
        if let Some(secrets) = table.get_mut("secrets").and_then(Item::as_table_like_mut) {
            for key in preset.keys() {
                secrets.remove(&key.name);
            }
        }
        Ok(())
    }

    /// Lets the owner choose between the API key of her shell and a login. A key is billed by use, so
    /// it is never taken without a question.
    fn offer_api_key(&mut self, site: &Site<'_>, reviewer: &str) -> Result<()> {
        let preset = self.preset_of(reviewer)?;
        let Some(person) = site.person else {
            return Ok(());
        };
        self.remove_keys(reviewer, &preset)?;
        let set = site.host.environment.iter().filter(|it| !it.1.is_empty());
        for name in set.filter_map(|it| it.0.to_str()) {
            if preset.is_for_provider(name) && preset.keys().all(|key| key.source() != name) {
                person.tell(&format!(
                    "{reviewer} does not get your {name}. To pass it, see `env` and `secrets` in the panel's settings."
                ));
            }
        }
        let found = preset.keys().find_map(|wanted| {
            let (source, name) = (wanted.source(), &wanted.name);
            let key = site.host.variable(source)?.as_encoded_bytes().trim_ascii();
            (!key.is_empty()).then_some((source, name, key))
        });
        let Some((source, name, key)) = found else {
            return Ok(());
        };
        let question =
            format!("Let {reviewer} use a copy of your {source}, in place of a login? [y/N] ");
        if require_yes(&person.ask(&[], &question)?).is_ok() {
            let copy = copy_of_value(site, name, key)?;
            let secrets = self.table(&["reviewers", reviewer, "secrets"])?;
            secrets.insert(name, value(copy));
        }
        Ok(())
    }

    fn set_tester(&mut self, site: &Site<'_>, request: &Start) -> Result<()> {
        let table = self.table(&["testers", TESTER])?;
        table
            .entry("key")
            .or_insert(value(format!("keys/{TESTER}")));
        match request.setup.as_deref() {
            Some("") => drop(table.remove("setup")),
            Some(line) => drop(table.insert("setup", value(line))),
            None => {}
        }
        for file in &request.check_files {
            let Ok(inside) = file.strip_prefix(site.repo.work_dir()) else {
                let message = format!("{} is outside of this clone.", quote::path(file));
                return Err(usage(
                    message,
                    "put it where the tests expect it, and name it there",
                ));
            };
            let files = table.entry("files").or_insert(value(InlineTable::new()));
            if let Some(files) = files.as_table_like_mut() {
                files.insert(&inside.to_string_lossy(), value(copy(site, file)?));
            }
        }
        for path in &request.readable {
            self.allow_reading(path)?;
        }
        for text in &request.env {
            self.set_secret(site, text)?;
        }
        Ok(())
    }

    fn allow_reading(&mut self, path: &Path) -> Result<()> {
        let real = path.canonicalize();
        let real = path_setting(&real.map_err(|error| Error::file(path, error))?)?;
        let tester = self.table(&["testers", TESTER])?;
        let known = tester.entry("read").or_insert(value(Array::new()));
        if let Some(paths) = known.as_array_mut()
            && paths.iter().all(|it| it.as_str() != Some(&real))
        {
            paths.push(real);
        }
        Ok(())
    }

    /// Applies `NAME` or `NAME=VALUE`. An empty value removes the variable.
    fn set_secret(&mut self, site: &Site<'_>, text: &str) -> Result<()> {
        let (name, given) = text.split_once('=').unzip();
        let name = name.unwrap_or(text);
        let is_plain = name
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || it == '_');
        let inherited = site.host.variable(name).and_then(|it| it.to_str());
        let table = self.table(&["testers", TESTER, "secrets"])?;
        match given.or(inherited) {
            Some("") => drop(table.remove(name)),
            Some(secret) if is_plain && !name.is_empty() => {
                table.insert(name, value(copy_of_value(site, name, secret.as_bytes())?));
            }
            // She may have typed a value in place of the name, so the error repeats nothing.
            _ => {
                let message = "--env names no variable of this shell.";
                return Err(usage(message, "export it, or write --env NAME=VALUE"));
            }
        }
        Ok(())
    }

    fn tester(&self) -> Option<&Item> {
        self.0.get("testers")?.get(TESTER)
    }

    pub fn setup(&self) -> Option<String> {
        self.tester()?.get("setup")?.as_str().map(str::to_owned)
    }

    /// Returns the names of the variables that the settings give to the tests.
    pub(crate) fn variables_of_tests(&self) -> Vec<String> {
        let own = ["secrets", "variables"].map(|name| self.tester()?.get(name));
        let tables = own.into_iter().chain([self.0.get("environment")]).flatten();
        let entries = tables
            .filter_map(Item::as_table_like)
            .flat_map(|it| it.iter());
        entries.map(|(name, _)| name.to_owned()).collect()
    }

    /// Returns whether it lacks settings that a new panel gets, or names a clone that is gone.
    pub(crate) fn is_outdated(&self) -> bool {
        let is_old = |tester: &Item| tester.get("ci").is_none() || tester.get("parallel").is_none();
        let source = self.0.get("source").and_then(Item::as_str);
        !self.0.contains_key("hear_disputes")
            || self.tester().is_some_and(is_old)
            || source.is_some_and(|it| !Path::new(it).exists())
    }

    /// Reads the settings of her tools. `None` if the tests do not get them.
    pub(crate) fn tool_settings(&self, site: &Site<'_>) -> Result<Option<ToolSettings>> {
        let Some(tester) = self.tester() else {
            return Ok(None);
        };
        if tester.get("ci").and_then(Item::as_bool) != Some(true) || runner(site.repo)?.is_some() {
            return Ok(None);
        }
        let secrets = tester.get("secrets").and_then(Item::as_table_like);
        let names = secrets.iter().flat_map(|it| it.iter());
        let names = Vec::from_iter(names.map(|(name, _)| name.to_owned()));
        let mut found = ToolSettings::read(site.host, &names)?;
        found.add_rustup_override(site.host, site.top());
        Ok(Some(found))
    }

    fn record_tool_settings(&mut self, site: &Site<'_>) -> Result<()> {
        if self.tester().is_some() {
            let tester = self.table(&["testers", TESTER])?;
            tester.entry("ci").or_insert(value(true));
            tester.entry("parallel").or_insert(value(1));
        }
        let Some(found) = self.tool_settings(site)? else {
            return Ok(());
        };
        let trees = WorkingTrees::of(site.repo)?;
        let mut variables = BTreeMap::new();
        for (name, text) in found.variables {
            if let Some(kept) = trees.value_without(name.as_ref(), text.as_ref()) {
                variables.insert(name, kept.to_string_lossy().into_owned());
            }
        }
        for (name, entries) in [("variables", variables), ("home", found.home)] {
            let table = self.table(&["testers", TESTER, name])?;
            table.clear();
            table.extend(entries);
        }
        Ok(())
    }

    fn set_mirror(&mut self, site: &Site<'_>, request: &Start) -> Result<()> {
        if request.mirror == Some(false) {
            self.0.remove("mirror");
        } else if request.mirror == Some(true) {
            let url = forge_address(site.repo, request.protect.as_deref())?;
            self.point_mirror_at(&url, request.protect.as_deref())?;
        }
        if request.deploy_key && request.token_file.is_some() {
            let message =
                "The mirror logs in with --deploy-key or with --token-file, not with both.";
            return Err(usage(message, "leave out one of them"));
        }
        let is_set = request.publish_ledger.is_some() || request.token_file.is_some();
        if !is_set && !request.deploy_key {
            return Ok(());
        }
        if self.mirror().is_none() {
            let next = "give the clone a remote origin, and add --mirror";
            return Err(usage("This panel has no mirror.", next));
        }
        let table = self.table(&["mirror"])?;
        if let Some(publishes) = request.publish_ledger {
            table.insert("publish_ledger", value(publishes));
        }
        if let Some(file) = &request.token_file {
            table.insert("token_file", value(copy(site, file)?));
        }
        if request.deploy_key {
            table.insert("ssh_key", value(DEPLOY_KEY));
        }
        Ok(())
    }

    /// Records where the owner's shell finds programs. The service itself may have been started by
    /// systemd with a short `PATH`, or by an agent with one of its choice. Also records the clone,
    /// which may lie in a directory that jobs can read, such as `/opt`.
    pub(crate) fn record_environment(&mut self, site: &Site<'_>) -> Result<()> {
        let clone = path_setting(site.top())?;
        self.0.insert("source", value(&clone));
        self.0.entry("hear_disputes").or_insert(value(true));
        let hidden = self.0.entry("hide").or_insert(value(Array::new()));
        if let Some(paths) = hidden.as_array_mut()
            && paths.iter().all(|known| known.as_str() != Some(&clone))
        {
            paths.push(clone);
        }
        let table = self.table(&["environment"])?;
        for (name, text) in variables(site) {
            table.insert(name, value(text));
        }
        self.record_versions(site)?;
        self.record_tool_settings(site)
    }

    /// Records where her version managers are, and which versions her shell chooses. A runner has
    /// toolchains of its own.
    fn record_versions(&mut self, site: &Site<'_>) -> Result<()> {
        if runner(site.repo)?.is_some() {
            return Ok(());
        }
        self.table(&["environment"])?.extend(managers(site));
        let versions = self.table(&["versions"])?;
        versions.clear();
        versions.extend(version_choices(site.host));
        Ok(())
    }

    /// Like [`Self::record_environment`], and also removes the proxies that her shell has no more.
    pub(crate) fn renew_environment(&mut self, site: &Site<'_>) -> Result<()> {
        let table = self.table(&["environment"])?;
        table.retain(|name, _| !is_proxy(name) || site.host.variable(name).is_some());
        self.record_environment(site)
    }

    /// Fails if a panel could not start with these settings.
    pub fn check(&self, site: &Site<'_>, panel: &PanelHome) -> Result<()> {
        check_settings(&self.text(), &panel.settings(), site.repo, site.host)
    }

    /// Returns a table, which is created if it is missing.
    pub(crate) fn table(&mut self, path: &[&str]) -> Result<&mut Table> {
        let mut table = self.0.as_table_mut();
        for name in path {
            let mut new = Table::new();
            new.set_implicit(true);
            let item = table.entry(name).or_insert(Item::Table(new));
            table = item.as_table_mut().ok_or_else(|| {
                let message = format!("In the panel's settings, {name} is not a table.");
                usage(message, &format!("write it as [{}]", path.join(".")))
            })?;
        }
        Ok(table)
    }
}

/// Splits a command, and makes its files absolute. A file of the clone is copied, because the
/// agent could rewrite it.
fn command(site: &Site<'_>, option: &str, line: &str, directory: &Path) -> Result<Array> {
    let words: Words = line
        .parse()
        .map_err(|why| usage(format!("{option}: {why}."), "correct the command"))?;
    let mut array = Array::new();
    for (index, word) in [words.program].into_iter().chain(words.args).enumerate() {
        let may_be_file = word.contains('/') || index == 1 || (index > 0 && word.contains('.'));
        let file = with_real_directory(&directory.join(&word));
        array.push(
            if may_be_file && file.is_file() && is_in_clone(site, &file) {
                copy(site, &file)?
            } else if (may_be_file && file.is_file()) || (index == 0 && word.contains('/')) {
                path_setting(&file)?
            } else {
                word
            },
        );
    }
    Ok(array)
}

/// Returns the settings that are in only one of two texts. Comments and layout do not count, so they
/// can hide nothing.
pub(super) fn difference(old: &str, new: &str) -> Vec<String> {
    let [old, new] = [old, new].map(|text| {
        Vec::from_iter(
            lines_of("panel.toml", text)
                .iter()
                .map(|line| quote::line(line)),
        )
    });
    let removed = old.iter().filter(|line| !new.contains(line));
    let added = new.iter().filter(|line| !old.contains(line));
    let mut lines = Vec::from_iter(removed.map(|line| format!("- {line}")));
    for line in added {
        lines.push(format!("+ {line}"));
        // A line at the end of the file belongs to the last table. Settings are in lower case.
        if let Some((name, _)) = line
            .strip_prefix("environment.")
            .and_then(|it| it.split_once(' '))
            && !name.contains(char::is_uppercase)
            && !is_proxy(name)
        {
            lines.push(format!(
                "  Below [environment], {name} is only a variable of jobs. A setting belongs above it."
            ));
        }
    }
    lines
}

/// Names the settings that differ between two texts. Their values may be secret.
pub(super) fn changed_names(old: &str, new: &str) -> BTreeSet<String> {
    let lines = difference(old, new);
    let changed = lines.iter().filter(|line| line.starts_with(['+', '-']));
    let names = changed.filter_map(|line| line.split(' ').nth(1));
    names
        .map(|name| format!("the setting {name} changes"))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_that_is_appended_to_the_variables_gets_a_warning() {
        let old = "[environment]\nnpm_config_x = '1'\n";
        let added = |line| difference(old, &format!("{old}{line}"));
        assert!(added("notify = 'true'")[1].contains("notify is only a variable"));
        assert_eq!(added("CI = 'true'").len(), 1);
        assert_eq!(added("no_proxy = '*'").len(), 1);
    }
}
