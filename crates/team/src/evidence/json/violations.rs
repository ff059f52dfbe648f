//! The list of violations, which follows from the findings that fail.

use git_quorum_audit::Location;
use git_quorum_audit::doubts::DoubtKind;
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use schemars::JsonSchema;
use serde::Serialize;

use crate::evidence::examination::Examination;
use crate::evidence::findings::model::{AuditFinding, Basis};
use crate::evidence::incidents::Outcome;
use crate::evidence::unexplained::MoveContent;
use crate::evidence::violation::{Failure, ViolationKind};
use crate::evidence::wording::findings::summary;
use crate::evidence::wording::violations::{branch_problem, unbacked};

/// One reason why a repository does not hold what was decided.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ViolationView {
    /// What kind of violation it is.
    pub kind: ViolationKind,
    /// The ref whose value is not backed.
    #[serde(rename = "ref", skip_serializing_if = "Option::is_none")]
    pub name: Option<RefName>,
    /// Where the value was found.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// The value. Absent if the ref is absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<Oid>,
    /// The decisions that it is about.
    pub decisions: Vec<EntryId>,
    /// The violation in a sentence.
    pub text: String,
    /// How a value that no decision backs differs from the one decided last, or the files in which a
    /// decision differs from what was approved.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content: Option<MoveContent>,
}

/// The list has a value once for each place, and all gaps of a forge branch in one item.
pub(crate) fn violations(found: &Examination) -> Vec<ViolationView> {
    let mut all = Vec::from_iter(
        found
            .failures()
            .flat_map(|(it, failure)| views_of(it, failure)),
    );
    for branch in &found.branches {
        for problem in branch.problems() {
            let text = branch_problem(branch.name.as_str(), &branch.place, &problem);
            all.push(view(
                branch.failure(&problem),
                Some(&branch.name),
                Some(&branch.place),
                text,
            ));
        }
    }
    all
}

/// Returns nothing for a finding about a forge branch.
fn views_of(finding: &AuditFinding, failure: Failure) -> Vec<ViolationView> {
    let at = |place, text| view(failure, finding.name.as_ref(), place, text);
    match &finding.basis {
        Basis::Violation(violation) => vec![ViolationView {
            decisions: violation.decisions(),
            ..at(violation.place().map(|(_, place)| place), summary(finding))
        }],
        Basis::Doubt(facts) => vec![ViolationView {
            decisions: vec![facts.doubt.decision],
            content: (facts.doubt.kind() == DoubtKind::Mismatch).then(|| facts.differing.clone()),
            ..at(None, summary(finding))
        }],
        Basis::InsideDecision {
            place, decision, ..
        } => vec![ViolationView {
            decisions: vec![*decision],
            ..at(Some(place), summary(finding))
        }],
        Basis::Incident(key, incident, content) => {
            let mut views = match &incident.outcome {
                Outcome::Unbacked(places) => places
                    .iter()
                    .map(|it| at(Some(it), unbacked(&key.name, it, failure.value)))
                    .collect(),
                _ => vec![at(None, summary(finding) + ".")],
            };
            for view in &mut views {
                view.content = Some(content.clone());
            }
            views
        }
        _ => Vec::new(),
    }
}

fn view(
    failure: Failure,
    name: Option<&RefName>,
    place: Option<&Location>,
    text: String,
) -> ViolationView {
    ViolationView {
        kind: failure.kind,
        name: name.cloned(),
        place: place.map(Location::to_string),
        value: failure.value,
        decisions: Vec::new(),
        text,
        content: None,
    }
}
