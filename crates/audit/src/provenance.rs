//! What the evidence of a review says about the program that made it (`ledger-spec/steps.md`,
//! "Panels").

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::ledger::{Review, Verdict, limits};

use super::evidence_line::{EvidenceKind, EvidenceLine};

/// How a line of evidence begins that names the earlier rejections which its member was shown
/// (`ledger-spec/rejections.md`). A tool adds it, so it shows no work of the member.
pub const REJECTIONS_SHOWN: &str = "rejections shown:";

/// The program that made a review. Its signer claims this, and nothing checks it.
pub struct Provenance {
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
        let mut program = None;
        let mut model = None;
        let mut stands_in_for = None;
        let mut not_read = Vec::new();
        let mut not_read_by = Vec::new();
        for line in EvidenceLine::all_in(evidence) {
            match line {
                EvidenceLine::Program(name) => program = program.or(Some(name)),
                EvidenceLine::Model(name) => model = model.or(Some(name)),
                EvidenceLine::StandIn(name) => stands_in_for = stands_in_for.or(Some(name)),
                EvidenceLine::NotRead(file) => not_read.push(file.to_string()),
                EvidenceLine::NotReadBy(reviewer) => not_read_by.push(reviewer.to_string()),
                _ => {}
            }
        }
        Some(Self {
            program: program?.to_owned(),
            model: model.map(str::to_owned),
            not_read,
            not_read_by,
            stands_in_for: stands_in_for.map(str::to_owned),
        })
    }
}

/// Returns whether a review is an approval that only reports the act of a maintainer.
pub fn is_for_maintainer(review: &Review) -> bool {
    review.verdict == Verdict::Approve && EvidenceKind::Maintainer.occurs_in(&review.evidence)
}

/// Names a panel by the members whose keys it holds (`ledger-spec/records.md`, section 2). If that
/// does not fit, the evidence names no panel, because a part of the list would understate it.
pub fn name_panel<'a>(evidence: &mut Vec<String>, members: impl Iterator<Item = &'a MemberName>) {
    let names = Vec::from_iter(members.map(MemberName::as_str));
    let item = EvidenceLine::Panel(names).text();
    evidence.retain(|it| EvidenceKind::of(it) != Some(EvidenceKind::Panel));
    if evidence.len() < limits::EVIDENCE && item.len() <= limits::EVIDENCE_BYTES {
        evidence.push(item);
    }
}

/// Returns the members of the panel that has signed a review. `None` if the evidence names none.
pub fn panel_of(evidence: &[String]) -> Option<BTreeSet<&str>> {
    EvidenceLine::all_in(evidence).find_map(|line| match line {
        EvidenceLine::Panel(names) => Some(BTreeSet::from_iter(names)),
        _ => None,
    })
}
