//! How the authors of one clone share a key (`ledger-spec/duties.md`, "Authors that share a key").
//!
//! An author first rehearses an action without the key, which runs her hooks. If the action comes to
//! a signature or a push, it starts over with the key, and so checks everything again.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::Oid;
use git_quorum_repository::store::lane_end;

use super::identity::Identity;
use super::remote::GitRemote;
use super::workspace::MemberClone;
use super::writer::Writer;
use super::{Session, choose_remote};
use crate::{Context, Result, WriteOptions};

/// A member without a vote whose remote is the user's service.
pub(crate) struct Author {
    pub name: MemberName,
    pub remote: String,
}

impl Author {
    /// Returns `None` for all other members, and for an observer.
    pub(crate) fn of(session: &Session, options: &WriteOptions) -> Result<Option<Self>> {
        let repo = &session.repo;
        if options.local || (options.member.is_none() && session.member()?.is_none()) {
            return Ok(None);
        }
        let name = Identity::resolve(repo, options)?.member;
        if session.charter()?.1.member(&name).is_none_or(|it| it.vote) {
            return Ok(None);
        }
        let Some(remote) = choose_remote(repo, options.remote.as_deref())? else {
            return Ok(None);
        };
        Ok(session.peer(&remote)?.author(name, remote))
    }

    /// Returns whether the service may lack entries of her lane, as after a crash.
    pub(crate) fn has_unsent_entries(&self, session: &Session) -> bool {
        is_ahead_of_last_fetch(session, &self.name, &self.remote)
    }

    /// Runs an action on a session that has just fetched. The writer holds the key only if the action
    /// needed it.
    pub(crate) fn act<T>(
        &self,
        session: Session,
        context: &Context,
        options: &WriteOptions,
        action: impl Fn(&mut Writer) -> Result<T>,
    ) -> Result<(T, Writer)> {
        let remote = GitRemote::as_last_fetched(&self.remote, &session)?;
        let (workspace, timers) = MemberClone::without_key(session, context, &self.name)?;
        let mut rehearsal = Writer::new(
            workspace,
            (Some(remote), true),
            context.clock.clone(),
            timers,
        );
        let result = action(&mut rehearsal);
        if !rehearsal.workspace().has_missed_key {
            return Ok((result?, rehearsal));
        }
        let hook_results = rehearsal.workspace().hook_results.take();
        let mut writer = Writer::open(rehearsal.into_session(), context, options)?;
        writer.workspace().hook_results.replace(hook_results);
        Ok((action(&mut writer)?, writer))
    }
}

/// Returns whether a member's lane has another end here than the remote had at the last fetch.
fn is_ahead_of_last_fetch(session: &Session, member: &MemberName, remote: &str) -> bool {
    let loaded = &session.loaded;
    is_ahead(session, member, |name| {
        loaded
            .tips
            .get(&loaded.refs.incoming(remote, name))
            .copied()
    })
}

/// The same for a repository whose refs have these values.
fn is_ahead(session: &Session, member: &MemberName, there: impl Fn(&str) -> Option<Oid>) -> bool {
    let loaded = &session.loaded;
    let own_end = lane_end(&loaded.tally, member, |name| loaded.tips.get(name).copied());
    own_end != lane_end(&loaded.tally, member, there)
}

impl Writer {
    /// Returns whether the remote lacks the end of the member's lane, as after a crash.
    pub(crate) fn has_unsent_entries(&self) -> bool {
        match self.remote_in_use() {
            // A rehearsal has not asked the remote.
            Some(remote) if self.workspace().is_rehearsal() => {
                is_ahead_of_last_fetch(self.session(), self.member(), remote)
            }
            // A value that cannot be read leads to a push, which reports the cause.
            _ => is_ahead(self.session(), self.member(), |name| {
                self.current(name).ok().flatten()
            }),
        }
    }

    /// Lets an author who holds the key rehearse a further step without it. Returns whether she did,
    /// in which case the ledger may have changed. Other members keep their key.
    pub(crate) fn rehearse(&mut self, step: impl FnOnce(&mut Writer)) -> Result<bool> {
        let Some(remote) = self.remote_in_use() else {
            return Ok(false);
        };
        let session = self.session();
        if self.workspace().is_rehearsal()
            || !session.peer(remote)?.shares_keys()
            || session.charter()?.1.votes(self.member())
        {
            return Ok(false);
        }
        self.without_key(|writer| {
            step(writer);
            Ok(())
        })
    }
}

/// Fetches, and runs an action that proposes. An `Author` rehearses it first.
pub fn with_proposer<T>(
    mut session: Session,
    context: &Context,
    options: &WriteOptions,
    action: impl Fn(&mut Writer) -> Result<T>,
) -> Result<(T, Writer)> {
    if let Some(author) = Author::of(&session, options)? {
        session.share_fetch(&author.remote)?;
    }
    // The fetch may have brought another charter.
    if let Some(author) = Author::of(&session, options)? {
        return author.act(session, context, options, action);
    }
    let mut writer = Writer::open(session, context, options)?;
    Ok((action(&mut writer)?, writer))
}
