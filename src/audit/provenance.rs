//! What the evidence of a review says about the program that made it (`ledger-spec/steps.md`,
//! "Panels").

use std::collections::BTreeSet;

use crate::charter::MemberName;
use crate::ledger::{Review, Verdict, limits};

/// How the lines of evidence begin.
pub(crate) const PROGRAM: &str = "program: ";
pub(crate) const MODEL: &str = "model: ";
pub(crate) const NOT_READ: &str = "not read: ";
pub(crate) const NOT_READ_BY: &str = "not read by: ";
pub(crate) const STAND_IN: &str = "stand-in for: ";
pub(crate) const MAINTAINER: &str = "maintainer: ";
pub(crate) const PROMPT: &str = "prompt: ";
pub(crate) const ANSWER: &str = "answer: ";
const PANEL: &str = "panel: ";

/// The program that made a review. Its signer claims this, and nothing checks it.
pub(crate) struct Provenance {
    /// The name and the version of the program.
    pub program: String,
    /// The model. `None` if neither the program nor its settings name one.
    pub model: Option<String>,
    /// The files whose lines the program did not get, each with the reason.
    pub not_read: Vec<String>,
    /// The other reviewers of its panel that gave no result, each with the cause.
    pub not_read_by: Vec<String>,
    /// The reviewer in whose place the program has read.
    pub stands_in_for: Option<String>,
}

impl Provenance {
    /// Reads the evidence of a review. Returns `None` if it names no program.
    pub fn of(evidence: &[String]) -> Option<Self> {
        Some(Self {
            program: values(evidence, PROGRAM).next()?,
            model: values(evidence, MODEL).next(),
            not_read: values(evidence, NOT_READ).collect(),
            not_read_by: values(evidence, NOT_READ_BY).collect(),
            stands_in_for: values(evidence, STAND_IN).next(),
        })
    }
}

/// Returns whether a review is an approval that only reports the act of a maintainer.
pub(crate) fn is_for_maintainer(review: &Review) -> bool {
    review.verdict == Verdict::Approve
        && review.evidence.iter().any(|it| it.starts_with(MAINTAINER))
}

/// Names a panel by the members whose keys it holds (`ledger-spec/records.md`, section 2). If that
/// does not fit, the evidence names no panel, because a part of the list would understate it.
pub(crate) fn name_panel<'a>(
    evidence: &mut Vec<String>,
    members: impl Iterator<Item = &'a MemberName>,
) {
    let names = Vec::from_iter(members.map(MemberName::as_str));
    let item = format!("{PANEL}{}", names.join(" "));
    evidence.retain(|it| !it.starts_with(PANEL));
    if evidence.len() < limits::EVIDENCE && item.len() <= limits::EVIDENCE_BYTES {
        evidence.push(item);
    }
}

/// Returns the members of the panel that has signed a review. `None` if the evidence names none.
pub(crate) fn panel_of(evidence: &[String]) -> Option<BTreeSet<&str>> {
    let names = evidence.iter().find_map(|it| it.strip_prefix(PANEL))?;
    Some(names.split(' ').collect())
}

fn values(evidence: &[String], label: &str) -> impl Iterator<Item = String> {
    let lines = evidence.iter();
    lines.filter_map(move |line| Some(line.strip_prefix(label)?.to_owned()))
}
