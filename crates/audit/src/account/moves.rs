//! The moves that have led a ref to a value, the latest first. Compares values, and reads no commit.

use std::iter::Peekable;

use git_quorum_core::id::Oid;

use crate::arrivals::DecidedMove;

/// Decisions about one ref, the latest first.
pub(super) type Decisions<'a> = Box<dyn Iterator<Item = DecidedMove<'a>> + 'a>;

pub(super) struct Move<'a> {
    pub from: Option<Oid>,
    pub to: Oid,
    pub kind: MoveKind<'a>,
}

pub(super) enum MoveKind<'a> {
    Decided(DecidedMove<'a>),
    Undecided(Between<'a>),
}

/// The decisions on both sides of an undecided move.
pub(super) struct Between<'a> {
    pub before: Option<DecidedMove<'a>>,
    pub after: Option<DecidedMove<'a>>,
}

pub(super) struct Moves<'a> {
    earlier: Peekable<Decisions<'a>>,
    value: Option<Oid>,
    /// The decision that starts at `value`.
    after: Option<DecidedMove<'a>>,
}

impl<'a> Moves<'a> {
    pub(crate) fn to(value: Oid, decisions: Decisions<'a>) -> Self {
        Self {
            earlier: decisions.peekable(),
            value: Some(value),
            after: None,
        }
    }

    /// Drops the decisions that lead away from the value, because it owes nothing to them.
    fn skip_unlanded(&mut self) {
        let rest = Vec::from_iter(&mut self.earlier);
        let mut unlanded = 0;
        if let Some(index) = rest.iter().position(|it| it.change.to == self.value) {
            unlanded = index;
        } else if let Some(index) = rest.iter().rposition(|it| it.change.from == self.value) {
            self.after = rest.get(index).copied();
            unlanded = index + 1;
        }
        let kept: Decisions<'a> = Box::new(rest.into_iter().skip(unlanded));
        self.earlier = kept.peekable();
    }
}

impl<'a> Iterator for Moves<'a> {
    type Item = Move<'a>;

    fn next(&mut self) -> Option<Move<'a>> {
        let to = self.value?;
        let leads_here = |it: &DecidedMove<'a>| it.change.to == Some(to);
        if !self.earlier.peek().is_some_and(leads_here) {
            self.skip_unlanded();
        }
        let kind = if let Some(mut decided) = self.earlier.next_if(leads_here) {
            // A decision that only puts the ref back approves nothing anew.
            while let Some(restored) = self.earlier.next_if(leads_here) {
                decided = restored;
            }
            self.value = decided.change.from;
            self.after = Some(decided);
            MoveKind::Decided(decided)
        } else {
            let before = self.earlier.peek().copied();
            self.value = before.and_then(|it| it.change.to);
            MoveKind::Undecided(Between {
                before,
                after: self.after,
            })
        };
        Some(Move {
            from: self.value,
            to,
            kind,
        })
    }
}
