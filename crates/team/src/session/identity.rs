//! Finds the member that writes, and its key. Never reads or writes `user.signingkey`, because that
//! is the key for commits.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use git_quorum_core::charter::{Charter, MemberName, PublicKey};
use git_quorum_core::consensus::Tally;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::signer::{Signer, SignerError, read_public, state};
use git_quorum_repository::store::charter_in_force;

use super::backend;
use super::settings::{MEMBER_KEY, configured_member, configured_owner, team_author};
use super::speaker::{implied_author, may_imply_author, speaker, team_key};
use crate::approver::{is_approver, needs_no_watcher};
use crate::context::{Context, WriteOptions};
use crate::error::{Error, Result};
use crate::hints;
use crate::input::parse_name;
use crate::session::Session;
use crate::{Code, Note};

/// The setting that names a clone's own directory for the sign state.
pub const SIGN_STATE_KEY: &str = "quorum.signState";

/// The setting that names the owner's key file.
pub const OWNER_KEY_SETTING: &str = "quorum.ownerKey";

/// A member, and where its key is.
#[derive(Debug, Clone)]
pub struct Identity {
    /// The name.
    pub member: MemberName,
    key: Option<NamedKey>,
    agent: bool,
    /// Whether nobody has named the member, and it speaks as the team's author.
    is_implied: bool,
    /// Whether the working tree is not the member's, and no option says where its key is.
    is_visiting: bool,
}

/// The path of a key file, and where the path comes from.
#[derive(Debug, Clone)]
enum NamedKey {
    /// An option of the command.
    Asked(PathBuf),
    /// The setting `quorum.key`.
    Configured(PathBuf),
    /// Either an option or the setting `quorum.ownerKey`, if the member is the clone's owner.
    Owners(PathBuf),
}

impl Identity {
    /// Returns the member that the options name or, without that option, the member of this clone.
    /// It is an error if neither is set.
    pub fn resolve(repo: &Repo, options: &WriteOptions) -> Result<Identity> {
        let configured = match &options.member {
            Some(name) => Some(name.clone()),
            None => speaker(repo)?,
        };
        let Some(name) = configured else {
            let message = "This clone does not say which member writes here.";
            let next = backend::of(repo)?.step_to_a_member(repo);
            return Err(Error::new(Code::NoMember, message).hint(next));
        };
        let member = parse_name(&name)?;
        if configured_owner(repo)?.as_ref() == Some(&member) {
            return Self::of_owner(repo, member, options);
        }
        let is_implied = implied_author(repo)?.is_some();
        let is_visiting = is_implied || configured_member(repo)?.as_ref() != Some(&name);
        let key = match &options.key {
            Some(path) => Some(NamedKey::Asked(path.clone())),
            None if is_visiting && team_author(repo)?.as_ref() == Some(&member) => {
                team_key(repo, &member)?.map(NamedKey::Asked)
            }
            // The settings may be a copy of those of a voter.
            None if is_implied => None,
            None => repo.config_path("quorum.key")?.map(NamedKey::Configured),
        };
        let stored_agent = repo.is_on("quorum.agent")? && !is_implied;
        let agent = options.agent || (options.key.is_none() && stored_agent);
        Ok(Identity {
            member,
            key,
            agent,
            is_implied: is_implied && options.member.is_none(),
            is_visiting: is_visiting && options.key.is_none() && !options.agent,
        })
    }

    /// Agents run in the owner's clone, and they can use her ssh-agent. So it never signs for her.
    fn of_owner(repo: &Repo, member: MemberName, options: &WriteOptions) -> Result<Identity> {
        if options.agent {
            let message = "No ssh-agent signs for the owner, because any program could use it.";
            let next = "run the command in a terminal, without --agent";
            return Err(Error::new(Code::Usage, message).hint(next));
        }
        let configured = repo.config_path(OWNER_KEY_SETTING)?;
        let Some(path) = options.key.clone().or(configured) else {
            return Err(no_owner_key(
                "This clone does not say where the owner's key is.",
            ));
        };
        Ok(Identity {
            member,
            key: Some(NamedKey::Owners(path)),
            agent: false,
            is_implied: false,
            is_visiting: false,
        })
    }

    /// Returns the member's key, and a signer for it. Also works for a former member, because its
    /// tool must still publish what the member signed before.
    pub fn signer(&self, session: &Session, context: &Context) -> Result<(PublicKey, Signer)> {
        let (key, signer) = self.deferred_signer(session, context)?;
        signer.unlock()?;
        Ok((key, signer))
    }

    /// The same, but a person at a terminal is not asked for her passphrase yet.
    pub(crate) fn deferred_signer(
        &self,
        session: &Session,
        context: &Context,
    ) -> Result<(PublicKey, Signer)> {
        let (_, charter) = session.charter()?;
        let member = charter.member(&self.member).map(|member| member.key);
        let mut removals = charter.removed().iter();
        let former = removals.find(|removal| removal.name == self.member);
        let key = member.or(former.map(|removal| removal.key));
        let no_member = || {
            let file = session.repo.own_file_with(MEMBER_KEY);
            not_a_member(&session.loaded.tally, &self.member, file)
        };
        let key = key.ok_or_else(no_member)?;
        if self.is_implied && !may_imply_author(charter) {
            let message =
                "The team has several approvers now, so this working tree speaks for nobody.";
            return Err(Error::new(Code::NoMember, message).hint("say who you are with --as NAME"));
        }
        let mut key_elsewhere = None;
        if self.is_visiting {
            key_elsewhere = session.key_of_visiting_approver(context, &self.member)?;
        }
        let opened = match key_elsewhere {
            Some(file) => file_signer(&file, &only_at_terminal(context)).map_err(Error::from),
            None => self.open(key, charter.is_owner(&self.member), context),
        };
        let signer = match opened {
            // Finding the old key would not help.
            Err(error) if error.code == Code::NoKey && former.is_some() => return Err(no_member()),
            // The usual advice, a variable or an ssh-agent, would let her agents approve.
            Err(error) if error.code == Code::Passphrase && is_approver(charter, &self.member) => {
                return Err(error.hint(format!(
                    "{} must run this command in a terminal, and type the passphrase there",
                    self.member
                )));
            }
            opened => opened?,
        };
        if signer.public() != *key.bytes() {
            if let Some(owner) = configured_owner(&session.repo)?
                && charter.votes(&self.member)
            {
                return Err(is_a_reviewer(&self.member, &owner));
            }
            let message = format!(
                "The given key is not the key of {}. The charter lists {key}.",
                self.member
            );
            return Err(Error::new(Code::WrongKey, message));
        }
        Ok((key, signer))
    }

    /// Fails if the member is an approver whose key may not be used in this working tree.
    pub fn check_may_visit(&self, session: &Session, context: &Context) -> Result<()> {
        if self.is_visiting {
            session.key_of_visiting_approver(context, &self.member)?;
        }
        Ok(())
    }

    /// Returns whether this is an approver whose key opens only if she types its passphrase. She has
    /// no duties, so only a command that she means to sign with should ask her.
    pub fn is_locked_approver(&self, session: &Session, context: &Context) -> Result<bool> {
        if !is_approver(session.charter()?.1, &self.member) {
            return Ok(false);
        }
        let silent = Context {
            passphrase: Arc::new(context.passphrase.without_prompt()),
            ..context.clone()
        };
        let opened = self.signer(session, &silent);
        Ok(opened.is_err_and(|error| error.code == Code::Passphrase))
    }

    /// Returns the directory of the member's sign state.
    ///
    /// One key must have one sign state. So `quorum.signState` applies only to the clone's member and
    /// to keys in its git directory. Other keys may sign in other clones too.
    pub(crate) fn sign_state_root(&self, repo: &Repo, context: &Context) -> Result<PathBuf> {
        let is_member = configured_member(repo)?.as_deref() == Some(self.member.as_str());
        match own_sign_state(repo)? {
            Some(own) if is_member || self.has_key_in(repo.git_dir()) => Ok(own),
            _ => Ok(context.sign_state_root()?.to_owned()),
        }
    }

    /// Returns the one directory outside the clone's files to which the member writes when it signs.
    pub fn sign_state_directory(&self, session: &Session, context: &Context) -> Result<PathBuf> {
        let Some(member) = session.charter()?.1.member(&self.member) else {
            return Err(not_a_member(&session.loaded.tally, &self.member, None));
        };
        let root = self.sign_state_root(&session.repo, context)?;
        Ok(state::directory(
            &root,
            session.ledger(),
            *member.key.bytes(),
        ))
    }

    fn has_key_in(&self, directory: &Path) -> bool {
        let Some(NamedKey::Asked(key) | NamedKey::Configured(key)) = &self.key else {
            return false;
        };
        match (key.canonicalize(), directory.canonicalize()) {
            (Ok(key), Ok(directory)) => key.starts_with(directory),
            _ => false,
        }
    }

    fn open(&self, key: PublicKey, is_owner: bool, context: &Context) -> Result<Signer> {
        let from_file = |path: &Path| {
            // Any program can use an ssh-agent, so an owner must ask for it.
            if is_owner {
                return Ok(file_signer(path, context)?);
            }
            file_or_agent_signer(path, context)
        };
        if self.agent {
            if let Some(NamedKey::Asked(path)) = &self.key {
                check_key_file(path, key, &self.member)?;
            }
            return agent_signer(key, context);
        }
        match &self.key {
            Some(NamedKey::Asked(path)) => from_file(path),
            Some(NamedKey::Owners(path)) => owner_signer(path, context),
            Some(NamedKey::Configured(path)) if !path.exists() => {
                let message = format!(
                    "The setting quorum.key of this clone names {}, which does not exist.",
                    path.display()
                );
                let next = find_key(&self.member);
                Err(Error::new(Code::NoKey, message).hint(next))
            }
            Some(NamedKey::Configured(path)) => from_file(path),
            None => {
                let message = format!("No key is configured for {}.", self.member);
                let next = join_as(&self.member);
                Err(Error::new(Code::NoKey, message).hint(next))
            }
        }
    }
}

/// Returns the directory that `quorum.signState` names. A relative path counts from the common git
/// directory, so that all worktrees share it, and it moves with the clone.
pub fn own_sign_state(repo: &Repo) -> Result<Option<PathBuf>> {
    Ok(match repo.config(SIGN_STATE_KEY)?.as_deref() {
        None | Some("") => None,
        Some(path) if path.starts_with('~') => repo.config_path(SIGN_STATE_KEY)?,
        Some(path) => Some(repo.git_dir().join(path)),
    })
}

/// Refuses a judgement by an author in the owner's clone. It would count for nothing, and she could
/// believe that she has given hers.
pub fn check_may_judge(session: &Session, member: &MemberName) -> Result<()> {
    let Some(owner) = configured_owner(&session.repo)? else {
        return Ok(());
    };
    let (_, charter) = session.charter()?;
    let mut conditions = charter.rules().conditions();
    let has_say = charter.member(member).is_some_and(|own| {
        own.vote
            || charter.may_approve(member)
            || charter.may_override(member)
            || conditions.any(|it| it.by.include(own))
    });
    if has_say {
        return Ok(());
    }
    let message = format!(
        "This clone signs as {member}, whose judgement counts for nothing. Nothing was signed."
    );
    let next = Hint::after(
        &format!(
            "if you are the owner, repeat the command with --as {owner}; to see what needs her"
        ),
        "git quorum next",
    );
    Err(Error::new(Code::WouldNotCount, message).hint(next))
}

/// Opens the owner's key. Its passphrase comes only from a terminal, because agents can read
/// variables and files.
pub fn owner_signer(path: &Path, context: &Context) -> Result<Signer> {
    if matches!(path.try_exists(), Ok(false)) {
        let path = quote::path(path);
        return Err(no_owner_key(&format!(
            "The owner's key {path} does not exist."
        )));
    }
    match file_signer(path, &only_at_terminal(context)) {
        Err(SignerError::NoPassphrase { .. }) => {
            let message = "Only the owner can do this. Her passphrase comes from her terminal, and \
                           there is none here, so nothing was signed.";
            let next = "the owner must run this command herself, in a terminal".to_owned();
            Err(Error::new(Code::Passphrase, message).hint(next))
        }
        result => Ok(result?),
    }
}

/// Agents can read variables and files, so those give no passphrase where agents work.
pub(super) fn only_at_terminal(context: &Context) -> Context {
    Context {
        passphrase: Arc::new(context.passphrase.terminal_only()),
        ..context.clone()
    }
}

fn no_owner_key(message: &str) -> Error {
    let next = Hint::after(
        "say where it is",
        format!("git config {OWNER_KEY_SETTING} FILE"),
    );
    Error::new(Code::NoKey, message).hint(next)
}

fn is_a_reviewer(reviewer: &MemberName, owner: &MemberName) -> Error {
    let message = format!(
        "{reviewer} is a reviewer of the panel, and only the panel signs for it. Nothing was signed."
    );
    let next = Hint::after(
        &format!("only {owner} can act in its place; to see what needs her"),
        "git quorum next",
    );
    Error::new(Code::WrongKey, message).hint(next)
}

/// Refuses a key file that does not hold this key of a member. The ssh-agent signs with the key
/// that the charter lists, so a wrong file would go unnoticed.
pub(crate) fn check_key_file(path: &Path, key: PublicKey, member: &MemberName) -> Result<()> {
    if read_public(path)? == *key.bytes() {
        return Ok(());
    }
    let message = format!(
        "The key in {} is not the key of {member}. The charter lists {key}.",
        path.display()
    );
    Err(Error::new(Code::WrongKey, message))
}

/// Opens a key file. With a terminal, a key whose passphrase she must type stays locked.
pub(crate) fn file_signer(
    path: &Path,
    context: &Context,
) -> std::result::Result<Signer, SignerError> {
    if context.terminal.is_some() {
        return Signer::deferred(path, &context.passphrase);
    }
    Signer::from_file(path, &context.passphrase)
}

/// Opens a key file. If that needs a passphrase which nobody has given, the ssh-agent signs if it holds
/// the key. Only then is a person asked.
pub(crate) fn file_or_agent_signer(path: &Path, context: &Context) -> Result<Signer> {
    match Signer::from_file(path, &context.passphrase.without_prompt()) {
        Err(SignerError::NoPassphrase { .. }) => {}
        result => return Ok(result?),
    }
    let mut timeout = None;
    if let Some(socket) = &context.agent_socket {
        match Signer::from_agent(socket, read_public(path)?) {
            Ok(signer) => return Ok(signer),
            Err(error @ SignerError::AgentSilent { .. }) => timeout = Some(error),
            Err(_) => {}
        }
    }
    match file_signer(path, context) {
        // A frozen agent may hold the key, and the advice to load it there would hang too.
        Err(error @ SignerError::NoPassphrase { .. }) => Err(timeout.unwrap_or(error).into()),
        result => Ok(result?),
    }
}

/// Warns if the ssh-agent holds the key of an owner.
pub fn note_on_owner_keys(charter: &Charter, context: &Context) -> Option<Note> {
    let mut owners = charter
        .members()
        .iter()
        .filter(|it| charter.is_owner(&it.name));
    let owner = owners.find(|it| agent_signer(it.key, context).is_ok())?;
    Some(Note::ToDo(format!(
        "The ssh-agent holds the key of {}, so every program of yours can sign as the owner \
         without her passphrase. Take it out with `ssh-add -d FILE`, and do not let your desktop \
         load it.",
        owner.name
    )))
}

/// Returns a signer that uses this key in the ssh-agent.
pub(crate) fn agent_signer(key: PublicKey, context: &Context) -> Result<Signer> {
    let socket = context.agent_socket.as_ref().ok_or(SignerError::NoAgent)?;
    Ok(Signer::from_agent(socket, *key.bytes())?)
}

/// Returns the error for a name that was removed from the charter, or that was never in it.
///
/// `file` is the settings file that names the member for one linked working tree alone.
pub(crate) fn not_a_member(tally: &Tally, member: &MemberName, file: Option<PathBuf>) -> Error {
    let removed = charter_in_force(tally)
        .map(|it| it.removed())
        .unwrap_or_default();
    if removed.iter().any(|gone| gone.name == *member) {
        let message = format!(
            "The charter in force has removed {member}, so {member} signs no more entries."
        );
        if let Some(new) = replacement(tally, member) {
            return Error::new(Code::MemberRemoved, message).hint(how_to_go_on(tally, member, new));
        }
        let command = match file {
            // Without a value here, the member of the main working tree would count.
            Some(file) => format!("git config --file {} quorum.member ''", shell_path(&file)),
            None => "git config --unset quorum.member".to_owned(),
        };
        let words = "a new charter can add you under another name, with another key; to follow the \
                     ledger without signing";
        return Error::new(Code::MemberRemoved, message).hint(Hint::after(words, command));
    }
    let message = format!("The charter in force does not list a member {member}.");
    Error::new(Code::NotAMember, message).hint(hints::show_charter())
}

/// Returns the present member that took the place of a removed one, perhaps in several steps. Only
/// hints rely on this, so unlike `Charter::renamed` it accepts any new name.
pub(crate) fn replacement<'a>(tally: &'a Tally, old: &MemberName) -> Option<&'a MemberName> {
    let lineage = tally.dag().lineage(tally.charter_in_force());
    let charters = Vec::from_iter(lineage.map(|(_, node)| &node.charter));
    let mut latest = None;
    for (after, before) in charters.iter().zip(charters.iter().skip(1)).rev() {
        let name = latest.unwrap_or(old);
        if before.member(name).is_none() || after.member(name).is_some() {
            continue;
        }
        let mut added = after
            .members()
            .iter()
            .filter(|it| before.member(&it.name).is_none());
        latest = Some(&added.next()?.name);
        if added.next().is_some() || before.members().len() != after.members().len() {
            return None;
        }
    }
    latest
}

/// Tells a member whose key was replaced how to use the new one.
pub(crate) fn how_to_go_on(tally: &Tally, old: &MemberName, new: &MemberName) -> Hint {
    let command = if charter_in_force(tally).is_some_and(|it| needs_no_watcher(it, new)) {
        format!(
            "git quorum join --as {new} --genesis {}",
            tally.dag().ledger()
        )
    } else {
        format!("git quorum team watch --as {new}")
    };
    Hint::after(
        &format!("{new} has replaced {old}; if the new key is yours, go on with"),
        command,
    )
}

fn join_as(member: &MemberName) -> Hint {
    Hint::both(
        format!(
            "git quorum join --as {member} --key FILE, or --agent\nif the key is lost, ask for a \
                 new one: git quorum join --as {member} --request --new-key"
        ),
        format!("git quorum join --as {member} --key FILE"),
    )
}

fn find_key(member: &MemberName) -> Hint {
    Hint::both(
        format!(
            "if the file is elsewhere: git quorum join --as {member} --key FILE\nif the key is \
                 lost, ask for a new one: git quorum join --as {member} --request --new-key"
        ),
        format!("git quorum join --as {member} --key FILE"),
    )
}
