//! Reads files and standard input that people and other programs write.
//!
//! All such input passes here. Reading stops at a limit, before the input fills the memory. Text
//! becomes UTF-8 with line feeds, whichever editor, shell or system has written it. This module
//! does not know what a text means.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use digest_io::IoWrapper;
use encoding_rs::{DecoderResult, UTF_8};
use git_quorum_core::id::Digest;
use sha2::{Digest as _, Sha256};

/// The name of standard input in errors.
const STDIN: &str = "standard input";
/// The character before a text that says in which encoding the text is.
const BYTE_ORDER_MARK: char = '\u{feff}';

/// Why an input is not used.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The system refused to open or read it.
    #[error("{name}: {source}")]
    Io {
        /// The file, or standard input.
        name: String,
        /// The system's error.
        source: io::Error,
    },
    /// It is a directory.
    #[error("{name} is a directory, and a file is needed here")]
    Directory {
        /// The directory.
        name: String,
    },
    /// It is larger than anything that is useful here.
    #[error("{name} is larger than {most} bytes, and no more is read")]
    TooLarge {
        /// The file, or standard input.
        name: String,
        /// The limit in bytes.
        most: usize,
    },
    /// It holds something other than text.
    #[error("{name}, line {line}: {problem}")]
    NotText {
        /// The file, or standard input.
        name: String,
        /// The first line that is not text.
        line: usize,
        /// What the line holds.
        problem: NotText,
    },
}

/// What a file holds that is not text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NotText {
    /// A byte that does not occur in UTF-8 there.
    #[error("the byte 0x{0:02x} is not UTF-8 here")]
    Byte(u8),
    /// Half a character of UTF-16.
    #[error("a character of UTF-16 is incomplete")]
    HalfCharacter,
    /// A character that marks binary data.
    #[error("there is a NUL character, as in binary data, or in UTF-16 without a byte-order mark")]
    Nul,
}

impl ReadError {
    /// Returns what the user can do next. `None` if the error says all there is to say.
    pub fn remedy(&self) -> Option<String> {
        match self {
            Self::Io { .. } => None,
            Self::Directory { .. } => Some("name a file".to_owned()),
            Self::TooLarge { .. } => {
                Some("check that this is the right file, or shorten it".to_owned())
            }
            Self::NotText { .. } => Some("save it as text in UTF-8, and try again".to_owned()),
        }
    }

    /// Whether there is no file that the system lets us read.
    pub fn is_io(&self) -> bool {
        matches!(self, Self::Io { .. } | Self::Directory { .. })
    }

    /// Whether there is no such file.
    pub fn is_missing(&self) -> bool {
        matches!(self, Self::Io { source, .. } if source.kind() == io::ErrorKind::NotFound)
    }
}

/// Reads a file of at most `most` bytes.
pub fn read_bytes(path: &Path, most: usize) -> Result<Vec<u8>, ReadError> {
    let name = path.display().to_string();
    let (file, metadata) = match open(path) {
        Ok(opened) => opened,
        Err(source) => return Err(ReadError::Io { name, source }),
    };
    if metadata.is_dir() {
        return Err(ReadError::Directory { name });
    }
    if metadata.is_file() && metadata.len() > most as u64 {
        return Err(ReadError::TooLarge { name, most });
    }
    // Pipes, devices and files of the kernel do not say how large they are.
    read_limited(file, &name, most)
}

fn open(path: &Path) -> io::Result<(File, std::fs::Metadata)> {
    let file = File::open(path)?;
    let metadata = file.metadata()?;
    Ok((file, metadata))
}

fn read_limited(input: impl Read, name: &str, most: usize) -> Result<Vec<u8>, ReadError> {
    let mut bytes = Vec::new();
    let read = input.take(most as u64 + 1).read_to_end(&mut bytes);
    if let Err(source) = read {
        let name = name.to_owned();
        return Err(ReadError::Io { name, source });
    }
    if bytes.len() > most {
        let name = name.to_owned();
        return Err(ReadError::TooLarge { name, most });
    }
    Ok(bytes)
}

/// Returns the SHA-256 of a file and its size in bytes, without holding the file in memory.
pub fn digest_and_size(path: &Path) -> io::Result<(Digest, u64)> {
    let mut hash = IoWrapper(Sha256::new());
    let bytes = io::copy(&mut File::open(path)?, &mut hash)?;
    Ok((Digest::new(hash.0.finalize().into()), bytes))
}

/// Reads a text file of at most `most` bytes. `to_text` says which forms it may have.
pub fn read_text(path: &Path, most: usize) -> Result<String, ReadError> {
    to_text(&path.display().to_string(), &read_bytes(path, most)?)
}

/// Reads a text of at most `most` bytes from standard input.
pub fn read_stdin(most: usize) -> Result<String, ReadError> {
    to_text(STDIN, &read_limited(io::stdin().lock(), STDIN, most)?)
}

/// Returns the text of a file. `name` names the file in errors.
///
/// The bytes can be UTF-8, or UTF-16 with a byte-order mark. Lines can end as on Unix,
/// on Windows or on old Macs. NUL characters and the end marks of DOS after the text do not count.
/// Allocates once, so that a caller can wipe the whole text from memory.
pub(crate) fn to_text(name: &str, bytes: &[u8]) -> Result<String, ReadError> {
    let (decoded, problem) = decode(bytes);
    let text = with_line_feeds(decoded);
    if let Some(problem) = problem {
        return Err(not_text(name, &text, problem));
    }
    if let Some((before, _)) = text.split_once('\0') {
        return Err(not_text(name, before, NotText::Nul));
    }
    Ok(text)
}

/// The same as `to_text`, except that it replaces the bytes that are no text.
pub fn to_text_lossy(bytes: &[u8]) -> String {
    to_text("", bytes).unwrap_or_else(|_| String::from_utf8_lossy(bytes).into())
}

/// Returns the error for a problem that follows the text `before`.
fn not_text(name: &str, before: &str, problem: NotText) -> ReadError {
    ReadError::NotText {
        name: name.to_owned(),
        line: 1 + before.matches('\n').count(),
        problem,
    }
}

/// Decodes the bytes up to the first problem. Returns the text, and the problem if there is one.
fn decode(bytes: &[u8]) -> (String, Option<NotText>) {
    let mut decoder = UTF_8.new_decoder();
    let room = decoder.max_utf8_buffer_length_without_replacement(bytes.len());
    let mut text = String::with_capacity(room.unwrap_or_default());
    let (result, read) = decoder.decode_to_string_without_replacement(bytes, &mut text, true);
    let problem = match result {
        DecoderResult::InputEmpty => None,
        DecoderResult::Malformed(length, after) if decoder.encoding() == UTF_8 => {
            let at = read - usize::from(length + after);
            Some(NotText::Byte(bytes.get(at).copied().unwrap_or_default()))
        }
        _ => Some(NotText::HalfCharacter),
    };
    (text, problem)
}

/// Ends all lines with a line feed. Removes marks before and after the text. Copies no text.
fn with_line_feeds(text: String) -> String {
    let mut bytes = text.into_bytes();
    for at in 0..bytes.len() {
        if bytes.get(at) == Some(&b'\r')
            && bytes.get(at + 1) != Some(&b'\n')
            && let Some(byte) = bytes.get_mut(at)
        {
            *byte = b'\n';
        }
    }
    bytes.retain(|byte| *byte != b'\r');
    let last = bytes
        .iter()
        .rposition(|byte| !byte.is_ascii_whitespace() && !is_end_mark(*byte));
    let filler = bytes.split_off(last.map_or(0, |last| last + 1));
    bytes.extend(filler.into_iter().filter(|byte| !is_end_mark(*byte)));
    // The bytes were UTF-8 before, and only ASCII characters were changed.
    let mut text = String::from_utf8(bytes).unwrap_or_default();
    while text.starts_with(BYTE_ORDER_MARK) {
        text.remove(0);
    }
    text
}

/// Returns whether a byte is NUL or the end mark of DOS.
fn is_end_mark(byte: u8) -> bool {
    matches!(byte, 0 | 0x1a)
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: &str = "name = \"Zoë\"\n\nkey = \"\u{1f600}\"\n";

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    fn text(bytes: &[u8]) -> String {
        to_text("x", bytes).unwrap()
    }

    #[test]
    fn a_text_is_the_same_in_every_encoding_and_with_all_line_ends() {
        let marked = format!("\u{feff}{PLAIN}");
        for lines in ["\n", "\r\n", "\r"] {
            assert_eq!(text(PLAIN.replace('\n', lines).as_bytes()), PLAIN);
            let written = marked.replace('\n', lines);
            assert_eq!(text(written.as_bytes()), PLAIN);
            assert_eq!(text(&utf16(&written, u16::to_le_bytes)), PLAIN);
            assert_eq!(text(&utf16(&written, u16::to_be_bytes)), PLAIN);
        }
    }

    #[test]
    fn marks_after_a_text_do_not_count() {
        for end in ["\0", "\u{1a}", "\0\n", "\n\0\0", "\r\n\u{1a}"] {
            let found = text(format!("a\tb{end}").as_bytes());
            assert_eq!(found.trim_end(), "a\tb", "{end:?}");
        }
        assert_eq!(text(b"\0"), "");
        assert_eq!(text(b""), "");
    }

    #[test]
    fn what_is_not_text_is_refused_with_its_line() {
        let cut = utf16("\u{feff}a\nb", u16::to_le_bytes);
        for (bytes, expected) in [
            (
                &b"a\r\nb\rZo\xeb\n"[..],
                "x, line 3: the byte 0xeb is not UTF-8 here",
            ),
            (
                b"a\nb\0c",
                "x, line 2: there is a NUL character, as in binary data, or in UTF-16 without a byte-order mark",
            ),
            (
                &cut[..cut.len() - 1],
                "x, line 2: a character of UTF-16 is incomplete",
            ),
        ] {
            let error = to_text("x", bytes).unwrap_err();
            assert_eq!(error.to_string(), expected);
            assert!(error.remedy().unwrap().contains("UTF-8"));
        }
    }

    #[test]
    fn a_text_is_copied_once() {
        for bytes in [
            PLAIN.as_bytes().to_vec(),
            utf16("\u{feff}a\r\nb", u16::to_be_bytes),
        ] {
            let (decoded, _) = decode(&bytes);
            let place = decoded.as_ptr();
            let text = with_line_feeds(decoded);
            assert_eq!(text.as_ptr(), place);
        }
    }

    #[test]
    fn an_input_is_refused_at_its_limit() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        std::fs::write(&path, "12345").unwrap();
        assert_eq!(read_bytes(&path, 5).unwrap(), b"12345");
        // A gigabyte that takes no space on the disk.
        File::options()
            .write(true)
            .open(&path)
            .unwrap()
            .set_len(1 << 30)
            .unwrap();
        for path in [path.as_path(), Path::new("/dev/zero")] {
            let error = read_bytes(path, 5).unwrap_err();
            assert!(
                matches!(error, ReadError::TooLarge { most: 5, .. }),
                "{error}"
            );
        }
        let error = read_limited(io::repeat(b'a'), STDIN, 5).unwrap_err();
        assert_eq!(
            error.to_string(),
            "standard input is larger than 5 bytes, and no more is read"
        );
        assert!(matches!(
            read_text(directory.path(), 5),
            Err(ReadError::Directory { .. })
        ));
        assert!(
            read_text(&directory.path().join("none"), 5)
                .unwrap_err()
                .is_missing()
        );
    }
}
