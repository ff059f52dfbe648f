//! Finds the words in which an added line differs from the removed line that it replaces.

use std::collections::BTreeMap;
use std::ops::Range;

use git_quorum_repository::repo::objects::patch::{LineKind, NumberedLine, visible};
use imara_diff::{Algorithm, Diff, InternedInput};

/// Longer lines are not compared, because the time grows with the square of their length.
const LINE_BYTES: usize = 500;

/// How many added lines are tried as the partner of a removed one.
const LOOKAHEAD: usize = 4;

/// The changed lines between two unchanged ones, each with its index in the patch of its file.
#[derive(Default)]
pub(super) struct Block<'a> {
    pub removed: Vec<(usize, &'a NumberedLine)>,
    pub added: Vec<(usize, &'a NumberedLine)>,
}

/// Returns the blocks that both remove and add lines.
pub(super) fn blocks(lines: &[NumberedLine]) -> Vec<Block<'_>> {
    let mut all = Vec::new();
    let mut block = Block::default();
    for (index, line) in lines.iter().enumerate() {
        match line.kind {
            LineKind::Removed { .. } => block.removed.push((index, line)),
            LineKind::Added { .. } => block.added.push((index, line)),
            // The note about a missing line break stands inside of a block.
            LineKind::Remark if line.text.starts_with('\\') => {}
            LineKind::Remark | LineKind::Kept { .. } => all.push(std::mem::take(&mut block)),
        }
    }
    all.push(block);
    all.retain(|it| !it.removed.is_empty() && !it.added.is_empty());
    all
}

/// Returns the changed bytes of lines, by the indexes of those lines. The bytes are those of the text
/// after [`visible`].
pub(crate) fn changed_words(lines: &[NumberedLine]) -> BTreeMap<usize, Vec<Range<usize>>> {
    let mut marks = BTreeMap::new();
    for Block { removed, added } in blocks(lines) {
        let mut next = 0;
        for (old_index, old) in removed {
            for (position, (new_index, new)) in added.iter().enumerate().skip(next).take(LOOKAHEAD)
            {
                if let Some([in_old, in_new]) = difference(&old.text, &new.text) {
                    marks.insert(old_index, in_old);
                    marks.insert(*new_index, in_new);
                    next = position + 1;
                    break;
                }
            }
        }
    }
    marks
}

/// Compares two lists of words or of lines.
pub(super) fn diff(old: &[impl AsRef<str>], new: &[impl AsRef<str>]) -> Diff {
    let mut input = InternedInput::default();
    input.update_before(old.iter().map(AsRef::as_ref));
    input.update_after(new.iter().map(AsRef::as_ref));
    let mut diff = Diff::compute(Algorithm::MyersMinimal, &input);
    diff.postprocess_no_heuristic(&input);
    diff
}

/// Returns the changed bytes of both lines. `None` unless much of both stays.
fn difference(old: &str, new: &str) -> Option<[Vec<Range<usize>>; 2]> {
    if old.len().max(new.len()) > LINE_BYTES {
        return None;
    }
    let texts = [visible(old), visible(new)];
    let [old_words, new_words] = texts.each_ref().map(|it| words(it));
    let mut in_old = Vec::new();
    let mut in_new = Vec::new();
    let mut kept = letters(&old_words);
    for hunk in diff(&old_words, &new_words).hunks() {
        let removed = hunk.before.start as usize..hunk.before.end as usize;
        let added = hunk.after.start as usize..hunk.after.end as usize;
        kept -= letters(old_words.get(removed.clone())?);
        add_range(&mut in_old, &old_words, removed);
        add_range(&mut in_new, &new_words, added);
    }
    let shorter = letters(&old_words).min(letters(&new_words));
    let longer = letters(&old_words).max(letters(&new_words));
    let is_similar = kept > 0 && kept * 2 >= shorter && kept * 5 >= longer * 2;
    is_similar.then_some([in_old, in_new])
}

/// Returns the length of some words in bytes, without their white space.
fn letters(words: &[&str]) -> usize {
    words.iter().map(|word| word.trim().len()).sum()
}

/// Adds the bytes of some words. A single space between two changes becomes part of them.
fn add_range(ranges: &mut Vec<Range<usize>>, words: &[&str], changed: Range<usize>) {
    if changed.is_empty() {
        return;
    }
    let offset = |count| words.iter().take(count).map(|it| it.len()).sum::<usize>();
    let bytes = offset(changed.start)..offset(changed.end);
    let follows_space = changed.start > 0 && words.get(changed.start - 1) == Some(&" ");
    match ranges.last_mut() {
        Some(last) if follows_space && last.end + 1 == bytes.start => last.end = bytes.end,
        _ => ranges.push(bytes),
    }
}

/// Splits a line into words, runs of spaces, and single other characters.
fn words(line: &str) -> Vec<&str> {
    let is_letter = |c: char| c.is_alphanumeric() || c == '_';
    let mut words = Vec::new();
    let mut rest = line;
    while let Some(first) = rest.chars().next() {
        let belongs = |c| (is_letter(first) && is_letter(c)) || (first == ' ' && c == ' ');
        let length = rest.find(|c| !belongs(c)).unwrap_or(rest.len());
        let (word, after) = rest.split_at(length.max(first.len_utf8()));
        words.push(word);
        rest = after;
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    fn marked(old: &[&str], new: &[&str]) -> Vec<String> {
        let line = |kind, text: &&str| NumberedLine {
            kind,
            text: (*text).to_owned(),
        };
        let removed = old.iter().map(|it| line(LineKind::Removed { old: 1 }, it));
        let added = new.iter().map(|it| line(LineKind::Added { new: 1 }, it));
        let lines = Vec::from_iter(removed.chain(added));
        let mut words = Vec::new();
        for (index, ranges) in changed_words(&lines) {
            words.extend(
                ranges
                    .into_iter()
                    .map(|it| lines[index].text[it].to_owned()),
            );
        }
        words
    }

    #[test]
    fn only_the_changed_words_of_similar_lines_are_marked() {
        assert_eq!(
            marked(&["let größe = a + 1;"], &["// New.", "let größe = b - 1;"]),
            ["a +", "b -"]
        );
        assert!(marked(&["return nothing;"], &["panic!(\"other\")"]).is_empty());
    }
}
