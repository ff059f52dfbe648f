//! Masks the output of a check or of a reviewer program.
//!
//! Such an output may quote a secret of the change, and nobody reads it before it is signed. So this
//! file also guesses. It still misses a password that looks like a word.

use std::cmp::Reverse;
use std::ffi::OsString;
use std::path::Path;

use super::MASK;
use super::escapes::ends_with_escape;
use super::known::mask_known;
use super::tokens::prefixes;

/// Variables whose values are no secrets. A name that ends with `_` is a prefix.
const PUBLIC: [&str; 16] = [
    "HOME",
    "LANG",
    "LC_",
    "LOGNAME",
    "NO_PROXY",
    "no_proxy",
    "OLDPWD",
    "PATH",
    "PWD",
    "RUSTUP_HOME",
    "SHELL",
    "TERM",
    "TMPDIR",
    "TZ",
    "USER",
    "XDG_",
];
/// Shorter values occur in any output, so they are not masked.
const MIN_SECRET_BYTES: usize = 4;

/// Parts of the names of secrets.
const SECRET_NAMES: [&str; 9] = [
    "auth", "cred", "key", "pass", "pin", "pw", "salt", "secret", "token",
];

/// Shorter values occur inside other words, as `test` does in `pytest`.
const LONG_SECRET_BYTES: usize = 8;

/// The length of the shortest word that counts as a token because of its prefix.
const SHORTEST_TOKEN: usize = 20;

/// The length from which a word can count as random. A shorter name can look random by chance.
const SHORTEST_RANDOM: usize = 32;

/// The values that a program was given and must not print, the longest first.
#[derive(Default)]
pub struct SecretValues(Vec<String>);

impl SecretValues {
    /// Collects the lines of all variables that may be secrets.
    pub fn of(variables: &[(OsString, OsString)]) -> Self {
        let mut values = Vec::new();
        for (name, value) in variables {
            let name = name.to_string_lossy();
            let is_public = PUBLIC
                .iter()
                .any(|it| name == *it || (it.ends_with('_') && name.starts_with(it)));
            let is_location = Path::new(value).is_absolute() && Path::new(value).exists();
            if is_public || is_location {
                continue;
            }
            for line in value.to_string_lossy().lines().map(str::trim) {
                if is_name_of_secret(&name) || !is_short_and_ordinary(line) {
                    values.push(line.to_owned());
                }
            }
        }
        Self::default().and(values)
    }

    /// Adds further values.
    pub fn and(mut self, values: Vec<String>) -> Self {
        self.0.extend(values);
        self.0.retain(|value| !is_switch(value));
        self.0.sort_by_key(|value| Reverse(value.len()));
        self.at_least(MIN_SECRET_BYTES)
    }

    /// Keeps the values that have at least this many bytes.
    pub fn at_least(mut self, bytes: usize) -> Self {
        self.0.retain(|value| value.len() >= bytes);
        self
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Masks the values in an output. A short value counts only as a whole word.
    pub(crate) fn mask(&self, output: &str) -> String {
        let mut text = output.to_owned();
        for value in &self.0 {
            text = if value.len() < LONG_SECRET_BYTES {
                mask_whole_word(&text, value)
            } else {
                text.replace(value, MASK)
            };
        }
        text
    }
}

/// Returns whether the name of a variable or setting says that its value is a secret.
pub fn is_name_of_secret(name: &str) -> bool {
    let name = name.to_lowercase();
    SECRET_NAMES.iter().any(|part| name.contains(part))
}

/// Returns whether a value is a short word in lower case or a short number, such as `test` or `3.12`.
fn is_short_and_ordinary(value: &str) -> bool {
    let is_word = value.chars().all(char::is_lowercase);
    let is_number = value.chars().all(|it| it.is_ascii_digit() || it == '.');
    value.len() < LONG_SECRET_BYTES && (is_word || is_number)
}

fn is_switch(value: &str) -> bool {
    matches!(value.to_lowercase().as_str(), "true" | "false")
}

fn mask_whole_word(text: &str, word: &str) -> String {
    let is_in_name = |letter: char| letter.is_alphanumeric() || letter == '_';
    let mut masked = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once(word) {
        masked += before;
        let is_at_start = !masked.ends_with(is_in_name) || ends_with_escape(&masked);
        let is_whole = is_at_start && !after.starts_with(is_in_name);
        masked += if is_whole { MASK } else { word };
        rest = after;
    }
    masked + rest
}

/// Masks the credentials of known formats, and the words that may be credentials. Keeps all lines.
pub fn mask_suspected(output: &str) -> String {
    let mut masked = String::new();
    for piece in mask_known(output).split_inclusive(|letter| !is_in_word(letter)) {
        let word = piece.trim_end_matches(|letter| !is_in_word(letter));
        if word.split('/').any(begins_like_token) || looks_random(word) {
            masked.push_str(MASK);
            masked.push_str(piece.strip_prefix(word).unwrap_or_default());
        } else {
            masked.push_str(piece);
        }
    }
    masked
}

/// These are the characters of both alphabets of Base64.
fn is_in_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '+' | '/' | '-' | '_')
}

fn begins_like_token(word: &str) -> bool {
    let mut rests = prefixes().filter_map(|it| word.strip_prefix(it));
    // A name such as `npm_config_cache_directory` has neither digits nor mixed case.
    word.len() >= SHORTEST_TOKEN && rests.any(|rest| rest.split(['-', '_']).any(is_long_and_mixed))
}

fn is_long_and_mixed(part: &str) -> bool {
    part.len() >= 10 && !part.bytes().all(|byte| byte.is_ascii_lowercase())
}

/// In random Base64, six of ten neighbours differ in their class. In a name or a path, about three
/// do. A hash has no capitals.
fn looks_random(word: &str) -> bool {
    let classes = Vec::from_iter(word.bytes().filter_map(Class::of));
    let neighbours = classes.iter().zip(classes.iter().skip(1));
    let changes = neighbours.filter(|(one, next)| one != next).count();
    let has_all = [Class::Digit, Class::Lower, Class::Upper]
        .iter()
        .all(|class| classes.contains(class));
    let is_hash = word.split(['/', '-', '_']).any(is_hash);
    classes.len() >= SHORTEST_RANDOM && has_all && !is_hash && changes * 20 >= classes.len() * 9
}

fn is_hash(part: &str) -> bool {
    part.len() >= 12 && part.bytes().all(|byte| byte.is_ascii_hexdigit())
}

#[derive(PartialEq, Eq)]
enum Class {
    Digit,
    Lower,
    Upper,
}

impl Class {
    fn of(byte: u8) -> Option<Self> {
        match byte {
            b'0'..=b'9' => Some(Self::Digit),
            b'a'..=b'z' => Some(Self::Lower),
            b'A'..=b'Z' => Some(Self::Upper),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quoted_credential_is_masked_and_its_sentence_stays() {
        // The parts are joined here, so that no scanner takes this file for a leak.
        for parts in [
            ["ghp", "_aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa1"],
            ["AKIA", "ABCDEFGHIJKLMNOP"],
            ["sk-", "ant-api03-Madeupmadeupmadeup"],
            ["q7Zp2/Lx9Vb4Rt6Ym1K", "d8+Ws3Hn5Jc0Fg7Ue2Ao"],
        ] {
            let text = format!("a.py:3 commits the key \"{}\".\nÜber", parts.concat());
            let masked = mask_suspected(&text);
            assert_eq!(masked, "a.py:3 commits the key \"***\".\nÜber");
        }
        let address = mask_suspected("It calls https://ann:sesame@db.invalid/x.");
        assert!(!address.contains("sesame"), "{address}");
    }

    #[test]
    fn a_short_value_is_masked_as_a_whole_word_unless_it_and_its_name_are_ordinary() {
        let output = "FAILED tests/test_cart.py: test 5432 Ab3x xAb3x pre-production";
        for (name, value, changed) in [
            ("APP_ENV", "test", None),
            ("PORT", "5432", None),
            ("DB_PASSWORD", "test", Some((": test", ": ***"))),
            ("PIN", "5432", Some(("5432", "***"))),
            ("X", "Ab3x", Some((" Ab3x", " ***"))),
            ("X", "roductio", Some(("roductio", "***"))),
        ] {
            let secrets = SecretValues::of(&[(name.into(), value.into())]);
            let (old, new) = changed.unwrap_or_default();
            assert_eq!(secrets.mask(output), output.replace(old, new), "{name}");
        }
        let secrets = SecretValues::of(&[("PIN".into(), "5432".into())]);
        assert_eq!(secrets.mask(r"a\n5432 an5432"), r"a\n*** an5432");
    }

    #[test]
    fn names_paths_and_hashes_stay() {
        for text in [
            "src/main/java/org/Example/Http2ClientConnectionFactoryTest.java:12",
            "parseX509CertificateChainFromPemEncodedBytes",
            "npm_config_cache_directory and sk-learn-compatible-estimators",
            "Build/8a4c5dd04eadb2a5b45d747de0097a60d0907947",
            "Cases/123e4567-e89b-12d3-a456-426614174000",
        ] {
            assert_eq!(mask_suspected(text), text);
        }
    }
}
