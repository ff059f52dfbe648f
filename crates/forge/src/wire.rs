//! Checks and converts the values that adapters send and receive.

use std::time::{SystemTime, UNIX_EPOCH};

use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::{Error, Result};

/// All but the unreserved characters of RFC 3986.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// Returns `text` if it is a commit id.
pub(crate) fn commit_id(text: &str) -> Result<String> {
    let is_digit = |byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    if !matches!(text.len(), 40 | 64) || !text.bytes().all(is_digit) {
        return Err(Error::malformed(
            "a commit id does not have 40 or 64 lowercase hexadecimal digits",
        ));
    }
    Ok(text.to_owned())
}

/// Returns the permissions of the calls that the forge has forbidden.
pub(crate) fn forbidden<const N: usize>(
    calls: [(&'static str, Result<()>); N],
) -> Vec<&'static str> {
    let mut permissions = Vec::new();
    for (permission, result) in calls {
        if matches!(result, Err(Error::Forbidden { .. })) {
            permissions.push(permission);
        }
    }
    permissions
}

/// Checks a caller's commit id. A forge would take a branch's name, and an empty id pins nothing.
pub(crate) fn commit_argument(text: &str) -> Result<String> {
    commit_id(text).map_err(|_| Error::invalid(format!("{text:?} is not a full commit id")))
}

/// Encodes one segment of a path, or one value of a query.
pub(crate) fn encode(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Encodes a name as one segment of a path. Refuses a name that would address something else.
pub(crate) fn segment(name: &str) -> Result<String> {
    if matches!(name, "" | "." | "..") {
        return Err(Error::invalid(format!("{name:?} is not a valid name")));
    }
    Ok(encode(name))
}

/// Encodes a branch for a path, and keeps its slashes. Refuses a name that would leave the path.
pub(crate) fn encode_branch(branch: &str) -> Result<String> {
    if branch
        .split('/')
        .any(|part| matches!(part, "" | "." | ".."))
    {
        return Err(Error::invalid(format!("{branch:?} is not a branch name")));
    }
    Ok(encode(branch).replace("%2F", "/"))
}

/// Writes JSON with an escape for each character outside ASCII.
///
/// Gitea 1.25 reads a body in parts, and replaces a character that spans two of them with `�`.
pub(crate) fn ascii_json(value: &serde_json::Value) -> String {
    let mut text = String::new();
    for unit in value.to_string().encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => text.push(char::from(byte)),
            _ => text.push_str(&format!("\\u{unit:04x}")),
        }
    }
    text
}

/// Converts a time of RFC 3339 to UTC in whole seconds, so that later times sort later.
pub(crate) fn utc(time: &str) -> Result<String> {
    match seconds(time) {
        Some(seconds) => Ok(time_text(seconds)),
        None => Err(Error::malformed("a time does not follow RFC 3339")),
    }
}

/// Returns this machine's clock in seconds since 1970.
pub(crate) fn local_seconds() -> u64 {
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH);
    elapsed.map_or(0, |time| time.as_secs())
}

/// Parses a time of RFC 3339 into seconds since 1970.
pub(crate) fn seconds(time: &str) -> Option<u64> {
    time.parse::<Timestamp>().ok()?.as_second().try_into().ok()
}

/// Parses the date of an HTTP header, such as `Sun, 06 Nov 1994 08:49:37 GMT`.
pub(crate) fn header_seconds(date: &str) -> Option<u64> {
    let time = DateTimeParser::new().parse_timestamp(date).ok()?;
    time.as_second().try_into().ok()
}

/// Formats seconds since 1970 like [`utc`].
pub(crate) fn time_text(seconds: u64) -> String {
    let seconds = i64::try_from(seconds).unwrap_or(i64::MAX);
    Timestamp::from_second(seconds)
        .unwrap_or(Timestamp::MAX)
        .strftime("%FT%TZ")
        .to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_of_any_zone_become_utc() {
        for time in [
            "2026-01-01T00:30:00Z",
            "2026-01-01T00:30:00.25Z",
            "2026-01-01T06:00:00+05:30",
            "2025-12-31T16:30:00-08:00",
        ] {
            assert_eq!(utc(time).unwrap(), "2026-01-01T00:30:00Z");
        }
        for time in ["", "2026-01-01T00:30:00", "2026-01-01T00:30:00+\u{e4}"] {
            assert!(utc(time).is_err(), "{time}");
        }
    }
}
