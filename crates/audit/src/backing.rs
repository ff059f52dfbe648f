//! Whether a decision leads to a value of a protected ref. Compares values with decisions; reads no
//! refs and no objects.

use std::fmt;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::consensus::landing::RefProgress;
use git_quorum_core::id::{EntryId, Oid};
use serde::{Serialize, Serializer};

/// How the decisions of a protected ref relate to one value of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Backing {
    /// A decision leads to the value.
    Backed,
    /// Nothing was decided about the ref yet, so nothing vouches for the value.
    NothingDecided,
    /// The first decisions start at the value, and none of them has landed.
    NothingLanded,
    /// No decision leads to the value.
    NotBacked,
    /// A branch of this clone has not followed. Its value is an ancestor of the one that a remote has
    /// and a decision backs.
    Older,
    /// One slot of the ref has two decisions.
    AgreementBroken,
}

/// Where a value of a protected ref was found. In JSON and in text it is one string.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Location {
    /// The ref of this repository.
    Here,
    /// The ref of a remote, as the last sync showed it. Holds the remote's name.
    Remote(String),
    /// A remote-tracking ref of Git. Holds its full name.
    Tracking(String),
    /// A commit that the caller named. Holds the words of the caller.
    Named(String),
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Here => "here",
            Self::Remote(text) | Self::Tracking(text) | Self::Named(text) => text,
        })
    }
}

impl Serialize for Location {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// A value of a protected ref, compared with the ref's decisions.
#[derive(Debug, Clone, Serialize, schemars::JsonSchema)]
pub struct RefAudit {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// Where the value was found.
    #[schemars(with = "String")]
    pub place: Location,
    /// The value. `None` if the ref is absent there.
    pub value: Option<Oid>,
    /// How the decisions relate to the value.
    pub backing: Backing,
    /// The decision that leads to the value, if one does.
    pub decision: Option<EntryId>,
    /// How many decisions of the ref have landed with the value.
    pub landed: usize,
    /// How many decisions the ref has.
    pub decided: usize,
    /// A later decision that had landed. `None` unless somebody moved the ref back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub set_back_from: Option<EntryId>,
}

/// Compares a value of a ref with the ref's chain of decisions. Reads only the decisions after the
/// one that leads to the value. Returns `None` if the charter in force does not protect the ref.
pub fn audit_ref(
    tally: &Tally,
    name: &RefName,
    place: Location,
    value: Option<Oid>,
) -> Option<RefAudit> {
    let progress = tally.ref_progress(name, value)?;
    let backing = if progress.rivals.is_empty() {
        backing_of(&progress, value)
    } else {
        Backing::AgreementBroken
    };
    Some(RefAudit {
        name: name.clone(),
        place,
        value,
        backing,
        decision: progress.last_landed,
        landed: progress.landed,
        decided: progress.landed + progress.ahead.len(),
        set_back_from: None,
    })
}

/// Returns how the decisions of a ref relate to a value of it.
fn backing_of(progress: &RefProgress, value: Option<Oid>) -> Backing {
    let moves = &progress.moves;
    if progress.landed > 0 {
        Backing::Backed
    } else if moves.is_empty() {
        Backing::NothingDecided
    } else if moves.iter().any(|decision| decision.from == value) {
        Backing::NothingLanded
    } else {
        Backing::NotBacked
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_core::consensus::landing::RefMove;

    use super::*;

    /// The first decision starts at a value that the ref never had, so only the second can land.
    #[test]
    fn a_ref_at_the_start_of_any_decision_has_not_landed_yet() {
        let value = |n| Some(Oid::new([n; 20]));
        let progress = |landed, moves: &[(u8, u8)]| RefProgress {
            root: EntryId::new([0; 32]),
            landed,
            last_landed: None,
            ahead: Vec::new(),
            moves: moves
                .iter()
                .map(|(from, to)| RefMove {
                    from: value(*from),
                    to: value(*to),
                })
                .collect(),
            rivals: Vec::new(),
        };
        let moves = [(9, 2), (1, 3)];
        let none = progress(0, &moves);
        assert_eq!(backing_of(&none, value(9)), Backing::NothingLanded);
        assert_eq!(backing_of(&none, value(1)), Backing::NothingLanded);
        assert_eq!(backing_of(&none, value(4)), Backing::NotBacked);
        assert_eq!(backing_of(&none, None), Backing::NotBacked);
        let one = progress(1, &moves[1..]);
        assert_eq!(backing_of(&one, value(2)), Backing::Backed);
        assert_eq!(backing_of(&progress(2, &[]), value(3)), Backing::Backed);
        assert_eq!(
            backing_of(&progress(0, &[]), value(1)),
            Backing::NothingDecided
        );
    }
}
