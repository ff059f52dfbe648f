//! Who syncs with a remote: a member that casts the votes that are due, or an observer
//! without a key. An observer can do whatever needs no signature: watch, and land what is decided.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Waiting;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::store::{PushOutcome, RefUpdate};

use super::identity::Identity;
use super::remote::{GitRemote, PUSH_TRIES, PushReply, Remote as _};
use super::writer::Writer;
use crate::context::{Context, WriteOptions};
use crate::error::Result;
use crate::note::Note;
use crate::session::{Session, check_whole};

/// A member, or an observer.
pub enum Participant {
    /// Signs what is due.
    Member(Box<Writer>),
    /// Signs nothing.
    Observer(Box<Observer>),
}

/// A session that reads, fetches, and pushes what needs no signature.
pub struct Observer {
    session: Session,
    remote: Option<GitRemote>,
    /// The approver whose key stays locked. What she has signed before is pushed all the same.
    approver: Option<MemberName>,
}

impl Participant {
    /// Opens a member if the options or the clone name one, else an observer. Fetches.
    ///
    /// An approver whose key needs a passphrase is not asked for it, and takes part as an observer.
    pub fn open(
        mut session: Session,
        context: &Context,
        options: &WriteOptions,
    ) -> Result<Participant> {
        if options.member.is_some() || session.member()?.is_some() {
            let identity = Identity::resolve(&session.repo, options)?;
            if identity.is_locked_approver(&session, context)? {
                return Observer::open(session, options, Some(identity.member));
            }
            let writer = Writer::open(session, context, options)?;
            return Ok(Participant::Member(Box::new(writer)));
        }
        if options.key.is_some() || options.agent {
            session.notes.push(Note::KeyWithoutMember);
        }
        Self::observe(session, options)
    }

    /// Opens an observer, also in the clone of a member. Fetches.
    pub fn observe(session: Session, options: &WriteOptions) -> Result<Participant> {
        Observer::open(session, options, None)
    }

    /// Returns the session, which holds the loaded ledger.
    pub fn session(&self) -> &Session {
        match self {
            Participant::Member(writer) => writer.session(),
            Participant::Observer(observer) => &observer.session,
        }
    }

    /// Fetches again if the last push may have landed a decision, so that the output shows it.
    pub(crate) fn fetch_landings(&mut self) -> Result<()> {
        match self {
            Participant::Member(writer) => writer.fetch_landings(),
            Participant::Observer(_) => Ok(()),
        }
    }

    /// Forgets what former remotes showed.
    pub(crate) fn forget_former_remotes(&mut self) -> Result<()> {
        match self {
            Participant::Member(writer) => writer.workspace_mut().session.forget_former_remotes(),
            Participant::Observer(observer) => observer.session.forget_former_remotes(),
        }
    }

    /// Whether there is a remote to sync with.
    pub fn has_remote(&self) -> bool {
        self.remote().is_some()
    }

    /// The member that takes part. `None` for an observer that is no locked approver.
    pub fn member(&self) -> Option<&MemberName> {
        match self {
            Participant::Member(writer) => Some(writer.member()),
            Participant::Observer(observer) => observer.approver.as_ref(),
        }
    }

    /// Ids of the entries that were appended.
    pub(crate) fn appended(&self) -> &[EntryId] {
        match self {
            Participant::Member(writer) => writer.appended(),
            Participant::Observer(_) => &[],
        }
    }

    /// Returns why the member's pending votes are not cast yet. Empty for an observer.
    pub(crate) fn waiting(&self) -> &[Waiting] {
        match self {
            Participant::Member(writer) => writer.waiting(),
            Participant::Observer(_) => &[],
        }
    }

    /// The value of a ref on the remote. Without a remote, its value here.
    pub fn current(&self, name: &str) -> Result<Option<Oid>> {
        match self.remote() {
            Some(remote) => Ok(remote.value(name)),
            None => Ok(self.session().repo.read(name)?),
        }
    }

    /// Refuses a clone that cannot be checked whole.
    pub(crate) fn check_whole(&self) -> Result<()> {
        check_whole(&self.session().repo)
    }

    fn remote(&self) -> Option<&GitRemote> {
        match self {
            Participant::Member(writer) => writer.remote(),
            Participant::Observer(observer) => observer.remote.as_ref(),
        }
    }

    /// The name of the remote. Empty without one.
    pub(crate) fn remote_name(&self) -> &str {
        self.remote().map_or("", |remote| remote.name())
    }

    /// The refs that the remote showed last. `None` without a remote.
    pub(crate) fn remote_refs(&self) -> Option<&BTreeMap<String, Oid>> {
        self.remote().map(GitRemote::refs)
    }

    /// The writer of a member. `None` for an observer.
    pub(crate) fn writer(&mut self) -> Option<&mut Writer> {
        match self {
            Participant::Member(writer) => Some(writer),
            Participant::Observer(_) => None,
        }
    }

    /// Releases the key, and returns the session.
    pub fn into_session(self) -> Session {
        match self {
            Participant::Member(writer) => writer.into_session(),
            Participant::Observer(observer) => observer.session,
        }
    }

    /// Fetches again.
    pub(crate) fn fetch_again(&mut self) -> Result<()> {
        match self {
            Participant::Member(writer) => writer.refresh(),
            Participant::Observer(observer) => observer.refresh(),
        }
    }

    /// Pushes updates of refs, without another try.
    pub(crate) fn push_once(&mut self, updates: &[RefUpdate]) -> Result<PushOutcome> {
        match self {
            Participant::Member(writer) => writer.push(updates),
            Participant::Observer(observer) => match &mut observer.remote {
                Some(remote) => remote.push_from(&mut observer.session, None, updates),
                None => Ok(PushOutcome::Done),
            },
        }
    }

    /// The same with a single push, even if the host refuses it.
    pub(crate) fn try_updates(&mut self, updates: &[RefUpdate]) -> Result<PushOutcome> {
        let (remote, session) = match self {
            Participant::Member(writer) => writer.remote_and_session(),
            Participant::Observer(observer) => (observer.remote.as_mut(), &mut observer.session),
        };
        match remote {
            Some(remote) => remote.try_updates(session, updates),
            None => Ok(PushOutcome::Done),
        }
    }

    /// Casts the votes that are due, if there is a key for them, and pushes them with these
    /// updates.
    pub fn finish(&mut self, updates: &[RefUpdate]) -> Result<()> {
        match self {
            Participant::Member(writer) => writer.finish(updates),
            Participant::Observer(observer) => observer.push_updates(updates),
        }
    }
}

impl Observer {
    fn open(
        mut session: Session,
        options: &WriteOptions,
        approver: Option<MemberName>,
    ) -> Result<Participant> {
        let remote = session.exchange_remote(options)?.map(GitRemote::new);
        let mut observer = Self {
            session,
            remote,
            approver,
        };
        observer.refresh()?;
        Ok(Participant::Observer(Box::new(observer)))
    }

    fn refresh(&mut self) -> Result<()> {
        match &mut self.remote {
            Some(remote) => remote.fetch_into(&mut self.session),
            None => Ok(()),
        }
    }

    fn push_updates(&mut self, updates: &[RefUpdate]) -> Result<()> {
        if updates.is_empty() && self.approver.is_none() {
            return Ok(());
        }
        let Some(remote) = &mut self.remote else {
            return Ok(());
        };
        let name = remote.name().to_owned();
        let mut last = PushReply::default();
        for _ in 0..PUSH_TRIES {
            match remote.push_from(&mut self.session, self.approver.as_ref(), updates)? {
                PushOutcome::Behind { reasons, lines } => {
                    last = PushReply::new(reasons, lines);
                    remote.fetch_into(&mut self.session)?;
                }
                outcome => return PushReply::require_done(outcome, &name),
            }
        }
        Err(last.busy(&name))
    }
}
