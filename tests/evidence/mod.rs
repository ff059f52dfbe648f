//! Tests the commands for auditors: what they compare, write and sign, and what a forger can do
//! with it.
#![cfg(unix)]

mod attest;
mod certificate;
mod checkpoint;
mod compare;
#[path = "../../examples/history/main.rs"]
mod example;
mod export;
mod history;
pub mod merges;
mod policy;
mod tampering;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Returns the content of every file below a directory, by its path from there.
pub fn files(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for entry in std::fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        let name = PathBuf::from(path.file_name().unwrap());
        if path.is_dir() {
            let below = files(&path).into_iter();
            found.extend(below.map(|(path, content)| (name.join(path), content)));
        } else {
            found.insert(name, std::fs::read(&path).unwrap());
        }
    }
    found
}
