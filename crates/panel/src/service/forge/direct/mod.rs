//! Direct mode, in which the forge is a mirror: a panel pushes what has landed, and proposes the
//! commits that arrive there in another way.

pub(super) mod delivery;
pub(super) mod dry_push;
mod hints;
pub(crate) mod landed;
pub(super) mod merge;
pub(crate) mod mirror;
mod removal;
pub(super) mod state;
pub(super) mod visit;
