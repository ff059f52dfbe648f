//! What the report says. Its five parts are the verdict, what needs attention, all changes, who had
//! authority, and what it cannot prove.

pub(crate) mod attention;
pub(crate) mod authority;
mod census;
pub(crate) mod changes;
pub(crate) mod commits;
pub(crate) mod decisions;
pub(crate) mod details;
mod members;
mod reviewers;
pub(crate) mod verdict;

use git_quorum_core::charter::MemberKind;
use git_quorum_core::id::EntryId;
use git_quorum_repository::wording::counted;
use git_quorum_team::SHOWN;
use git_quorum_team::evidence::records::ChangeRecord;
use git_quorum_team::evidence::register::Audited;
use git_quorum_team::evidence::register::model::Register;
use git_quorum_team::evidence::wording::limits::not_shown;
use git_quorum_team::evidence::wording::phrases::day;
use git_quorum_team::evidence::wording::terms::used_in;

use super::document::{Block, Document, Row, Section, Severity, Table};
use super::terminal;
use census::Census;

/// Returns the report. Long lists are cut after `limit` items.
pub(crate) fn audit(view: &Audited, limit: usize) -> Document {
    let Audited {
        register,
        examination: examined,
        ..
    } = view;
    let mut verdict = verdict::of(examined, limit);
    let attention = attention::section(&examined.findings, Severity::Exception, limit);
    let census = Census::of(examined);
    let mut members = register.charters.iter().flat_map(|it| &it.members);
    if members.any(|it| it.kind == MemberKind::Human) || changes::has_other_people(examined) {
        verdict.details.splice(..0, census.other_people());
    }
    if attention.is_none() && !examined.changes.records.is_empty() {
        verdict
            .details
            .insert(0, "Nothing needs attention.".to_owned());
    }
    verdict
        .details
        .splice(..0, census.approvers().into_iter().chain(census.tests()));
    if !examined.changes.rejected.is_empty() {
        let rejected = counted(examined.changes.rejected.len(), "further change");
        verdict
            .details
            .push(format!("Members rejected {rejected}."));
    }
    verdict.details.extend(authority::first_rules(view));
    verdict.details.extend(verdict::not_checked(examined));

    let mut sections = Vec::from_iter(attention);
    sections.extend(match examined.commits {
        Some(_) => commits::tables(examined),
        None => {
            let mut answers = register.exceptions.clone();
            answers.retain(|it| register.tells_something(it.question));
            changes::on_each_ref(examined, &answers, limit)
        }
    });
    sections.extend(changes::outside(
        "Approved, and waiting to land",
        &examined.changes.waiting,
        limit,
    ));
    sections.extend(changes::outside(
        "Rejected changes",
        &examined.changes.rejected,
        limit,
    ));
    let limits = not_shown(register, examined);
    sections.extend(closing(register, authority::section(view), &limits));
    Document {
        title: match view
            .repository
            .address
            .as_ref()
            .or(view.repository.name.as_ref())
        {
            Some(name) => format!("Audit report for the repository {name}"),
            None => "Audit report".to_owned(),
        },
        scope: scope(register, &examined.changes.records, examined.ledger),
        ledger: examined.ledger,
        verdict,
        sections,
        details: Vec::new(),
    }
}

/// Returns the whole report, with its details.
pub(crate) fn detailed(view: &Audited) -> Document {
    let register = &view.register;
    let examined = &view.examination;
    let mut details = details::tables(register, &view.table, details::values(examined));
    details.extend(decisions::section(register, &examined.changes, &view.forge));
    Document {
        details,
        ..audit(view, usize::MAX)
    }
}

/// The same for a reader who has no manual, so it also explains the terms that it uses.
pub(crate) fn self_contained(view: &Audited) -> Document {
    let mut document = detailed(view);
    document.scope += " Its terms are explained at the end.";
    let terms = used_in(&terminal::page(&document).plain());
    let rows = terms.map(|it| Row::new([it.name, it.meaning].map(str::to_owned)));
    let table = Table::new(&["Term", "Meaning"], rows.collect());
    document
        .sections
        .extend(Section::of("Terms", vec![Block::Table(table)]));
    document
}

/// Returns the sections that follow the changes.
pub(crate) fn closing(
    register: &Register,
    authority: Option<Section>,
    not_shown: &[&str],
) -> impl Iterator<Item = Section> {
    let limits = Block::Lines(not_shown.iter().map(ToString::to_string).collect());
    let sections = [
        decisions::sample(register),
        reviewers::section(register),
        authority,
        Section::of("What this report cannot prove", vec![limits]),
    ];
    sections.into_iter().flatten()
}

/// Returns the measures of the reviewers, after the verdict and any breach of the rules.
pub(crate) fn only_reviewers(view: &Audited) -> Document {
    let mut sections = Vec::from_iter(attention::section(
        &view.examination.findings,
        Severity::Unknown,
        SHOWN,
    ));
    sections.extend(reviewers::section(&view.register));
    Document {
        sections,
        ..audit(view, SHOWN)
    }
}

/// Uses no clock, so that one ledger always gives the same report.
pub(crate) fn scope(register: &Register, records: &[ChangeRecord], ledger: EntryId) -> String {
    let charters = register.charters.iter().map(|it| it.since.as_str());
    let changes = records.iter().map(|it| it.time.as_str());
    let mut times = Vec::from_iter(charters.chain(changes));
    times.extend(
        register
            .decisions
            .iter()
            .filter_map(|it| Some(it.facts.decision.as_ref()?.time.as_str())),
    );
    times.extend(register.undecided.iter().map(|it| it.proposed.as_str()));
    times.retain(|it| !it.is_empty());
    let first = day(times.iter().min().unwrap_or(&""));
    let last = day(times.iter().max().unwrap_or(&""));
    // An open end must not lie beyond the other one.
    let is_date = |end: &&str| end.contains('-');
    let from = register.from.as_deref();
    let to = register.to.as_deref();
    let only = register
        .name
        .as_ref()
        .map(|name| format!(", only {}", name.short()));
    format!(
        "From {} to {} (UTC){}, in ledger {}. Made by git-quorum {}.",
        from.unwrap_or(to.filter(is_date).map_or(first, |to| to.min(first))),
        to.unwrap_or(from.filter(is_date).map_or(last, |from| from.max(last))),
        only.unwrap_or_default(),
        ledger.short(),
        env!("CARGO_PKG_VERSION")
    )
}
