//! The lines that an installation adds to the repository's settings file. Pure: text in, text out.
//!
//! The lines form a block at the end of the file. So no other line is rewritten, and removing the
//! block restores the file to the byte.

use git_quorum_core::ledger::LedgerRefs;

use super::layout::Home;

/// A section of a settings file: its header, and the lines below it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Section {
    header: String,
    lines: Vec<String>,
}

/// The sections that an installation adds: the include, and what is fetched from a remote.
pub(super) fn sections(home: Home, fetch: Option<(&str, &[String])>) -> Vec<Section> {
    let include = Section {
        header: "[include]".to_owned(),
        lines: vec![format!("path = {}", home.included())],
    };
    let mut sections = vec![include];
    if let Some((remote, refspecs)) = fetch
        && !refspecs.is_empty()
    {
        sections.push(Section {
            header: format!("[remote {}]", quoted(remote)),
            lines: refspecs
                .iter()
                .map(|refspec| format!("fetch = {refspec}"))
                .collect(),
        });
    }
    sections
}

/// Returns the refspecs with which `git fetch` brings lanes and proposals, to where a sync
/// puts them.
///
/// They are patterns, because a fetch of a single name fails if the name does not exist.
pub(super) fn refspecs(refs: &LedgerRefs, remote: &str) -> Vec<String> {
    directories()
        .map(|directory| refspec(refs, remote, &directory))
        .collect()
}

/// Returns the directories of a ledger's refs that a fetch brings.
fn directories() -> impl Iterator<Item = String> {
    LedgerRefs::lane_directories().chain(["proposal", "kept"].map(String::from))
}

/// Returns the refspec for one directory of the ledger's refs.
pub(super) fn refspec(refs: &LedgerRefs, remote: &str, directory: &str) -> String {
    let name = format!("{}{directory}/*", refs.prefix());
    format!("+{name}:{}", refs.incoming(remote, &name))
}

/// Whether [`refspecs`] makes this refspec for some ledger and remote.
pub(super) fn is_our_refspec(refspec: &str) -> bool {
    if let Some(sides) = refspec.strip_prefix("+refs/quorum/")
        && let Some((from, to)) = sides.split_once(":refs/quorum/")
        && let Some((ledger, kind)) = from.split_once('/')
        && let Some(incoming) = to.strip_prefix(&format!("{ledger}/incoming/"))
        && let Some((_remote, fetched_kind)) = incoming.split_once('/')
    {
        return kind == fetched_kind
            && directories().any(|directory| kind == format!("{directory}/*"));
    }
    false
}

/// Returns the text with these sections instead of those of an earlier installation.
pub(super) fn with(text: &[u8], sections: &[Section]) -> Vec<u8> {
    let wanted: Vec<_> = sections
        .iter()
        .flat_map(|section| &section.lines)
        .map(String::as_str)
        .collect();
    let present: Vec<_> = lines(text).filter_map(our_line).collect();
    if present == wanted {
        text.to_vec()
    } else {
        appended(&without(text), sections)
    }
}

fn appended(text: &[u8], sections: &[Section]) -> Vec<u8> {
    let mut block = String::new();
    for section in sections {
        block.extend([&section.header, "\n"]);
        for line in &section.lines {
            block.extend(["\t", line, "\n"]);
        }
    }
    if text.is_empty() || text.ends_with(b"\n") {
        return [text, block.as_bytes()].concat();
    }
    // The last line gets no line feed either, so that removing the block can restore the text.
    [text, b"\n", block.trim_end_matches('\n').as_bytes()].concat()
}

/// A section of the text that is kept: where it starts, and whether lines of ours were in it.
#[derive(Default)]
struct KeptSection {
    start: usize,
    had_ours: bool,
}

/// Returns the text without our lines.
pub(super) fn without(text: &[u8]) -> Vec<u8> {
    let mut kept: Vec<u8> = Vec::new();
    let mut section = KeptSection::default();
    for line in lines(text) {
        if line.trim_ascii_start().starts_with(b"[") {
            drop_emptied(&mut kept, &section);
            section = KeptSection {
                start: kept.len(),
                had_ours: false,
            };
        }
        match our_line(line) {
            Some(_) => section.had_ours = true,
            None => kept.extend_from_slice(line),
        }
    }
    drop_emptied(&mut kept, &section);
    if !text.ends_with(b"\n") && kept.ends_with(b"\n") {
        kept.pop();
    }
    kept
}

/// Removes a section's header if our lines were all that the section had.
fn drop_emptied(kept: &mut Vec<u8>, section: &KeptSection) {
    let is_empty = lines(kept.get(section.start..).unwrap_or_default()).count() == 1;
    if section.had_ours && is_empty {
        kept.truncate(section.start);
    }
}

/// Returns a line without the white space around it if it is ours.
fn our_line(line: &[u8]) -> Option<&str> {
    let line = std::str::from_utf8(line).ok()?.trim();
    let included = line.strip_prefix("path = ");
    let ours = Home::ALL
        .iter()
        .any(|home| included == Some(home.included()))
        || line.strip_prefix("fetch = ").is_some_and(is_our_refspec);
    ours.then_some(line)
}

/// Iterates over the lines, each with its line feed.
fn lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.split_inclusive(|b| *b == b'\n')
}

/// Quotes a text for a settings file.
pub(super) fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', r"\\").replace('"', "\\\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn some() -> Vec<Section> {
        let refs = LedgerRefs::of(git_quorum_core::id::EntryId::new([7; 32]));
        sections(Home::Hooks, Some(("origin", &refspecs(&refs, "origin"))))
    }

    #[test]
    fn removing_the_block_restores_the_file_to_the_byte() {
        let texts: [&[u8]; 8] = [
            b"",
            b"[core]\n\tbare = false\n",
            b"[core]\n\tbare = false",
            b"[core]\r\n\tbare = false\r\n",
            b"[include]\n[remote \"origin\"]\n",
            b"[include]\n\tpath = x\n# end\n\n",
            b"[x] y = z\n\n",
            b"\xff\xfe\n",
        ];
        for text in texts {
            let added = with(text, &some());
            assert!(added.starts_with(text) && added.len() > text.len());
            assert_eq!(without(&added), text, "{}", String::from_utf8_lossy(&added));
            assert_eq!(with(&added, &some()), added);
            assert_eq!(without(text), text);
        }
    }

    #[test]
    fn lines_that_others_write_around_the_block_are_kept() {
        let added = with(b"[core]\n\tbare = false\n", &some());
        let more = [
            &added[..],
            b"\tfetch = +refs/heads/x:refs/remotes/origin/x\n[branch \"x\"]\n\tremote = origin\n",
        ]
        .concat();
        assert_eq!(with(&more, &some()), more);
        let left = "[core]\n\tbare = false\n[remote \"origin\"]\n\tfetch = +refs/heads/x:refs/remotes/origin/x\n[branch \"x\"]\n\tremote = origin\n";
        assert_eq!(String::from_utf8(without(&more)).unwrap(), left);
    }

    #[test]
    fn a_block_for_another_remote_is_replaced() {
        let added = with(b"[core]\n", &some());
        let refs = LedgerRefs::of(git_quorum_core::id::EntryId::new([7; 32]));
        let other = with(
            &added,
            &sections(Home::Hooks, Some(("a \"b\"", &refspecs(&refs, "a \"b\"")))),
        );
        let text = String::from_utf8(other).unwrap();
        assert!(
            text.contains("[remote \"a \\\"b\\\"\"]\n") && !text.contains("origin"),
            "{text}"
        );
        assert_eq!(without(text.as_bytes()), b"[core]\n");
    }

    #[test]
    fn a_refspec_of_somebody_else_does_not_count_as_ours() {
        let ours = "+refs/quorum/0707070707070707/lane/*:refs/quorum/0707070707070707/incoming/origin/lane/*";
        assert!(is_our_refspec(ours));
        for other in [
            "+refs/heads/*:refs/remotes/origin/*",
            "+refs/quorum/*:refs/quorum/*",
            "+refs/quorum/07/lane/*:refs/quorum/08/incoming/o/lane/*",
            "+refs/quorum/07/lane/*:refs/quorum/07/incoming/o/proposal/*",
            "+refs/quorum/07/lane/a:refs/quorum/07/incoming/o/lane/a",
        ] {
            assert!(!is_our_refspec(other), "{other}");
        }
    }
}
