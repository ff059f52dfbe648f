//! Masks credentials that no variable names, such as a key that a finding quotes from a rejected
//! change. The ledger keeps a text for ever, and may be published.
//!
//! This goes by shape, so it misses a password that looks like a word.

use super::note::Note;
use crate::quote::without_credentials;

/// How the tokens of common services begin.
const PREFIXES: [&str; 19] = [
    "AIza",
    "AKIA",
    "ASIA",
    "ghp_",
    "gho_",
    "ghr_",
    "ghs_",
    "ghu_",
    "github_pat_",
    "glpat-",
    "hf_",
    "npm_",
    "pypi-",
    "rk_live_",
    "sk-",
    "sk_live_",
    "xapp-",
    "xoxb-",
    "xoxp-",
];

/// The length of the shortest token with such a prefix.
const SHORTEST_TOKEN: usize = 20;

/// The length from which a word can count as random. A shorter name can look random by chance.
const SHORTEST_RANDOM: usize = 32;

/// Replaces tokens and random words by `***`, and removes logins from HTTP addresses. Keeps all
/// lines, because rules read the lines of a review.
pub(crate) fn mask_credentials(text: &str) -> String {
    let text = without_credentials(text);
    let mut masked = String::new();
    for piece in text.split_inclusive(|letter| !is_in_word(letter)) {
        let word = piece.trim_end_matches(|letter| !is_in_word(letter));
        if word.split('/').any(is_token) || looks_random(word) {
            masked.push_str("***");
            masked.push_str(piece.strip_prefix(word).unwrap_or_default());
        } else {
            masked.push_str(piece);
        }
    }
    masked
}

/// Masks the credentials in texts that are about to be signed. Returns what to tell their member, or
/// `None` if they stay as they are.
pub(crate) fn mask_texts<'a>(texts: impl IntoIterator<Item = &'a mut String>) -> Option<Note> {
    let mut has_masked = false;
    for text in texts {
        let masked = mask_credentials(text);
        has_masked |= masked != *text;
        *text = masked;
    }
    let words = "Something in your text looks like a credential. It was masked, because the ledger \
                 keeps a text for ever. Your own commits are not masked.";
    has_masked.then(|| Note::ToDo(words.to_owned()))
}

/// These are the characters of both alphabets of Base64.
fn is_in_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '+' | '/' | '-' | '_')
}

fn is_token(word: &str) -> bool {
    let mut rests = PREFIXES.iter().filter_map(|it| word.strip_prefix(it));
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
            let masked = mask_credentials(&text);
            assert_eq!(masked, "a.py:3 commits the key \"***\".\nÜber");
        }
        let address = mask_credentials("It calls https://ann:sesame@db.invalid/x.");
        assert!(!address.contains("sesame"), "{address}");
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
            assert_eq!(mask_credentials(text), text);
        }
    }
}
