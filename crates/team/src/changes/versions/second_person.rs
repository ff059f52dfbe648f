//! Tells people what a report will say about the second person, while they can still act on it
//! (`ledger-spec/accounts.md`, section 8, and `records.md`, section 6).

use std::collections::BTreeSet;

use git_quorum_audit::authors::{Authors, sources};
use git_quorum_audit::grounds::approval_in;
use git_quorum_audit::second_person::{MissingConsent, Safeguard, second_people};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Tally, own_tips};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, Statement};
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::{counted, with_and, with_or};

use crate::excerpt::{REASON, start_of};
use crate::session::Session;
use crate::{Note, Result};

/// How many overrides the notes of one command name.
const OVERRIDES_NAMED: usize = 5;

/// Returns the decided charters that lack a second person, and that a member has yet to judge. The
/// earliest comes first.
pub(crate) fn consents_due(tally: &Tally, member: &MemberName) -> Vec<MissingConsent> {
    let mut due = missing_consents(tally);
    due.retain(|it| it.asks(tally, member));
    due
}

fn missing_consents(tally: &Tally) -> Vec<MissingConsent> {
    let lineage = tally.dag().lineage(tally.charter_in_force());
    let mut all = Vec::from_iter(lineage.filter_map(|(id, _)| MissingConsent::of(tally, id)));
    all.reverse();
    all
}

/// Warns those who leave a ledger that its successor takes no consent to its charters.
pub(crate) fn notes_before_handover(tally: &Tally) -> Vec<Note> {
    let mut notes = Vec::new();
    for missing in missing_consents(tally) {
        let id = missing.charter.short();
        notes.push(Note::ToDo(format!(
            "So far {} (charter {id}). Audits list that as an exception for good, unless {} consents \
             before switching to the new ledger: git quorum approve {id}",
            missing_consent(&missing),
            with_or(&missing.awaited)
        )));
    }
    notes
}

/// Says who has changed which safeguards. Has no full stop.
pub(crate) fn missing_consent(missing: &MissingConsent) -> String {
    let changed = with_and(missing.changed.iter().map(|it| match it {
        Safeguard::Checks => "the checks",
        Safeguard::Approvers => "the approvers",
        Safeguard::Overriders => "who may override",
        Safeguard::Trust => "the trusted paths",
    }));
    if missing.consenting.is_empty() {
        return format!("no approver has agreed to this change of {changed}");
    }
    let people = with_and(&missing.consenting);
    format!("only {people} agreed to this change of {changed}")
}

/// Tells whoever has changed a safeguard alone that a second person must consent.
pub(crate) fn note_on_missing_consent(
    tally: &Tally,
    charter: EntryId,
    member: &MemberName,
) -> Option<Note> {
    let missing = MissingConsent::of(tally, charter)?;
    let needs_two = tally
        .approval_threshold(tally.charter_in_force(), charter)?
        .needed()
        > 1;
    if !missing.consenting.contains(member) || (needs_two && !tally.is_decided(charter)) {
        return None;
    }
    let id = charter.short();
    Some(Note::ToDo(format!(
        "So far {} (charter {id}). Audits list that as an exception, unless {} consents with: git \
         quorum approve {id}",
        missing_consent(&missing),
        with_or(&missing.awaited)
    )))
}

/// Tells one of the second people of the overrides that others have signed since her last entry.
pub(crate) fn notes_on_overrides(session: &Session, member: &MemberName) -> Vec<Note> {
    let tally = &session.loaded.tally;
    let Some(charter) = session.loaded.charter() else {
        return Vec::new();
    };
    if second_people(charter).iter().all(|it| it.name != *member) {
        return Vec::new();
    }
    let mut texts = Vec::new();
    for other in charter.members().iter().map(|it| &it.name) {
        if other != member && charter.may_override(other) {
            let entries = entries_new_to(tally, member, other).into_iter();
            texts.extend(entries.flat_map(|it| overrides_in(tally, it)));
        }
    }
    if texts.len() > OVERRIDES_NAMED {
        let more = counted(texts.split_off(OVERRIDES_NAMED).len(), "more override");
        texts.push(format!("`git quorum audit` lists {more}."));
    }
    texts.into_iter().map(Note::ToDo).collect()
}

/// Returns the entries of an author's lane that the reader's own lane does not know, the latest first.
fn entries_new_to<'a>(
    tally: &'a Tally,
    reader: &MemberName,
    author: &MemberName,
) -> Vec<&'a Entry> {
    let dag = tally.dag();
    let own = own_tips(tally, reader);
    let mut ahead = own_tips(tally, author);
    let mut visited = BTreeSet::new();
    let mut entries = Vec::new();
    while let Some(index) = ahead.pop() {
        let entry = dag.entry(index);
        let is_known = own.iter().any(|tip| dag.reaches(index, *tip));
        if entry.member == *author && !is_known && visited.insert(index) {
            ahead.extend(&entry.parents);
            entries.push(entry);
        }
    }
    entries
}

fn overrides_in(tally: &Tally, entry: &Entry) -> Vec<String> {
    let mut texts = Vec::new();
    for statement in &entry.statements {
        if let Statement::Override(act) = statement
            && let Some(proposal) = tally.proposal(act.proposal)
        {
            let id = tally.first_version(proposal.id).short();
            let reason = approval_in(tally, entry, proposal.id).map_or("", |it| &it.text);
            texts.push(format!(
                "{} approved {id} {} by an override, in place of a second person: {}. To read it: \
                 git quorum show {id}",
                entry.member,
                Untrusted(tally.content(proposal).title()).quoted(),
                Untrusted(&start_of(reason, REASON)).quoted()
            ));
        }
    }
    texts
}

/// Returns the sentence that tells a member that a change has a commit that she has proposed before,
/// so that reports do not count her as its second person.
pub(crate) fn own_commit_in(
    session: &Session,
    id: EntryId,
    member: &MemberName,
) -> Result<Option<String>> {
    let tally = &session.loaded.tally;
    let Some(listed) = session.charter()?.1.member(member) else {
        return Ok(None);
    };
    let is_author_of = |change| {
        let authors = Authors {
            tally,
            change,
            sources: &[],
        };
        authors.include(listed)
    };
    if !tally.parts(id).is_empty() || is_author_of(id) {
        return Ok(None);
    }
    let earlier = sources(tally, session.loaded.objects(), id)?;
    let Some(own) = earlier.into_iter().find(|it| is_author_of(*it)) else {
        return Ok(None);
    };
    Ok(Some(format!(
        "You are an author of {}, because it has the commit that you proposed as {}. Audits do \
         not count you as its second person, so somebody else should approve it.",
        session.change_id(id).short(),
        own.short()
    )))
}
