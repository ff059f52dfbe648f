//! The page of one change.

use git_quorum_core::id::EntryId;
use git_quorum_panel::service::dashboard::Reader;
use git_quorum_panel::service::dashboard::change::{Change, Comparison};
use git_quorum_panel::service::dashboard::progress::StepKind;
use git_quorum_panel::service::dashboard::transcript::Kind;
use git_quorum_repository::wording::duration;
use git_quorum_team::evidence::facts::DecisionFact;
use git_quorum_team::{Result, Session, hints};
use maud::{Html, html};

use super::controls::{bypasses, change_bar, live_state};
use super::design::beside_change;
use super::findings::findings;
use super::latest_words::latest_words;
use super::material::{authors_words, cautions, commits};
use super::needs::Card;
use super::patch::content;
use super::remarks::remarks;
use super::status::{self, label, step_words};
use crate::cli::panel;
use crate::cli::texts::{self, decision_record};
use crate::cli::web::frame::{Document, Place};
use crate::cli::web::parts::{ago, author, branch, hint, line, notice, request, seconds};

pub(crate) fn change(
    reader: &Reader,
    place: &Place<'_>,
    id: &str,
    comparison: Comparison,
) -> Result<Document> {
    let change = reader.change(id, place.desk.map(|it| &it.member), comparison)?;
    let waiting = place
        .desk
        .map(|it| reader.waiting(&it.member))
        .transpose()?;
    let session = reader.session();
    let view = &change.progress.view;
    let (tone, words) = label(view);
    let main = html! {
        header.heading {
            h1 { (line(&view.title)) }
            p.meta {
                span.state.(tone.class()) { (words) }
                code { (view.change_id.short()) }
                (request(view.status.request.as_ref()))
                span {
                    (author(&view.proposer, view.status.request.as_ref(), change.progress.branch.as_deref()))
                    " to " (branch(&format!("{:#}", view.subject)))
                }
                @if let Some(time) = change.progress.proposed { (ago(time, place.now)) }
                @if let Some(usage) = &change.usage { span { (panel::texts::usage(usage, "of reviewers")) } }
                @if place.desk.is_some() && !change.levels.is_empty() { a href="#stack" { "in a stack of " (change.levels.len()) } }
                @if let Some(words) = texts::proposal::waits_for(view) { (line(&words)) }
            }
            @if place.desk.is_some() { (status::steps(&change.progress.steps, status::STEPS)) }
        }
        @if let Some(sentence) = &change.needs_no_review { (notice(sentence)) }
        @if let (Some(desk), Some(waiting)) = (place.desk, &waiting) {
            (bypasses(waiting))
            (live_state(session, waiting, Some(&change), place, desk))
        }
        @if view.subject.ref_name().is_some() && view.to.is_none() { (notice("This change DELETES its ref.")) }
        (cautions(&change))
        (beside_change(&change.decisions))
        // A reviewer has come for the code, so that begins on the first screen.
        @if place.desk.is_some() && change.patch.is_some() {
            div.lead { (authors_words(&change)) (latest_words(&change)) }
            (content(&change, place))
            (discussion(session, &change, &html! {}, place))
        } @else {
            (discussion(session, &change, &authors_words(&change), place))
            (content(&change, place))
        }
    };
    let mut document = Document::new(&view.title, main);
    document.needs = waiting.as_ref().map_or(0, |it| it.count());
    // She judges a charter or an answer in her terminal.
    if let Some(desk) = place.desk
        && view.subject.ref_name().is_some()
    {
        document.controls = Some(change_bar(session, &change, desk, place));
    }
    Ok(document)
}

/// Shows all but the patch. `description` is empty if it stands elsewhere.
fn discussion(session: &Session, change: &Change, description: &Html, place: &Place<'_>) -> Html {
    html! {
        div #discussion.columns {
            div {
                @if let Some(need) = &change.need { section #needs { (Card::of_need(need).render(place)) } }
                @if let Some(decision) = &change.record.decision { (why(change, decision, place)) }
                (description)
                (commits(change, place))
                (findings("Findings", &change.tracked, place))
                (remarks(change, place))
            }
            aside { (stack(session, change, place)) (steps(change, place)) (relatives(change, place)) }
        }
    }
}

/// Lists the levels of the change's stack, from the top down.
fn stack(session: &Session, change: &Change, place: &Place<'_>) -> Html {
    html! {
        @if !change.levels.is_empty() {
            section #stack {
                h2 { "Stack" }
                ol.roster {
                    @for level in change.levels.iter().rev() {
                        @let (tone, words) = label(level);
                        @let draft = place.desk.and_then(|it| it.draft(session, level.change_id));
                        li {
                            (tone.icon())
                            @if level.change_id == change.progress.view.change_id {
                                b aria-current="page" { (line(&level.title)) }
                            } @else {
                                a href=(place.links.change(level.change_id)) { (line(&level.title)) }
                            }
                            p.meta { span { (words) } @if let Some(draft) = draft { span { (draft.in_short()) } } }
                        }
                    }
                }
            }
        }
    }
}

fn why(change: &Change, decision: &DecisionFact, place: &Place<'_>) -> Html {
    let record = &change.record;
    let voters = decision_record::signers(decision.votes.iter().map(|vote| &vote.member));
    let mut facts = decision_record::exception_words(record);
    facts.extend(record.merges.iter().map(decision_record::merge_words));
    facts.extend(decision_record::cherry_pick_words(record));
    html! {
        section #why {
            h2 { "Why it was decided" }
            div.card.padded {
                p {
                    "Decided by " (voters) " " (ago(seconds(&decision.time), place.now))
                    @if let Ok(took) = u64::try_from(decision.seconds) { ", after " (duration(took)) }
                    ". " (decision.quorum) " of " (decision.voters) " had to agree"
                    (decision_record::grounds_clause(decision)) "."
                }
                @if let Some(commit) = change.commit {
                    p.fact { "Commit " code { (commit) } }
                }
                @for fact in facts { p.fact { (line(&fact)) } }
                (hint(&hints::why(change.progress.view.change_id)))
            }
        }
    }
}

/// Shows each step with the files that this machine has of it.
fn steps(change: &Change, place: &Place<'_>) -> Html {
    let id = change.progress.view.change_id;
    html! {
        section #steps {
            h2 { "Steps" }
            ul.roster {
                @for step in &change.progress.steps {
                    @let (tone, words) = step_words(step);
                    li {
                        (tone.icon())
                        p { b { (step.name) } " " (words) }
                        p.meta {
                            @if let Some(result) = &step.result { span { "Last result: " (result.describe()) } }
                            @for file in &change.transcripts {
                                @if file.name == step.name && (file.kind == Kind::Log) == (step.kind == StepKind::Check) {
                                    a href=(place.links.transcript(id, &file.name, file.kind)) { (file.kind.as_str()) }
                                }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Links to the other changes that the status names.
fn relatives(change: &Change, place: &Place<'_>) -> Html {
    let view = &change.progress.view;
    let objections = view.status.objections.iter();
    let earlier = objections.filter(|it| !it.is_about_this_change);
    let mut groups: Vec<(&str, Vec<EntryId>)> = vec![
        ("Replaced by", Vec::from_iter(view.status.replaced_by)),
        (
            "Rejected before as",
            earlier.map(|it| it.rejected).collect(),
        ),
        (
            "Batch",
            Vec::from_iter(view.batch.or(view.status.open_batch)),
        ),
        ("Carries", view.parts.clone()),
    ];
    if view.state.is_open() {
        groups.push(("Conflicts with", view.rival_changes.shown.clone()));
    }
    groups.retain(|(_, ids)| !ids.is_empty());
    html! {
        @if !groups.is_empty() {
            section #related {
                h2 { "Related" }
                dl.facts {
                    @for (relation, ids) in groups {
                        dt { (relation) }
                        dd { @for id in ids { a href=(place.links.change(id)) { code { (id.short()) } } " " } }
                    }
                }
            }
        }
    }
}
