//! What proposed code can reach without any option, and what a pass of its tests means.

mod approvals;
mod caches;
mod deletions;
mod keys;
mod passes;
mod ports;
