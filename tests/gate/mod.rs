//! Tests the server gate with real pushes to a real bare repository.

mod attacks;
mod batches;
mod early;
mod first_versions;
mod forge_branches;
#[cfg(unix)]
mod forges;
mod handover;
mod landing;
mod links;
mod load;
mod meanwhile;
mod merged_lines;
mod names;
mod rules;
#[cfg(unix)]
mod shared;
mod words;
