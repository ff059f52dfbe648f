//! Object ids, hashes and random bytes. Each kind is a type of its own, so that no function takes
//! one kind for another. Knows nothing of what is hashed.

use std::fmt;
use std::marker::PhantomData;
use std::str::FromStr;

use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sha2::{Digest as _, Sha256};

/// The text is not lowercase hexadecimal digits, or has another length than the kind needs.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not {1} lowercase hexadecimal digits")]
pub struct IdError(String, &'static str);

/// Decodes lowercase hexadecimal digits that fill the array. Returns `None` for any other text.
fn decode<const N: usize>(text: &str) -> Option<[u8; N]> {
    let mut bytes = [0; N];
    hex::decode_to_slice(text, &mut bytes).ok()?;
    let is_lowercase = !text.bytes().any(|b| b.is_ascii_uppercase());
    is_lowercase.then_some(bytes)
}

/// Writes up to 32 bytes as hexadecimal digits. Allocates nothing: an entry consists mostly of ids.
fn write_hex(f: &mut fmt::Formatter<'_>, bytes: &[u8]) -> fmt::Result {
    let mut buffer = [0; 64];
    let digits = buffer.get_mut(..2 * bytes.len()).ok_or(fmt::Error)?;
    hex::encode_to_slice(bytes, digits).map_err(|_| fmt::Error)?;
    f.write_str(std::str::from_utf8(digits).map_err(|_| fmt::Error)?)
}

/// Parses a value from the text of a deserializer. The words say in errors what was expected.
pub(crate) struct Text<T>(pub &'static str, pub PhantomData<T>);

impl<T: FromStr<Err: fmt::Display>> Visitor<'_> for Text<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<T, E> {
        text.parse().map_err(E::custom)
    }
}

/// Implements what all types of this module share: their text, and their encoding by serde. JSON
/// has the text, and a snapshot has the bytes.
///
/// The type needs a method `bytes`, and a function `read_bytes` that returns `None` for a wrong
/// number of bytes. `$digits` is the number of hexadecimal digits, for error messages.
macro_rules! as_text {
    ($name:ident, $digits:literal, $parse:expr) => {
        impl $name {
            /// Returns the first 12 hexadecimal digits, for people.
            pub fn short(&self) -> String {
                let mut text = self.to_string();
                text.truncate(12);
                text
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write_hex(f, self.bytes().as_ref())
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}({})", stringify!($name), self.short())
            }
        }

        impl FromStr for $name {
            type Err = IdError;

            fn from_str(text: &str) -> Result<Self, IdError> {
                let parse: fn(&str) -> Option<Self> = $parse;
                parse(text).ok_or_else(|| IdError(text.chars().take(80).collect(), $digits))
            }
        }

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                if serializer.is_human_readable() {
                    serializer.collect_str(self)
                } else {
                    serializer.serialize_bytes(self.bytes().as_ref())
                }
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                if deserializer.is_human_readable() {
                    deserializer.deserialize_str(Text("a string", PhantomData))
                } else {
                    let bytes = <&[u8]>::deserialize(deserializer)?;
                    let found = Self::read_bytes(bytes);
                    found.ok_or_else(|| Error::custom("a wrong number of bytes"))
                }
            }
        }
    };
}

/// Defines a type that holds a fixed number of bytes.
macro_rules! bytes_type {
    ($(#[$doc:meta])* $name:ident, $bytes:literal, $digits:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name([u8; $bytes]);

        impl $name {
            /// Makes a value of these bytes.
            pub const fn new(bytes: [u8; $bytes]) -> Self {
                Self(bytes)
            }

            /// Returns the bytes.
            pub const fn bytes(&self) -> &[u8; $bytes] {
                &self.0
            }

            fn read_bytes(bytes: &[u8]) -> Option<Self> {
                bytes.try_into().ok().map(Self)
            }
        }

        as_text!($name, $digits, |text| decode(text).map(Self));
    };
}

bytes_type!(
    /// The id of an entry: the SHA-256 of its signed bytes.
    ///
    /// The id of the genesis is the ledger id. The id of an entry that proposes is the proposal id.
    /// The id of a charter is the ledger id for the first charter, else its proposal id.
    EntryId,
    32,
    "64"
);
bytes_type!(
    /// A SHA-256 over content: a change digest, a state digest, a charter digest or a slot id.
    Digest,
    32,
    "64"
);
bytes_type!(
    /// The random bytes in a genesis, which make the ledger id unique.
    LedgerNonce,
    16,
    "32"
);

/// The hash function that names the objects of a repository. Git calls it the object format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ObjectFormat {
    /// SHA-1: ids of 20 bytes.
    Sha1,
    /// SHA-256: ids of 32 bytes.
    Sha256,
}

impl ObjectFormat {
    /// Every format.
    pub const ALL: [ObjectFormat; 2] = [ObjectFormat::Sha1, ObjectFormat::Sha256];

    /// Returns the other of the two formats.
    pub const fn other(self) -> Self {
        match self {
            Self::Sha1 => Self::Sha256,
            Self::Sha256 => Self::Sha1,
        }
    }

    /// Returns Git's name of the format, as in `git init --object-format=sha256`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Sha1 => "sha1",
            Self::Sha256 => "sha256",
        }
    }

    /// Returns the format with this name. Returns `None` if there is no such format.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|format| format.name() == name)
    }

    /// Returns how many bytes an id has.
    pub const fn id_bytes(self) -> usize {
        match self {
            Self::Sha1 => 20,
            Self::Sha256 => 32,
        }
    }

    /// Returns the id that consists of zeros. It names no object: Git writes it for "no object".
    pub const fn zero(self) -> Oid {
        match self {
            Self::Sha1 => Oid(Hash::Sha1([0; 20])),
            Self::Sha256 => Oid(Hash::Sha256([0; 32])),
        }
    }

    /// Returns the id of the empty tree. It is the tree of every entry.
    pub const fn empty_tree(self) -> Oid {
        match self {
            Self::Sha1 => Oid(Hash::Sha1([
                0x4b, 0x82, 0x5d, 0xc6, 0x42, 0xcb, 0x6e, 0xb9, 0xa0, 0x60, 0xe5, 0x4b, 0xf8, 0xd6,
                0x92, 0x88, 0xfb, 0xee, 0x49, 0x04,
            ])),
            Self::Sha256 => Oid(Hash::Sha256([
                0x6e, 0xf1, 0x9b, 0x41, 0x22, 0x5c, 0x53, 0x69, 0xf1, 0xc1, 0x04, 0xd4, 0x5d, 0x8d,
                0x85, 0xef, 0xa9, 0xb0, 0x57, 0xb5, 0x3b, 0x14, 0xb4, 0xb9, 0xb9, 0x39, 0xdd, 0x74,
                0xde, 0xcc, 0x53, 0x21,
            ])),
        }
    }
}

impl fmt::Display for ObjectFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Sha1 => "SHA-1",
            Self::Sha256 => "SHA-256",
        })
    }
}

/// The id of a Git object. It includes the object format. It only locates an object in a
/// repository, and is never a reason to trust the object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Oid(Hash);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Hash {
    Sha1([u8; 20]),
    Sha256([u8; 32]),
}

impl From<[u8; 20]> for Oid {
    fn from(bytes: [u8; 20]) -> Self {
        Self(Hash::Sha1(bytes))
    }
}

impl From<[u8; 32]> for Oid {
    fn from(bytes: [u8; 32]) -> Self {
        Self(Hash::Sha256(bytes))
    }
}

impl Oid {
    /// Makes an id of 20 bytes (SHA-1) or 32 bytes (SHA-256).
    pub fn new(bytes: impl Into<Self>) -> Self {
        bytes.into()
    }

    /// Makes an id of bytes. Their number determines the format. Returns `None` if no format has
    /// ids of this length.
    pub fn read_bytes(bytes: &[u8]) -> Option<Self> {
        if let Ok(sha1) = <[u8; 20]>::try_from(bytes) {
            return Some(sha1.into());
        }
        let sha256 = <[u8; 32]>::try_from(bytes).ok()?;
        Some(sha256.into())
    }

    /// Returns the bytes: 20 or 32 of them.
    pub const fn bytes(&self) -> &[u8] {
        match &self.0 {
            Hash::Sha1(bytes) => bytes,
            Hash::Sha256(bytes) => bytes,
        }
    }

    /// Returns the format of the repository that the object is in.
    pub const fn format(&self) -> ObjectFormat {
        match self.0 {
            Hash::Sha1(_) => ObjectFormat::Sha1,
            Hash::Sha256(_) => ObjectFormat::Sha256,
        }
    }

    /// Returns whether the id consists of zeros, which Git writes for "no object".
    pub fn is_zero(&self) -> bool {
        *self == self.format().zero()
    }
}

as_text!(Oid, "40 or 64", |text| {
    if let Some(sha1) = decode::<20>(text) {
        return Some(sha1.into());
    }
    decode::<32>(text).map(Self::from)
});

impl Digest {
    /// Returns the SHA-256 of `bytes`.
    pub fn of(bytes: &[u8]) -> Self {
        Self(Sha256::digest(bytes).into())
    }
}

impl EntryId {
    /// The id that is sorted before all others.
    pub(crate) const LOWEST: Self = Self([0; 32]);
    /// The id that is sorted after all others.
    pub(crate) const HIGHEST: Self = Self([0xff; 32]);

    /// Returns the id of the entry that has these signed bytes.
    pub fn of(signed_bytes: &[u8]) -> Self {
        Self(Sha256::digest(signed_bytes).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_full_lowercase_hex_is_an_object_id() {
        for format in ObjectFormat::ALL {
            let good = format.empty_tree().to_string();
            assert_eq!(good.parse(), Ok(format.empty_tree()));
            assert_eq!(good.len(), 2 * format.id_bytes());
            for bad in [
                "",
                "4b82",
                &good.to_uppercase(),
                &format!("{good}00"),
                &good[2..],
                &good.replacen(|c: char| c.is_ascii_digit(), "z", 1),
            ] {
                assert!(bad.parse::<Oid>().is_err(), "{bad:?}");
            }
        }
    }

    #[test]
    fn an_object_id_knows_its_format() {
        for format in ObjectFormat::ALL {
            assert_eq!(format.empty_tree().format(), format);
            assert_eq!(format.zero().format(), format);
            assert!(format.zero().is_zero() && !format.empty_tree().is_zero());
            assert_eq!(ObjectFormat::named(format.name()), Some(format));
            let id = format.empty_tree();
            assert_eq!(Oid::read_bytes(id.bytes()), Some(id));
        }
        assert_eq!(Oid::read_bytes(&[0; 21]), None);
        assert_ne!(Oid::new([0; 20]), Oid::new([0; 32]));
    }

    #[test]
    fn the_empty_tree_of_sha_256_is_the_hash_of_its_object() {
        let hash: [u8; 32] = Sha256::digest(b"tree 0\0").into();
        assert_eq!(ObjectFormat::Sha256.empty_tree(), Oid::new(hash));
    }
}
