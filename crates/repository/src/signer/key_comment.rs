//! Reads an ed25519 private key whose comment is not UTF-8. OpenSSH takes any bytes for a comment,
//! and the crate `ssh-key` refuses them. `PROTOCOL.key` of OpenSSH describes the format.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ssh_key::PrivateKey;
use ssh_key::private::Ed25519Keypair;
use ssh_key::public::KeyData;
use zeroize::Zeroizing;

const MAGIC: &[u8] = b"openssh-key-v1\0";

/// The length of the tag that ends a file with an authenticated cipher, in bytes.
const TAG_BYTES: usize = 16;

/// Returns the bytes of a key file, whose lines may have any length. `None` if it is not Base64.
pub(super) fn unarmored(armored: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    // The full capacity from the start: growing would leave a copy of the key in memory.
    let mut encoded = Zeroizing::new(Vec::with_capacity(armored.len()));
    for line in armored.split(|byte| *byte == b'\n') {
        if !line.starts_with(b"-----") {
            encoded.extend_from_slice(line);
        }
    }
    Some(Zeroizing::new(STANDARD.decode(&*encoded).ok()?))
}

/// Parses the bytes of a key file without a passphrase. Returns `None` if more than its comment is
/// wrong.
pub(super) fn parse_ignoring(file: &[u8]) -> Option<PrivateKey> {
    let mut rest = file.strip_prefix(MAGIC)?;
    let (cipher, kdf, _options) = (field(&mut rest)?, field(&mut rest)?, field(&mut rest)?);
    if cipher != b"none" || kdf != b"none" || number(&mut rest)? != 1 {
        return None;
    }
    let public = ssh_key::PublicKey::from_bytes(field(&mut rest)?).ok()?;
    key_in(field(&mut rest)?, public.key_data())
}

/// Decrypts a key. Returns `None` if more than its comment is wrong.
pub(super) fn decrypt_ignoring(key: &PrivateKey, passphrase: &[u8]) -> Option<PrivateKey> {
    let cipher = key.cipher();
    let tag = if cipher.has_tag() {
        Some(*key.to_bytes().ok()?.last_chunk::<TAG_BYTES>()?)
    } else {
        None
    };
    let (secret, iv) = key.kdf().derive_key_and_iv(cipher, passphrase).ok()?;
    let mut section = Zeroizing::new(key.key_data().encrypted()?.to_vec());
    cipher.decrypt(&secret, &iv, &mut section, tag).ok()?;
    key_in(&section, key.public_key().key_data())
}

/// Reads the private section up to its comment. The key must have this public half.
fn key_in(mut section: &[u8], public: &KeyData) -> Option<PrivateKey> {
    let (check, same_check) = (number(&mut section)?, number(&mut section)?);
    if check != same_check || field(&mut section)? != b"ssh-ed25519" {
        return None;
    }
    let _public = field(&mut section)?;
    let pair = Ed25519Keypair::from_bytes(field(&mut section)?.try_into().ok()?).ok()?;
    let _comment = field(&mut section)?;
    if public.ed25519() != Some(&pair.public) {
        return None;
    }
    Some(PrivateKey::from(pair))
}

/// Takes a number of four bytes from the front.
fn number(bytes: &mut &[u8]) -> Option<u32> {
    let (first, rest) = bytes.split_first_chunk()?;
    *bytes = rest;
    Some(u32::from_be_bytes(*first))
}

/// Takes a length, and that many bytes, from the front.
fn field<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::try_from(number(bytes)?).ok()?;
    bytes.split_off(..length)
}
