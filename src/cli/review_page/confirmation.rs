//! Prints the reviews that a page has sent, asks, and signs exactly what it has printed.

use std::collections::BTreeSet;

use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::discussion::thread_reply::ThreadReply;
use git_quorum_team::changes::reviewing::whole_review::sign_reviews;
use git_quorum_team::setup::team::member_directories;
use git_quorum_team::{Result, Session, Writer, check_may_judge};

use super::finished::{Finished, with_drafts};
use super::reviewer::Reviewer;
use crate::cli::notes::{add_new, describe};
use crate::cli::output::{note_if_possible, print_line};
use crate::cli::remark_args::place_lines;
use crate::cli::style::{Role, Text};
use crate::cli::web::{Choice, Desk, Edit, Handover, Outcome};
use crate::cli::{Failure, error_hints, terminal, texts};

/// Fails only if the terminal is gone. After any other failure she can try again from the page.
pub(crate) fn confirm_and_sign(
    repo: &Repo,
    reviewer: &Reviewer,
    desk: &Desk,
    mut edits: Vec<Edit>,
) -> std::result::Result<Outcome, Failure> {
    let session = Session::open(repo.clone(), &reviewer.context)?;
    let mut all = Vec::new();
    let mut problems = Vec::new();
    let lapsed = Vec::from_iter(edits.extract_if(.., |edit| desk.has_lapsed(&session, edit)));
    desk.drafts.apply(lapsed.iter().map(Edit::deletion))?;
    if edits.iter().all(|edit| edit.choice().is_none()) {
        let why = "Nothing was signed, because the change was replaced, withdrawn or landed. Your \
                   words are kept.";
        problems.push(why.to_owned());
    }
    for (verdict, draft) in with_drafts(&session.loaded.tally, edits) {
        match Finished::of(&session, reviewer, &verdict, draft) {
            Ok(finished) => all.push(finished),
            Err(error) => {
                problems.push(format!(
                    "Left out {}: {}",
                    verdict.change.short(),
                    error.message
                ));
            }
        }
    }
    let tally = &session.loaded.tally;
    all.sort_by_key(|it| tally.changes_below(it.change.id).count());
    // Several changes of one author can show the same design decision.
    let mut judged = BTreeSet::new();
    for finished in &mut all {
        finished
            .decisions
            .retain(|decision| judged.insert(decision.id));
    }
    problems.iter().cloned().for_each(note_if_possible);
    let mut outcome = Outcome::default();
    if !all.is_empty() {
        print_line(listing(&all)).map_err(|_| Failure::silent())?;
        let question = format!(
            "Sign {} as {}?",
            if all.len() == 1 { "this" } else { "these" },
            reviewer.member
        );
        outcome = if terminal::confirm(&question)? {
            sign(session, reviewer, desk, &all).unwrap_or_else(|error| {
                unsigned(format!(
                    "{}\n{}",
                    error.message,
                    error_hints::after(&error).text
                ))
            })
        } else {
            unsigned("Nothing was signed. Your drafts are kept.".to_owned())
        };
    }
    problems.insert(0, outcome.message);
    outcome.message = problems.join("\n").trim().to_owned();
    Ok(outcome)
}

fn unsigned(message: String) -> Outcome {
    note_if_possible(message.clone());
    Outcome {
        message,
        ..Outcome::default()
    }
}

/// Every word that will be signed. If that takes more than a few lines, the verdicts follow again, so
/// that no long text can push one of them off the screen.
fn listing(all: &[Finished]) -> Text {
    const LINES_AT_A_GLANCE: usize = 15;
    let mut text = Text::default();
    for finished in all {
        text.push_str("\n");
        text.append(finished.heading());
        for warning in &finished.warnings {
            text.append(Text::from("\n    ").with(Role::Pending, quote::line(warning)));
        }
        text.push_str(&Untrusted(&finished.review.summary).barred());
        for decision in &finished.decisions {
            let heading = format!(
                "the same verdict on the design decision on {}",
                decision.topic
            );
            text.append(Text::from("\n    ").with(Role::Heading, heading));
            text.push_str(&Untrusted(&decision.text).barred());
        }
        for remark in &finished.review.remarks {
            if remark.proposal != finished.review.proposal {
                text.push_str(&format!(
                    "\n    on the earlier version {}",
                    remark.proposal.short()
                ));
            }
            text.append(place_lines(remark));
            text.push_str(&Untrusted(&remark.remark.words).barred());
        }
        for reply in &finished.review.replies {
            text.append(reply_lines(finished, reply));
        }
        for (tracked, why) in finished
            .dismissed
            .iter()
            .zip(finished.review.dismissals.values())
        {
            let heading = format!(
                "dismiss the finding of {}: {}",
                tracked.member, tracked.finding
            );
            text.append(Text::from("\n    ").with(Role::Heading, quote::line(&heading)));
            text.push_str(&Untrusted(why).barred());
        }
    }
    let plain = text.plain();
    if plain.lines().map(|it| it.len() / 80 + 1).sum::<usize>() > LINES_AT_A_GLANCE {
        text.push_str("\n\nIn short:\n");
        text.append(Text::lines(all.iter().map(Finished::heading)));
    }
    text
}

fn reply_lines(finished: &Finished, reply: &ThreadReply) -> Text {
    let mut heading = if reply.is_done {
        "done with"
    } else {
        "reply to"
    }
    .to_owned();
    if let Some(thread) = finished.threads.iter().find(|it| it.id == reply.thread) {
        heading += &format!(
            " the remark of {} at {:#}",
            thread.member, thread.remark.place
        );
    }
    Text::from("\n    ")
        .with(Role::Heading, heading)
        .with(Role::Plain, Untrusted(&reply.words).barred())
}

fn sign(session: Session, reviewer: &Reviewer, desk: &Desk, all: &[Finished]) -> Result<Outcome> {
    let mut writer = Writer::open(session, &reviewer.context, &reviewer.options)?;
    check_may_judge(writer.session(), writer.member())?;
    let reviews = Vec::from_iter(all.iter().flat_map(Finished::requests));
    let mut answers = sign_reviews(&mut writer, reviews, None)?.into_iter();
    let session = writer.into_session();
    let mut outcome = Outcome {
        message: format!("Signed {}.", counted(all.len(), "review")),
        ..Outcome::default()
    };
    let mut lines = vec![Text::from(outcome.message.clone())];
    let mut notes = Vec::new();
    for finished in all {
        let Some(answer) = answers.nth(finished.decisions.len()) else {
            break;
        };
        let change = finished.change.change_id;
        desk.drafts
            .apply(finished.draft.edits.iter().map(Edit::deletion))?;
        outcome.signed.push(change);
        lines.push(texts::proposal::lines(&answer.view.proposal));
        add_new(&mut notes, answer.notes);
        if finished.choice == Choice::Approve {
            notes.extend(session.note_on_machine(&reviewer.member, answer.view.id));
        } else {
            outcome
                .handovers
                .push(handover(&session, reviewer, finished));
        }
    }
    for Handover { whom, line } in &outcome.handovers {
        lines.push(Text::from(format!("{whom}\n    {line}")));
    }
    // The reviews are signed, and the page says so too.
    let _ = print_line(Text::lines(lines));
    notes.iter().map(describe).for_each(note_if_possible);
    Ok(outcome)
}

/// The line has no title, because an author chooses that, and an agent takes the line for her order.
fn handover(session: &Session, reviewer: &Reviewer, finished: &Finished) -> Handover {
    let author = &finished.change.proposer;
    // An author on another machine has no directory here.
    let directories = member_directories(session, std::slice::from_ref(author)).unwrap_or_default();
    let tree = directories
        .first()
        .and_then(|it| it.open(&session.repo).ok());
    let place = tree.map_or(String::new(), |it| {
        format!(" in {}", quote::path(it.work_dir()))
    });
    let id = finished.change.change_id.short();
    let read = "Run `git quorum propose --wait` on its branch to read the review";
    let news = match finished.choice {
        Choice::Reject => format!("rejected your change {id}. {read}, and fix what it asks for."),
        Choice::Close => format!(
            "closed your change {id}. Stop working on it, do not propose its edits again, and begin \
             your next task on a new branch. To read why: `git quorum show {id}`"
        ),
        _ => format!("commented on your change {id}. {read}, and answer it."),
    };
    Handover {
        whom: format!("A waiting agent has this already. If {author} has stopped, tell it{place}:"),
        line: format!("{} {news}", reviewer.member),
    }
}
