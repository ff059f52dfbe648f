//! Prints the reviews that a page has sent, asks, and signs exactly what it has printed.

use std::collections::BTreeMap;

use git_quorum_core::id::EntryId;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::checks::unusual_passes::unusual_passes;
use git_quorum_team::changes::reviewing::change_view::{Extent, Reader, change_view};
use git_quorum_team::changes::reviewing::need_of_review::why_no_review;
use git_quorum_team::changes::reviewing::remark_check::check_remarks;
use git_quorum_team::changes::reviewing::remark_list::{MOST_REMARKS, TypedRemark};
use git_quorum_team::changes::reviewing::review_request::ReviewRequest;
use git_quorum_team::changes::reviewing::whole_review::sign_reviews;
use git_quorum_team::changes::state::proposal::{ProposalState, ProposalView};
use git_quorum_team::setup::team::member_directories;
use git_quorum_team::{Code, Error, Result, Session, Writer, check_may_judge};

use super::reviewer::Reviewer;
use crate::cli::commands::review::text_of;
use crate::cli::error_hints;
use crate::cli::notes::{add_new, describe};
use crate::cli::output::{note_if_possible, print_line};
use crate::cli::remark_args::place_lines;
use crate::cli::style::{Role, Text};
use crate::cli::text_input::plain_text;
use crate::cli::web::{Choice, Desk, Draft, Handover, Outcome};
use crate::cli::{Failure, terminal};

/// A draft that can be signed.
struct Finished {
    draft: Draft,
    choice: Choice,
    change: ProposalView,
    review: ReviewRequest,
    /// What she should know before she signs.
    warnings: Vec<String>,
}

/// Fails only if the terminal is gone. After any other failure she can try again from the page.
pub(crate) fn confirm_and_sign(
    repo: &Repo,
    reviewer: &Reviewer,
    desk: &Desk,
    drafts: BTreeMap<EntryId, Draft>,
) -> std::result::Result<Outcome, Failure> {
    let session = Session::open(repo.clone(), &reviewer.context)?;
    let mut all = Vec::new();
    let mut problems = Vec::new();
    for (change, draft) in drafts {
        match Finished::of(&session, reviewer, change, draft.clone()) {
            Ok(finished) => all.push(finished),
            Err(error) => {
                problems.push(format!("Left out {}: {}", change.short(), error.message));
                // Otherwise every later signature would stumble over it. Her words stay.
                let unfinished = Draft {
                    choice: None,
                    ..draft
                };
                desk.drafts().save(change, unfinished)?;
            }
        }
    }
    let tally = &session.loaded.tally;
    all.sort_by_key(|it| tally.changes_below(it.change.id).count());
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

impl Finished {
    fn of(session: &Session, reviewer: &Reviewer, change: EntryId, draft: Draft) -> Result<Self> {
        let refused = |message: &str| Err(Error::new(Code::BadInput, message));
        let view = session.view(session.change(&draft.version.to_string())?)?;
        let (Some(choice), true) = (draft.choice, view.change_id == change) else {
            return refused("The draft is about another change.");
        };
        if view.subject.ref_name().is_none() {
            return refused("It changes no files, so you judge it in the terminal.");
        }
        if choice == Choice::Approve && view.state == ProposalState::Withdrawn {
            return refused("It was replaced or withdrawn, and no approval moves to a revision.");
        }
        let mut typed = Vec::new();
        for written in draft
            .remarks
            .iter()
            .filter(|it| !it.remark.words.trim().is_empty())
        {
            let mut remark = written.remark.clone();
            remark.words = plain_text(&remark.words).trim().to_owned();
            let origin = format!("The remark at {}", remark.place);
            typed.push(TypedRemark { remark, origin });
        }
        let summary = plain_text(&draft.summary).trim().to_owned();
        if typed.len() > MOST_REMARKS {
            return refused(&format!("A review has at most {MOST_REMARKS} remarks."));
        }
        if choice != Choice::Approve && summary.is_empty() && typed.is_empty() {
            return refused("It has neither a summary nor a remark.");
        }
        let mut warnings = Vec::from_iter(why_no_review(session, &view, Some(&reviewer.member)));
        if choice == Choice::Approve {
            warnings.extend(unusual_passes(&session.loaded.tally, change));
            warnings.extend(named_rejections(session, reviewer, draft.version)?);
        }
        Ok(Self {
            review: ReviewRequest {
                verdict: choice.verdict(),
                remarks: check_remarks(session, draft.version, &typed)?,
                ..ReviewRequest::new(draft.version, summary)
            },
            draft,
            choice,
            change: view,
            warnings,
        })
    }

    /// The verdict and the title, in one line.
    fn heading(&self) -> Text {
        let role = match self.choice {
            Choice::Approve => Role::Good,
            Choice::Reject => Role::Bad,
            Choice::Comment => Role::Heading,
        };
        let change = &self.change;
        let title = Untrusted(&change.title).quoted();
        let mut line = format!(
            " {} {title} by {}",
            change.change_id.short(),
            change.author()
        );
        if !self.review.remarks.is_empty() {
            line += &format!(", with {}", counted(self.review.remarks.len(), "remark"));
        }
        Text::of(role, self.choice.verb()).with(Role::Plain, line)
    }
}

/// Returns the earlier rejections that an approval will name as seen, a sentence each.
fn named_rejections(
    session: &Session,
    reviewer: &Reviewer,
    version: EntryId,
) -> Result<Vec<String>> {
    let reader = Reader {
        member: Some(&reviewer.member),
        extent: Extent::Short,
        since: None,
    };
    let view = change_view(session, &version.to_string(), reader)?.view;
    let mut sentences = Vec::new();
    let earlier = view.material.iter().flat_map(|it| &it.earlier.shown);
    for change in earlier.filter(|it| it.applies) {
        for rejection in &change.rejections {
            let member = &rejection.reasons.member;
            let id = change.change_id.short();
            sentences.push(format!(
                "It says that you have seen the rejection of {id} by {member}."
            ));
        }
    }
    Ok(sentences)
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
        for remark in &finished.review.remarks {
            text.append(place_lines(remark));
            text.push_str(&Untrusted(&remark.remark.words).barred());
        }
    }
    let plain = text.plain();
    if plain.lines().map(|it| it.len() / 80 + 1).sum::<usize>() > LINES_AT_A_GLANCE {
        text.push_str("\n\nIn short:\n");
        text.append(Text::lines(all.iter().map(Finished::heading)));
    }
    text
}

fn sign(session: Session, reviewer: &Reviewer, desk: &Desk, all: &[Finished]) -> Result<Outcome> {
    let mut writer = Writer::open(session, &reviewer.context, &reviewer.options)?;
    check_may_judge(writer.session(), writer.member())?;
    let reviews = Vec::from_iter(all.iter().map(|it| it.review.clone()));
    let answers = sign_reviews(&mut writer, reviews, None)?;
    let session = writer.into_session();
    let mut outcome = Outcome {
        message: format!("Signed {}.", counted(all.len(), "review")),
        ..Outcome::default()
    };
    let mut lines = vec![Text::from(outcome.message.clone())];
    let mut notes = Vec::new();
    for (finished, answer) in all.iter().zip(answers) {
        let change = finished.change.change_id;
        desk.drafts().remove(change, &finished.draft)?;
        outcome.signed.push(change);
        lines.push(text_of(&answer.view));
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
    let (did, task) = match finished.choice {
        Choice::Reject => ("rejected", "fix what it asks for"),
        _ => ("commented on", "answer it"),
    };
    Handover {
        whom: format!("A waiting agent has this already. If {author} has stopped, tell it{place}:"),
        line: format!(
            "{} {did} your change {id}. Run `git quorum propose --wait` on its branch to read the \
             review, and {task}.",
            reviewer.member
        ),
    }
}
