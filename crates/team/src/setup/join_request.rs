//! Asks to become a member, or to have one's key replaced. Signs nothing, and pins no ledger.

use std::path::PathBuf;

use git_quorum_core::charter::{Charter, MemberKind, MemberName, PublicKey};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::signer::new_nonce;
use git_quorum_repository::store::fetch_genesis;
use schemars::JsonSchema;
use serde::Serialize;

use super::keygen::{ChoosePassphrase, keygen_with, protect};
use crate::approver::{is_approver, needs_no_watcher};
use crate::charter::approvers::has_people;
use crate::session::identity::replacement;
use crate::session::own_key::{
    OwnKey, needs_agent, new_directory, record_request, step_after_request,
};
use crate::{Answer, Code, Context, Error, Note, Result, Session, WriteOptions, choose_remote};

/// How somebody becomes a member.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct JoinRequest {
    /// What a member runs if the team exists.
    pub command: String,
    /// The argument for `git quorum team new`: NAME=KEY, perhaps after --approver= or --author=.
    pub argument: String,
    /// The key file, which stays on this machine.
    pub key: PathBuf,
    /// What is left for others to do.
    pub needs: RequestNeeds,
}

/// What others must do about a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RequestNeeds {
    /// No ledger was found, so somebody creates the team.
    Team,
    /// A member runs the command, and a quorum approves.
    Proposal,
    /// The charter lists the key already.
    Nothing,
}

/// What somebody asks for, beside a name.
#[derive(Debug, Clone, Copy, Default)]
pub struct Wishes {
    /// Whether a key that the charter lists will not do.
    pub new_key: bool,
    /// What she wants to do instead of voting.
    pub duty: Option<NonVoter>,
}

/// What a member without a vote does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NonVoter {
    /// She is a person who approves.
    Approver,
    /// It only proposes and comments.
    Author,
}

impl NonVoter {
    /// Returns the option of `team new` and `charter add-member` for such a member.
    fn option(self) -> &'static str {
        match self {
            Self::Approver => "--approver",
            Self::Author => "--author",
        }
    }
}

impl JoinRequest {
    pub fn new(name: &MemberName, key: OwnKey, charter: Option<&Charter>, wishes: Wishes) -> Self {
        let needs = match charter {
            None => RequestNeeds::Team,
            Some(charter) if lists(charter, key.public) => RequestNeeds::Nothing,
            Some(_) => RequestNeeds::Proposal,
        };
        let public = key.public.to_string();
        let mut command = format!("git quorum charter add-member {name} '{public}'");
        if charter.is_some_and(|it| it.member(name).is_some()) {
            command = format!("git quorum charter rotate {name} '{public}'");
        } else if let Some(duty) = wishes.duty {
            command += &format!(" {}", duty.option());
        } else if charter.is_some_and(has_only_people) {
            command += " --kind human";
        }
        let option = wishes
            .duty
            .map_or(String::new(), |it| format!("{}=", it.option()));
        Self {
            command,
            // One word needs no quotes, and no mail program breaks it.
            argument: format!(
                "{option}{name}={}",
                public.trim_start_matches("ssh-ed25519 ")
            ),
            key: key.file,
            needs,
        }
    }
}

/// Makes a key unless there is one, and remembers it for `join`.
pub fn request_to_join(
    repo: &Repo,
    context: &Context,
    asked: &MemberName,
    options: &WriteOptions,
    wishes: Wishes,
    passphrases: &dyn ChoosePassphrase,
) -> Result<Answer<JoinRequest>> {
    let session = look_at_ledger(repo, context, options);
    let mut charter = None;
    let mut name = asked;
    if let Some(session) = &session {
        charter = Some(session.charter()?.1);
        name = replacement(&session.loaded.tally, asked).unwrap_or(asked);
    }
    if charter.is_some_and(|it| it.removed().iter().any(|gone| gone.name == *name)) {
        let message = format!("{name} was removed, and a name is never used again.");
        let hint = Hint::after("choose another one", "git quorum join --as NAME --request");
        return Err(Error::new(Code::MemberRemoved, message).hint(hint));
    }
    let approves =
        wishes.duty == Some(NonVoter::Approver) || charter.is_some_and(|it| is_approver(it, name));
    let key = if let Some(file) = &options.key {
        let private = file.with_extension("");
        let has_private = needs_agent(file) && !options.agent && private.exists();
        OwnKey::read(if has_private { private } else { file.clone() })?
    } else if let Some(key) = pending_key(repo, name, charter)? {
        // A key that she has brought with --key stays as she keeps it.
        if approves && key.file.starts_with(context.sign_state_root()?) {
            protect(&key.file, name, passphrases)?;
        }
        key
    } else if !wishes.new_key
        && let Some(member) = charter.and_then(|it| it.member(name))
        && let Some(key) = OwnKey::locate(repo, context, member.key)?
    {
        key
    } else {
        let directory = new_directory(context, new_nonce()?)?;
        OwnKey::read(
            keygen_with(&directory, name, approves.then_some(passphrases))?
                .view
                .private,
        )?
    };
    record_request(repo, &key.file)?;
    let mut notes = Vec::new();
    if charter.is_some_and(|it| it.member(name).is_some() && !lists(it, key.public)) {
        notes.push(Note::ToDo(format!(
            "This REPLACES the key of {name}, whose name then gets a number. A `team watch` that \
             runs in this clone then continues with the new key."
        )));
    }
    if let Some(charter) = charter
        && wishes.duty.is_none()
        && charter.member(name).is_none()
        && has_people(charter)
        && !has_only_people(charter)
    {
        let advice = "The line asks for an agent that votes. If you are a person, append --kind \
                      human to it. To approve without a vote or a watcher, repeat this command with \
                      --approver, and to only propose changes, with --author.";
        notes.push(Note::ToDo(advice.to_owned()));
    }
    let next = if wishes.duty.is_some() || charter.is_some_and(|it| needs_no_watcher(it, name)) {
        let words = "when the team has your key, and a member has sent you the ledger id";
        Some(Hint::words(format!(
            "{words}: git quorum join --genesis ID"
        )))
    } else {
        step_after_request(repo)
    };
    let request = JoinRequest::new(name, key, charter, wishes);
    Ok(Answer::yes(request).next(next).notes(notes))
}

fn has_only_people(charter: &Charter) -> bool {
    charter.voters().all(|it| it.kind == MemberKind::Human)
}

/// Returns the key that an earlier request has made for this name, if no charter has listed it yet.
fn pending_key(
    repo: &Repo,
    name: &MemberName,
    charter: Option<&Charter>,
) -> Result<Option<OwnKey>> {
    let Some(key) = OwnKey::requested(repo)? else {
        return Ok(None);
    };
    let was_listed = charter.is_some_and(|it| {
        lists(it, key.public) || it.removed().iter().any(|gone| gone.key == key.public)
    });
    Ok((!was_listed && key.file.ends_with(name.as_str())).then_some(key))
}

fn lists(charter: &Charter, key: PublicKey) -> bool {
    charter.members().iter().any(|member| member.key == key)
}

/// Returns the newest ledger that can be had. It only selects the command to print, so a request
/// also works without access to the remote.
fn look_at_ledger(repo: &Repo, context: &Context, options: &WriteOptions) -> Option<Session> {
    if !options.local
        && let Ok(Some(remote)) = choose_remote(repo, options.remote.as_deref())
        && fetch_genesis(repo, &remote).is_ok()
        && let Ok(mut session) = Session::open(repo.clone(), context)
        && session.fetch(&remote).is_ok()
    {
        return Some(session);
    }
    Session::open(repo.clone(), context).ok()
}
