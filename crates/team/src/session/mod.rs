//! A repository with its loaded ledger. Loading needs neither a network nor a key.

pub mod agreed_ledger;
pub mod author;
pub mod backend;
pub(crate) mod binding;
pub mod blocked_landing;
pub(crate) mod close_lane;
mod exchange;
pub(crate) mod forge_branch;
pub(crate) mod host_answers;
pub mod identity;
pub mod machines;
pub(crate) mod memo;
pub(crate) mod missing_refs;
mod open_questions;
pub(crate) mod own_branch;
pub mod own_key;
mod panel_elsewhere;
pub mod participant;
mod peer;
pub mod project;
pub mod published;
mod question_lookup;
pub mod ref_choice;
pub mod refresh;
pub(crate) mod remote;
pub mod remote_choice;
mod seen;
pub mod service;
pub mod settings;
pub mod settings_record;
pub mod speaker;
pub mod test_queue;
pub mod test_settings;
pub(crate) mod timer_file;
mod unlocking;
pub(crate) mod wait_mark;
pub mod watch_mark;
pub mod watch_report;
pub mod witnesses;
pub(crate) mod workspace;
pub mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use git_quorum_audit::{known_values, missing_entry};
use git_quorum_core::charter::{Charter, MemberName, RefName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::consensus::landing::furthest;
use git_quorum_core::id::{EntryId, IdError, Oid};
use git_quorum_core::ledger::{LaneRef, Succession, parse_again};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::{ObjectKind, Repo};
use git_quorum_repository::store::{
    KeptRemotes, LoadError, Loaded, Trust, charter_in_force, find_ledgers, load, resettle,
};
use git_quorum_repository::wording::with_commas;

use crate::clock::Clock;
use crate::context::Context;
use crate::error::{Error, Result};
use crate::note::Note;
use crate::{Code, hints};

use backend::Backend;
pub(crate) use remote_choice::is_address;
pub use remote_choice::{choose_remote, usual_remote};
use settings::TEAM_KEYS;

/// How many ids an error names if digits are ambiguous.
pub(crate) const CANDIDATES_SHOWN: usize = 4;

/// A repository with a ledger.
pub struct Session {
    /// The repository.
    pub repo: Repo,
    /// The ledger.
    pub loaded: Loaded,
    /// Whether the setting `quorum.ledger` pins the ledger id.
    pub pinned: bool,
    /// What the caller should know beside the result.
    pub notes: Vec<Note>,
    /// The member whose view a command shows, if that is not the one of this working tree.
    pub reader: Option<MemberName>,
    pub(crate) clock: Arc<dyn Clock>,
    /// What differs if the user's own panel keeps the ledger.
    pub(crate) backend: Box<dyn Backend>,
}

/// The pinned ledger. `None` if the repository pins none.
pub fn pinned_ledger(repo: &Repo) -> Result<Option<EntryId>> {
    let Some(text) = repo.config("quorum.ledger")? else {
        return Ok(None);
    };
    let parsed = text.parse().map_err(|_: IdError| {
        let message = format!("quorum.ledger is {text:?}, which is not a ledger id.");
        Error::new(Code::BadConfig, message).hint(hints::unpin())
    });
    parsed.map(Some)
}

/// Returns the id of the charter in force, and the charter. Fails if the charter is not known.
fn required_charter(tally: &Tally) -> Result<(EntryId, &Charter)> {
    let Some(charter) = charter_in_force(tally) else {
        return Err(Error::internal("The charter in force is not known."));
    };
    Ok((tally.charter_in_force(), charter))
}

/// Refuses a clone whose history is cut off or has holes.
pub fn check_whole(repo: &Repo) -> Result<()> {
    if let Some(leftover) = repo.leftover_promisor()? {
        let message = format!(
            "This clone may lack objects, because {} marks a pack as part of a partial clone.",
            quote::path(&leftover.file)
        );
        let next = format!(
            "check that nothing is missing, and remove the mark: {}\n\
             if objects are missing, clone the original repository again, without --filter",
            leftover.removal_command()
        );
        return Err(Error::new(Code::IncompleteClone, message).hint(next));
    }
    let (kind, more, next) = if repo.is_partial()? {
        ("partial", "", hints::clone_again())
    } else if repo.is_shallow() {
        let more = " If you fetched another repository with --depth, fetch the rest from there.";
        ("shallow", more, hints::unshallow())
    } else {
        return Ok(());
    };
    let message = format!("This clone is {kind}, so git-quorum cannot check everything it needs.");
    Err(Error::new(Code::IncompleteClone, message + more).hint(next))
}

/// Returns the one id among `ids` that begins with the digits in `typed`. `what` names the kind
/// of thing in errors.
pub(crate) fn find_id<T: Copy + PartialEq + std::fmt::Display>(
    typed: &str,
    what: &str,
    ids: impl Iterator<Item = T>,
) -> Result<T> {
    let is_hex = typed.bytes().all(|b| b.is_ascii_hexdigit());
    if !is_hex || !(4..=64).contains(&typed.len()) {
        let message = format!("{typed:?} is not an id. An id needs at least 4 hexadecimal digits.");
        return Err(Error::new(Code::BadId, message).hint(hints::overview()));
    }
    let typed = typed.to_ascii_lowercase();
    let mut found: Vec<_> = ids
        .filter(|id| id.to_string().starts_with(&typed))
        .collect();
    found.dedup();
    match found.as_slice() {
        [one] => Ok(*one),
        [] => {
            let message = format!("No {what} here begins with {typed}.");
            Err(Error::new(Code::NotFound, message).hint(hints::sync()))
        }
        several => {
            let first = several.iter().take(CANDIDATES_SHOWN);
            let starts = with_commas(first.map(|id| format!("{:.12}", id.to_string())));
            let more = if several.len() > CANDIDATES_SHOWN {
                ", …"
            } else {
                ""
            };
            let count = several.len();
            let message = format!("{count} ids begin with {typed}: {starts}{more}.");
            Err(Error::new(Code::Ambiguous, message).hint(hints::more_digits()))
        }
    }
}

impl Session {
    /// Reads the ledger of this repository. Trusts what earlier runs verified.
    pub fn open(repo: Repo, context: &Context) -> Result<Session> {
        Session::open_with(repo, context, None, Trust::Cache)
    }

    /// Reads the ledger and checks every signature again. `asked` chooses among several ledgers
    /// when none is pinned.
    pub(crate) fn open_afresh(
        repo: Repo,
        context: &Context,
        asked: Option<&str>,
    ) -> Result<Session> {
        let mut session = Session::open_with(repo, context, asked, Trust::Nothing)?;
        session.notes.extend(replacement_notes(&session.repo)?);
        Ok(session)
    }

    /// Refuses a clone whose history has holes, and reads the ledger of any other clone afresh.
    pub(crate) fn open_whole(repo: Repo, context: &Context) -> Result<Session> {
        check_whole(&repo)?;
        Session::open_afresh(repo, context, None)
    }

    fn open_with(
        repo: Repo,
        context: &Context,
        asked: Option<&str>,
        trust: Trust,
    ) -> Result<Session> {
        let repo = repo.watched(context.progress.clone());
        let pin = pinned_ledger(&repo)?;
        let ledger = match pin {
            Some(id) => id,
            None => only_ledger(&repo, asked, trust)?,
        };
        let loaded = load(&repo, ledger, trust).map_err(|error| match (error, pin) {
            (LoadError::NoLedger, Some(pin)) => not_here(pin),
            (error, _) => error.into(),
        })?;
        let mut notes: Vec<_> = loaded
            .problems
            .iter()
            .map(|problem| Note::BadLane {
                name: problem.name.clone(),
                reject: problem.reject.clone(),
            })
            .collect();
        notes.extend(hooks_note(&repo));
        notes.extend(settings_note(&repo));
        Ok(Session {
            backend: backend::of(&repo)?,
            repo,
            loaded,
            pinned: pin.is_some(),
            notes,
            reader: None,
            clock: context.clock.clone(),
        })
    }

    /// Whether the refs of the ledger have moved since it was read.
    pub(crate) fn has_moved(&self) -> Result<bool> {
        Ok(self.repo.list(&[self.loaded.refs.prefix()])? != self.loaded.tips)
    }

    /// Reads the ledger again if its refs have moved. Returns whether they have.
    pub(crate) fn reload_if_moved(&mut self) -> Result<bool> {
        let has_moved = self.has_moved()?;
        if has_moved {
            self.reload()?;
        }
        Ok(has_moved)
    }

    /// Reads the ledger again, as its refs show it.
    pub fn reload(&mut self) -> Result<()> {
        self.loaded = load(&self.repo, self.ledger(), Trust::Cache)?;
        Ok(())
    }

    /// Whether a run that syncs with this remote reaches the member's home remote,
    /// which gets every vote first.
    ///
    /// A repository without remotes is its own home. Where several remotes exist and none is
    /// chosen, the remote that the caller names is taken.
    pub(crate) fn reaches_home(&self, remote: Option<&str>) -> Result<bool> {
        match (self.repo.ledger_remote()?, remote) {
            (Some(home), remote) => Ok(remote == Some(home.as_str())),
            (None, Some(_)) => Ok(true),
            (None, None) => Ok(!self.repo.has_remotes()?),
        }
    }

    /// The id of the ledger.
    pub fn ledger(&self) -> EntryId {
        self.loaded.tally.dag().ledger()
    }

    /// The id of the charter in force, and the charter.
    pub fn charter(&self) -> Result<(EntryId, &Charter)> {
        required_charter(&self.loaded.tally)
    }

    /// The value of a ref as the remote showed it last, or its value here where there is no remote.
    /// `None` if the ref is absent there.
    pub fn ref_value(&self, name: &str) -> Result<Option<Oid>> {
        Ok(self.ref_values([name])?.remove(name))
    }

    /// The values of several refs, as [`Session::ref_value`] returns them. Absent refs are left
    /// out.
    pub fn ref_values<'a>(
        &self,
        names: impl IntoIterator<Item = &'a str>,
    ) -> Result<BTreeMap<&'a str, Oid>> {
        let names: Vec<_> = names.into_iter().collect();
        if names.is_empty() {
            return Ok(BTreeMap::new());
        }
        let refs = &self.loaded.refs;
        let mut tracking = BTreeMap::new();
        if let Some(remote) = usual_remote(&self.repo)? {
            // The same listing as that of the lanes, so the values agree with the entries.
            let seen = &self.loaded.tips;
            if self.kept_remotes(seen)?.holds(&remote) {
                let mut values = BTreeMap::new();
                for name in names {
                    if let Some(value) = seen.get(&refs.incoming(&remote, name)) {
                        values.insert(name, *value);
                    } else if let Some(value) = self.value_during_first_sync(&remote, name)? {
                        values.insert(name, value);
                    }
                }
                return Ok(values);
            }
            // A clone that has not synced with the remote yet knows what git fetched.
            for name in &names {
                if let Some(first) = self.repo.tracking_refs(&remote, name)?.into_iter().next() {
                    tracking.insert(*name, first.name);
                }
            }
        }
        let tracking_names = tracking.values().map(String::as_str);
        let asked: Vec<_> = names.iter().copied().chain(tracking_names).collect();
        let here = self.repo.list(&asked)?;
        let mut values = BTreeMap::new();
        for name in names {
            let fetched = tracking.get(name).and_then(|tracking| here.get(tracking));
            if let Some(value) = fetched.or_else(|| here.get(name)) {
                values.insert(name, *value);
            }
        }
        Ok(values)
    }

    /// Returns what Git has fetched of a ref, if a first sync may be under way. That records the remote
    /// first, then stages the value, and adopts the value after the lanes.
    fn value_during_first_sync(&self, remote: &str, name: &str) -> Result<Option<Oid>> {
        let refs = &self.loaded.refs;
        let seen = &self.loaded.tips;
        let has_lanes = seen
            .keys()
            .any(|it| matches!(refs.read(it), Some(LaneRef::Remote(..))));
        if has_lanes && !seen.contains_key(&refs.staged(remote, name)) {
            return Ok(None);
        }
        match self.repo.tracking_refs(remote, name)?.first() {
            Some(tracking) => Ok(self.repo.read(&tracking.name)?),
            None => Ok(None),
        }
    }

    /// Refuses to certify anything while an entry is missing.
    pub(crate) fn check_complete(&self) -> Result<()> {
        let Some(problem) = missing_entry(&self.loaded)? else {
            return Ok(());
        };
        let message = format!(
            "{} leads to object {}, which is missing. Nothing can be certified without it.",
            problem.name, problem.culprit
        );
        Err(Error::new(Code::IncompleteClone, message).hint(hints::fsck()))
    }

    /// The values of all protected refs, as [`Session::ref_value`] returns them.
    pub fn protected_values(&self) -> Result<BTreeMap<RefName, Oid>> {
        let kept = self.kept_remotes(&self.loaded.tips)?;
        let remote = usual_remote(&self.repo)?;
        let known = known_values(&self.loaded, &kept, remote.as_deref())?;
        let names: BTreeSet<_> = known.into_iter().map(|value| value.name).collect();
        let values = self.ref_values(names.iter().map(RefName::as_str))?;
        let mut protected = BTreeMap::new();
        for name in &names {
            if let Some(value) = values.get(name.as_str()) {
                protected.insert(name.clone(), *value);
            }
        }
        Ok(protected)
    }

    /// The time that the author of an entry claims, in seconds since 1970. `None` if the ledger
    /// lacks the entry, as it does that of a stacked change.
    pub fn time_of(&self, id: EntryId) -> Option<u64> {
        let dag = self.loaded.tally.dag();
        Some(dag.entry(dag.find(id)?).time)
    }

    /// Whether a decision can move its ref, where the refs have these values.
    pub fn can_land(&self, value: impl Fn(&str) -> Option<Oid>) -> bool {
        let tally = &self.loaded.tally;
        tally.proposed_refs().any(|name| {
            let value = value(name.as_str());
            let progress = tally.ref_progress(name, value);
            progress.is_some_and(|progress| furthest(&progress.moves, value).is_some())
        })
    }

    /// The version of a change that was decided, or else the latest one. A change that a batch
    /// brought keeps its own id. The first version stands for a renewal that has lost its slot, if
    /// this clone lacks the renewal's commit.
    pub fn latest_version(&self, id: EntryId) -> EntryId {
        let tally = &self.loaded.tally;
        let latest = match tally.deciding_batch(id) {
            Some(_) => id,
            None => self.loaded.current_version(id),
        };
        self.readable_version(latest)
    }

    /// The name of a change in texts and hints: the id of its first version.
    pub fn change_id(&self, id: EntryId) -> EntryId {
        self.loaded.tally.first_version(id)
    }

    /// The change ids of several proposals.
    pub(crate) fn change_ids(&self, ids: &[EntryId]) -> Vec<EntryId> {
        ids.iter().map(|id| self.change_id(*id)).collect()
    }

    /// Returns the remotes with copies among `tips`, which are refs of the ledger in this clone.
    pub(crate) fn kept_remotes(&self, tips: &BTreeMap<String, Oid>) -> Result<KeptRemotes> {
        let loaded = &self.loaded;
        let usual = usual_remote(&self.repo)?;
        let kept = KeptRemotes::read(loaded.objects(), &loaded.refs, tips, usual.as_deref())?;
        Ok(kept)
    }

    /// Notes about former remotes, each with the remote whose next sync clears it away.
    pub(crate) fn former_remotes(&self, kept: &KeptRemotes) -> Result<Vec<Note>> {
        let usual = usual_remote(&self.repo)?;
        let mut notes = Vec::new();
        for remote in kept.former() {
            let has_moved = self.repo.remote_exists(&remote.name)?;
            let ask = if has_moved {
                Some(remote.name.clone())
            } else {
                usual.clone()
            };
            notes.push(Note::FormerRemote {
                remote: remote.clone(),
                ask,
            });
        }
        Ok(notes)
    }

    /// The remote to sync with. `None` if the caller wants no network, or if this
    /// repository is the only place of the ledger.
    ///
    /// # Errors
    /// When there should be a remote and it is not known which.
    pub(crate) fn exchange_remote(
        &mut self,
        options: &crate::WriteOptions,
    ) -> Result<Option<String>> {
        if options.local {
            return Ok(None);
        }
        let remote = choose_remote(&self.repo, options.remote.as_deref())?;
        if remote.is_some() {
            return Ok(remote);
        }
        let kept = self.kept_remotes(&self.loaded.tips)?;
        if let Some(former) = kept.former().next() {
            let message = format!(
                "This clone synced with {}, and has no remote now. So nobody else would \
                 see what it writes.",
                former.name
            );
            let next = restore_remote(former.address.as_deref());
            return Err(Error::new(Code::NoRemote, message).hint(next));
        }
        // `team new` has said once what it means to have no server.
        if self.repo.config(TEAM_KEYS)?.is_none() {
            self.notes.push(Note::NoRemote);
        }
        Ok(None)
    }

    /// Notes that this ledger continues another one. `None` for most ledgers.
    pub(crate) fn note_on_earlier_ledger(&self) -> Result<Option<Note>> {
        let succession = self.succession()?;
        Ok(succession.map(|succession| Note::Continues(succession.ledger)))
    }

    /// Refuses a ledger that nobody vouched for.
    pub(crate) fn check_pinned(&self) -> Result<()> {
        if self.pinned {
            return Ok(());
        }
        let ledger = self.ledger();
        let message = format!("Nothing says that ledger {ledger} is the right one.");
        let next = own_key::step_after_request(&self.repo);
        Err(Error::new(Code::Unpinned, message).hint(next.unwrap_or(hints::join_genesis(ledger))))
    }

    /// The value that was decided last before a slot with this base, if somebody has moved the ref
    /// from there to `found` without a decision. The inner value is `None` if the ref was deleted.
    pub(crate) fn forced_move(
        &self,
        name: &RefName,
        base: EntryId,
        found: Option<Oid>,
    ) -> Result<Option<Option<Oid>>> {
        // The forge moves such a branch without decisions. `verify` reports its gaps.
        let tally = &self.loaded.tally;
        if tally.is_for_forge(base) || tally.period(name).is_some_and(|it| it.root == base) {
            return Ok(None);
        }
        let decided = match self.loaded.tally.ref_change(base) {
            Some(change) => Some(change.to),
            // Only the first slots of a ledger can go on from another ledger.
            None if base == self.ledger() => {
                let decided = self
                    .succession()?
                    .into_iter()
                    .flat_map(|before| before.decided);
                let mut of_ref = decided.filter(|last| last.name == *name);
                of_ref.next().map(|last| last.value)
            }
            None => None,
        };
        Ok(decided.filter(|decided| *decided != found))
    }

    /// What the genesis says about the ledger that this one continues. `None` for most ledgers.
    pub fn succession(&self) -> Result<Option<Succession>> {
        succession_of(&self.loaded)
    }

    /// Forgets what former remotes showed.
    pub fn forget_former_remotes(&mut self) -> Result<()> {
        let mut tips = self.repo.list(&[self.loaded.refs.prefix()])?;
        let forgotten = resettle(&self.repo, &mut self.loaded, None, &mut tips)?.into_iter();
        self.notes.extend(forgotten.map(Note::Resettled));
        Ok(())
    }

    /// Whether the last fetch left something out, so that this clone knows less than the remote
    /// shows.
    pub fn is_fetch_incomplete(&self) -> bool {
        self.notes.iter().any(Note::is_not_fetched)
    }

    /// Returns what helps after a sync that left something out. Another sync fails too
    /// while a stray file is among the refs, or nothing can be written here.
    pub(crate) fn after_incomplete_exchange(&self) -> Hint {
        if let Some(file) = self.repo.stray_ref_files().into_iter().next() {
            return hints::remove_stray_file(&file);
        }
        let mut failures = self.notes.iter().filter(|it| it.is_not_fetched());
        match failures.find_map(|it| it.file_obstacle()?.remedy()) {
            Some(remedy) => Hint::words(remedy),
            None => hints::sync(),
        }
    }

    /// Whether the last sync left something out, here or on the remote.
    pub(crate) fn is_exchange_incomplete(&self) -> bool {
        self.is_fetch_incomplete()
            || self
                .notes
                .iter()
                .any(|note| matches!(note, Note::NotPassedOn { .. }))
    }
}

/// Returns what the genesis of a ledger says about the ledger that it continues.
pub(crate) fn succession_of(loaded: &Loaded) -> Result<Option<Succession>> {
    let dag = loaded.tally.dag();
    let Some(index) = dag.find(dag.ledger()) else {
        return Err(Error::internal("The genesis is not here."));
    };
    let genesis = dag.entry(index).oid;
    let raw = loaded.objects().expect(genesis, ObjectKind::Commit)?;
    let entry = parse_again(&raw).map_err(|reject| Error::internal(reject.to_string()))?;
    Ok(entry.genesis().and_then(|genesis| genesis.succeeds.clone()))
}

/// The pinned ledger has not been fetched, or its refs are gone.
fn not_here(pin: EntryId) -> Error {
    let message = format!("This clone is pinned to ledger {pin}, which is not here.");
    Error::new(Code::NoLedger, message).hint(hints::join_genesis(pin))
}

/// The only ledger of the repository, or the one that was asked for.
fn only_ledger(repo: &Repo, asked: Option<&str>, trust: Trust) -> Result<EntryId> {
    let here = find_ledgers(repo)?;
    match (here.as_slice(), asked) {
        ([], _) => {
            project::refuse_newer_ledger(repo)?;
            Err(backend::of(repo)?.no_ledger(repo, trust))
        }
        ([one], _) => Ok(*one),
        (several, Some(asked)) => find_id(asked, "ledger", several.iter().copied()),
        (several, None) => Err(LoadError::Several(several.to_vec()).into()),
    }
}

/// Notes that settings which the user made for this command have no effect.
fn settings_note(repo: &Repo) -> Option<Note> {
    let names = repo.environment().settings_set_aside().to_vec();
    if names.is_empty() {
        None
    } else {
        Some(Note::SettingsSetAside { names })
    }
}

/// Returns notes on replace refs and grafts. An auditor reads the code with other git commands,
/// which then show something other than what is checked here.
fn replacement_notes(repo: &Repo) -> Result<Vec<Note>> {
    let mut notes = Vec::new();
    if !repo.list(&["refs/replace/"])?.is_empty() {
        notes.push(Note::ReplaceRefs);
    }
    if repo.git_dir().join("info").join("grafts").exists() {
        notes.push(Note::Grafts);
    }
    Ok(notes)
}

/// Notes that hooks which were installed here are not those that git runs.
fn hooks_note(repo: &Repo) -> Option<Note> {
    let why = git_quorum_gate::install::why_not_run(repo)
        .unwrap_or_else(|error| Some(error.to_string()))?;
    Some(Note::HooksGone { why })
}

fn restore_remote(address: Option<&str>) -> Hint {
    let address = address.map_or("URL".to_owned(), shell_word);
    let command = format!("git remote add origin {address}");
    Hint::both(
        format!("{command}; or work in this repository alone: --local"),
        command,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ambiguous_digits_name_their_candidates() {
        let ids = ["85c610276f1c00", "85c6c964e5ef00", "9c264cfee7d100"];
        let error = find_id("85c6", "proposal", ids.into_iter()).unwrap_err();
        assert_eq!(
            error.message,
            "2 ids begin with 85c6: 85c610276f1c, 85c6c964e5ef."
        );
    }
}
