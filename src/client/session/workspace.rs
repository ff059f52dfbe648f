//! What a [`Writer`](crate::client::Writer) writes to: a copy of the ledger, the member's key, and what the
//! key has signed before.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;

use super::identity::Identity;
use super::timer_file::TimerFile;
use crate::charter::MemberName;
use crate::client::context::Context;
use crate::client::error::{Error, Result};
use crate::client::note::Note;
use crate::client::session::{MEMBER_KEY, Session, check_whole};
use crate::consensus::Timers;
use crate::consensus::{Draft, Tally, agreement_statement, pre_authentication_encoding};
use crate::id::EntryId;
use crate::ledger::{Precommit, Round, Statement};
use crate::signer::state::SignState;
use crate::store::{Appender, HomeLane, Lacking, NewEntry, Soundness};

/// How long to wait for another process that signs with the same key.
const LOCK_WAIT: std::time::Duration = std::time::Duration::from_secs(60);

/// A copy of a ledger that one member writes to.
///
/// The production implementation is [`MemberClone`]. The simulator of the tests has one in memory,
/// so that it runs the same [`Writer`](crate::client::Writer).
pub trait Workspace {
    /// The member that writes.
    fn member(&self) -> &MemberName;

    /// The settings file that names the member for one linked working tree alone. `None` if there is
    /// no such file.
    fn member_file(&self) -> Option<PathBuf> {
        None
    }

    /// Everything that is known, judged.
    fn tally(&self) -> &Tally;

    /// Adds every entry that the key has signed on this machine and that this copy lacks. Entries
    /// with votes are added only if the home lane can still get them.
    ///
    /// # Errors
    /// When an entry that the key has signed cannot be restored. Then nothing must be signed.
    fn catch_up(&mut self, home: HomeLane) -> Result<Lacking>;

    /// Whether this copy holds entries that the home remote must get before any ref shows them.
    fn has_unshown(&self) -> bool;

    /// Drops the entries that no ref shows yet. The sign state keeps them.
    fn drop_unshown(&mut self) -> Result<()>;

    /// Moves the member's lane up to its latest entry, and keeps the commits of its proposals.
    /// `is_shown` says whether the remote has a ref of this name.
    fn repair_refs(&mut self, is_shown: &dyn Fn(&str) -> bool) -> Result<()>;

    /// Makes the precommit of a proposal under a charter in a round, with its agreement signature.
    fn precommit(
        &self,
        draft: &Draft,
        charter: EntryId,
        proposal: EntryId,
        round: Round,
    ) -> Result<Statement>;

    /// Whether the objects of a renewal or batch are here, and are what the rules determine.
    fn is_sound(&self, proposal: EntryId) -> bool;

    /// Whether a renewal or batch is known to differ from what the rules determine. Otherwise one
    /// that is not sound counts as one whose objects are missing.
    fn is_mismatched(&self, _proposal: EntryId) -> bool {
        false
    }

    /// Signs an entry, remembers it durably, and puts it on the member's lane if it may be shown,
    /// in this order.
    fn append(&mut self, entry: NewEntry<'_>) -> Result<EntryId>;

    /// Stores the timers.
    fn save_timers(&mut self, timers: &Timers) -> Result<()>;

    /// Tells the caller something beside the result.
    fn note(&mut self, note: Note);
}

/// A clone of a repository, with the key of a member. While it lives, no other process on this
/// machine signs with this key.
pub struct MemberClone {
    /// The ledger, read.
    pub session: Session,
    pub(crate) author: Appender,
    timer_file: TimerFile,
    /// Renewals and batches that match their objects, or differ from them. That stays so.
    examined: RefCell<BTreeMap<EntryId, Soundness>>,
}

impl MemberClone {
    /// Unlocks the member's key and locks its sign state.
    pub(crate) fn open(
        mut session: Session,
        context: &Context,
        identity: &Identity,
    ) -> Result<(Self, Timers)> {
        check_whole(&session.repo)?;
        let (key, signer) = identity.signer(&session, context)?;
        let ledger = session.ledger();
        let root = identity.sign_state_root(&session.repo, context)?;
        let wait = session.repo.capped_wait(LOCK_WAIT);
        let state = SignState::open(&root, ledger, *key.bytes(), wait)?;
        // Another process of this clone may have written while this one waited for the lock.
        session.reload_if_moved()?;
        if let Some(repair) = state.repair() {
            session.notes.push(Note::Repaired(repair));
        }
        let (timer_file, timers) = TimerFile::open(&session.repo, ledger, &identity.member)?;
        let author = Appender {
            member: identity.member.clone(),
            key,
            signer,
            state,
        };
        let clone = Self {
            session,
            author,
            timer_file,
            examined: RefCell::default(),
        };
        Ok((clone, timers))
    }

    fn soundness(&self, proposal: EntryId) -> Soundness {
        if let Some(known) = self.examined.borrow().get(&proposal) {
            return *known;
        }
        let found = self.session.loaded.soundness(proposal);
        if found != Soundness::Unknown {
            self.examined.borrow_mut().insert(proposal, found);
        }
        found
    }
}

impl Workspace for MemberClone {
    fn member(&self) -> &MemberName {
        &self.author.member
    }

    fn member_file(&self) -> Option<PathBuf> {
        self.session.repo.own_file_with(MEMBER_KEY)
    }

    fn tally(&self) -> &Tally {
        &self.session.loaded.tally
    }

    fn catch_up(&mut self, home: HomeLane) -> Result<Lacking> {
        let Session { repo, loaded, .. } = &mut self.session;
        Ok(self.author.catch_up(repo, loaded, home)?)
    }

    fn has_unshown(&self) -> bool {
        self.session.loaded.unshown.is_some()
    }

    fn drop_unshown(&mut self) -> Result<()> {
        if self.has_unshown() {
            self.session.reload()?;
        }
        Ok(())
    }

    fn repair_refs(&mut self, is_shown: &dyn Fn(&str) -> bool) -> Result<()> {
        let Session { repo, loaded, .. } = &mut self.session;
        self.author.fast_forward_lane(repo, loaded)?;
        Ok(self.author.restore_proposal_refs(repo, loaded, is_shown)?)
    }

    fn precommit(
        &self,
        draft: &Draft,
        charter: EntryId,
        proposal: EntryId,
        round: Round,
    ) -> Result<Statement> {
        let body = agreement_statement(draft.tally(), charter, proposal, round)
            .ok_or_else(|| Error::internal("A vote that is due has no agreement statement."))?;
        let encoded = pre_authentication_encoding(&body);
        let signature = self.author.signer.sign_agreement(&encoded)?;
        Ok(Statement::Precommit(Precommit {
            proposal,
            round,
            signature,
        }))
    }

    fn is_sound(&self, proposal: EntryId) -> bool {
        self.soundness(proposal) == Soundness::Sound
    }

    fn is_mismatched(&self, proposal: EntryId) -> bool {
        self.soundness(proposal) == Soundness::Mismatched
    }

    fn append(&mut self, entry: NewEntry<'_>) -> Result<EntryId> {
        let Session { repo, loaded, .. } = &mut self.session;
        let index = self.author.sign_and_store(repo, loaded, entry)?;
        Ok(loaded.tally.dag().entry(index).id)
    }

    fn save_timers(&mut self, timers: &Timers) -> Result<()> {
        self.timer_file.save(timers)
    }

    fn note(&mut self, note: Note) {
        if !self.session.notes.contains(&note) {
            self.session.notes.push(note);
        }
    }
}
