//! Does for a proposal what `git push` does before it sends a branch: runs the author's `pre-push`
//! hooks, checks the locks of Git LFS, and uploads her large files (ADR 0057).
//!
//! Both can take minutes, so her key is free meanwhile. If either fails, nothing is signed.

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::LfsUpload;

use super::own_hooks;
use super::proposed_value::{Order, Prepared, find_existing};
use crate::changes::standing::unreviewed::check_may_add_proposal;
use crate::session::Session;
use crate::{Code, Error, Result, Writer};

/// How `propose` goes on.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Cleared {
    Proceed,
    /// Others may have signed with the key or moved the branch, so every check must be repeated.
    StartOver,
}

/// What a new change will publish.
struct Outgoing {
    /// The commit that the author named.
    own: Oid,
    from: Option<Oid>,
    to: Oid,
}

/// Runs the hooks and the upload, once for each commit of hers, even if its base moves meanwhile.
pub(super) fn clear_for_push(
    writer: &mut Writer,
    order: &Order<'_>,
    prepared: &Prepared,
) -> Result<Cleared> {
    let Some(Outgoing { own, from, to }) = Outgoing::of(writer, prepared) else {
        return Ok(Cleared::Proceed);
    };
    let name = &order.intent.name;
    let push = (own, name.clone());
    if writer
        .workspace()
        .hook_results
        .borrow()
        .pushes
        .contains(&push)
    {
        return Ok(Cleared::Proceed);
    }
    let session = writer.session();
    let hooks_remote = own_hooks::remote_for_hooks(session, writer.remote_in_use())?;
    let upload = match writer.remote_in_use() {
        Some(remote) => session.repo.lfs_pre_push(remote, name.as_str(), from, to)?,
        None => None,
    };
    if hooks_remote.is_none() && upload.is_none() {
        return Ok(Cleared::Proceed);
    }
    if matches!(prepared, Prepared::Ready(_)) && order.intent.withdraws.is_none() {
        // She should not wait for her tests only to hear of this limit.
        check_may_add_proposal(writer)?;
    }
    let had_key = writer.without_key(|writer| {
        if let Some(remote) = &hooks_remote {
            own_hooks::check_push(writer.session(), remote, to, own)?;
        }
        upload.as_ref().map_or(Ok(()), upload_files)
    })?;
    writer
        .workspace()
        .hook_results
        .borrow_mut()
        .pushes
        .insert(push);
    if !had_key {
        return Ok(Cleared::Proceed);
    }
    check_not_moved(writer.session(), order, own)?;
    Ok(Cleared::StartOver)
}

impl Outgoing {
    /// Returns `None` for a deletion, and for a change that is proposed already.
    fn of(writer: &Writer, prepared: &Prepared) -> Option<Self> {
        match prepared {
            Prepared::Ready(ready) if find_existing(writer, &ready.wanted).is_none() => {
                Some(Self {
                    own: ready.commit?,
                    from: ready.wanted.from,
                    to: ready.wanted.to?,
                })
            }
            Prepared::Waits { commit, lower } => Some(Self {
                own: *commit,
                from: Some(lower.commit),
                to: *commit,
            }),
            _ => None,
        }
    }
}

fn upload_files(upload: &LfsUpload) -> Result<()> {
    upload.run().map_err(|cause| {
        let mut error = Error::from(cause);
        error.message = format!(
            "Git LFS has refused the change or failed to upload its files, so nothing was proposed.\n{}",
            error.message
        );
        error
    })
}

/// A hook that commits would make `propose` start over for ever. The command line pins its target, so
/// only a user of the library gets this error.
fn check_not_moved(session: &Session, order: &Order<'_>, own: Oid) -> Result<()> {
    if order.commit(session, None)? == Some(own) {
        return Ok(());
    }
    let message =
        format!("The target has moved away from {own} meanwhile, so nothing was proposed.");
    Err(Error::new(Code::RefMoved, message).hint("name the commit by its id"))
}
