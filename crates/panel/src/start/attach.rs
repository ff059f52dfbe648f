//! Connects a clone to its panel, and disconnects it.

use std::path::{Path, PathBuf};

use git_quorum_core::charter::{Charter, MemberName, PublicKey, RefName};
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{
    Keeper, PANEL_KEY, REMOTE_KEY, Repo, lfs_address, remove_all, service_key,
};
use git_quorum_team::error::path_setting;
use git_quorum_team::session::identity::{OWNER_KEY_SETTING, SIGN_STATE_KEY};
use git_quorum_team::session::pinned_ledger;
use git_quorum_team::session::service::follow_landing;
use git_quorum_team::session::settings::{AUTHORS, MEMBER_KEY, OWNER_SETTING};
use git_quorum_team::setup::install::{Install, Uninstall, install, note_on_jj, uninstall};
use git_quorum_team::setup::switch_ledger::{Succeed, succeed};
use git_quorum_team::{Error, Note, Result, parse_name};

use super::charter::key_in;
use super::detect::forge_remote;
use super::forge::address::push_addresses;
use super::locate::DRAFT_KEY;
use super::names::{AUTHOR, REMOTE};
use super::owner;
use super::request::{Site, usage};
use crate::service::state::Address;

/// Where the keys for a new ledger wait, below [`AUTHORS`], until the clone follows that ledger.
const NEW_KEYS: &str = "new";

/// The settings with which `git quorum --help` works without a man page. Git turns that command into
/// `git help quorum`, and gives the viewer the name of each page.
const VIEWER: (&str, &str) = ("man.viewer", "git-quorum");
const HELP: (&str, &str) = (
    "man.git-quorum.cmd",
    r#"f() { if test "$1" = git-quorum && ! man -w "$1" >/dev/null 2>&1; then git-quorum --help; else man "$@"; fi; }; f"#,
);

/// Returns the key file of an author that `--author` has added. `None` is the clone's own author.
pub(super) fn author_key(repo: &Repo, name: Option<&MemberName>) -> PathBuf {
    key_below(&repo.git_dir().join(AUTHORS), name)
}

fn key_below(directory: &Path, name: Option<&MemberName>) -> PathBuf {
    directory.join(name.map_or("key".to_owned(), |name| format!("others/{name}")))
}

fn new_keys(repo: &Repo) -> PathBuf {
    repo.git_dir().join(AUTHORS).join(NEW_KEYS)
}

/// Returns whether a charter lists the key that waits for a new ledger.
fn lists_new_key(repo: &Repo, charter: &Charter) -> Result<bool> {
    let file = key_below(&new_keys(repo), None);
    if !file.exists() {
        return Ok(false);
    }
    let key = key_in(&file)?;
    Ok(charter.members().iter().any(|member| member.key == key))
}

/// Returns the authors of this clone, its own first. Creates missing keys. Without a charter, all
/// keys are new, because the present ones may be stolen.
///
/// Each clone has a key of its own, because two sign states for one key could contradict each other.
pub(super) fn authors(
    repo: &Repo,
    charter: Option<&Charter>,
    others: &[MemberName],
) -> Result<Vec<(MemberName, PublicKey)>> {
    let directory = match charter {
        Some(charter) if lists_new_key(repo, charter)? => new_keys(repo),
        Some(_) => repo.git_dir().join(AUTHORS),
        None => {
            // The person of a failed run may have been somebody else.
            remove_directory(&new_keys(repo))?;
            new_keys(repo)
        }
    };
    let key = key_in(&key_below(&directory, None))?;
    let members = charter.map_or(&[][..], Charter::members);
    let removed = charter.map_or(&[][..], Charter::removed);
    let mut name = parse_name(AUTHOR)?;
    for number in 2.. {
        let has_other_key = members.iter().any(|it| it.name == name && it.key != key);
        if !has_other_key && removed.iter().all(|it| it.name != name) {
            break;
        }
        name = parse_name(&format!("{AUTHOR}-{number}"))?;
    }
    let mut authors = vec![(name.clone(), key)];
    for other in others.iter().filter(|other| **other != name) {
        authors.push((other.clone(), key_in(&key_below(&directory, Some(other)))?));
    }
    Ok(authors)
}

/// Replaces the keys of this clone's authors by the new ones, if the charter lists those.
fn adopt_new_keys(repo: &Repo, charter: &Charter) -> Result<()> {
    if !lists_new_key(repo, charter)? {
        return Ok(());
    }
    let (new, present) = (new_keys(repo), repo.git_dir().join(AUTHORS));
    // While the new public key waits, no earlier run has moved the new keys of other authors.
    if new.join("key.pub").exists() {
        remove_directory(&present.join("others"))?;
    }
    // The private key moves last, so an interrupted run is completed by the next one.
    for name in ["key.pub", "others", "key"] {
        let file = new.join(name);
        if file.exists() {
            std::fs::rename(&file, present.join(name)).map_err(|it| Error::file(&file, it))?;
        }
    }
    remove_directory(&new)
}

fn remove_directory(path: &Path) -> Result<()> {
    if !path.exists() {
        return Ok(());
    }
    remove_all(path).map_err(|error| Error::file(path, error))
}

/// Fails if the name of our remote is taken.
pub(super) fn check_remote_is_free(repo: &Repo) -> Result<()> {
    if repo.remote_exists(REMOTE)? && matches!(repo.kind()?.keeper, Keeper::Team) {
        let next = "rename it: git remote rename quorum other";
        return Err(usage("This clone has a remote quorum already.", next));
    }
    Ok(())
}

/// What a clone is connected to.
pub(super) struct Link<'a> {
    pub ledger: EntryId,
    pub address: &'a Address,
    /// `None` for the clone on a server, which only reads.
    pub author: Option<&'a MemberName>,
    /// The owner who works in this clone.
    pub owner: &'a MemberName,
    /// The full name of the main branch.
    pub branch: &'a str,
    pub has_mirror: bool,
}

/// Sets the remote, the author and the hooks, and brings the protected branches up to date.
pub(super) fn attach(site: &Site<'_>, link: &Link<'_>) -> Result<Vec<Note>> {
    let repo = site.repo;
    let short = RefName::shorten(link.branch);
    configure(site, link)?;
    let tracking = format!("refs/remotes/{REMOTE}/{short}");
    repo.fetch(REMOTE, &[format!("+{}:{tracking}", link.branch)])?;
    if pinned_ledger(repo)?.is_some_and(|pinned| pinned != link.ledger) {
        let switch = Succeed {
            ledger: link.ledger.to_string(),
            accept: true,
            remote: None,
            local: false,
        };
        succeed(repo, site.context, &switch)?;
    }
    let session = site.session_of(&site.home.panel(link.ledger))?;
    adopt_new_keys(repo, session.charter()?.1)?;
    site.join(repo, link.ledger)?;
    let mut notes = Vec::new();
    if let Some(commit) = repo.read(&tracking)?
        && repo.fast_forward(link.branch, commit)?.is_err()
    {
        notes.extend(follow_landing(repo, link.branch, commit)?);
    }
    choose_upstream(repo, link.branch, link.has_mirror)?;
    // Two remotes have each of them, so `git switch` would not know from which to create it.
    for (name, commit) in session.protected_branches()? {
        if name.as_str() != link.branch && session.loaded.tally.period(&name).is_some() {
            repo.fetch(
                REMOTE,
                &[format!("+{name}:refs/remotes/{REMOTE}/{}", name.short())],
            )?;
            notes.extend(follow_landing(repo, name.as_str(), commit)?);
            choose_upstream(repo, name.as_str(), link.has_mirror)?;
        }
    }
    let hooks = Install::Clone {
        program: site.home.program(),
        remote: None,
    };
    if let Err(error) = install(repo, &hooks) {
        notes.push(Note::Install(format!(
            "The clone has no hooks, so only the gate protects {short}. {}",
            error.message
        )));
    }
    notes.extend(note_on_jj(repo));
    repo.unset_config(DRAFT_KEY)?;
    Ok(notes)
}

/// Returns the remote that a branch tracks. `None` if it tracks none, or another name there, as
/// after a renaming.
fn tracked_remote(repo: &Repo, branch: &str) -> Result<Option<String>> {
    let short = RefName::shorten(branch);
    if repo.config(&format!("branch.{short}.merge"))?.as_deref() != Some(branch) {
        return Ok(None);
    }
    Ok(repo.config(&format!("branch.{short}.remote"))?)
}

fn track(repo: &Repo, branch: &str, remote: &str) -> Result<()> {
    let short = RefName::shorten(branch);
    repo.set_config(&format!("branch.{short}.merge"), branch)?;
    Ok(repo.set_config(&format!("branch.{short}.remote"), remote)?)
}

/// Lets the branch track her forge, so that tags and relative addresses of submodules work as before.
/// Without a mirror, only the service has what lands.
fn choose_upstream(repo: &Repo, branch: &str, has_mirror: bool) -> Result<()> {
    let tracked = tracked_remote(repo, branch)?;
    let wanted = match forge_remote(repo)? {
        Some(forge) if has_mirror => tracked.clone().filter(|it| it != REMOTE).unwrap_or(forge),
        _ => REMOTE.to_owned(),
    };
    if tracked.as_ref() == Some(&wanted) {
        return Ok(());
    }
    track(repo, branch, &wanted)
}

fn configure(site: &Site<'_>, link: &Link<'_>) -> Result<()> {
    let (repo, panel) = (site.repo, site.home.panel(link.ledger));
    let url = link.address.repository(link.ledger);
    let token = panel.token()?;
    let token = token.ok_or_else(|| Error::internal("The panel has no token."))?;
    if repo.config(&url_key())?.is_some_and(|old| old != url) {
        forget_address(repo)?;
    }
    let key = author_key(repo, None);
    // A relative path moves with the clone. It starts at the directory that contains `.git`.
    let top = site.beside_git_dir();
    let key = match top.and_then(|top| key.strip_prefix(top).ok()) {
        Some(relative) => relative.display().to_string(),
        None => path_setting(&key)?,
    };
    // An empty value drops her own headers, which may hold a login for another host.
    let (header_key, header) = (header_key(&url), format!("Authorization: Bearer {token}"));
    if !repo
        .config_all(&header_key)?
        .ends_with(&[String::new(), header.clone()])
    {
        repo.set_config(&header_key, "")?;
        repo.add_config(&header_key, &header)?;
    }
    // Her rules for other addresses, such as from `http://` to `https://`, yield to a longer one.
    let [for_fetches, for_pushes] = rewrite_keys(&url);
    let settings = [
        (PANEL_KEY, link.ledger.to_string()),
        (&for_fetches, url.clone()),
        (&for_pushes, url.clone()),
        (&service_key(REMOTE), "true".to_owned()),
        // The service has no tags, so `fetch.pruneTags` would delete all of hers.
        (&format!("remote.{REMOTE}.pruneTags"), "false".to_owned()),
        (&url_key(), url),
        (REMOTE_KEY, REMOTE.to_owned()),
        ("quorum.key", key),
        (SIGN_STATE_KEY, format!("{AUTHORS}/state")),
        (OWNER_SETTING, link.owner.to_string()),
        (
            OWNER_KEY_SETTING,
            path_setting(&owner::file_of(site, &panel)?)?,
        ),
    ];
    let member = link.author.map(|name| (MEMBER_KEY, name.to_string()));
    for (name, value) in settings.into_iter().chain(member) {
        if repo.local_config(name)?.as_ref() != Some(&value) {
            repo.set_config(name, &value)?;
        }
    }
    let fetch = format!("remote.{REMOTE}.fetch");
    if repo.config(&fetch)?.is_none() {
        repo.set_config(&fetch, &format!("+refs/heads/*:refs/remotes/{REMOTE}/*"))?;
        // The token must not travel through the user's proxy.
        repo.set_config(&format!("remote.{REMOTE}.proxy"), "")?;
    }
    if repo.config(VIEWER.0)?.is_none() {
        repo.set_config(HELP.0, HELP.1)?;
        repo.set_config(VIEWER.0, VIEWER.1)?;
    }
    // Git LFS downloads from the remote that a branch tracks.
    if let Some(forge) = push_addresses(site.repo, Some(link.branch))?.first() {
        repo.set_config(&format!("remote.{REMOTE}.lfsurl"), &lfs_address(forge))?;
        // No setting keeps `git fetch --all --prune --prune-tags` from deleting her tags.
        repo.set_config(&format!("remote.{REMOTE}.skipFetchAll"), "true")?;
    }
    Ok(())
}

fn url_key() -> String {
    format!("remote.{REMOTE}.url")
}

fn header_key(url: &str) -> String {
    format!("http.{url}.extraHeader")
}

fn rewrite_keys(url: &str) -> [String; 2] {
    ["insteadOf", "pushInsteadOf"].map(|name| format!("url.{url}.{name}"))
}

/// Removes the settings for the address that the service had so far, with its token.
fn forget_address(repo: &Repo) -> Result<()> {
    if let Some(url) = repo.config(&url_key())? {
        for key in rewrite_keys(&url).into_iter().chain([header_key(&url)]) {
            repo.unset_config(&key)?;
        }
    }
    Ok(())
}

/// Makes a clone whose panel has moved away work through the forge. Its members stay the same.
pub(super) fn attach_to_forge(site: &Site<'_>, branch: &str) -> Result<()> {
    let repo = site.repo;
    let Some(forge) = forge_remote(repo)? else {
        let next = "add it, and repeat the command: git remote add origin URL";
        return Err(usage("This clone has no remote for the forge.", next));
    };
    uninstall(repo, Uninstall::Clone)?;
    forget_address(repo)?;
    repo.set_config(REMOTE_KEY, &forge)?;
    if repo.remote_exists(REMOTE)? {
        repo.remove_remote(REMOTE)?;
    }
    if tracked_remote(repo, branch)?.is_none() {
        track(repo, branch, &forge)?;
    }
    // An old value of the forge would make landed changes look pending.
    let tracking = format!("refs/remotes/{forge}/{}", RefName::shorten(branch));
    if let Err(error) = repo.fetch(&forge, &[format!("+{branch}:{tracking}")]) {
        tracing::debug!(%error, "the branch stays old until the next fetch");
    }
    let hooks = Install::Clone {
        program: site.home.program(),
        remote: Some(forge),
    };
    if let Err(error) = install(repo, &hooks) {
        site.tell(&format!("The clone has no hooks. {}", error.message));
    }
    // Last, because it shows that an interrupted run has not finished.
    Ok(repo.unset_config(PANEL_KEY)?)
}

/// Removes the hooks, the remote and the settings. The ledger and the author's key stay.
pub(super) fn detach(repo: &Repo, branch: &str) -> Result<()> {
    uninstall(repo, Uninstall::Clone)?;
    forget_address(repo)?;
    if repo.remote_exists(REMOTE)? {
        repo.remove_remote(REMOTE)?;
    }
    if let Some(forge) = forge_remote(repo)?
        && tracked_remote(repo, branch)?.is_none()
    {
        track(repo, branch, &forge)?;
    }
    repo.remove_config(VIEWER.0, VIEWER.1)?;
    let names = [REMOTE_KEY, MEMBER_KEY, "quorum.key", SIGN_STATE_KEY, HELP.0];
    for name in names
        .into_iter()
        .chain([OWNER_SETTING, OWNER_KEY_SETTING, PANEL_KEY])
    {
        repo.unset_config(name)?;
    }
    Ok(())
}
