//! Merges a change of a file with the decisions since, line by line (`ledger-spec/merging.md`).
//! The merge breaks no ties, so every verifier gets the same bytes. Knows nothing of
//! paths, modes or Git.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use crate::mutation::{LaterMutation, Mutation};

/// The most bytes of a file that is merged.
pub const FILE_BYTES: usize = 1 << 22;

/// The most bytes that all merges of one renewal or batch read together.
pub const TOTAL_BYTES: usize = 1 << 26;

/// A piece of a file that both the change and a decision since have changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Conflict {
    /// The lines in the changed file, counted from 1. The range is empty if the change removes them.
    pub lines: Range<usize>,
}

/// Which edits of one piece a merge reconciles.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Merging {
    /// None: only one side may change a piece.
    SeparateEdits,
    /// An edit that both sides have made is taken once.
    EqualEdits,
    /// Equal edits, and insertions at one place: both stay, the change's first.
    List,
    /// The same, and lines with which two insertions both begin or end are taken once.
    ListWithHeadings,
}

impl Merging {
    /// Returns whether two insertions at one place both stay.
    pub fn is_list(self) -> bool {
        matches!(self, Self::List | Self::ListWithHeadings)
    }
}

/// Returns whether a file can be merged: it has no NUL byte, and is small enough.
pub fn is_mergeable(file: &[u8]) -> bool {
    file.len() <= FILE_BYTES && !file.contains(&0)
}

/// Applies the change from `old` to `new` to the last file of `since`.
///
/// `since` has each content that the file had after `old`. Only the position of the last one
/// matters. Returns all conflicts if there is one.
pub fn merge(old: &[u8], new: &[u8], since: &[&[u8]]) -> Result<Vec<u8>, Vec<Conflict>> {
    merge_as(Merging::SeparateEdits, old, new, since)
}

/// The same as [`merge`], and also reconciles the edits that `merging` names.
pub fn merge_as(
    merging: Merging,
    old: &[u8],
    new: &[u8],
    since: &[&[u8]],
) -> Result<Vec<u8>, Vec<Conflict>> {
    let Some((latest, between)) = since.split_last() else {
        return Ok(new.to_vec());
    };
    let mut files = vec![old, new, latest];
    if !Mutation::EachDecisionSince.is_active() {
        files.extend(between);
    }
    let anchors = anchors(old, &files);
    let takes_equal = merging != Merging::SeparateEdits;
    let mut merged = Vec::new();
    let mut conflicts = Vec::new();
    let mut line = 1;
    // No line is empty, so the last piece ends with its file.
    for anchor in anchors.into_iter().chain([&[][..]]) {
        let pieces: Vec<_> = files
            .iter_mut()
            .map(|rest| take_piece(rest, anchor))
            .collect();
        let [before, changed, now, earlier @ ..] = pieces.as_slice() else {
            break;
        };
        let end = line + lines(changed).count();
        if changed == before || (takes_equal && changed == now) {
            merged.extend_from_slice(now);
        } else if now == before && earlier.iter().all(|piece| piece == before) {
            merged.extend_from_slice(changed);
        } else if merging.is_list()
            && let Some(both) = both_insertions(merging, before, changed, now, earlier)
        {
            merged.extend(both);
        } else {
            conflicts.push(Conflict { lines: line..end });
        }
        merged.extend_from_slice(anchor);
        line = end + 1;
    }
    if takes_equal && conflicts.is_empty() && !Mutation::MovedLines.is_active() {
        conflicts = moved_lines([old, new, latest, &merged]);
    }
    if conflicts.is_empty() {
        Ok(merged)
    } else {
        Err(conflicts)
    }
}

/// Returns the pieces that a change from `old` to `new` edits, and another one from `before` to `after`
/// edits too (`ledger-spec/stacks.md`, "Edits of others"). They may make the same edit, and in a list
/// both may insert different lines.
pub fn edited_by_both(merging: Merging, mut files @ [old, ..]: [&[u8]; 4]) -> Vec<Conflict> {
    let mut conflicts = Vec::new();
    if LaterMutation::EditsOfOthers.is_active() {
        return conflicts;
    }
    let mut line = 1;
    for anchor in anchors(old, &files).into_iter().chain([&[][..]]) {
        let [old, new, before, after] = files.each_mut().map(|rest| take_piece(rest, anchor));
        let end = line + lines(new).count();
        let both_insert = merging.is_list() && insert_apart([old, new, before, after]);
        if old != new && before != after && after != new && !both_insert {
            conflicts.push(Conflict { lines: line..end });
        }
        line = end + 1;
    }
    conflicts
}

/// Returns whether two changes of a piece only insert, and no line but empty ones is in both insertions.
fn insert_apart([old, new, before, after]: [&[u8]; 4]) -> bool {
    let (Some(own), Some(other)) = (inserted_run(old, new), inserted_run(before, after)) else {
        return false;
    };
    !repeats_line(own, &[other])
}

/// Returns whether an insertion has a line of another one, apart from empty lines. Such a line would
/// come twice, or come back after a revert.
fn repeats_line(own: &[u8], others: &[&[u8]]) -> bool {
    let own_lines = filled_lines(own);
    let mut other_lines = others.iter().flat_map(|other| lines(other));
    other_lines.any(|line| own_lines.contains(line))
}

/// Returns the one run of whole lines that `after` has more than `before`. Returns `None` if they
/// differ in another way.
fn inserted_run<'a>(before: &[u8], after: &'a [u8]) -> Option<&'a [u8]> {
    let (head, tail) = before.split_at(common_start(before, after));
    insertion(after, head, tail)
}

/// Returns the lines that have more than a line break.
fn filled_lines(piece: &[u8]) -> HashSet<&[u8]> {
    lines(piece)
        .filter(|line| !matches!(*line, b"\n" | b"\r\n"))
        .collect()
}

/// Returns the lines that a change deletes in vain, because the latest file has none of them left.
/// Each comes without the white space around it. Lines without a letter or digit are left out.
pub fn deleted_twice<'a>(old: &'a [u8], [new, latest, result]: [&[u8]; 3]) -> Vec<&'a [u8]> {
    let counts = [new, latest, result].map(count_lines);
    let mut deleted = Vec::new();
    for (line, in_old) in count_lines(old) {
        let [in_new, in_latest, in_result] = counts
            .each_ref()
            .map(|it| it.get(line).copied().unwrap_or(0));
        let has_words = line
            .iter()
            .any(|byte| byte.is_ascii_alphanumeric() || !byte.is_ascii());
        // Without an equal deletion, the result would have `in_new - in_old` of them.
        if has_words && in_latest == 0 && in_result + in_old > in_new {
            deleted.push(line.trim_ascii());
        }
    }
    deleted
}

/// Returns the lines that occur more often in `after` than in `before`, without the white space
/// around them.
pub fn added<'a>(before: &[u8], after: &'a [u8]) -> Vec<&'a [u8]> {
    let in_before = count_lines(before);
    count_lines(after)
        .into_iter()
        .filter(|(line, count)| in_before.get(line) < Some(count))
        .map(|(line, _)| line.trim_ascii())
        .collect()
}

/// Returns a piece with the insertion of the change, and after it that of the decisions since.
/// Returns `None` unless all of them only insert into `before`, at one place.
fn both_insertions(
    merging: Merging,
    before: &[u8],
    changed: &[u8],
    now: &[u8],
    earlier: &[&[u8]],
) -> Option<Vec<u8>> {
    let later = || earlier.iter().copied().chain([now]);
    let head_bytes = later()
        .chain([changed])
        .map(|piece| common_start(before, piece))
        .min()?;
    let (head, tail) = before.split_at(head_bytes);
    let own = insertion(changed, head, tail)?;
    // Its last line would be glued to the next one.
    if !own.ends_with(b"\n") {
        return None;
    }
    let mut others = Vec::new();
    for piece in later() {
        others.push(insertion(piece, head, tail)?);
    }
    let latest = *others.last()?;
    if !repeats_line(own, &others) || Mutation::NewListLines.is_active() {
        return Some([head, own, latest, tail].concat());
    }
    if merging != Merging::ListWithHeadings {
        return None;
    }
    // Take "Heading, own entry, empty line" and "Heading, their entry, empty line". The own entry goes
    // into the latest insertion, right after the heading.
    let (heading, their_rest) = latest.split_at(common_start(own, latest));
    let own_rest = own.strip_prefix(heading)?;
    let ending = common_end(own_rest, their_rest);
    let own_entry = own_rest.get(..own_rest.len() - ending)?;
    let their_entry = their_rest.get(..their_rest.len() - ending)?;
    let has_two_entries =
        !filled_lines(own_entry).is_empty() && !filled_lines(their_entry).is_empty();
    if !has_two_entries || repeats_line(own_entry, &others) {
        return None;
    }
    Some([head, heading, own_entry, their_rest, tail].concat())
}

/// Returns the bytes of the lines with which two pieces both end.
fn common_end(one: &[u8], other: &[u8]) -> usize {
    let pairs = lines(one).rev().zip(lines(other).rev());
    let equal = pairs.take_while(|(a, b)| a == b);
    equal.map(|(line, _)| line.len()).sum()
}

/// Returns the bytes of the lines with which two pieces both begin.
fn common_start(one: &[u8], other: &[u8]) -> usize {
    let equal = lines(one).zip(lines(other)).take_while(|(a, b)| a == b);
    equal.map(|(line, _)| line.len()).sum()
}

/// Returns the whole lines between `head` and `tail`. Returns `None` if the piece has another form.
fn insertion<'a>(piece: &'a [u8], head: &[u8], tail: &[u8]) -> Option<&'a [u8]> {
    let inserted = piece.strip_prefix(head)?.strip_suffix(tail)?;
    let is_whole = inserted.is_empty() || tail.is_empty() || inserted.ends_with(b"\n");
    is_whole.then_some(inserted)
}

/// Returns the lines that a change keeps, and that its merge would bring back, double or drop.
///
/// A moved line is a deletion and an insertion. If a decision since has deleted it too, only the
/// insertion would be left.
fn moved_lines(files @ [_, new, ..]: [&[u8]; 4]) -> Vec<Conflict> {
    let [in_old, in_new, in_latest, in_merged] = files.map(count_lines);
    let mut conflicts = Vec::new();
    for (number, line) in (1..).zip(lines(new)) {
        let is_kept = in_old.get(line) == Some(&1) && in_new.get(line) == Some(&1);
        if is_kept && in_merged.get(line) != in_latest.get(line) {
            conflicts.push(Conflict {
                lines: number..number + 1,
            });
        }
    }
    conflicts
}

fn count_lines(file: &[u8]) -> HashMap<&[u8], usize> {
    let mut counts = HashMap::new();
    for line in lines(file) {
        *counts.entry(line).or_default() += 1;
    }
    counts
}

fn lines(file: &[u8]) -> impl DoubleEndedIterator<Item = &[u8]> {
    file.split_inclusive(|byte| *byte == b'\n')
}

/// Returns the bytes before the anchor, and leaves those after it in `rest`.
fn take_piece<'a>(rest: &mut &'a [u8], anchor: &[u8]) -> &'a [u8] {
    let length = lines(rest)
        .take_while(|line| *line != anchor)
        .map(<[u8]>::len)
        .sum();
    let (piece, after) = rest.split_at(length);
    *rest = after.strip_prefix(anchor).unwrap_or(after);
    piece
}

/// Returns the lines that occur exactly once in each file, in the order of `old`.
fn common_lines<'a>(old: &'a [u8], files: &[&[u8]]) -> Vec<&'a [u8]> {
    let mut common: Vec<_> = lines(old).collect();
    for file in files {
        let counts = count_lines(file);
        common.retain(|line| counts.get(line) == Some(&1));
    }
    common
}

/// Returns the common lines that have the same common lines before them in each file.
fn anchors<'a>(old: &'a [u8], files: &[&[u8]]) -> Vec<&'a [u8]> {
    let common = common_lines(old, files);
    let rank_in_old: HashMap<&[u8], usize> = common.iter().copied().zip(0..).collect();
    let mut anchors: Vec<_> = common.into_iter().map(Some).collect();
    for file in files {
        let ranks = lines(file).filter_map(|line| rank_in_old.get(line));
        let mut highest = 0;
        for (index, (rank, anchor)) in ranks.zip(&mut anchors).enumerate() {
            highest = highest.max(*rank);
            // The line has moved, or a line that came after it now stands before it.
            if *rank != index || highest != index {
                *anchor = None;
            }
        }
    }
    anchors.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Merges files in which each letter stands for a line.
    fn merged(old: &str, new: &str, since: &[&str]) -> Result<String, Vec<Conflict>> {
        let file =
            |text: &str| -> Vec<u8> { text.bytes().flat_map(|byte| [byte, b'\n']).collect() };
        let files: Vec<_> = since.iter().map(|text| file(text)).collect();
        let since: Vec<_> = files.iter().map(Vec::as_slice).collect();
        let bytes = merge(&file(old), &file(new), &since)?;
        Ok(String::from_utf8(bytes).unwrap().replace('\n', ""))
    }

    #[test]
    fn changes_with_an_anchor_between_them_merge() {
        assert_eq!(
            merged("abcde", "aXcde", &["abcYe", "abcYeZ"]).unwrap(),
            "aXcYeZ"
        );
    }

    #[test]
    fn changes_without_an_anchor_between_them_conflict() {
        assert_eq!(
            merged("abcd", "aXcd", &["abYd"]),
            Err(vec![Conflict { lines: 2..4 }])
        );
        assert!(merged("abbc", "Xbbc", &["abbY"]).is_err());
    }

    #[test]
    fn a_reverted_change_does_not_return() {
        assert!(merged("abc", "aXc", &["aXc", "abc"]).is_err());
    }
}
