//! The tokens of common services, by the prefixes and lengths that their vendors publish.

use std::ops::{Range, RangeInclusive};

use Alphabet::{Base62, Base64, Capitals, Dotted, Hex, UrlSafe};

/// The end of a length that the vendor leaves open.
const ANY: usize = usize::MAX;

/// The prefixes of a format, the characters that follow, and how many of them.
struct Format(&'static [&'static str], Alphabet, RangeInclusive<usize>);

/// `docs/reference/masking.md` names these services.
#[rustfmt::skip]
const FORMATS: &[Format] = &[
    // Forges
    Format(&["ghp_", "gho_", "ghr_", "ghs_", "ghu_"], Base62, 36..=ANY),
    Format(&["github_pat_"], UrlSafe, 82..=ANY),
    Format(&["glpat-", "gldt-", "glrt-", "glcbt-", "glptt-", "gloas-", "glagent-"], Dotted, 20..=ANY),
    Format(&["ATATT3", "ATCTT3"], UrlSafe, 150..=ANY), // Atlassian
    // Clouds
    Format(&["AKIA", "ASIA"], Capitals, 16..=16), // AWS
    Format(&["AIza"], UrlSafe, 35..=35), // Google
    Format(&["GOCSPX-"], UrlSafe, 28..=28),
    Format(&["ya29."], Dotted, 50..=ANY),
    Format(&["AccountKey="], Base64, 86..=86), // Azure
    Format(&["dop_v1_", "doo_v1_", "dor_v1_"], Hex, 64..=64), // DigitalOcean
    Format(&["hvs.", "hvb."], UrlSafe, 24..=ANY), // Vault
    Format(&["dapi"], Hex, 32..=32), // Databricks
    Format(&["glsa_"], UrlSafe, 41..=41), // Grafana
    Format(&["sntryu_"], Hex, 64..=64), // Sentry
    // Registries
    Format(&["npm_"], Base62, 36..=36),
    Format(&["pypi-AgE"], UrlSafe, 50..=ANY),
    Format(&["rubygems_"], Hex, 48..=48),
    Format(&["dckr_pat_"], UrlSafe, 27..=ANY),
    Format(&["hf_"], Base62, 34..=40), // Hugging Face
    // Models
    Format(&["sk-ant-"], UrlSafe, 80..=ANY),
    Format(&["sk-proj-", "sk-svcacct-", "sk-admin-"], UrlSafe, 48..=ANY), // OpenAI
    Format(&["sk-"], Base62, 32..=48),
    Format(&["sk-or-v1-"], Hex, 64..=64), // OpenRouter
    // Messages
    Format(&["xoxb-", "xoxp-", "xoxe-", "xapp-"], UrlSafe, 27..=ANY), // Slack
    Format(&["hooks.slack.com/services/", "hooks.slack.com/workflows/"], Base64, 43..=ANY),
    Format(&["hooks.slack.com/triggers/"], Base64, 43..=ANY),
    Format(&["SG."], Dotted, 66..=66), // SendGrid
    // Payments
    Format(&["sk_live_", "rk_live_", "sk_test_", "rk_test_"], Base62, 24..=ANY), // Stripe
    Format(&["whsec_"], Base64, 32..=ANY),
    Format(&["shpat_", "shpca_", "shppa_", "shpss_"], Hex, 32..=32), // Shopify
    // Open formats
    Format(&["AGE-SECRET-KEY-1"], Capitals, 58..=58),
    Format(&["eyJhbGci", "eyJ0eXAi"], Dotted, 60..=ANY), // JSON Web Tokens
];

/// The characters that follow a prefix.
#[derive(Debug, Clone, Copy)]
pub(super) enum Alphabet {
    Hex,
    /// Capital letters and digits.
    Capitals,
    /// Letters and digits.
    Base62,
    Base64,
    /// Base64 with `-` and `_`.
    UrlSafe,
    /// Several parts in [`UrlSafe`], with dots between them.
    Dotted,
}

impl Alphabet {
    pub(super) fn has(self, letter: char) -> bool {
        match self {
            Hex => letter.is_ascii_hexdigit(),
            Capitals => letter.is_ascii_uppercase() || letter.is_ascii_digit(),
            Base62 => letter.is_ascii_alphanumeric(),
            Base64 => Base62.has(letter) || matches!(letter, '+' | '/'),
            UrlSafe => Base62.has(letter) || matches!(letter, '-' | '_'),
            Dotted => UrlSafe.has(letter) || letter == '.',
        }
    }
}

impl Format {
    /// Returns the length of the token with which a text begins. `None` if it begins with none.
    fn length_at_start(&self, text: &str) -> Option<usize> {
        let Self(prefixes, alphabet, lengths) = self;
        let rest = prefixes.iter().find_map(|it| text.strip_prefix(it))?;
        let run = rest.split(|letter| !alphabet.has(letter)).next()?;
        // A full stop ends the sentence.
        let body = run.trim_end_matches('.');
        let after = rest.strip_prefix(body)?;
        // A name such as `glpat-rotation-for-all-groups` has neither digits nor capitals.
        let is_name = !body.contains(|letter| Capitals.has(letter));
        if is_name || !lengths.contains(&body.len()) || after.starts_with(|it| Base62.has(it)) {
            return None;
        }
        Some(text.len() - after.len())
    }
}

/// Returns where a text has tokens.
pub(super) fn tokens_in(text: &str) -> Vec<Range<usize>> {
    let mut found: Vec<Range<usize>> = Vec::new();
    for (start, _) in text.char_indices() {
        let (before, rest) = text.split_at(start);
        let is_in_token = found.last().is_some_and(|last| start < last.end);
        if is_in_token || before.ends_with(|letter| Base62.has(letter)) {
            continue;
        }
        if let Some(length) = FORMATS.iter().find_map(|it| it.length_at_start(rest)) {
            found.push(start..start + length);
        }
    }
    found
}

/// Returns how tokens begin.
pub(super) fn prefixes() -> impl Iterator<Item = &'static str> {
    FORMATS.iter().flat_map(|format| format.0).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token(prefix: &str, length: usize) -> String {
        prefix.to_owned() + &String::from_iter("7A3F".chars().cycle().take(length))
    }

    #[test]
    fn each_format_is_found_in_its_length_and_not_in_a_shorter_one() {
        for Format(prefixes, _, lengths) in FORMATS {
            for prefix in *prefixes {
                let whole = token(prefix, *lengths.start());
                let text = format!("é {whole}. Next");
                let found = tokens_in(&text);
                assert_eq!(found.len(), 1, "{text}");
                assert_eq!(text[found[0].clone()], whole);
                assert_eq!(tokens_in(&token(prefix, lengths.start() - 1)), []);
                assert_eq!(tokens_in(&format!("x{whole}")), [], "{whole}");
            }
        }
    }

    #[test]
    fn a_longer_word_is_no_token_of_a_fixed_length() {
        assert_eq!(tokens_in(&token("AKIA", 17)), []);
        assert_eq!(tokens_in(&(token("shpat_", 32) + "x")), []);
    }
}
