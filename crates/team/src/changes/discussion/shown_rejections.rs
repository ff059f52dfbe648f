//! Remembers which earlier rejections a member was shown, and names them in her approval
//! (`ledger-spec/rejections.md`, "What an approval names").

use std::collections::BTreeSet;

use git_quorum_audit::provenance::REJECTIONS_SHOWN;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Review, limits};
use git_quorum_repository::repo::Repo;

use crate::changes::versions::replacements::earlier_versions;
use crate::session::memo::Memo;

/// How many ids fit in a line of evidence, each after a space.
const IDS_IN_A_LINE: usize = (limits::EVIDENCE_BYTES - REJECTIONS_SHOWN.len()) / 65;

/// Returns the entries of the rejections that a review names.
pub(crate) fn named_in(review: &Review) -> BTreeSet<EntryId> {
    let lists = review
        .evidence
        .iter()
        .filter_map(|it| it.strip_prefix(REJECTIONS_SHOWN));
    let words = lists.flat_map(str::split_whitespace);
    words.filter_map(|word| word.parse().ok()).collect()
}

/// The rejections that this clone has shown to one member, in a file with a line for each.
///
/// The file may be lost at any time. Approvals then name fewer rejections, and never a wrong one.
pub(crate) struct ShownRejections<'a> {
    memo: Memo<'a>,
}

impl<'a> ShownRejections<'a> {
    pub(crate) fn to(member: &MemberName, repo: &'a Repo) -> Self {
        let memo = Memo::named(&format!("shown-{member}"), repo);
        Self { memo }
    }

    /// Notes that the member saw these rejections together with a change.
    pub(crate) fn record(&self, change_id: EntryId, rejections: impl Iterator<Item = EntryId>) {
        self.memo
            .add(rejections.map(|it| format!("{change_id} {it}")));
    }

    /// Returns the rejections that the member saw together with a change, or with an earlier version.
    pub(crate) fn with(&self, tally: &Tally, id: EntryId) -> BTreeSet<EntryId> {
        let lines = self.memo.lines();
        let mut shown = BTreeSet::new();
        if lines.is_empty() {
            return shown;
        }
        let first = tally.first_version(id);
        for version in earlier_versions(tally, first).into_iter().chain([first]) {
            let start = format!("{version} ");
            let ids = lines.iter().filter_map(|line| line.strip_prefix(&start));
            shown.extend(ids.filter_map(|id| id.parse::<EntryId>().ok()));
        }
        shown
    }

    /// Adds to an approval the rejections that its member saw, as far as its evidence has room.
    pub(crate) fn name_in(&self, approval: &mut Review, tally: &Tally) {
        let unnamed = Vec::from_iter(&self.with(tally, approval.proposal) - &named_in(approval));
        let room = limits::EVIDENCE.saturating_sub(approval.evidence.len());
        for ids in unnamed.chunks(IDS_IN_A_LINE).take(room) {
            let words = Vec::from_iter(ids.iter().map(EntryId::to_string));
            approval
                .evidence
                .push(format!("{REJECTIONS_SHOWN} {}", words.join(" ")));
        }
    }
}
