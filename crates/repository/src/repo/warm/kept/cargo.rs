//! Finds the compiled forms of downloaded crates among the files of a job.
//!
//! Cargo builds in *units*, such as a library or one run of a build script. A profile's directory,
//! such as `target/debug`, has a directory for each:
//!
//! ```text
//! build/PACKAGE/HASH/fingerprint/
//! build/PACKAGE/HASH/out/CRATE-HASH.d, libCRATE-HASH.rlib and so on
//! ```
//!
//! A project can pin an older Cargo, which spreads the files of a unit:
//!
//! ```text
//! .fingerprint/PACKAGE-HASH/
//! build/PACKAGE-HASH/
//! deps/CRATE-HASH.d, deps/libCRATE-HASH.rlib and so on
//! ```
//!
//! The file that ends in `.d` lists the sources. With any other layout, nothing is found.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::{children, has_name, is_directory, is_file};

const FINGERPRINTS: &str = ".fingerprint";

struct Unit {
    package: OsString,
    /// Its files and directories.
    paths: Vec<PathBuf>,
    /// The files among which its list of sources is.
    outputs: Vec<PathBuf>,
}

/// Returns the files and directories of the packages whose sources all lie in `cache`.
///
/// `directory` is any directory of the job. The result is empty unless it holds Cargo's units.
pub(in crate::repo::warm) fn compiled_downloads(
    directory: &Path,
    cache: &Path,
) -> io::Result<Vec<PathBuf>> {
    let mut units = match directory.parent() {
        Some(profile) if directory.ends_with(FINGERPRINTS) => spread_units(profile)?,
        Some(parent) if parent.ends_with("build") => units_of_package(directory)?,
        _ => return Ok(Vec::new()),
    };
    // The run of a build script has no list of sources, so packages are judged as a whole.
    let mut downloaded = BTreeSet::new();
    let mut own = BTreeSet::new();
    for unit in &units {
        let outputs = unit.outputs.iter();
        for list in outputs.filter(|path| has_name(path, "*.d") && is_file(path)) {
            if begins_in(list, cache)? {
                downloaded.insert(unit.package.clone());
            } else {
                own.insert(unit.package.clone());
            }
        }
    }
    units.retain(|unit| downloaded.contains(&unit.package) && !own.contains(&unit.package));
    Ok(units.into_iter().flat_map(|unit| unit.paths).collect())
}

fn units_of_package(package: &Path) -> io::Result<Vec<Unit>> {
    let mut units = Vec::new();
    for path in children(package)? {
        if !is_directory(&path.join("fingerprint")) {
            continue;
        }
        // What a build script writes is no list of Cargo's, whatever its name.
        let outputs = if is_directory(&path.join("run")) {
            Vec::new()
        } else {
            children(&path.join("out"))?
        };
        units.push(Unit {
            package: package.into(),
            paths: vec![path],
            outputs,
        });
    }
    Ok(units)
}

fn spread_units(profile: &Path) -> io::Result<Vec<Unit>> {
    let mut by_hash = BTreeMap::new();
    for path in children(&profile.join(FINGERPRINTS))? {
        if let Some((package, hash)) = name_and_hash(&path) {
            let unit = Unit {
                package: package.into(),
                paths: vec![path.clone()],
                outputs: Vec::new(),
            };
            by_hash.insert(hash.to_owned(), unit);
        }
    }
    for part in ["build", "deps"] {
        for path in children(&profile.join(part))? {
            if let Some((_, hash)) = name_and_hash(&path)
                && let Some(unit) = by_hash.get_mut(hash)
            {
                unit.outputs.extend(children(&path)?);
                unit.outputs.push(path.clone());
                unit.paths.push(path);
            }
        }
    }
    Ok(by_hash.into_values().collect())
}

/// Splits a file name of the form `NAME-HASH` or `NAME-HASH.REST`.
fn name_and_hash(path: &Path) -> Option<(&str, &str)> {
    let stem = path.file_name()?.to_str()?.split('.').next()?;
    stem.rsplit_once('-')
}

/// Returns whether the first source of a list, the root of the crate, lies in a directory.
fn begins_in(list: &Path, directory: &Path) -> io::Result<bool> {
    let bytes = fs::read(list)?;
    let text = String::from_utf8_lossy(&bytes).replace("\\ ", " ");
    let sources = text.split_once(": ").map_or("", |(_, sources)| sources);
    Ok(Path::new(sources).starts_with(directory))
}
