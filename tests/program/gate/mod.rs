//! Tests the server gate with real pushes to a real bare repository.

mod batches;
mod early;
mod handover;
mod load;
mod meanwhile;
mod rules;
