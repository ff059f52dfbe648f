//! Tests checks that the forge's CI performs, on a real Gitea with a runner that runs nothing.

pub mod faults;
mod landing;
mod setup;
mod team;
