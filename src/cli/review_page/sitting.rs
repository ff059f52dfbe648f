//! Serves the page, and signs each review that she confirms, until nothing waits for her.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use git_quorum_core::id::EntryId;
use git_quorum_panel::service::dashboard::Reader;
use git_quorum_panel::service::dashboard::waiting::Waiting;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::interrupt;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::counted;
use git_quorum_team::approver::models;
use git_quorum_team::changes::reading::unchanged_levels::levels_of_stack;
use git_quorum_team::changes::versions::replacements::successor;
use git_quorum_team::{Code, Error, Session, hints};

use super::confirmation::confirm_and_sign;
use super::port::listen;
use super::request::PageReview;
use super::reviewer::Reviewer;
use crate::cli::output::print_line;
use crate::cli::web::{Desk, Drafts, Links, Site, Source, Submission, Ticket, headline};
use crate::cli::{CommandResult, Failure, Reply, shell};

/// The longest pause between two fetches.
const INTERVAL: Duration = Duration::from_secs(4);

/// How long the server gets to send its last response before the command ends.
const LAST_RESPONSE: Duration = Duration::from_millis(300);

/// Serves the page until she has signed what she was asked for.
pub(crate) fn review_in_page(request: PageReview) -> CommandResult {
    let repo = shell::open_repo()?.watched(Default::default());
    let mut session = Session::open(repo.clone(), &shell::context())?;
    shell::fetch(&mut session)?;
    let reviewer = Reviewer::choose(&session, request.write)?;
    let source = Source::of(&repo, None);
    let (server, token) = listen(&repo, &reviewer, request.port)?;
    let mut path = format!("{}/", token.path());
    let mut asked = None;
    let heading = match &request.proposal {
        Some(typed) => {
            let view = session.view(session.change(typed)?)?;
            if view.subject.ref_name().is_none() {
                let message = "This proposal changes no files, so you judge it in the terminal.";
                let step = hints::show(view.change_id);
                return Err(Error::new(Code::BadInput, message).hint(step).into());
            }
            asked = Some(view.change_id);
            path = Links::new(&token.path(), &source.key()).change(view.change_id);
            format!(
                "Review {} {}",
                view.change_id.short(),
                Untrusted(&view.title).quoted()
            )
        }
        None => {
            let waiting =
                Reader::open(repo.clone(), None, &shell::context())?.waiting(&reviewer.member)?;
            if waiting.changes.is_empty() && waiting.bypasses.is_empty() && !request.waits {
                return nothing_to_read(&waiting, !models(session.charter()?.1).is_empty());
            }
            headline(&waiting)
        }
    };
    drop(session);

    let (terminal, submissions) = channel();
    let drafts = Drafts::at(
        repo.quorum_dir()
            .join(format!("drafts-{}.json", reviewer.member)),
    )?;
    let desk = Arc::new(Desk::new(
        reviewer.member.clone(),
        request.waits,
        drafts,
        terminal,
    ));
    let port = server.port();
    let url = format!("http://127.0.0.1:{port}{path}");
    let ticket = Arc::new(Ticket::new(path)?);
    let site = Arc::new(Site::with_desk(&token.path(), desk.clone(), ticket.clone()));
    site.live.set_ledgers(vec![source]);
    site.fetch_while_open(repo.clone(), INTERVAL);
    std::thread::spawn(move || site.serve(server, token));

    interrupt::expect_end();
    print_line(format!("{heading}: {url}")).map_err(|_| Failure::silent())?;
    let advice = if !request.opens_browser || !super::browser::open(&ticket, port) {
        "Open that address in your browser. Your verdicts come back here to be signed."
    } else {
        "Your verdicts come back here to be signed."
    };
    print_line(format!("{advice} Ctrl-C ends this, and keeps your drafts."))
        .map_err(|_| Failure::silent())?;
    sign_until_done(&repo, &reviewer, &desk, &submissions, asked)
}

/// Says what waits for her instead, or what will come.
fn nothing_to_read(waiting: &Waiting, has_models: bool) -> CommandResult {
    let mut text = format!("{}.", headline(waiting));
    if !waiting.untested.is_empty() {
        let changes = counted(waiting.untested.len(), "change");
        let model = if has_models { " and the model" } else { "" };
        text += &format!(" You get {changes} once the tests{model} have passed.");
    }
    let next = match waiting.tasks.first() {
        Some(task) => task.hint(),
        None => Hint::command("git quorum review --wait"),
    };
    Ok(Reply::new((), text)?.with_next(Some(next)))
}

fn sign_until_done(
    repo: &Repo,
    reviewer: &Reviewer,
    desk: &Desk,
    submissions: &Receiver<Submission>,
    asked: Option<EntryId>,
) -> CommandResult {
    let mut signed = BTreeSet::new();
    for Submission { edits, reply } in submissions {
        let mut outcome = confirm_and_sign(repo, reviewer, desk, edits)?;
        signed.extend(&outcome.signed);
        let is_last = !desk.stays_open
            && !outcome.signed.is_empty()
            && still_due(repo, reviewer, asked)?.is_subset(&signed);
        outcome.is_last = is_last;
        // She may have closed the page, and the terminal has said everything too.
        let _ = reply.send(outcome);
        if is_last {
            std::thread::sleep(LAST_RESPONSE);
            break;
        }
        print_line("The page stays open for more reviews. Ctrl-C ends this.")
            .map_err(|_| Failure::silent())?;
    }
    Ok(Reply::silent())
}

/// Returns what she has come for: one change with the rest of its stack, or all that waits.
fn still_due(
    repo: &Repo,
    reviewer: &Reviewer,
    asked: Option<EntryId>,
) -> Result<BTreeSet<EntryId>, Failure> {
    let context = &reviewer.context;
    let waiting = Reader::open(repo.clone(), None, context)?.waiting(&reviewer.member)?;
    let mut due = BTreeSet::from_iter(waiting.changes.iter().map(|it| it.view.change_id));
    if let Some(change) = asked {
        let session = Session::open(repo.clone(), context)?;
        let latest = session.change_id(successor(&session.loaded.tally, change).unwrap_or(change));
        let levels = levels_of_stack(&session, latest)?;
        due.retain(|id| *id == latest || levels.iter().any(|it| it.change_id == *id));
    }
    Ok(due)
}
