//! Creating a ledger with its first charter.

use std::path::PathBuf;

use git_quorum_core::charter::{Charter, MemberName, PublicKey, RefPattern};
use git_quorum_core::id::{EntryId, LedgerNonce, Oid};
use git_quorum_core::ledger::{
    GenesisPayload, LedgerRefs, Reject, Succession, encode_genesis, parse,
};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::{RefEdit, Repo};
use git_quorum_repository::signer::Signer;
use git_quorum_repository::store::{Trust, find_ledgers, is_genesis_name, load, push_own};
use git_quorum_repository::wording::with_and;
use schemars::JsonSchema;
use serde::Serialize;

use super::settings::{Membership, remember, remember_remote};
use crate::answer::Answer;
use crate::charter::flow::refuse_dead_steps;
use crate::charter::merged_lines::lacks_only_later_exceptions;
use crate::charter::warnings::all_charter_warnings;
use crate::error::{Error, Result};
use crate::hints;
use crate::session::agreed_ledger;
use crate::session::identity::{agent_signer, check_key_file, file_or_agent_signer, file_signer};
use crate::session::missing_refs::missing_refs;
use crate::session::project::refuse_newer_ledger;
use crate::session::remote::{PushReply, refuse_old_gate};
use crate::session::{Session, choose_remote};
use crate::{CharterWarning, Code, Context, Note};

/// A request to create a ledger.
#[derive(Debug, Clone)]
pub struct Init {
    /// The first charter. The ledger gets its format version: see [`Charter::upgraded`].
    pub charter: Charter,
    /// The member that creates the ledger.
    pub founder: MemberName,
    /// The creator's key file: the private key, or the public key if an ssh-agent signs. Absolute.
    pub key: PathBuf,
    /// Whether the ssh-agent signs.
    pub agent: bool,
    /// The remote to push the genesis entry to. `None` means the usual remote.
    pub remote: Option<String>,
    /// Whether to push nothing.
    pub local: bool,
    /// Random bytes from [`new_nonce`](git_quorum_repository::signer::new_nonce). They are part of
    /// the ledger id, so use new ones for each ledger.
    pub nonce: LedgerNonce,
}

/// What was created.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Founded {
    /// The id of the ledger.
    pub ledger: EntryId,
    /// Whether an earlier run had created the ledger.
    pub existing: bool,
    /// How many members vote.
    pub n: usize,
    /// How many of them may be faulty.
    pub f: usize,
    /// How many make a quorum.
    pub q: usize,
    /// What is protected.
    pub protect: Vec<RefPattern>,
    /// The creator's public key.
    pub key: PublicKey,
    /// The remote that has the genesis entry. `None` if nothing was pushed.
    pub pushed_to: Option<String>,
    /// What everyone should know about the members and rules.
    pub warnings: Vec<CharterWarning>,
}

/// Creates a ledger, pins it, remembers the creator and its key, and pushes. Continues a run that
/// was interrupted: it signs no second genesis.
pub fn init(repo: &Repo, context: &Context, request: &Init) -> Result<Answer<Founded>> {
    let membership = Membership {
        member: &request.founder,
        key: Some(&request.key),
        agent: request.agent,
    };
    init_as(repo, context, request, Some(membership))
}

/// The same as [`init`]. Without a membership, the working tree gets no member.
pub(crate) fn init_as(
    repo: &Repo,
    context: &Context,
    request: &Init,
    membership: Option<Membership<'_>>,
) -> Result<Answer<Founded>> {
    let is_new = find_ledgers(repo)?.is_empty() || remote_lacks_ledger(repo, request)?;
    let answer = create_ledger(repo, context, request, membership)?;
    if is_new {
        let session = Session::open(repo.clone(), context)?;
        session.note_first_start(&request.founder, answer.view.pushed_to.as_deref())?;
    }
    Ok(answer)
}

/// Returns whether the request pushes to a remote that is known to have no ledger.
fn remote_lacks_ledger(repo: &Repo, request: &Init) -> Result<bool> {
    if request.local {
        return Ok(false);
    }
    let Some(remote) = choose_remote(repo, request.remote.as_deref())? else {
        return Ok(false);
    };
    // The push reports an unreachable remote.
    let shown = repo.ls_remote(&remote, &["refs/quorum/*"]);
    Ok(shown.is_ok_and(|it| it.is_empty()))
}

/// The same, but does not note where the protected refs stand.
pub fn create_ledger(
    repo: &Repo,
    context: &Context,
    request: &Init,
    membership: Option<Membership<'_>>,
) -> Result<Answer<Founded>> {
    // Asked first, so that nothing is created that cannot be published.
    let remote = if request.local {
        None
    } else {
        choose_remote(repo, request.remote.as_deref())?
    };
    let founder = Creator::open(context, request)?;
    let here = find_ledgers(repo)?;
    let ledger = match here.as_slice() {
        [] => {
            refuse_newer_ledger(repo)?;
            if let Some(remote) = &remote {
                refuse_second_ledger(repo, remote)?;
            }
            agreed_ledger::release_for_new_ledger(repo, context)?;
            let (ledger, genesis) = founder.sign_genesis(repo, context, request, None)?;
            repo.transaction(&[RefEdit::create(LedgerRefs::of(ledger).genesis(), genesis)])?;
            ledger
        }
        [one] if matches_request(repo, *one, request)? => *one,
        [ledger, ..] => {
            let message = format!(
                "This repository has another ledger already: {ledger}. If it was a mistake, \
                 docs/guides/leave.md says how to correct it, or to delete it with all its evidence."
            );
            return Err(Error::new(Code::LedgerExists, message).hint(hints::join()));
        }
    };
    remember(repo, ledger, membership)?;
    if let Some(member) = request.charter.member(&request.founder) {
        agreed_ledger::record(repo, context, ledger, member, &founder.signer);
    }
    if let Some(remote) = &remote
        && let Err(mut error) = publish(repo, ledger, remote)
    {
        error.message = format!(
            "Ledger {ledger} was created here but was not pushed. {}",
            error.message
        );
        return Err(error);
    }
    remember_remote(repo, request.remote.as_deref())?;
    let existing = !here.is_empty();
    let view = founded(&request.charter, founder.key, ledger, existing, remote);
    let mut notes: Vec<_> = view.warnings.iter().cloned().map(Note::Charter).collect();
    notes.extend(missing_refs(repo, &view.protect)?);
    notes.push(Note::NeedsGate);
    Ok(Answer::yes(view).next(tell_members(ledger)).notes(notes))
}

/// Builds the view of a ledger. `key` is that of its creator.
pub(crate) fn founded(
    charter: &Charter,
    key: PublicKey,
    ledger: EntryId,
    existing: bool,
    pushed_to: Option<String>,
) -> Founded {
    let threshold = charter.threshold();
    Founded {
        ledger,
        existing,
        n: threshold.n,
        f: threshold.f,
        q: threshold.q,
        protect: charter.protected().to_vec(),
        key,
        pushed_to,
        warnings: all_charter_warnings(charter),
    }
}

/// The member that creates a ledger, with its key and signer.
pub(crate) struct Creator {
    pub key: PublicKey,
    signer: Signer,
}

impl Creator {
    pub(crate) fn open(context: &Context, request: &Init) -> Result<Self> {
        let name = &request.founder;
        let Some(member) = request.charter.member(name) else {
            let message =
                format!("{name} creates the ledger, but its charter does not list {name}.");
            return Err(
                Error::new(Code::NotAMember, message).hint(Hint::words("add it with --member"))
            );
        };
        let signer = if request.agent {
            check_key_file(&request.key, member.key, name)?;
            agent_signer(member.key, context)?
        } else if request.charter.is_owner(name) {
            file_signer(&request.key, context)?
        } else {
            file_or_agent_signer(&request.key, context)?
        };
        if signer.public() != *member.key.bytes() {
            let message = format!(
                "{} is not the key that the charter lists for {name}.",
                request.key.display()
            );
            return Err(Error::new(Code::WrongKey, message));
        }
        Ok(Self {
            key: member.key,
            signer,
        })
    }

    /// Signs the genesis entry and stores it. No ref leads to it yet.
    pub(crate) fn sign_genesis(
        &self,
        repo: &Repo,
        context: &Context,
        request: &Init,
        succeeds: Option<Succession>,
    ) -> Result<(EntryId, Oid)> {
        refuse_dead_steps(&request.charter)?;
        let payload = GenesisPayload {
            succeeds,
            charter: request.charter.clone(),
            member: request.founder.clone(),
            nonce: request.nonce,
            v: request.charter.version().number,
        };
        let time = context.clock.entry_time();
        let unsigned = encode_genesis(&payload, repo.object_format(), time).map_err(bad_charter)?;
        if let Some(terminal) = &context.terminal
            && self.signer.is_locked()
        {
            let names = with_and(request.charter.members().iter().map(|it| &it.name));
            terminal.tell(&[format!(
                "With this passphrase, {} creates a ledger of {names}.",
                request.founder
            )]);
        }
        let signature = self.signer.sign_entry(&unsigned.signed_bytes)?;
        let raw = unsigned
            .with_signature(&self.key, &signature)
            .map_err(bad_charter)?;
        // Everything that is written must be readable. A charter over the limits of an entry fails
        // here.
        parse(&raw).map_err(bad_charter)?;
        Ok((unsigned.id, repo.objects()?.write_commit(&raw)?))
    }
}

fn bad_charter(reject: Reject) -> Error {
    Error::new(Code::BadCharter, reject.to_string())
}

/// Whether the ledger here has the creator and the charter of this request. An older program may
/// have created it in an older format version, or with fewer exceptions from merged lines.
pub(super) fn matches_request(repo: &Repo, ledger: EntryId, request: &Init) -> Result<bool> {
    let loaded = load(repo, ledger, Trust::Cache)?;
    let same_creator = loaded
        .creator()
        .is_some_and(|it| it.name == request.founder);
    let same_charter = loaded.first_charter().is_some_and(|first| {
        *first == request.charter
            || first.upgraded() == request.charter
            || lacks_only_later_exceptions(first, &request.charter)
    });
    Ok(same_creator && same_charter)
}

/// Fails if the remote has a ledger. A second one here would be pushed later, and confuse everybody.
/// An unreachable remote is not an error here, because the ledger can be pushed later.
pub fn refuse_second_ledger(repo: &Repo, remote: &str) -> Result<()> {
    let Ok(refs) = repo.ls_remote(remote, &["refs/quorum/*"]) else {
        return Ok(());
    };
    match refs.keys().find(|name| is_genesis_name(name)) {
        Some(other) => Err(ledger_exists_error(remote, other).hint(hints::join())),
        None => Ok(()),
    }
}

fn ledger_exists_error(remote: &str, genesis: &str) -> Error {
    let message = format!(
        "{remote} has a ledger already ({genesis}). It may be the only copy of that ledger's \
         evidence, so keep it unless it was a mistake (docs/guides/leave.md)."
    );
    Error::new(Code::LedgerExists, message)
}

/// Pushes the genesis entry.
fn publish(repo: &Repo, ledger: EntryId, remote: &str) -> Result<()> {
    let mut loaded = load(repo, ledger, Trust::Cache)?;
    let mut remote_refs = repo.ls_remote(remote, &["refs/quorum/*"])?;
    let genesis = LedgerRefs::of(ledger).genesis();
    for name in remote_refs.keys() {
        if is_genesis_name(name) && *name != genesis {
            return Err(ledger_exists_error(remote, name).hint(give_up_own_ledger(&genesis)));
        }
    }
    let outcome = push_own(repo, &mut loaded, remote, &mut remote_refs, None, &[])?;
    refuse_old_gate(repo, &loaded, remote, &outcome)?;
    PushReply::require_done(outcome, remote)
}

fn give_up_own_ledger(genesis: &str) -> Hint {
    let commands =
        format!("git update-ref -d {genesis}; git config --unset quorum.ledger; git quorum join");
    Hint::last_resort(
        "to join that one",
        "DELETES the ledger of this clone",
        commands,
    )
}

fn tell_members(ledger: EntryId) -> Hint {
    Hint::both(
        format!(
            "give the ledger id to the other members; each runs\n  git quorum join --as NAME --key FILE --genesis {ledger}"
        ),
        format!("git quorum join --as NAME --key FILE --genesis {ledger}"),
    )
}
