//! The remarks and findings of a view, and the lines of a patch beside which they belong.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_repository::repo::objects::patch::{LineKind, NumberedFile, NumberedLine};
use git_quorum_team::Session;
use git_quorum_team::approver::is_model;
use git_quorum_team::changes::discussion::finding_state::{
    FindingState, TrackedFinding, finding_id,
};
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::changes::discussion::remark::Remark;
use git_quorum_team::changes::discussion::threads::Thread;
use git_quorum_team::changes::reading::change_view::ChangeView;
use git_quorum_team::changes::reading::cited_lines::{QUOTED_LINES, SOURCE_CHARS, lines_at};
use git_quorum_team::excerpt::start_of;

/// A remark, or a finding in the text of a review.
pub struct Annotation {
    pub member: MemberName,
    pub remark: Remark,
    /// `None` for a finding.
    pub thread: Option<Thread>,
    /// The id of a model's finding, which a person can pass on or dismiss.
    pub open_finding: Option<String>,
    /// Whether it is a reason for a rejection.
    pub is_blocking: bool,
    /// The replaced version that it is about. `None` if it is about this one.
    pub earlier_version: Option<EntryId>,
    /// Its first lines in the version that it is about, as far as they can be read.
    pub source: Vec<String>,
    /// Whether its numbers are those of the view.
    is_about_shown_commit: bool,
}

/// Returns what a view says about places: its threads, and then the findings of its reviews.
pub(super) fn annotations(
    session: &Session,
    view: &ChangeView,
    tracked: &[TrackedFinding],
) -> Vec<Annotation> {
    let (Some(about), Some(charter)) = (&view.shown.about, session.loaded.charter()) else {
        return Vec::new();
    };
    let mut reviews = Vec::new();
    for judgement in about.judgements.shown.iter().filter(|it| !it.is_taken_back) {
        if let Statement::Review(review) = &judgement.statement {
            reviews.push((judgement, review));
        }
    }
    let mut all = Vec::new();
    for thread in view.material.iter().flat_map(|it| &it.threads) {
        let is_earlier = thread.change_id != about.proposal.change_id;
        all.push(Annotation {
            member: thread.member.clone(),
            remark: thread.remark.clone(),
            thread: Some(thread.clone()),
            open_finding: None,
            is_blocking: reviews.iter().any(|(judgement, review)| {
                judgement.entry == thread.entry && review.verdict == Verdict::Reject
            }),
            earlier_version: is_earlier.then_some(thread.change_id),
            source: lines_at(session, thread.proposal, &thread.remark.place, QUOTED_LINES),
            is_about_shown_commit: thread.proposal == about.proposal.id,
        });
    }
    for (judgement, review) in reviews {
        for finding in review.text.lines().filter_map(Finding::parse) {
            let id = finding_id(&judgement.member, &finding);
            let state = tracked
                .iter()
                .find(|known| known.id == id)
                .map(|known| known.state);
            if state == Some(FindingState::Dismissed) && is_model(charter, &judgement.member) {
                continue;
            }
            let remark = Remark::from(&finding);
            all.push(Annotation {
                member: judgement.member.clone(),
                source: lines_at(session, review.proposal, &remark.place, QUOTED_LINES),
                remark,
                thread: None,
                open_finding: is_model(charter, &judgement.member).then_some(id),
                is_blocking: finding.blocking,
                earlier_version: None,
                is_about_shown_commit: review.proposal == about.proposal.id,
            });
        }
    }
    all
}

impl Annotation {
    pub fn is_about(&self, file: &NumberedFile) -> bool {
        self.remark.place.file.trim_start_matches("./") == file.stat.path
    }

    /// Returns the index of the line of a file below which it belongs. `None` if the patch lacks that
    /// line.
    ///
    /// A renewal or a revision moves lines, so the nearest lines with the same text count. A whole
    /// patch has the old numbers that remarks on removed lines use, and a shortened one does not.
    pub fn position_in(&self, file: &NumberedFile, is_whole_patch: bool) -> Option<usize> {
        let lines = self.remark.place.lines?;
        let mut all = file.lines.iter().enumerate();
        if lines.are_removed {
            let wanted = LineKind::Removed {
                old: lines.last.get(),
            };
            let (index, _) = all.find(|(_, line)| line.kind == wanted)?;
            return (is_whole_patch && self.earlier_version.is_none()).then_some(index);
        }
        let first = lines.first.get();
        let candidates = all
            .filter_map(|(index, line)| Some((index, self.number_of(line)?)))
            .filter(|(index, _)| self.is_about_shown_commit || self.continues_at(file, *index));
        let (index, number) = candidates.min_by_key(|(_, number)| number.abs_diff(first))?;
        if self.is_about_shown_commit && number != first {
            // Its own line is outside of the patch, and this one only looks the same.
            return None;
        }
        let last = number.saturating_add(lines.last.get().saturating_sub(first));
        let mut later = file.lines.iter().skip(index);
        let length = later.position(|it| it.kind.new_number() == Some(last) && last != number);
        Some(index + length.unwrap_or(0))
    }

    /// Returns the number of a line that could be the first one of the place.
    fn number_of(&self, line: &NumberedLine) -> Option<u64> {
        let number = match line.kind {
            LineKind::Removed { old } if self.earlier_version.is_some() => old,
            kind => kind.new_number()?,
        };
        (self.source.first() == Some(&as_quoted(line))).then_some(number)
    }

    /// Returns whether the old or the new side of a patch has all quoted lines from an index on. The
    /// first line alone is often just a bracket.
    fn continues_at(&self, file: &NumberedFile, index: usize) -> bool {
        let later = file.lines.iter().skip(index);
        let new_side = later.clone().filter(|it| it.kind.new_number().is_some());
        let old_side = later.filter(|it| !matches!(it.kind, LineKind::Added { .. }));
        self.is_start_of(new_side) || self.is_start_of(old_side)
    }

    fn is_start_of<'a>(&self, lines: impl Iterator<Item = &'a NumberedLine>) -> bool {
        let start = lines.take(self.source.len()).map(as_quoted);
        start.eq(self.source.iter().map(String::as_str))
    }
}

fn as_quoted(line: &NumberedLine) -> String {
    start_of(line.text.trim_end(), SOURCE_CHARS)
}
