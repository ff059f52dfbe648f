//! Where the conversation stands, for a reviewer who finds the whole discussion below the patch.

use git_quorum_audit::notice_kind::NoticeKind;
use git_quorum_core::charter::MemberName;
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_panel::service::dashboard::change::Change;
use git_quorum_panel::service::dashboard::model_summary::ModelSummary;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::discussion::remark::Remark;
use git_quorum_team::changes::discussion::thread_reply::ThreadReply;
use maud::{Html, html};

use super::annotation::thread_anchor;
use crate::cli::texts::judgements::{earlier_texts, earlier_verb, relation};
use crate::cli::web::markdown::markdown;

/// How many texts are shown: a rejection and its answer.
const SHOWN: usize = 2;

struct Words<'a> {
    member: &'a MemberName,
    /// What follows the member's name.
    verb: String,
    text: &'a str,
}

/// Shows the models' summaries, the last rejections and comments about the whole change, and links to the rest.
pub(super) fn latest_words(change: &Change) -> Html {
    let all = about_whole_change(change);
    let threads = change
        .annotations
        .iter()
        .filter_map(|it| it.thread.as_ref());
    let open = Vec::from_iter(threads.filter(|it| !it.is_done));
    let answered = open.iter().filter(|it| {
        it.replies
            .last()
            .is_some_and(|last| last.member != it.member)
    });
    html! {
        section #latest {
            @for summary in &change.models { (of_model(summary)) }
            @for words in all.iter().skip(all.len().saturating_sub(SHOWN)) {
                div.finding { p { b { (words.member) } (words.verb) ":" } (markdown(words.text)) }
            }
            p.more {
                @if let Some(first) = open.first() {
                    a href={ "#" (thread_anchor(&first.id)) } {
                        (counted(open.len(), "open remark")) ", " (answered.count()) " answered"
                    }
                }
                a href="#discussion" { "Commits, checks and the whole discussion" }
            }
        }
    }
}

fn of_model(summary: &ModelSummary) -> Html {
    let verb = match summary.verdict {
        Some(Verdict::Approve) => " read it first, and found nothing that blocks it",
        Some(_) => " read it first, and objects",
        None if summary.text.is_empty() => " has not read it",
        None => " could not read it",
    };
    let end = if summary.text.trim().is_empty() {
        "."
    } else {
        ":"
    };
    html! {
        div.finding.model.blocking[summary.verdict == Some(Verdict::Reject)] {
            p { b { (summary.model) } (verb) (end) }
            (markdown(&summary.text))
        }
    }
}

fn about_whole_change(change: &Change) -> Vec<Words<'_>> {
    let mut ranked = Vec::new();
    let earlier = change.view.material.iter().flat_map(|it| &it.earlier.shown);
    for other in earlier.filter(|it| it.applies) {
        for text in earlier_texts(other, false) {
            if matches!(text.verdict, None | Some(Verdict::Reject)) {
                let verb = format!("{} ({})", earlier_verb(other, text).1, relation(other));
                ranked.push((
                    text.position,
                    Words {
                        member: &text.member,
                        verb,
                        text: &text.text,
                    },
                ));
            }
        }
    }
    ranked.sort_by_key(|(position, _)| *position);
    let mut all = Vec::from_iter(ranked.into_iter().map(|(_, words)| words));
    for judgement in change
        .view
        .shown
        .about
        .iter()
        .flat_map(|it| &it.judgements.shown)
    {
        let (verb, text) = match &judgement.statement {
            _ if judgement.is_taken_back => continue,
            Statement::Comment(it) => (" commented", &it.text),
            Statement::Review(it) if it.verdict == Verdict::Reject => (" rejected it", &it.text),
            _ => continue,
        };
        all.push(Words {
            member: &judgement.member,
            verb: verb.to_owned(),
            text,
        });
    }
    all.retain(|words| {
        let mut models = change.models.iter();
        is_conversation(words.text) && models.all(|summary| summary.model != *words.member)
    });
    all
}

/// Remarks and replies stand in the patch.
fn is_conversation(text: &str) -> bool {
    !text.trim().is_empty()
        && NoticeKind::of(text).is_none()
        && Remark::parse(text).is_none()
        && ThreadReply::parse(text).is_none()
}
