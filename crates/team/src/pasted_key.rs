//! Reads a public key in the forms in which people pass it on.

use std::path::Path;

use git_quorum_core::charter::PublicKey;

use crate::Code;
use crate::error::{Error, Result};
use crate::input::{parse_key, public_key};

/// How the Base64 of every ed25519 key begins, and how long it is.
const START: &str = "AAAAC3";
const LENGTH: usize = 68;

/// A larger file is no message with a key.
const MESSAGE_BYTES: u64 = 16 * 1024;

/// Reads a key from a text, or from the file that the text names. Quotes, comments and line breaks
/// do not matter, and the word `ssh-ed25519` may be missing.
pub fn pasted_key(text: &str) -> Result<PublicKey> {
    let path = Path::new(text);
    let Ok(file) = path.metadata() else {
        let is_key = ["AAAA", "PRIVATE KEY"].iter().any(|it| text.contains(it));
        if is_key || text.starts_with("ssh-") || text.trim().is_empty() {
            return key_in(text);
        }
        return public_key(path);
    };
    // A file without such a line may be a private key. Otherwise `public_key` says what is wrong.
    if file.is_file()
        && file.len() <= MESSAGE_BYTES
        && let Ok(content) = std::fs::read_to_string(path)
        && let Ok(key) = key_in(&content)
    {
        return Ok(key);
    }
    public_key(path)
}

fn key_in(text: &str) -> Result<PublicKey> {
    if text.contains("PRIVATE KEY") {
        return Err(unusable(
            "This is a private key. It must stay with its owner, so do not use it.",
        ));
    }
    let Some(rest) = text.find(START).and_then(|start| text.get(start..)) else {
        return Err(unusable(
            "This is not an ed25519 public key (ssh-ed25519 AAAAC3...).",
        ));
    };
    if rest.matches(START).count() > 1 {
        return Err(unusable(
            "The text has several keys, and a member has only one.",
        ));
    }
    let is_base64 = |c: char| c.is_ascii_alphanumeric() || c == '+' || c == '/';
    let mut digits = String::new();
    for line in rest.lines() {
        let piece = line.trim_matches([' ', '\t', '\\', '>']);
        digits.extend(piece.chars().take_while(|c| is_base64(*c)));
        // Only a line break continues a key. A comment must not complete one that was cut off.
        if digits.len() >= LENGTH || !piece.chars().all(is_base64) {
            break;
        }
    }
    if digits.len() != LENGTH {
        let found = digits.len();
        return Err(unusable(&format!(
            "The key has {found} characters instead of {LENGTH}."
        )));
    }
    parse_key(&format!("ssh-ed25519 {digits}"))
}

fn unusable(message: &str) -> Error {
    let hint = "ask the member for the line that `git quorum join --as NAME --request` prints";
    Error::new(Code::Key, message).hint(hint)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::charter::file::tests::member;

    #[test]
    fn a_key_is_read_however_it_was_pasted() {
        let key = member("bob", 1).key;
        let line = key.to_string();
        let (first, second) = line.split_at(50);
        for text in [
            format!("{line} Bob's laptop\r\n"),
            format!(" \"{line}\""),
            format!("\u{feff}“{line}”"),
            format!("> {first}\r\n> {second}\r\n> bob"),
            format!("{first}\\\n  {second} bob"),
            line.replace("ssh-ed25519 ", "bob="),
        ] {
            assert_eq!(pasted_key(&text).unwrap(), key, "{text}");
        }
        for (text, why) in [
            (format!("{first} {second}"), "38 characters"),
            (format!("{line}\n{line}"), "several keys"),
            ("ssh-rsa AAAAB3NzaC1yc2E".to_owned(), "not an ed25519"),
            (
                format!("-----BEGIN OPENSSH PRIVATE KEY-----\n{line}"),
                "private key",
            ),
        ] {
            assert!(
                pasted_key(&text).unwrap_err().message.contains(why),
                "{text}"
            );
        }
    }
}
