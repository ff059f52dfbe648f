//! Tests against a real Gitea, and against mocks for what it does not do on demand.

mod mocked;
#[cfg(unix)]
mod real;
