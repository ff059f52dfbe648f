//! Finds a line again in a later version of its file.
//!
//! `git blame` cannot do that for a finding, because a reviewed commit is rarely on the branch.

use std::cmp::Reverse;

/// How many lines on each side tell equal lines apart.
const CONTEXT: usize = 20;

/// Returns the number that a line of `old` has in `new`, from 1. `None` if it was changed or removed.
pub(super) fn follow(old: &[u8], number: usize, new: &[u8]) -> Option<usize> {
    let old = lines(old);
    let new = lines(new);
    let index = number.checked_sub(1)?;
    let found = best_match(&old, index, &new)?;
    // If the line is gone, an equal one elsewhere leads back to its own original.
    (best_match(&new, found, &old)? == index).then_some(found + 1)
}

fn lines(text: &[u8]) -> Vec<&[u8]> {
    text.split_inclusive(|it| *it == b'\n')
        .map(<[u8]>::trim_ascii)
        .collect()
}

/// Returns the equal line with the most equal neighbours, and of those the nearest.
fn best_match(from: &[&[u8]], index: usize, to: &[&[u8]]) -> Option<usize> {
    let line = from.get(index)?;
    let equal = (0..to.len()).filter(|it| to.get(*it) == Some(line));
    equal.max_by_key(|&other| {
        let above = common(from.iter().take(index).rev(), to.iter().take(other).rev());
        let below = common(from.iter().skip(index), to.iter().skip(other));
        (above + below, Reverse(index.abs_diff(other)))
    })
}

fn common<T: PartialEq>(a: impl Iterator<Item = T>, b: impl Iterator<Item = T>) -> usize {
    a.zip(b).take(CONTEXT).take_while(|(a, b)| a == b).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_followed_when_it_moves_and_never_confused_with_an_equal_one() {
        let old = b"a\nx\nb\nc\nx\nd\n";
        for (new, expected) in [
            ("a\nx\nb\nc\nx\nd\n", Some(2)),
            ("new\na\n    x\r\nb\nc\nx\nd\n", Some(3)),
            ("c\nx\nd\na\nx\nb\n", Some(5)),
            ("a\nfixed\nb\nc\nx\nd\n", None),
            ("", None),
        ] {
            assert_eq!(follow(old, 2, new.as_bytes()), expected, "{new}");
        }
        assert_eq!(follow(old, 0, old), None);
        assert_eq!(follow(old, 7, old), None);
    }
}
