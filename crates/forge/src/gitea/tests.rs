//! Tests against a real Gitea, and against mocks for what it does not do on demand.

#[cfg(unix)]
mod real;
