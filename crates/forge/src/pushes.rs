//! Finds the holes in a forge's record of a branch.

use crate::Push;

/// A push as a forge has recorded it.
pub(crate) struct Move {
    /// The commit that the branch had before. `None` if the push created the branch.
    pub(crate) from: Option<String>,
    pub(crate) push: Push,
}

/// Returns the pushes since the branch was last created. Both lists begin with the oldest.
///
/// Where a move does not begin at the previous one's end, somebody unknown has pushed in between.
pub(crate) fn since_creation(moves: impl IntoIterator<Item = Move>) -> Vec<Push> {
    let mut pushes: Vec<Push> = Vec::new();
    for Move { from, push } in moves {
        match from {
            None => pushes.clear(),
            Some(head) if pushes.last().is_some_and(|last| last.head == head) => {}
            Some(head) => pushes.push(Push {
                by: None,
                head,
                at: push.at.clone(),
            }),
        }
        pushes.push(push);
    }
    pushes
}
