//! Bounds the memory of a pass over a long ledger.

use git_quorum_core::consensus::Tally;

/// Visits `size` items at a time, and frees what the tally has looked up after each such part.
pub fn in_parts<T, E>(
    tally: &Tally,
    items: &[T],
    size: usize,
    mut visit: impl FnMut(&Tally, &[T]) -> Result<(), E>,
) -> Result<(), E> {
    for part in items.chunks(size) {
        let reopened = tally.reopened();
        visit(reopened.as_ref().unwrap_or(tally), part)?;
    }
    Ok(())
}
