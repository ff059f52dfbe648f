//! The long stories that go with `tests/program/answers/`.

mod errors;
mod evidence;
mod merges;
mod story;
