//! Keeps a panel that was restored from a backup from signing twice (`ledger-spec/steps.md`,
//! "Restored panels").
//!
//! Agents can edit the settings and hooks of a clone. So this file only fetches from clones, and
//! runs no command in them.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{Dag, LaneRef};
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Environment, Repo};
use git_quorum_repository::store::push_others;
use git_quorum_team::changes::landing::land::land;
use git_quorum_team::error::path_setting;
use git_quorum_team::{
    Code, Context, Error, Participant, Result, Session, WriteOptions, parse_name,
};
use rustix::io::Errno;
use serde::{Deserialize, Serialize};

use crate::service::forge::{
    ForgeRemote, MirrorSettings, MirrorState, find_rival, is_forge_ahead, load_lanes, unknown_lanes,
};
use crate::service::state::{Move, PanelHome, REPLACE_MACHINE, Rival, StateFile, for_repair};

/// The remote of the panel's clone: the repository with the gate.
const HOME: &str = "origin";

/// How long a person waits for the forge to show a rival.
const FORGE_DEADLINE: Duration = Duration::from_secs(30);

/// The file `clones.json`.
#[derive(Default, Serialize, Deserialize)]
struct KnownClones {
    /// The git directories of the clones in which `start` has run.
    clones: BTreeSet<PathBuf>,
    /// When the file system created the panel's repository. A copy has another time.
    created: Option<SystemTime>,
}

/// Returns the git directories of the clones in which `start` has run for a panel.
pub(crate) fn known_clones(directory: &Path) -> Result<BTreeSet<PathBuf>> {
    let known: Option<KnownClones> = StateFile::CLONES.read(directory)?;
    Ok(known.unwrap_or_default().clones)
}

/// How the ledger of a panel differs from a copy that has more entries of its members.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Gap {
    /// The entries continue the panel's lanes.
    Behind,
    /// The panel has signed other entries in their place.
    Forked,
}

/// Returns why the members `own` must not sign. `None` if they may. `home` has the entries of the
/// panel, and `known` has those and the entries of a copy.
pub(crate) fn gap(own: &[MemberName], home: &Dag, known: &Dag) -> Option<Gap> {
    let gaps = own.iter().filter_map(|member| {
        let tips = known.tips(member);
        let is_lacking = |tip| home.find(known.entry(tip).id).is_none();
        match tips.len() {
            _ if !tips.iter().copied().any(is_lacking) => None,
            1 => Some(Gap::Behind),
            _ => Some(Gap::Forked),
        }
    });
    gaps.max()
}

/// Takes in the lanes of the known clones, and fails if the panel must not sign.
pub(crate) fn ensure_may_sign(
    directory: &Path,
    mirror: Option<&MirrorSettings>,
    context: &Context,
    git: &Environment,
) -> Result<()> {
    let panel = &PanelHome(directory.to_owned());
    if let Some(record) = Move::read(panel)? {
        record.ensure_may_sign()?;
    }
    Rival::ensure_none(directory)?;
    // On a team's server, the lanes outlast the panel.
    if !panel.repository().exists() {
        return Ok(());
    }
    let repo = Repo::discover_with(&panel.clone_directory(), git.clone())?;
    let mut known: KnownClones = StateFile::CLONES.read(&panel.0)?.unwrap_or_default();
    for clone in &known.clones {
        if let Some(gap) = take_in(panel, &repo, clone, context)? {
            return Err(gap.error(clone));
        }
    }
    // Not every file system records the time. Then only clones show a restore.
    let created = panel.repository().metadata().and_then(|it| it.created());
    let created = created.ok();
    if known.created == created {
        return Ok(());
    }
    if known.created.is_some() {
        MirrorState::forget(&panel.0)?;
        let session = at_home(&repo, context)?;
        let own = own_members(panel, &session)?;
        if let Some(mirror) = mirror
            && is_forge_ahead(session, mirror, &own)?
        {
            let message = format!(
                "This panel was restored from a backup, and the forge has commits that it does not \
                 know. It may have landed them, so it signs nothing. {REPLACE_MACHINE} Otherwise \
                 run `git quorum start` in the clone that has seen them land. If no clone has, the \
                 owner runs `git quorum start --again`."
            );
            return Err(Error::new(Code::SignStateAhead, message));
        }
    }
    known.created = created;
    StateFile::CLONES.write(&panel.0, &known)
}

/// Adds a clone to those that a panel knows, and takes in the lanes of all. Returns the gap that
/// remains to this clone. `repo` is the panel's own clone.
pub(crate) fn meet_clone(
    panel: &PanelHome,
    repo: &Repo,
    clone: &Path,
    context: &Context,
) -> Result<Option<Gap>> {
    let mut known: KnownClones = for_repair(StateFile::CLONES.read(&panel.0))?.unwrap_or_default();
    if known.clones.insert(clone.to_owned()) {
        StateFile::CLONES.write(&panel.0, &known)?;
    }
    for other in known.clones.iter().filter(|other| *other != clone) {
        take_in(panel, repo, other, context)?;
    }
    take_in(panel, repo, clone, context)
}

/// Gives a panel the entries that it has once shown to a clone, and lands their decisions. Returns
/// the gap that remains.
fn take_in(panel: &PanelHome, repo: &Repo, clone: &Path, context: &Context) -> Result<Option<Gap>> {
    let mut known = Session::open(repo.clone(), context)?;
    let (path, refs) = (path_setting(clone)?, known.loaded.refs.clone());
    // The clone is listed first, because a running panel may sign meanwhile.
    let listed = match repo.ls_remote(&path, &[&format!("{}*", refs.prefix())]) {
        Ok(listed) => listed,
        Err(error) => {
            if let Err(cause) = clone.read_dir()
                && let Some(denial) = denial_of_access(clone, &cause)
            {
                return Err(denial);
            }
            // People move and delete clones.
            tracing::debug!("{error}");
            return Ok(None);
        }
    };
    let mut home_refs = known.fetch(HOME)?;
    // The clone's own lanes stay there, because its hooks may have refused a proposal in them.
    let (mut shown, mut private) = (Vec::new(), Vec::new());
    for (name, tip) in &listed {
        if let Some(owner) = refs.owner(name)
            && known.loaded.tally.dag().find_oid(*tip).is_none()
        {
            match refs.read(name) {
                Some(LaneRef::Lane(_)) => private.push((name, *tip, owner)),
                _ => shown.push((name, *tip, owner)),
            }
        }
    }
    // An author's sync can bring the votes of a lost landing without its commit.
    let is_behind = !shown.is_empty() || known.can_land(|name| home_refs.get(name).copied());
    if !is_behind && private.is_empty() {
        return Ok(None);
    }
    let add = |known: &mut Session, lanes: &[(&String, _, MemberName)]| -> Result<Option<Gap>> {
        repo.fetch(&path, &Vec::from_iter(lanes.iter().map(|it| it.0.clone())))?;
        for (name, tip, owner) in lanes {
            // A malformed lane proves nothing. Its well-formed entries are added.
            let _ = known.loaded.load_lane(name, *tip, owner)?;
        }
        let (home, dag) = (at_home(repo, context)?, known.loaded.tally.dag());
        let own = Vec::from_iter(dag.authors().filter(|it| panel.key(it).exists()).cloned());
        Ok(gap(&own, home.loaded.tally.dag(), dag))
    };
    match add(&mut known, &shown)? {
        Some(Gap::Forked) => return Ok(Some(Gap::Forked)),
        Some(Gap::Behind) => MirrorState::forget(&panel.0)?,
        None => {}
    }
    if is_behind {
        // These refs have the commits that the panel has shown: proposed ones, and the branch.
        let commits = listed.keys().filter(|name| refs.remote_of(name).is_some());
        repo.fetch(&path, &Vec::from_iter(commits.cloned()))?;
        // A lane that the gate refuses remains as a gap.
        give_to_home(&mut known, &mut home_refs, context)?;
    }
    add(&mut known, &private)
}

/// Asks the forge for a rival once. A forge that cannot be read shows none.
pub(crate) fn look_for_rival(
    panel: &PanelHome,
    repo: &Repo,
    mirror: &MirrorSettings,
    context: &Context,
) -> Result<Option<Rival>> {
    let forge = ForgeRemote::new(&repo.with_deadline(Instant::now() + FORGE_DEADLINE), mirror)?;
    // The forge is listed first, because a running panel may sign and publish meanwhile.
    let Ok(listed) = forge.poll("refs/quorum/") else {
        return Ok(None);
    };
    let mut session = at_home(repo, context)?;
    let own = own_members(panel, &session)?;
    forge.fetch_each(&unknown_lanes(&session.loaded, &listed));
    find_rival(&mut session.loaded, &listed, &own)
}

/// Gives a panel that has stopped for a rival what that has published, and lands its decisions. A
/// successor that left them out would be refused by every clone that knows them.
///
/// Takes nothing if both copies have signed in the same place of a lane.
pub(crate) fn take_in_rival(
    panel: &PanelHome,
    repo: &Repo,
    mirror: &MirrorSettings,
    context: &Context,
) -> Result<()> {
    let mut known = Session::open(repo.clone(), context)?;
    let mut home_refs = known.fetch(HOME)?;
    let forge = ForgeRemote::new(repo, mirror)?;
    let listed = forge.poll(known.loaded.refs.prefix())?;
    // Rubbish that cannot be fetched must not hold the successor up.
    forge.fetch_each(&Vec::from_iter(listed.keys().cloned()));
    let own = own_members(panel, &known)?;
    load_lanes(&mut known.loaded, &listed)?;
    let home = at_home(repo, context)?;
    if gap(&own, home.loaded.tally.dag(), known.loaded.tally.dag()) != Some(Gap::Behind) {
        return Ok(());
    }
    MirrorState::forget(&panel.0)?;
    give_to_home(&mut known, &mut home_refs, context)
}

/// Pushes the lanes that the repository with the gate lacks, and lands their decisions.
fn give_to_home(
    known: &mut Session,
    home_refs: &mut BTreeMap<String, Oid>,
    context: &Context,
) -> Result<()> {
    let nobody = parse_name("no-member")?;
    push_others(&known.repo, &mut known.loaded, HOME, home_refs, &nobody)?;
    let session = Session::open(known.repo.clone(), context)?;
    let mut observer = Participant::observe(session, &WriteOptions::default())?;
    if let Err(error) = land(&mut observer, None) {
        // The running panel tries again, and reports the failure.
        tracing::debug!("{error}");
    }
    Ok(())
}

/// Returns the error for a clone that the system keeps from the service, as macOS does in Documents
/// and Desktop. That clone still exists, and may have entries that the panel lacks.
///
/// Returns `None` for a clone that is gone, and for `EACCES`: a panel that has moved to another
/// account still knows the clones of the old one.
fn denial_of_access(clone: &Path, cause: &io::Error) -> Option<Error> {
    if Errno::from_io_error(cause) != Some(Errno::PERM) {
        return None;
    }
    let message = format!(
        "The system does not let the service read the clone {}, so the panel signs nothing. On \
         macOS, move the clone out of Documents, Desktop and Downloads, or give git-quorum Full \
         Disk Access in System Settings. Then run `git quorum start` in the clone.",
        quote::path(clone)
    );
    Some(Error::new(Code::BadConfig, message))
}

/// Returns the members of the charter in force whose keys a panel has.
pub(crate) fn own_members(panel: &PanelHome, session: &Session) -> Result<Vec<MemberName>> {
    let mut own = Vec::new();
    for member in session.charter()?.1.members() {
        if panel.has_key(&member.name, member.key) {
            own.push(member.name.clone());
        }
    }
    Ok(own)
}

/// Reads the ledger as the repository with the gate has it now.
fn at_home(repo: &Repo, context: &Context) -> Result<Session> {
    let mut session = Session::open(repo.clone(), context)?;
    session.fetch(HOME)?;
    Ok(session)
}

impl Gap {
    /// The message itself says how to go on, because the service passes on only the message.
    pub(crate) fn error(self, clone: &Path) -> Error {
        let way = match self {
            Self::Behind => "In that clone, run `git quorum start`, and then `git quorum sync`.",
            Self::Forked => &format!(
                "It has signed others in their place, so stop using that clone. {REPLACE_MACHINE} \
                 Otherwise the owner clones the forge again, and runs `git quorum start --again` \
                 there."
            ),
        };
        let message = format!(
            "This panel is older than the clone {}, as after a restored backup. It lacks entries \
             of its own, so it signs nothing. {way}",
            quote::path(clone)
        );
        Error::new(Code::SignStateAhead, message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clone_that_the_system_withholds_does_not_count_as_deleted() {
        let clone = Path::new("/Users/ann/Documents/app/.git");
        let denial = denial_of_access(clone, &Errno::PERM.into()).unwrap();
        assert!(denial.message.contains("Full Disk Access"), "{denial}");
        for other in [Errno::NOENT, Errno::NOTDIR, Errno::ACCESS] {
            assert!(denial_of_access(clone, &other.into()).is_none());
        }
    }
}
