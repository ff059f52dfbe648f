//! Taking part in a ledger from a clone, or following it as an observer.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::signer::Signer;
use git_quorum_repository::signer::state::has_signed;
use git_quorum_repository::store::{LoadError, fetch_genesis, find_ledgers};
use schemars::JsonSchema;
use serde::Serialize;

use super::settings::{Membership, remember, remember_remote};
use crate::answer::Answer;
use crate::error::{Error, Result, path_setting};
use crate::hints;
use crate::session::agreed_ledger::{Agreement, record_unlock};
use crate::session::identity::{Identity, OWNER_KEY_SETTING};
use crate::session::own_key::{OwnKey, needs_agent};
use crate::session::project::WAYS_TO_BEGIN;
use crate::session::project::{named_ledger, refuse_newer_ledger};
use crate::session::published::Geneses;
use crate::session::settings::OWNER_SETTING;
use crate::session::{Session, choose_remote, find_id, pinned_ledger};
use crate::{Code, Context, Note, WriteOptions, public_key};

/// What to join, and as whom.
#[derive(Debug, Clone, Default)]
pub struct Join {
    /// The ledger id, or its first digits. `None` means the pinned ledger, or the only one found.
    pub genesis: Option<String>,
    /// The member with its key, and the remote. A path in it is absolute. Without a member, the
    /// clone keeps the member that it has, or becomes the one whose key it has asked to join with.
    pub options: WriteOptions,
}

/// How the ledger id was chosen.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Pinned {
    /// The caller gave the full id.
    Given,
    /// The caller gave the first digits. Somebody else may have chosen the others.
    Shortened,
    /// The clone had pinned the ledger before.
    Already,
    /// The only ledger found was taken. Nobody vouched for it.
    FirstUse,
}

/// What was joined.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Joined {
    /// The ledger.
    pub ledger: EntryId,
    /// How the ledger id was chosen.
    pub pinned: Pinned,
    /// The member that writes in this clone. `None` for an observer.
    pub member: Option<MemberName>,
    /// How many members vote.
    pub n: usize,
    /// How many of them may be faulty.
    pub f: usize,
    /// How many make a quorum.
    pub q: usize,
}

/// Pins a ledger in a clone, and remembers the member, its key, and the remote if one was named. A
/// pin that was made for a run that fails is removed again.
pub fn join(repo: &Repo, context: &Context, request: &Join) -> Result<Answer<Joined>> {
    let remote = if request.options.local {
        None
    } else {
        choose_remote(repo, request.options.remote.as_deref())?
    };
    let (ledger, pinned) = choose_ledger(repo, request.genesis.as_deref(), remote.as_deref())
        .map_err(needing_remote)?;
    let mut agreement = None;
    if !matches!(pinned, Pinned::Already) {
        let action = format!("follow ledger {} instead", ledger.short());
        agreement = Agreement::confirm(repo, context, Some(ledger), &action)?;
    }
    let before = pinned_ledger(&repo.with_lasting_settings())?;
    remember(repo, ledger, None)?;
    let joined = fetch_and_join(repo, context, request, ledger, pinned, remote.as_deref());
    match &joined {
        Ok(_) => remember_remote(repo, request.options.remote.as_deref())?,
        Err(_) if before.is_none() => repo.unset_config("quorum.ledger")?,
        Err(_) => {}
    }
    if let (Ok(_), Some(agreement)) = (&joined, agreement) {
        agreement.move_to(ledger)?;
    }
    joined
}

/// Joins with the key that a working tree has asked for, unless it has none or uses it already.
pub(crate) fn join_with_requested_key(tree: &Repo, context: &Context) -> Result<()> {
    if let Some(key) = OwnKey::requested(tree)?
        && tree.config_path("quorum.key")? != Some(key.file)
    {
        join(tree, context, &Join::default())?;
    }
    Ok(())
}

/// Replaces the usual advice to work offline and sync later, because that sets nothing up.
pub(super) fn needing_remote(error: Error) -> Error {
    if error.code != Code::Unreachable {
        return error;
    }
    let next = Hint::repeating(
        "`git remote -v` shows its address; repeat this command when it can be reached",
        "git",
    );
    error.hint(next)
}

/// Fetches the genesis entries of the remote. Returns the ledger to pin, and how it was chosen.
fn choose_ledger(
    repo: &Repo,
    asked: Option<&str>,
    remote: Option<&str>,
) -> Result<(EntryId, Pinned)> {
    let here = match remote {
        Some(remote) => fetch_genesis(repo, remote)?,
        None => find_ledgers(repo)?,
    };
    let chosen = choose_among(repo, here, asked, remote);
    if let Err(error) = &chosen
        && matches!(error.code, Code::NoLedger | Code::NotFound)
    {
        refuse_newer_ledger(repo)?;
    }
    chosen
}

fn choose_among(
    repo: &Repo,
    here: Vec<EntryId>,
    asked: Option<&str>,
    remote: Option<&str>,
) -> Result<(EntryId, Pinned)> {
    let pin = pinned_ledger(repo)?;
    let typed = match (asked, pin) {
        (Some(typed), _) => typed.to_owned(),
        (None, Some(pin)) => pin.to_string(),
        (None, None) => {
            return match (here.as_slice(), named_ledger(repo)?) {
                (_, Some(named)) if here.contains(&named) => Ok((named, Pinned::FirstUse)),
                ([one], _) => Ok((*one, Pinned::FirstUse)),
                ([], Some(named)) => Err(not_published(named)),
                ([], None) => Err(no_ledger(remote)),
                _ => Err(LoadError::Several(here).into()),
            };
        }
    };
    if here.is_empty()
        && let Some(named) = named_ledger(repo)?
    {
        return Err(not_published(named));
    }
    let ledger = find_id(&typed, "ledger", here.into_iter()).map_err(|error| {
        if matches!(error.code, Code::NotFound | Code::BadId) {
            error.hint(hints::ask_founder())
        } else {
            error
        }
    })?;
    if let Some(pin) = pin
        && pin != ledger
    {
        let message = format!("This clone is pinned to ledger {pin}.");
        return Err(Error::new(Code::OtherLedger, message).hint(hints::unpin()));
    }
    let pinned = match asked {
        None => Pinned::Already,
        Some(typed) if typed == ledger.to_string() => Pinned::Given,
        Some(_) => Pinned::Shortened,
    };
    Ok((ledger, pinned))
}

/// There is nothing to join, neither here nor on the remote.
fn no_ledger(remote: Option<&str>) -> Error {
    let message = match remote {
        Some(remote) => format!("Neither {remote} nor this repository has a ledger."),
        None => "This repository has no ledger, and no remote was asked for one.".to_owned(),
    };
    Error::new(Code::NoLedger, message).hint(Hint::both(
        format!(
            "{WAYS_TO_BEGIN}\n\
                 if somebody else creates the team: git quorum join --as NAME --request\n\
                 if another remote has the ledger: git quorum join --remote NAME"
        ),
        "git quorum team new NAME...",
    ))
}

fn not_published(named: EntryId) -> Error {
    let message = format!(
        "This project names the ledger {}, but its panel has not published it on the remote.",
        named.short()
    );
    let next = "on the panel's machine, `git quorum start` connects a clone; for other machines, \
                the owner runs there: git quorum start --publish-ledger";
    Error::new(Code::NoLedger, message).hint(next)
}

fn fetch_and_join(
    repo: &Repo,
    context: &Context,
    request: &Join,
    ledger: EntryId,
    pinned: Pinned,
    remote: Option<&str>,
) -> Result<Answer<Joined>> {
    let mut session = Session::open(repo.clone(), context)?;
    if let Some(remote) = remote {
        session.fetch(remote)?;
        session.loaded.save_fetched();
        fetch_earlier_ledgers(&mut session, remote)?;
    }
    let options = &with_own_key(&session, context, request.options.clone())?;
    if request.options.key.is_none()
        && let Some(file) = &options.key
        && OwnKey::requested(repo)?.is_none_or(|it| it.file != *file)
    {
        let note = format!("This clone takes the key {}.", quote::path(file));
        session.notes.push(Note::ToDo(note));
    }
    let member = match &options.member {
        Some(_) => Some(check_member(&mut session, context, options)?),
        None => session.member()?,
    };
    if let Some(member) = &member {
        session.note_joining(member, remote)?;
    }
    if options.member.is_some() {
        session.notes.extend(session.note_on_panel_elsewhere()?);
    }
    let threshold = session.charter()?.1.threshold();
    let view = Joined {
        ledger,
        pinned,
        member,
        n: threshold.n,
        f: threshold.f,
        q: threshold.q,
    };
    let caveat = match pinned {
        Pinned::FirstUse => Some(Note::PinnedOnFirstUse(ledger)),
        Pinned::Shortened => Some(Note::PinnedByPrefix(ledger)),
        Pinned::Given | Pinned::Already => None,
    };
    let answer = if session.is_fetch_incomplete() {
        Answer::no(Code::ExchangeIncomplete, view).next(session.after_incomplete_exchange())
    } else {
        Answer::yes(view)
    };
    Ok(answer.notes(session.notes).notes(caveat))
}

/// Fetches the ledgers that the joined one continues, because audits need them. A member can work
/// without them, so a failure is only a note.
fn fetch_earlier_ledgers(session: &mut Session, remote: &str) -> Result<()> {
    let Some(succession) = session.succession()? else {
        return Ok(());
    };
    let repo = &session.repo;
    let earlier = succession.ledger;
    let fetched = Geneses::find(repo, Some(remote)).and_then(|it| it.fetch(repo, remote, earlier));
    if let Err(error) = fetched {
        session.notes.push(Note::ToDo(format!(
            "The earlier ledger {} could not be fetched, so audits lack its changes until you repeat \
             this command: {}",
            earlier.short(),
            error.message
        )));
    }
    Ok(())
}

/// Fills in the member of a given key, the key of a given member, or both from an earlier request.
fn with_own_key(
    session: &Session,
    context: &Context,
    mut options: WriteOptions,
) -> Result<WriteOptions> {
    let (_, charter) = session.charter()?;
    let has_member =
        |name: Option<MemberName>| name.is_some_and(|it| charter.member(&it).is_some());
    if let Some(file) = &options.key
        && options.member.is_none()
        && !has_member(session.member()?)
    {
        let public = public_key(file)?;
        let listed = charter.members().iter().find(|it| it.key == public);
        options.member = listed.map(|it| it.name.to_string());
    }
    if options.key.is_some() || options.agent {
        return Ok(options);
    }
    let member = match (&options.member, OwnKey::requested(&session.repo)?) {
        (Some(name), _) => charter.members().iter().find(|it| it.name.as_str() == name),
        (None, Some(key)) if !has_member(session.member()?) => {
            charter.members().iter().find(|it| it.key == key.public)
        }
        (None, _) => None,
    };
    if let Some(member) = member
        && let Some(key) = OwnKey::locate(&session.repo, context, member.key)?
    {
        options.member = Some(member.name.to_string());
        // A key that is set up already keeps its settings.
        if session.repo.config_path("quorum.key")?.as_ref() != Some(&key.file) {
            options.agent = needs_agent(&key.file);
            options.key = Some(key.file);
        }
    }
    Ok(options)
}

/// Checks that the member's key signs, and stores both.
///
/// Adds a note if the member has entries, but its key has signed nothing on this machine.
fn check_member(
    session: &mut Session,
    context: &Context,
    options: &WriteOptions,
) -> Result<MemberName> {
    let identity = Identity::resolve(&session.repo, options)?;
    let (key, signer) = match identity.signer(session, context) {
        Err(error) if error.code == Code::NotAMember => {
            let advice = Hint::after(
                "`git quorum charter show` lists the members; to become one",
                format!("git quorum join --as {} --request", identity.member),
            );
            return Err(Error::new(error.code, error.message).hint(advice));
        }
        opened => opened?,
    };
    record_unlock(session, context, &identity.member, &signer);
    if matches!(signer, Signer::Agent(_))
        && session.charter()?.1.votes(&identity.member)
        && let Err(error) = signer.try_long_signature()
    {
        session.notes.push(Note::ToDo(format!(
            "The ssh-agent did not sign a message as long as a vote ({error}). Some smart cards \
             cannot. With such a key, {} can review but never vote. To replace it: git quorum join \
             --request --new-key",
            identity.member
        )));
    }
    let membership = Membership {
        member: &identity.member,
        key: options.key.as_deref(),
        agent: options.agent,
    };
    let ledger = session.ledger();
    remember(&session.repo, ledger, Some(membership))?;
    if let Some(file) = &options.key
        && !options.agent
        && session.has_panel_elsewhere()
        && session.charter()?.1.may_override(&identity.member)
    {
        // From here on her passphrase comes only from a terminal, as on the panel's machine.
        session
            .repo
            .set_config(OWNER_KEY_SETTING, &path_setting(file)?)?;
        session
            .repo
            .set_config(OWNER_SETTING, identity.member.as_str())?;
    }
    let mut entries = session.loaded.tally.dag().entries();
    let has_entries = entries.any(|(_, e)| e.member == identity.member && e.id != ledger);
    let state = identity.sign_state_root(&session.repo, context);
    if has_entries && !state.is_ok_and(|root| has_signed(&root, ledger, *key.bytes())) {
        let note = Note::NoSignState(identity.member.clone());
        session.notes.push(note);
    }
    Ok(identity.member)
}
