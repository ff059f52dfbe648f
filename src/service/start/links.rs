//! Follows the links of a commit. An agent that obeys a link obeys its target.

use crate::charter::PathPattern;
use crate::client::Result;
use crate::id::Oid;
use crate::repo::{ObjectKind, Objects};

/// How many links one path may pass. Linux allows as many.
const MOST_LINKS: usize = 40;

/// Where a path leads.
pub(super) struct Way {
    /// The links that it passes.
    pub links: Vec<String>,
    /// The path without links. It need not exist.
    pub end: String,
}

/// Follows a path of a commit. Returns `None` if it leaves the repository, or goes in a circle.
pub(super) fn follow(objects: &Objects, commit: Oid, path: &str) -> Result<Option<Way>> {
    let mut pending = Vec::from_iter(path.rsplit('/').map(str::to_owned));
    let (mut names, mut links) = (Vec::new(), Vec::new());
    while let Some(name) = pending.pop() {
        match name.as_str() {
            "" | "." => continue,
            ".." if names.pop().is_some() => continue,
            ".." => return Ok(None),
            _ => names.push(name),
        }
        let here = names.join("/");
        if let Some(file) = objects.entry_at(commit, here.as_bytes())?
            && file.is_link()
        {
            let bytes = objects.expect(file.oid, ObjectKind::Blob)?;
            let target = String::from_utf8_lossy(&bytes);
            if target.starts_with('/') || links.len() == MOST_LINKS {
                return Ok(None);
            }
            names.pop();
            pending.extend(target.rsplit('/').map(str::to_owned));
            links.push(here);
        }
    }
    let end = names.join("/");
    Ok(Some(Way { links, end }))
}

/// Adds patterns for all that the links below `patterns` lead to.
pub(super) fn cover_targets(
    objects: &Objects,
    commit: Oid,
    patterns: &mut Vec<PathPattern>,
) -> Result<()> {
    let mut links = objects.changed_files(None, Some(commit))?;
    links.retain(|file| file.new.is_some_and(|it| it.is_link()));
    let mut paths = Vec::from_iter(links.iter().map(|it| String::from_utf8_lossy(&it.path)));
    // A link can stand for a directory that a pattern covers.
    while let Some(index) = paths
        .iter()
        .position(|it| covers(patterns, &format!("{it}/x")))
    {
        let Some(way) = follow(objects, commit, &paths.swap_remove(index))? else {
            continue;
        };
        for path in way.links.iter().chain([&way.end]) {
            // Patterns have no way to quote these characters.
            let text = format!("/{}", path.replace(['\\', '[', ' ', '*'], "?"));
            if !covers(patterns, path)
                && let Ok(pattern) = text.parse()
            {
                patterns.push(pattern);
            }
        }
    }
    Ok(())
}

fn covers(patterns: &[PathPattern], path: &str) -> bool {
    patterns.iter().any(|it| it.covers(path.as_bytes()))
}
