//! Draws random bytes from the operating system.

use git_quorum_core::id::LedgerNonce;
use ssh_key::getrandom;

use super::SignerError;

/// Draws the nonce of a new ledger from the operating system.
///
/// # Errors
/// If the system has no random bytes.
pub fn new_nonce() -> Result<LedgerNonce, SignerError> {
    random_bytes().map(LedgerNonce::new)
}

/// Fails if the system gives no random bytes, where the functions of `ssh_key` would panic.
pub(super) fn random_bytes<const N: usize>() -> Result<[u8; N], SignerError> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| SignerError::NoRandomness(error.to_string()))?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_two_nonces_are_equal() {
        let mut drawn: Vec<_> = (0..1000).map(|_| new_nonce().unwrap()).collect();
        drawn.sort_unstable();
        drawn.dedup();
        assert_eq!(drawn.len(), 1000);
    }
}
