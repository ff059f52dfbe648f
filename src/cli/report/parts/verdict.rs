//! The first lines of `verify` and `audit`: the answer, and what it does not cover.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::Backing;
use git_quorum_core::charter::RefName;
use git_quorum_repository::quote;
use git_quorum_repository::wording::{counted, with_and, with_commas};
use git_quorum_team::Bounded;
use git_quorum_team::evidence::events::EventKind;
use git_quorum_team::evidence::examination::{AuditVerdict, Examination, Extent};
use git_quorum_team::evidence::findings::kind::FindingKind;
use git_quorum_team::evidence::findings::model::{AuditFinding, Basis};
use git_quorum_team::evidence::freshness::Freshness;
use git_quorum_team::evidence::violation::{Failure, ViolationKind};
use git_quorum_team::evidence::wording::findings::summary;
use git_quorum_team::evidence::wording::labels::{label, verdict_label};

use super::census::Census;
use crate::cli::report::document::{Severity, Verdict};
use crate::cli::style::Role;

/// How many refs a sentence names.
const REFS_NAMED: usize = 3;

/// What no report checks.
pub(crate) const THE_GATE: &str = "whether the server is set up to refuse unapproved pushes";

/// The first `limit` notes stand here, because they need no attention.
pub(crate) fn of(examined: &Examination, limit: usize) -> Verdict {
    let entries = counted(examined.entries, "signed entry");
    let census = Census::of(examined);
    let place = match examined.extent {
        Extent::All => refs(examined),
        Extent::Period => format!("{} in this period", refs(examined)),
    };
    let mut sentence = format!("{}. {entries} checked.", census.approvals(&place));
    let mut details = Vec::new();
    if let Some((worst, how)) = examined.failures().next() {
        details.push(format!("According to the ledger, {sentence}"));
        sentence = failure(examined, worst, how);
    } else if examined.failed_fetch().is_some() {
        details.push(format!("According to this clone, {sentence}"));
        sentence = "the fetch has failed, so this result is STALE.".to_owned();
    }
    let verdict = examined.verdict();
    let role = match verdict {
        AuditVerdict::Verified => Role::Good,
        AuditVerdict::Failed => Role::Bad,
        _ => Role::Pending,
    };
    if examined.changes.records.is_empty()
        && examined.extent == Extent::All
        && !examined.values.is_empty()
    {
        details
            .push("The ledger vouches for no commit before the first approved change.".to_owned());
    }
    details.extend(census.applied_rules());
    details.extend(census.without_approvals());
    details.extend(concerns(examined));
    details.extend(census.outvoted());
    details.extend(examined.age());
    let notes = examined
        .findings
        .iter()
        .filter(|it| it.severity == Severity::Note);
    let Bounded { shown, more } = Bounded::first(notes.collect(), limit);
    details.extend(
        shown
            .iter()
            .map(|it| format!("{}: {}.", label(it), summary(it).trim_end_matches('.'))),
    );
    if more > 0 {
        details.push(format!("… and {more} more, which --all lists."));
    }
    Verdict {
        role,
        word: verdict_label(verdict),
        sentence,
        details,
    }
}

/// Names the refs that have changes, each with the value of its account. Without any change, it
/// names all that were looked at.
fn refs(examined: &Examination) -> String {
    let mut all = BTreeMap::from_iter(examined.arrived().map(|it| (&it.name, None)));
    if all.is_empty() {
        all.extend(examined.values.iter().map(|it| (&it.name, it.value)));
        all.extend(examined.branches.iter().map(|it| (&it.name, it.value)));
    }
    let events = examined.events();
    let bypasses = events.iter().filter(|it| it.kind == EventKind::Bypass);
    all.extend(bypasses.map(|it| (it.name, None)));
    for account in examined.accounts.iter().filter(|it| it.is_protected) {
        all.entry(&account.name)
            .and_modify(|value| *value = account.value);
    }
    match all.len() {
        0 => "a protected ref".to_owned(),
        1..=REFS_NAMED => with_and(all.iter().map(|(name, value)| match value {
            Some(value) if !examined.fails() => {
                format!("{} ({})", name.short(), value.short())
            }
            _ => name.short().to_owned(),
        })),
        count => format!("{count} refs"),
    }
}

fn failure(examined: &Examination, finding: &AuditFinding, how: Failure) -> String {
    let name = finding.name.as_ref().map_or("a ref", RefName::short);
    // Under an approval rule, a quorum only votes.
    let approved = if examined.has_approval_rule {
        "decided on"
    } else {
        "approved"
    };
    match how.kind {
        ViolationKind::NotBacked => match how.value {
            None => format!("{name} is gone, and no quorum {approved} its deletion."),
            Some(value) if finding.kind == FindingKind::InsideChange => format!(
                "{} is approved, but no decision ends there. That accuses nobody.",
                value.short()
            ),
            Some(value) if finding.kind == FindingKind::NotSynced => format!(
                "this copy of the ledger may be old, and does not cover {name} at {}.",
                value.short()
            ),
            Some(_) if has_new_commits(examined, finding) => {
                format!("{name} has commits that no quorum {approved}.")
            }
            Some(value) => format!(
                "no quorum {approved} {} as the state of {name}.",
                value.short()
            ),
        },
        ViolationKind::SetBack => format!("{name} has lost commits that it had."),
        ViolationKind::NothingDecided => {
            format!("no quorum has {approved} anything for {name} yet.")
        }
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
fn has_new_commits(examined: &Examination, finding: &AuditFinding) -> bool {
    match &finding.basis {
        Basis::Incident(.., content) => {
            !examined.is_about_named_value() && !content.commits.shown.is_empty()
        }
        _ => examined.branches.iter().all(|it| it.at.is_none()),
    }
}

/// Counts the findings by their labels, and the known defects.
fn concerns(examined: &Examination) -> Option<String> {
    let mut counts: BTreeMap<_, usize> = BTreeMap::new();
    for item in examined
        .findings
        .iter()
        .filter(|it| it.severity != Severity::Note)
    {
        *counts.entry((item.severity, label(item))).or_default() += 1;
    }
    if counts.is_empty() {
        return None;
    }
    // Each commit of a rebased request can be a gap with the same defects.
    let defects = BTreeMap::from_iter(
        examined
            .changes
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
pub(crate) fn not_checked(examined: &Examination) -> Option<String> {
    let mut own = BTreeSet::from_iter(
        examined
            .branches
            .iter()
            .filter(|it| it.local.is_some())
            .map(|it| &it.name),
    );
    let mut undecided = BTreeSet::new();
    let decided = BTreeSet::from_iter(
        examined
            .values
            .iter()
            .filter(|it| it.decided > 0)
            .map(|it| &it.name),
    );
    for value in &examined.values {
        if value.backing == Backing::NothingDecided {
            undecided.insert(&value.name);
        } else if value.backing == Backing::NotBacked && !examined.fails() {
            own.insert(&value.name);
        }
    }
    for record in &examined.changes.records {
        undecided.remove(&record.name);
    }
    let names = |refs: BTreeSet<&RefName>| {
        quote::first_few(refs.iter().map(|it| it.short().to_owned()), REFS_NAMED)
    };
    let mut omitted = Vec::from_iter(examined.may_have_server.then(|| THE_GATE.to_owned()));
    if !own.is_empty() {
        omitted.push(format!("your local {}", names(own)));
    }
    if !undecided.is_empty() {
        omitted.push(format!(
            "{}, for which nothing was approved yet",
            names(undecided)
        ));
    }
    let mut without_start = BTreeSet::new();
    for account in &examined.accounts {
        if account.start.is_some()
            && account.start_recorded_by.is_none()
            && decided.contains(&account.name)
        {
            without_start.insert(&account.name);
        }
    }
    if !without_start.is_empty() {
        omitted.push(format!(
            "backdated commits on {}, whose start nobody signed",
            names(without_start)
        ));
    }
    let ended = examined.accounts.iter().filter(|it| !it.is_protected);
    let ended = BTreeSet::from_iter(ended.map(|it| &it.name));
    if !ended.is_empty() {
        omitted.push(format!("{} since the end of its protection", names(ended)));
    }
    omissions(omitted, &examined.freshness, examined.is_pinned)
}

/// Lists what a command has `omitted`, and what this copy of the ledger leaves open.
pub(crate) fn omissions(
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
