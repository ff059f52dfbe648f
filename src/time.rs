//! Times as text. Views show every time as a string.

/// Writes a time, in seconds since 1970, in UTC as RFC 3339 has it.
///
/// The date follows Hinnant's algorithm for days of the civil calendar.
pub fn rfc3339(seconds: u64) -> String {
    let (days, rest) = (seconds / 86_400, seconds % 86_400);
    // Count from 1 March of the year 0, so that a leap day ends its year. An era has 400 years.
    let shifted = days + 719_468;
    let era = shifted / 146_097;
    let day_of_era = shifted % 146_097;
    let year_of_era =
        (day_of_era - day_of_era / 1460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let shifted_month = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * shifted_month + 2) / 5 + 1;
    let month = if shifted_month < 10 {
        shifted_month + 3
    } else {
        shifted_month - 9
    };
    let year = year_of_era + era * 400 + u64::from(month <= 2);
    format!(
        "{year:04}-{month:02}-{day:02}T{:02}:{:02}:{:02}Z",
        rest / 3600,
        rest / 60 % 60,
        rest % 60
    )
}

/// Writes a reading of the clock, in milliseconds since 1970. An earlier time counts as 1970.
pub(crate) fn rfc3339_of_millis(millis: i64) -> String {
    rfc3339(u64::try_from(millis / 1000).unwrap_or(0))
}

/// Reads a day such as `2026-01-31`, or a time such as `2026-01-31T12:00:00Z`. Returns its first
/// and its last second since 1970. `None` for any other text, and for years before 1970.
pub fn parse_date(text: &str) -> Option<(u64, u64)> {
    let (date, clock) = match text.split_once('T') {
        Some((date, clock)) => (date, Some(clock.strip_suffix('Z')?)),
        None => (text, None),
    };
    let [year, month, day] = numbers(date, '-')?;
    if !(1970..=9999).contains(&year) {
        return None;
    }
    // The number of days, from the first of March of the year 0.
    let (years, months) = if month > 2 {
        (year, month.checked_sub(3)?)
    } else {
        (year.checked_sub(1)?, month.checked_add(9)?)
    };
    let days = 365 * years + years / 4 - years / 100 + years / 400 + (153 * months + 2) / 5;
    let start = days
        .checked_add(day)?
        .checked_sub(719_469)?
        .checked_mul(86_400)?;
    let (first, last) = match clock {
        None => (start, start.checked_add(86_399)?),
        Some(clock) => {
            let [hour, minute, second] = numbers(clock, ':')?;
            let time = start.checked_add(3600 * hour + 60 * minute + second)?;
            (time, time)
        }
    };
    // A day or an hour that does not exist, such as 30 February, fails this round trip.
    let written = rfc3339(first);
    let is_exact = match clock {
        None => written.starts_with(date),
        Some(_) => written == text,
    };
    if is_exact { Some((first, last)) } else { None }
}

/// Reads three numbers of at most four digits.
fn numbers(text: &str, separator: char) -> Option<[u64; 3]> {
    let mut numbers = Vec::new();
    for part in text.split(separator) {
        if part.len() > 4 || !part.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        numbers.push(part.parse().ok()?);
    }
    numbers.try_into().ok()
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
        ];
        for (seconds, text) in known {
            assert_eq!(rfc3339(seconds), text);
        }
    }
}
