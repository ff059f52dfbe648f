//! Copies of a world's files, so that a set-up which many tests share runs only once.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

use walkdir::WalkDir;

use super::write_program;

/// Gives a directory the files that `set_up` leaves in it. Runs `set_up` for the first directory
/// with this key, and copies its result into later ones.
///
/// The key must name everything that the set-up depends on. The set-up must leave no process
/// behind, and only text files may name the directory.
pub fn set_up_once(key: &str, directory: &Path, set_up: impl FnOnce()) {
    static TEMPLATES: Mutex<BTreeMap<String, Arc<OnceLock<Template>>>> =
        Mutex::new(BTreeMap::new());
    let cell = TEMPLATES
        .lock()
        .unwrap()
        .entry(key.to_owned())
        .or_default()
        .clone();
    let template = cell.get_or_init(|| {
        set_up();
        Template::read(directory)
    });
    if template.origin != directory {
        template.write(directory);
    }
}

struct Template {
    origin: PathBuf,
    /// Each directory comes before its contents.
    entries: Vec<Entry>,
}

struct Entry {
    path: PathBuf,
    permissions: Permissions,
    /// `None` for a directory.
    content: Option<Vec<u8>>,
}

impl Template {
    fn read(origin: &Path) -> Template {
        let mut entries = Vec::new();
        for found in WalkDir::new(origin).min_depth(1) {
            let found = found.unwrap();
            assert!(!found.path_is_symlink(), "a template holds no links");
            let content = if found.file_type().is_dir() {
                None
            } else {
                Some(fs::read(found.path()).unwrap())
            };
            entries.push(Entry {
                path: found.path().strip_prefix(origin).unwrap().to_owned(),
                permissions: found.path().symlink_metadata().unwrap().permissions(),
                content,
            });
        }
        Template {
            origin: origin.to_owned(),
            entries,
        }
    }

    fn write(&self, directory: &Path) {
        for entry in &self.entries {
            let path = directory.join(&entry.path);
            match &entry.content {
                None => fs::create_dir_all(&path).unwrap(),
                Some(script) if script.starts_with(b"#!") => {
                    write_program(&path, self.relocate(script, directory));
                }
                Some(content) => fs::write(&path, self.relocate(content, directory)).unwrap(),
            }
            fs::set_permissions(&path, entry.permissions.clone()).unwrap();
        }
    }

    /// Replaces the path of the first directory in a text, such as the URL of a remote.
    fn relocate(&self, content: &[u8], directory: &Path) -> Vec<u8> {
        let origin = self.origin.to_str().unwrap();
        if let Ok(text) = str::from_utf8(content) {
            return text.replace(origin, directory.to_str().unwrap()).into();
        }
        let is_tied = String::from_utf8_lossy(content).contains(origin);
        assert!(!is_tied, "a binary file names {origin}");
        content.to_vec()
    }
}
