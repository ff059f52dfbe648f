//! Reads entries on all processors, a little before it is their turn to be inserted.
//!
//! An entry is inserted after its parents, one after the other. Reading it, parsing it and checking
//! its signature do not depend on this order. So other threads do that meanwhile, and only as many
//! entries are in memory as they are ahead.

use std::collections::{HashSet, VecDeque};
use std::sync::mpsc::{self, Receiver, SyncSender};
use std::sync::{Mutex, PoisonError};

use git_quorum_core::id::{Digest, Oid};

use super::reading::{ReadEntry, read_and_parse};
use crate::parallel::processors;
use crate::repo::{Objects, Repo};

/// How many entries a thread reads at a time.
const BLOCK: usize = if cfg!(test) { 2 } else { 16 };

/// How many blocks are read ahead for each processor. With the largest entries, they take 32 MiB.
const BLOCKS_AHEAD: usize = 8;

/// The commits of a block, and where its entries go.
type Job = (Vec<Oid>, SyncSender<Vec<Option<ReadEntry>>>);

/// Reads the entries of these commits, and checks their signatures. Passes them to `take` in the same
/// order, block by block, and `None` for each commit that is no entry. Stops when `take` returns
/// `false`. Returns whether it came to the end.
///
/// `verified` are the digests of entries that were checked in earlier runs, if those are trusted.
pub(super) fn read_in_order(
    repo: &Repo,
    commits: &[Oid],
    verified: Option<&HashSet<Digest>>,
    mut take: impl FnMut(Vec<Option<ReadEntry>>) -> bool,
) -> bool {
    let (jobs, queue) = mpsc::channel::<Job>();
    let queue = Mutex::new(queue);
    std::thread::scope(|scope| {
        // The threads end when this sender is dropped, also if the stack unwinds.
        let jobs = jobs;
        for _ in 0..processors() {
            // libgit2 locks a database while it unpacks an object, so each thread has its own.
            let Ok(objects) = repo.objects() else {
                return false;
            };
            let queue = &queue;
            scope.spawn(move || work(&objects, verified, queue));
        }
        let mut blocks = commits.chunks(BLOCK);
        let mut ahead = VecDeque::new();
        loop {
            let missing = processors() * BLOCKS_AHEAD - ahead.len();
            for block in blocks.by_ref().take(missing) {
                let (sender, entries) = mpsc::sync_channel(1);
                if jobs.send((block.to_vec(), sender)).is_ok() {
                    ahead.push_back(entries);
                }
            }
            let Some(entries) = ahead.pop_front().and_then(|next| next.recv().ok()) else {
                return true;
            };
            if !take(entries) {
                return false;
            }
        }
    })
}

/// Reads blocks until there are no more.
fn work(objects: &Objects, verified: Option<&HashSet<Digest>>, queue: &Mutex<Receiver<Job>>) {
    loop {
        let job = queue.lock().unwrap_or_else(PoisonError::into_inner).recv();
        let Ok((commits, sender)) = job else {
            return;
        };
        let entries = commits.into_iter().map(|oid| {
            let mut read = read_and_parse(objects, oid, verified).ok()?.ok()?;
            if !read.is_verified {
                read.entry.check_ahead();
            }
            Some(read)
        });
        // Nobody listens if the reading has ended early.
        let _ = sender.send(entries.collect());
    }
}
