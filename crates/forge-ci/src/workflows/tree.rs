//! Finds the workflow files in the tree of a commit.

use git_quorum_core::id::Oid;
use git_quorum_forge::Kind;
use git_quorum_repository::reader;
use git_quorum_repository::repo::{ObjectKind, Objects};
use git_quorum_team::Result;
use git_quorum_team::detection::ci::yaml;

use super::files::Workflows;

pub fn read_workflows(objects: &Objects, forge: Kind, commit: Oid) -> Result<Workflows> {
    let Some((directory, tree)) = find_directory(objects, forge, commit)? else {
        return Ok(Workflows::default());
    };
    let mut workflows = Workflows {
        directory,
        ..Workflows::default()
    };
    for entry in objects.changed_files_of_trees(None, Some(tree))? {
        let path = String::from_utf8_lossy(&entry.path);
        let Some(file) = entry.new else { continue };
        if !is_workflow(forge, &path) {
            continue;
        }
        let mut bytes = Vec::new();
        if file.is_regular() && objects.size_of(file.oid)? <= yaml::FILE_BYTES as u64 {
            bytes = objects.expect(file.oid, ObjectKind::Blob)?;
        }
        workflows.add(forge, &path, &reader::to_text_lossy(&bytes));
    }
    Ok(workflows)
}

/// Returns the tree of the first directory that exists. The forge reads no other.
pub fn workflow_directory(objects: &Objects, forge: Kind, commit: Oid) -> Result<Option<Oid>> {
    Ok(find_directory(objects, forge, commit)?.map(|(_, tree)| tree))
}

/// The same with its path.
pub fn find_directory(
    objects: &Objects,
    forge: Kind,
    commit: Oid,
) -> Result<Option<(&'static str, Oid)>> {
    let paths: &[&'static str] = match forge {
        Kind::GitHub => &[".github/workflows"],
        Kind::Gitea => &[
            ".forgejo/workflows",
            ".gitea/workflows",
            ".github/workflows",
        ],
    };
    for path in paths {
        if let Some(entry) = objects.entry_at(commit, path.as_bytes())?
            && entry.is_directory()
        {
            return Ok(Some((path, entry.oid)));
        }
    }
    Ok(None)
}

/// GitHub does not look into subdirectories.
fn is_workflow(forge: Kind, path: &str) -> bool {
    (path.ends_with(".yml") || path.ends_with(".yaml"))
        && (forge == Kind::Gitea || !path.contains('/'))
}
