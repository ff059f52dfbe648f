//! The tokens of common services, by the prefixes and lengths that their vendors publish.

use std::ops::{Range, RangeInclusive};
use std::sync::LazyLock;

use super::escapes::escape_length;
use Alphabet::{Base62, Base64, Capitals, Dotted, Hex, Padded, UrlSafe};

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
    Format(&["glft-", "glffct-", "glimt-", "glrtr-", "glsoat-", "glwt-"], Dotted, 20..=ANY),
    Format(&["ATATT3", "ATCTT3"], UrlSafe, 150..=ANY), // Atlassian
    // Clouds
    Format(&["AKIA", "ASIA"], Capitals, 16..=16), // AWS
    Format(&["ABSK"], Padded, 109..=ANY), // Bedrock
    Format(&["bedrock-api-key-"], Padded, 100..=ANY),
    Format(&["AIza"], UrlSafe, 35..=35), // Google
    Format(&["AQ."], UrlSafe, 50..=ANY),
    Format(&["GOCSPX-"], UrlSafe, 28..=28),
    Format(&["ya29."], Dotted, 50..=ANY),
    Format(&["1//0"], UrlSafe, 80..=ANY),
    Format(&["AccountKey="], Base64, 86..=86), // Azure
    Format(&["dop_v1_", "doo_v1_", "dor_v1_"], Hex, 64..=64), // DigitalOcean
    Format(&["hvs.", "hvb."], UrlSafe, 24..=ANY), // Vault
    Format(&["dapi"], Hex, 32..=32), // Databricks
    Format(&["sb_secret_"], UrlSafe, 31..=ANY), // Supabase
    Format(&["glsa_"], UrlSafe, 41..=41), // Grafana
    Format(&["glc_"], Padded, 32..=ANY),
    Format(&["sntryu_"], Hex, 64..=64), // Sentry
    Format(&["sntrys_"], Padded, 60..=ANY),
    // Registries
    Format(&["npm_"], Base62, 36..=36),
    Format(&["pypi-AgE"], UrlSafe, 50..=ANY),
    Format(&["rubygems_"], Hex, 48..=48),
    Format(&["dckr_pat_", "dckr_oat_"], UrlSafe, 27..=ANY),
    Format(&["hf_"], Base62, 34..=40), // Hugging Face
    // Models
    Format(&["sk-ant-"], UrlSafe, 80..=ANY),
    Format(&["sk-proj-", "sk-svcacct-", "sk-admin-"], UrlSafe, 48..=ANY), // OpenAI
    Format(&["sk-"], Base62, 32..=48),
    Format(&["sk-or-v1-"], Hex, 64..=64), // OpenRouter
    Format(&["gsk_"], Base62, 52..=52), // Groq
    Format(&["xai-"], UrlSafe, 70..=120),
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
    Format(&["AGE-SECRET-KEY-1", "AGE-SECRET-KEY-PQ-1"], Capitals, 58..=58),
    Format(&["eyJhbGci", "eyJ0eXAi"], Dotted, 60..=ANY), // JSON Web Tokens, also cut off
];

/// A JSON Web Token whose header begins with any member. It counts only with all three parts, because
/// every JSON object begins so in Base64.
const WEB_TOKEN: Format = Format(&["eyJ"], Dotted, 60..=ANY);

/// The first three bytes of all prefixes, sorted. Few words begin so, which makes a search fast.
static STARTS: LazyLock<Vec<u32>> = LazyLock::new(|| {
    let all = prefixes().chain(WEB_TOKEN.0.iter().copied());
    let mut starts = Vec::from_iter(all.filter_map(start_of));
    starts.sort_unstable();
    starts.dedup();
    starts
});

/// The characters that follow a prefix.
#[derive(Debug, Clone, Copy)]
pub(super) enum Alphabet {
    Hex,
    /// Capital letters and digits.
    Capitals,
    /// Letters and digits.
    Base62,
    Base64,
    /// Parts in Base64 with their padding, and with `_` between them.
    Padded,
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
            Padded => Base64.has(letter) || matches!(letter, '=' | '_'),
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
    let mut was_in_word = false;
    let mut end_of_escape = 0;
    for (start, byte) in text.bytes().enumerate() {
        let is_in_word = byte.is_ascii_alphanumeric();
        if is_in_word
            && (!was_in_word || start == end_of_escape)
            && let Some(rest) = text.get(start..)
            && start_of(rest).is_some_and(|it| STARTS.binary_search(&it).is_ok())
            && found.last().is_none_or(|last| last.end <= start)
            && let Some(length) = length_of_token(rest)
        {
            found.push(start..start + length);
        }
        if !is_in_word && let Some(length) = text.as_bytes().get(start..).and_then(escape_length) {
            end_of_escape = start + length;
        }
        was_in_word = is_in_word;
    }
    found
}

/// Returns the first three bytes of a text as one number. `None` if the text is shorter.
fn start_of(text: &str) -> Option<u32> {
    let &[first, second, third] = text.as_bytes().first_chunk()?;
    Some(u32::from_be_bytes([0, first, second, third]))
}

/// Returns the length of the token with which a text begins, in whatever format.
fn length_of_token(text: &str) -> Option<usize> {
    if let Some(length) = FORMATS.iter().find_map(|it| it.length_at_start(text)) {
        return Some(length);
    }
    let token = text.get(..WEB_TOKEN.length_at_start(text)?)?;
    (token.split('.').count() >= 3).then_some(token.len())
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
    fn a_token_is_found_whole_as_its_vendor_writes_it() {
        for whole in [
            token("AQ.Ab8RN6", 44),
            token("1//0g", 28) + &token("-L9Ir_", 64),
            token("bedrock-api-key-YmVkcm9jay5hbWF6b25hd3MuY29t", 400) + "==",
            token("sb_secret_", 22) + &token("_", 8),
            token("AGE-SECRET-KEY-PQ-1", 58),
            token("gsk_", 52),
            token("xai-", 80),
            token("ABSK", 127) + "=",
            token("glc_", 150) + "==",
            token("sntrys_", 130) + &token("==_", 43),
            token("dckr_oat_", 32),
            token("glft-", 20),
            token("glffct-", 20),
            token("glimt-", 20),
            token("glrtr-", 20),
            token("glsoat-", 20),
            token("glwt-", 20),
            token("eyJraWQi", 40) + &token(".eyJ", 40) + &token(".", 43),
        ] {
            let text = format!("KEY={whole}.");
            let found = Vec::from_iter(tokens_in(&text).into_iter().map(|it| &text[it]));
            assert_eq!(found, [whole]);
        }
    }

    #[test]
    fn an_escape_sequence_ends_a_word() {
        let whole = token("npm_", 36);
        let escapes = r"\n \r\n \\n \t \0 \012 \x0a \u003d %3D %0A \u001b[1;32m \e[m \033[2K C:\";
        for before in escapes.split(' ').chain(["\x1b[32m"]) {
            let text = format!("key{before}{whole}\\n");
            let found = Vec::from_iter(tokens_in(&text).into_iter().map(|part| &text[part]));
            assert_eq!(found, [&whole], "{before}");
        }
        for before in [r"\nx", r"\q", "%3", "%3Dx", "[1x"] {
            assert_eq!(tokens_in(&format!("{before}{whole}")), [], "{before}");
        }
    }

    #[test]
    fn a_longer_word_is_no_token_of_a_fixed_length() {
        assert_eq!(tokens_in(&token("AKIA", 17)), []);
        assert_eq!(tokens_in(&(token("shpat_", 32) + "x")), []);
    }
}
