//! Texts that people write for an entry: in an option, in a file, or on standard input.

use std::convert::Infallible;
use std::path::Path;

use anstream::adapter::strip_str;
use git_quorum_core::ledger::limits::TEXT_BYTES;
use git_quorum_repository::reader::{ReadError, read_stdin, read_text};
use git_quorum_team::{Code, Error};

use super::Failure;

/// The largest input for a text of an entry, in bytes. Colours and UTF-16 take more space in a file
/// than in an entry.
const INPUT_BYTES: usize = 1 << 20;

/// Removes colours and other control characters, so that an entry can hold the output of tests.
/// Tabs and line ends stay.
pub(crate) fn plain_text(text: &str) -> String {
    let lines = text.replace("\r\n", "\n").replace('\r', "\n");
    let mut plain = strip_str(&lines).to_string();
    plain.retain(|c| !c.is_control() || matches!(c, '\n' | '\t'));
    plain
}

/// Parses an option that holds a text for an entry.
pub(crate) fn parse_text(text: &str) -> Result<String, Infallible> {
    Ok(plain_text(text))
}

/// Parses an option that holds a text of one line for an entry. Tabs become blanks.
pub(crate) fn parse_line(text: &str) -> Result<String, Infallible> {
    Ok(plain_text(text).trim_end().replace('\t', " "))
}

/// A text from an option, from a file, or from standard input if the file is `-`. Empty if none is
/// given.
pub(crate) fn text_input(flag: Option<String>, file: Option<&Path>) -> Result<String, Failure> {
    let Some(path) = file else {
        return Ok(flag.unwrap_or_default());
    };
    let text = read_plain(path)?;
    if text.len() > TEXT_BYTES {
        return Err(too_long(path));
    }
    Ok(text)
}

/// Reads a file or standard input as plain text, in whatever encoding and with whatever line ends.
pub(crate) fn read_plain(path: &Path) -> Result<String, Failure> {
    let read = if is_standard_input(path) {
        read_stdin(INPUT_BYTES)
    } else {
        read_text(path, INPUT_BYTES)
    };
    match read {
        Ok(text) => Ok(plain_text(&text).trim_end().to_owned()),
        Err(ReadError::TooLarge { .. }) => Err(too_long(path)),
        Err(error) => Err(Error::input(error, Code::BadInput).into()),
    }
}

pub(crate) fn is_standard_input(path: &Path) -> bool {
    path == Path::new("-")
}

/// Returns what messages call an input.
pub(crate) fn name_of(path: &Path) -> String {
    if is_standard_input(path) {
        return "standard input".to_owned();
    }
    path.display().to_string()
}

fn too_long(path: &Path) -> Failure {
    let name = if is_standard_input(path) {
        "Standard input".to_owned()
    } else {
        name_of(path)
    };
    let message = format!("{name} is too long: a text in an entry has at most {TEXT_BYTES} bytes.");
    Failure::of_code(Code::BadInput, message)
        .hint("shorten it, and name the address or the digest of the whole text in it")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_of_tests_becomes_a_text_for_an_entry() {
        let output =
            "\u{1b}[32mok\u{1b}[0m\t12\r\n10%\r20%\u{1b}(B\u{1b}]0;title\u{7}\u{8} é\u{9b}\n";
        assert_eq!(plain_text(output), "ok\t12\n10%\n20% é\n");
        assert_eq!(
            parse_line("\u{1b}[1mcargo\ttest\u{1b}[m\n").unwrap(),
            "cargo test"
        );
    }
}
