//! The canonical form of JSON (RFC 8785) for the values that the format uses: strings, booleans,
//! null, arrays, objects with ASCII keys, and integers from 0 to 2^53 - 1.

use serde::Serialize;
use serde_json::Value;

use super::limits;

/// Returns the canonical text of a value.
///
/// It is the compact form of `serde_json` with sorted keys. For the values that the format uses,
/// this form is the one of RFC 8785. A test compares both.
pub fn to_canonical<T: Serialize>(value: &T) -> Result<String, serde_json::Error> {
    // A `Value` sorts the keys of its objects.
    let sorted = serde_json::to_value(value)?;
    serde_json::to_string(&sorted)
}

/// Returns whether `text` is the canonical text of this value, and the format can use the value.
pub(super) fn is_canonical(text: &str, value: &Value) -> bool {
    is_plain(value) && serde_json::to_string(value).is_ok_and(|canonical| canonical == text)
}

/// Returns whether the format can use this value. All implementations of RFC 8785 agree on the
/// canonical form of such values.
fn is_plain(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(_) | Value::String(_) => true,
        Value::Number(number) => number.as_u64().is_some_and(|n| n <= limits::INTEGER),
        Value::Array(items) => items.iter().all(is_plain),
        Value::Object(map) => map
            .iter()
            .all(|(key, value)| key.is_ascii() && is_plain(value)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn plain_values() -> impl Strategy<Value = Value> {
        let leaf = prop_oneof![
            Just(Value::Null),
            any::<bool>().prop_map(Value::from),
            (0..=limits::INTEGER).prop_map(Value::from),
            any::<String>().prop_map(Value::from),
        ];
        leaf.prop_recursive(3, 24, 6, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..6).prop_map(Value::from),
                prop::collection::btree_map("[ -~]{0,8}", inner, 0..6)
                    .prop_map(|map| Value::Object(map.into_iter().collect())),
            ]
        })
    }

    proptest! {
        #[test]
        fn canonical_text_is_the_form_of_rfc_8785(value in plain_values()) {
            prop_assert!(is_plain(&value));
            let other = serde_json_canonicalizer::to_string(&value).unwrap();
            prop_assert_eq!(to_canonical(&value).unwrap(), other);
        }
    }

    #[test]
    fn floats_negative_numbers_large_numbers_and_non_ascii_keys_are_not_plain() {
        for text in ["1.0", "-1", "9007199254740992", "{\"é\":1}", "[1e3]"] {
            assert!(!is_plain(&serde_json::from_str(text).unwrap()), "{text}");
        }
    }
}
