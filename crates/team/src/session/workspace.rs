//! What a [`Writer`](crate::Writer) writes to: a copy of the ledger, the member's key, and what the
//! key has signed before.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use git_quorum_audit::account::notices::Topic;
use git_quorum_core::charter::{MemberName, PublicKey, RefName};
use git_quorum_core::consensus::Timers;
use git_quorum_core::consensus::{Draft, Tally, agreement_statement, pre_authentication_encoding};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Precommit, Round, Statement};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::signer::Signer;
use git_quorum_repository::signer::state::{SignState, StateError};
use git_quorum_repository::store::{Appender, HomeLane, Lacking, NewEntry, Soundness};

use super::agreed_ledger;
use super::identity::Identity;
use super::timer_file::TimerFile;
use crate::Code;
use crate::context::Context;
use crate::error::{Error, Result};
use crate::logs;
use crate::note::Note;
use crate::session::settings::MEMBER_KEY;
use crate::session::speaker::all_work_here;
use crate::session::{Session, check_whole};

/// How long to wait for another process that signs with the same key.
const LOCK_WAIT: std::time::Duration = std::time::Duration::from_secs(60);

/// How many starts and sightings one entry takes, so that it stays below the limit of its size.
const NOTICES: usize = 4;

/// A copy of a ledger that one member writes to.
///
/// The production implementation is [`MemberClone`]. The simulator of the tests has one in memory,
/// so that it runs the same [`Writer`](crate::Writer).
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

    /// Makes the key ready to sign these statements, which have passed all checks.
    fn unlock(&self, _statements: &[Statement]) -> Result<()> {
        Ok(())
    }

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

    /// Whether the commit of a proposal's first version, or of a part of it, is dated after the year
    /// 9999. The member does not vote for such a proposal of its own accord.
    fn has_late_date(&self, _proposal: EntryId) -> bool {
        false
    }

    /// Looks at what the member has seen of protected refs, and returns the comments about that
    /// which belong in an entry with these statements. `remote` is `None` without network.
    fn collect_notices(
        &mut self,
        _statements: &[Statement],
        _remote: Option<&str>,
    ) -> Vec<Statement> {
        Vec::new()
    }

    /// Signs an entry, remembers it durably, and puts it on the member's lane if it may be shown,
    /// in this order.
    fn append(&mut self, entry: NewEntry<'_>) -> Result<EntryId>;

    /// Sends the logs that signed entries name to the home, which is this copy if `remote` is `None`.
    fn send_logs(&mut self, _remote: Option<&str>) {}

    /// Stores the timers.
    fn save_timers(&mut self, timers: &Timers) -> Result<()>;

    /// Tells the caller something beside the result.
    fn note(&mut self, note: Note);
}

/// A clone of a repository, with the key of a member. While it lives, no other process on this
/// machine signs with this key, except while an author's hooks run or her large files are uploaded.
pub struct MemberClone {
    /// The ledger, read.
    pub session: Session,
    pub(super) member: MemberName,
    pub(super) context: Context,
    /// What the running action will sign, if it has said so.
    pub(super) announced: Vec<String>,
    /// `None` in the rehearsal of an [`Author`](super::author::Author).
    key: Option<Appender>,
    /// The directory of the sign state. `None` if the key was never locked.
    state_root: Option<PathBuf>,
    /// Whether a rehearsal has come to a step that needs the key.
    pub(super) has_missed_key: bool,
    pub(crate) hook_results: RefCell<HookResults>,
    timer_file: TimerFile,
    /// Renewals and batches that match their objects, or differ from them. That stays so.
    examined: RefCell<BTreeMap<EntryId, Soundness>>,
}

/// What the author's hooks have said while the key was free, so that they do not run again.
#[derive(Default)]
pub(crate) struct HookResults {
    /// Her commits that may be published, each with the ref that it is proposed for.
    pub pushes: BTreeSet<(Oid, RefName)>,
    /// For each commit message: its edited form, or the refusal.
    pub messages: BTreeMap<String, std::result::Result<String, String>>,
    /// The stacked changes that were rehearsed.
    pub stacked: BTreeSet<EntryId>,
}

/// A key whose lock was released for a while.
pub(super) struct ReleasedKey {
    key: PublicKey,
    signer: Signer,
    state_root: PathBuf,
}

impl MemberClone {
    /// Opens the member's key and locks its sign state.
    pub(crate) fn open(
        mut session: Session,
        context: &Context,
        identity: &Identity,
    ) -> Result<(Self, Timers)> {
        check_whole(&session.repo)?;
        let (key, signer) = identity.deferred_signer(&session, context)?;
        agreed_ledger::record_unlock(&session, context, &identity.member, &signer);
        let root = identity.sign_state_root(&session.repo, context)?;
        let state = lock_key(&mut session, &root, &key)?;
        let appender = Appender {
            member: identity.member.clone(),
            key,
            signer,
            state,
        };
        let (mut clone, timers) = Self::new(session, context, &identity.member, Some(appender))?;
        clone.state_root = Some(root);
        Ok((clone, timers))
    }

    /// Releases the lock, which begins a rehearsal. Returns `None` in a rehearsal.
    pub(super) fn release_key(&mut self) -> Option<ReleasedKey> {
        let state_root = self.state_root.clone()?;
        let Appender { key, signer, .. } = self.key.take()?;
        Some(ReleasedKey {
            key,
            signer,
            state_root,
        })
    }

    /// Locks the key again, and returns the timers as its last holder has left them. The caller must
    /// catch up before it signs.
    pub(super) fn retake_key(&mut self, released: ReleasedKey) -> Result<Timers> {
        self.key = Some(Appender {
            state: lock_key(&mut self.session, &released.state_root, &released.key)?,
            member: self.member.clone(),
            key: released.key,
            signer: released.signer,
        });
        let (_, timers) = TimerFile::open(&self.session.repo, self.session.ledger(), &self.member)?;
        Ok(timers)
    }

    /// Opens the clone for a rehearsal, which can neither sign nor push.
    pub(super) fn without_key(
        session: Session,
        context: &Context,
        member: &MemberName,
    ) -> Result<(Self, Timers)> {
        check_whole(&session.repo)?;
        Self::new(session, context, member, None)
    }

    fn new(
        session: Session,
        context: &Context,
        member: &MemberName,
        key: Option<Appender>,
    ) -> Result<(Self, Timers)> {
        let (timer_file, timers) = TimerFile::open(&session.repo, session.ledger(), member)?;
        let clone = Self {
            session,
            member: member.clone(),
            context: context.clone(),
            announced: Vec::new(),
            key,
            state_root: None,
            has_missed_key: false,
            hook_results: RefCell::default(),
            timer_file,
            examined: RefCell::default(),
        };
        Ok((clone, timers))
    }

    pub(crate) fn is_rehearsal(&self) -> bool {
        self.key.is_none()
    }

    /// Returns the signer while it waits for its passphrase.
    pub(super) fn locked_signer(&self) -> Option<&Signer> {
        let signer = &self.key.as_ref()?.signer;
        signer.is_locked().then_some(signer)
    }

    /// Demands the unlocked key for a step that signs nothing yet, but decides what will be signed.
    pub(crate) fn require_key(&mut self) -> Result<()> {
        self.held_key()?;
        self.show_and_unlock(&[])
    }

    /// Returns the key with the session. In a rehearsal this fails, and the action starts over.
    pub(super) fn held_key(&mut self) -> Result<(&mut Appender, &mut Session)> {
        self.has_missed_key = self.is_rehearsal();
        Ok((
            self.key.as_mut().ok_or_else(key_is_not_held)?,
            &mut self.session,
        ))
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

/// Waits for the sign state of a key, and reads what other processes have written meanwhile.
fn lock_key(session: &mut Session, root: &Path, key: &PublicKey) -> Result<SignState> {
    let deadline = session.repo.lock_deadline();
    let opened = session.repo.off_the_clock(|| {
        SignState::open_before(root, session.ledger(), *key.bytes(), LOCK_WAIT, deadline)
    });
    let state = match opened {
        // No holder is stuck, so nobody has anything to repair.
        Err(StateError::Busy { waited, .. }) if waited < LOCK_WAIT => {
            let message = "The time ran out while other commands used this member's key.";
            let next = Hint::repeating("run the same command again", "git");
            return Err(Error::new(Code::Pending, message).hint(next));
        }
        opened => opened?,
    };
    let has_moved = session.reload_if_moved()?;
    let dag = session.loaded.tally.dag();
    if has_moved || state.last().is_some_and(|last| dag.find(last.id).is_none()) {
        // The last holder of the key may have synced after our poll.
        session.repo.forget_listing();
    }
    session.notes.extend(state.repair().map(Note::Repaired));
    Ok(state)
}

fn key_is_not_held() -> Error {
    Error::new(Code::Locked, "This step needs the member's key.")
}

impl Workspace for MemberClone {
    fn member(&self) -> &MemberName {
        &self.member
    }

    fn member_file(&self) -> Option<PathBuf> {
        self.session.repo.own_file_with(MEMBER_KEY)
    }

    fn tally(&self) -> &Tally {
        &self.session.loaded.tally
    }

    fn catch_up(&mut self, home: HomeLane) -> Result<Lacking> {
        let (key, Session { repo, loaded, .. }) = self.held_key()?;
        Ok(key.catch_up(repo, loaded, home)?)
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
        let (key, Session { repo, loaded, .. }) = self.held_key()?;
        key.fast_forward_lane(repo, loaded)?;
        Ok(key.restore_proposal_refs(repo, loaded, is_shown)?)
    }

    fn unlock(&self, statements: &[Statement]) -> Result<()> {
        self.show_and_unlock(&self.describe(statements))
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
        let key = self.key.as_ref().ok_or_else(key_is_not_held)?;
        let mut lines = self.describe(draft.statements());
        lines.push(format!("precommits {}", proposal.short()));
        self.show_and_unlock(&lines)?;
        let signature = key.signer.sign_agreement(&encoded)?;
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

    fn has_late_date(&self, proposal: EntryId) -> bool {
        self.session.loaded.has_late_date(proposal)
    }

    fn collect_notices(
        &mut self,
        statements: &[Statement],
        remote: Option<&str>,
    ) -> Vec<Statement> {
        let session = &self.session;
        // A notice must never delay a vote. Without a start, the audit goes by dates.
        let _ = session.note_starts(&self.member, statements, remote);
        let mut due = session.unsigned(&self.member).unwrap_or_default();
        // The creator's start waits for her first entry, so that a new ledger is only its genesis.
        if statements.is_empty()
            && due
                .iter()
                .all(|it| it.topic() == Topic::Start(session.ledger()))
        {
            return Vec::new();
        }
        due.truncate(NOTICES);
        let charter = session.loaded.tally.charter_in_force();
        due.iter().map(|it| it.on(charter)).collect()
    }

    fn append(&mut self, entry: NewEntry<'_>) -> Result<EntryId> {
        self.unlock(&entry.statements)?;
        let (key, Session { repo, loaded, .. }) = self.held_key()?;
        let index = key.sign_and_store(repo, loaded, entry)?;
        let signed = loaded.tally.dag().entry(index);
        logs::refs::queue(repo, &signed.statements);
        Ok(signed.id)
    }

    fn send_logs(&mut self, remote: Option<&str>) {
        let session = &self.session;
        // A log is masked, and an author without it cannot fix her change. So it goes if in doubt.
        let note = logs::refs::send_queued(&session.repo, remote, || {
            !all_work_here(session).unwrap_or(false)
        });
        if let Some(note) = note {
            self.note(note);
        }
    }

    fn save_timers(&mut self, timers: &Timers) -> Result<()> {
        self.held_key()?;
        self.timer_file.save(timers)
    }

    fn note(&mut self, note: Note) {
        if !self.session.notes.contains(&note) {
            self.session.notes.push(note);
        }
    }
}
