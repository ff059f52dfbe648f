//! Finds out who reviews, and where her key is.

use std::sync::Arc;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::signer::{PassphraseSource, Signer, SignerError};
use git_quorum_repository::wording::with_and;
use git_quorum_team::approver::{approvers, only_proposes};
use git_quorum_team::session::own_key::OwnKey;
use git_quorum_team::{
    Code, Context, Error, Identity, Result, Session, WriteOptions, configured_owner, parse_name,
};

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
        let named = options.member.as_deref().map(parse_name).transpose()?;
        let has_say = own.as_ref().is_some_and(|it| {
            let only_votes = charter.votes(it) && !charter.may_approve(it);
            !only_votes && !only_proposes(charter, it)
        });
        if named.is_none() && !has_say {
            options.member = configured_owner(&session.repo)?.map(|it| it.to_string());
        }
        let is_elsewhere = match &named {
            Some(name) => own.as_ref() != Some(name) && approvers(charter).contains(&name),
            None => options.member.is_none() && !has_say && !approvers(charter).is_empty(),
        };
        if is_elsewhere && options.key.is_none() && !options.agent {
            let (member, key) = approver_here(session, &context, named.as_ref())?;
            check_encrypted(&member, &key)?;
            options.member = Some(member.to_string());
            options.key = Some(key.file);
            // Agents work here, and they can use a variable, a file and an ssh-agent.
            context.passphrase = Arc::new(context.passphrase.terminal_only());
            context.agent_socket = None;
        }
        Ok(Self {
            member: Identity::resolve(&session.repo, &options)?.member,
            options,
            context,
        })
    }
}

/// Returns the one approver whose key this user has.
fn approver_here(
    session: &Session,
    context: &Context,
    named: Option<&MemberName>,
) -> Result<(MemberName, OwnKey)> {
    let (_, charter) = session.charter()?;
    let mut found = Vec::new();
    for name in approvers(charter) {
        if named.is_none_or(|it| it == name)
            && let Some(member) = charter.member(name)
            && let Some(key) = OwnKey::locate(&session.repo, context, member.key)?
        {
            found.push((name.clone(), key));
        }
    }
    if found.len() > 1 {
        let names = with_and(found.iter().map(|(name, _)| name));
        let message = format!("The keys of {names} are on this machine.");
        let hint = Hint::after("say who you are", "git quorum review --as NAME");
        return Err(Error::new(Code::NoMember, message).hint(hint));
    }
    found.pop().ok_or_else(|| {
        let message =
            "This working tree belongs to no approver, and her key is not on this machine.";
        Error::new(Code::NoMember, message).hint("run the command in the approver's own clone")
    })
}

fn check_encrypted(member: &MemberName, key: &OwnKey) -> Result<()> {
    match Signer::from_file(&key.file, &PassphraseSource::none()) {
        Err(SignerError::NoPassphrase { .. }) => Ok(()),
        Err(error) => Err(error.into()),
        Ok(_) => {
            let message = format!(
                "The key of {member} has no passphrase, so it is used only in her own working tree. \
                 Any agent could sign with it here."
            );
            let command = format!("ssh-keygen -p -f {}", quote::shell_path(&key.file));
            let hint = Hint::after(
                "run this command there, or give the key a passphrase",
                command,
            );
            Err(Error::new(Code::NoKey, message).hint(hint))
        }
    }
}
