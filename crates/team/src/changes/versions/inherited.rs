//! What a ledger has inherited about pull requests (`ledger-spec/succession.md`, section 4).

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Place, Statement};

use crate::changes::messages::notice_format::{InheritedRejection, Notice, NoticeKind};

/// Returns whether a statement has the form of a notice about an earlier ledger.
pub(crate) fn is_inheritance(statement: &Statement) -> bool {
    matches!(statement, Statement::Comment(it)
        if matches!(NoticeKind::of(&it.text), Some(NoticeKind::Inherits | NoticeKind::LacksHistory)))
}

/// Returns the owners' notices on the genesis. That is no proposal, so the tally discounts them.
fn notices(tally: &Tally) -> Vec<(Place, Notice<'_>)> {
    let dag = tally.dag();
    let mut notices = Vec::new();
    for place in tally.discounted().iter().map(|it| it.place) {
        if let Some(Statement::Comment(comment)) =
            dag.entry(place.entry).statements.get(place.statement)
            && comment.proposal == dag.ledger()
            && tally.has_owners_authority(place)
        {
            notices.extend(Notice::parse(&comment.text).map(|it| (place, it)));
        }
    }
    notices
}

/// Returns all inherited rejections, each with the position of its notice.
pub fn rejections(tally: &Tally) -> impl Iterator<Item = (Place, InheritedRejection)> {
    notices(tally).into_iter().filter_map(|it| match it {
        (place, Notice::Inherits(rejection)) => Some((place, rejection)),
        _ => None,
    })
}

/// Returns the highest number of a request whose earlier reviews are lost. `None` if none are.
pub fn last_without_history(tally: &Tally) -> Option<u64> {
    notices(tally)
        .into_iter()
        .filter_map(|it| match it {
            (_, Notice::LacksHistory(number)) => Some(number),
            _ => None,
        })
        .max()
}

/// Returns the owners' rejections and vetoes that concern a forge proposal, and that no owner has
/// answered on it. They can come from this ledger or from an earlier one.
pub fn unanswered_by_owners(tally: &Tally, id: EntryId) -> Vec<Place> {
    let mut places = tally.owners_objections(id);
    places.retain(|it| tally.owners_answers(id, *it).is_empty());
    for (place, _) in unanswered_inherited(tally, id) {
        places.push(place);
    }
    places
}

/// Returns the owners' inherited rejections that still hold a forge proposal up.
pub fn unanswered_inherited(tally: &Tally, id: EntryId) -> Vec<(Place, InheritedRejection)> {
    rejections(tally)
        .filter(|(_, it)| it.by_owner && it.concerns(tally, id))
        .filter(|(place, _)| tally.owners_answers(id, *place).is_empty())
        .collect()
}

impl InheritedRejection {
    /// A new request with the same change does not escape a rejection.
    pub fn concerns(&self, tally: &Tally, id: EntryId) -> bool {
        let number = tally.named_request(id).map(|it| it.number);
        number == Some(self.request) || (tally.is_for_forge(id) && self.is_about_change(tally, id))
    }

    pub fn is_about_change(&self, tally: &Tally, id: EntryId) -> bool {
        tally
            .ref_change(id)
            .is_some_and(|it| it.change == self.change)
    }
}
