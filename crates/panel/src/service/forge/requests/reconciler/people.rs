//! Who has written a version of a request, and who has approved it on the forge
//! (`ledger-spec/request-page.md`, "One version" and "Somebody else").

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_forge::{Account, Kind, Push};

use super::input::Input;
use crate::service::forge::requests::conversation::{Conversation, PersonsReview};
use crate::service::forge::requests::view::SeenRequest;

/// The people around a live proposal.
#[derive(Clone, Copy)]
pub(super) struct People<'a> {
    pub input: &'a Input<'a>,
    pub seen: &'a SeenRequest,
    pub conversation: &'a Conversation,
    pub id: EntryId,
}

impl<'a> People<'a> {
    /// Returns `None` while the posts of the request cannot be read.
    pub(crate) fn of(input: &'a Input<'a>, seen: &'a SeenRequest, id: EntryId) -> Option<Self> {
        let conversation = seen.conversation.as_ref()?;
        Some(Self {
            input,
            seen,
            conversation,
            id,
        })
    }

    /// Returns the approvals that are about the change of the proposal.
    pub(crate) fn approvals(self) -> impl Iterator<Item = &'a PersonsReview> {
        let reviews = self.conversation.reviews.iter();
        reviews.filter(move |it| it.approves && self.is_about_change(it))
    }

    /// Returns the first of the wanted accounts that has pushed more than a clean update.
    pub(crate) fn pusher(self, is_wanted: impl Fn(&Account) -> bool) -> Option<&'a Account> {
        let mut previous = None;
        for push in &self.conversation.pushes {
            if let Some(account) = &push.by
                && is_wanted(account)
                && !previous.is_some_and(|it| self.is_clean_update(it, push))
            {
                return Some(account);
            }
            previous = Some(push);
        }
        None
    }

    /// Returns whether the forge has recorded pushes, but not yet the one that made this version.
    pub(crate) fn lacks_last_push(self) -> bool {
        let last = self.conversation.pushes.last();
        last.is_some_and(|it| !self.leaves_change(it, self.id))
    }

    pub(crate) fn are_pushers_known(self) -> bool {
        let pushes = &self.conversation.pushes;
        !pushes.is_empty() && pushes.iter().all(|it| it.by.is_some()) && !self.lacks_last_push()
    }

    fn is_about_change(self, review: &PersonsReview) -> bool {
        if !review.commit.is_some_and(|it| self.has_change(it, self.id)) {
            return false;
        }
        // After a rebase, GitHub can give a review a commit that its author has never seen.
        let mut pushes = self.conversation.pushes.iter();
        self.input.settings.forge.kind == Kind::Gitea
            || pushes
                .rfind(|it| it.at <= review.at)
                .is_none_or(|it| self.leaves_change(it, self.id))
    }

    fn is_clean_update(self, previous: &Push, push: &Push) -> bool {
        // A hole in the record ends at the same head as the push that follows it.
        if previous.head == push.head {
            return false;
        }
        let mut proposals = self.input.handled_proposals(self.seen).into_iter().rev();
        proposals.any(|id| self.leaves_change(previous, id) && self.leaves_change(push, id))
    }

    fn leaves_change(self, push: &Push, id: EntryId) -> bool {
        push.head
            .parse()
            .is_ok_and(|head| self.has_change(head, id))
    }

    /// The objects of an old head or proposal may be gone. Nothing shows the same change then.
    fn has_change(self, head: Oid, id: EntryId) -> bool {
        let history = self.input.history;
        let Ok(Some(facts)) = history.head(head) else {
            return false;
        };
        facts.merge_base.is_some_and(|base| {
            history
                .merged_onto(id, base)
                .is_ok_and(|tree| tree == Some(facts.head.tree))
        })
    }
}
