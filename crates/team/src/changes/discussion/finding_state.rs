//! The id and the state of a finding, which follow from lines in reviews and comments
//! (`ledger-spec/steps.md`, "Findings").

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::provenance::is_for_maintainer;
use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_repository::repo::ObjectKind;
use git_quorum_repository::store::charter_in_force;
use git_quorum_repository::wording::with_and;
use schemars::JsonSchema;
use serde::Serialize;

use super::comments::statements_of_owners;
use super::findings::{Finding, SignedFinding, findings_in};
use crate::Result;
use crate::approver::directs_reviewers;
use crate::changes::messages::notice_format::{Notice, OverrulingReason};
use crate::changes::messages::relayed::RelayedAct;
use crate::changes::versions::replacements::{replaced_changes, revisions};
use crate::changes::versions::request_versions::{
    SignedReview, equal_proposals, last_equal_proposal, reviews_of, standing_reviews,
};
use crate::session::Session;

/// How many judgements of a finding its author is shown.
const OPINIONS: usize = 10;

/// What has become of a finding. The later variant wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FindingState {
    /// Nobody has settled it.
    Open,
    /// Its reviewer says so, or approves a later version.
    Fixed,
    /// Its reviewer no longer holds it.
    Retracted,
    /// A maintainer lets the change in with this defect.
    Accepted,
    /// The owner does not want it reported, or a maintainer says that it is wrong or fixed.
    Dismissed,
}

/// What a line of a review or a comment says about a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mark {
    Fixed,
    Retracted,
    Upheld,
    Refuted,
    Dismiss,
    /// The finding's member has seen a maintainer's `accept` on the forge.
    Accepted,
    /// The same for a maintainer's `dismiss`.
    Dismissed,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedMark {
    pub member: MemberName,
    pub mark: Mark,
    /// Untrusted.
    pub why: String,
}

/// A finding with its id and its state. Its texts are untrusted.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct TrackedFinding {
    /// Eight hex digits.
    pub id: String,
    /// The reviewer.
    pub member: MemberName,
    #[serde(flatten)]
    pub finding: Finding,
    /// What has become of it.
    pub state: FindingState,
    /// The first version of the change that it is about.
    #[serde(skip)]
    pub change: EntryId,
    #[serde(skip)]
    pub marks: Vec<SignedMark>,
}

/// The text of a review or a comment.
struct Said<'a> {
    member: &'a MemberName,
    /// Its position in the member's lane.
    seq: u64,
    /// `None` for a comment, unless that holds an approval back.
    verdict: Option<Verdict>,
    text: &'a str,
}

impl Said<'_> {
    fn rejects(&self) -> bool {
        self.verdict == Some(Verdict::Reject)
    }
}

impl Mark {
    pub fn word(self) -> &'static str {
        match self {
            Self::Fixed => "fixed",
            Self::Retracted => "retracted",
            Self::Upheld => "upheld",
            Self::Refuted => "refuted",
            Self::Dismiss => "dismiss",
            Self::Accepted => "accepted",
            Self::Dismissed => "dismissed",
        }
    }

    /// Returns the state that the mark gives a finding, if it counts.
    fn state(self) -> FindingState {
        match self {
            Self::Fixed => FindingState::Fixed,
            Self::Retracted => FindingState::Retracted,
            Self::Accepted => FindingState::Accepted,
            Self::Dismiss | Self::Dismissed => FindingState::Dismissed,
            Self::Upheld | Self::Refuted => FindingState::Open,
        }
    }

    pub fn line(self, id: &str, why: &str) -> String {
        format!("{} {id}: {why}\n", self.word())
    }

    /// Returns the mark of a line, the finding's id and the reason. `None` for any other line.
    pub fn parse(line: &str) -> Option<(Self, &str, &str)> {
        use Mark::{Accepted, Dismiss, Dismissed, Fixed, Refuted, Retracted, Upheld};
        let (word, rest) = line.trim().split_once(' ')?;
        let mut all = [
            Fixed, Retracted, Upheld, Refuted, Dismiss, Accepted, Dismissed,
        ]
        .into_iter();
        let mark = all.find(|it| it.word().eq_ignore_ascii_case(word))?;
        let (id, why) = rest.split_once(':').unwrap_or((rest, ""));
        let is_id = id.len() == 8 && id.bytes().all(|it| it.is_ascii_hexdigit());
        is_id.then(|| (mark, id, why.trim()))
    }
}

impl std::fmt::Display for SignedMark {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.mark {
            Mark::Fixed => write!(f, "{} found it fixed", self.member)?,
            Mark::Dismiss => write!(f, "{} dismissed it", self.member)?,
            // Maintainers do these, and the reason names them.
            Mark::Accepted | Mark::Dismissed => {
                return write!(f, "{} {}", self.mark.word(), self.why);
            }
            mark => write!(f, "{} {} it", self.member, mark.word())?,
        }
        match self.why.as_str() {
            "" => Ok(()),
            why => write!(f, ": {why}"),
        }
    }
}

impl TrackedFinding {
    pub fn is_open_note(&self) -> bool {
        self.state == FindingState::Open && !self.finding.blocking
    }

    /// Returns the finding for its author: with the owner's dismissal, or the judgements of a hearing.
    pub(crate) fn with_opinions(mut self) -> Finding {
        if self.state == FindingState::Dismissed {
            self.finding.what.insert_str(0, "(dismissed by the owner) ");
        }
        self.marks.retain(|it| it.mark != Mark::Dismiss);
        for mark in self.marks.iter().take(OPINIONS) {
            self.finding.what += &format!(" ({mark})");
        }
        self.finding
    }

    /// Returns whether a commit still has the finding's line, with the one before and the one after.
    /// A line past the end of the file is one that the change has removed. It must still be gone.
    pub fn has_lines_in(&self, session: &Session, commit: Oid) -> Result<bool> {
        let (objects, path) = (session.loaded.objects(), self.finding.file.as_bytes());
        let change = session.loaded.tally.ref_change(self.change);
        let reviewed = match change.and_then(|it| it.to) {
            Some(to) if objects.contains(to)? => objects.entry_at(to, path)?,
            _ => return Ok(false),
        };
        let (old, new, line) = match (reviewed, objects.entry_at(commit, path)?, self.finding.line)
        {
            (old, new, _) if old == new => return Ok(true),
            (Some(old), Some(new), Some(line)) if old.is_regular() && new.is_regular() => (
                objects.expect(old.oid, ObjectKind::Blob)?,
                objects.expect(new.oid, ObjectKind::Blob)?,
                usize::try_from(line).unwrap_or(usize::MAX),
            ),
            _ => return Ok(false),
        };
        let is_removed = line > old.split_inclusive(|it| *it == b'\n').count();
        let [old, new] = [&old, &new].map(|text| Vec::from_iter(text.split(|it| *it == b'\n')));
        if is_removed
            && let Some(from) = change.and_then(|it| it.from)
            && objects.contains(from)?
            && let Some(file) = objects.entry_at(from, path)?.filter(|it| it.is_regular())
        {
            let base = objects.expect(file.oid, ObjectKind::Blob)?;
            let removed = base.split(|it| *it == b'\n').nth(line - 1);
            return Ok(removed.is_none_or(|it| count(&new, &[it]) <= count(&old, &[it])));
        }
        let around = old.get(line.saturating_sub(2)..old.len().min(line.saturating_add(1)));
        Ok(is_removed || around.is_some_and(|it| count(&new, it) >= count(&old, it)))
    }

    /// Returns the maintainers' command for which voters have overruled the finding on a proposal.
    pub(crate) fn overruling_on(&self, tally: &Tally, id: EntryId) -> Option<OverrulingReason> {
        let has_it = |text: &str| {
            text.lines()
                .filter_map(Finding::parse)
                .any(|it| it == self.finding)
        };
        equal_proposals(tally, self.change)
            .into_iter()
            .flat_map(|it| reviews_of(tally, it))
            .filter(|it| it.entry.member == self.member && has_it(&it.review.text))
            .find_map(|it| OverrulingReason::covering(tally, id, it.entry))
    }

    fn state_after(&self, own: &[Said<'_>], later: &[Said<'_>]) -> FindingState {
        let approves =
            |it: &Said<'_>| *it.member == self.member && it.verdict == Some(Verdict::Approve);
        let repeats = |it: &Said<'_>| it.text.contains(&self.finding.to_string());
        let last_verdict = own
            .iter()
            .filter(|it| approves(it) || (*it.member == self.member && it.rejects() && repeats(it)))
            .max_by_key(|it| it.seq);
        let mut state = FindingState::Open;
        if self.finding.blocking && last_verdict.is_some_and(approves) {
            state = FindingState::Retracted;
        } else if later.iter().any(|it| approves(it) && !repeats(it)) {
            state = FindingState::Fixed;
        }
        for signed in &self.marks {
            state = state.max(signed.mark.state());
        }
        state
    }
}

/// Returns the findings in all reviews of a change, the blocking ones first.
pub fn findings_of(tally: &Tally, charter: &Charter, id: EntryId) -> Vec<TrackedFinding> {
    let mut findings = findings_without_maintainers(tally, charter, id);
    let mut reviews = standing_reviews(tally, id);
    reviews.retain(|it| is_for_maintainer(it.review));
    for SignedReview { entry, review } in reviews {
        for (mark, finding_id, why) in review.text.lines().filter_map(Mark::parse) {
            if matches!(mark, Mark::Accepted | Mark::Dismissed)
                && let Some(tracked) = findings.iter_mut().find(|it| it.id == finding_id)
                && tracked.member == entry.member
            {
                tracked.state = tracked.state.max(mark.state());
                tracked.marks.push(SignedMark {
                    member: entry.member.clone(),
                    mark,
                    why: why.to_owned(),
                });
            }
        }
    }
    apply_overrulings(tally, id, &mut findings);
    findings
}

/// Settles the open blocking findings whose members were overruled on a proposal for maintainers.
pub(crate) fn apply_overrulings(tally: &Tally, id: EntryId, findings: &mut [TrackedFinding]) {
    if tally.overrulings(id).is_empty() {
        return;
    }
    for tracked in findings {
        if tracked.finding.blocking
            && tracked.state == FindingState::Open
            && let Some(OverrulingReason { ruling, .. }) = tracked.overruling_on(tally, id)
        {
            let mark = if ruling.act == RelayedAct::Dismissed {
                Mark::Dismissed
            } else {
                Mark::Accepted
            };
            tracked.state = mark.state();
            tracked.marks.push(SignedMark {
                member: ruling.member,
                mark,
                why: format!("by {}", with_and(&ruling.maintainers)),
            });
        }
    }
}

/// Returns the same findings as if no maintainer had acted. Such an act covers only one version.
pub fn findings_without_maintainers(
    tally: &Tally,
    charter: &Charter,
    id: EntryId,
) -> Vec<TrackedFinding> {
    let change = tally.first_version(id);
    let author = tally.proposal(change).map(|it| &it.author);
    let last = last_equal_proposal(tally, change);
    let equal = equal_proposals(tally, last);
    let mut own = Vec::from_iter(equal.iter().flat_map(|it| said_about(tally, *it)));
    own.extend(dismissals_between(tally, charter, &equal));
    let later = Vec::from_iter(revisions(tally, last).flat_map(|it| said_about(tally, it)));
    let mut marks: BTreeMap<&str, Vec<SignedMark>> = BTreeMap::new();
    for (index, said) in own.iter().chain(&later).enumerate() {
        for (mark, id, why) in said.text.lines().filter_map(Mark::parse) {
            let counts = match mark {
                Mark::Dismiss => {
                    said.verdict.is_none()
                        && directs_reviewers(charter, said.member)
                        && is_unquoted(said.text, id)
                }
                Mark::Accepted | Mark::Dismissed => false,
                Mark::Fixed if index < own.len() && said.rejects() => false,
                _ => Some(said.member) != author,
            };
            let signed = SignedMark {
                member: said.member.clone(),
                mark,
                why: why.to_owned(),
            };
            let known = marks.entry(id).or_default();
            if counts && !known.contains(&signed) {
                known.push(signed);
            }
        }
    }
    let (mut found, mut ids) = (Vec::new(), BTreeSet::new());
    for said in own.iter().filter(|it| it.verdict.is_some()) {
        for finding in said.text.lines().filter_map(Finding::parse) {
            let id = finding_id(said.member, &finding);
            let mut marks = marks.remove(id.as_str()).unwrap_or_default();
            marks.retain(|it| {
                it.member == *said.member || !matches!(it.mark, Mark::Fixed | Mark::Retracted)
            });
            let mut tracked = TrackedFinding {
                id,
                member: said.member.clone(),
                finding,
                state: FindingState::Open,
                change,
                marks,
            };
            tracked.state = tracked.state_after(&own, &later);
            if ids.insert(tracked.id.clone()) {
                found.push(tracked);
            }
        }
    }
    found.sort_by_key(|it| !it.finding.blocking);
    found
}

pub fn finding_id(member: &MemberName, finding: &Finding) -> String {
    let mut id = Digest::of(format!("{member}\n{finding}").as_bytes()).to_string();
    id.truncate(8);
    id
}

/// Returns the owners' comments on the versions that came between some equal proposals. A fix in
/// such a version is undone, but a dismissal still holds.
fn dismissals_between<'a>(tally: &'a Tally, charter: &Charter, equal: &[EntryId]) -> Vec<Said<'a>> {
    let [first, .., last] = equal else {
        return Vec::new();
    };
    replaced_changes(tally, *last)
        .take_while(|it| it != first)
        .flat_map(|it| said_about(tally, it))
        .filter(|said| said.verdict.is_none() && directs_reviewers(charter, said.member))
        .collect()
}

/// Returns whether a text has a mark for a finding that is neither indented nor in a code fence.
fn is_unquoted(text: &str, id: &str) -> bool {
    let mut lines = text.split("```").step_by(2).flat_map(str::lines);
    lines.any(|it| !it.starts_with([' ', '\t']) && Mark::parse(it).is_some_and(|it| it.1 == id))
}

/// Counts the places of some lines in a text. The lines of a finding may stand elsewhere too.
fn count(text: &[&[u8]], lines: &[&[u8]]) -> usize {
    text.windows(lines.len()).filter(|it| *it == lines).count()
}

/// Returns the findings in the standing rejections of a change, without the dismissed ones.
pub fn standing_findings(session: &Session, id: EntryId) -> Vec<SignedFinding> {
    let dismissed = dismissed_in(&session.loaded.tally, id);
    let mut findings = findings_in(session, id, |verdict| verdict == Verdict::Reject);
    findings.retain(|it| !dismissed.contains(&it.finding));
    findings
}

/// Returns the findings of one change that a person has dismissed.
fn dismissed_in(tally: &Tally, id: EntryId) -> Vec<Finding> {
    let mut all = charter_in_force(tally).map_or_else(Vec::new, |it| findings_of(tally, it, id));
    all.retain(|it| it.state == FindingState::Dismissed);
    all.into_iter().map(|it| it.finding).collect()
}

/// Returns every finding that an owner has dismissed.
pub fn dismissed_findings(tally: &Tally, charter: &Charter) -> Vec<TrackedFinding> {
    let mut changes = BTreeSet::new();
    for (_, statement) in statements_of_owners(tally, charter) {
        if let Statement::Comment(comment) = statement
            && comment.text.lines().any(|it| Mark::parse(it).is_some())
        {
            let change = tally.first_version(comment.proposal);
            let versions = replaced_changes(tally, change).chain([change]);
            changes.extend(versions.map(|it| last_equal_proposal(tally, it)));
        }
    }
    let all = changes
        .iter()
        .flat_map(|it| findings_without_maintainers(tally, charter, *it));
    Vec::from_iter(all.filter(|it| it.state == FindingState::Dismissed))
}

/// Returns the reviewers of a panel that hold an approval of a change back.
pub fn held_approvals(tally: &Tally, change: EntryId) -> BTreeSet<&MemberName> {
    let author = tally.proposal(change).map(|it| &it.author);
    let mut held = said_about(tally, change);
    held.retain(|it| it.verdict.is_some() && Some(it.member) != author);
    held.retain(|it| tally.opinion(it.member, change).is_none());
    held.iter().map(|it| it.member).collect()
}

/// Returns the comments and reviews on one proposal, without the approvals for a maintainer.
fn said_about(tally: &Tally, change: EntryId) -> Vec<Said<'_>> {
    let mut all = Vec::new();
    for version in tally.versions(change) {
        for (entry, comment) in tally.comments(version) {
            let (verdict, text) = match Notice::parse(&comment.text) {
                Some(Notice::HoldsApproval(review)) => (Some(Verdict::Approve), review),
                _ => (None, comment.text.as_str()),
            };
            all.push(Said {
                member: &entry.member,
                seq: entry.seq,
                verdict,
                text,
            });
        }
    }
    for SignedReview { entry, review } in reviews_of(tally, change) {
        if !is_for_maintainer(review) {
            all.push(Said {
                member: &entry.member,
                seq: entry.seq,
                verdict: Some(review.verdict),
                text: &review.text,
            });
        }
    }
    all
}
