//! The connection to the forge for one run of `start` in pull-request mode.
//!
//! Only a run that needs the forge opens one. So the service also starts while the forge is away.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_forge::{Address, Forge, GitAddress};
use git_quorum_forge_ci::access::detect_forge;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::{Expect, Login, RefPush, Repo};
use git_quorum_team::charter::file::parse_pattern;
use git_quorum_team::{Code, Error, Note, Result};
use tempfile::TempDir;

use super::access::{Access, forge_error};
use super::address::forge_address;
use super::ci::CiSurvey;
use super::status_source::StatusSource;
use super::token::{Credential, TOKEN_FILE};
use crate::service::forge::GitLogin;
use crate::service::panel::settings::Settings;
use crate::service::state::{PanelHome, SignedSettings, for_repair};
use crate::start::detect;
use crate::start::document::Document;
use crate::start::locate::Situation;
use crate::start::request::{RequestOptions, Site, Start, usage};

/// A forge on which every read has worked.
pub(crate) struct Connection {
    pub api: Box<dyn Forge>,
    pub access: Access,
    pub remote: ForgeGit,
    /// The value of the branch when the connection was opened. The user's clone has the commit.
    pub tip: Oid,
    /// The same for the further branches that the options protect.
    pub further: BTreeMap<RefName, Oid>,
    pub ci: Rc<CiSurvey>,
    credential: Credential,
}

/// The repository on the forge, as Git reaches it.
pub(crate) struct ForgeGit {
    /// The user's clone, which logs in to the forge.
    git: GitLogin,
    /// The address, without a secret.
    pub url: String,
    /// The panel's main branch.
    pub branch: RefName,
    /// Holds the token for Git, because no panel may exist yet.
    _directory: TempDir,
}

impl Connection {
    /// Opens a connection if the run needs one.
    pub(crate) fn if_needed(
        site: &Site<'_>,
        request: &Start,
        situation: Situation,
    ) -> Result<Option<Self>> {
        let ledger = match situation {
            Situation::Team(_) => return Ok(None),
            Situation::Lost(_) if !request.again => return Ok(None),
            Situation::Own(ledger) | Situation::Lost(ledger) => Some(ledger),
            Situation::New => None,
        };
        // `--again` throws an untried panel away.
        let ledger = ledger.filter(|it| !(request.again && site.home.panel(*it).is_untried()));
        let is_needed = match ledger {
            Some(ledger) => is_needed_for(site, request, ledger)?,
            None => request.pull_requests == Some(true),
        };
        if !is_needed {
            return Ok(None);
        }
        let mut settings = None;
        if let Some(ledger) = ledger {
            settings =
                site.signed_settings(&site.home.panel(ledger), &site.home_session(ledger)?)?;
        }
        Self::open(site, request, settings.as_ref()).map(Some)
    }

    pub(crate) fn open(
        site: &Site<'_>,
        request: &Start,
        settings: Option<&Settings>,
    ) -> Result<Self> {
        let mirror = settings.and_then(|it| it.mirror.as_ref());
        let asked = request.protect.as_deref();
        let branch = find_branch(site, asked.or(mirror.and_then(|it| it.branch.as_deref())))?;
        let url = match mirror {
            Some(mirror) if request.mirror != Some(true) => mirror.url.clone(),
            _ => forge_address(site.repo, Some(branch.as_str()))?,
        };
        // A token that the panel has must never go to another forge.
        let known = match mirror {
            Some(mirror) if mirror.url == url => settings,
            _ => None,
        };
        let address = match known.and_then(|it| it.pull_requests.as_ref()) {
            Some(requests) => requests.forge.clone(),
            None => find_api(site, &url)?,
        };
        let file = request.token_file.as_ref().or(known.and_then(token_file));
        let credential = match (&request.app, file) {
            (Some(app), _) => Credential::of_app(app)?,
            (None, Some(file)) => Credential::read(file)?,
            (None, None) => Credential::ask(site, &address.web_url(), address.kind)?,
        };
        let api = credential.connect(&address, site.repo.environment())?;
        let remote = ForgeGit::new(site, url, branch, &credential)?;

        // The API explains a bad token better than Git does, so its errors come first.
        let fetched = remote.fetch(&remote.branch);
        let short = remote.branch.short();
        let access = Access::try_reads(&*api, short, fetched.as_ref().ok().copied());
        check_access(&address, &access)?;
        let tip = fetched?;
        remote.check_push(tip, &address, &access)?;
        let ci = Rc::new(CiSurvey::of_forge(site.repo, &*api, short, tip)?);
        let mut further = BTreeMap::new();
        for typed in &request.branches.protect {
            let name = parse_branch(typed)?;
            if name != remote.branch {
                further.insert(name.clone(), remote.fetch(&name)?);
            }
        }
        Ok(Self {
            api,
            access,
            remote,
            tip,
            further,
            ci,
            credential,
        })
    }

    /// Returns whether a panel has the token of this connection.
    pub(crate) fn is_token_in(&self, panel: &PanelHome) -> bool {
        self.credential.is_in(&panel.0.join(TOKEN_FILE))
    }

    pub(crate) fn give_token_to(&self, panel: &PanelHome) -> Result<()> {
        self.credential.write(&panel.0.join(TOKEN_FILE))
    }

    /// Warns if the user's own branch has commits that the forge lacks. No mirror pushes them.
    pub(crate) fn note_on_own_commits(&self, site: &Site<'_>) -> Result<Option<Note>> {
        let Some(own) = site.repo.read(self.remote.branch.as_str())? else {
            return Ok(None);
        };
        if site.repo.objects()?.is_ancestor(own, self.tip)? {
            return Ok(None);
        }
        let branch = self.remote.branch.short();
        Ok(Some(Note::Install(format!(
            "Your {branch} has commits that the forge lacks, and only a pull request can bring \
             them there. Keep those that you need on another branch, and reset {branch} to {}.",
            self.tip.short()
        ))))
    }

    /// Returns what the owner should know about the forge's ways to merge, and about the login.
    pub(crate) fn warnings(&self) -> Vec<Note> {
        let branch = self.remote.branch.short();
        let mut lines = Vec::new();
        if self.access.has_merge_queue() {
            lines.push(format!(
                "{branch} has a merge queue, which is not supported: its commits get no status \
                 from the panel. Turn the queue off: {}",
                self.access.rules_url
            ));
        }
        if self.access.allows_fast_forward() {
            lines.push(format!(
                "The forge allows fast-forward merges. Use none for a request that contains a merge \
                 commit, because {branch} would then count as rewritten."
            ));
        }
        let mut notes = Vec::from_iter(lines.into_iter().map(Note::Install));
        notes.extend(self.access.advice_on_workflows().map(Note::from));
        notes.extend(StatusSource::advice(&self.access).map(Note::from));
        notes
    }
}

impl ForgeGit {
    fn new(site: &Site<'_>, url: String, branch: RefName, credential: &Credential) -> Result<Self> {
        let scratch = &site.host.options.scratch;
        let directory = tempfile::tempdir_in(scratch).map_err(|it| Error::file(scratch, it))?;
        let git = if GitAddress::parse(&url).is_http() {
            let file = directory.path().join(TOKEN_FILE);
            credential.write(&file)?;
            GitLogin::new(site.repo, &url, Login::Token(&file))?
        } else {
            GitLogin::unchanged(site.repo.clone(), &url)
        };
        Ok(Self {
            git,
            url,
            branch,
            _directory: directory,
        })
    }

    /// Returns the present value of a branch, and fetches its commits. No ref moves.
    pub(crate) fn fetch(&self, branch: &RefName) -> Result<Oid> {
        self.fetch_if_present(branch)?.ok_or_else(|| {
            let short = branch.short();
            let next = format!(
                "push {short} there first; if the forge has renamed it, run `git fetch --prune`, \
                 and pass the new name to --protect"
            );
            usage(format!("The forge has no branch {short}."), &next)
        })
    }

    pub(crate) fn fetch_if_present(&self, branch: &RefName) -> Result<Option<Oid>> {
        let name = branch.as_str();
        let Some(&tip) = self.list(name)?.get(name) else {
            return Ok(None);
        };
        self.fetch_objects(&[name.to_owned()])?;
        Ok(Some(tip))
    }

    /// Returns the refs that match a pattern.
    pub(crate) fn list(&self, pattern: &str) -> Result<BTreeMap<String, Oid>> {
        Ok(self
            .git
            .run(|repo| repo.ls_remote(&self.url, &[pattern]))??)
    }

    /// Fetches the objects of these refs into the user's clone. No ref moves.
    pub(crate) fn fetch_objects(&self, names: &[String]) -> Result<()> {
        self.git.run(|repo| repo.fetch(&self.url, names))??;
        Ok(())
    }

    /// Sets another branch of the forge to a commit. `name` is a short name.
    pub(crate) fn force_push(&self, name: &str, commit: Oid) -> Result<()> {
        let pushed = RefPush {
            name: format!("refs/heads/{name}"),
            old: Expect::Any,
            new: Some(commit),
            rewrite: true,
        };
        let updates = [pushed];
        let report = self.git.run(|repo| repo.push(&self.url, &updates, false))?;
        if report?.is_ok() {
            return Ok(());
        }
        let message = format!("The forge has refused the branch {name}.");
        Err(Error::new(Code::Refused, message))
    }

    /// Fails if the token may only read. No read of the API shows that.
    fn check_push(&self, tip: Oid, address: &Address, access: &Access) -> Result<()> {
        // Over SSH the panel may get a key of its own, which the service tries.
        if !GitAddress::parse(&self.url).is_http() {
            return Ok(());
        }
        let unchanged = RefPush {
            name: self.branch.to_string(),
            old: Expect::Any,
            new: Some(tip),
            rewrite: false,
        };
        let rehearse = |repo: &Repo| repo.rehearse_push(&self.url, &unchanged);
        match self.git.run(rehearse)? {
            Ok(_) => Ok(()),
            Err(error) => match Error::from(error) {
                error if error.code == Code::AccessDenied => Err(lacking(
                    address,
                    access,
                    &["Git may not push with it".to_owned()],
                )),
                error => Err(error),
            },
        }
    }
}

/// Returns whether a run for an existing ledger needs the forge.
fn is_needed_for(site: &Site<'_>, request: &Start, ledger: EntryId) -> Result<bool> {
    if request.pull_requests == Some(true) {
        return Ok(true);
    }
    if request.again || request.pull_requests == Some(false) {
        let session = site.home_session(ledger)?;
        return Ok(!session.loaded.tally.periods().is_empty());
    }
    let panel = site.home.panel(ledger);
    let concerns_forge = panel.is_untried()
        || request.token_file.is_some()
        || request.app.is_some()
        || request.mirror == Some(true)
        || !request.branches.is_empty();
    if !concerns_forge && request.requests == RequestOptions::default() {
        return Ok(false);
    }
    let Some(signed) = for_repair(SignedSettings::read(&panel.settings()))? else {
        return Ok(false);
    };
    let document = Document::parse(Some(signed.text()), &panel)?;
    let needs_lookup = request.requests.need_lookup(&document.maintainers());
    Ok(document.has_pull_requests() && (concerns_forge || needs_lookup))
}

fn find_branch(site: &Site<'_>, asked: Option<&str>) -> Result<RefName> {
    match asked {
        Some(name) => parse_branch(name),
        None => parse_branch(detect::branch(site.repo, None)?.0.as_str()),
    }
}

pub(super) fn parse_branch(typed: &str) -> Result<RefName> {
    let pattern = parse_pattern(typed)?;
    let name = pattern
        .exact()
        .filter(|it| it.as_str().starts_with("refs/heads/"));
    let next = "name each branch, as in: --protect main --protect release/1.0";
    name.ok_or_else(|| usage(format!("{pattern} is not one branch."), next))
}

fn find_api(site: &Site<'_>, url: &str) -> Result<Address> {
    let found = detect_forge(site.repo, url);
    found.map_err(|error| forge_error("find the API of the remote's forge", &error))
}

/// Returns the file with the token that a panel has for its forge.
fn token_file(settings: &Settings) -> Option<&PathBuf> {
    let file = match &settings.pull_requests {
        Some(requests) => &requests.token_file,
        None => settings.mirror.as_ref()?.token_file.as_ref()?,
    };
    Some(file).filter(|it| it.exists())
}

fn check_access(address: &Address, access: &Access) -> Result<()> {
    if let Some(error) = access.outage() {
        return Err(forge_error(&format!("read {}", address.web_url()), error));
    }
    match access.problems().as_slice() {
        [] => Ok(()),
        problems => Err(lacking(address, access, problems)),
    }
}

fn lacking(address: &Address, access: &Access, problems: &[String]) -> Error {
    let message = format!(
        "The {} does not suffice for {}, so nothing was changed:{}",
        access.login_name(),
        quote::line(&address.web_url()),
        Untrusted(&problems.join("\n")).barred()
    );
    Error::new(Code::AccessDenied, message).hint(access.login_advice())
}
