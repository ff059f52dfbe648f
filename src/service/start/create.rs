//! Creates a ledger with its repository and its panel, or a successor of one.

use std::collections::BTreeMap;
use std::fs;
use std::sync::Arc;

use super::announce::announce;
use super::attach::{authors, check_remote_is_free};
use super::charter::{Wishes, check_of};
use super::detect::{self, forge_remote};
use super::document::{Document, changed_names};
use super::instructions::{self, Instructed};
use super::locate::DRAFT_KEY;
use super::lost_entries::recover;
use super::names::OWNER;
use super::own_clone;
use super::owner::{Owner, require_key_or_word};
use super::request::{Site, Start, require_yes};
use super::running::{rule_text, save_settings};
use super::update::protected_branch;
use crate::charter::{RefName, RefPattern};
use crate::client::error::path_setting;
use crate::client::file::{create_private_directory, directory_of};
use crate::client::runtime::events::EventKind;
use crate::client::session::Session;
use crate::client::session::service::PANEL_KEY;
use crate::client::setup::init::{Init, init_as, refuse_second_ledger};
use crate::client::setup::settings::remember;
use crate::client::setup::switch_ledger::{Succeed, found_successor, succeed};
use crate::client::{Context, Error, Note, Result, SystemClock, parse_name};
use crate::id::{EntryId, Oid};
use crate::ledger::{LaneRef, LedgerRefs};
use crate::quote;
use crate::repo::{Repo, remove_all};
use crate::service::mirror::MirrorState;
use crate::service::restore::Gap;
use crate::service::state::PanelHome;
use crate::service::state::{SignedSettings, StateFile, for_repair};
use crate::service::takeover::{notice, successor_text};
use crate::signer::new_nonce;
use crate::store::find_ledgers;
use crate::wording::charter_changes;

/// What is about to be created.
struct Plan {
    request: Start,
    draft: PanelHome,
    document: Document,
    branch: RefPattern,
    /// The warning that the mirror publishes commits of hers.
    unpushed: Option<String>,
}

/// Creates the first ledger of a repository. Also returns where the line for agents went.
pub(super) fn first(site: &Site<'_>, request: &Start) -> Result<(EntryId, Instructed)> {
    check_remote_is_free(site.repo)?;
    if let Some(forge) = forge_remote(site.repo)? {
        refuse_second_ledger(site.repo, &forge)?;
    }
    let (branch, commit) = detect::branch(site.repo, request.protect.as_deref())?;
    let plan = Plan::agree(site, request.clone(), branch, commit)?;
    site.require_owner("create the ledger")?;
    let (owner, init) = plan.charter(site, (site.repo, commit))?;
    let (first, mut instructed) = instructions::commit(site, plan.branch.as_str(), commit)?;
    if site.person.is_none() && plan.document.mirror().is_some() {
        instructed
            .notes
            .extend(plan.unpushed.clone().map(Note::Install));
    }
    let bare = plan.repository(site.repo, first, Vec::new())?;
    let clone = plan.own_clone(site)?;
    bare.remember_state_root(first, &[&clone, site.repo])?;
    StateFile::UNTRIED.write(&plan.draft.0, &"No trial has passed yet.")?;
    let ledger = init_as(&clone, site.context, &init, None)?.view.ledger;
    plan.finish(site, ledger, &owner)?;
    Ok((ledger, instructed))
}

/// Gives an untried panel the branch as it is now. The owner may have fixed the tests meanwhile.
pub(super) fn again_from_clone(site: &Site<'_>, panel: &PanelHome) -> Result<Instructed> {
    let branch = protected_branch(site.session_of(panel)?.charter()?.1, &Start::default())?;
    let (_, commit) = detect::branch(site.repo, Some(&branch))?;
    let (first, instructed) = instructions::commit(site, &branch, commit)?;
    let bare = site.open(&panel.repository())?;
    site.repo
        .copy_into(&bare, &[format!("+{first}:{branch}")])?;
    Ok(instructed)
}

/// Creates a successor with new keys. The ledger comes from its panel, or else from this clone.
pub(super) fn successor(site: &Site<'_>, request: &Start, old: EntryId) -> Result<EntryId> {
    let panel = site.home.panel(old);
    if panel.repository().exists() && panel.clone_directory().exists() {
        // This clone follows only a successor that has all the decisions which it knows.
        recover(site, &panel, Gap::Behind)?;
    }
    let source = match panel.repository() {
        bare if bare.exists() => site.open(&bare)?,
        _ => site.repo.clone(),
    };
    let session = Session::open(source.clone(), site.context)?;
    let (_, charter) = session.charter()?;
    let protected = charter.protected().iter().find_map(RefPattern::exact);
    let (branch, commit) = detect::branch(&source, protected.as_ref().map(|it| it.as_str()))?;
    let decided = session.loaded.tally.last_decisions();
    let last = decided
        .iter()
        .find(|it| it.name.as_str() == branch.as_str());
    let commit = last.and_then(|last| last.value).unwrap_or(commit);

    let mut request = request.clone();
    request.check = request.check.or(check_of(charter).map(str::to_owned));
    let signed = for_repair(SignedSettings::read(&panel.settings()))?;
    if signed.is_none() && request.reviewers.is_empty() {
        detect::add_reviewers(site, &mut request)?;
        detect::add_tests(site, (&source, commit), &mut request)?;
    }
    let plan = Plan::make(
        site,
        request,
        branch,
        signed.as_ref().map(SignedSettings::text),
    )?;
    let mut lines = vec!["A new ledger with new keys continues the old one.".to_owned()];
    lines.extend(plan.lines()?);
    require_key_or_word(site, (&panel, charter), "replace the ledger", &lines)?;

    let (owner, init) = plan.charter(site, (&source, commit))?;
    let mut changes = charter_changes(charter, &init.charter);
    let old_settings = signed.as_ref().map_or("", SignedSettings::text);
    changes.extend(changed_names(old_settings, &plan.document.text()));
    let why = successor_text(changes, notice(&session, site.context)?);
    announce(site, &session, EventKind::Replacing, why.clone())?;

    let bare = plan.repository(&source, commit, ledger_refspecs(&source)?)?;
    let clone = plan.own_clone(site)?;
    remember(&bare, old, None)?;
    site.join(&clone, old)?;
    // `GIT_QUORUM_TIME` must not backdate the genesis, because the notice ends a week after it.
    let context = Context {
        clock: Arc::new(SystemClock::default()),
        ..site.context.clone()
    };
    let ledger = found_successor(&clone, &context, &init, &why)?.view.ledger;
    let switch = Succeed {
        ledger: ledger.to_string(),
        accept: true,
        remote: None,
        local: true,
    };
    for repo in [&bare, &clone] {
        succeed(repo, site.context, &switch)?;
    }
    MirrorState::pass_on(&panel.0, &plan.draft.0)?;
    panel.retire()?;
    plan.finish(site, ledger, &owner)?;
    create_private_directory(&panel.0)?;
    StateFile::SUCCESSOR.write(&panel.0, &ledger)?;
    for kept in ["homes", "forge"] {
        // Logins must move, because a copy of one would end the other. A missing one is made again.
        let (from, to) = (panel.0.join(kept), site.home.panel(ledger).0.join(kept));
        if from.exists() {
            fs::rename(&from, to).map_err(|error| Error::file(&from, error))?;
        }
    }
    Ok(ledger)
}

/// Returns the refspecs that bring a server all ledgers of a repository.
fn ledger_refspecs(repo: &Repo) -> Result<Vec<String>> {
    let mut sources = BTreeMap::new();
    for refs in find_ledgers(repo)?.into_iter().map(LedgerRefs::of) {
        for name in repo.list(&[refs.prefix()])?.into_keys() {
            match refs.read(&name) {
                // A clone has the lanes of its former home under these names.
                Some(LaneRef::Remote(_, member)) => {
                    sources.insert(refs.admitted_from(&name, &member), name);
                }
                None | Some(LaneRef::Fork(..)) => {}
                Some(_) => drop(sources.entry(name.clone()).or_insert(name)),
            }
        }
    }
    Ok(Vec::from_iter(
        sources.iter().map(|(to, from)| format!("{from}:{to}")),
    ))
}

impl Plan {
    /// Finds what a request leaves open. The person sees that, and may edit the tests.
    fn agree(site: &Site<'_>, mut request: Start, branch: RefPattern, commit: Oid) -> Result<Self> {
        if request.reviewers.is_empty() {
            detect::add_reviewers(site, &mut request)?;
        } else if request.check.is_some() || site.person.is_none() {
            let plan = Self::make(site, request, branch, None)?;
            plan.lines()?.iter().for_each(|line| site.tell(line));
            return Ok(plan);
        }
        detect::add_tests(site, (site.repo, commit), &mut request)?;
        let Some(person) = site.person else {
            return Self::make(site, request, branch, None);
        };
        if request.check.is_none() {
            detect::ask_for_tests(person, &mut request)?;
        }
        loop {
            let plan = Self::make(site, request.clone(), branch.clone(), None)?;
            let mut lines = plan.lines()?;
            lines.push("One commit adds a line for agents to AGENTS.md.".to_owned());
            let typed = person.ask(&lines, "Go on? e edits the tests. [y/N] ")?;
            if typed != "e" {
                return require_yes(&typed).map(|()| plan);
            }
            detect::ask_for_tests(person, &mut request)?;
        }
    }

    /// Completes a request, and fails if its panel could not start. `old` are earlier settings.
    fn make(
        site: &Site<'_>,
        mut request: Start,
        branch: RefPattern,
        old: Option<&str>,
    ) -> Result<Self> {
        let known = site.repo.config(DRAFT_KEY)?.and_then(|it| it.parse().ok());
        let name = known.map_or_else(new_nonce, Ok)?.to_string();
        let draft = site.home.draft(&name);
        if old.is_none() && forge_remote(site.repo)?.is_some() {
            request.mirror.get_or_insert(true);
        }
        request.protect = Some(RefName::shorten(branch.as_str()).to_owned());
        let mut document = Document::parse(old, &draft)?;
        document.apply(site, &request, request.check.is_some())?;
        document.record_environment(site)?;
        document.check(site, &draft)?;
        site.repo.set_config(DRAFT_KEY, &name)?;
        Ok(Self {
            request,
            draft,
            document,
            unpushed: detect::unpushed(site.repo, branch.as_str())?,
            branch,
        })
    }

    fn lines(&self) -> Result<Vec<String>> {
        let (request, branch) = (&self.request, RefName::shorten(self.branch.as_str()));
        let rule = rule_text(&self.document.reviewers()?, request.check.is_some());
        let mut lines = vec![format!("{branch} will be protected. {rule}")];
        lines.push(match (&request.setup, &request.check) {
            (Some(setup), Some(check)) => format!("The tests are: {setup}, then {check}"),
            (None, Some(check)) => format!("The tests are: {check}"),
            (_, None) => "No tests will run. --check COMMAND names them.".to_owned(),
        });
        if let Some(forge) = self.document.mirror() {
            lines.push(format!(
                "{branch} is pushed to {forge} after the trial, and after each landing."
            ));
            lines.extend(self.unpushed.clone());
        }
        lines.push(
            "A service of your user runs the reviewers. Each review uses your quota.".to_owned(),
        );
        Ok(lines.iter().map(|line| quote::line(line)).collect())
    }

    /// Creates the keys and the first charter.
    fn charter(&self, site: &Site<'_>, commit: (&Repo, Oid)) -> Result<(Owner, Init)> {
        let (owner, key) = Owner::create(site, &self.draft)?;
        let wishes = Wishes {
            panel: &self.draft,
            document: &self.document,
            authors: authors(site.repo, None, &self.request.authors)?,
            check: self.request.check.as_deref(),
            commit: Some(commit),
        };
        let init = Init {
            charter: wishes.first_charter(self.branch.clone(), key)?,
            founder: parse_name(OWNER)?,
            key: owner.file.clone(),
            agent: false,
            remote: None,
            local: false,
            nonce: new_nonce()?,
        };
        Ok((owner, init))
    }

    /// Creates the bare repository with the branch and these refspecs of `source`.
    ///
    /// Nobody has seen what an interrupted run left here, so that is thrown away.
    fn repository(&self, source: &Repo, commit: Oid, mut refspecs: Vec<String>) -> Result<Repo> {
        let (path, clone) = (self.draft.repository(), self.draft.clone_directory());
        for old in [&path, &clone].into_iter().filter(|it| it.exists()) {
            remove_all(old).map_err(|error| Error::file(old, error))?;
        }
        refspecs.push(format!("{commit}:{}", self.branch));
        Ok(source.copy_to_bare(&path, self.branch.as_str(), &refspecs)?)
    }

    fn own_clone(&self, site: &Site<'_>) -> Result<Repo> {
        let remote = path_setting(&self.draft.repository())?;
        own_clone::create(site, &self.draft, &remote, &self.draft.clone_directory())
    }

    /// Signs the settings, and makes the draft a panel.
    fn finish(&self, site: &Site<'_>, ledger: EntryId, owner: &Owner) -> Result<()> {
        save_settings(site, (ledger, &self.draft), &self.document, &owner.signer)?;
        let panel = site.home.panel(ledger);
        create_private_directory(directory_of(&panel.0))?;
        // First, so that no panel exists which the next run could not find.
        site.repo.set_config(PANEL_KEY, &ledger.to_string())?;
        fs::rename(&self.draft.0, &panel.0).map_err(|error| Error::file(&panel.0, error))
    }
}
