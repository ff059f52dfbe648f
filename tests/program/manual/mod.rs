//! Checks the manual as a whole: its links, its commands, and the pages that come from the program.

mod demo_page;
mod generated;
mod links;
mod lists;
mod pasting;
mod roff;
mod running_output;

use std::fs;
use std::path::{Path, PathBuf};

/// Returns the top directory of the repository.
fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Lists the files below a directory of the repository, relative to its top and without builds.
fn files(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(root().join(directory)).unwrap() {
        let entry = entry.unwrap();
        let (name, kind) = (entry.file_name(), entry.file_type().unwrap());
        if kind.is_file() {
            found.push(directory.join(name));
        } else if kind.is_dir() && !matches!(name.to_str(), Some(".git" | "target" | "venv")) {
            found.extend(files(&directory.join(name)));
        }
    }
    found.sort();
    found
}

/// Lists the Markdown files below a directory of the repository.
fn pages(directory: &str) -> Vec<PathBuf> {
    let mut pages = files(Path::new(directory));
    pages.retain(|path| path.extension().is_some_and(|extension| extension == "md"));
    pages
}

/// Reads a file of the repository. Bytes that are not UTF-8 are replaced.
fn read(path: &Path) -> String {
    String::from_utf8_lossy(&fs::read(root().join(path)).unwrap()).into_owned()
}
