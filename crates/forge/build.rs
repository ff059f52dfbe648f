//! Sets `has_gitea` if Gitea is installed. Without it, `cargo test` lists its tests as ignored.
//!
//! After you install Gitea, run `touch crates/forge/build.rs`.

use std::env;
use std::path::PathBuf;

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    println!("cargo:rustc-check-cfg=cfg(has_gitea)");
    // An installation runs no tests.
    if env::var_os("PROFILE").is_none_or(|it| it != "debug") {
        return;
    }
    let named = env::var_os("GIT_QUORUM_GITEA").map(PathBuf::from);
    let path = env::var_os("PATH").unwrap_or_default();
    let on_path = env::split_paths(&path).map(|directory| directory.join("gitea"));
    if named.into_iter().chain(on_path).any(|file| file.is_file()) {
        println!("cargo:rustc-cfg=has_gitea");
    }
}
