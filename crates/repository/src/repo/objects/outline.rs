//! Reads a commit that anybody may have pushed to a forge branch (`ledger-spec/pull-requests.md`,
//! sections 3 and 7). Asks less of its form than a change digest does.

use git_quorum_core::id::{Digest, Oid};

use super::database::{MAX_BYTES, ObjectKind, Objects};
use super::tree::id_line;
use crate::repo::RepoError;

/// The tree, the parents and the author digest of a commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommitOutline {
    pub tree: Oid,
    pub parents: Vec<Oid>,
    /// The SHA-256 of the author line. `None` unless the commit has one parent, has one such line,
    /// and is small enough for a change digest.
    pub author: Option<Digest>,
}

impl Objects {
    /// Reads a commit of any size.
    pub fn outline(&self, commit: Oid) -> Result<CommitOutline, RepoError> {
        let malformed = |why| RepoError::Malformed { oid: commit, why };
        match self.read(commit)? {
            Some(object) if object.kind == ObjectKind::Commit => {
                parse(&object.data, commit).map_err(malformed)
            }
            Some(_) => Err(malformed("it is not a commit")),
            None if self.repo().is_shallow() => Err(RepoError::Shallow(commit)),
            None => Err(RepoError::Missing(commit)),
        }
    }
}

fn parse(raw: &[u8], commit: Oid) -> Result<CommitOutline, &'static str> {
    let format = commit.format();
    let (tree, mut rest) =
        id_line(raw, b"tree ", format).ok_or("it does not begin with its tree")?;
    let mut parents = Vec::new();
    while rest.starts_with(b"parent ") {
        let (parent, after) =
            id_line(rest, b"parent ", format).ok_or("a parent is not an object id")?;
        parents.push(parent);
        rest = after;
    }
    let mut authors = rest
        .split(|byte| *byte == b'\n')
        .take_while(|line| !line.is_empty())
        .filter(|line| line.starts_with(b"author "));
    let is_plain = parents.len() == 1 && raw.len() as u64 <= MAX_BYTES;
    let author = match (authors.next(), authors.next()) {
        (Some(line), None) if is_plain => Some(Digest::of(line)),
        _ => None,
    };
    Ok(CommitOutline {
        tree,
        parents,
        author,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const AUTHOR: &str = "author A <a@example.org> 1 +0000";

    /// Parses a commit that has these lines after its tree. `P` stands for an object id.
    fn outline(lines: &str) -> Result<CommitOutline, &'static str> {
        let id = Oid::new([1; 20]);
        let raw = format!("tree {id}\n{}", lines.replace('P', &id.to_string()));
        parse(raw.as_bytes(), id)
    }

    #[test]
    fn only_the_parent_lines_directly_after_the_tree_name_parents() {
        let late = outline(&format!("parent P\n{AUTHOR}\nparent P\n\ntitle\n")).unwrap();
        assert_eq!(late.parents.len(), 1);
        assert_eq!(outline("parent P\n\ntitle\n").unwrap().parents.len(), 1);
        assert!(outline("parent P\nparent nothing\n\ntitle\n").is_err());
    }

    #[test]
    fn an_author_digest_needs_one_parent_one_author_line_and_a_moderate_size() {
        let digest = |lines: String| outline(&lines).unwrap().author;
        let expected = Some(Digest::of(AUTHOR.as_bytes()));
        assert_eq!(
            digest(format!("parent P\n{AUTHOR}\n\n{AUTHOR}\n")),
            expected
        );
        assert_eq!(digest(format!("{AUTHOR}\n\n")), None);
        assert_eq!(digest(format!("parent P\nparent P\n{AUTHOR}\n\n")), None);
        assert_eq!(digest(format!("parent P\n{AUTHOR}\n{AUTHOR}\n\n")), None);
        let long = "x".repeat(MAX_BYTES as usize);
        assert_eq!(digest(format!("parent P\n{AUTHOR}\n\n{long}")), None);
    }
}
