//! What happened to a ref between its start and its first decision, who proves that, and who has
//! accepted it (`ledger-spec/accounts.md`, section 7).
//!
//! Each later move shows in the chain of decisions. This one shows only in starts and handovers.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Slot, Subject};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::LastDecision;
use git_quorum_repository::repo::Ancestry;

use super::accountant::Accountant;
use super::acknowledgement::{Acceptance, Acknowledgement, UnapprovedMove};
use super::books::{Book, Books, Mode};
use super::cause::CommitStatus;
use super::notices::{AcceptedMove, include_honest_member};
use super::starts::StartValue;

/// The way of a ref from the start of its present protection to its first decision.
#[derive(Clone)]
pub struct FirstMove<'a> {
    books: &'a Books<'a>,
    book: &'a Book<'a>,
    pub name: RefName,
    /// The charter with which the protection began.
    pub root: EntryId,
    /// `None` if nobody has recorded it, or if enough members refute it.
    pub start: Option<StartValue>,
    /// The start that enough members refute. `None` if they refute none.
    pub false_start: Option<StartValue>,
    /// The first decision. `None` if there is none yet.
    pub next: Option<EntryId>,
    /// The value from which that decision starts, or else the present one.
    pub found: Option<Oid>,
    acknowledgement: OnceCell<Acknowledgement>,
}

impl<'a> FirstMove<'a> {
    /// Returns `None` unless the charter in force protects the ref in direct mode.
    pub fn of(books: &'a Books<'a>, name: &RefName) -> Option<Self> {
        let book = books.ledgers.last()?;
        let span = books.spans(name).pop()?;
        if span.mode != Mode::Direct {
            return None;
        }
        let slot = Slot {
            subject: Subject::Ref(name.clone()),
            base: span.root,
        };
        let next = book.tally.decided_in(&slot).pop();
        let found = match next {
            Some(id) => book.tally.ref_change(id)?.from,
            None => books.values.get(name).copied(),
        };
        let claimed = BTreeSet::from_iter(span.start.as_ref().and_then(|it| it.value));
        let refuted = books.refuted(&mut Ancestry::new(books.objects), name, &span, &claimed);
        let mut start = span.start;
        let false_start = start.take_if(|_| !refuted.is_empty());
        Some(Self {
            books,
            book,
            name: name.clone(),
            root: span.root,
            start,
            false_start,
            next,
            found,
            acknowledgement: OnceCell::new(),
        })
    }

    /// Returns what an earlier ledger had decided last. The first decision must then start there, or
    /// ratify the move.
    pub fn handover(&self) -> Option<&'a LastDecision> {
        if self.root != self.book.tally.dag().ledger() {
            return None;
        }
        self.book.handover(&self.name)
    }

    /// Returns the start. `None` if the ref was absent, or if nobody has recorded it.
    pub fn start_value(&self) -> Option<Oid> {
        self.start.as_ref()?.value
    }

    /// Returns whether the ref was moved, created or deleted without a decision.
    pub fn has_moved(&self) -> bool {
        let has_left_start = self.start.is_some() && self.start_value() != self.found;
        self.contradicts_handover()
            || (has_left_start && !self.is_unpushed() && !self.is_late_landing())
    }

    /// Returns whether the first decision puts the ref back.
    pub fn is_undone(&self) -> bool {
        let first = self.next.and_then(|id| self.book.tally.ref_change(id));
        self.start.is_some() && first.is_some_and(|it| it.to == self.start_value())
    }

    /// Returns whether a handover or a confirmed start proves that the ref has moved.
    pub fn is_proven(&self) -> bool {
        if let Some(handover) = self.handover()
            && (self.next.is_some() || handover.value == self.found)
        {
            return false;
        }
        self.contradicts_handover() || self.is_confirmed()
    }

    /// Returns whether a handover or a confirmed start lacks one of these commits.
    pub fn proves_any(&self, commits: &[Oid]) -> bool {
        let mut ancestry = Ancestry::new(self.books.objects);
        let mut commits = BTreeSet::from_iter(commits.iter().copied());
        let Some(handover) = self.handover() else {
            let new = self
                .book
                .confirmed_new(&mut ancestry, self.root, &self.seen(), &commits);
            return !new.is_empty();
        };
        // A value that cannot be read proves nothing.
        let is_read = handover
            .value
            .is_none_or(|it| ancestry.take_new(&mut commits, it, None).is_ok());
        is_read && !commits.is_empty()
    }

    /// Returns the commits that came in without a decision, the latest first. Reads the whole history.
    pub fn commits(&self) -> Vec<Oid> {
        let mut ancestry = Ancestry::new(self.books.objects);
        let mut commits = ancestry.history(self.found, |_| false);
        let wanted = commits.iter().copied().collect();
        let causes =
            Accountant::new(self.books, ancestry).own_causes(&self.name, self.found, wanted);
        commits.retain(|it| {
            causes
                .get(it)
                .is_some_and(|cause| cause.status == CommitStatus::Bypass)
        });
        commits
    }

    /// Returns whether the move has brought any commit. `true` if that cannot be read.
    pub fn brings_commits(&self) -> bool {
        match (self.found, self.start_value()) {
            (None, _) => false,
            (Some(_), None) => true,
            (Some(found), Some(start)) => {
                !matches!(self.books.objects.is_ancestor(found, start), Ok(true))
            }
        }
    }

    /// Returns the notice with which a member accepts this move.
    pub fn accepted_for(&self, reason: &str) -> AcceptedMove {
        AcceptedMove {
            after: self.root,
            from: self.start_value(),
            reason: reason.to_owned(),
            name: self.name.clone(),
            to: self.found,
        }
    }

    /// Returns who has accepted this move.
    pub fn acknowledgement(&self) -> &Acknowledgement {
        self.acknowledgement
            .get_or_init(|| self.read_acknowledgement())
    }

    /// Returns `None` unless enough members have accepted this move.
    pub fn acceptance(&self) -> Option<Acceptance> {
        self.acknowledgement().acceptance(self.book.tally)
    }

    /// Returns what members would accept.
    pub fn as_unapproved(&self) -> UnapprovedMove<'_> {
        UnapprovedMove {
            tally: self.book.tally,
            objects: self.books.objects,
            name: &self.name,
            from: self.start_value(),
            to: self.found,
        }
    }

    fn read_acknowledgement(&self) -> Acknowledgement {
        let mut notices = AcceptedMove::signed_in(self.book.tally);
        notices.retain(|(_, it)| self.is_named_by(it));
        let reasons = notices.into_iter().map(|(entry, it)| (entry, it.reason));
        self.as_unapproved().acknowledged_by(reasons.collect())
    }

    /// A member that knew no start has accepted all that the value contains.
    fn is_named_by(&self, notice: &AcceptedMove) -> bool {
        notice.after == self.root
            && notice.name == self.name
            && notice.to == self.found
            && (notice.from.is_none() || notice.from == self.start_value())
    }

    fn seen(&self) -> Vec<StartValue> {
        self.book.starts.seen(self.root, &self.name)
    }

    /// Returns whether an honest member saw the ref at its start.
    fn is_confirmed(&self) -> bool {
        let seen = self.seen();
        let agreeing = seen.iter().filter(|it| it.value == self.start_value());
        let names = Vec::from_iter(agreeing.map(|it| &it.source));
        include_honest_member(self.book.tally, self.root, &names)
    }

    /// Returns whether the ref is neither at the handover, nor waits for an earlier decision to land.
    fn contradicts_handover(&self) -> bool {
        let Some(handover) = self.handover() else {
            return false;
        };
        let mut decisions = self.books.decisions(&self.name);
        self.next.is_none()
            && handover.value != self.found
            && self.books.ledger_with(handover.decision).is_some()
            && !decisions.any(|it| it.change.from == self.found)
    }

    /// The creator of a ledger may have yet to push her branch, unless another member saw it.
    fn is_unpushed(&self) -> bool {
        self.found.is_none()
            && self.root == self.book.tally.dag().ledger()
            && self.name.as_str().starts_with("refs/heads/")
            && self.seen().iter().filter(|it| it.value.is_some()).count() < 2
    }

    /// Returns whether the move only lands what the earlier ledger had decided before the handover.
    fn is_late_landing(&self) -> bool {
        let objects = self.books.objects;
        self.handover().is_some_and(|it| it.value == self.found)
            && self
                .start_value()
                .zip(self.found)
                .is_none_or(|(from, to)| matches!(objects.is_ancestor(from, to), Ok(true)))
    }
}
