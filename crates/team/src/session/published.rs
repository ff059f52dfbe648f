//! Fetches a ledger that is published on a remote, together with the ledgers that it continues
//! (`ledger-spec/steps.md`, "Published ledgers"). Changes no setting.
//!
//! Such a remote has no gate, so any ref there can hold anything.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{GenesisPayload, LedgerRefs, parse};
use git_quorum_repository::quote;
use git_quorum_repository::repo::{ObjectKind, RefEdit, Repo};
use git_quorum_repository::store::{Loaded, Trust, exchange, is_genesis_name, load};

use super::{Session, backend, check_whole, find_id};
use crate::clock::SystemClock;
use crate::{Code, Context, Error, Note, Result, hints};

/// Where a successor's genesis waits until somebody accepts it. The gate takes such a ref like any
/// other, and no tool follows it.
pub(crate) const PROPOSED: &str = "refs/quorum-successor/";

/// How many ledgers a message names.
pub const LEDGERS_NAMED: usize = 5;

/// A genesis that some ref leads to.
pub struct Genesis {
    pub commit: Oid,
    pub payload: GenesisPayload,
    pub(super) is_on_remote: bool,
}

/// The geneses that a repository and its remote show, by ledger id.
pub struct Geneses(pub BTreeMap<EntryId, Genesis>);

impl Geneses {
    /// Reads the geneses, and moves no ref.
    pub fn find(repo: &Repo, remote: Option<&str>) -> Result<Self> {
        let mut refs = repo.list(&[PROPOSED, "refs/quorum/"])?;
        refs.retain(|name, _| leads_to_genesis(name));
        let local = BTreeSet::from_iter(refs.into_values());
        let mut on_remote = BTreeSet::new();
        if let Some(remote) = remote {
            let mut shown = repo.ls_remote(remote, &["refs/quorum*"])?;
            shown.retain(|name, _| leads_to_genesis(name));
            fetch_possible(repo, remote, &Vec::from_iter(shown.keys().cloned()))?;
            on_remote.extend(shown.into_values());
        }
        Self::read(repo, &local, &on_remote)
    }

    /// Reads the geneses among these objects, as far as the repository has them.
    pub fn read(repo: &Repo, local: &BTreeSet<Oid>, on_remote: &BTreeSet<Oid>) -> Result<Self> {
        let objects = repo.objects()?;
        let mut found = BTreeMap::new();
        for &commit in local.union(on_remote) {
            let Some(object) = objects.read(commit)? else {
                continue;
            };
            // Anybody can push something else under such a name, even a blob with the bytes of
            // the real genesis.
            if object.kind != ObjectKind::Commit {
                continue;
            }
            let Ok(entry) = parse(&object.data) else {
                continue;
            };
            if let Some(payload) = entry.genesis().cloned() {
                let genesis = Genesis {
                    commit,
                    payload,
                    is_on_remote: on_remote.contains(&commit),
                };
                found.insert(entry.id, genesis);
            }
        }
        Ok(Self(found))
    }

    pub fn ids(&self) -> impl Iterator<Item = EntryId> {
        self.0.keys().copied()
    }

    /// Returns the ledgers that claim to continue this one. Anybody can create such a ledger.
    pub fn successors(&self, ledger: EntryId) -> Vec<EntryId> {
        let ids = self.ids();
        ids.filter(|id| self.before(*id) == Some(ledger)).collect()
    }

    /// Returns the ledger that this one continues.
    pub fn before(&self, ledger: EntryId) -> Option<EntryId> {
        Some(self.0.get(&ledger)?.payload.succeeds.as_ref()?.ledger)
    }

    /// Fetches a ledger and the ledgers that it continues, as far as their geneses are known.
    /// Returns them, the latest first, and notes on what the remote should explain.
    pub fn fetch(&self, repo: &Repo, remote: &str, ledger: EntryId) -> Result<Fetched> {
        let mut fetched = Fetched::default();
        // An id is a hash over the id before it, so this chain has no circle.
        for id in std::iter::successors(Some(ledger), |id| self.before(*id)) {
            let Some(genesis) = self.0.get(&id) else {
                break;
            };
            let name = LedgerRefs::of(id).genesis();
            if !repo.list(&[&name])?.contains_key(&name) {
                repo.transaction(&[RefEdit::create(name, genesis.commit)])?;
            }
            // A repository has one snapshot, which belongs to the ledger that it follows.
            let loaded = load(repo, id, Trust::Nothing)?;
            let mut session = Session {
                reader: None,
                backend: backend::of(repo)?,
                repo: repo.clone(),
                loaded,
                pinned: false,
                notes: Vec::new(),
                clock: Arc::new(SystemClock::default()),
            };
            // A ledger cannot explain what its successor has decided.
            let found = if self.successors(id).is_empty() {
                session.exchange_and_watch(remote)?
            } else {
                exchange(repo, &mut session.loaded, remote)?
            };
            for event in found.events {
                let remote = remote.to_owned();
                fetched.notes.push(Note::Remote { remote, event });
            }
            fetched.ledgers.push(session.loaded);
        }
        Ok(fetched)
    }
}

/// What [`Geneses::fetch`] has brought.
#[derive(Default)]
pub struct Fetched {
    pub ledgers: Vec<Loaded>,
    pub notes: Vec<Note>,
}

/// Fetches the objects of as many refs as possible, so that a bad ref hides no other. Fails if none
/// can be fetched.
fn fetch_possible(repo: &Repo, remote: &str, names: &[String]) -> Result<()> {
    let Err(error) = repo.fetch(remote, names) else {
        return Ok(());
    };
    let mut has_fetched = false;
    for name in names {
        has_fetched |= repo.fetch(remote, std::slice::from_ref(name)).is_ok();
    }
    if has_fetched {
        Ok(())
    } else {
        Err(error.into())
    }
}

fn leads_to_genesis(ref_name: &str) -> bool {
    ref_name.starts_with(PROPOSED) || is_genesis_name(ref_name)
}

/// Returns the name of the ref under which a mirror publishes the commit that landed last. A forge
/// may accept the lanes and refuse the branch, and a successor must start at that commit.
pub fn landed_ref(ledger: EntryId) -> String {
    format!("{}landed", LedgerRefs::of(ledger).prefix())
}

pub fn not_published(remote: &str, asked: &str, geneses: &Geneses) -> Error {
    let remote = quote::line(remote);
    if geneses.0.is_empty() {
        let message = format!("{remote} has no ledger, so there is no evidence to check.");
        let next = "a fork or a copy often lacks the ledger, so try a clone of the original\n\
                    or ask the owner to publish it: git quorum start --publish-ledger";
        return Error::new(Code::NoLedger, message).hint(next);
    }
    let others = quote::first_few(geneses.ids().map(|id| id.short()), LEDGERS_NAMED);
    let message = format!("Neither {remote} nor this clone has ledger {asked}, only {others}.");
    Error::new(Code::OtherLedger, message).hint(hints::ask_founder())
}

impl Session {
    /// Reads a whole clone's ledger afresh, and fails if it is not the one that the caller names.
    /// The whole id counts as a pin for this session.
    pub fn open_named(repo: Repo, context: &Context, asked: Option<&str>) -> Result<Self> {
        check_whole(&repo)?;
        let mut session = Self::open_afresh(repo, context, asked)?;
        let Some(asked) = asked else {
            return Ok(session);
        };
        let ledger = session.ledger();
        if find_id(asked, "ledger", std::iter::once(ledger)).is_err() {
            let message = format!("The ledger here is {ledger}, not {asked}.");
            return Err(Error::new(Code::OtherLedger, message));
        }
        session.pinned |= asked == ledger.to_string();
        Ok(session)
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_core::ledger::testing::signed_line;
    use git_quorum_repository::repo::testing::Sandbox;

    use super::*;

    #[test]
    fn rubbish_neither_passes_for_a_genesis_nor_hides_one() {
        let sandbox = Sandbox::new();
        let forge = sandbox.bare("forge");
        let clone = sandbox.bare("clone");
        let directory = forge.git_dir();
        let objects = forge.objects().unwrap();
        let line = signed_line(2, None, |raw| objects.write_commit(raw).unwrap());
        let raw = objects.read(line.genesis).unwrap().unwrap().data;
        let printed = sandbox.git_bytes(directory, &["hash-object", "-w", "--stdin"], &raw);
        let blob = String::from_utf8(printed).unwrap();
        // Git allows the second name, which has a control character.
        for name in ["blob", "\u{85}"] {
            let name = format!("{PROPOSED}{name}");
            sandbox.git(directory, &["update-ref", &name, blob.trim()]);
        }
        let found = Geneses::find(&clone, directory.to_str()).unwrap();
        assert!(found.0.is_empty());

        let name = LedgerRefs::of(line.ledger).genesis();
        sandbox.git(directory, &["update-ref", &name, &line.genesis.to_string()]);
        let found = Geneses::find(&clone, directory.to_str()).unwrap();
        assert_eq!(found.0[&line.ledger].commit, line.genesis);
    }
}
