//! DSSE envelopes: a payload with signatures, in a form that other tools read and write. Does not
//! know what a payload says.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use git_quorum_core::charter::PublicKey;
use serde::{Deserialize, Deserializer, Serialize};

/// A payload with its signatures.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Envelope {
    /// The payload, in base64.
    pub payload: String,
    /// The type of the payload. The signatures cover it too.
    #[serde(rename = "payloadType")]
    pub payload_type: String,
    /// The signatures.
    pub signatures: Vec<EnvelopeSignature>,
}

/// A signature over a payload and its type.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnvelopeSignature {
    /// The public key in hexadecimal, if git-quorum wrote it. Other tools leave it out, or name keys
    /// in another way. It is a hint, and proves nothing.
    #[serde(default, deserialize_with = "or_empty")]
    pub keyid: String,
    /// The ed25519 signature, in base64.
    pub sig: String,
}

impl Envelope {
    /// Puts a text with its signatures into an envelope.
    pub fn new(payload_type: &str, text: &str, signatures: Vec<EnvelopeSignature>) -> Self {
        Self {
            payload: STANDARD.encode(text),
            payload_type: payload_type.to_owned(),
            signatures,
        }
    }

    /// Returns the payload. `None` if it is no text in base64.
    pub fn text(&self) -> Option<String> {
        payload_text(&self.payload)
    }
}

impl EnvelopeSignature {
    /// Encodes a signature, with its public key as the `keyid`.
    pub fn new(key: &[u8; 32], signature: &[u8; 64]) -> Self {
        Self {
            keyid: hex::encode(key),
            sig: STANDARD.encode(signature),
        }
    }

    /// Returns which of these keys made the signature over the data. Returns `None` if none did.
    ///
    /// Tries only the key that the signature names. If it names none of them, tries all.
    pub fn signer<'a>(
        &self,
        keys: impl Iterator<Item = &'a PublicKey> + Clone,
        signed_data: &[u8],
    ) -> Option<&'a PublicKey> {
        let named = keys.clone().find(|key| self.names(key));
        match named {
            Some(key) => self.is_by(key, signed_data).then_some(key),
            None => keys.into_iter().find(|key| self.is_by(key, signed_data)),
        }
    }

    /// Whether the signature names this key.
    pub fn names(&self, key: &PublicKey) -> bool {
        self.keyid.eq_ignore_ascii_case(&key.hex())
    }

    /// Whether this is a valid signature of this key over the data.
    pub fn is_by(&self, key: &PublicKey, signed_data: &[u8]) -> bool {
        let bytes = decoded(&self.sig).unwrap_or_default();
        let bytes: Result<[u8; 64], _> = bytes.try_into();
        bytes.is_ok_and(|bytes| key.verifies(signed_data, &bytes))
    }
}

/// Returns the text of a payload. Returns `None` if it is no text in base64.
pub(crate) fn payload_text(payload: &str) -> Option<String> {
    String::from_utf8(decoded(payload)?).ok()
}

/// Reads base64 in the standard or the URL-safe alphabet, as DSSE asks of verifiers. Some tools leave
/// out the padding.
fn decoded(text: &str) -> Option<Vec<u8>> {
    let standard = text.replace('-', "+").replace('_', "/");
    STANDARD_NO_PAD.decode(standard.trim_end_matches('=')).ok()
}

/// Reads a JSON field that may be missing or `null`. DSSE treats both like an empty text.
fn or_empty<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    let found = Option::<String>::deserialize(deserializer)?;
    Ok(found.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The specification of DSSE allows each of these forms.
    #[test]
    fn an_envelope_of_another_tool_is_read() {
        let text = "{\"a\":\"\u{fb}\u{ff}??>>\"}";
        let standard = STANDARD.encode(text);
        let url_safe = standard.replace('+', "-").replace('/', "_");
        assert_ne!(standard, url_safe);
        for payload in [&standard, &url_safe, url_safe.trim_end_matches('=')] {
            assert_eq!(payload_text(payload).as_deref(), Some(text), "{payload}");
        }
        assert_eq!(payload_text("a b"), None);
        for signature in [
            r#"{"sig":"AA=="}"#,
            r#"{"sig":"AA==","keyid":null,"cert":"x"}"#,
        ] {
            let read: EnvelopeSignature = serde_json::from_str(signature).unwrap();
            assert_eq!(read.keyid, "");
        }
    }
}
