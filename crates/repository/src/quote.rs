//! Quotes what somebody else wrote, so that it cannot pass for words of this program.
//!
//! Every text from outside goes through one of these functions before it becomes a part of an
//! answer: names of files, titles, reasons, messages of Git and of hooks, settings, arguments. Text
//! that needs no quoting stays as it is.
//!
//! | the text is | function | line breaks |
//! | --- | --- | --- |
//! | somebody's title, reason, output or other words | `Untrusted` | become escapes, or get a bar |
//! | a value in a line | [`line()`] | become escapes |
//! | a path | [`path`] | become escapes, as Git prints them |
//! | a path that words or a command follow | `path_in_sentence` | become escapes |
//! | a message that continues a line | [`continued`] | stay, and a bar marks each further line |
//! | a word of a command | [`shell_word`], [`shell_path`] | become escapes that a shell reads |
//!
//! JSON holds the exact texts, so nothing is quoted there.

mod untrusted;

use std::path::Path;

pub use untrusted::Untrusted;

/// The bytes that Git, C and the shell escape by a letter.
const LETTERS: [(u8, char); 8] = [
    (0x07, 'a'),
    (0x08, 'b'),
    (b'\t', 't'),
    (b'\n', 'n'),
    (0x0b, 'v'),
    (0x0c, 'f'),
    (b'\r', 'r'),
    (b'\\', '\\'),
];

/// Returns whether a character must not reach a terminal: a control character, or a character that
/// reorders, breaks or hides text.
pub fn is_unprintable(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{180e}' | '\u{200b}'..='\u{200f}')
        || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}')
        || matches!(c, '\u{fff9}'..='\u{fffb}' | '\u{1d173}'..='\u{1d17a}' | '\u{e0000}'..='\u{e007f}')
        // These letters of Hangul are blank.
        || matches!(c, '\u{115f}' | '\u{1160}' | '\u{3164}' | '\u{ffa0}')
}

/// Returns a text as a part of one line. Tabs stay.
pub fn line(text: &str) -> String {
    let mut quoted = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '\t' => quoted.push(c),
            '\n' => quoted.push_str("\\n"),
            c if is_unprintable(c) => quoted.extend(c.escape_unicode()),
            c => quoted.push(c),
        }
    }
    quoted
}

/// Returns a path as Git prints it with `core.quotePath=false`. Invisible characters are escaped
/// too.
pub fn path(path: impl AsRef<Path>) -> String {
    let bytes = path.as_ref().as_os_str().as_encoded_bytes();
    match std::str::from_utf8(bytes) {
        Ok(text) if !text.contains(is_unprintable) && !text.contains(['"', '\\']) => {
            text.to_owned()
        }
        _ => format!("\"{}\"", escaped(bytes, "").replace('"', "\\\"")),
    }
}

/// What a reader would take for the end of a quotation.
const QUOTATION_MARKS: [char; 5] = ['"', '“', '”', '„', '＂'];

/// Returns a path that cannot pass for a part of the sentence around it. Unless it is one plain word,
/// it gets quotation marks that it cannot close.
pub fn path_in_sentence(path: &str) -> String {
    let is_plain = |c: char| (c.is_alphanumeric() && !is_unprintable(c)) || "/._-+@".contains(c);
    if path.chars().all(is_plain) {
        return path.to_owned();
    }
    let marks = String::from_iter(QUOTATION_MARKS);
    format!("\"{}\"", escaped(path.as_bytes(), &marks))
}

/// Returns several paths in a row.
pub fn paths<P: AsRef<Path>>(paths: impl IntoIterator<Item = P>) -> String {
    let quoted: Vec<_> = paths.into_iter().map(path).collect();
    quoted.join(", ")
}

/// Joins the first `most` items with commas. An ellipsis stands for the others.
pub fn first_few(items: impl Iterator<Item = String>, most: usize) -> String {
    let mut shown: Vec<_> = items.take(most + 1).collect();
    if let Some(extra) = shown.get_mut(most) {
        *extra = "…".to_owned();
    }
    shown.join(", ")
}

/// Returns the path that Git printed, perhaps in quotation marks.
pub fn unquoted_path(printed: &str) -> String {
    let inner = printed.strip_prefix('"');
    let Some(inner) = inner.and_then(|rest| rest.strip_suffix('"')) else {
        return printed.to_owned();
    };
    let mut bytes = Vec::new();
    let mut rest = inner.as_bytes();
    while let [byte, after @ ..] = rest {
        rest = after;
        if *byte != b'\\' {
            bytes.push(*byte);
            continue;
        }
        let Some((letter, after)) = rest.split_first() else {
            break;
        };
        let digits = rest
            .get(..3)
            .and_then(|three| std::str::from_utf8(three).ok());
        if let Some(octal) = digits.and_then(|digits| u8::from_str_radix(digits, 8).ok()) {
            bytes.push(octal);
            rest = rest.get(3..).unwrap_or_default();
            continue;
        }
        let known = LETTERS
            .iter()
            .find(|(_, known)| *known == char::from(*letter));
        bytes.push(known.map_or(*letter, |(byte, _)| *byte));
        rest = after;
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Returns a message whose first line continues a line of this program. A bar marks the other lines
/// in place of the two spaces that they may begin with.
pub fn continued(message: &str) -> String {
    let mut lines = message.lines();
    let first = line(lines.next().unwrap_or_default());
    let others = lines.map(|it| Untrusted(it.strip_prefix("  ").unwrap_or(it)).barred());
    first + &others.collect::<String>()
}

/// Returns a text as one word for a POSIX shell. A plain word stays as it is.
pub fn shell_word(text: &str) -> String {
    word(text.as_bytes())
}

/// Returns a path as one word for a POSIX shell. No program takes the word for an option.
pub fn shell_path(path: &Path) -> String {
    let bytes = path.as_os_str().as_encoded_bytes();
    if bytes.starts_with(b"-") {
        return word(&[b"./", bytes].concat());
    }
    word(bytes)
}

fn word(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) if !text.is_empty() && text.chars().all(is_plain_in_shell) => text.to_owned(),
        Ok(text) if !text.contains(is_unprintable) => {
            format!("'{}'", text.replace('\'', r"'\''"))
        }
        _ => word_with_escapes(bytes),
    }
}

fn is_plain_in_shell(c: char) -> bool {
    c.is_ascii_alphanumeric() || "/._-+@%:,=".contains(c)
}

/// Returns a word in one line, although it has line breaks or other unprintable characters.
fn word_with_escapes(bytes: &[u8]) -> String {
    // The first character could begin an option of `printf`, and the others mean something to
    // `printf` or to a shell.
    let text = escaped(bytes, "-%'!");
    // Every shell has `printf`, but not every one knows `$'...'`. A shell removes the line feeds at
    // the end of what `printf` prints, so a word that ends with one needs the other form.
    if bytes.ends_with(b"\n") {
        format!("$'{text}'")
    } else {
        format!("\"$(printf '{text}')\"")
    }
}

/// Escapes backslashes, unprintable characters, bytes that are no text, and the characters of
/// `others`.
fn escaped(bytes: &[u8], others: &str) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        for c in chunk.valid().chars() {
            if c == '\\' || is_unprintable(c) || others.contains(c) {
                text.extend(c.encode_utf8(&mut [0; 4]).bytes().map(escape));
            } else {
                text.push(c);
            }
        }
        text.extend(chunk.invalid().iter().copied().map(escape));
    }
    text
}

/// Returns the escape of a byte: a letter if it has one, else three octal digits.
fn escape(byte: u8) -> String {
    match LETTERS.iter().find(|(special, _)| *special == byte) {
        Some((_, letter)) => format!("\\{letter}"),
        None => format!("\\{byte:03o}"),
    }
}

/// Removes the user and the password from every HTTP address in a text. A token can be either.
pub fn without_credentials(text: &str) -> String {
    let mut kept = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("://") {
        kept.push_str(before);
        kept.push_str("://");
        rest = after;
        let address = after.split(char::is_whitespace).next().unwrap_or_default();
        let authority = address.split('/').next().unwrap_or_default();
        // A slash in the password makes its start look like a port.
        let port = authority.rsplit_once(':').map(|(_, port)| port);
        let is_cut = port.is_some_and(|port| port.parse::<u16>().is_err());
        let searched = if is_cut { address } else { authority };
        if (before.ends_with("http") || before.ends_with("https"))
            && let Some(at) = authority.rfind('@').or(searched.rfind('@'))
        {
            rest = after.get(at + 1..).unwrap_or_default();
        }
    }
    kept + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_credentials_of_http_addresses_are_removed() {
        for (text, shown) in [
            ("at https://me:pw@host/r: no", "at https://host/r: no"),
            (
                "http://token@a/ 'https://u:p@ss@b:8/r'",
                "http://a/ 'https://b:8/r'",
            ),
            ("https://me:p/w@host/r", "https://host/r"),
        ] {
            assert_eq!(without_credentials(text), shown);
        }
        for text in ["ssh://git@host/r", "https://host:8/@scope me@host", "://"] {
            assert_eq!(without_credentials(text), text);
        }
    }

    /// Line breaks of all kinds, and characters that move the cursor, reorder or hide text.
    const HOSTILE: &str = "a\nb\r\u{b}\u{c}\u{1b}[2J\u{85}\u{2028}\u{2029}\u{202e}\u{200b}\u{3164}";

    #[test]
    fn a_value_stays_on_its_line() {
        let quoted = line(HOSTILE);
        assert!(quoted.chars().all(|c| c.is_ascii_graphic()), "{quoted}");
        assert_eq!(line("a\nb\u{202e}"), r"a\nb\u{202e}");
        for ordinary in ["a\tb", "שלום é \"x\" \\", "👩\u{fe0f}"] {
            assert_eq!(line(ordinary), ordinary);
        }
    }

    #[test]
    fn every_line_of_a_longer_text_has_a_bar() {
        assert_eq!(
            Untrusted("a\n\nb\r\u{2028}c").barred(),
            "\n    | a\n    | \n    | b\\u{d}\\u{2028}c"
        );
        assert_eq!(Untrusted("").barred(), "");
        assert_eq!(continued("fatal: x\nhint: y"), "fatal: x\n    | hint: y");
        assert_eq!(continued("x"), "x");
    }

    #[test]
    fn paths_look_as_git_prints_them() {
        let sandbox = tempfile::tempdir().unwrap();
        let git = |args: &[&str]| {
            let mut command = std::process::Command::new("git");
            let output = command.current_dir(&sandbox).args(args).output().unwrap();
            assert!(output.status.success(), "{output:?}");
            String::from_utf8(output.stdout).unwrap()
        };
        git(&["init", "--quiet"]);
        let names = [
            "plain",
            "a b",
            "é",
            "q\"t",
            "b\\s",
            "l\n  x\t\r\u{7f}\u{1}7",
        ];
        for name in names {
            std::fs::write(sandbox.path().join(name), "").unwrap();
        }
        let printed = git(&["-c", "core.quotePath=false", "ls-files", "--others"]);
        let mut expected = names.map(path);
        expected.sort_unstable();
        let mut listed: Vec<_> = printed.lines().collect();
        listed.sort_unstable();
        assert_eq!(listed, expected);
        let escaped = git(&["ls-files", "--others"]);
        for printed in printed.lines().chain(escaped.lines()) {
            assert!(names.contains(&&*unquoted_path(printed)), "{printed}");
        }
        assert_eq!(path("a\u{202e}"), r#""a\342\200\256""#);
        assert_eq!(unquoted_path(&path(HOSTILE)), HOSTILE);
    }

    #[test]
    fn a_path_is_one_word_for_the_shell_and_no_option() {
        for (path, shown) in [
            ("/home/a/.ssh/id", "/home/a/.ssh/id"),
            ("my key", "'my key'"),
            ("it's", r"'it'\''s'"),
            ("-f", "./-f"),
            ("-f x", "'./-f x'"),
            ("$(x)", "'$(x)'"),
            ("", "''"),
        ] {
            assert_eq!(shell_path(Path::new(path)), shown);
        }
    }

    #[test]
    fn a_shell_reads_the_word_as_the_text() {
        let texts = [
            "a b",
            "refs/heads/$(x);`y`&|<>*?~#!",
            "it's \"so\"\\",
            "~",
            "-n\n%s'$(x)`y`\"\\!7",
            HOSTILE,
        ];
        for text in texts {
            let word = shell_word(text);
            assert!(!word.contains(is_unprintable), "{word}");
            let output = std::process::Command::new("sh")
                .args(["-c", &format!("printf %s {word}")])
                .output()
                .unwrap();
            assert_eq!(String::from_utf8(output.stdout).unwrap(), text);
        }
        assert_eq!(shell_word("a\n"), r"$'a\n'");
    }
}
