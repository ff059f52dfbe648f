//! Follows the links of a commit. An agent that obeys a link obeys its target.

use git_quorum_core::charter::PathPattern;
use git_quorum_core::id::Oid;

use crate::Result;
pub use git_quorum_repository::repo::Way;
use git_quorum_repository::repo::{Destination, Links, Objects};

/// Follows a path of a commit. Returns `None` if it leaves the repository, or goes in a circle.
pub fn follow(objects: &Objects, commit: Oid, path: &str) -> Result<Option<Way>> {
    Ok(match objects.follow(commit, path)? {
        Destination::Inside(way) => Some(way),
        Destination::Outside | Destination::Circle => None,
    })
}

/// Adds patterns for all that the links below `patterns` lead to.
pub fn cover_targets(
    objects: &Objects,
    commit: Oid,
    patterns: &mut Vec<PathPattern>,
) -> Result<()> {
    let links = Links::of(objects, Some(commit))?;
    let mut paths = Vec::from_iter(links.paths());
    // A link can stand for a directory that a pattern covers.
    while let Some(index) = paths
        .iter()
        .position(|it| covers(patterns, &format!("{it}/x")))
    {
        let Destination::Inside(way) = links.follow(paths.swap_remove(index)) else {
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
