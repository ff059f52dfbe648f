//! Times as text. Views show every time as a string.

use std::time::{Duration, UNIX_EPOCH};

/// The calendar repeats after 400 years, which have this many seconds.
const ERA: u64 = 146_097 * 86_400;

/// Writes a time, in seconds since 1970, in UTC as RFC 3339 has it.
pub fn rfc3339(seconds: u64) -> String {
    // An entry can claim any time, and `humantime` ends with the year 9999.
    let in_first_era = UNIX_EPOCH + Duration::from_secs(seconds % ERA);
    let text = humantime::format_rfc3339_seconds(in_first_era).to_string();
    let (year, rest) = text.split_at(4);
    let year = year.parse().unwrap_or(0) + seconds / ERA * 400;
    format!("{year}{rest}")
}

/// Writes a reading of the clock, in milliseconds since 1970. An earlier time counts as 1970.
pub fn rfc3339_of_millis(millis: i64) -> String {
    rfc3339(u64::try_from(millis / 1000).unwrap_or(0))
}

/// Reads a day such as `2026-01-31`, or a time such as `2026-01-31T12:00:00Z`. Returns its first
/// and its last second since 1970. `None` for any other text, and for years before 1970.
pub fn parse_date(text: &str) -> Option<(u64, u64)> {
    let (start, length) = if text.contains('T') {
        (text.to_owned(), 1)
    } else {
        (format!("{text}T00:00:00Z"), 86_400)
    };
    let time = humantime::parse_rfc3339(&start).ok()?;
    let first = time.duration_since(UNIX_EPOCH).ok()?.as_secs();
    // Fractions and leap seconds fail this round trip.
    (rfc3339(first) == start).then_some((first, first + length - 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_read_as_they_are_written() {
        for day in (0..80_000).step_by(17) {
            let start = day * 86_400;
            let text = rfc3339(start);
            assert_eq!(parse_date(&text), Some((start, start)));
            assert_eq!(parse_date(&text[..10]), Some((start, start + 86_399)));
        }
        let none = [
            "2023-02-29",
            "2023-2-1",
            "2023-13-01",
            "2023-00-01",
            "2023-01-00",
            "1969-12-31",
            "2023-01-01T24:00:00Z",
            "2023-01-01T00:00:00",
            "2023-01-01T23:59:60Z",
            "2023-01-01T00:00:00.5Z",
            "2023-01-01T00:00:0éZ",
            "2023",
            "abcd",
            "",
            "9999-99-99",
        ];
        for text in none {
            assert_eq!(parse_date(text), None, "{text}");
        }
    }

    #[test]
    fn times_are_rfc_3339() {
        let known = [
            (0, "1970-01-01T00:00:00Z"),
            (951_782_400, "2000-02-29T00:00:00Z"),
            (1_700_000_000, "2023-11-14T22:13:20Z"),
            (253_402_300_799, "9999-12-31T23:59:59Z"),
            (253_402_300_800, "10000-01-01T00:00:00Z"),
            (u64::MAX, "584554051223-11-09T07:00:15Z"),
        ];
        for (seconds, text) in known {
            assert_eq!(rfc3339(seconds), text);
        }
    }
}
