//! Finds out who reviews, and where her key is.

use git_quorum_core::charter::MemberName;
use git_quorum_team::approver::{approvers, only_proposes};
use git_quorum_team::{Context, Identity, Result, Session, WriteOptions, configured_owner};

use crate::cli::shell;

pub(crate) struct Reviewer {
    pub member: MemberName,
    pub options: WriteOptions,
    pub context: Context,
}

impl Reviewer {
    /// Takes the member that the options or the working tree name. Where that is nobody, or somebody
    /// who cannot approve, takes the owner or the only approver whose key is on this machine.
    pub(crate) fn choose(session: &Session, mut options: WriteOptions) -> Result<Self> {
        let (_, charter) = session.charter()?;
        let mut context = shell::context();
        // A progress bar would stand between the lines that she confirms.
        context.progress = Default::default();
        let own = session.member()?;
        let has_say = own.as_ref().is_some_and(|it| {
            let only_votes = charter.votes(it) && !charter.may_approve(it);
            !only_votes && !only_proposes(charter, it)
        });
        if options.member.is_none() && !has_say {
            options.member = configured_owner(&session.repo)?.map(|it| it.to_string());
        }
        let is_open = options.member.is_none() && options.key.is_none() && !options.agent;
        if is_open && !has_say && !approvers(charter).is_empty() {
            options = session.find_approver(&context, options)?;
        }
        let identity = Identity::resolve(&session.repo, &options)?;
        // Now, and not after she has written her review.
        identity.check_may_visit(session, &context)?;
        Ok(Self {
            member: identity.member,
            options,
            context,
        })
    }
}
