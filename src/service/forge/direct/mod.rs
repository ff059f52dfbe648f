//! Direct mode, in which the forge is a mirror: a panel pushes what has landed, and proposes the
//! commits that arrive there in another way.

pub(super) mod delivery;
pub(super) mod dry_push;
pub(super) mod landed;
pub(super) mod merge;
pub(super) mod removal;
pub(super) mod running;
pub(super) mod state;
#[cfg(test)]
mod tests;
pub(super) mod tracker;
pub(super) mod visit;
