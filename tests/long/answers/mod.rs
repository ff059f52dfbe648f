//! The long stories that go with `tests/answers/`.

mod errors;
mod evidence;
mod merges;
mod story;
