//! The notes that every daily command adds to its output.

use std::collections::BTreeSet;

use git_quorum_audit::people_changes::people_changes;
use git_quorum_audit::weakening::{takes_override_from, weakenings};
use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::{Subject, own_tips};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::analysis::absences::describe_absences;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::store::LaneEvent;
use git_quorum_repository::wording::with_or;

use crate::changes::refs::first_moves::notes_on_first_moves;
use crate::changes::versions::open::is_pending;
use crate::changes::versions::second_person::{note_on_missing_consent, notes_on_overrides};
use crate::session::Session;
use crate::{Answer, Note};

impl Session {
    /// Returns a positive result with its next step, and the daily notes for this clone's member.
    pub(crate) fn daily_answer<V>(&self, view: V, next: Option<Hint>) -> Answer<V> {
        Answer::yes(view).next(next).notes(self.daily_notes(None))
    }

    /// Returns the notes of this session, and what nobody may miss: bypassed refs, overrides, and
    /// charters that weaken a rule that the member holds. `None` means the member of this clone.
    pub fn daily_notes(&self, member: Option<&MemberName>) -> Vec<Note> {
        let mut notes = notes_after_sync(self, member);
        // A late vote on one's own removal stays on the server for ever, and needs no action.
        notes.retain(|it| {
            !matches!(
                it,
                Note::Remote {
                    event: LaneEvent::AfterRemoval { .. },
                    ..
                }
            )
        });
        notes
    }
}

/// The same, with everything that was irregular about the remote.
pub(crate) fn notes_after_sync(session: &Session, member: Option<&MemberName>) -> Vec<Note> {
    let mut notes = session.notes.clone();
    // The command has done its work, so a note that cannot be made must not fail it.
    let bypasses = session.bypasses().unwrap_or_else(|error| {
        tracing::warn!(code = %error.code, "protected refs not compared with decisions");
        Vec::new()
    });
    notes.extend(bypasses.into_iter().map(Note::Bypassed));
    match notes_on_first_moves(session) {
        Ok(moved) => notes.extend(moved),
        Err(error) => {
            tracing::warn!(code = %error.code, "protected refs not compared with starts")
        }
    }
    let configured = session.member().unwrap_or_default();
    if let Some(member) = member.or(configured.as_ref()) {
        for charter in charters_new_to(session, member) {
            notes.extend(weakening_notes(session, charter, member));
            notes.extend(note_on_consent(session, charter, member));
            notes.extend(note_on_missing_consent(
                &session.loaded.tally,
                charter,
                member,
            ));
        }
        notes.extend(notes_on_overrides(session, member));
    }
    notes
}

/// Says how many members may be away under a proposed charter. `None` with a panel, whose
/// members are all in one service.
pub(crate) fn note_on_absences(session: &Session, next: &Charter) -> Option<Note> {
    if session.is_author_of_panel() {
        return None;
    }
    Some(Note::ToDo(format!(
        "With this charter: {}",
        describe_absences(next)
    )))
}

/// Returns the charters that were decided since the member's last entry, and the open proposals
/// of charters. Members that sync seldom see no proposal while it is open.
fn charters_new_to(session: &Session, member: &MemberName) -> Vec<EntryId> {
    let tally = &session.loaded.tally;
    let tips = own_tips(tally, member).into_iter();
    let known: Vec<_> = tips.map(|tip| tally.dag().entry(tip).charter).collect();
    let decided = tally
        .decisions_back(&Subject::Charter)
        .into_iter()
        .flatten();
    let mut ids: Vec<_> = decided
        .map(|proposal| proposal.id)
        .take_while(|id| !known.contains(id))
        .collect();
    ids.reverse();
    if let Some(slot) = tally.next_slot(&Subject::Charter) {
        let proposed = tally.rivals(&slot).map(|proposal| proposal.id);
        ids.extend(proposed.filter(|id| is_pending(tally, *id)));
    }
    ids
}

/// Tells the author of a charter, and the people whom it passes over, that it lacks their
/// consent.
fn note_on_consent(session: &Session, charter: EntryId, member: &MemberName) -> Option<Note> {
    let tally = &session.loaded.tally;
    let changes = people_changes(tally, charter).into_iter();
    let mut asked = BTreeSet::from_iter(changes.flat_map(|it| it.passed_over));
    // A key that is gone can no longer consent.
    asked.retain(|name| {
        session
            .loaded
            .charter()
            .is_some_and(|it| it.member(name).is_some())
    });
    let is_author = tally.proposal(charter)?.author == *member;
    if asked.is_empty() || !(is_author || asked.contains(member)) {
        return None;
    }
    let id = charter.short();
    Some(Note::ToDo(format!(
        "Charter {id} changes the team's people. Audits list that as an exception, unless {} \
         consents with: git quorum approve {id}",
        with_or(asked)
    )))
}

/// Returns a note for each rule of a member that a charter weakens without the member's consent.
fn weakening_notes(session: &Session, charter: EntryId, member: &MemberName) -> Vec<Note> {
    let tally = &session.loaded.tally;
    let mut found = weakenings(tally, charter);
    found.retain(|weakening| weakening.holders.contains(member));
    if !people_changes(tally, charter)
        .iter()
        .any(|it| it.lacks_consent())
    {
        found.retain(|weakening| !weakening.is_about_people);
    }
    let is_author = tally
        .proposal(charter)
        .is_some_and(|it| it.author == *member);
    let loses_override = takes_override_from(tally, charter, member);
    let is_affected = loses_override || !found.is_empty();
    if !is_affected || is_author || tally.opinion(member, charter) == Some(Verdict::Approve) {
        return Vec::new();
    }
    let is_decided = tally.is_decided(charter);
    let mut notes = Vec::new();
    if loses_override {
        notes.push(Note::OverrideTaken {
            charter,
            is_decided,
        });
    }
    notes.extend(found.into_iter().map(|weakening| Note::RuleWeakened {
        charter,
        rule: weakening.name,
        is_dropped: weakening.is_dropped,
        is_decided,
    }));
    notes
}
