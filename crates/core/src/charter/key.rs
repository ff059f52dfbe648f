//! Public keys that a charter may list, and the only check of signatures (`ledger-spec/charter.md`,
//! section 2). Implementations of ed25519 disagree on odd keys and signatures. So odd keys are
//! refused once, and every signature is checked by the same strict rule.

use std::cell::RefCell;
use std::collections::HashMap;
use std::fmt;
use std::str::FromStr;

use curve25519_dalek::edwards::CompressedEdwardsY;
use ed25519_dalek::{Signature, VerifyingKey};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use ssh_key::public::{Ed25519PublicKey, KeyData};

/// An ed25519 key that is canonical, torsion-free and not weak. Its text is that of OpenSSH,
/// without a comment: `ssh-ed25519 AAAA...`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct PublicKey(VerifyingKey);

/// The largest number of remembered keys. It is larger than the number of keys in a charter.
const MOST_ADMITTED: usize = 1024;

thread_local! {
    /// The keys that were admitted before. Every entry names one of a few keys, and examining a key
    /// takes longer than checking a signature.
    static ADMITTED: RefCell<HashMap<[u8; 32], PublicKey>> = RefCell::new(HashMap::new());
}

/// The reason why a key is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The text does not have the form of OpenSSH, or has a comment.
    #[error("not an ed25519 public key in OpenSSH form without a comment (ssh-ed25519 AAAA...)")]
    Form,
    /// The bytes are not the canonical encoding of a point of the curve.
    #[error(
        "the key is not a canonical curve point: create a new one with `git quorum keygen NAME`"
    )]
    NotCanonical,
    /// The point has a small order, or a part of small order. Anybody could sign for such a key.
    #[error(
        "the key is weak (small order or torsion): create a new one with `git quorum keygen NAME`"
    )]
    Weak,
}

impl PublicKey {
    /// Checks that a charter may list this key: its encoding is canonical, and the point lies in
    /// the group of prime order.
    pub fn admit(bytes: [u8; 32]) -> Result<Self, KeyError> {
        if let Some(known) = ADMITTED.with_borrow(|known| known.get(&bytes).copied()) {
            return Ok(known);
        }
        let key = Self::examine(bytes)?;
        key.remember();
        Ok(key)
    }

    /// Notes that this key was admitted.
    fn remember(self) {
        ADMITTED.with_borrow_mut(|known| {
            if known.len() >= MOST_ADMITTED {
                known.clear();
            }
            known.insert(*self.bytes(), self);
        });
    }

    fn examine(bytes: [u8; 32]) -> Result<Self, KeyError> {
        let point = CompressedEdwardsY(bytes)
            .decompress()
            .ok_or(KeyError::NotCanonical)?;
        if point.compress().0 != bytes {
            return Err(KeyError::NotCanonical);
        }
        let key = VerifyingKey::from_bytes(&bytes).map_err(|_| KeyError::NotCanonical)?;
        if key.is_weak() || !point.is_torsion_free() {
            return Err(KeyError::Weak);
        }
        Ok(Self(key))
    }

    /// Returns the bytes of the key.
    pub fn bytes(&self) -> &[u8; 32] {
        self.0.as_bytes()
    }

    /// Returns the key as 64 hexadecimal digits. DSSE envelopes name their signers like this.
    pub fn hex(&self) -> String {
        hex::encode(self.bytes())
    }

    /// Returns whether `signature` is this key's signature of `message`.
    ///
    /// The check has no cofactor, and refuses points of small order and scalars that are not
    /// canonical. The program has no other check of signatures.
    pub fn verifies(&self, message: &[u8], signature: &[u8; 64]) -> bool {
        let signature = Signature::from_bytes(signature);
        self.0.verify_strict(message, &signature).is_ok()
    }

    /// Returns the key as a type of the `ssh_key` crate.
    pub fn to_ssh(self) -> KeyData {
        KeyData::Ed25519(Ed25519PublicKey(*self.bytes()))
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = ssh_key::PublicKey::new(self.to_ssh(), "");
        f.write_str(&key.to_openssh().map_err(|_| fmt::Error)?)
    }
}

impl fmt::Debug for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PublicKey({})", hex::encode(&self.bytes()[..4]))
    }
}

impl FromStr for PublicKey {
    type Err = KeyError;

    fn from_str(text: &str) -> Result<Self, KeyError> {
        let key = ssh_key::PublicKey::from_openssh(text).map_err(|_| KeyError::Form)?;
        let KeyData::Ed25519(Ed25519PublicKey(bytes)) = key.key_data() else {
            return Err(KeyError::Form);
        };
        let admitted = Self::admit(*bytes)?;
        // The parser also accepts comments and other spaces.
        if admitted.to_string() != text {
            return Err(KeyError::Form);
        }
        Ok(admitted)
    }
}

impl Serialize for PublicKey {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.collect_str(self)
        } else {
            serializer.serialize_bytes(self.bytes())
        }
    }
}

impl<'de> Deserialize<'de> for PublicKey {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        use serde::de::Error;

        if deserializer.is_human_readable() {
            let text = String::deserialize(deserializer)?;
            text.parse().map_err(Error::custom)
        } else {
            // Only a snapshot has this form. The key was admitted before it was written there.
            let stored = <&[u8]>::deserialize(deserializer)?;
            let bytes = stored.try_into().map_err(Error::custom)?;
            let key = Self(VerifyingKey::from_bytes(bytes).map_err(Error::custom)?);
            key.remember();
            Ok(key)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use curve25519_dalek::constants::{ED25519_BASEPOINT_POINT, EIGHT_TORSION};
    use ed25519_dalek::{Signer as _, SigningKey};

    #[test]
    fn an_ordinary_key_is_admitted_and_read_as_it_was_written() {
        let secret = SigningKey::from_bytes(&[7; 32]);
        let key = PublicKey::admit(secret.verifying_key().to_bytes()).unwrap();
        assert_eq!(key.to_string().parse(), Ok(key));
        assert_eq!(
            format!("{key} comment").parse::<PublicKey>(),
            Err(KeyError::Form)
        );
        assert_eq!(format!("{key}\n").parse::<PublicKey>(), Err(KeyError::Form));
    }

    #[test]
    fn weak_keys_keys_with_torsion_and_non_canonical_keys_are_refused() {
        for torsion in EIGHT_TORSION {
            assert!(PublicKey::admit(torsion.compress().0).is_err());
        }
        let mixed = (ED25519_BASEPOINT_POINT + EIGHT_TORSION[1]).compress().0;
        assert_eq!(PublicKey::admit(mixed), Err(KeyError::Weak));
        // y = p + 1 is y = 1 again, in an encoding that is not the canonical one.
        let mut identity_again = [0xff; 32];
        identity_again[0] = 0xee;
        identity_again[31] = 0x7f;
        assert_eq!(
            PublicKey::admit(identity_again),
            Err(KeyError::NotCanonical)
        );
    }

    #[test]
    fn a_signature_with_a_shifted_scalar_is_refused() {
        let signing = SigningKey::from_bytes(&[7; 32]);
        let key = PublicKey::admit(signing.verifying_key().to_bytes()).unwrap();
        let mut signature = signing.sign(b"m").to_bytes();
        assert!(key.verifies(b"m", &signature));
        // L is the order of the group. The scalar S + L satisfies the same equation as S.
        let order = hex::decode("edd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010")
            .unwrap();
        let mut carry = 0u16;
        for (byte, add) in signature[32..].iter_mut().zip(order) {
            let sum = u16::from(*byte) + u16::from(add) + carry;
            *byte = sum as u8;
            carry = sum >> 8;
        }
        assert!(!key.verifies(b"m", &signature));
    }
}
