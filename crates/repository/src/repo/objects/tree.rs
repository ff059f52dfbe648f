//! Parses raw trees, commits and tags strictly. Knows nothing of where they are stored.

use std::collections::BTreeSet;

use git_quorum_core::id::{ObjectFormat, Oid};

use crate::repo::RepoError;

/// The mode of a directory.
pub(super) const TREE: u32 = 0o040_000;
/// The mode of a submodule's commit.
pub(super) const GITLINK: u32 = 0o160_000;

/// The modes that Git writes into trees, and one that old versions wrote (0o100664).
const MODES: [(&[u8], u32); 6] = [
    (b"100644", 0o100_644),
    (b"100755", 0o100_755),
    (b"100664", 0o100_664),
    (b"120000", 0o120_000),
    (b"160000", GITLINK),
    (b"40000", TREE),
];

/// One entry of a tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct TreeEntry<'a> {
    pub name: &'a [u8],
    pub mode: u32,
    pub oid: Oid,
}

impl TreeEntry<'_> {
    pub(crate) fn is_tree(&self) -> bool {
        self.mode == TREE
    }

    /// Returns the bytes that Git sorts entries by: a directory's name counts as if a slash
    /// followed.
    pub(crate) fn key(&self) -> impl Iterator<Item = u8> + '_ {
        self.name
            .iter()
            .copied()
            .chain(self.is_tree().then_some(b'/'))
    }
}

/// Parses the entries of a tree.
///
/// # Errors
/// If a mode is unknown, a file cannot have the name, or names are repeated or not in order.
fn parse_tree(mut raw: &[u8], format: ObjectFormat) -> Result<Vec<TreeEntry<'_>>, &'static str> {
    let mut entries: Vec<TreeEntry<'_>> = Vec::new();
    let mut names = BTreeSet::new();
    while !raw.is_empty() {
        let (entry, rest) = parse_entry(raw, format)?;
        if entries.last().is_some_and(|it| it.key().ge(entry.key())) {
            return Err("its entries are not in order");
        }
        if !names.insert(entry.name) {
            return Err("a name occurs twice in it");
        }
        entries.push(entry);
        raw = rest;
    }
    Ok(entries)
}

/// Parses the tree with this id.
pub(super) fn entries(oid: Oid, raw: &[u8]) -> Result<Vec<TreeEntry<'_>>, RepoError> {
    parse_tree(raw, oid.format()).map_err(|why| RepoError::Malformed { oid, why })
}

/// The same for a tree that one side of a change may lack.
pub(super) fn entries_if_any(
    oid: Option<Oid>,
    raw: &[u8],
) -> Result<Vec<TreeEntry<'_>>, RepoError> {
    oid.map_or(Ok(Vec::new()), |oid| entries(oid, raw))
}

/// Returns the bytes of a tree with these entries, in the order that Git wants.
pub(super) fn encode_tree(mut entries: Vec<TreeEntry<'_>>) -> Vec<u8> {
    entries.sort_by(|a, b| a.key().cmp(b.key()));
    let mut raw = Vec::new();
    for entry in entries {
        raw.extend_from_slice(format!("{:o} ", entry.mode).as_bytes());
        raw.extend_from_slice(entry.name);
        raw.push(0);
        raw.extend_from_slice(entry.oid.bytes());
    }
    raw
}

fn parse_entry(raw: &[u8], format: ObjectFormat) -> Result<(TreeEntry<'_>, &[u8]), &'static str> {
    let cut = "it ends within an entry";
    let (mode, rest) = split(raw, b' ').ok_or(cut)?;
    let (name, rest) = split(rest, 0).ok_or(cut)?;
    let (oid, rest) = rest.split_at_checked(format.id_bytes()).ok_or(cut)?;
    let oid = Oid::read_bytes(oid).ok_or(cut)?;
    let (_, mode) = *MODES
        .iter()
        .find(|(text, _)| *text == mode)
        .ok_or("an entry has an unknown mode")?;
    if matches!(name, b"" | b"." | b".." | b".git") || name.contains(&b'/') {
        return Err("an entry has a name that no file can have");
    }
    Ok((TreeEntry { name, mode, oid }, rest))
}

/// Returns the bytes before and after the first `separator`. Returns `None` if there is no
/// separator.
fn split(raw: &[u8], separator: u8) -> Option<(&[u8], &[u8])> {
    let at = raw.iter().position(|b| *b == separator)?;
    Some((raw.get(..at)?, raw.get(at + 1..)?))
}

/// What the headers of a commit name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Links {
    pub tree: Oid,
    pub parents: Vec<Oid>,
    /// The seconds since 1970, as the committer claims them. `None` if the commit names none.
    pub time: Option<u64>,
}

/// Parses the headers of a commit, up to the committer.
pub(super) fn parse_commit(raw: &[u8], format: ObjectFormat) -> Result<Links, &'static str> {
    let (tree, mut rest) =
        id_line(raw, b"tree ", format).ok_or("it does not begin with its tree")?;
    let mut parents = Vec::new();
    while let Some((parent, after)) = id_line(rest, b"parent ", format) {
        parents.push(parent);
        rest = after;
    }
    if !rest.starts_with(b"author ") {
        return Err("its author does not follow its parents");
    }
    let committer = rest.split(|byte| *byte == b'\n').nth(1);
    let time = committer.and_then(committer_time);
    Ok(Links {
        tree,
        parents,
        time,
    })
}

/// Returns the time in a line of the committer. The time zone comes after it.
fn committer_time(line: &[u8]) -> Option<u64> {
    let words = line.strip_prefix(b"committer ")?;
    let time = words.rsplit(|byte| *byte == b' ').nth(1)?;
    std::str::from_utf8(time).ok()?.parse().ok()
}

/// Parses the first lines of an annotated tag: the commit or tag that it names.
pub(super) fn parse_tag(raw: &[u8], format: ObjectFormat) -> Result<Oid, &'static str> {
    let (target, rest) =
        id_line(raw, b"object ", format).ok_or("it does not begin with the tagged object")?;
    if rest.starts_with(b"type commit\n") || rest.starts_with(b"type tag\n") {
        Ok(target)
    } else {
        Err("it does not tag a commit")
    }
}

/// Returns whether an annotated tag says that it names a blob or a tree.
pub(super) fn tags_blob_or_tree(raw: &[u8], format: ObjectFormat) -> bool {
    id_line(raw, b"object ", format).is_some_and(|(_, rest)| {
        rest.starts_with(b"type blob\n") || rest.starts_with(b"type tree\n")
    })
}

/// Parses a line of `word` and an object id. Returns the id and the bytes after the line.
pub(super) fn id_line<'a>(
    raw: &'a [u8],
    word: &[u8],
    format: ObjectFormat,
) -> Option<(Oid, &'a [u8])> {
    let (hex, rest) = raw
        .strip_prefix(word)?
        .split_at_checked(2 * format.id_bytes())?;
    let oid = std::str::from_utf8(hex).ok()?.parse().ok()?;
    Some((oid, rest.strip_prefix(b"\n")?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn raw(format: ObjectFormat, entries: &[(&str, &[u8])]) -> Vec<u8> {
        let id = vec![1; format.id_bytes()];
        let line =
            |(mode, name): &(&str, &[u8])| [mode.as_bytes(), b" ", name, b"\0", &id[..]].concat();
        entries.iter().flat_map(line).collect()
    }

    #[test]
    fn a_tree_in_gits_order_is_accepted() {
        let entries: [(&str, &[u8]); 5] = [
            ("100644", b"a"),
            ("100755", b"a-b"),
            ("40000", b"b"),
            ("120000", b"b0"),
            ("160000", b"\xff"),
        ];
        for format in ObjectFormat::ALL {
            let tree = raw(format, &entries);
            let parsed = parse_tree(&tree, format).unwrap();
            assert_eq!(parsed.len(), 5);
            assert!(parsed.iter().all(|entry| entry.oid.format() == format));
            assert_eq!(parse_tree(b"", format).unwrap(), []);
        }
    }

    #[test]
    fn a_tree_with_wrong_order_modes_or_names_is_refused() {
        let bad: [&[(&str, &[u8])]; 15] = [
            &[("100644", b"b"), ("100644", b"a")],
            &[("100644", b"a"), ("100644", b"a")],
            &[("100644", b"a"), ("100644", b"a-b"), ("40000", b"a")],
            &[("40000", b"a"), ("100644", b"a-b")],
            &[("40000", b"a"), ("100644", b"a")],
            &[("100644", b"")],
            &[("100644", b".")],
            &[("40000", b"..")],
            &[("40000", b".git")],
            &[("100644", b"a/b")],
            &[("040000", b"a")],
            &[("0100644", b"a")],
            &[("100600", b"a")],
            &[("", b"a")],
            &[("10064x", b"a")],
        ];
        for entries in bad {
            for format in ObjectFormat::ALL {
                let tree = raw(format, entries);
                assert!(parse_tree(&tree, format).is_err(), "{entries:?}");
            }
        }
        for format in ObjectFormat::ALL {
            let good = raw(format, &[("100644", b"a")]);
            for cut in 1..good.len() {
                assert!(parse_tree(&good[..cut], format).is_err(), "cut at {cut}");
            }
        }
    }

    #[test]
    fn the_tree_and_parents_are_read_from_the_first_lines_of_a_commit() {
        let (t, p, q) = ("11".repeat(20), "22".repeat(20), "33".repeat(20));
        let good = format!("tree {t}\nparent {p}\nparent {q}\nauthor a\n\nparent {t}\n");
        let links = parse_commit(good.as_bytes(), ObjectFormat::Sha1).unwrap();
        assert_eq!(
            (links.tree, links.parents),
            (
                Oid::new([0x11; 20]),
                vec![Oid::new([0x22; 20]), Oid::new([0x33; 20])]
            )
        );
        for bad in [
            String::new(),
            format!("parent {p}\ntree {t}\nauthor a"),
            format!("tree {t}\ntree {t}\nauthor a"),
            format!("tree {t}\nparent {p} \nauthor a"),
            format!("tree {t}\nparent {}\nauthor a", p.replace('2', "A")),
            format!("tree {t}\ngpgsig x\nparent {p}\nauthor a"),
        ] {
            assert!(
                parse_commit(bad.as_bytes(), ObjectFormat::Sha1).is_err(),
                "{bad:?}"
            );
        }
    }
}
