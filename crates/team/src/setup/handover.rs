//! What a ledger hands over to its successor: its doubts (`ledger-spec/comparison.md`, section 2), and
//! its forge branches (`ledger-spec/pull-requests.md`, section 9).

use git_quorum_audit::audit_decisions;
use git_quorum_audit::doubts::doubts;
use git_quorum_audit::walk::{CommitResult, Walk, walk};
use git_quorum_core::charter::{Charter, Forge};
use git_quorum_core::consensus::Period;
use git_quorum_core::ledger::{LastDecision, Succession};
use git_quorum_repository::quote;
use git_quorum_repository::store::inherited_entries;
use git_quorum_repository::wording::counted;

use crate::evidence::earlier::values_at_handover;
use crate::evidence::merges::branch::{walk_afresh, walk_failed};
use crate::session::Session;
use crate::{Code, Error, Note, Result};

/// How many commits a warning names.
const NAMED: usize = 50;

/// Returns the forge branches of an old charter that a new one protects, and the accounts of the
/// members that stay.
pub(crate) fn inherited_forge(old: &Charter, new: &Charter) -> Forge {
    let mut forge = old.forge().clone();
    forge.branches.retain(|branch| new.protects(&branch.name));
    forge.accounts.retain(|it| new.member(&it.member).is_some());
    forge
}

/// Fetches each forge branch, and returns its item for a successor's genesis.
pub(super) fn handover_items(session: &Session, remote: Option<&str>) -> Result<Vec<LastDecision>> {
    let tally = &session.loaded.tally;
    let mut items = Vec::new();
    for period in tally.periods() {
        let fetched = session.fetch_forge_branch(&period.name, remote)?;
        items.push(LastDecision {
            decision: tally.entry_with_most_ancestors(),
            name: period.name,
            value: fetched.found.value,
        });
    }
    Ok(items)
}

/// Checks the decisions and the forge branches against the commits. Returns what the successor
/// inherits, and what it would leave behind.
pub(super) fn check_handovers(
    session: &Session,
    remote: Option<&str>,
    succession: &Succession,
) -> Result<Vec<Note>> {
    let mut notes = Vec::from_iter(note_on_doubts(session, succession));
    for item in &succession.decided {
        if let Some(period) = session.loaded.tally.period(&item.name) {
            let fetched = session.fetch_forge_branch(&period.name, remote)?;
            let whole = walk_afresh(session, &period, fetched.found.value)?;
            notes.extend(fetched.note);
            let texts = check_handover(session, &period, item, &whole)?;
            notes.extend(texts.into_iter().map(Note::ToDo));
        }
    }
    Ok(notes)
}

/// Names the decisions that do not count as approved. They stay so in the successor.
fn note_on_doubts(session: &Session, succession: &Succession) -> Option<Note> {
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let subjects = Vec::from_iter(tally.subjects().cloned());
    let audits = audit_decisions(tally, objects, &subjects, |_, _| ());
    let values = values_at_handover(tally, succession);
    let mut open = doubts(tally, objects, &audits, &values);
    open.retain(|it| it.accepted.is_none());
    let first = open.first()?.decision.short();
    let sentences = open.iter().map(|it| {
        let id = it.decision.short();
        format!("{id} on {} {}", it.name.short(), it.kind().words())
    });
    Some(Note::ToDo(format!(
        "The handover excuses no decision, and these do not count as approved: {}.\n\
         Read them before you switch, because members can accept them only in this ledger: \
         git quorum acknowledge {first}",
        quote::first_few(sentences, NAMED)
    )))
}

/// `whole` is the walk with all entries that this repository has.
fn check_handover(
    session: &Session,
    period: &Period,
    item: &LastDecision,
    whole: &Walk,
) -> Result<Vec<String>> {
    let name = &period.name;
    let objects = session.loaded.objects();
    let inherited = match inherited_entries(&session.loaded.tally, objects, item.decision)? {
        // Under an earlier charter, a removed owner could acknowledge gaps again.
        Some(tally) if tally.charter_in_force() == session.loaded.tally.charter_in_force() => tally,
        _ => {
            return Err(refusal(
                "inherits only entries from before the present charter",
            ));
        }
    };
    let position = item.value.and_then(|value| whole.position(value));
    let (Some(value), Some(position)) = (item.value, position) else {
        let why = format!("takes {name} over at a commit that is not on the forge's branch");
        return Err(refusal(&why));
    };
    let kept = walk(&inherited, objects, period, whole.value());
    let kept = kept.map_err(|error| walk_failed(name, error))?;

    let open = kept.commits().take(position).filter(|it| it.is_open_gap());
    let mut texts = vec![format!(
        "The forge merges {name}. The new ledger takes it over at {}, and inherits {}. It needs \
         the entries of the old ledger to verify the earlier merges, so keep them.",
        value.short(),
        counted(open.count(), "open gap")
    )];
    let mut hidden = Vec::new();
    let mut unproven = Vec::new();
    for (all, few) in whole.commits().zip(kept.commits()).take(position) {
        let is_new_gap = all.result == CommitResult::Gap && few.result != CommitResult::Gap;
        if is_new_gap || (all.is_open_gap() && !few.is_open_gap()) {
            hidden.push(all.commit.short());
        } else if few.is_open_gap() && !all.is_open_gap() {
            unproven.push(all.commit.short());
        }
    }
    if !unproven.is_empty() {
        texts.push(format!(
            "The new ledger leaves out the entries that explain these commits of {name}, so they \
             become gaps: {}.",
            quote::first_few(unproven.into_iter(), NAMED)
        ));
    }
    if !hidden.is_empty() {
        texts.push(format!(
            "The new ledger LEAVES OUT entries that show these commits of {name} to be gaps: {}.",
            quote::first_few(hidden.into_iter(), NAMED)
        ));
    }
    if whole.rewrite().is_some() && kept.rewrite().is_none() {
        texts.push(format!(
            "The new ledger LEAVES OUT entries that show that {name} was rewritten."
        ));
    }
    Ok(texts)
}

fn refusal(why: &str) -> Error {
    let message = format!("The new ledger {why}, so it cannot take the place of this one.");
    let next = "create another successor, in a clone that has fetched everything".to_owned();
    Error::new(Code::NotASuccessor, message).hint(next)
}
