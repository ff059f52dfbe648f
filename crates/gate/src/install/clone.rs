//! Installs the hooks of a clone beside all other hooks, and lets `git fetch` bring lanes.
//!
//! Whatever would stop an installation is checked before anything is written. Scripts are written
//! first, and then one change of the settings leads Git to them. A first installation that fails in
//! the middle is undone.

use std::path::{Path, PathBuf};

use git_quorum_core::charter::RefPattern;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::repo::{
    CLONE_HOOKS, FileKind, HOOK_EVENTS, OUR_HOOKS, REF_TIMEOUT, REF_TIMEOUT_KEY, Repo,
    TABLE_TIMEOUT, TABLE_TIMEOUT_KEY, hook_name, is_executable,
};
use git_quorum_repository::store::{LoadError, Trust, load};
use schemars::JsonSchema;
use serde::Serialize;

use super::active::{self, UnhookedWorktree};
use super::error::InstallError;
use super::hook_file::HookFile;
use super::layout::{Home, InstallLayout};
use super::manner::{Manner, command};
use super::script::Filling;
use super::server::{only_ledger, text_of};
use super::{block, relay, script, uninstall};
use crate::clone::lines_of;
use crate::settings::LEDGER_KEY;

/// What helps with a Git that starts hooks for each fetched ref.
const MANY_REFS: &str = "With this version of Git, hooks add a few milliseconds for each fetched \
    branch or tag. `git fetch --atomic` avoids that.";

/// Keeps `git fetch` fast in a clone with a long ledger.
///
/// Git offers the server the commits of all refs, newest first. By default it walks the whole
/// ledger before it offers the genesis, or the lane of a member who has been silent for long.
const NEGOTIATION: &str = "[fetch]\n\tnegotiationAlgorithm = skipping\n";

/// What to install in a clone.
#[derive(Debug, Clone)]
pub struct CloneOptions {
    /// The program that the hooks call.
    pub program: PathBuf,
    /// The remote from which `git fetch` brings lanes. `None` for no remote.
    pub remote: Option<String>,
}

/// What was installed in a clone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct InstalledClone {
    /// The git directory.
    pub repository: PathBuf,
    /// The ledger.
    pub ledger: EntryId,
    /// How Git finds the hooks.
    pub manner: Manner,
    /// The paths of the hooks.
    pub hooks: Vec<PathBuf>,
    /// The protected patterns.
    pub protected: Vec<String>,
    /// The remote from which `git fetch` brings lanes. `None` if it brings none.
    pub fetches: Option<String>,
    /// Each change, for people. Empty if everything was in place.
    pub changes: Vec<String>,
    /// What else the user should know.
    #[serde(skip)]
    pub notes: Vec<String>,
}

/// What an installation must bring about.
struct ClonePlan<'a> {
    repo: &'a Repo,
    layout: InstallLayout,
    program: &'a Path,
    /// Where Git would look for hooks without us.
    earlier: PathBuf,
    manner: Manner,
    fetch: Option<(&'a str, Vec<String>)>,
}

/// Installs the hooks of a clone.
pub fn install_clone(repo: &Repo, options: &CloneOptions) -> Result<InstalledClone, InstallError> {
    if repo.is_bare() {
        return Err(InstallError::Bare(repo.git_dir().to_owned()));
    }
    let (ledger, patterns) = protected(repo)?;
    let mut notes = Vec::new();
    let plan = plan(repo, options, ledger, &mut notes)?;
    check_plan(&plan)?;
    let is_first_install = !active::is_installed(repo)?;
    // The note is only a tip about speed, so an error here does not fail the installation.
    if is_first_install && repo.fetch_runs_hook_for_each_ref().unwrap_or(false) {
        notes.push(MANY_REFS.to_owned());
    }
    let mut changes = Vec::new();
    let made = apply_plan(&plan, &patterns, &mut changes).and_then(|()| check_hooks_run(&plan));
    if let Err(error) = made {
        if is_first_install {
            uninstall::uninstall_clone(repo)?;
        }
        return Err(error);
    }
    Ok(InstalledClone {
        repository: repo.git_dir().to_owned(),
        ledger,
        manner: plan.manner,
        hooks: Vec::from(CLONE_HOOKS.map(|(event, _)| plan.script_path(event))),
        protected: patterns.iter().map(ToString::to_string).collect(),
        fetches: plan.fetch.map(|(remote, _)| remote.to_owned()),
        changes,
        notes,
    })
}

/// Returns the ledger, and the patterns that its charter in force protects.
fn protected(repo: &Repo) -> Result<(EntryId, Vec<RefPattern>), InstallError> {
    let ledger = match repo.config(LEDGER_KEY)? {
        Some(pinned) => pinned
            .parse()
            .map_err(|_| InstallError::Ledger(format!("{LEDGER_KEY} is {pinned:?}")))?,
        None => only_ledger(repo)?,
    };
    let loaded = load(repo, ledger, Trust::Cache).map_err(|error| match error {
        LoadError::NoLedger => InstallError::NoLedger,
        error => InstallError::Ledger(error.to_string()),
    })?;
    let Some(charter) = loaded.charter() else {
        let why = "the charter in force is unknown";
        return Err(InstallError::Ledger(why.to_owned()));
    };
    Ok((ledger, charter.protected().to_vec()))
}

fn plan<'a>(
    repo: &'a Repo,
    options: &'a CloneOptions,
    ledger: EntryId,
    notes: &mut Vec<String>,
) -> Result<ClonePlan<'a>, InstallError> {
    let layout = InstallLayout::of(repo)?;
    let configured = repo.hooks_paths()?;
    // After a move of the clone, our setting still has the old path.
    let last = configured
        .into_iter()
        .rfind(|path| !path.ends_with(OUR_HOOKS));
    let earlier = last.filter(|path| !layout.is_own_hooks(path));
    let manner = if repo.has_config_hooks()? {
        Manner::Config
    } else if earlier.is_none() && can_chain_all_hooks(&layout) {
        Manner::Files
    } else {
        Manner::Folder
    };
    let fetch = match &options.remote {
        Some(remote) => refspecs(repo, remote, &LedgerRefs::of(ledger), notes)?
            .map(|specs| (remote.as_str(), specs)),
        None => None,
    };
    let earlier = earlier.unwrap_or_else(|| layout.own_hooks());
    Ok(ClonePlan {
        repo,
        layout,
        program: &options.program,
        earlier,
        manner,
        fetch,
    })
}

fn can_chain_all_hooks(layout: &InstallLayout) -> bool {
    if layout.own_hooks_are_elsewhere() {
        return false;
    }
    CLONE_HOOKS
        .iter()
        .all(|(event, _)| HookFile::new(layout, event).can_be_chained())
}

/// Returns what to fetch from the remote. `None` where a line of ours would change what else Git
/// fetches.
fn refspecs(
    repo: &Repo,
    remote: &str,
    refs: &LedgerRefs,
    notes: &mut Vec<String>,
) -> Result<Option<Vec<String>>, InstallError> {
    let mut others = repo.config_all(&format!("remote.{remote}.fetch"))?;
    others.retain(|refspec| !block::is_our_refspec(refspec));
    if others.is_empty() {
        notes.push(format!(
            "git fetch does not fetch the ledger, because {remote} has no refspec; `git quorum sync` fetches it"
        ));
        return Ok(None);
    }
    let prefix = refs.prefix();
    if others.iter().any(|refspec| fetches_into(refspec, prefix)) {
        notes.push(format!(
            "git fetch already fetches the ledger, because {remote} is fetched as a mirror"
        ));
        return Ok(None);
    }
    Ok(Some(block::refspecs(refs, remote)))
}

/// Whether the destination of a refspec covers all refs below `prefix`.
fn fetches_into(refspec: &str, prefix: &str) -> bool {
    let Some((_, destination)) = refspec.split_once(':') else {
        return false;
    };
    let start = destination.trim_end_matches('*');
    !start.is_empty() && prefix.starts_with(start)
}

impl ClonePlan<'_> {
    /// Returns the events that get a script. A directory of ours passes every hook on.
    fn events(&self) -> Vec<&'static str> {
        if self.manner != Manner::Folder {
            return Vec::from(CLONE_HOOKS.map(|(event, _)| event));
        }
        // Git looks for the hooks of a push from the git directory.
        let earlier = self.repo.git_dir().join(&self.earlier);
        let sensitive = relay::SENSITIVE_EVENTS
            .into_iter()
            .filter(|event| is_executable(&earlier.join(event)));
        Vec::from_iter(HOOK_EVENTS.into_iter().chain(sensitive))
    }

    fn script_path(&self, event: &'static str) -> PathBuf {
        match self.manner {
            Manner::Files => {
                let file = HookFile::new(&self.layout, event);
                file.active_script().unwrap_or_else(|| file.hook())
            }
            Manner::Config | Manner::Folder => self.layout.hooks().join(event),
        }
    }

    /// Returns the text of the settings that the repository's settings include.
    fn settings(&self) -> Result<String, InstallError> {
        let mut text = format!(
            "# Written by `git quorum install`, removed by `git quorum uninstall`.\n[quorum]\n\thooks = {}\n",
            self.manner.name()
        );
        // A choice of the user stays.
        let chosen = self.repo.config("fetch.negotiationAlgorithm")?;
        if chosen.is_none_or(|algorithm| algorithm == "skipping") {
            text.push_str(NEGOTIATION);
        }
        // Also with refs in files, because `git refs migrate` can change that.
        let timeout = self.repo.config(TABLE_TIMEOUT_KEY)?;
        if timeout.is_none_or(|it| it == TABLE_TIMEOUT) {
            text.push_str(&format!("[reftable]\n\tlockTimeout = {TABLE_TIMEOUT}\n"));
        }
        if self
            .repo
            .config(REF_TIMEOUT_KEY)?
            .is_none_or(|it| it == REF_TIMEOUT)
        {
            text.push_str(&format!("[core]\n\tfilesRefLockTimeout = {REF_TIMEOUT}\n"));
        }
        match self.manner {
            Manner::Config => {
                for (event, _) in CLONE_HOOKS {
                    let command = block::quoted(&command(&self.layout.hooks().join(event))?);
                    let name = hook_name(event);
                    text.push_str(&format!(
                        "[hook \"{name}\"]\n\tcommand = {command}\n\tevent = {event}\n"
                    ));
                }
            }
            Manner::Folder => {
                let path = block::quoted(&text_of(&self.layout.hooks())?);
                text.push_str(&format!("[core]\n\thooksPath = {path}\n"));
            }
            Manner::Files => {}
        }
        Ok(text)
    }
}

/// Refuses a plan that cannot be carried out, or whose hooks Git would not run.
///
/// All working trees share our scripts. If one with a `core.hooksPath` of its own wrote them and
/// then failed, they would lead the others away from the project's hooks.
fn check_plan(plan: &ClonePlan<'_>) -> Result<(), InstallError> {
    script::quoted(plan.program)?;
    script::quoted(&plan.layout.hooks())?;
    if !is_executable(plan.program) {
        let fault = format!("{} is gone, which they call", plan.program.display());
        return Err(InstallError::NotRun(fault));
    }
    if plan.manner == Manner::Folder {
        script::quoted_as_is(&plan.earlier)?;
    }
    if plan.manner == Manner::Config {
        if let Some(fault) = active::disabled_hook(plan.repo)? {
            return Err(InstallError::NotRun(fault));
        }
    } else {
        check_worktrees(plan)?;
    }
    for event in plan.events() {
        if plan.manner == Manner::Files {
            HookFile::new(&plan.layout, event).check_room()?;
        } else {
            place_in_ours(plan, event)?;
        }
    }
    Ok(())
}

/// Refuses if `core.hooksPath` would lead any working tree away from our hooks.
fn check_worktrees(plan: &ClonePlan<'_>) -> Result<(), InstallError> {
    for paths in plan.repo.hooks_paths_of_worktrees()? {
        let shared = if plan.manner == Manner::Folder {
            Some(plan.layout.hooks())
        } else {
            paths
                .shared
                .into_iter()
                .rfind(|it| !it.ends_with(OUR_HOOKS))
        };
        let path = paths.overriding.or(shared);
        if let Some(found) = UnhookedWorktree::of(&plan.layout, plan.manner, paths.git_dir, path) {
            return Err(InstallError::NotRun(found.to_string()));
        }
    }
    Ok(())
}

fn apply_plan(
    plan: &ClonePlan<'_>,
    patterns: &[RefPattern],
    changes: &mut Vec<String>,
) -> Result<(), InstallError> {
    let layout = &plan.layout;
    // With this list the scripts need not start the program for refs that are not protected.
    write_plain(layout, &layout.protected(), &lines_of(patterns), changes)?;
    match plan.manner {
        Manner::Config => put_scripts(plan, changes)?,
        Manner::Files => {
            for (event, text) in CLONE_HOOKS {
                HookFile::new(&plan.layout, event).put(text, plan.program, changes)?;
            }
        }
        Manner::Folder => put_directory(plan, changes)?,
    }
    write_plain(layout, &layout.settings(), &plan.settings()?, changes)?;
    add_block(plan, changes)?;
    take_other_manners_away(plan, changes)?;
    // Until the settings had changed, Git ran the scripts of an earlier installation.
    for home in Home::ALL.into_iter().filter(|home| *home != layout.home) {
        uninstall::clear_home(plan.repo, &layout.with_home(home), changes)?;
    }
    Ok(())
}

fn write_plain(
    layout: &InstallLayout,
    path: &Path,
    text: &str,
    changes: &mut Vec<String>,
) -> Result<(), InstallError> {
    if script::write_file(path, text, FileKind::Plain, layout.sharing)? {
        changes.push(format!("wrote {}", path.display()));
    }
    Ok(())
}

/// Writes our scripts into our own directory. If Git looks only there, each calls the earlier hook
/// through a relay.
fn put_scripts(plan: &ClonePlan<'_>, changes: &mut Vec<String>) -> Result<(), InstallError> {
    for (event, text) in CLONE_HOOKS {
        let (chained, earlier) = (plan.layout.chained_hook(event), plan.earlier.join(event));
        let mut filling = Filling::new(plan.program, plan.layout.sharing);
        if plan.manner == Manner::Folder {
            let relay = relay::to_earlier(&plan.layout, event, &plan.earlier)?;
            script::write_file(&chained, &relay, FileKind::Script, plan.layout.sharing)?;
            filling.chained = Some(&chained);
            filling.earlier = Some(&earlier);
        }
        let text = script::filled(text, filling)?;
        let path = make_room_in_ours(plan, event, changes)?;
        script::write(&path, &text, plan.layout.sharing, changes)?;
    }
    Ok(())
}

/// Where a script of ours goes in our own directory.
struct Place {
    script: PathBuf,
    /// Where the hook that is there now must go first.
    moves_to: Option<PathBuf>,
}

/// A hook manager may have looked for the hooks directory while that was ours, and put its own hook
/// there. Its hook moves to where it would have gone without us, if that place is in the git
/// directory and free.
fn place_in_ours(plan: &ClonePlan<'_>, event: &'static str) -> Result<Place, InstallError> {
    let hook = HookFile::in_ours(&plan.layout, event);
    let mut place = Place {
        script: hook.hook(),
        moves_to: None,
    };
    if !hook.is_foreign() || hook.is_emptied() {
        return Ok(place);
    }
    let to = plan.earlier.join(event);
    if plan.earlier == plan.layout.own_hooks()
        && !plan.layout.own_hooks_are_elsewhere()
        && !script::exists(&to)
    {
        place.moves_to = Some(to);
    } else if plan.manner == Manner::Folder && hook.manager_runs_ours() {
        place.script = hook.legacy();
    } else {
        let from = place.script;
        return Err(InstallError::InOurFolder { from, to });
    }
    Ok(place)
}

/// Frees the place of a script in our own directory, and returns its path.
fn make_room_in_ours(
    plan: &ClonePlan<'_>,
    event: &'static str,
    changes: &mut Vec<String>,
) -> Result<PathBuf, InstallError> {
    let place = place_in_ours(plan, event)?;
    if let Some(to) = place.moves_to {
        script::rename(&place.script, &to)?;
        let from = place.script.display();
        changes.push(format!("moved {from} to {}", to.display()));
    }
    Ok(place.script)
}

/// Writes a hooks directory that passes every hook on to `plan.earlier`. Our own hooks run first.
fn put_directory(plan: &ClonePlan<'_>, changes: &mut Vec<String>) -> Result<(), InstallError> {
    let layout = &plan.layout;
    for event in plan.events() {
        if is_our_event(event) {
            continue;
        }
        let path = make_room_in_ours(plan, event, changes)?;
        let text = relay::to_earlier(layout, event, &plan.earlier)?;
        script::write(&path, &text, layout.sharing, changes)?;
    }
    put_scripts(plan, changes)?;
    let hooks = layout.hooks();
    uninstall::remove_directory(&hooks, |name| is_moved_aside(&hooks, name), changes)
}

/// Whether a hook manager moved this file aside, and our script is back in its former place.
fn is_moved_aside(hooks: &Path, name: &str) -> bool {
    match name.rsplit_once('.') {
        Some((event, "old" | "legacy")) => script::is_ours(&hooks.join(event)),
        _ => false,
    }
}

fn is_our_event(name: &str) -> bool {
    CLONE_HOOKS.iter().any(|(event, _)| *event == name)
}

/// Makes the installation take effect. Until here nothing has changed for Git, except files in its
/// hooks directory.
fn add_block(plan: &ClonePlan<'_>, changes: &mut Vec<String>) -> Result<(), InstallError> {
    let fetch = plan
        .fetch
        .as_ref()
        .map(|(remote, refspecs)| (*remote, refspecs.as_slice()));
    let sections = block::sections(plan.layout.home, fetch);
    if plan.repo.edit_config(|text| block::with(text, &sections))? {
        changes.push(format!("include.path = {}", plan.layout.home.included()));
        if let Some((remote, _)) = fetch {
            changes.push(format!("added the ledger's refs to remote.{remote}.fetch"));
        }
    }
    if plan.manner == Manner::Folder {
        // A later setting may override ours, so ours is moved to the end again.
        if plan.repo.hooks_paths()?.last() != Some(&plan.layout.hooks()) {
            plan.repo
                .edit_config(|text| block::with(&block::without(text), &sections))?;
        }
        // Written last, so that the stamp is younger than the settings.
        let stamp = plan.layout.stamp();
        let written = plan.layout.sharing.write(&stamp, b"");
        written.map_err(InstallError::write(&stamp))?;
    }
    Ok(())
}

/// Removes hooks that were installed in another manner. Otherwise they would run twice.
fn take_other_manners_away(
    plan: &ClonePlan<'_>,
    changes: &mut Vec<String>,
) -> Result<(), InstallError> {
    if plan.manner != Manner::Files {
        for (event, _) in CLONE_HOOKS {
            HookFile::new(&plan.layout, event).take_away(changes)?;
        }
    }
    match plan.manner {
        Manner::Files => uninstall::remove_directory(&plan.layout.hooks(), |_| true, changes)?,
        Manner::Config => {
            uninstall::remove_directory(&plan.layout.hooks(), |name| !is_our_event(name), changes)?;
            uninstall::remove_directory(&plan.layout.chained(), |_| true, changes)?;
        }
        Manner::Folder => return Ok(()),
    }
    script::remove(&plan.layout.stamp()).map(drop)
}

/// Checks that Git will run our hooks, as far as Git can be asked.
fn check_hooks_run(plan: &ClonePlan<'_>) -> Result<(), InstallError> {
    if let Some(fault) = active::why_not_run(plan.repo)? {
        return Err(InstallError::NotRun(fault));
    }
    if plan.manner == Manner::Config {
        for (event, _) in CLONE_HOOKS {
            let name = hook_name(event);
            if !plan.repo.config_hooks(event)?.contains(&name) {
                return Err(InstallError::NotRun(format!("hook.{name} is disabled")));
            }
        }
    }
    match active::unhooked_worktree(plan.repo)? {
        Some(worktree) => Err(InstallError::NotRun(worktree.to_string())),
        None => Ok(()),
    }
}
