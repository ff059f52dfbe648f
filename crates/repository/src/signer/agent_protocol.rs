//! The two requests that we send to an ssh-agent: list your keys, and sign these bytes.
//!
//! The messages are those of the IETF's "SSH Agent Protocol". Other keys of the agent stay opaque,
//! so their types do not matter.

use std::io::{self, Read, Write};

use ssh_key::encoding::{self, Decode as _, Decoder, Encode as _};
use ssh_key::{PublicKey, Signature};

const FAILURE: u8 = 5;
const REQUEST_IDENTITIES: u8 = 11;
const IDENTITIES_ANSWER: u8 = 12;
const SIGN_REQUEST: u8 = 13;
const SIGN_RESPONSE: u8 = 14;

/// The flags of a sign request concern only RSA.
const NO_FLAGS: u32 = 0;
const MAX_RESPONSE_BYTES: u32 = 1 << 20;

#[derive(Debug, thiserror::Error)]
pub(super) enum AgentError {
    #[error("the agent refused")]
    Refused,
    #[error(transparent)]
    Connection(#[from] io::Error),
    #[error("its length is {0}")]
    TooLong(u32),
    #[error("its message type is {0}")]
    Unexpected(u8),
    #[error(transparent)]
    Encoding(#[from] encoding::Error),
    #[error(transparent)]
    Content(#[from] ssh_key::Error),
}

/// Whether the agent lists this key. A certificate for the key does not count: an agent that holds
/// only the certificate refuses to sign with the key alone.
pub(super) fn holds(agent: impl Read + Write, key: &PublicKey) -> Result<bool, AgentError> {
    let wanted = key.to_bytes()?;
    let response = call(agent, &[REQUEST_IDENTITIES], IDENTITIES_ANSWER)?;
    let mut rest = Decoder::from_bytes(&response)?;
    for _ in 0..u32::decode(&mut rest)? {
        if Vec::<u8>::decode(&mut rest)? == wanted {
            return Ok(true);
        }
        let _comment = Vec::<u8>::decode(&mut rest)?;
    }
    Ok(false)
}

/// Returns the agent's signature of `data`, without verifying it.
pub(super) fn sign(
    agent: impl Read + Write,
    key: &PublicKey,
    data: &[u8],
) -> Result<Signature, AgentError> {
    let mut request = vec![SIGN_REQUEST];
    key.to_bytes()?.encode(&mut request)?;
    data.encode(&mut request)?;
    NO_FLAGS.encode(&mut request)?;
    let response = call(agent, &request, SIGN_RESPONSE)?;
    let signature = Vec::<u8>::decode(&mut Decoder::from_bytes(&response)?)?;
    Ok(Signature::try_from(signature.as_slice())?)
}

/// Sends a request, and returns the contents of a response of the expected type.
fn call(mut agent: impl Read + Write, request: &[u8], expected: u8) -> Result<Vec<u8>, AgentError> {
    let mut framed = Vec::new();
    request.encode(&mut framed)?;
    agent.write_all(&framed)?;

    let mut header = [0; 4];
    agent.read_exact(&mut header)?;
    let length = u32::from_be_bytes(header);
    if length > MAX_RESPONSE_BYTES {
        return Err(AgentError::TooLong(length));
    }
    let mut response = vec![0; length as usize];
    agent.read_exact(&mut response)?;

    let (kind, contents) = response.split_first().ok_or(encoding::Error::Length)?;
    match *kind {
        kind if kind == expected => Ok(contents.to_vec()),
        FAILURE => Err(AgentError::Refused),
        kind => Err(AgentError::Unexpected(kind)),
    }
}

#[cfg(test)]
mod tests {
    use std::net::Shutdown;
    use std::os::unix::net::UnixStream;

    use super::*;

    fn list(response: &[u8]) -> Result<bool, AgentError> {
        let (ours, mut agent) = UnixStream::pair().unwrap();
        agent.write_all(response).unwrap();
        agent.shutdown(Shutdown::Write).unwrap();
        holds(ours, &crate::signer::ssh_public([1; 32]))
    }

    #[test]
    fn a_false_length_or_count_is_refused() {
        assert!(matches!(list(&[255; 4]), Err(AgentError::TooLong(_))));
        let no_keys = [0, 0, 0, 5, IDENTITIES_ANSWER, 255, 255, 255, 255];
        assert!(matches!(list(&no_keys), Err(AgentError::Encoding(_))));
    }
}
