//! The blocking findings that came in with a change (`ledger-spec/records.md`, section 3).

use std::collections::{BTreeSet, HashMap};

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::store::charter_in_force;
use schemars::JsonSchema;
use serde::Serialize;

use super::commits::Commits;
use super::moved_line::follow;
use super::testimony::Testimony;
use crate::Result;
use crate::approver::is_model;
use crate::changes::discussion::finding_state::{
    FindingState, TrackedFinding, apply_overrulings, findings_of, findings_without_maintainers,
    held_approvals,
};
use crate::changes::discussion::findings::{Finding, latest_reviews};
use crate::changes::messages::notice_format::OverrulingReason;
use crate::changes::messages::relayed::reason_in;
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::versions::request_versions::{
    equal_proposals, rejections_of_version, reviews_of_version,
};
use crate::session::witnesses::Claim;

/// A blocking finding that nobody has fixed, retracted or dismissed before its change came in.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct KnownDefect {
    /// The id of the finding.
    pub id: String,
    /// The reviewer that objects.
    pub member: MemberName,
    /// What the reviewer says. No other member vouches for it.
    #[serde(flatten)]
    pub finding: Finding,
    /// The change id of the proposal that has the finding.
    pub change_id: EntryId,
    /// Whether the change was revised afterwards, without another review by that member.
    pub is_from_earlier_version: bool,
    /// Whether no deciding vote knew it. Absent if one did.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_late: bool,
    /// The maintainers, or the members that overrode or overruled. Empty if nobody accepted it.
    pub accepted_by: Vec<String>,
    /// The same, with their sources apart.
    #[serde(skip)]
    pub people: Vec<Claim>,
    /// The reason that they gave.
    pub reason: String,
    /// What has become of its line on the branch.
    pub now: LineNow,
    /// The reviewed commit, and then the merged one, which stands in if this clone lacks the first.
    #[serde(skip)]
    pub(super) commits: Vec<Oid>,
}

/// What has become of a finding's line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(tag = "state", rename_all = "kebab-case")]
#[non_exhaustive]
pub enum LineNow {
    /// The file still has it.
    Present {
        /// Its number now.
        line: usize,
    },
    /// The file no longer has it. That does not prove a fix.
    Changed,
    /// The finding names no line that this clone can read.
    Unknown,
}

impl KnownDefect {
    /// Looks for the finding's line in a file of a commit.
    pub(crate) fn line_in(
        &self,
        commits: &dyn Commits,
        commit: Oid,
        path: &str,
    ) -> Result<LineNow> {
        let Some(Ok(number)) = self.finding.line.map(usize::try_from) else {
            return Ok(LineNow::Unknown);
        };
        let old = self.reviewed_text(commits)?;
        if number > old.split_inclusive(|it| *it == b'\n').count() {
            return Ok(LineNow::Unknown);
        }
        let Some(new) = commits.text(commit, path)? else {
            return Ok(LineNow::Unknown);
        };
        Ok(match follow(&old, number, &new) {
            Some(line) => LineNow::Present { line },
            None => LineNow::Changed,
        })
    }

    fn reviewed_text(&self, commits: &dyn Commits) -> Result<Vec<u8>> {
        for commit in &self.commits {
            if let Some(text) = commits.text(*commit, &self.finding.file)? {
                return Ok(text);
            }
        }
        Ok(Vec::new())
    }
}

/// Groups the findings at one line of one version. Those without a line must have the same text.
pub fn by_line(findings: &[KnownDefect]) -> Vec<Vec<&KnownDefect>> {
    let mut indices = HashMap::new();
    let mut defects: Vec<Vec<&KnownDefect>> = Vec::new();
    for known in findings {
        let Finding {
            file, line, what, ..
        } = &known.finding;
        let key = (known.change_id, file, line.ok_or(what));
        let index = *indices.entry(key).or_insert(defects.len());
        match defects.get_mut(index) {
            Some(defect) => defect.push(known),
            None => defects.push(vec![known]),
        }
    }
    defects
}

/// Returns whether a change, or one that it replaces, has a blocking finding in a wanted file. That
/// is much cheaper than its record.
pub fn may_have_defects(tally: &Tally, id: EntryId, is_wanted: impl Fn(&str) -> bool) -> bool {
    let overruled = OverrulingReason::believed_on(tally, id)
        .into_iter()
        .filter_map(|it| last_rejected_by(tally, id, &it.ruling.member));
    replaced_changes(tally, tally.first_version(id))
        .chain([id])
        .chain(overruled)
        .flat_map(|change| {
            // An approval for a maintainer does not repeat the findings that it accepts.
            let rejections = rejections_of_version(tally, change).into_iter();
            let latest = latest_reviews(tally, change).into_iter();
            latest
                .map(|(_, review)| review)
                .chain(rejections.map(|it| it.review))
        })
        .flat_map(|review| review.text.lines().filter_map(Finding::parse))
        .any(|finding| finding.blocking && is_wanted(&finding.file))
}

/// Returns the blocking findings of a change that came in, whatever has become of them.
pub(super) fn blocking_findings(testimony: &Testimony<'_>) -> Vec<TrackedFinding> {
    let Testimony { tally, facts, .. } = *testimony;
    let charter = charter_in_force(tally).unwrap_or(testimony.charter);
    let first = tally.first_version(facts.proposal);
    let mut changes = vec![first];
    if facts.decision.is_none() || !facts.overrides.is_empty() {
        changes.extend(replaced_changes(tally, first));
    }
    let mut heard = BTreeSet::new();
    let mut all = Vec::new();
    for change in changes {
        let mut found = findings_of(tally, charter, change);
        found.retain(|it| it.finding.blocking && !heard.contains(&it.member));
        for equal in equal_proposals(tally, change) {
            heard.extend(tally.opinions(equal).into_iter().map(|it| it.member));
            heard.extend(held_approvals(tally, equal).into_iter().cloned());
        }
        heard.extend(found.iter().map(|it| it.member.clone()));
        all.extend(found);
    }
    for OverrulingReason { ruling, .. } in OverrulingReason::believed_on(tally, first) {
        if !heard.contains(&ruling.member)
            && let Some(rejected) = last_rejected_by(tally, first, &ruling.member)
        {
            let mut found = findings_without_maintainers(tally, charter, rejected);
            found.retain(|it| it.finding.blocking && it.member == ruling.member);
            apply_overrulings(tally, first, &mut found);
            all.extend(found);
        }
    }
    all
}

/// Returns the proposal of the same request that a member has rejected last.
fn last_rejected_by(tally: &Tally, id: EntryId, member: &MemberName) -> Option<EntryId> {
    tally
        .proposals_of_same_request(id)
        .into_iter()
        .flat_map(|it| rejections_of_version(tally, it))
        .filter(|it| it.entry.member == *member)
        .max_by_key(|it| (it.entry.seq, it.entry.id))
        .map(|it| it.review.proposal)
}

/// Returns the known defects among the [`blocking_findings`] of a change, without locating them.
pub(super) fn known_defects(
    testimony: &Testimony<'_>,
    findings: &[TrackedFinding],
) -> Vec<KnownDefect> {
    let Testimony { tally, facts, .. } = *testimony;
    let merged = tally.ref_change(tally.first_version(facts.proposal));
    let mut defects = Vec::new();
    for tracked in findings {
        if !matches!(tracked.state, FindingState::Open | FindingState::Accepted) {
            continue;
        }
        let reviewed = tally.ref_change(tracked.change);
        let (people, reason) = match tracked.overruling_on(tally, facts.proposal) {
            Some(OverrulingReason { ruling, reason }) => (
                ruling.maintainers.iter().map(Claim::established).collect(),
                reason,
            ),
            None => acceptance(testimony, &tracked.member).unwrap_or_default(),
        };
        defects.push(KnownDefect {
            id: tracked.id.clone(),
            member: tracked.member.clone(),
            finding: tracked.finding.clone(),
            change_id: tracked.change,
            is_from_earlier_version: reviewed.map(|it| it.change) != merged.map(|it| it.change),
            is_late: is_late(testimony, tracked),
            accepted_by: Claim::texts(&people),
            people,
            reason,
            now: LineNow::Unknown,
            commits: Vec::from_iter(reviewed.and_then(|it| it.to)),
        });
    }
    defects
}

fn is_late(testimony: &Testimony<'_>, tracked: &TrackedFinding) -> bool {
    let mut reviews = reviews_of_version(testimony.tally, tracked.change);
    reviews.retain(|signed| {
        signed.entry.member == tracked.member
            && signed
                .review
                .text
                .lines()
                .filter_map(Finding::parse)
                .any(|it| it == tracked.finding)
    });
    !reviews.is_empty() && reviews.iter().all(|it| testimony.is_late(it.entry.id))
}

/// Returns who let a change in over a member's objection, and why. `None` if nobody has.
pub(super) fn acceptance(
    testimony: &Testimony<'_>,
    objector: &MemberName,
) -> Option<(Vec<Claim>, String)> {
    let Testimony { tally, facts, .. } = *testimony;
    let last = facts.reviews.iter().rfind(|it| it.member.name == *objector);
    if let Some(review) = last
        && let Some(relayed) = review.relayed()
    {
        return Some((
            testimony.maintainers_in(&relayed),
            reason_in(&review.text).to_owned(),
        ));
    }
    // A model cannot object, so an approval that knows its rejection needs no overruling.
    if let Some(rejection) = last
        && is_model(testimony.charter, objector)
    {
        let mut approvals = Vec::from_iter(testimony.timely_reviews());
        approvals.retain(|review| {
            review.verdict == Verdict::Approve
                && !is_model(testimony.charter, &review.member.name)
                && follows(tally, review.entry, rejection.entry)
        });
        let members = approvals
            .iter()
            .map(|review| Claim::established(&review.member.name));
        return Some((members.collect(), approvals.first()?.text.clone()));
    }
    let mut amendments = Vec::from_iter(&facts.overrides);
    // Too few overrulings leave an objection standing.
    let standing = tally.objections_under(testimony.charter_id, facts.proposal);
    if standing.iter().all(|it| it.member != *objector) {
        amendments.extend(
            facts
                .overrulings
                .iter()
                .filter(|it| it.over.contains(objector)),
        );
    }
    // Nobody has accepted a finding that was reported only after the override.
    amendments.retain(|it| !last.is_some_and(|review| follows(tally, review.entry, it.entry)));
    let members = BTreeSet::from_iter(amendments.iter().map(|it| Claim::established(&it.member)));
    Some((Vec::from_iter(members), amendments.first()?.reason.clone()))
}

fn follows(tally: &Tally, later: EntryId, earlier: EntryId) -> bool {
    let dag = tally.dag();
    let indices = dag.find(earlier).zip(dag.find(later));
    indices.is_some_and(|(earlier, later)| dag.reaches(earlier, later))
}
