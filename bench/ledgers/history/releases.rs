//! Where the files of a history come from: the releases of a crate, or a directory that grows.
#![allow(dead_code, reason = "tests need no releases")]

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::Result;

/// The files of one release, by their paths.
pub struct Release {
    /// Its name and version.
    pub name: String,
    /// The content of each file.
    pub files: BTreeMap<String, Vec<u8>>,
}

/// A source of releases, the oldest first.
pub enum Releases {
    /// `.crate` files, as crates.io ships them.
    Crates(Vec<PathBuf>),
    /// The files of a directory, of which each release has a longer part. Needs no download.
    Growing {
        /// The directory.
        directory: PathBuf,
        /// The number of releases.
        count: usize,
    },
}

impl Releases {
    /// The releases in a directory of `.crate` files that `bench/ledgers/history/releases.txt` lists, in
    /// its order.
    pub fn fetched(directory: &Path, list: &Path) -> Result<Releases> {
        let listed = std::fs::read_to_string(list)?;
        let names = listed.lines().filter_map(|line| line.split("  ").nth(1));
        let files = names.map(|name| directory.join(name));
        let there: Vec<_> = files.take_while(|file| file.exists()).collect();
        if there.is_empty() {
            let directory = directory.display();
            return Err(format!(
                "{directory} has no releases: run bench/ledgers/history/fetch {directory}"
            )
            .into());
        }
        Ok(Releases::Crates(there))
    }

    /// The number of releases.
    pub fn count(&self) -> usize {
        match self {
            Releases::Crates(files) => files.len(),
            Releases::Growing { count, .. } => *count,
        }
    }

    /// Reads one release.
    pub fn read(&self, place: usize) -> Result<Release> {
        match self {
            Releases::Crates(files) => unpack(files.get(place).ok_or("there is no such release")?),
            Releases::Growing { directory, count } => grow(directory, place + 1, *count),
        }
    }
}

/// Unpacks a `.crate` file. Leaves out what Cargo adds to the files of the authors.
fn unpack(archive: &Path) -> Result<Release> {
    let name = archive.file_stem().ok_or("the release has no name")?;
    let name = name.to_string_lossy().into_owned();
    let directory = tempfile::tempdir()?;
    let mut tar = Command::new("tar");
    let status = tar.arg("-xzf").arg(archive).arg("-C").arg(directory.path());
    if !status.status()?.success() {
        return Err(format!("tar cannot unpack {}", archive.display()).into());
    }
    let mut files = BTreeMap::new();
    read_directory(&directory.path().join(&name), "", &mut files)?;
    let is_added = |path: &str| path.starts_with(".cargo") || path == "Cargo.lock";
    files.retain(|path, _| !is_added(path));
    Ok(Release { name, files })
}

/// Takes the first `part` of `whole` equal parts of each file. In the second half of the releases,
/// the files are in another directory.
fn grow(directory: &Path, part: usize, whole: usize) -> Result<Release> {
    let mut all = BTreeMap::new();
    read_directory(directory, "", &mut all)?;
    let place = if part * 2 > whole { "core" } else { "src" };
    let grown = all.into_iter().map(|(path, content)| {
        let lines: Vec<_> = content.split_inclusive(|byte| *byte == b'\n').collect();
        let kept = lines.len() * part / whole;
        let content: Vec<u8> = lines.into_iter().take(kept).flatten().copied().collect();
        (format!("{place}/{path}"), content)
    });
    Ok(Release {
        name: format!("part-{part}"),
        files: grown.filter(|(_, content)| !content.is_empty()).collect(),
    })
}

fn read_directory(
    directory: &Path,
    above: &str,
    files: &mut BTreeMap<String, Vec<u8>>,
) -> Result<()> {
    for entry in std::fs::read_dir(directory)? {
        let entry = entry?;
        let path = format!("{above}{}", entry.file_name().to_string_lossy());
        let kind = entry.file_type()?;
        if kind.is_dir() {
            read_directory(&entry.path(), &format!("{path}/"), files)?;
        } else if kind.is_file() {
            files.insert(path, std::fs::read(entry.path())?);
        }
    }
    Ok(())
}
