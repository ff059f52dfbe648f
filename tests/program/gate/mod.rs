//! Tests the server gate with real pushes to a real bare repository.

mod attacks;
mod batches;
mod early;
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
mod words;
