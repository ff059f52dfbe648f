//! Finds what a patch changes only in white space, and line endings that are the same throughout.

use std::collections::BTreeSet;

use git_quorum_repository::repo::objects::patch::{LineKind, NumberedLine};

use super::changed_words::{Block, blocks, diff};

/// Longer blocks are not compared, because the time grows with the square of their length.
const BLOCK_LINES: usize = 2000;

/// Returns the indexes of the removed and added lines that differ only in white space.
pub(super) fn respaced_lines(lines: &[NumberedLine]) -> BTreeSet<usize> {
    let mut respaced = BTreeSet::new();
    for Block { removed, added } in blocks(lines) {
        if removed.len() + added.len() > BLOCK_LINES {
            continue;
        }
        let diff = diff(&squeezed(&removed), &squeezed(&added));
        for (position, (index, _)) in (0..).zip(removed) {
            if !diff.is_removed(position) {
                respaced.insert(index);
            }
        }
        for (position, (index, _)) in (0..).zip(added) {
            if !diff.is_added(position) {
                respaced.insert(index);
            }
        }
    }
    respaced
}

pub(super) fn is_heading(line: &NumberedLine) -> bool {
    line.kind == LineKind::Remark && line.text.starts_with("@@")
}

/// Returns the indexes of all lines in those hunks that change only `respaced` lines.
pub(super) fn in_respaced_hunks(
    lines: &[NumberedLine],
    respaced: &BTreeSet<usize>,
) -> BTreeSet<usize> {
    let indexed = Vec::from_iter(lines.iter().enumerate());
    let hunks = indexed.chunk_by(|_, next| !is_heading(next.1));
    let idle = hunks.filter(|hunk| {
        hunk.iter().all(|(index, line)| {
            is_heading(line)
                || matches!(line.kind, LineKind::Kept { .. })
                || respaced.contains(index)
        })
    });
    idle.flatten().map(|(index, _)| *index).collect()
}

/// Returns `None` unless all removed lines have one ending, and all added lines the other.
pub(super) fn change_of_line_endings(lines: &[NumberedLine]) -> Option<&'static str> {
    let mut old = BTreeSet::new();
    let mut new = BTreeSet::new();
    for Block { removed, added } in blocks(lines) {
        old.extend(removed.iter().map(|(_, line)| line.text.ends_with('\r')));
        new.extend(added.iter().map(|(_, line)| line.text.ends_with('\r')));
    }
    match (
        Vec::from_iter(old).as_slice(),
        Vec::from_iter(new).as_slice(),
    ) {
        ([false], [true]) => Some("line endings change from LF to CRLF"),
        ([true], [false]) => Some("line endings change from CRLF to LF"),
        _ => None,
    }
}

/// Other invisible characters stay, because they can disguise code. So does a carriage return inside
/// of a line, which ends a comment in some languages.
fn squeezed(lines: &[(usize, &NumberedLine)]) -> Vec<String> {
    let texts = lines
        .iter()
        .map(|(_, it)| it.text.strip_suffix('\r').unwrap_or(&it.text));
    texts.map(|it| it.replace([' ', '\t'], "")).collect()
}

/// Removes the carriage returns if every line ends with CRLF, and returns whether it has.
pub(super) fn strip_uniform_crlf(lines: &mut [NumberedLine]) -> bool {
    let mut ended = Vec::new();
    let mut rest = lines.iter_mut().peekable();
    while let Some(line) = rest.next() {
        let lacks_ending = rest
            .peek()
            .is_some_and(|next| next.kind == LineKind::Remark && next.text.starts_with('\\'));
        if line.kind != LineKind::Remark && !lacks_ending {
            ended.push(&mut line.text);
        }
    }
    if ended.is_empty() || !ended.iter().all(|it| it.ends_with('\r')) {
        return false;
    }
    for text in ended {
        text.pop();
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(patch: &[&str]) -> Vec<NumberedLine> {
        Vec::from_iter(patch.iter().map(|line| NumberedLine {
            kind: match &line[..1] {
                "-" => LineKind::Removed { old: 1 },
                _ => LineKind::Added { new: 1 },
            },
            text: line[1..].to_owned(),
        }))
    }

    #[test]
    fn only_spaces_tabs_and_line_endings_count_as_white_space() {
        let patch = lines(&["-a=1", "-b c", "-d e", "+\ta = 1\r", "+b\u{a0}c", "+d\re"]);
        assert_eq!(respaced_lines(&patch), BTreeSet::from([0, 3]));
    }

    #[test]
    fn a_change_of_line_endings_stays_marked() {
        let mut uniform = lines(&["-a\r", "+b\r"]);
        assert!(strip_uniform_crlf(&mut uniform));
        assert_eq!(uniform, lines(&["-a", "+b"]));
        let mut changed = lines(&["-a", "+a\r"]);
        assert!(!strip_uniform_crlf(&mut changed));
        assert_eq!(changed, lines(&["-a", "+a\r"]));
    }
}
