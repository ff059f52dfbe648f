//! Spreads independent work over the processors.

use std::num::NonZero;
use std::panic::resume_unwind;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Returns the number of threads that can run at once.
pub(crate) fn processors() -> usize {
    static COUNT: OnceLock<usize> = OnceLock::new();
    // The system reads several files to answer this.
    *COUNT.get_or_init(|| std::thread::available_parallelism().map_or(1, NonZero::get))
}

/// Calls `compute` with each index and item, and returns the results in the order of the items.
/// A single item starts no thread.
pub fn map<T: Sync, R: Send>(
    items: &[T],
    compute: impl Fn(usize, &T) -> R + Sync,
) -> impl Iterator<Item = R> {
    let next = AtomicUsize::new(0);
    let work = || {
        let mut done = Vec::new();
        loop {
            let index = next.fetch_add(1, Ordering::Relaxed);
            let Some(item) = items.get(index) else {
                return done;
            };
            done.push((index, compute(index, item)));
        }
    };
    let mut results = std::thread::scope(|scope| {
        let others = Vec::from_iter((1..processors().min(items.len())).map(|_| scope.spawn(work)));
        let mut done = work();
        for thread in others {
            // A damaged snapshot unwinds the stack with a value that the caller has to see.
            done.extend(thread.join().unwrap_or_else(|cause| resume_unwind(cause)));
        }
        done
    });
    results.sort_unstable_by_key(|(index, _)| *index);
    results.into_iter().map(|(_, result)| result)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_keep_the_order_of_their_items() {
        for count in [0, 1, 50] {
            let items = Vec::from_iter(100..100 + count);
            let results = map(&items, |index, item| {
                std::thread::sleep(std::time::Duration::from_millis(1));
                (index, *item)
            });
            assert!(results.eq(items.iter().copied().enumerate()));
        }
    }
}
