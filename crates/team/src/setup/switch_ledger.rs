//! Going on with a new ledger when too few members are left to decide anything
//! (`ledger-spec/succession.md`).

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, MemberName, RefName};
use git_quorum_core::consensus::NotASuccessor;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Dag, GenesisPayload, LedgerRefs, Succession, parse};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::{ObjectKind, RefEdit, Repo};
use git_quorum_repository::store::{RefUpdate, push_own};
use git_quorum_repository::wording::{charter_changes, with_commas};
use schemars::JsonSchema;
use serde::Serialize;

use super::handover::{check_handovers, handover_items};
use super::init::{Creator, Founded, Init, founded};
use super::settings::remember;
use crate::answer::Answer;
use crate::changes::versions::second_person::notes_before_handover;
use crate::error::{Error, Result};
use crate::evidence::consent::Consent;
use crate::session::agreed_ledger::Agreement;
use crate::session::published::{Geneses, Genesis, PROPOSED};
use crate::session::remote::PushReply;
use crate::session::{Session, choose_remote, find_id};
use crate::{Code, Context, Note, hints};

/// Which ledger to go on with.
#[derive(Debug, Clone)]
pub struct Succeed {
    /// The id of the ledger, or its first digits.
    pub ledger: String,
    /// Whether to change anything. Otherwise the action only reports what would change.
    pub accept: bool,
    /// The remote that shows the new ledger. `None` means the usual remote.
    pub remote: Option<String>,
    /// Whether to ask no remote.
    pub local: bool,
}

/// A ledger that continues another one.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Successor {
    /// The ledger to go on with.
    pub ledger: EntryId,
    /// The ledger that this repository has followed so far.
    pub before: EntryId,
    /// Whether this repository follows the new ledger now.
    pub accepted: bool,
    /// Whether this goes back to a ledger that had a successor.
    pub goes_back: bool,
    /// Who created it.
    pub founder: MemberName,
    /// Why, in the words of its creator.
    pub text: String,
    /// Voting members whose keys vote in both ledgers.
    pub staying: BTreeSet<MemberName>,
    /// Voting members that have no vote any more.
    pub leaving: BTreeSet<MemberName>,
    /// What the new charter changes, a difference each.
    pub changes: Vec<String>,
    /// Where the refs go on. Branches that a forge merges have a note instead.
    pub refs: Vec<ContinuedRef>,
}

/// A ref whose decisions go on in another ledger.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ContinuedRef {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The value that was decided last. `None` if the ref was deleted.
    pub value: Option<Oid>,
    /// The last decision.
    pub decision: EntryId,
}

/// Creates a ledger that continues the pinned one, and pushes its genesis. No clone follows the new
/// ledger before [`succeed`]. `why` is the reason, for the members.
pub fn found_successor(
    repo: &Repo,
    context: &Context,
    request: &Init,
    why: &str,
) -> Result<Answer<Founded>> {
    let remote = remote_to_ask(repo, request.remote.as_deref(), request.local)?;
    let mut session = open(repo, context, remote.as_deref())?;
    let mut decided = session.loaded.tally.last_decisions();
    decided.extend(handover_items(&session, remote.as_deref())?);
    decided.sort_by(|one, other| one.name.cmp(&other.name));
    let succession = Succession {
        decided,
        ledger: session.ledger(),
        text: why.to_owned(),
    };
    check_succession(&session, &succession, &request.charter)?;
    let handovers = check_handovers(&session, remote.as_deref(), &succession)?;
    session.notes.extend(handovers);
    let warnings = notes_before_handover(&session.loaded.tally);
    session.notes.extend(warnings);
    let founder = Creator::open(context, request)?;
    // Her agreement stays with the old ledger until she switches.
    Agreement::confirm(repo, context, None, "create a successor of that ledger")?;
    // An interrupted run may have created the successor already.
    let known = Geneses::find(repo, None)?.0;
    let existing = known.iter().find(|(_, found)| {
        let genesis = &found.payload;
        genesis.succeeds.as_ref() == Some(&succession)
            && genesis.charter == request.charter
            && genesis.member == request.founder
    });
    let (ledger, commit) = match existing {
        Some((id, found)) => (*id, found.commit),
        None => founder.sign_genesis(repo, context, request, Some(succession.clone()))?,
    };
    let name = proposed_ref(ledger);
    if existing.is_none() {
        session.note_start_of_successor(
            ledger,
            &request.charter,
            &request.founder,
            remote.as_deref(),
        )?;
        repo.transaction(&[RefEdit::create(name.clone(), commit)])?;
    }
    if let Some(remote) = &remote {
        let update = RefUpdate {
            name,
            value: Some(commit),
            rewrite: false,
        };
        let mut shown = repo.ls_remote(remote, &["refs/*"])?;
        let loaded = &mut session.loaded;
        let outcome = push_own(repo, loaded, remote, &mut shown, None, &[update])?;
        PushReply::require_done(outcome, remote)?;
    }
    let existed = existing.is_some();
    let view = founded(&request.charter, founder.key, ledger, existed, remote);
    let next = Hint::command(format!("git quorum switch-ledger {}", ledger.short()));
    Ok(Answer::yes(view).next(next).notes(session.notes))
}

/// Describes the switch to another ledger, and makes it if `request.accept` is set. Also switches
/// back to the earlier ledger, as long as its successor has decided nothing.
pub fn succeed(repo: &Repo, context: &Context, request: &Succeed) -> Result<Answer<Successor>> {
    let remote = remote_to_ask(repo, request.remote.as_deref(), request.local)?;
    let mut session = open(repo, context, remote.as_deref())?;
    let geneses = Geneses::find(repo, remote.as_deref())?.0;
    let ids = geneses.keys().copied();
    let ledger = find_id(&request.ledger, "ledger", ids)?;
    let before = session.ledger();
    if ledger == before {
        let message = format!("This repository follows ledger {} already.", ledger.short());
        return Err(Error::new(Code::LedgerExists, message).hint(hints::overview()));
    }
    let found = geneses.get(&ledger);
    let Genesis {
        commit, payload, ..
    } = found.ok_or_else(|| Error::internal("A listed genesis could not be read."))?;
    let goes_back = session
        .succession()?
        .is_some_and(|succession| succession.ledger == ledger);
    let succession = payload.succeeds.as_ref();
    if goes_back {
        check_unused(&session)?;
    } else {
        let succession =
            succession.ok_or_else(|| not_a_successor(ledger, "continues no ledger"))?;
        check_succession(&session, succession, &payload.charter)?;
        let handovers = check_handovers(&session, remote.as_deref(), succession)?;
        session.notes.extend(handovers);
        if !request.accept {
            session
                .notes
                .push(note_on_consent(&session, *commit, payload)?);
            let warnings = notes_before_handover(&session.loaded.tally);
            session.notes.extend(warnings);
        }
    }
    if request.accept {
        let action = format!(
            "switch to ledger {}, which {} has created",
            ledger.short(),
            payload.member
        );
        let agreement = Agreement::confirm(repo, context, Some(ledger), &action)?;
        accept(repo, ledger, *commit)?;
        if let Some(agreement) = agreement {
            agreement.move_to(ledger)?;
        }
    }
    let (_, charter) = session.charter()?;
    let staying = session.loaded.tally.voters_that_stay(&payload.charter);
    let mut leaving = BTreeSet::from_iter(charter.voters().map(|voter| voter.name.clone()));
    leaving.retain(|name| !staying.contains(name));
    let decided = match succession {
        Some(succession) if !goes_back => succession.decided.as_slice(),
        _ => &[],
    };
    let view = Successor {
        ledger,
        before,
        accepted: request.accept,
        goes_back,
        founder: payload.member.clone(),
        text: succession.map_or(String::new(), |succession| succession.text.clone()),
        leaving,
        staying,
        changes: charter_changes(charter, &payload.charter),
        refs: decided
            .iter()
            .filter(|last| session.loaded.tally.period(&last.name).is_none())
            .map(|last| ContinuedRef {
                name: last.name.clone(),
                value: last.value,
                decision: last.decision,
            })
            .collect(),
    };
    let next = match (request.accept, &remote) {
        (false, _) => Some(Hint::after(
            "only if the other members agree",
            format!("git quorum switch-ledger {} --accept", ledger.short()),
        )),
        (true, Some(_)) => Some(hints::sync()),
        (true, None) => None,
    };
    Ok(Answer::yes(view).next(next).notes(session.notes))
}

/// Says who stands behind a successor. Fails if the signature of its genesis is not the founder's.
fn note_on_consent(session: &Session, commit: Oid, genesis: &GenesisPayload) -> Result<Note> {
    let raw = session
        .loaded
        .objects()
        .expect(commit, ObjectKind::Commit)?;
    if parse(&raw).and_then(|it| Dag::found(it, commit)).is_err() {
        return Err(not_a_successor(session.ledger(), "has no valid genesis"));
    }
    let consent = Consent::of(session.charter()?.1, &genesis.charter, &genesis.member);
    Ok(Note::ToDo(format!(
        "{consent} Anybody can create a successor, so accept it only after you have asked those \
         whom it drops."
    )))
}

/// Returns the remote whose decisions must be known first. A server has none.
fn remote_to_ask(repo: &Repo, asked: Option<&str>, local: bool) -> Result<Option<String>> {
    if local || repo.is_bare() {
        return Ok(None);
    }
    choose_remote(repo, asked)
}

/// Opens the pinned ledger with all that the remote shows of it.
fn open(repo: &Repo, context: &Context, remote: Option<&str>) -> Result<Session> {
    let mut session = Session::open(repo.clone(), context)?;
    session.check_pinned()?;
    if let Some(remote) = remote {
        session.fetch(remote)?;
        if session.is_fetch_incomplete() {
            let message = format!("{remote} shows entries that could not be fetched.");
            return Err(Error::new(Code::ExchangeIncomplete, message).hint(hints::sync()));
        }
    }
    Ok(session)
}

fn check_succession(session: &Session, succession: &Succession, charter: &Charter) -> Result<()> {
    let Err(problem) = session.loaded.tally.check_successor(succession, charter) else {
        return Ok(());
    };
    let refusal = |why: String| not_a_successor(session.ledger(), &why);
    Err(match problem {
        NotASuccessor::OtherLedger => {
            refusal(format!("continues ledger {}", succession.ledger.short()))
        }
        NotASuccessor::UnknownDecision(id) => {
            let why = format!("names decision {}, which is not known here", id.short());
            refusal(why).hint(hints::sync())
        }
        NotASuccessor::OtherDecision(name) if session.loaded.tally.period(&name).is_some() => {
            let why =
                format!("does not take {name} over in pull-request mode, with the same start");
            refusal(why).hint(hints::show_charter())
        }
        NotASuccessor::OtherDecision(name) => {
            refusal(format!("does not start {name} where it was decided last"))
        }
        NotASuccessor::QuorumRemains(members) => {
            let message = format!(
                "{} keep their votes, and they are a quorum. So the ledger can go on with another \
                 charter.",
                with_commas(members)
            );
            Error::new(Code::QuorumRemains, message).hint(hints::show_charter())
        }
    })
}

fn not_a_successor(ledger: EntryId, why: &str) -> Error {
    let message = format!(
        "The new ledger {why}, so it cannot take the place of ledger {}.",
        ledger.short()
    );
    Error::new(Code::NotASuccessor, message)
}

/// Refuses to go back from a ledger that has decided something: its decisions would lose their
/// effect.
fn check_unused(session: &Session) -> Result<()> {
    let tally = &session.loaded.tally;
    let decided = tally
        .proposals()
        .find(|proposal| tally.is_decided(proposal.id));
    let Some(decided) = decided else {
        return Ok(());
    };
    let message = format!(
        "Ledger {} has decided {}, so there is no way back.",
        session.ledger().short(),
        decided.id.short()
    );
    Err(Error::new(Code::AlreadyDecided, message).hint(hints::show(decided.id)))
}

/// Pins the ledger. The genesis comes first: a repository that pins a ledger without it is closed.
fn accept(repo: &Repo, ledger: EntryId, genesis: Oid) -> Result<()> {
    let name = LedgerRefs::of(ledger).genesis();
    let is_here = repo.list(&[&name])?.contains_key(&name);
    if !is_here {
        repo.transaction(&[RefEdit::create(name, genesis)])?;
    }
    remember(repo, ledger, None)
}

/// The ref at which a successor's genesis waits.
fn proposed_ref(ledger: EntryId) -> String {
    let id: String = ledger.to_string().chars().take(16).collect();
    format!("{PROPOSED}{id}")
}
