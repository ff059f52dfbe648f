//! Chooses when the layers of a snapshot are read: whole when the ledger opens, or block by block.
//!
//! A lazy reader can meet damage at any moment, and must then unwind the stack. Only the program's
//! own commands, hooks and panels are prepared for that. So every other caller gets layers that
//! were checked whole, and that no longer depend on their files.
//!
//! Code that holds the ledger must be safe to stop at any moment. That is no further burden,
//! because every command can be killed.

use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

use bytes::Bytes;
use git_quorum_core::lazy_table::Source;

use super::layer_file::{LayerFile, LayerVersion, SnapshotDamaged};

/// How often [`despite_damage`] lets work read lazily. The next attempt reads whole layers.
const LAZY_ATTEMPTS: usize = 2;

/// How a thread reads layers. Where calls nest, the later variant wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Access {
    Whole,
    Lazy,
    WholeAfterDamage,
}

thread_local! {
    static ACCESS: Cell<Access> = const { Cell::new(Access::Whole) };
    /// The layers of the snapshot that this thread last read whole. A loop that opens the ledger at
    /// each poll reads only the layers that are new.
    static LAST_READ: RefCell<Vec<(LayerVersion, Bytes)>> = const { RefCell::new(Vec::new()) };
}

/// Restores the earlier access of the thread, also when the stack unwinds.
struct Restore(Access);

impl Drop for Restore {
    fn drop(&mut self) {
        ACCESS.set(self.0);
    }
}

fn with_access<T>(access: Access, work: impl FnOnce() -> T) -> T {
    let _restore = Restore(ACCESS.replace(access.max(ACCESS.get())));
    work()
}

/// Runs `work`, and lets the ledgers that it opens on this thread read only the blocks they need.
///
/// Such a ledger unwinds with `SnapshotDamaged`. So open and use it inside [`despite_damage`].
pub fn reading_lazily<T>(work: impl FnOnce() -> T) -> T {
    with_access(Access::Lazy, work)
}

/// Runs `work`. Runs it again if the snapshot of the ledger turned out to be damaged meanwhile.
///
/// The damaged snapshot is deleted, so `work` then judges the whole ledger. Callers of the library
/// do not need this function: they get ledgers whose snapshot was checked whole.
pub fn despite_damage<T>(work: impl Fn() -> T) -> T {
    for _ in 0..LAZY_ATTEMPTS {
        match catch_unwind(AssertUnwindSafe(&work)) {
            Ok(done) => return done,
            Err(cause) if cause.is::<SnapshotDamaged>() => {}
            Err(cause) => resume_unwind(cause),
        }
    }
    with_access(Access::WholeAfterDamage, work)
}

/// Runs `work` with lazy reading, and runs it again if it meets a damaged snapshot.
pub fn lazily_despite_damage<T>(work: impl FnMut() -> T) -> T {
    let work = RefCell::new(work);
    despite_damage(|| reading_lazily(&mut *work.borrow_mut()))
}

/// Returns the bytes of each layer of a snapshot. Returns `None` if it finds a damaged layer.
pub(super) fn sources(files: Vec<LayerFile>) -> Option<Vec<Arc<dyn Source>>> {
    let mut sources: Vec<Arc<dyn Source>> = Vec::new();
    if ACCESS.get() == Access::Lazy {
        for file in files {
            sources.push(Arc::new(file));
        }
        return Some(sources);
    }
    let earlier = LAST_READ.take();
    let mut read = Vec::new();
    for file in files {
        let version = file.version();
        let bytes = match earlier.iter().find(|(known, _)| *known == version) {
            Some((_, bytes)) => bytes.clone(),
            None => file.read_whole()?,
        };
        sources.push(Arc::new(bytes.clone()));
        read.push((version, bytes));
    }
    LAST_READ.set(read);
    Some(sources)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_that_meets_damage_again_and_again_ends_with_whole_layers() {
        let attempts = Cell::new(0);
        lazily_despite_damage(|| {
            attempts.set(attempts.get() + 1);
            if ACCESS.get() == Access::Lazy {
                resume_unwind(Box::new(SnapshotDamaged));
            }
        });
        assert_eq!(attempts.get(), LAZY_ATTEMPTS + 1);
        assert_eq!(ACCESS.get(), Access::Whole);
    }
}
