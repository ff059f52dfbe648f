//! Breaks a text into lines.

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
            Some(line) if line.chars().count() + 1 + word.chars().count() <= width => {
                line.push(' ');
                line.push_str(word);
            }
            Some(_) => lines.push(format!("{rest}{word}")),
            None => lines.push(format!("{first}{word}")),
        }
    }
    lines
}
