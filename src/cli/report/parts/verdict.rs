//! The first lines of `verify` and `audit`: the answer, and what it does not cover.

use std::collections::{BTreeMap, BTreeSet};

use super::facts::{Extent, Facts};
use crate::audit::{Backing, Location};
use crate::charter::RefName;
use crate::cli::report::document::{Item, Severity, Verdict};
use crate::cli::style::Role;
use crate::cli::texts::records::stand_ins;
use crate::client::evidence::freshness::Freshness;
use crate::client::evidence::records::ChangeState;
use crate::client::evidence::verify::{ViolationKind, ViolationView};
use crate::quote;
use crate::wording::{counted, with_and, with_commas};

/// How many refs a sentence names.
const REFS_NAMED: usize = 3;

/// `items` are all that need attention.
pub fn of(facts: &Facts<'_>, items: &[Item]) -> Verdict {
    let entries = counted(facts.entries, "signed entry");
    let mut sentence = format!("{}. {entries} checked.", approvals(facts));
    let mut details = Vec::new();
    let worst = facts
        .violations
        .iter()
        .min_by_key(|it| facts.severity_of(it));
    if let Some(violation) = worst {
        details.push(format!("According to the ledger, {sentence}"));
        sentence = failure(facts, violation);
    }
    let (role, word) = match worst.map(|it| facts.severity_of(it)) {
        Some(Severity::Breach) => (Role::Bad, "FAILED"),
        Some(_) => (Role::Pending, "Not verified"),
        None if !facts.is_pinned => (Role::Pending, "Unconfirmed"),
        None if facts.records.is_empty() && facts.extent != Extent::None => {
            (Role::Pending, "Nothing verified")
        }
        None if !items.is_empty() => (Role::Pending, "Verified, with exceptions"),
        None => (Role::Good, "Verified"),
    };
    if facts.records.is_empty() && facts.extent == Extent::All && !facts.values.is_empty() {
        details
            .push("The ledger vouches for no commit before the first approved change.".to_owned());
    }
    let overridden = facts
        .records
        .iter()
        .filter(|it| !stand_ins(it).is_empty())
        .count();
    if overridden > 0 {
        let changes = counted(overridden, "other change");
        details.push(format!("An owner or a maintainer approved {changes} in place of reviewers, which the rules allow."));
    }
    details.extend(concerns(facts, items));
    let outvoted = facts.records.iter().filter(|it| it.is_outvoted()).count();
    if outvoted > 0 {
        let changes = counted(outvoted, "change");
        details.push(format!(
            "For {changes}, the quorum outvoted a rejection, which the rules allow."
        ));
    }
    Verdict {
        role,
        word,
        sentence,
        details,
    }
}

/// Says how many changes a quorum approved. Has no full stop.
fn approvals(facts: &Facts<'_>) -> String {
    let place = match facts.extent {
        Extent::All => refs(facts),
        Extent::Period => format!("{} in this period", refs(facts)),
        Extent::None => return format!("the decisions about {} are listed below", refs(facts)),
    };
    let mut changes = Vec::from_iter(facts.records);
    changes.retain(|it| it.state != ChangeState::Missing && !facts.freshness.may_lack(it));
    let total = changes.len();
    let approved = changes
        .iter()
        .filter(|it| it.state != ChangeState::Gap && stand_ins(it).is_empty())
        .count();
    // What came in past the gate has no record, so these would not be all changes.
    let is_complete =
        facts.violations.is_empty() && facts.moves.is_empty() && facts.early_commits.is_empty();
    let share = match total {
        0 => return format!("no approved change has landed on {place}"),
        _ if approved < total => format!("{approved} of {}", counted(total, "change")),
        _ if !is_complete => counted(total, "change"),
        1 => "the 1 change".to_owned(),
        _ => format!("all {total} changes"),
    };
    format!("a quorum approved {share} on {place}")
}

/// Names the refs, each with the value that was checked. A remote's value counts before a local one.
fn refs(facts: &Facts<'_>) -> String {
    let mut all = BTreeMap::from_iter(facts.records.iter().map(|it| (&it.name, None)));
    let mut values = Vec::from_iter(facts.values);
    values.sort_by_key(|it| (it.place != Location::Here, it.landed));
    all.extend(values.iter().map(|it| (&it.name, it.value)));
    all.extend(
        facts
            .branches
            .iter()
            .filter(|it| !it.has_ended)
            .map(|it| (&it.name, it.at.or(it.value))),
    );
    match all.len() {
        0 => "a protected ref".to_owned(),
        1..=REFS_NAMED => with_and(all.iter().map(|(name, value)| match value {
            Some(value) if facts.violations.is_empty() => {
                format!("{} ({})", name.short(), value.short())
            }
            _ => name.short().to_owned(),
        })),
        count => format!("{count} refs"),
    }
}

fn failure(facts: &Facts<'_>, violation: &ViolationView) -> String {
    let name = violation.name.as_ref().map_or("a ref", RefName::short);
    match violation.kind {
        ViolationKind::NotBacked => match violation.value {
            None => format!("{name} is gone, and no quorum approved its deletion."),
            Some(value) if facts.freshness.may_explain(violation) => format!(
                "this copy of the ledger may be old, and does not cover {name} at {}.",
                value.short()
            ),
            Some(_) if has_new_commits(facts, violation) => {
                format!("{name} has commits that no quorum approved.")
            }
            Some(value) => format!(
                "no quorum approved {} as the state of {name}.",
                value.short()
            ),
        },
        ViolationKind::SetBack => format!("{name} has lost commits that it had."),
        ViolationKind::NothingDecided => format!("no quorum has approved anything for {name} yet."),
        ViolationKind::NothingLanded => format!("what was approved for {name} has not landed yet."),
        ViolationKind::DecisionDiffers => "some commits differ from what was approved.".to_owned(),
        ViolationKind::DecisionUnreadable => {
            "this clone lacks commits that the check needs. That accuses nobody.".to_owned()
        }
        ViolationKind::AgreementBroken => {
            "members have signed two decisions that contradict each other.".to_owned()
        }
    }
}

/// A commit that the caller names with `--at` need not be on the ref at all.
fn has_new_commits(facts: &Facts<'_>, violation: &ViolationView) -> bool {
    if let Some(branch) = facts.branch_of(violation) {
        return branch.at.is_none();
    }
    let is_named = facts
        .values
        .iter()
        .any(|it| matches!(it.place, Location::Named(_)));
    !is_named
        && violation
            .content
            .as_ref()
            .is_some_and(|it| !it.commits.shown.is_empty())
}

/// Counts the items by their labels, and the known defects.
fn concerns(facts: &Facts<'_>, items: &[Item]) -> Option<String> {
    let mut counts: BTreeMap<_, usize> = BTreeMap::new();
    for item in items {
        *counts.entry((item.severity, item.label)).or_default() += 1;
    }
    if counts.is_empty() {
        return None;
    }
    // Each commit of a rebased request can be a gap with the same defects.
    let defects = BTreeMap::from_iter(
        facts
            .records
            .iter()
            .map(|it| (it.change_id, it.defects().len())),
    );
    let kinds = with_commas(
        counts
            .iter()
            .map(|((_, label), count)| format!("{label} ({count})")),
    );
    Some(match defects.values().sum::<usize>() {
        0 => format!("Needs attention: {kinds}."),
        defects => format!(
            "Needs attention: {kinds}. {} came in.",
            counted(defects, "known defect")
        ),
    })
}

/// Says what the verdict has not looked at.
pub fn not_checked(facts: &Facts<'_>) -> Option<String> {
    let mut own = BTreeSet::from_iter(
        facts
            .branches
            .iter()
            .filter(|it| it.local.is_some())
            .map(|it| &it.name),
    );
    let mut undecided = BTreeSet::new();
    for value in facts.values {
        if value.backing == Backing::NothingDecided {
            undecided.insert(&value.name);
        } else if value.backing == Backing::NotBacked && facts.violations.is_empty() {
            own.insert(&value.name);
        }
    }
    for record in facts.records {
        undecided.remove(&record.name);
    }
    let names = |refs: BTreeSet<&RefName>| {
        quote::first_few(refs.iter().map(|it| it.short().to_owned()), REFS_NAMED)
    };
    let mut omitted = vec!["the server's protection".to_owned()];
    if !own.is_empty() {
        omitted.push(format!("your local {}", names(own)));
    }
    if !undecided.is_empty() {
        omitted.push(format!(
            "{}, for which nothing was approved yet",
            names(undecided)
        ));
    }
    omissions(omitted, facts.freshness, facts.is_pinned)
}

/// Lists what a command has `omitted`, and what this copy of the ledger leaves open.
pub fn omissions(
    mut omitted: Vec<String>,
    freshness: &Freshness,
    is_pinned: bool,
) -> Option<String> {
    if freshness.may_be_old {
        omitted.push("what the remote has received since the last sync".to_owned());
    }
    if !is_pinned {
        omitted
            .push("whether this is the right ledger (give its whole id to --genesis)".to_owned());
    }
    (!omitted.is_empty()).then(|| format!("Not checked: {}.", omitted.join("; ")))
}
