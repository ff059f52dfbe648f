//! Finds the credentials of a known format in a file or in the message of a commit.
//!
//! A false alarm here stops a change, while one in a text only masks a word. So this leaves out the
//! examples, templates and local logins that source code and manuals are full of.

use std::fmt;
use std::ops::Range;

use super::addresses::logins_in;
use super::known::private_keys_in;
use super::tokens::tokens_in;

/// Parts of the tokens that vendors print in their manuals or ship with their emulators.
const EXAMPLES: [&str; 9] = [
    "16C7e42F292c6912",         // GitHub
    "1B4a2e77838347a7",         // GitHub's refresh token
    "4eC39HqLyjWDarjt",         // Stripe
    "BQokikJOvBiI2HlW",         // Stripe
    "Eby8vdM02xNOcqFl",         // Azure Storage
    "C2y6yDjf5/R+ob0N",         // Azure Cosmos DB
    "eyJzdWIiOiIxMjM0NTY3ODkw", // jwt.io
    "eyJpc3MiOiJzdXBhYmFzZS1k", // Supabase
    "N7UND0UgjKTVK-Uo",         // Supabase's local stack
];

/// What writers put into a token that is not real, in lower case.
const FILLERS: [&str; 3] = ["example", "xxxxxxxx", "00000000"];

/// Parts of a password that only says what belongs there, in lower case.
const STAND_INS: [&str; 5] = ["changeme", "passw", "pwd", "secret", "token"];

/// The signs of a variable or a format string, as in `${PW}`, `%(pw)s` and `' + pw + '`.
const TEMPLATE_SIGNS: [char; 7] = ['{', '}', '<', '>', '(', ')', '\''];

const LOCAL_HOSTS: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

const SHORTEST_PASSWORD: usize = 8;

/// How many bytes may lie between the header of a private key and its content. An encrypted key and
/// one of OpenPGP have fields there.
const LONGEST_KEY_HEAD: usize = 256;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Token,
    PrivateKey,
    Password,
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Token => "a token",
            Self::PrivateKey => "a private key",
            Self::Password => "an address with a password",
        })
    }
}

/// A credential in a text. It has no `Debug`, so that no log can print it.
pub(crate) struct Credential {
    pub kind: Kind,
    /// The line on which it begins, counted from 1.
    pub line: usize,
    /// The credential without white space, so that a key stays the same when it is indented.
    pub value: String,
}

/// Returns the credentials of a text, in their order.
pub(crate) fn credentials_in(text: &str) -> Vec<Credential> {
    let mut parts = Vec::new();
    parts.extend(
        private_keys_in(text)
            .into_iter()
            .map(|it| (it, Kind::PrivateKey)),
    );
    parts.extend(tokens_in(text).into_iter().map(|it| (it, Kind::Token)));
    parts.extend(logins_in(text).into_iter().map(|it| (it, Kind::Password)));
    parts.retain(|(part, kind)| is_real(text, part, *kind));
    parts.sort_by_key(|(part, _)| part.start);
    let mut credentials = Vec::new();
    let mut line = 1;
    let mut counted = 0;
    let mut end_of_last = 0;
    for (part, kind) in parts {
        if part.start < end_of_last {
            continue;
        }
        line += text
            .get(counted..part.start)
            .unwrap_or_default()
            .matches('\n')
            .count();
        counted = part.start;
        end_of_last = part.end;
        let value = text
            .get(part)
            .unwrap_or_default()
            .split_whitespace()
            .collect();
        credentials.push(Credential { kind, line, value });
    }
    credentials
}

/// Returns whether a part of a text, which has the format of a credential, could also be one.
fn is_real(text: &str, part: &Range<usize>, kind: Kind) -> bool {
    let (before, rest) = text.split_at(part.start);
    let (secret, after) = rest.split_at(part.len());
    let lower = secret.to_ascii_lowercase();
    if EXAMPLES.iter().any(|it| secret.contains(it)) || FILLERS.iter().any(|it| lower.contains(it))
    {
        return false;
    }
    match kind {
        Kind::Token => true,
        // Code that parses keys has their headers too, and perhaps a digest further down.
        Kind::PrivateKey => before
            .rfind("PRIVATE KEY")
            .is_some_and(|header| before.len() - header <= LONGEST_KEY_HEAD),
        Kind::Password => {
            let host = after.trim_start_matches('@');
            let password = match secret.split_once(':') {
                Some((_, password)) => password,
                // The login of an HTTP address can be a user alone.
                None if before.ends_with("://") => return false,
                None => secret,
            };
            looks_chosen(password) && !LOCAL_HOSTS.iter().any(|it| host.starts_with(it))
        }
    }
}

/// Returns whether a password is more than a word such as `postgres`, or a place for one.
fn looks_chosen(password: &str) -> bool {
    let lower = password.to_ascii_lowercase();
    let has_digit = password.contains(|it: char| it.is_ascii_digit());
    let has_both_cases = password != lower && password != password.to_ascii_uppercase();
    password.len() >= SHORTEST_PASSWORD
        && (has_digit || has_both_cases)
        && !password.contains(TEMPLATE_SIGNS)
        && !STAND_INS.iter().any(|it| lower.contains(it))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str) -> Vec<(Kind, usize)> {
        Vec::from_iter(credentials_in(text).iter().map(|it| (it.kind, it.line)))
    }

    // The parts of each credential are joined here, so that no scanner takes this file for a leak.
    fn key_header() -> String {
        ["-----BEGIN RSA PRIVATE", " KEY-----"].concat()
    }

    #[test]
    fn each_kind_is_found_once_and_with_its_line() {
        let token = format!("ghp_{}", "q7Zp".repeat(9));
        let text = [
            "é".to_owned(),
            format!("https://ann:{token}@host"),
            format!("postgres://app:{}@db/app", "q7Zp2Lx9"),
            key_header(),
            "b3Bl".repeat(16),
            format!("-----END \nkey = \"{token}\""),
        ];
        assert_eq!(
            found(&text.join("\n")),
            [
                (Kind::Password, 2),
                (Kind::Password, 3),
                (Kind::PrivateKey, 5),
                (Kind::Token, 7)
            ]
        );
    }

    #[test]
    fn examples_templates_and_local_logins_are_no_credentials() {
        for text in [
            ["AKIA", "IOSFODNN7EXAMPLE"].concat(),
            ["ghp_", "16C7e42F292c6912E7710c838347Ae178B4a"].concat(),
            ["sk_test_", "4eC39HqLyjWDarjtT1zdp7dc"].concat(),
            ["sb_secret_", "N7UND0UgjKTVK-Uodkm0Hg_xSvEMPvz"].concat(),
            format!("ghp_{}", "X".repeat(36)),
            "postgres://postgres:postgres@db/app amqp://guest:guest@queue".to_owned(),
            "postgres://app:q7Zp2Lx9@localhost/app https://Annabel1984@bitbucket.org/a".to_owned(),
            "https://ann:YOUR_TOKEN_1@host mysql://app:%(dbLogin)s@host".to_owned(),
            format!(
                "{}\n{}\n{}",
                key_header(),
                "parse(); ".repeat(40),
                "c5b1".repeat(16)
            ),
        ] {
            assert_eq!(found(&text), [], "{text}");
        }
    }
}
