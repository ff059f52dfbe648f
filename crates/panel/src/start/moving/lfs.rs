//! The files of Git LFS that move with a panel: those that the forge may not have yet.
//!
//! The bundle has only their pointers, and the old machine removes its copies after the move.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::Path;

use git_quorum_team::{Error, Result};

use super::export_file::{LFS, NewExport};
use crate::service::forge::MirrorState;
use crate::service::state::PanelHome;
use crate::start::request::Site;

/// Adds the files of undecided changes, and of decided ones that the mirror has not pushed.
pub(crate) fn export(site: &Site<'_>, panel: &PanelHome, file: &mut NewExport) -> Result<()> {
    let session = site.session_of(panel)?;
    let tally = &session.loaded.tally;
    let changes = tally.unsettled().filter_map(|it| tally.ref_change(it.id));
    let mut ranges = Vec::from_iter(changes.map(|change| (change.from, change.to)));
    if let Some(mirror) = MirrorState::read(&panel.0)? {
        for last in tally.last_decisions() {
            ranges.push((mirror.mirrored, last.value));
        }
    }
    // The panel may not have copied the files of the newest change yet.
    let source = site.repo.git_dir().to_owned();
    let repo = session.repo.clone().with_sources([source]);
    let objects = session.loaded.objects();
    let mut found = BTreeMap::new();
    for (old, new) in ranges {
        // Git may have pruned the commits of a change that was abandoned long ago.
        if let Some(new) = new
            && objects.contains(new)?
            && objects.contains(old.unwrap_or(new))?
        {
            found.extend(repo.find_lfs_files(old, new)?);
        }
    }
    for (content, path) in found {
        file.add(&Path::new(LFS).join(content.to_string()), &path)?;
    }
    Ok(())
}

/// Copies the unpacked files into the clone of a new panel.
pub(crate) fn import(site: &Site<'_>, draft: &PanelHome) -> Result<()> {
    let directory = draft.0.join(LFS);
    if !directory.exists() {
        return Ok(());
    }
    let clone = site.open(&draft.clone_directory())?;
    for entry in fs::read_dir(&directory).map_err(|it| Error::file(&directory, it))? {
        let entry = entry.map_err(|error| Error::file(&directory, error))?;
        if let Ok(content) = entry.file_name().to_string_lossy().parse() {
            let path = entry.path();
            let file = File::open(&path).map_err(|error| Error::file(&path, error))?;
            clone.add_lfs_file(content, file)?;
        }
    }
    Ok(())
}
