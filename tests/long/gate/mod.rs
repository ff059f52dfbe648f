//! The long stories that go with `tests/program/gate/`.

mod attacks;
mod batches;
mod early;
mod first_versions;
mod forge_branches;
#[cfg(unix)]
mod forges;
mod landing;
mod links;
mod load;
mod meanwhile;
mod merged_lines;
mod names;
#[cfg(unix)]
mod shared;
mod stacks;
mod words;
