//! Who had authority, and when: the members of each charter, the maintainers and the machines.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use git_quorum_core::charter::{Charter, MemberKind};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::{
    counted, describe_approval_rules, kind_name, with_and, with_commas,
};
use git_quorum_team::evidence::records::MaintainerList;
use git_quorum_team::evidence::register::Audited;
use git_quorum_team::evidence::register::model::{CharterPeriod, ListedDecision, Register};
use git_quorum_team::evidence::register::panels::PanelCounts;
use git_quorum_team::evidence::wording::handovers::earlier_ledger;
use git_quorum_team::evidence::wording::phrases::day;
use git_quorum_team::evidence::wording::rules;

use crate::cli::report::document::{Block, Row, Section, Table};
use crate::cli::texts::machines;

pub(crate) fn section(view: &Audited) -> Option<Section> {
    let table = &view.table;
    let mut lines = Vec::from_iter(view.authority.maintainers.iter().map(maintainers));
    if table.maintainers.is_empty() && !view.forge.forge_branches.is_empty() {
        lines.push("The ledger has no list of maintainers.".to_owned());
    }
    lines.extend(table.machines.as_ref().map(machines::for_auditors));
    lines.extend(shared_keys(&table.panels));
    // The others are listed among the things that need attention.
    lines.extend(
        view.examination
            .earlier
            .iter()
            .filter(|it| it.passes())
            .map(earlier_ledger),
    );
    let decisions = decisions_by_id(&view.register);
    let mut rows = Vec::new();
    for period in &view.register.charters {
        if let Some(charter) = view.authority.charter(period.charter) {
            let mut row = row(period, overriders(charter), &decisions);
            // Each later row says what its charter has changed.
            if rows.is_empty() {
                row.notes.extend(describe_approval_rules(charter));
            }
            rows.push(row);
        }
    }
    table_with(rows, lines)
}

/// States the earliest rules of the period, and how often they changed in it.
pub(crate) fn first_rules(view: &Audited) -> Option<String> {
    let ((id, charter), later) = view.authority.charters.split_first()?;
    let period = view.register.charters.iter().find(|it| it.charter == *id)?;
    let mut text = format!(
        "Rules as of {}: {}.",
        day(&period.since),
        rules::summary(charter)
    );
    if !later.is_empty() {
        let times = counted(later.len(), "time");
        text += &format!(" The rules or the members changed {times} in this period.");
    }
    Some(text)
}

fn table_with(rows: Vec<Row>, lines: Vec<String>) -> Option<Section> {
    let head = [
        "Since",
        "Charter",
        "Quorum",
        "Voters",
        "Can override",
        "Other members",
    ];
    Section::of(
        "Who had authority",
        vec![Block::Table(Table::new(&head, rows)), Block::Lines(lines)],
    )
}

fn decisions_by_id(register: &Register) -> HashMap<EntryId, &ListedDecision> {
    let rows = register.decisions.iter();
    rows.map(|it| (it.facts.proposal, it)).collect()
}

fn overriders(charter: &Charter) -> String {
    let names = charter.members().iter().map(|it| &it.name);
    with_commas(names.filter(|it| charter.may_override(it)))
}

/// `decisions` lack the first charter, and one from before the period.
fn row(
    period: &CharterPeriod,
    overriders: String,
    decisions: &HashMap<EntryId, &ListedDecision>,
) -> Row {
    let mut notes = Vec::new();
    if let Some(title) = &period.title {
        let by = decisions.get(&period.charter).copied().map(adoption);
        notes.push(format!(
            "new charter {}{}",
            Untrusted(title).quoted(),
            by.unwrap_or_default()
        ));
    }
    notes.extend_from_slice(&period.changes);
    let cells = [
        day(&period.since).to_owned(),
        period.charter.short(),
        quorum(period),
        members(period, true),
        overriders,
        members(period, false),
    ];
    Row::new(cells).with_notes(notes)
}

/// A sole voter is no quorum worth a column.
fn quorum(period: &CharterPeriod) -> String {
    if period.voters == 1 {
        return String::new();
    }
    format!("{} of {}", period.quorum, period.voters)
}

fn adoption(row: &ListedDecision) -> String {
    match &row.facts.decision {
        Some(decision) if !decision.overridden_by.is_empty() => {
            format!(", by an override of {}", with_and(&decision.overridden_by))
        }
        _ => format!(
            ", approved by {}{}",
            with_and(row.approvers().map(|it| &it.name)),
            consent(row).unwrap_or_default()
        ),
    }
}

/// Names the people whose approvals the rule for charters has not counted, such as later ones.
fn consent(row: &ListedDecision) -> Option<String> {
    let facts = &row.facts;
    let mut names = BTreeSet::new();
    for review in &facts.reviews {
        let member = &review.member;
        if review.verdict == Verdict::Approve
            && member.kind == Some(MemberKind::Human)
            && !facts.is_taken_back(review)
            && row.approvers().all(|it| it.name != member.name)
        {
            names.insert(&member.name);
        }
    }
    (!names.is_empty()).then(|| format!(", and also by {}", with_and(names)))
}

/// Names the members with or without a vote, grouped by their kind.
fn members(period: &CharterPeriod, has_vote: bool) -> String {
    let mut by_kind: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for member in period.members.iter().filter(|it| it.vote == has_vote) {
        by_kind
            .entry(kind_name(member.kind))
            .or_default()
            .push(&member.name);
    }
    Vec::from_iter(
        by_kind
            .iter()
            .map(|(kind, names)| format!("{kind}: {}", with_commas(names))),
    )
    .join("; ")
}

fn maintainers(list: &MaintainerList) -> String {
    let accounts = match list.accounts.as_slice() {
        [] => "none".to_owned(),
        all => with_and(
            all.iter()
                .map(|it| format!("{} (account {})", it.login, it.id)),
        ),
    };
    format!(
        "Maintainers since {}, as signed by {}: {accounts}.",
        day(&list.since),
        list.signed_by
    )
}

fn shared_keys(counts: &PanelCounts) -> Vec<String> {
    let all = counted(counts.decisions, "decision");
    [
        (
            counts.all_keys,
            "all voters' keys, and could forge any approval",
        ),
        (
            counts.quorum_of_keys,
            "the keys of a quorum, and could decide alone",
        ),
    ]
    .into_iter()
    .filter(|(count, _)| *count > 0)
    .map(|(count, keys)| format!("For {count} of {all}, one machine holds {keys}."))
    .collect()
}
