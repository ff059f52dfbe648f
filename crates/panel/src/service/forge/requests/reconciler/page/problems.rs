//! Groups the blocking findings of a request into problems, across reviewers and versions.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_team::changes::discussion::finding_state::{
    FindingState, TrackedFinding, findings_of, findings_without_maintainers,
};
use git_quorum_team::changes::discussion::findings::Finding;

use super::layout::{is_one_problem, shares_line};
use crate::reviewer::finding_likeness::{is_same, repeats};
use crate::service::forge::requests::reconciler::input::Input;

/// How many proposals back the findings are followed.
const PROPOSALS: usize = 32;

/// When a finding continues one of an earlier version, the best evidence first.
const LIKENESSES: [fn(&Finding, &Finding) -> bool; 4] = [
    |new, old| new == old,
    is_same,
    |new, old| new.file == old.file && repeats(new, old),
    shares_line,
];

/// The blocking findings at one line, with their forms in earlier versions.
pub(super) struct Problem {
    /// The first of them that has the problem's fate, in the last version that has the problem. The
    /// page leads with it, so a settled finding never hides an open one.
    pub first: TrackedFinding,
    others: Vec<TrackedFinding>,
    /// The ids of its findings in all versions.
    pub ids: BTreeSet<String>,
    pub fate: Fate,
}

/// What has become of a problem. Of its findings' fates, the earliest variant counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fate {
    Open,
    /// It is about an earlier version, and its reviewer has not judged a later one.
    Unchecked,
    /// A maintainer or an owner lets the change in with it.
    Accepted,
    Dismissed,
    Retracted,
    /// Its reviewer has judged a later version without a word about it.
    NotRepeated,
    Fixed,
}

impl Fate {
    pub(crate) fn label(self) -> &'static str {
        match self {
            Self::Open => "Blocking finding",
            Self::Unchecked => "Not checked again yet",
            Self::Accepted => "Accepted as a known defect",
            Self::Dismissed => "Dismissed",
            Self::Retracted => "Retracted",
            Self::NotRepeated => "No longer reported",
            Self::Fixed => "Fixed",
        }
    }
}

impl Problem {
    pub(crate) fn findings(&self) -> Vec<&TrackedFinding> {
        std::iter::once(&self.first).chain(&self.others).collect()
    }

    fn is_like(&self, old: &Self, likeness: fn(&Finding, &Finding) -> bool) -> bool {
        let earlier = old.findings();
        self.findings()
            .iter()
            .any(|new| earlier.iter().any(|it| likeness(&new.finding, &it.finding)))
    }
}

/// Returns the problems in these proposals, those of the last one first. `proposals` has the oldest
/// first, and `present` is the one for the request's head.
pub(super) fn of_request(
    input: &Input<'_>,
    proposals: &[EntryId],
    present: Option<EntryId>,
) -> Vec<Problem> {
    let tally = input.tally;
    let mut problems = Vec::new();
    let mut rest = proposals.rchunks(PROPOSALS).next().unwrap_or_default();
    while let [id, later @ ..] = rest {
        let newer = if Some(*id) == present {
            // An override, or a quorum that can do without the objector, leaves a known defect.
            let of_open = if tally.is_reviewed(*id) {
                Fate::Accepted
            } else {
                Fate::Open
            };
            by_line(findings_of(tally, input.charter, *id), |_| of_open)
        } else {
            let reviews = later.iter().flat_map(|it| tally.opinions(*it));
            let later_judges = BTreeSet::from_iter(reviews.map(|it| it.member));
            by_line(
                findings_without_maintainers(tally, input.charter, *id),
                |member| {
                    if later_judges.contains(member) {
                        Fate::NotRepeated
                    } else {
                        Fate::Unchecked
                    }
                },
            )
        };
        problems = continued(problems, newer);
        rest = later;
    }
    problems
}

/// Groups the findings of one version. `of_open` gives the fate of a member's open findings.
fn by_line(findings: Vec<TrackedFinding>, of_open: impl Fn(&MemberName) -> Fate) -> Vec<Problem> {
    let mut problems: Vec<Problem> = Vec::new();
    for tracked in findings.into_iter().filter(|it| it.finding.blocking) {
        let fate = match tracked.state {
            FindingState::Open => of_open(&tracked.member),
            FindingState::Accepted => Fate::Accepted,
            FindingState::Dismissed => Fate::Dismissed,
            FindingState::Retracted => Fate::Retracted,
            FindingState::Fixed => Fate::Fixed,
        };
        let same_place = problems
            .iter_mut()
            .find(|it| is_one_problem(&it.first.finding, &tracked.finding));
        match same_place {
            Some(problem) => {
                problem.ids.insert(tracked.id.clone());
                if fate < problem.fate {
                    problem.fate = fate;
                    let settled = std::mem::replace(&mut problem.first, tracked);
                    problem.others.push(settled);
                } else {
                    problem.others.push(tracked);
                }
            }
            None => problems.push(Problem {
                ids: BTreeSet::from([tracked.id.clone()]),
                first: tracked,
                others: Vec::new(),
                fate,
            }),
        }
    }
    problems
}

/// Lets each problem of a newer version take the place of at most one older problem.
fn continued(mut older: Vec<Problem>, mut newer: Vec<Problem>) -> Vec<Problem> {
    let mut unmatched = Vec::from_iter(&mut newer);
    for likeness in LIKENESSES {
        for new in std::mem::take(&mut unmatched) {
            match older.iter().position(|old| new.is_like(old, likeness)) {
                Some(index) => new.ids.extend(older.remove(index).ids),
                None => unmatched.push(new),
            }
        }
    }
    newer.append(&mut older);
    newer
}
