//! Known defects, for people.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::with_and;
use git_quorum_team::changes::messages::relayed::accepted_over;
use git_quorum_team::evidence::records::defects::{KnownDefect, LineNow, by_line};

use super::claims;

/// Describes each defect with the texts of all its reviewers, and then says who let them in.
pub(crate) fn lines(defects: &[KnownDefect]) -> Vec<String> {
    let mut lines = Vec::new();
    for of_change in defects.chunk_by(|a, b| a.change_id == b.change_id) {
        for findings in by_line(of_change) {
            for (index, (first, same)) in grouped(findings, |it| &it.finding.what).enumerate() {
                let what = &first.finding.what;
                let members = reviewers(&same);
                lines.push(match index {
                    0 => format!(
                        "Known defect at {}, found by {members}: {what}",
                        place(first)
                    ),
                    _ => format!("At the same line, {members} found: {what}"),
                });
            }
        }
        let standings = grouped(of_change, |it| {
            (
                claims::people(&it.people),
                &it.reason,
                it.is_from_earlier_version,
                it.is_late,
            )
        });
        lines.extend(standings.map(|(first, same)| standing_of(first, &same)));
    }
    lines
}

/// Returns the first finding with each key, and all that have this key.
fn grouped<'a, K: Ord>(
    findings: impl IntoIterator<Item = &'a KnownDefect>,
    key: impl Fn(&'a KnownDefect) -> K,
) -> impl Iterator<Item = (&'a KnownDefect, Vec<&'a KnownDefect>)> {
    let mut groups = BTreeMap::new();
    for finding in findings {
        let (_, same) = groups.entry(key(finding)).or_insert((finding, Vec::new()));
        same.push(finding);
    }
    groups.into_values()
}

fn reviewers(findings: &[&KnownDefect]) -> String {
    with_and(BTreeSet::from_iter(findings.iter().map(|it| &it.member)))
}

/// Returns the file and the line of a defect, and says where that line is now.
pub(crate) fn place(defect: &KnownDefect) -> String {
    let file = quote::path(&defect.finding.file);
    match (defect.finding.line, defect.now) {
        (None, _) => file,
        (Some(then), LineNow::Present { line }) if then != line as u64 => {
            format!("{file}:{then} (now line {line})")
        }
        (Some(then), LineNow::Changed) => format!("{file}:{then} (changed since)"),
        (Some(then), _) => format!("{file}:{then}"),
    }
}

/// Says who let a defect in, and why.
pub(crate) fn standing(defect: &KnownDefect) -> String {
    standing_of(defect, &[defect])
}

fn standing_of(defect: &KnownDefect, same: &[&KnownDefect]) -> String {
    let objectors = reviewers(same);
    let mut text = match defect.accepted_by.as_slice() {
        [] if defect.is_late => format!("no deciding vote knew the objection of {objectors}"),
        [] => format!("nobody has answered the objection of {objectors}"),
        _ => accepted_over(
            &claims::joined(same.iter().flat_map(|it| &it.people)),
            objectors,
        ),
    };
    if defect.is_from_earlier_version {
        text.push_str(" to an earlier version");
    }
    with_reason(&text, &defect.reason)
}

/// Ends a sentence, and adds the reason that somebody gave.
pub(crate) fn with_reason(text: &str, reason: &str) -> String {
    let text = text.trim_end_matches('.');
    quote::line(&match reason {
        "" => format!("{text}."),
        _ => format!("{text}. Reason given: {}", Untrusted(reason).quoted()),
    })
}
