//! Creates a ledger with its repository and its panel, or a successor of one.

use std::collections::BTreeMap;
use std::fs;
use std::sync::Arc;

use git_quorum_core::charter::{RefName, RefPattern};
use git_quorum_core::consensus::Period;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{LaneRef, LedgerRefs};
use git_quorum_repository::quote;
use git_quorum_repository::repo::{PANEL_KEY, Repo, remove_all};
use git_quorum_repository::signer::new_nonce;
use git_quorum_repository::store::find_ledgers;
use git_quorum_repository::wording::{charter_changes, with_and};
use git_quorum_team::changes::attention::takeover::{notice, successor_text};
use git_quorum_team::charter::file::parse_pattern;
use git_quorum_team::charter::forge::{ForgeEdit, with_forge_edits};
use git_quorum_team::error::path_setting;
use git_quorum_team::file::{create_private_directory, directory_of};
use git_quorum_team::instructions::{self, Guidance, Instructed};
use git_quorum_team::runtime::events::EventKind;
use git_quorum_team::session::Session;
use git_quorum_team::session::project::LEDGER_FILE;
use git_quorum_team::setup::init::{Init, create_ledger, refuse_second_ledger};
use git_quorum_team::setup::settings::remember;
use git_quorum_team::setup::switch_ledger::{Succeed, found_successor, succeed};
use git_quorum_team::{Context, Error, Note, Result, SystemClock, parse_name};

use super::announce::announce;
use super::attach::{authors, check_remote_is_free};
use super::authority::record_maintainers;
use super::charter::{Wishes, check_of};
use super::detect::{self, forge_remote};
use super::document::{Document, changed_names};
use super::forge::ci::{self, CiChoice, CiOverview};
use super::forge::connection::Connection;
use super::forge::request_mode::RequestMode;
use super::forge::{ledger_copy, request_table};
use super::inheritance::Inheritance;
use super::locate::{DRAFT_KEY, Tie};
use super::lost_entries::{recover, recover_from_rival};
use super::main_branch::main_branch;
use super::names::OWNER;
use super::owner::{Owner, require_key_or_word};
use super::owners::further_owners;
use super::request::{Site, Start, require_yes, usage};
use super::running::{rule_text, save_settings};
use super::{comparison, own_clone};
use crate::service::forge::MirrorState;
use crate::service::panel::team_settings::settings_in_effect;
use crate::service::restore::Gap;
use crate::service::state::{MachineState, PanelHome, SignedSettings, StateFile, for_repair};

/// What is about to be created.
struct Plan<'a> {
    request: Start,
    /// `None` in direct mode.
    forge: Option<&'a Connection>,
    draft: PanelHome,
    document: Document,
    branch: RefPattern,
    further: BTreeMap<RefName, FurtherBranch>,
    /// The warning that the mirror publishes commits of hers.
    unpushed: Option<String>,
}

/// A branch in pull-request mode beside the main one.
struct FurtherBranch {
    /// The commit after which verification begins.
    start: Oid,
    /// The user's clone has this commit.
    value: Oid,
}

/// Creates the first ledger of a repository. Also returns where the line for agents went.
pub(super) fn first(
    site: &Site<'_>,
    (request, forge): (&Start, Option<&Connection>),
) -> Result<(EntryId, Instructed)> {
    check_remote_is_free(site.repo)?;
    if let Some(remote) = forge_remote(site.repo)? {
        refuse_second_ledger(site.repo, &remote)
            .map_err(|error| ledger_copy::with_ways_on(error, request.again))?;
    }
    let (branch, commit) = match forge {
        Some(forge) => (parse_pattern(forge.remote.branch.as_str())?, forge.tip),
        None => detect::branch(site.repo, request.protect.as_deref())?,
    };
    let mut plan = Plan::agree(site, (request.clone(), forge), branch, commit)?;
    site.require_owner("create the ledger")?;
    ledger_copy::offer(site, &mut plan.document, request.publish_ledger)?;
    let inheritance = match forge {
        Some(forge) if request.again => Inheritance::without_ledger(forge)?,
        _ => Inheritance::default(),
    };
    let (owner, init) = plan.charter(site, (site.repo, commit), commit)?;
    let bare = plan.repository(site, site.repo, commit, Vec::new())?;
    let clone = plan.own_clone(site)?;
    StateFile::UNTRIED.write(&plan.draft.0, &"No trial has passed yet.")?;
    let ledger = create_ledger(&clone, site.context, &init, None)?
        .view
        .ledger;
    // The commit names the ledger, so it comes after the genesis.
    let (first, mut instructed) = plan.first_commit(site, ledger, commit)?;
    site.repo
        .copy_into(&bare, &[format!("+{first}:{}", plan.branch)])?;
    bare.remember_state_root(first, &[&clone, site.repo])?;
    inheritance.sign(site, &clone, &owner)?;
    instructed
        .notes
        .extend(inheritance.lines().into_iter().map(Note::Install));
    if let Some(forge) = forge {
        forge.give_token_to(&plan.draft)?;
    }
    plan.finish(site, ledger, &owner)?;
    plan.record_maintainers(site, ledger, &owner)?;
    Ok((ledger, instructed))
}

/// Gives an untried panel the branch as it is now. The owner may have fixed the tests meanwhile.
pub(super) fn again_from_clone(site: &Site<'_>, panel: &PanelHome) -> Result<Instructed> {
    let session = site.session_of(panel)?;
    let branch = main_branch(site, &session, None)?;
    let (_, commit) = detect::branch(site.repo, Some(&branch))?;
    let guidance = Guidance {
        branch: &branch,
        ledger: session.ledger(),
        names_ledger: true,
        has_requests: false,
    };
    let (first, instructed) = instructions::commit(site.repo, guidance, commit)?;
    let bare = site.open(&panel.repository())?;
    site.repo
        .copy_into(&bare, &[format!("+{first}:{branch}")])?;
    Ok(instructed)
}

/// Creates a successor with new keys. The ledger comes from its panel, or else from this clone.
/// The notes name the open requests that stay blocked.
pub(super) fn successor(
    site: &Site<'_>,
    (request, forge): (&Start, Option<&Connection>),
    old: EntryId,
) -> Result<(EntryId, Vec<Note>)> {
    let panel = site.home.panel(old);
    if panel.repository().exists() && panel.clone_directory().exists() {
        // This clone follows only a successor that has all the decisions which it knows.
        recover(site, &panel, Gap::Behind)?;
        recover_from_rival(site, &panel)?;
    }
    let session = site.home_session(old)?;
    let source = session.repo.clone();
    let (_, charter) = session.charter()?;
    let protected = match forge {
        Some(forge) if charter.protects(&forge.remote.branch) => Some(forge.remote.branch.clone()),
        // A charter may protect only patterns.
        _ => main_branch(site, &session, None)
            .ok()
            .and_then(|it| it.parse().ok()),
    };
    if let Some(name) = &protected
        && !panel.repository().exists()
    {
        detect::require_old_branch(&source, name)?;
    }
    let (branch, commit) = detect::branch(&source, protected.as_ref().map(|it| it.as_str()))?;
    let decided = session.loaded.tally.last_decisions();
    let last = decided
        .iter()
        .find(|it| it.name.as_str() == branch.as_str());
    let commit = match forge {
        // Without the panel's copy, only the forge knows a branch that it merges.
        Some(forge) if !panel.repository().exists() => forge.tip,
        _ => last.and_then(|last| last.value).unwrap_or(commit),
    };
    ledger_copy::require_commit(&source, commit)?;

    let period = branch
        .exact()
        .and_then(|it| session.loaded.tally.period(&it));
    if request.pull_requests == Some(period.is_none()) {
        let message = "A new ledger continues in the mode of the old one.";
        let next = "run `git quorum start --again` first, and change the mode afterwards";
        return Err(usage(message, next));
    }

    let mut request = request.clone();
    let mut kept = further_owners(charter);
    kept.retain(|(name, _)| request.owners.iter().all(|(given, _)| given != name));
    request.owners.extend(kept);
    request.check = request.check.or(check_of(charter).map(str::to_owned));
    let signed = match for_repair(SignedSettings::read(&panel.settings()))? {
        Some(own) => Some(settings_in_effect(&panel, &session, own.text())?),
        None => None,
    };
    let earlier = Document::parse(signed.as_deref(), &panel)?;
    let ci = choose_ci(site, Some(&earlier), &request, forge)?;
    if signed.is_none() && request.reviewers.is_empty() {
        detect::add_reviewers(site, &mut request)?;
        if !ci_overview(ci.as_ref(), forge).tests_changes() {
            detect::add_tests(site, (&source, commit), &mut request)?;
        }
    }
    let mut plan = Plan::make(
        site,
        (request, forge),
        ci.as_ref(),
        branch,
        signed.as_deref(),
    )?;
    plan.inherit_branches(site, &session)?;
    let mut lines = vec!["A new ledger with new keys continues the old one.".to_owned()];
    let may_run_elsewhere = !panel.repository().exists();
    let is_machine = MachineState::of(&panel, charter).is_some();
    if may_run_elsewhere || is_machine || StateFile::RIVAL.path(&panel.0).exists() {
        lines.push(format!(
            "Go on only if no other machine runs the panel of ledger {old}, because two panels \
             would compete."
        ));
    }
    lines.extend(plan.lines()?);
    let inheritance = match forge {
        Some(forge) => Inheritance::of_ledger(site, forge, old)?,
        None => Inheritance::default(),
    };
    lines.extend(inheritance.lines());
    let is_new_clone = may_run_elsewhere && Tie::of(site.repo)? == Tie::Nothing;
    // In a new clone the owner's key is lost with the rest, and no protection can be taken over.
    if !(is_new_clone && site.owner_key.is_some()) {
        require_key_or_word(site, (&panel, charter), "replace the ledger", &lines)?;
    }

    // The same `start` keeps the gaps of the old ledger.
    let start = period.map_or(commit, |it| it.start);
    let (owner, init) = plan.charter(site, (&source, commit), start)?;
    let mut changes = charter_changes(charter, &init.charter);
    let old_settings = signed.as_deref().unwrap_or_default();
    changes.extend(changed_names(old_settings, &plan.document.text()));
    let why = successor_text(changes, notice(&session, site.context)?);
    announce(site, &session, EventKind::Replacing, why.clone())?;

    let bare = plan.repository(site, &source, commit, ledger_refspecs(&source)?)?;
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
    inheritance.sign(site, &clone, &owner)?;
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
    if let Some(forge) = forge {
        forge.give_token_to(&site.home.panel(ledger))?;
    }
    plan.record_maintainers(site, ledger, &owner)?;
    let notes = inheritance.lines().into_iter().map(Note::Install);
    Ok((ledger, notes.collect()))
}

/// Returns `None` in direct mode.
fn choose_ci(
    site: &Site<'_>,
    earlier: Option<&Document>,
    request: &Start,
    forge: Option<&Connection>,
) -> Result<Option<CiChoice>> {
    forge.map_or(Ok(None), |it| ci::choose(site, earlier, request, &it.ci))
}

fn ci_overview(choice: Option<&CiChoice>, forge: Option<&Connection>) -> CiOverview {
    match (choice, forge) {
        (Some(choice), Some(forge)) => CiOverview::of(choice, &forge.ci, None),
        _ => CiOverview::default(),
    }
}

/// Returns the refspecs that bring a server all ledgers of a repository.
pub(super) fn ledger_refspecs(repo: &Repo) -> Result<Vec<String>> {
    let objects = repo.objects()?;
    let mut sources = BTreeMap::new();
    for refs in find_ledgers(repo)?.into_iter().map(LedgerRefs::of) {
        let mut lanes: BTreeMap<String, Oid> = BTreeMap::new();
        for (name, value) in repo.list(&[refs.prefix()])? {
            match refs.read(&name) {
                // A clone has the lanes of its former home and of the forge under these names.
                Some(LaneRef::Remote(_, member)) => {
                    let lane = refs.admitted_from(&name, &member);
                    if let Some(other) = lanes.get(&lane)
                        && objects.is_ancestor(value, *other)?
                    {
                        continue;
                    }
                    lanes.insert(lane.clone(), value);
                    sources.insert(lane, name);
                }
                None | Some(LaneRef::Fork(..)) => {}
                Some(_) => {
                    sources.entry(name.clone()).or_insert(name);
                }
            }
        }
    }
    Ok(Vec::from_iter(
        sources.iter().map(|(to, from)| format!("{from}:{to}")),
    ))
}

impl<'a> Plan<'a> {
    /// Finds what a request leaves open. The person sees that, and may edit the tests.
    fn agree(
        site: &Site<'_>,
        (mut request, forge): (Start, Option<&'a Connection>),
        branch: RefPattern,
        commit: Oid,
    ) -> Result<Self> {
        let ci = choose_ci(site, None, &request, forge)?;
        let overview = ci_overview(ci.as_ref(), forge);
        if request.reviewers.is_empty() {
            detect::add_reviewers(site, &mut request)?;
        } else if request.check.is_some() || site.person.is_none() {
            // A script gets only the tests that it names, unless it may take a review for its CI.
            if !overview.tests_changes() && !overview.advice.is_empty() {
                detect::add_tests(site, (site.repo, commit), &mut request)?;
            }
            let plan = Self::make(site, (request, forge), ci.as_ref(), branch, None)?;
            plan.lines()?.iter().for_each(|line| site.tell(line));
            for line in plan.left_out(site, commit)? {
                site.tell(&line);
            }
            return Ok(plan);
        }
        if !overview.tests_changes() {
            detect::add_tests(site, (site.repo, commit), &mut request)?;
        }
        let Some(person) = site.person else {
            return Self::make(site, (request, forge), ci.as_ref(), branch, None);
        };
        if request.check.is_none() && !overview.tests_changes() {
            if forge.is_some() {
                person.tell("The panel expects no CI on the forge. --expect NAME names it.");
            }
            detect::ask_for_tests(person, &mut request)?;
        }
        loop {
            let plan = Self::make(
                site,
                (request.clone(), forge),
                ci.as_ref(),
                branch.clone(),
                None,
            )?;
            let mut lines = plan.lines()?;
            let way = forge.map_or("commit", |_| "pull request");
            lines.push(format!(
                "One {way} adds a line for agents to AGENTS.md, and {LEDGER_FILE}."
            ));
            lines.extend(plan.left_out(site, commit)?);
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
        (mut request, forge): (Start, Option<&'a Connection>),
        ci: Option<&CiChoice>,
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
        let has_check = request.check.is_some();
        request_table::apply(&mut document, site, (&request, forge), ci, has_check)?;
        document.record_environment(site)?;
        document.check(site, &draft)?;
        site.repo.set_config(DRAFT_KEY, &name)?;
        let mut further = BTreeMap::new();
        for (name, &value) in forge.iter().flat_map(|it| &it.further) {
            further.insert(
                name.clone(),
                FurtherBranch {
                    start: value,
                    value,
                },
            );
        }
        Ok(Self {
            request,
            forge,
            further,
            draft,
            document,
            unpushed: detect::unpushed(site.repo, branch.as_str())?,
            branch,
        })
    }

    /// Takes over the further branches of an old ledger with their starts, and so with their gaps.
    fn inherit_branches(&mut self, site: &Site<'_>, old: &Session) -> Result<()> {
        let Some(forge) = self.forge else {
            return Ok(());
        };
        for Period { name, start, .. } in old.loaded.tally.periods() {
            if name == forge.remote.branch {
                continue;
            }
            let value = match old.repo.read(name.as_str())? {
                Some(copy) if old.repo.is_bare() => {
                    old.repo.copy_into(site.repo, &[copy.to_string()])?;
                    copy
                }
                _ => forge.remote.fetch(&name)?,
            };
            self.further.insert(name, FurtherBranch { start, value });
        }
        Ok(())
    }

    fn lines(&self) -> Result<Vec<String>> {
        let (request, branch) = (&self.request, RefName::shorten(self.branch.as_str()));
        let reviewers = self.document.reviewers()?;
        let mode = self
            .forge
            .and_then(|it| RequestMode::of(&self.document, &it.ci, Some(&it.access)));
        let mut lines = vec![match &mode {
            Some(mode) => {
                let further = self.further.keys().map(RefName::short);
                mode.rule(
                    &with_and([branch].into_iter().chain(further)),
                    "will be",
                    &reviewers,
                )
            }
            None => {
                let rule = rule_text(&reviewers, request.check.is_some());
                format!("{branch} will be protected. {rule}")
            }
        }];
        lines.push(match (&request.setup, &request.check) {
            (Some(setup), Some(check)) => format!("The tests are: {setup}, then {check}"),
            (None, Some(check)) => format!("The tests are: {check}"),
            (_, None) if mode.as_ref().is_some_and(|it| it.ci.tests_changes()) => {
                "No tests will run on this machine. --check COMMAND adds some.".to_owned()
            }
            (_, None) => "No tests will run. --check COMMAND names them.".to_owned(),
        });
        if let (Some(mode), Some(forge)) = (&mode, self.forge) {
            let page = forge.api.address().web_url();
            let login = forge.access.account.as_ref().map_or("", |it| &it.login);
            lines.push(format!("Findings are posted on {page}, as {login}."));
            lines.extend(mode.effects());
        } else if let Some(forge) = self.document.mirror() {
            lines.push(format!(
                "{branch} is pushed to {forge} after the trial, and after each landing."
            ));
            lines.extend(self.unpushed.clone());
        }
        for (name, key) in &request.owners {
            lines.push(format!("{name} is an owner too, with the key {key}."));
        }
        lines.push(
            "A service of your user runs the reviewers. Each review uses your quota.".to_owned(),
        );
        Ok(lines.iter().map(|line| quote::line(line)).collect())
    }

    /// Tells a person what the tests leave out. In pull-request mode, the forge runs all of CI.
    fn left_out(&self, site: &Site<'_>, commit: Oid) -> Result<Vec<String>> {
        if self.forge.is_some() || site.person.is_none() {
            return Ok(Vec::new());
        }
        let check = self.request.check.as_deref();
        let coverage = comparison::of_settings(site, (site.repo, commit), check, &self.document)?;
        let mut lines = Vec::new();
        for message in coverage.warnings() {
            lines.extend(quote::continued(&message).lines().map(str::to_owned));
        }
        Ok(lines)
    }

    /// Returns the commit at which the ledger begins. In direct mode, it adds the line for agents
    /// and the ledger's name.
    fn first_commit(
        &self,
        site: &Site<'_>,
        ledger: EntryId,
        parent: Oid,
    ) -> Result<(Oid, Instructed)> {
        if self.forge.is_some() {
            return Ok((parent, Instructed::default()));
        }
        let guidance = Guidance {
            branch: self.branch.as_str(),
            ledger,
            names_ledger: true,
            has_requests: false,
        };
        let (first, mut instructed) = instructions::commit(site.repo, guidance, parent)?;
        if site.person.is_none() && self.document.mirror().is_some() {
            let warning = self.unpushed.clone().map(Note::Install);
            instructed.notes.extend(warning);
        }
        Ok((first, instructed))
    }

    /// Creates the keys and the first charter. In pull-request mode, verification begins after
    /// `start`.
    fn charter(&self, site: &Site<'_>, commit: (&Repo, Oid), start: Oid) -> Result<(Owner, Init)> {
        let (owner, key) = Owner::create(site, &self.draft)?;
        let mut owners = self.request.owners.clone();
        // A further owner who creates the ledger with her key becomes its first owner.
        owners.retain(|(_, other)| *other != key);
        let wishes = Wishes {
            owners: &owners,
            panel: &self.draft,
            document: &self.document,
            authors: authors(site.repo, None, &self.request.authors)?,
            check: self.request.check.as_deref(),
            follows_settings: true,
            commit: Some(commit),
        };
        let mut listed = Vec::from_iter(self.forge.map(|forge| ForgeEdit::ListBranch {
            name: forge.remote.branch.clone(),
            start,
        }));
        let mut branches = vec![self.branch.clone()];
        for (name, further) in &self.further {
            branches.push(parse_pattern(name.as_str())?);
            listed.push(ForgeEdit::ListBranch {
                name: name.clone(),
                start: further.start,
            });
        }
        let init = Init {
            charter: with_forge_edits(wishes.first_charter(branches, key)?, &listed)?,
            founder: parse_name(OWNER)?,
            key: owner.file.clone(),
            agent: false,
            remote: None,
            local: false,
            nonce: new_nonce()?,
        };
        Ok((owner, init))
    }

    /// Creates the bare repository with the branches, and these refspecs of `source`.
    ///
    /// Nobody has seen what an interrupted run left here, so that is thrown away.
    fn repository(
        &self,
        site: &Site<'_>,
        source: &Repo,
        commit: Oid,
        mut refspecs: Vec<String>,
    ) -> Result<Repo> {
        let (path, clone) = (self.draft.repository(), self.draft.clone_directory());
        for old in [&path, &clone].into_iter().filter(|it| it.exists()) {
            remove_all(old).map_err(|error| Error::file(old, error))?;
        }
        refspecs.push(format!("{commit}:{}", self.branch));
        let bare = source.copy_to_bare(&path, self.branch.as_str(), &refspecs)?;
        for (name, further) in &self.further {
            site.repo
                .copy_into(&bare, &[format!("{}:{name}", further.value)])?;
        }
        Ok(bare)
    }

    fn own_clone(&self, site: &Site<'_>) -> Result<Repo> {
        let remote = path_setting(&self.draft.repository())?;
        own_clone::create(site, &self.draft, &remote, &self.draft.clone_directory())
    }

    fn record_maintainers(&self, site: &Site<'_>, ledger: EntryId, owner: &Owner) -> Result<()> {
        if self.document.maintainers().is_empty() {
            return Ok(());
        }
        record_maintainers(site, &site.home.panel(ledger), owner, &self.document)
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
