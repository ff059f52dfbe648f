//! The secret that a forge accepts in place of a password.

use std::fmt;

use crate::{Error, Result};

/// An access token. `Debug` and `Display` never show it.
#[derive(Clone, PartialEq, Eq)]
pub struct Token(String);

impl Token {
    /// Takes a token without the white space around it. Fails unless it is one word of ASCII.
    pub fn new(text: &str) -> Result<Self> {
        let word = text.trim();
        if word.is_empty() || !word.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(Error::invalid(
                "the token is empty, or is not one word of ASCII. Supply only the token itself",
            ));
        }
        Ok(Self(word.to_owned()))
    }

    /// Returns the secret, for example for Git's credential helper.
    pub fn expose(&self) -> &str {
        &self.0
    }

    /// Returns `text` with every copy of the token replaced.
    pub fn redact(&self, text: &str) -> String {
        text.replace(&self.0, "[token]")
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("[token]")
    }
}

impl fmt::Display for Token {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("[token]")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_never_printed() {
        let token = Token::new(" s3cret\n").unwrap();
        assert_eq!(token.expose(), "s3cret");
        assert_eq!(format!("{token} {token:#?}"), "[token] [token]");
    }

    #[test]
    fn a_token_is_one_word() {
        for text in ["", "\n", "two words", "two\r\nlines", "caf\u{e9}"] {
            assert!(Token::new(text).is_err(), "{text:?}");
        }
    }
}
