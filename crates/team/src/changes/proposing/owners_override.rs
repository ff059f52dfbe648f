//! `propose --override` in the owner's clone: the author proposes, and the owner overrides.
//!
//! Why two members: the owner's passphrase is at hand only now, and an author's key renews the change.

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::Repo;

use super::proposed_value::override_own;
use crate::session::Session;
use crate::session::settings::configured_member;
use crate::{Code, Context, Error, Result, WriteOptions, Writer, configured_owner};

/// The owner, with her key open.
pub struct OwnersOverride(Writer);

impl OwnersOverride {
    /// Opens the owner's key before anything is proposed, so that a refusal leaves nothing behind.
    /// Returns `None` if the clone has no owner, or if she is the one who proposes.
    pub fn open(repo: &Repo, context: &Context, author: &WriteOptions) -> Result<Option<Self>> {
        let owner = configured_owner(repo)?.map(|name| name.to_string());
        let proposer = author.member.clone().or(configured_member(repo)?);
        if owner.is_none() || owner == proposer {
            return Ok(None);
        }
        let options = WriteOptions {
            member: owner,
            key: None,
            agent: false,
            ..author.clone()
        };
        let session = Session::open(repo.clone(), context)?;
        Ok(Some(Self(Writer::open(session, context, &options)?)))
    }

    /// Overrides a change that was just proposed, and pushes. Without a reason, its title is one.
    pub fn sign(mut self, change: EntryId, reason: Option<&str>) -> Result<()> {
        let writer = &mut self.0;
        // The author has signed since this writer was opened, and `--local` fetches nothing.
        writer.workspace_mut().session.reload_if_moved()?;
        writer.refresh()?;
        if writer.session().loaded.tally.proposal(change).is_none() {
            let message = "The change is built on an open one, so it is not proposed yet. \
                           Nothing was overridden.";
            let next = "run this again when that one has landed".to_owned();
            return Err(Error::new(Code::NotFound, message).hint(next));
        }
        override_own(writer, change, reason)?;
        writer.finish(&[])?;
        Ok(())
    }
}
