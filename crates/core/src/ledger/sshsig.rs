//! The OpenSSH signature of an entry (PROTOCOL.sshsig of OpenSSH).
//!
//! The format allows variants, and stock Git accepts them. Here only one form counts: the bytes
//! that `ssh-keygen` writes for an ed25519 key. Otherwise anybody could change an entry's bytes
//! without its author.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest as _, Sha512};
use ssh_key::{Algorithm, HashAlg, LineEnding, Signature, SshSig};

use super::reject::{Reject, RejectReason};
use crate::charter::PublicKey;

/// The namespace of Git's signatures.
const NAMESPACE: &str = "git";

/// Returns the data that the key signs: a magic text, the namespace, an empty reserved field, the
/// name of the hash, and the SHA-512 of the entry's signed bytes.
pub fn signed_data(signed_bytes: &[u8]) -> Vec<u8> {
    let hash = Sha512::digest(signed_bytes);
    let mut data = b"SSHSIG".to_vec();
    for field in [NAMESPACE.as_bytes(), b"", b"sha512", &hash] {
        // No field is longer than 64 bytes.
        let length = field.len() as u32;
        data.extend_from_slice(&length.to_be_bytes());
        data.extend_from_slice(field);
    }
    data
}

/// Returns the armoured signature as `ssh-keygen -Y sign -n git` writes it. It ends in a line feed.
pub fn armour(key: &PublicKey, signature: &[u8; 64]) -> Result<String, ssh_key::Error> {
    let signature = Signature::new(Algorithm::Ed25519, signature.as_slice())?;
    let signed = SshSig::new(key.to_ssh(), NAMESPACE, HashAlg::Sha512, signature)?;
    let mut armour = signed.to_pem(LineEnding::LF)?;
    if !armour.ends_with('\n') {
        armour.push('\n');
    }
    Ok(armour)
}

/// The bytes before the key: the magic text, version 1, the lengths, and the type of the key.
const BEFORE_KEY: &[u8] = b"SSHSIG\0\0\0\x01\0\0\0\x33\0\0\0\x0bssh-ed25519\0\0\0\x20";

/// The bytes between the key and the signature: the namespace, an empty reserved field, the hash,
/// the lengths, and the type of the signature.
const BEFORE_SIGNATURE: &[u8] =
    b"\0\0\0\x03git\0\0\0\0\0\0\0\x06sha512\0\0\0\x53\0\0\0\x0bssh-ed25519\0\0\0\x40";

const BEGIN: &str = "-----BEGIN SSH SIGNATURE-----\n";
const END: &str = "-----END SSH SIGNATURE-----\n";

/// The length of a line of base64 in an armour.
const LINE: usize = 70;

/// Returns the key and the signature in an armour. Accepts only what [`armour`] writes.
///
/// This runs for every entry of a ledger. So it compares with the one valid layout, and does not
/// use the general parser of `ssh_key`.
pub fn unarmour(text: &str) -> Result<(PublicKey, [u8; 64]), Reject> {
    let blob =
        decode(text).ok_or_else(|| bad_armour("not the exact bytes that ssh-keygen writes"))?;
    let (key, signature) = split(&blob)
        .ok_or_else(|| bad_armour("not the exact layout of an ed25519 signature by Git"))?;
    let key = PublicKey::admit(key).map_err(|error| bad_armour(&error.to_string()))?;
    Ok((key, signature))
}

/// Returns the bytes in an armour. Returns `None` if `ssh-keygen` would write them otherwise.
fn decode(text: &str) -> Option<Vec<u8>> {
    let lines = text.strip_prefix(BEGIN)?.strip_suffix(END)?;
    let blob = STANDARD.decode(lines.replace('\n', "")).ok()?;
    (encode(&blob) == text).then_some(blob)
}

/// Returns the armour of these bytes.
fn encode(blob: &[u8]) -> String {
    let mut text = BEGIN.to_owned();
    let encoded = STANDARD.encode(blob);
    let mut rest = encoded.as_str();
    while !rest.is_empty() {
        // Base64 is ASCII, so a character begins at every byte.
        let (line, next) = rest.split_at(rest.len().min(LINE));
        text.push_str(line);
        text.push('\n');
        rest = next;
    }
    text.push_str(END);
    text
}

/// Returns the bytes of the key and of the signature. Returns `None` if the layout is another one.
fn split(blob: &[u8]) -> Option<([u8; 32], [u8; 64])> {
    let (key, rest) = blob.strip_prefix(BEFORE_KEY)?.split_first_chunk()?;
    let signature = rest.strip_prefix(BEFORE_SIGNATURE)?.try_into().ok()?;
    Some((*key, signature))
}

fn bad_armour(why: &str) -> Reject {
    RejectReason::BadArmour.because(why)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn key(seed: [u8; 32]) -> PublicKey {
        let secret = ed25519_dalek::SigningKey::from_bytes(&seed);
        PublicKey::admit(secret.verifying_key().to_bytes()).unwrap()
    }

    proptest! {
        #[test]
        fn an_armour_is_read_as_it_was_written(seed: [u8; 32], signature in any::<[u8; 64]>()) {
            let text = armour(&key(seed), &signature).unwrap();
            prop_assert_eq!(unarmour(&text).unwrap(), (key(seed), signature));
        }

        #[test]
        fn an_armour_with_a_changed_byte_is_refused_or_means_something_else(
            at in 0_usize..292,
            replacement in "[ -~\n]",
        ) {
            let text = armour(&key([7; 32]), &[9; 64]).unwrap();
            let mut changed = text.clone();
            changed.replace_range(at..=at, &replacement);
            if let Ok((key, signature)) = unarmour(&changed) {
                prop_assert_eq!(armour(&key, &signature).unwrap(), changed);
            }
        }
    }

    #[test]
    fn other_wrappings_of_the_same_bytes_are_refused() {
        let text = armour(&key([7; 32]), &[9; 64]).unwrap();
        let flat = text.replace('\n', "");
        for other in [
            flat.as_str(),
            text.trim_end(),
            &text.replace('\n', "\r\n"),
            &format!("{text}\n"),
            "",
        ] {
            assert_eq!(unarmour(other).unwrap_err().reason, RejectReason::BadArmour);
        }
    }
}
