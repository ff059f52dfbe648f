//! The logins in addresses such as `postgres://app:PASSWORD@host/db`.

use std::ops::Range;

use super::tokens::Alphabet::Capitals;

/// Words that documents write in place of a part of an address.
const PLACEHOLDERS: [&str; 8] = [
    "git", "login", "pass", "password", "port", "token", "user", "username",
];

/// The password that goes with a token as the user.
const BESIDE_TOKEN: &str = "x-oauth-basic";

/// What follows the `@` in the name of a container image, as in `docker://image:tag@sha256:…`.
const DIGESTS: [&str; 2] = ["sha256:", "sha512:"];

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
        let (_, after) = text.split_at(start + login.len());
        let host = after.trim_start_matches('@');
        if DIGESTS.iter().any(|it| host.starts_with(it)) {
            continue;
        }
        let secret = match login.split_once(':') {
            // The secret has its place, so the user is a name.
            Some((_, password)) if is_variable(password) => continue,
            Some((user, BESIDE_TOKEN)) if is_placeholder(user) => continue,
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

/// The scheme may follow an escape sequence, so what comes before it does not matter.
fn is_http(before: &str) -> bool {
    let letters = before
        .rsplit(|letter: char| !letter.is_ascii_alphabetic())
        .next();
    let scheme = letters.unwrap_or_default().to_ascii_lowercase();
    scheme.ends_with("http") || scheme.ends_with("https")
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

/// Returns whether a part only says what belongs there, as `$TOKEN` and `password` do.
fn is_placeholder(part: &str) -> bool {
    is_variable(part) || !part.contains(char::is_alphanumeric) || is_placeholder_word(part)
}

/// Returns whether a part is to be replaced by a value, as `$TOKEN`, `${token}` and `<password>` are.
fn is_variable(part: &str) -> bool {
    let is_in_brackets = part.trim_start_matches('$').starts_with(['<', '{', '['])
        && part.ends_with(['>', '}', ']']);
    is_in_brackets || part.strip_prefix('$').is_some_and(is_name_of_variable)
}

/// A password may begin with `$` too, so other names in lower case do not count.
fn is_name_of_variable(name: &str) -> bool {
    let is_in_capitals = name.starts_with(|it: char| it.is_ascii_uppercase() || it == '_')
        && name.chars().all(|it| Capitals.has(it) || it == '_');
    is_in_capitals || is_placeholder_word(name)
}

fn is_placeholder_word(word: &str) -> bool {
    PLACEHOLDERS.iter().any(|it| word.eq_ignore_ascii_case(it))
}
