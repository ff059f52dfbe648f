//! The logins in addresses such as `postgres://app:PASSWORD@host/db`.

use std::ops::Range;

/// Words that documents write in place of a part of an address.
const PLACEHOLDERS: [&str; 8] = [
    "git", "login", "pass", "password", "port", "token", "user", "username",
];

/// Returns where a text has the login of an HTTP address, or the password of another address.
///
/// Why the whole login: over HTTP, a token can be the user. Elsewhere the user is a name, as in
/// `ssh://alice@host`.
pub(super) fn logins_in(text: &str) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    for (at, separator) in text.match_indices("://") {
        let (scheme, _) = text.split_at(at);
        let start = at + separator.len();
        let Some(login) = text.get(start..).and_then(login_at_start) else {
            continue;
        };
        let secret = match login.split_once(':') {
            _ if is_http(scheme) => login,
            Some((_, password)) => password,
            None => continue,
        };
        if !secret.split(':').all(is_placeholder) {
            let end = start + login.len();
            found.push(end - secret.len()..end);
        }
    }
    found
}

fn is_http(before: &str) -> bool {
    let scheme = before.rsplit(|it: char| !it.is_ascii_alphabetic()).next();
    scheme.is_some_and(|it| it.eq_ignore_ascii_case("http") || it.eq_ignore_ascii_case("https"))
}

/// Returns what stands before the `@` of a host. `text` follows the `://` of an address.
fn login_at_start(text: &str) -> Option<&str> {
    let address = text
        .split(|it: char| it.is_whitespace() || matches!(it, '"' | '`'))
        .next()?;
    let authority = address.split(['/', '?', '#']).next()?;
    if let Some((login, _)) = authority.rsplit_once('@') {
        return Some(login);
    }
    // A slash in the password makes its start look like a port.
    let (_, port) = authority.rsplit_once(':')?;
    let digits = port.trim_end_matches(|it: char| it.is_ascii_punctuation());
    if digits.bytes().all(|it| it.is_ascii_digit()) || is_placeholder(port) {
        return None;
    }
    Some(address.split_once('@')?.0)
}

/// Returns whether a part only says what belongs there, as `<password>` and `$TOKEN` do.
fn is_placeholder(part: &str) -> bool {
    let is_variable = part
        .strip_prefix('$')
        .is_some_and(|name| name.chars().all(|it| it.is_ascii_uppercase() || it == '_'));
    let is_in_brackets = part.trim_start_matches('$').starts_with(['<', '{', '['])
        && part.ends_with(['>', '}', ']']);
    is_variable
        || is_in_brackets
        || !part.contains(char::is_alphanumeric)
        || PLACEHOLDERS.iter().any(|it| part.eq_ignore_ascii_case(it))
}
