//! The one view of a change: its author's words, the discussion, the computed facts, and the patch.
//!
//! What others wrote stands behind a bar. Only a title or a path follows words of this program, at
//! the end of their line.

use std::collections::BTreeSet;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Statement;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::objects::patch::visible;
use git_quorum_repository::wording::{counted, with_commas};
use git_quorum_team::changes::messages::repeated::Repeated;
use git_quorum_team::changes::reading::base::review_base;
use git_quorum_team::changes::reading::change_view::{
    ChangeView, Extent, PatchView, ReviewMaterial,
};
use git_quorum_team::changes::reading::show::AboutProposal;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::{Bounded, SHOWN};

use super::cautions::{self, Caution, Quotation};
use super::judgements::{add_earlier_change, add_judgement};
use super::page::{Page, REASON_CHARS, TEXT_CHARS};
use super::records::name_in;
use super::{entry, patch, proposal, question};
use crate::cli::style::{Role, Text};

/// An entry, or the proposal that it makes. `patch` is the one to show.
pub(crate) fn shown_text(view: &ChangeView, patch: Option<&PatchView>, extent: Extent) -> Text {
    let is_full = extent == Extent::Full;
    let entry = &view.shown.entry;
    let Some(about) = &view.shown.about else {
        return Text::from(entry::lines(entry));
    };
    let no_material = ReviewMaterial::default();
    let material = view.material.as_ref().unwrap_or(&no_material);
    let content = entry.statements.iter().find_map(Statement::content);
    let description = content.map_or("", |it| it.text());
    let is_rewrite = content
        .and_then(|it| it.as_ref_change())
        .is_some_and(|it| it.rewrite);

    let start = proposal::lines_with(&about.proposal, "");
    let mut page = Page::new(start, extent, material);
    add_authors_words(&mut page, about, description);
    let said_above = format!("{}\n\n{description}", about.proposal.title);
    add_commits(&mut page, material, Some(&said_above));
    add_discussion(&mut page, about, material);
    page.section();
    add_cautions(&mut page, cautions::of_proposal(view));
    add_cautions(&mut page, cautions::of_material(material));
    add_checks(&mut page, about);
    add_history(&mut page, material);
    if page.is_cut {
        let id = about.proposal.change_id.short();
        page.line(Role::Plain, format!("uncut: git quorum show {id} --full"));
    }
    page.section();
    if view.material.is_some()
        && !about.is_false
        && (is_full || is_rewrite || about.proposal.to.is_none())
    {
        page.lines(values(about));
    }
    match patch {
        Some(patch) => {
            if extent == Extent::Uncut {
                page.lines(own_tool(about));
            }
            add_comparison(&mut page, &about.proposal, material, patch);
            add_patch(&mut page, patch);
            add_patch_from_ref(&mut page, &about.proposal, material);
        }
        None => add_files(&mut page, about, material),
    }
    if is_full {
        page.section();
        page.lines(proposal::votes(about.proposal.id, &about.rounds));
        page.text.push_str(&format!("\n\n{}", entry::head(entry)));
    }
    page.text
}

/// The same for a move that nobody proposed. Each line begins with a line break.
pub(crate) fn move_text(name: &RefName, material: &ReviewMaterial, extent: Extent) -> Text {
    let mut page = Page::new(Text::default(), extent, material);
    page.section();
    add_commits(&mut page, material, None);
    for change in &material.earlier.shown {
        page.section();
        add_earlier_change(&mut page, change, Some(name), None);
    }
    page.section();
    add_cautions(&mut page, cautions::of_material(material));
    add_history(&mut page, material);
    if page.is_cut {
        page.line(Role::Plain, "uncut: run the same command with --full");
    }
    page.section();
    if let Some(patch) = &material.patch {
        add_patch(&mut page, patch);
    }
    page.text
}

fn add_authors_words(page: &mut Page, about: &AboutProposal, description: &str) {
    let view = &about.proposal;
    if !about.parts.is_empty() {
        page.line(
            Role::Heading,
            format!("a batch of {}", counted(about.parts.len(), "change")),
        );
        for part in &about.parts {
            let line = format!(
                "carries {} by {}: {}",
                part.id.short(),
                part.proposer,
                Untrusted(&part.title).last_field()
            );
            page.line(Role::Plain, line);
        }
        return;
    }
    // A title that praises a new charter must not come before what that charter does.
    page.lines(patch::indented(&about.charter_changes));
    page.line(
        Role::Heading,
        format!(
            "{} proposes: {}",
            view.author(),
            Untrusted(&view.title).last_field()
        ),
    );
    // The text of an answer is what members approve, so they see all of it.
    let limit = match view.subject.ref_name() {
        Some(_) => REASON_CHARS,
        None => usize::MAX,
    };
    page.quoted(&Untrusted(description).barred(), limit);
    page.lines(question::cited(&about.because));
}

/// `said_above` is the title and the description, which a message need not repeat.
fn add_commits(page: &mut Page, material: &ReviewMaterial, said_above: Option<&str>) {
    if let Some(old) = material.revises {
        page.line(Role::Plain, format!("revises {}", old.short()));
    }
    if let Some(message) = &material.tag_message {
        page.line(Role::Plain, "the tag's message");
        page.quoted(&Untrusted(message).barred(), REASON_CHARS);
    }
    if material.commits.more > 0 {
        page.line(
            Role::Plain,
            counted(material.commits.more, "earlier commit"),
        );
        page.is_cut |= page.cuts;
    }
    for commit in &material.commits.shown {
        let kind = if commit.is_merge { "merge" } else { "commit" };
        let name = format!("{kind} {}", commit.commit.short());
        let message = commit.message.trim_end();
        if !page.is_full && Some(message) == said_above.map(str::trim_end) {
            page.line(Role::Id, format!("{name} has the message shown above"));
            continue;
        }
        page.line(Role::Id, name);
        if page.is_full {
            page.lines(Untrusted(&format!("Author: {}", commit.author)).barred());
        }
        page.quoted(&Untrusted(message).barred(), REASON_CHARS);
    }
    if !page.is_full {
        add_git_authors(page, material);
    }
}

/// Names whom the commits claim as their authors, so that a reviewer notices her own name.
fn add_git_authors(page: &mut Page, material: &ReviewMaterial) {
    let commits = material.commits.shown.iter().filter(|it| !it.is_merge);
    let names = BTreeSet::from_iter(commits.filter_map(|it| name_in(&it.author)));
    if names.is_empty() {
        return;
    }
    let label = if names.len() == 1 {
        "Git author"
    } else {
        "Git authors"
    };
    page.line(Role::Plain, label);
    page.quoted(&Untrusted(&with_commas(names)).barred(), REASON_CHARS);
}

/// Adds the earlier proposals, and then the reviews and comments on this one.
fn add_discussion(page: &mut Page, about: &AboutProposal, material: &ReviewMaterial) {
    for change in &material.earlier.shown {
        page.section();
        let own = &about.proposal;
        add_earlier_change(page, change, own.subject.ref_name(), Some(own));
    }
    if material.earlier.more > 0 {
        let more = counted(material.earlier.more, "more earlier proposal");
        page.line(Role::Pending, format!("and {more}"));
        page.is_cut |= page.cuts;
    }
    page.section();
    if about.judgements.more > 0 {
        page.line(
            Role::Faint,
            format!("{} earlier judgements", about.judgements.more),
        );
    }
    for repeated in Repeated::all_in(&about.judgements.shown) {
        if !matches!(repeated.first.statement, Statement::Check(_)) {
            add_judgement(page, &repeated, about.proposal.id, &material.model_findings);
        }
    }
    add_model_findings(page, about, material);
}

/// Lists the findings with their ids, and says what she can do with them.
fn add_model_findings(page: &mut Page, about: &AboutProposal, material: &ReviewMaterial) {
    if material.model_findings.is_empty() {
        return;
    }
    page.section();
    for tracked in &material.model_findings {
        page.line(
            Role::Plain,
            format!("finding {} of {}", tracked.id, tracked.member),
        );
        page.quoted(
            &Untrusted(&tracked.finding.to_string()).barred(),
            REASON_CHARS,
        );
    }
    let id = about.proposal.change_id.short();
    let pass_on = format!("to pass one on: git quorum reject {id} --remark 'FILE:LINE: WORDS'");
    page.line(Role::Faint, pass_on);
    let dismiss = format!("to dismiss one: git quorum comment {id} -m 'dismiss FINDING: WHY'");
    page.line(Role::Faint, dismiss);
}

fn add_cautions(page: &mut Page, cautions: Vec<Caution>) {
    for caution in cautions {
        page.line(caution.role, caution.sentence);
        match caution.quotation {
            Quotation::None => {}
            Quotation::Items(items) => page.quoted(&Untrusted(&items).barred(), REASON_CHARS),
            Quotation::Report(text) => {
                let report = page.start_and_end(&text);
                page.quoted(&report, TEXT_CHARS);
            }
            Quotation::AddedLines(lines) => {
                for line in lines {
                    let added = format!("+{}", visible(&line));
                    page.lines(Text::from("\n    | ").with(Role::Good, added));
                }
            }
        }
    }
}

fn add_checks(page: &mut Page, about: &AboutProposal) {
    page.lines(proposal::conditions(&about.proposal.conditions));
    for repeated in Repeated::all_in(&about.judgements.shown) {
        if matches!(repeated.first.statement, Statement::Check(_)) {
            add_judgement(page, &repeated, about.proposal.id, &[]);
        }
    }
}

/// Adds what the commits add and the result lacks.
fn add_history(page: &mut Page, material: &ReviewMaterial) {
    page.section();
    add_cautions(page, cautions::of_history(material));
    page.is_cut |= material.history_only.is_cut() && page.cuts;
}

/// Says what a shortened patch is compared with, and what it leaves out.
fn add_comparison(
    page: &mut Page,
    view: &ProposalView,
    material: &ReviewMaterial,
    patch: &PatchView,
) {
    if let Some(since) = patch.since {
        let mut old = since.short();
        if let Some(value) = patch.merged_with {
            old += &format!(" merged with {}", value.short());
        }
        let comparison = if patch.stat.is_empty() && !patch.is_cut {
            format!("it proposes the same contents as {old}")
        } else {
            format!("only what differs from {old}")
        };
        let whole = format!(
            "the whole patch: git quorum diff {}",
            view.change_id.short()
        );
        page.line(Role::Heading, format!("{comparison}; {whole}"));
    }
    let offers = [
        ("your comment", material.commented_on),
        ("the version that you were shown", material.last_shown),
    ];
    for (start, old) in offers {
        if let Some(old) = old {
            let id = view.change_id.short();
            let command = format!("git quorum show {id} --since {}", old.short());
            page.line(
                Role::Heading,
                format!("what is new since {start}: {command}"),
            );
        }
    }
    add_cautions(page, cautions::of_comparison(material));
}

fn add_patch(page: &mut Page, patch: &PatchView) {
    if patch.since.is_none() && patch.stat.is_empty() {
        page.line(Role::Plain, "changes no file");
    }
    let limit = if page.cuts { SHOWN } else { usize::MAX };
    let files = Bounded::first(Vec::from_iter(&patch.stat), limit);
    page.lines(changed_files(&files.map(patch::file_line)));
    if patch.stat.len() > 1 {
        page.section();
    }
    page.lines(patch::lines(&patch.text, &patch.stat));
}

/// Adds what the proposal does to the value that it expects, if the patch above starts elsewhere.
fn add_patch_from_ref(page: &mut Page, view: &ProposalView, material: &ReviewMaterial) {
    let (Some(patch), Some(from)) = (&material.patch_from_ref, view.from) else {
        return;
    };
    page.section();
    let heading = format!(
        "compared with {}, from which it moves the ref",
        from.short()
    );
    page.line(Role::Heading, heading);
    add_patch(page, patch);
}

/// Adds the names of the files in place of a patch, and says where that is.
fn add_files(page: &mut Page, about: &AboutProposal, material: &ReviewMaterial) {
    let view = &about.proposal;
    if about.background.names_decided_commit(review_base(view)) {
        page.line(
            Role::Plain,
            "it brings in nothing new, so there is no patch",
        );
        return;
    }
    page.lines(changed_files(&about.files.clone().map(quote::path)));
    if material.unreadable.is_none() && view.to.is_some() && !about.files.shown.is_empty() {
        let id = view.change_id.short();
        page.line(Role::Plain, format!("the patch: git quorum diff {id}"));
    }
}

/// Changed files that are quoted already, one a line.
fn changed_files(files: &Bounded<String>) -> String {
    let lines = files
        .shown
        .iter()
        .map(|file| format!("\n    changes {file}"));
    let mut text: String = lines.collect();
    if files.more > 0 {
        text.push_str(&format!("\n    and {}", counted(files.more, "more file")));
    }
    text
}

/// The values of the ref before and after the change.
fn values(about: &AboutProposal) -> String {
    let view = &about.proposal;
    match (about.background.patch_start(view), view.to) {
        // Whole ids: Git would take a short one for a tag of that name, which anyone can push.
        (Some(from), Some(to)) => format!("\n    look at it: git diff {from} {to}"),
        (from, to) => format!(
            "\n    from {}\n    to   {}",
            value_or_absent(from),
            value_or_absent(to)
        ),
    }
}

/// The command that opens the whole change in the reader's own tool. Empty without two commits.
fn own_tool(about: &AboutProposal) -> String {
    let view = &about.proposal;
    match (about.background.patch_start(view), view.to) {
        (Some(from), Some(to)) => format!("\n    in your own tool: git difftool {from} {to}"),
        _ => String::new(),
    }
}

fn value_or_absent(oid: Option<Oid>) -> String {
    oid.map_or("absent".to_owned(), |oid| oid.to_string())
}
