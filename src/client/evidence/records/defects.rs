//! The blocking findings that came in with a change (`ledger-spec/records.md`, section 3).

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use super::moved_line::follow;
use crate::charter::MemberName;
use crate::client::Result;
use crate::client::changes::finding_state::{
    FindingState, TrackedFinding, apply_overrulings, findings_of, findings_without_maintainers,
};
use crate::client::changes::findings::{Finding, latest_reviews};
use crate::client::changes::forge::relayed::{Relayed, reason_in};
use crate::client::changes::notice_format::OverrulingReason;
use crate::client::changes::request_versions::rejections_of_version;
use crate::client::changes::successor::replaced_changes;
use crate::client::evidence::decision_record::Dossier;
use crate::client::session::Session;
use crate::client::session::witnesses::Witnesses;
use crate::consensus::Tally;
use crate::id::{EntryId, Oid};
use crate::repo::{FileLines, ObjectKind, Objects};

/// A blocking finding that nobody has fixed, retracted or dismissed before its change came in.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct KnownDefect {
    /// The id of the finding.
    pub id: String,
    /// The reviewer that objects.
    pub member: MemberName,
    #[serde(flatten)]
    pub finding: Finding,
    /// The change id of the proposal that has the finding.
    pub change_id: EntryId,
    /// Whether the change was revised afterwards, without another review by that member.
    pub is_from_earlier_version: bool,
    /// The maintainers, or the members that overrode or overruled. Empty if nobody accepted it.
    pub accepted_by: Vec<String>,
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
pub(crate) enum LineNow {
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
    pub fn line_in(&self, objects: &Objects, commit: Oid, path: &str) -> Result<LineNow> {
        let Some(Ok(number)) = self.finding.line.map(usize::try_from) else {
            return Ok(LineNow::Unknown);
        };
        let old = self.reviewed_text(objects)?;
        if number > old.split_inclusive(|it| *it == b'\n').count() || !objects.contains(commit)? {
            return Ok(LineNow::Unknown);
        }
        Ok(
            match follow(&old, number, &text_of(objects, commit, path)?) {
                Some(line) => LineNow::Present { line },
                None => LineNow::Changed,
            },
        )
    }

    fn reviewed_text(&self, objects: &Objects) -> Result<Vec<u8>> {
        for commit in &self.commits {
            if objects.contains(*commit)? {
                return text_of(objects, *commit, &self.finding.file);
            }
        }
        Ok(Vec::new())
    }
}

/// Returns no bytes unless the commit has a text file at this path.
fn text_of(objects: &Objects, commit: Oid, path: &str) -> Result<Vec<u8>> {
    match (
        objects.file_lines(commit, path)?,
        objects.entry_at(commit, path.as_bytes())?,
    ) {
        (FileLines::Lines(_), Some(file)) => Ok(objects.expect(file.oid, ObjectKind::Blob)?),
        _ => Ok(Vec::new()),
    }
}

/// Returns whether a change, or one that it replaces, has a blocking finding in a wanted file. That
/// is much cheaper than its record.
pub(crate) fn may_have_defects(
    tally: &Tally,
    id: EntryId,
    is_wanted: impl Fn(&str) -> bool,
) -> bool {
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
pub(crate) fn blocking_findings(
    session: &Session,
    dossier: &Dossier,
) -> Result<Vec<TrackedFinding>> {
    let tally = &session.loaded.tally;
    let (_, charter) = session.charter()?;
    let first = tally.first_version(dossier.proposal);
    let mut changes = vec![first];
    if dossier.decision.is_none() || !dossier.overrides.is_empty() {
        changes.extend(replaced_changes(tally, first));
    }
    let mut heard = BTreeSet::new();
    let mut all = Vec::new();
    for change in changes {
        let mut found = findings_of(tally, charter, change);
        found.retain(|it| it.finding.blocking && !heard.contains(&it.member));
        heard.extend(tally.opinions(change).into_iter().map(|it| it.member));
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
    Ok(all)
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
pub(crate) fn known_defects(
    tally: &Tally,
    dossier: &Dossier,
    findings: &[TrackedFinding],
) -> Vec<KnownDefect> {
    let merged = tally.ref_change(tally.first_version(dossier.proposal));
    let mut defects = Vec::new();
    for tracked in findings {
        if !matches!(tracked.state, FindingState::Open | FindingState::Accepted) {
            continue;
        }
        let reviewed = tally.ref_change(tracked.change);
        let (accepted_by, reason) = match tracked.overruling_on(tally, dossier.proposal) {
            Some(OverrulingReason { ruling, reason }) => (ruling.maintainers, reason),
            None => acceptance(tally, dossier, &tracked.member).unwrap_or_default(),
        };
        defects.push(KnownDefect {
            id: tracked.id.clone(),
            member: tracked.member.clone(),
            finding: tracked.finding.clone(),
            change_id: tracked.change,
            is_from_earlier_version: reviewed.map(|it| it.change) != merged.map(|it| it.change),
            accepted_by,
            reason,
            now: LineNow::Unknown,
            commits: Vec::from_iter(reviewed.and_then(|it| it.to)),
        });
    }
    defects
}

/// Returns who let a change in over a member's objection, and why. `None` if nobody has.
pub(super) fn acceptance(
    tally: &Tally,
    dossier: &Dossier,
    objector: &MemberName,
) -> Option<(Vec<String>, String)> {
    let last = dossier
        .reviews
        .iter()
        .rfind(|it| it.member.name == *objector);
    if let Some(review) = last
        && let Some(relayed) = review.relayed()
    {
        return Some((
            maintainers_in(tally, dossier, &relayed),
            reason_in(&review.text).to_owned(),
        ));
    }
    let mut amendments = Vec::from_iter(&dossier.overrides);
    amendments.extend(
        dossier
            .overrulings
            .iter()
            .filter(|it| it.over.contains(objector)),
    );
    // Nobody has accepted a finding that was reported only after the override.
    amendments.retain(|it| !last.is_some_and(|review| follows(tally, review.entry, it.entry)));
    let members = BTreeSet::from_iter(amendments.iter().map(|it| it.member.to_string()));
    Some((Vec::from_iter(members), amendments.first()?.reason.clone()))
}

/// Returns the maintainers that an objector names. No other machine confirms these names.
pub(super) fn maintainers_in(tally: &Tally, dossier: &Dossier, relayed: &Relayed) -> Vec<String> {
    let witnesses = Witnesses::for_proposal(tally, dossier.proposal);
    relayed
        .maintainers
        .iter()
        .map(|it| witnesses.attribute(it, &[&relayed.member]))
        .collect()
}

fn follows(tally: &Tally, later: EntryId, earlier: EntryId) -> bool {
    let dag = tally.dag();
    let indices = dag.find(earlier).zip(dag.find(later));
    indices.is_some_and(|(earlier, later)| dag.reaches(earlier, later))
}
