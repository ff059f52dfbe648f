//! Finds the compiled forms of downloaded crates among the files of a job.
//!
//! Cargo builds in *units*, such as a library or one run of a build script. A profile's directory,
//! such as `target/debug`, has these files for a unit:
//!
//! ```text
//! .fingerprint/PACKAGE-HASH/
//! build/PACKAGE-HASH/
//! deps/CRATE-HASH.d, deps/libCRATE-HASH.rlib and so on
//! ```
//!
//! The file that ends in `.d` lists the sources. With any other layout, nothing is found.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::{children, has_name, is_file};

const FINGERPRINTS: &str = ".fingerprint";

struct Unit {
    package: String,
    hash: String,
    /// Its files and directories.
    paths: Vec<PathBuf>,
}

/// Returns the files and directories of the packages whose sources all lie in `cache`.
///
/// `directory` is any directory of the job. The result is empty unless it holds Cargo's fingerprints.
pub(in crate::repo::warm) fn compiled_downloads(
    directory: &Path,
    cache: &Path,
) -> io::Result<Vec<PathBuf>> {
    let Some(profile) = directory.parent() else {
        return Ok(Vec::new());
    };
    if !directory.ends_with(FINGERPRINTS) {
        return Ok(Vec::new());
    }
    let mut units = units_of(profile)?;
    // The run of a build script has no list of sources, so packages are judged as a whole.
    let mut downloaded = BTreeSet::new();
    let mut own = BTreeSet::new();
    for unit in &units {
        for list in unit.source_lists()? {
            if begins_in(&list, cache)? {
                downloaded.insert(unit.package.clone());
            } else {
                own.insert(unit.package.clone());
            }
        }
    }
    units.retain(|unit| downloaded.contains(&unit.package) && !own.contains(&unit.package));
    Ok(units.into_iter().flat_map(|unit| unit.paths).collect())
}

fn units_of(profile: &Path) -> io::Result<Vec<Unit>> {
    let mut units = Vec::new();
    for path in children(&profile.join(FINGERPRINTS))? {
        if let Some((package, hash)) = name_and_hash(&path) {
            units.push(Unit {
                package: package.to_owned(),
                hash: hash.to_owned(),
                paths: vec![path.clone()],
            });
        }
    }
    for part in ["build", "deps"] {
        for path in children(&profile.join(part))? {
            if let Some((_, hash)) = name_and_hash(&path)
                && let Some(unit) = units.iter_mut().find(|unit| unit.hash == hash)
            {
                unit.paths.push(path.clone());
            }
        }
    }
    Ok(units)
}

/// Splits a file name of the form `NAME-HASH` or `NAME-HASH.REST`.
fn name_and_hash(path: &Path) -> Option<(&str, &str)> {
    let stem = path.file_name()?.to_str()?.split('.').next()?;
    stem.rsplit_once('-')
}

impl Unit {
    fn source_lists(&self) -> io::Result<Vec<PathBuf>> {
        let mut lists = self.paths.clone();
        for path in &self.paths {
            lists.extend(children(path)?);
        }
        lists.retain(|path| has_name(path, "*.d") && is_file(path));
        Ok(lists)
    }
}

/// Returns whether the first source of a list, the root of the crate, lies in a directory.
fn begins_in(list: &Path, directory: &Path) -> io::Result<bool> {
    let bytes = fs::read(list)?;
    let text = String::from_utf8_lossy(&bytes).replace("\\ ", " ");
    let sources = text.split_once(": ").map_or("", |(_, sources)| sources);
    Ok(Path::new(sources).starts_with(directory))
}
