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

/// Gives a client the token for each call.
pub(crate) trait TokenSource: Send + Sync {
    fn token(&self) -> Result<Token>;

    /// Returns the token for another try of a refused call, or `None` if none would help. `retries`
    /// counts how often the call has been repeated.
    fn token_for_retry(&self, _refused: &Token, _retries: usize) -> Result<Option<Token>> {
        Ok(None)
    }
}

impl dyn TokenSource {
    /// Makes a call with a token, and repeats it while it is refused and a retry may help.
    pub(crate) fn with_token<T>(
        &self,
        call: impl Fn(&Token) -> T,
        is_refused: impl Fn(&T) -> bool,
    ) -> Result<T> {
        let mut token = self.token()?;
        let mut retries = 0;
        loop {
            let outcome = call(&token);
            if !is_refused(&outcome) {
                return Ok(outcome);
            }
            match self.token_for_retry(&token, retries)? {
                Some(next) => token = next,
                None => return Ok(outcome),
            }
            retries += 1;
        }
    }
}

impl TokenSource for Token {
    fn token(&self) -> Result<Token> {
        Ok(self.clone())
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
