//! What a job's directory should hold, and with which dates. Reads no file.

use std::collections::BTreeSet;
use std::time::Duration;

use super::Warmth;
use super::contents::{
    CACHE, Content, Contents, Entry, FILES, HOME, Key, key_below, path_in_commit, split,
};
use super::kept::{Keeping, matches_name};
use crate::repo::TreeFile;
use crate::repo::objects::export::listing::Listing;

/// The names of manifests, lock files, build scripts, and schemas from which code is generated. They
/// are in lower case, and `*` stands for any text.
const BUILD_FILES: &str = "\
    .gitignore .gitmodules .tool-versions *mise.toml .*-version .nvmrc *.lock *.lockb *.lockfile \
    *-lock.json *-lock.yaml package.json npm-shrinkwrap.json pnpm-workspace.yaml .npmrc .yarnrc* \
    bunfig.toml deno.json* tsconfig*.json cargo.toml build.rs rust-toolchain* go.mod go.sum go.work \
    pyproject.toml setup.py setup.cfg tox.* noxfile.py pipfile uv.toml poetry.toml \
    requirements*.txt *requirements.txt *.in constraints*.txt environment.y* pom.xml *.gradle \
    *.gradle.kts gradle*.properties *.versions.toml *.sbt cmakelists.txt *.cmake cmakepresets.json \
    meson.build meson.options meson_options.txt *.wrap *makefile makefile.* *.mk configure \
    configure.ac *justfile taskfile.y* gemfile *.gemspec composer.json mix.exs *.cabal *.csproj \
    *.sln package.swift build.zig* *.bazel *.bzl *.tgz *.whl \
    *.prisma *.graphql *.graphqls *.gql *.proto *.thrift *.avsc *.xsd *.wsdl openapi.* swagger.*";

/// Directories whose files are applied once, to a dependency or to a database, or say how to build.
const BUILD_DIRECTORIES: &str =
    ".cargo .mvn requirements patches packagefiles migrations migration migrate alembic";

/// Returns what the directory should hold for a commit, and whether that has the ignored files.
/// What differs from the warm tree gets the date `fresh`.
pub(super) fn wanted(
    listing: &Listing,
    warm: &Contents,
    (asked, keeping): (Warmth, Keeping),
    fresh: Duration,
) -> (Contents, Warmth) {
    let mut wanted = of_commit(listing, fresh);
    let warmth = match asked {
        Warmth::Warm => restore_ignored_files(&mut wanted, warm, keeping, fresh),
        Warmth::Cold => Warmth::Cold,
    };
    restore(&mut wanted, warm, |key| key.starts_with(CACHE));
    (wanted, warmth)
}

/// Adds the ignored files that a job may start with. Returns `Cold` if it gets none.
fn restore_ignored_files(
    wanted: &mut Contents,
    warm: &Contents,
    keeping: Keeping,
    fresh: Duration,
) -> Warmth {
    match keeping {
        Keeping::Dependencies => {
            // A directory that the commit has removed must not come back around a `target`.
            let sources = source_directories(warm);
            let added = restore(wanted, warm, |key| {
                key.starts_with(FILES) && !sources.contains(key)
            });
            if added > 0 {
                Warmth::Warm
            } else {
                Warmth::Cold
            }
        }
        Keeping::Everything if may_start_from(warm, wanted) => {
            take_dates(wanted, warm, fresh);
            restore(wanted, warm, |key| key.starts_with(FILES));
            Warmth::Warm
        }
        Keeping::Everything => Warmth::Cold,
    }
}

/// Adds the chosen entries that a job wrote, where the commit leaves room. Returns how many.
fn restore(wanted: &mut Contents, warm: &Contents, is_chosen: impl Fn(&[u8]) -> bool) -> usize {
    let before = wanted.entries.len();
    for (key, entry) in &warm.entries {
        let parent = wanted.entries.get(split(key).0);
        if is_chosen(key) && !entry.is_tracked() && parent.is_some_and(Entry::is_directory) {
            wanted.entries.entry(key.clone()).or_insert(entry.clone());
        }
    }
    wanted.entries.len() - before
}

/// Returns the directories that have a tracked file somewhere below them.
fn source_directories(contents: &Contents) -> BTreeSet<&[u8]> {
    let mut directories = BTreeSet::new();
    for (key, entry) in &contents.entries {
        let mut parent = split(key).0;
        while entry.is_tracked() && !parent.is_empty() && directories.insert(parent) {
            parent = split(parent).0;
        }
    }
    directories
}

fn of_commit(listing: &Listing, fresh: Duration) -> Contents {
    let directory = Entry::unwritten(Content::Directory { mode: 0o755 }, fresh);
    let mut wanted = Contents {
        attributes: Some(listing.attributes),
        ..Contents::default()
    };
    for key in [FILES, CACHE, HOME] {
        wanted.entries.insert(key.to_vec(), directory.clone());
    }
    for part in &listing.parts {
        let top = key_below(FILES, &part.path);
        for (path, file) in &part.files {
            let key = key_below(&top, path);
            let mut parent = split(&key).0;
            while !wanted.entries.contains_key(parent) {
                wanted.entries.insert(parent.to_vec(), directory.clone());
                parent = split(parent).0;
            }
            let (mode, oid) = (file.mode, file.oid);
            if file.is_submodule() {
                wanted.entries.insert(key, directory.clone());
            } else {
                let tracked = Entry::unwritten(Content::Tracked { mode, oid }, fresh);
                wanted.entries.insert(key, tracked);
            }
        }
    }
    wanted
}

/// Returns whether build tools notice every difference between the warm tree and a commit.
///
/// They compare dates. So they overlook a file that is gone, a link that leads to an older file, and
/// a change of their own rules.
fn may_start_from(warm: &Contents, commit: &Contents) -> bool {
    let mut earlier = warm.entries.iter().filter(|(_, it)| it.is_tracked());
    if warm.attributes != commit.attributes
        || !earlier.all(|(key, _)| commit.entries.get(key).is_some_and(Entry::is_tracked))
    {
        return false;
    }
    commit.entries.iter().all(|(key, entry)| {
        let Content::Tracked { mode, oid } = entry.content else {
            return true;
        };
        match warm.entries.get(key) {
            Some(old) if old.content == entry.content => true,
            _ => {
                !TreeFile { mode, oid }.is_link()
                    && !is_build_file(path_in_commit(key).unwrap_or(key))
            }
        }
    })
}

/// Returns whether a path of a commit says how to build a project, or what to install for it.
pub fn is_build_file(path: &[u8]) -> bool {
    let path = String::from_utf8_lossy(path).to_lowercase();
    let (directory, name) = path.rsplit_once('/').unwrap_or(("", &path));
    let mut directories = BUILD_DIRECTORIES.split_whitespace();
    let mut patterns = BUILD_FILES.split_whitespace();
    directories.any(|known| directory.split('/').any(|it| it == known))
        || patterns.any(|pattern| matches_name(pattern, name))
}

/// Returns the directory and the extension of a file. `None` at the top, where files are of all sorts.
fn kind_of(key: &[u8]) -> Option<(&[u8], &[u8])> {
    let (directory, name) = split(key);
    let dot = name.iter().rposition(|byte| *byte == b'.')?;
    (directory != FILES).then_some((directory, name.get(dot..)?))
}

/// Gives the warm tree's date to each file that is as it was there. A directory keeps its date unless
/// one of its entries is new, as after `git checkout`.
///
/// A new file also dates those of its kind anew. A build that reads all of them, as a macro
/// that embeds a directory does, watches only those that it has seen.
fn take_dates(wanted: &mut Contents, warm: &Contents, fresh: Duration) {
    let keys = wanted.entries.keys();
    let added = Vec::from_iter(keys.filter(|key| !warm.entries.contains_key(*key)).cloned());
    let new_kinds = BTreeSet::from_iter(added.iter().filter_map(|key| kind_of(key)));
    let mut touched: Vec<Key> = Vec::new();
    for (key, entry) in &mut wanted.entries {
        match warm.entries.get(key) {
            Some(old) if old.is_directory() && entry.is_directory() => {
                entry.modified = old.modified;
            }
            _ if kind_of(key).is_some_and(|kind| new_kinds.contains(&kind)) => {
                touched.push(split(key).0.to_vec());
            }
            Some(old) if old.content == entry.content && old.stamp.is_some() => {
                entry.modified = old.modified;
            }
            _ => touched.push(split(key).0.to_vec()),
        }
    }
    for key in touched {
        if let Some(directory) = wanted.entries.get_mut(&key) {
            directory.modified = fresh;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn manifests_lock_files_and_build_scripts_are_known_at_any_depth() {
        for path in [
            "Cargo.lock",
            "web/package.json",
            "GNUmakefile",
            "requirements-dev.txt",
            "requirements/base.txt",
            ".python-version",
            "app/build.gradle.kts",
            ".cargo/config.toml",
            "subprojects/packagefiles/lib/config.h",
            "app/migrations/0001_initial.py",
            "api/schema.graphql",
        ] {
            assert!(is_build_file(path.as_bytes()), "{path}");
        }
        for path in ["src/lock.rs", "notes.txt", "setup.py.md", "version"] {
            assert!(!is_build_file(path.as_bytes()), "{path}");
        }
    }
}
