//! Statements that a panel has decided on, and that a member signs in its next tick.

use std::collections::BTreeSet;

use super::events::{Event, EventKind};
use crate::charter::MemberName;
use crate::client::changes::last_word::check_may_still_count;
use crate::client::changes::notices::NEEDS_PERSON;
use crate::client::changes::review::{check_objects, repeats_latest_review};
use crate::client::session::Session;
use crate::client::{Code, Error, Result, Retry, Writer};
use crate::id::Digest;
use crate::ledger::{Statement, Verdict};

/// What a member signs next, and what cannot be signed.
#[derive(Default)]
pub(crate) struct Outbox {
    pub statements: Vec<Statement>,
    /// A panel decides on the same statements until the ledger has them. These never get there.
    refused: BTreeSet<Digest>,
}

impl Outbox {
    pub fn has_refused(&self, member: &MemberName, statement: &Statement) -> bool {
        self.refused.contains(&digest(member, statement))
    }

    /// Signs the statements that are still due after the sync. Returns an event for each refusal.
    pub fn sign(&mut self, writer: &mut Writer) -> Result<Vec<Event>> {
        let mut events = Vec::new();
        for statement in std::mem::take(&mut self.statements) {
            if !is_due(writer.session(), writer.member(), &statement) {
                continue;
            }
            match check(writer, &statement) {
                Ok(()) => drop(writer.append(vec![statement], None)?),
                Err(error) if error.retry() == Retry::Never => {
                    self.refused.insert(digest(writer.member(), &statement));
                    let why = format!("Nothing was signed: {error}");
                    events.extend(statement.proposal().map(|id| {
                        Event::of_proposal(writer.session(), id, EventKind::Failed, why)
                    }));
                }
                Err(error) => return Err(error),
            }
        }
        Ok(events)
    }
}

fn digest(member: &MemberName, statement: &Statement) -> Digest {
    Digest::of(format!("{member} {statement:?}").as_bytes())
}

/// Returns whether a member has not yet said this, or anything in its place.
pub(crate) fn is_due(session: &Session, member: &MemberName, statement: &Statement) -> bool {
    let tally = &session.loaded.tally;
    match statement {
        _ if statement.proposal().is_none_or(|id| tally.is_withdrawn(id)) => false,
        Statement::Review(review) => match tally.opinion(member, review.proposal) {
            None => true,
            // A new charter can end an approval.
            Some(signed) => signed == Verdict::Approve && review.verdict == signed,
        },
        Statement::Check(report) => {
            let mut results = tally.check_results(report.proposal).into_iter();
            !results.any(|it| it.check == report.name && it.member == *member)
        }
        Statement::Comment(notice) if notice.text.starts_with(NEEDS_PERSON) => {
            session.needs_person(notice.proposal).is_none()
        }
        Statement::Comment(notice) => {
            let mut earlier = tally.comments(notice.proposal).into_iter();
            !earlier.any(|(entry, old)| entry.member == *member && old.text == notice.text)
        }
        _ => false,
    }
}

/// Fails where `approve` and `check` would. Unlike them, accepts a version that has lost its slot.
fn check(writer: &Writer, statement: &Statement) -> Result<()> {
    match statement {
        Statement::Review(review) if review.verdict == Verdict::Approve => {
            if repeats_latest_review(writer, review)? {
                return Err(Error::new(
                    Code::WouldNotCount,
                    "The approval does not count.",
                ));
            }
            check_may_still_count(writer, review.proposal, None)?;
            check_objects(writer, review.proposal)?;
        }
        Statement::Check(report) if report.passed => {
            check_may_still_count(writer, report.proposal, Some(&report.name))?;
            check_objects(writer, report.proposal)?;
        }
        _ => {}
    }
    writer.check_counts(statement.clone())
}
