//! Reads and writes pull requests on GitHub, Gitea and Forgejo.

pub mod text;
