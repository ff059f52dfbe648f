//! Where a client gets the token for each call.

use crate::{Result, Token};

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
