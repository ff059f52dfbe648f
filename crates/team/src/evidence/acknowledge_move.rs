//! Members accept what came into a ref in direct mode without an approval: a move before its first
//! decision (`ledger-spec/accounts.md`, section 7), or a decision in doubt (`acknowledge_decision`).

use git_quorum_audit::account::notices::Seen;
use git_quorum_audit::account::{Books, FirstMove};
use git_quorum_audit::doubts::Doubt;
use git_quorum_core::charter::{RefName, Version};
use git_quorum_core::id::Oid;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::objects::patch::Span;
use git_quorum_repository::wording::with_commas;

use super::acknowledge_decision::{self, first_open_doubt, named_doubt};
use super::books::open_books;
use super::earlier::Predecessor;
use super::unapproved_move::{ABSENT, AcknowledgeMove, AcknowledgedMove};
use super::unexplained::MoveContent;
use crate::changes::reading::change_view::Extent;
use crate::changes::reading::move_view::move_view;
use crate::session::Session;
use crate::session::ref_choice::choose_ref;
use crate::session::writer::Writer;
use crate::{Answer, Code, Error, Result, WriteOptions, hints};

/// Returns whether `acknowledge` is about a ref in direct mode, and not about a forge's gaps.
pub fn is_direct(session: &Session, request: &AcknowledgeMove) -> Result<bool> {
    let tally = &session.loaded.tally;
    Ok(match request.name.as_deref() {
        None => tally.periods().is_empty() || named_doubt(session, request)?.is_some(),
        asked => tally.period(&choose_ref(session, asked)?).is_none(),
    })
}

/// Fetches, and shows the move. Needs no key. The result is negative if it is not accepted yet.
pub fn preview(
    mut session: Session,
    options: &WriteOptions,
    request: &AcknowledgeMove,
    extent: Extent,
) -> Result<Answer<AcknowledgedMove>> {
    if let Some(remote) = session.exchange_remote(options)? {
        session.fetch(&remote)?;
    }
    let view = match doubt_of(&session, request)? {
        Some(doubt) => {
            let mut view = acknowledge_decision::describe(&session, &doubt)?;
            view.view = Some(acknowledge_decision::material(&session, &view, extent));
            view
        }
        None => with_move(&session, request, |first| {
            let span = span_of(&session, first)?;
            Ok(AcknowledgedMove {
                view: Some(move_view(&session, &first.name, span, extent)),
                ..describe_first(&session, first)?
            })
        })?,
    };
    if view.is_accepted {
        return Ok(Answer::yes(view).notes(session.notes));
    }
    let next = format!(
        "if you accept that, sign it with your reason: {}",
        view.command()
    );
    let answer = Answer::no(Code::NotConfirmed, view).next(Hint::words(next));
    Ok(answer.notes(session.notes))
}

/// Signs the notice, and pushes. The same request again adds nothing.
pub fn acknowledge(
    writer: &mut Writer,
    request: &AcknowledgeMove,
    reason: &str,
) -> Result<Answer<AcknowledgedMove>> {
    let reason = writer.masked(reason.to_owned());
    let session = writer.session();
    if session.charter()?.1.version() == Version::ONE {
        let message = "A ledger in format 1 has no comments, so nobody can sign this notice.";
        let next = Hint::after("upgrade the ledger first", "git quorum charter upgrade");
        return Err(Error::new(Code::WouldNotCount, message).hint(next));
    }
    let doubt = doubt_of(session, request)?;
    match &doubt {
        Some(doubt) if request.value.is_none() => {
            let id = doubt.decision.short();
            let message = format!("Decision {id} is accepted only by its id. Nothing was signed.");
            let next = Hint::after("read it first", format!("git quorum acknowledge {id}"));
            return Err(Error::new(Code::NotConfirmed, message).hint(next));
        }
        Some(doubt) => acknowledge_decision::sign(writer, doubt, &reason)?,
        None => sign_first_move(writer, request, &reason)?,
    }
    writer.finish(&[])?;

    let session = writer.session();
    let view = match &doubt {
        Some(doubt) => acknowledge_decision::describe(session, doubt)?,
        None => with_move(session, request, |it| describe_first(session, it))?,
    };
    let mut next = None;
    if !view.is_accepted {
        next = Some(Hint::words(format!(
            "ask further members to run: {}",
            view.command()
        )));
    }
    Ok(Answer::yes(view).next(next).notes(session.notes.clone()))
}

fn describe_first(session: &Session, first: &FirstMove<'_>) -> Result<AcknowledgedMove> {
    let objects = session.loaded.objects();
    let content = match first.start {
        Some(_) => MoveContent::of(objects, first.start_value(), first.found),
        None => MoveContent::of_commits(objects, &first.commits()),
    };
    AcknowledgedMove::of(
        session,
        first.as_unapproved(),
        first.acknowledgement(),
        content,
    )
}

/// Appends the notice, unless the member has signed one.
fn sign_first_move(writer: &mut Writer, request: &AcknowledgeMove, reason: &str) -> Result<()> {
    let session = writer.session();
    let notice = with_move(session, request, |first| {
        let is_signed = first
            .acknowledgement()
            .reasons
            .contains_key(writer.member());
        if is_signed {
            return Ok(None);
        }
        describe_first(session, first)?.check_readable(session)?;
        Ok(Some(first.accepted_for(reason)))
    })?;
    let Some(notice) = notice else {
        return Ok(());
    };
    let charter = session.loaded.tally.charter_in_force();
    // The notice can name a start that only this clone knows so far.
    let unsigned = session.unsigned(writer.member())?;
    writer.announce_statements(&[notice.on(charter)], |_, _| Vec::new());
    for seen in unsigned {
        if matches!(seen, Seen::Start(_)) {
            writer.append_uncounted(seen.on(charter))?;
        }
    }
    writer.append_uncounted(notice.on(charter))
}

/// Returns the decision that a request is about. One that names nothing is about an open first move, if
/// there is one.
fn doubt_of(session: &Session, request: &AcknowledgeMove) -> Result<Option<Doubt>> {
    if request.value.is_some() {
        return named_doubt(session, request);
    }
    match with_move(session, request, |it| Ok(it.acknowledgement().counts())) {
        Ok(false) => Ok(None),
        Err(error) if error.code != Code::NotFound => Err(error),
        Ok(true) | Err(_) => first_open_doubt(session, request),
    }
}

/// Returns the values between which a move is shown. Without a known start, it begins at the last
/// first parent that is no part of it.
fn span_of(session: &Session, first: &FirstMove<'_>) -> Result<Span> {
    let mut span = Span {
        from: first.start_value(),
        to: first.found,
    };
    if first.start.is_none()
        && let Some(found) = first.found
    {
        let objects = session.loaded.objects();
        let undecided = first.commits();
        for step in objects.first_parent_line(objects.peel(found)?) {
            let (commit, _) = step?;
            if !undecided.contains(&commit) {
                span.from = Some(commit);
                break;
            }
        }
    }
    Ok(span)
}

/// Finds the move that a request is about.
fn with_move<T>(
    session: &Session,
    request: &AcknowledgeMove,
    read: impl FnOnce(&FirstMove<'_>) -> Result<T>,
) -> Result<T> {
    let predecessors = Predecessor::all(session)?;
    let books = open_books(session, &predecessors, session.protected_values()?)?;
    let names = match request.name.as_deref() {
        None => books.names(),
        asked => vec![choose_ref(session, asked)?],
    };
    let (accepted, open): (Vec<_>, Vec<_>) = names
        .iter()
        .filter_map(|it| undecided_move(&books, it))
        .partition(|it| it.acknowledgement().counts());
    let moves = if open.is_empty() { accepted } else { open };
    let first = match moves.as_slice() {
        [first] => first,
        [] => {
            let message = "No ref was moved before its first decision, and no decision differs \
                           from its commits, so there is nothing to acknowledge. A decision ratifies \
                           or undoes any later move.";
            return Err(Error::new(Code::NotFound, message).hint(hints::verify()));
        }
        several => {
            let names = with_commas(several.iter().take(10).map(|it| it.name.short()));
            let message = format!("Several refs were moved without a decision: {names}.");
            let next = "name one of them with --ref REF";
            return Err(Error::new(Code::WhichRef, message).hint(next));
        }
    };
    if let Some(typed) = &request.value
        && !is_value(session, typed, first.found)?
    {
        let message = format!(
            "The move of {} does not end at {typed:?}. Nothing was signed.",
            first.name
        );
        let next = format!(
            "look again: git quorum acknowledge --all --ref {}",
            shell_word(first.name.as_str())
        );
        return Err(Error::new(Code::RefMoved, message).hint(next));
    }
    read(first)
}

/// Returns the first move of a ref, if it lacks a decision and `--ratify` does not apply.
fn undecided_move<'a>(books: &'a Books<'a>, name: &RefName) -> Option<FirstMove<'a>> {
    let first = FirstMove::of(books, name)?;
    let is_undecided = match first.start {
        _ if first.handover().is_some() => false,
        Some(_) => first.has_moved(),
        None => !first.commits().is_empty(),
    };
    is_undecided.then_some(first)
}

fn is_value(session: &Session, typed: &str, value: Option<Oid>) -> Result<bool> {
    let Some(value) = value else {
        return Ok(typed == ABSENT);
    };
    // The name of an annotated tag resolves to its commit.
    Ok(typed == value.to_string() || session.repo.resolve(typed)? == Some(value))
}
