//! Installs the server gate in a bare repository: pins the ledger, writes the hooks, and makes the
//! settings that Git needs.
//!
//! Can be run again at any time, and removes nothing that belongs to somebody else.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::repo::{
    FileKind, HOOK_EVENTS, HOOKS_PATH, Repo, RepoError, is_executable,
};
use git_quorum_repository::store::{LoadError, Trust, find_ledgers, load};
use schemars::JsonSchema;
use serde::Serialize;

use super::error::InstallError;
use super::forge::Forge;
use super::hook_file::HookFile;
use super::layout::InstallLayout;
use super::single_hook::{SingleHook, remove_from_forge};
use super::uninstall::{self, Uninstalled};
use super::{relay, script};
use crate::pre_receive::asks_about_all_refs;
use crate::settings::{AUTO_LAND_KEY, FOUNDED_KEY, LEDGER_KEY, REFS_KEY};

/// The hooks of the server gate, with their scripts.
const HOOKS: [(&str, &str); 2] = [
    ("proc-receive", include_str!("../../hooks/proc-receive")),
    ("pre-receive", include_str!("../../hooks/pre-receive")),
];

/// What to install on a server.
#[derive(Debug, Clone)]
pub struct ServerOptions {
    /// The ledger to pin. `None` for the ledger that is pinned already, or the only one there.
    pub ledger: Option<EntryId>,
    /// Whether decided refs move by themselves.
    pub auto_land: bool,
    /// The program that the hooks call.
    pub program: PathBuf,
}

/// Where a gate runs, and whether it refuses.
#[derive(Debug, Clone, Default)]
pub struct GateForm {
    /// The forge that owns the repository. `None` looks for traces of one.
    pub forge: Option<Forge>,
    /// Whether the gate only records what it would refuse.
    pub shadow: bool,
    /// A directory that gets a forge's scripts in place of the git directory.
    pub into: Option<PathBuf>,
}

/// What was installed on a server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct InstalledServer {
    /// The git directory.
    pub repository: PathBuf,
    /// The pinned ledger.
    pub ledger: EntryId,
    /// Whether the server holds the ledger's genesis. Without it nothing is protected yet.
    pub founded: bool,
    /// Whether decided refs move by themselves.
    pub auto_land: bool,
    /// The forge that runs the gate. `None` if Git runs it.
    pub forge: Option<Forge>,
    /// Whether the gate only records what it would refuse.
    pub shadow: bool,
    /// The path of the hook that judges: `proc-receive`, or else the only one.
    pub hook: PathBuf,
    /// Each change, for people. Empty if everything was in place.
    pub changes: Vec<String>,
}

/// Installs the gate that suits the server: in `pre-receive` alone on a forge and in shadow mode,
/// and with `proc-receive` elsewhere.
pub fn install_gate(
    repo: &Repo,
    options: &ServerOptions,
    form: &GateForm,
) -> Result<InstalledServer, InstallError> {
    let root = form.into.as_deref().unwrap_or(repo.git_dir());
    let present = SingleHook::find(root);
    // A directory that `--into` writes replaces the hooks of the repository later.
    let gates = [present, SingleHook::find(repo.git_dir())];
    if form.shadow && gates.iter().flatten().any(|gate| !gate.shadow) {
        return Err(InstallError::OtherGate);
    }
    let named = form.forge.or(present.and_then(|gate| gate.forge));
    let forge = named.or_else(|| Forge::of(root));
    if forge.is_none() && !form.shadow {
        return install_server(repo, options);
    }
    if options.auto_land {
        return Err(InstallError::CannotAutoLand);
    }
    let layout = InstallLayout::of(repo)?;
    if form.into.is_none() || forge.is_none() {
        check_for_single_hook(repo, &layout, forge)?;
    }
    let ledger = match choose_ledger(repo, options.ledger) {
        Ok(ledger) if check_ledger(repo, ledger)? => ledger,
        Ok(_) | Err(InstallError::NoLedger) => return Err(InstallError::Unfounded),
        Err(error) => return Err(error),
    };
    let gate = SingleHook {
        ledger,
        forge,
        shadow: form.shadow,
    };
    if present.is_some_and(|old| old.path(root) != gate.path(root)) {
        return Err(InstallError::OtherGate);
    }
    let mut changes = Vec::new();
    gate.write(&layout, root, &options.program, &mut changes)?;
    Ok(InstalledServer {
        repository: root.to_owned(),
        ledger,
        founded: true,
        auto_land: false,
        forge,
        shadow: gate.shadow,
        hook: gate.path(root),
        changes,
    })
}

/// Refuses a repository in which a gate in `pre-receive` alone would not work.
fn check_for_single_hook(
    repo: &Repo,
    layout: &InstallLayout,
    forge: Option<Forge>,
) -> Result<(), InstallError> {
    check_repository(repo)?;
    if forge.is_some() && repo.is_on("remote.origin.mirror")? {
        return Err(InstallError::PullMirror);
    }
    if has_gate(layout) {
        return Err(InstallError::OtherGate);
    }
    if forge != Some(Forge::GitLab) && layout.own_hooks_are_elsewhere() {
        return Err(InstallError::LinkedHooks(layout.own_hooks()));
    }
    if forge.is_none()
        && let Some(path) = repo.hooks_paths()?.pop()
        && !layout.is_own_hooks(&repo.git_dir().join(&path))
    {
        return Err(InstallError::HooksPath(
            path.display().to_string(),
            layout.own_hooks(),
        ));
    }
    if forge.is_none() {
        HookFile::new(layout, "pre-receive").require_chainable()?;
    }
    Ok(())
}

/// Installs the gate with `proc-receive`.
pub(crate) fn install_server(
    repo: &Repo,
    options: &ServerOptions,
) -> Result<InstalledServer, InstallError> {
    check_repository(repo)?;
    let layout = InstallLayout::of(repo)?;
    if layout.own_hooks_are_elsewhere() {
        return Err(InstallError::LinkedHooks(layout.own_hooks()));
    }
    let override_path = check_hooks_path(repo, &layout)?;
    // Git speaks a protocol with `proc-receive`, so no other one can run after ours.
    let file = HookFile::new(&layout, "proc-receive");
    if file.is_foreign() && !file.is_emptied() {
        return Err(InstallError::ForeignHook(file.hook()));
    }
    for (event, _) in HOOKS {
        HookFile::new(&layout, event).check_room()?;
    }
    let ledger = choose_ledger(repo, options.ledger)?;
    let founded = check_ledger(repo, ledger)?;

    let is_first_install = !has_gate(&layout);
    let mut installation = Installation {
        repo,
        layout: &layout,
        changes: Vec::new(),
    };
    if let Err(error) = installation.run(options, ledger, founded, override_path) {
        if is_first_install {
            uninstall_server(repo)?;
        }
        return Err(error);
    }
    let auto_land = repo
        .config(AUTO_LAND_KEY)?
        .is_some_and(|value| value == "true");
    Ok(InstalledServer {
        repository: repo.git_dir().to_owned(),
        ledger,
        founded,
        auto_land,
        forge: None,
        shadow: false,
        hook: file.hook(),
        changes: installation.changes,
    })
}

/// Returns a file of an installed gate that is missing or has lost its end.
pub fn incomplete_gate_file(repo: &Repo) -> Result<Option<PathBuf>, RepoError> {
    let layout = InstallLayout::of(repo)?;
    if !asks_about_all_refs(repo)? {
        return Ok(Some(layout.config()));
    }
    for (event, template) in HOOKS {
        let hook = HookFile::new(&layout, event).hook();
        let last_line = template.lines().last().unwrap_or_default();
        if !std::fs::read_to_string(&hook).is_ok_and(|text| text.contains(last_line)) {
            return Ok(Some(hook));
        }
    }
    Ok(None)
}

/// Removes the server gate. After that protected refs move like all others.
pub fn uninstall_server(repo: &Repo) -> Result<Uninstalled, InstallError> {
    if !repo.is_bare() {
        return Err(InstallError::NotBare(repo.work_dir().to_owned()));
    }
    let layout = InstallLayout::of(repo)?;
    let mut changes = Vec::new();
    // The settings go first: with the setting and without the hook Git refuses every push.
    take_settings_away(repo, &layout, &mut changes)?;
    for (event, _) in HOOKS {
        HookFile::new(&layout, event).restore(&mut changes)?;
    }
    remove_from_forge(repo.git_dir(), &mut changes)?;
    uninstall::remove_directory(&layout.chained(), |_| true, &mut changes)?;
    uninstall::remove_empty(&layout.directory());
    Ok(Uninstalled {
        repository: repo.git_dir().to_owned(),
        changes,
    })
}

/// Installs the gate, and records its settings, so that removing ours leaves other settings alone.
struct Installation<'a> {
    repo: &'a Repo,
    layout: &'a InstallLayout,
    changes: Vec<String>,
}

impl Installation<'_> {
    /// Writes the hooks, then the settings: with the setting and without the hook Git refuses every
    /// push. `override_path` says whether this repository needs a `core.hooksPath` of its own.
    fn run(
        &mut self,
        options: &ServerOptions,
        ledger: EntryId,
        founded: bool,
        override_path: bool,
    ) -> Result<(), InstallError> {
        // Only `pre-receive` can be taken here, and the gate holds without it.
        for (event, text) in HOOKS {
            HookFile::new(self.layout, event).put_unless_taken(
                text,
                &options.program,
                &mut self.changes,
            )?;
        }
        if override_path {
            self.set(HOOKS_PATH, &text_of(&self.layout.own_hooks())?)?;
        }
        self.set(LEDGER_KEY, &ledger.to_string())?;
        if founded {
            self.set(FOUNDED_KEY, "true")?;
        }
        if options.auto_land {
            self.set(AUTO_LAND_KEY, "true")?;
        }
        if !asks_about_all_refs(self.repo)? {
            // Other values stay, because Git asks about refs that any of them names.
            self.remember(REFS_KEY, "refs")?;
            self.repo.add_config(REFS_KEY, "refs")?;
            self.changes.push(format!("{REFS_KEY} = refs"));
        }
        Ok(())
    }

    fn set(&mut self, key: &str, value: &str) -> Result<(), InstallError> {
        // Only the repository's settings count. A global setting may be the operator's, and the
        // user that receives pushes has other global settings.
        if self.repo.local_config(key)?.as_deref() != Some(value) {
            self.remember(key, value)?;
            self.repo.set_config(key, value)?;
            let meaning = match key {
                FOUNDED_KEY => " (records that the ledger has reached this server)",
                _ => "",
            };
            self.changes.push(format!("{key} = {value}{meaning}"));
        }
        Ok(())
    }

    /// Records a setting before it is made. A recorded setting that does not exist does no harm.
    fn remember(&self, key: &str, value: &str) -> Result<(), InstallError> {
        let path = self.layout.made_settings();
        let mut made = recorded_settings(self.layout)?;
        made.push((key.to_owned(), value.to_owned()));
        let text: String = made
            .iter()
            .map(|(key, value)| format!("{key} {value}\n"))
            .collect();
        script::write_file(&path, &text, FileKind::Plain, self.layout.sharing).map(drop)
    }
}

/// Returns the settings that an installation recorded. There may be no record.
fn recorded_settings(layout: &InstallLayout) -> Result<Vec<(String, String)>, InstallError> {
    let path = layout.made_settings();
    let text = match fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        Err(source) => return Err(RepoError::Io { path, source }.into()),
    };
    let mut settings = Vec::new();
    for line in text.lines() {
        if let Some((key, value)) = line.split_once(' ') {
            settings.push((key.to_owned(), value.to_owned()));
        }
    }
    Ok(settings)
}

fn take_settings_away(
    repo: &Repo,
    layout: &InstallLayout,
    changes: &mut Vec<String>,
) -> Result<(), InstallError> {
    let mut made = recorded_settings(layout)?;
    if made.is_empty() && has_gate(layout) {
        // An installation from before settings were recorded. The pin stays, since it may be
        // somebody else's.
        made = [
            (REFS_KEY, "refs"),
            (FOUNDED_KEY, "true"),
            (AUTO_LAND_KEY, "true"),
        ]
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .to_vec();
    }
    // The setting that was made last makes Git call the hook, so it goes first.
    for (key, value) in made.into_iter().rev() {
        if repo.config_all(&key)?.contains(&value) {
            repo.remove_config(&key, &value)?;
            changes.push(format!("unset {key} = {value}"));
        }
    }
    script::remove(&layout.made_settings()).map(drop)
}

fn has_gate(layout: &InstallLayout) -> bool {
    let hook = HookFile::new(layout, "proc-receive");
    hook.active_script().is_some()
}

fn check_repository(repo: &Repo) -> Result<(), InstallError> {
    if !repo.is_bare() {
        return Err(InstallError::NotBare(repo.work_dir().to_owned()));
    }
    if repo.is_shallow() {
        return Err(InstallError::Shallow);
    }
    if repo.is_partial()? {
        return Err(InstallError::Partial);
    }
    Ok(())
}

/// Checks that Git looks for hooks where ours are. Returns whether that needs a `core.hooksPath` in
/// this repository.
///
/// It does if the path comes from the settings of all repositories. That is allowed only if no
/// other hook stops running or starts running by it.
fn check_hooks_path(repo: &Repo, layout: &InstallLayout) -> Result<bool, InstallError> {
    let Some(path) = repo.hooks_paths()?.pop() else {
        return Ok(false);
    };
    // Git resolves a relative path in the repository.
    let path = repo.git_dir().join(path);
    if layout.is_own_hooks(&path) {
        return Ok(false);
    }
    let is_local = repo.local_config(HOOKS_PATH)?.is_some();
    let refused = is_local || has_hooks(&path) || has_hooks(&layout.own_hooks());
    if refused {
        let path = path.display().to_string();
        return Err(InstallError::HooksPath(path, layout.own_hooks()));
    }
    Ok(true)
}

/// Whether a directory holds an executable hook that is not ours.
fn has_hooks(folder: &Path) -> bool {
    let events = HOOK_EVENTS.iter().chain(&relay::SENSITIVE_EVENTS);
    events
        .map(|event| folder.join(event))
        .any(|path| is_executable(&path) && !script::is_ours(&path))
}

pub(super) fn text_of(path: &Path) -> Result<String, InstallError> {
    path.to_str()
        .map(str::to_owned)
        .ok_or_else(|| InstallError::Path(path.to_owned()))
}

fn choose_ledger(repo: &Repo, asked: Option<EntryId>) -> Result<EntryId, InstallError> {
    if let Some(gate) = SingleHook::find(repo.git_dir()) {
        if asked.is_some_and(|asked| asked != gate.ledger) {
            return Err(InstallError::OtherGate);
        }
        return Ok(gate.ledger);
    }
    let pinned = repo.config(LEDGER_KEY)?;
    if let Some(pinned) = pinned {
        return match (pinned.parse().ok(), asked) {
            (Some(ledger), None) => Ok(ledger),
            (Some(ledger), Some(asked)) if ledger == asked => Ok(ledger),
            _ => Err(InstallError::OtherLedger { pinned }),
        };
    }
    match asked {
        Some(asked) => Ok(asked),
        None => only_ledger(repo),
    }
}

/// Returns the ledger of a repository that holds exactly one.
pub(super) fn only_ledger(repo: &Repo) -> Result<EntryId, InstallError> {
    match find_ledgers(repo)?.as_slice() {
        [] => Err(InstallError::NoLedger),
        [one] => Ok(*one),
        several => Err(InstallError::Several(several.to_vec())),
    }
}

/// Returns whether the ledger is here. Refuses a damaged ledger.
fn check_ledger(repo: &Repo, ledger: EntryId) -> Result<bool, InstallError> {
    let why = match load(repo, ledger, Trust::Nothing) {
        Ok(loaded) => match loaded.problems.first() {
            Some(problem) => format!("{}: {}", problem.name, problem.reject),
            None => return Ok(true),
        },
        Err(LoadError::NoLedger) if repo.list(&[LedgerRefs::of(ledger).prefix()])?.is_empty() => {
            return Ok(false);
        }
        Err(LoadError::NoLedger) => "it has lanes but no genesis".to_owned(),
        Err(error) => error.to_string(),
    };
    Err(InstallError::Ledger(why))
}
