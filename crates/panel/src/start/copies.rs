//! Copies of the scripts and files that settings name, out of the reach of an agent's edits.

use std::fs::{self, DirEntry, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use git_quorum_core::id::Digest;
use git_quorum_repository::quote;
use git_quorum_repository::repo::list_directory;
use git_quorum_team::error::path_setting;
use git_quorum_team::file::{create_private_directory, directory_of, remove_if_present, replace};
use git_quorum_team::{Error, Result};

use super::request::{Site, usage};
use crate::service::state::{PanelHome, SignedSettings};

/// Returns where the copy of a file belongs. That depends on its name and content, so a new copy
/// never replaces one that the owner has signed.
fn path_of_copy(site: &Site<'_>, file: &Path) -> Result<PathBuf> {
    let name = file.file_name().unwrap_or_default();
    let bytes = fs::read(file).map_err(|error| Error::file(file, error))?;
    let digest = Digest::of(&[name.as_encoded_bytes(), b"/", &bytes].concat());
    let directory = format!("{:.32}", digest.to_string());
    Ok(site.home.copies().join(directory).join(name))
}

fn is_intact(site: &Site<'_>, copy: &Path) -> bool {
    path_of_copy(site, copy).is_ok_and(|path| path == copy)
}

/// Copies a file, and returns the path of the copy.
pub(super) fn copy(site: &Site<'_>, file: &Path) -> Result<String> {
    let copy = path_of_copy(site, file)?;
    if !is_intact(site, &copy) {
        create_private_directory(directory_of(&copy))?;
        remove_if_present(&copy)?;
    }
    // Also for an intact copy, whose original may have become executable.
    let permissions =
        fs::metadata(file).and_then(|it| fs::set_permissions(&copy, it.permissions()));
    let copied = permissions.or_else(|_| fs::copy(file, &copy).map(drop));
    copied.map_err(|error| Error::file(&copy, error))?;
    path_setting(&copy)
}

/// Writes a secret to a file that only the user can read, and returns its path.
pub(super) fn copy_of_value(site: &Site<'_>, name: &str, value: &[u8]) -> Result<String> {
    let scratch = &site.host.options.scratch;
    let directory = tempfile::tempdir_in(scratch).map_err(|error| Error::file(scratch, error))?;
    let file = directory.path().join(name);
    replace(&file, value)?;
    copy(site, &file)
}

/// Corrects the paths of copies in the text of settings, after the data directory has moved.
pub(super) fn relocate(site: &Site<'_>, text: &str, signed: &SignedSettings) -> Result<String> {
    let old = signed.files().find_map(|file| file.ancestors().nth(2));
    match old {
        Some(old) if !old.exists() => {
            Ok(text.replace(&path_setting(old)?, &path_setting(&site.home.copies())?))
        }
        _ => Ok(text.to_owned()),
    }
}

/// Gives the keys and the copied scripts of a panel their modes again, which a backup may have lost.
pub(super) fn restore_modes(
    site: &Site<'_>,
    panel: &PanelHome,
    signed: &SignedSettings,
) -> io::Result<()> {
    for entry in list_directory(&panel.keys()).map_err(io::Error::other)? {
        let key = entry.path();
        if key.extension().is_none_or(|it| it != "pub") && key.metadata()?.mode() & 0o077 != 0 {
            fs::set_permissions(&key, Permissions::from_mode(0o600))?;
            site.tell(&format!(
                "{} was not private, and is now.",
                quote::path(&key)
            ));
        }
    }
    for copy in signed.files() {
        if copy.metadata()?.mode() & 0o100 == 0 && fs::read(copy)?.starts_with(b"#!") {
            fs::set_permissions(copy, Permissions::from_mode(0o700))?;
        }
    }
    Ok(())
}

/// Lists the copies that the text of settings names. Fails if one was edited.
pub(super) fn named_in(site: &Site<'_>, text: &str) -> Result<Vec<PathBuf>> {
    let mut named = Vec::new();
    for directory in list_directory(&site.home.copies())? {
        if text.contains(&*directory.file_name().to_string_lossy()) {
            let files = list_directory(&directory.path())?;
            named.extend(files.iter().map(DirEntry::path));
        }
    }
    named.retain(|file| file.is_file());
    if let Some(edited) = named.iter().find(|copy| !is_intact(site, copy)) {
        let message = format!("{} was edited after it was copied.", quote::path(edited));
        return Err(usage(
            message,
            "name the original again, with --reviewer, --check-file or --env",
        ));
    }
    Ok(named)
}
