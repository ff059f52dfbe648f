//! The records of merges, for people. Every function quotes what others wrote.

use super::{machines, merges};
use crate::cli::style::{Role, Text};
use crate::client::changes::forge::relayed::accepted_over;
use crate::client::evidence::audit::panels::PanelCounts;
use crate::client::evidence::audit::table::MergeTable;
use crate::client::evidence::records::approvers::ApprovalBasis;
use crate::client::evidence::records::checks::CheckOutcome;
use crate::client::evidence::records::defects::{KnownDefect, LineNow};
use crate::client::evidence::records::record::{ChangeException, ChangeRecord, ForgeCommit};
use crate::quote;
use crate::wording::{counted, with_and, with_commas};

/// The headings of [`cells`].
pub const COLUMNS: [&str; 5] = [
    "Author",
    "Merged by",
    "Approving models",
    "Approving people",
    "CI",
];

const NOT_RECORDED: &str = "not recorded";

/// Returns what every table says about a merge, beside its date, its title and its exceptions.
pub fn cells(record: &ChangeRecord) -> [String; COLUMNS.len()] {
    let is_landed = record.forge.is_none();
    let merged_by = match &record.merged_by {
        Some(login) => login,
        None if is_landed => "the quorum",
        None => NOT_RECORDED,
    };
    let nothing = if record.proposal.is_some() {
        "none"
    } else {
        NOT_RECORDED
    };
    let nobody = if is_landed || record.has_forge_reviews {
        "none"
    } else {
        NOT_RECORDED
    };
    [
        quote::line(&record.author),
        quote::line(merged_by),
        list_or(&models(record), nothing),
        list_or(&people(record), nobody),
        list_or(&checks(record), nothing),
    ]
}

fn list_or(items: &[String], otherwise: &str) -> String {
    if items.is_empty() {
        return otherwise.to_owned();
    }
    quote::line(&with_commas(items))
}

fn models(record: &ChangeRecord) -> Vec<String> {
    let words = record.approvers.models.iter().map(|it| match &it.model {
        Some(model) => format!("{} ({model})", it.member),
        None => it.member.to_string(),
    });
    words.collect()
}

fn people(record: &ChangeRecord) -> Vec<String> {
    let words = record.approvers.people.iter().map(|person| {
        let basis = match person.basis {
            ApprovalBasis::Signed => "signed",
            ApprovalBasis::Maintainer => "as maintainer on the forge",
            ApprovalBasis::Observed => "on the forge",
            ApprovalBasis::EarlierHead => "an earlier head on the forge",
        };
        format!("{} ({basis})", person.name)
    });
    words.collect()
}

fn checks(record: &ChangeRecord) -> Vec<String> {
    let words = record.checks.iter().map(|check| {
        let outcome = match check.outcome {
            CheckOutcome::Passed => "passed",
            CheckOutcome::Failed { .. } => "FAILED",
            CheckOutcome::Waived { .. } => "WAIVED",
            CheckOutcome::NotRun { .. } => "did not run",
            CheckOutcome::NoResult => "had no result",
        };
        format!("{} {outcome}", check.name)
    });
    words.collect()
}

pub fn date(record: &ChangeRecord) -> &str {
    record
        .time
        .split_once('T')
        .map_or("no date", |(day, _)| day)
}

pub fn commit(record: &ChangeRecord) -> String {
    record.commit.map_or("deletion".to_owned(), |it| it.short())
}

/// Returns the title, after the number of the request if there is one.
pub fn title(record: &ChangeRecord) -> String {
    let title = quote::line(&record.title);
    match &record.request {
        Some(request) => format!("#{} {title}", request.number),
        None => title,
    }
}

/// Says what backs a merge. A tree counts as checked only if its checks really ran.
pub fn result(record: &ChangeRecord) -> String {
    let is_checked = !record.checks.is_empty()
        && record
            .checks
            .iter()
            .all(|it| matches!(it.outcome, CheckOutcome::Passed));
    match &record.forge {
        None => "decided".to_owned(),
        Some(ForgeCommit::Merge(merge)) => merges::merge_result(merge, is_checked),
        Some(ForgeCommit::Gap(gap)) if gap.acknowledged.is_some() => "acknowledged gap".to_owned(),
        Some(ForgeCommit::Gap(_)) => "OPEN GAP".to_owned(),
    }
}

/// Returns the cause, the commit, the files and the acknowledgement of a gap. Empty for a merge.
pub fn gap_details(record: &ChangeRecord) -> Vec<String> {
    let Some(gap) = record.gap() else {
        return Vec::new();
    };
    let mut lines = merges::gap_details(gap);
    // Without a receipt, the walk cannot tell a merge from a push. The observation can.
    if gap.receipt.is_some() || record.request.is_none() {
        lines.insert(0, format!("it {}", merges::cause(gap.cause, 1)));
    }
    lines
}

pub fn responsible(record: &ChangeRecord, exception: &ChangeException) -> String {
    if !exception.responsible.is_empty() {
        quote::line(&with_and(&exception.responsible))
    } else if exception.kind.follows_from_rules() {
        "nobody, the rules allow it".to_owned()
    } else if record.proposal.is_none() {
        format!(
            "{}, if the commit names its true author",
            quote::line(&record.author)
        )
    } else {
        NOT_RECORDED.to_owned()
    }
}

/// Says what happened, and which reason was given.
pub fn what_happened(exception: &ChangeException) -> String {
    with_reason(exception.text.trim_end_matches('.'), &exception.reason)
}

fn with_reason(text: &str, reason: &str) -> String {
    quote::line(&match reason {
        "" => format!("{text}."),
        _ => format!("{text}. Reason given: \"{reason}\""),
    })
}

/// Returns a line for each exception.
pub fn exceptions(record: &ChangeRecord) -> impl Iterator<Item = String> {
    record.exceptions.iter().map(|it| {
        format!(
            "{}: {} Responsible: {}",
            it.kind.label(),
            what_happened(it),
            responsible(record, it)
        )
    })
}

/// Describes a merge in one line, with further ones for its exceptions. `indent` comes before those.
pub fn lines(record: &ChangeRecord, indent: &str) -> Text {
    let [author, merged_by, _, _, checks] = cells(record);
    let mut parts = vec![format!(
        "  {}  {} (by {author})",
        date(record),
        title(record)
    )];
    if record.merged_by.is_some() {
        parts.push(format!("merged by {merged_by}"));
    }
    if record.proposal.is_some() {
        let approvers = [models(record), people(record)].concat();
        parts.push(format!("approved by {}", list_or(&approvers, "nobody")));
    }
    if !record.checks.is_empty() {
        parts.push(checks);
    }
    parts.push(result(record));
    parts.extend(record.request.as_ref().and_then(|it| it.url.clone()));
    let mut text = Text::of(Role::Id, commit(record)).with(Role::Plain, parts.join("; "));
    for line in exceptions(record) {
        text = text.with(Role::Bad, format!("\n{indent}{line}"));
    }
    for line in gap_details(record) {
        text.push_str(&format!("\n{indent}{line}"));
    }
    text
}

/// Returns the file and the line of a defect, and says where that line is now.
pub fn defect_place(defect: &KnownDefect) -> String {
    let file = quote::path(&defect.finding.file);
    match (defect.finding.line, defect.now) {
        (None, _) => file.to_string(),
        (Some(then), LineNow::Present { line }) if then != line as u64 => {
            format!("{file}:{then} (now line {line})")
        }
        (Some(then), LineNow::Changed) => format!("{file}:{then} (changed since)"),
        (Some(then), _) => format!("{file}:{then}"),
    }
}

/// Says who let a defect in, and why.
pub fn defect_standing(defect: &KnownDefect) -> String {
    let mut text = match defect.accepted_by.as_slice() {
        [] => format!("nobody has answered the objection of {}", defect.member),
        people => accepted_over(&with_and(people), &defect.member),
    };
    if defect.is_from_earlier_version {
        text.push_str(" to an earlier version");
    }
    with_reason(&text, &defect.reason)
}

/// Describes a defect in two parts, with `separator` between them.
pub fn defect(defect: &KnownDefect, separator: &str) -> String {
    format!(
        "{}: {}{separator}finding {} of change {}: {}",
        defect_place(defect),
        quote::line(&defect.finding.what),
        defect.id,
        defect.change_id.short(),
        defect_standing(defect)
    )
}

/// Says which machines the charter has, and how many panels signed.
pub fn signers(table: &MergeTable) -> Vec<String> {
    let mut lines = Vec::from_iter(table.machines.as_ref().map(machines::for_auditors));
    lines.extend(panels(&table.panels));
    lines
}

/// Says how many panels signed, and what follows from that. Empty if no voter has reviewed.
fn panels(counts: &PanelCounts) -> Vec<String> {
    let mut lines = match counts.most {
        0 => Vec::new(),
        1 => vec!["The reviews name one panel as their signer.".to_owned()],
        most => vec![format!(
            "The reviews of a decision name up to {most} panels as their signers."
        )],
    };
    for (count, text) in [
        (
            counts.all_keys,
            "one machine holds all voters' keys, and could forge any approval",
        ),
        (
            counts.quorum_of_keys,
            "one machine holds the keys of a quorum, and could decide alone",
        ),
        (
            counts.unknown,
            "no review names a panel, so this report cannot tell how many machines signed",
        ),
    ] {
        if count > 0 {
            let all = counted(counts.decisions, "reviewed decision");
            lines.push(format!("For {count} of {all}, {text}."));
        }
    }
    lines
}
