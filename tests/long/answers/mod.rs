//! The long stories that go with `tests/program/answers/`.

mod choreography;
mod errors;
mod evidence;
mod merges;
mod pull_requests;
mod story;
mod team;
mod trial;
