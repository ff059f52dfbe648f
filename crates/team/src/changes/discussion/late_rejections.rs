//! Tells a member of her rejections that have not stopped their changes, and how to settle them
//! (`ledger-spec/records.md`, section 9).

use git_quorum_audit::grounds::{DecidingVotes, judging_charter};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::counted;

use crate::Note;
use crate::changes::versions::request_versions::reviews_of_version;

/// Among how many of the last rejected changes hers are looked for.
const CHANGES_SEARCHED: usize = 64;

/// Names the latest change that was decided although she rejects it. `None` if there is none.
pub(crate) fn note_on_late_rejections(tally: &Tally, member: &MemberName) -> Option<Note> {
    let recent = tally.rejected_latest_first().take(CHANGES_SEARCHED);
    let unsettled = Vec::from_iter(recent.filter(|it| is_unsettled(tally, *it, member)));
    let (&latest, earlier) = unsettled.split_first()?;
    let id = latest.short();
    let title = Untrusted(tally.content(tally.proposal(latest)?).title()).quoted();
    let others = match earlier.len() {
        0 => String::new(),
        count => format!(" The same holds for {}.", counted(count, "earlier change")),
    };
    Some(Note::ToDo(format!(
        "Your rejection did not stop {id} {title}, so audits list it as an exception.{others} Have it \
         fixed or reverted. After that, or if it can stay, take the rejection back: git quorum review \
         {id} --abstain -m WHY"
    )))
}

/// A rejection that the voters knew, and that the rules let them outvote, is no exception.
fn is_unsettled(tally: &Tally, id: EntryId, member: &MemberName) -> bool {
    if tally.opinion(member, id) != Some(Verdict::Reject)
        || !tally.was_decided(id)
        || tally.is_for_forge(id)
    {
        return false;
    }
    let objections = tally.objections_under(judging_charter(tally, id), id);
    let votes = DecidingVotes::of(tally, id);
    let was_known = reviews_of_version(tally, id).iter().any(|it| {
        it.entry.member == *member && it.review.verdict == Verdict::Reject && votes.know(it.entry)
    });
    !was_known || objections.iter().any(|it| it.member == *member)
}
