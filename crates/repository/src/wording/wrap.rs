//! Measures a text as a terminal shows it, and breaks it into lines.

use unicode_width::UnicodeWidthStr as _;

/// Returns how many columns of a terminal a line takes up.
pub fn columns(line: &str) -> usize {
    line.width()
}

/// Returns the longest start of a line that takes up at most `most` columns.
pub fn within_columns(line: &str, most: usize) -> &str {
    let starts = line
        .char_indices()
        .map(|(at, it)| line.split_at(at + it.len_utf8()).0);
    starts
        .take_while(|it| columns(it) <= most)
        .last()
        .unwrap_or_default()
}

/// Fills lines of `width` characters with words. A single word that is too long stays whole.
/// `first` begins the first line, and `rest` the others.
pub fn fill_lines<'a>(
    words: impl Iterator<Item = &'a str>,
    width: usize,
    (first, rest): (&str, &str),
) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in words {
        match lines.last_mut() {
            Some(line) if columns(line) + 1 + columns(word) <= width => {
                line.push(' ');
                line.push_str(word);
            }
            Some(_) => lines.push(format!("{rest}{word}")),
            None => lines.push(format!("{first}{word}")),
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wide_characters_take_two_columns_and_accents_take_none() {
        assert_eq!(columns("修正 e\u{301}"), 6);
        assert_eq!(within_columns("修正する", 5), "修正");
        let lines = fill_lines(["修正", "する", "it"].into_iter(), 8, ("", ""));
        assert_eq!(lines, ["修正", "する it"]);
    }
}
