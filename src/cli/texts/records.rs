//! The record of a change, in the words that `why`, `verify` and `audit` share. The results contain
//! untrusted text, which the caller quotes.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::once;

use git_quorum_audit::account::Fate;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{TRUSTED_PATHS, counted, with_and, with_commas};
use git_quorum_team::evidence::records::{
    ApprovalBasis, ChangeException, ChangeRecord, CheckRecord, ExceptionKind, Finding, KnownDefect,
    ModelApproval, PersonApproval, Weight,
};
use git_quorum_team::evidence::wording::phrases::earlier_verdict;

use super::defects::with_reason;
use super::{claims, merges};

pub(crate) const NOT_RECORDED: &str = "not recorded";

const VOUCHED_BY_AUTHOR: &str = "only the author vouched for this key";

const GIT_AUTHOR: &str = "also a Git author";

/// Names the authors, with the branch, the program and the co-authors that the proposer claims.
pub(crate) fn author(record: &ChangeRecord) -> String {
    let mut claims = Vec::from_iter(
        record
            .branch
            .iter()
            .map(|name| format!("branch {}", enclosed(name))),
    );
    claims.extend(
        record
            .program
            .iter()
            .map(|name| format!("written with {}", enclosed(name))),
    );
    if !record.co_authors.is_empty() {
        claims.push(format!(
            "co-authored by {}",
            with_and(record.co_authors.iter().map(|it| enclosed(it)))
        ));
    }
    if claims.is_empty() {
        return members_that_wrote(record, record.author.clone());
    }
    members_that_wrote(record, format!("{} ({})", record.author, claims.join(", ")))
}

/// Names the authors without their claims.
pub(crate) fn authors(record: &ChangeRecord) -> String {
    members_that_wrote(record, record.author.clone())
}

fn members_that_wrote(record: &ChangeRecord, proposer: String) -> String {
    let further = record.further_authors.iter().map(ToString::to_string);
    with_and(once(proposer).chain(further))
}

/// Returns the names of the authors that a record's commits claim, other than those of its authors.
pub(crate) fn git_authors(record: &ChangeRecord) -> Vec<String> {
    let authors = record.git_authors.iter();
    let names = BTreeSet::from_iter(authors.filter_map(|it| other_author(record, it)));
    names.into_iter().collect()
}

/// Returns the name in the author line of a commit, unless it is that of one of a record's authors.
pub(crate) fn other_author(record: &ChangeRecord, author: &str) -> Option<String> {
    let name = name_in(author)?;
    let is_further_author = record.further_authors.iter().any(|it| it.as_str() == name);
    (name != record.author && author != record.author && !is_further_author).then_some(name)
}

/// Returns the name in the author line of a commit.
pub(crate) fn name_in(author: &str) -> Option<String> {
    author.split('<').next().map(enclosed)
}

/// Returns a member's words in a form that cannot end their parentheses, their item of a list or
/// their column. Otherwise the name of a model could pass for one more approver.
fn enclosed(text: &str) -> String {
    let safe = String::from_iter(quote::line(text).chars().map(|c| match c {
        '(' => '[',
        ')' => ']',
        ',' | ';' => ' ',
        _ if c.is_ascii() || c.is_alphanumeric() => c,
        _ => ' ',
    }));
    Vec::from_iter(safe.split_whitespace()).join(" ")
}

/// Returns whether a change was decided under a charter that asked for no check of it.
pub(crate) fn needed_no_tests(record: &ChangeRecord) -> bool {
    record.decision.is_some() && record.checks.is_empty()
}

/// Names the models and the people who approved.
pub(crate) fn approvers(record: &ChangeRecord) -> Vec<String> {
    let models = record
        .approvers
        .models
        .iter()
        .map(|it| model(it) + late(it.is_late));
    let people = record.approvers.people.iter().map(|it| match it.basis {
        ApprovalBasis::Signed => it.name.clone() + late(it.is_late),
        _ => person(it) + late(it.is_late),
    });
    let mut names = Vec::from_iter(models.chain(people));
    // An override is a signed approval, so its owner is named already.
    let rulings = record
        .stand_ins()
        .into_iter()
        .filter(|it| it.kind != ExceptionKind::Override);
    let maintainers = claims::joined(rulings.flat_map(|it| &it.people));
    if !maintainers.is_empty() {
        names.push(format!("{maintainers} in place of reviewers"));
    }
    names
}

/// Names the people other than the author who approved. `None` if there are none.
pub(crate) fn other_people(record: &ChangeRecord) -> Option<String> {
    marked_people(record, true)
}

/// The same for a table, which marks no Git authors if the verdict has said that of all changes.
pub(crate) fn marked_people(record: &ChangeRecord, marks_git_authors: bool) -> Option<String> {
    let names = record.other_people.iter().map(|it| match it.basis {
        _ if it.is_vouched_by_author => format!("{} ({VOUCHED_BY_AUTHOR})", it.name),
        _ if it.is_git_author && marks_git_authors => format!("{} ({GIT_AUTHOR})", it.name),
        ApprovalBasis::Signed => it.name.clone(),
        basis => format!("{} ({})", it.name, basis.words()),
    });
    let text = with_commas(names);
    (!text.is_empty()).then_some(text)
}

/// Says who had to approve a change. `None` without a proposal.
pub(crate) fn required_approvers(record: &ChangeRecord) -> Option<String> {
    let quorum = record.quorum?;
    Some(match &record.approval_rule {
        _ if record.trusted => format!("none: {TRUSTED_PATHS}"),
        Some(rule) => rule.text.clone(),
        None => format!("{} of {}", quorum.needed, counted(quorum.voters, "voter")),
    })
}

fn late(is_late: bool) -> &'static str {
    if is_late { " (late)" } else { "" }
}

pub(crate) fn model(approval: &ModelApproval) -> String {
    match &approval.model {
        Some(model) => format!("{} ({})", approval.member, enclosed(model)),
        None => approval.member.to_string(),
    }
}

pub(crate) fn person(approval: &PersonApproval) -> String {
    let basis = approval.basis.words();
    format!("{} ({basis})", approval.name)
}

/// Says how each check ended, and which command it ran if the charter has another one now.
pub(crate) fn checks(record: &ChangeRecord) -> Vec<String> {
    let texts = record.checks.iter().map(|it| match &it.former_command {
        Some(command) if it.command_without_consent.is_none() => {
            let command = Untrusted(command).quoted();
            format!("{} (the command was then {command})", check(it))
        }
        _ => check(it),
    });
    texts.collect()
}

/// Says how a check ended.
pub(crate) fn check(check: &CheckRecord) -> String {
    let outcome = check.outcome.words();
    let mut words = format!("{} {outcome}", check.name);
    if check.failures > 0 {
        words += &format!(" after {}", counted(check.failures, "failure"));
    }
    if check.command_without_consent.is_some() {
        words += " (ONE PERSON chose the command)";
    }
    if let Some(names) = &check.ci {
        if names.statuses().next().is_some() {
            words += " (with a status that any writer could have posted)";
        }
        if let Some(jobs) = &check.skipped_runs {
            words += &format!(" (skipped: {jobs})");
        }
    }
    words
}

/// Says who rejected a change and why, unless the `shown` defects say that.
pub(crate) fn rejections(record: &ChangeRecord, shown: &[KnownDefect]) -> Vec<String> {
    let mut by_reason: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for rejection in &record.rejections {
        if own_defects(record, shown).all(|it| it.member != rejection.member) {
            for reason in reasons_in(&rejection.reason) {
                by_reason.entry(reason).or_default().push(format!(
                    "{}{}",
                    rejection.member,
                    late(rejection.is_late)
                ));
            }
        }
    }
    let mut lines = Vec::from_iter(by_reason.iter().map(|(reason, members)| {
        format!(
            "rejected by {}: {}",
            with_and(members),
            Untrusted(reason).last_field()
        )
    }));
    lines.sort();
    lines
}

fn own_defects<'a>(
    record: &'a ChangeRecord,
    shown: &'a [KnownDefect],
) -> impl Iterator<Item = &'a KnownDefect> {
    record
        .known_defects
        .iter()
        .filter(|own| shown.iter().any(|it| it.id == own.id))
}

/// Returns the blocking findings of a review, or else its whole text in one line.
fn reasons_in(review: &str) -> Vec<String> {
    let blocking = review
        .lines()
        .filter_map(Finding::parse)
        .filter(|it| it.blocking);
    let findings = Vec::from_iter(blocking.map(|it| match it.line {
        Some(line) => format!("{}:{line}: {}", it.file, it.what),
        None => format!("{}: {}", it.file, it.what),
    }));
    if !findings.is_empty() {
        findings
    } else if review.trim().is_empty() {
        vec!["no reason given".to_owned()]
    } else {
        vec![Vec::from_iter(review.split_whitespace()).join(" ")]
    }
}

/// Returns the exceptions that need attention and the rejections, unless the `shown` defects say
/// the same. Several machines can record one act, which gets one line. No line repeats the
/// `heading` above it.
pub(crate) fn irregularities(
    record: &ChangeRecord,
    shown: &[KnownDefect],
    heading: Option<&str>,
) -> Vec<String> {
    let mut acts: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for exception in &record.exceptions {
        let is_shown = exception.kind == ExceptionKind::Accepted
            && own_defects(record, shown)
                .any(|it| it.accepted_by == exception.responsible && it.reason == exception.reason);
        if exception.weight == Weight::Attention && !is_shown {
            let key = (
                exception.kind,
                &exception.reason,
                claims::people(&exception.people),
            );
            acts.entry(key).or_default().push(exception);
        }
    }
    let mut lines = Vec::from_iter(acts.values().filter_map(|it| act(record, it, heading)));
    if let Some(gap) = record.gap() {
        // Without a receipt, the walk cannot tell a merge from a push. The observation can.
        if gap.receipt.is_some() || record.request.is_none() {
            lines.push(format!("it {}", merges::cause(gap.cause, 1)));
        }
        lines.extend(merges::gap_effects(gap));
    }
    lines.extend(rejections(record, shown));
    lines
}

fn act(
    record: &ChangeRecord,
    exceptions: &[&ChangeException],
    heading: Option<&str>,
) -> Option<String> {
    let first = exceptions.first()?;
    let text = match first.kind {
        ExceptionKind::Gap => "no decision of a quorum let it in".to_owned(),
        // The rejections name the reviewers and their findings.
        ExceptionKind::Dismissed if exceptions.len() > 1 && !record.rejections.is_empty() => {
            format!("{} objections were dismissed", exceptions.len())
        }
        _ => Vec::from_iter(exceptions.iter().map(|it| it.text.trim_end_matches('.'))).join("; "),
    };
    let who = if first.responsible.is_empty() {
        responsibility(record, first)
    } else {
        let people = claims::joined(exceptions.iter().flat_map(|it| &it.people));
        format!("Responsible: {people}")
    };
    let line = format!("{} {who}", with_reason(&text, &first.reason));
    let label = first.kind.label();
    Some(if heading == Some(label) {
        line
    } else {
        format!("{label}: {line}")
    })
}

/// Spells out the rejections of other proposals that bear on a change. Of a version that the author
/// has replaced, or that its rejecter has approved since, it only names the members.
pub(crate) fn earlier_rejections(record: &ChangeRecord) -> Vec<String> {
    let (answered, others): (Vec<_>, Vec<_>) = record
        .earlier_verdicts
        .iter()
        .partition(|it| matches!(it.fate, Fate::Approved | Fate::Replaced));
    let mut lines = Vec::from_iter(others.into_iter().map(earlier_verdict));
    if !answered.is_empty() {
        let members = BTreeSet::from_iter(answered.iter().map(|it| &it.member));
        lines.push(format!("{} rejected an earlier version", with_and(members)));
    }
    lines
}

/// Returns what is worth knowing about a change, and blames nobody.
pub(crate) fn plain_facts(record: &ChangeRecord) -> Vec<String> {
    let facts = record
        .exceptions
        .iter()
        .filter(|it| it.weight == Weight::Fact);
    let mut lines = Vec::from_iter(facts.map(|it| format!("{}: {}", it.kind.label(), it.text)));
    lines.extend_from_slice(&record.edited_tests);
    for check in &record.checks {
        if let Some(command) = &check.command_without_consent {
            lines.push(format!(
                "{} ran the command {}, to which no second person has agreed",
                check.name,
                Untrusted(command).quoted()
            ));
        }
    }
    if !record.approvers.retracted.is_empty() {
        lines.push(format!(
            "approval retracted by {}",
            with_and(&record.approvers.retracted)
        ));
    }
    lines
}

/// Says who is responsible for an exception.
pub(crate) fn responsibility(record: &ChangeRecord, exception: &ChangeException) -> String {
    let who = if !exception.responsible.is_empty() {
        with_and(&exception.responsible)
    } else if exception.kind.follows_from_rules() || exception.weight == Weight::Outvoted {
        return "No member broke a rule or used a special right.".to_owned();
    } else if record.proposal.is_none() {
        format!("{}, if the commit names its true author", record.author)
    } else {
        NOT_RECORDED.to_owned()
    };
    format!("Responsible: {who}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_member_writes_stays_inside_its_parentheses() {
        assert_eq!(enclosed("org/model-4.5:7b"), "org/model-4.5:7b");
        assert_eq!(enclosed("m1), ciso (signed"), "m1] ciso [signed");
        assert_eq!(enclosed("m1）， ciso;   tests"), "m1 ciso tests");
    }

    #[test]
    fn the_reasons_of_a_rejection_are_its_blocking_findings_or_its_text() {
        let review = "checked: the callers\nblocking: a.py:2: It leaks.\nnote: a.py:3: A typo.";
        assert_eq!(reasons_in(review), ["a.py:2: It leaks."]);
        assert_eq!(
            reasons_in("It rounds\nbefore it sums."),
            ["It rounds before it sums."]
        );
        assert_eq!(reasons_in(" \n"), ["no reason given"]);
    }
}
