//! Texts that are read again and again. All entries of a ledger name the same few members and refs.
//! So each text is checked once, and held in memory once.

use std::cell::RefCell;
use std::collections::HashSet;
use std::fmt;
use std::marker::PhantomData;
use std::str::FromStr;
use std::sync::Arc;

use serde::Deserializer;

use crate::id::Text;

/// The largest number of remembered texts. It is larger than the number of names in a charter.
const MOST: usize = 1024;

/// The texts of one kind that have passed their check.
#[derive(Default)]
pub(super) struct InternedNames(RefCell<HashSet<Arc<str>>>);

impl InternedNames {
    /// Returns a shared copy of the text. Checks the text if it is not known yet.
    pub(super) fn get<E>(
        &self,
        text: &str,
        check: impl FnOnce() -> Result<(), E>,
    ) -> Result<Arc<str>, E> {
        if let Some(known) = self.0.borrow().get(text) {
            return Ok(known.clone());
        }
        check()?;
        let mut known = self.0.borrow_mut();
        if known.len() >= MOST {
            known.clear();
        }
        let text: Arc<str> = text.into();
        known.insert(text.clone());
        Ok(text)
    }
}

/// Deserializes a value that has a text form. Does not copy the text.
pub(crate) fn parsed<'de, T, D>(deserializer: D) -> Result<T, D::Error>
where
    T: FromStr<Err: fmt::Display>,
    D: Deserializer<'de>,
{
    deserializer.deserialize_str(Text("a text", PhantomData))
}

/// Prints and serializes a type as the text of its `as_str`, and deserializes it with `FromStr`.
macro_rules! text_type {
    ($name:ident) => {
        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.as_str())
            }
        }

        impl std::fmt::Debug for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(self.as_str())
            }
        }

        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.as_str())
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                super::text::parsed(deserializer)
            }
        }
    };
}
pub(super) use text_type;
