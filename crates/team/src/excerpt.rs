//! The beginning of a text that can be long.

/// The longest reason, in characters. A review can be much longer.
pub const REASON: usize = 100;

/// The first line of a text, cut to this many characters.
pub fn start_of(text: &str, limit: usize) -> String {
    let line = text.lines().next().unwrap_or_default();
    if line.chars().count() <= limit {
        return line.to_owned();
    }
    let start = line.chars().take(limit.saturating_sub(1));
    start.chain(['…']).collect()
}

/// Like [`start_of`], for a sentence that quotes others. Closes a quotation in which it is cut.
pub fn start_with_quotations(sentence: &str, limit: usize) -> String {
    let mut start = start_of(sentence, limit);
    if start.matches('"').count() % 2 == 1 {
        start.push('"');
    }
    start
}

/// Returns a text of at most `bytes` bytes. A text that was cut ends with a mark, if that fits.
pub fn clipped(mut text: String, bytes: usize) -> String {
    if text.len() <= bytes {
        return text;
    }
    while text.len() + '…'.len_utf8() > bytes {
        if text.pop().is_none() {
            return text;
        }
    }
    text + "…"
}
