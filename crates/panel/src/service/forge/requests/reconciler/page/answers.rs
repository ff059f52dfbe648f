//! Answers each command once, and records disputes (`ledger-spec/request-page.md`, "Commands").

use std::collections::BTreeSet;

use git_quorum_audit::evidence_line::{MaintainerAct, Source};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Comment;
use git_quorum_forge::Answer;
use git_quorum_team::changes::checks::failures::signed_report;
use git_quorum_team::changes::discussion::findings::latest_reviews;
use git_quorum_team::changes::versions::request_versions::rejections_of_version;

use super::context::Page;
use super::markdown;
use crate::service::forge::requests::command::{Command, Place};
use crate::service::forge::requests::conversation::Conversation;
use crate::service::forge::requests::marker::{Marker, Purpose};
use crate::service::forge::requests::reconciler::machines::speaker;
use crate::service::forge::requests::reconciler::maintainers::{Flaw, Maintainers};
use crate::service::forge::requests::reconciler::plan::{PageWrite, Planning};
use crate::service::forge::requests::reconciler::{settings_steps, untrusted};
use crate::service::forge::requests::verb::Verb;

/// How many commands one comment answers.
const PER_COMMENT: usize = 20;

/// How many accounts without write access get an answer on one request.
const STRANGERS: usize = 20;

/// Up to how many answers on one request its author and possible writers get one for each command.
const ANSWERS: usize = 20;

/// What stands between the post and the author in the record of a dispute.
const BY: &str = " on the forge, by ";

/// The words of an answer, or those of a refusal.
type Outcome = Result<String, String>;

/// Returns one comment with the answers that are due.
pub(super) fn advance(planning: &mut Planning<'_>, page: &Page<'_>) -> Option<PageWrite> {
    let mut due = awaiting_answers(page);
    // 0.4.0 recorded disputes without an answer. Nobody waits for one on a request that is over.
    due.retain(|it| page.open.is_some() || !is_recorded(page, it));
    let mut parts = Vec::new();
    let mut call = None;
    for command in due.into_iter().take(PER_COMMENT) {
        let (purpose, words) = match carry_out(planning, page, command) {
            Some(Ok(words)) => (Purpose::Answer, words),
            Some(Err(words)) => {
                let subject = markdown::link("command", &command.url);
                (
                    Purpose::Refusal,
                    format!("Your {subject} has no effect. {words}"),
                )
            }
            None => continue,
        };
        parts.push(format!(
            "{} {words}",
            markdown::mention(&command.author.login)
        ));
        parts.push(purpose.marker(command.key()).to_string());
        if is_stranger(page, command) {
            parts.push(Purpose::Stranger.marker(&command.author.id).to_string());
        }
        call = call.or_else(|| due_call(page, command));
    }
    parts.extend(call.map(|marker| call_for_dispute(page, &marker)));
    (!parts.is_empty()).then(|| PageWrite::Comment(markdown::paragraphs(parts)))
}

/// Returns whether some commands will never get an answer.
pub(super) fn ignores_some(page: &Page<'_>) -> bool {
    unanswered(page.conversation).count() > awaiting_answers(page).len()
}

fn unanswered(conversation: &Conversation) -> impl Iterator<Item = &Command> {
    conversation
        .commands
        .iter()
        .filter(|it| !conversation.has_answered(it))
}

/// A stranger can delete her command, so the panel counts its own answers.
fn awaiting_answers<'a>(page: &Page<'a>) -> Vec<&'a Command> {
    let keys = |purpose: Purpose| {
        let markers = page.conversation.markers.iter();
        BTreeSet::from_iter(markers.filter(|it| it.purpose == purpose).map(|it| &it.key))
    };
    let mut strangers = keys(Purpose::Stranger);
    let answers = keys(Purpose::Answer).len() + keys(Purpose::Refusal).len();
    let mut commands = Vec::new();
    for command in unanswered(page.conversation) {
        let account = &command.author.id;
        if is_stranger(page, command) {
            if strangers.len() < STRANGERS && !strangers.contains(account) {
                strangers.insert(account);
                commands.push(command);
            }
        } else if command.may_write == Answer::Yes
            || answers + commands.len() < ANSWERS + strangers.len()
            || due_call(page, command).is_some()
        {
            commands.push(command);
        }
    }
    commands
}

fn is_stranger(page: &Page<'_>, command: &Command) -> bool {
    command.may_write == Answer::No && !is_by_author(page, command)
}

fn is_by_author(page: &Page<'_>, command: &Command) -> bool {
    command.author.id == page.seen.request.author.id
}

/// Returns the marker of the call that the dispute of an author without write access causes. `None`
/// for any other command, and if this version has had its call.
fn due_call(page: &Page<'_>, command: &Command) -> Option<Marker> {
    let id = page.maintainers()?.people.id;
    let change = page.input.tally.ref_change(id)?.change;
    let marker = Purpose::Call.marker(format!("dispute-{change}"));
    let is_due = command.verb == Some(Verb::Dispute)
        && command.may_write != Answer::Yes
        && is_by_author(page, command)
        && !page.conversation.markers.contains(&marker)
        && !page.all_maintainers().is_empty()
        && obstacle_to_dispute(page, command, id).is_none();
    is_due.then_some(marker)
}

fn call_for_dispute(page: &Page<'_>, marker: &Marker) -> String {
    format!(
        "{} The author disputes a finding. If you agree, decide as the summary says, or reply {} \
         yourself.\n\n{marker}",
        markdown::mentions(&page.all_maintainers()),
        Verb::Dispute.usage("")
    )
}

/// Returns the login and the words in the record of a dispute. `None` for any other comment.
pub(super) fn parse_dispute(text: &str) -> Option<(&str, &str)> {
    text.split_once(BY)?.1.split_once(": ")
}

/// Returns `None` until the ledger has what the answer will claim.
fn carry_out(planning: &mut Planning<'_>, page: &Page<'_>, command: &Command) -> Option<Outcome> {
    if command.verb == Some(Verb::Dispute) && is_recorded(page, command) {
        return Some(Ok(
            "Your dispute is recorded. The summary shows what comes of it.".to_owned(),
        ));
    }
    // A post can wait for the hourly limit, and a merge does not wait for it.
    if page.open.is_none() && has_taken_effect(page, command) {
        return Some(Ok("Your decision is on record.".to_owned()));
    }
    let (verb, maintainers) = match admit(page, command) {
        Ok(admitted) => admitted,
        Err(why) => return Some(Err(why)),
    };
    if verb != Verb::Dispute {
        return Some(outcome_of_ruling(page, maintainers, command));
    }
    let proposal = maintainers.people.id;
    if let Some(why) = obstacle_to_dispute(page, command, proposal) {
        return Some(Err(why));
    }
    if command.may_write != Answer::Yes {
        let rule = "The reviewers judge a dispute only if its author is known to have write access";
        return Some(if page.all_maintainers().is_empty() {
            Err(format!("{rule}. Ask somebody who has it to repeat yours."))
        } else {
            Ok(format!(
                "{rule}, so the maintainers are asked to read yours."
            ))
        });
    }
    if !speaker::claim(planning, page.seen.head) {
        return None;
    }
    let login = untrusted::title(&command.author.login);
    let text = format!(
        "{}{login}: {}",
        start_of_record(command),
        untrusted::text(&command.why)
    );
    planning.sign(page.input.proposer, Comment { proposal, text });
    None
}

/// Checks what every command needs.
fn admit<'a>(page: &Page<'a>, command: &Command) -> Result<(Verb, &'a Maintainers<'a>), String> {
    match command.may_write {
        Answer::Yes => {}
        _ if is_by_author(page, command) && matches!(command.verb, None | Some(Verb::Dispute)) => {}
        Answer::No => {
            return Err("Only people with write access can give commands here.".to_owned());
        }
        Answer::Unknown => {
            return Err(format!(
                "The forge does not tell the panel whether you have write access. Ask the panel's \
                 owner to {}, and then comment again.",
                markdown::prose(&settings_steps::add_writer(
                    page.input,
                    &command.author.login
                ))
            ));
        }
    }
    let verb = command.verb.ok_or_else(help)?;
    match (page.maintainers(), page.open) {
        (Some(maintainers), _) => Ok((verb, maintainers)),
        (None, Some(open)) => Err(format!(
            "Nobody has reviewed this version. {}",
            markdown::prose(&open.sentence())
        )),
        (None, None) if page.seen.is_open() => {
            Err("The panel does not review requests for this branch.".to_owned())
        }
        (None, None) => Err("This request is no longer open.".to_owned()),
    }
}

fn help() -> String {
    let lines = Verb::ALL.map(|verb| {
        let effect = match verb {
            Verb::Dispute => "asks the reviewers to judge their findings again",
            Verb::Accept => "lets a maintainer accept the findings as known defects",
            Verb::Dismiss => "lets a maintainer say that the findings are wrong or fixed",
            Verb::Waive => "lets a maintainer merge this commit without CI",
        };
        format!("- {} {effect}.", verb.usage("CODE"))
    });
    format!(
        "Check its spelling. Then begin a new comment with one of these, as plain text, and copy \
         CODE from the summary.\n\n{}",
        lines.join("\n")
    )
}

fn obstacle_to_dispute(page: &Page<'_>, command: &Command, id: EntryId) -> Option<String> {
    let input = page.input;
    let mut rejections = rejections_of_version(input.tally, id).into_iter();
    if command.is_edited {
        Some(explain(page, Flaw::Edited))
    } else if input.tally.is_reviewed(id)
        || rejections.all(|it| input.charter.is_owner(&it.entry.member))
    {
        Some("No reviewer holds a finding against the present version.".to_owned())
    } else if input.is_local_change(id) {
        Some(
            "This change was proposed in a clone, where its author can dispute with \
             `git quorum comment ID -m WHY`."
                .to_owned(),
        )
    } else {
        None
    }
}

fn outcome_of_ruling(page: &Page<'_>, maintainers: &Maintainers<'_>, command: &Command) -> Outcome {
    if let Some(flaw) = maintainers.flaw_of(command) {
        return Err(explain(page, flaw));
    }
    let words = match maintainers.ruling(&command.code).map(|it| it.verb) {
        None => return Ok(lacks_second(maintainers)),
        Some(Verb::Waive) => "You have waived CI for this commit. The audit will list the waiver.",
        Some(_)
            if maintainers
                .objectors()
                .any(|it| maintainers.ruling_on(it).is_none()) =>
        {
            "Done for the findings that you saw. More have arrived since, so see the summary."
        }
        Some(Verb::Dismiss) => {
            "You have dismissed the findings of this version. The audit will say so."
        }
        Some(_) if command.verb == Some(Verb::Dismiss) => {
            "Another maintainer has accepted the findings, so they stay on record as known defects."
        }
        Some(_) => {
            "You have accepted the findings of this version. They stay on record as known defects."
        }
    };
    Ok(words.to_owned())
}

fn lacks_second(maintainers: &Maintainers<'_>) -> String {
    let mut words = "Noted. It takes the same command from a second maintainer".to_owned();
    if let Some(why) = maintainers.why_two {
        words += &format!(", because {why}");
    }
    if maintainers.logins.len() < maintainers.needed() {
        words += ". But nobody else qualifies, so the summary has the owner's command";
    }
    words + "."
}

fn explain(page: &Page<'_>, flaw: Flaw) -> String {
    let words = match flaw {
        Flaw::NoMaintainer if page.input.settings.maintainers.is_empty() => {
            return format!(
                "It takes a maintainer, and this panel has none. To name one, its owner can {}.",
                settings_steps::add_maintainer(page.input)
            );
        }
        Flaw::NoMaintainer => {
            "You are not one of this panel's maintainers. The summary says who can decide."
        }
        Flaw::OwnRequest => {
            "You have opened this request or pushed to it, so somebody else must decide."
        }
        Flaw::WrongPlace => {
            "It counts only at the start of a plain comment, and not in a review or a thread."
        }
        Flaw::Edited => {
            "The comment was edited, which any writer could have done. Write a new one. Gitea can \
             confirm an unedited comment only if your activity is not hidden, and Forgejo only if \
             the command is its first line."
        }
        Flaw::WrongCode => {
            "Its code is missing, or is not the one for the present version. Somebody may have \
             pushed meanwhile, so read the summary again and copy the command from there."
        }
        Flaw::NoReason => {
            "Write a new comment with your reason right after the code, in the same paragraph. The \
             audit shows it."
        }
    };
    words.to_owned()
}

fn start_of_record(command: &Command) -> String {
    format!("{} {}{BY}", command.place.word(), command.post)
}

fn is_recorded(page: &Page<'_>, command: &Command) -> bool {
    let input = page.input;
    let start = start_of_record(command);
    input
        .handled_proposals(page.seen)
        .into_iter()
        .chain(page.proposal)
        .flat_map(|id| input.tally.comments(id))
        .any(|(entry, it)| input.is_any_witness(&entry.member) && it.text.starts_with(&start))
}

/// Returns whether the ledger names a command as the act of a maintainer.
fn has_taken_effect(page: &Page<'_>, command: &Command) -> bool {
    let tally = page.input.tally;
    let names_it = |evidence: &[String]| {
        let mut acts = MaintainerAct::all_in(evidence).into_iter();
        command.place == Place::Comment && acts.any(|it| it.source == Source::Comment(command.post))
    };
    let mut proposals = page.input.handled_proposals(page.seen).into_iter();
    proposals.any(|id| match command.verb {
        Some(Verb::Accept | Verb::Dismiss) => latest_reviews(tally, id)
            .iter()
            .any(|(_, it)| names_it(&it.evidence)),
        Some(Verb::Waive) => tally
            .check_results(id)
            .iter()
            .filter_map(|it| signed_report(tally, id, it))
            .any(|it| names_it(&it.evidence)),
        Some(Verb::Dispute) | None => false,
    })
}
