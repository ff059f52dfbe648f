//! What a reviewer reads before the patch: the author's words, and what was computed about the change.

use git_quorum_core::ledger::Statement;
use git_quorum_panel::service::dashboard::change::Change;
use git_quorum_repository::repo::objects::patch::visible;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::reading::commit_messages::CommitMessage;
use maud::{Html, html};

use crate::cli::texts::cautions::{Quotation, all_cautions};
use crate::cli::texts::question;
use crate::cli::web::frame::Place;
use crate::cli::web::markdown::markdown;
use crate::cli::web::parts::{Tone, line, prose};
use crate::cli::web::pictures::picture_type;

/// Shows each warning and each computed fact, in the words of `show`.
pub(crate) fn cautions(change: &Change) -> Html {
    let mut files = change
        .patch
        .as_ref()
        .map_or(Vec::new(), |patch| patch.stat.clone());
    // The page shows these as pictures.
    files.retain(|file| !file.is_binary || picture_type(&file.path).is_none());
    html! {
        @for caution in all_cautions(&change.view, &files) {
            @let tone = Tone::from(caution.role);
            div.notice.(tone.class()) {
                (tone.icon())
                div {
                    div.sentence { (prose(&caution.sentence)) }
                    @match &caution.quotation {
                        Quotation::None => {},
                        Quotation::Items(text) | Quotation::Report(text) => (prose(text)),
                        Quotation::AddedLines(lines) => pre.output.source {
                            @for text in lines { "+" (visible(text)) "\n" }
                        },
                    }
                }
            }
        }
    }
}

fn description_of(change: &Change) -> &str {
    let statements = &change.view.shown.entry.statements;
    let content = statements.iter().find_map(Statement::content);
    content.map_or("", |it| it.text())
}

/// Shows the description, and what the author has proposed beside files.
pub(crate) fn authors_words(change: &Change) -> Html {
    let Some(about) = &change.view.shown.about else {
        return html! {};
    };
    let description = description_of(change);
    html! {
        @if !about.charter_changes.is_empty() {
            section #rules {
                h2 { "Changes of the rules" }
                ul.card.padded { @for words in &about.charter_changes { li { (line(words)) } } }
            }
        }
        @if !description.trim().is_empty() || !about.because.is_empty() {
            section #description { div.card.padded { (markdown(description)) (prose(&question::cited(&about.because))) } }
        }
    }
}

/// Shows the messages of the commits and of a tag.
pub(crate) fn commits(change: &Change, place: &Place<'_>) -> Html {
    let said_above = format!(
        "{}\n\n{}",
        change.progress.view.title,
        description_of(change)
    );
    html! {
        @if let Some(material) = &change.view.material {
            @if let Some(message) = &material.tag_message {
                section #tag { h2 { "The tag's message" } div.card.padded { (prose(message)) } }
            }
            @if !material.commits.shown.is_empty() {
                section #commits {
                    h2 {
                        "Commits" span.count { (material.commits.shown.len() + material.commits.more) }
                        @if let Some(old) = material.revises {
                            span.count { "revises " a href=(place.links.change(old)) { code { (old.short()) } } }
                        }
                    }
                    @if material.commits.more > 0 { p.more { (counted(material.commits.more, "earlier commit")) } }
                    ol.card.rows { @for it in &material.commits.shown { (commit(it, &said_above)) } }
                }
            }
        }
    }
}

fn commit(commit: &CommitMessage, said_above: &str) -> Html {
    let message = commit.message.trim_end();
    let (subject, body) = message.split_once('\n').unwrap_or((message, ""));
    html! {
        li.commit {
            p { b { (line(subject)) } }
            @if message != said_above.trim_end() { (markdown(body)) }
            p.meta {
                code { (commit.commit.short()) }
                @if commit.is_merge { span { "merge" } }
                (line(&commit.author))
            }
        }
    }
}
