//! What a reviewer must know beside the patch. `show` and the pages both print these lists, so that
//! neither can lack a warning.

use git_quorum_core::ledger::Statement;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::objects::patch::FileStat;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::reading::change_view::{ChangeView, ReviewMaterial};
use git_quorum_team::changes::reading::changed_below::{ChangeBelow, EventBelow};

use super::patch;
use crate::cli::style::Role;

/// A sentence of this program, and what it quotes of others.
pub(crate) struct Caution {
    pub role: Role,
    pub sentence: String,
    pub quotation: Quotation,
}

/// Untrusted text.
pub(crate) enum Quotation {
    None,
    /// Names or lines, one on each line.
    Items(String),
    /// The report of a check, which ends with the end of its log.
    Report(String),
    AddedLines(Vec<String>),
}

impl Caution {
    fn new(role: Role, sentence: impl Into<String>) -> Self {
        Self {
            role,
            sentence: sentence.into(),
            quotation: Quotation::None,
        }
    }

    fn quoting(self, quotation: Quotation) -> Self {
        Self { quotation, ..self }
    }
}

/// Returns all lists below, for a view and the files whose lines are shown with it.
#[cfg_attr(
    not(feature = "panel"),
    expect(dead_code, reason = "only pages use it")
)]
pub(crate) fn all_cautions(view: &ChangeView, files: &[FileStat]) -> Vec<Caution> {
    let mut all = of_proposal(view);
    if let Some(material) = &view.material {
        all.extend(of_material(material));
        all.extend(of_history(material));
        all.extend(of_changes_below(material));
        all.extend(not_repeated_in_short(material));
    }
    let binary = patch::warnings(files);
    all.extend(binary.into_iter().map(|it| Caution::new(Role::Pending, it)));
    all
}

/// What a proposal does to its ref, and what it rests on.
pub(crate) fn of_proposal(view: &ChangeView) -> Vec<Caution> {
    let entry = &view.shown.entry;
    let mut all = Vec::new();
    let content = entry.statements.iter().find_map(Statement::content);
    if content
        .and_then(|it| it.as_ref_change())
        .is_some_and(|it| it.rewrite)
    {
        all.push(Caution::new(Role::Bad, "REWRITES HISTORY"));
    }
    if let Some(about) = &view.shown.about {
        let mut background = about.background.clone();
        if let Some(contains) = &mut background.contains {
            // The commits say what it revises.
            contains.shown.retain(|it| !it.is_revised);
        }
        let facts = patch::background(&background).into_iter();
        all.extend(facts.map(|it| Caution::new(Role::Pending, it)));
    }
    for discount in &entry.discounted {
        let reason = &discount.reason;
        let sentence = format!("a statement of its entry does not count: {reason}");
        all.push(Caution::new(Role::Bad, sentence));
    }
    all
}

/// The warnings and the computed facts.
pub(crate) fn of_material(material: &ReviewMaterial) -> Vec<Caution> {
    let mut all = Vec::new();
    if let Some(why) = &material.unreadable {
        let sentence = format!("this view is incomplete: {}", quote::continued(why));
        all.push(Caution::new(Role::Bad, sentence));
    }
    for warning in &material.warnings {
        let sentence = format!("warning: {}", quote::continued(warning));
        all.push(Caution::new(Role::Bad, sentence));
    }
    for (heading, items) in material.facts_about_files() {
        all.push(Caution::new(Role::Pending, heading).quoting(Quotation::Items(items.join("\n"))));
    }
    for failure in &material.facts.earlier_failures {
        let caution = Caution::new(Role::Pending, "an earlier version failed a check");
        all.push(caution.quoting(Quotation::Report(failure.clone())));
    }
    all
}

/// What the commits add and the result lacks.
pub(crate) fn of_history(material: &ReviewMaterial) -> Vec<Caution> {
    let history = &material.history_only;
    if history.is_empty() {
        return Vec::new();
    }
    let heading = "not in the patch, but it would stay in the history";
    let mut all = vec![Caution::new(Role::Pending, heading)];
    for file in &history.files {
        let lines = Quotation::AddedLines(file.lines.clone());
        all.push(Caution::new(Role::Plain, format!("adds {file}")).quoting(lines));
    }
    if history.unread_commits > 0 {
        let commits = counted(history.unread_commits, "commit");
        let sentence = format!("and whatever is in {commits} beyond this view's limit");
        all.push(Caution::new(Role::Bad, sentence));
    }
    all
}

/// What a shortened patch leaves out.
pub(crate) fn of_comparison(material: &ReviewMaterial) -> Vec<Caution> {
    let mut all = of_changes_below(material);
    for file in &material.not_repeated {
        let sentence = format!(
            "an approval also lets in the earlier edits of {} (whole patch: {})",
            file.label,
            patch::file_facts(file)
        );
        all.push(Caution::new(Role::Pending, sentence));
    }
    all
}

/// Names the same files in one sentence, because a page gives each caution a box.
fn not_repeated_in_short(material: &ReviewMaterial) -> Option<Caution> {
    if material.not_repeated.is_empty() {
        return None;
    }
    let sentence = format!(
        "an approval also lets in the earlier edits of {}, which only \"Whole change\" shows",
        counted(material.not_repeated.len(), "file")
    );
    let names = Vec::from_iter(material.not_repeated.iter().map(|it| it.label.as_str()));
    Some(Caution::new(Role::Pending, sentence).quoting(Quotation::Items(names.join(", "))))
}

fn of_changes_below(material: &ReviewMaterial) -> Vec<Caution> {
    let sentences = material.changed_below.iter().map(change_below);
    Vec::from_iter(sentences.map(|it| Caution::new(Role::Pending, it)))
}

fn change_below(change: &ChangeBelow) -> String {
    let id = change.change_id.short();
    let event = match (change.revision, change.event) {
        (Some(revision), _) => format!("{id} was revised as {}", revision.short()),
        (None, EventBelow::Added) => format!("{id} was added"),
        (None, _) => format!("{id} was dropped"),
    };
    let title = Untrusted(&change.title).last_field();
    format!("below it, {event}, so the files that both edit have their whole patches: {title}")
}
